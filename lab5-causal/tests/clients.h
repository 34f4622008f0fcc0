// clients.h - clients that carry tokens, and the history of what they saw.
//
// Servers, clients and keys are numbers: 1 is s1, c1 or k1.
#ifndef LAB5_TESTS_CLIENTS_H
#define LAB5_TESTS_CLIENTS_H

#include "grading/cluster.h"
#include "lab5-causal/server.h"
#include "lab5-causal/tests/causality.h"

enum {
    CLIENTS = 6,
    KEYS = 64,
    LONG_KEY = KEYS - 2,   // this key and the next differ in their 256th byte
    EMPTY = -1,            // as `padding`: a Put writes ""; use once per test
    SOON = 200,            // ticks: the timeout for expected events
    HOUR_MS = 3600 * 1000, // skew between neighboring servers' clocks
};

struct token {
    size_t size;
    uint8_t bytes[TOKEN_BYTES_MAX];
};

struct user {
    int running, previous; // indexes of operations, or NONE
    unsigned servers;      // a bit for each server that its session has used
    struct token session;
    int read[KEYS]; // each key's last Get; this client's Puts carry its context
    struct token contexts[KEYS];
};

struct run {
    struct cluster *c;
    int servers;
    char names[3 * SERVERS_MAX]; // "s1 s2 s3"
    bool sessions;               // clients send their session tokens
    bool has_stamps;             // some reply had one
    int timeout_ticks;           // ticks until a client gives up
    int padding;                 // bytes that are added to each value
    int *paddings;               // each operation's padding
    struct recording *recording;
    struct op *ops; // the recording's operations
    int count;
    struct user users[CLIENTS + 1]; // c0 reads at the end, without a session
};

extern const struct cluster_lab lab5;
extern const char *const server_names[SERVERS_MAX + 1]; // from 1
#define NODES "s1 s2 s3 s4 s5 c0 c1 c2 c3 c4 c5 c6"

enum sessions { NO_SESSIONS, WITH_SESSIONS };
struct run *run_begin(struct cluster *c, int servers, enum sessions sessions);
// Ends all faults of the network, and waits until all servers have converged.
void run_settle(struct run *r);
void run_end(struct run *r);                // settles, and frees `r`
void run_isolate(struct run *r);            // no server reaches another
void run_reboot(struct run *r, int server); // after a power failure

// Starts an operation in the background; run_is_idle records its end.
void run_start(struct run *r, bool put, int client, int server, int key);
bool run_is_idle(struct run *r, int client);

// Both run one operation, check the history, and return the operation's index.
// run_try accepts any outcome; run_do requires an answer, and retries while the
// server is behind.
int run_try(struct run *r, bool put, int client, int server, int key);
int run_do(struct run *r, bool put, int client, int server, int key);
// Reads once: is the value of `put` returned?
bool run_sees(struct run *r, int client, int server, int put);
// Reads until the value of `put` is returned.
void run_await(struct run *r, int client, int server, int put);

#define PUT(r, ...) CLUSTER_AT(run_do(r, true, __VA_ARGS__))
#define GET(r, ...) CLUSTER_AT(run_do(r, false, __VA_ARGS__))
#define TRY_PUT(r, ...) CLUSTER_AT(run_try(r, true, __VA_ARGS__))
#define TRY_GET(r, ...) CLUSTER_AT(run_try(r, false, __VA_ARGS__))
#define AWAIT(...) CLUSTER_AT(run_await(__VA_ARGS__))
#define EXPECT_STAMPS(r)                                                       \
    CLUSTER_AT(recording_expect((r)->recording, stamps_are_causal))
#define SETTLE(r) CLUSTER_AT(run_settle(r))
#define END(r) CLUSTER_AT(run_end(r))

#endif
