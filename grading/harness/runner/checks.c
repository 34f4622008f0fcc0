// checks.c - schedules the extra runs of `make test`, and reads their results.
//
// A test can pass although the code has a memory error or a race. So once a
// test has ended, test_jobs.c may get further jobs for it from checks_next, and
// hands each finished job to checks_take. A *job* is one process that runs a
// test once, and its *finding* says how it ended. Extra jobs are of two kinds:
//
//   - The *memory check* runs the test again in the *checked build*, which has
//     sanitizers and lies in the directory run->checked.
//   - A test whose faults are generated from the seed runs a few of the
//     *published seeds*, the seeds 1 to N that grading uses. The simulator
//     looks for races in each run, and a race may need a rare schedule.
//
// Stack traces are slow, so a memory check takes two jobs. Suppose that a test
// passes, but reads freed memory. A fast job (PURPOSE_MEMORY) detects that, and
// a second one (PURPOSE_REPORT) reports it in full. test->memory goes through:
//
//     UNCHECKED -> RUNNING -> NEEDS_REPORT -> RUNNING -> SETTLED
//
// If the first job finds nothing, the check ends in CLEAN instead. If the
// machine spoils that job, the check goes back to UNCHECKED, a few times.
//
// One bug usually shows up in many tests, so part_findings.c keeps only one
// finding of each kind for each part of the lab. No job is started for a
// finding that would not be kept (part_findings_would_keep).
#include "grading/harness/runner/checks.h"

#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/postmortem.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/judge.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/part_findings.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/test_jobs.h"

enum {
    SEEDS_CHECKED = 10, // the most published seeds that one test runs
    // The most failed simulated tests that get a memory check. They are limited
    // because a test that hangs is slow.
    FAILURES_CHECKED = 5,
    // A failed test whose repetitions together took longer than this, times the
    // time scale, could take minutes with sanitizers. It is checked only if the
    // student picks it by name, with `make test T=...`.
    SLOW_FAILURE_MS = 5000,
};

// --- The sanitizers' settings ------------------------------------------------

// The options of every run in the checked build. Signals are left to the
// harness's own handler, which explains a crash better. The sanitizer need not
// be the first library, since try-sanitizer has seen that it guards the heap.
#define COMMON_OPTIONS                                                         \
    "ASAN_OPTIONS=handle_segv=0:handle_sigbus=0:handle_sigfpe=0:"              \
    "handle_sigill=0:exitcode=99:allocator_may_return_null=1:"                 \
    "hard_rss_limit_mb=4096:malloc_fill_byte=254:print_legend=0:"              \
    "verify_asan_link_order=0:"

// A preloaded library could replace the sanitizer's malloc, and LSAN_OPTIONS
// would override ASAN_OPTIONS.
static void clear_users_settings(struct job *job)
{
    job_set(job, xstrdup("LD_PRELOAD="));
    job_set(job, xstrdup("LSAN_OPTIONS="));
}

void checks_set_graded_options(struct job *job)
{
    clear_users_settings(job);
    job_set(job, xstrdup(COMMON_OPTIONS "detect_leaks=0:symbolize=0:"
                                        "detect_stack_use_after_return=0:"
                                        "malloc_context_size=0"));
    job_set(job, xstrdup("UBSAN_OPTIONS=halt_on_error=0"));
}

// Returns the options for stack traces. Recording allocations and loading the
// nodes' symbols take most of a run's time, so only a report does both. A leak
// needs the slow unwinder, since its stack often passes through protobuf-c,
// which has no frame pointers.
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

// Sets the sanitizer options of `make test`, which finds more than grading
// does: undefined behavior, use after return, and with `finds_leaks`, leaks.
static void set_memory_options(struct job *job, bool finds_leaks)
{
    clear_users_settings(job);
    job_set(job, xasprintf(COMMON_OPTIONS "detect_stack_use_after_return=1:"
                                          "max_uar_stack_size_log=16:"
                                          "leak_check_at_exit=0:"
                                          "detect_leaks=%d:%s",
                           finds_leaks, stack_options(job)));
    job_set(job, xstrdup("UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1"));
    job_set(job, xstrdup("UNIT_ALL_CHECKS=1"));
}

// --- Which runs are due ------------------------------------------------------

// Returns the form of the test that the memory check runs. For a test that runs
// in real time, that is the same scenario in the simulation, or NULL if there
// is none.
static const struct test *checked_form(const struct test *test)
{
    return test->world == TEST_REAL_TIME ? test->simulated_form : test;
}

static bool is_too_slow_to_check(const struct run *run, const struct test *test)
{
    return test->failed > 0 && setting("T") == NULL &&
           (double)test->took_ms > SLOW_FAILURE_MS * run->time_scale;
}

// Returns whether a memory check of `test`, which may be NULL, is possible and
// could still add a finding. It leaves out real-time tests, searches over
// faults (about.faults > 0), and tests that stopped at an unwritten function
// (to_do).
static bool can_check_memory(const struct run *run, const struct test *test)
{
    return run->checked != NULL && run->unchecked.memory == NULL &&
           test != NULL && test->world != TEST_REAL_TIME &&
           test->about.faults == 0 && test->to_do == NULL &&
           test->memory == MEMORY_UNCHECKED &&
           !is_too_slow_to_check(run, test) &&
           part_findings_would_keep(run, test, run->seed, KIND_MEMORY);
}

