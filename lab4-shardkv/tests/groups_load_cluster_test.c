// Part 4b: many clients at once, on keys that they share, while groups join and
// leave, shards move, servers crash, pause, are partitioned away and lose
// messages. What the clients see must be linearizable. The same source for
// processes and for the simulation.
#include <stdio.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "grading/nemesis.h"
#include "grading/workload.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/groups.h"
#include "lab4-shardkv/tests/points.h"

enum {
    SOME = 60,   // operations that must be answered in a phase
    SHORT = 20,  // ticks of a fault
    LATE = 10,   // less than the timeout of a clerk: it must still run
    CHANGES = 6, // of configurations, in a test
    KEYS = 8,
    ROUNDS = 3,
};

#define CLIENTS "k1 k2 k3 k4 k5 k6 k7 k8"
#define READER "k9"
#define ALL GROUP_A " " GROUP_B " " GROUP_C

// --- The cluster -----------------------------------------------------------

// The keys of the load must be in several shards, so that moves matter to it.
static void expect_several_shards(void)
{
    bool hit[SHARDS] = {false};
    unsigned count = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        char key[KEY_SIZE];
        snprintf(key, sizeof key, "k%u", i); // as load.c has them
        size_t shard = config_shard_of(slice_text(key), SHARDS);
        count += !hit[shard];
        hit[shard] = true;
    }
    ck_assert_msg(count >= 4, "the test's keys cover only %d shards",
                  (int)count);
}

static struct load *begin(struct cluster *c, struct fleet *f)
{
    expect_several_shards();
    begin_groups(c, "abc", "ab");
    *f = (struct fleet){.all = "abc", .in = {true, true}};
    start_clerks(c, CLIENTS " " READER);
    return load_begin(c, &(struct load_spec){.clients = CLIENTS,
                                             .reader = READER,
                                             .keys = KEYS});
}

// The clients go on while the masters make a change.
static void finish(struct cluster *c, struct load *l)
{
    while (change_runs(c)) // ends: end_change says what is wrong if not
        load_drift(l, 1);
    end_change(c);
}

static void change(struct cluster *c, struct load *l, struct fleet *f)
{
    begin_any_change(c, f);
    finish(c, l);
}

// Now a must get all shards of b, which have most of the keys.
static void let_b_leave(struct cluster *c, struct load *l, struct fleet *f)
{
    begin_leave(c, "b");
    f->in[1] = false;
    finish(c, l);
}

// Ends without the first server of each group: nothing may be at it alone.
static void end(struct cluster *c, struct load *l)
{
    isolate_groups(c, "abc");
    load_run(l, SOME / 2, SOON);
    load_end(l);
}

// --- Tests -----------------------------------------------------------------

// One after the other, each group leaves and joins again.
static void groups_join_and_leave_under_load(struct cluster *c)
{
    static const char *const joining[] = {"c", "a", "b"};
    static const char *const leaving[] = {"a", "b", "c"};
    struct fleet f;
    struct load *l = begin(c, &f);
    for (size_t i = 0; i < 3; i++) {
        begin_join(c, joining[i]);
        finish(c, l);
        load_run(l, SOME / 2, SOON);
        begin_leave(c, leaving[i]);
        finish(c, l);
        load_run(l, SOME / 2, SOON);
    }
    end(c, l);
}

static void rapid_changes_under_load(struct cluster *c)
{
    struct fleet f;
    struct load *l = begin(c, &f);
    for (int i = 0; i < 4 * CHANGES; i++)
        change(c, l, &f);
    load_run(l, SOME, SOON);
    end(c, l);
}

// Which has most of the keys, and goes there and back.
static unsigned last_of(const struct owners *o, char group)
{
    unsigned s = SHARDS - 1;
    while (s > 0 && owner_of(o, s) != group)
        s--;
    return s;
}

// Each time, one shard moves from a to b and another one from b to a.
static void shards_move_in_both_directions(struct cluster *c)
{
    struct fleet f;
    struct load *l = begin(c, &f);
    for (int i = 0; i < CHANGES; i++) {
        struct owners o = newest(c);
        unsigned of_a = last_of(&o, 'a');
        unsigned of_b = last_of(&o, 'b');
        move(c, of_a, 'b');
        move(c, of_b, 'a');
        load_run(l, SOME / 2, SOON);
    }
    end(c, l);
}

