// search_worker.h - one process's share of a search over faults.
//
// A search tries all runs of a test with no fault, then all with one fault,
// then all with two, and so on. That number of faults is the *level*. Each run
// records the *places* at which it could have had another fault, such as "the
// reply to c1's first Put is lost". The next level tries each of them.
//
// search.c, the only caller, divides each level among several processes by the
// runs' first fault. Of three workers, worker 1 calls
//
//     search_as_worker(w, level, 1, 3);
//
// and tries the runs whose first fault is at place 1, 4, 7, and so on. search.c
// then adds up the workers' reports.
//
// Starting the nodes for each run would be slow. So a worker starts them once,
// and begins each run from a *snapshot* of its process's memory (repeat.h).
#ifndef GRADING_SEEDS_SEARCH_WORKER_H
#define GRADING_SEEDS_SEARCH_WORKER_H

#include "grading/harness/seeds/search.h"

// A worker's results for one level.
struct worker_report {
    uint64_t runs;
    uint64_t next_planned;   // the runs that these lead to in the next level
    uint64_t hash;           // the sum of the runs' hashes, to compare searches
    bool overflowed;         // a run had more places than can be recorded
    bool violated;           // a run has failed; worker.faults has its faults
    char marks[MARKS_BYTES]; // the situations that runs reached (marks.h)
    // A bitmap for counting how many different results the clients have seen.
    // Each run hashes its clients' replies and the marks that the test set, and
    // sets the bit that this hash selects.
    unsigned char histories[SEARCH_HISTORY_BITS / 8];
};

// The state of one worker. It must be in shared memory, so that the parent can
// read it, and so that restoring a snapshot does not reset it.
struct worker {
    // The caller sets the test's settings, and search_as_worker all the rest.
    struct seeds seeds;
    struct worker_report report;
    size_t level;    // the number of faults in the runs to report
    unsigned stride; // it tries every stride-th first fault
    bool is_done;    // it has tried all of its runs

    // The current run.
    struct plan_event faults[SEARCH_FAULTS_MAX];
    size_t fault_count;
    uint64_t first_place; // the index of faults[0] in places[0]

    bool uses_snapshot;     // a process is repeating runs from its snapshot
    unsigned snapshot_runs; // how many it has begun

    // places[n] lists the faults that could follow the first n of `faults`. So
    // places[0] comes from the run without faults.
    struct plan_event places[SEARCH_FAULTS_MAX][RECORD_OFFERS_MAX];
};

// Tries the runs with `level` faults whose first fault is at place `start`,
// `start + stride`, and so on. Stops at the first run that fails. Replaces
// w->report.
void search_as_worker(struct worker *w, size_t level, uint64_t start,
                      unsigned stride);

#endif
