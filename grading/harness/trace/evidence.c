// evidence.c - recognizes the recorded messages that concern a failed check, so
// that the failure report can prefer them. relevance.c is the main caller.
//
// Suppose that a Get has wrongly returned "v1". The check leaves that value in
// its *focus*, the list of what it was about (check/focus.h). evidence_find
// collects "v1", and notes that a Paxos request carried it for log slot 7.
// evidence_concerns then accepts each call that contains "v1". It also accepts
// each call about slot 7, where another value may have been chosen.
//
// The search works on encoded bytes, because a recorded message may be
// truncated, and students define message types of their own. A message is named
// by its `item`, the index of its event in run->items (timeline.h).
#include "grading/harness/trace/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "grading/harness/trace/services.h"
#include "grading/harness/trace/wire.h"

// Adds the focus's keys or its values, as `kind` says, to the strings to search
// for. Both go into evidence->values.
static void add_values(struct evidence *evidence, const struct focus *focus,
                       enum focus_kind kind)
{
    for (size_t i = 0; i < focus->count; i++)
        if (focus->all[i].kind == kind && focus->all[i].text[0] != '\0')
            evidence->values[evidence->value_count++] =
                slice_text(focus->all[i].text);
}

void evidence_read_keys(struct evidence *evidence, const struct focus *focus)
{
    *evidence = (struct evidence){.value_count = 0};
    add_values(evidence, focus, FOCUS_KEY);
}

// Returns whether `value` is a whole string or bytes field of the message, at
// any depth. Protobuf encodes such a field as a tag, a length and the bytes:
// "k" in field 1 is 0x0a 0x01 'k'. So a match counts only if it follows its own
// length and a tag whose low three bits are WIRE_LENGTH. That keeps "k" from
// being found in "kk". The focus's texts are short, so the length takes one
// byte.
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

bool evidence_has(const struct evidence *evidence, const struct timeline *run,
                  size_t item)
{
    for (size_t i = 0; i < evidence->value_count; i++)
        if (has_field(timeline_bytes(run, item), evidence->values[i]))
            return true;
    return false;
}

const ProtobufCMessageDescriptor *evidence_type(const struct timeline *run,
                                                size_t item)
{
    const struct story_step *step = run->items[item].step;
    const struct trace_head *head = &step->event->head;
    // An event has only a method number. The node's call counters (`counts`)
    // have the method's name, by which services_method finds its message types.
    const struct count_page *counts = run->story->nodes[step->node].counts;
    if (head->method < 0 || counts == NULL)
        return NULL;
    const ProtobufCMethodDescriptor *method =
        services_method(count_method_package(counts, head->method),
                        count_method_name(counts, head->method));
    if (method == NULL)
        return NULL;
    return head->kind == TRACE_SEND ? method->input : method->output;
}

// Returns NULL if `type` is NULL or has no such field.
static const ProtobufCFieldDescriptor *
field_of(const ProtobufCMessageDescriptor *type, const char *name)
{
    if (type == NULL)
        return NULL;
    return protobuf_c_message_descriptor_get_field_by_name(type, name);
}

struct slice evidence_bytes(const struct timeline *run, size_t item,
                            const char *name)
{
    const ProtobufCFieldDescriptor *wanted =
        field_of(evidence_type(run, item), name);
    struct slice rest = timeline_bytes(run, item);
    struct wire_field field;
    while (wanted != NULL && wire_next(&rest, &field))
        if (field.number == wanted->id && field.type == WIRE_LENGTH)
            return field.bytes;
    return slice_of(NULL, 0);
}

bool evidence_shard(const struct timeline *run, size_t item, uint64_t *shard)
{
    const ProtobufCFieldDescriptor *id =
        field_of(evidence_type(run, item), "id");
    if (id == NULL || id->type != PROTOBUF_C_TYPE_MESSAGE)
        return false;
    const ProtobufCFieldDescriptor *field = field_of(id->descriptor, "shard");
    if (field == NULL)
        return false;
    *shard = 0; // protobuf omits a field whose value is 0
    wire_find_number(evidence_bytes(run, item, "id"), field->id, shard);
    return true;
}

// Reads the numeric field `name` of a request. Returns false if its type is
// unknown or has no such field.
bool evidence_number(const struct timeline *run, size_t item, const char *name,
                     uint64_t *number)
{
    const ProtobufCFieldDescriptor *field =
        field_of(evidence_type(run, item), name);
    if (field == NULL)
        return false;
    *number = 0; // protobuf omits a field whose value is 0
    wire_find_number(timeline_bytes(run, item), field->id, number);
    return true;
}

// Protocols have different names for a position in a replicated log.
bool evidence_slot(const struct timeline *run, size_t item, uint64_t *slot)
{
    return evidence_number(run, item, "instance", slot) ||
           evidence_number(run, item, "slot", slot) ||
           evidence_number(run, item, "index", slot);
}

static bool has_slot(const struct evidence *evidence, uint64_t slot)
{
    for (size_t i = 0; i < evidence->slot_count; i++)
        if (evidence->slots[i] == slot)
            return true;
    return false;
}

static void add_slot(struct evidence *evidence, uint64_t slot)
{
    if (!has_slot(evidence, slot) && evidence->slot_count < EVIDENCE_SLOTS)
        evidence->slots[evidence->slot_count++] = slot;
}

// Returns whether the call's request (`send`) or reply has a collected value.
static bool has_value(const struct evidence *evidence,
                      const struct timeline *run, const struct call *call)
{
    return evidence_has(evidence, run, call->send) ||
           (call->reply != NO_ITEM && evidence_has(evidence, run, call->reply));
}

void evidence_find(struct evidence *evidence, const struct timeline *run)
{
    const struct focus *focus = &run->focus;
    *evidence = (struct evidence){.value_count = 0};
    // A value selects fewer messages than its key, so keys are only the
    // fallback.
    bool has_values = focus_find(focus, FOCUS_VALUE, NULL) != NULL;
    add_values(evidence, focus, has_values ? FOCUS_VALUE : FOCUS_KEY);
    for (size_t i = 0; i < focus->count; i++)
        if (focus->all[i].kind == FOCUS_SLOT)
            add_slot(evidence, strtoull(focus->all[i].text, NULL, 10));
    // Add the slots of the calls that carry a collected value. Go backward, so
    // that the latest slots are kept if there are too many. Calls after
    // `end_ns` have no part in the failure.
    for (size_t i = run->call_count; i-- > 0;) {
        const struct call *call = &run->calls[i];
        uint64_t slot = 0;
        if (call->send != NO_ITEM && call_sent_ns(run, call) <= run->end_ns &&
            has_value(evidence, run, call) &&
            evidence_slot(run, call->send, &slot))
            add_slot(evidence, slot);
    }
}

bool evidence_concerns(const struct evidence *evidence,
                       const struct timeline *run, const struct call *call)
{
    uint64_t slot = 0;
    return has_value(evidence, run, call) ||
           (evidence->slot_count > 0 && evidence_slot(run, call->send, &slot) &&
            has_slot(evidence, slot));
}
