#include "grading/harness/runner/checks.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/postmortem.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/judge.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/test_jobs.h"

enum {
    SEEDS_CHECKED = 10,   // of a test's published ones
    FAILURES_CHECKED = 5, // simulated ones, which are slow if they hang
};

// A part keeps one finding of each kind. They are shown in this order.
enum kind { KIND_MEMORY, KIND_RACE, KIND_SEED, KIND_CYCLE, KIND_LEAK };

// --- The sanitizers' settings ------------------------------------------------

// A crash is left to the harness's own handler, which explains it.
#define COMMON_OPTIONS                                                         \
    "ASAN_OPTIONS=handle_segv=0:handle_sigbus=0:handle_sigfpe=0:"              \
    "handle_sigill=0:exitcode=99:allocator_may_return_null=1:"                 \
    "hard_rss_limit_mb=4096:malloc_fill_byte=254:print_legend=0:"

void checks_set_graded_options(struct job *job)
{
    job_set(job, xstrdup(COMMON_OPTIONS "detect_leaks=0:symbolize=0:"
                                        "detect_stack_use_after_return=0:"
                                        "malloc_context_size=0"));
    job_set(job, xstrdup("UBSAN_OPTIONS=halt_on_error=0"));
}

// The stacks of allocations and the nodes' debug information take most of a
// run's time, so only a report has them. The origin of a leak is often below
// protobuf-c, which has no frame pointers.
static const char *stack_options(const struct job *job)
{
    if (job->purpose == PURPOSE_REPORT)
        return job->test->memory_finding == FINDING_LEAK
                   ? "fast_unwind_on_malloc=0"
                   : "";
    if (setting_has_nodes(job->program))
        return "malloc_context_size=2:symbolize=0";
    return "malloc_context_size=2";
}

static void set_own_options(struct job *job, bool finds_leaks)
{
    job_set(job, xasprintf(COMMON_OPTIONS "detect_stack_use_after_return=1:"
                                          "max_uar_stack_size_log=16:"
                                          "leak_check_at_exit=0:"
                                          "detect_leaks=%d:%s",
                           finds_leaks, stack_options(job)));
    job_set(job, xstrdup("UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1"));
    job_set(job, xstrdup("UNIT_ALL_CHECKS=1"));
}

// --- Findings ----------------------------------------------------------------

// Memory is not measured in the checked build. So a test that leaks there, and
// fails otherwise, may have exceeded a limit of memory.
static enum kind kind_of(enum finding finding, const struct job *job)
{
    if (finding == FINDING_LEAK)
        return job->test->failed > 0 ? KIND_MEMORY : KIND_LEAK;
    if (finding == FINDING_LOCK_CYCLE)
        return KIND_CYCLE;
    if (finding == FINDING_DATA_RACE || finding == FINDING_DEADLOCK)
        return KIND_RACE;
    return job->purpose == PURPOSE_SEED ? KIND_SEED : KIND_MEMORY;
}

static struct test *find_finding(const struct run *run, const struct test *test,
                                 enum kind kind)
{
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *other = run->tests[i];
        if (other->found_in != NULL && other->found_kind == (int)kind &&
            order_by_part(other->about.part, test->about.part) == 0)
            return other;
    }
    return NULL;
}

// Whether such a finding in this run of the test would be kept.
static bool is_news(const struct run *run, const struct test *test,
                    uint64_t seed, enum kind kind)
{
    const struct test *known = find_finding(run, test, kind);
    if (known == NULL)
        return true;
    if (!run->holds_failures || known == run->early.explained)
        return false; // it has been printed
    if (known->found_in == test)
        return seed < known->seed;
    return order_compare_basic(test, known->found_in) < 0;
}

static struct test *new_finding(struct run *run, enum kind kind)
{
    struct test *found = xcalloc(1, sizeof *found);
    run_add_test(run, found);
    run->tests_ended++;
    run->failed += kind < KIND_CYCLE;
    return found;
}

// `report` is the file with its text.
static struct test *add_finding(struct run *run, const struct job *job,
                                enum finding finding, const char *report)
{
    const struct test *test = job->test;
    enum kind kind = kind_of(finding, job);
    if (!is_news(run, test, job->seed, kind))
        return NULL;
    struct test *found = find_finding(run, test, kind);
    if (found == NULL)
        found = new_finding(run, kind);
    test_release(found);
    *found = (struct test){
        .about = test->about,
        .program = test->program,
        .world = test->world,
        .found_in = test,
        .found_kind = (int)kind,
        .is_sanitized = kind == KIND_MEMORY || kind == KIND_LEAK,
        .started = 1,
        .ended = 1,
        .failed = kind < KIND_CYCLE,
        .finding = finding,
        .rank = test->about.rank,
        .seed = job->seed,
        .took_ms = job->took_ms,
        .output = xstrdup(report),
        .memory = MEMORY_SETTLED,
    };
    found->about.repetitions = 1;
    found->about.weight = found->about.hundredths = 0;
    if (kind != KIND_SEED) // '!' sorts before the digits of other ranks
        snprintf(found->rank.text, sizeof found->rank.text, "!%d", (int)kind);
    points_charge(found, finding);
    return found;
}

