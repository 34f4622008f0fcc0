// view.h - a view: which server is primary, and which one is backup.
//
// Read next: views.h.
#ifndef LAB2_VIEW_H
#define LAB2_VIEW_H

#include <stdint.h>

#include "common/rpc/node.h"
#include "lab2-pbservice/api.pb-c.h"

// The name of a server; "" if there is none.
struct node_name {
    char text[NODE_NAME_MAX + 1];
};

struct view {
    uint64_t number; // 1, 2, ...; 0: there is no view yet
    struct node_name primary;
    struct node_name backup;
};

struct node_name node_name_of(const char *text); // "" if it is too long
bool node_name_is_none(const struct node_name *n);
bool node_name_equal(const struct node_name *a, const struct node_name *b);

// To a message, which borrows from *view; and from a message. NULL is a view of
// number 0.
void view_to_message(const struct view *view, Pb__View *out);
struct view view_from_message(const Pb__View *message);

// A server's state in its view, in words.
const char *view_role_text(Pb__ServerStatusReply__State state);

#endif
