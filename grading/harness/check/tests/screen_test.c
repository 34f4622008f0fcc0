// screen_test.c - tests that the entries of a failure fit a terminal.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/check/unit.h"

enum {
    ROUNDS = 300,
    ENTRIES = 5,
};

// The text is owned.
static char *printed(struct screen *screen)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    screen_print(out, screen);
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

START_TEST(any_entries_fit)
{
    struct random r;
    random_init(&r, 1);
    for (int round = 0; round < ROUNDS; round++) {
        struct screen s = {.columns = 40 + (int)random_below(&r, 100),
                           .rows = round % 30};
        size_t letters = 0;
        for (int i = 0; i < ENTRIES; i++) {
            struct screen_entry e = {.text = draw_text(&r)};
            e.label = random_below(&r, 2) == 0 ? "label" : NULL;
            e.rank = SCREEN_CAUSE + (int)random_below(&r, 9);
            e.list = (int)random_below(&r, 2);
            e.is_literal = random_below(&r, 4) == 0;
            letters += count_of(e.text, 'x');
            screen_add(&s, e);
        }
        char *text = printed(&s);
        if (s.rows > 0)
            ck_assert_int_le(rows_of(text, s.columns), s.rows);
        else
            ck_assert_uint_eq(count_of(text, 'x'), letters);
        free(text);
    }
}
END_TEST

static void add(struct screen *s, const char *text, int rank, int list)
{
    screen_add(s, (struct screen_entry){
                      .text = xstrdup(text), .rank = rank, .list = list});
}

static void expect_ranked(int rows, const char *expected)
{
    struct screen s = {.columns = 80, .rows = rows};
    add(&s, "cut\nkill", SCREEN_CAUSE, 1);
    add(&s, "ping", SCREEN_ROUTINE, 0);
    add(&s, "heal", SCREEN_NEEDED, 1);
    add(&s, "logs", SCREEN_WHOLE, 0);
    add(&s, "again", SCREEN_ALWAYS, 0);
    char *text = printed(&s);
    ck_assert_str_eq(text, expected);
    free(text);
}

START_TEST(ranks_choose_the_lines)
{
    expect_ranked(1, "  ... heal\n  again\n");
    expect_ranked(3, "  ... heal\n  again\n"); // no ping while a step is cut
    expect_ranked(4, "  cut\n  kill\n  heal\n  again\n");
    expect_ranked(9, "  cut\n  kill\n  ping\n  heal\n  again\n");
    expect_ranked(0, "  cut\n  kill\n  ping\n  heal\n  logs\n  again\n");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"check", "any failure message fits the rows of the screen",
         any_entries_fit, 0},
        {"check", "ranks choose the lines, and keep their order",
         ranks_choose_the_lines, 0},
    };
    return unit_main(argc, argv, "screen", tests, sizeof tests / sizeof *tests);
}
