// relevance.h - selects the items of a scene that are relevant to its failure,
// given the focus of the check that failed (check/focus.h).
//
// - The calls of its operations, and those with its keys, values, slots or
//   method (evidence.h). Of equal retries, the first and the last.
// - The calls that the server made while it served the failed operation.
// - If something did not happen in time: the chain of waiting calls (chain.h).
// - As background: the test's steps, the last log lines and calls of each sort,
//   and lost or late messages if there are few, with the calls that overtook
//   them.
#ifndef GRADING_TRACE_RELEVANCE_H
#define GRADING_TRACE_RELEVANCE_H

#include "grading/harness/trace/scene.h"

// Marks the relevant items, and finds the item where the failure appears.
void matters_find(struct scene *s);

// If servers call each other for a replicated log and for another service, the
// test is about that service. Then returns a method of the log, else NULL.
const char *matters_find_log_beneath(const struct scene *s);

// Is the item of a call between servers, to the service that has `method`?
// False if that is NULL.
bool matters_is_of_service(const struct scene *s, size_t item,
                           const char *method);

#endif
