// plain.c - runs an ordinary Check program as if it had called unit_main.
//
// run-tests asks a program for its tests, and then starts it once for each. But
// Check has no function that lists a suite, or runs one test of a test case. So
// own.h sends the program's calls here, where they are recorded and passed on.
// When the program runs its SRunner, the recorded tests go to graded_main.
//
// A program that is started by hand behaves as Check's manual says.
#include <check.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utlist.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/setting.h"

// Each has the type of the function that it stands for.
typeof(suite_create) plain_suite_create;
typeof(suite_add_tcase) plain_suite_add_tcase;
typeof(tcase_create) plain_tcase_create;
typeof(tcase_set_timeout) plain_tcase_set_timeout;
typeof(tcase_add_checked_fixture) plain_tcase_add_checked_fixture;
typeof(tcase_add_unchecked_fixture) plain_tcase_add_unchecked_fixture;
typeof(_tcase_add_test) plain_tcase_add_test;
typeof(srunner_create) plain_srunner_create;
typeof(srunner_add_suite) plain_srunner_add_suite;
typeof(srunner_run_all) plain_srunner_run_all;
typeof(srunner_run) plain_srunner_run;
typeof(srunner_run_tagged) plain_srunner_run_tagged;

enum {
    UNLIMITED_S = 24 * 3600, // stands for Check's timeout of 0
};

struct fixture {
    SFun setup, teardown; // each may be NULL
    struct fixture *prev, *next;
};

// An SRunner, a Suite or a TCase. Records stay until the program ends.
struct group {
    const void *object; // Check's
    char *name;
    const struct group *parent; // NULL until it is added to one
    // Of a TCase:
    double limit_s; // 0: the default
    struct fixture *unchecked, *checked;
    struct group *next;
};

// A test, or one round of a loop test.
struct plain_test {
    const struct group *tcase;
    TFun body;
    char *name;
    int round;
    int signal;      // that must end it; 0: none
    int exit_status; // with which it must exit; 0: it must return
    struct plain_test *next;
};

// The newest comes first, since Check may reuse the address of a freed object.
static struct group *groups;
static struct plain_test *recorded;
// The tests of the SRunners that the program has run so far.
static struct graded_test *tests;
static size_t test_count;

// --- Recording ---------------------------------------------------------------

static void add_group(const void *object, const char *name)
{
    struct group *group = xcalloc(1, sizeof *group);
    group->object = object;
    group->name = xstrdup(name != NULL ? name : "");
    LL_PREPEND(groups, group);
}

// Check ignores most calls with a NULL object, so their records go nowhere.
static struct group *group_of(const void *object)
{
    static struct group nowhere;
    struct group *group = NULL;
    LL_SEARCH_SCALAR(groups, group, object, object);
    return group != NULL ? group : &nowhere;
}

static void add_fixture(struct fixture **fixtures, SFun setup, SFun teardown)
{
    struct fixture *fixture = xcalloc(1, sizeof *fixture);
    fixture->setup = setup;
    fixture->teardown = teardown;
    DL_APPEND(*fixtures, fixture);
}

Suite *plain_suite_create(const char *name)
{
    Suite *suite = suite_create(name);
    add_group(suite, name);
    return suite;
}

void plain_suite_add_tcase(Suite *suite, TCase *tcase)
{
    suite_add_tcase(suite, tcase);
    group_of(tcase)->parent = group_of(suite);
}

TCase *plain_tcase_create(const char *name)
{
    TCase *tcase = tcase_create(name);
    add_group(tcase, name);
    return tcase;
}

void plain_tcase_set_timeout(TCase *tcase, double timeout_s)
{
    tcase_set_timeout(tcase, timeout_s);
    if (timeout_s >= 0)
        group_of(tcase)->limit_s = timeout_s > 0 ? timeout_s : UNLIMITED_S;
}

void plain_tcase_add_checked_fixture(TCase *tcase, SFun setup, SFun teardown)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    add_fixture(&group_of(tcase)->checked, setup, teardown);
}

void plain_tcase_add_unchecked_fixture(TCase *tcase, SFun setup, SFun teardown)
{
    tcase_add_unchecked_fixture(tcase, setup, teardown);
    add_fixture(&group_of(tcase)->unchecked, setup, teardown);
}

void plain_tcase_add_test(TCase *tcase, const TTest *body, int signal,
                          int exit_status, int start, int end)
{
    _tcase_add_test(tcase, body, signal, exit_status, start, end);
    bool is_loop = start != 0 || end != 1;
    for (int round = start; round < end && body != NULL; round++) {
        struct plain_test *test = xmalloc(sizeof *test);
        *test = (struct plain_test){
            .tcase = group_of(tcase),
            .body = body->fn,
            .name = is_loop ? xasprintf("%s[%d]", body->name, round)
                            : xstrdup(body->name),
            .round = round,
            .signal = signal,
            .exit_status = exit_status,
        };
        LL_APPEND(recorded, test);
    }
}

