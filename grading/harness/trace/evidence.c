#include "grading/harness/trace/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "grading/harness/trace/services.h"
#include "grading/harness/trace/wire.h"

void evidence_read(struct evidence *e, const struct focus *f)
{
    *e = (struct evidence){.value_count = 0};
    enum focus_kind wanted =
        focus_find(f, FOCUS_VALUE, NULL) != NULL ? FOCUS_VALUE : FOCUS_KEY;
    for (size_t i = 0; i < f->count; i++) {
        if (f->all[i].kind == wanted && f->all[i].text[0] != '\0')
            e->values[e->value_count++] = slice_text(f->all[i].text);
        if (f->all[i].kind == FOCUS_SLOT)
            evidence_add_slot(e, strtoull(f->all[i].text, NULL, 10));
    }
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

static const ProtobufCFieldDescriptor *
slot_field(const ProtobufCMessageDescriptor *type)
{
    static const char *const names[] = {"instance", "slot", "index"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(type, names[i]);
        if (field != NULL)
            return field;
    }
    return NULL;
}

bool evidence_slot(const struct story *s, const struct story_step *request,
                   uint64_t *slot)
{
    const struct trace_event *e = request->event;
    struct count_page *counts = s->nodes[request->node].counts;
    if (e->head.method < 0 || counts == NULL)
        return false;
    const ProtobufCMethodDescriptor *method =
        services_method(count_method_package(counts, e->head.method),
                        count_method_name(counts, e->head.method));
    const ProtobufCFieldDescriptor *field =
        method != NULL ? slot_field(method->input) : NULL;
    if (field == NULL)
        return false;
    *slot = 0; // protobuf omits a field whose value is 0
    wire_find_number(slice_of(e->bytes, e->kept), field->id, slot);
    return true;
}

void evidence_add_slot(struct evidence *e, uint64_t slot)
{
    if (!evidence_has_slot(e, slot) && e->slot_count < EVIDENCE_SLOTS)
        e->slots[e->slot_count++] = slot;
}

bool evidence_has_slot(const struct evidence *e, uint64_t slot)
{
    for (size_t i = 0; i < e->slot_count; i++)
        if (e->slots[i] == slot)
            return true;
    return false;
}
