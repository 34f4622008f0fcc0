#include "grading/harness/check/row.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"

const char *verdict_text(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_PASS:
        return "pass";
    case VERDICT_FAIL:
        return "fail";
    case VERDICT_UNSOLVED:
        return "unsolved";
    case VERDICT_TIMEOUT:
        return "timeout";
    case VERDICT_ERROR:
        return "error";
    }
    return "?";
}

const char *kind_text(enum graded_kind kind)
{
    switch (kind) {
    case GRADED_SAFETY:
        return "safety";
    case GRADED_PROGRESS:
        return "progress";
    case GRADED_LIMIT:
        return "limit";
    }
    return "?";
}

// Messages may hold any bytes; what is not ASCII becomes '?', so that a line
// remains one for all who read it.
static void put_text(FILE *out, const char *field, const char *text)
{
    char *plain = xstrdup(text != NULL ? text : "");
    for (char *at = plain; *at != '\0'; at++)
        if ((unsigned char)*at >= 0x7f)
            *at = '?';
    fprintf(out, "\"%s\": ", field);
    json_put(out, slice_text(plain));
    free(plain);
}

static void put_fields(FILE *out, const char *const *names_and_texts)
{
    for (const char *const *p = names_and_texts; p[0] != NULL; p += 2) {
        put_text(out, p[0], p[1]);
        fputs(", ", out);
    }
}

char *row_about(const char *suite, const char *program,
                const struct graded_test *test)
{
    bool process = test->evidence == GRADED_PROCESS;
    const char *const names[] = {
        "suite",    suite,
        "program",  program,
        "part",     test->part,
        "name",     test->name,
        "claim",    test->claim,
        "section",  test->section,
        "kind",     kind_text(test->kind),
        "evidence", process ? "process" : "same-process",
        NULL};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    put_fields(out, names);
    fprintf(out, "\"points\": %d, \"hidden\": %s, \"repetitions\": %d",
            term_points(suite, test), test->hidden ? "true" : "false",
            test->repetitions > 0 ? test->repetitions : 1);
    fclose(out);
    return text;
}

char *row_make(const char *about, const struct row_end *end)
{
    const char *const texts[] = {"message", end->message, "where", end->where,
                                 NULL};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, "{%s, \"repetition\": %d, ", about, end->repetition);
    fprintf(out, "\"verdict\": \"%s\", \"seconds\": %.3f, ",
            verdict_text(end->verdict), end->seconds);
    fprintf(out, "\"seed\": %" PRIu64 ", ", end->seed);
    fprintf(out, "\"scale\": %g, \"machine_factor\": %g, ", end->scale,
            end->machine_factor);
    put_fields(out, texts);
    put_text(out, "folder", end->folder);
    fputs("}\n", out);
    fclose(out);
    return text;
}

// --- Lists of tests ---

void listing_write(FILE *out, size_t index, const char *suite,
                   const char *program, const struct graded_test *test)
{
    char *about = row_about(suite, program, test);
    fprintf(out, "{\"index\": %zu, ", index);
    put_text(out, "marks", test->marks);
    fprintf(out, ", \"generated\": %d", test->generated);
    fprintf(out, ", %s}\n", about);
    free(about);
}

bool listing_read(FILE *in, struct listing *l)
{
    char *line = NULL;
    size_t room = 0;
    bool read = getline(&line, &room, in) > 0;
    char *about = read ? strstr(line, "\"suite\": ") : NULL;
    char *end = about != NULL ? strrchr(about, '}') : NULL;
    if (end != NULL) {
        char *kind = json_text(line, "kind");
        char *program = json_text(line, "program");
        *l = (struct listing){
            .index = json_number(line, "index"),
            .alone = strcmp(kind, kind_text(GRADED_LIMIT)) == 0 &&
                     !setting_is_simulated(program),
            .generated = json_number(line, "generated") != 0,
            .repetitions = (int)json_number(line, "repetitions"),
            .points = (int)json_number(line, "points"),
            .suite = json_text(line, "suite"),
            .part = json_text(line, "part"),
            .name = json_text(line, "name"),
            .marks = json_text(line, "marks"),
        };
        *end = '\0';
        l->about = xstrdup(about);
        free(kind);
        free(program);
    }
    free(line);
    return end != NULL;
}

void listing_release(struct listing *l)
{
    free(l->suite);
    free(l->part);
    free(l->name);
    free(l->marks);
    free(l->about);
}

bool row_has_folder(const char *row)
{
    static const char key[] = "\"folder\": \"";
    const char *at = strstr(row, key); // quotes in texts are escaped
    return at != NULL && at[strlen(key)] != '"';
}
