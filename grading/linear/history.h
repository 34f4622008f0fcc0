// history.h - what clients saw of a key/value service, in memory.
//
// One record an operation: who called what, when, and what came of it. Texts
// are borrowed: from the file that is mapped, or from memory that the history
// keeps. Not locked: one thread fills it; then any number may read it.
#ifndef GRADING_LINEAR_HISTORY_H
#define GRADING_LINEAR_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"
#include "grading/linear/texts.h"

enum linear_kind {
    LINEAR_GET,    // read
    LINEAR_PUT,    // write
    LINEAR_APPEND, // a missing key counts as empty
    LINEAR_CAS,    // argument, if the value is `expected`
    LINEAR_VPUT,   // argument, if the version is `wanted`; then that is + 1

    // A lock; `argument` is the holder. Where it does not matter who releases
    // it, all operations have the same one.
    LINEAR_ACQUIRE, // NO: it was held
    LINEAR_RELEASE, // NO: it was not held by `argument`
    // A set of `argument`s, empty at the beginning.
    LINEAR_ADD,      // NO: it was in the set already
    LINEAR_REMOVE,   // NO: it was not in the set
    LINEAR_CONTAINS, // OK: it is in the set; NO: it is not
    // A queue, first in, first out; empty at the beginning.
    LINEAR_ENQUEUE, // argument
    LINEAR_DEQUEUE, // saw `result`, or LINEAR_SAW_ABSENT: it was empty
    // Of a type of your own, see model.h: `expected` is its name.
    LINEAR_MODEL_WRITE,
    LINEAR_MODEL_READ, // never changes the state
    // A transaction of several keys: see txns.h.
    LINEAR_TXN,
};

// All operations of a key are of one type.
enum linear_type {
    LINEAR_REGISTER,
    LINEAR_LOCK,
    LINEAR_SET,
    LINEAR_QUEUE,
    LINEAR_MODEL,
    LINEAR_TXNS, // of all keys together
};

static inline enum linear_type linear_type_of(uint8_t kind)
{
    return kind <= LINEAR_VPUT       ? LINEAR_REGISTER
           : kind <= LINEAR_RELEASE  ? LINEAR_LOCK
           : kind <= LINEAR_CONTAINS ? LINEAR_SET
           : kind <= LINEAR_DEQUEUE  ? LINEAR_QUEUE
           : kind < LINEAR_TXN       ? LINEAR_MODEL
                                     : LINEAR_TXNS;
}

enum linear_outcome {
    LINEAR_OK,
    LINEAR_NO,     // it ran and was refused: where `kind` can be
    LINEAR_MAYBE,  // it may happen at any moment after its call, or never
    LINEAR_FAILED, // it certainly did not happen
};

// What an operation says of the value that it found.
enum linear_seen {
    LINEAR_SAW_UNKNOWN, // nothing
    LINEAR_SAW_ABSENT,  // that there was none
    LINEAR_SAW_VALUE,   // `result`
};

enum {
    LINEAR_PENDING = -1,    // `ret` of an operation that has not returned
    LINEAR_NO_VERSION = -1, // `version` when no one has told it
};

// `seen` and `result` are of a Get that is OK, of an Append that tells what it
// found, and of a CAS that was refused and tells why. `version`: of a Get, and
// of a refused VPut. There are no versions in a key where no VPut is; a key
// that is missing has version 0.
struct linear_op {
    // Positions in the history, 0 or more; the call's is the lower. One
    // operation precedes another if its ret is below the other's call.
    int64_t call;
    int64_t ret; // or LINEAR_PENDING; means nothing if `outcome` is MAYBE

    uint32_t client;     // in `clients`
    uint32_t key;        // in `keys`
    uint8_t kind;        // enum linear_kind
    uint8_t outcome;     // enum linear_outcome
    uint8_t seen;        // enum linear_seen
    bool expects_absent; // a CAS for a key that is missing
    union {
        int32_t wanted;
        uint32_t first_act; // of a transaction: in the history's `acts`
    };
    union {
        int32_t version;
        uint32_t act_count;
    };
    uint32_t origin; // in a part of a history: its index in the whole

    struct slice argument; // what it writes; a Get has none
    struct slice expected; // of a CAS
    struct slice result;
};

