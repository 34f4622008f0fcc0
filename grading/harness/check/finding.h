// finding.h - the possible outcomes of a run, and what each one costs.
//
// Each run of a test ends in exactly one *finding*, such as FINDING_PASSED or
// FINDING_WRONG_ANSWER. The code that detects an outcome names its finding, and
// the run's result stores it (row.h), so points do not depend on how the
// harness words a failure.
//
// A finding's *price* is the set of its consequences for the grade. For
// example, a client gets a wrong answer in a graded test of part 3a of a lab:
//
//     finding_price(FINDING_WRONG_ANSWER, STEP_TEST)
//
// This returns PRICE_TEST | PRICE_CAP | PRICE_UNSAFE | PRICE_STOP. So the test
// earns no points, part 3a can earn only a percentage of its points, and the
// test is not repeated. In a later step of grading, the same finding has
// another price. findings.def lists all findings with their prices, and no
// other code knows them.
#ifndef GRADING_CHECK_FINDING_H
#define GRADING_CHECK_FINDING_H

// Each FINDING(NAME, ...) of findings.def becomes FINDING_NAME.
enum finding {
#define NUMBER(name, value)
#define FINDING(name, ...) FINDING_##name,
#include "grading/harness/check/findings.def"
#undef FINDING
#undef NUMBER
};

// Each NUMBER(NAME, VALUE) becomes RULE_NAME, such as RULE_MEMORY_MIB.
enum {
#define NUMBER(name, value) RULE_##name = (value),
#define FINDING(...)
#include "grading/harness/check/findings.def"
#undef FINDING
#undef NUMBER
};

// Who is responsible for a finding.
enum whose {
    WHOSE_NOBODY,  // nothing is wrong
    WHOSE_STUDENT, // the submission is at fault
    WHOSE_MACHINE, // the machine is at fault; the run is repeated, not stored
    WHOSE_NOT_RUN, // there was no run
};

// The steps of grading, in the order of the columns of findings.def. Only the
// first earns points. The others are the *checks*, which can only cost points.
// The last three run in the simulation, where a seed determines the whole run.
enum step {
    STEP_TEST,   // runs a graded test, or a search that has points
    STEP_UNIT,   // runs a unit test that has no points
    STEP_SEARCH, // tries all small sets of faults (grading/search.h)
    STEP_SEEDS,  // runs a test with seeds 1 to N, which students can run too
    STEP_MEMORY, // runs a passed test in the build with sanitizers
};
enum { STEPS = STEP_MEMORY + 1 };

// A price is a set of these flags.
enum price {
    PRICE_FREE = 0,
    // The test's points are lost.
    PRICE_TEST = 1 << 0,
    // Chance or a busy machine can cause the finding, so the rest of the price
    // applies only if the failure recurs (runner/repeats.h).
    PRICE_REPEAT = 1 << 1,
    // The part earns at most term_caps().finding percent of its points.
    PRICE_FINDING_CAP = 1 << 2,
    // The part earns at most term_caps().wrong_answer percent of its points.
    PRICE_CAP = 1 << 3,
    // The test's other repetitions are skipped. In the steps after STEP_TEST,
    // the part's other runs are skipped.
    PRICE_STOP = 1 << 4,
    // The grade is withheld, if the missing result could change it.
    PRICE_WITHHOLD = 1 << 5,
    // No points are lost, but the step is reported as not run.
    PRICE_UNCHECKED = 1 << 6,
    // If a graded test checks a safety property, the part earns at most
    // term_caps().safety percent of its points.
    PRICE_UNSAFE = 1 << 7,
    // A test has failed in the simulation, so its twin, the graded test with
    // real processes, loses its points. If that would leave the part with less
    // than PRICE_CAP allows, PRICE_CAP applies instead. If there is no such
    // graded test, PRICE_FINDING_CAP applies.
    PRICE_TWIN = 1 << 8,
};

// Returns a set of enum price.
unsigned finding_price(enum finding finding, enum step step);

// Returns the union of the prices of all findings in this step.
unsigned step_worst_price(enum step step);

// Returns whether this is a failure that the race check reports
// (seeds/races.h).
bool finding_is_of_race_check(enum finding finding);

// Returns whether only a sanitizer or the simulation's check for data races can
// report this finding.
bool finding_is_of_tool(enum finding finding);

// Returns whether the run has ended at a function that is not written yet.
bool finding_is_stub(enum finding finding);

// Returns whether this is a defect, such as a leak, that is free in every step.
// It fails no test.
bool finding_is_warning(enum finding finding);

enum whose finding_whose(enum finding finding);

// Returns a static description, such as "a client got a wrong answer".
const char *finding_text(enum finding finding);

// Returns the word that result rows use, such as "wrong_answer". The caller
// frees it.
char *finding_word(enum finding finding);

// Returns the finding with this word, or FINDING_NO_RESULT if there is none.
enum finding finding_named(const char *word);

// Returns the finding for a process that this signal has killed. A program's
// own mistakes raise only certain signals, so the others come from outside.
enum finding finding_of_signal(int signal);

// Returns whether this is the exit status of a program that has shut down
// because it received SIGHUP, SIGINT or SIGTERM.
bool status_is_from_outside(int exit_status);

#endif
