#include "grading/harness/trace/print_message.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "grading/harness/trace/services.h"
#include "grading/harness/trace/wire.h"

enum {
    TEXT_SHOWN = 60,  // bytes of a string
    TERSE_SHOWN = 24, // the same, on a screen
    RUN_MIN = 3,      // of text or zeros among other bytes
    RUNS_SHOWN = 40,
    ITEM_BYTES = 1024, // of an item's text that is searched
    ITEMS_SHOWN = 12,  // of a repeated field
    DEPTH_MAX = 8,     // of messages in messages
    NUMBER_MAX = 1000, // of a field whose type is not known
    VARINT_MAX = 10,   // bytes
};

void printing_init(struct printing *p, size_t max)
{
    *p = (struct printing){.types = NULL};
    buf_init(&p->text, max);
}

void printing_release(struct printing *p)
{
    for (size_t i = 0; i < p->field_count; i++)
        free(p->fields[i].path);
    free(p->fields);
    buf_release(&p->text);
}

void printing_put_fields(FILE *out, const struct printing *p)
{
    fputc('[', out);
    for (size_t i = 0; i < p->field_count; i++)
        fprintf(out, "%s[\"%s\",%zu,%zu]", i > 0 ? "," : "", p->fields[i].path,
                p->fields[i].begin, p->fields[i].end);
    fputc(']', out);
}

static struct slice text_of(const struct printing *p,
                            const struct printed_field *field)
{
    return slice_of(p->text.data + field->begin, field->end - field->begin);
}

bool printing_has_field(const struct printing *p, const struct printing *other,
                        const struct printed_field *field)
{
    for (size_t i = 0; i < p->field_count; i++)
        if (strcmp(p->fields[i].path, field->path) == 0 &&
            slice_equal(text_of(p, &p->fields[i]), text_of(other, field)))
            return true;
    return false;
}

static void add_bytes(struct printing *p, const void *data, size_t size)
{
    struct buf *out = &p->text;
    if (buf_append(out, data, size) == ERR_OK || out->max < 3)
        return;
    if (out->size < out->max - 3)
        buf_append(out, data, out->max - 3 - out->size);
    out->size = out->max - 3;
    memcpy(buf_reserve(out, 3), "...", 3);
    out->size = out->max;
}

