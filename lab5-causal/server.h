// server.h - a server of the store. The assignment has its rules.
#ifndef LAB5_SERVER_H
#define LAB5_SERVER_H

#include <stdint.h>

#include "lab5-causal/clocks.h"

enum {
    KEY_BYTES_MAX = 256,
    VALUE_BYTES_MAX = 64 << 10,
    TOKEN_BYTES_MAX = 128,
};

struct disk;
struct node;
struct server;

struct server_spec {
    struct node *node;
    struct disk *disk;              // open; for journal_open
    const char *names[SERVERS_MAX]; // of all servers, in the same order at each
    unsigned count;
    unsigned me; // this server's index in `names`
    int64_t tick_ms;
};

// Serves causal.Store. Borrows `spec` until server_stop. Returns ERR_OK and
// *out, or an error.
int server_start(const struct server_spec *spec, struct server **out);
// The caller cancels the node first, which ends its calls. NULL is fine.
void server_stop(struct server *s);

#endif
