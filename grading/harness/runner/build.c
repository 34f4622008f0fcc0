// build.c - runs make in the background, so that the first tests can start
// while later test programs are still being built.
//
// `run-tests --build COMMAND` starts the command through build_start. Whenever
// the command has finished a program, it *reports* it by appending the
// program's path to the file $UNIT_BUILT. build_poll reads that file many times
// a second. A reported program becomes *ready*, and may run, after a short wait
// (QUIET_MS).
//
// This file keeps run->programs sorted by these states, and counts from the end
// of the array. The runner starts all programs but the last `unready` ones:
//
//     [ ready | ready | reported | not reported | not reported ]
//                                  <----- unreported = 2 ----->
//                       <------------ unready = 3 ------------>
#include "grading/harness/runner/build.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/runner/run.h"

enum {
    // Reported programs become ready after this long without a new report. The
    // runner thus gets them in groups, and can start with the simplest test of
    // a group.
    QUIET_MS = 200,
};

// Turns the forked child into the build command. process_spawn cannot be used,
// because it would close the descriptors of make's job server.
[[noreturn]] static void exec_command(const char *command, const char *reports)
{
    // In its own process group, make does not get the terminal's Ctrl-C. It
    // gets a single signal, from build_stop, and deletes half-written files.
    setpgid(0, 0);
    signal(SIGTTOU, SIG_IGN);         // it may still write to the terminal
    prctl(PR_SET_PDEATHSIG, SIGTERM); // it ends if the runner dies
    sigset_t none; // the runner blocks SIGCHLD, and exec would keep that mask
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    setenv("UNIT_BUILT", reports, 1);
    execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    perror("run-tests: --build: /bin/sh");
    _exit(127);
}

void build_start(struct run *run, const char *command)
{
    struct build *build = &run->build;
    // The copy is needed because mark_reported reorders the programs.
    build->programs =
        xmemdup(run->programs, run->program_count * sizeof *build->programs);
    run->programs = build->programs;
    build->unready = build->unreported = run->program_count;

    char *path = xasprintf("%s/built", run->tmp.path);
    build->reports = fopen(path, "w+e");
    fflush(stdout);
    pid_t pid = build->reports != NULL ? fork() : -1;
    if (pid == 0)
        exec_command(command, path);
    if (pid > 0) {
        setpgid(pid, pid); // build_stop may come before the child has run
        build->pid = pid;
    } else {
        perror("run-tests: --build: cannot start the command");
        build->has_failed = true;
    }
    free(path);
}

// Swaps `program` with the first unreported program, so that it joins the
// reported ones. Ignores a path that is unknown or already reported.
static void mark_reported(struct run *run, const char *program)
{
    struct build *build = &run->build;
    size_t first_unreported = run->program_count - build->unreported;
    for (size_t i = first_unreported; i < run->program_count; i++) {
        const char *listed = build->programs[i];
        if (strcmp(listed, program) != 0)
            continue;
        build->programs[i] = build->programs[first_unreported];
        build->programs[first_unreported] = listed;
        build->unreported--;
        build->reported_ms = clock_now_ms();
        return;
    }
}

// Reads the lines that the command has appended since the last call. A line
// that is only half written is lost. That is harmless, because its program
// becomes ready when the build ends.
static void read_reports(struct run *run)
{
    char *line = NULL;
    size_t capacity = 0;
    ssize_t size = 0;
    clearerr(run->build.reports); // the file may have grown since the last EOF
    while ((size = getline(&line, &capacity, run->build.reports)) > 0) {
        if (line[size - 1] != '\n')
            continue;
        line[size - 1] = '\0';
        mark_reported(run, line);
    }
    free(line);
}

// While the command runs, makes the reported programs ready. Once it has
// succeeded, all programs are ready, reported or not. A caller that needs the
// order of run->programs to stay as it is passes false for `reads_reports`.
void build_poll(struct run *run, bool reads_reports)
{
    struct build *build = &run->build;
    if (build->pid == 0)
        return;
    int status = 0;
    pid_t ended = waitpid(build->pid, &status, WNOHANG);
    if (ended == 0) { // the command is still running
        if (reads_reports)
            read_reports(run);
        if (clock_now_ms() - build->reported_ms >= QUIET_MS)
            build->unready = build->unreported;
        return;
    }
    build->pid = 0;
    build->has_failed =
        ended < 0 || !WIFEXITED(status) || WEXITSTATUS(status) != 0;
    if (!build->has_failed)
        build->unready = 0;
}

bool build_is_running(const struct run *run)
{
    return run->build.pid != 0;
}

void build_stop(struct run *run)
{
    if (!build_is_running(run))
        return;
    kill(-run->build.pid, SIGTERM); // its whole process group
    while (waitpid(run->build.pid, NULL, 0) < 0 && errno == EINTR)
        continue; // ends: when the command has exited
    run->build.pid = 0;
}

void build_release(struct build *build)
{
    if (build->reports != NULL)
        fclose(build->reports);
    free(build->programs);
}
