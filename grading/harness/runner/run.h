// run.h - one call of run-tests: programs, their tests, and the jobs that are
// done for them. All is in one thread.
//
// A job is one process: a program that lists its tests, or one test, once, or
// a simulated test under some seeds. A program that does not know how to list
// (UNIT_LIST) runs all it has instead, and counts as a whole.
//
// Calls go only downward, and the lowest layer prints no result:
//
//   main.c
//   test_jobs.c, seed_jobs.c, grade.c, debug.c    what to run, in each mode
//   checks.c, skips.c                             more runs, and fewer
//   gdb.c, saved.c, foreground.c                  one test, in the terminal
//   early.c, show.c, sum.c, tally.c, receipt.c    what people see
//   pool.c, judge.c, order.c, points.c            processes, verdicts, order
//   unchecked.c                                   what a check has left out
#ifndef GRADING_RUNNER_RUN_H
#define GRADING_RUNNER_RUN_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/runtime/process.h"
#include "grading/harness/check/row.h"
#include "grading/harness/check/scratch.h"
#include "grading/harness/check/term.h"
#include "grading/harness/runner/build.h"
#include "grading/harness/runner/checks.h"
#include "grading/harness/runner/early.h"
#include "grading/harness/runner/seed_jobs.h"
#include "grading/harness/runner/seed_targets.h"
#include "grading/harness/runner/tally.h"
#include "grading/harness/runner/unchecked.h"

enum {
    UNDER_MAX = 16,    // words of the command that programs run under
    SETTINGS_MAX = 24, // that a job gets
};

struct test {
    struct listing about; // owned, unless the test has `found_in`
    const char *program;
    enum test_world world;             // order_update sets these two
    const struct test *simulated_form; // or NULL
    bool failed_last_time;
    double expected_s; // of a repetition, mostly from earlier runs; or 0
    bool is_not_run;   // skips.h has left it out
    int started;       // repetitions
    int ended;         // the same, or seeds
    int failed;
    bool is_sanitized;          // in the checked build
    bool is_left_out;           // `make points` has not needed this check
    bool has_looped;            // a run has ended in FINDING_ENDLESS_LOOP
    unsigned price;             // of all its findings that count: points.h
    enum finding priced;        // the most expensive of these
    const struct test *lost_to; // its simulated form, if that cost its points
    enum finding finding;       // of the failure that is shown
    struct rank rank;           // of that failure
    uint64_t seed;              // of the failure that is shown
    int64_t took_ms;            // of all its repetitions
    char *output;       // owned; of the first that failed, else of the last
    char *complaint;    // owned; of run-tests about that one; NULL: none
    char *message;      // owned; of that one; NULL: none
    char *to_do;        // owned; what is not implemented; NULL: nothing
    char *more;         // owned; lines about others that failed; NULL: none
    char *reached;      // owned; the marks of its seeds; NULL: none
    int stuck;          // seeds
    uint64_t seed_cost; // in calls of the runtime, from its first seed
    struct demand_counts demands;

    // For checks.c.
    enum memory_state memory;
    enum finding memory_finding; // that awaits its report
    char *memory_output;         // owned; of the run that has made it
    int memory_tries;            // the jobs of its memory check
    int seeds_started;           // of its published ones
    const struct test *found_in; // it only stands for a finding in that test
    int found_kind;
};

struct job {
    const char *program;
    struct test *test; // NULL: it lists, or runs as a whole
    enum purpose purpose;
    char *own_program;                // owned; `program`, if no test owns it
    struct probe *probe;              // of `make points`; else NULL
    int repetition;                   // from 1
    uint64_t seed;                    // of several, the first
    uint64_t count;                   // of seeds, which stand a round apart
    char *settings[SETTINGS_MAX + 1]; // owned: "NAME=value", NULL at the end
    const char *folder;               // its TMPDIR
    char *output;         // owned paths: what it prints to; NULL: where we do,
    char *result;         // what it reports to,
    char *list;           // its list, if it lists,
    char *noted;          // and a report of the race check
    const char *activity; // in the foreground, shown now and then; or NULL
    struct process *process;
    int64_t start_ms;
    int64_t took_ms;
    bool running;
    bool told;              // KEEP=1: it has reported, and still runs
    int start_err;          // ERR_OK: it was started
    struct process_end end; // valid once it has run
};

// What the build has found in the student's code: check/inspect.
struct build_finding {
    enum finding finding;
    char *message; // owned
};

struct run {
    int parallel;
    int extra; // more tests at a time, while processors are idle
    const char *under[UNDER_MAX]; // valgrind and its options
    size_t under_count;
    const char *const *programs;
    size_t program_count;
    size_t asked;   // of these for their tests
    bool is_listed; // test_jobs_run has the tests of all programs
    struct build build;
    const char *times;         // -e; NULL: not asked for
    const char *last_failures; // -l; the same
    int estimate_min; // of all tests; 0: unknown, or less than a minute
    uint64_t seed;
    double time_scale;           // what the jobs get, machine factor included
    double machine_factor;       // its part of it
    struct caps caps;            // the term's
    bool keep;                   // KEEP=1: stop at the first failure
    bool holds_failures;         // a terminal gets only the most basic one
    bool has_all;                // -a: no graded test of a part is left out
    bool is_earlier;             // it has the tests of the steps before STEP
    FILE *rows;                  // NULL: nobody wants them
    struct build_finding *built; // -f; owned
    size_t built_count;
    const char *sanitized; // --points: the directory of sanitized programs
    const char *checked;   // --check: the same, for `make test`
    int failures_checked;  // failed tests that have run there
    struct probes *probes; // --points
    struct unchecked unchecked;
    struct early early;
    struct seed_jobs sim;
    struct tally tally; // of seeds

    struct scratch tmp;
    struct test **tests; // owned
    size_t test_count;
    size_t ordered; // of these, by order_update
    size_t tests_ended;
    size_t tests_due;  // of `make points`, in its current step; else 0
    size_t jobs_made;  // their files are numbered
    struct job **jobs; // those that run
    size_t job_count;
    int passed; // tests
    int failed;
    int not_run;
    bool stop; // start no more
};

void run_add_test(struct run *run, struct test *test); // owned from now on

// Whether a program is being asked for its tests.
bool run_is_listing(const struct run *run);
// Whether a program is below the directory of --points.
bool run_is_sanitized(const struct run *run, const char *program);
size_t run_count_failures(const struct run *run);

// Whether all its repetitions have ended.
bool test_has_ended(const struct test *test);
// A function that is not written yet is not a failure to look into.
bool test_has_failed(const struct test *test);

// The step of the assignment that the test belongs to (check/step.h), or 0.
int test_assignment_step(const struct test *test);

// Frees what the runs of a test have left in it, but not its listing.
void test_release(struct test *test);

#endif
