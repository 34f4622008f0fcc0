// view.c - computes the coordinates of a space-time diagram, which diagram.c
// then draws.
//
// The input is a run's list of *items*: the nodes' events and the test's
// actions, in order (timeline.h). Time runs downward in rows, and each node has
// a vertical *lane*. To save space, the items of a quick call share one row:
//
//     item                            row   c1    s1
//     0  c1 sends a request            0     |     |
//     1  the request arrives at s1     0     |---->|
//     2  s1 sends the reply            0     |     |
//     3  the reply arrives at c1       0     |<----|
//     4  the test kills s1             1     |     #
//
// One item of each row *owns* it; in row 0, that is item 1. So v->rows, which
// maps an item to its row, is {0, 0, 0, 0, 1}, and v->items, which maps a row
// to its owner, is {1, 4}. An item that is not shown has the row NO_ITEM.
//
// view_init chooses the rows, then the lanes, and then the *bands*: the bars on
// a lane that show a client's operation, or a time in which a node was dead (#
// above), paused or partitioned. view_arrow computes an arrow on demand.
#include "grading/harness/trace/view.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"

enum {
    // Two items share a row only if they are at most this far apart.
    SHARED_ROW_ITEMS = 200,
    SHARED_ROW_NS = 20000000,
    REPLY_BELOW = 9, // a reply's offset below its request, in pixels
};

// --- Rows and lanes ---------------------------------------------------------

// Returns whether this kind of view selects the item. An item `matters` if it
// seems relevant to the failure. A `poll` repeats the previous call and reply.
static bool is_shown(const struct item *item, enum view_kind kind)
{
    switch (kind) {
    case VIEW_WHY:
        return item->matters;
    case VIEW_CALLS:
        return !item->poll;
    case VIEW_ALL:
        return true;
    }
    return true;
}

// Returns whether the item may lie between two events of a call that share a
// row. Log lines may, as may other nodes' events and the same method's calls to
// other servers.
static bool is_unrelated(const struct item *item, const struct call *call)
{
    // An item without a `step` is a test action, which may affect any call. In
    // an event's `head`, `source` is the caller and `target` the server.
    if (item->step == NULL)
        return false;
    const struct trace_head *head = &item->step->event->head;
    int node = item->step->node;
    return story_is_log(item->step) ||
           (node != call->source && node != call->target) ||
           (node == call->source && head->source == call->source &&
            head->method == call->method && head->target != call->target);
}

// Returns whether the items `from` and `to` of a call can share a row. Both
// must be shown and close together, with only unrelated items in between.
static bool can_share_row(const struct view *v, const struct call *call,
                          size_t from, size_t to)
{
    const struct item *items = v->run->items;
    if (from >= to || to == NO_ITEM || v->rows[from] == NO_ITEM ||
        v->rows[to] == NO_ITEM || to - from > SHARED_ROW_ITEMS ||
        items[to].time_ns - items[from].time_ns > SHARED_ROW_NS)
        return false;
    for (size_t i = from + 1; i < to; i++)
        if (v->rows[i] != NO_ITEM && !is_unrelated(&items[i], call))
            return false;
    return true;
}

// Lets the items of a call share rows where they can. At this stage, rows[item]
// is not yet a row's number, but the item that owns the row. The fields of a
// call are its items, or NO_ITEM for what did not happen:
//
//     send -> arrived    the request; its arrival owns the row
//     reply -> end       the reply; its sending owns the row
//
// The two rows merge if the handler `ran` on arrival and replied at once. If
// the request never arrived, its refusal or loss stands in for the arrival.
static void share_rows(struct view *v, const struct call *call)
{
    bool refused = call->end != NO_ITEM &&
                   timeline_kind(&v->run->items[call->end]) == TRACE_REFUSED;
    size_t arrival = call->arrived;
    if (arrival == NO_ITEM)
        arrival = refused ? call->end : call->lost;
    bool request = can_share_row(v, call, call->send, arrival);
    bool reply = can_share_row(v, call, call->reply, call->end) &&
                 timeline_kind(&v->run->items[call->end]) == TRACE_ANSWER;
    if (request)
        v->rows[call->send] = arrival;
    if (reply)
        v->rows[call->end] = call->reply;
    if (request && reply && call->ran == arrival &&
        can_share_row(v, call, arrival, call->reply))
        v->rows[call->reply] = v->rows[call->end] = arrival;
}

