// view.h - lays out the items of a scene in a space-time diagram.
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
    VIEW_WHY,   // items relevant to the failure
    VIEW_CALLS, // all but polls
    VIEW_ALL,
};

// Pixels.
enum {
    VIEW_ROW =
        32, // the least height of a row; its marks are in the middle of it
    VIEW_LANES = 400, // total width of the lanes, within the next two limits
    VIEW_LANE_MIN = 34,
    VIEW_LANE_MAX = 110,
    VIEW_LEFT = 62, // width of the time column
    VIEW_TOP = 4,
};

// An interval drawn on a node's lane, from row `first` to row `last`.
struct band {
    enum band_kind kind;
    int node;
    size_t first;
    size_t last;
    size_t item; // the item that began the interval
};

struct view {
    const struct scene *scene;
    size_t *items; // one scene item per row (others may share the row); owned
    size_t count;
    size_t left_out; // number of earlier items omitted for space
    size_t *rows;    // each item's row, or SCENE_NONE; owned
    int *tops;       // of each row, and the bottom of the last; owned
    int lanes[FAULT_NODES_MAX]; // each node's lane; -1 if it has none
    int lane_count;
    int lane_width;
    struct band *bands; // owned
    size_t band_count;
};

// Lays out the last `max` items that match `kind`. Borrows the scene.
void view_init(struct view *v, const struct scene *s, enum view_kind kind,
               size_t max);
void view_release(struct view *v);

// Makes room for a row's text. Call for each row in order, or for none.
void view_set_height(struct view *v, size_t row, int height);

int view_x(const struct view *v, int node);   // the middle of its lane
int view_y(const struct view *v, size_t row); // of the row's marks
int view_width(const struct view *v);         // the time column plus all lanes
int view_height(const struct view *v);

// A message's arrow. The arrow of a lost message stops short of its target.
struct arrow {
    int from_x, from_y;
    int to_x, to_y;
    bool lost;
    bool reply;
    bool late;
    bool again;
};

// Gets the arrow that ends at the visible item `at`; returns false if none.
bool view_arrow(const struct view *v, size_t at, struct arrow *out);

#endif
