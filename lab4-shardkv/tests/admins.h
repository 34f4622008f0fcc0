// admins.h - many clients that use the masters at once.
//
// Their answers must fit into one history: each change made one configuration,
// and each answer includes all changes that were answered before it was asked
// for.
#ifndef LAB4_TESTS_ADMINS_H
#define LAB4_TESTS_ADMINS_H

#include "lab4-shardkv/tests/masters.h"

enum {
    CLIENTS = 6,
    OPERATIONS = 1000, // at most
    CONFIGS = 1000,
    GIDS = 3,  // that a client has
    SOME = 40, // operations that must be answered in a phase
};

enum kind { QUERY, OLD_QUERY, JOIN, LEAVE, MOVE };

// An operation, and its answer.
struct operation {
    int client;
    enum kind kind;
    uint64_t gid;
    uint64_t second_gid; // of a Join or Leave of two groups; 0: none
    uint32_t shard;
    uint64_t asked; // OLD_QUERY: the number
    int64_t begun;  // stamps
    int64_t ended;  // 0: not yet
    Shard__Config *config;
};

struct admins {
    struct cluster *c;
    struct operation operations[OPERATIONS];
    size_t count;
    struct operation *running[CLIENTS]; // NULL: it is idle
    bool joined[CLIENTS][GIDS];
    size_t done;
    uint64_t known; // the highest number in any answer so far
    Shard__Config *configs[CONFIGS];
    bool expects_few_moves; // the balance (B1 to B3) is checked too
};

extern const char *const admin_names[CLIENTS];

// Starts so many masters, the clients n1 to n6, and k1, which reads at the end.
struct admins *admins_begin(struct cluster *c, int count);

// Ends the operations that were answered, and with `more` begins random ones.
// Returns the number of answers so far.
size_t admins_turn(struct admins *l, bool more);
void admins_run(struct admins *l, size_t count); // until so many more answers
void admins_drift(struct admins *l, int ticks);  // nothing has to be answered

// The i-th gid of a client, and an operation of the test's own choice.
uint64_t admins_gid(int client, uint64_t i);
void admins_ask(struct admins *l, struct operation operation);

// Waits for all answers, checks the history, and frees `l`.
void admins_end(struct admins *l);
void admins_end_without_m1(struct admins *l); // nothing may be at m1 alone

#endif
