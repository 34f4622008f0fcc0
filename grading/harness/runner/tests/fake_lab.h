// fake_lab.h - a tiny lab for testing the runner, whose tests fail on request.
//
// The lab's programs are symbolic links to the calling test program, whose main
// function must call fake_lab_main if FAKE_LAB is set. The lab has nine tests:
//
//   program           suite      part a         part b
//   core_test         core       one            two
//   program_test      program    typed
//   cluster_test      nodes      script, crowd  later
//   cluster_test-sim  nodes sim  script, crowd  later
//
// Each test appends its title, such as "core: one", to the file "started". In
// the directory "checked", which stands for the build with sanitizers, titles
// begin with "checked ". A test passes, unless one of these variables has its
// title in a comma-separated list:
//
//   FAILS    fails an assertion    MISUSES  reports a memory error
//   HANGS    reports a timeout     LEAKS    reports a leak
//   CRASHES  aborts                TO_DO    reaches an unwritten function
//   EXPIRES  reports that it has exceeded its time limit
//   HELD     waits for fake_lab_release_held, and then goes on
//
// RACES lists the names, without suite, of the simulated tests that have a data
// race under the seed RACE_SEED, which is 1 by default. LATER_IS_LONG=1 and
// CROWD_IS_GENERATED=1 declare these two tests as long, and as having generated
// faults. LATER_IS_LIMIT=1 makes "later" a test of a limit. SCRIPT_NAME gives
// the test "script" another name.
#ifndef GRADING_RUNNER_TESTS_FAKE_LAB_H
#define GRADING_RUNNER_TESTS_FAKE_LAB_H

#include "grading/harness/runner/tests/terminal.h"

// The lab's programs. The most basic one is last, so that the runner cannot
// pass a test of its order by following the command line.
#define PROGRAMS "./program_test ./cluster_test ./cluster_test-sim ./core_test"

// The main function of the lab's programs.
int fake_lab_main(int argc, char **argv);

// Runs a shell command in the lab's directory, $TMPDIR, and expects this exit
// status. The command may begin with variables, and can use "$RUN" for
// run-tests and "$SIM" for sim. Its output goes to the file "output".
void fake_lab_expect(const char *command, int status);

// Starts such a command on the terminal of terminal.h.
void fake_lab_start(const char *command);

// Lets the tests in HELD continue.
void fake_lab_release_held(void);

// Waits until a file of the lab's directory contains `part`. Returns its text,
// which is valid until the next call.
const char *fake_lab_await(const char *name, const char *part);

// Appends a line to a file, which is created if necessary.
void append_line(const char *path, const char *line);

// Returns how often `what` occurs in `text`.
int count_of(const char *text, const char *what);

#endif
