#include "grading/harness/runner/check_rows.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/file.h"
#include "common/runtime/json.h"

// Leaks and lock cycles are only warnings, and are left out.
static bool is_failed_check(const struct test *entry)
{
    return entry->found_in != NULL && entry->failed > 0;
}

static bool has_failed_check(const struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (is_failed_check(run->tests[i]))
            return true;
    return false;
}

// A row begins with a brace, and then with what its test's listing says.
static bool is_first_row_of(const char *row, const struct test *test)
{
    const char *about = test->about.about;
    return strncmp(row + 1, about, strlen(about)) == 0 &&
           json_number(row, "repetition") == 1;
}

static void put_check(FILE *out, const struct test *entry)
{
    char *word = finding_word(entry->finding);
    fprintf(out,
            "{\"finding\": \"%s\", \"seed\": %" PRIu64 ", \"message\": ", word,
            entry->seed);
    json_put(out, slice_text(finding_text(entry->finding)));
    fputs("}", out);
    free(word);
}

// Copies a row, with the field `checks` if its test has findings.
static void put_row(FILE *out, const struct run *run, const char *row)
{
    const char *last_brace = strrchr(row, '}');
    if (last_brace == NULL) // a full disk has cut the row short
        return;
    fwrite(row, 1, (size_t)(last_brace - row), out);
    int count = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *entry = run->tests[i];
        if (!is_failed_check(entry) || !is_first_row_of(row, entry->found_in))
            continue;
        fputs(count++ == 0 ? ", \"checks\": [" : ", ", out);
        put_check(out, entry);
    }
    fputs(count > 0 ? "]}\n" : "}\n", out);
}

void check_rows_add(struct run *run, const char *path)
{
    if (!has_failed_check(run) || file_is_special(AT_FDCWD, path))
        return;
    fflush(run->rows);
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        fprintf(stderr, "run-tests: -o: cannot add the findings to %s: %s\n",
                path, strerror(errno));
        return;
    }
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    char *row = NULL;
    size_t room = 0;
    while (getline(&row, &room, in) > 0)
        put_row(out, run, row);
    free(row);
    fclose(in);
    fclose(out);
    // The rows only grow. Unlike rewind, fseek keeps the mark of a failed
    // write.
    fseek(run->rows, 0, SEEK_SET);
    fwrite(text, 1, size, run->rows);
    fflush(run->rows);
    free(text);
}