static void add(struct printing *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void add(struct printing *out, const char *format, ...)
{
    if (strchr(format, '%') == NULL) {
        add_bytes(out, format, strlen(format));
        return;
    }
    char text[256];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (size > 0)
        add_bytes(out, text, strlen(text));
}

// --- Bytes -------------------------------------------------------------------

static bool is_printed(unsigned char byte)
{
    return (byte >= ' ' && byte < 0x7f) || byte == '\n' || byte == '\t';
}

static bool is_text(struct slice bytes)
{
    for (size_t i = 0; i < bytes.size; i++)
        if (!is_printed(bytes.data[i]))
            return false;
    return true;
}

static void add_text(struct printing *out, struct slice text, size_t true_size)
{
    if (out->is_terse && text.size == true_size &&
        true_size > 2 * (size_t)TERSE_SHOWN) {
        // The end has an error's reason, or the latest Appends.
        add_text(out, slice_of(text.data, TERSE_SHOWN / 2), TERSE_SHOWN / 2);
        add(out, "...");
        text = slice_of(text.data + text.size - TERSE_SHOWN, TERSE_SHOWN);
        true_size = text.size;
    }
    bool is_brief = out->is_terse && text.size < true_size;
    size_t most = is_brief ? TERSE_SHOWN / 2 : TEXT_SHOWN;
    size_t shown = text.size < most ? text.size : most;
    for (size_t i = 1; is_brief && i < shown; i++)
        if (text.data[i] == '\n') // a test's filler follows the value's name
            shown = i;
    add(out, "\"");
    for (size_t i = 0; i < shown; i++) {
        unsigned char byte = text.data[i];
        if (byte == '\n')
            add(out, "\\n");
        else if (byte == '\t')
            add(out, "\\t");
        else if (byte == '"' || byte == '\\')
            add(out, "\\%c", byte);
        else if (is_printed(byte))
            add_bytes(out, &byte, 1);
        else
            add(out, "\\x%02x", byte);
    }
    add(out, "\"");
    if (shown < true_size)
        add(out, "... (%zu bytes)", true_size);
}

// Prints the run of text or of zeros that `rest` begins with, or else one byte.
// Returns how many bytes that is.
static size_t add_run(struct printing *out, struct slice rest)
{
    size_t text = 0;
    size_t zeros = 0;
    while (text < rest.size && rest.data[text] >= ' ' && rest.data[text] < 0x7f)
        text++;
    while (zeros < rest.size && rest.data[zeros] == 0)
        zeros++;
    if (text >= RUN_MIN) {
        add_text(out, slice_of(rest.data, text), text);
        return text;
    }
    add(out, "%02x", rest.data[0]);
    if (zeros < RUN_MIN)
        return 1;
    add(out, "*%zu", zeros);
    return zeros;
}

static void print_bytes(struct printing *out, struct slice bytes,
                        size_t true_size)
{
    if (is_text(bytes)) {
        add_text(out, bytes, true_size);
        return;
    }
    if (out->is_terse) {
        add(out, "%zu bytes", true_size);
        return;
    }
    size_t at = 0;
    for (size_t runs = 0; at < bytes.size && runs < RUNS_SHOWN; runs++) {
        add(out, at == 0 ? "<" : " ");
        at += add_run(out, slice_of(bytes.data + at, bytes.size - at));
    }
    add(out, ">");
    if (at < true_size)
        add(out, "... (%zu bytes)", true_size);
}

// --- Fields without a name
// ----------------------------------------------------

// Is it a message, as far as one can tell without its type? Bytes that happen
// to be one are rare.
static bool is_message(struct slice bytes)
{
    struct wire_field field;
    while (wire_next(&bytes, &field)) // ends: each takes a byte at least
        if (field.number > NUMBER_MAX)
            return false;
    return bytes.size == 0;
}

// Fields by their numbers, 1: 7, 2: "text"; `before` stands before the first.
static void add_unknown(struct printing *out, struct slice bytes,
                        const char *before, int depth)
{
    struct wire_field field;
    while (wire_next(&bytes, &field)) { // ends: each takes a byte at least
        add(out, "%s%" PRIu32 ": ", before, field.number);
        before = ", ";
        if (field.type != WIRE_LENGTH) {
            add(out, "%" PRIu64, field.value);
        } else if (is_text(field.bytes) || depth == DEPTH_MAX ||
                   !is_message(field.bytes)) {
            print_bytes(out, field.bytes, field.bytes.size);
        } else {
            add(out, "{");
            add_unknown(out, field.bytes, "", depth + 1);
            add(out, "}");
        }
    }
}

// A field that the message's type does not have, such as one that a student has
// added to it after this program was built.
static void add_unknown_field(struct printing *out,
                              const ProtobufCMessageUnknownField *field,
                              const char *before)
{
    struct buf whole; // its tag, and what the library has kept
    buf_init(&whole, field->len + VARINT_MAX);
    uint64_t tag = (uint64_t)field->tag << 3 | (uint64_t)field->wire_type;
    for (; tag >= 0x80; tag >>= 7)
        buf_append(&whole, &(unsigned char){(tag & 0x7f) | 0x80}, 1);
    buf_append(&whole, &(unsigned char){(unsigned char)tag}, 1);
    buf_append(&whole, field->data, field->len);
    add_unknown(out, buf_slice(&whole), before, 0);
    buf_release(&whole);
}

// --- Values ------------------------------------------------------------------

static void add_message(struct printing *out, const ProtobufCMessage *message,
                        int depth);

static void add_fields(struct printing *out, const ProtobufCMessage *message,
                       int depth);

static void add_enum(struct printing *out, const ProtobufCEnumDescriptor *type,
                     int value)
{
    const ProtobufCEnumValue *named =
        protobuf_c_enum_descriptor_get_value(type, value);
    if (named != NULL)
        add(out, "%s", named->name);
    else
        add(out, "%d", value);
}

// A random identifier is cut to its last digits, or it would fill the row.
static void add_number(struct printing *out,
                       const ProtobufCFieldDescriptor *field, uint64_t number)
{
    bool is_client = strcmp(field->name, "client") == 0;
    bool is_named_so = is_client || strcmp(field->name, "replica") == 0 ||
                       strcmp(field->name, "ticket") == 0;
    bool is_random = field->type == PROTOBUF_C_TYPE_FIXED64 && out->is_terse;
    const char *name = is_client && out->sessions != NULL
                           ? session_name(out->sessions, number)
                           : NULL;
    if (name != NULL)
        add(out, "%s", name);
    else if (number == UINT64_MAX && out->is_terse)
        add(out, "%s", strcmp(field->name, "number") == 0 ? "newest" : "max");
    else if (number > UINT32_MAX && (is_named_so || is_random))
        add(out, "..%06" PRIu64, number % 1000000);
    else
        add(out, "%" PRIu64, number);
}

// The size of a value, of which a trace may have kept only the beginning.
static size_t true_size_of(const struct printing *out,
                           const ProtobufCFieldDescriptor *field,
                           struct slice kept)
{
    return out->cut.field == field && slice_equal(out->cut.kept, kept)
               ? out->cut.size
               : kept.size;
}

// `bytes` are the beginning of `size` bytes. False: they are not of that type,
// or with `exact` they have fields that it lacks.
static bool add_packed(struct printing *out,
                       const ProtobufCMessageDescriptor *type,
                       struct slice bytes, size_t size, bool exact, int depth)
{
    struct mend_cut outer = out->cut;
    struct buf mended;
    buf_init(&mended, 2 * bytes.size + 64);
    bool readable =
        bytes.size == size || mend_message(&mended, type, bytes, &out->cut);
    if (bytes.size < size)
        bytes = buf_slice(&mended);
    ProtobufCMessage *message =
        readable ? protobuf_c_message_unpack(type, NULL, bytes.size, bytes.data)
                 : NULL;
    bool fits = message != NULL && (!exact || services_is_exact(message));
    if (fits)
        add_message(out, message, depth);
    protobuf_c_message_free_unpacked(message, NULL);
    buf_release(&mended);
    out->cut = outer;
    return fits;
}

static void add_data(struct printing *out,
                     const ProtobufCFieldDescriptor *field,
                     const ProtobufCBinaryData *data, int depth)
{
    struct slice bytes = slice_of(data->data, data->len);
    size_t size = true_size_of(out, field, bytes);
    const char *rest = out->types;
    const ProtobufCMessageDescriptor *type = NULL;
    while ((type = services_next_type(&rest, out->package, field->name)))
        if (add_packed(out, type, bytes, size, true, depth))
            return;
    print_bytes(out, bytes, size);
}

// The value at `at`, as the generated struct holds it.
static void add_value(struct printing *out,
                      const ProtobufCFieldDescriptor *field, const void *at,
                      int depth)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
        add(out, "%" PRId32, *(const int32_t *)at);
        return;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
        add(out, "%" PRId64, *(const int64_t *)at);
        return;
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
        add(out, "%" PRIu32, *(const uint32_t *)at);
        return;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        add_number(out, field, *(const uint64_t *)at);
        return;
    case PROTOBUF_C_TYPE_FLOAT:
        add(out, "%g", (double)*(const float *)at);
        return;
    case PROTOBUF_C_TYPE_DOUBLE:
        add(out, "%g", *(const double *)at);
        return;
    case PROTOBUF_C_TYPE_BOOL:
        add(out, "%s", *(const protobuf_c_boolean *)at ? "true" : "false");
        return;
    case PROTOBUF_C_TYPE_ENUM:
        add_enum(out, field->descriptor, *(const int *)at);
        return;
    case PROTOBUF_C_TYPE_STRING: {
        struct slice text = slice_text(*(const char *const *)at);
        add_text(out, text, true_size_of(out, field, text));
        return;
    }
    case PROTOBUF_C_TYPE_BYTES:
        add_data(out, field, at, depth);
        return;
    case PROTOBUF_C_TYPE_MESSAGE:
        add_message(out, *(const ProtobufCMessage *const *)at, depth);
        return;
    }
}

