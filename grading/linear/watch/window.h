// window.h - checks a growing history, keeping only its tail; private.
//
// When the window is full it finds a valid order, and replaces the first
// operations of that order with the state that they leave (past.h).
//
// W1. If every check finds WINDOW_FINE without a doubt, the whole history is
//     linearizable: the forgotten prefixes and the last order form one order.
// W2. Any other finding is only a suspicion. Later operations may need a
//     different order from the one chosen.
// W3. A doubt, once set, is never cleared.
#ifndef GRADING_LINEAR_WATCH_WINDOW_H
#define GRADING_LINEAR_WATCH_WINDOW_H

#include "grading/linear/judged.h"

enum window_finding {
    WINDOW_FINE,
    WINDOW_SUSPECT, // the history up to here may be wrong or malformed
    WINDOW_LOST,    // only the complete history can be judged
};

// An operation whose text is in the window.
struct window_op {
    size_t number;  // its index in the whole history
    int64_t mark;   // its call's mark: see struct linear_event
    bool open;      // its return may still arrive
    bool forgotten; // no longer checked, but its text is still needed
};

struct window_key {
    unsigned kinds;  // a bit for each enum linear_kind seen on this key
    int32_t skipped; // versions omitted because the past has just one VPut
    bool undecided;  // the key is no longer checked
};

struct window {
    struct buf text;             // the caller appends to it
    char *doubt;                 // why the history cannot pass; or NULL. Owned
    struct judged_counts counts; // for the whole history
    size_t forgotten;            // operations forgotten so far
    struct linear_reading how;
    size_t lines; // the capacity, in events

    // Private.
    struct linear_options options;
    size_t full; // the size of `text` at which the window is full
    struct linear_history past;
    struct window_op *ops; // owned
    size_t op_count;
    struct window_key *keys; // indexed by the past's key numbers; owned
    size_t event_count;      // events in `text` at the last check
    int64_t last_mark;       // the highest mark so far
    int64_t horizon;         // the highest mark of a forgotten call
    bool unmarked;           // some event has no mark
    bool unordered;          // a later line may describe an earlier time
    bool succeeded;          // some operation has succeeded
};

void window_init(struct window *w, struct linear_reading how,
                 struct linear_options options, size_t lines);
void window_release(struct window *w);

// Bytes that can be appended before window_check has to be called.
size_t window_room(const struct window *w);
// Checks the text, which may stop mid-line unless the history has `ended`. Any
// finding but WINDOW_FINE sets a doubt; do not call this again after one.
enum window_finding window_check(struct window *w, bool ended);
// Sets the doubt to a copy of `why`, and returns `finding`.
enum window_finding window_doubt(struct window *w, enum window_finding finding,
                                 const char *why);

#endif
