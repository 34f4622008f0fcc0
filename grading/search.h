// search.h - systematic search: tries every run of a test that has few faults.
//
// A *world* is a test whose clients perform a few fixed operations. Its entry
// in the table of tests says how many faults a run may have:
//
//     static void one_append(struct cluster *c)
//     {
//         start_all(c);                     // nothing goes wrong here
//         cluster_search_begin(c, &(struct cluster_search){
//                                     .pause_ticks = {12, 24}, .late_ticks =
//                                     12});
//         kv_append(c, "c1", "k", "1");     // here any fault may occur
//         cluster_search_end(c);
//         kv_expect(c, "c1", "k", "1");     // must hold after any fault
//     }
//
// The faults are: a request or a reply is lost; a request is delayed; a message
// is overtaken by others; a node crashes (and perhaps restarts) or pauses,
// before or after a handler, a reply or a disk write; a thread stalls after
// unlocking a mutex, or after signaling without one. In each run at most one
// node crashes or pauses, and one thread stalls. A node's role limits its
// faults (cluster_role.allows).
//
// In simulation, `make test` and the grader try all runs with the entry's
// number of faults; `make search LAB=2 K=2` tries all with two. In seeded runs
// the test runs once, without these faults. A world's file is named
// *search_cluster_test.c, and is never run with real processes.
#ifndef GRADING_SEARCH_H
#define GRADING_SEARCH_H

#include "grading/cluster.h"

enum cluster_crashes {
    CRASHES_ANY,      // a node stays down until the search ends, or restarts at
                      // once
    CRASHES_RESTARTS, // it restarts at once: the world needs all nodes
    CRASHES_NONE,     // the test crashes a node itself
};

struct cluster_search {
    // A fault's duration decides which bugs it can expose. Offer one pause
    // slightly longer than a server may be silent, and one longer than a client
    // waits. 0: no pause.
    int pause_ticks[2];
    enum cluster_crashes crashes;
    int late_ticks;  // the delay of a late request
    int stall_ticks; // the duration of a thread's stall
    // Space-separated names of nodes that get no faults, nor do their messages.
    // Sparing a service that another world covers shortens the search.
    const char *spared;
};

void cluster_search_begin(struct cluster *c, const struct cluster_search *s);

// Stops injecting faults: paused nodes resume, and crashed nodes restart if
// their role allows it. Returns when all late requests have arrived.
void cluster_search_end(struct cluster *c);

#ifndef CLUSTER_NO_PLACES
#define cluster_search_begin(...) CLUSTER_AT(cluster_search_begin(__VA_ARGS__))
#define cluster_search_end(...) CLUSTER_AT(cluster_search_end(__VA_ARGS__))
#endif

#endif
