// txns.h - checks that transactions are strictly serializable.
//
// Strict serializability means that a transaction reads and writes all its keys
// at one moment between its call and its return. Keys can each be linearizable
// and still violate this together, so linear_check() checks them jointly. Each
// write reports the value that it replaced, which reveals the order of a key's
// values, and so which transaction must precede which. The history passes if
// and only if that graph has no cycle.
//
//     uint32_t x = linear_key(&h, "x"), y = linear_key(&h, "y");
//     struct linear_act acts[] = {
//         {.key = x, .writes = true, .written = slice_text("90 #c1.7")},
//         {.key = y}}; // only read
//     size_t txn = linear_txn_call(&h, "c1", now, acts, 2);
//     ...
//     acts[0].seen = LINEAR_SAW_VALUE; // what the reply says
//     acts[0].found = slice_text("100 #c3.2");
//     acts[1].seen = LINEAR_SAW_ABSENT;
//     linear_txn_return(&h, txn, LINEAR_OK, now, acts);
//     ...
//     if (linear_check(&h, NULL, &report) != LINEAR_YES)
//         linear_explain(&h, NULL, &report, &explanation);
//
// Cluster tests record with recorder_call_txn() in grading/recorder.h.
//
// T1. The values written to a key are distinct, which is the purpose of
//     "#c1.7" above. Otherwise the verdict is unknown.
// T2. A transaction names each key once.
// T3. Every access, read or write, reports the key's value from before the
//     transaction. A value given at the call is a condition: it held if the
//     transaction took effect.
// T4. If several writes to a key do not report the value they replaced (their
//     outcome is unknown, and they had no condition), their order is searched,
//     within limits. So a test that kills clients should write with conditions.
#ifndef GRADING_LINEAR_TXNS_H
#define GRADING_LINEAR_TXNS_H

#include "grading/linear/linear.h"

// An *access*: a transaction's read or write of one key.
struct linear_act {
    uint32_t key;       // an index into the history's `keys`
    uint8_t seen;       // enum linear_seen: what the key held before
    bool writes;        // whether it writes `written`; otherwise it only reads
    bool in_list;       // private: see txns/elle.c
    struct slice found; // the value read, if seen is LINEAR_SAW_VALUE
    struct slice written; // set even if the transaction was refused
};

// Return the number of a key or a client; the name is copied.
uint32_t linear_key(struct linear_history *h, const char *name);
uint32_t linear_client(struct linear_history *h, const char *name);

// Records the call of a transaction, copying its strings. Returns its index in
// `ops`; its outcome is LINEAR_MAYBE until it returns. `now` is a position in
// the history, in any unit.
size_t linear_txn_call(struct linear_history *h, const char *client,
                       int64_t now, const struct linear_act *acts,
                       size_t count);

// Records the outcome. LINEAR_OK: it took effect. LINEAR_NO: a condition failed
// and nothing was written. LINEAR_FAILED: it certainly did not happen.
// LINEAR_MAYBE: unknown. `acts` matches the call's in number and order, and
// only `seen` and `found` are used; pass NULL if the reply has no values.
void linear_txn_return(struct linear_history *h, size_t txn,
                       enum linear_outcome outcome, int64_t now,
                       const struct linear_act *acts);

#endif
