#include "grading/harness/runner/points.h"

#include <string.h>

#include "grading/harness/check/term.h"

static bool shares_section(const struct listing *a, const struct listing *b)
{
    return strcmp(a->part, b->part) == 0 && strcmp(a->section, b->section) == 0;
}

static bool comes_before(const struct listing *a, const struct listing *b)
{
    int order = strcmp(a->suite, b->suite);
    return order != 0 ? order < 0 : strcmp(a->name, b->name) < 0;
}

// The section's tests stand in a row, by suite and name, each as wide as its
// weight. Rounding their borders, not their widths, keeps the sum exact.
int points_of_test(const struct run *run, const struct test *test)
{
    const struct listing *own = &test->about;
    if (own->weight == 0 || !run->has_all)
        return own->hundredths;
    int64_t before = 0;
    int64_t others = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct listing *other = &run->tests[i]->about;
        if (other == own || !shares_section(other, own))
            continue;
        others += other->weight;
        if (comes_before(other, own))
            before += other->weight;
    }
    int64_t all = others + own->weight;
    int64_t total = 100 * (int64_t)own->section_points;
    return (int)(total * (before + own->weight) / all - total * before / all);
}

struct points points_of_part(const struct run *run, const char *part)
{
    struct points p = {0};
    const struct test *wrong = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (test->ended == 0 || strcmp(test->about.part, part) != 0)
            continue;
        int points = points_of_test(run, test);
        p.of += points;
        if (test->failed == 0)
            p.got += points;
        if (test->wrong_answer && wrong == NULL)
            wrong = test;
    }
    int most = (int)((int64_t)p.of * term_wrong_answer_cap() / 100);
    if (wrong != NULL && run->has_all && !run->stop && p.got > most) {
        p.got = most;
        p.capped_by = wrong;
    }
    return p;
}