SRunner *plain_srunner_create(Suite *suite)
{
    SRunner *runner = srunner_create(suite);
    add_group(runner, NULL);
    group_of(suite)->parent = group_of(runner);
    return runner;
}

void plain_srunner_add_suite(SRunner *runner, Suite *suite)
{
    srunner_add_suite(runner, suite);
    group_of(suite)->parent = group_of(runner);
}

// --- In a test's process -----------------------------------------------------

static void set_up(const struct fixture *fixtures)
{
    for (const struct fixture *f = fixtures; f != NULL; f = f->next)
        if (f->setup != NULL)
            f->setup();
}

// As in Check, the fixture that was added last is torn down first.
static void tear_down(const struct fixture *fixtures)
{
    if (fixtures == NULL)
        return;
    tear_down(fixtures->next);
    if (fixtures->teardown != NULL)
        fixtures->teardown();
}

static void run_checked(const struct plain_test *test)
{
    set_up(test->tcase->checked);
    test->body(test->round);
    tear_down(test->tcase->checked);
}

// The harness takes every signal and exit for a failure, so a test that expects
// one runs in a child. Returns the child's status, as from waitpid.
static int run_in_child(const struct plain_test *test)
{
    fflush(NULL);
    pid_t child = fork();
    ck_assert_msg(child >= 0, "cannot fork: %s", strerror(errno));
    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){});
        if (test->signal != 0)
            signal(test->signal, SIG_DFL);
        run_checked(test);
        fflush(NULL);
        _exit(0);
    }
    int status = 0;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue; // ends: with the child, or at the test's time limit
    return status;
}

static void expect_end(const struct plain_test *test, int status)
{
    int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    int exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
    const char *got = signal != 0 ? "signal" : "exit status";
    if (test->signal != 0)
        ck_assert_msg(signal == test->signal, "expected signal %d; got %s %d",
                      test->signal, got, signal + exit_status);
    else
        ck_assert_msg(exit_status == (test->exit_status & 0xff),
                      "expected exit status %d; got %s %d", test->exit_status,
                      got, signal + exit_status);
}

// Each test has a run of the program to itself, so the unchecked fixtures run
// for each test too.
static void run_test(void *arg)
{
    const struct plain_test *test = arg;
    set_up(test->tcase->unchecked);
    if (test->signal != 0 || test->exit_status != 0)
        expect_end(test, run_in_child(test));
    else
        run_checked(test);
    tear_down(test->tcase->unchecked);
}

// --- Running -----------------------------------------------------------------

static void add_tests_of(const struct group *runner)
{
    for (struct plain_test *test = recorded; test != NULL; test = test->next) {
        const struct group *suite = test->tcase->parent;
        if (suite == NULL || suite->parent != runner)
            continue;
        tests = xrealloc(tests, (test_count + 1) * sizeof *tests);
        tests[test_count++] = (struct graded_test){
            .name = xasprintf("%s:%s:%s", suite->name, test->tcase->name,
                              test->name),
            .evidence = GRADED_SAME_PROCESS,
            .limit_s = test->tcase->limit_s,
            .run = run_test,
            .arg = test,
        };
    }
}

// Does what run-tests has asked for, and ends the program. Check's own counts
// are 0, so the rest of main() would report a wrong result.
static void hand_over(void)
{
    int status = graded_main(1, &program_invocation_name,
                             program_invocation_short_name, tests, test_count);
    fflush(NULL);
    _exit(status);
}

// Returns false if the program was started by hand. A program may run several
// SRunners. So its list is complete only when it exits, and a test runs when
// the program has come to that test's SRunner.
static bool take_over(const SRunner *runner)
{
    const char *index = setting("UNIT_RUN");
    if (index == NULL && setting("UNIT_LIST") == NULL)
        return false;
    add_tests_of(group_of(runner));
    if (index == NULL)
        atexit(hand_over);
    else if (strtoul(index, NULL, 10) < test_count)
        hand_over();
    return true;
}

void plain_srunner_run_all(SRunner *runner, enum print_output mode)
{
    if (!take_over(runner))
        srunner_run_all(runner, mode);
}

void plain_srunner_run(SRunner *runner, const char *suite, const char *tcase,
                       enum print_output mode)
{
    if (!take_over(runner))
        srunner_run(runner, suite, tcase, mode);
}

void plain_srunner_run_tagged(SRunner *runner, const char *suite,
                              const char *tcase, const char *included,
                              const char *excluded, enum print_output mode)
{
    if (!take_over(runner))
        srunner_run_tagged(runner, suite, tcase, included, excluded, mode);
}