const struct test *checks_first_warning(const struct run *run)
{
    const struct test *first = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (test->found_in == NULL || test->failed > 0)
            continue;
        if (first == NULL || test->found_kind < first->found_kind ||
            (test->found_kind == first->found_kind &&
             order_compare_basic(test, first) < 0))
            first = test;
    }
    return first;
}

// --- Which runs are due ------------------------------------------------------

// A test in real time is checked by its simulated twin.
static const struct test *checked_form(const struct test *test)
{
    return test->world == TEST_REAL_TIME ? test->twin : test;
}

static bool can_check_memory(const struct run *run, const struct test *test)
{
    return run->checked != NULL && test != NULL &&
           test->world != TEST_REAL_TIME && test->about.faults == 0 &&
           test->to_do == NULL && test->memory == MEMORY_UNCHECKED &&
           is_news(run, test, run->seed, KIND_MEMORY);
}

static bool is_scripted(const struct test *test)
{
    return !test->about.generated && !test->about.load &&
           test->about.published_seeds == 0;
}

static bool needs_memory_check(const struct run *run, const struct test *test)
{
    if (!can_check_memory(run, test) || !test_has_ended(test))
        return false;
    if (test->failed > 0)
        return test->world == TEST_UNIT ||
               run->failures_checked < FAILURES_CHECKED;
    return is_scripted(test) || setting("T") != NULL;
}

static bool needs_seed(const struct run *run, const struct test *test)
{
    int seeds = test->about.published_seeds;
    uint64_t next = (uint64_t)test->seeds_started + 1;
    if (run->checked == NULL || setting("T") != NULL || test->found_in != NULL)
        return false;
    if (test->world != TEST_SIMULATED || !test->about.generated ||
        !test_has_ended(test) || test->failed > 0)
        return false;
    return test->seeds_started < seeds && test->seeds_started < SEEDS_CHECKED &&
           is_news(run, test, next, KIND_RACE) &&
           is_news(run, test, next, KIND_SEED);
}

// Whether the run is likely to explain a failure.
static bool is_urgent(const struct run *run, const struct test *test)
{
    return test->memory == MEMORY_NEEDS_REPORT ||
           (test->failed > 0 && needs_memory_check(run, test));
}

bool checks_may_precede(const struct run *run, const struct test *failure)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        bool is_open = test->memory == MEMORY_RUNNING || is_urgent(run, test);
        if (is_open &&
            order_by_part(test->about.part, failure->about.part) <= 0)
            return true;
    }
    return can_check_memory(run, checked_form(failure));
}

// --- Jobs --------------------------------------------------------------------

void checks_set_race_options(const struct run *run, struct job *job)
{
    job->noted = xasprintf("%s.noted", job->result);
    job_set(job, xasprintf("UNIT_NOTED=%s", job->noted));
    if (!is_news(run, job->test, job->seed, KIND_RACE))
        job_set(job, xstrdup("SIM_RACES=0"));
}

// DIR/tests/LAB/NAME has its checked form at run->checked/tests/LAB/NAME. For
// any other path, only the name is kept.
static char *checked_program(const struct run *run, const char *program)
{
    const char *rest = basename(program);
    for (const char *at = program; (at = strstr(at, "/tests/")) != NULL;)
        rest = ++at;
    return xasprintf("%s/%s", run->checked, rest);
}

static struct job *memory_job(struct run *run, struct test *test)
{
    bool reports = test->memory == MEMORY_NEEDS_REPORT;
    uint64_t seed = test->failed > 0 ? test->seed : run->seed;
    double time_scale = run->time_scale;
    run->time_scale *= RULE_SLOWER;
    struct job *job = test_job_new(run, test, 1, seed);
    run->time_scale = time_scale;
    job->purpose = reports ? PURPOSE_REPORT : PURPOSE_MEMORY;
    job->program = job->own_program = checked_program(run, test->program);
    set_own_options(job, reports || test->failed > 0 ||
                             is_news(run, test, seed, KIND_LEAK));
    if (!reports)
        job_set(job, xstrdup("UNIT_FAILED="));
    if (!reports && test->failed > 0 && test->world == TEST_SIMULATED)
        run->failures_checked++;
    test->memory = MEMORY_RUNNING;
    return job;
}

