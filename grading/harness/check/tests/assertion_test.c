// assertion_test.c - Check's assertion messages become sentences.
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/assertion.h"
#include "grading/harness/check/unit.h"

enum verdict { VERDICT_FINE, VERDICT_LATER, VERDICT_NEVER };

enum { LIMIT_LOW = 2, LIMIT_HIGH = 3 };

static volatile enum verdict verdict = VERDICT_NEVER; // kept for gdb

static void expect(const char *message, const char *text)
{
    char *said = assertion_explain(message);
    ck_assert_msg(strcmp(said, text) == 0, "'%s', expected '%s'", said, text);
    free(said);
}

START_TEST(comparisons_say_what_should_be)
{
    expect("Assertion 'x == 3' failed: x == 2, 3 == 3", "x is 2; expected 3");
    expect("Assertion 'f(a, b == c) <= LIMIT + 1' failed: f(a, b == c) == 12, "
           "LIMIT + 1 == 10",
           "f(a, b == c) is 12; expected <= LIMIT + 1 (10)");
    expect("Assertion 'text == \"a, b\"' failed: text == \"x\", \"a, b\" == "
           "\"a, b\"",
           "text is \"x\"; expected \"a, b\"");
    expect("Assertion 'p != NULL' failed: p == 0",
           "p is NULL; expected a pointer");
    expect("Assertion 'p == NULL' failed: p == 0x12",
           "p is not NULL; expected NULL");
}
END_TEST

START_TEST(conditions_are_true_or_false)
{
    expect("Assertion 'serves(s)' failed", "serves(s) is false; expected true");
    expect("Assertion '!serves(s)' failed\nlast step: s1 dies",
           "serves(s) is true; expected false\nlast step: s1 dies");
    expect("Assertion '!a || b' failed", "!a || b is false; expected true");
}
END_TEST

START_TEST(other_messages_stay)
{
    expect("the view is 3", "the view is 3");
    expect("Assertion 'it' is what I say", "Assertion 'it' is what I say");
    expect("Assertion 'x == 3' failed: who knows",
           "Assertion 'x == 3' failed: who knows");
}
END_TEST

START_TEST(enumerators_have_names)
{
    static const char said[] = "Assertion 'f(x) == VERDICT_FINE' failed: "
                               "f(x) == 2, VERDICT_FINE == 0";
    ck_assert_int_eq(verdict, LIMIT_LOW);
    expect("Assertion 'n == LIMIT_HIGH' failed: n == 2, LIMIT_HIGH == 3",
           "n is 2; expected LIMIT_HIGH (3)");
    expect(said, "f(x) is VERDICT_NEVER; expected VERDICT_FINE");
    expect("Assertion 'f(x) == VERDICT_FINE' failed: f(x) == 7, "
           "VERDICT_FINE == 0",
           "f(x) is 7; expected VERDICT_FINE (0)");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"check", "a failed comparison shows the expected value",
         comparisons_say_what_should_be, 0},
        {"check", "a failed condition is shown as true or false",
         conditions_are_true_or_false, 0},
        {"check", "other messages stay as they are", other_messages_stay, 0},
        {"check", "enum values are shown by name", enumerators_have_names, 0},
    };
    return unit_main(argc, argv, "assertion", tests,
                     sizeof tests / sizeof tests[0]);
}
