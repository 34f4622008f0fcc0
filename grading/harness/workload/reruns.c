// reruns.c - recognizes a wrong answer that comes from an Append that ran twice
// (a *rerun*), so that the failure message can say:
//
//     c1's Append of 'a' ran twice
//
// The two halves of this file are independent. The first serves operations.c,
// whose scripted tests know which value to expect. The second serves
// violation.c, which has only a history of the operations.
#include "grading/harness/workload/reruns.h"

#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/cluster/stamps.h"

enum {
    NOTES_MAX = 64, // a test with more operations records a history
    TEXT_BYTES = 32,
};

// --- For a test that knows which value to expect ----------------------------
//
// reruns_note keeps a note of each operation. If the test then expects "ab" and
// gets "aab", reruns_find_in_value looks in the notes for an Append of "a".

// One operation of the test.
struct note {
    char client[TEXT_BYTES];
    char key[TEXT_BYTES];
    char appended[TEXT_BYTES]; // "" if it is not an Append
    int64_t begun_ns;
};

// The test's operations, in order; a process runs only one test. If one could
// not be kept, the notes are incomplete, and no rerun is reported.
static struct note notes[NOTES_MAX];
static size_t note_count;
static bool is_incomplete;

// Copies bytes into a zeroed buffer. Returns false if they do not make a C
// string that fits.
static bool keep_text(char to[TEXT_BYTES], const void *from, size_t size)
{
    if (size >= TEXT_BYTES)
        return false;
    if (size > 0)
        memcpy(to, from, size);
    return strlen(to) == size;
}

void reruns_note(struct cluster *c, const char *client,
                 const Kv__Operation *operation)
{
    is_incomplete = is_incomplete || note_count == NOTES_MAX;
    if (is_incomplete)
        return;
    struct note *note = &notes[note_count++];
    const ProtobufCBinaryData *value = &operation->value;
    note->begun_ns = client_begun_ns(c, client);
    is_incomplete =
        !keep_text(note->client, client, strlen(client)) ||
        !keep_text(note->key, operation->key.data, operation->key.len) ||
        (operation->kind == KV__KIND__APPEND &&
         !keep_text(note->appended, value->data, value->len));
}

