// estimate.c - remembers how long each test took, and predicts the next run.
//
// Before `make test` runs the tests, test_jobs.c calls estimate_make, so that
// the user sees a line such as "85 tests: about 3 min". Afterward, main.c calls
// estimate_keep, which stores the new durations in a file:
//
//     1 2.345 lab2: a hung backup is replaced
//
// This line says that one repetition of the test took 2.345 seconds at time
// scale 1. The *time scale* is the factor by which LAB_TIME_SCALE stretches a
// test's timeouts. Not all tests slow down with it, so each scale has its own
// line. Both functions read the whole file into a hash table (uthash).
#include "grading/harness/runner/estimate.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "common/runtime/alloc.h"

enum {
    MINUTE_S = 60,
    SCALES_MAX = 4, // time scales remembered per test
};

// The durations of one test in earlier runs, one for each time scale.
struct history {
    char *title; // owned; "suite: name", the key in the table
    struct duration {
        double scale;
        double seconds;      // of one repetition
    } durations[SCALES_MAX]; // the oldest scale first
    size_t count;
    UT_hash_handle hh;
};

// Returns the time scale that the user has chosen. The factor for a slow
// machine is left out, because it varies from run to run.
static double user_scale(const struct run *run)
{
    return run->time_scale / run->machine_factor;
}

// Scales are rounded in the file, so they count as equal within 1 %.
static bool is_same_scale(double a, double b)
{
    return fabs(a - b) < 0.01 * b;
}

// --- The file ----------------------------------------------------------------

// Returns the history of the test with this title. A new one is empty.
static struct history *find_or_add(struct history **table, const char *title)
{
    struct history *history = NULL;
    HASH_FIND_STR(*table, title, history);
    if (history != NULL)
        return history;
    history = xcalloc(1, sizeof *history);
    history->title = xstrdup(title);
    HASH_ADD_KEYPTR(hh, *table, history->title, strlen(history->title),
                    history);
    return history;
}

// Replaces the duration at the same scale, or adds it. A full history drops its
// oldest scale to make room.
static void record_duration(struct history *history, struct duration latest)
{
    struct duration *all = history->durations;
    size_t i = 0;
    while (i < history->count && !is_same_scale(all[i].scale, latest.scale))
        i++;
    // If the scale is new, i is now `count`. A full history then moves its
    // entries down by one, and i becomes the last slot.
    if (i == SCALES_MAX)
        memmove(all, all + 1, --i * sizeof *all);
    else if (i == history->count)
        history->count++;
    all[i] = latest;
}

// Returns the table for the file, which the caller frees with free_table. A
// missing file gives the empty table, NULL. Malformed lines are skipped.
static struct history *read_table(const char *path)
{
    struct history *table = NULL;
    FILE *in = fopen(path, "re");
    char *line = NULL;
    size_t capacity = 0;
    while (in != NULL && getline(&line, &capacity, in) > 0) {
        struct duration d = {};
        int title_at = 0;
        line[strcspn(line, "\n")] = '\0';
        // %n stores where the title begins, and does not count as a field.
        if (sscanf(line, "%lf %lf %n", &d.scale, &d.seconds, &title_at) == 2 &&
            d.scale > 0 && d.seconds >= 0 && line[title_at] != '\0')
            record_duration(find_or_add(&table, line + title_at), d);
    }
    free(line);
    if (in != NULL)
        fclose(in);
    return table;
}

static void free_table(struct history *table)
{
    struct history *history = table;
    HASH_CLEAR(hh, table); // frees the table but keeps the entries linked
    while (history != NULL) {
        struct history *next = history->hh.next;
        free(history->title);
        free(history);
        history = next;
    }
}

static struct history *history_of(struct history **table,
                                  const struct test *test)
{
    char *title = xasprintf("%s: %s", test->about.suite, test->about.name);
    struct history *history = find_or_add(table, title);
    free(title);
    return history;
}

// --- Before a run -----------------------------------------------------------

// Returns the expected seconds of one repetition, or -1 if the test has never
// run. For a new scale, the duration is assumed to be proportional to the
// scale.
static double expected_s(const struct history *history, double scale)
{
    if (history->count == 0)
        return -1;
    const struct duration *all = history->durations;
    for (size_t i = 0; i < history->count; i++)
        if (is_same_scale(all[i].scale, scale))
            return all[i].seconds;
    return all[0].seconds * scale / all[0].scale;
}

// `known` is the number of tests that the estimate covers.
static void print_estimate(const struct run *run, size_t known)
{
    printf("%zu test%s: about %d min", run->test_count,
           run->test_count > 1 ? "s" : "", run->estimate_min);
    if (known < run->test_count)
        printf(" for the %zu that have run here before", known);
    printf("\n");
    fflush(stdout);
}

void estimate_make(struct run *run, const char *path)
{
    struct history *table = read_table(path);
    double parallel_s = 0; // the sum over the tests that run in parallel
    double alone_s = 0;    // the sum over the tests that run one at a time
    double longest_s = 0;
    size_t known = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        double seconds = expected_s(history_of(&table, test), user_scale(run));
        if (seconds < 0)
            continue;
        test->expected_s = seconds;
        known++;
        longest_s = fmax(longest_s, seconds);
        double *sum_s = test->about.alone ? &alone_s : &parallel_s;
        *sum_s += seconds * test->about.repetitions;
    }
    // However many tests run in parallel, the longest one takes its time.
    double total_s = alone_s + fmax(longest_s, parallel_s / run->parallel);
    if (total_s >= MINUTE_S)
        run->estimate_min = (int)ceil(total_s / MINUTE_S);
    // On a terminal (holds_failures), the progress line shows the estimate.
    if (run->estimate_min > 0 && !run->holds_failures)
        print_estimate(run, known);
    free_table(table);
}

// --- After a run ------------------------------------------------------------

void estimate_keep(const struct run *run, const char *path)
{
    struct history *table = read_table(path);
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        // A test that has stopped at unwritten code (`to_do`) has no typical
        // duration. An entry with `found_in` is not a test, but a memory error
        // or a race that was found in one (part_findings.h).
        if (test->ended == 0 || test->to_do != NULL || test->found_in != NULL)
            continue;
        // took_ms is the sum over the `ended` repetitions.
        double seconds = (double)test->took_ms / 1e3 / test->ended;
        record_duration(history_of(&table, test),
                        (struct duration){user_scale(run), seconds});
    }
    // The rename keeps an interrupted run from leaving half a file.
    char *draft = xasprintf("%s.draft", path);
    FILE *out = fopen(draft, "we");
    for (struct history *h = table; h != NULL && out != NULL; h = h->hh.next)
        for (size_t i = 0; i < h->count; i++)
            fprintf(out, "%g %.3f %s\n", h->durations[i].scale,
                    h->durations[i].seconds, h->title);
    if (out != NULL && fclose(out) == 0)
        rename(draft, path);
    free(draft);
    free_table(table);
}
