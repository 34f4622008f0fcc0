// lanes.h - prints the relevant items for a terminal, with a column per node.
//
//        time    c1   s1   s2
//       1.204    o--->|    |    asks     Say #7 {text: "hi"}
//       1.350    |<...o    |    replies  Say #7 {text: "hi"}
//       2.010    o--x |    |    LOST     Say the request
//
// Each message is one line, at its send time. Its arrival appears only in the
// list of all events.
#ifndef GRADING_TRACE_LANES_H
#define GRADING_TRACE_LANES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

struct lanes {
    const struct scene *scene; // borrowed
    const struct printer *printer;
    int columns[FAULT_NODES_MAX]; // each node's column; -1 if it has none
    int count;
    int width; // line width, in characters
};

// Returns false if the printer's terminal is too narrow for the nodes. Assumes
// 100 columns if the output is not a terminal.
bool lanes_init(struct lanes *l, const struct scene *s,
                const struct printer *p);

bool lanes_shows(const struct scene_item *item); // does it get a line?
void lanes_print_head(const struct lanes *l);
void lanes_print(const struct lanes *l, const struct scene_item *item);

#endif
