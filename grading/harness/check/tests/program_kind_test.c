// program_kind_test.c - tests that only the end of a test program's path
// decides its kind, as in grading/make/tests.mk.
#include <check.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/program_kind.h"
#include "grading/harness/check/rank.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/unit.h"

static const struct example {
    const char *name;
    enum program_tests tests;
    bool is_simulated;
    enum test_world world;
} examples[] = {
    {"views_test", PROGRAM_UNIT, false, TEST_UNIT},
    {"contract_test-sim", PROGRAM_UNIT, true, TEST_UNIT},
    {"cluster_test_helpers_test", PROGRAM_UNIT, false, TEST_UNIT},
    {"program_test", PROGRAM_COMMANDS, false, TEST_REAL_TIME},
    {"cluster_test", PROGRAM_CLUSTER, false, TEST_REAL_TIME},
    {"pb_cluster_test-sim", PROGRAM_CLUSTER, true, TEST_SIMULATED},
    {"throughput_plot-sim", PROGRAM_PLOT, true, TEST_UNIT},
};

static void expect_examples_in(const char *directory)
{
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        const struct example *e = &examples[i];
        char *path = xasprintf("%s%s", directory, e->name);
        unit_step("the kind of %s", path);
        ck_assert_int_eq(rank_world_of(path), e->world);
        ck_assert_int_eq(setting_has_nodes(path), e->tests == PROGRAM_CLUSTER);
        ck_assert_int_eq(setting_is_simulated(path), e->is_simulated);
        ck_assert_int_eq(program_kind_of(path).tests, e->tests);
        free(path);
    }
}

START_TEST(name_decides)
{
    expect_examples_in("");
    expect_examples_in("build/debug/tests/lab2-pbservice/");
}
END_TEST

START_TEST(build_directory_does_not_matter)
{
    expect_examples_in("cluster_tests/debug/tests/lab2-pbservice/");
    expect_examples_in("/home/program_test/a_plot-sim/tests/lab2-pbservice/");
}
END_TEST

START_TEST(own_directory_tells_the_lab)
{
    ck_assert(program_kind_of("out/tests/lab0-echo/a_test").is_of_lab);
    ck_assert(!program_kind_of("/tests/labs/tests/common-kv/a_test").is_of_lab);
    ck_assert(!program_kind_of("/home/lab2/a_test").is_of_lab);
    ck_assert(!program_kind_of("./a_test").is_of_lab);
    ck_assert(!program_kind_of("a_test").is_of_lab);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"check", "the end of a name decides the kind", name_decides, 0},
        {"check", "the build directory does not change the kind",
         build_directory_does_not_matter, 0},
        {"check", "a lab's program is known by its own directory",
         own_directory_tells_the_lab, 0},
    };
    return unit_main(argc, argv, "program kind", tests,
                     sizeof tests / sizeof *tests);
}
