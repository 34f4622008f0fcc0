// events.h - every kind of fault and event, and how the tools treat it.
//
// A plan's events (sim/plan.h) are the causes: the faults and other choices
// that make a run differ from the quiet one. A trace's events (rpc/trace.h) are
// the effects that nodes record. Each kind has one row in events.c, which the
// simulation, the shrinker, `trace`, its JSON and its page read.
//
// Saved runs and the keyed dice depend on the numbers: add a kind at the end of
// its enum, and never renumber. docs/maintain/recipes.md has the steps.
#ifndef COMMON_RUNTIME_EVENTS_H
#define COMMON_RUNTIME_EVENTS_H

#include <stdint.h>

// --- Events of a trace ------------------------------------------------------

enum trace_kind {
    TRACE_NONE = 0,
    TRACE_START = 1,        // the node joined its cluster
    TRACE_SEND = 2,         // a request leaves
    TRACE_RECEIVE = 3,      // a request came in
    TRACE_REPLY = 4,        // its reply leaves
    TRACE_ANSWER = 5,       // the reply came back: RPC_OK
    TRACE_REFUSED = 6,      // the call's outcome
    TRACE_UNKNOWN = 7,      // the call's outcome
    TRACE_LOST_REQUEST = 8, // by an injected fault or a partition
    TRACE_LOST_REPLY = 9,
    TRACE_LATE = 10, // the caller gets no reply, the request runs later
    TRACE_LOG = 11,
    TRACE_CRASH = 12, // injected, or with reason CRASH_NONE by a signal
    TRACE_STACK = 13, // a struct stack_note, after a failure
    TRACE_PRINT = 14, // a printed line, which readers take from rpc/prints.h
    TRACE_RUN = 15,   // the handler of a request that was held begins
    TRACE_KINDS,
};

// Where in a call an event stands. The phase says which message its body is,
// and to which earlier event its arrow leads back.
enum trace_phase {
    TRACE_PHASE_NONE,        // it concerns a node, and has a text as its body
    TRACE_PHASE_REQUEST_OUT, // the request leaves the caller
    TRACE_PHASE_REQUEST_IN,  // it arrives, or meets a fault on its way
    TRACE_PHASE_REPLY_OUT,
    TRACE_PHASE_REPLY_IN,
    TRACE_PHASE_NO_REPLY, // the call ends, for an enum rpc_reason
};

// The arrow that ends at an event on the page.
enum trace_arrow {
    TRACE_ARROW_NONE,
    TRACE_ARROW_SOLID,
    TRACE_ARROW_DOTTED, // the message arrives late
    TRACE_ARROW_CROSSED,
};

// The event's symbol on its node's line.
enum trace_shape {
    TRACE_SHAPE_SQUARE,
    TRACE_SHAPE_DOT,
    TRACE_SHAPE_RING,
    TRACE_SHAPE_CROSS,
    TRACE_SHAPE_TRIANGLE,
};

struct trace_row {
    const char *name; // in JSON
    const char *word; // in the terminal: 7 letters at most, trouble in capitals
    // On the page, for an event of a call: with {caller}, {server} and {call}.
    const char *sentence;
    enum trace_phase phase;
    enum trace_arrow arrow;
    enum trace_shape shape;
    bool is_fault;   // a fault has hit the message
    bool is_lost;    // and the message goes no further
    bool is_failure; // a call or a node has failed
    bool has_place;  // the event's `reason` is the sender's stack_place
};

// The kind may come from a file: an unknown one has the name and word "?".
const struct trace_row *trace_row(uint32_t kind);

// Whether such an event has a caller, a server, a method and a call's id.
bool trace_is_of_call(uint32_t kind);
// Whether its message goes from the server to the caller.
bool trace_is_of_reply(uint32_t kind);

// --- Events of a plan -------------------------------------------------------

enum plan_kind {
    PLAN_PREEMPT,      // another thread goes on; < 0: its priority from now on
    PLAN_PRIORITY,     // of a new thread: the highest goes first
    PLAN_DELAY,        // microseconds on top of what a message takes
    PLAN_LOSE_REQUEST, // these four were ordered, by a fault page
    PLAN_LOSE_REPLY,
    PLAN_LATE,
    PLAN_WAIT,
    PLAN_TEAR,  // a power failure: which pages are lost follows from the value
    PLAN_UNDO,  // the same: so many changes of names are undone
    PLAN_DEED,  // a fault of a test's nemesis
    PLAN_OP,    // an operation of a test's clients
    PLAN_FAIL,  // a flush fails: which pages are lost follows from the value
    PLAN_STALL, // microseconds without a processor, behind an unlocked mutex
    PLAN_CRASH, // at a point in a node's code; these three only in a search
    PLAN_RESTART, // the same, and it is restarted at once
    PLAN_PAUSE,   // milliseconds
    PLAN_PHASE,   // a stretch of a generated test, which takes time
    PLAN_KINDS,
};

// What an event's `who` names. This enum and the next begin at 1, so that a
// test notices a row without them.
enum plan_subject {
    PLAN_OF_THREAD = 1, // "s1/pinger.lock"
    PLAN_OF_LINK,       // "c1>s1"
    PLAN_OF_REQUEST,    // "c1>s1:KeyValue.Put"; rpc/server.c injects it
    PLAN_OF_DISK,
    PLAN_OF_NODE, // "s1:" and a point in its code; the harness injects it
    PLAN_OF_TEST, // a nemesis or a client
};

// Shrinking removes the events of one sort after the other, in this order.
enum plan_sort {
    PLAN_SORT_PHASE = 1, // without it, a run is shorter
    PLAN_SORT_DEED,      // one such fault may cause thousands of the next sort
    PLAN_SORT_FAULT,
    PLAN_SORT_ORDER, // it only changes what happens first
    PLAN_SORT_OPERATION,
};

// The mark (`marks` in graded.h) that a run with the event has reached.
enum plan_mark {
    PLAN_MARK_NONE,
    PLAN_MARK_KIND,  // "tear"
    PLAN_MARK_WHO,   // "late KeyValue.Put", and of a request also "late c>s"
    PLAN_MARK_WORDS, // "deed kill": the first of the event's words
};

struct plan_row {
    const char *word; // in run.trace, FAULTS, marks and JSON: 15 bytes at most
    enum plan_subject subject;
    enum plan_sort sort;
    enum plan_mark mark;

    // Of a request.
    enum trace_kind on_arrival; // what its server records; TRACE_NONE: nothing
    bool loses_call; // its caller gets no reply, and it is counted as lost

    // In a search.
    bool is_once;     // a run has one such event at most for each plan_subject
    int32_t lasts_us; // for each unit of its value; the search waits for that
    // How a page offers it, with {node}, {point}, {message}, {value} and
    // {value/1000}. NULL: it does not.
    const char *offer;
};

extern const struct plan_row plan_rows[]; // by kind

#endif
