// story.h - the traces of all nodes of a cluster, put into one order.
//
// That order is causal: by their vector clocks, nothing comes before what it
// knew of. What did not know of each other goes by time. It holds also when
// clocks on the wall differ, which is why traces carry vector clocks at all.
//
// Read next: print.h.
#ifndef GRADING_TRACE_STORY_H
#define GRADING_TRACE_STORY_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/rpc/counters.h"
#include "common/rpc/faults.h"
#include "common/rpc/node.h"
#include "common/rpc/trace.h"
#include "common/runtime/stack.h"
#include "grading/harness/trace/fault_log.h"

// A node stands at its number, which is also its place in clocks.
struct story_node {
    char name[NODE_NAME_MAX + 1]; // "": nobody has that number
    struct count_page *counts;    // names the methods; NULL: no trace
    struct trace_event *events;   // in their order; owned
    size_t count;
    uint64_t gone;        // events before these that the ring no longer has
    size_t print_count;   // of its events
    bool has_lost_prints; // earlier ones are only in its file in log/
    const char *bytes;    // of its role (grading/cluster.h); borrowed, or NULL
};

struct story_stack {
    int node;
    int64_t time_ns;
    struct stack_note note;
};

struct story {
    struct story_node nodes[FAULT_NODES_MAX];
    size_t node_count; // numbers from here on are nobody's
    int64_t begun_ns;  // the start of the test; 0: not recorded
    bool hides_log;    // timelines have no log lines
    bool quotes;       // a page may show lines of source
    struct facts facts;
    struct story_stack *stacks; // in no node's events; owned
    size_t stack_count;
};

void story_init(struct story *s);
void story_release(struct story *s);

// Reads the facts in `folder`; story_load does that, too.
void story_load_facts(struct story *s, const char *folder);

// Reads the traces of the cluster in `folder`, of nodes that live, too. False:
// a sentence that names the file was written to `complaints`.
bool story_load(struct story *s, const char *folder, FILE *complaints);

struct story_step {
    int node;
    const struct trace_event *event; // borrowed from the story
    // Of a call that has come to its server: how many-th it was of that method
    // from that caller, as simulated runs count them
    // (common/runtime/sim/plan.h); else 0.
    uint64_t number;
};

// Is it a line that the node has logged or printed?
bool story_is_log(const struct story_step *step);

// All events in order; owned. *count says how many.
struct story_step *story_tell(const struct story *s, size_t *count);

#endif
