#include "grading/harness/trace/state_log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "common/runtime/random.h"
#include "grading/harness/trace/print_message.h"
#include "grading/harness/trace/services.h"
#include "grading/harness/trace/wire.h"

enum {
    NAME_BYTES = 64,
    STATE_BYTES = 1 << 16,
    TEXT_BYTES = 600, // limit per value
    FIELDS_MAX = 64,
    STATES_MAX = 4 * FAULT_NODES_MAX,
};

struct record {
    int64_t time_ns;
    char node[NAME_BYTES], package[NAME_BYTES], service[NAME_BYTES];
    size_t size;
    uint8_t *bytes; // owned
};

// The state of one service on one node.
struct state {
    struct record last;
    char note[NAME_BYTES];
    bool changed;                     // changed since it was last printed
    uint64_t printed[FIELDS_MAX + 1]; // hashes of the fields, and of the note
};

struct states {
    const struct story *story;
    FILE *out;
    const char *comma;
    size_t item;
    size_t count;
    struct state all[STATES_MAX];
};

static bool read_record(FILE *in, struct record *r)
{
    r->bytes = NULL;
    if (in == NULL ||
        fscanf(in, "%18" SCNd64 " %63s %63s %63s %9zu", &r->time_ns, r->node,
               r->package, r->service, &r->size) != 5 ||
        fgetc(in) != '\n' || r->size > STATE_BYTES)
        return false;
    r->bytes = xmalloc(r->size + 1);
    return fread(r->bytes, 1, r->size, in) == r->size;
}

// Applies a record, and takes ownership of its bytes.
static void apply(struct states *x, const struct record *r)
{
    bool is_note = strcmp(r->package, "-") == 0;
    struct state *own = NULL;
    for (size_t i = 0; i < x->count; i++) {
        struct state *s = &x->all[i];
        if (strcmp(s->last.node, r->node) != 0)
            continue;
        if (is_note) {
            memcpy(s->note, r->service, sizeof s->note);
            s->changed = true;
        } else if (strcmp(s->last.service, r->service) == 0) {
            own = s;
        }
    }
    if (own == NULL && !is_note && x->count < STATES_MAX)
        own = &x->all[x->count++];
    free(own != NULL ? own->last.bytes : r->bytes);
    if (own == NULL)
        return;
    own->last = *r;
    own->note[0] = '\0';
    own->changed = true;
}

// Identifies the values of a field, without the cost of printing them.
static uint64_t hash_field(const struct record *r, uint32_t number)
{
    struct slice rest = slice_of(r->bytes, r->size);
    struct wire_field field;
    uint64_t hash = 1;
    for (const uint8_t *at = rest.data; wire_next(&rest, &field);
         at = rest.data)
        if (field.number == number)
            hash = random_mix(hash, random_hash(at, (size_t)(rest.data - at)));
    return hash;
}

// Prints a change up to its values; returns false if field `i` is unchanged.
static bool begin_change(struct states *x, struct state *s, unsigned i,
                         const char *name, uint64_t hash)
{
    if (s->printed[i] == hash)
        return false;
    s->printed[i] = hash;
    fprintf(x->out, "%s[%zu,", x->comma, x->item);
    json_put(x->out, slice_text(s->last.node));
    fputc(',', x->out);
    json_put(x->out, slice_text(s->last.service));
    fprintf(x->out, ",\"%s\",[", name);
    x->comma = ",\n";
    return true;
}

static const char *types_of(const struct states *x, const char *node)
{
    for (size_t i = 0; i < x->story->node_count; i++)
        if (strcmp(x->story->nodes[i].name, node) == 0)
            return x->story->nodes[i].bytes;
    return NULL;
}

static void print_fields(struct states *x, struct state *s,
                         const ProtobufCMessage *message)
{
    for (unsigned i = 0; i < message->descriptor->n_fields && i < FIELDS_MAX;
         i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (!begin_change(x, s, i, field->name,
                          hash_field(&s->last, field->id)))
            continue;
        const void *values = NULL;
        size_t count = wire_values(message, field, &values);
        for (size_t k = 0; k < count; k++) {
            struct printing value;
            printing_init(&value, TEXT_BYTES);
            value.types = types_of(x, s->last.node);
            value.lists_fields = true;
            value.outermost = true;
            print_value(&value, message->descriptor->package_name, field,
                        values, k);
            fputs(k > 0 ? ",{\"fields\":" : "{\"fields\":", x->out);
            printing_put_fields(x->out, &value);
            fputs(",\"text\":", x->out);
            json_put(x->out, buf_slice(&value.text));
            fputc('}', x->out);
            printing_release(&value);
        }
        fputs("]]", x->out);
    }
}

static void print_changes(struct states *x, struct state *s)
{
    const struct record *r = &s->last;
    char *name = xasprintf("%s.Status", r->service);
    const ProtobufCMethodDescriptor *status = services_method(r->package, name);
    free(name);
    s->changed = false;
    ProtobufCMessage *message =
        status != NULL
            ? protobuf_c_message_unpack(status->output, NULL, r->size, r->bytes)
            : NULL;
    if (message == NULL)
        return;
    print_fields(x, s, message);
    protobuf_c_message_free_unpacked(message, NULL);
    if (begin_change(x, s, FIELDS_MAX, "",
                     random_hash(s->note, strlen(s->note)))) {
        fputs("{\"text\":", x->out);
        json_put(x->out, slice_text(s->note));
        fputs("}]]", x->out);
    }
}

void state_log_print(FILE *out, const struct scene *s, const bool *shown,
                     const char *folder)
{
    char *path = xasprintf("%s/log/.states", folder);
    FILE *in = fopen(path, "re");
    struct states *x = xcalloc(1, sizeof *x);
    x->story = s->story;
    x->out = out;
    x->comma = "";
    struct record next;
    bool more = read_record(in, &next);
    fputc('[', out);
    for (; x->item < s->count; x->item++) {
        for (; more && next.time_ns <= s->items[x->item].time_ns;
             more = read_record(in, &next))
            apply(x, &next);
        for (size_t i = 0; i < x->count && shown[x->item]; i++)
            if (x->all[i].changed)
                print_changes(x, &x->all[i]);
    }
    fputc(']', out);
    for (size_t i = 0; i < x->count; i++)
        free(x->all[i].last.bytes);
    if (in != NULL)
        fclose(in);
    free(next.bytes);
    free(x);
    free(path);
}
