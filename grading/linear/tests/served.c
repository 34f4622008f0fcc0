// served.c - see served.h.
#include "grading/linear/tests/served.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/read/convert.h"
#include "grading/linear/txns/acts.h"

enum {
    KEYS_MAX = 3,
    CLIENTS_MAX = 8,
    FIRST = 100000, // so that every value has DIGITS digits
    DIGITS = 6,
};

struct state {
    struct slice text; // a value, a holder, or items; empty: nothing
    int32_t number;    // a version, or a count
};

struct server {
    struct random *r;
    const struct serving *s;
    struct linear_history *h;
    struct state now[KEYS_MAX];
    struct state before[KEYS_MAX];
    size_t written;
    int64_t time;
};

static bool chance(const struct server *v, unsigned percent)
{
    return random_below(v->r, 100) < percent;
}

static struct slice number(const struct server *v, size_t n)
{
    char text[24];
    return linear_history_keep(v->h, text,
                               (size_t)snprintf(text, sizeof text, "%zu", n));
}

static struct slice draw_value(struct server *v)
{
    return number(v,
                  FIRST + (v->s->values > 0 ? random_below(v->r, v->s->values)
                                            : v->written++));
}

// --- Calls -------------------------------------------------------------------

static void draw_acts(struct server *v, struct linear_op *op)
{
    assert(v->s->keys > 0);
    uint32_t key = op->key;
    op->key = 0;
    acts_begin(v->h, op);
    for (uint64_t n = 1 + random_below(v->r, v->h->elle ? 4 : v->s->keys);
         n > 0; n--) {
        struct linear_act *act = acts_add(v->h, op);
        key += v->h->elle ? chance(v, 50) : 1;
        act->key = key % v->s->keys;
        act->in_list = v->s->type == SERVED_LISTS;
        act->writes = chance(v, 50);
        act->written = number(v, FIRST + v->written++);
    }
}

static void draw_call(struct server *v, struct linear_op *op)
{
    static const uint8_t kinds[][4] = {
        {LINEAR_GET, LINEAR_GET, LINEAR_PUT, LINEAR_PUT},
        {LINEAR_GET, LINEAR_CAS, LINEAR_CAS, LINEAR_PUT},
        {LINEAR_GET, LINEAR_GET, LINEAR_APPEND, LINEAR_PUT},
        {LINEAR_GET, LINEAR_GET, LINEAR_VPUT, LINEAR_VPUT},
        {LINEAR_ACQUIRE, LINEAR_ACQUIRE, LINEAR_RELEASE, LINEAR_RELEASE},
        {LINEAR_ADD, LINEAR_REMOVE, LINEAR_REMOVE, LINEAR_CONTAINS},
        {LINEAR_ENQUEUE, LINEAR_ENQUEUE, LINEAR_DEQUEUE, LINEAR_DEQUEUE},
        {LINEAR_MODEL_READ, LINEAR_MODEL_READ, LINEAR_MODEL_WRITE,
         LINEAR_MODEL_WRITE}};
    op->call = ++v->time;
    op->outcome = LINEAR_MAYBE;
    op->key = (uint32_t)random_below(v->r, v->s->keys);
    if (v->s->type >= SERVED_TXNS) {
        draw_acts(v, op);
        return;
    }
    const struct state *now = &v->now[op->key];
    uint8_t kind = op->kind = kinds[v->s->type][random_below(v->r, 4)];
    if (kind != LINEAR_GET && kind != LINEAR_DEQUEUE)
        op->argument = draw_value(v);
    if ((kind == LINEAR_RELEASE || kind == LINEAR_REMOVE ||
         kind == LINEAR_CONTAINS) &&
        now->text.size > 0 && chance(v, 80))
        op->argument = slice_of(now->text.data, DIGITS);
    if (kind == LINEAR_CAS)
        op->expected =
            now->text.size > 0 && chance(v, 70) ? now->text : draw_value(v);
    if (kind == LINEAR_VPUT)
        op->wanted = now->number;
    if (v->s->type == SERVED_COUNTER) {
        op->expected = slice_text(kind == LINEAR_MODEL_READ ? "read" : "add");
        op->argument = number(v, 1 + random_below(v->r, 3));
    }
}

// --- Effects -----------------------------------------------------------------

static uint8_t seen_of(struct slice text)
{
    return text.size > 0 ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
}

static void serve_txn(struct server *v, const struct linear_op *op)
{
    for (uint32_t i = 0; i < op->act_count; i++) {
        struct linear_act *act = &v->h->acts[op->first_act + i];
        struct slice *text = &v->now[act->key].text;
        if (!act->writes || !v->h->elle) {
            act->seen = seen_of(*text);
            act->found = *text;
        }
        if (act->writes && act->in_list && text->size > 0)
            *text = linear_history_join(
                v->h, linear_history_join(v->h, *text, slice_text(" ")),
                act->written);
        else if (act->writes)
            *text = act->written;
    }
}

