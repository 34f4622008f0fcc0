// workload.h - clients of a key/value service, for the tests of labs 2 to 4.
//
// First, single operations, by clerks that cluster_start_clerks has started. If
// an operation does not do in time what the function's name says, the test
// fails.
#ifndef GRADING_WORKLOAD_H
#define GRADING_WORKLOAD_H

#include "common/kv/clerk.pb-c.h"
#include "common/runtime/buf.h"
#include "grading/cluster.h"
#include "grading/swarm.h"

struct cluster;

enum {
    KV_SOON = 400,   // ticks: the time limit of an operation
    KV_OUTAGE = 600, // ticks: a pause that keeps doubling grows too long
};

// Begins an operation of `client`, which retries for `ticks`.
void kv_begin(struct cluster *c, const char *client, Kv__Kind kind,
              const char *key, struct slice value, int ticks);
// The same for a key that is not a C string.
void kv_begin_bytes(struct cluster *c, const char *client, Kv__Kind kind,
                    struct slice key, struct slice value, int ticks);
void kv_begin_get(struct cluster *c, const char *client, const char *key);
void kv_begin_put(struct cluster *c, const char *client, const char *key,
                  const char *value);
void kv_begin_append(struct cluster *c, const char *client, const char *key,
                     const char *value);

// Begins an operation whose session and number the test has chosen. `direct` is
// a clerk of the role "direct", which sends it once.
void kv_begin_as(struct cluster *c, const char *direct, const Kv__Operation *op,
                 int ticks);

// As kv_begin, and a clerk that gives up reports whether the operation may have
// run. After kv_end, kv_did_not_run is its claim that the operation did not run
// and will not run.
void kv_begin_claiming(struct cluster *c, const char *client, Kv__Kind kind,
                       const char *key, struct slice value, int ticks);
bool kv_did_not_run(struct cluster *c, const char *client);

// Waits for the operation's end. Its answer is borrowed until the client's next
// operation; NULL: the outcome is not known.
const Kv__Answer *kv_end(struct cluster *c, const char *client);
// The same, and the status must be OK, or the given one.
const Kv__Answer *kv_done(struct cluster *c, const char *client);
const Kv__Answer *kv_expect_status(struct cluster *c, const char *client,
                                   Kv__Status status);
// Has the operation not ended yet?
bool kv_runs(struct cluster *c, const char *client);
// None of these clients' operations may end for so many ticks.
void kv_expect_waiting(struct cluster *c, const char *clients, int ticks);
// The same for one client's Get, whose key has this value. If the Get ends with
// another one, that is a wrong answer.
void kv_expect_get_waiting(struct cluster *c, const char *client,
                           const char *value, int ticks);

// From begin to end; the status must be OK.
void kv_put(struct cluster *c, const char *client, const char *key,
            const char *value);
void kv_append(struct cluster *c, const char *client, const char *key,
               const char *value);
// `count` Puts, one after the other, within so many ticks altogether. A busy
// machine delays one of them; a service that waits for a timeout delays each.
void kv_put_promptly(struct cluster *c, const char *client, const char *key,
                     int count, int ticks);
// An Append that the test's faults hold up for KV_OUTAGE ticks. Then all rules
// and partitions end, and it must be answered within `ticks`.
void kv_append_after_outage(struct cluster *c, const char *client,
                            const char *key, const char *value, int ticks);
// A Get must return this value; NULL: there must be no such key.
void kv_expect(struct cluster *c, const char *client, const char *key,
               const char *value);
// The answer that kv_end has returned last must have this value; NULL: it must
// have none.
void kv_expect_answer(struct cluster *c, const Kv__Answer *answer,
                      const char *value);

// --- Awkward data ----------------------------------------------------------

// A test writes this data, lets the service copy it (by a forward, a state
// transfer, a snapshot, a move or a restart), removes the original, and reads.
//
// The small set has empty and binary values, keys with a zero byte, the longest
// key, missing keys that resemble these, and operations that must be refused.
void kv_put_awkward(struct cluster *c, const char *client);
void kv_expect_awkward(struct cluster *c, const char *client);

// The largest value, under a longest key. A write that would exceed it must be
// refused, and change nothing.
void kv_put_largest(struct cluster *c, const char *client);
void kv_expect_largest(struct cluster *c, const char *client);

// The same with retries. kv_begin_largest leaves `writer` retrying an Append
// that has filled the value: its replies are lost. kv_end_largest expects the
// original answer, not TOO_LARGE. Then it checks that the duplicate of a
// refused Append never runs.
struct kv_largest {
    const char *writer, *reader; // two clients
    const char *servers;         // all that they may call, between blanks
    unsigned fault;              // private
};
void kv_begin_largest(struct cluster *c, struct kv_largest *l);
void kv_end_largest(struct cluster *c, const struct kv_largest *l);

