#include "grading/harness/check/renamed.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

static const struct rename {
    const char *suite, *old, *name; // a NULL suite ends the table
} renames[] = {
#include "grading/harness/check/renamed.def"
    {NULL, NULL, NULL},
};

static const char *name_in(const char *title)
{
    const char *colon = strstr(title, ": ");
    return colon != NULL ? colon + 2 : title;
}

static bool is_in_suite(const char *title, const char *suite)
{
    size_t size = strlen(suite);
    return strncmp(title, suite, size) == 0 &&
           (title[size] == ':' || strncmp(title + size, " sim:", 5) == 0);
}

static bool matches(const char *title, const char *text, bool whole)
{
    return whole ? strcmp(title, text) == 0 || strcmp(name_in(title), text) == 0
                 : strstr(title, text) != NULL;
}

static bool any_title_matches(const char *title, const char *text, bool whole)
{
    const char *name = name_in(title);
    bool found = matches(title, text, whole);
    for (const struct rename *r = renames; r->suite != NULL && !found; r++) {
        if (strcmp(r->name, name) != 0 || !is_in_suite(title, r->suite))
            continue;
        char *old = xasprintf("%.*s%s", (int)(name - title), title, r->old);
        found = matches(old, text, whole);
        free(old);
    }
    return found;
}

bool test_title_has(const char *title, const char *text)
{
    return any_title_matches(title, text, false);
}

bool test_title_is(const char *title, const char *text)
{
    return any_title_matches(title, text, true);
}
