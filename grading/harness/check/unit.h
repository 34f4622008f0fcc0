// unit.h - one main for all suites of Check tests.
//
// A test is one sentence that must hold, and belongs to a part of the course:
//
//     START_TEST(dead_server_refuses)
//     {
//         ck_assert_int_eq(call(dead), RPC_REFUSED);
//     }
//     END_TEST
//
//     int main(int argc, char **argv)
//     {
//         const struct unit_test tests[] = {
//             {"rpc", "a dead server refuses", dead_server_refuses, 5},
//         };
//         return unit_main(argc, argv, "rpc contract", tests, 1);
//     }
//
// Each test runs in a process of its own, with an empty directory as TMPDIR
// (its path is short, since a socket's path has at most 107 bytes) and a seed,
// LAB_SEED. A test fails if a process that it started is left at its end. The
// directory is removed. Waiting for a processor does not count as time. A
// failed assertion leaves by _exit: no code after it runs. A test passes only
// if its body returns: exit(0) is a failure.
//
// Environment variables (the Makefile sets them):
//   T       run only tests with this in their name or in "suite: name"
//   PART    run only tests of this part
//   SEED    the seed; without it one is drawn, and shown on failure. Further
//           repetitions of a test have the next numbers
//   CK_FORK=no      runs all tests in one process, for gdb; without time limits
//   LAB_TIME_SCALE  multiplies the time limits; LAB_MACHINE_FACTOR is the part
//                   of it that is for a slow machine
//   LAB_LOOP_SCALE  multiplies the limits of processor time (usage.h)
//   UNIT_COMMAND    the command that a failure suggests (make test)
//   UNIT_BEGUN      when run-tests started (kept_age.h)
//   UNIT_FAILED     the directory for files of failed tests (kept.h)
//   UNIT_KEEP=1     stops at a failure and keeps the processes that the test
//                   has left, until SIGINT or SIGTERM
//   UNIT_GDB        a node that the test's harness starts under gdb; SIGINT
//                   does not end the test then
// Further ones, from run-tests (tests do not see them):
//   UNIT_LIST=FILE  only write the list of tests to this file (row.h)
//   UNIT_RUN=INDEX  run this test alone, once; UNIT_REPETITION=N for its row
//   UNIT_ONCE=1     run each test once, whatever its repetitions
//   UNIT_SAVE_PASS=1  keep the files of a run that passes, too
//   UNIT_RESULT     where the results go: "PASSED FAILED" and the function that
//                   is not implemented, if any ("II job_request"); then a row
//                   (row.h) for each test. A file, or fd:N for an open
//                   descriptor: programs that a test starts can neither write
//                   to it nor read the memory of the process that does. While
//                   tests run, the file's name ends in UNIT_DRAFT
//   UNIT_SCREEN="ROWS COLUMNS FILE"  a failure is shortened to fit a terminal;
//                   FILE is where standard output goes
//   UNIT_UNDER=1    the program runs under a tool such as valgrind
//   UNIT_NOTED=FILE a report of the race check (seeds/races.h) goes there
//                   instead of to standard output
//   UNIT_ALL_CHECKS=1  in the checked build, undefined behavior and leaks count
//   UNIT_PAGE=fd:N  the page of a failed test (kept.h) goes there, as HTML
#ifndef COMMON_CHECK_UNIT_H
#define COMMON_CHECK_UNIT_H

#include <check.h>
#include <stddef.h>

#define UNIT_DRAFT ".draft"

enum {
    UNIT_LIMIT_S = 10, // for tests that name no limit
};

struct unit_test {
    const char *part; // "rpc", "3a": one word, or "3a unit"
    const char *name; // a sentence: what must hold
    const TTest *test;
    double limit_s; // 0: UNIT_LIMIT_S
};

// Runs those of `tests` that T and PART select. Returns the program's exit
// status: 0 if all passed; 1 if one failed, or if none ran. Borrows all
// arguments.
int unit_main(int argc, char **argv, const char *suite,
              const struct unit_test *tests, size_t count);

// In a test's process: records that the test needs a function that is not
// implemented, such as "II job_request". The verdict will be "not implemented:
// II job_request", whatever else happens. Copies `what` and returns. Outside of
// a test it does nothing.
void unit_unsolved(const char *what);

// In a test's process: what the test does next, such as "run 3: server 1 gets a
// vote". If it fails after that, or the code under test crashes, the message
// names this step. Outside of a test it does nothing.
void unit_step(const char *format, ...) __attribute__((format(printf, 1, 2)));

// Fails the test with this text, which is owned. For functions that several
// places of a test call: the failure names that place, a line of `file`.
[[noreturn]] void unit_fail_at(const char *file, int line, char *text);

#endif
