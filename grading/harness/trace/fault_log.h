// fault_log.h - reads the harness's actions and their effects from log/.faults.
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
    FACT_CUT = 6, // calls from NODE to OTHER are blocked
    FACT_HEALED = 7,
    FACT_PROGRAM = 8, // TEXT: stack_file(); OTHER: its mtime, in seconds
    FACT_FAULT = 9,   // the step is a fault, and not a start or a repair
    FACT_START = 10,  // the step starts nodes
    FACT_DETAIL = 11, // the step does nothing to a node: a choice, or a count
    FACT_PLAN = 12,   // the step happens only if a node reaches a point
    FACT_REPAIR = 13, // the step undoes a fault, and no other fact says so
    FACT_SET_UP = 14, // the step prepares a node that has not started
    FACT_CALL = 15,   // the test calls the code under test
    FACT_KINDS,
};

struct fact {
    int64_t time_ns; // on the clock of the traces
    enum fact_kind kind;
    int node;
    int64_t other;
    char *text; // owned
};

struct facts {
    struct fact *all; // in file order; owned
    size_t count;
};

// Loads no facts if the file is missing. `s` is the run recorded in `folder`.
// Older releases did not record when log/harness begins, so its times are
// aligned with the nodes' start events in `s`.
void facts_load(struct facts *d, const char *folder, const struct story *s);
void facts_release(struct facts *d);

#endif
