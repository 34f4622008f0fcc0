// shown_test.c - of a test's failed repetitions, run-tests shows the one whose
// files were kept.
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"

// The line of `block` that repeats the run, which has its seed. Owned.
static char *again_line(const char *block)
{
    assert_said(block, "\n  again ");
    char *line = xstrdup(strstr(block, "\n  again ") + 1);
    line[strcspn(line, "\n")] = '\0';
    return line;
}

static void expect_a_kept_wrong_answer(const char *suite, const char *jobs)
{
    char *setting = xasprintf("UNIT_FAILED=%s/kept", getenv("TMPDIR"));
    const char *const words[] = {"-j", jobs, NULL};
    const char *const env[] = {setting, NULL};
    char shown[OUTPUT_MAX];
    ck_assert_int_eq(run_victims(suite, words, env, shown), 1);
    assert_said(shown, "a stale value");
    assert_said(shown, "it failed also with SEED=");

    char *path = xasprintf("kept/%s/again/failure", suite);
    char kept[OUTPUT_MAX];
    await_text(path, "\n", kept);
    char *again = again_line(kept);
    assert_said(shown, again);
    free(again);
    free(path);
    free(setting);
}

START_TEST(a_wrong_answer_replaces_another_failure)
{
    expect_a_kept_wrong_answer("worsening", "1");
}
END_TEST

START_TEST(the_kept_repetition_may_end_last)
{
    expect_a_kept_wrong_answer("overtaken", "2");
}
END_TEST

int main(int argc, char **argv)
{
    int status = 0;
    if (victims_main(argc, argv, &status))
        return status;
    const struct unit_test tests[] = {
        {"runner",
         "a wrong answer is shown and kept in place of another failure",
         a_wrong_answer_replaces_another_failure, 0},
        {"runner",
         "the repetition that was kept is shown, even if it ends last",
         the_kept_repetition_may_end_last, 0},
    };
    return unit_main(argc, argv, "shown failure", tests,
                     sizeof tests / sizeof tests[0]);
}
