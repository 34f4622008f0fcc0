// peers.h - Paxos peers, for tests of part 3a, and what they have answered.
//
// Every answer to Status is remembered and checked: a decided value must have
// been proposed, it is the same at all peers and at all times, and a peer that
// knows it knows it until the instance is forgotten. So each test also tests
// agreement.
#ifndef LAB3_TESTS_PEERS_H
#define LAB3_TESTS_PEERS_H

#include "common/runtime/buf.h"
#include "lab3-paxos/api.pb-c.h"
#include "lab3-paxos/tests/lab3.h"

struct peers;

// Starts the peers s1 to sN. The list has N peers; those named in `later` do
// not run until peers_start_later. Owned by the caller, until peers_end.
struct peers *peers_begin(struct cluster *c, unsigned count);
struct peers *peers_begin_without(struct cluster *c, unsigned count,
                                  const char *later);
// All timeouts of these peers are `ticks` times as long.
struct peers *peers_begin_patient(struct cluster *c, unsigned count, int ticks);
void peers_start_later(struct peers *p, const char *name);
void peers_end(struct peers *p);

const char *peer_name(unsigned i); // 0: "s1"

// Is it running, and not paused? If a peer crashes while it is asked, the
// functions below return as if nothing was started, and the instance pending.
bool peers_awake(struct peers *p, const char *name);

// --- The functions of paxos.h ----------------------------------------------

// paxos_start, at each of `names` (separated by blanks). peers_start_bytes: at
// one peer. False: the instance is forgotten there.
void peers_start(struct peers *p, const char *names, int64_t instance,
                 const char *value);
bool peers_start_bytes(struct peers *p, const char *name, int64_t instance,
                       struct slice value);
// The same, and the instance must not be forgotten.
void peers_start_value(struct peers *p, const char *name, int64_t instance,
                       struct slice value);
// The value may be decided, although no peer was asked to propose it.
void peers_allow(struct peers *p, int64_t instance, const char *value);

enum fate { FATE_PENDING, FATE_DECIDED, FATE_FORGOTTEN };
enum fate peers_fate(struct peers *p, const char *name, int64_t instance);
// Each of `names` must answer this.
void peers_expect_fate(struct peers *p, const char *names, int64_t instance,
                       enum fate fate);

// How many of `names` know the value? Do all?
unsigned peers_know(struct peers *p, const char *names, int64_t instance);
bool peers_all_know(struct peers *p, const char *names, int64_t instance);
// All of them must know it within so many ticks; none may for so long.
void peers_await(struct peers *p, const char *names, int64_t instance,
                 int ticks);
void peers_expect_none(struct peers *p, const char *names, int64_t instance,
                       int ticks);
// Each of `names` that does not know the value proposes another one, and so
// learns it. For large values: on a busy machine the deadline may cut off a
// Decide, and it is sent only once.
void peers_ask(struct peers *p, const char *names, int64_t instance);
// Has a peer answered that this value is decided? peers_expect: it must have.
bool peers_has(const struct peers *p, int64_t instance, const char *value);
void peers_expect(struct peers *p, int64_t instance, const char *value);

void peers_done(struct peers *p, const char *names, int64_t instance);
int64_t peers_min(struct peers *p, const char *name);
int64_t peers_max(struct peers *p, const char *name);

// A peer's own status, without lists.
Px__PaxosStatusReply peers_status(struct peers *p, const char *name);

// paxos_propose at one peer, for so many ticks. peers_propose is true if it is
// decided. peers_decide: it must be; peers_fail_to_decide: it must not.
enum fate peers_propose_fate(struct peers *p, const char *name,
                             int64_t instance, const char *value, int ticks);
bool peers_propose(struct peers *p, const char *name, int64_t instance,
                   const char *value, int ticks);
void peers_decide(struct peers *p, const char *name, int64_t instance,
                  const char *value, int ticks);
void peers_fail_to_decide(struct peers *p, const char *name, int64_t instance,
                          const char *value, int ticks);

