// unchecked.c - keeps and prints the reasons why the memory check has not run.
#include "grading/harness/runner/unchecked.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum { NOTE_BYTES = 1024 };

// Returns the file's text, which the caller frees, or NULL if there is no file.
static char *read_note(const char *directory, const char *name)
{
    char *path = xasprintf("%s/%s", directory, name);
    FILE *file = fopen(path, "re");
    free(path);
    if (file == NULL)
        return NULL;
    char text[NOTE_BYTES];
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    fclose(file);
    return xstrdup(text);
}

void unchecked_read(struct unchecked *unchecked, const char *directory)
{
    unchecked->memory = read_note(directory, "no-memory-check");
    unchecked->leaks = read_note(directory, "no-leak-check");
}

void unchecked_note_job(struct unchecked *unchecked, enum finding finding,
                        const char *program, const char *end)
{
    if (unchecked->failed_job != NULL)
        return;
    unchecked->failed_job = xasprintf(
        "not checked: some memory errors, since %s\n"
        "  the checked %s %s\n"
        "  try again on an idle machine with free memory and disk space\n",
        finding_text(finding), basename(program), end);
}

bool unchecked_has_memory(const struct unchecked *unchecked)
{
    return unchecked->memory != NULL || unchecked->failed_job != NULL;
}

void unchecked_print_memory(const struct unchecked *unchecked)
{
    if (unchecked->memory != NULL)
        fputs(unchecked->memory, stdout);
    if (unchecked->failed_job != NULL)
        fputs(unchecked->failed_job, stdout);
}

void unchecked_print_leaks(const struct unchecked *unchecked)
{
    if (unchecked->leaks != NULL)
        fputs(unchecked->leaks, stdout);
}

void unchecked_release(struct unchecked *unchecked)
{
    free(unchecked->memory);
    free(unchecked->leaks);
    free(unchecked->failed_job);
}
