#include "common/rpc/misuse.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/runtime/clock.h"
#include "common/runtime/hint.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/race_notes.h"
#include "common/runtime/self.h"
#include "common/runtime/world.h"

enum {
    SUBJECT_MAX = 100, // bytes of "Request.field"
};

// A field of a message.
struct member {
    const ProtobufCMessage *message;
    const ProtobufCFieldDescriptor *field;
};

static const char *name_of(const ProtobufCMessage *message)
{
    return message->descriptor->short_name;
}

// --- Types -----------------------------------------------------------------

// `subject` says where the message is: "rpc_call: the message". Aborts unless
// it is initialized, since protobuf-c would crash.
static void check_initialized(const char *subject,
                              const ProtobufCMessage *message)
{
    if (message == NULL)
        postmortem_abort("%s is NULL", subject);
    char cause[POSTMORTEM_CAUSE_MAX];
    snprintf(cause, sizeof cause,
             "%s was not initialized with its __INIT macro, or has been freed",
             subject);
    postmortem_detail(cause); // to read an invalid descriptor may crash
    if (message->descriptor == NULL ||
        message->descriptor->magic != PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC)
        postmortem_abort("%s", cause);
    postmortem_detail("");
}

static bool has_type(const ProtobufCMessage *message,
                     const ProtobufCMessageDescriptor *type)
{
    if (message == NULL || message->descriptor == NULL)
        return false;
    if (type == NULL)
        return message->descriptor->magic ==
               PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC;
    return message->descriptor == type;
}

void misuse_check_type(const char *function, const ProtobufCMessage *message,
                       const ProtobufCMessageDescriptor *type)
{
    if (has_type(message, type))
        return;
    char subject[SUBJECT_MAX];
    snprintf(subject, sizeof subject, "%s: the message", function);
    check_initialized(subject, message);
    postmortem_abort("%s has the type %s; expected %s", subject,
                     message->descriptor->c_name, type->c_name);
}

// --- A oneof without its case ----------------------------------------------

static bool is_in_oneof(const ProtobufCFieldDescriptor *field)
{
    return (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
}

// The members of a oneof are a union, and share their case.
static bool share_oneof(const ProtobufCFieldDescriptor *a,
                        const ProtobufCFieldDescriptor *b)
{
    return is_in_oneof(b) && a->quantifier_offset == b->quantifier_offset;
}

// Lists the oneof's members: "a or b". The value must not be followed to learn
// its type: after the case was cleared, it may point to freed memory.
static void name_members(struct member m, char *out, size_t room)
{
    const ProtobufCMessageDescriptor *type = m.message->descriptor;
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        if (!share_oneof(m.field, field))
            continue;
        size_t used = strlen(out);
        snprintf(out + used, room - used, "%s%s", used > 0 ? " or " : "",
                 field->name);
    }
}

// __INIT is sure to zero only the union's first member, which has four bytes at
// least. They hold the low half of a pointer, a length or a number.
static void check_unset(struct member m, const void *value)
{
    uint32_t first_bytes;
    memcpy(&first_bytes, value, sizeof first_bytes);
    if (first_bytes == 0)
        return;
    char members[SUBJECT_MAX] = "";
    name_members(m, members, sizeof members);
    hint_note("%s.%s is set, but the case of its oneof is not, so it is left "
              "out; to send it, also set the field that ends in _case",
              name_of(m.message), members);
}

// --- Fields ----------------------------------------------------------------

static void check_fields(const ProtobufCMessage *message);

static void check_nested(struct member m, const ProtobufCMessage *nested)
{
    if (nested->descriptor != m.field->descriptor) {
        char subject[SUBJECT_MAX];
        snprintf(subject, sizeof subject, "%s.%s", name_of(m.message),
                 m.field->name);
        check_initialized(subject, nested);
        hint_note(
            "%s has the type %s; expected %s%s", subject,
            nested->descriptor->c_name,
            ((const ProtobufCMessageDescriptor *)m.field->descriptor)->c_name,
            is_in_oneof(m.field)
                ? "; does the oneof's case name the member that is set?"
                : "");
    }
    check_fields(nested);
}

