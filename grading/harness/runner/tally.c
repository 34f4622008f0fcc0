// tally.c - prints failed seeds, missed marks and the summary: see seed_jobs.h.
#include "grading/harness/runner/seed_jobs.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/json.h"
#include "grading/harness/runner/run.h"
#include "grading/harness/runner/show.h"

enum {
    TRACE_LINES = 30, // the most lines shown of a trace
    // After SEEDS_MIN seeds, a test must have reached all its marks, and at
    // most STUCK_PERCENT of its seeds may end in a permitted stuck state.
    SEEDS_MIN = 30,
    STUCK_PERCENT = 10,
    STUCK_PERCENT_GENERATED = 50, // at times, those faults are too much
    MINUTE_S = 60,
    ESTIMATE_AFTER_MS = 3000, // fewer seeds say too little about the others
};

// --- One seed ---------------------------------------------------------------

// Prints the first `lines` lines of a file, and the number of remaining ones.
static void print_file(const char *folder, const char *name, size_t lines)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *in = fopen(path, "re");
    char line[1024];
    size_t count = 0;
    while (in != NULL && fgets(line, sizeof line, in) != NULL)
        if (count++ < lines)
            fputs(line, stdout);
    if (count > lines)
        printf("... and %zu more lines in %s\n", count - lines, path);
    if (in != NULL)
        fclose(in);
    free(path);
}

static void print_title(const struct test *test, uint64_t seed)
{
    printf("FAILED  %s: %s, seed %" PRIu64, test->about.suite, test->about.name,
           seed);
}

static void print_failure(const struct test *test, uint64_t seed,
                          const char *row)
{
    show_no_status();
    print_title(test, seed);
    char *folder = json_text(row, "folder");
    char *message = json_text(row, "message");
    if (folder[0] != '\0') {
        putchar('\n');
        print_file(folder, "failure", SIZE_MAX);
        printf("    the events of the failing run:\n");
        print_file(folder, "run.trace", TRACE_LINES);
    } else {
        printf("\n%s\n", message);
    }
    free(folder);
    free(message);
}

static void add_replays(struct tally *t, const char *row)
{
    t->replays += json_number(row, "replays");
    t->same += json_number(row, "same");
}

static void print_replays(const struct test *test, uint64_t seed,
                          const char *row)
{
    uint64_t replays = json_number(row, "replays");
    uint64_t same = json_number(row, "same");
    if (same == replays)
        return;
    print_title(test, seed);
    printf(": only %" PRIu64 " of %" PRIu64 " replays gave the same failure\n",
           same, replays);
}

static void set_first(struct tally *t, const char *row)
{
    free(t->first_row);
    t->first_row = xstrdup(row);
}

// Whether `mark` is in the semicolon-separated list `marks`.
static bool has_mark(const char *marks, const char *mark)
{
    char *all = xasprintf(";%s;", marks);
    char *one = xasprintf(";%s;", mark);
    bool has = strstr(all, one) != NULL;
    free(all);
    free(one);
    return has;
}

static void add_marks(char **all, const char *marks)
{
    char *list = xstrdup(marks);
    char *rest = list;
    for (char *mark = strtok_r(list, ";", &rest); mark != NULL;
         mark = strtok_r(NULL, ";", &rest)) {
        if (*all != NULL && has_mark(*all, mark))
            continue;
        char *longer =
            *all != NULL ? xasprintf("%s;%s", *all, mark) : xstrdup(mark);
        free(*all);
        *all = longer;
    }
    free(list);
}

void tally_add(struct run *run, struct test *test, uint64_t seed,
               const char *row)
{
    struct tally *t = &run->tally;
    t->seeds++;
    t->counted_ms = clock_now_ms();
    test->ended++;
    test->stuck += json_number(row, "stuck") > 0;
    t->calls += json_number(row, "calls");
    t->messages += json_number(row, "messages");
    t->virtual_ms += json_number(row, "virtual_ms");
    for (int i = 0; i < PLAN_KINDS; i++)
        t->counts[i] += json_number(row, plan_kind_text((enum plan_kind)i));
    char *marks = json_text(row, "marks");
    add_marks(&test->reached, marks);
    demand_counts_add(&test->demands, marks);
    free(marks);
    if (slice_equal(json_field(row, "verdict"), slice_text("pass")))
        return;
    if (!run->deal.hunt) // a hunt prints only its first failure, at the end
        print_failure(test, seed, row);
    add_replays(t, row);
    print_replays(test, seed, row);
    test->failed++;
    if (t->failed++ > 0 && seed - run->seed >= t->first - run->seed)
        return;
    t->first = seed;
    t->first_test = test;
    set_first(t, row);
}