// Returns whether the test follows a fixed script, without generated faults,
// many clients at once (`load`), or published seeds. The others are too slow to
// run with sanitizers every time.
static bool is_scripted(const struct test *test)
{
    return !test->about.generated && !test->about.load &&
           test->about.published_seeds == 0;
}

// Returns whether the test's first run in the checked build is due. A test that
// the student has picked with T is checked even if it is not scripted.
static bool needs_memory_check(const struct run *run, const struct test *test)
{
    if (!can_check_memory(run, test) || !test_has_ended(test))
        return false;
    if (test->failed > 0)
        return test->world == TEST_UNIT ||
               run->failures_checked < FAILURES_CHECKED;
    return is_scripted(test) || setting("T") != NULL;
}

// Returns whether the test's next published seed is due. Only a simulated test
// with generated faults gets any, and only after it has passed.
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
           part_findings_would_keep(run, test, next, KIND_RACE) &&
           part_findings_would_keep(run, test, next, KIND_SEED);
}

// Returns whether the test has a memory check due that is likely to explain a
// failure.
static bool is_urgent(const struct run *run, const struct test *test)
{
    return test->memory == MEMORY_NEEDS_REPORT ||
           (test->failed > 0 && needs_memory_check(run, test));
}

// A memory error is shown in place of `failure` if it is in the same part of
// the lab or an earlier one, or if it is found in the failed test itself.
bool checks_may_precede(const struct run *run, const struct test *failure)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        bool is_pending =
            test->memory == MEMORY_RUNNING || is_urgent(run, test);
        if (is_pending &&
            order_by_part(test->about.part, failure->about.part) <= 0)
            return true;
    }
    return can_check_memory(run, checked_form(failure));
}

// --- Jobs --------------------------------------------------------------------

// A run with a race can still pass, so the race's report goes to a file of its
// own, job->noted.
void checks_set_race_options(const struct run *run, struct job *job)
{
    job->noted = xasprintf("%s.noted", job->result);
    job_set(job, xasprintf("UNIT_NOTED=%s", job->noted));
    if (!part_findings_would_keep(run, job->test, job->seed, KIND_RACE))
        job_set(job, xstrdup("SIM_RACES=0"));
}

// Returns the path of the program in the checked build, which the caller frees.
// DIR/tests/LAB/NAME becomes run->checked/tests/LAB/NAME. Of any other path,
// only the file name is kept.
static char *checked_program(const struct run *run, const char *program)
{
    const char *rest = basename(program);
    // The loop finds the last "/tests/", and skips its first slash.
    for (const char *at = program; (at = strstr(at, "/tests/")) != NULL;)
        rest = ++at;
    return xasprintf("%s/%s", run->checked, rest);
}

// Returns whether a test's memory check also looks for leaks. A leak may
// explain a failure, so a failed test gets even a leak check that is slow.
static bool needs_leak_check(const struct run *run, const struct test *test,
                             uint64_t seed)
{
    if (test->memory == MEMORY_NEEDS_REPORT)
        return test->memory_finding == FINDING_LEAK;
    if (test->failed > 0)
        return true;
    return run->unchecked.leaks == NULL &&
           part_findings_would_keep(run, test, seed, KIND_LEAK);
}

// Returns the next job of the test's memory check. A failed test runs with the
// seed of its failure. Sanitizers slow it down, so its time limits are
// RULE_SLOWER times as long.
static struct job *new_memory_job(struct run *run, struct test *test)
{
    bool is_report = test->memory == MEMORY_NEEDS_REPORT;
    uint64_t seed = test->failed > 0 ? test->seed : run->seed;
    struct job *job =
        test_job_new(run, test, 1, seed, run->time_scale * RULE_SLOWER);
    job->purpose = is_report ? PURPOSE_REPORT : PURPOSE_MEMORY;
    job->program = job->own_program = checked_program(run, test->program);
    set_memory_options(job, needs_leak_check(run, test, seed));
    if (!is_report) // only the report saves the files of its failure
        job_set(job, xstrdup("UNIT_FAILED="));
    if (test->memory_tries++ == 0 && test->failed > 0 &&
        test->world == TEST_SIMULATED)
        run->failures_checked++;
    test->memory = MEMORY_RUNNING;
    return job;
}

static struct job *new_seed_job(struct run *run, struct test *test)
{
    uint64_t seed = (uint64_t)++test->seeds_started;
    struct job *job = test_job_new(run, test, 1, seed, run->time_scale);
    job->purpose = PURPOSE_SEED;
    return job;
}

