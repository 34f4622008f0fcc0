// masters.h - shard masters and their clients, for tests of clusters.
//
// Requests are written as for `lab4 admin`:
//
//     ask(c, "k1", "join 1=a1,a2,a3 2=b1,b2,b3");
//     ask(c, "k1", "move 3 2");
//     ask(c, "k1", "query %d", 1);
#ifndef LAB4_TESTS_MASTERS_H
#define LAB4_TESTS_MASTERS_H

#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/balance_facts.h"
#include "lab4-shardkv/tests/lab4.h"

// Starts masters m1 to m3, or to m5, for so many shards, and waits until they
// are ready. Their names as a text: "m1,m2,m3".
const char *masters_start(struct cluster *c, int count, int shards);

// Clerks of the masters in one process ("k1 k2"). They call the first of
// `masters` ("m1,m2,m3") as long as it answers.
void start_admins(struct cluster *c, const char *names, const char *masters);

// A probe: a client that calls only this master, and does not retry.
void start_probe(struct cluster *c, const char *name, const char *master);

// Begins an operation. ask_begin_as: in this session, which works for a probe
// only. A probe without a session can only do a Query.
void ask_begin(struct cluster *c, const char *client, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void ask_begin_as(struct cluster *c, const char *client, uint64_t session,
                  uint64_t sequence, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
bool ask_runs(struct cluster *c, const char *client);

// Waits for the answer, which must be OK. Its configuration, which is valid:
// borrowed until the client's next operation.
const Shard__Config *ask_end(struct cluster *c, const char *client);

// Both together. ask_number: the configuration must have this number.
// ask_refused: the answer must have this status, and no configuration.
const Shard__Config *ask(struct cluster *c, const char *client,
                         const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void ask_number(struct cluster *c, const char *client, uint64_t number,
                const char *format, ...) __attribute__((format(printf, 4, 5)));
void ask_refused(struct cluster *c, const char *client,
                 Shard__MasterStatus status, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

// The second half of ask_refused.
void ask_end_refused(struct cluster *c, const char *client,
                     Shard__MasterStatus status);

// The state of a master, which must answer; its `newest` is NULL.
Shard__MasterStatusReply master_status(struct cluster *c, const char *name);

// It has this number and so many groups.
void expect_config(struct cluster *c, const Shard__Config *config,
                   uint64_t number, size_t groups);
// The same, and its shards are balanced: for tests of section 1.4.
void expect_balanced(struct cluster *c, const Shard__Config *config,
                     uint64_t number, size_t groups);
// The group has these servers, in this order.
void expect_servers(struct cluster *c, const Shard__Config *config,
                    uint64_t gid, const char *servers);
bool configs_equal(const Shard__Config *one, const Shard__Config *other);

#ifndef CLUSTER_NO_PLACES
#define masters_start(...) CLUSTER_AT(masters_start(__VA_ARGS__))
#define ask_end(...) CLUSTER_AT(ask_end(__VA_ARGS__))
#define ask(...) CLUSTER_AT(ask(__VA_ARGS__))
#define ask_number(...) CLUSTER_AT(ask_number(__VA_ARGS__))
#define ask_refused(...) CLUSTER_AT(ask_refused(__VA_ARGS__))
#define expect_config(...) CLUSTER_AT(expect_config(__VA_ARGS__))
#define expect_balanced(...) CLUSTER_AT(expect_balanced(__VA_ARGS__))
#define expect_servers(...) CLUSTER_AT(expect_servers(__VA_ARGS__))
#endif

#endif