void tally_add_again(struct run *run, const char *row)
{
    struct tally *t = &run->tally;
    set_first(t, row);
    add_replays(t, row);
}

// --- While the seeds run ----------------------------------------------------

// Returns 0 if that is not known yet, or if a hunt is about to end.
static double seeds_per_second(const struct run *run)
{
    const struct tally *t = &run->tally;
    int64_t took_ms = t->counted_ms - t->begun_ms;
    if (took_ms < ESTIMATE_AFTER_MS || (run->deal.hunt && t->failed > 0))
        return 0;
    return 1e3 * (double)t->seeds / (double)took_ms;
}

void tally_status(const struct run *run, char *text, size_t size)
{
    const struct tally *t = &run->tally;
    size_t used = (size_t)snprintf(
        text, size, "%" PRIu64 " of %" PRIu64 " seeds, %" PRIu64 " failed",
        t->seeds, run->deal.seeds, t->failed);
    double rate = seeds_per_second(run);
    if (rate <= 0 || used >= size)
        return;
    double left_s = (double)(run->deal.seeds - t->seeds) / rate;
    bool is_long = left_s > MINUTE_S;
    snprintf(text + used, size - used, "; about %.0f %s left",
             ceil(is_long ? left_s / MINUTE_S : left_s), is_long ? "min" : "s");
}

void tally_estimate(struct run *run)
{
    double a_minute = seeds_per_second(run) * MINUTE_S;
    if (run->tally.has_estimated || a_minute <= 0)
        return;
    run->tally.has_estimated = true;
    double minutes = (double)run->deal.seeds / a_minute;
    if (minutes < 2)
        return;
    show_no_status();
    printf("%" PRIu64 " seeds: about %.0f min; N=%.0f takes about a minute\n",
           run->deal.seeds, minutes, 10 * ceil(a_minute / 10));
}

static void name_first(struct tally *t)
{
    char *message = json_text(t->first_row, "message");
    show_no_status();
    printf("seed %" PRIu64 " fails in %s: %s\n    %s\n", t->first,
           t->first_test->about.suite, t->first_test->about.name, message);
    free(message);
    t->first_test->seed = t->first;
    show_again(t->first_test, NULL);
    t->has_named_first = true;
}

void tally_print_shrinking(struct run *run)
{
    name_first(&run->tally);
    printf("looking for a shorter run that fails too; Ctrl-C is safe\n");
}

void tally_print_interrupted(struct run *run)
{
    if (run->tally.failed > 0 && !run->tally.has_named_first)
        name_first(&run->tally);
}

// --- The summary ------------------------------------------------------------

static void print_counts(const struct tally *t)
{
    const char *before = "events: ";
    for (int i = 0; i < PLAN_KINDS; i++) {
        if (t->counts[i] == 0)
            continue;
        printf("%s%" PRIu64 " %s", before, t->counts[i],
               plan_kind_text((enum plan_kind)i));
        before = ", ";
    }
    if (before[0] == ',')
        putchar('\n');
}

// Marks that were missed by tests with too few seeds to fail for it.
struct missing {
    size_t count;
    char *example; // owned; NULL if count is 0
};

// Returns false if the test missed a mark although it ran enough seeds.
static bool check_marks(const struct test *test, struct missing *early)
{
    bool all = true;
    char *list = xstrdup(test->about.marks);
    char *rest = list;
    for (char *mark = strtok_r(list, ";", &rest); mark != NULL;
         mark = strtok_r(NULL, ";", &rest)) {
        if (test->reached != NULL && has_mark(test->reached, mark))
            continue;
        if (test->ended < SEEDS_MIN) {
            if (early->count++ == 0)
                early->example = xstrdup(mark);
            continue;
        }
        printf("FAILED  %s: %s: '%s' was not reached in %d seeds\n",
               test->about.suite, test->about.name, mark, test->ended);
        all = false;
    }
    free(list);
    return all;
}

static void print_missing(struct missing *early)
{
    if (early->count > 0)
        printf("%zu target situation%s not reached, such as '%s'; "
               "run at least %d seeds per test (N counts all tests' seeds)\n",
               early->count, early->count > 1 ? "s were" : " was",
               early->example, SEEDS_MIN);
    free(early->example);
}

static bool check_demands(const struct test *test)
{
    return demand_counts_print(&test->demands, test->about.suite,
                               test->about.name, test->ended);
}

