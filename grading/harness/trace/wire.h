// wire.h - parses encoded protobuf messages without knowing their types.
//
// An encoded message is a sequence of fields. Each begins with a *tag*, which
// holds the field's number and its wire type. A *varint* is an integer in one
// to ten bytes. Any bytes are safe to parse, including a truncated message.
#ifndef GRADING_TRACE_WIRE_H
#define GRADING_TRACE_WIRE_H

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "common/runtime/buf.h"

// The wire type is the low three bits of a tag.
enum wire_type {
    WIRE_VARINT = 0,
    WIRE_64 = 1,
    WIRE_LENGTH = 2, // a length, then that many bytes
    WIRE_32 = 5,
};

struct wire_field {
    uint32_t number;
    enum wire_type type;
    uint64_t value;     // the value of a numeric field
    struct slice bytes; // the contents of a WIRE_LENGTH field; borrowed
};

// Consumes the next field of *rest. Returns false at the end, or if the field
// is malformed.
bool wire_next(struct slice *rest, struct wire_field *out);

// Consumes a varint from *rest. If it is truncated, sets *ended and returns 0.
uint64_t wire_varint(struct slice *rest, bool *ended);

// Reads the first numeric field with this field number. Returns false, and
// leaves *value unchanged, if there is none.
bool wire_find_number(struct slice message, uint32_t number, uint64_t *value);

// Points *values at the array of a field's values in an unpacked message.
// Returns their count, which is 0 for an absent message or oneof member.
size_t wire_values(const ProtobufCMessage *message,
                   const ProtobufCFieldDescriptor *field, const void **values);

#endif
