// excerpt.h - a diagram that is short enough to print, as rows of JSON.
//
//     {"ms": 35.8, "kind": "call", "source": "s1", "target": "s2",
//      "text": "Forward view: 2", "reply": "done: true", "lost": "",
//      "fault": false, "times": 1}
//
// Each line is a row, and has all these fields. `source` is the caller, also of
// a reply. `lost` is "request", "reply" or "". `times` counts the equal rows
// that this one stands for, up to the next step or log line. The kinds are:
//
//     call       a request and its reply, if that came at once
//     request, reply       one message
//     departure, arrival   both ends of a request that was slow or late
//     log        a line that `source` has logged
//     step       the test has injected or undone a fault, or a node has
//                started or ended
//     gap        rows that are left out
//
// The excerpt begins shortly before the first fault. If it would have more than
// EXCERPT_ROWS rows, it keeps those nearest to that fault, a step or the end.
#ifndef GRADING_TRACE_EXCERPT_H
#define GRADING_TRACE_EXCERPT_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

enum {
    EXCERPT_ROWS = 20, // not counting gaps
};

// Both lists end with NULL.
struct excerpt_choice {
    // "Put" or "KeyValue.Put": calls of that method. "Put TEXT": those with
    // TEXT in a message. "view": log lines that begin with "view:". If the list
    // is empty, what has a rank (rank.h). Faults always show.
    const char *const *show;
    const char *const *hide; // fields of messages, as in print_message.h
};

void excerpt_print(const struct scene *s, const struct printer *p,
                   struct excerpt_choice choice);

#endif
