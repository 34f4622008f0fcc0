// focus.h - the nodes, keys and operations that a test's current check is
// about. If the check fails, the failure page shows their messages.
//
// The harness sets the focus whenever a test reads a client's result, queries a
// node, counts calls or checks a history. A test can add more subjects:
//
//     focus_add(focus_now(), FOCUS_KEY, slice_text("k1"));
//
// The focus is in memory that outlives the test's process. After a failure it
// is in log/.focus, a line for each subject: "KIND FROM UNTIL TEXT".
#ifndef GRADING_CHECK_FOCUS_H
#define GRADING_CHECK_FOCUS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/runtime/buf.h"

enum focus_kind {
    FOCUS_NODE,
    FOCUS_OPERATION, // `text` is the client; the failed operation comes first
    FOCUS_KEY,
    FOCUS_VALUE,  // if there are values, other messages with the key are hidden
    FOCUS_SLOT,   // a log position, in decimal
    FOCUS_METHOD, // "Service.Method"; "": all
    FOCUS_SERVER, // the server of the failing call; `trace --waits` adds it
    // These have no text.
    FOCUS_WAITED, // a wait timed out
    FOCUS_END,    // events after `until_ns` do not matter
    FOCUS_SHOWN,  // the user asked to see the whole run
    FOCUS_PASSED,
    FOCUS_LABEL, // what the failure's text calls the operation before it
    FOCUS_RERUN, // as FOCUS_OPERATION, for an operation that ran twice
    FOCUS_KINDS,
};

enum {
    FOCUS_MAX = 48,
    FOCUS_TEXT_BYTES = 64,
};

struct subject {
    enum focus_kind kind;
    int64_t from_ns, until_ns; // by clock_now_ns
    char text[FOCUS_TEXT_BYTES];
};

struct focus {
    size_t count;
    struct subject all[FOCUS_MAX];
};

// Returns the running test's focus; only for the test's own thread. focus_reset
// clears it first. focus_use switches to `shared`, which is borrowed.
struct focus *focus_now(void);
struct focus *focus_reset(void);
void focus_use(struct focus *shared);

// As focus_reset, but keeps the methods: a test often counts calls, then waits
// or queries a node, and only then checks the count.
struct focus *focus_keep_methods(void);

// A subject that does not fit, or is not one line of text, is left out.
void focus_add(struct focus *f, enum focus_kind kind, struct slice text);
void focus_add_span(struct focus *f, enum focus_kind kind, struct slice text,
                    int64_t from_ns, int64_t until_ns);

// The first subject of this kind and text (NULL: any text), or NULL.
const struct subject *focus_find(const struct focus *f, enum focus_kind kind,
                                 const char *text);

// `folder` is a test's directory. focus_save appends; without a file,
// focus_load finds no subjects.
void focus_save(const struct focus *f, const char *folder);
void focus_load(struct focus *f, const char *folder);

#endif
