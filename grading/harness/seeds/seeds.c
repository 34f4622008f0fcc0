// seeds.c - what the environment asks for: seeds of a test, or a trace again.
#include "grading/harness/seeds/seeds.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "common/runtime/sim/digest.h"
#include "grading/harness/check/block.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/renamed.h"
#include "grading/harness/check/row.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/slow_network.h"
#include "grading/harness/seeds/batch.h"
#include "grading/harness/seeds/marks.h"
#include "grading/harness/seeds/races.h"
#include "grading/harness/seeds/search.h"
#include "grading/harness/seeds/trace.h"

struct settings {
    char *run; // owned, all of them; NULL: not set
    char *published;
    char *replay;
    char *search;
    char *out;
    char *kept;
    bool twice;
    bool hunt;
    bool whole;
    bool apart;
    bool every;
    unsigned share;
    unsigned times;
    uint64_t stop; // 0: nowhere
};

static bool is_set(const char *name)
{
    bool set = setting_is_on(name);
    unsetenv(name); // it is not meant for our children
    return set;
}

static uint64_t number(const char *name)
{
    char *text = setting_take(name);
    uint64_t n = text != NULL ? strtoull(text, NULL, 0) : 0;
    free(text);
    return n;
}

// Nodes are not told.
static void read_settings(struct settings *o)
{
    *o = (struct settings){
        .run = setting_take("SIM_RUN"),
        .published = setting_take("SIM_PUBLISHED"),
        .replay = setting_take("SIM_REPLAY"),
        .search = setting_take("SIM_SEARCH"),
        .out = setting_take("SIM_OUT"),
        .kept = setting_take("SIM_KEPT"),
        .twice = is_set("SIM_TWICE"),
        .hunt = is_set("SIM_HUNT"),
        .whole = is_set("SIM_WHOLE"),
        .apart = is_set("SIM_APART"),
        .every = is_set("SIM_EVERY"),
        .share = (unsigned)number("SIM_SHARE"),
        .times = (unsigned)number("SIM_TIMES"),
        .stop = number("SIM_STOP"),
    };
}

static void settings_release(struct settings *o)
{
    free(o->run);
    free(o->published);
    free(o->replay);
    free(o->search);
    free(o->out);
    free(o->kept);
}

bool seeds_wanted(void)
{
    return setting("SIM_RUN") != NULL || setting("SIM_REPLAY") != NULL ||
           setting("SIM_SEARCH") != NULL || setting("SIM_SHOW") != NULL ||
           setting("SIM_PUBLISHED") != NULL;
}

static void seeds_init(struct seeds *s, const char *program, const char *suite)
{
    const char *tmp = setting("TMPDIR");
    *s = (struct seeds){
        .program = program,
        .suite = suite,
        .tmp = tmp != NULL ? xstrdup(tmp) : NULL, // each run changes TMPDIR
        .time_scale = setting_number("LAB_TIME_SCALE", 1),
        .fork = true,
        .races = RACE_DETECT,
        .states = setting("SIM_STATES_TO"),
        .record = sim_record_new(),
    };
    sim_record_use(s->record);
    orphans_adopt();
}

static void seeds_release(struct seeds *s)
{
    sim_record_free(s->record);
    free(s->tmp);
}

// --- Rows -------------------------------------------------------------------

char *seeds_row_begin(const struct sim_record *r)
{
    char marks[MARKS_BYTES] = "";
    unsigned counts[PLAN_KINDS] = {};
    marks_of_run(marks, r);
    for (size_t i = 0; i < r->event_count; i++)
        counts[r->events[i].kind]++;
    char *row = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&row, &size);
    fprintf(out, "{\"calls\": %" PRIu64 ", \"messages\": %" PRIu64, r->calls,
            r->messages);
    fprintf(out, ", \"bytes\": %" PRIu64, r->bytes);
    fprintf(out, ", \"hash\": \"%016" PRIx64 "\"", r->hash);
    fprintf(out, ", \"virtual_ms\": %" PRId64 ", \"stuck\": %d",
            r->now_ns > 0 ? (r->now_ns - SIM_START_NS) / 1000000 : 0,
            r->stuck[0] != '\0');
    for (int i = 0; i < PLAN_KINDS; i++)
        if (counts[i] > 0)
            fprintf(out, ", \"%s\": %u", plan_kind_text((enum plan_kind)i),
                    counts[i]);
    fputs(", \"marks\": ", out);
    json_put(out, slice_text(marks));
    fclose(out);
    return row;
}

