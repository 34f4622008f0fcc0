// messages.c - reports what protobuf-c reads and frees for a lab: see
// wrappers.h.
#include <protobuf-c/protobuf-c.h>
#include <stdlib.h>

#include "common/runtime/race_notes.h"
#include "common/runtime/sim/race/wrappers.h"

static size_t size_of(ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(uint64_t);
    default:
        return sizeof(uint32_t);
    }
}

static void read_values(ProtobufCType type, const void *values, size_t count)
{
    const ProtobufCBinaryData *bytes = values;
    const void *const *pointers = values;
    race_access(values, count * size_of(type), RACE_READ, RACE_FRAME);
    for (size_t i = 0; i < count; i++) {
        if (type == PROTOBUF_C_TYPE_BYTES)
            race_access(bytes[i].data, bytes[i].len, RACE_READ, RACE_FRAME);
        else if (type == PROTOBUF_C_TYPE_STRING)
            race_note_string(pointers[i]);
        else if (type == PROTOBUF_C_TYPE_MESSAGE && pointers[i] != NULL)
            race_note_message(pointers[i]);
    }
}

// Whether a field that is not repeated is packed.
static bool is_present(const ProtobufCFieldDescriptor *field, const char *base)
{
    const uint32_t *quantifier =
        (const void *)(base + field->quantifier_offset);
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
        return *quantifier == field->id;
    return field->quantifier_offset == 0 || *quantifier != 0;
}

void race_note_message(const ProtobufCMessage *m)
{
    if (race_checked() == NULL)
        return;
    const char *base = (const char *)m;
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &m->descriptor->fields[i];
        const void *member = base + field->offset;
        const size_t *count = (const void *)(base + field->quantifier_offset);
        if (field->label == PROTOBUF_C_LABEL_REPEATED)
            read_values(field->type, *(const void *const *)member, *count);
        else if (is_present(field, base))
            read_values(field->type, member, 1);
    }
}

static void free_piece(void *frame, void *piece)
{
    race_access(piece, race_block_size(piece), RACE_FREE, frame);
    free(piece);
}

// NOLINTBEGIN(bugprone-reserved-identifier)

ProtobufCMessage *
__wrap_protobuf_c_message_unpack(const ProtobufCMessageDescriptor *type,
                                 ProtobufCAllocator *allocator, size_t size,
                                 const uint8_t *data)
{
    race_access(data, size, RACE_READ, RACE_FRAME);
    return protobuf_c_message_unpack(type, allocator, size, data);
}

void __wrap_protobuf_c_message_free_unpacked(ProtobufCMessage *message,
                                             ProtobufCAllocator *allocator)
{
    ProtobufCAllocator noting = {.free = free_piece,
                                 .allocator_data = __builtin_frame_address(0)};
    if (allocator == NULL && race_current != NULL)
        allocator = &noting;
    protobuf_c_message_free_unpacked(message, allocator);
}

// NOLINTEND(bugprone-reserved-identifier)