static size_t size_of(ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_FLOAT:
        return 4;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return 8;
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(protobuf_c_boolean);
    case PROTOBUF_C_TYPE_ENUM:
        return sizeof(int);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    }
    abort();
}

// --- Fields ------------------------------------------------------------------

static const void *member(const ProtobufCMessage *message, unsigned offset)
{
    return (const char *)message + offset;
}

static bool is_listed(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

// In the course's messages 0 stands for "none" in these fields. Students'
// messages are in other packages.
static bool is_none(const ProtobufCMessageDescriptor *type,
                    const ProtobufCFieldDescriptor *field, const void *at)
{
    static const char *const packages[] = {"kv", "px", "shard", "txn", NULL};
    static const char *const names[] = {"accepted", "ballot",   "client",
                                        "promised", "sequence", NULL};
    if (field->type != PROTOBUF_C_TYPE_UINT64 &&
        field->type != PROTOBUF_C_TYPE_FIXED64)
        return false;
    return is_listed(type->package_name, packages) &&
           is_listed(field->name, names) && *(const uint64_t *)at == 0;
}

// Is there something to show of a field that is not repeated?
static bool is_there(const ProtobufCMessage *message,
                     const ProtobufCFieldDescriptor *field)
{
    const void *at = member(message, field->offset);
    const void *quantifier = member(message, field->quantifier_offset);
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
        return *(const uint32_t *)quantifier == field->id;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return *(const void *const *)at != NULL;
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        const char *text = *(const char *const *)at;
        return text != NULL && text[0] != '\0';
    }
    if (field->label == PROTOBUF_C_LABEL_OPTIONAL)
        return *(const protobuf_c_boolean *)quantifier;
    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return ((const ProtobufCBinaryData *)at)->len > 0;
    return !is_none(message->descriptor, field, at);
}

