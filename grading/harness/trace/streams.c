#include "grading/harness/trace/streams.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/node_faults.h"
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

static bool is_listed(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

static bool status_refuses(const ProtobufCEnumDescriptor *type, uint64_t value)
{
    // These are results, although they are not OK.
    static const char *const results[] = {"OK", "NO_KEY", "DECIDED", "YES",
                                          NULL};
    const ProtobufCEnumValue *status =
        protobuf_c_enum_descriptor_get_value(type, (int)value);
    return status != NULL && !is_listed(status->name, results);
}

static bool flag_refuses(const char *name, bool value)
{
    static const char *const yes[] = {"ok",       "success", "done",  "granted",
                                      "accepted", "stored",  "leads", NULL};
    static const char *const no[] = {"refused", "rejected", "stale", "behind",
                                     NULL};
    const char *blank = strrchr(name, '_'); // only the last word counts
    return is_listed(blank != NULL ? blank + 1 : name, value ? no : yes);
}

// Is the reply a refusal? Protobuf omits fields whose value is 0.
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
    const ProtobufCFieldDescriptor *field =
        first_field(type, PROTOBUF_C_TYPE_ENUM);
    if (field == NULL || protobuf_c_enum_descriptor_get_value_by_name(
                             field->descriptor, "OK") == NULL)
        field = first_field(type, PROTOBUF_C_TYPE_BOOL);
    if (field == NULL || (!wire_find_number(bytes, field->id, &value) &&
                          e->kept < e->head.length))
        return false;
    return field->type == PROTOBUF_C_TYPE_ENUM
               ? status_refuses(field->descriptor, value)
               : flag_refuses(field->name, value != 0);
}

enum outcome { GOOD, BAD, OPEN };

static bool has_ended(const struct streams *x, const struct scene_call *c)
{
    return c->end != SCENE_NONE && x->scene->items[c->end].time_ns <= x->end_ns;
}

// A caller that has enough replies, or has died, never ends its other calls.
static bool is_abandoned(const struct streams *x, const struct scene_call *c)
{
    return c->end == SCENE_NONE &&
           ((c->reply != SCENE_NONE && c->lost_reply == SCENE_NONE) ||
            fate_has_died(x->scene, c->source, c->send));
}

static enum outcome outcome_of(const struct streams *x,
                               const struct scene_call *c)
{
    const struct scene_item *items = x->scene->items;
    if (is_abandoned(x, c))
        return c->reply == SCENE_NONE ||
                       says_no(x->scene->story, items[c->reply].step)
                   ? OPEN
                   : GOOD;
    if (!has_ended(x, c))
        return x->end_ns - items[c->send].time_ns >= LONG_NS ? BAD : OPEN;
    if (scene_kind(&items[c->end]) != TRACE_ANSWER)
        return BAD;
    return says_no(x->scene->story, items[c->end].step) ? BAD : GOOD;
}

// --- Streams -----------------------------------------------------------------

static void add_call(const struct streams *x, struct stream *t,
                     const struct scene_call *c)
{
    enum outcome outcome = outcome_of(x, c);
    // A pending call that repeats a long series of identical calls counts as
    // part of that series, however slow it is.
    bool repeats = t->last != NULL && t->failed == 0 &&
                   t->last->series->count > REPEATS_MIN && !has_ended(x, c) &&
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
    if (outcome == BAD && !streams_is_answered(x, c))
        t->unanswered++;
    if (has_ended(x, c))
        t->active_ns = items[c->end].time_ns;
    else
        t->active_ns = outcome == GOOD ? items[c->reply].time_ns : x->end_ns;
}

static int64_t time_of_failure(const struct scene *s)
{
    const struct facts *facts = &s->story->facts;
    for (size_t i = facts->count; i-- > 0;) // an audit may add a second one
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
    size_t *of = xcalloc(s->call_count + 1, sizeof of[0]); // each call's stream
    for (size_t i = 0; i < s->call_count; i++) {
        const struct scene_call *c = &s->calls[i];
        if (c->send == SCENE_NONE || scene_sent_ns(s, c) > x->end_ns)
            continue;
        of[i] = c->previous != NULL ? of[c->previous - s->calls] : x->count++;
        struct stream *t = &x->all[of[i]];
        t->source = c->source;
        t->target = c->target;
        add_call(x, t, c);
    }
    free(of);
}

void streams_release(struct streams *x)
{
    free(x->all);
}

bool streams_is_well(const struct streams *x, const struct scene_call *c)
{
    return outcome_of(x, c) != BAD;
}

bool streams_is_answered(const struct streams *x, const struct scene_call *c)
{
    return has_ended(x, c) && scene_is_answered(x->scene, c);
}

bool streams_is_outstanding(const struct streams *x, const struct scene_call *c)
{
    const struct scene_item *items = x->scene->items;
    int64_t until_ns = has_ended(x, c) ? items[c->end].time_ns : x->end_ns;
    return !streams_is_answered(x, c) && !is_abandoned(x, c) &&
           until_ns - items[c->send].time_ns >= LONG_NS;
}
