// porcupine.c - the reader of Porcupine's key/value logs:
//
//     {:process 3, :type :invoke, :f :append, :key "1", :value "x 3 0 y"}
//
// A missing key is as good as one that is empty, so keys begin with "". What
// is open at the end may or may not have happened.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "common/runtime/scan.h"
#include "grading/linear/big.h"
#include "grading/linear/read/parts.h"
#include "grading/linear/read/register.h"

enum {
    LINE_LEAST = 60,    // bytes
    PROCESS_DIGITS = 7, // of a process that is found by its number
};

// A process that is found by its number.
struct process {
    bool known;
    bool has_called; // in this part of the file
    uint32_t client;
};

// The return of an operation that was called in an earlier part.
struct late {
    uint32_t client;
    int64_t position;
    struct event event;
};

struct log {
    struct registers registers;
    struct texts_recent keys;
    struct process *processes; // by number; owned
    size_t process_room;
    struct late *late; // owned
    size_t late_count;
    size_t late_room;
};

// Inline, so that the sizes of the texts are known.
__attribute__((always_inline)) static inline bool take(struct json *j,
                                                       const char *text)
{
    size_t size = strlen(text);
    if ((size_t)(j->end - j->at) < size || memcmp(j->at, text, size) != 0)
        return false;
    j->at += size;
    return true;
}

static bool take_digits(struct json *j, struct slice *out)
{
    const unsigned char *start = j->at;
    while (j->at < j->end && *j->at >= '0' && *j->at <= '9')
        j->at++;
    *out = (struct slice){start, (size_t)(j->at - start)};
    return out->size > 0;
}

// Between quotes; there are no escapes.
static bool take_string(struct json *j, struct slice *out)
{
    if (!take(j, "\""))
        return false;
    const unsigned char *stop = scan_quote(j->at, j->end);
    if (stop == j->end)
        return false;
    *out = (struct slice){j->at, (size_t)(stop - j->at)};
    j->at = stop + 1;
    return true;
}

static bool take_type(struct json *j, struct event *e)
{
    if (!take(j, ", :type "))
        return false;
    e->type = take(j, ":invoke") ? EVENT_INVOKE
              : take(j, ":ok")   ? EVENT_OK
                                 : EVENT_NONE;
    return e->type != EVENT_NONE;
}

static bool take_f(struct json *j, struct event *e)
{
    if (!take(j, ", :f :"))
        return false;
    const unsigned char *name = j->at;
    bool known = take(j, "get") || take(j, "put") || take(j, "append");
    e->f = (struct slice){name, (size_t)(j->at - name)};
    return known;
}

static bool take_value(struct json *j, struct event *e)
{
    if (!take(j, ", :value "))
        return false;
    bool asks = e->type == EVENT_INVOKE && e->f.data[0] == 'g';
    if (asks && take(j, "nil"))
        return true;
    e->value.type = VALUE_TEXT;
    return take_string(j, &e->value.text);
}

static bool parse(struct slice line, struct event *e)
{
    struct json j = {.at = line.data, .end = line.data + line.size};
    *e = (struct event){
        .at = line.data, .is_client = true, .has_key = true, .time = -1};
    return take(&j, "{:process ") && take_digits(&j, &e->process) &&
           take_type(&j, e) && take_f(&j, e) && take(&j, ", :key ") &&
           take_string(&j, &e->key) && take_value(&j, e) && take(&j, "}") &&
           j.at == j.end;
}

// --- Operations --------------------------------------------------------------

// Nearly all processes have small numbers, and after many unknown outcomes
// there are many. NULL: this one has not.
static struct process *find_process(struct log *log, struct slice name)
{
    size_t number = 0;
    if (name.size > PROCESS_DIGITS || (name.data[0] == '0' && name.size > 1))
        return NULL;
    for (size_t i = 0; i < name.size; i++)
        number = 10 * number + (name.data[i] - (size_t)'0');
    if (number >= log->process_room) {
        size_t room = 2 * number + 64;
        log->processes = big_grow(log->processes, log->process_room, room,
                                  sizeof log->processes[0]);
        memset(log->processes + log->process_room, 0,
               (room - log->process_room) * sizeof log->processes[0]);
        log->process_room = room;
    }
    struct process *p = &log->processes[number];
    if (!p->known)
        p->client = texts_add(&log->registers.in->h->clients, name, NULL);
    p->known = true;
    return p;
}

static uint8_t kind_of(const struct event *e)
{
    return e->f.data[0] == 'g'   ? LINEAR_GET
           : e->f.data[0] == 'p' ? LINEAR_PUT
                                 : LINEAR_APPEND;
}

static void call(struct log *log, struct process *p, const struct event *e)
{
    struct linear_op *op = pairing_call(&log->registers.pairing, p->client, -1);
    op->kind = kind_of(e);
    op->key = texts_add_recent(&log->registers.in->h->keys, e->key, &log->keys);
    op->argument = e->value.text;
    p->has_called = true;
}