static bool is_wanted(const struct printing *out,
                      const ProtobufCFieldDescriptor *field, const void *at,
                      int depth)
{
    struct printing item = *out;
    item.lists_fields = false;
    buf_init(&item.text, ITEM_BYTES);
    add_value(&item, field, at, depth);
    bool found = false;
    size_t offset = 0;
    for (size_t i = 0; out->wanted != NULL && out->wanted[i] != NULL; i++)
        found = found || slice_find(buf_slice(&item.text),
                                    slice_text(out->wanted[i]), &offset);
    buf_release(&item.text);
    return found;
}

// Prints `items_max` of the items, which are more than that.
static void add_some_items(struct printing *out,
                           const ProtobufCFieldDescriptor *field,
                           const char *items, size_t count, int depth)
{
    size_t size = size_of(field->type);
    size_t others = out->items_max; // that fit beside the wanted ones
    for (size_t i = 0; i < count && others > 0; i++)
        others -= is_wanted(out, field, items + i * size, depth);
    add(out, "[");
    for (size_t i = 0, shown = 0; i < count && shown < out->items_max; i++) {
        bool wanted = is_wanted(out, field, items + i * size, depth);
        if (!wanted && others == 0)
            continue;
        others -= !wanted;
        shown++;
        add_value(out, field, items + i * size, depth);
        add(out, ", ");
    }
    add(out, "%zu more]", count - out->items_max);
}

static void add_items(struct printing *out,
                      const ProtobufCFieldDescriptor *field, const char *items,
                      size_t count, int depth)
{
    if (out->items_max > 0 && count > out->items_max &&
        (field->type == PROTOBUF_C_TYPE_MESSAGE ||
         field->type == PROTOBUF_C_TYPE_BYTES)) {
        add_some_items(out, field, items, count, depth);
        return;
    }
    size_t shown = count < ITEMS_SHOWN ? count : ITEMS_SHOWN;
    add(out, "[");
    for (size_t i = 0; i < shown; i++) {
        add(out, "%s", i > 0 ? ", " : "");
        add_value(out, field, items + i * size_of(field->type), depth);
    }
    if (shown < count)
        add(out, ", ... (%zu of them)", count);
    add(out, "]");
}

