#include "grading/harness/trace/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "grading/harness/trace/services.h"
#include "grading/harness/trace/wire.h"

static void add_values(struct evidence *e, const struct focus *f,
                       enum focus_kind kind)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->all[i].kind == kind && f->all[i].text[0] != '\0')
            e->values[e->value_count++] = slice_text(f->all[i].text);
}

void evidence_read_keys(struct evidence *e, const struct focus *f)
{
    *e = (struct evidence){.value_count = 0};
    add_values(e, f, FOCUS_KEY);
}

// Matches only whole fields, recognized by the tag and length before them.
static bool has_field(struct slice message, struct slice value)
{
    const unsigned char *from = message.data;
    const unsigned char *end = from + message.size;
    const unsigned char *at =
        memmem(from, message.size, value.data, value.size);
    while (at != NULL) {
        if (at - from >= 2 && at[-1] == value.size &&
            (at[-2] & 7) == WIRE_LENGTH)
            return true;
        at = memmem(at + 1, (size_t)(end - at - 1), value.data, value.size);
    }
    return false;
}

bool evidence_has(const struct evidence *e, const struct trace_event *event)
{
    for (size_t i = 0; i < e->value_count; i++)
        if (has_field(slice_of(event->bytes, event->kept), e->values[i]))
            return true;
    return false;
}

bool evidence_number(const struct story *s, const struct story_step *request,
                     const char *name, uint64_t *number)
{
    const struct trace_event *e = request->event;
    struct count_page *counts = s->nodes[request->node].counts;
    if (e->head.method < 0 || counts == NULL)
        return false;
    const ProtobufCMethodDescriptor *method =
        services_method(count_method_package(counts, e->head.method),
                        count_method_name(counts, e->head.method));
    const ProtobufCFieldDescriptor *field =
        method != NULL ? protobuf_c_message_descriptor_get_field_by_name(
                             method->input, name)
                       : NULL;
    if (field == NULL)
        return false;
    *number = 0; // protobuf omits a field whose value is 0
    wire_find_number(slice_of(e->bytes, e->kept), field->id, number);
    return true;
}

bool evidence_slot(const struct story *s, const struct story_step *request,
                   uint64_t *slot)
{
    return evidence_number(s, request, "instance", slot) ||
           evidence_number(s, request, "slot", slot) ||
           evidence_number(s, request, "index", slot);
}

static bool has_slot(const struct evidence *e, uint64_t slot)
{
    for (size_t i = 0; i < e->slot_count; i++)
        if (e->slots[i] == slot)
            return true;
    return false;
}

static void add_slot(struct evidence *e, uint64_t slot)
{
    if (!has_slot(e, slot) && e->slot_count < EVIDENCE_SLOTS)
        e->slots[e->slot_count++] = slot;
}

static bool has_value(const struct evidence *e, const struct scene *s,
                      const struct scene_call *c)
{
    return evidence_has(e, s->items[c->send].step->event) ||
           (c->reply != SCENE_NONE &&
            evidence_has(e, s->items[c->reply].step->event));
}

void evidence_find(struct evidence *e, const struct scene *s)
{
    const struct focus *f = &s->focus;
    *e = (struct evidence){.value_count = 0};
    bool has_values = focus_find(f, FOCUS_VALUE, NULL) != NULL;
    add_values(e, f, has_values ? FOCUS_VALUE : FOCUS_KEY);
    for (size_t i = 0; i < f->count; i++)
        if (f->all[i].kind == FOCUS_SLOT)
            add_slot(e, strtoull(f->all[i].text, NULL, 10));
    for (size_t i = s->call_count; i-- > 0;) {
        const struct scene_call *c = &s->calls[i];
        uint64_t slot = 0;
        if (c->send != SCENE_NONE && scene_sent_ns(s, c) <= s->end_ns &&
            has_value(e, s, c) &&
            evidence_slot(s->story, s->items[c->send].step, &slot))
            add_slot(e, slot);
    }
}

bool evidence_concerns(const struct evidence *e, const struct scene *s,
                       const struct scene_call *c)
{
    uint64_t slot = 0;
    return has_value(e, s, c) ||
           (e->slot_count > 0 &&
            evidence_slot(s->story, s->items[c->send].step, &slot) &&
            has_slot(e, slot));
}