static struct job *seed_job(struct run *run, struct test *test)
{
    test->seeds_started++;
    struct job *job = test_job_new(run, test, 1, (uint64_t)test->seeds_started);
    job->purpose = PURPOSE_SEED;
    return job;
}

struct job *checks_next(struct run *run, bool urgent)
{
    if (run->stop || !run->is_listed || build_is_running(run))
        return NULL;
    const struct test *failure = order_first_failure(run);
    const struct test *suspect = failure != NULL ? checked_form(failure) : NULL;
    for (size_t i = 0; i < run->test_count; i++)
        if (run->tests[i] == suspect && can_check_memory(run, suspect))
            return memory_job(run, run->tests[i]);
    for (size_t i = 0; i < run->test_count; i++)
        if (is_urgent(run, run->tests[i]))
            return memory_job(run, run->tests[i]);
    for (size_t i = 0; i < run->test_count && !urgent; i++) {
        if (needs_memory_check(run, run->tests[i]))
            return memory_job(run, run->tests[i]);
        if (needs_seed(run, run->tests[i]))
            return seed_job(run, run->tests[i]);
    }
    return NULL;
}

// --- Results -----------------------------------------------------------------

static bool is_evidence(enum finding finding)
{
    return finding_whose(finding) == WHOSE_STUDENT &&
           finding != FINDING_UNWRITTEN && finding != FINDING_NO_RESULT &&
           finding != FINDING_UNFINISHED;
}

// A failure that the sanitizers have not caused is news only if the plain run
// has passed.
static bool is_memory_finding(const struct test *test, enum finding finding)
{
    return finding_is_of_tool(finding) ||
           (is_evidence(finding) && test->failed == 0);
}

static struct test *take_memory_run(struct run *run, const struct job *job,
                                    enum finding finding)
{
    struct test *test = job->test;
    test->memory = MEMORY_SETTLED;
    if (job->purpose == PURPOSE_REPORT) {
        // With real threads, the error may not occur a second time.
        bool recurs = finding == test->memory_finding;
        if (!recurs && !finding_is_of_tool(test->memory_finding))
            return NULL;
        return add_finding(run, job, test->memory_finding,
                           recurs ? job->output : test->memory_output);
    }
    if (job->start_err == ERR_NOT_FOUND) // the program has no checked form
        return NULL;
    if (finding != FINDING_PASSED && !is_evidence(finding)) {
        run->sanitizer_fails |=
            finding != FINDING_UNWRITTEN && test->failed == 0;
    } else if (!is_memory_finding(test, finding)) {
        test->memory = MEMORY_CLEAN;
    } else if (is_news(run, test, job->seed, kind_of(finding, job))) {
        test->memory = MEMORY_NEEDS_REPORT;
        test->memory_finding = finding;
        test->memory_output = xstrdup(job->output);
    }
    return NULL;
}

struct test *checks_take(struct run *run, const struct job *job)
{
    enum finding noted = FINDING_PASSED;
    enum finding finding = judge_peek(job, &noted);
    struct test *found = NULL;
    if (job->purpose == PURPOSE_MEMORY || job->purpose == PURPOSE_REPORT)
        found = take_memory_run(run, job, finding);
    else if (noted != FINDING_PASSED)
        found = add_finding(run, job, noted, job->noted);
    if (job->purpose == PURPOSE_SEED && is_evidence(finding) &&
        (found == NULL || found->failed == 0))
        found = add_finding(run, job, finding, job->output);
    if (found != NULL && found->failed > 0)
        judge_write_finding(run, job, found->finding);
    return found;
}

// --- A hint ------------------------------------------------------------------

bool checks_suspect_memory(const struct test *test)
{
    // How messages print the pattern of fill.h, and that of released memory.
    static const char *const damaged[] = {
        "\\xfe",
        "\\376",
        "???",
        "-16843010",
        "4278124286",
        "-72340172838076674",
        "18374403900871474942",
        POSTMORTEM_FREED,
    };
    const struct test *checked = checked_form(test);
    if (!test_has_failed(test) || checked == NULL ||
        checked->memory != MEMORY_CLEAN)
        return false;
    bool is_suspect = test->finding == FINDING_CRASHED;
    for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++)
        is_suspect |=
            test->message != NULL && strstr(test->message, damaged[i]);
    return is_suspect;
}
