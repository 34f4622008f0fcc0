// screen_test.c - tests that the sections of a failure fit a terminal.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/check/unit.h"

enum {
    ROUNDS = 300,
    SECTIONS = 5,
};

// The text is owned.
static char *printed(struct screen screen, const struct screen_section *all,
                     size_t count, bool *is_whole)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    *is_whole = screen_print(out, screen, all, count);
    fclose(out);
    return text;
}

static int rows_of(const char *text, int columns)
{
    int rows = 0;
    for (const char *at = text; *at != '\0'; at = strchr(at, '\n') + 1)
        rows += 1 + ((int)strcspn(at, "\n") - 1) / columns;
    return rows;
}

static size_t count_of(const char *text, char c)
{
    size_t count = 0;
    for (; *text != '\0'; text++)
        count += *text == c;
    return count;
}

// Words of the letter x, in lines of any indentation. Owned.
static char *draw_text(struct random *r)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    for (uint64_t lines = random_below(r, 12); lines > 0; lines--) {
        fprintf(out, "%*s", 2 * (int)random_below(r, 4), "");
        for (uint64_t words = 1 + random_below(r, 12); words > 0; words--) {
            uint64_t longest = random_below(r, 20) == 0 ? 150 : 12;
            for (uint64_t n = 1 + random_below(r, longest); n > 0; n--)
                fputc('x', out);
            fputs(words > 1 ? " " : "", out);
        }
        fputs(random_below(r, 6) == 0 ? ":\n" : "\n", out);
    }
    fclose(out);
    return text;
}

START_TEST(any_sections_fit)
{
    struct random r;
    random_init(&r, 1);
    int shortened = 0;
    for (int round = 0; round < ROUNDS; round++) {
        struct screen_section all[SECTIONS];
        size_t letters = 0;
        for (int i = 0; i < SECTIONS; i++) {
            all[i] = (struct screen_section){
                .label = random_below(&r, 2) == 0 ? "label" : NULL,
                .text = draw_text(&r),
                .weight = 1 + (int)random_below(&r, 9),
                .keeps_end = random_below(&r, 2) == 0,
                .is_attached = random_below(&r, 2) == 0,
                .is_literal = random_below(&r, 4) == 0};
            letters += count_of(all[i].text, 'x');
        }
        struct screen screen = {.columns = 40 + (int)random_below(&r, 100),
                                .rows = 5 + (int)random_below(&r, 80)};
        bool is_whole = false;
        char *text = printed(screen, all, SECTIONS, &is_whole);
        ck_assert_msg(rows_of(text, screen.columns) <= screen.rows,
                      "more than %d rows of %d:\n%.3000s", screen.rows,
                      screen.columns, text);
        ck_assert_int_eq(is_whole, count_of(text, 'x') == letters);
        shortened += !is_whole;
        free(text);
        for (int i = 0; i < SECTIONS; i++)
            free(all[i].text);
    }
    ck_assert_int_gt(shortened, 0);
    ck_assert_int_lt(shortened, ROUNDS);
}
END_TEST

START_TEST(entries_stay_whole_and_gaps_are_marked)
{
    const struct screen_section all[] = {
        {.text = (char[]){"calls:\n  a\n      its reply\n  b\n      its reply\n"
                          "  c\n      its reply\n"},
         .weight = 1},
        {.label = "story",
         .text = (char[]){"1\n2\n3\n4\n5\n6\n"},
         .weight = 1,
         .keeps_end = true},
        {.text = (char[]){"again"}, .is_attached = true},
    };
    bool is_whole = true;
    char *text = printed((struct screen){80, 11}, all, 3, &is_whole);
    ck_assert_str_eq(text,
                     "\n    calls:\n      a\n          its reply\n    ...\n"
                     "\n    story      1\n               ...\n"
                     "               5\n               6\n    again\n");
    ck_assert(!is_whole);
    free(text);
}
END_TEST

static void expect_ranked(int rows, const char *expected)
{
    static const int ranks[] = {0, 2, SCREEN_SPARE_RANK, 1};
    const struct screen_section all[] = {
        {.text = (char[]){"calls:\nsecond\nspare\nfirst\n"},
         .ranks = ranks,
         .weight = 9,
         .has_heading = true,
         .hides_gaps = true,
         .is_attached = true},
        {.text = (char[]){"a\nb\n"},
         .weight = 1,
         .hides_gaps = true,
         .is_attached = true},
    };
    bool is_whole = false;
    char *text = printed((struct screen){80, rows}, all, 2, &is_whole);
    ck_assert_str_eq(text, expected);
    free(text);
}

START_TEST(ranks_choose_the_lines)
{
    expect_ranked(1, "    a\n");
    expect_ranked(2, "    calls:\n    first\n");
    expect_ranked(5, "    calls:\n    second\n    first\n    a\n    b\n");
    expect_ranked(
        6, "    calls:\n    second\n    spare\n    first\n    a\n    b\n");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"check", "any sections fit their rows", any_sections_fit, 0},
        {"check", "entries stay whole, and gaps are marked",
         entries_stay_whole_and_gaps_are_marked, 0},
        {"check", "ranks choose the lines, and keep their order",
         ranks_choose_the_lines, 0},
    };
    return unit_main(argc, argv, "screen", tests, sizeof tests / sizeof *tests);
}
