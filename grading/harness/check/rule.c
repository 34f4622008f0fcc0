#include "grading/harness/check/rule.h"

#include <glob.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/form.h"

static char *cut_section(const char *path, const char *text,
                         const char *section)
{
    char *heading = xasprintf("## %s ", section);
    const char *at = strstr(text, heading);
    free(heading);
    if (at == NULL)
        return NULL;
    at += strlen("## ");
    const char *end = strstr(at, "\n##");
    return xasprintf("%s\n%.*s", path,
                     end != NULL ? (int)(end - at) : (int)strlen(at), at);
}

// Returns NULL if the file lacks the section or does not contain `mark`.
static char *read_section(const char *path, const char *mark,
                          const char *section)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return NULL;
    char *text = NULL;
    size_t room = 0;
    bool fits =
        getdelim(&text, &room, '\0', file) > 0 && strstr(text, mark) != NULL;
    char *found = fits ? cut_section(path, text, section) : NULL;
    free(text);
    fclose(file);
    return found;
}

char *rule_read(const char *program, const char *part, const char *section)
{
    const char *lab = strstr(program, "/tests/lab");
    if (lab == NULL || section == NULL)
        return NULL;
    lab += strlen("/tests/");
    char *pattern = xasprintf("%.*s-*/%sassignment.md", (int)strcspn(lab, "-"),
                              lab, form_is_open() ? "{open/,}" : "{,*/}");
    char *mark = xasprintf(" Part %.*s:", (int)strcspn(part, " "), part);
    char *found = NULL;
    glob_t all = {0};
    glob(pattern, GLOB_BRACE, NULL, &all);
    for (size_t i = 0; i < all.gl_pathc && found == NULL; i++)
        found = read_section(all.gl_pathv[i], all.gl_pathc > 1 ? mark : "",
                             section);
    globfree(&all);
    free(mark);
    free(pattern);
    return found;
}
