// focus.c - remembers what a test's current check is about.
//
// A failed run has thousands of messages, and its report can show only a few.
// The focus says which ones matter. It is a short list of items (struct
// subject), each of which names a node, a key, an operation or the like.
//
// The harness fills the focus in the test's process, in memory that the parent
// shares. After a failure the parent saves it in the file log/.focus, where the
// program `trace` finds it. That file has one line for each item:
//
//     KIND FROM_NS UNTIL_NS TEXT
//
// The two times are the item's span, or 0 if it has none, as in "key 0 0 k1".
#include "grading/harness/check/focus.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

// The words for KIND in the file, in the order of enum focus_kind.
static const char *const kind_names[FOCUS_KINDS] = {
    "node",   "operation", "key",    "value",  "slot",   "method",
    "server", "waited",    "end",    "shown",  "passed", "label",
    "rerun",  "shard",     "caller", "missing"};

// Outside of a test, items go to a focus that is never saved.
static struct focus outside_of_tests;
static struct focus *current = &outside_of_tests;

void focus_use(struct focus *shared)
{
    current = shared != NULL ? shared : &outside_of_tests;
}

struct focus *focus_now(void)
{
    return current;
}

struct focus *focus_reset(void)
{
    current->count = 0;
    return current;
}

struct focus *focus_keep_methods(void)
{
    size_t kept = 0;
    for (size_t i = 0; i < current->count && i < FOCUS_MAX; i++)
        if (current->all[i].kind == FOCUS_METHOD)
            current->all[kept++] = current->all[i];
    current->count = kept;
    return current;
}

void focus_add_span(struct focus *focus, enum focus_kind kind,
                    struct slice text, int64_t from_ns, int64_t until_ns)
{
    struct subject item = {
        .kind = kind, .from_ns = from_ns, .until_ns = until_ns};
    size_t count = focus->count;
    if (count >= FOCUS_MAX || text.size >= sizeof item.text)
        return;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < ' ') // a control character could break the file
            return;
        item.text[i] = (char)text.data[i];
    }
    focus->all[count] = item;
    focus->count = count + 1;
}

void focus_add(struct focus *focus, enum focus_kind kind, struct slice text)
{
    focus_add_span(focus, kind, text, 0, 0);
}

void focus_add_number(struct focus *focus, enum focus_kind kind, int64_t number)
{
    char text[FOCUS_TEXT_BYTES];
    snprintf(text, sizeof text, "%" PRId64, number);
    focus_add(focus, kind, slice_text(text));
}

const struct subject *focus_find(const struct focus *focus,
                                 enum focus_kind kind, const char *text)
{
    for (size_t i = 0; i < focus->count; i++)
        if (focus->all[i].kind == kind &&
            (text == NULL || strcmp(focus->all[i].text, text) == 0))
            return &focus->all[i];
    return NULL;
}

static FILE *open_file(const char *directory, const char *mode)
{
    char *path = xasprintf("%s/log/.focus", directory);
    FILE *file = fopen(path, mode);
    free(path);
    return file;
}

// A stray pointer in the code under test may have corrupted the focus, so its
// count, its kinds and the lengths of its texts are all bounded here.
void focus_save(const struct focus *focus, const char *directory)
{
    FILE *file = open_file(directory, "ae");
    if (file == NULL)
        return;
    for (size_t i = 0; i < focus->count && i < FOCUS_MAX; i++) {
        const struct subject *item = &focus->all[i];
        fprintf(file, "%s %" PRId64 " %" PRId64 " %.*s\n",
                kind_names[(unsigned)item->kind % FOCUS_KINDS], item->from_ns,
                item->until_ns, FOCUS_TEXT_BYTES - 1, item->text);
    }
    fclose(file);
}

// Adds the item that a line of the file describes, unless its kind is unknown.
static void add_line(struct focus *focus, char *line)
{
    struct slice kind_name = slice_of(line, strcspn(line, " "));
    char *rest = line + kind_name.size;
    int64_t from_ns = strtoll(rest, &rest, 10);
    int64_t until_ns = strtoll(rest, &rest, 10);
    if (*rest == ' ')
        rest++;
    struct slice text = slice_of(rest, strcspn(rest, "\n"));
    for (int i = 0; i < FOCUS_KINDS; i++)
        if (slice_equal(kind_name, slice_text(kind_names[i])))
            focus_add_span(focus, (enum focus_kind)i, text, from_ns, until_ns);
}

void focus_load(struct focus *focus, const char *directory)
{
    focus->count = 0;
    FILE *file = open_file(directory, "re");
    if (file == NULL)
        return;
    char line[4 * FOCUS_TEXT_BYTES];
    while (fgets(line, sizeof line, file) != NULL)
        add_line(focus, line);
    fclose(file);
}
