// self.h - which node the running code belongs to.
//
// In a process there is one node; in a simulation the scheduler says which one
// runs. Only the libraries in common/ use this: the log prints the node's name,
// the durable store asks whether to crash at this point. Lab code gets its name
// from its arguments.
#ifndef COMMON_RUNTIME_SELF_H
#define COMMON_RUNTIME_SELF_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"

enum {
    SELF_NAME_MAX = 32, // bytes, with the final NUL
    SELF_RELEASED = 64,
};

struct hint_table;
struct stack_note;

// Where a node can be made to crash. Written in full in fault pages, traces
// and messages: do not renumber.
enum crash_kind {
    CRASH_NONE = 0,
    CRASH_BEFORE_HANDLER = 1,
    CRASH_BEFORE_REPLY = 2, // the handler ran, its reply is not yet sent
    CRASH_AFTER_REPLY = 3,
    CRASH_BEFORE_PUT = 4, // disk_put and disk_remove: nothing is durable yet
    CRASH_AFTER_PUT = 5,  // durable, the caller does not know
    CRASH_OUTFILE_BEGIN = 6,
    CRASH_OUTFILE_APPEND = 7, // half of the bytes are in the file
    CRASH_BEFORE_COMMIT = 8,
    CRASH_AFTER_COMMIT = 9,
    CRASH_BEFORE_LOAD = 10, // a received state is not yet unpacked
};

// What a harness can make of a node's disk (disk.h, journal.h).
enum disk_state {
    DISK_WORKS = 0,
    DISK_FULL = 1, // no file gets longer
    DISK_FAILS =
        2, // no flush ends, and each loses some of what it was to write
};

struct self {
    char name[SELF_NAME_MAX]; // "-" until self_set_name()
    atomic_uint seeds;        // random_seed() calls so far
    int64_t begun_ms;         // of its test, by clock.h; 0: it is not tested
    atomic_bool is_in_line;   // its last print has not ended with a newline
    // All may be NULL; called from any thread of the node, without locks.
    // Of not_implemented and not_yet (unsolved.h).
    void (*on_unsolved)(void *arg, const char *what);
    void (*on_log)(void *arg, const char *line, size_t size);
    // Of output.h: a printed line, or a part of one, without the newline.
    void (*on_print)(void *arg, struct slice text, bool begins_line);
    void (*on_crash_point)(void *arg, enum crash_kind kind, const char *what);
    // Whether the next call of on_crash_point will crash, so that the caller
    // can prepare for it only then. Must be right; NULL: unknown.
    bool (*is_crash_next)(void *arg, enum crash_kind kind, const char *what);
    enum disk_state (*disk_state)(void *arg);
    void *arg;
    void (*on_stack)(void *arg, const struct stack_note *note); // stack.h
    // Memory that is still to be freed (common/rpc/released.h).
    void *_Atomic released[SELF_RELEASED];
    atomic_uint released_count;
    struct hint_table *_Atomic hints; // hint.h; NULL: it is not tested
    bool is_by_hand; // no harness runs this program (random_id)
};

// This node's. Never NULL, valid until the node ends.
struct self *self_get(void);

// Names this node; `name` is copied, cut to SELF_NAME_MAX - 1 bytes.
void self_set_name(const char *name);

// A crash point: a place where a harness can make the node crash. `what` is the
// method, or the file's name without its directories. Returns unless the node
// crashes here.
void self_crash_point(enum crash_kind kind, const char *what);

enum disk_state self_disk_state(void);

// "before the handler of", to be followed by what. Static, never NULL.
const char *crash_kind_text(enum crash_kind kind);

#endif