void seeds_row_write(FILE *out, const char *begin, const struct seed_outcome *o)
{
    fprintf(out, "%s, \"verdict\": \"%s\", \"replays\": %u, \"same\": %u",
            begin, o->verdict, o->replays, o->same);
    char *finding = finding_word(o->finding);
    fprintf(out, ", \"finding\": \"%s\", \"wrong_answer\": %s", finding,
            o->finding == FINDING_WRONG_ANSWER ? "true" : "false");
    free(finding);
    if (o->slow_seed != 0)
        fprintf(out, ", \"slow_seed\": %" PRIu64, o->slow_seed);
    fputs(", \"folder\": ", out);
    json_put(out, slice_text(o->folder != NULL ? o->folder : ""));
    const char *message = o->message != NULL ? o->message : "";
    fputs(", \"message\": ", out);
    json_put(out, slice_of(message, strcspn(message, "\n")));
    fputs("}\n", out);
    fflush(out);
}

// --- Seeds ------------------------------------------------------------------

// What the seeds of one process have come to.
struct failures {
    unsigned count;
    enum finding last;
};

static bool crashes_without_faults(const struct seeds *s, uint64_t seed)
{
    struct plan_event none;
    struct seeds calm = *s;
    calm.events = &none;
    calm.event_count = 0;
    struct trial t;
    seeds_run(&calm, seed, &t, NULL, NULL);
    bool crashes = t.finding == FINDING_CRASHED;
    trial_release(&t);
    return crashes;
}

// In a published seed, crashes and unwritten code cost less than the cap.
// Neither may be a way around it.
static enum finding finding_of_published(const struct seeds *s, uint64_t seed,
                                         const struct trial *t)
{
    if (t->finding == FINDING_UNWRITTEN && t->hides_wrong_answer)
        return FINDING_WRONG_ANSWER;
    // A scripted test has its faults in every run.
    if (t->finding == FINDING_CRASHED && s->test->generated &&
        crashes_without_faults(s, seed))
        return FINDING_CRASHED_FAULT_FREE;
    return t->finding;
}

// A run that has passed fails if the race check has a finding. Returns whether
// it does. Such a failure needs no trace, since the seed repeats it.
static bool fail_for_races(struct seeds *s, uint64_t seed, struct trial *t)
{
    if (t->verdict != VERDICT_PASS || !races_need_report(s))
        return false;
    struct race_report report = races_report(s, seed, false);
    bool fails = !finding_is_warning(report.finding);
    if (fails) {
        t->finding = report.finding;
        t->verdict = VERDICT_FAIL;
        t->message = xstrdup(report.summary);
    }
    race_report_release(&report);
    return fails;
}

