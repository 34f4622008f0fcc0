// register.c - see register.h.
#include "grading/linear/read/register.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/linear/read/spelling.h"

void registers_init(struct registers *r, struct input *in,
                    struct register_style style)
{
    *r = (struct registers){.in = in, .style = style};
    if (in->how->nil != LINEAR_NIL_FORMAT)
        r->style.nil_absent = in->how->nil == LINEAR_NIL_ABSENT;
    pairing_init(&r->pairing, in->h);
    texts_init(&r->indices);
    buf_init(&r->shapes, SIZE_MAX / 2);
}

void registers_set_etcd(struct registers *r, bool etcd)
{
    r->style.failed_cas_ran = etcd;
    r->style.lone_info = !etcd;
    if (r->in->how->nil == LINEAR_NIL_FORMAT)
        r->style.nil_absent = etcd;
}

// Does each process release only what it has acquired itself, as far as is
// known?
static bool are_holders(const struct linear_history *h)
{
    const struct linear_op **last =
        xcalloc(h->clients.count + 1, sizeof(const struct linear_op *));
    bool fine = h->begins_absent;
    for (size_t i = 0; i < h->count && fine; i++) {
        const struct linear_op *op = &h->ops[i];
        const struct linear_op *before = last[op->client];
        if (op->outcome == LINEAR_FAILED)
            continue;
        bool holds = before != NULL && before->kind == LINEAR_ACQUIRE;
        fine = holds == (op->kind == LINEAR_RELEASE) &&
               (!holds || before->key == op->key) &&
               (before == NULL || before->outcome == LINEAR_OK);
        last[op->client] = op;
    }
    free((void *)last);
    return fine;
}

// Then each is the holder of what it acquires. That changes no verdict: in any
// order each release is by the process that has acquired last, since it alone
// has acquired and not released. But it is known sooner (objects.c).
static void name_holders(struct linear_history *h)
{
    for (size_t i = 0; i < h->count; i++)
        h->ops[i].argument = h->clients.at[h->ops[i].client];
}

bool registers_end(struct registers *r, bool fine)
{
    fine = fine && input_sort(r->in, &r->pairing);
    if (fine && r->type == LINEAR_LOCK && are_holders(r->in->h))
        name_holders(r->in->h);
    pairing_release(&r->pairing);
    texts_release(&r->indices);
    buf_release(&r->shapes);
    return fine;
}

enum event_type event_type_named(struct slice name)
{
    static const char *const names[] = {"invoke", "ok", "fail", "info"};
    for (size_t i = 0; i < 4; i++)
        if (slice_equal(name, slice_text(names[i])))
            return (enum event_type)i;
    return EVENT_NONE;
}

bool is_integer(struct slice text)
{
    size_t start = text.size > 0 && text.data[0] == '-' ? 1 : 0;
    for (size_t i = start; i < text.size; i++)
        if (text.data[i] < '0' || text.data[i] > '9')
            return false;
    return text.size > start;
}

bool registers_split(const struct registers *r, struct slice list,
                     struct value *elements, size_t count)
{
    struct value more;
    for (size_t i = 0; i < count; i++)
        if (!r->style.take(r->in, &list, &elements[i]))
            return false;
    return !r->style.take(r->in, &list, &more) && r->in->error == NULL;
}

// --- Calls -------------------------------------------------------------------

// A history of another type: says of which, if that is known.
static bool refuse_type(const struct registers *r, const struct event *e)
{
    static const char *const types[][2] = {
        {"transfer", "bank accounts"},
        {"add", "sets and counters"},
        {"increment", "counters"},
        {"enqueue", "queues"},
        {"dequeue", "queues"},
        {"drain", "queues"},
        {"push", "stacks"},
        {"pop", "stacks"},
        {"generate", "unique IDs"},
        {"broadcast", "broadcasts"},
        {"send", "logs"},
        {"poll", "logs"},
        {"assign", "logs"},
    };
    char shown[INPUT_SHOWN_MAX];
    input_show(shown, e->f);
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (slice_equal(e->f, slice_text(types[i][0])))
            return input_wrong(r->in, e->at, "%s are not supported (%s)",
                               types[i][1], shown);
    return input_wrong(r->in, e->at, "not supported: %s", shown);
}

// A value that is a collection where a register's was expected.
static bool refuse_value(const struct registers *r, const struct event *e)
{
    return input_wrong(r->in, e->at,
                       "a value that is a collection: histories of sets or "
                       "bank accounts are not supported");
}

