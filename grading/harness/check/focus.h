// focus.h - remembers what a test's current check is about.
//
// A failed run has thousands of messages, and its report can show only a few.
// The focus says which ones matter: it lists the nodes, keys and operations
// that the test was checking. The harness sets it whenever a test reads a
// client's result, queries a node, counts calls or checks a history. A test can
// add items of its own:
//
//     focus_add(focus_now(), FOCUS_KEY, slice_text("k1"));
//
// The report always shows a call about the operation, key, slot, shard and
// method of the focus, if the run has one (trace/accused.h).
//
// The focus is in memory that outlives the test's process. After a failure it
// is saved in the run's directory, where the program `trace` reads it.
#ifndef GRADING_CHECK_FOCUS_H
#define GRADING_CHECK_FOCUS_H

#include <stdint.h>

#include "common/runtime/buf.h"

// What an item of the focus names, and thus what its text means.
enum focus_kind {
    FOCUS_NODE,      // a node
    FOCUS_OPERATION, // an operation, by its client; the failed one comes first
    FOCUS_KEY,       // a key
    FOCUS_VALUE,     // a value; the key's messages with other values are hidden
    FOCUS_SLOT,      // a position in a replicated log, in decimal
    FOCUS_METHOD,    // "Service.Method", or "" for all methods
    FOCUS_SERVER,    // the server of the failing call; `trace --waits` adds it
    // The next four describe the whole run, and have no text.
    FOCUS_WAITED, // a wait has timed out
    FOCUS_END,    // events after `until_ns` do not matter
    FOCUS_SHOWN,  // the user has asked to see the run
    FOCUS_PASSED, // the run has passed
    // The name that the failure's message gives the preceding operation: "A".
    FOCUS_LABEL,
    // Like FOCUS_OPERATION, for an operation that was executed twice.
    FOCUS_RERUN,
    FOCUS_SHARD,   // a shard, in decimal
    FOCUS_CALLER,  // the node whose calls were counted, or several
    FOCUS_MISSING, // the expected value, from where the answer differs
    FOCUS_KINDS,
};

enum {
    FOCUS_MAX = 48,        // items in a focus
    FOCUS_TEXT_BYTES = 64, // of an item's text, with its NUL
};

// One item of a focus.
struct subject {
    enum focus_kind kind;
    int64_t from_ns, until_ns; // its span by clock_now_ns; 0 if it has none
    char text[FOCUS_TEXT_BYTES];
};

struct focus {
    size_t count;
    struct subject all[FOCUS_MAX];
};

// --- The running test's focus, for the test's own thread only ---------------

// Makes `shared` (borrowed) the current focus. Pass NULL when the test is over.
void focus_use(struct focus *shared);

// Returns the current focus.
struct focus *focus_now(void);

// Empties the current focus for a new check, and returns it.
struct focus *focus_reset(void);

// Like focus_reset, but keeps the methods. A test often counts calls, then
// waits or queries a node, and only then checks the count.
struct focus *focus_keep_methods(void);

// --- Any focus --------------------------------------------------------------

// These add an item, without or with a span of time. They do nothing if the
// focus is full, or if the text is too long or has a control character.
void focus_add(struct focus *focus, enum focus_kind kind, struct slice text);
void focus_add_span(struct focus *focus, enum focus_kind kind,
                    struct slice text, int64_t from_ns, int64_t until_ns);

// Adds a slot or a shard.
void focus_add_number(struct focus *focus, enum focus_kind kind,
                      int64_t number);

// Returns the first item with this kind and text, or NULL if there is none. If
// `text` is NULL, any text matches.
const struct subject *focus_find(const struct focus *focus,
                                 enum focus_kind kind, const char *text);

// Appends the items to the file log/.focus in a run's directory. Ignores
// errors.
void focus_save(const struct focus *focus, const char *directory);

// Replaces the items by those of that file. A missing file counts as empty.
void focus_load(struct focus *focus, const char *directory);

#endif
