// lanes.c - draws a run in a terminal, for `trace --why`. Each node has a
// column, its *lane*, and each event takes one line:
//
//        time    c1   s1   s2
//       1.204    o--->|    |    asks     Say #7 {text: "hi"}
//       1.350    |<...o    |    replies  Say #7 {text: "hi"}
//       2.010    o--x |    |    LOST     Say the request
//
// A line has three parts: the time in milliseconds, the lanes with the
// message's arrow, and as much of the message's text as fits.
//
// The input is a list of *items* (timeline.h). An item is a node's event, which
// is in its `step`, or else an action of the test, such as "kill s1". Only an
// item that `matters` is drawn: rank.h has found it relevant to the failure.
#include "grading/harness/trace/lanes.h"

#include <inttypes.h>
#include <string.h>
#include <sys/ioctl.h>

enum {
    LANE = 5,      // the width of one lane
    TIME = 12,     // the width of the time, before the lanes
    TEXT_MIN = 50, // minimum columns after the lanes
    LINE_MAX_COLUMNS = 400,
};

// A message is drawn when it is sent, so its arrival needs no line. The
// exception is the item that ends a series of equal calls. Its `repeats` counts
// the earlier calls.
bool lanes_shows(const struct item *item)
{
    enum trace_kind kind = timeline_kind(item);
    bool arrives = kind == TRACE_RECEIVE || kind == TRACE_ANSWER;
    return item->matters && (!arrives || item->repeats > 0);
}

// Returns the width of the terminal, or the default if `out` is not one.
static int columns_of(FILE *out)
{
    struct winsize size;
    if (ioctl(fileno(out), TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
        return PRINT_COLUMNS;
    return size.ws_col < LINE_MAX_COLUMNS ? size.ws_col : LINE_MAX_COLUMNS;
}

// Gives a lane to each node that has an event that matters. Returns false if
// the lanes leave too little room for text.
bool lanes_init(struct lanes *l, const struct timeline *run,
                const struct printer *p)
{
    *l = (struct lanes){.run = run, .printer = p, .width = columns_of(p->out)};
    bool has_events[FAULT_NODES_MAX] = {false};
    for (size_t i = 0; i < run->item_count; i++)
        if (run->items[i].matters && run->items[i].step != NULL)
            has_events[run->items[i].step->node] = true;
    l->count = timeline_lanes(run, has_events, l->columns);
    return TIME + LANE * l->count + TEXT_MIN <= l->width;
}

// Prints the heading. l->columns[i] is the number of the lane of node i.
void lanes_print_head(const struct lanes *l)
{
    FILE *out = l->printer->out;
    fprintf(out, "%*s", TIME, "time");
    for (int column = 0; column < l->count; column++)
        for (int i = 0; i < FAULT_NODES_MAX; i++)
            if (l->columns[i] == column)
                fprintf(out, " %-*.*s", LANE - 1, LANE - 1,
                        print_node(l->printer, i));
    fputc('\n', out);
}

// Returns the position of a node's "|" within the lanes part of a line, or -1
// if the node has no lane.
static int middle(const struct lanes *l, int node)
{
    bool known = node >= 0 && node < FAULT_NODES_MAX && l->columns[node] >= 0;
    return known ? LANE * l->columns[node] + 2 : -1;
}

// Draws the arrow of a sent message, or of a lost one, which ends halfway in a
// cross. An event's `source` is the caller, even in a reply, so a reply's arrow
// goes from `target` to `source`.
static void draw_arrow(const struct lanes *l, const struct item *item,
                       char *line)
{
    const struct trace_head *head = &item->step->event->head;
    const struct trace_row *traits = timeline_traits(item);
    bool is_lost = traits->is_lost;
    bool is_reply = trace_is_of_reply(head->kind);
    bool is_sent = traits->phase == TRACE_PHASE_REQUEST_OUT ||
                   traits->phase == TRACE_PHASE_REPLY_OUT;
    int from = middle(l, is_reply ? head->target : head->source);
    int to = middle(l, is_reply ? head->source : head->target);
    if ((!is_sent && !is_lost) || from < 0 || to < 0 || from == to)
        return;
    int direction = to > from ? 1 : -1;
    int end = is_lost ? (from + to) / 2 : to - direction;
    for (int at = from + direction; at != end; at += direction)
        line[at] = is_reply ? '.' : '-';
    int tip = direction > 0 ? '>' : '<';
    line[end] = (char)(is_lost ? 'x' : tip);
    line[from] = 'o';
}

// Prints text such as "asks Say #7 {...}", truncated to the line's width. #7 is
// the seventh call of that method from that caller to reach that server.
static void print_text(const struct lanes *l, const struct item *item)
{
    const struct printer *p = l->printer;
    struct printing contents;
    printing_init(&contents, LINE_MAX_COLUMNS);
    char label[160];
    int size =
        snprintf(label, sizeof label, "%-7s  ", timeline_traits(item)->word);
    if (timeline_is_call(item)) {
        char number[32] = "";
        if (item->step->number > 0)
            snprintf(number, sizeof number, " #%" PRIu64, item->step->number);
        snprintf(label + size, sizeof label - (size_t)size, "%s%s ",
                 timeline_short_method(l->run, (size_t)(item - l->run->items)),
                 number);
    }
    print_contents(&contents, p, item->step);
    struct buf text = contents.text;
    // Two blanks precede the label, and a truncated text ends in three dots.
    int room = l->width - TIME - LANE * l->count - (int)strlen(label) - 2;
    int shown = (int)text.size <= room ? (int)text.size : room - 3;
    fprintf(p->out, "  %s%.*s%s\n", label, shown > 0 ? shown : 0,
            (const char *)buf_slice(&text).data,
            (int)text.size > room ? "..." : "");
    buf_release(&text);
}

// Prints the item's line. A test action is plain text. An event is an "o" on
// its node's lane, with an arrow if it sends or loses a message.
void lanes_print(const struct lanes *l, const struct item *item)
{
    const struct printer *p = l->printer;
    if (item->step == NULL) {
        print_deed(p, item->time_ns, item->action);
        return;
    }
    char line[LANE * FAULT_NODES_MAX + 1];
    memset(line, ' ', sizeof line);
    for (int i = 0; i < FAULT_NODES_MAX; i++)
        if (l->columns[i] >= 0)
            line[middle(l, i)] = '|';
    int own_lane = middle(l, item->step->node);
    if (own_lane >= 0 && !timeline_traits(item)->is_lost)
        line[own_lane] = 'o';
    draw_arrow(l, item, line);
    int64_t us = (item->time_ns - p->first_ns) / 1000;
    fprintf(p->out, "%*.3f%.*s", TIME, (double)us / 1000, LANE * l->count,
            line);
    print_text(l, item);
}
