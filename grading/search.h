// search.h - small worlds, of which all runs with few faults are tried.
//
// A world is a test whose clients do a handful of operations, always the same.
// Its entry in the table of tests says how many faults a run may have:
//
//     static void one_append(struct cluster *c)
//     {
//         start_all(c);                     // nothing goes wrong here
//         cluster_search_begin(c, &(struct cluster_search){
//                                     .pause_ticks = {12, 24}, .late_ticks =
//                                     12});
//         kv_append(c, "c1", "k", "1");     // here any fault may occur
//         cluster_search_end(c);
//         kv_expect(c, "c1", "k", "1");     // whatever has happened
//     }
//
// A fault is one of these, at any one place: a request or a reply is lost, or a
// request comes late; a message is overtaken by others; a node crashes, also
// for a moment, or pauses, before or after a handler, a reply or a write to its
// disk; a thread that has unlocked a mutex stalls. One node of a run may crash
// or pause, and one thread stall. Nodes suffer what their role allows
// (cluster_role.allows).
//
// In simulation `make test` tries all runs with the faults of the entry, and
// so does the grading script; `make search LAB=2 K=2` tries those with two.
// Under seeds the test runs once, and nothing of this occurs. The file of a
// world is called *search_cluster_test.c: there is no such test between
// processes.
#ifndef GRADING_SEARCH_H
#define GRADING_SEARCH_H

#include "grading/cluster.h"

enum cluster_crashes {
    CRASHES_ANY,      // a node stays down until the search ends, or restarts at
                      // once
    CRASHES_RESTARTS, // it restarts at once: the world needs all nodes
    CRASHES_NONE,     // the world has a crash of its own
};

struct cluster_search {
    // How long a fault lasts decides what it can show: offer one pause that is
    // a little longer than a server may be silent, and one that is longer than
    // a client waits. 0: none.
    int pause_ticks[2];
    enum cluster_crashes crashes;
    int late_ticks;  // of a late request
    int stall_ticks; // of a thread
    // Nodes that suffer no fault, nor do their messages: names between blanks.
    // The search is shorter without a service that another world covers.
    const char *spared;
};

void cluster_search_begin(struct cluster *c, const struct cluster_search *s);

// No more faults: paused nodes go on, and those that have crashed are restarted
// if their role allows it. Returns when all late requests have arrived.
void cluster_search_end(struct cluster *c);

#ifndef CLUSTER_NO_PLACES
#define cluster_search_begin(...) CLUSTER_AT(cluster_search_begin(__VA_ARGS__))
#define cluster_search_end(...) CLUSTER_AT(cluster_search_end(__VA_ARGS__))
#endif

#endif
