// step.h - finds the step of the assignment that a test belongs to.
//
// That is the first step after which correct code passes the test. The file
// steps.txt beside the assignment declares it; grading/make/step describes that
// file. A test and its simulated twin have the same step.
#ifndef GRADING_CHECK_STEP_H
#define GRADING_CHECK_STEP_H

// A line of steps.txt that begins with this text stands for a whole part.
#define WHOLE_PART "PART="

// What is needed to look up a test. All texts are borrowed.
struct step_query {
    const char *program; // the path of the test program
    bool is_open;        // the program is built in the open form
    const char *part;
    const char *suite;
    const char *name;
};

// Returns the test's step, or 0 if no steps.txt below the working directory has
// the test's part.
int step_of_test(struct step_query test);

#endif
