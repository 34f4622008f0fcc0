// node_faults.h - finds when a node was dead, paused or partitioned, from the
// facts of fault_log.h and the node's own crashes.
#ifndef GRADING_TRACE_NODE_FAULTS_H
#define GRADING_TRACE_NODE_FAULTS_H

#include <stddef.h>

#include "grading/harness/trace/scene.h"

// Fills in the scene's `fates`. Of the two ends of a cut link, the one with
// more cut links counts as cut off; with equally many, both do.
void fates_find(struct scene *s);

// Is the link from one node to the other cut at the end?
bool fate_is_cut(const struct scene *s, int from, int to);

// The item since which the node is dead, paused or cut off to the end;
// SCENE_NONE: it is not.
size_t fate_at_end(const struct scene *s, enum band_kind kind, int node);

#endif
