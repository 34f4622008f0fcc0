// fault_log.h - what the harness did to a cluster, as data in log/.faults.
//
// Each line is "TIME_NS KIND NODE OTHER TEXT", all but the last in decimal. A
// FACT_STEP has the text of a line of log/harness; the facts after it are its
// effects. Earlier releases wrote only log/harness, which gives steps alone.
#ifndef GRADING_TRACE_FAULT_LOG_H
#define GRADING_TRACE_FAULT_LOG_H

#include <stddef.h>
#include <stdint.h>

struct story;

// Written in files: do not renumber.
enum fact_kind {
    FACT_STEP = 0,
    FACT_FAILED = 1,
    FACT_ALIVE = 2, // TEXT: the `bytes` of the node's role (grading/cluster.h)
    FACT_DEAD = 3,
    FACT_PAUSED = 4,
    FACT_RESUMED = 5,
    FACT_CUT = 6, // the calls of NODE to OTHER
    FACT_HEALED = 7,
    FACT_PROGRAM = 8, // TEXT: the file of stack.h; OTHER: its time, in seconds
};

struct fact {
    int64_t time_ns; // on the clock of the traces
    enum fact_kind kind;
    int node;
    int64_t other;
    char *text; // owned
};

struct facts {
    struct fact *all; // in their order; owned
    size_t count;
};

// None if there is no such file. `s` is the story of the same folder: by the
// starts of its nodes the times are matched in traces of older releases, which
// do not say when log/harness begins.
void facts_load(struct facts *d, const char *folder, const struct story *s);
void facts_release(struct facts *d);

#endif