static void messages_are_lost_under_load(struct cluster *c)
{
    struct fleet f;
    struct load *l = begin(c, &f);
    cluster_flags(c, FAULT_FAST_LOSS);
    cluster_inject(c, &(struct cluster_rule){.at = MASTERS " " ALL,
                                             .lose_request_percent = 10,
                                             .lose_reply_percent = 18});
    for (int i = 0; i < CHANGES; i++) {
        change(c, l, &f);
        load_run(l, SOME / 3, SOON);
    }
    cluster_clear(c);
    end(c, l);
}

static void messages_are_late_under_load(struct cluster *c)
{
    struct fleet f;
    struct load *l = begin(c, &f);
    cluster_flags(c, FAULT_FAST_LOSS); // the retry comes before the late copy
    cluster_inject(c, &(struct cluster_rule){.at = MASTERS " " ALL,
                                             .late_percent = 12,
                                             .late_ticks = LATE,
                                             .delay_percent = 20,
                                             .delay_min_ticks = 0,
                                             .delay_max_ticks = 2});
    for (int i = 0; i < CHANGES; i++) {
        change(c, l, &f);
        load_run(l, SOME / 3, 2 * SOON);
    }
    cluster_clear(c);
    end(c, l);
}

static void servers_crash_under_load(struct cluster *c)
{
    static const char *const victims[] = {"a2", "b1", "c1", "m1"};
    struct fleet f;
    struct load *l = begin(c, &f);
    for (size_t i = 0; i < 4; i++) {
        change(c, l, &f);
        cluster_kill(c, victims[i]);
        load_run(l, SOME / 2, SOON);
        change(c, l, &f);
    }
    await_mostly_settled(c, "abc");
    load_run(l, SOME / 2, SOON);
    load_end(l);
}

static void servers_pause_under_load(struct cluster *c)
{
    static const char *const of_a[] = {"a1", "a2", "a3"};
    static const char *const of_b[] = {"b3", "b1", "b2"};
    struct fleet f;
    struct load *l = begin(c, &f);
    for (size_t i = 0; i < REPLICAS; i++) {
        cluster_pause(c, of_a[i]);
        cluster_pause(c, of_b[i]);
        change(c, l, &f);
        load_run(l, SOME, SOON);
        cluster_resume(c, of_a[i]);
        change(c, l, &f);
        cluster_resume(c, of_b[i]);
        load_run(l, SOME / 3, SOON);
    }
    end(c, l);
}

static void groups_are_partitioned_under_load(struct cluster *c)
{
    static const char *const groups[] = {GROUP_A, GROUP_B, GROUP_C};
    struct fleet f;
    struct load *l = begin(c, &f);
    load_run(l, SOME, SOON);
    for (size_t i = 0; i < 3; i++) {
        cluster_partition(c, groups[i], groups[(i + 1) % 3],
                          i == 0 ? CUT_REFUSE : CUT_SILENT);
        if (i == 0)
            let_b_leave(c, l, &f);
        change(c, l, &f);
        change(c, l, &f);
        load_drift(l, SHORT);
        cluster_heal(c);
        load_run(l, SOME / 2, SOON);
    }
    end(c, l);
}

// One group after the other gets configurations long after the rest.
static void groups_reconfigure_at_different_times(struct cluster *c)
{
    static const char *const groups[] = {GROUP_B, GROUP_A, GROUP_C};
    struct fleet f;
    struct load *l = begin(c, &f);
    load_run(l, SOME, SOON);
    for (size_t i = 0; i < 3; i++) {
        cluster_cut(c, groups[i], MASTERS, CUT_REFUSE);
        if (i == 0)
            let_b_leave(c, l, &f);
        change(c, l, &f);
        load_drift(l, SHORT);
        change(c, l, &f);
        cluster_heal(c);
        load_run(l, SOME / 2, SOON);
    }
    end(c, l);
}

// --- Random faults ---------------------------------------------------------

static const char *const nine[] = {"a1", "a2", "a3", "b1", "b2",
                                   "b3", "c1", "c2", "c3"};

static void spoil_at_random(struct cluster *c)
{
    cluster_inject(c, &(struct cluster_rule){
                          .at = ALL,
                          .lose_request_percent = (double)cluster_random(c, 8),
                          .lose_reply_percent = (double)cluster_random(c, 12),
                          .late_percent = (double)cluster_random(c, 4),
                          .late_ticks = 1 + (int)cluster_random(c, SHORT),
                          .delay_percent = (double)cluster_random(c, 20),
                          .delay_max_ticks = 1 + (int)cluster_random(c, 3)});
}

static const char *const happenings[] = {"a crash", "a pause", "a partition",
                                         "an unreachable server",
                                         "a server without masters"};

