// served.h - generates random histories from a simulated, possibly buggy
// server: any length, data type and format, with several keys.
#ifndef GRADING_LINEAR_TESTS_SERVED_H
#define GRADING_LINEAR_TESTS_SERVED_H

#include "common/runtime/random.h"
#include "grading/linear/linear.h"

enum served_type {
    SERVED_PUTS,
    SERVED_CAS,
    SERVED_APPENDS,
    SERVED_VERSIONS,
    SERVED_LOCK,
    SERVED_SET,
    SERVED_QUEUE,
    SERVED_COUNTER, // examples/models/counter.c
    SERVED_TXNS,
    SERVED_REGISTERS, // Elle's register transactions
    SERVED_LISTS,     // Elle's list-append transactions
    SERVED_TYPES,
};

struct serving {
    enum served_type type;
    size_t ops;
    unsigned keys;    // up to 3
    unsigned clients; // up to 8
    unsigned values;  // distinct values; 0: every write is unique
    unsigned unknown; // percentage of unknown outcomes, and of failures
    unsigned bugs;    // percentage of operations that trigger a server bug
};

void served_draw(struct random *r, const struct serving *s,
                 struct linear_history *h);
// Writes events in the format `lines`, or EDN for Elle's transactions.
void served_write_events(FILE *out, const struct linear_history *h);
// Writes *h in a random format that supports its type, possibly losing detail.
// Returns true if the output is events in time order.
bool served_write(struct random *r, FILE *out, const struct linear_history *h);

#endif