static void run_seed(struct seeds *s, const struct settings *o, uint64_t seed,
                     struct failures *failures, FILE *out)
{
    struct trial t;
    s->events = NULL;
    seeds_run(s, seed, &t, NULL, NULL);
    char *row = seeds_row_begin(s->record);
    bool has_race = fail_for_races(s, seed, &t);
    const char *verdict = verdict_text(t.verdict);
    char *folder = NULL;
    char *difference = NULL;
    bool bad = t.verdict != VERDICT_PASS;
    unsigned replays = bad && !has_race ? o->times : 0;
    struct seeds unchecked = *s; // further runs of a failure are only slowed
    unchecked.races = RACE_OFF;
    unsigned same =
        replays > 0 ? seeds_replay(&unchecked, seed, &t, replays) : 0;
    if (bad && !has_race && failures->count == 0 && o->kept != NULL) {
        folder = seeds_keep(&unchecked, o->kept, o->whole, seed, &t);
    } else if (!bad && o->twice && !seeds_same_again(s, seed, &difference)) {
        bad = true;
        verdict = "different";
        t.finding = FINDING_UNREPEATABLE;
    }
    if (o->published != NULL)
        t.finding = finding_of_published(s, seed, &t);
    // A second race would cost nothing more, and would end each batch.
    if (has_race && o->published != NULL)
        s->races = RACE_OFF;
    failures->count += bad;
    failures->last = t.finding;
    bool is_extra = o->published != NULL && slow_network_applies(s->test, seed);
    if (o->stop > 0 && o->out == NULL) // the reader is at gdb's prompt
        printf("the test %s%s\n", bad ? "has failed: " : "passes",
               t.message != NULL ? t.message : "");
    else
        seeds_row_write(
            out, row,
            &(struct seed_outcome){
                .finding = t.finding,
                .verdict = verdict,
                .replays = replays,
                .same = same,
                .slow_seed = is_extra ? seed : 0,
                .folder = folder,
                .message = t.message != NULL ? t.message : difference,
            });
    free(row);
    free(folder);
    free(difference);
    trial_release(&t);
}

// NULL if it cannot be opened.
static FILE *open_rows(const char *name)
{
    int fd = -1;
    if (name == NULL)
        return stdout;
    if (sscanf(name, "fd:%d", &fd) == 1)
        return fdopen(fd, "a");
    return fopen(name, "ae");
}

static int run_seeds(struct seeds *s, const struct settings *o,
                     const struct graded_test *tests, size_t count)
{
    size_t index;
    uint64_t first, step, seeds;
    if (sscanf(o->run, "%zu %" SCNu64 " %" SCNu64 " %" SCNu64, &index, &first,
               &step, &seeds) != 4 ||
        index >= count) {
        fprintf(stderr, "SIM_RUN is \"%s\"\n", o->run);
        return 2;
    }
    s->test = &tests[index];
    FILE *out = open_rows(o->out);
    if (out == NULL)
        return 2;
    struct failures failures = {};
    uint64_t batched =
        o->twice || o->apart ? 0 : batch_run(s, first, step, seeds, out);
    for (uint64_t i = batched; i < seeds && !(o->hunt && failures.count > 0);
         i++)
        run_seed(s, o, first + i * step, &failures, out);
    if (out != stdout)
        fclose(out);
    return 0;
}

// After any other failure, a later seed may still show a wrong answer.
static bool stops_seeds(enum finding finding)
{
    return (finding_price(finding, STEP_SEEDS) & PRICE_STOP) != 0;
}

static int run_published(struct seeds *s, const struct settings *o,
                         const struct graded_test *tests, size_t count)
{
    size_t index = 0;
    uint64_t last = 0;
    int fields = sscanf(o->published, "%zu %" SCNu64, &index, &last);
    if (fields < 1 || index >= count) {
        fprintf(stderr, "SIM_PUBLISHED is \"%s\"\n", o->published);
        return 2;
    }
    s->test = &tests[index];
    FILE *out = open_rows(o->out);
    if (out == NULL)
        return 2;
    if (fields == 1)
        last = (uint64_t)s->test->published_seeds;
    // Most stories have no more seeds, so the slow run costs grading little.
    if (s->test->has_slow_run && last == RULE_TWIN_SEEDS)
        last--;
    struct failures failures = {};
    for (uint64_t seed = 1; seed <= last && !stops_seeds(failures.last);
         seed++) {
        seed += batch_run(s, seed, 1, last - seed + 1, out); // those that pass
        if (seed <= last)
            run_seed(s, o, seed, &failures, out);
    }
    if (s->test->has_slow_run && !stops_seeds(failures.last))
        run_seed(s, o, SLOW_NETWORK_SEED, &failures, out);
    if (out != stdout)
        fclose(out);
    return 0;
}

// --- A trace again ----------------------------------------------------------

const struct plan_event *seeds_find_event(const struct sim_record *r,
                                          const struct plan_event *e)
{
    for (size_t i = 0; i < r->event_count; i++)
        if (r->events[i].kind == e->kind && r->events[i].k == e->k &&
            strcmp(r->events[i].who, e->who) == 0)
            return &r->events[i];
    return NULL;
}