static void check_bytes(struct member m, const ProtobufCBinaryData *bytes)
{
    if (bytes->len > 0 && bytes->data == NULL)
        hint_note("%s.%s has the len %zu, but its data is NULL",
                  name_of(m.message), m.field->name, bytes->len);
}

static void check_single(struct member m, const void *value)
{
    if (m.field->type == PROTOBUF_C_TYPE_BYTES)
        check_bytes(m, value);
    if (m.field->type != PROTOBUF_C_TYPE_MESSAGE)
        return;
    const ProtobufCMessage *nested = *(const ProtobufCMessage *const *)value;
    if (nested != NULL)
        check_nested(m, nested);
}

static void check_pointers(struct member m, const void *const *array,
                           size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (array[i] == NULL)
            hint_note("%s.%s[%zu] is NULL, but n_%s is %zu", name_of(m.message),
                      m.field->name, i, m.field->name, count);
        else if (m.field->type == PROTOBUF_C_TYPE_MESSAGE)
            check_nested(m, array[i]);
    }
}

static void check_repeated(struct member m, const void *array, size_t count)
{
    if (count > 0 && array == NULL) {
        hint_note("%s.%s is NULL, but n_%s is %zu", name_of(m.message),
                  m.field->name, m.field->name, count);
        return;
    }
    if (m.field->type == PROTOBUF_C_TYPE_MESSAGE ||
        m.field->type == PROTOBUF_C_TYPE_STRING)
        check_pointers(m, array, count);
    if (m.field->type == PROTOBUF_C_TYPE_BYTES)
        for (size_t i = 0; i < count; i++)
            check_bytes(m, (const ProtobufCBinaryData *)array + i);
}

static void check_field(struct member m)
{
    const void *value = (const char *)m.message + m.field->offset;
    const void *quantifier =
        (const char *)m.message + m.field->quantifier_offset;
    if (m.field->label == PROTOBUF_C_LABEL_REPEATED)
        check_repeated(m, *(const void *const *)value,
                       *(const size_t *)quantifier);
    else if (!is_in_oneof(m.field) ||
             *(const uint32_t *)quantifier == m.field->id)
        check_single(m, value);
    else if (*(const uint32_t *)quantifier == 0)
        check_unset(m, value);
}

static void check_fields(const ProtobufCMessage *message)
{
    const ProtobufCFieldDescriptor *field = message->descriptor->fields;
    for (unsigned left = message->descriptor->n_fields; left > 0; left--) {
        // Most fields are single numbers, with which nothing can be wrong.
        if (field->quantifier_offset != 0 ||
            field->type == PROTOBUF_C_TYPE_BYTES ||
            field->type == PROTOBUF_C_TYPE_MESSAGE)
            check_field((struct member){message, field});
        field++;
    }
}

void misuse_check_message(const char *function, const ProtobufCMessage *message,
                          const ProtobufCMessageDescriptor *type)
{
    misuse_check_type(function, message, type);
    postmortem_packing = name_of(message);
    check_fields(message);
    RACE_NOTE(race_note_message, message);
    postmortem_packing = NULL;
}

size_t misuse_check_room(const char *function, const uint8_t *out, size_t size)
{
    size_t room = world_block_size(out);
    if (size > room)
        postmortem_abort("%s: the message has %zu bytes, but its buffer only "
                         "%zu; allocate what __get_packed_size returns",
                         function, size, room);
    return size;
}

// --- Time ------------------------------------------------------------------

void misuse_check_deadline(const char *function, int64_t deadline_ms)
{
    int64_t earliest_ms = self_get()->begun_ms - MISUSE_TIMEOUT_MS;
    if (deadline_ms > 1 &&
        (deadline_ms <= MISUSE_TIMEOUT_MS || deadline_ms < earliest_ms))
        hint_note("%s: the deadline %" PRId64 " looks like a timeout; a "
                  "deadline is clock_now_ms() plus the timeout",
                  function, deadline_ms);
}

void misuse_check_span(const char *function, int64_t span_ms)
{
    if (span_ms > clock_now_ms() - MISUSE_TIMEOUT_MS)
        hint_note("%s: the span %" PRId64
                  " ms looks like a point on the clock; "
                  "a span is the difference of two such points",
                  function, span_ms);
}
