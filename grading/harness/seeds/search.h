// search.h - tries every run of a small world with a few faults.
//
// grading/search.h defines worlds and faults.
#ifndef GRADING_SEEDS_SEARCH_H
#define GRADING_SEEDS_SEARCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "grading/harness/seeds/marks.h"
#include "grading/harness/seeds/seeds.h"

enum {
    SEARCH_FAULTS_MAX = 4, // per run
    SEARCH_SEED = 1,       // for all runs; affects only random numbers
    SEARCH_TEXT_MAX = 4096,
    HISTORIES = 1 << 16, // size of the bitmap of history hashes
};

struct search_result {
    uint64_t runs; // in total
    // The last level tried had `level` faults per run. `ended` of its `planned`
    // runs were completed; a violation stops the search early.
    size_t level;
    uint64_t ended;
    uint64_t planned;
    bool finished;    // false if only a share was tried, or:
    bool interrupted; // by Ctrl-C, or a worker was killed
    bool cut;         // a run had more places for faults than can be recorded
    char marks[MARKS_BYTES]; // reached by at least one run

    bool violated; // if so, `faults` is a smallest set that fails
    struct plan_event faults[SEARCH_FAULTS_MAX];
    size_t fault_count;
    uint64_t place; // of the first fault, among those of the run without any
    char message[1024];
    enum finding finding; // of the violation
    char to_do[256];      // the stub that ended the search, or ""

    // One bit for each history of client replies, indexed by its hash.
    unsigned char histories[HISTORIES / 8];

    double cpu_s;  // of all processes
    uint64_t next; // the number of runs with one more fault
    uint64_t hash; // of all runs; equal hashes mean identical searches
};

// Tries all runs of s->test with at most `most` faults, and stops at the first
// violation; with one fault, a wrong answer soon after it is preferred. Uses
// `workers` processes (1: only the calling one); the result does not depend on
// their number.
void search_world(struct seeds *s, size_t most, unsigned workers,
                  struct search_result *result);

// Writes the verdict to `text`: "holds in all 16,520 runs with at most 2
// faults". `marks` is a semicolon-separated list, or NULL. Returns true if all
// runs passed and each mark was reached by some run.
bool search_verdict(const struct search_result *result, size_t most,
                    const char *marks, char text[SEARCH_TEXT_MAX]);

// Searches the world `test` from within a running test, and fails that test
// with the verdict unless it holds. test->run is the world's scenario.
void search_test(const char *program, const char *suite,
                 const struct graded_test *test);

// Called when the test's body has finished and its nodes are still running.
// Does not return if the search restarts the next run from a snapshot.
void search_run_ended(void);

size_t search_count_histories(const struct search_result *result);

// Searches each world in `tests` that T selects, and prints the verdicts. Saves
// violations below `kept`, like other failures. Unless `rows` is NULL, writes a
// line of JSON per world: "world", "verdict" (holds, violated, unfinished, or
// missed if a mark was not reached), "faults" (of the last level or the
// violation), "runs", "histories" (count and hash), "cpu_s", "hash" (of all
// runs) and the verdict's "text". Returns the exit status: 1 if a world does
// not hold, 2 if none matches, 130 if interrupted.
int search_worlds(struct seeds *s, const char *kept, FILE *rows, size_t most,
                  unsigned workers, const struct graded_test *tests,
                  size_t count);

#endif
