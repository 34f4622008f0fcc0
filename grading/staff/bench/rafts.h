// rafts.h - runs three servers of lab 3's store on Raft, for benchmarks.
#ifndef GRADING_BENCH_RAFTS_H
#define GRADING_BENCH_RAFTS_H

#include <stdatomic.h>
#include <stdint.h>

#include "grading/staff/bench/store.h"
#include "lab3-paxos/raft/api.pb-c.h"

enum {
    RAFTS = 3,
    RAFTS_TICK_MS = 100,
};

struct rafts {
    char *folder;  // the cluster's directory
    char *disks;   // the directory of the servers' logs
    char *program; // lab3
    struct process *servers[RAFTS];
    struct node *node;
    atomic_uint clients; // created so far
};

extern const char *const rafts_names[RAFTS + 1]; // the last is the echo server

// Creates a directory in `at`. The caller removes it and frees the path.
char *rafts_folder(const char *at);

// Returns an in-memory directory for `disks`, where flushes cost nothing.
const char *rafts_memory(void);

// Keeps the disks in a new directory below `disks`. With `slow`, each call
// takes STORE_DELAY_MS. Returns once there is a leader.
void rafts_start(struct rafts *r, const char *disks, bool slow);
void rafts_start_one(struct rafts *r, int i);
// Runs this program as `serve FOLDER NAME`, and waits for its first echo.
struct process *rafts_start_echo(const struct rafts *r);
void rafts_stop(struct rafts *r);

// Gets server i's status, except `leader`. False if it does not respond.
bool rafts_status(const struct rafts *r, int i, Raft__RaftStatusReply *out);

// Whether this Raft server reports that it is the leader.
bool rafts_leads(struct node *node, const char *name);

// Waits for a leader and returns its index.
int rafts_leader(const struct rafts *r);

// Returns a new client of the leader. Thread-safe. `rafts`: a struct rafts.
struct store_client rafts_client(void *rafts);

#endif
