// account.h - the story in the text of a failure: the test's steps and the
// ranked calls (rank.h), in one list by time. It states what the record has,
// and draws no conclusion.
//
// Each line is "RANK LIST TEXT", as in an entry of check/screen.h.
#ifndef GRADING_TRACE_ACCOUNT_H
#define GRADING_TRACE_ACCOUNT_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// The events of a searched or shrunk run count as steps. The starts of nodes
// before the first other step do not.
void account_print(const struct scene *s, const struct printer *p);

#endif
