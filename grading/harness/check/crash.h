// crash.h - records and explains why a test's own process has died.
//
// Check, the unit-testing library, runs each test in a child process. If that
// process crashes, Check reports only "Received signal 6 (Aborted)". So the
// child writes what it knows into a struct crash, in memory that it shares with
// its parent. The parent (trial.c) then builds a better message from it.
//
// A node that runs as a process of its own is not covered here.
#ifndef GRADING_CHECK_CRASH_H
#define GRADING_CHECK_CRASH_H

#include <stdarg.h>
#include <stdio.h>

#include "common/runtime/hint.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/stack.h"
#include "grading/harness/check/finding.h"

// This record starts out zeroed. An empty string means that nothing is known.
struct crash {
    int process;         // the test's pid; processes that it forks are ignored
    char assertion[256]; // a description of the assert() that failed
    char where[128];     // the "file:line" of that assert()
    char step[256];      // the step that the test named last, with unit_step
    char cause[POSTMORTEM_CAUSE_MAX]; // the runtime's diagnosis of the crash
    enum postmortem_kind kind;        // the category of that diagnosis
    enum finding of_sanitizer; // a sanitizer's error, or else FINDING_PASSED
    bool looks_for_leaks;      // the test passed, and the leak check has begun
    struct stack_note stack;   // where the process crashed or timed out
    struct hint_table hints;   // suspected mistakes that the runtime noticed
};

// --- In the test's process --------------------------------------------------

// Starts to record into `shared`, which must outlive the test.
void crash_watch(struct crash *shared);

// Records what the test is about to do. It implements unit_step (unit.h).
void crash_step(const char *format, va_list arguments);

// Records a failed assert(). The arguments are those of __assert_fail.
void crash_assertion(const char *condition, const char *file, unsigned line,
                     const char *function);

// Call it when the test has passed. It ends the process if LeakSanitizer finds
// a leak, but only with UNIT_ALL_CHECKS=1 in the environment. `make test` sets
// that for its memory check, and grading does not.
void crash_check_leaks(void);

// Returns whether this program is linked with a sanitizer.
bool crash_is_sanitized(void);

// Call it from the signal handler that ends a test at its time limit. It
// records the stack of a thread that is computing, or else that of the calling
// thread. The recorded signal is SIGALRM.
void crash_note_timeout(void);

// --- In the parent ----------------------------------------------------------

// These return the signal or exit status that Check's `message` names, or 0.
int crash_signal(const char *message);
int crash_exit_status(const char *message);

// Returns the finding, the outcome that grading uses, for the death of a test's
// process. `message` is Check's message about that death.
enum finding crash_finding(const struct crash *crash, const char *message);

// Returns Check's message with the cause of the crash added. If the test has
// named a step, CRASH_LAST_STEP and that step follow. The caller frees it.
#define CRASH_LAST_STEP "\nlast step: "
char *crash_explain(const struct crash *crash, const char *message);

// Prints an empty line, the cause unless the failure's `message` contains it
// already, and the stack. Prints nothing if no useful stack was recorded. With
// `quotes`, it also shows lines of source code.
void crash_print(FILE *out, int indent, const struct stack_note *note,
                 const char *message, bool quotes);

// --- Reading a process's output ---------------------------------------------

// Returns whether this line of output begins a crash report of the runtime or
// of assert(). Inside a report (`in_report`), only an assertion or a deadlock
// begins a new one, because these are more specific than the other kinds.
bool crash_begins_report(const char *line, bool in_report);

// Returns whether this line is the runtime's complaint about a mutex.
bool crash_is_about_mutex(const char *line);

#endif
