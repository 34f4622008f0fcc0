// txn_clients.h - clients that run transactions, for tests of clusters.
//
// There are helpers for single transactions, and a bank workload: clients move
// money between accounts in different shards, while an auditor repeatedly reads
// all accounts. Every audit must find the same total.
#ifndef LAB4_TESTS_TXN_CLIENTS_H
#define LAB4_TESTS_TXN_CLIENTS_H

#include "lab4-shardkv/tests/groups_swarm.h"
#include "lab4-shardkv/transactions/api.pb-c.h"
#include "lab4-shardkv/transactions/ops.h"

extern const char absent[]; // as `expected`: the key must not exist

// One operation of a transaction. A NULL `expected` means no condition, and a
// NULL `value` means a read.
struct txn_op {
    const char *key;
    const char *expected;
    const char *value;
};

// Starts transaction clients in one process ("k1 k2").
void start_txn_clients(struct cluster *c, const char *names);

// Begins a transaction of `count` operations, which the client retries for SOON
// ticks.
void txn_begin(struct cluster *c, const char *client, const struct txn_op *ops,
               size_t count);
// As txn_begin, with a deadline of `ticks`.
void txn_begin_for(struct cluster *c, const char *client,
                   const struct txn_op *ops, size_t count, int ticks);
// Waits for the transaction to end. The answer is borrowed until the client's
// next transaction. If the client gave up, txn_end returns NULL and txn_answer
// fails the test.
const Txn__Answer *txn_end(struct cluster *c, const char *client);
const Txn__Answer *txn_answer(struct cluster *c, const char *client);
// The transaction that was begun last must end with this status.
const Txn__Answer *txn_expect(struct cluster *c, const char *client,
                              Txn__Status status);
// The same, and it must end within `ticks`.
void txn_expect_within(struct cluster *c, const char *client,
                       Txn__Status status, int ticks);
// The answer to a transaction of `count` operations must be a well-formed OK or
// FAILED. Returns whether it is OK.
bool txn_expect_decided(struct cluster *c, const char *client,
                        const Txn__Answer *answer, size_t count);
// Waits until the operation of any client has ended, and returns the ticks that
// this took: 1 to SOON.
int txn_ticks(struct cluster *c, const char *client);
// After txn_end: the client claims that it did not run and will not run.
bool txn_did_not_run(struct cluster *c, const char *client);
// txn_begin followed by txn_expect.
const Txn__Answer *txn_run(struct cluster *c, const char *client,
                           const struct txn_op *ops, size_t count,
                           Txn__Status status);

// Counts the unfinished transactions at the live servers of `groups` ("ab").
unsigned count_ends(struct cluster *c, const char *groups);

// --- The bank --------------------------------------------------------------

struct bank;

// Opens an account in each of the first `accounts` shards. The caller has
// started `clients` and `auditor`, which is not one of them.
struct bank *bank_open(struct cluster *c, const char *clients,
                       const char *auditor, unsigned accounts);

// From now on the first `count` clients give up a transfer after 1 to 64 ticks.
// If one then claims that it did not run, no client may see its values.
void bank_shorten_deadlines(struct bank *b, size_t count);

// Runs until `transfers` more transfers have committed and one more audit has
// completed. Fails the test after `ticks`.
void bank_run(struct bank *b, unsigned transfers, int ticks);
void bank_drift(struct bank *b, int ticks); // nothing has to succeed
void bank_step(void *bank);                 // one step, as a nemesis's `work`

// Ends all transfers, and audits once more. Frees `b`.
void bank_close(struct bank *b);

// As swarm_store (groups_swarm.h), with a bank that the seed draws.
enum {
    TXN_CALLS_MAX = 4 * CALLS_MAX, // a transaction takes several slots
};
void swarm_bank(struct cluster *c, const char *groups,
                struct swarm_bounds bounds);

#ifndef CLUSTER_NO_PLACES
#define swarm_bank(...) CLUSTER_AT(swarm_bank(__VA_ARGS__))
#define txn_answer(...) CLUSTER_AT(txn_answer(__VA_ARGS__))
#define txn_expect(...) CLUSTER_AT(txn_expect(__VA_ARGS__))
#define txn_expect_within(...) CLUSTER_AT(txn_expect_within(__VA_ARGS__))
#define txn_run(...) CLUSTER_AT(txn_run(__VA_ARGS__))
#define bank_run(...) CLUSTER_AT(bank_run(__VA_ARGS__))
#define bank_close(...) CLUSTER_AT(bank_close(__VA_ARGS__))
#endif

#endif