// Prints the trace's events that have not occurred in this run. Returns how
// many there are.
static size_t print_missing(const struct sim_record *r,
                            const struct run_trace *t)
{
    size_t missing = 0;
    for (size_t i = 0; i < t->count; i++) {
        char line[512];
        if (seeds_find_event(r, &t->events[i]) != NULL)
            continue;
        missing++;
        plan_event_print(line, sizeof line, &t->events[i]);
        if (t->events[i].kind == PLAN_DEED) // "deed" is only the stored word
            printf("does not occur any more: fault%s\n", strchr(line, ' '));
        else
            printf("does not occur any more: %s\n", line);
    }
    return missing;
}

static void tell_run(struct seeds *s, const struct run_trace *trace,
                     const struct trial *t)
{
    const struct sim_record *r = s->record;
    if (r->hash == trace->hash && r->calls == trace->calls)
        printf("the same run: %" PRIu64 " calls of the runtime\n", r->calls);
    else if (r->calls == trace->calls)
        printf("not the same run: also %" PRIu64 " calls of the runtime, but "
               "other calls or messages; the code has changed\n",
               r->calls);
    else
        printf("not the same run: %" PRIu64 " calls of the runtime, and not "
               "%" PRIu64 "; the code has changed\n",
               r->calls, trace->calls);
    if (t->verdict == VERDICT_PASS) {
        printf("it passes\n");
        return;
    }
    struct block block = {.suite = s->suite,
                          .test = s->test,
                          .trial = t,
                          .program = s->program,
                          .folder = "",
                          .seed = trace->seed};
    block_print(stdout, &block);
}

// Returns whether the race check has a finding, other than a warning.
static bool tell_races(struct seeds *s, uint64_t seed)
{
    struct race_report report = races_report(s, seed, true);
    if (report.finding == FINDING_PASSED)
        return false;
    fputs(report.text, stdout);
    race_report_release(&report);
    return !finding_is_warning(report.finding);
}

// Runs it so often: how many were the same as the first? And that one as the
// trace has it?
static int run_often(struct seeds *s, const struct run_trace *trace,
                     unsigned times, const char *rows)
{
    struct trial t;
    seeds_run(s, trace->seed, &t, NULL, NULL);
    bool kept = s->record->hash == trace->hash &&
                s->record->calls == trace->calls &&
                (trace->has_id ? failure_has_id(&t, &trace->id)
                               : t.verdict != VERDICT_PASS);
    unsigned same = 0;
    if (t.verdict != VERDICT_PASS)
        same = 1 + seeds_replay(s, trace->seed, &t, times - 1);
    printf("%u of %u runs are the same failure, %s\n", same, times,
           kept ? "that of the trace"
                : "another one than the trace's: the code has changed");
    run_trace_append_row(rows, true, trace->count, 0, kept ? same : 0);
    trial_release(&t);
    return same == times ? 0 : 1;
}

// Replays the trace, keeps the run's files whether it passes or not, and writes
// its row. Returns the exit status.
static int keep_replay(struct seeds *s, const struct settings *o, uint64_t seed)
{
    FILE *out = o->out != NULL ? fopen(o->out, "ae") : stdout;
    if (out == NULL)
        return 2;
    struct trial t;
    char *folder = NULL;
    seeds_run(s, seed, &t, o->kept, &folder);
    bool drawn = folder != NULL && seeds_describe(s, seed, &t, folder);
    if (drawn)
        kept_draw(s->program, folder, NULL, true);
    kept_release();
    char *row = seeds_row_begin(s->record);
    seeds_row_write(out, row,
                    &(struct seed_outcome){.finding = t.finding,
                                           .verdict = verdict_text(t.verdict),
                                           .folder = folder,
                                           .message = t.message});
    if (out != stdout)
        fclose(out);
    free(row);
    free(folder);
    trial_release(&t);
    return drawn ? 0 : 2;
}

