// scene.h - a story made ready to be drawn: messages joined with their other
// ends, the harness's deeds between the events, and marks for what matters.
//
// Read next: view.h.
#ifndef GRADING_TRACE_SCENE_H
#define GRADING_TRACE_SCENE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "grading/harness/check/focus.h"
#include "grading/harness/trace/story.h"

#define SCENE_NONE SIZE_MAX

struct scene_item {
    const struct story_step *step; // NULL: a deed of the harness
    const char *deed;              // borrowed; NULL: an event
    int64_t time_ns;
    size_t from;     // where the message that came or was lost here left
    size_t call;     // of a call's outcome: where the call began
    size_t begin;    // of any item of a call: where it left, or first came
    size_t end;      // and its outcome
    uint64_t number; // of a call: how many-th of its kind; 0: not known
    bool poll;    // of a call that asks and is answered what the last one was
    bool again;   // a request that its caller has sent before
    bool matters; // to the failure, as far as one can tell
    // At the outcome of a call that something waits for (chain.h): how many
    // calls before it have not gone well either, since when.
    size_t same;
    int64_t since_ns;
};

// A call, by its caller, its number there, and its server: one request may go
// to several servers.
struct scene_call {
    int source;     // node, below 0: a stranger
    int target;     // the same
    int method;     // the number that its first item gives it
    size_t send;    // items; SCENE_NONE, here and below: not seen
    size_t arrived; // the first one at the server
    size_t lost;    // where the request was lost
    size_t ran;     // where the handler got it: later, if it was late
    size_t reply;
    size_t end;  // the outcome
    size_t same; // calls before it with the same request and the same reply,
    const struct scene_call *first; // and where they begin: itself, if none
};

enum {
    SCENE_LINKS_MAX = 12,
    SCENE_REPEATS_MAX = 2,
};

// Calls of a method from one node to another that something waits for, up to
// the failure: chain.h.
struct scene_link {
    int depth;   // 0: of a client, or of the first node; 1: what that waits for
    bool beside; // the same request as that of the link before, to another node
    const struct scene_call *first; // since when none has gone well, or all had
                                    // the same answer
    const struct scene_call *last;
    size_t count;      // from the first to the last
    bool failed;       // the last one has not gone well
    size_t unanswered; // of these
};

enum band_kind { BAND_DEAD, BAND_PAUSED, BAND_CUT, BAND_OPERATION };

// A time in which a node was dead, paused or cut off (node_faults.h).
struct fate {
    enum band_kind kind;
    int node;
    size_t first;  // item
    size_t behind; // the first item after it; the number of items: none
};

// The parts of the file `verdict` (check/block.h); "" if there is none.
struct scene_verdict {
    char *title; // owned, with the others
    const char *message;
    const char *claim;
};

struct scene {
    struct scene_verdict verdict;
    const struct story *story;
    struct story_step *steps; // owned
    size_t step_count;
    size_t *fact_items; // the item of each of the story's facts; owned
    struct fate *fates; // owned
    size_t fate_count;
    uint64_t cut[FAULT_NODES_MAX]; // at the end: the nodes that it cannot call
    const struct story_stack *crash; // that has ended the test; NULL: none
    const char *program;      // that places refer to; NULL: it has been rebuilt
    struct scene_item *items; // in causal order; owned
    size_t count;
    struct scene_call *calls; // in the order of their first items; owned
    size_t call_count;
    struct scene_link links[SCENE_LINKS_MAX];
    struct scene_link repeats[SCENE_REPEATS_MAX]; // calls without progress
    size_t repeat_count;
    size_t link_count;  // 0: nothing waited
    bool is_idle;       // no node waited: the links are the last calls
    size_t failure;     // the item that shows it; SCENE_NONE: there is none
    char *text;         // what the test says of its failure; "": nothing; owned
    struct focus focus; // of the check that failed
    // Calls reach a client from nowhere: it only asks.
    bool is_client[FAULT_NODES_MAX];
};

// `folder` is the story's; the file `failure` there is what the test says, and
// the focus saved there decides what matters. Borrows the story.
void scene_init(struct scene *s, const struct story *story, const char *folder);
void scene_release(struct scene *s);

// A file of a story's folder, as far as it is not too large; owned. "": there
// is none.
char *scene_read_file(const char *folder, const char *name);

enum trace_kind scene_kind(const struct scene_item *item); // NONE: a deed
// Where the code has sent the item's message (stack.h); 0: unknown.
uint32_t scene_place(const struct scene_item *item);
// Is the item of a request or reply, or of a call's outcome?
bool scene_is_call(const struct scene_item *item);
// Do two items have the same bytes? SCENE_NONE has none.
bool scene_is_same_message(const struct scene *s, size_t a, size_t b);

// calls.c: fills in `calls`, and in the items what is known of their calls.
void scene_join_calls(struct scene *s);
// In repeats.c. Fills in `repeats`, at most one for each method.
void scene_find_repeats(struct scene *s);

#endif
