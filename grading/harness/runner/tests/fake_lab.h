// fake_lab.h - links to a test program stand for a lab's test programs.
//
// Their tests note in the file "started" that they have started, and do what
// the environment says. FAILS, HANGS, CRASHES, TO_DO, HELD, MISUSES and LEAKS
// each have titles between commas, and RACES has names. A held test waits for
// the file "go". In the directory "checked", each title begins with that word.
#ifndef GRADING_RUNNER_TESTS_FAKE_LAB_H
#define GRADING_RUNNER_TESTS_FAKE_LAB_H

#include "grading/harness/runner/tests/terminal.h"

// The least basic first, so that this order explains nothing.
#define PROGRAMS "./program_test ./cluster_test ./cluster_test-sim ./core_test"

// The main function of the lab's programs, for which ORDER_FOLDER is set.
int lab_main(int argc, char **argv);

// Returns a shell command that runs `words` among the lab's programs; owned.
// "$RUN" and "$SIM" are the runners.
char *in_lab(const char *words);

// Returns the exit status. The file "output" gets what is printed.
int run_piped(const char *words);
void start_on_terminal(struct terminal *t, const char *words);
void release_held(void);

void append(const char *path, const char *line);
int count_of(const char *text, const char *what);

#endif
