// terminal.c - runs a program in a pseudo-terminal, for the runner's tests.
//
// The output is read only while a test waits, and collects in one string, so
// that a failed wait can show what the program printed instead. The program is
// killed if the test's process dies.
#include "grading/harness/runner/tests/terminal.h"

#include <check.h>
#include <poll.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "grading/harness/check/expect.h"

enum {
    SHOWN_BYTES = 3000, // of the output in a failure; Check allows little more
    WAIT_MS = 30000,
    READ_BYTES = 4096,
};

// The current terminal. Each test runs in a process of its own.
static pid_t pid;    // of the program
static int fd;       // the master side of the pseudo-terminal
static char *output; // owned; all that has been read so far
static size_t size;  // of `output`
static size_t seen;  // the offset in `output` after the last awaited text

const char *tmp_path(const char *name)
{
    return unit_text("%s/%s", getenv("TMPDIR"), name);
}

const char *build_path(const char *rest)
{
    char *own = process_own_path();
    // This program is BUILD/tests/grading-harness-runner/NAME. Keep only BUILD.
    *strstr(own, "/tests/grading-harness-runner/") = '\0';
    const char *path = unit_text("%s/%s", own, rest);
    free(own);
    return path;
}

void terminal_start(const char *const *argv)
{
    free(output);
    output = xstrdup("");
    size = seen = 0;
    struct winsize window = {.ws_row = 24, .ws_col = 100};
    pid = forkpty(&fd, NULL, NULL, &window);
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        setenv("TERM", "dumb", 1);
        unsetenv("PART"); // these two were meant for the calling test
        unsetenv("UNIT_COMMAND");
        execv(argv[0], (char *const *)argv);
        _exit(127);
    }
}

// Appends the program's next output. Returns false at the end of the output, or
// at the deadline.
static bool read_some(int64_t deadline_ms)
{
    int64_t left_ms = deadline_ms - clock_now_ms();
    struct pollfd input = {.fd = fd, .events = POLLIN};
    if (left_ms <= 0 || poll(&input, 1, (int)left_ms) <= 0)
        return false;
    output = xrealloc(output, size + READ_BYTES + 1);
    ssize_t n = read(fd, output + size, READ_BYTES);
    size += n > 0 ? (size_t)n : 0;
    output[size] = '\0';
    return n > 0;
}

const char *terminal_await(const char *text)
{
    int64_t deadline_ms = clock_now_ms() + WAIT_MS;
    const char *found = strstr(output + seen, text);
    while (found == NULL && read_some(deadline_ms))
        found = strstr(output + seen, text);
    ck_assert_msg(found != NULL, "expected \"%s\" in:\n%s", text,
                  output + (size > SHOWN_BYTES ? size - SHOWN_BYTES : 0));
    seen = (size_t)(found - output) + strlen(text);
    return output + seen;
}

void terminal_type(const char *text)
{
    ssize_t n = write(fd, text, strlen(text));
    ck_assert_int_eq(n, (ssize_t)strlen(text));
}

int terminal_end(void)
{
    int64_t deadline_ms = clock_now_ms() + WAIT_MS;
    while (read_some(deadline_ms))
        continue; // ends: when every process has closed the terminal
    ck_assert_msg(clock_now_ms() < deadline_ms, "the program did not exit:\n%s",
                  output);
    int status = 0;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    close(fd);
    ck_assert_msg(WIFEXITED(status), "the program was killed:\n%s", output);
    return WEXITSTATUS(status);
}

void terminal_expect_exit(int status)
{
    ck_assert_int_eq(terminal_end(), status);
}

const char *terminal_output(void)
{
    return output;
}
