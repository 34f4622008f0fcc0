// reruns_test.c - tests which wrong histories are said to have a rerun.
#include <stdlib.h>

#include "grading/harness/check/unit.h"
#include "grading/harness/workload/reruns.h"
#include "grading/linear/txns.h"

// An operation after all earlier ones. A Get has no `written`, a Put no
// `found`.
struct step {
    const char *written;
    const char *found;
};

static void add(struct linear_history *h, const struct step *step)
{
    struct linear_op *op = linear_history_add(h);
    op->client = linear_client(h, "c1");
    op->key = linear_key(h, "k");
    op->call = 2 * (int64_t)h->count;
    op->ret = op->call + 1;
    op->outcome = LINEAR_OK;
    op->kind = step->found == NULL ? LINEAR_PUT : LINEAR_APPEND;
    if (step->written != NULL)
        op->argument = slice_text(step->written);
    else
        op->kind = LINEAR_GET;
    if (step->found != NULL) {
        op->seen = LINEAR_SAW_VALUE;
        op->result = slice_text(step->found);
    }
}

static void expect_sentence(const struct step *steps, size_t count,
                            const char *sentence)
{
    struct linear_history h;
    linear_history_init(&h);
    for (size_t i = 0; i < count; i++)
        add(&h, &steps[i]);
    struct linear_report report;
    ck_assert_int_eq(linear_check(&h, NULL, &report), LINEAR_NO_ORDER);
    struct linear_explanation e;
    linear_explain(&h, NULL, &report, &e);
    char text[256] = "";
    FILE *out = fmemopen(text, sizeof text, "w");
    struct rerun rerun;
    if (reruns_find_in_history(&h, &e, &rerun))
        reruns_print(out, &h, &rerun);
    fclose(out);
    ck_assert_str_eq(text, sentence);
    linear_explanation_release(&e);
    linear_history_release(&h);
}

START_TEST(a_value_has_the_text_twice)
{
    const struct step steps[] = {{"p;", NULL}, {"a;", "p;"}, {NULL, "p;a;a;"}};
    expect_sentence(steps, 3,
                    "c1's Append of 'a;' ran twice: on the value 'p;', and on "
                    "'p;a;'\n");
}
END_TEST

// The checker calls this a fork.
START_TEST(a_put_comes_between_the_runs)
{
    const struct step steps[] = {{"p;", NULL},
                                 {"a;", "p;"},
                                 {NULL, "p;a;"},
                                 {"q;", NULL},
                                 {NULL, "q;a;"}};
    expect_sentence(steps, 5,
                    "c1's Append of 'a;' ran twice: on the value 'p;', and on "
                    "'q;' (at one replica, or at two that differ)\n");
}
END_TEST

START_TEST(only_its_answer_shows_the_second_run)
{
    const struct step steps[] = {{"p;", NULL}, {"a;", "p;a;"}};
    expect_sentence(steps, 2,
                    "c1's Append of 'a;' ran twice, if its own answer is true: "
                    "on the value 'p;', and on 'p;a;'\n");
}
END_TEST

START_TEST(a_lost_append_is_no_rerun)
{
    const struct step steps[] = {
        {"p;", NULL}, {"a;", "p;"}, {"ba;", "p;a;"}, {NULL, "p;ba;"}};
    expect_sentence(steps, 4, "");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"grading", "an Append that appears twice in a value is a rerun",
         a_value_has_the_text_twice, 0},
        {"grading", "a rerun is found despite a Put between the two runs",
         a_put_comes_between_the_runs, 0},
        {"grading", "a rerun is found from the Append's own reply",
         only_its_answer_shows_the_second_run, 0},
        {"grading", "a lost Append is not a rerun", a_lost_append_is_no_rerun,
         0},
    };
    return unit_main(argc, argv, "reruns", tests, sizeof tests / sizeof *tests);
}
