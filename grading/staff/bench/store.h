// store.h - clients of a key/value service, for benches: they put, one value
// after the other, each in a session of its own.
#ifndef GRADING_BENCH_STORE_H
#define GRADING_BENCH_STORE_H

#include <stddef.h>
#include <stdint.h>

#include "common/rpc/node.h"
#include "grading/staff/bench/bench.h"

enum {
    STORE_CLIENTS = 16, // that put at the same time
    STORE_PUTS = 4000,  // in one measurement
    STORE_DELAY_MS = 2, // of a slow call
    STORE_SERVERS = 3,  // of a world
    STORE_TICK_MS = 25,
};

struct store_client {
    struct node *node;
    char server[NODE_NAME_MAX + 1]; // that it asks
    uint64_t session;               // no two clients have the same
    uint64_t sequence;              // of its last Put
    size_t size;                    // of its values; 0: BENCH_BLOB
};

// Asks once for the Put with that number. False: it was not done, or nobody
// knows.
bool store_put(const struct store_client *c);

// So many more; ends the program if one is not done.
void store_put_many(struct store_client *c, int puts);

// Microseconds a Put, of STORE_PUTS by one client; thousands of Puts a second,
// of STORE_PUTS by STORE_CLIENTS.
double store_put_us(struct store_client *c);
double store_rate_many(struct store_client clients[STORE_CLIENTS]);

// `count` clients put, all at once, until the stop; how many Puts so far; and
// how many a second, of clients that do so for so long.
struct store_load;
struct store_load *store_load_start(struct store_client *clients, size_t count);
uint64_t store_load_puts(const struct store_load *l);
void store_load_stop(struct store_load *l);
double store_rate_for(struct store_client *clients, size_t count, int ms);

// What they are held against: microseconds a call of the echo server `to`, of
// as many by one caller.
double store_round_trip_us(struct node *node, const char *to);
double store_slow_echo_ms(struct node *node, const char *to); // of fewer calls

// Before these nodes start: each call of these methods (up to NULL) will take
// STORE_DELAY_MS at each of them. Makes fault pages, as the harness of tests
// does.
void store_make_slow(const char *folder, const char *const *names, size_t count,
                     const char *const *methods);

// With such nodes, where a message takes its time: so what the protocol costs
// is seen, and not what the machine needs to wake somebody up.
struct store_slow {
    const char *put;  // name: a Put by one client / a round trip
    const char *many; // name: what STORE_CLIENTS do / one
    struct store_client (*client)(void *world); // makes one, each time
    void *world;
    struct node *node; // that asks
    const char *echo;  // this server, which is slow as well
};
void store_bench_slow(const struct store_slow *s);

// Starts PROGRAM of BENCH_BIN (argv[0]) as a process.
struct process *store_spawn(const char *const *argv);
char *store_program(const char *name); // its path: owned

// The servers s1 to s3 of a lab, the echo server e1, and a client's node.
struct store_world {
    struct store_client (*client)(void *world); // the caller sets it
    char *folder, *program;
    struct process *echo, *servers[STORE_SERVERS];
    struct node *node;
    uint64_t clients; // so far; each has a session of its own
};
extern const char *const store_names[STORE_SERVERS + 1];

// Starts `program command` as each server. `slow`: NULL, or the methods for
// store_make_slow.
void store_world_start(struct store_world *w, const char *program,
                       const char *command, enum bench_mode mode,
                       const char *const *slow);
struct process *store_world_spawn(const struct store_world *w,
                                  const char *command, const char *name);
void store_world_stop(struct store_world *w);

// Measurements of a struct that begins with a store_world. Rates are in
// thousands of Puts a second.
double store_world_put_us(void *world);
double store_world_round_trip_us(void *world);
double store_world_rate_one(void *world);
double store_world_rate_many(void *world);

#endif
