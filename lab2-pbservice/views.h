// views.h - the core of the view service: pings and ticks in, views out.
//
// It decides which server is primary and which one is backup, one view after
// the other. So one server at a time answers clients, and it has all the
// data (a configuration service apart from the data: Lampson, "How to Build a
// Highly Available System", 1996). The core has no thread, clock or message:
// viewd.c calls it with its lock held.
//
// A server pings once a tick with the number of the newest view that it
// accepts, or with 0 if it has no data: it has just restarted, say.
//
//   dead      a server that has not pinged for VIEWS_DEAD_TICKS ticks, until it
//             pings again
//   empty     a member of the view that has pinged 0 in this view. The ping
//             that began the view does not count
//   eligible  a member of the view that is neither dead nor empty
//   idle      a server that is alive and not in the view
//
// The rules:
//
//  V1  A view ends only after its primary has acknowledged it, by a ping with
//      its number. An empty primary cannot: its data is gone. Exception: until
//      view 1 is acknowledged there is no data, and its primary is never empty.
//  V2  The next primary is this view's primary or backup.
//  V3  The next primary is eligible.
//  V4  Consecutive views differ in their primary or backup.
//  V5  A view has a primary, and no server is both primary and backup.
//
// An acknowledged view changes at once, one step for each ping or tick:
//
//     primary        backup                  next view
//     not eligible   eligible                the backup becomes primary, and an
//                                            idle server, if any, backup
//     eligible       none, or not eligible   an idle server, if any, is backup
//
// The assignment's rules "Crashes" and "Restarts" say which idle server is
// chosen.
//
// By design, no view follows if the primary crashes before it acknowledges its
// view, or if all servers that have the data restart: a server must not serve
// data that it does not have.
//
// Read next: tests/views_test.c.
#ifndef LAB2_VIEWS_H
#define LAB2_VIEWS_H

#include <stddef.h>

#include "lab2-pbservice/view.h"

enum {
    VIEWS_DEAD_TICKS = 10,
    VIEWS_SERVERS_MAX = 64, // pings of more servers change nothing
};

struct views;

[[nodiscard]] struct views *views_new(void);
void views_free(struct views *v); // NULL is fine

// Server `name` has pinged with `number`. A ping with a name that is empty or
// too long (node_name_of) changes nothing.
void views_ping(struct views *v, const char *name, uint64_t number);

// A tick has passed. Dead servers that are not in the view are forgotten, which
// makes room for others.
void views_tick(struct views *v);

struct view views_current(const struct views *v);
bool views_acknowledged(const struct views *v);

struct views_server {
    struct node_name name;
    int missed; // ticks since its last ping; VIEWS_DEAD_TICKS if dead
    bool empty; // it has pinged 0 as a member of this view
};

// The i-th server that is known, in the order of their first pings; false if
// there are fewer.
bool views_server(const struct views *v, size_t i, struct views_server *out);

#endif
