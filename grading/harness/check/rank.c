#include "grading/harness/check/rank.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/setting.h"

enum {
    SECTION_LEVELS = 3, // as in 2.10.1
    SECTION_BASE = 100, // more than any of these numbers
};

// A program's name says how it is linked: grading/make/tests.mk.
enum test_world rank_world_of(const char *program)
{
    if (strstr(program, "cluster_test") == NULL &&
        strstr(program, "program_test") == NULL)
        return TEST_UNIT;
    return setting_is_simulated(program) ? TEST_SIMULATED : TEST_REAL_TIME;
}

static int script_level(const struct graded_test *test)
{
    if (test->generated || test->faults > 0)
        return 2;
    return test->load || test->published_seeds > 0 ? 1 : 0;
}

// Section 2.9 comes before 2.10, and a test without a section comes last.
static unsigned section_number(const char *section)
{
    if (section == NULL || section[0] == '\0')
        section = "99";
    unsigned number = 0;
    for (int level = 0; level < SECTION_LEVELS; level++) {
        char *end = NULL;
        section += strcspn(section, "0123456789");
        number = number * SECTION_BASE + (unsigned)strtoul(section, &end, 10);
        section = end;
    }
    return number;
}

struct rank rank_make(const char *program, const struct graded_test *test,
                      size_t index, enum cause cause)
{
    enum test_world world = rank_world_of(program);
    unsigned section = section_number(test->section);
    unsigned first = world == TEST_UNIT ? section : (unsigned)index;
    unsigned second = world == TEST_UNIT ? (unsigned)index : section;
    // Of a unit test's two runs, the simulated one can be repeated.
    int twin = setting_is_simulated(program) ? 0 : 1;
    struct rank rank;
    snprintf(rank.text, sizeof rank.text, "%d%d%d %06u %06u %d %.16s",
             (int)world, script_level(test), (int)cause, first, second, twin,
             basename(program));
    return rank;
}
