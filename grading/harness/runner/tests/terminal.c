#include "grading/harness/runner/tests/terminal.h"

#include <check.h>
#include <poll.h>
#include <pty.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"

enum {
    SHOWN_BYTES = 3000, // Check refuses a much longer message
    WAIT_MS = 30000,
    READ_BYTES = 4096,
};

void terminal_start(struct terminal *t, const char *const *argv)
{
    *t = (struct terminal){.said = xstrdup("")};
    struct winsize size = {.ws_row = 24, .ws_col = 100};
    t->pid = forkpty(&t->fd, NULL, NULL, &size);
    ck_assert_int_ge(t->pid, 0);
    if (t->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        setenv("TERM", "dumb", 1);
        unsetenv("PART"); // these were meant for the calling test
        unsetenv("UNIT_COMMAND");
        execv(argv[0], (char *const *)argv);
        _exit(127);
    }
}

// Returns false at the end of the output or at the deadline.
static bool read_some(struct terminal *t, int64_t deadline_ms)
{
    int64_t left_ms = deadline_ms - clock_now_ms();
    struct pollfd input = {.fd = t->fd, .events = POLLIN};
    if (left_ms <= 0 || poll(&input, 1, (int)left_ms) <= 0)
        return false;
    t->said = xrealloc(t->said, t->size + READ_BYTES + 1);
    ssize_t n = read(t->fd, t->said + t->size, READ_BYTES);
    t->size += n > 0 ? (size_t)n : 0;
    t->said[t->size] = '\0';
    return n > 0;
}

void terminal_await(struct terminal *t, const char *text)
{
    int64_t deadline_ms = clock_now_ms() + WAIT_MS;
    const char *found = strstr(t->said + t->seen, text);
    while (found == NULL && read_some(t, deadline_ms))
        found = strstr(t->said + t->seen, text);
    ck_assert_msg(found != NULL, "expected \"%s\" in:\n%s", text,
                  t->said +
                      (t->size > SHOWN_BYTES ? t->size - SHOWN_BYTES : 0));
    t->seen = (size_t)(found - t->said) + strlen(text);
}

void terminal_type(const struct terminal *t, const char *text)
{
    ssize_t n = write(t->fd, text, strlen(text));
    ck_assert_int_eq(n, (ssize_t)strlen(text));
}

int terminal_end(struct terminal *t)
{
    int64_t deadline_ms = clock_now_ms() + WAIT_MS;
    while (read_some(t, deadline_ms))
        continue; // ends: when every process has closed the terminal
    ck_assert_msg(clock_now_ms() < deadline_ms, "the program did not exit:\n%s",
                  t->said);
    int status = 0;
    ck_assert_int_eq(waitpid(t->pid, &status, 0), t->pid);
    ck_assert_msg(WIFEXITED(status), "the program was killed:\n%s", t->said);
    return WEXITSTATUS(status);
}

void terminal_release(struct terminal *t)
{
    close(t->fd);
    free(t->said);
}
