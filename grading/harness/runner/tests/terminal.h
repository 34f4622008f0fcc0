// terminal.h - runs a program in a pseudo-terminal, where a test can type.
#ifndef GRADING_RUNNER_TESTS_TERMINAL_H
#define GRADING_RUNNER_TESTS_TERMINAL_H

#include <stddef.h>
#include <sys/types.h>

struct terminal {
    pid_t pid;
    int fd;
    char *said; // owned; the program's output so far
    size_t size;
    size_t seen; // offset in `said` after the last awaited text
};

// Starts argv[0] as the first process of a new terminal.
void terminal_start(struct terminal *t, const char *const *argv);

// Fails the test unless the program prints `text` within 30 seconds.
void terminal_await(struct terminal *t, const char *text);
void terminal_type(const struct terminal *t, const char *text);

// Waits until the program has exited and no process has the terminal open, and
// returns the exit status. Fails the test after 30 seconds.
int terminal_end(struct terminal *t);
void terminal_release(struct terminal *t);

#endif