static bool prints_as(const struct printing *out,
                      const ProtobufCFieldDescriptor *field, const void *at,
                      const char *text)
{
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        return false;
    struct printing value;
    printing_init(&value, strlen(text) + 1);
    value.sessions = out->sessions;
    add_value(&value, field, at, 1);
    bool is_equal = slice_equal(buf_slice(&value.text), slice_text(text));
    printing_release(&value);
    return is_equal;
}

static bool is_hidden(const struct printing *out, const char *type,
                      const ProtobufCFieldDescriptor *field, const void *at)
{
    for (size_t i = 0; out->hidden != NULL && out->hidden[i] != NULL; i++) {
        const char *name = out->hidden[i];
        if (strncmp(name, type, strlen(type)) == 0 && name[strlen(type)] == '.')
            name += strlen(type) + 1;
        if (strncmp(name, field->name, strlen(field->name)) != 0)
            continue;
        const char *rest = name + strlen(field->name);
        if (*rest == '\0' || (strncmp(rest, ": ", 2) == 0 &&
                              prints_as(out, field, at, rest + 2)))
            return true;
    }
    return false;
}

// A message's verdict is its first flag or status.
static bool is_minor_flag(const ProtobufCMessage *message,
                          const ProtobufCFieldDescriptor *field)
{
    if (field->type != PROTOBUF_C_TYPE_BOOL ||
        *(const protobuf_c_boolean *)member(message, field->offset))
        return false;
    for (const ProtobufCFieldDescriptor *f = message->descriptor->fields;
         f < field; f++)
        if (f->type == PROTOBUF_C_TYPE_BOOL || f->type == PROTOBUF_C_TYPE_ENUM)
            return true;
    return false;
}

// Fields are sent in order, so a record with later data has not cut this one.
static bool is_recorded(const struct printing *out,
                        const ProtobufCMessage *message,
                        const ProtobufCFieldDescriptor *field)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;
    const void *values = NULL;
    while (out->is_partial && ++field < type->fields + type->n_fields)
        if (field == out->cut.field ||
            (field->type == PROTOBUF_C_TYPE_MESSAGE &&
             wire_values(message, field, &values) > 0))
            return true;
    return !out->is_partial;
}

// In some fields 0 is a number like any other.
static bool is_default(const struct printing *out,
                       const ProtobufCMessage *message,
                       const ProtobufCFieldDescriptor *field, const void *at)
{
    static const char *const from_zero[] = {
        "task", "shard", "instance", "slot", "number", "origin", NULL};
    if (out->shows_zeros && is_recorded(out, message, field))
        return false;
    if (out->is_partial) // the record may end before the field
        return prints_as(out, field, at, "0") ||
               prints_as(out, field, at, "false");
    return !is_listed(field->name, from_zero) && prints_as(out, field, at, "0");
}

// Does the field only wrap the fields of another message?
static bool is_wrapper(const ProtobufCFieldDescriptor *field)
{
    static const char *const names[] = {"attempt", "id",  "batch", "state",
                                        "piece",   "txn", NULL};
    return field->type == PROTOBUF_C_TYPE_MESSAGE &&
           field->label != PROTOBUF_C_LABEL_REPEATED &&
           is_listed(field->name, names);
}

static void add_name(struct printing *out,
                     const ProtobufCFieldDescriptor *field)
{
    static const char *const obvious[] = {
        "key", "value", "operations", "ops", "command", "batch", NULL};
    if (!out->is_terse)
        add(out, "%s: ", field->name);
    else if (field->type != PROTOBUF_C_TYPE_ENUM && !is_wrapper(field) &&
             !is_listed(field->name, obvious))
        add(out, "%s ", field->name);
}

