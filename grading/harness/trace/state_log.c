// state_log.c - converts the nodes' recorded states to JSON, so that the HTML
// page of a run can show each node's state at any event. page.c calls it, and
// states.js reads the result.
//
// A *state* is the reply of one service's Status method on one node. The file
// log/.states (seeds/states.h) has a record with the whole state each time that
// it changes. To keep the page small, the output has only the fields that have
// changed. It is an array of *changes*, in order of time:
//
//     [ITEM, NODE, SERVICE, FIELD, [VALUE, ...]]
//     [42, "s1", "ServerInspect", "keys", [{"fields": [], "text": "3"}]]
//
// ITEM is the index of an *item* of the timeline: an event or a test action.
// The page omits some items, so a change is listed at the first shown item that
// is not earlier than the change.
//
// A repeated field has a VALUE for each element. If a value is a message, its
// `fields` say where each of its fields lies in `text`, as [NAME, BEGIN, END].
// The FIELD "" holds a note on the node, such as "dead".
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "common/runtime/random.h"
#include "grading/harness/trace/page_private.h"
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

// One entry of log/.states.
struct record {
    int64_t time_ns;
    char node[NAME_BYTES], package[NAME_BYTES], service[NAME_BYTES];
    size_t size;
    uint8_t *bytes; // owned
};

// The state of one service on one node.
struct state {
    struct record last; // its latest record
    // Why that record is out of date, such as "dead"; otherwise "".
    char note[NAME_BYTES];
    bool changed; // since it was last printed
    // The hash of each field as it was last printed, and then that of the note.
    uint64_t printed[FIELDS_MAX + 1];
};

// The replay: the current state of each service, and the output so far.
struct states {
    const struct story *story; // the run's nodes and their traces
    FILE *out;
    const char *comma; // goes before the next change; "" before the first
    size_t item;       // the timeline's item that the replay has reached
    size_t count;
    struct state all[STATES_MAX];
};

// Reads a line "TIME_NS NODE PACKAGE SERVICE SIZE", and then SIZE bytes of
// encoded state. Returns false at the end or on damage. In either case, the
// caller frees the record's bytes.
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

// Applies a record, and takes ownership of its bytes. A record with the package
// "-" is a note on all services of its node, and `service` is the note's text.
static void apply(struct states *states, const struct record *record)
{
    bool is_note = strcmp(record->package, "-") == 0;
    struct state *replaced = NULL;
    for (size_t i = 0; i < states->count; i++) {
        struct state *state = &states->all[i];
        if (strcmp(state->last.node, record->node) != 0)
            continue;
        if (is_note) {
            memcpy(state->note, record->service, sizeof state->note);
            state->changed = true;
        } else if (strcmp(state->last.service, record->service) == 0) {
            replaced = state;
        }
    }
    if (replaced == NULL && !is_note && states->count < STATES_MAX)
        replaced = &states->all[states->count++];
    // The record replaces its service's previous one. A note, or a record that
    // finds the table full, is not kept.
    free(replaced != NULL ? replaced->last.bytes : record->bytes);
    if (replaced == NULL)
        return;
    replaced->last = *record;
    replaced->note[0] = '\0';
    replaced->changed = true;
}

// Returns a hash of a field's values, which is cheaper than printing them. It
// covers the encoded bytes of each occurrence. An absent field yields 1, which
// differs from the initial 0 in `printed`, so it too is printed once.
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

// Prints the beginning of a change, up to its list of values, and returns true.
// The caller then prints the values and the closing "]]". If the field had the
// same hash when it was last printed, prints nothing and returns false.
static bool begin_change(struct states *states, struct state *state,
                         unsigned field_index, const char *name, uint64_t hash)
{
    if (state->printed[field_index] == hash)
        return false;
    state->printed[field_index] = hash;
    fprintf(states->out, "%s[%zu,", states->comma, states->item);
    json_put(states->out, slice_text(state->last.node));
    fputc(',', states->out);
    json_put(states->out, slice_text(state->last.service));
    fprintf(states->out, ",\"%s\",[", name);
    states->comma = ",\n";
    return true;
}

