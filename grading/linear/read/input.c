// input.c - see input.h. The number of a line is counted only when something
// is wrong with it, or when it is to be shown.
#include "grading/linear/read/input.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/model.h"
#include "grading/linear/read/pair.h"

enum {
    AHEAD = 2048, // bytes: a processor does not fetch the next page by itself
    CACHE_LINE = 64,
};

// Files of old Macs, and of some spreadsheets, end lines with a CR alone.
static int line_end_of(struct slice bytes)
{
    bool only_cr = memchr(bytes.data, '\n', bytes.size) == NULL &&
                   memchr(bytes.data, '\r', bytes.size) != NULL;
    return only_cr ? '\r' : '\n';
}

static size_t line_of(struct input *in, const unsigned char *at)
{
    bool further = in->counted != NULL && in->counted <= at;
    size_t line = further ? in->line : 1;
    const unsigned char *p = further ? in->counted : in->bytes.data;
    int end = p != NULL ? line_end_of(in->bytes) : '\n';
    while (p != NULL && p < at) {
        p = memchr(p, end, (size_t)(at - p));
        if (p == NULL)
            break;
        p++;
        line++;
        in->counted = p;
        in->line = line;
    }
    return line;
}

static bool wrong(struct input *in, const unsigned char *at, const char *format,
                  va_list args)
{
    if (in->error != NULL)
        return false;
    char *what = NULL;
    if (vasprintf(&what, format, args) < 0)
        abort();
    in->error = xasprintf("%s:%zu: %s", in->name, line_of(in, at), what);
    free(what);
    return false;
}

bool input_wrong(struct input *in, const unsigned char *at, const char *format,
                 ...)
{
    va_list args;
    va_start(args, format);
    wrong(in, at, format, args);
    va_end(args);
    return false;
}

bool input_unclear(struct input *in, const unsigned char *at,
                   const char *format, ...)
{
    if (in->by_lines && in->how->lenient)
        return false;
    va_list args;
    va_start(args, format);
    wrong(in, at, format, args);
    va_end(args);
    return false;
}

static struct slice without_blanks_behind(struct slice line)
{
    while (line.size > 0 && (line.data[line.size - 1] == ' ' ||
                             line.data[line.size - 1] == '\t' ||
                             line.data[line.size - 1] == '\r'))
        line.size--;
    return line;
}

bool input_each_line(struct input *in,
                     bool (*take)(void *reader, struct slice line),
                     void *reader)
{
    const unsigned char *at = in->bytes.data;
    const unsigned char *end = at + in->bytes.size;
    int line_end = at < end ? line_end_of(in->bytes) : '\n';
    in->by_lines = true;
    while (at < end) {
        if (end - at > AHEAD + CACHE_LINE) {
            __builtin_prefetch(at + AHEAD);
            __builtin_prefetch(at + AHEAD + CACHE_LINE);
        }
        const unsigned char *stop = memchr(at, line_end, (size_t)(end - at));
        if (stop == NULL && (in->how->whole_lines || in->how->growing))
            return true;
        if (stop == NULL)
            stop = end;
        struct slice line =
            without_blanks_behind((struct slice){at, (size_t)(stop - at)});
        if (line.size > 0 && !take(reader, line)) {
            if (in->error != NULL)
                return false;
            in->how->skipped++;
        }
        at = stop < end ? stop + 1 : end;
    }
    return true;
}

bool input_has_no_nul(struct input *in)
{
    const unsigned char *nul = memchr(in->bytes.data, '\0', in->bytes.size);
    return nul == NULL || input_wrong(in, nul, "a NUL byte");
}

void input_begins(struct input *in, struct slice init)
{
    if (in->how->init != NULL)
        return;
    in->h->begins_absent = false;
    in->h->init = init;
}

void input_begins_absent(struct input *in)
{
    if (in->how->init == NULL)
        in->h->begins_absent = true;
}

void input_note_place(struct input *in, int64_t position,
                      const unsigned char *at, int64_t index)
{
    struct linear_places *p = in->how->places;
    if (p == NULL || p->next == p->count ||
        p->lines[p->next].position != position)
        return;
    p->lines[p->next].number = (int64_t)line_of(in, at);
    p->indices[p->next++].number = index;
}

void input_note_event(struct input *in, struct linear_event event)
{
    struct linear_events *events = in->how->events;
    if (events == NULL)
        return;
    if (events->count == events->room) {
        events->room = 2 * events->room + 64;
        events->at = xrealloc(events->at, events->room * sizeof event);
    }
    events->at[events->count++] = event;
}

bool input_may_go_on(const struct input *in, const unsigned char *at)
{
    size_t left = in->bytes.size - (size_t)(at - in->bytes.data);
    return in->how->growing && memchr(at, '\n', left) == NULL;
}

bool input_sort(struct input *in, struct pairing *p)
{
    const char *why = pairing_sort(p);
    return why == NULL || input_wrong(in, p->unordered, "%s", why);
}

uint8_t input_model_kind(const struct input *in, struct slice name)
{
    const char *at = in->how->model->reads;
    while (at != NULL && *at != '\0') {
        size_t size = strcspn(at, " ");
        if (slice_equal(name, slice_of(at, size)))
            return LINEAR_MODEL_READ;
        at += size + (at[size] == ' ');
    }
    return LINEAR_MODEL_WRITE;
}

const char *input_show(char shown[INPUT_SHOWN_MAX], struct slice text)
{
    static const char more[] = "...";
    size_t most = INPUT_SHOWN_MAX - sizeof more;
    size_t size = text.size < most ? text.size : most;
    for (size_t i = 0; i < size; i++) {
        unsigned char c = text.data[i];
        shown[i] = (char)(c < 0x20 || c >= 0x7f ? '?' : c);
    }
    strcpy(shown + size, text.size > most ? more : "");
    return shown;
}