// "name: value", behind a comma if it is not the first. Did it print anything?
static bool add_field(struct printing *out, const ProtobufCMessage *message,
                      const ProtobufCFieldDescriptor *field, bool first,
                      int depth)
{
    const void *at = member(message, field->offset);
    const void *quantifier = member(message, field->quantifier_offset);
    bool repeated = field->label == PROTOBUF_C_LABEL_REPEATED;
    size_t count = repeated ? *(const size_t *)quantifier : 0;
    bool shows_empty = out->shows_empty_lists && !out->is_partial &&
                       depth > 1 && field->type == PROTOBUF_C_TYPE_UINT64;
    if (repeated ? count == 0 && !shows_empty : !is_there(message, field))
        return false;
    if (out->is_terse && !repeated && is_minor_flag(message, field))
        return false;
    if ((out->is_terse || out->is_partial) && !repeated &&
        is_default(out, message, field, at))
        return false;
    if (is_hidden(out, message->descriptor->name, field, at))
        return false;
    if (!first)
        add(out, ", ");
    add_name(out, field);
    size_t outer = strlen(out->path);
    size_t begin = out->text.size;
    size_t listed = out->field_count;
    snprintf(out->path + outer, sizeof out->path - outer, "%s%s",
             outer > 0 ? "." : "", field->name);
    const char *package = out->package;
    out->package = message->descriptor->package_name;
    if (repeated)
        add_items(out, field, *(const char *const *)at, count, depth);
    else if (out->is_terse && is_wrapper(field))
        add_fields(out, *(const ProtobufCMessage *const *)at, depth);
    else
        add_value(out, field, at, depth);
    if (out->is_terse && out->text.size == begin)
        add(out, "empty %s", field->name);
    if (out->is_terse && strcmp(message->descriptor->name, "kv.Answer") == 0 &&
        strcmp(field->name, "queued") == 0)
        add(out, " (it waits for a lock)");
    out->package = package;
    if (out->lists_fields && out->field_count == listed &&
        out->text.size > begin && (outer == 0 || !out->outermost)) {
        out->fields = xrealloc(out->fields, (listed + 1) * sizeof *out->fields);
        out->fields[out->field_count++] =
            (struct printed_field){xstrdup(out->path), begin, out->text.size};
    }
    out->path[outer] = '\0';
    return true;
}

static void add_fields(struct printing *out, const ProtobufCMessage *message,
                       int depth)
{
    if (depth >= DEPTH_MAX) {
        add(out, "...");
        return;
    }
    const ProtobufCMessageDescriptor *type = message->descriptor;
    bool first = true;
    for (unsigned i = 0; i < type->n_fields; i++)
        if (add_field(out, message, &type->fields[i], first, depth + 1))
            first = false;
    for (unsigned i = 0; i < message->n_unknown_fields; i++) {
        add_unknown_field(out, &message->unknown_fields[i], first ? "" : ", ");
        first = false;
    }
}

static void add_message(struct printing *out, const ProtobufCMessage *message,
                        int depth)
{
    bool has_braces = depth > 0 || !out->is_bare;
    if (out->is_terse && strcmp(message->descriptor->name, "kv.Batch") == 0)
        has_braces = false; // only its list is shown
    add(out, "%s", has_braces ? "{" : "");
    add_fields(out, message, depth);
    add(out, "%s", has_braces ? "}" : "");
}

void print_message(struct printing *out, const ProtobufCMessage *message)
{
    add_message(out, message, 0);
}

void print_value(struct printing *out, const char *package,
                 const ProtobufCFieldDescriptor *field, const void *values,
                 size_t i)
{
    out->package = package;
    add_value(out, field, (const char *)values + i * size_of(field->type), 0);
}

void print_packed(struct printing *out, const ProtobufCMessageDescriptor *type,
                  struct slice bytes, size_t true_size)
{
    out->is_partial = bytes.size < true_size;
    if (type != NULL && add_packed(out, type, bytes, true_size, false, 0)) {
        if (bytes.size < true_size && out->is_terse)
            add(out, ", ...");
        else if (bytes.size < true_size)
            add(out, "... (%zu of %zu bytes)", bytes.size, true_size);
    } else if (type == NULL && bytes.size == true_size && is_message(bytes)) {
        add(out, "{");
        add_unknown(out, bytes, "", 0);
        add(out, "}");
    } else {
        print_bytes(out, bytes, true_size);
    }
}
