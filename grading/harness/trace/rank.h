// rank.h - ranks a run's calls by how likely they are to explain its failure.
//
// A failed run may have thousands of RPCs, and its failure message has room for
// only a few. If a Get of key "a" has returned an old value, the message should
// show that Get and the writes of "a", and not 500 heartbeats. So timeline_init
// ranks the calls, and messages and diagrams show those with the best ranks.
//
// The unit of ranking is a *series*: the same call with the same outcome, made
// once or repeatedly (calls.h). The more closely a series is related to the
// failed check (relevance.h), the better its rank. Two rules add variety:
//
//   - Once a series has a rank, similar ones fall back, so that a busy method
//     does not crowd out a rare one.
//   - One example of each method between servers moves up, because a mistake in
//     a protocol often looks like a healthy call.
#ifndef GRADING_TRACE_RANK_H
#define GRADING_TRACE_RANK_H

#include "grading/harness/trace/timeline.h"

enum {
    // Ranks go from 1, the likeliest cause, to this. Other series have rank 0.
    RANK_MAX = 40,
};

// Sets each series' fields `relevance`, `cost`, `rank` and `need`. Also sets
// run->failed to the last call of the client operation that failed the check.
// If the test has timed out, call chain_find (chain.h) first. It finds the
// calls that were stuck, and these get the best ranks.
void rank_series(struct timeline *run);

// Chooses the events that a short diagram shows, and sets their flag `matters`
// in run->items. They are the test's actions, each node's last log lines, and
// the first and last call of each ranked series. Also sets run->failure, the
// event at which the run's HTML page opens.
//
// Call rank_series first. This function is in rank_marks.c.
void rank_mark_items(struct timeline *run);

#endif
