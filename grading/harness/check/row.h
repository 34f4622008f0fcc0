// row.h - tests, and how they ended, as lines of JSON.
//
// A row of build/tests-debug.jsonl has these fields, in this order:
//   suite program part name claim section kind evidence points weight
//   section_points wrong_answer_cap finding_cap published_seeds hidden
//   repetitions: what the registry says; repetition finding verdict
//   wrong_answer waited cause exit_status seconds seed scale machine_factor
//   message where rank folder: how it went. Points depend on `finding` alone
//   (finding.h).
// `points` are those that the test or a term states. Otherwise the tests of a
// part's section share `section_points` by `weight` (runner/points.h).
// `where` is "file:line", `folder` what was kept of a failure; both and the
// message are "" if there is nothing to say. After a finding of the race check
// (seeds/races.h), which fails no run, `noted` follows `finding`.
//
// If an extra run of `make test` (runner/checks.h) shows a memory error, a race
// or a failed seed, the test keeps its verdict. The row of its first repetition
// then ends in `checks`, a list with the `finding`, `seed` and `message` of
// each.
#ifndef COMMON_CHECK_ROW_H
#define COMMON_CHECK_ROW_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "grading/harness/check/finding.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/rank.h"

enum verdict {
    VERDICT_PASS,
    VERDICT_FAIL,
    VERDICT_UNSOLVED, // it came to code that the student has not yet written
    VERDICT_TIMEOUT,
    VERDICT_ERROR, // it was not possible to tell
};

const char *verdict_text(enum verdict verdict); // "pass", "timeout": a word
const char *kind_text(enum graded_kind kind);   // "safety"

// What is wrong with the test's weight, as the end of a sentence; or NULL.
const char *row_weight_mistake(const struct graded_test *test);

// The first half, without the braces. Owned.
char *row_about(const char *suite, const char *program,
                const struct graded_test *test);

struct row_end {
    int repetition; // from 1
    enum finding finding;
    enum finding noted; // by the race check; FINDING_PASSED: nothing
    enum verdict verdict;
    enum cause cause; // only of a test that has not passed
    struct rank rank;
    bool wrong_answer; // see rule.h
    bool waited;       // see trial.h
    int exit_status;   // see trial.h
    double seconds;
    uint64_t seed;
    double scale;          // of the time limits, as it was used
    double machine_factor; // its part of it
    const char *message;   // these three may be NULL
    const char *where;
    const char *folder;
};

// The whole, and a newline. Owned.
char *row_make(const char *about, const struct row_end *end);
bool row_has_folder(const char *row);      // were the test's files kept?
enum finding row_finding(const char *row); // also for a row of a seed
enum finding row_noted(const char *row);
struct rank row_rank(const char *row);

// A test as its program lists it for run-tests: `index`, `marks`,
// `generated`, `load`, `long`, `open`, `faults` and `rank`, and then the first
// half of its row.
struct listing {
    size_t index;     // what UNIT_RUN takes
    bool alone;       // it runs only beside others of its kind that wait
    bool is_safety;   // its kind is GRADED_SAFETY
    bool hidden;      // see struct graded_test
    bool generated;   // the same
    bool load;        // the same
    bool is_long;     // the same
    struct rank rank; // with CAUSE_OTHER
    int repetitions;  // at least 1
    int faults;       // of a search scenario; otherwise 0
    bool is_open;     // its program is built in the open form
    int published_seeds;
    int hundredths; // of points that it states
    int weight;
    int section_points;
    char *suite; // these are owned
    char *part;
    char *section;
    char *name;
    char *marks; // "": none
    char *about; // the first half of its row
};

void listing_write(FILE *out, size_t index, const char *suite,
                   const char *program, const struct graded_test *test,
                   struct rank rank);

// Reads the next line. False at the end, or if the line makes no sense, which
// feof(in) tells apart. *l must get listing_release if it is true.
bool listing_read(FILE *in, struct listing *l);
void listing_release(struct listing *l);

#endif
