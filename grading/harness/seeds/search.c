// search.c - tries every run with a few faults: see grading/search.h.
//
// A run records, in order, each place where a fault could have occurred
// (sim_record.offers). Adding one of these faults to the run's own gives a new
// run. Only places after the last fault are used, so each set of faults is
// tried once. The search tries zero faults, then one, and so on, so the first
// violation has the fewest faults.
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/random.h"
#include "common/runtime/sim/snapshot.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/seeds/repeat.h"
#include "grading/harness/seeds/search.h"

enum {
    WORKERS_MAX = 64,
    // Runs per process. Each run may leak the mapping of a restarted node.
    REPEATED_MAX = 5000,
    MANY_RUNS = 100000, // multiplies the time limit of a single run
    SYMPTOMS_MAX = 4,   // see look_past_symptom
};

// A worker's results.
struct report {
    uint64_t runs;
    uint64_t next; // runs that extend these by one fault
    uint64_t hash;
    bool cut;      // a run had more places than can be recorded
    bool violated; // if so, the next three fields describe the first violation
    uint64_t order;
    size_t count;
    struct plan_event faults[SEARCH_FAULTS_MAX];
    char marks[MARKS_BYTES];
    unsigned char histories[HISTORIES / 8];
};

// A worker's state, in shared memory that snapshots do not restore.
struct search {
    struct seeds seeds; // a private copy
    struct report report;
    unsigned number; // of the worker
    unsigned workers;
    unsigned step; // stride between the first faults that this worker tries
    size_t level;  // the number of faults in the runs being checked
    struct plan_event faults[SEARCH_FAULTS_MAX];
    size_t count;   // faults in the current run
    uint64_t order; // the place of the first fault
    bool ended;     // there are no more runs

    // When runs restart from a snapshot:
    bool repeats;
    unsigned repeated; // runs so far in this process

    // places[n]: where the current run with n faults could have had another.
    struct plan_event places[SEARCH_FAULTS_MAX][RECORD_OFFERS_MAX];
};

// --- One run ----------------------------------------------------------------

static void run_in_new_process(struct seeds *s, const struct plan_event *faults,
                               size_t count, struct trial *t)
{
    s->events = faults;
    s->event_count = count;
    s->searched = true;
    seeds_run(s, SEARCH_SEED, t, NULL, NULL);
    s->searched = false;
    s->events = NULL;
}

// Runs the world with the first x->count faults. Returns whether it passed.
static bool run(struct search *x)
{
    if (x->repeats) {
        x->repeated++;
        return repeat_run();
    }
    struct trial t;
    run_in_new_process(&x->seeds, x->faults, x->count, &t);
    bool passed = t.verdict == VERDICT_PASS;
    trial_release(&t);
    return passed;
}

static bool is_same(const struct plan_event *a, const struct plan_event *b)
{
    return a->kind == b->kind && a->k == b->k && a->value == b->value &&
           strcmp(a->who, b->who) == 0;
}

// Copies the places after the last fault, and returns their number.
static size_t find_places(struct search *x, struct plan_event *places)
{
    const struct sim_record *r = x->seeds.record;
    size_t noted =
        r->offer_count < RECORD_OFFERS_MAX ? r->offer_count : RECORD_OFFERS_MAX;
    size_t first = 0;
    x->report.cut = x->report.cut || noted < r->offer_count;
    while (x->count > 0 && first < noted &&
           !is_same(&r->offers[first], &x->faults[x->count - 1]))
        first++;
    first += x->count > 0 && first < noted;
    if (places != NULL)
        memcpy(places, &r->offers[first], (noted - first) * sizeof *places);
    return noted - first;
}

// --- One worker -------------------------------------------------------------

static void note_violation(struct search *x)
{
    struct report *report = &x->report;
    report->violated = true;
    report->order = x->order;
    report->count = x->count;
    memcpy(report->faults, x->faults, x->count * sizeof x->faults[0]);
}

// Hashes the replies that clients received and the marks that the test set.
static uint64_t history_of(const struct sim_record *r)
{
    uint64_t hash = r->answers;
    for (size_t i = 0; i < r->mark_count; i++)
        hash += random_hash(r->marks[i], strlen(r->marks[i]));
    return hash;
}

