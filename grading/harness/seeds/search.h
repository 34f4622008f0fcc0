// search.h - all runs of a small world with few faults.
//
// What a world is, and what counts as a fault: grading/search.h.
#ifndef GRADING_SEEDS_SEARCH_H
#define GRADING_SEEDS_SEARCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "grading/harness/seeds/marks.h"
#include "grading/harness/seeds/seeds.h"

enum {
    SEARCH_FAULTS_MAX = 4, // of a run
    SEARCH_SEED = 1,       // of all runs: it decides nothing but random numbers
    SEARCH_TEXT_MAX = 4096,
    HISTORIES = 1 << 16, // that are told apart, unless their hashes coincide
};

struct search_result {
    uint64_t runs; // in all
    // The last runs had `level` faults: so many have ended, and so many there
    // are, if no violation has ended the search.
    size_t level;
    uint64_t ended;
    uint64_t planned;
    bool finished;    // else only a share was tried, or one of these:
    bool interrupted; // by Ctrl-C, or a worker was killed
    bool cut;         // a run had more places for faults than can be noted
    char marks[MARKS_BYTES]; // that some run has reached

    bool violated; // by a run with as few faults as can be:
    struct plan_event faults[SEARCH_FAULTS_MAX];
    size_t fault_count;
    char message[1024];
    char
        to_do[256]; // what is not implemented, and so has ended it; "": nothing

    // What clients were told, in all runs: a bit for each history, by its hash.
    unsigned char histories[HISTORIES / 8];

    double cpu_s;  // of all processes
    uint64_t next; // runs with one fault more
    uint64_t hash; // of all runs: two searches that have the same were the same
};

// Tries all runs of s->test with at most `most` faults, up to the first
// violation, with so many processes; 1: with this one alone. The result does
// not depend on their number.
void search_world(struct seeds *s, size_t most, unsigned workers,
                  struct search_result *result);

// The verdict: "holds in all 16,520 runs with at most 2 faults". `marks` are
// those that some run must reach, with semicolons between; NULL: none. True: it
// holds, and the runs have reached them.
bool search_verdict(const struct search_result *result, size_t most,
                    const char *marks, char text[SEARCH_TEXT_MAX]);

// Within a test: fails it with the verdict, unless all runs hold. `test` is the
// world's, with its own `run`.
void search_test(const char *program, const char *suite,
                 const struct graded_test *test);

// The test's body has come to its end, and its nodes still run. Returns, unless
// that was a run of a search that begins the next one here.
void search_run_ended(void);

size_t search_count_histories(const struct search_result *result);

// The worlds among these tests that T picks, one after the other; prints the
// verdicts. A violation is kept as any failure is, below `kept`. `rows`, if it
// is not NULL, gets a line of JSON for each world: "world", "verdict" (holds,
// violated, unfinished, or missed: a mark was not reached), "faults" of the
// last runs, or of the violation, "runs", "histories": how many, and which, the
// processor time "cpu_s", the "hash" of all runs and the "text" of the verdict.
// The exit status: 1 if one does not hold, 2 if there is none, 130 if
// interrupted.
int search_worlds(struct seeds *s, const char *kept, FILE *rows, size_t most,
                  unsigned workers, const struct graded_test *tests,
                  size_t count);

#endif