// What a key begins with.
struct linear_begin {
    bool absent;
    struct slice value;
    bool is_guess; // it does not fit, but other values were left untried
};

// Something else that happened, for pictures: a fault, say.
struct linear_note {
    int64_t at; // a position
    struct slice who;
    struct slice text;
    int64_t mark; // private: of the event, see read/pair.h
};

// An event's place in its file.
struct linear_place {
    int64_t position;
    int64_t number;
};

struct linear_act;
struct linear_memory;
struct linear_model;

struct linear_history {
    struct linear_op *ops;
    size_t count;
    size_t room;
    // When it happened, if the file says so besides the positions: call and
    // ret of each operation, in nanoseconds. Else NULL.
    int64_t (*times)[2];
    struct linear_act *acts; // of transactions: see txns.h. Else NULL
    size_t act_count;
    size_t act_room;
    bool elle;    // acts are as Elle has them: see txns/elle.c
    bool ordered; // has no effect: real time always counts
    // Private: the kinds of text that were strings, see read/spelling.h.
    unsigned string_keys;
    unsigned string_values;

    struct texts clients;
    struct texts keys;
    struct linear_note *notes;
    size_t note_count;
    size_t note_room;

    // The value that each key begins with.
    bool begins_absent;     // true after init
    bool begins_any;        // of transactions: each key with a value of its own
    bool begins_with_state; // private: `init` is a state of the model
    struct slice init;
    struct linear_begin *begins;      // by key, if they differ; else NULL
    const struct linear_model *model; // of all operations; NULL: none

    // Of the positions that are to be shown, see linear_read_places(): "line"
    // or ":index", and by position the numbers. Else NULL.
    const char *place_name;
    struct linear_place *places;
    size_t place_count;
    // By position, the event's in the file, where events were put in the order
    // of their times. Else NULL.
    int64_t *in_file;
    size_t in_file_count;

    struct linear_memory *memory; // private: texts that it keeps
    void *mapped;                 // private: the file
    size_t mapped_size;
    size_t file_size; // of `mapped`, what the file filled
};

void linear_history_init(struct linear_history *h);
void linear_history_release(struct linear_history *h);

// An empty one whose keys begin as those of `other`.
void linear_history_init_like(struct linear_history *h,
                              const struct linear_history *other);

// A new record at the end, zeroed but for ret (pending) and the versions
// (none). Borrowed until the next is added.
struct linear_op *linear_history_add(struct linear_history *h);
// Room for so many in all: memory that is not filled costs nothing.
void linear_history_expect(struct linear_history *h, size_t count);
struct linear_note *linear_history_note(struct linear_history *h, int64_t at,
                                        struct slice who, struct slice text);

// `room` for times, of as many operations as `ops` has room for.
void linear_history_keep_times(struct linear_history *h);

// Copies the bytes; they stay as long as the history does.
struct slice linear_history_keep(struct linear_history *h, const void *data,
                                 size_t size);
// Both, one behind the other.
struct slice linear_history_join(struct linear_history *h, struct slice head,
                                 struct slice tail);
// So many bytes for the caller to fill.
unsigned char *linear_history_reserve(struct linear_history *h, size_t size);
// Texts that `from` keeps stay as long as *h does instead.
void linear_history_take_memory(struct linear_history *h,
                                struct linear_history *from);

// The same history, which shares all with *h, for one key: begins_absent and
// init are this one's.
struct linear_history linear_history_of(const struct linear_history *h,
                                        uint32_t key);

// How a position is shown: its unit, "line" for one, and its number.
const char *linear_place_name(const struct linear_history *h);
int64_t linear_place_of(const struct linear_history *h, int64_t position);

// The operation has an effect if it happens.
static inline bool linear_op_writes(const struct linear_op *op)
{
    bool reads = op->kind == LINEAR_GET || op->kind == LINEAR_CONTAINS ||
                 op->kind == LINEAR_MODEL_READ ||
                 (op->kind == LINEAR_DEQUEUE && op->seen == LINEAR_SAW_ABSENT);
    return !reads && op->outcome != LINEAR_NO && op->outcome != LINEAR_FAILED;
}

#endif
