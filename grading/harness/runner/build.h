// build.h - builds the test programs while the first tests already run.
//
// `run-tests --build COMMAND` starts a shell command, normally make, which
// shares the runner's terminal. When a test program and everything that it
// needs are built, the command *reports* it, in effect with
//
//     echo PATH_OF_THE_PROGRAM >> "$UNIT_BUILT"
//
// A reported program becomes *ready* to run once the reports pause for a
// moment. So the runner gets programs in groups, and can start the simplest
// test of a group first. When the command exits with status 0, all programs are
// ready, reported or not.
//
// main.c starts the build, and pool.c polls it while it waits for jobs. `run`
// is the runner's whole state (run.h), which contains a struct build.
#ifndef GRADING_RUNNER_BUILD_H
#define GRADING_RUNNER_BUILD_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

struct run;

// The state of the build. A zeroed struct means that there is no command, and
// that all programs are ready.
struct build {
    pid_t pid; // of the command, or 0 if it is not running
    bool has_failed;
    // The paths of all test programs. build_start makes this copy of
    // run->programs, and points run->programs at it. Its order is:
    //
    //     ready | reported, but not ready yet | not reported
    const char **programs;
    size_t unready;      // the size of the last two groups together
    size_t unreported;   // the size of the last group
    FILE *reports;       // the file that UNIT_BUILT names
    int64_t reported_ms; // when the latest report was read
};

// Starts the command. If it cannot be started, prints the reason and sets
// `has_failed`.
void build_start(struct run *run, const char *command);

// Updates run->build without waiting. With `reads_reports`, reported programs
// become ready, which reorders run->programs. A caller that runs nothing until
// the build has ended passes false, and so keeps the order.
void build_poll(struct run *run, bool reads_reports);

bool build_is_running(const struct run *run);

// Terminates the command and its children, if it still runs, and waits for it.
void build_stop(struct run *run);

// Frees the copy of run->programs, so call it last.
void build_release(struct build *build);

#endif
