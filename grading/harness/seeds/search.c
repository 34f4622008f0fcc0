// search.c - tries all runs of a short test that have at most a few faults.
// search_entry.c calls search_scenario, at the end of this file.
//
// The search goes by *levels*: level n is all runs with exactly n faults. It
// stops at the first level with a *violation*, a run that fails, and so reports
// a failure with as few faults as possible.
//
// Each run also lists the *places* at which one more fault could have occurred.
// Suppose that the one run of level 0 has 30 places. Then level 1 has 30 runs,
// one for each place, and their places in turn give the runs of level 2.
//
// For each level, this file forks workers (search_worker.h) and adds up their
// reports. The workers divide the runs by the place of their first fault,
// `first_place`: of two workers, one takes the even places and one the odd. If
// several find a violation, the lowest place wins, so that the result does not
// depend on the number of workers.
//
// `struct seeds` holds the test and the settings for its simulated runs.
#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "grading/harness/check/limit.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/seeds/search_worker.h"

enum {
    WORKERS_MAX = 64,
    FURTHER_VIOLATIONS_MAX = 4, // that prefer_wrong_answer examines
};

// --- One level --------------------------------------------------------------

static volatile sig_atomic_t interrupted;

static void note_interrupt([[maybe_unused]] int signal_number)
{
    interrupted = 1;
}

// Forks a process that tries the level's runs whose first place is `start`,
// `start + stride`, and so on. Returns its pid. It dies with its parent.
static pid_t start_worker(struct worker *w, size_t level, unsigned start,
                          unsigned stride)
{
    pid_t parent = getpid();
    pid_t child = fork();
    if (child != 0)
        return child;
    signal(SIGINT, SIG_DFL);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) // the parent died before prctl took effect
        _exit(1);
    // Each run writes its events to a record in shared memory. The worker needs
    // its own, or all workers would write to the one that they have inherited.
    w->seeds.record = sim_record_new();
    sim_record_use(w->seeds.record);
    search_as_worker(w, level, start, stride);
    _exit(0);
}

// Tries the runs with `level` faults. Returns false if a worker was interrupted
// or killed.
static bool search_level(struct worker *workers, unsigned count, size_t level)
{
    // A stride of `count` covers all places. From level 2 on, the user can ask
    // for a sample: with SIM_SHARE=10 (`share`), one place in ten is tried.
    unsigned stride = count;
    if (level > 1 && workers[0].seeds.share > 1)
        stride *= workers[0].seeds.share;
    if (count == 1) {
        search_as_worker(&workers[0], level, 0, stride);
        return true;
    }
    pid_t pids[WORKERS_MAX];
    bool all_succeeded = true;
    for (unsigned i = 0; i < count; i++)
        pids[i] = start_worker(&workers[i], level, i, stride);
    for (unsigned i = 0; i < count; i++) {
        int status = 1;
        // After Ctrl-C, this kills the workers that it has not yet waited for.
        while (waitpid(pids[i], &status, 0) < 0 && errno == EINTR)
            for (unsigned k = i; k < count && interrupted; k++)
                kill(pids[k], SIGKILL);
        all_succeeded = all_succeeded && status == 0;
    }
    return all_succeeded;
}

// Copies the faults of the run at which the worker has stopped.
static void copy_violation(const struct worker *w, struct search_result *result)
{
    result->violated = true;
    result->first_place = w->first_place;
    result->fault_count = w->fault_count;
    memcpy(result->faults, w->faults, sizeof w->faults);
}

// Adds the workers' reports on one level to the result. A report's next_planned
// counts the places after the last fault of each of its runs. Each such place
// gives one run of the next level, so the sum is the size of that level.
static void add_reports(const struct worker *workers, unsigned count,
                        struct search_result *result)
{
    result->level_planned = result->next_planned;
    result->next_planned = 0;
    result->level_runs = 0;
    for (const struct worker *w = workers; w < workers + count; w++) {
        const struct worker_report *report = &w->report;
        result->level_runs += report->runs;
        result->next_planned += report->next_planned;
        result->hash += report->hash;
        result->overflowed = result->overflowed || report->overflowed;
        // `marks` are the situations that the runs have reached. `histories` is
        // a bitmap with a bit for each hash of a run's history (search.h).
        marks_add(result->marks, report->marks);
        for (size_t i = 0; i < sizeof report->histories; i++)
            result->histories[i] |= report->histories[i];
        bool is_earliest =
            !result->violated || w->first_place < result->first_place;
        if (report->violated && is_earliest)
            copy_violation(w, result);
    }
    result->runs += result->level_runs;
}

// --- The violation ----------------------------------------------------------

// A worker makes many runs, so it needs more memory than a run alone does.
static void describe_unrepeatable(struct search_result *result)
{
    struct rlimit memory;
    char remedy[64] = "is the machine short of memory?";
    if (getrlimit(RLIMIT_AS, &memory) == 0 && memory.rlim_cur != RLIM_INFINITY)
        snprintf(remedy, sizeof remedy, "try without `ulimit -v %llu`",
                 (unsigned long long)memory.rlim_cur / 1024);
    snprintf(result->message, sizeof result->message,
             "no verdict: a run has failed in the search, but passes alone; %s",
             remedy);
}