// One random fault, for a while, during which the configuration changes twice.
// Only the first server of a group may crash.
static void something_happens(struct cluster *c, struct load *l,
                              struct fleet *f, int round)
{
    const char *victim = nine[cluster_random(c, 9)];
    const char *other = nine[cluster_random(c, 9)];
    const char *mortal = nine[3 * cluster_random(c, 3)];
    int ticks = 1 + (int)cluster_random(c, SHORT / 2);
    uint64_t what = nemesis_draw_kind(c, round, 5);
    cluster_mark(c, happenings[what]);
    if (what == 0 && !cluster_has_ended(c, mortal))
        cluster_kill(c, mortal);
    if (cluster_has_ended(c, victim))
        victim = "a3";
    if (what == 1)
        cluster_pause(c, victim);
    if (strcmp(victim, other) == 0)
        other = strcmp(victim, "a2") == 0 ? "a3" : "a2";
    if (what == 2)
        cluster_partition(c, victim, other, CUT_SILENT);
    if (what == 3)
        cluster_cut(c, ALL, victim, CUT_SILENT);
    if (what == 4)
        cluster_cut(c, victim, MASTERS, CUT_REFUSE);
    change(c, l, f);
    load_drift(l, ticks);
    change(c, l, f);
    if (what == 1)
        cluster_resume(c, victim);
    cluster_heal(c);
}

static void random_faults(struct cluster *c)
{
    struct fleet f;
    struct load *l = begin(c, &f);
    for (int i = 0; i < ROUNDS; i++) {
        spoil_at_random(c);
        something_happens(c, l, &f, i);
        cluster_clear(c);
        load_run(l, SOME / 3, SOON);
    }
    end(c, l);
}

// --- The registry ----------------------------------------------------------

#define NODES MASTERS " " ALL " adm " CLIENTS " " READER
#define RANDOM_MARKS                                                           \
    "a crash;a pause;a partition;an unreachable server;"                       \
    "a server without masters;lose-reply KeyValue.Append;late Paxos.Accept"
#define TEST(section, weight, name, run, claim, ...)                           \
    WEIGHTED_CLUSTER_TEST("4b", 60, NODES, section, weight, GRADED_SAFETY,     \
                          name, run, claim, __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("2.3", 1, "groups join and leave under load",
         groups_join_and_leave_under_load,
         "What clients see is linearizable while groups join and leave.",
         .load = true),
    TEST("2.3", 1, "rapid changes under load", rapid_changes_under_load,
         "What clients see is linearizable, however fast configurations "
         "follow each other.",
         .load = true),
    TEST("2.4", 1, "shards move in both directions",
         shards_move_in_both_directions,
         "What clients see is linearizable while shards move in both "
         "directions.",
         .load = true),
    TEST("2.4", 1, "messages are lost under load", messages_are_lost_under_load,
         "What clients see is linearizable, though messages are lost.",
         .marks = "lose-request KeyValue.Append;lose-reply "
                  "KeyValue.Append;lose-request Paxos.Accept;lose-reply "
                  "a>b;lose-reply b>a;lose-reply Master.Query",
         .load = true),
    TEST("2.4", 1, "messages are late under load", messages_are_late_under_load,
         "What clients see is linearizable, though messages are late.",
         .marks = "late KeyValue.Append;late Paxos.Accept;late "
                  "a>b;late Master.Query",
         .load = true),
    TEST("2.4", 1, "servers crash under load", servers_crash_under_load,
         "What clients see is linearizable though a server of each group and a "
         "master crash.",
         .load = true),
    TEST("2.4", 1, "servers pause under load", servers_pause_under_load,
         "What clients see is linearizable though servers pause and resume.",
         .load = true),
    TEST("2.4", 1, "groups are partitioned under load",
         groups_are_partitioned_under_load,
         "What clients see is linearizable though groups cannot reach each "
         "other for a while.",
         .load = true),
    TEST("2.3", 1, "groups reconfigure at different times",
         groups_reconfigure_at_different_times,
         "What clients see is linearizable though groups adopt configurations "
         "at very different times.",
         .load = true),
    {.about = {.part = "4b",
               .name = "random faults",
               .claim = "What clients see is linearizable whatever fails, and "
                        "the service goes on as soon as it can.",
               .section = "2.4",
               WEIGHT(1),
               .kind = GRADED_SAFETY,
               .load = true,
               // STAFF BEGIN guided
               .marks = RANDOM_MARKS ";lose-reply Shards.Fetch",
               // STAFF END
               .open.marks = RANDOM_MARKS,
               .repetitions = 5, // one for each kind of fault
               .limit_s = 60},
     .nodes = NODES,
     .simulated = 15,
     .run = random_faults},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab4 load", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
