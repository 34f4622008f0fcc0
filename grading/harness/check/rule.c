// rule.c - finds a section of a lab's assignment, for a failure report to cite.
//
// A test names a section by a number, such as "2.3". The assignment is a
// Markdown file, and marks that section in one of two ways
// (handout/outline.py):
//
//     #### 2.3 Acknowledged by the backup      a numbered heading
//
//     #### Acknowledged by the backup          a plain heading, with the number
//     <!-- section 2.3 -->                     in a comment below it
//
// Readers do not see the comment, so the second kind is cited by its title.
#include "grading/harness/check/rule.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/form.h"

// Returns the start of the line that contains `at`.
static const char *start_of_line(const char *text, const char *at)
{
    while (at > text && at[-1] != '\n')
        at--;
    return at;
}

// Returns the size of the text from `at` to the next heading.
static int size_to_heading(const char *at)
{
    const char *end = strstr(at, "\n##");
    return end != NULL ? (int)(end - at) : (int)strlen(at);
}

// Extracts a section whose number is in a comment, or returns NULL. The result
// has the path, a line with the title in quotes, and the body. The caller frees
// it.
static char *extract_commented(const char *path, const char *text,
                               const char *section)
{
    char *comment = xasprintf("\n<!-- section %s -->", section);
    const char *at = strstr(text, comment);
    size_t comment_size = strlen(comment);
    free(comment);
    if (at == NULL)
        return NULL;
    // `at` is the newline before the comment, and so the end of the heading.
    const char *heading = start_of_line(text, at);
    const char *name = heading + strspn(heading, "# ");
    const char *body = at + comment_size;
    return xasprintf("%s\n\"%.*s\"%.*s", path, (int)(at - name), name,
                     size_to_heading(body), body);
}

// Returns "PATH\nHEADING\nBODY" for the section in `text`, or NULL if there is
// no such section. The caller frees it. The search for "## 2.3 " also finds the
// end of a deeper heading's "####".
static char *extract_section(const char *path, const char *text,
                             const char *section)
{
    char *heading = xasprintf("## %s ", section);
    const char *at = strstr(text, heading);
    free(heading);
    if (at == NULL)
        return extract_commented(path, text, section);
    at += strlen("## ");
    return xasprintf("%s\n%.*s", path, size_to_heading(at), at);
}

// Extracts the section from the file at `path`. Returns NULL if the file lacks
// the section, or does not contain the text `required`.
static char *read_section(const char *path, const char *required,
                          const char *section)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return NULL;
    char *text = NULL;
    size_t size = 0;
    bool is_wanted = getdelim(&text, &size, '\0', file) > 0 &&
                     strstr(text, required) != NULL;
    char *rule = is_wanted ? extract_section(path, text, section) : NULL;
    free(text);
    fclose(file);
    return rule;
}

// For build/debug/tests/lab3-paxos/rsm_test, the files are looked for in
// lab3-*/ and its subdirectories, with the pattern "lab3-*/{,*/}NAME". The open
// form of a lab, in which students design the protocol, tries open/ and then
// the lab's own directory.
void rule_assignment_files(const char *program, bool is_open, const char *name,
                           glob_t *paths)
{
    const char *lab = strstr(program, "/tests/lab");
    if (lab == NULL)
        return;
    lab += strlen("/tests/");
    char *pattern = xasprintf("%.*s-*/%s%s", (int)strcspn(lab, "-"), lab,
                              is_open ? "{open/,}" : "{,*/}", name);
    glob(pattern, GLOB_BRACE, NULL, paths);
    free(pattern);
}

// If the lab has several assignments, the right one has a heading for the
// test's part, such as " Part 3a:".
char *rule_read(const char *program, const char *part, const char *section)
{
    glob_t paths = {};
    if (section != NULL)
        rule_assignment_files(program, form_is_open(), "assignment.md", &paths);
    if (paths.gl_pathc == 0)
        return NULL;
    char *heading = xasprintf(" Part %.*s:", (int)strcspn(part, " "), part);
    char *rule = NULL;
    for (size_t i = 0; i < paths.gl_pathc && rule == NULL; i++)
        rule = read_section(paths.gl_pathv[i],
                            paths.gl_pathc > 1 ? heading : "", section);
    globfree(&paths);
    free(heading);
    return rule;
}
