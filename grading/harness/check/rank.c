// rank.c - computes the sort key that puts the most basic failure first.
//
// One bug often fails many tests, and the student should start with the failure
// that is easiest to understand. The key, called a rank, is text made of
// fixed-width numbers, the most significant first, so that both C and Python
// can order results by comparing strings:
//
//     "001 021001 000004 1 rsm_test"
//
// The first three digits say where the code ran (0: a unit test), how complex
// the test is (0: scripted) and how it failed (1: a check). Then come the
// assignment's section (2.10.1) and the test's position in its program (4),
// whether it is simulated (0) or not (1), and the program's name.
#include "grading/harness/check/rank.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/program_kind.h"
#include "grading/harness/check/setting.h"

enum {
    SECTION_LEVELS = 3,    // a section's number has up to three levels: 2.10.1
    SECTION_BASE = 100,    // each level is below this
    LINE_POSITIONS = 1000, // for the tests of one line of a step
};

// How much happens in a test. The simplest kind comes first.
enum complexity { SCRIPTED, SEQUENCES, RARE_CASE, RANDOM, GENERATED_FAULTS };

// Only cluster tests and program tests start nodes.
enum test_world rank_world_of(const char *program)
{
    struct program_kind kind = program_kind_of(program);
    if (kind.tests != PROGRAM_CLUSTER && kind.tests != PROGRAM_COMMANDS)
        return TEST_UNIT;
    return kind.is_simulated ? TEST_SIMULATED : TEST_REAL_TIME;
}

// `generated` marks a test with random faults, and `faults` a search over all
// runs with up to that many faults. `load` marks a test with many clients at
// once, and `published_seeds` one that needs many seeds to reach a rare case.
static enum complexity complexity_of(const struct graded_test *test,
                                     struct run_conditions conditions)
{
    if (test->generated || test->faults > 0)
        return GENERATED_FAULTS;
    if (test->load || conditions.is_random)
        return RANDOM;
    if (test->published_seeds > 0 || conditions.is_slow)
        return RARE_CASE;
    return test->has_sequences ? SEQUENCES : SCRIPTED;
}

// Returns a number that orders sections, such as 21001 for "2.10.1".
// Section 2.9 thus comes before 2.10. A test without a section comes last.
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

// Orders tests with nodes. A test of a limit assumes that the service works, so
// it follows the other tests of its program, unless a step lists it earlier.
static unsigned position_of(const struct graded_test *test, unsigned step_line,
                            size_t index)
{
    unsigned position = step_line * LINE_POSITIONS + (unsigned)index;
    return test->kind == GRADED_LIMIT ? position + LINE_POSITIONS / 2
                                      : position;
}

struct rank rank_make(const char *program, const struct graded_test *test,
                      unsigned step_line, size_t index, enum cause cause,
                      struct run_conditions conditions)
{
    enum test_world world = rank_world_of(program);
    unsigned section = section_number(test->section);
    // A service that makes no progress has not exceeded a limit, so any other
    // test explains that better.
    if (test->kind == GRADED_LIMIT && cause == CAUSE_WAIT)
        cause = CAUSE_OTHER;
    // Unit tests are ordered by section first, and other tests by position.
    unsigned first =
        world == TEST_UNIT ? section : position_of(test, step_line, index);
    unsigned second = world == TEST_UNIT ? (unsigned)index : section;
    // The simulated form of a test comes first, because its seed repeats it.
    int form = setting_is_simulated(program) ? 0 : 1;
    struct rank rank;
    snprintf(rank.text, sizeof rank.text, "%d%d%d %06u %06u %d %.16s",
             (int)world, (int)complexity_of(test, conditions), (int)cause,
             first, second, form, basename(program));
    return rank;
}

bool rank_is_scripted(const struct rank *rank)
{
    return rank->text[1] == '0' + SCRIPTED;
}