// Selects the last `max` items of this kind of view, and numbers their rows.
static void choose_rows(struct view *v, enum view_kind kind, size_t max)
{
    const struct timeline *run = v->run;
    v->items = xcalloc(run->item_count + 1, sizeof v->items[0]);
    v->rows = xcalloc(run->item_count + 1, sizeof v->rows[0]);
    // At first, each selected item refers to itself.
    for (size_t i = run->item_count; i-- > 0;) {
        bool shown = is_shown(&run->items[i], kind);
        v->rows[i] = shown && max > 0 ? i : NO_ITEM;
        // `max` counts down the items that still fit.
        v->left_out += shown && max == 0;
        max -= shown && max > 0;
    }
    for (size_t i = 0; i < run->call_count; i++)
        share_rows(v, &run->calls[i]);
    // An item that still refers to itself owns a row. These rows get numbers,
    // and then each shown item gets the number of its row's owner.
    size_t *number_of = xcalloc(run->item_count + 1, sizeof number_of[0]);
    for (size_t i = 0; i < run->item_count; i++)
        if (v->rows[i] == i) {
            number_of[i] = v->count;
            v->items[v->count++] = i;
        }
    for (size_t i = 0; i < run->item_count; i++)
        if (v->rows[i] != NO_ITEM)
            v->rows[i] = number_of[v->rows[i]];
    free(number_of);
}

// Gives a lane to each node that has a shown event or is the server of one. The
// lanes share VIEW_LANES pixels, within the limits for one lane.
static void choose_lanes(struct view *v)
{
    const struct timeline *run = v->run;
    bool has_lane[FAULT_NODES_MAX] = {false};
    for (size_t i = 0; i < run->item_count; i++) {
        const struct story_step *step = run->items[i].step;
        if (step == NULL || v->rows[i] == NO_ITEM)
            continue;
        has_lane[step->node] = true;
        if ((unsigned)step->event->head.target < FAULT_NODES_MAX)
            has_lane[step->event->head.target] = true;
    }
    v->lane_count = timeline_lanes(run, has_lane, v->lanes);
    int width = VIEW_LANES / (v->lane_count > 0 ? v->lane_count : 1);
    width = width < VIEW_LANE_MAX ? width : VIEW_LANE_MAX;
    v->lane_width = width > VIEW_LANE_MIN ? width : VIEW_LANE_MIN;
}

// --- Bands ------------------------------------------------------------------

// Returns the first row whose owner is `item` or a later item, or the row count
// if there is none.
static size_t row_from(const struct view *v, size_t item)
{
    while (item < v->run->item_count &&
           (v->rows[item] == NO_ITEM || v->items[v->rows[item]] != item))
        item++;
    return item < v->run->item_count ? v->rows[item] : v->count;
}

// Adds a band for the items from `first` up to, but not including, `end`.
static void add_band(struct view *v, enum band_kind kind, int node,
                     size_t first, size_t end)
{
    bool is_op = kind == BAND_OPERATION;
    // An operation's first and last items need not own their rows, so row_from
    // could skip those rows.
    size_t first_row = is_op ? v->rows[first] : row_from(v, first);
    size_t end_row = is_op && end < v->run->item_count ? v->rows[end - 1] + 1
                                                       : row_from(v, end);
    if (v->lanes[node] < 0 || first_row >= v->count || end_row <= first_row)
        return;
    v->bands = xrealloc(v->bands, (v->band_count + 1) * sizeof v->bands[0]);
    v->bands[v->band_count++] = (struct band){
        .kind = kind, .node = node, .first = first_row, .last = end_row - 1};
}

// Adds a band for each of a client's operations, from its first request to its
// last outcome. Each request begins a new operation, unless it is a retry
// (`again`). An item is an outcome if its `call` is set. An operation without
// an outcome lasts to the end of the run.
static void find_operations(struct view *v, int node)
{
    const struct timeline *run = v->run;
    size_t first = NO_ITEM;
    size_t last = NO_ITEM;
    for (size_t i = 0; i < run->item_count; i++) {
        const struct item *item = &run->items[i];
        if (item->step == NULL || item->step->node != node ||
            v->rows[i] == NO_ITEM)
            continue;
        if (timeline_kind(item) == TRACE_SEND && !item->again) {
            if (last != NO_ITEM)
                add_band(v, BAND_OPERATION, node, first, last + 1);
            first = i;
            last = NO_ITEM;
        } else if (item->call != NO_ITEM && first != NO_ITEM)
            last = i;
    }
    if (first != NO_ITEM)
        add_band(v, BAND_OPERATION, node, first,
                 last != NO_ITEM ? last + 1 : run->item_count);
}

