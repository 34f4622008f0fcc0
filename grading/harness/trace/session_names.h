// session_names.h - names the random numbers in the field `client` of messages
// after the clients that have sent them: "c1", and "c1 (session 2)".
#ifndef GRADING_TRACE_SESSION_NAMES_H
#define GRADING_TRACE_SESSION_NAMES_H

#include <stddef.h>
#include <stdint.h>

#include "common/rpc/node.h"

struct scene;

enum {
    SESSION_NAMES_MAX = 256, // further sessions keep their numbers
};

struct session_names {
    struct {
        uint64_t number;
        int node;
        char name[NODE_NAME_MAX + 32];
    } all[SESSION_NAMES_MAX];
    size_t count;
};

// Call it when the scene knows its clients.
void session_names_find(struct session_names *names, const struct scene *s);

// Borrowed; NULL: that number has no name.
const char *session_name(const struct session_names *names, uint64_t number);

#endif
