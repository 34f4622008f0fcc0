#include "grading/harness/runner/last_failures.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

// Reads a line into *title, without its newline. `in` may be NULL.
static bool read_title(FILE *in, char **title, size_t *room)
{
    if (in == NULL || getline(title, room, in) <= 0)
        return false;
    (*title)[strcspn(*title, "\n")] = '\0';
    return true;
}

static struct test *find_test(const struct run *run, const char *title)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct listing *about = &run->tests[i]->about;
        size_t size = strlen(about->suite);
        if (strncmp(title, about->suite, size) == 0 &&
            strncmp(title + size, ": ", 2) == 0 &&
            strcmp(title + size + 2, about->name) == 0)
            return run->tests[i];
    }
    return NULL;
}

void last_failures_mark(struct run *run, const char *path)
{
    FILE *in = fopen(path, "re");
    char *title = NULL;
    size_t room = 0;
    while (read_title(in, &title, &room)) {
        struct test *test = find_test(run, title);
        if (test != NULL)
            test->failed_last_time = true;
    }
    free(title);
    if (in != NULL)
        fclose(in);
}

// Copies the lines of the tests about which this run says nothing.
static void copy_others(FILE *out, const struct run *run, const char *path)
{
    FILE *in = fopen(path, "re");
    char *title = NULL;
    size_t room = 0;
    while (read_title(in, &title, &room)) {
        const struct test *test = find_test(run, title);
        if (test == NULL || (test->failed == 0 && !test_has_ended(test)))
            fprintf(out, "%s\n", title);
    }
    free(title);
    if (in != NULL)
        fclose(in);
}

void last_failures_keep(const struct run *run, const char *path)
{
    char *draft = xasprintf("%s.draft", path);
    FILE *out = fopen(draft, "we");
    if (out != NULL) {
        copy_others(out, run, path);
        for (size_t i = 0; i < run->test_count; i++)
            if (test_has_failed(run->tests[i]))
                fprintf(out, "%s: %s\n", run->tests[i]->about.suite,
                        run->tests[i]->about.name);
        if (fclose(out) == 0)
            rename(draft, path);
    }
    free(draft);
}
