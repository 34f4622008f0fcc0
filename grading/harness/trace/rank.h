// rank.h - ranks a scene's series of calls by how close they are to the cause
// of its failure. The terminal, the page and the excerpt all use these ranks.
//
// Series are ranked by their bearing (scene.h) on the failed check, whose
// subjects are in check/focus.h. Within one method, or one operation, the
// latest comes first, and each further one counts for less: so a busy method
// does not crowd out a rare one. Each method between servers gets an example.
#ifndef GRADING_TRACE_RANK_H
#define GRADING_TRACE_RANK_H

#include "grading/harness/trace/scene.h"

enum {
    RANK_MAX = 40,
};

// Sets the ranks and the scene's `failed`, after chain_find.
void rank_series(struct scene *s);

// In relevance.c. Sets `matters` for the test's steps, each node's last log
// lines, and the first and last call of each ranked series. Also finds the item
// where the failure appears.
void rank_mark_items(struct scene *s);

#endif