// Counts a run with x->level faults. Returns false if it is a violation.
static bool judge(struct search *x, bool passed)
{
    x->report.runs++;
    x->report.next += find_places(x, NULL);
    x->report.hash += x->seeds.record->tested;
    marks_of_run(x->report.marks, x->seeds.record);
    size_t history = history_of(x->seeds.record) % HISTORIES;
    x->report.histories[history / 8] |= (unsigned char)(1U << history % 8);
    if (!passed)
        note_violation(x);
    return passed;
}

// Tries all runs with x->level faults that begin with the first `count` of
// x->faults. Stops and returns false at a violation. Must not allocate memory
// (snapshot.h).
static bool search_from(struct search *x, size_t count)
{
    x->count = count;
    bool passed = run(x);
    if (count == x->level)
        return judge(x, passed);
    struct plan_event *places = x->places[count];
    size_t place_count = find_places(x, places);
    // The workers divide the first faults among themselves.
    size_t step = count == 0 ? x->step : 1;
    for (size_t i = count == 0 ? x->order : 0; i < place_count; i += step) {
        if (count == 0)
            x->order = i;
        if (count == 0 && x->repeated > REPEATED_MAX)
            return true; // a new process continues from x->order
        x->faults[count] = places[i];
        if (!search_from(x, count + 1))
            return false;
    }
    x->ended = x->ended || count == 0;
    return true;
}

// --- Runs from a snapshot ---------------------------------------------------

static bool has_snapshot; // in the world's process, after the snapshot

static void search_all(void *search)
{
    struct search *x = search;
    search_from(x, 0);
    x->repeats = false; // no run crashed the process
    _exit(0);
}

void search_run_ended(void)
{
    struct sim_record *r = sim_record();
    r->tested = r->tested == 0 ? r->hash : r->tested;
    if (has_snapshot)
        repeat_end_run();
}

// Called when the test first allows faults. Takes the snapshot for all runs.
static void repeat(void *search)
{
    struct search *x = search;
    if (has_snapshot)
        return;
    has_snapshot = true;
    x->repeats = true;
    repeat_from_here(search_all, x);
    plan_deviate(x->faults, x->count);
}

// Builds the world in a new process, and continues the search from x->order.
static void search_in_place(struct search *x)
{
    struct trial t;
    struct seeds s = x->seeds;
    s.time_scale *= MANY_RUNS;
    s.at_offer = repeat;
    s.at_offer_arg = x;
    x->repeated = 0;
    run_in_new_process(&s, NULL, 0, &t);
    trial_release(&t);
    if (x->repeats) // the current run crashed the process
        note_violation(x);
    x->repeats = false;
    x->ended = x->ended || x->repeated == 0; // no place for a fault
}

// --- All workers ------------------------------------------------------------

static void work(struct search *x, size_t level)
{
    x->level = level;
    x->report = (struct report){.runs = 0};
    x->order = x->number;
    x->step = x->workers;
    if (level > 1 && x->seeds.share > 1)
        x->step *= x->seeds.share;
    x->ended = false;
    bool apart = level == 0 || x->seeds.apart || !sim_snapshot_is_possible();
    if (apart)
        search_from(x, 0);
    while (!apart && !x->ended && !x->report.violated)
        search_in_place(x);
}

static pid_t start_worker(struct search *x, size_t level)
{
    pid_t parent = getpid();
    pid_t child = fork();
    if (child != 0)
        return child;
    signal(SIGINT, SIG_DFL);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(1);
    x->seeds.record = sim_record_new(); // one record per worker
    sim_record_use(x->seeds.record);
    work(x, level);
    _exit(0);
}

static volatile sig_atomic_t interrupted;

static void note_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

// Tries all runs with `level` faults. Returns false if a worker did not finish.
static bool work_together(struct search *const *all, unsigned workers,
                          size_t level)
{
    pid_t pids[WORKERS_MAX];
    bool ended = true;
    for (unsigned i = 0; i < workers; i++)
        pids[i] = start_worker(all[i], level);
    for (unsigned i = 0; i < workers; i++) {
        int status = 1;
        while (waitpid(pids[i], &status, 0) < 0 && errno == EINTR)
            for (unsigned k = i; k < workers && interrupted; k++)
                kill(pids[k], SIGKILL);
        ended = ended && status == 0;
    }
    return ended;
}

// --- The search -------------------------------------------------------------