// Applies `op` to a lock, a set or a queue. Returns false if it is refused.
static bool serve_items(struct server *v, struct linear_op *op,
                        struct slice *items)
{
    size_t at = 0;
    while (op->kind != LINEAR_DEQUEUE && at < items->size &&
           !slice_equal(slice_of(items->data + at, DIGITS), op->argument))
        at += DIGITS;
    bool there = at < items->size;
    if (op->kind == LINEAR_DEQUEUE) {
        op->seen = seen_of(*items);
        op->result = slice_of(items->data, there ? DIGITS : 0);
    }
    if ((op->kind == LINEAR_ACQUIRE && items->size > 0) ||
        (op->kind == LINEAR_ADD && there))
        return false;
    bool adds = op->kind == LINEAR_ACQUIRE || op->kind == LINEAR_ADD ||
                op->kind == LINEAR_ENQUEUE;
    if (adds)
        *items = linear_history_join(v->h, *items, op->argument);
    else if (there && op->kind != LINEAR_CONTAINS)
        *items = linear_history_join(
            v->h, slice_of(items->data, at),
            slice_of(items->data + at + DIGITS, items->size - at - DIGITS));
    return adds || there || op->kind == LINEAR_DEQUEUE;
}

static bool serve(struct server *v, struct linear_op *op)
{
    struct state *s = &v->now[op->key];
    if (op->kind == LINEAR_TXN) {
        serve_txn(v, op);
    } else if (op->kind == LINEAR_MODEL_WRITE) {
        s->number += op->argument.data[0] - '0';
    } else if (op->kind == LINEAR_MODEL_READ) {
        op->seen = LINEAR_SAW_VALUE;
        op->result = number(v, (size_t)s->number);
    } else if (op->kind > LINEAR_VPUT) {
        return serve_items(v, op, &s->text);
    } else if (op->kind == LINEAR_GET) {
        op->seen = seen_of(s->text);
        op->result = s->text;
        op->version = v->s->type == SERVED_VERSIONS ? s->number : op->version;
    } else if ((op->kind == LINEAR_CAS &&
                !slice_equal(op->expected, s->text)) ||
               (op->kind == LINEAR_VPUT && op->wanted != s->number)) {
        return false;
    } else {
        s->text.size = op->kind == LINEAR_APPEND ? s->text.size : 0;
        s->text = linear_history_join(v->h, s->text, op->argument);
        s->number++;
    }
    return true;
}

static void happen(struct server *v, struct linear_op *op)
{
    size_t key = random_below(v->r, v->s->keys);
    bool bug = chance(v, v->s->bugs);
    bool lost = chance(v, v->s->unknown);
    if (bug)
        v->now[key] = v->before[key];
    else if (chance(v, 20))
        v->before[key] = v->now[key];
    op->outcome = lost ? LINEAR_FAILED : serve(v, op) ? LINEAR_OK : LINEAR_NO;
    if (chance(v, lost ? 30 : v->s->unknown))
        op->outcome = LINEAR_MAYBE;
    else if (bug && chance(v, 20))
        op->outcome = LINEAR_FAILED;
    if (op->outcome == LINEAR_OK || op->outcome == LINEAR_NO)
        return;
    op->seen = LINEAR_SAW_UNKNOWN;
    if (op->kind != LINEAR_TXN)
        op->version = LINEAR_NO_VERSION;
    for (uint32_t i = 0; op->kind == LINEAR_TXN && i < op->act_count; i++)
        v->h->acts[op->first_act + i].seen = LINEAR_SAW_UNKNOWN;
}

void served_draw(struct random *r, const struct serving *s,
                 struct linear_history *h)
{
    enum { IDLE, CALLED, SERVED } stage[CLIENTS_MAX] = {IDLE};
    size_t open[CLIENTS_MAX] = {};
    struct server v = {.r = r, .s = s, .h = h};
    linear_history_init(h);
    h->elle = s->type > SERVED_TXNS;
    for (size_t i = 0; i < s->keys; i++)
        texts_add(&h->keys, number(&v, i), NULL);
    for (size_t i = 0; i < s->clients; i++)
        texts_add(&h->clients, number(&v, i), NULL);
    for (size_t returned = 0; returned < s->ops;) {
        uint32_t c = (uint32_t)random_below(r, s->clients);
        if (stage[c] == SERVED) {
            h->ops[open[c]].ret = ++v.time;
            returned++;
            stage[c] = IDLE;
        } else if (stage[c] == CALLED) {
            happen(&v, &h->ops[open[c]]);
            stage[c] = SERVED;
        } else if (h->count < s->ops) {
            open[c] = h->count;
            linear_history_add(h)->client = c;
            draw_call(&v, &h->ops[open[c]]);
            stage[c] = CALLED;
        }
    }
    // Another bug: an operation takes effect before its call.
    for (size_t i = 1; i < h->count; i++) {
        struct linear_op *a = &h->ops[i - 1];
        struct linear_op *b = &h->ops[i];
        struct linear_op was = *a;
        if (!chance(&v, s->bugs))
            continue;
        a->call = b->call, a->ret = b->ret, a->client = b->client;
        b->call = was.call, b->ret = was.ret, b->client = was.client;
    }
}

// --- Formats -----------------------------------------------------------------