// False: it is not the return of what the client has called.
static bool finish(struct log *log, uint32_t client, const struct event *e)
{
    struct linear_history *h = log->registers.in->h;
    size_t open = pairing_open(&log->registers.pairing, client);
    if (open == PAIR_NONE)
        return false;
    struct linear_op *op = &h->ops[open];
    if (op->kind != kind_of(e) || !slice_equal(h->keys.at[op->key], e->key))
        return false;
    if (op->kind == LINEAR_GET) {
        op->seen = LINEAR_SAW_VALUE;
        op->result = e->value.text;
    } else if (!slice_equal(op->argument, e->value.text)) {
        return false;
    }
    pairing_return(&log->registers.pairing, client, LINEAR_OK, -1);
    return true;
}

// Nearly all events are as they should be: these take this way, which is fast.
// False: nothing has been changed, and registers_take() shall see.
static bool take_quickly(struct log *log, const struct event *e)
{
    struct process *p = find_process(log, e->process);
    const struct linear_reading *how = log->registers.in->how;
    if (p == NULL || how->places != NULL || how->events != NULL)
        return false;
    if (e->type == EVENT_OK)
        return finish(log, p->client, e);
    if (pairing_open(&log->registers.pairing, p->client) != PAIR_NONE)
        return false;
    call(log, p, e);
    return true;
}

static bool read_line(void *reader, struct slice line)
{
    struct log *log = reader;
    struct event e;
    if (!parse(line, &e))
        return input_unclear(log->registers.in, line.data,
                             "not a line of a Porcupine log");
    return take_quickly(log, &e) || registers_take(&log->registers, &e);
}

static void init(void *reader, struct input *in, size_t before)
{
    struct log *log = reader;
    *log = (struct log){};
    registers_init(&log->registers, in,
                   (struct register_style){.nil_absent = true});
    log->registers.pairing.position = (int64_t)before;
}

static void release(void *reader)
{
    struct log *log = reader;
    registers_end(&log->registers, false); // it may be a part's
    free(log->processes);
    free(log->late);
}

// --- Parts -------------------------------------------------------------------

static bool adds_op(struct slice line)
{
    struct json j = {.at = line.data, .end = line.data + line.size};
    struct slice process;
    return take(&j, "{:process ") && take_digits(&j, &process) &&
           take(&j, ", :type :i");
}

// False: the process has called in this part, and has nothing open.
static bool keep_late(struct log *log, const struct event *e)
{
    const struct process *p = find_process(log, e->process);
    if (p == NULL || e->type != EVENT_OK || p->has_called)
        return false;
    if (log->late_count == log->late_room) {
        log->late_room = 2 * log->late_room + 16;
        log->late = xrealloc(log->late, log->late_room * sizeof log->late[0]);
    }
    log->late[log->late_count++] =
        (struct late){p->client, log->registers.pairing.position++, *e};
    return true;
}

static bool read_in_part(void *reader, struct slice line)
{
    struct log *log = reader;
    struct event e;
    return parse(line, &e) && (take_quickly(log, &e) || keep_late(log, &e));
}

// What `next` has left open is open now. False: a client has called while an
// earlier call was open.
static bool join_open(struct pairing *p, const struct log *next,
                      const struct parts_place *place)
{
    for (size_t i = 0; i < next->process_room; i++) {
        if (!next->processes[i].has_called)
            continue;
        uint32_t client = next->processes[i].client;
        size_t open = pairing_open(&next->registers.pairing, client);
        client = parts_number(place->clients, client);
        if (pairing_open(p, client) != PAIR_NONE)
            return false;
        if (open != PAIR_NONE)
            pairing_set_open(p, client, place->first_op + open);
    }
    return true;
}

static bool join(void *first, void *next, const struct parts_place *place)
{
    struct log *log = first;
    const struct log *n = next;
    struct pairing *p = &log->registers.pairing;
    if (log->late_count > 0) // there is no part before the first
        return false;
    for (size_t i = 0; i < n->late_count; i++) {
        const struct late *late = &n->late[i];
        p->position = late->position;
        if (!finish(log, parts_number(place->clients, late->client),
                    &late->event))
            return false;
    }
    p->position = n->registers.pairing.position;
    return join_open(p, n, place);
}

bool read_porcupine(struct input *in)
{
    static const struct parts_format parts = {.reader_size = sizeof(struct log),
                                              .init = init,
                                              .release = release,
                                              .take = read_in_part,
                                              .adds_op = adds_op,
                                              .join = join};
    input_begins(in, slice_text(""));
    if (parts_read(in, &parts))
        return true;
    struct log log;
    linear_history_expect(in->h, in->bytes.size / LINE_LEAST / 2);
    init(&log, in, 0);
    bool fine = input_each_line(in, read_line, &log) &&
                input_sort(in, &log.registers.pairing);
    release(&log);
    return fine;
}
