// Part 3b: many clients at once, at all servers, on keys that they share, while
// servers crash, pause, are partitioned and lose messages. The clients' history
// must be linearizable. The same source runs with processes and in simulation.
#include <stdio.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "grading/nemesis.h"
#include "grading/workload.h"
#include "lab3-paxos/api.pb-c.h"
#include "lab3-paxos/tests/kvs.h"
#include "lab3-paxos/tests/points.h"

enum {
    SOME = 60,  // operations that must be answered in a phase
    SHORT = 20, // ticks of a fault
    ROUNDS = 4,
    FAR = 10, // slots
};

#define CLIENTS "c1 c2 c3 c4 c5 c6 c7 c8"
#define READER "c9"

// --- The cluster -----------------------------------------------------------

// Half of the clients begin with s1, the others with s2 or s3.
static struct load *begin_at(struct cluster *c, int count)
{
    start_servers(c, count);
    start_clerks(c, "c1 c2 c3 c4", count == 3 ? "s1,s2,s3" : "s1,s2,s3,s4,s5");
    start_clerks(c, "c5 c6", count == 3 ? "s2,s3,s1" : "s2,s3,s4,s5,s1");
    start_clerks(c, "c7 c8 " READER,
                 count == 3 ? "s3,s1,s2" : "s3,s4,s5,s1,s2");
    return load_begin(
        c, &(struct load_spec){.clients = CLIENTS, .reader = READER});
}

static struct load *begin(struct cluster *c)
{
    return begin_at(c, 3);
}

// The other servers have what s1 has done.
static void end_without_s1(struct cluster *c, struct load *l)
{
    cluster_kill(c, "s1");
    load_run(l, SOME / 2, SOON);
    load_end(l);
}

static const char *const five[] = {"s1", "s2", "s3", "s4", "s5"};

static bool is_up(struct cluster *c, const char *name)
{
    return cluster_starts(c, name) > 0 && !cluster_has_ended(c, name);
}

// One of them may have applied more Gets.
static bool are_alike(struct cluster *c, const char *one, const char *other)
{
    Px__ServerStatusReply a = server_status(c, one);
    Px__ServerStatusReply b = server_status(c, other);
    return a.keys == b.keys && a.bytes == b.bytes &&
           (a.next != b.next ||
            (a.applied == b.applied && a.sessions == b.sessions));
}

// Each server that is up answers a Get, within so many ticks: so it has caught
// up, whether or not it does that by itself. Then all must have the same data.
static void expect_equal_states(struct cluster *c, int ticks)
{
    static const char *const readers[] = {"d1", "d2", "d3", "d4", "d5"};
    const char *first = NULL;
    for (size_t i = 0; i < 5; i++) {
        if (!is_up(c, five[i]))
            continue;
        start_clerks(c, readers[i], five[i]);
        kv_begin(c, readers[i], KV__KIND__GET, "unused", slice_of(NULL, 0),
                 ticks);
        eventually(c, !kv_runs(c, readers[i]), ticks,
                   "%s catches up, and answers a Get", five[i]);
        kv_expect_answer(c, kv_end(c, readers[i]), NULL);
        first = first != NULL ? first : five[i];
        if (!form_is_open()) // there Status is optional
            eventually(c, are_alike(c, first, five[i]), SOON,
                       "%s and %s have the same state", first, five[i]);
    }
}

// --- Tests -----------------------------------------------------------------

static void clients_share_keys(struct cluster *c)
{
    struct load *l = begin(c);
    load_run(l, 5 * SOME, SOON);
    end_without_s1(c, l);
    expect_equal_states(c, SOON);
}

static void messages_are_lost_and_late(struct cluster *c)
{
    struct load *l = begin(c);
    cluster_flags(c, FAULT_FAST_LOSS);
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .lose_request_percent = 10,
                                             .lose_reply_percent = 18});
    const int open_ticks = 2 * SOME * OPEN_LOSSY;
    load_run(l, 2 * SOME, form_is_open() ? open_ticks : SOON);
    cluster_clear(c);
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .late_percent = 8,
                                             .late_ticks = SHORT,
                                             .delay_percent = 20,
                                             .delay_min_ticks = 0,
                                             .delay_max_ticks = 2});
    load_run(l, 2 * SOME, form_is_open() ? open_ticks : 2 * SOON);
    cluster_clear(c);
    end_without_s1(c, l);
}

