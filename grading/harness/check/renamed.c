#include "grading/harness/check/renamed.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

struct rename {
    const char *suite, *old, *name; // a NULL suite ends a table
};

static const struct rename renames[] = {
#include "grading/harness/check/renamed.def"
    {NULL, NULL, NULL},
};

// Old names that a part of them does not match.
static const struct rename whole_renames[] = {
#define ONLY_WHOLE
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

// The title with another name in it.
static bool matches_as(const char *title, const char *name, const char *text,
                       bool whole)
{
    int suite_size = (int)(name_in(title) - title);
    char *other = xasprintf("%.*s%s", suite_size, title, name);
    bool found = matches(other, text, whole);
    free(other);
    return found;
}

// The row in which the title has the old name, or NULL.
static const struct rename *find_old(const struct rename *table,
                                     const char *title)
{
    for (const struct rename *r = table; r->suite != NULL; r++)
        if (is_in_suite(title, r->suite) && strcmp(r->old, name_in(title)) == 0)
            return r;
    return NULL;
}

// A saved failure has the title of the release that saved it.
static const char *current_name(const char *title)
{
    const struct rename *r = find_old(renames, title);
    if (r == NULL)
        r = find_old(whole_renames, title);
    return r != NULL ? r->name : name_in(title);
}

static bool old_title_matches(const struct rename *table, const char *title,
                              const char *text, bool whole)
{
    const char *name = current_name(title);
    for (const struct rename *r = table; r->suite != NULL; r++)
        if (strcmp(r->name, name) == 0 && is_in_suite(title, r->suite) &&
            matches_as(title, r->old, text, whole))
            return true;
    return false;
}

static bool any_title_matches(const char *title, const char *text, bool whole)
{
    return matches(title, text, whole) ||
           matches_as(title, current_name(title), text, whole) ||
           old_title_matches(renames, title, text, whole) ||
           old_title_matches(whole_renames, title, text, true);
}

bool test_title_has(const char *title, const char *text)
{
    return any_title_matches(title, text, false);
}

bool test_title_is(const char *title, const char *text)
{
    return any_title_matches(title, text, true);
}

bool test_is_named(const char *suite, const char *name, const char *text)
{
    char *title = xasprintf("%s: %s", suite, name);
    bool same = test_title_is(title, text);
    free(title);
    return same;
}

static void write_as(FILE *file, const char *title, const char *name)
{
    fprintf(file, "%.*s%s\n", (int)(name_in(title) - title), title, name);
}

static void write_old_titles(FILE *file, const struct rename *table,
                             const char *title)
{
    const char *name = current_name(title);
    for (const struct rename *r = table; r->suite != NULL; r++)
        if (strcmp(r->name, name) == 0 && is_in_suite(title, r->suite))
            write_as(file, title, r->old);
}

void test_titles_write(FILE *file, const char *title)
{
    write_as(file, title, current_name(title));
    write_old_titles(file, renames, title);
    write_old_titles(file, whole_renames, title);
}
