// timeline.h - a recorded run, analyzed for failure messages and diagrams.
//
// Each node of a test records its events, and the test logs its own actions. A
// `struct story` holds these records (story.h). timeline_init merges them into
// one array of *items*, in which a cause always precedes its effect:
//
//     items[0]  c1 sends a Put to s1      a node's event
//     items[1]  s1 receives the Put       a node's event; its `from` is 0
//     items[2]  kill s1                   a test action
//
// Everything else refers to an item by its index. timeline_init then groups the
// items of one request into a *call*, and equal calls into a *series*
// (calls.h). Last, it looks for the calls that explain the test's failure.
// program.c prints the result as text, and page.c as HTML.
//
// Read next: calls.h, rank.h, and then view.h.
#ifndef GRADING_TRACE_TIMELINE_H
#define GRADING_TRACE_TIMELINE_H

#include "grading/harness/check/focus.h"
#include "grading/harness/trace/calls.h"
#include "grading/harness/trace/chosen.h"
#include "grading/harness/trace/session_names.h"
#include "grading/harness/trace/story.h"

// This index stands for an item that does not exist.
constexpr size_t NO_ITEM = SIZE_MAX;
// This index is after all items.
constexpr size_t RUN_END = NO_ITEM - 1;

// An item is either a node's event or a test action.
struct item {
    const struct story_step *step; // the event; NULL for a test action
    const char *action;            // the action's text, or NULL; borrowed
    int64_t time_ns;
    // The next five fields are indexes of items, or NO_ITEM. A call's outcome
    // is the item in which its caller gets the reply, or an error instead.
    size_t from;    // the item that sent the message received or lost here
    size_t call;    // for a call's outcome, the item that sent the request
    size_t begin;   // where this item's call was sent, or else first arrived
    size_t end;     // the outcome of this item's call
    size_t retries; // for a request, the failed request that it retries
    bool poll;      // the call has the previous call's request and reply
    bool again;     // the request repeats one that may have had no reply
    bool matters;   // the item seems relevant to the failure (rank.h)
    // The last item of a series of repeated calls holds the number of earlier
    // calls in the series, and the time when the first began.
    size_t repeats;
    int64_t since_ns;
};

// The kinds of intervals that a diagram draws on a node's *lane*, which is its
// vertical line. All but the last are outages.
enum band_kind { BAND_DEAD, BAND_PAUSED, BAND_CUT, BAND_OPERATION };

// An interval in which a node was dead, paused or partitioned (node_faults.h).
struct outage {
    enum band_kind kind;
    int node;
    size_t first; // the interval's first item
    size_t end;   // the first item after the interval, or the item count
};

// Why the test failed, from its file `verdict` (check/block.h): its name, the
// failed check's message, and the assignment's rule that was broken or else the
// test's aim. A missing part is "".
struct saved_verdict {
    char *title; // owned; the other parts lie in the same allocation
    const char *message;
    const char *rule;
    const char *aim;
};

// A timeline owns its arrays and texts, and borrows the story.
struct timeline {
    // These are read from the run's directory.
    const struct story *story;
    struct saved_verdict verdict;
    char *text; // the test's whole failure message, or ""
    // The operations, keys and nodes that the failed check was about.
    struct focus focus;
    // The few faults that make the run fail, if a tool has narrowed them down.
    struct chosen chosen;
    // The nodes' executable. It is NULL if the file is unknown or has changed,
    // or if the user hides the nodes' logs.
    const char *program;
    int64_t end_ns;  // later events have no part in the failure
    bool has_waited; // the test has failed because a wait timed out

    // These describe what happened.
    struct story_step *steps; // the nodes' events, in causal order
    size_t step_count;
    struct item *items;
    size_t item_count;
    // The item of each entry of the test's log of actions (fault_log.h).
    size_t *entry_items;
    struct call *calls; // in the order of their first items
    size_t call_count;
    struct series *series; // in the order of their first calls
    size_t series_count;
    struct outage *outages;
    size_t outage_count;
    bool is_client[FAULT_NODES_MAX]; // a client makes calls and serves none
    struct session_names sessions;   // which client has which id

    // These explain the failure.
    const struct story_stack *crash; // the fatal crash's stack, or NULL
    const struct call *failed; // the failed operation's last attempt, or NULL
    size_t failure;            // the item where the failure appears, or NO_ITEM
    // After a timeout, the calls that were stuck (chain.h).
    struct chain_link links[CHAIN_LINKS_MAX];
    size_t link_count;
    bool is_awaited; // the links begin at a client that the test waited for
    bool has_stuck_minority; // calls keep failing, but each has a quorum
};

// Analyzes the run that is recorded in `dir`, and whose traces are `story`.
void timeline_init(struct timeline *run, const struct story *story,
                   const char *dir);
void timeline_release(struct timeline *run);

// Opens a file in the run's directory for reading, or returns NULL.
FILE *timeline_open(const char *dir, const char *name);

// Returns up to 1 MB of a file in the run's directory, or "" if it is missing.
// The caller frees the result.
char *timeline_read_file(const char *dir, const char *name);

// Returns whether run->focus has an entry of this kind (check/focus.h).
bool timeline_has(const struct timeline *run, enum focus_kind kind);

// Gives each node with `is_shown` a lane, and sets lanes[node] to its number or
// to -1. Clients come first. Returns the number of lanes.
int timeline_lanes(const struct timeline *run, const bool *is_shown,
                   int *lanes);

// Returns whether a partition blocks messages from one node to another at item
// `at`. Pass RUN_END to ask about the end of the run.
bool timeline_is_cut_at(const struct timeline *run, size_t at, int from,
                        int to);

// Returns the kind of the item's event, or TRACE_NONE for a test action.
enum trace_kind timeline_kind(const struct item *item);

// Returns the properties of the item's kind (common/runtime/events.c).
const struct trace_row *timeline_traits(const struct item *item);

// Returns the code location that sent the item's message, or 0 if unknown.
uint32_t timeline_place(const struct item *item);

// Returns whether the item is a request, a reply or a call's outcome.
bool timeline_is_call(const struct item *item);

// Returns the item's encoded message, as far as it was recorded. It borrows
// from the story.
struct slice timeline_bytes(const struct timeline *run, size_t item);

// Returns whether all bytes of the item's message were recorded.
bool timeline_is_whole(const struct timeline *run, size_t item);

// Returns whether two items have the same message, as far as it was recorded.
// NO_ITEM equals only itself.
bool timeline_is_same_message(const struct timeline *run, size_t a, size_t b);

// These return "Service.Method" and "Method" for an item of a call. The story
// owns the text.
const char *timeline_method(const struct timeline *run, size_t item);
const char *timeline_short_method(const struct timeline *run, size_t item);

// Returns whether the item is a lost or late message that no partition
// explains. It may be NO_ITEM.
bool timeline_is_injected(const struct timeline *run, size_t item);

// Returns a test action's first effect of this kind, or NULL. The test logs
// each action with its *effects*, such as a node's death after "kill s1"
// (fault_log.h).
const struct fact *timeline_effect(const struct timeline *run, size_t item,
                                   enum fact_kind kind);

#endif
