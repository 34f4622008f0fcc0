// Part 3a: many instances while messages are lost and late, and while
// partitions come and go. No instance is decided twice, and all are decided
// once the network is whole. The same tests run between processes and in
// simulation.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "grading/nemesis.h"
#include "lab3-paxos/paxos.h"
#include "lab3-paxos/tests/peers.h"
#include "lab3-paxos/tests/points.h"

enum {
    PEERS = 5,
    MANY = 40,      // instances
    PENDING = 10,   // of them, at most
    ROUNDS = 8,     // partitions, one after the other
    MIXED = 12,     // instances, when anything happens
    GAP = 10,       // ticks from one fault to the next, at most
    AFTER_HEAL = 60 // ticks: the longest that a round and its wait may take
};

static const char everybody[] = "s1 s2 s3 s4 s5";

// --- Helpers ---------------------------------------------------------------

// Each of the first `count` peers proposes a value of its own.
static void all_start(struct peers *p, unsigned count, int64_t instance)
{
    for (unsigned k = 0; k < count; k++)
        peers_start(p, peer_name(k), instance, peer_name(k));
}

static void lose(struct cluster *c, double percent)
{
    cluster_inject(c, &(struct cluster_rule){.lose_request_percent = percent,
                                             .lose_reply_percent = percent});
}

// Puts each peer into one of three partitions.
static void partition_at_random(struct cluster *c)
{
    char parts[3][4 * PEERS] = {"", "", ""};
    for (unsigned k = 0; k < PEERS; k++) {
        char *part = parts[cluster_random(c, 3)];
        strcat(part, part[0] != '\0' ? " " : "");
        strcat(part, peer_name(k));
    }
    cluster_heal(c);
    for (unsigned a = 0; a < 3; a++)
        for (unsigned b = 0; b < a; b++)
            if (parts[a][0] != '\0' && parts[b][0] != '\0')
                cluster_partition(c, parts[a], parts[b], CUT_SILENT);
}

// How many instances some peer knows. Each answer is checked for agreement.
static unsigned count_decided(struct peers *p, const char *names, int64_t from,
                              int64_t to)
{
    unsigned count = 0;
    for (int64_t i = from; i < to; i++)
        count += peers_know(p, names, i) > 0;
    return count;
}

// Asks each peer for each instance; a contradiction ends the test.
static bool all_agree(struct peers *p, int64_t to)
{
    count_decided(p, everybody, 0, to);
    return true;
}

// --- Tests -----------------------------------------------------------------

// Each peer is done with an instance as soon as it knows it: others may still
// need it.
static void agree_and_forget(struct cluster *c, struct peers *p)
{
    for (int64_t i = 0; i < MANY; i++) {
        all_start(p, 3, i);
        const char *first = peer_name((unsigned)cluster_random(c, 3));
        peers_await(p, first, i, SOON);
        peers_done(p, first, i);
        peers_await(p, "s1 s2 s3", i, SOON);
    }
}

// A late request runs when its caller has given up.
static void expect_late_is_harmless(struct cluster *c, struct peers *p,
                                    int64_t from)
{
    cluster_inject(c, &(struct cluster_rule){.late_percent = 20,
                                             .late_ticks = 8,
                                             .delay_percent = 50,
                                             .delay_max_ticks = 1});
    int64_t to = from + MIXED;
    for (int64_t i = from; i < to; i++)
        all_start(p, 3, i);
    for (int64_t i = from; i < to; i++)
        peers_await(p, "s1 s2 s3", i, SOON);
    never(c, count_decided(p, "s1 s2 s3", from, to) != MIXED, 10,
          "a peer no longer knows the value of an instance"); // they run
}

