// postmortem_test.c - what a process leaves in its log when it crashes.
#include "common/runtime/postmortem.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/sanitizer.h"
#include "common/runtime/tests/child.h"
#include "common/runtime/thread.h"
#include "grading/harness/check/unit.h"

// Buffers stdout, as in a node whose output goes to a file.
static void buffer_output(void)
{
    static char buffer[BUFSIZ];
    dup2(STDERR_FILENO, STDOUT_FILENO);
    setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
}

static void print_and_get_killed(const void *)
{
    buffer_output();
    printf("early\n");
    postmortem_write_lines();
    printf("late\n");
    raise(SIGKILL);
}

START_TEST(lines_survive_a_kill)
{
    struct child_end end = child_run(print_and_get_killed, NULL);
    ck_assert_ptr_nonnull(strstr(end.text, "early\nlate\n"));
}
END_TEST

#ifndef WITH_SANITIZER
// The memory is readable, so that valgrind leaves the error to the kernel.
static void use_bad_pointer(void *)
{
    printf("half a line");
    *(volatile char *)mmap(NULL, 1 << 20, PROT_READ,
                           MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) = 1;
}

static void recurse(void *caller)
{
    static volatile int deeper = 1;
    void *frame[64] = {caller};
    if (deeper)
        recurse(frame);
    deeper = frame[0] != NULL;
}

static void (*body)(void *arg);

static void run_body(const void *)
{
    struct thread *t = NULL;
    buffer_output();
    postmortem_watch();
    thread_start("crashes", body, NULL, &t);
    thread_join(t);
}

static struct child_end crash_in_thread(void (*fn)(void *arg))
{
    body = fn;
    struct child_end end = child_run(run_body, NULL);
    ck_assert(WIFSIGNALED(end.status) && WTERMSIG(end.status) == SIGSEGV);
    return end;
}

START_TEST(a_crash_flushes)
{
    struct child_end end = crash_in_thread(use_bad_pointer);
    ck_assert_ptr_nonnull(strstr(end.text, "half a line"));
    ck_assert_ptr_null(strstr(end.text, "stack overflow: "));
}
END_TEST

START_TEST(an_overflow_is_named)
{
    struct child_end end = crash_in_thread(recurse);
    ck_assert_ptr_nonnull(strstr(end.text, "stack overflow: "));
}
END_TEST
#endif

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"runtime", "printed lines survive a kill", lines_survive_a_kill, 0},
#ifndef WITH_SANITIZER
        {"runtime", "a crash writes what printf has buffered", a_crash_flushes,
         0},
        {"runtime", "a stack overflow is identified", an_overflow_is_named, 0},
#endif
    };
    return unit_main(argc, argv, "postmortem", tests,
                     sizeof tests / sizeof *tests);
}