static bool check_stuck(const struct test *test)
{
    if (test->stuck == 0)
        return true;
    int most = test->about.generated ? STUCK_PERCENT_GENERATED : STUCK_PERCENT;
    bool fine =
        test->ended < SEEDS_MIN || test->stuck * 100 <= test->ended * most;
    printf("%s  %s: %s: %d of %d seeds (%.1f %%) end in a state where the "
           "fault model allows no progress\n",
           fine ? "      " : "FAILED", test->about.suite, test->about.name,
           test->stuck, test->ended, 100.0 * test->stuck / test->ended);
    return fine;
}

static size_t count_marks(const struct run *run)
{
    char *all = NULL;
    for (size_t i = 0; i < run->test_count; i++)
        if (run->tests[i]->reached != NULL)
            add_marks(&all, run->tests[i]->reached);
    size_t count = all != NULL;
    for (const char *at = all; at != NULL && *at != '\0'; at++)
        count += *at == ';';
    free(all);
    return count;
}

static void print_work(const struct run *run)
{
    const struct tally *t = &run->tally;
    print_counts(t);
    printf("SEED=%" PRIu64 ": %zu tests, %" PRIu64
           " calls of the runtime, %" PRIu64
           " messages, %.1f virtual seconds, %zu target situations reached, in "
           "%.1f s\n",
           run->seed, run->test_count, t->calls, t->messages,
           (double)t->virtual_ms / 1000, count_marks(run),
           (double)(clock_now_ms() - t->begun_ms) / 1000);
    if (t->replays > 0)
        printf("%" PRIu64 " of %" PRIu64 " replays of failures gave the same "
               "failure\n",
               t->same, t->replays);
}

// The first failure's place among the seeds, from 1, without the stride's gaps.
static uint64_t run_of_first(const struct run *run)
{
    const struct deal *d = &run->deal;
    uint64_t offset = run->tally.first - run->seed;
    return offset / d->stride * d->round_size + offset % d->stride + 1;
}

// Failures are printed last, where users look first.
static void print_failures(const struct run *run)
{
    const struct tally *t = &run->tally;
    if (t->failed == 0)
        return;
    if (run->deal.hunt) {
        print_failure(t->first_test, t->first, t->first_row);
        print_replays(t->first_test, t->first, t->first_row);
    }
    for (size_t i = 0; i < run->test_count && !run->deal.hunt; i++)
        if (run->tests[i]->failed > 0)
            printf("FAILED  %s: %s: %d of %d seeds\n",
                   run->tests[i]->about.suite, run->tests[i]->about.name,
                   run->tests[i]->failed, run->tests[i]->ended);
    char *folder = json_text(t->first_row, "folder");
    printf("the first failure is seed %" PRIu64 ", run %" PRIu64 "%s%s\n",
           t->first, run_of_first(run), folder[0] != '\0' ? ": " : "", folder);
    free(folder);
}

int tally_print(struct run *run)
{
    const struct tally *t = &run->tally;
    show_no_status();
    bool fine = t->failed == 0 && t->seeds > 0 && run->failed == 0;
    struct missing early = {.count = 0};
    // A hunt that found a failure stopped early, so its marks mean nothing.
    for (size_t i = 0; i < run->test_count; i++)
        if (!run->deal.hunt || t->failed == 0) {
            fine = check_marks(run->tests[i], &early) && fine;
            fine = check_demands(run->tests[i]) && fine;
            fine = check_stuck(run->tests[i]) && fine;
        }
    print_missing(&early);
    print_work(run);
    print_failures(run);
    printf("%" PRIu64 " seeds, %" PRIu64 " failed\n", t->seeds, t->failed);
    return fine ? 0 : 1;
}

void tally_append(const struct run *run, const char *path)
{
    const struct tally *t = &run->tally;
    FILE *out = fopen(path, "ae");
    if (out == NULL)
        return;
    bool failed = t->failed > 0;
    char *title = failed ? xasprintf("%s: %s", t->first_test->about.suite,
                                     t->first_test->about.name)
                         : xstrdup("");
    fprintf(out,
            "{\"seeds\": %" PRIu64 ", \"failed\": %" PRIu64
            ", \"replays\": %" PRIu64 ", \"same\": %" PRIu64
            ", \"number\": %" PRIu64 ", \"seed\": %" PRIu64 ", \"test\": ",
            t->seeds, t->failed, t->replays, t->same,
            failed ? run_of_first(run) : 0, failed ? t->first : 0);
    json_put(out, slice_text(title));
    for (int i = 0; i < 2; i++) {
        const char *name = i == 0 ? "folder" : "message";
        char *text = json_text(failed ? t->first_row : "", name);
        fprintf(out, ", \"%s\": ", name);
        json_put(out, slice_text(text));
        free(text);
    }
    fputs("}\n", out);
    fclose(out);
    free(title);
}