static const char *const names[] = {"get",    "put",      "append",  "cas",
                                    "vput",   "acquire",  "release", "add",
                                    "remove", "contains", "enqueue", "dequeue",
                                    "add",    "read",     "txn"};

static void put(FILE *out, const char *name, struct slice text)
{
    if (text.size > 0)
        fprintf(out, ",\"%s\":\"%.*s\"", name, (int)text.size,
                (const char *)text.data);
    else
        fprintf(out, ",\"%s\":null", name);
}

static void write_acts(FILE *out, const struct linear_history *h,
                       const struct linear_op *op, bool call)
{
    for (uint32_t i = 0; i < op->act_count; i++) {
        const struct linear_act *act = &h->acts[op->first_act + i];
        fprintf(out, "%s{\"k\":\"%u\"", i > 0 ? "}," : ",\"acts\":[", act->key);
        if (act->writes)
            put(out, "v", act->written);
        if (!call && act->seen != LINEAR_SAW_UNKNOWN)
            put(out, "old", act->found);
    }
    fputs("}]", out);
}

static void write_line(FILE *out, const struct linear_history *h,
                       const struct linear_op *op, bool call)
{
    static const char *const outcomes[] = {"ok", "no", "maybe", "fail"};
    int32_t version = call ? op->wanted : op->version;
    fprintf(out, "{\"e\":\"%s\",\"id\":%d,\"t\":%d", call ? "call" : "ret",
            (int)op->call, (int)(call ? op->call : op->ret));
    if (call)
        fprintf(out, ",\"c\":%u,\"op\":\"%s\",\"k\":\"%u\"", op->client,
                names[op->kind], op->key);
    else
        fprintf(out, ",\"r\":\"%s\"", outcomes[op->outcome]);
    if (op->kind == LINEAR_TXN)
        write_acts(out, h, op, call);
    else if (version != LINEAR_NO_VERSION)
        fprintf(out, ",\"ver\":%d", version);
    if (call && op->kind == LINEAR_CAS)
        put(out, "a", op->expected);
    if (call && op->argument.size > 0)
        put(out, op->kind == LINEAR_CAS ? "b" : "v", op->argument);
    if (!call && op->seen != LINEAR_SAW_UNKNOWN)
        put(out, "v", op->result);
    fputs("}\n", out);
}

// Writes an event as a tuple, without a newline.
static void write_tuple(FILE *out, const struct linear_history *h,
                        const struct linear_op *op, bool call)
{
    static const char *const outcomes[] = {"ok", "fail", "info", "fail"};
    struct slice v =
        !call && op->seen == LINEAR_SAW_VALUE ? op->result : op->argument;
    v = v.size > 0 ? v : slice_text("nil");
    fprintf(out, "[%u :%s :%s [%c %.*s]]", op->client,
            call ? "invoke" : outcomes[op->outcome], names[op->kind],
            h->keys.at[op->key].data[0], (int)v.size, (const char *)v.data);
}

// With `by_client`, the output looks like the clients' logs concatenated.
static void write_each(FILE *out, const struct linear_history *h,
                       bool by_client,
                       void (*write)(FILE *, const struct linear_history *,
                                     const struct linear_op *, bool call))
{
    size_t *at = xcalloc(2 * h->count + 1, sizeof at[0]); // by position
    for (size_t i = 0; i < h->count; i++)
        at[h->ops[i].call] = at[h->ops[i].ret] = i;
    for (size_t c = 0; c < (by_client ? h->clients.count : 1); c++)
        for (int64_t t = 1; t <= 2 * (int64_t)h->count; t++)
            if (!by_client || h->ops[at[t]].client == c)
                write(out, h, &h->ops[at[t]], h->ops[at[t]].call == t);
    free(at);
}

void served_write_events(FILE *out, const struct linear_history *h)
{
    if (h->elle)
        linear_write(out, h);
    else
        write_each(out, h, false, write_line);
}

static bool fits_tuples(const struct linear_history *h)
{
    for (const struct linear_op *op = h->ops; op < h->ops + h->count; op++)
        if (op->kind == LINEAR_CAS || op->kind == LINEAR_VPUT ||
            op->kind == LINEAR_TXN || linear_type_of(op->kind) == LINEAR_SET)
            return false;
    return true;
}

bool served_write(struct random *r, FILE *out, const struct linear_history *h)
{
    enum { TUPLES = LINEAR_ELLE + 1, JOINED, FORMS };
    uint64_t form = random_below(r, FORMS);
    if (form == JOINED && !h->elle) {
        write_each(out, h, true, write_line);
        return false;
    }
    if (form == TUPLES && fits_tuples(h)) {
        fputc('(', out);
        write_each(out, h, false, write_tuple);
        fputc(')', out);
        return true;
    }
    bool converts = form == LINEAR_LINES ||
                    (form > LINEAR_LINES && form < TUPLES &&
                     linear_type_of(h->ops[0].kind) == LINEAR_REGISTER);
    char *refused =
        converts ? linear_convert(out, h, (enum linear_format)form) : NULL;
    if (!converts || refused != NULL)
        served_write_events(out, h);
    free(refused);
    return form != LINEAR_LINES;
}
