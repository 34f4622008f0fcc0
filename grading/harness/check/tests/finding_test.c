// finding_test.c - the findings of tests that call the code under test.
#include "grading/harness/check/finding.h"

#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sanitizer.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"

enum {
    BLOCK = 1 << 20,   // bytes
    NO_NAMESPACE = 99, // an exit status
};

static void passes(void *arg)
{
    (void)arg;
}

static void fails(void *arg)
{
    (void)arg;
    ck_abort_msg("two are not three");
}

static void answers_wrongly(void *arg)
{
    unit_answers_begin();
    fails(arg);
}

static void aborts(void *arg)
{
    (void)arg;
    abort();
}

static void exits(void *arg)
{
    (void)arg;
    exit(0);
}

static void is_killed(void *arg)
{
    (void)arg;
    raise(SIGKILL);
}

static void is_terminated(void *arg)
{
    (void)arg;
    raise(SIGTERM);
}

static void spins(void *arg)
{
    (void)arg;
    for (;;) // ends: at the limit
        getpid();
}

#ifndef WITH_SANITIZER
static void *volatile last_block; // the compiler must not remove the allocation

static void allocates(void *arg)
{
    (void)arg;
    for (;;) // ends: at the limit
        last_block = memset(xmalloc(BLOCK), 1, BLOCK);
}
#endif

static void prints(void *arg)
{
    (void)arg;
    static const char block[BLOCK];
    while (write(STDOUT_FILENO, block, sizeof block) > 0)
        continue;
}

static void fails_on_a_full_disk(void *arg)
{
    fails(arg);
}

struct a_case {
    const char *name;
    void (*run)(void *arg);
    enum finding finding;
};

static const struct a_case cases[] = {
    {"a test passes", passes, FINDING_PASSED},
    {"a check fails", fails, FINDING_FAILED_CHECK},
    {"an answer is wrong", answers_wrongly, FINDING_WRONG_ANSWER},
    {"abort is a crash", aborts, FINDING_CRASHED},
    {"exit is a crash", exits, FINDING_CRASHED},
    {"SIGKILL is not a crash", is_killed, FINDING_KILLED},
    {"SIGTERM is not a crash", is_terminated, FINDING_KILLED},
    {"an endless loop is ended", spins, FINDING_ENDLESS_LOOP},
    {"endless output is ended", prints, FINDING_TOO_MUCH_OUTPUT},
    {"a full disk excuses a failure", fails_on_a_full_disk, FINDING_DISK_FULL},
#ifndef WITH_SANITIZER
    {"endless allocation is ended", allocates, FINDING_TOO_MUCH_MEMORY},
#endif
};

enum { CASES = sizeof cases / sizeof *cases };

// Returns the finding of a case, or NO_NAMESPACE.
static int try_case(const struct a_case *a)
{
    if (a->run == fails_on_a_full_disk &&
        (unshare(CLONE_NEWNS) != 0 ||
         mount("", "/", "", MS_REC | MS_PRIVATE, NULL) != 0 ||
         mount("full", getenv("TMPDIR"), "tmpfs", 0, "size=64k") != 0))
        return NO_NAMESPACE;
    setenv("LAB_LOOP_SCALE", a->run == spins ? "0.01" : "1", 1);
    const struct graded_test test = {.name = a->name,
                                     .claim = "It works.",
                                     .points = 1,
                                     .evidence = GRADED_SAME_PROCESS,
                                     .run = a->run};
    const struct trial_options o = {.suite = "s", .fork = true, .limit_s = 30};
    struct trial t;
    orphans_adopt();
    trial_run(&test, &o, &t);
    trial_release(&t);
    return (int)t.finding;
}

// Check cannot run a test inside of another, so the program calls itself.
static void check_case(void *arg)
{
    const struct a_case *a = arg;
    if (a->finding == FINDING_TOO_MUCH_MEMORY && RUNNING_ON_VALGRIND)
        return;
    char *command = xasprintf("FINDING_CASE=%td /proc/%d/exe >\"$TMPDIR\"/out",
                              a - cases + 1, (int)getpid());
    int status = system(command);
    free(command);
    ck_assert(WIFEXITED(status));
    if (WEXITSTATUS(status) != NO_NAMESPACE)
        ck_assert_str_eq(finding_text((enum finding)WEXITSTATUS(status)),
                         finding_text(a->finding));
}

int main(int argc, char **argv)
{
    if (setting("FINDING_CASE") != NULL)
        return try_case(&cases[(int)setting_number("FINDING_CASE", 1) - 1]);
    struct graded_test tests[CASES];
    for (size_t i = 0; i < CASES; i++)
        tests[i] = (struct graded_test){.part = "check",
                                        .name = cases[i].name,
                                        .limit_s = 30,
                                        .run = check_case,
                                        .arg = (void *)&cases[i]};
    return graded_main(argc, argv, "findings", tests, CASES);
}
