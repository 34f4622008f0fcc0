// Part 3a: what agreements cost, in messages and bytes, as the harness counts
// them. The same tests run between processes and in simulation.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "lab3-paxos/tests/peers.h"
#include "lab3-paxos/tests/points.h"

enum {
    WHILE = 40,        // ticks: for what must not happen
    SERIAL = 10,       // instances, one after the other
    SIZE = 100 * 1000, // bytes of a value
    HEAD = 200,        // the other bytes of a message and its reply, at most
    LARGE = 1 << 20,   // bytes of a value that may take
    LARGE_TICKS = 8,   // that long to arrive
    MANY = 300,
    PEERS = 5,
};

static uint64_t calls(struct cluster *c, const char *method)
{
    return cluster_sent(c, NULL, NULL, method).calls;
}

static uint64_t bytes(struct cluster *c, const char *method)
{
    return cluster_sent(c, NULL, NULL, method).bytes;
}

#define expect_calls(c, method, most)                                          \
    cluster_expect_le(c, calls(c, method), most, method " calls of all peers")
#define expect_bytes(c, method, most)                                          \
    cluster_expect_le(c, bytes(c, method), most, method " bytes of all peers")

// Two threads of a peer propose for the same instance. On a busy machine a
// round may end before the second thread begins, so this is tried many times.
static void one_round_at_a_time(struct cluster *c)
{
    struct peers *p = peers_begin(c, PEERS);
    cluster_inject(c, &(struct cluster_rule){.method = "Paxos.Prepare",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 1});
    for (int64_t i = 0; i < SERIAL; i++) {
        peers_start(p, "s1", i, "by a worker");
        peers_decide(p, "s1", i, "by this call", SOON);
    }
    uint64_t prepares = calls(c, "Paxos.Prepare");
    ck_assert_msg(prepares <= SERIAL * PEERS,
                  "two threads of s1 propose for each of %d instances, and s1 "
                  "sends %" PRIu64 " Prepares (at most %d): only one thread at "
                  "a time may run a round for an instance",
                  SERIAL, prepares, SERIAL * PEERS);
    peers_end(p);
}

// Compares ten early agreements with the last ten. The first 128 do not count:
// protobuf encodes their numbers in fewer bytes. A late reply is counted for
// the next agreement, so the largest early one is compared with the smallest
// late one.
static void expect_no_growth(const uint64_t bytes_of[MANY])
{
    enum { EARLY = 130, COMPARED = 10 };
    uint64_t early = 0;
    uint64_t late = UINT64_MAX;
    for (int i = 0; i < COMPARED; i++) {
        if (bytes_of[EARLY + i] > early)
            early = bytes_of[EARLY + i];
        if (bytes_of[MANY - 1 - i] < late)
            late = bytes_of[MANY - 1 - i];
    }
    ck_assert_msg(late <= early + early / 10,
                  "messages grow with the number of instances: an agreement "
                  "takes at most %" PRIu64 " bytes after %d instances, and at "
                  "least %" PRIu64 " after %d",
                  early, EARLY, late, MANY - COMPARED);
}

// Agreements without contention: Prepare, Accept and Decide, once for each.
static void three_small_messages_to_each_peer(struct cluster *c)
{
    struct peers *p = peers_begin(c, PEERS);
    uint64_t bytes_of[MANY];
    uint64_t before = 0;
    for (int64_t i = 0; i < MANY; i++) { // no peer is done, none forgets
        peers_decide(p, i % 2 ? "s1" : "s2", i, "a short value", SOON);
        peers_await(p, "s1 s2 s3 s4 s5", i, SOON);
        bytes_of[i] = bytes(c, NULL) - before;
        before += bytes_of[i];
    }
    expect_calls(c, "Paxos.Prepare", MANY * PEERS);
    expect_calls(c, "Paxos.Accept", MANY * PEERS);
    expect_calls(c, "Paxos.Decide", MANY * PEERS);
    cluster_expect_le(c, calls(c, NULL), 3 * MANY * PEERS,
                      "calls of all peers");
    for (unsigned k = 0; k < PEERS; k++) // a peer calls its acceptor directly
        cluster_expect_eq(
            c, cluster_sent(c, peer_name(k), peer_name(k), NULL).calls, 0,
            "calls from s%u to itself", k + 1);
    expect_no_growth(bytes_of);
    peers_end(p);
}

static void no_messages_when_all_is_decided(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    for (int64_t i = 0; i < SERIAL; i++)
        peers_start(p, "s1 s2 s3", i, "value");
    for (int64_t i = 0; i < SERIAL; i++)
        peers_await(p, "s1 s2 s3", i, SOON);
    never(c, false, WHILE / 4); // the last messages arrive
    uint64_t before = calls(c, NULL);
    never(c, false, WHILE);
    cluster_expect_eq(c, calls(c, NULL) - before, 0, "calls of idle peers");
    peers_done(p, "s1 s2 s3", SERIAL - 1);
    never(c, false, WHILE / 4);
    cluster_expect_eq(c, calls(c, NULL) - before, 0, "calls caused by Done");
    peers_end(p);
}

static void delay(struct cluster *c, const char *method)
{
    cluster_inject(c, &(struct cluster_rule){.method = method,
                                             .delay_percent = 100,
                                             .delay_min_ticks = LARGE_TICKS,
                                             .delay_max_ticks = LARGE_TICKS});
}

