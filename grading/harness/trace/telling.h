// telling.h - picks the calls that tell most about a failure, and ranks them,
// since a screen has room for only a few.
//
// Calls with the same caller, request and outcome are one series. Series are
// ranked by their bearing on the failed check (check/focus.h). Within one
// method, or one operation, the latest comes first, and each further one counts
// for less: so a busy method does not crowd out a rare one.
#ifndef GRADING_TRACE_TELLING_H
#define GRADING_TRACE_TELLING_H

#include "grading/harness/trace/scene.h"

enum {
    TELLING_MAX = 16,
};

struct telling_series {
    const struct scene_call *first;
    const struct scene_call *last;
    size_t count;
    uint64_t targets; // bit i: a call went to node i
    int rank;         // from 1, the most telling
    bool is_central;  // it is about an operation or key of the failed check
    bool is_minor;    // nothing ties it to that check, or to a fault
    const struct subject *op; // the cited operation that it attempts, or NULL
    // If its last call is the last attempt of a cited operation: how many
    // attempts that had. 0 otherwise, or if the record may lack some.
    size_t attempts;
    // The server answered that attempt without making a call, although it
    // made one for the service's previous request.
    bool is_answered_alone;
};

struct telling {
    struct telling_series all[TELLING_MAX]; // by their first calls
    size_t count;
};

// Leaves out what the chain (chain.h) says, and a log beneath the service.
void telling_find(struct telling *t, const struct scene *s);

#endif
