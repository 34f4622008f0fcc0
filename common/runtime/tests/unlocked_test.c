// unlocked_test.c - no thread waits for other nodes while it holds a mutex.
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/hint.h"
#include "common/runtime/tests/child.h"
#include "common/runtime/unlocked.h"
#include "grading/harness/check/unit.h"

static struct mutex outer;
static struct mutex inner;

static void begin(const char *node)
{
    if (node != NULL)
        self_set_name(node);
    mutex_init(&outer);
    mutex_init(&inner);
}

// A function that waits for other nodes, as rpc_call does.
static void wait_for_nodes(const struct mutex *own)
{
    unlocked_check("wait_for_nodes", own, __builtin_return_address(0));
}

static void hold_one(const void *node)
{
    begin(node);
    mutex_lock(&outer);
    wait_for_nodes(NULL);
}

static void hold_another_than_its_own(const void *node)
{
    begin(node);
    mutex_lock(&outer);
    mutex_lock(&inner);
    wait_for_nodes(&inner);
}

static void hold_one_below_its_own(const void *node)
{
    begin(node);
    mutex_lock(&outer);
    mutex_lock(&inner);
    wait_for_nodes(&outer);
}

START_TEST(a_node_ends_and_says_where)
{
    void (*const mistakes[])(const void *node) = {
        hold_one, hold_another_than_its_own, hold_one_below_its_own};
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        struct child_end end = child_run(mistakes[i], "s1");
        ck_assert_msg(WIFSIGNALED(end.status), "mistake %zu passes", i);
        ck_assert_int_eq(WTERMSIG(end.status), SIGABRT);
        ck_assert_msg(strstr(end.text, "mutex held during wait_for_nodes at") !=
                              NULL &&
                          strstr(end.text, "\nmutex locked at") != NULL &&
                          strstr(end.text, "\nmutex rule: ") != NULL,
                      "mistake %zu: %s", i, end.text);
    }
}
END_TEST

static void hold_none(const void *node)
{
    begin(node);
    wait_for_nodes(NULL);
    mutex_lock(&outer);
    wait_for_nodes(&outer);
    mutex_lock(&inner);
    mutex_unlock(&outer); // not in the order of locking
    wait_for_nodes(&inner);
    struct cond changed;
    cond_init(&changed);
    cond_wait(&changed, &inner, clock_now_ms());
    cond_destroy(&changed);
    wait_for_nodes(&inner);
    mutex_unlock(&inner);
    wait_for_nodes(NULL);
}

START_TEST(a_thread_without_a_mutex_may_wait)
{
    struct child_end end = child_run(hold_none, "s1");
    ck_assert_int_eq(end.status, 0);
    ck_assert_str_eq(end.text, "");
}
END_TEST

static void hold_one_twice(const void *node)
{
    hold_one(node);
    wait_for_nodes(NULL);
}

START_TEST(a_test_is_told_once_and_goes_on)
{
    struct child_end end = child_run(hold_one_twice, NULL);
    ck_assert_int_eq(end.status, 0);
    const char *first = strstr(end.text, "mutex held during");
    ck_assert_ptr_nonnull(first);
    ck_assert_ptr_null(strstr(first + 1, "mutex held during"));
}
END_TEST

static int twice(int n)
{
    return 2 * n;
}

static void call_with_a_lock_and_without(const void *node)
{
    begin(node);
    mutex_lock(&outer);
    dprintf(2, "result %d\n", MUTEX_NEEDED(twice, 21));
    mutex_unlock(&outer);
    MUTEX_NEEDED(twice, 1);
}

START_TEST(calling_a_core_without_a_lock_aborts)
{
    struct child_end end = child_run(call_with_a_lock_and_without, "s1");
    ck_assert(WIFSIGNALED(end.status));
    ck_assert_msg(
        strstr(end.text, "result 42\nmutex missing at " __FILE__ ":") != NULL &&
            strstr(end.text, "twice is called without a lock") != NULL,
        "%s", end.text);
}
END_TEST

START_TEST(an_expected_lock_is_only_a_hint)
{
    static struct hint_table hints;
    begin("s1");
    self_get()->hints = &hints;
    mutex_lock(&outer);
    ck_assert_int_eq(MUTEX_EXPECTED(twice, 1), 2);
    mutex_unlock(&outer);
    ck_assert_str_eq(hints.all[0].text, "");
    ck_assert_int_eq(MUTEX_EXPECTED(twice, 2), 4);
    ck_assert(strstr(hints.all[0].text, "twice is called without a lock"));
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"runtime", "a node that waits with a mutex ends, and says where",
         a_node_ends_and_says_where, 0},
        {"runtime", "a thread without a mutex may wait for other nodes",
         a_thread_without_a_mutex_may_wait, 0},
        {"runtime", "a test that waits with a mutex is warned once",
         a_test_is_told_once_and_goes_on, 0},
        {"runtime", "a lock that is only expected gets a hint",
         an_expected_lock_is_only_a_hint, 0},
        {"runtime", "calling a protocol core without a lock aborts",
         calling_a_core_without_a_lock_aborts, 0},
    };
    return unit_main(argc, argv, "unlocked", tests,
                     sizeof tests / sizeof tests[0]);
}