static void servers_crash(struct cluster *c)
{
    struct load *l = begin_at(c, 5);
    load_run(l, SOME, SOON);
    cluster_kill(c, "s1");
    load_run(l, SOME, SOON);
    cluster_kill(c, "s3");
    load_run(l, SOME, SOON);
    load_end(l);
}

static void partition_servers(struct cluster *c, struct load *l)
{
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT); // clients reach it
    load_run(l, SOME, SOON);
    cluster_heal(c);
    load_run(l, SOME, SOON);
    cluster_cut(c, "s2", "s1 s3", CUT_SILENT); // it receives, but cannot send
    load_run(l, SOME, SOON);
    cluster_heal(c);
    cluster_cut(c, "s1 s3", "s2", CUT_SILENT);
    load_run(l, SOME, SOON);
    cluster_heal(c);
}

// While a server is paused, clients of the others are as fast as before.
static void servers_pause_and_are_partitioned(struct cluster *c)
{
    struct load *l = begin(c);
    load_run(l, SOME, SOON);
    const char *const names[] = {"s1", "s2", "s3"};
    for (size_t i = 0; i < 3; i++) {
        cluster_pause(c, names[i]);
        load_run(l, 4, SOON); // its clients move to another server
        load_run(l, 2 * SOME, ticks_to_recover(SOON / 4, 2 * SOME));
        cluster_resume(c, names[i]);
        load_run(l, SOME / 2, SOON);
    }
    partition_servers(c, l);
    end_without_s1(c, l);
}

// A partition separates the two servers with most of the clients from the
// others while they propose. The others serve their client at once.
static void gaps_are_left(struct cluster *c)
{
    struct load *l = begin_at(c, 5);
    start_clerks(c, "d1", "s4,s5");
    for (int i = 0; i < ROUNDS; i++) {
        load_run(l, SOME / 2, SOON);
        cluster_partition(c, "s1 s2", "s3 s4 s5", CUT_SILENT);
        char text[16];
        snprintf(text, sizeof text, "%d", i);
        kv_put(c, "d1", "other", text);
        kv_expect(c, "d1", "other", text);
        load_drift(l, SHORT / 2);
        cluster_heal(c);
    }
    load_run(l, SOME, SOON);
    end_without_s1(c, l);
}

// --- Random faults ---------------------------------------------------------

static const struct nemesis_spec bad_luck = {
    .servers = "s1 s2 s3 s4 s5",
    .clients = CLIENTS,
    .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_CUT,
    .may_die = 2,
    .gap = SHORT / 2,
    .lasts = SHORT,
    .every_kind = true,
};

// The status of all running servers. In the open form only Paxos has one.
struct survey {
    int64_t least; // slots that the last of them has applied
    int64_t most;  // and the first
    uint64_t operations;
};

static struct survey survey(struct cluster *c)
{
    struct survey all = {.least = INT64_MAX};
    for (size_t i = 0; i < 5; i++) {
        if (cluster_has_ended(c, five[i]))
            continue;
        Px__ServerStatusReply s = PX__SERVER_STATUS_REPLY__INIT;
        if (form_is_open())
            s.next = (int64_t)paxos_status_of(c, five[i]).decided;
        else
            s = server_status(c, five[i]);
        all.least = s.next < all.least ? s.next : all.least;
        if (s.next < all.most)
            continue;
        all.most = s.next;
        all.operations = s.applied;
    }
    return all;
}

static bool asked(struct cluster *c, const char *client, const char *server)
{
    return cluster_ran(c, client, server, "KeyValue.Put") > 0;
}

// Notes that the run contained what it is meant to test.
static void note_marks(struct cluster *c, int64_t behind)
{
    struct survey now = survey(c);
    if (behind >= FAR)
        cluster_mark(c, "a server was behind and caught up");
    if (now.operations > (uint64_t)now.most)
        cluster_mark(c, "operations shared a slot");
    if (asked(c, "c1", "s2"))
        cluster_mark(c, "a client went on at its second server");
    if (asked(c, "c1", "s3"))
        cluster_mark(c, "a client went on at its third server");
}

