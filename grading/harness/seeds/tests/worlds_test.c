// worlds_test.c - snapshots and pruning do not change the result of a search.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sanitizer.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/tools.h"

static const char lab2[] = "lab2-pbservice/search_cluster_test-sim";

// Runs a search and returns one field of its JSON row, as text. Owned.
static char *search(const char *program, const char *world,
                    const char *settings, const char *field)
{
    static char text[TEXT_MAX];
    char *folder = variant_folder();
    char *command =
        xasprintf("T='%s' SIM_OUT=/dev/stderr %s \"%s\"/tests/%s 2>&1 "
                  ">/dev/null",
                  world, settings, folder, program);
    shell(text, command);
    char *name = xasprintf("\"%s\": ", field);
    const char *at = strstr(text, name);
    ck_assert_msg(at != NULL, "%s: %s", command, text);
    at += strlen(name);
    char *value = xasprintf("%.*s", (int)strcspn(at, ",}"), at);
    free(name);
    free(command);
    free(folder);
    return value;
}

// A sanitizer's build has no snapshots, and these searches would take too long.
#ifndef WITH_SANITIZER
static const char paxos[] = "lab3-paxos/search_cluster_test-sim";
static const char raft[] = "lab3-paxos/raft_search_cluster_test-sim";

static void expect_same(const char *program, const char *world,
                        const char *settings, const char *more,
                        const char *field)
{
    char *both = xasprintf("%s %s", settings, more);
    char *one = search(program, world, settings, field);
    char *other = search(program, world, both, field);
    ck_assert_str_eq(one, other);
    free(other);
    free(one);
    free(both);
}

START_TEST(copied_nodes_run_as_nodes_that_were_started)
{
    expect_same(lab2, "two servers, two clients", "SIM_SEARCH='1 1'",
                "SIM_APART=1", "hash");
    expect_same(raft, "the leader restarts", "SIM_SEARCH='1 1'", "SIM_APART=1",
                "hash");
    expect_same(paxos, "two values", "SIM_SEARCH='2 1' SIM_SHARE=20",
                "SIM_APART=1", "hash");
}
END_TEST

START_TEST(places_left_out_change_no_history)
{
    const char *every = "SIM_EVERY=1";
    const char *field = "histories";
    expect_same(lab2, "the primary crashes", "SIM_SEARCH='1 1'", every, field);
    expect_same(raft, "two servers stand", "SIM_SEARCH='1 1'", every, field);
    expect_same(raft, "the leader restarts", "SIM_SEARCH='1 1'", every, field);
    expect_same(paxos, "two values", "SIM_SEARCH='2 1'", every, field);
}
END_TEST
#endif

START_TEST(coverage_points_may_need_faults)
{
    char *text =
        search(lab2, "two servers, two clients", "SIM_SEARCH='0 1'", "text");
    ck_assert_str_eq(text, "\"holds in the run without faults\"");
    free(text);
}
END_TEST

START_TEST(a_share_is_tried_of_each_world)
{
    static char text[TEXT_MAX];
    char *folder = variant_folder();
    char *command = xasprintf(
        "T='two servers,' SIM_SEARCH='2 1' SIM_SHARE=999 \"%s\"/tests/%s",
        folder, lab2);
    shell(text, command);
    assert_said(text, "one client after the other\n    not finished: ");
    assert_said(text, "two clients at once\n    not finished: ");
    free(command);
    free(folder);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
#ifndef WITH_SANITIZER
        {"search", "runs from a snapshot equal runs from scratch",
         copied_nodes_run_as_nodes_that_were_started, 240},
        {"search", "pruning places for faults loses no history",
         places_left_out_change_no_history, 120},
#endif
        {"search", "the run without faults need not reach any coverage point",
         coverage_points_may_need_faults, 60},
        {"search", "SIM_SHARE samples every scenario",
         a_share_is_tried_of_each_world, 60},
    };
    return unit_main(argc, argv, "worlds", tests, sizeof tests / sizeof *tests);
}