// Fills in the violation's message and its kind of failure (`finding`). The
// workers learn only whether a run has passed, so this repeats the failing run
// in a process of its own.
static void describe_violation(struct seeds *s, struct search_result *result)
{
    struct trial trial;
    search_run_once(s, result->faults, result->fault_count, &trial);
    if (trial.verdict == VERDICT_PASS)
        describe_unrepeatable(result);
    else
        snprintf(result->message, sizeof result->message, "%.*s",
                 (int)strcspn(trial.message, "\n"), trial.message);
    result->finding =
        trial.finding == FINDING_PASSED ? FINDING_UNREPEATABLE : trial.finding;
    if (trial.to_do != NULL) // it has reached an unwritten function
        snprintf(result->to_do, sizeof result->to_do, "%s", trial.to_do);
    trial_release(&trial);

    // A planned delay does not say which message it hits. The repeated run has
    // recorded that, so its event replaces the planned one.
    for (size_t i = 0; i < result->fault_count; i++) {
        const struct plan_event *occurred =
            seeds_find_event(s->record, &result->faults[i]);
        if (occurred != NULL && occurred->kind == PLAN_DELAY)
            result->faults[i] = *occurred;
    }
}

// Whether the violation has one fault, and is only a timeout or a failed check.
static bool may_hide_wrong_answer(const struct search_result *result)
{
    return result->fault_count == 1 && !result->interrupted &&
           (result->finding == FINDING_WAITED ||
            result->finding == FINDING_FAILED_CHECK);
}

// A wrong answer to a client is the most serious failure, and a timeout or a
// failed check at an earlier place must not hide it. So the search of level 1
// continues after that place, and a wrong answer replaces the result. Failing
// runs are slow, so it gives up after a few more violations.
static void prefer_wrong_answer(struct seeds *s, struct worker *w,
                                struct search_result *result)
{
    if (setting("LAB_NO_AUDIT") != NULL) // the user wants the first failure
        return;
    struct search_result later = *result;
    w->seeds = *s;
    for (int i = 0; i < FURTHER_VIOLATIONS_MAX && may_hide_wrong_answer(&later);
         i++) {
        search_as_worker(w, 1, later.first_place + 1, 1);
        if (!w->report.violated)
            return;
        later.first_place = w->first_place;
        later.faults[0] = w->faults[0];
        describe_violation(s, &later);
    }
    if (later.finding == FINDING_WRONG_ANSWER)
        *result = later;
}

// --- All levels -------------------------------------------------------------

// Tries the levels up to `max_faults`, and stops early at a violation. Returns
// whether the result is conclusive. It is not if the user has interrupted the
// search, or if a level has passed but some of its runs were not tried.
static bool search_levels(struct worker *workers, unsigned count,
                          size_t max_faults, struct search_result *result)
{
    for (size_t level = 0; level <= max_faults; level++) {
        unsigned active = level == 0 ? 1 : count; // level 0 has only one run
        result->level = level;
        result->interrupted = !search_level(workers, active, level);
        add_reports(workers, active, result);
        if (result->interrupted || result->violated)
            return !result->interrupted;
        if (result->level_runs != result->level_planned)
            return false;
    }
    return true;
}

void search_scenario(struct seeds *s, size_t max_faults, unsigned wanted,
                     struct search_result *result)
{
    assert(wanted > 0);
    unsigned count = wanted < WORKERS_MAX ? wanted : WORKERS_MAX;
    // The workers report through shared memory. Their lists of places are large
    // and stay mostly untouched, hence MAP_NORESERVE.
    struct worker *workers =
        mmap(NULL, count * sizeof *workers, PROT_READ | PROT_WRITE,
             MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (workers == MAP_FAILED)
        abort();
    for (unsigned i = 0; i < count; i++)
        workers[i].seeds = *s;
    if (count > 1) // without SA_RESTART, so that Ctrl-C interrupts waitpid
        sigaction(SIGINT, &(struct sigaction){.sa_handler = note_interrupt},
                  NULL);

    *result = (struct search_result){.next_planned = 1}; // level 0 has one run
    double start_s = limit_cpu_s(RUSAGE_SELF) + limit_cpu_s(RUSAGE_CHILDREN);
    bool is_complete = search_levels(workers, count, max_faults, result);
    // `overflowed` means that a run had more places than could be recorded.
    result->finished = is_complete && !result->overflowed;
    result->cpu_s =
        limit_cpu_s(RUSAGE_SELF) + limit_cpu_s(RUSAGE_CHILDREN) - start_s;
    if (result->violated) {
        describe_violation(s, result);
        prefer_wrong_answer(s, &workers[0], result);
    }
    munmap(workers, count * sizeof *workers);
}