// Reruns the violation to get the test's failure message.
static void explain(struct seeds *s, struct search_result *result)
{
    struct trial t;
    run_in_new_process(s, result->faults, result->fault_count, &t);
    const char *message = t.verdict == VERDICT_PASS
                              ? "it has failed, and passes when it runs alone"
                              : t.message;
    snprintf(result->message, sizeof result->message, "%.*s",
             (int)strcspn(message, "\n"), message);
    result->finding =
        t.finding == FINDING_PASSED ? FINDING_UNREPEATABLE : t.finding;
    if (t.to_do != NULL)
        snprintf(result->to_do, sizeof result->to_do, "%s", t.to_do);
    trial_release(&t);
}

static bool is_symptom(const struct search_result *r)
{
    return r->fault_count == 1 && !r->interrupted &&
           (r->finding == FINDING_WAITED || r->finding == FINDING_FAILED_CHECK);
}

// A wait or a failed check with one fault must not hide a wrong answer with
// another. Failing runs are long, so only a few more are tried.
static void look_past_symptom(struct seeds *s, struct search *x,
                              struct search_result *result)
{
    if (setting("LAB_NO_AUDIT") != NULL)
        return;
    struct search_result later = *result;
    x->seeds = *s;
    x->workers = 1;
    for (int i = 0; i < SYMPTOMS_MAX && is_symptom(&later); i++) {
        x->number = (unsigned)later.place + 1; // the place at which it begins
        work(x, 1);
        if (!x->report.violated)
            return;
        later.place = x->report.order;
        later.faults[0] = x->report.faults[0];
        explain(s, &later);
    }
    if (later.finding == FINDING_WRONG_ANSWER)
        *result = later;
}

// Adds the workers' reports to the result.
static void sum_up(struct search *const *all, unsigned workers,
                   struct search_result *result)
{
    const struct report *first = NULL;
    result->planned = result->next;
    result->next = 0;
    result->ended = 0;
    for (unsigned i = 0; i < workers; i++) {
        const struct report *r = &all[i]->report;
        result->ended += r->runs;
        result->next += r->next;
        result->hash += r->hash;
        result->cut = result->cut || r->cut;
        marks_add(result->marks, r->marks);
        for (size_t k = 0; k < sizeof r->histories; k++)
            result->histories[k] |= r->histories[k];
        if (r->violated && (first == NULL || r->order < first->order))
            first = r;
    }
    result->runs += result->ended;
    if (first == NULL)
        return;
    result->violated = true;
    result->place = first->order;
    result->fault_count = first->count;
    memcpy(result->faults, first->faults, sizeof first->faults);
}

static struct search *new_search(const struct seeds *s, unsigned number,
                                 unsigned workers)
{
    struct search *x = mmap(NULL, sizeof *x, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (x == MAP_FAILED)
        abort();
    x->seeds = *s;
    x->number = number;
    x->workers = workers;
    return x;
}

static double seconds_of(int who)
{
    struct rusage usage;
    getrusage(who, &usage);
    return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

static double cpu_s(void)
{
    return seconds_of(RUSAGE_SELF) + seconds_of(RUSAGE_CHILDREN);
}

size_t search_count_histories(const struct search_result *result)
{
    size_t count = 0;
    for (size_t i = 0; i < HISTORIES; i++)
        count += result->histories[i / 8] >> i % 8 & 1;
    return count;
}

void search_world(struct seeds *s, size_t most, unsigned workers,
                  struct search_result *result)
{
    struct search *all[WORKERS_MAX];
    assert(workers > 0);
    workers = workers < WORKERS_MAX ? workers : WORKERS_MAX;
    for (unsigned i = 0; i < workers; i++)
        all[i] = new_search(s, i, workers);
    if (workers > 1)
        sigaction(SIGINT, &(struct sigaction){.sa_handler = note_interrupt},
                  NULL);
    *result = (struct search_result){.next = 1};
    double began_s = cpu_s();
    bool ended = true;
    for (size_t level = 0; level <= most && ended && !result->violated;
         level++) {
        result->level = level;
        if (level == 0 || workers == 1)
            work(all[0], level);
        else
            ended = work_together(all, workers, level);
        result->interrupted = !ended;
        sum_up(all, level == 0 ? 1 : workers, result);
        ended = ended && (result->violated || result->ended == result->planned);
    }
    result->finished = ended && !result->cut;
    result->cpu_s = cpu_s() - began_s;
    if (result->violated) {
        explain(s, result);
        look_past_symptom(s, all[0], result);
    }
    for (unsigned i = 0; i < workers; i++)
        munmap(all[i], sizeof *all[i]);
}
