#include "grading/harness/check/term.h"

#include <string.h>

enum { DROPPED = -1 };

static const struct change {
    const char *suite; // NULL ends the table; "": `name` is a whole part
    const char *name;
    double points;
} changes[] = {
#include "grading/harness/check/term.def"
    {NULL, NULL, 0},
};

static bool applies(const struct change *c, const char *suite,
                    const struct graded_test *test)
{
    if (c->suite[0] == '\0')
        return strcmp(c->name, test->part) == 0;
    return strcmp(c->suite, suite) == 0 && strcmp(c->name, test->name) == 0;
}

// NULL if the term does not change the test.
static const struct change *change_of(const char *suite,
                                      const struct graded_test *test)
{
    for (const struct change *c = changes; c->suite != NULL; c++)
        if (applies(c, suite, test))
            return c;
    return NULL;
}

double term_points(const char *suite, const struct graded_test *test)
{
    const struct change *c = change_of(suite, test);
    if (c == NULL)
        return test->points;
    return c->points == DROPPED ? 0 : c->points;
}

bool term_states_points(const char *suite, const struct graded_test *test)
{
    return change_of(suite, test) != NULL;
}

int term_wrong_answer_cap(void)
{
#ifdef TERM_WRONG_ANSWER_CAP
    return TERM_WRONG_ANSWER_CAP;
#else
    return WRONG_ANSWER_CAP_PERCENT;
#endif
}

bool term_drops(const char *suite, const struct graded_test *test)
{
    const struct change *c = change_of(suite, test);
    return c != NULL && c->points == DROPPED;
}

bool term_drops_any(void)
{
    for (const struct change *c = changes; c->suite != NULL; c++)
        if (c->points == DROPPED)
            return true;
    return false;
}

const char *term_note(void)
{
#ifdef TERM_NOTE
    return TERM_NOTE;
#else
    return NULL;
#endif
}
