// recorder.h - records client operations and checks that they are linearizable.
//
// Supports the types in linear/history.h: registers, locks, sets and queues.
// The test reports each call and its result, and the harness supplies the
// times. Other services can be checked too if their guarantee can be modeled as
// a register, as for locks that expire.
//
//     struct recorder *r = recorder_begin(c, "a read returned an old value");
//     client_begin(c, "c1", &write, &request.base);
//     recorder_call(r, "c1", "k",
//                   &(struct linear_op){.kind = LINEAR_PUT,
//                                       .argument = slice_text("c1.1")});
//     ... other clients, faults ...
//     if (client_wait(c, "c1", 100) == CLIENT_OK)
//         recorder_return(r, "c1", &(struct linear_op){.outcome = LINEAR_OK});
//     recorder_end(r);
//
// All operations are written to log/history, for the command `linear`. If they
// are not linearizable, log/history.html shows a picture. So a test can have
// only one recorder at a time. Not thread-safe.
#ifndef GRADING_RECORDER_H
#define GRADING_RECORDER_H

#include "grading/cluster.h"
#include "grading/linear/history.h"
#include "grading/linear/txns.h"

struct recorder;

// The test owns the recorder until recorder_end. `wrong` (borrowed) begins the
// failure message; NULL means "what clients saw is not linearizable".
struct recorder *recorder_begin(struct cluster *c, const char *wrong);

// Records the operation on `key` that `client` began with client_begin. Uses
// what->kind and the fields for that kind: `argument`, `expected`,
// `expects_absent`, `wanted`. All strings are copied.
void recorder_call(struct recorder *r, const char *client, const char *key,
                   const struct linear_op *what);

// Records the end of the latest operation of `client`. Uses what->outcome,
// `seen` and `result`; also `version`, if it is above 0 or a VPut was refused.
// An unknown outcome is LINEAR_MAYBE, which is also the default if this is
// never called. LINEAR_FAILED claims that the operation did not run and will
// not run.
void recorder_return(struct recorder *r, const char *client,
                     const struct linear_op *what);

// Record multi-key transactions, by the rules of linear/txns.h. A history
// cannot mix them with other operations. `acts[i].key` comes from
// recorder_key(). The return uses only `seen` and `found`; pass NULL for `acts`
// if the reply has no values.
uint32_t recorder_key(struct recorder *r, const char *key);
void recorder_call_txn(struct recorder *r, const char *client,
                       const struct linear_act *acts, size_t count);
void recorder_return_txn(struct recorder *r, const char *client,
                         enum linear_outcome outcome,
                         const struct linear_act *acts);

// Returns the number of operations with a known outcome.
size_t recorder_answered(const struct recorder *r);

// Judges the history and frees `r`. If it is not linearizable, or that cannot
// be decided, the test fails with an explanation.
void recorder_end(struct recorder *r);

// For cluster_judge_first, if each operation is recorded when it begins: fails
// the test if the history so far is not linearizable.
void recorder_judge_so_far(void *recorder);

// So that a failure names the line of the test.
#ifndef CLUSTER_NO_PLACES
#define recorder_call(...) CLUSTER_AT(recorder_call(__VA_ARGS__))
#define recorder_return(...) CLUSTER_AT(recorder_return(__VA_ARGS__))
#define recorder_call_txn(...) CLUSTER_AT(recorder_call_txn(__VA_ARGS__))
#define recorder_return_txn(...) CLUSTER_AT(recorder_return_txn(__VA_ARGS__))
#define recorder_end(...) CLUSTER_AT(recorder_end(__VA_ARGS__))
#endif

#endif
