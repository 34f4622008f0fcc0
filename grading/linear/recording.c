// recording.c - see linear-history.h. A recording is text in the format
// `lines`, and is parsed like a file.
#include "grading/linear/linear-history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "common/runtime/mutex.h"
#include "grading/linear/judged.h"

struct linear_recording {
    struct mutex lock; // guards the fields below
    FILE *out;
    char *text; // the buffer of `out`, valid after a flush; owned
    size_t size;
    size_t calls;
    const char **results; // by call: see result_field(); owned
    size_t room;
};

struct linear_recording *linear_recording_new(void)
{
    struct linear_recording *r = xcalloc(1, sizeof *r);
    mutex_init(&r->lock);
    r->out = open_memstream(&r->text, &r->size);
    if (r->out == NULL)
        abort(); // out of memory
    return r;
}

void linear_recording_free(struct linear_recording *r)
{
    if (r == NULL)
        return;
    mutex_destroy(&r->lock);
    fclose(r->out);
    free(r->text);
    free((void *)r->results);
    free(r);
}

// --- Lines -------------------------------------------------------------------

// Writes null if `value` is NULL.
static void put_field(FILE *out, const char *name, const char *value)
{
    fprintf(out, ",\"%s\":", name);
    if (value != NULL)
        json_put(out, slice_text(value));
    else
        fputs("null", out);
}

// Returns the field for an operation's result. Returns NULL for writes, whose
// reply, such as "OK", would be mistaken for the value written.
static const char *result_field(const char *operation)
{
    if (strcmp(operation, "put") == 0 || strcmp(operation, "enqueue") == 0)
        return NULL;
    return strcmp(operation, "appendret") == 0 ? "old" : "v";
}

// Begins the line of a call; returns its number.
static size_t begin_call(struct linear_recording *r, const char *client,
                         const char *operation, const char *key)
{
    if (r->calls == r->room) {
        r->room = 2 * r->room + 64;
        r->results =
            xrealloc((void *)r->results, r->room * sizeof r->results[0]);
    }
    r->results[r->calls] = result_field(operation);
    fprintf(r->out, "{\"e\":\"call\",\"id\":%zu", r->calls);
    put_field(r->out, "c", client);
    put_field(r->out, "op", operation);
    put_field(r->out, "k", key);
    return r->calls++;
}

size_t linear_recording_call(struct linear_recording *r, const char *client,
                             const char *operation, const char *key,
                             const char *value)
{
    mutex_lock(&r->lock);
    size_t call = begin_call(r, client, operation, key);
    if (value != NULL)
        put_field(r->out, "v", value);
    fputs("}\n", r->out);
    mutex_unlock(&r->lock);
    return call;
}

size_t linear_recording_cas(struct linear_recording *r, const char *client,
                            const char *key, const char *expected,
                            const char *value)
{
    mutex_lock(&r->lock);
    size_t call = begin_call(r, client, "cas", key);
    put_field(r->out, "a", expected);
    put_field(r->out, "b", value);
    fputs("}\n", r->out);
    mutex_unlock(&r->lock);
    return call;
}

void linear_recording_return(struct linear_recording *r, size_t call,
                             const char *outcome, const char *value)
{
    mutex_lock(&r->lock);
    fprintf(r->out, "{\"e\":\"ret\",\"id\":%zu", call);
    put_field(r->out, "r", outcome);
    const char *field = call < r->calls ? r->results[call] : "v";
    if (value != NULL && field != NULL)
        put_field(r->out, field, value);
    fputs("}\n", r->out);
    mutex_unlock(&r->lock);
}

void linear_recording_line(struct linear_recording *r, const char *line)
{
    mutex_lock(&r->lock);
    fprintf(r->out, "%s\n", line);
    mutex_unlock(&r->lock);
}

// --- Verdicts ----------------------------------------------------------------

// Checks the history in *j, unless `bad` holds a parse error. Frees both.
static int judge(struct judged *j, const char *name, char *bad, char **why)
{
    int status = JUDGED_BAD;
    char *text = NULL;
    size_t size = 0;
    if (bad == NULL && j->h.count == 0)
        bad = xasprintf("%s: no operations in it", name);
    FILE *out = open_memstream(&text, &size);
    if (out == NULL)
        abort(); // out of memory
    if (bad != NULL) {
        fputs(bad, out);
    } else {
        judged_decide(j);
        status = judged_tell(out, name, j);
    }
    fclose(out);
    judged_release(j);
    free(bad);
    if (why != NULL)
        *why = text;
    else
        free(text);
    return (int)status;
}

int linear_recording_check(struct linear_recording *r, char **why)
{
    static const char name[] = "the recording";
    struct judged j = {.how.format = LINEAR_LINES};
    linear_history_init(&j.h);
    mutex_lock(&r->lock);
    fflush(r->out);
    char *bad =
        linear_read_copy(name, slice_of(r->text, r->size), &j.how, &j.h);
    mutex_unlock(&r->lock);
    return judge(&j, name, bad, why);
}

int linear_check_file(const char *path, char **why)
{
    struct judged j = {.wrong = 0};
    linear_history_init(&j.h);
    char *bad = linear_read_file(path, &j.how, &j.h);
    return judge(&j, path, bad, why);
}