static bool find_kind(const struct registers *r, const struct event *e,
                      uint8_t *kind)
{
    static const struct {
        const char *name;
        enum linear_kind kind;
    } names[] = {
        {"read", LINEAR_GET},        {"r", LINEAR_GET},
        {"get", LINEAR_GET},         {"write", LINEAR_PUT},
        {"w", LINEAR_PUT},           {"put", LINEAR_PUT},
        {"cas", LINEAR_CAS},         {"append", LINEAR_APPEND},
        {"acquire", LINEAR_ACQUIRE}, {"release", LINEAR_RELEASE},
        {"enqueue", LINEAR_ENQUEUE}, {"dequeue", LINEAR_DEQUEUE},
        {"txn", LINEAR_TXN},
    };
    if (r->in->how->model != NULL) {
        *kind = input_model_kind(r->in, e->f);
        return true;
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (slice_equal(e->f, slice_text(names[i].name))) {
            *kind = (uint8_t)names[i].kind;
            return true;
        }
    return refuse_type(r, e);
}

// All keys of a history are of one type.
static bool ask_type(struct registers *r, const struct event *e, uint8_t kind)
{
    enum linear_type type = linear_type_of(kind);
    struct linear_history *h = r->in->h;
    if (h->count == 0)
        r->type = type;
    if (h->count == 0 && type == LINEAR_LOCK && r->in->how->init != NULL) {
        // "held": by an unknown process.
        h->begins_absent =
            h->begins_absent || slice_equal(h->init, slice_text("free"));
        h->init = slice_of("", 0);
    }
    return r->type == type ||
           input_wrong(r->in, e->at, "%s in one history",
                       r->type == LINEAR_TXNS || type == LINEAR_TXNS
                           ? "transactions and others"
                       : r->type == LINEAR_QUEUE || type == LINEAR_QUEUE
                           ? "queues and others"
                           : "locks and registers");
}

// The first call tells: a read, or write, of a vector; a cas with a vector in
// its vector.
static void ask_independent(struct registers *r, const struct event *e)
{
    struct value pair[2];
    if (r->asked || e->has_key || slice_equal(e->f, slice_text("txn")))
        return;
    r->asked = true;
    if (e->value.type != VALUE_LIST)
        return;
    bool is_pair = registers_split(r, e->value.text, pair, 2);
    bool is_cas = slice_equal(e->f, slice_text("cas"));
    if (is_pair && pair[0].type == VALUE_TEXT &&
        (!is_cas || pair[1].type == VALUE_LIST))
        r->style.independent = true;
}

// Takes the key off an event of independent keys. *value: what is left of its
// value; a return may have none.
static bool take_key(const struct registers *r, const struct event *e,
                     struct slice *key, struct value *value)
{
    struct value pair[2];
    *key = e->has_key ? e->key : slice_of("", 0);
    *value = e->value;
    if (!r->style.independent || e->has_key)
        return true;
    if (e->value.type != VALUE_LIST ||
        !registers_split(r, e->value.text, pair, 2) ||
        pair[0].type != VALUE_TEXT)
        return input_wrong(r->in, e->at, "the value is not [key value]");
    *key = spelling_of_key(r->in, &pair[0]);
    *value = pair[1];
    return true;
}

// What the operation is to write.
static bool set_argument(const struct registers *r, const struct event *e,
                         const struct value *value, struct linear_op *op)
{
    struct value pair[2];
    if (r->in->how->model != NULL) {
        op->argument = value->type != VALUE_NIL
                           ? spelling_of_value(r->in, value)
                           : slice_of("", 0);
        return true;
    }
    if (op->kind == LINEAR_APPEND)
        r->in->how->values.all_text = true;
    if (op->kind != LINEAR_CAS) {
        op->argument = spelling_of_value(r->in, value);
        return value->type == VALUE_TEXT ||
               (value->type == VALUE_NIL
                    ? input_wrong(r->in, e->at, "a write of nil")
                    : refuse_value(r, e));
    }
    if (value->type != VALUE_LIST ||
        !registers_split(r, value->text, pair, 2) ||
        pair[0].type > VALUE_TEXT || pair[1].type != VALUE_TEXT)
        return input_wrong(r->in, e->at, "the value of a cas is not [old new]");
    op->expects_absent = pair[0].type == VALUE_NIL;
    op->expected = op->expects_absent ? slice_of(NULL, 0)
                                      : spelling_of_value(r->in, &pair[0]);
    op->argument = spelling_of_value(r->in, &pair[1]);
    return true;
}

static bool has_argument(uint8_t kind)
{
    return kind != LINEAR_GET && kind != LINEAR_DEQUEUE && kind != LINEAR_TXN &&
           linear_type_of(kind) != LINEAR_LOCK;
}

static bool take_call(struct registers *r, const struct event *e)
{
    struct linear_op op = {};
    struct slice key;
    struct value value;
    char shown[INPUT_SHOWN_MAX];
    if (!find_kind(r, e, &op.kind))
        return false;
    bool txn = op.kind == LINEAR_TXN;
    if (!txn && !take_key(r, e, &key, &value))
        return false;
    if (!ask_type(r, e, op.kind) ||
        (has_argument(op.kind) && !set_argument(r, e, &value, &op)))
        return false;
    uint32_t client = texts_add(&r->in->h->clients, e->process, NULL);
    if (pairing_open(&r->pairing, client) != PAIR_NONE)
        return input_wrong(r->in, e->at,
                           "process %s calls while its last call is open",
                           input_show(shown, e->process));
    struct linear_op *added = pairing_call(&r->pairing, client, e->time);
    if (txn)
        return registers_call_txn(r, e, added);
    added->key = texts_add(&r->in->h->keys, key, NULL);
    added->kind = op.kind;
    added->expects_absent = op.expects_absent;
    added->expected = r->in->how->model != NULL ? e->f : op.expected;
    added->argument = op.argument;
    return true;
}

// --- Returns -----------------------------------------------------------------

// A read's.
static bool set_result(const struct registers *r, const struct event *e,
                       const struct value *value, struct linear_op *op)
{
    bool own = r->in->how->model != NULL;
    if (value->type == VALUE_TEXT || (own && value->type != VALUE_NIL)) {
        op->seen = LINEAR_SAW_VALUE;
        op->result = spelling_of_value(r->in, value);
        return true;
    }
    if (value->type != VALUE_NIL)
        return refuse_value(r, e);
    if (own)
        return true;
    if (e->value_text.data == NULL) // or a pass would have judged nothing
        return input_wrong(r->in, e->at,
                           "the value that it returned is missing");
    bool empty = op->kind == LINEAR_DEQUEUE || r->style.nil_absent;
    r->in->how->nils += !empty && r->in->how->nil == LINEAR_NIL_FORMAT;
    op->seen = empty ? LINEAR_SAW_ABSENT : LINEAR_SAW_UNKNOWN;
    return true;
}

// A return that repeats the argument must have that of the call.
static bool repeats_call(const struct registers *r, const struct event *e,
                         const struct value *value, const struct linear_op *op)
{
    struct linear_op again = *op;
    if (!set_argument(r, e, value, &again))
        return false;
    return (slice_equal(again.argument, op->argument) &&
            slice_equal(again.expected, op->expected) &&
            again.expects_absent == op->expects_absent) ||
           input_wrong(r->in, e->at,
                       "it returns with another value than it was called with");
}

// What the return of an operation that has run tells of it.
static bool set_told(struct registers *r, const struct event *e,
                     struct linear_op *op)
{
    struct slice key;
    struct value value;
    if (op->kind == LINEAR_TXN)
        return registers_return_txn(r, e, op);
    bool reads = op->kind == LINEAR_GET || op->kind >= LINEAR_DEQUEUE;
    if (!reads && e->value.type == VALUE_NIL && !e->has_key)
        return true; // nothing new
    if (!take_key(r, e, &key, &value))
        return false;
    bool told = e->has_key || r->style.independent;
    if (told && !slice_equal(key, r->in->h->keys.at[op->key]))
        return input_wrong(r->in, e->at, "it returns with another key");
    if (reads)
        return set_result(r, e, &value, op);
    return !has_argument(op->kind) || value.type == VALUE_NIL ||
           repeats_call(r, e, &value, op);
}

static enum linear_outcome outcome_of(const struct registers *r,
                                      const struct event *e,
                                      const struct linear_op *op)
{
    if (e->type == EVENT_OK)
        return LINEAR_OK;
    if (e->type == EVENT_INFO)
        return LINEAR_MAYBE;
    // A cas that failed with an error, such as a timeout, did not run.
    bool refused = r->style.failed_cas_ran && op->kind == LINEAR_CAS &&
                   e->value.type == VALUE_LIST && !e->has_error &&
                   !r->in->how->without_refusals;
    return refused ? LINEAR_NO : LINEAR_FAILED;
}

static size_t open_of(const struct registers *r, const struct event *e)
{
    uint32_t client = texts_find(&r->in->h->clients, e->process);
    return client != TEXTS_NONE ? pairing_open(&r->pairing, client) : PAIR_NONE;
}

// What orders the event.
static int64_t mark_of(const struct registers *r, const struct event *e)
{
    return r->indexed ? json_integer(e->index) : e->time;
}

static void take_note(struct registers *r, const struct event *e)
{
    struct slice text = e->f;
    if (e->value.type != VALUE_NIL) {
        size_t size = e->f.size + 1 + e->value_text.size;
        unsigned char *to = linear_history_reserve(r->in->h, size);
        memcpy(to, e->f.data, e->f.size);
        to[e->f.size] = ' ';
        memcpy(to + e->f.size + 1, e->value_text.data, e->value_text.size);
        text = slice_of(to, size);
    }
    linear_history_note(r->in->h, r->pairing.position, e->process, text)->mark =
        mark_of(r, e);
}

static bool take_return(struct registers *r, const struct event *e)
{
    char shown[INPUT_SHOWN_MAX];
    size_t at = open_of(r, e);
    if (at == PAIR_NONE && e->type == EVENT_INFO && r->style.lone_info) {
        take_note(r, e);
        return true;
    }
    if (at == PAIR_NONE)
        return input_wrong(r->in, e->at, "process %s returns without a call",
                           input_show(shown, e->process));
    struct linear_op *op = &r->in->h->ops[at];
    uint8_t kind;
    if (!find_kind(r, e, &kind))
        return false;
    if (kind != op->kind ||
        (r->in->how->model != NULL && !slice_equal(e->f, op->expected)))
        return input_wrong(
            r->in, e->at,
            "process %s returns from an operation that it did not call",
            input_show(shown, e->process));
    enum linear_outcome outcome = outcome_of(r, e, op);
    r->in->how->refusals += outcome == LINEAR_NO;
    bool ran = outcome == LINEAR_OK || outcome == LINEAR_NO;
    if (ran ? !set_told(r, e, op) : !registers_return_unsuccessful(r, e, op))
        return false;
    pairing_return(&r->pairing, op->client, outcome, e->time);
    return true;
}

// --- Events ------------------------------------------------------------------

// A process that is a word may be a client: it calls. The nemesis never does,
// whatever it says.
static bool is_clients(const struct registers *r, const struct event *e)
{
    if (e->is_client || !r->style.named_clients)
        return e->is_client;
    return !slice_equal(e->process, slice_text("nemesis")) &&
           (e->type != EVENT_INFO || open_of(r, e) != PAIR_NONE);
}

// Of an event that has no f: transactions need none. False: wrong.
static bool take_nameless(struct registers *r, const struct event *e)
{
    struct event named = *e;
    named.f = slice_text("txn");
    if (e->value.type != VALUE_LIST && r->type != LINEAR_TXNS)
        return input_wrong(r->in, e->at, "no f");
    return registers_take(r, &named);
}

bool registers_take(struct registers *r, const struct event *e)
{
    char shown[INPUT_SHOWN_MAX];
    bool fresh = e->index.size == 0;
    if (e->process.data == NULL)
        return input_wrong(r->in, e->at, "no process");
    if (e->type == EVENT_NONE)
        return input_wrong(r->in, e->at, "no type");
    if (e->f.data == NULL)
        return take_nameless(r, e);
    if (r->pairing.position == 0 && r->in->h->note_count == 0)
        r->indexed = !fresh;
    if (!fresh)
        texts_add(&r->indices, e->index, &fresh);
    if (!fresh && slice_equal(e->f, slice_text("txn")))
        r->indexed = false; // each process has its own: the file's order counts
    else if (!fresh)
        return input_wrong(r->in, e->at, "a second event of index %s",
                           input_show(shown, e->index));
    if (!is_clients(r, e)) {
        take_note(r, e);
        return true;
    }
    if (e->type == EVENT_INVOKE)
        ask_independent(r, e);
    int64_t before = r->pairing.position;
    bool fine = e->type == EVENT_INVOKE ? take_call(r, e) : take_return(r, e);
    if (r->pairing.position == before)
        return fine;
    bool calls = e->type == EVENT_INVOKE;
    int64_t mark = mark_of(r, e);
    pairing_mark(&r->pairing, mark, e->at);
    input_note_event(r->in, (struct linear_event){e->at, r->pairing.op, mark,
                                                  calls, !calls});
    if (r->in->how->places != NULL)
        input_note_place(r->in, r->pairing.position, e->at,
                         json_integer(e->index));
    return fine;
}
