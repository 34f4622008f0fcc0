// build.h - builds the test programs while the first tests run: --build.
//
// The build is a shell command, which prints where we do. When a program and
// all that it needs are ready, the command appends the program's path, as a
// line, to the file that UNIT_BUILT names. Its exit status 0 says that all
// programs are ready.
#ifndef GRADING_RUNNER_BUILD_H
#define GRADING_RUNNER_BUILD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

struct run;

// Zeroed, it stands for programs that were built before.
struct build {
    pid_t pid; // 0: the command does not run
    bool has_failed;
    const char **programs; // owned; it is run->programs, the ready ones first
    size_t unready;        // how many of these may not be started yet
    size_t unreported;     // how many the command has not named
    FILE *reports;         // UNIT_BUILT
    int64_t reported_ms;   // when its last line was read
};

// Starts the command. If that fails, so has the build.
void build_start(struct run *run, const char *command);

// Notes whether the command has ended, and what it has reported. Does not wait.
void build_look(struct run *run, bool reads_reports);

bool build_is_running(const struct run *run);

// Ends the command and its children, if it still runs, and waits for it.
void build_stop(struct run *run);
void build_release(struct build *build);

#endif
