// chain.c - see chain.h.
#include "grading/linear/explain/chain.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

// Returns the byte that terminates every written text, or -1.
static int find_terminator(const struct linear_history *h)
{
    int end = -1;
    for (size_t i = 0; i < h->count; i++) {
        struct slice text = h->ops[i].argument;
        if (text.size == 0)
            continue;
        int last = text.data[text.size - 1];
        if ((end >= 0 && last != end) ||
            memchr(text.data, last, text.size) != text.data + text.size - 1)
            return -1;
        end = last;
    }
    return end;
}

void chain_init(struct chain *c, const struct linear_history *h,
                struct slice value)
{
    struct texts texts;
    int terminator = value.size > 0 ? find_terminator(h) : -1;
    *c = (struct chain){.h = h, .value = value};
    texts_init(&texts);
    c->parts = xcalloc(value.size + 1, sizeof c->parts[0]);
    for (size_t at = 0; at < value.size && terminator >= 0;) {
        const unsigned char *begin = value.data + at;
        const unsigned char *stop = memchr(begin, terminator, value.size - at);
        size_t size =
            stop != NULL ? (size_t)(stop - begin) + 1 : value.size - at;
        struct chain_part *part = &c->parts[c->count++];
        *part = (struct chain_part){.text = slice_of(begin, size), .begin = at};
        bool is_new = false;
        texts_add(&texts, part->text, &is_new);
        part->again = !is_new;
        part->sources =
            !h->begins_absent && slice_find(h->init, part->text, NULL);
        at += size;
    }
    for (size_t i = 0; i < h->count && c->count > 0; i++) {
        const struct linear_op *op = &h->ops[i];
        if (!linear_op_writes(op) ||
            texts_find(&texts, op->argument) == TEXTS_NONE)
            continue;
        for (size_t k = 0; k < c->count; k++)
            if (slice_equal(c->parts[k].text, op->argument)) {
                c->parts[k].by = op;
                c->parts[k].sources++;
            }
    }
    for (size_t k = 0; k < c->count; k++)
        if (c->parts[k].sources == 1 && c->parts[k].by != NULL &&
            c->parts[k].by->kind == LINEAR_APPEND)
            c->parts[k].append = c->parts[k].by;
    texts_release(&texts);
}

void chain_release(struct chain *c)
{
    free(c->parts);
}

const struct chain_part *chain_unwritten(const struct chain *c)
{
    for (size_t i = 0; i < c->count; i++)
        if (c->parts[i].sources == 0)
            return &c->parts[i];
    return NULL;
}

const struct linear_op *chain_twice(const struct chain *c)
{
    for (size_t i = 0; i < c->count; i++)
        if (c->parts[i].again && c->parts[i].append != NULL)
            return c->parts[i].append;
    return NULL;
}

bool chain_disordered(const struct chain *c, const struct linear_op **first,
                      const struct linear_op **second)
{
    const struct linear_op *latest = NULL; // the last one called so far
    for (size_t i = 0; i < c->count; i++) {
        const struct linear_op *append = c->parts[i].append;
        if (append != NULL && latest != NULL && precedes(append, latest)) {
            *first = append;
            *second = latest;
            return true;
        }
        if (append != NULL && (latest == NULL || append->call > latest->call))
            latest = append;
    }
    return false;
}

static bool is_in(const struct chain *c, struct slice text)
{
    for (size_t i = 0; i < c->count; i++)
        if (slice_equal(c->parts[i].text, text))
            return true;
    return false;
}

const struct linear_op *chain_missing(const struct chain *c,
                                      const struct linear_op *x)
{
    int64_t put = -1; // the last return of a write other than Append
    const struct linear_op *first = NULL; // the value's first writer to return
    for (size_t i = 0; i < c->h->count; i++) {
        const struct linear_op *op = &c->h->ops[i];
        int64_t ret = op->outcome == LINEAR_OK ? op->ret : INT64_MAX;
        if (linear_op_writes(op) && op->kind != LINEAR_APPEND && ret > put)
            put = ret;
    }
    for (size_t i = 0; i < c->count; i++)
        if (c->parts[i].sources == 1 && c->parts[i].by != NULL &&
            c->parts[i].by->outcome == LINEAR_OK &&
            (first == NULL || c->parts[i].by->ret < first->ret))
            first = c->parts[i].by;
    for (size_t i = 0; i < c->h->count && c->count > 0; i++) {
        const struct linear_op *op = &c->h->ops[i];
        if (op->kind == LINEAR_APPEND && op->outcome == LINEAR_OK &&
            op->argument.size > 0 && precedes(op, x) &&
            (op->call > put || (first != NULL && precedes(first, op))) &&
            !is_in(c, op->argument))
            return op;
    }
    return NULL;
}

bool chain_headless(const struct chain *c, const struct linear_op **append,
                    const struct linear_op **before)
{
    *append = c->count > 0 ? c->parts[0].append : NULL;
    *before = NULL;
    for (size_t i = 0; i < c->h->count && *append != NULL; i++) {
        const struct linear_op *op = &c->h->ops[i];
        if (linear_op_writes(op) && op->argument.size == 0)
            return false;
        if (linear_op_writes(op) && precedes(op, *append) &&
            (*before == NULL || op->call > (*before)->call))
            *before = op;
    }
    return *before != NULL;
}

size_t chain_common(const struct chain *c, struct slice other)
{
    size_t common = 0;
    size_t i = 0;
    for (; i < c->count && c->parts[0].sources == 1; i++) {
        size_t end = common + c->parts[i].text.size;
        if (end > other.size || memcmp(c->value.data + common,
                                       other.data + common, end - common) != 0)
            break;
        common = end;
    }
    return i == c->count || common == other.size ? 0 : common;
}

const struct linear_op *chain_fork(const struct chain *c,
                                   const struct linear_op *x)
{
    for (size_t i = 0; i < c->count; i++) {
        const struct linear_op *append = c->parts[i].append;
        struct slice head = slice_of(c->value.data, c->parts[i].begin);
        struct found its;
        if (append != NULL && append != x && found_by(append, &its) &&
            !(its.absent ? head.size == 0 : slice_equal(its.value, head)))
            return append;
    }
    return NULL;
}