// Almost 100 sessions append to a new key, and two of them close. `direct`, a
// clerk of the role "direct", sends for all. kv_expect_sessions sends each
// Append again: none may run, and an open session gets its original answer.
void kv_fill_sessions(struct cluster *c, const char *direct, const char *key);
void kv_expect_sessions(struct cluster *c, const char *direct, const char *key);

// Sessions append to a new, large value until their answers exceed `bytes`.
// Then the first one retries. It may be refused, but must not get another
// answer.
void kv_retry_beyond(struct cluster *c, const char *direct, const char *key,
                     size_t bytes);

// --- Requests that their client has given up -------------------------------

// In these two, `direct` sends the requests of one session in an order in which
// a network may deliver them. Then `reader` checks the keys, which must be new.
//
// The client gives up an Append, which arrives between the retries of its next
// one. That one runs at most once, and each of its answers must be correct.
void kv_abandon_append(struct cluster *c, const char *direct,
                       const char *reader, const char *key);
// The client appends to `key`, and gets it and `missing`. Then a duplicate of
// the Append arrives. The Gets must have changed neither a key nor the session.
void kv_get_between_duplicates(struct cluster *c, const char *direct,
                               const char *reader, const char *key,
                               const char *missing);

// `direct` appends "2" to the value "1" of `key`, and the test's faults keep
// `server` from completing that. Returns whether the server answers anyway.
// An answer at the deadline usually comes too late for a client that runs. So
// the client is paused meanwhile, and then finds whatever the server has sent.
bool kv_append_until_deadline(struct cluster *c, const char *direct,
                              const char *server, const char *key);
// If it has answered: `reader` checks that the Append has run after OK, and has
// not run after a refusal. Anything else is a wrong answer.
void kv_expect_true_answer(struct cluster *c, const char *direct,
                           const char *reader, const char *key);

// --- Many at once ----------------------------------------------------------

// Then, a workload: several clients at the same time, on a few keys that they
// share, each with one operation after the other. Each value, "CLIENT.NUMBER;",
// is written once. After some Appends to a key comes a Put, so values stay
// small. With more than one key, some operations use a key that is new every
// few ticks, so that Gets also ask for missing keys. What the clients see is
// recorded, and must be linearizable (recorder.h, which tests of other services
// can use as well).
//
//     struct load *l = load_begin(c, &(struct load_spec){.clients = "c1 c2",
//                                                         .reader = "c3"});
//     load_run(l, 100, KV_SOON);      100 more operations must be answered
//     cluster_kill(c, "s1");
//     load_run(l, 100, KV_SOON);
//     load_end(l);                    reads each key, and checks the history
struct load_spec {
    const char *clients;     // between blanks; started by the caller
    const char *reader;      // another client, which reads at the end
    unsigned keys;           // 0: 2
    unsigned get_percent;    // of the operations; 0: 40
    unsigned append_percent; // 0: 40; the rest are Puts
    unsigned operations;     // of each client; 0: as many as there is time for
    int patience;            // ticks that a client retries; 0: KV_SOON
    int rest; // ticks from one operation's begin to the next one's, at most
    // Puts are padded to between half of so many bytes and all of them. The
    // history has the padding's length in its place: "c1.7~4000~;".
    int value_bytes;
};

struct load;

// Owned by the test until load_end. Borrows the spec's texts.
struct load *load_begin(struct cluster *c, const struct load_spec *spec);

// From now on this client gives up after 1 to 32 ticks. If it then claims that
// an operation did not run, no client may see that operation's value.
void load_shorten_deadlines(struct load *l, const char *client);

// From now on operations use only keys that `may_use` accepts; NULL: any.
void load_limit_keys(struct load *l,
                     bool (*may_use)(void *arg, const char *key), void *arg);

// Keeps the clients at work until `count` more operations have been answered,
// which must be within so many ticks. Other operations can still run when it
// returns.
void load_run(struct load *l, unsigned count, int ticks);

// Keeps the clients at work for so many ticks. Nothing has to be answered.
void load_drift(struct load *l, int ticks);

// Raises the spec's `operations` by `more`, unless they are unlimited.
void load_extend(struct load *l, unsigned more);

// Waits for the operations that run, reads each key, and checks the history.
// Injected faults should have ended before. Frees `l`.
void load_end(struct load *l);

// Begins no more operations, and waits until all have ended, with an answer or
// without. False: some still run after so many ticks.
bool load_comes_to_rest(struct load *l, int ticks);