static void messages_are_lost_and_late(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_flags(c, FAULT_FAST_LOSS);
    lose(c, 15);
    agree_and_forget(c, p);
    cluster_clear(c);
    peers_done(p, "s1 s2 s3", MANY - 1);
    for (int64_t i = MANY; i < MANY + 2; i++) {
        peers_start(p, peer_name((unsigned)i % 3), i, "last");
        peers_await(p, "s1 s2 s3", i, SOON);
    }
    for (unsigned k = 0; k < 3; k++)
        eventually(c, peers_min(p, peer_name(k)) == MANY, SOON,
                   "Min is %d at %s", MANY, peer_name(k));
    expect_late_is_harmless(c, p, MANY + 2);
    peers_end(p);
}

static void expect_quick_resumption(struct cluster *c, struct peers *p,
                                    int64_t instance)
{
    cluster_partition(c, "s1 s2", "s3 s4 s5", CUT_SILENT);
    cluster_partition(c, "s3", "s4 s5", CUT_SILENT);
    all_start(p, PEERS, instance);
    peers_expect_none(p, everybody, instance, 40);
    cluster_heal(c);
    peers_await(p, everybody, instance, AFTER_HEAL);
}

static void partitions_come_and_go(struct cluster *c)
{
    struct peers *p = peers_begin(c, PEERS);
    int64_t next = 0;
    int64_t decided = 0; // all instances below are decided
    lose(c, 5);
    for (int i = 0; i < ROUNDS; i++) {
        partition_at_random(c);
        for (unsigned k = 0; k < 3 && next - decided < PENDING; k++)
            all_start(p, PEERS, next++);
        never(c, !all_agree(p, next), 4,
              "two peers know different values of an instance");
        while (decided < next && peers_know(p, everybody, decided) > 0)
            decided++;
    }
    cluster_clear(c);
    cluster_heal(c);
    for (int64_t i = 0; i < next; i++)
        peers_await(p, everybody, i, SOON);
    expect_quick_resumption(c, p, next);
    peers_end(p);
}

// --- Anything --------------------------------------------------------------

struct life {
    struct cluster *c;
    struct peers *p;
    int64_t next;         // the first instance that was not started
    int64_t more;         // instances, beyond MIXED
    int64_t needs[PEERS]; // the first that each peer is not done with
};

static void begin_instance(struct life *l)
{
    for (unsigned k = 0; k < PEERS; k++)
        if (peers_awake(l->p, peer_name(k)) && cluster_random(l->c, 2) == 0)
            peers_start(l->p, peer_name(k), l->next, peer_name(k));
    l->next++;
}

static bool is_sure(struct life *l, const char *name, int64_t instance)
{
    return peers_fate(l->p, name, instance) != FATE_PENDING;
}

// A peer is done with all instances up to the first that it does not know.
static void be_done(struct life *l, unsigned k)
{
    int64_t before = l->needs[k];
    while (l->needs[k] < l->next && is_sure(l, peer_name(k), l->needs[k]))
        l->needs[k]++;
    if (l->needs[k] > before)
        peers_done(l->p, peer_name(k), l->needs[k] - 1);
}

static void ask_for_any(struct life *l, const char *name)
{
    if (l->next == 0)
        return;
    int64_t any = (int64_t)cluster_random(l->c, (uint64_t)l->next);
    if (!peers_start_bytes(l->p, name, any, slice_text(name)) &&
        peers_awake(l->p, name))
        cluster_mark(l->c, "a forgotten instance was asked for");
}

// Does every peer that is up know the instance, or has it forgotten it? Each
// answer is checked for agreement.
static bool are_sure(struct life *l, int64_t instance)
{
    bool sure = true;
    for (unsigned k = 0; k < PEERS; k++)
        if (peers_awake(l->p, peer_name(k)))
            sure = is_sure(l, peer_name(k), instance) && sure;
    return sure;
}

static void live(void *life)
{
    struct life *l = life;
    if (l->next < MIXED + l->more && cluster_random(l->c, 2) == 0)
        begin_instance(l);
    unsigned k = (unsigned)cluster_random(l->c, PEERS);
    if (peers_awake(l->p, peer_name(k))) {
        be_done(l, k);
        ask_for_any(l, peer_name(k));
    }
    for (int64_t i = 0; i < l->next; i++)
        are_sure(l, i);
}

