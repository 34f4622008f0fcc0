#include "grading/harness/check/focus.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

static const char *const kinds[FOCUS_KINDS] = {
    "node",   "operation", "key",   "value",  "slot",  "method", "server",
    "waited", "end",       "shown", "passed", "label", "rerun"};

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

void focus_add_span(struct focus *f, enum focus_kind kind, struct slice text,
                    int64_t from_ns, int64_t until_ns)
{
    struct subject s = {.kind = kind, .from_ns = from_ns, .until_ns = until_ns};
    size_t count = f->count;
    if (count >= FOCUS_MAX || text.size >= sizeof s.text)
        return;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < ' ')
            return;
        s.text[i] = (char)text.data[i];
    }
    f->all[count] = s;
    f->count = count + 1;
}

void focus_add(struct focus *f, enum focus_kind kind, struct slice text)
{
    focus_add_span(f, kind, text, 0, 0);
}

const struct subject *focus_find(const struct focus *f, enum focus_kind kind,
                                 const char *text)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->all[i].kind == kind &&
            (text == NULL || strcmp(f->all[i].text, text) == 0))
            return &f->all[i];
    return NULL;
}

static FILE *open_focus(const char *folder, const char *mode)
{
    char *path = xasprintf("%s/log/.focus", folder);
    FILE *file = fopen(path, mode);
    free(path);
    return file;
}

// A stray pointer in the code under test may have corrupted *f.
void focus_save(const struct focus *f, const char *folder)
{
    FILE *file = open_focus(folder, "ae");
    if (file == NULL)
        return;
    for (size_t i = 0; i < f->count && i < FOCUS_MAX; i++) {
        const struct subject *s = &f->all[i];
        fprintf(file, "%s %" PRId64 " %" PRId64 " %.*s\n",
                kinds[(unsigned)s->kind % FOCUS_KINDS], s->from_ns, s->until_ns,
                FOCUS_TEXT_BYTES - 1, s->text);
    }
    fclose(file);
}

void focus_load(struct focus *f, const char *folder)
{
    f->count = 0;
    FILE *file = open_focus(folder, "re");
    if (file == NULL)
        return;
    char line[256];
    while (fgets(line, sizeof line, file) != NULL) {
        char *at = line + strcspn(line, " ");
        struct slice word = slice_of(line, (size_t)(at - line));
        int64_t from_ns = strtoll(at, &at, 10);
        int64_t until_ns = strtoll(at, &at, 10);
        at += *at == ' ';
        for (int i = 0; i < FOCUS_KINDS; i++)
            if (slice_equal(word, slice_text(kinds[i])))
                focus_add_span(f, (enum focus_kind)i,
                               slice_of(at, strcspn(at, "\n")), from_ns,
                               until_ns);
    }
    fclose(file);
}
