// search.h - tries every run of a scenario that has at most a few faults.
//
// A *scenario* is a short simulated test with a fixed workload.
// grading/search.h, which calls it a world, shows how to write one.
//
// The search first runs the scenario without faults. That run passes many
// *places*, at each of which one particular fault could occur, such as "the
// first request from c1 to s1 is lost". With 200 places, there are 200 runs
// with one fault, which form *level* 1. Level 2 adds a second, later fault to
// each of them in every possible way, and so on. The search stops at the first
// *violation*, a run that fails. A scenario without one *holds*.
//
// In all functions, `s` names the test and says how to run it (seeds.h).
//
//     search.c          goes through the levels, with several processes
//     search_worker.c   enumerates the runs of a level in one process
//     search_verdict.c  puts the result into words
//     search_entry.c    starts a search, as a test or for `make search`
#ifndef GRADING_SEEDS_SEARCH_H
#define GRADING_SEEDS_SEARCH_H

#include "grading/harness/seeds/marks.h"
#include "grading/harness/seeds/seeds.h"

enum {
    SEARCH_FAULTS_MAX = 4, // per run
    SEARCH_SEED = 1,       // of all runs; it affects only random numbers
    SEARCH_TEXT_MAX = 4096,
    SEARCH_HISTORY_BITS = 1 << 16,
};

struct search_result {
    uint64_t runs; // over all levels
    uint64_t hash; // of all runs; identical searches have the same
    double cpu_s;  // of all processes

    // The situations that at least one run has reached, such as "four views".
    // Their names are called *marks* (marks.h).
    char marks[MARKS_BYTES];

    // A run's *history* consists of the replies that each client received, in
    // order, and the marks that the test set. Each history sets the bit that
    // its hash selects, so the number of bits that are set estimates how many
    // different histories there were.
    unsigned char histories[SEARCH_HISTORY_BITS / 8];

    // The last level that was begun. A violation leaves it incomplete.
    size_t level;
    uint64_t level_runs;    // how many of its runs were tried
    uint64_t level_planned; // how many it has
    uint64_t next_planned;  // how many the next level has

    // A search is not finished if it tried only a sample of a level (the
    // environment variable SIM_SHARE), or for one of the two reasons below.
    bool finished;
    bool interrupted; // by Ctrl-C, or because a worker was killed
    bool overflowed;  // a run had more places than can be recorded

    // If there is a violation, the rest describes one with the fewest faults.
    bool violated;
    struct plan_event faults[SEARCH_FAULTS_MAX];
    size_t fault_count;
    uint64_t first_place; // the number of the place of faults[0]
    char message[1024];   // the first line of the test's failure message
    enum finding finding; // the kind of failure
    char to_do[256]; // the unimplemented function that the run reached, or ""
};

// Tries all runs of s->test with at most `max_faults` faults, and stops at the
// first violation. If that has one fault and is not a wrong answer, the search
// may try a few more, and prefers a wrong answer among them. `workers` is the
// number of processes; 1 means only the calling process. The result does not
// depend on that number, unless SIM_SHARE asks for a sample.
void search_scenario(struct seeds *s, size_t max_faults, unsigned workers,
                     struct search_result *result);

// Runs s->test once with exactly these faults, in a new process. The caller
// releases `trial`.
void search_run_once(struct seeds *s, const struct plan_event *faults,
                     size_t count, struct trial *trial);

// Returns the fault as it appears in a saved run's file run.trace, without the
// comment, as in "delay c1>s1 #3 = 2500". The text is valid until the next
// call.
const char *search_fault_text(const struct plan_event *fault);

// Writes the verdict to `text`, such as "holds in all 16,520 runs with at most
// 2 faults". Returns true if all runs passed, and some run reached each of the
// `required_marks`, which are separated by semicolons and may be NULL.
bool search_verdict(const struct search_result *result, size_t max_faults,
                    const char *required_marks, char text[SEARCH_TEXT_MAX]);

// Searches the scenario test->run from within a running test. Unless the
// scenario holds, the running test fails with the verdict.
void search_test(const char *program, const char *suite,
                 const struct graded_test *test);

// The harness calls this when a test's body has finished and its nodes are
// still running. If the run began at a search's snapshot (repeat.h), the call
// goes on to the next run instead of returning.
void search_run_ended(void);

// Searches each scenario in `tests` whose title contains the environment
// variable T, and prints the verdicts. Saves violations below the directory
// `kept`, and writes a line of JSON for each scenario to `rows`; either may be
// NULL. Returns the exit status: 0 if all scenarios hold, 1 if one does not, 2
// if T selects none, 130 if interrupted.
int search_command(struct seeds *s, const char *kept, FILE *rows,
                   size_t max_faults, unsigned workers,
                   const struct graded_test *tests, size_t count);

#endif
