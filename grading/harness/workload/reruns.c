#define CLUSTER_NO_PLACES
#include "grading/harness/workload/reruns.h"

#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/cluster/subjects.h"

enum {
    NOTES_MAX = 64, // operations; a longer test has a history
    TEXT_BYTES = 32,
};

// --- In a test that knows each value ----------------------------------------

struct note {
    char client[TEXT_BYTES];
    char key[TEXT_BYTES];
    char appended[TEXT_BYTES]; // "": it is not an Append
    int64_t begun_ns;
};

// A test's first operations, or none if one of them is too long to keep.
static struct note notes[NOTES_MAX];
static size_t note_count;
static bool is_incomplete;

static bool keep_text(char to[TEXT_BYTES], const void *from, size_t size)
{
    if (size >= TEXT_BYTES || (size > 0 && memchr(from, 0, size) != NULL))
        return false;
    if (size > 0)
        memcpy(to, from, size);
    return true;
}

void reruns_note(struct cluster *c, const char *client,
                 const Kv__Operation *operation)
{
    is_incomplete = is_incomplete || note_count == NOTES_MAX;
    if (is_incomplete)
        return;
    struct note *n = &notes[note_count++];
    const ProtobufCBinaryData *value = &operation->value;
    n->begun_ns = client_begun_ns(c, client);
    is_incomplete =
        !keep_text(n->client, client, strlen(client)) ||
        !keep_text(n->key, operation->key.data, operation->key.len) ||
        (operation->kind == KV__KIND__APPEND &&
         !keep_text(n->appended, value->data, value->len));
}

// Is `got` the same as `expected` with `text` inserted somewhere behind the
// place where `expected` has it?
static bool has_once_more(struct slice expected, struct slice got,
                          struct slice text)
{
    size_t first = 0;
    if (got.size != expected.size + text.size ||
        !slice_find(expected, text, &first))
        return false;
    for (size_t at = first + text.size; at <= expected.size; at++)
        if (memcmp(got.data, expected.data, at) == 0 &&
            memcmp(got.data + at, text.data, text.size) == 0 &&
            memcmp(got.data + at + text.size, expected.data + at,
                   expected.size - at) == 0)
            return true;
    return false;
}

// The client's next operation after `n`, or NULL.
static const struct note *next_of(const struct note *n)
{
    for (const struct note *next = n + 1; next < notes + note_count; next++)
        if (strcmp(next->client, n->client) == 0)
            return next;
    return NULL;
}

char *reruns_find_in_value(const char *client, struct slice expected,
                           struct slice got)
{
    const struct note *read = NULL;
    for (size_t i = 0; i < note_count; i++) {
        const struct note *n = &notes[i];
        if (strcmp(n->client, client) == 0)
            read = n;
    }
    if (is_incomplete || read == NULL)
        return NULL;
    const struct note *append = NULL;
    for (size_t k = 0; k < note_count; k++) {
        const struct note *n = &notes[k];
        if (n->appended[0] == '\0' || strcmp(n->key, read->key) != 0 ||
            !has_once_more(expected, got, slice_text(n->appended)))
            continue;
        if (append != NULL) // the value does not tell them apart
            return NULL;
        append = n;
    }
    if (append == NULL)
        return NULL;
    const struct note *next = next_of(append);
    focus_add_span(focus_now(), FOCUS_RERUN, slice_text(append->client),
                   append->begun_ns,
                   next != NULL ? next->begun_ns - 1 : INT64_MAX);
    return xasprintf("%s's Append of '%s' ran twice", append->client,
                     append->appended);
}

// --- In a history -----------------------------------------------------------

// The load's texts all end in the same byte, which they have only there. Finds
// such a text from *at on, as a whole one.
static bool find_text(struct slice value, struct slice text, size_t *at)
{
    size_t offset = 0;
    while (*at < value.size &&
           slice_find(slice_of(value.data + *at, value.size - *at), text,
                      &offset)) {
        *at += offset;
        if (*at == 0 || value.data[*at - 1] == text.data[text.size - 1])
            return true;
        ++*at;
    }
    return false;
}

static bool is_written_once(const struct linear_history *h,
                            const struct linear_op *append)
{
    size_t count = 0;
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        size_t at = 0;
        count += op->key == append->key &&
                 find_text(op->argument, append->argument, &at);
    }
    return count == 1;
}

// Has a Put come between two values? Then their first texts differ.
static bool have_other_roots(struct slice a, struct slice b, int end)
{
    const unsigned char *stop = a.size > 0 ? memchr(a.data, end, a.size) : NULL;
    size_t size = stop != NULL ? (size_t)(stop - a.data) + 1 : a.size;
    return b.size > 0 &&
           (size > b.size || size == 0 || memcmp(a.data, b.data, size) != 0);
}

// Notes that the Append ran on `before`. Returns whether that is a second run.
static bool add_run(struct rerun *r, bool *has_first, struct slice before)
{
    struct slice text = r->append->argument;
    size_t at = 0;
    if (!*has_first)
        r->first = before;
    *has_first = true;
    r->second = before;
    return !slice_equal(r->first, before) &&
           (find_text(before, text, &at) ||
            have_other_roots(r->first, before, text.data[text.size - 1]));
}

static bool find_rerun(const struct linear_history *h,
                       const struct linear_op *append, struct rerun *r)
{
    *r = (struct rerun){.append = append, .is_certain = true};
    bool has_first = false;
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        if (op->key != append->key || op->outcome != LINEAR_OK)
            continue;
        for (size_t at = 0; find_text(op->result, append->argument, &at); at++)
            if (add_run(r, &has_first, slice_of(op->result.data, at)))
                return true;
    }
    r->is_certain = false;
    return has_first && append->outcome == LINEAR_OK &&
           add_run(r, &has_first, append->result);
}

bool reruns_find_in_history(const struct linear_history *h,
                            const struct linear_explanation *e,
                            struct rerun *out)
{
    for (size_t i = 0; i < e->op_count; i++) {
        const struct linear_op *op = &h->ops[e->ops[i]];
        if (op->kind == LINEAR_APPEND && op->argument.size > 0 &&
            is_written_once(h, op) && find_rerun(h, op, out))
            return true;
    }
    return false;
}

void reruns_print(FILE *out, const struct linear_history *h,
                  const struct rerun *rerun)
{
    struct slice client = h->clients.at[rerun->append->client];
    fprintf(out, "%.*s's Append of ", (int)client.size,
            (const char *)client.data);
    linear_print_value(out, rerun->append->argument);
    fprintf(out, " ran twice%s: on the value ",
            rerun->is_certain ? "" : ", if its own answer is true");
    linear_print_value(out, rerun->first);
    fputs(", and on ", out);
    linear_print_value(out, rerun->second);
    size_t at = 0;
    if (!find_text(rerun->second, rerun->append->argument, &at))
        fputs(" (at one replica, or at two that differ)", out);
    fputc('\n', out);
}