// A protobuf field of the type `bytes` may hold an encoded message. Returns the
// test's list of these messages' types for the node (grading/cluster.h), with
// which they can be printed as text. Returns NULL if there is none.
static const char *types_of(const struct states *states, const char *node)
{
    for (size_t i = 0; i < states->story->node_count; i++)
        if (strcmp(states->story->nodes[i].name, node) == 0)
            return states->story->nodes[i].bytes;
    return NULL;
}

// Prints a change for each field of the state whose value is new.
static void print_fields(struct states *states, struct state *state,
                         const ProtobufCMessage *message)
{
    for (unsigned i = 0; i < message->descriptor->n_fields && i < FIELDS_MAX;
         i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (!begin_change(states, state, i, field->name,
                          hash_field(&state->last, field->id)))
            continue;
        const void *values = NULL;
        size_t count = wire_values(message, field, &values);
        for (size_t k = 0; k < count; k++) {
            struct printing value;
            printing_init(&value, TEXT_BYTES);
            value.types = types_of(states, state->last.node);
            // states.js needs the positions of the value's top-level fields.
            value.lists_fields = true;
            value.outermost = true;
            print_value(&value, message->descriptor->package_name, field,
                        values, k);
            fputs(k > 0 ? ",{\"fields\":" : "{\"fields\":", states->out);
            printing_put_fields(states->out, &value);
            fputs(",\"text\":", states->out);
            json_put(states->out, buf_slice(&value.text));
            fputc('}', states->out);
            printing_release(&value);
        }
        fputs("]]", states->out);
    }
}

// Prints what has changed in a state. A state of an unknown type, or a damaged
// one, is skipped.
static void print_changes(struct states *states, struct state *state)
{
    const struct record *r = &state->last;
    char *name = xasprintf("%s.Status", r->service);
    const ProtobufCMethodDescriptor *status = services_method(r->package, name);
    free(name);
    state->changed = false;
    ProtobufCMessage *message =
        status != NULL
            ? protobuf_c_message_unpack(status->output, NULL, r->size, r->bytes)
            : NULL;
    if (message == NULL)
        return;
    print_fields(states, state, message);
    protobuf_c_message_free_unpacked(message, NULL);
    // The note is printed like one more field, with the name "".
    if (begin_change(states, state, FIELDS_MAX, "",
                     random_hash(state->note, strlen(state->note)))) {
        fputs("{\"text\":", states->out);
        json_put(states->out, slice_text(state->note));
        fputs("}]]", states->out);
    }
}

// Replays the records alongside the items. A missing or damaged file ends the
// array early.
void state_log_print(const struct page *page, const char *dir)
{
    const struct timeline *run = &page->run;
    FILE *in = timeline_open(dir, "log/.states");
    struct states *states = xcalloc(1, sizeof *states);
    states->story = run->story;
    states->out = page->out;
    states->comma = "";
    struct record next;
    bool has_next = read_record(in, &next);
    fputc('[', page->out);
    for (; states->item < run->item_count; states->item++) {
        // Apply all records up to this item's time. Then print what has
        // changed, unless the page hides the item.
        for (; has_next && next.time_ns <= run->items[states->item].time_ns;
             has_next = read_record(in, &next))
            apply(states, &next);
        bool is_shown = page_first_view(page, states->item) < VIEWS;
        for (size_t i = 0; i < states->count && is_shown; i++)
            if (states->all[i].changed)
                print_changes(states, &states->all[i]);
    }
    fputc(']', page->out);
    for (size_t i = 0; i < states->count; i++)
        free(states->all[i].last.bytes);
    if (in != NULL)
        fclose(in);
    free(next.bytes);
    free(states);
}
