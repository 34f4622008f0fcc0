// node_faults.h - finds when a node was dead, paused or partitioned, from the
// facts of fault_log.h and the node's own crashes.
#ifndef GRADING_TRACE_NODE_FAULTS_H
#define GRADING_TRACE_NODE_FAULTS_H

#include <stddef.h>

#include "grading/harness/trace/scene.h"

// Fills in the scene's fault intervals. Of a cut link's two ends, the one with
// more cut links counts as partitioned; in a tie, both do.
void fates_find(struct scene *s);

// Is the link from one node to the other cut at the end?
bool fate_is_cut(const struct scene *s, int from, int to);

// Returns the first item of the node's fault interval of this kind that lasts
// to the end of the run, or SCENE_NONE.
size_t fate_at_end(const struct scene *s, enum band_kind kind, int node);

// Has the node died after this item, whether or not it has restarted?
bool fate_has_died(const struct scene *s, int node, size_t item);

#endif