// Begins it in a thread of the peer, whose outcome the test does not learn.
void peers_begin_propose(struct peers *p, const char *name, int64_t instance,
                         const char *value, int ticks);

// paxos_wait at one peer, for so many ticks. FATE_PENDING: it has timed out.
enum fate peers_wait(struct peers *p, const char *name, int64_t instance,
                     int ticks);
// The same, and it must not time out.
enum fate peers_wait_for_end(struct peers *p, const char *name,
                             int64_t instance, int ticks);
// Begins it in a thread of the peer, like peers_begin_propose.
void peers_begin_wait(struct peers *p, const char *name, int64_t instance,
                      int ticks);

// --- Single messages of the paper ------------------------------------------

// The probe "p1" sends them to one peer, after probe_begin. The reply is
// borrowed until the next one; NULL: there was none.
void probe_begin(struct peers *p);
const Px__ProbeReply *probe_prepare(struct peers *p, const char *to,
                                    int64_t instance, uint64_t ballot);
const Px__ProbeReply *probe_accept(struct peers *p, const char *to,
                                   int64_t instance, uint64_t ballot,
                                   const char *value);
const Px__ProbeReply *probe_decide(struct peers *p, const char *to,
                                   int64_t instance, const char *value);
// A peer must have answered so, and with this value.
void probe_expect(struct peers *p, const Px__ProbeReply *reply,
                  Px__ProbeReply__Verdict verdict);
void probe_expect_value(struct peers *p, const Px__ProbeReply *reply,
                        const char *value);

// So that a failure names the line of the test.
#ifndef CLUSTER_NO_PLACES
#define peers_begin(...) CLUSTER_AT(peers_begin(__VA_ARGS__))
#define peers_begin_without(...) CLUSTER_AT(peers_begin_without(__VA_ARGS__))
#define peers_begin_patient(...) CLUSTER_AT(peers_begin_patient(__VA_ARGS__))
#define peers_start_later(...) CLUSTER_AT(peers_start_later(__VA_ARGS__))
#define peers_start(...) CLUSTER_AT(peers_start(__VA_ARGS__))
#define peers_start_bytes(...) CLUSTER_AT(peers_start_bytes(__VA_ARGS__))
#define peers_start_value(...) CLUSTER_AT(peers_start_value(__VA_ARGS__))
#define peers_fate(...) CLUSTER_AT(peers_fate(__VA_ARGS__))
#define peers_expect_fate(...) CLUSTER_AT(peers_expect_fate(__VA_ARGS__))
#define peers_know(...) CLUSTER_AT(peers_know(__VA_ARGS__))
#define peers_all_know(...) CLUSTER_AT(peers_all_know(__VA_ARGS__))
#define peers_await(...) CLUSTER_AT(peers_await(__VA_ARGS__))
#define peers_expect_none(...) CLUSTER_AT(peers_expect_none(__VA_ARGS__))
#define peers_expect(...) CLUSTER_AT(peers_expect(__VA_ARGS__))
#define peers_done(...) CLUSTER_AT(peers_done(__VA_ARGS__))
#define peers_min(...) CLUSTER_AT(peers_min(__VA_ARGS__))
#define peers_max(...) CLUSTER_AT(peers_max(__VA_ARGS__))
#define peers_status(...) CLUSTER_AT(peers_status(__VA_ARGS__))
#define peers_propose(...) CLUSTER_AT(peers_propose(__VA_ARGS__))
#define peers_decide(...) CLUSTER_AT(peers_decide(__VA_ARGS__))
#define peers_fail_to_decide(...) CLUSTER_AT(peers_fail_to_decide(__VA_ARGS__))
#define peers_wait_for_end(...) CLUSTER_AT(peers_wait_for_end(__VA_ARGS__))
#define peers_wait(...) CLUSTER_AT(peers_wait(__VA_ARGS__))
#define probe_expect(...) CLUSTER_AT(probe_expect(__VA_ARGS__))
#define probe_expect_value(...) CLUSTER_AT(probe_expect_value(__VA_ARGS__))
#endif

#endif