// As load_end, for a service that has stopped, as its fault model allows: it
// reads nothing, and operations that still run may have happened or not.
void load_leave(struct load *l);

// --- For generated faults (swarm.h) ----------------------------------------

// As load_begin, and the seed draws the spec: the keys, the kinds of
// operations, their rate and size, and which clients are impatient during
// storms. Clients that were never started are left out. Some seeds write
// awkward data first, which load_end reads.
struct load *load_begin_drawn(struct cluster *c, const char *clients,
                              const char *reader);
// The same, for a generator that plays the clients. Some seeds first write
// values of up to the largest size, which load_end reads.
struct load *load_begin_played(struct cluster *c, const char *clients,
                               const char *reader);
// Replaces the spec's `patience`, for a lab that promises another time.
void load_set_patience(struct load *l, int ticks);
struct swarm_work load_as_work(struct load *l); // borrows `l`
// For a step that comes before crashes: lets the clients work while the calls
// to `servers` are lost, late or delayed, also for a long time.
void load_lose_messages(struct load *l, const char *servers);

// So that a failure names the line of the test.
#ifndef CLUSTER_NO_PLACES
#define kv_begin_get(...) CLUSTER_AT(kv_begin_get(__VA_ARGS__))
#define kv_begin_put(...) CLUSTER_AT(kv_begin_put(__VA_ARGS__))
#define kv_begin_append(...) CLUSTER_AT(kv_begin_append(__VA_ARGS__))
#define kv_end(...) CLUSTER_AT(kv_end(__VA_ARGS__))
#define kv_done(...) CLUSTER_AT(kv_done(__VA_ARGS__))
#define kv_expect_status(...) CLUSTER_AT(kv_expect_status(__VA_ARGS__))
#define kv_put_awkward(...) CLUSTER_AT(kv_put_awkward(__VA_ARGS__))
#define kv_expect_awkward(...) CLUSTER_AT(kv_expect_awkward(__VA_ARGS__))
#define kv_put_largest(...) CLUSTER_AT(kv_put_largest(__VA_ARGS__))
#define kv_expect_largest(...) CLUSTER_AT(kv_expect_largest(__VA_ARGS__))
#define kv_begin_largest(...) CLUSTER_AT(kv_begin_largest(__VA_ARGS__))
#define kv_end_largest(...) CLUSTER_AT(kv_end_largest(__VA_ARGS__))
#define kv_retry_beyond(...) CLUSTER_AT(kv_retry_beyond(__VA_ARGS__))
#define kv_fill_sessions(...) CLUSTER_AT(kv_fill_sessions(__VA_ARGS__))
#define kv_expect_sessions(...) CLUSTER_AT(kv_expect_sessions(__VA_ARGS__))
#define kv_abandon_append(...) CLUSTER_AT(kv_abandon_append(__VA_ARGS__))
#define kv_get_between_duplicates(...)                                         \
    CLUSTER_AT(kv_get_between_duplicates(__VA_ARGS__))
#define kv_append_until_deadline(...)                                          \
    CLUSTER_AT(kv_append_until_deadline(__VA_ARGS__))
#define kv_expect_true_answer(...)                                             \
    CLUSTER_AT(kv_expect_true_answer(__VA_ARGS__))
#define kv_append_after_outage(...)                                            \
    CLUSTER_AT(kv_append_after_outage(__VA_ARGS__))
#define kv_expect_waiting(...) CLUSTER_AT(kv_expect_waiting(__VA_ARGS__))
#define kv_expect_get_waiting(...)                                             \
    CLUSTER_AT(kv_expect_get_waiting(__VA_ARGS__))
#define kv_put(...) CLUSTER_AT(kv_put(__VA_ARGS__))
#define kv_append(...) CLUSTER_AT(kv_append(__VA_ARGS__))
#define kv_put_promptly(...) CLUSTER_AT(kv_put_promptly(__VA_ARGS__))
#define kv_expect(...) CLUSTER_AT(kv_expect(__VA_ARGS__))
#define kv_expect_answer(...) CLUSTER_AT(kv_expect_answer(__VA_ARGS__))
#define load_begin_drawn(...) CLUSTER_AT(load_begin_drawn(__VA_ARGS__))
#define load_begin_played(...) CLUSTER_AT(load_begin_played(__VA_ARGS__))
#define load_lose_messages(...) CLUSTER_AT(load_lose_messages(__VA_ARGS__))
#define load_run(...) CLUSTER_AT(load_run(__VA_ARGS__))
#define load_end(...) CLUSTER_AT(load_end(__VA_ARGS__))
#define load_leave(...) CLUSTER_AT(load_leave(__VA_ARGS__))
#endif

#endif
