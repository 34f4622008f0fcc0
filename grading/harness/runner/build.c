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
    // Programs that are reported so close together become ready together, so
    // that their tests start in order.
    TOGETHER_MS = 200,
};

// Not process_spawn, which would close the descriptors of make's job server.
static _Noreturn void become(const char *command, const char *reports)
{
    // In a group of its own it gets only the one signal of build_stop, after
    // which make deletes its half-written files.
    setpgid(0, 0);
    signal(SIGTTOU, SIG_IGN); // it may still write to the terminal
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    setenv("UNIT_BUILT", reports, 1);
    execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    perror("run-tests: --build: /bin/sh");
    _exit(127);
}

void build_start(struct run *run, const char *command)
{
    struct build *b = &run->build;
    b->programs = xcalloc(run->program_count, sizeof *b->programs);
    memcpy(b->programs, run->programs,
           run->program_count * sizeof *b->programs);
    run->programs = b->programs;
    b->unready = b->unreported = run->program_count;

    char *path = xasprintf("%s/built", run->tmp.path);
    b->reports = fopen(path, "w+e");
    fflush(stdout);
    pid_t pid = b->reports != NULL ? fork() : -1;
    if (pid == 0)
        become(command, path);
    if (pid > 0) {
        setpgid(pid, pid); // build_stop may come before the child has run
        b->pid = pid;
    } else {
        perror("run-tests: --build: cannot start the command");
        b->has_failed = true;
    }
    free(path);
}

// Moves the program behind those that were reported before it.
static void note_report(struct run *run, const char *program)
{
    struct build *b = &run->build;
    size_t first = run->program_count - b->unreported;
    for (size_t i = first; i < run->program_count; i++) {
        const char *known = b->programs[i];
        if (strcmp(known, program) != 0)
            continue;
        b->programs[i] = b->programs[first];
        b->programs[first] = known;
        b->unreported--;
        b->reported_ms = clock_now_ms();
        return;
    }
}

// A line that is read in halves names no program, which then waits for the end.
static void read_reports(struct run *run)
{
    char *line = NULL;
    size_t room = 0;
    ssize_t size = 0;
    clearerr(run->build.reports);
    while ((size = getline(&line, &room, run->build.reports)) > 0) {
        if (line[size - 1] != '\n')
            continue;
        line[size - 1] = '\0';
        note_report(run, line);
    }
    free(line);
}

void build_look(struct run *run, bool reads_reports)
{
    struct build *b = &run->build;
    if (b->pid == 0)
        return;
    int status = 0;
    pid_t ended = waitpid(b->pid, &status, WNOHANG);
    if (ended == 0) {
        if (reads_reports)
            read_reports(run);
        if (clock_now_ms() - b->reported_ms >= TOGETHER_MS)
            b->unready = b->unreported;
        return;
    }
    b->pid = 0;
    b->has_failed = ended < 0 || !WIFEXITED(status) || WEXITSTATUS(status) != 0;
    if (!b->has_failed)
        b->unready = 0;
}

bool build_is_running(const struct run *run)
{
    return run->build.pid != 0;
}

void build_stop(struct run *run)
{
    if (!build_is_running(run))
        return;
    kill(-run->build.pid, SIGTERM);
    while (waitpid(run->build.pid, NULL, 0) < 0 && errno == EINTR)
        continue; // ends: with the command
    run->build.pid = 0;
}

void build_release(struct build *build)
{
    if (build->reports != NULL)
        fclose(build->reports);
    free(build->programs);
}
