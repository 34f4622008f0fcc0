// finding.h - how a step of grading has ended, and what that costs.
//
// Each run ends in one finding, which is declared where it happens and written
// to its row (row.h). findings.def lists all findings, with a price for each
// step. No other code knows a price.
#ifndef GRADING_CHECK_FINDING_H
#define GRADING_CHECK_FINDING_H

#include <stdbool.h>

enum finding {
#define NUMBER(name, value)
#define FINDING(name, ...) FINDING_##name,
#include "grading/harness/check/findings.def"
#undef FINDING
#undef NUMBER
};

enum {
#define NUMBER(name, value) RULE_##name = (value),
#define FINDING(...)
#include "grading/harness/check/findings.def"
#undef FINDING
#undef NUMBER
};

enum whose {
    WHOSE_NOBODY,  // nothing is wrong
    WHOSE_STUDENT, // the submission's
    WHOSE_MACHINE, // never stored, and the run is made again
    WHOSE_NOT_RUN,
};

// In the order of the table's columns.
enum step {
    STEP_TEST,   // a repetition of a graded test, or a search with points
    STEP_SEARCH, // a search without points
    STEP_SEEDS,  // the published seeds of a simulated test
    STEP_MEMORY, // a passed test, simulated, in the checked build
};
enum { STEPS = STEP_MEMORY + 1 };

// A price is a set of these.
enum price {
    PRICE_FREE = 0,
    PRICE_TEST = 1 << 0, // the points of the test
    // Chance or a busy machine can cause the finding, so the rest of the price
    // applies only if the failure recurs (runner/repeats.h).
    PRICE_REPEAT = 1 << 1,
    // The part's cheapest test, unless a test or the cap costs that much
    // anyway.
    PRICE_NOT_FULL = 1 << 2,
    PRICE_CAP = 1 << 3, // the part is capped (term_wrong_answer_cap)
    // The test's other repetitions are left out; in a check, the part's other
    // runs.
    PRICE_STOP = 1 << 4,
    PRICE_WITHHOLD = 1 << 5,  // the points are unknown, if they could change
    PRICE_UNCHECKED = 1 << 6, // nothing, but the step is reported as not run
    // A term's safety_cap applies, if the test is one of safety. Only the
    // grader knows that setting.
    PRICE_UNSAFE = 1 << 7,
    // The points of the simulated test's twin, the same test with processes. If
    // that would take the part below its cap, the cap applies instead.
    PRICE_TWIN = 1 << 8,
};

unsigned finding_price(enum finding finding, enum step step);
// All that any finding costs in this step.
unsigned step_worst_price(enum step step);

// Whether only a sanitizer or the race check can make this finding.
bool finding_is_of_tool(enum finding finding);
// Whether it is free in every step. Such a finding fails no test.
bool finding_is_warning(enum finding finding);

enum whose finding_whose(enum finding finding);
const char *finding_text(enum finding finding); // a clause; static

// The word in rows, such as "wrong_answer"; owned.
char *finding_word(enum finding finding);
// FINDING_NO_RESULT if no finding has this word.
enum finding finding_named(const char *word);

// What it means that this signal has ended a process. A program's own mistakes
// raise only certain signals, so the others come from outside.
enum finding finding_of_signal(int signal);
// Whether a program that ends in order at a signal has exited because of one.
bool status_is_from_outside(int exit_status);

#endif