struct job *checks_next(struct run *run, bool urgent)
{
    if (run->stop || !run->is_listed || build_is_running(run))
        return NULL;
    // The failure of the simplest test goes first, since it is the one that is
    // shown. The loop is needed only because `suspect` points to const.
    const struct test *failure = order_first_failure(run);
    const struct test *suspect = failure != NULL ? checked_form(failure) : NULL;
    for (size_t i = 0; i < run->test_count && suspect != NULL; i++)
        if (run->tests[i] == suspect && can_check_memory(run, suspect))
            return new_memory_job(run, run->tests[i]);
    // The other urgent jobs follow, and then the routine ones.
    for (size_t i = 0; i < run->test_count; i++)
        if (is_urgent(run, run->tests[i]))
            return new_memory_job(run, run->tests[i]);
    for (size_t i = 0; i < run->test_count && !urgent; i++) {
        if (needs_memory_check(run, run->tests[i]))
            return new_memory_job(run, run->tests[i]);
        if (needs_seed(run, run->tests[i]))
            return new_seed_job(run, run->tests[i]);
    }
    return NULL;
}

// --- Results -----------------------------------------------------------------
//
// part_findings_add stores a finding as an extra *entry* of run->tests, so that
// it is shown like a failed test. The entry's `found_in` names the real test.
// Its `failed` is 0 if the finding is only a warning, such as a leak.

// Returns whether a run that ends this way has shown a bug in the student's
// code. Unwritten code and runs without a result show none.
static bool proves_bug(enum finding finding)
{
    return finding_whose(finding) == WHOSE_STUDENT &&
           !finding_is_stub(finding) && finding != FINDING_NO_RESULT &&
           finding != FINDING_UNFINISHED;
}

// Returns whether a run in the checked build has found something new: a
// sanitizer has objected, or a test fails there that otherwise passes.
static bool is_memory_finding(const struct test *test, enum finding finding)
{
    return finding_is_of_tool(finding) ||
           (proves_bug(finding) && test->failed == 0);
}

// Advances the test's memory check after one of its jobs. Returns the entry of
// a new finding, which only the second job can yield, or NULL.
static struct test *read_memory_run(struct run *run, const struct job *job,
                                    enum finding finding)
{
    struct test *test = job->test;
    test->memory = MEMORY_SETTLED;
    if (job->purpose == PURPOSE_REPORT) {
        // With real threads, the error may not recur. A sanitizer's finding is
        // proof anyway, so the first job's shorter report is used.
        bool recurs = finding == test->memory_finding;
        if (!recurs && !finding_is_of_tool(test->memory_finding))
            return NULL;
        return part_findings_add(run, job, test->memory_finding,
                                 recurs ? job->output : test->memory_output);
    }
    if (job->start_err == ERR_NOT_FOUND) // the program has no checked form
        return NULL;
    bool is_of_machine = finding_whose(finding) == WHOSE_MACHINE;
    if (is_of_machine && test->memory_tries < RULE_TRIES) {
        test->memory = MEMORY_UNCHECKED;
    } else if (finding != FINDING_PASSED && !proves_bug(finding)) {
        // If the test otherwise passes, the checked build itself is at fault.
        if (is_of_machine || (!finding_is_stub(finding) && test->failed == 0))
            judge_unchecked(run, job, finding);
    } else if (!is_memory_finding(test, finding)) {
        test->memory = MEMORY_CLEAN;
    } else if (part_findings_would_keep(run, test, job->seed,
                                        part_findings_kind(job, finding))) {
        test->memory = MEMORY_NEEDS_REPORT;
        test->memory_finding = finding;
        test->memory_output = xstrdup(job->output);
    }
    return NULL;
}

struct test *checks_take(struct run *run, const struct job *job)
{
    // A job has two results: how the test ended, and what the race check has
    // reported in the file job->noted.
    enum finding race = FINDING_PASSED;
    enum finding finding = judge_peek(job, &race);
    struct test *entry = NULL;
    if (job->purpose == PURPOSE_MEMORY || job->purpose == PURPOSE_REPORT)
        entry = read_memory_run(run, job, finding);
    else if (race != FINDING_PASSED)
        entry = part_findings_add(run, job, race, job->noted);
    // A failed seed is reported, unless a race in the same run explains it.
    if (job->purpose == PURPOSE_SEED && proves_bug(finding) &&
        (entry == NULL || entry->failed == 0))
        entry = part_findings_add(run, job, finding, job->output);
    return entry;
}

// --- Warnings and hints ------------------------------------------------------

const struct test *checks_first_warning(const struct run *run)
{
    const struct test *first = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (test->found_in == NULL || test->failed > 0)
            continue; // it is a real test, or a finding that fails
        if (first == NULL || test->found_kind < first->found_kind ||
            (test->found_kind == first->found_kind &&
             order_compare_basic(test, first) < 0))
            first = test;
    }
    return first;
}

bool checks_suspect_memory(const struct test *test)
{
    // Uninitialized memory is filled with the byte 0xfe (runtime/fill.h). These
    // are its forms in a failure message: as text, and as a signed or unsigned
    // integer of 32 or 64 bits. The last entry is the text that overwrites a
    // released request or reply.
    static const char *const corrupt_values[] = {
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
    for (size_t i = 0; i < sizeof corrupt_values / sizeof *corrupt_values; i++)
        is_suspect |=
            test->message != NULL && strstr(test->message, corrupt_values[i]);
    return is_suspect;
}