// A large value takes longer to arrive than the timeout for a small one. A
// proposer that gives it up sends it again, and a busy network gets busier.
static void expect_time_for_large(struct cluster *c, struct peers *p)
{
    uint64_t before = calls(c, "Paxos.Accept");
    uint64_t prepares = calls(c, "Paxos.Prepare");
    delay(c, "Paxos.Prepare");
    delay(c, "Paxos.Accept");
    char *value = calloc(1, LARGE);
    peers_start_value(p, "s1", SERIAL, slice_of(value, LARGE));
    peers_await(p, "s1", SERIAL, SOON);
    free(value);
    cluster_expect_eq(c, calls(c, "Paxos.Accept") - before, 2,
                      "Accept calls of s1 for a large value");
    cluster_expect_eq(c, calls(c, "Paxos.Prepare") - prepares, 2,
                      "Prepare calls of s1 for a large value");
}

// The same for an adopted value: s1 has crashed and left a large one at s2,
// which proposes a small one, and has to finish it. For all that s2 knows, the
// promise of s3 has the large value as well.
static void expect_time_for_inherited(struct cluster *c, struct peers *p)
{
    enum { INSTANCE = SERIAL + 1 };
    cluster_clear(c);
    cluster_cut(c, "s1", "s3", CUT_REFUSE);
    cluster_lose(c, "s2", "Paxos.Decide", 100, 0);
    char *value = calloc(1, LARGE);
    peers_start_value(p, "s1", INSTANCE, slice_of(value, LARGE));
    free(value);
    peers_await(p, "s1", INSTANCE, SOON);
    cluster_kill(c, "s1");
    uint64_t prepares = calls(c, "Paxos.Prepare");
    uint64_t accepts = calls(c, "Paxos.Accept");
    delay(c, "Paxos.Prepare");
    delay(c, "Paxos.Accept");
    peers_start(p, "s2", INSTANCE, "small");
    peers_await(p, "s2", INSTANCE, SOON);
    cluster_expect_eq(c, calls(c, "Paxos.Prepare") - prepares, 1,
                      "Prepare calls of s2 for an adopted large value");
    cluster_expect_eq(c, calls(c, "Paxos.Accept") - accepts, 1,
                      "Accept calls of s2 for an adopted large value");
}

static void large_values_get_more_time(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    expect_time_for_large(c, p);
    expect_time_for_inherited(c, p);
    peers_end(p);
}

static void a_value_is_sent_to_each_peer_twice(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    char *value = malloc(SIZE);
    for (int64_t i = 0; i < SERIAL; i++) {
        memset(value, 'a' + (int)i, SIZE);
        peers_start_value(p, "s1", i, slice_of(value, SIZE));
        peers_await(p, "s1 s2 s3", i, SOON);
    }
    free(value);
    expect_bytes(c, "Paxos.Prepare", SERIAL * 2 * HEAD);
    expect_bytes(c, "Paxos.Accept", SERIAL * 2 * (SIZE + HEAD));
    expect_bytes(c, "Paxos.Decide", SERIAL * 2 * (SIZE + HEAD));
    peers_end(p);
}

// Many large values are decided while s3 is paused: it has received the
// beginning of each message, and must get the rest. The pause is longer than
// the timeout for a small value. A slow machine may add SOON to it, and the
// timeout for a large value is not over.
static void a_paused_peer_learns_large_values(struct cluster *c)
{
    enum {
        INSTANCES = 20,
        TIMEOUT = 20, // ticks of a peer, for a large value
        PAUSE = 5,    // a small value has one less
        TICK = SOON / (TIMEOUT - PAUSE),
    };
    struct peers *p = peers_begin_patient(c, 3, TICK);
    char *value = calloc(1, LARGE);
    cluster_pause(c, "s2");
    cluster_pause(c, "s3");
    for (int64_t i = 0; i < INSTANCES; i++)
        peers_start_value(p, "s1", i, slice_of(value, LARGE));
    free(value);
    cluster_resume(c, "s2");
    eventually(c, cluster_ran(c, "s1", "s2", "Paxos.Decide") >= INSTANCES, SOON,
               "s1 has sent s2 each decision");
    never(c, false, PAUSE * TICK);
    cluster_resume(c, "s3");
    for (int64_t i = 0; i < INSTANCES; i++)
        peers_await(p, "s1 s2 s3", i, SOON);
    peers_end(p);
}

// --- The registry ----------------------------------------------------------

#define TEST(section, weight, name, run, claim)                                \
    WEIGHTED_CLUSTER_TEST("3a", 30, "s1 s2 s3 s4 s5", section, weight,         \
                          GRADED_LIMIT, name, run, claim)

static const struct cluster_test tests[] = {
    TEST("1.12", 1, "three small messages to each peer",
         three_small_messages_to_each_peer,
         "Without contention, an agreement takes at most three messages to "
         "each peer, however many instances there are, and none to oneself."),
    TEST("1.12", 1, "no messages when all is decided",
         no_messages_when_all_is_decided,
         "When there is nothing to decide there are no messages."),
    TEST("1.12", 1, "a value is sent to each peer twice",
         a_value_is_sent_to_each_peer_twice,
         "Accept and Decide carry a value, and no other message does."),
    TEST("1.12", 1, "large values get more time", large_values_get_more_time,
         "A call's timeout grows with the value that it may carry, so a large "
         "value is not sent again."),
    TEST("1.2", 1, "one round at a time", one_round_at_a_time,
         "Only one thread of a peer at a time runs a round for an instance."),
    TEST("1.1", 1, "a paused peer learns large values",
         a_paused_peer_learns_large_values,
         "All peers that can be reached learn what was decided, however "
         "large it is."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab3 cost", &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