// Returns whether `got` is `expected` with a second copy of `text`, inserted
// somewhere after the first one. For "ab" and the text "a", both "aab" and
// "aba" qualify.
static bool has_extra_copy(struct slice expected, struct slice got,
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

// Returns the next operation of the same client, or NULL.
static const struct note *next_of_same_client(const struct note *note)
{
    for (const struct note *next = note + 1; next < notes + note_count; next++)
        if (strcmp(next->client, note->client) == 0)
            return next;
    return NULL;
}

char *reruns_find_in_value(const char *client, struct slice expected,
                           struct slice got)
{
    const struct note *read = NULL; // the client's latest operation
    for (size_t i = 0; i < note_count; i++)
        if (strcmp(notes[i].client, client) == 0)
            read = &notes[i];
    if (is_incomplete || read == NULL)
        return NULL;
    const struct note *append = NULL;
    for (size_t k = 0; k < note_count; k++) {
        const struct note *note = &notes[k];
        if (note->appended[0] == '\0' || strcmp(note->key, read->key) != 0 ||
            !has_extra_copy(expected, got, slice_text(note->appended)))
            continue;
        if (append != NULL) // either of two Appends could be the cause
            return NULL;
        append = note;
    }
    if (append == NULL)
        return NULL;
    // Have the failure report show the Append's attempts. They all began before
    // its client's next operation.
    const struct note *next = next_of_same_client(append);
    focus_add_span(focus_now(), FOCUS_RERUN, slice_text(append->client),
                   append->begun_ns,
                   next != NULL ? next->begun_ns - 1 : INT64_MAX);
    return xasprintf("%s's Append of '%s' ran twice", append->client,
                     append->appended);
}

// --- For a history ----------------------------------------------------------
//
// If only one Append writes a text, then whatever precedes that text in a value
// is the value that the Append ran on. A Get that returns "p;a;a;" shows that
// "a;" ran on "p;", and again on "p;a;".
//
// An operation's `argument` is the text that it writes, and its `result` is the
// value that it found. An Append returns the value before it.

// Finds `text` in `value`, from offset *at on, and sets *at to its offset. The
// last byte of `text` counts as a terminator, since all texts that load.c
// writes end in the same byte, as in "c1.7;". A match counts only at the start
// or after a terminator, so that "a;" is not found in "ba;".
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

// Returns whether no other operation writes the Append's text to its key.
// Otherwise two copies of it would prove nothing.
static bool is_written_once(const struct linear_history *history,
                            const struct linear_op *append)
{
    size_t count = 0;
    for (size_t i = 0; i < history->count; i++) {
        const struct linear_op *op = &history->ops[i];
        size_t at = 0;
        count += op->key == append->key &&
                 find_text(op->argument, append->argument, &at);
    }
    return count == 1;
}

// Returns whether `b` is not empty and begins with another text than `a`, as
// "q;a;" and "p;a;" do. Appends keep a value's first text, so a Put has come
// between the two.
static bool begin_differently(struct slice a, struct slice b, int terminator)
{
    const unsigned char *stop =
        a.size > 0 ? memchr(a.data, terminator, a.size) : NULL;
    // `size` is the length of the first text of `a`, with its terminator.
    size_t size = stop != NULL ? (size_t)(stop - a.data) + 1 : a.size;
    return b.size > 0 &&
           (size > b.size || size == 0 || memcmp(a.data, b.data, size) != 0);
}

// Records that the Append has run on the value `before`, and returns whether
// that proves a second run. The first call sets rerun->first and *has_first,
// and each call sets rerun->second. If "a;" first ran on "p;":
//
//     "p;a;"  is proof, since it already contains the Append's text
//     "q;"    is proof, since it stems from a different Put
//     "p;b;"  is not, since one replica may just have missed "b;"
static bool add_run(struct rerun *rerun, bool *has_first, struct slice before)
{
    struct slice text = rerun->append->argument;
    size_t at = 0;
    if (!*has_first)
        rerun->first = before;
    *has_first = true;
    rerun->second = before;
    return !slice_equal(rerun->first, before) &&
           (find_text(before, text, &at) ||
            begin_differently(rerun->first, before, text.data[text.size - 1]));
}

// Looks for two runs of the Append, and describes them in *rerun. It first
// looks in the values that operations on the key have returned.
static bool find_rerun(const struct linear_history *history,
                       const struct linear_op *append, struct rerun *rerun)
{
    *rerun = (struct rerun){.append = append, .is_certain = true};
    bool has_first = false;
    for (size_t i = 0; i < history->count; i++) {
        const struct linear_op *op = &history->ops[i];
        if (op->key != append->key || op->outcome != LINEAR_OK)
            continue;
        for (size_t at = 0; find_text(op->result, append->argument, &at); at++)
            if (add_run(rerun, &has_first, slice_of(op->result.data, at)))
                return true;
    }
    // The Append's own answer also names a value that it ran on. That is weaker
    // evidence, since the answer itself may be what is wrong.
    rerun->is_certain = false;
    return has_first && append->outcome == LINEAR_OK &&
           add_run(rerun, &has_first, append->result);
}

bool reruns_find_in_history(const struct linear_history *history,
                            const struct linear_explanation *explanation,
                            struct rerun *out)
{
    for (size_t i = 0; i < explanation->op_count; i++) {
        const struct linear_op *op = &history->ops[explanation->ops[i]];
        if (op->kind == LINEAR_APPEND && op->argument.size > 0 &&
            is_written_once(history, op) && find_rerun(history, op, out))
            return true;
    }
    return false;
}

void reruns_print(FILE *out, const struct linear_history *history,
                  const struct rerun *rerun)
{
    struct slice client = history->clients.at[rerun->append->client];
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
