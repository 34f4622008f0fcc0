// account.h - what the text of a failure says about calls and about the test's
// steps. It states what the record has, and draws no conclusion.
#ifndef GRADING_TRACE_ACCOUNT_H
#define GRADING_TRACE_ACCOUNT_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// In account_calls.c. Prints the attempts of the operation that failed, or ran
// twice, and the last call of each method that matters. The chain's calls are
// left out.
void account_print_calls(const struct scene *s, const struct printer *p);

// In account_story.c. Prints the test's steps from the first that does not
// start a node, up to the moment of the failure, and among them the events of a
// searched or shrunk run.
void account_print_story(const struct scene *s, const struct printer *p);

#endif
