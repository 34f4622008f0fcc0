// view.h - where the items of a scene stand in a space-time diagram.
//
// Time goes down. Each node has a lane, from left to right: clients first.
// Messages are arrows from lane to lane, so none points up. Both ends of a
// message share a row if it was quick and its nodes did nothing else meanwhile;
// in the same case, so do a request and its reply.
#ifndef GRADING_TRACE_VIEW_H
#define GRADING_TRACE_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "grading/harness/trace/node_faults.h"
#include "grading/harness/trace/scene.h"

enum view_kind {
    VIEW_WHY,   // what matters to the failure
    VIEW_CALLS, // all but polls
    VIEW_ALL,
};

// Pixels.
enum {
    VIEW_ROW = 32,
    VIEW_LANES = 400, // all together, within these limits for each
    VIEW_LANE_MIN = 34,
    VIEW_LANE_MAX = 110,
    VIEW_LEFT = 62, // the time
    VIEW_TOP = 4,
};

// What lasts, on a node's lane, in rows: from the first to the last.
struct band {
    enum band_kind kind;
    int node;
    size_t first;
    size_t last;
    size_t item; // that began it
};

struct view {
    const struct scene *scene;
    size_t *items; // of the scene, by row: others may share it; owned
    size_t count;
    size_t left_out;            // earlier ones of this kind
    size_t *rows;               // by item; SCENE_NONE: not shown; owned
    int lanes[FAULT_NODES_MAX]; // by node; -1: it does nothing here
    int lane_count;
    int lane_width;
    struct band *bands; // owned
    size_t band_count;
};

// The last `max` events of that kind, up to the end. Borrows the scene.
void view_init(struct view *v, const struct scene *s, enum view_kind kind,
               size_t max);
void view_release(struct view *v);

int view_x(const struct view *v, int node); // the middle of its lane
int view_y(size_t row);                     // the middle of the row
int view_width(const struct view *v);       // of time and lanes
int view_height(const struct view *v);

// A message that is drawn: from row to row, not all the way if it was lost.
struct arrow {
    int from_x, from_y;
    int to_x, to_y;
    bool lost;
    bool reply;
    bool late;
    bool again;
};

// The arrow that ends at that item, which is shown. False: there is none.
bool view_arrow(const struct view *v, size_t at, struct arrow *out);

#endif
