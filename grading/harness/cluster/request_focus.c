// request_focus.c - finds the keys and log slots that a client's request names.
//
// The *focus* (check/focus.h) lists what the test's current check is about. If
// the check fails, the report shows the messages that mention these things.
// client.c adds each request to the focus, but does not know the labs' message
// types. So this file walks a request by protobuf reflection, and recognizes
// fields by their names: `key` is a key, and `instance` is a log slot.
#include <string.h>

#include "grading/harness/check/focus.h"
#include "grading/harness/cluster/cluster_private.h"
#include "grading/harness/trace/wire.h"

// Adds value number `index` of a field, if the field has a known name or is a
// nested message. `values` is an array of the field's C type. A field that is
// not repeated counts as an array of at most one value.
static void add_value(const ProtobufCFieldDescriptor *field, const void *values,
                      size_t index)
{
    bool is_key = strcmp(field->name, "key") == 0;
    bool is_64_bits = field->type == PROTOBUF_C_TYPE_INT64 ||
                      field->type == PROTOBUF_C_TYPE_UINT64;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        request_focus_add(((const ProtobufCMessage *const *)values)[index]);
    } else if (is_key && field->type == PROTOBUF_C_TYPE_BYTES) {
        ProtobufCBinaryData key = ((const ProtobufCBinaryData *)values)[index];
        focus_add(focus_now(), FOCUS_KEY, slice_of(key.data, key.len));
    } else if (is_key && field->type == PROTOBUF_C_TYPE_STRING) {
        const char *key = ((const char *const *)values)[index];
        focus_add(focus_now(), FOCUS_KEY, slice_text(key != NULL ? key : ""));
    } else if (is_64_bits && strcmp(field->name, "instance") == 0) {
        focus_add_number(focus_now(), FOCUS_SLOT,
                         ((const int64_t *)values)[index]);
    }
}

// Adds the keys and slots of a request, at any depth, to the test's focus.
void request_focus_add(const ProtobufCMessage *request)
{
    for (unsigned i = 0; i < request->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &request->descriptor->fields[i];
        const void *values = NULL;
        size_t count = wire_values(request, field, &values);
        for (size_t k = 0; k < count; k++)
            add_value(field, values, k);
    }
}