static void allow_more_instances(void *life)
{
    ((struct life *)life)->more += 2;
}

static void all_finish(struct life *l)
{
    for (int64_t i = 0; i < l->next; i++) {
        for (unsigned k = 0; k < PEERS; k++)
            if (peers_awake(l->p, peer_name(k)))
                peers_start(l->p, peer_name(k), i, peer_name(k));
        eventually(l->c, are_sure(l, i), SOON,
                   "each peer knows the value of instance %" PRId64
                   ", or has forgotten it",
                   i);
    }
}

// The peer has sent more Decides than instances have its own value: so it has
// decided a value that it had adopted from a lower ballot.
static bool has_adopted(struct life *l, unsigned k)
{
    uint64_t own = 0;
    for (int64_t i = 0; i < l->next; i++)
        own += peers_has(l->p, i, peer_name(k));
    uint64_t told =
        cluster_sent(l->c, peer_name(k), NULL, "Paxos.Decide").calls;
    return told > own * (PEERS - 1);
}

static void note_marks(struct life *l)
{
    unsigned again = 0;
    for (unsigned k = 0; k < PEERS; k++) {
        if (has_adopted(l, k))
            cluster_mark(l->c, "a value of a lower ballot was adopted");
        again += peers_awake(l->p, peer_name(k)) &&
                 peers_status(l->p, peer_name(k)).ballot >=
                     UINT64_C(3) * PAXOS_PEERS_MAX;
    }
    if (again >= 2)
        cluster_mark(l->c, "two proposers outbid each other");
}

static void anything_happens(struct cluster *c)
{
    struct life l = {.c = c, .p = peers_begin(c, PEERS)};
    const struct nemesis_spec bad_luck = {
        .servers = everybody,
        .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_CUT,
        .may_die = 2,
        .deeds = 6,
        .gap = GAP,
        .work = live,
        .arg = &l,
        .every_kind = true,
        .add_work = allow_more_instances,
    };
    nemesis_run(c, NULL, &bad_luck);
    nemesis_mend(c, &bad_luck);
    all_finish(&l);
    note_marks(&l);
    peers_end(l.p);
}

// --- The registry ----------------------------------------------------------

#define TEST(...) WEIGHTED_CLUSTER_TEST("3a", 60, "s1 s2 s3 s4 s5", __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("1.9", 1, GRADED_PROGRESS, "messages are lost and late",
         messages_are_lost_and_late,
         "Instances are decided although messages are lost and late. Peers "
         "forget them as they go, and none loses what it needs.",
         .marks =
             "lose-request Paxos.Prepare;lose-reply Paxos.Prepare;lose-request "
             "Paxos.Accept;lose-reply Paxos.Accept;lose-request Paxos.Decide;"
             "late Paxos.Prepare;late Paxos.Accept;wait Paxos.Accept",
         .load = true),
    TEST("1.9", 1, GRADED_PROGRESS, "partitions come and go",
         partitions_come_and_go,
         "However the network is partitioned, no two peers learn different "
         "values. When a majority is connected again, it decides soon.",
         .marks = "lose-request Paxos.Prepare;lose-reply Paxos.Accept",
         .load = true),
    {.about = {.part = "3a",
               .name = "anything happens",
               .claim = "No two peers ever learn different values, whatever "
                        "happens.",
               .section = "1.7",
               WEIGHT(1),
               .kind = GRADED_SAFETY,
               .load = true,
               .marks = "deed kill;deed crash;deed pause;deed hold;deed cut;"
                        "deed part;lose-request Paxos.Accept;"
                        "lose-reply Paxos.Prepare;lose-request Paxos.Decide;"
                        "late Paxos.Accept;"
                        "a value of a lower ballot was adopted;"
                        "two proposers outbid each other;"
                        "a forgotten instance was asked for",
               .repetitions = 5,
               .limit_s = 60},
     .nodes = "s1 s2 s3 s4 s5",
     .run = anything_happens},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab3 paxos load", &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
