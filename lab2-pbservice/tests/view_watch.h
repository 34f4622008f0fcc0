// view_watch.h - follows the views during random faults.
//
// It checks the rules of the view service that clients cannot observe, because
// correct servers refuse to act on a wrong view. And it notes which servers are
// known to have the data.
#ifndef LAB2_TESTS_VIEW_WATCH_H
#define LAB2_TESTS_VIEW_WATCH_H

#include "grading/cluster.h"

struct view_member {
    char name[16]; // "": none
    // The incarnation (cluster_starts) that has reported that it has the data;
    // 0: none has.
    unsigned with_data;
    bool pings; // regularly
};

struct view_watch {
    struct cluster *c;
    bool asks_servers; // otherwise none is known to have the data
    // Initialize the rest to zero.
    uint64_t number; // of the view at the last look
    bool acknowledged;
    struct view_member primary, backup;
};

// Call at each tick, with a struct view_watch.
void view_watch_look(void *watch);

// Whether any one server may crash now.
bool view_watch_has_two_copies(void *watch);

// Whether the service may have stopped permanently, as the fault model permits:
// neither the primary nor a backup that can replace it is known to have the
// data.
bool view_watch_may_stop(const struct view_watch *w);

#endif