// Says why if it cannot be read. If it can, `trace` must be released.
static bool read_trace(const char *path, struct run_trace *trace)
{
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        fprintf(stderr, "%s: %s\n", path, strerror(errno));
        return false;
    }
    bool is_read = run_trace_read(in, trace);
    fclose(in);
    if (is_read)
        return true;
    if (trace->is_truncated)
        fprintf(stderr,
                "%s is truncated: it has %zu of its %zu events (if you removed "
                "events on purpose, also remove the line that counts them)\n",
                path, trace->count, trace->announced);
    else
        fprintf(stderr, "%s is no trace of a run\n", path);
    run_trace_release(trace);
    return false;
}

static int run_trace(struct seeds *s, const struct settings *o,
                     const struct graded_test *tests, size_t count)
{
    struct run_trace trace;
    if (!read_trace(o->replay, &trace))
        return 2;
    for (size_t i = 0; i < count; i++)
        if (test_is_named(s->suite, tests[i].name, trace.test))
            s->test = &tests[i];
    int status = 2;
    if (s->test == NULL) {
        fprintf(stderr, "there is no test '%s' any more\n", trace.test);
        run_trace_append_row(o->out, false, trace.count, trace.count, 0);
    } else if (s->events = trace.events, s->event_count = trace.count,
               o->times > 0) {
        status = run_often(s, &trace, o->times, o->out);
    } else if (o->kept != NULL) {
        status = keep_replay(s, o, trace.seed);
    } else {
        struct trial t;
        seeds_run(s, trace.seed, &t, NULL, NULL);
        bool has_race = tell_races(s, trace.seed);
        size_t missing = print_missing(s->record, &trace);
        tell_run(s, &trace, &t);
        run_trace_append_row(o->out, true, trace.count, missing, 0);
        status = t.verdict == VERDICT_PASS && !has_race ? 0 : 1;
        trial_release(&t);
    }
    run_trace_release(&trace);
    return status;
}

// --- A search ---------------------------------------------------------------

static int run_search(struct seeds *s, const struct settings *o,
                      const struct graded_test *tests, size_t count)
{
    size_t most = 0;
    unsigned workers = 0;
    if (sscanf(o->search, "%zu %u", &most, &workers) != 2 || workers == 0 ||
        most > SEARCH_FAULTS_MAX) {
        fprintf(stderr, "SIM_SEARCH is \"%s\"\n", o->search);
        return 2;
    }
    s->apart = o->apart;
    s->every = o->every;
    s->share = o->share;
    FILE *rows = o->out != NULL ? fopen(o->out, "ae") : NULL;
    if (o->out != NULL && rows == NULL) {
        fprintf(stderr, "%s: %s\n", o->out, strerror(errno));
        return 1;
    }
    int status = search_command(s, o->kept, rows, most, workers, tests, count);
    if (rows != NULL)
        fclose(rows);
    return status;
}

static int run_shown(struct seeds *s, const struct settings *o,
                     const struct graded_test *tests, size_t count)
{
    uint64_t index = number("SIM_SHOW");
    if (index >= count || o->kept == NULL) {
        fputs("SIM_SHOW needs the index of a test, and SIM_KEPT\n", stderr);
        return 2;
    }
    s->test = &tests[index];
    return seeds_show(s, o->kept);
}

int seeds_main(const char *program, const char *suite,
               const struct graded_test *tests, size_t count)
{
    struct settings o;
    struct seeds s;
    read_settings(&o);
    seeds_init(&s, program, suite);
    if (o.stop > 0) {
        s.fork = false;
        sim_stop_at(o.stop);
    }
    int status;
    if (o.replay != NULL)
        status = run_trace(&s, &o, tests, count);
    else if (setting("SIM_SHOW") != NULL)
        status = run_shown(&s, &o, tests, count);
    else if (o.published != NULL)
        status = run_published(&s, &o, tests, count);
    else if (o.search != NULL)
        status = run_search(&s, &o, tests, count);
    else
        status = run_seeds(&s, &o, tests, count);
    seeds_release(&s);
    settings_release(&o);
    return status;
}
