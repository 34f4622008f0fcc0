#include "grading/harness/trace/streams.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/trace/services.h"
#include "grading/harness/trace/wire.h"

enum {
    REPEATS_MIN = 4, // this many equal replies can be coincidence
};

static const int64_t LONG_NS = 100000000; // a call this slow is blocked

// --- How a call went ---------------------------------------------------------

static const ProtobufCMessageDescriptor *type_of(const struct story *s,
                                                 const struct story_step *at)
{
    const struct trace_head *head = &at->event->head;
    const struct count_page *counts = s->nodes[at->node].counts;
    if (head->method < 0 || counts == NULL)
        return NULL;
    const ProtobufCMethodDescriptor *method =
        services_method(count_method_package(counts, head->method),
                        count_method_name(counts, head->method));
    if (method == NULL)
        return NULL;
    return head->kind == TRACE_SEND ? method->input : method->output;
}

static bool has_data(const struct story *s, const struct story_step *at)
{
    const ProtobufCMessageDescriptor *type = type_of(s, at);
    struct slice rest = slice_of(at->event->bytes, at->event->kept);
    struct wire_field found;
    while (type != NULL && wire_next(&rest, &found)) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(type, found.number);
        if (field != NULL && (field->type == PROTOBUF_C_TYPE_BYTES ||
                              (field->type == PROTOBUF_C_TYPE_MESSAGE &&
                               field->label == PROTOBUF_C_LABEL_REPEATED)))
            return true;
    }
    return at->event->kept < at->event->head.length;
}

bool streams_has_data(const struct streams *x, const struct scene_call *c)
{
    const struct scene *s = x->scene;
    return has_data(s->story, s->items[c->send].step) ||
           has_data(s->story, s->items[c->end].step);
}

// The first field of that type; NULL: there is none.
static const ProtobufCFieldDescriptor *
first_field(const ProtobufCMessageDescriptor *type, ProtobufCType wanted)
{
    for (unsigned i = 0; i < type->n_fields; i++)
        if (type->fields[i].type == wanted &&
            type->fields[i].label != PROTOBUF_C_LABEL_REPEATED)
            return &type->fields[i];
    return NULL;
}

// Is the reply a rejection? Protobuf omits fields whose value is 0.
static bool says_no(const struct story *s, const struct story_step *answer)
{
    const struct trace_event *e = answer->event;
    const ProtobufCMessageDescriptor *type = type_of(s, answer);
    struct slice bytes = slice_of(e->bytes, e->kept);
    uint64_t value = 0;
    if (type == NULL) { // most replies begin with their status
        struct wire_field first;
        return wire_next(&bytes, &first) && first.number == 1 &&
               first.type == WIRE_VARINT && first.value != 0;
    }
    const ProtobufCFieldDescriptor *status =
        first_field(type, PROTOBUF_C_TYPE_ENUM);
    if (status != NULL)
        return wire_find_number(bytes, status->id, &value) && value != 0;
    const ProtobufCFieldDescriptor *flag =
        first_field(type, PROTOBUF_C_TYPE_BOOL);
    if (flag != NULL)
        return !wire_find_number(bytes, flag->id, &value) || value == 0;
    return type->n_fields > 0 && e->head.length == 0;
}

enum outcome { GOOD, BAD, OPEN };

static bool has_ended(const struct streams *x, const struct scene_call *c)
{
    return c->end != SCENE_NONE && x->scene->items[c->end].time_ns <= x->end_ns;
}

static enum outcome outcome_of(const struct streams *x,
                               const struct scene_call *c)
{
    const struct scene_item *items = x->scene->items;
    // A caller that has enough replies never receives the remaining ones.
    if (c->end == SCENE_NONE && c->reply != SCENE_NONE)
        return says_no(x->scene->story, items[c->reply].step) ? BAD : GOOD;
    if (!has_ended(x, c))
        return x->end_ns - items[c->send].time_ns >= LONG_NS ? BAD : OPEN;
    if (scene_kind(&items[c->end]) != TRACE_ANSWER)
        return BAD;
    return says_no(x->scene->story, items[c->end].step) ? BAD : GOOD;
}

// --- Streams -----------------------------------------------------------------

static struct stream *stream_of(struct streams *x, struct stream **table,
                                const struct scene_call *c)
{
    uint64_t ends =
        ((uint64_t)(c->source + 1) << 32) | (uint64_t)(c->target + 1);
    uint64_t key = random_mix((uint64_t)c->method + 1, ends);
    struct stream *found = NULL;
    HASH_FIND(hh, *table, &key, sizeof key, found);
    if (found == NULL) {
        found = &x->all[x->count++];
        *found = (struct stream){
            .key = key, .source = c->source, .target = c->target};
        HASH_ADD(hh, *table, key, sizeof key, found);
    }
    return found;
}

bool stream_repeats(const struct stream *t, size_t *count)
{
    *count = t->last != NULL ? t->last->same + 1 : 0;
    return t->failed == 0 && *count > REPEATS_MIN;
}

static void add_call(const struct streams *x, struct stream *t,
                     const struct scene_call *c)
{
    enum outcome outcome = outcome_of(x, c);
    size_t count = 0;
    // A pending call that repeats a long series of identical calls counts as
    // part of that series, however slow it is.
    bool repeats = stream_repeats(t, &count) && !has_ended(x, c) &&
                   scene_is_same_message(x->scene, c->send, t->last->send);
    if (repeats)
        t->active_ns = x->end_ns;
    if (repeats || outcome == OPEN)
        return;
    if (outcome == GOOD)
        t->failed = t->unanswered = 0;
    else if (t->failed++ == 0)
        t->first = c;
    t->last = c;
    const struct scene_item *items = x->scene->items;
    size_t over = has_ended(x, c)        ? c->end
                  : c->end == SCENE_NONE ? c->reply
                                         : SCENE_NONE;
    t->unanswered +=
        over == SCENE_NONE ||
        (over == c->end && scene_kind(&items[over]) != TRACE_ANSWER);
    t->active_ns = over != SCENE_NONE ? items[over].time_ns : x->end_ns;
}

static int64_t time_of_failure(const struct scene *s)
{
    const struct facts *facts = &s->story->facts;
    for (size_t i = 0; i < facts->count; i++)
        if (facts->all[i].kind == FACT_FAILED)
            return facts->all[i].time_ns;
    return s->count > 0 ? s->items[s->count - 1].time_ns : 0;
}

void streams_init(struct streams *x, const struct scene *s)
{
    *x = (struct streams){
        .scene = s,
        .end_ns = time_of_failure(s),
        .all = xcalloc(s->call_count + 1, sizeof x->all[0]),
    };
    struct stream *table = NULL;
    for (size_t i = 0; i < s->call_count; i++) {
        const struct scene_call *c = &s->calls[i];
        if (c->send != SCENE_NONE && s->items[c->send].time_ns <= x->end_ns)
            add_call(x, stream_of(x, &table, c), c);
    }
    HASH_CLEAR(hh, table);
}

void streams_release(struct streams *x)
{
    free(x->all);
}

bool streams_is_well(const struct streams *x, const struct scene_call *c)
{
    return outcome_of(x, c) != BAD;
}