// Returns the servers' status before the last faults have ended.
static struct survey run_with_bad_luck(struct cluster *c)
{
    struct load *l = begin_at(c, 5);
    load_shorten_deadlines(l, "c8");
    nemesis_run(c, l, &bad_luck);
    struct survey then = survey(c);
    nemesis_mend(c, &bad_luck);
    load_run(l, SOME, SOON);
    load_end(l);
    return then;
}

static void anything_happens(struct cluster *c)
{
    struct survey then = run_with_bad_luck(c);
    // A server may take a tick or two for each slot that it has missed.
    struct survey now = survey(c);
    expect_equal_states(c, SOON + 2 * (int)(now.most - now.least));
    note_marks(c, then.most - then.least);
}

static void memory_is_small_after_faults(struct cluster *c)
{
    run_with_bad_luck(c);
    cluster_expect_role_memory(c, "kvd", 20 << 20);
}

// --- The registry ----------------------------------------------------------

#define NODES "s1 s2 s3 s4 s5 d1 d2 d3 d4 d5 " CLIENTS " " READER
#define TEST(...) WEIGHTED_CLUSTER_TEST("3b", 60, NODES, __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("2.2", 1, GRADED_SAFETY, "clients share keys", clients_share_keys,
         "The history of all clients is linearizable, and the servers have "
         "equal states in the end.",
         .open.claim = "The history of all clients is linearizable.",
         .load = true),
    TEST("2.5", 1, GRADED_SAFETY, "messages are lost and late",
         messages_are_lost_and_late,
         "The history is linearizable although messages are lost and late.",
         .marks = "lose-request KeyValue.Append;lose-reply "
                  "KeyValue.Append;lose-request Paxos.Accept;lose-reply "
                  "Paxos.Accept;lose-request Paxos.Decide;late "
                  "KeyValue.Append;late Paxos.Accept;wait Paxos.Accept",
         .open.marks = "lose-reply c>s;lose-reply s>s;late c>s;late s>s",
         .load = true),
    TEST("2.4", 1, GRADED_SAFETY, "servers crash", servers_crash,
         "The history is linearizable although two of five servers crash.",
         .load = true),
    TEST("2.2", 1, GRADED_SAFETY, "servers pause and are partitioned",
         servers_pause_and_are_partitioned,
         "The history is linearizable although servers pause, and although "
         "some clients reach a server that is partitioned from the others. "
         "Meanwhile the others are as fast as before.",
         .load = true),
    TEST("2.3", 1, GRADED_SAFETY, "gaps are left", gaps_are_left,
         "A partition during agreements stops only clients of the minority, "
         "and only while it lasts.",
         .load = true),
    {.about = {.part = "3b",
               .name = "anything happens",
               .claim = "The history is linearizable under random faults, and "
                        "clients are served as soon as a quorum of the servers "
                        "is connected.",
               .section = "2.4",
               WEIGHT(2),
               .kind = GRADED_SAFETY,
               .load = true,
               .marks = "deed kill;deed crash;deed pause;deed hold;deed cut;"
                        "deed part;lose-reply KeyValue.Append;"
                        "lose-request Paxos.Accept;lose-reply Paxos.Prepare;"
                        "lose-request Paxos.Decide;late Paxos.Accept;"
                        "a server was behind and caught up;"
                        "operations shared a slot;"
                        "a client went on at its second server;"
                        "a client went on at its third server",
               .open.marks = "deed kill;deed pause;deed cut;deed part;"
                             "lose-reply c>s;lose-reply s>s;late s>s",
               .repetitions = 4,
               .limit_s = 60},
     .nodes = NODES,
     .simulated = 8,
     .run = anything_happens},
    TEST("2.6", 1, GRADED_LIMIT, "memory is small after random faults",
         memory_is_small_after_faults,
         "After a run with random faults and small values, a server has at "
         "most 20 MiB of memory.",
         .load = true),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab3 load", &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
