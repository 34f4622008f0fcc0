// account.h - what the text of a failure says about calls and about the test's
// steps. It states what the record has, and draws no conclusion.
//
// Each line begins with its rank and a blank. A screen that lacks room leaves
// out the lines with the highest numbers (check/screen.h).
#ifndef GRADING_TRACE_ACCOUNT_H
#define GRADING_TRACE_ACCOUNT_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// In account_calls.c. Prints the calls that tell most (telling.h), by time.
void account_print_calls(const struct scene *s, const struct printer *p);

// In account_story.c. Prints the test's steps up to the moment of the failure,
// and among them the events of a searched or shrunk run. Leaves out the starts
// of nodes before the first fault.
void account_print_story(const struct scene *s, const struct printer *p);

#endif
