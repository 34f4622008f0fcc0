#include "grading/harness/check/term.h"

#include <string.h>

enum { DROPPED = -1 };

static const struct change {
    const char *suite; // NULL ends the table; "": `name` is a whole part
    const char *name;
    int points;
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

static int changed_points(const char *suite, const struct graded_test *test)
{
    for (const struct change *c = changes; c->suite != NULL; c++)
        if (applies(c, suite, test))
            return c->points;
    return test->points;
}

int term_points(const char *suite, const struct graded_test *test)
{
    return term_drops(suite, test) ? 0 : changed_points(suite, test);
}

bool term_drops(const char *suite, const struct graded_test *test)
{
    return changed_points(suite, test) == DROPPED;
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
