// output_merge.c - the parts of an output as one, in the order of their keys.
//
// Each part is sorted and each key is in one part only. So the next line is
// always the smallest of the parts' first lines.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "lab1-mapreduce/engine/input.h"
#include "lab1-mapreduce/engine/output.h"
#include "lab1-mapreduce/engine/seal.h"

enum {
    MERGE_WINDOW = 64 * 1024, // bytes read at a time from a part
};

struct part {
    struct input *input;
    struct slice lines; // read and not yet written
    struct slice line;  // the first of them, with its newline
    struct slice key;   // what stands before its first TAB
};

struct parts {
    struct part *all;
    size_t count;
    bool is_sealed;
};

// Takes the first line, with its newline, off *lines, which is not empty.
static struct slice take_line(struct slice *lines)
{
    const unsigned char *begin = lines->data;
    const unsigned char *newline = memchr(begin, '\n', lines->size);
    size_t size = newline == NULL ? lines->size : (size_t)(newline - begin) + 1;
    *lines = slice_of(begin + size, lines->size - size);
    return slice_of(begin, size);
}

static struct slice key_of(struct slice line)
{
    const unsigned char *tab = memchr(line.data, '\t', line.size);
    return tab == NULL ? line : slice_of(line.data, (size_t)(tab - line.data));
}

// Goes to the next line. READ_END behind the last.
static int next_line(struct part *part)
{
    if (part->lines.size == 0) {
        uint64_t ignored;
        int err = input_next(part->input, &part->lines, &ignored);
        if (err != ERR_OK)
            return err;
    }
    part->line = take_line(&part->lines);
    part->key = key_of(part->line);
    return ERR_OK;
}

static char *cannot_write(void)
{
    return xasprintf("cannot write to standard output: %s",
                     err_text(err_from_errno(errno)));
}

static char *open_parts(const char *out, struct parts *parts)
{
    uint32_t count = 0;
    char *why = seal_check(out, &count, &parts->is_sealed);
    if (why == NULL)
        parts->all = xcalloc(count, sizeof parts->all[0]);
    for (uint32_t i = 0; i < count && why == NULL; i++) {
        char *path = output_part(out, i);
        uint64_t size = 0;
        int err = input_size(path, &size);
        if (err == ERR_OK)
            parts->all[parts->count++].input =
                input_new(path, 0, size, MERGE_WINDOW);
        else
            why = output_cannot_read(out, i, err);
        free(path);
    }
    return why;
}

static struct part *first_part(const struct parts *parts)
{
    struct part *first = NULL;
    for (size_t i = 0; i < parts->count; i++) {
        struct part *part = &parts->all[i];
        if (part->line.size > 0 &&
            (first == NULL || slice_compare(part->key, first->key) < 0))
            first = part;
    }
    return first;
}

static char *advance(const char *out, struct parts *parts, struct part *part)
{
    int err = next_line(part);
    if (err == READ_END)
        part->line = (struct slice){};
    else if (err != ERR_OK)
        return output_cannot_read(out, (uint32_t)(part - parts->all), err);
    return NULL;
}

static char *write_line(struct slice line)
{
    if (fwrite(line.data, 1, line.size, stdout) == line.size)
        return NULL;
    return cannot_write();
}

static char *write_all(const char *out, struct parts *parts)
{
    char *why = NULL;
    for (size_t i = 0; i < parts->count && why == NULL; i++)
        why = advance(out, parts, &parts->all[i]);

    struct part *part = first_part(parts);
    while (why == NULL && part != NULL) { // ends: each turn takes a line
        why = write_line(part->line);
        if (why == NULL)
            why = advance(out, parts, part);
        part = first_part(parts);
    }
    if (why == NULL && fflush(stdout) != 0)
        why = cannot_write();
    return why;
}

char *output_merge(const char *out)
{
    if (output_is_unfinished(out))
        return xasprintf("the job that writes to %s has not ended", out);
    struct parts parts = {};
    char *why = open_parts(out, &parts);
    if (why == NULL)
        why = write_all(out, &parts);
    if (why == NULL && !parts.is_sealed)
        why = xasprintf("the output may be incomplete: all parts were printed, "
                        "but %s has no file %s... to verify them; copy it with "
                        "the parts (versions up to 11.0 wrote none)",
                        out, SEAL_PREFIX);
    for (size_t i = 0; i < parts.count; i++)
        input_free(parts.all[i].input);
    free(parts.all);
    return why;
}
