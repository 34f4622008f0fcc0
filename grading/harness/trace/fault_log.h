// fault_log.h - reads log/.faults, in which the harness records each action of
// a test and its effects. Diagrams of a run get their crashes, pauses and
// partitions from it.
//
// Each line is one log entry, a `struct fact`. An entry of the kind FACT_STEP
// is a test action, in the same words as in log/harness, the log for people.
// The entries that follow it describe that action. If s1 is node 2, a kill
// might give:
//
//     TIME_NS  KIND  NODE  OTHER  TEXT
//     5000100  0     0     0      kill s1    FACT_STEP: the action
//     5000200  9     0     0                 FACT_FAULT: it is a fault
//     5000900  3     2     0                 FACT_DEAD: node 2 is now dead
//
// A run that an earlier release has saved has only log/harness. That file is
// read instead, and yields actions without effects.
#ifndef GRADING_TRACE_FAULT_LOG_H
#define GRADING_TRACE_FAULT_LOG_H

#include <stddef.h>
#include <stdint.h>

struct story;

// These numbers are stored in files, so they must not change.
enum fact_kind {
    FACT_STEP = 0,   // a test action
    FACT_FAILED = 1, // the test has failed

    // These give the new state of node number NODE, or of its link to OTHER.
    FACT_ALIVE = 2, // TEXT names the message types in its `bytes` fields
    FACT_DEAD = 3,
    FACT_PAUSED = 4,
    FACT_RESUMED = 5,
    FACT_CUT = 6, // calls from NODE to OTHER are blocked
    FACT_HEALED = 7,

    FACT_PROGRAM = 8, // TEXT is the executable; OTHER its mtime in seconds

    // These classify the preceding action.
    FACT_FAULT = 9,   // the action is a fault, not a start or a repair
    FACT_START = 10,  // the action starts nodes
    FACT_DETAIL = 11, // the action only notes a choice or a count
    FACT_PLAN = 12,   // the action happens only if a node reaches a point
    FACT_REPAIR = 13, // the action undoes a fault, and has no other effect
    FACT_SET_UP = 14, // the action prepares a node that has not started
    // The test calls the code under test. `other` is 1 more than the slot of a
    // log that the call is about, or else 0.
    FACT_CALL = 15,
    FACT_KINDS,
};

struct fact {
    int64_t time_ns; // by clock_now_ns, like the events of the nodes
    enum fact_kind kind;
    int node;
    int64_t other;
    char *text; // owned
};

struct facts {
    struct fact *all; // in file order; owned
    size_t count;
};

// Loads the entries of the run in `dir`, or none if it has no log. `story`
// holds the events of that run's nodes (story.h). It is needed only for an old
// log/harness, whose times must be aligned with those of the events.
void facts_load(struct facts *facts, const char *dir,
                const struct story *story);
void facts_release(struct facts *facts);

#endif