void view_init(struct view *v, const struct timeline *run, enum view_kind kind,
               size_t max)
{
    *v = (struct view){.run = run};
    choose_rows(v, kind, max);
    v->tops = xcalloc(v->count + 1, sizeof v->tops[0]);
    v->tops[0] = VIEW_TOP;
    for (size_t row = 0; row < v->count; row++)
        view_set_height(v, row, VIEW_ROW);
    choose_lanes(v);
    for (size_t i = 0; i < run->outage_count; i++) {
        const struct outage *outage = &run->outages[i];
        add_band(v, outage->kind, outage->node, outage->first, outage->end);
    }
    for (int i = 0; i < FAULT_NODES_MAX; i++)
        if (v->lanes[i] >= 0 && run->is_client[i])
            find_operations(v, i);
}

void view_release(struct view *v)
{
    free(v->items);
    free(v->rows);
    free(v->tops);
    free(v->bands);
    *v = (struct view){.count = 0};
}

// --- Coordinates ------------------------------------------------------------

int view_x(const struct view *v, int node)
{
    return VIEW_LEFT + v->lane_width * v->lanes[node] + v->lane_width / 2;
}

void view_set_height(struct view *v, size_t row, int height)
{
    v->tops[row + 1] = v->tops[row] + (height > VIEW_ROW ? height : VIEW_ROW);
}

int view_y(const struct view *v, size_t row)
{
    return v->tops[row] + VIEW_ROW / 2;
}

int view_width(const struct view *v)
{
    return VIEW_LEFT + v->lane_width * v->lane_count;
}

int view_height(const struct view *v)
{
    return v->tops[v->count];
}

// Returns the middle of a node's lane. If the node has none, returns the place
// one lane to the right of `x`.
static int x_toward(const struct view *v, int node, int x)
{
    bool has_lane = (unsigned)node < FAULT_NODES_MAX && v->lanes[node] >= 0;
    return has_lane ? view_x(v, node) : x + v->lane_width;
}

// Makes a lost message's arrow end half a lane before its destination. `loss`
// is the event that records the loss, either at the receiver or at the sender.
// The arrow comes in with its tip at that event. If the event is the sender's,
// the arrow has to begin there instead, and is horizontal.
static void stop_short(const struct view *v, const struct story_step *loss,
                       struct arrow *a)
{
    const struct trace_head *head = &loss->event->head;
    int receiver = loss->node;
    // `source` is the caller and `target` the server, even in a reply.
    if (loss->node == (a->reply ? head->target : head->source)) {
        receiver = a->reply ? head->source : head->target;
        a->from_x = a->to_x;
        a->from_y = a->to_y;
    }
    int x = x_toward(v, receiver, a->from_x);
    a->to_x = x + (x > a->from_x ? -v->lane_width : v->lane_width) / 2;
    a->to_y = (a->from_y + a->to_y) / 2;
}

// Makes the arrow half a lane long, for a message whose send is not shown. It
// comes from the direction of the sender's lane.
static void shorten(const struct view *v, int sender, struct arrow *a)
{
    int x = x_toward(v, sender, a->to_x);
    a->from_x =
        a->to_x + (x > a->to_x ? v->lane_width / 2 : -v->lane_width / 2);
    a->from_y = a->to_y - VIEW_ROW / 2;
}

bool view_arrow(const struct view *v, size_t at, struct arrow *out)
{
    const struct timeline *run = v->run;
    const struct item *item = &run->items[at];
    size_t row = v->rows[at];
    enum trace_arrow style = timeline_traits(item)->arrow;
    if (style == TRACE_ARROW_NONE)
        return false;
    const struct trace_head *head = &item->step->event->head;
    bool reply = trace_is_of_reply(head->kind);
    *out = (struct arrow){.to_x = view_x(v, item->step->node),
                          .to_y = view_y(v, row),
                          .lost = style == TRACE_ARROW_CROSSED,
                          .reply = reply,
                          .late = style == TRACE_ARROW_DOTTED};
    // The arrow begins at the item that sent the message.
    size_t from = item->from;
    out->again = from != NO_ITEM && run->items[from].again;
    if (from != NO_ITEM && v->rows[from] != NO_ITEM) {
        out->from_x = view_x(v, run->items[from].step->node);
        out->from_y = view_y(v, v->rows[from]);
    } else {
        shorten(v, reply ? head->target : head->source, out);
    }
    // A reply in its request's row moves down, so that the arrows stay apart.
    if (reply && item->call != NO_ITEM && v->rows[item->call] == row)
        out->from_y = out->to_y += REPLY_BELOW;
    if (out->lost)
        stop_short(v, item->step, out);
    return true;
}
