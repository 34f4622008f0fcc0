// lab0.h - helpers for the tests of the echo service.
#ifndef LAB0_TESTS_LAB0_H
#define LAB0_TESTS_LAB0_H

#include "grading/cluster.h"
#include "lab0-echo/api.pb-c.h"

enum {
    SOON = 200, // ticks: the timeout for expected events
};

extern const struct cluster_lab lab0;

// Starts the server s1 and its clients c1 and c2.
void begin_with_disk(struct cluster *c);

// A client sends `text`: once, or with `again` until it is answered. The result
// is borrowed until its next operation.
void begin_say(struct cluster *c, const char *client, const char *text,
               uint32_t timeout_ms, bool again);
const Echo__ClerkSaid *end_say(struct cluster *c, const char *client);
extern const char *last_client; // passed to end_say, for failure messages

// Reads a server's counters through its control server.
Echo__StatusReply status_of(struct cluster *c, const char *name);

#endif
