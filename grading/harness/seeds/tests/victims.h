// victims.h - small systems with something wrong, to be run under seeds.
#ifndef GRADING_SEEDS_TESTS_VICTIMS_H
#define GRADING_SEEDS_TESTS_VICTIMS_H

#include "grading/harness/check/graded.h"

enum victim {
    RIGHT, // two threads count under a lock
    RACE,  // the same, and each reads and writes under a lock of its own
    TWICE, // checks a request and applies it under the same lock, but
           // unlocks it between; each request comes again 1 ms later
    WORLD, // the same with three requests, for a search
    CAREFUL_WORLD, // and a node that keeps the lock
    UNSTEADY,      // how long it sleeps depends on the time on the wall
    MOODY,         // the same, and then fails
    ONCE,          // fails if there is no file VICTIM_FILE, and makes it
    CIRCLE,        // two locks, taken in opposite order
    LOST_WAKEUP,   // a condition is signalled before anybody waits for it
    CALLS,         // holds a lock that the handler of its own call needs
    KEEPS,         // the handler of a call returns with a lock
    SPINS,         // a node never calls the runtime
    CRASHES,       // a node gets a signal
    LUCKY,         // reaches its mark under one seed in three
    UNLUCKY,       // never reaches it
    STUCK,         // is stuck, lawfully, under one seed in two
    POLLS,         // waits for a time by asking for it, again and again
    DURABLE,       // kills nodes that put values on their disk, and looks at it
    JOURNAL,       // the same with nodes that add to a journal
    SPOILED,       // puts a value on its disk, and fails
    FORGETFUL,     // kills many nodes that had much memory
    SYMPTOMS,      // a world whose third failing run has a wrong answer
    VICTIMS,
};

extern const struct graded_test victims[VICTIMS];

// Of the nodes that they start.
int node_main(int argc, char **argv);

#endif
