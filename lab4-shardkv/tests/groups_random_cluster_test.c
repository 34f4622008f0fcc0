// Part 4b: clients at work while the configuration changes and faults happen,
// all drawn from the seed: combinations that no other test has. In the
// simulation, `make sim` runs this under many seeds.
#include "grading/nemesis.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/groups.h"
#include "lab4-shardkv/tests/points.h"

enum {
    OPERATIONS = 14, // of each client, at first
    CHANGES = 8,     // of configurations, at first
    PATIENCE = 200,  // ticks
    REST = 300,      // ticks after the last fault: no operation runs longer
};

#define CLIENTS "k1 k2 k3 k4"
#define READER "k5"
#define ALL GROUP_A " " GROUP_B " " GROUP_C

// The configuration changes while the faults happen.
struct changing {
    struct cluster *cluster;
    struct fleet fleet;
    struct load *load;
    unsigned left;
    bool has_begun;
};

// Called each tick: begins another change with a chance of one in four, if the
// masters have answered the last one.
static void change(void *arg)
{
    struct changing *ch = arg;
    struct cluster *c = ch->cluster;
    if (change_runs(c) || ch->left == 0 || cluster_random(c, 4) > 0)
        return;
    if (ch->has_begun)
        end_change(c);
    ch->left--;
    ch->has_begun = true;
    begin_any_change(c, &ch->fleet);
}

static void add_work(void *arg)
{
    struct changing *ch = arg;
    ch->left++;
    load_extend(ch->load, OPERATIONS / 4);
}

static void anything_at_any_time(struct cluster *c)
{
    begin_groups(c, "abc", "ab");
    struct changing ch = {
        .cluster = c,
        .fleet = {.all = "abc", .in = {true, true}},
        .left = CHANGES,
    };
    const struct nemesis_spec spec = {
        .servers = ALL,
        .clients = CLIENTS,
        .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_CUT,
        .may_die = 2, // of different groups
        .deeds = 5,
        .work = change,
        .arg = &ch,
        .every_kind = true,
        .add_work = add_work,
    };
    start_clerks(c, CLIENTS " " READER);
    struct load *l = load_begin(c, &(struct load_spec){.clients = CLIENTS,
                                                       .reader = READER,
                                                       .keys = 6,
                                                       .operations = OPERATIONS,
                                                       .patience = PATIENCE});
    ch.load = l;
    load_shorten_deadlines(l, "k4");
    nemesis_run(c, l, &spec);
    nemesis_mend(c, &spec);
    if (ch.has_begun)
        end_change(c);
    if (!load_comes_to_rest(l, REST))
        cluster_fail_waiting(c,
                             "operations still run %d ticks after the last "
                             "fault",
                             REST);
    isolate_groups(c, "abc");
    if (newest(c).number >= 5)
        cluster_mark(c, "five configurations");
    // STAFF BEGIN guided
    if (!form_is_open() &&
        cluster_sent(c, NULL, NULL, "Shards.Fetch").calls >= 20)
        cluster_mark(c, "twenty pieces");
    // STAFF END
    load_end(l);
}

static void memory_is_small_after_faults(struct cluster *c)
{
    anything_at_any_time(c);
    cluster_expect_role_memory(c, "shardkvd", 20 << 20);
}

// --- The registry ----------------------------------------------------------

#define NODES MASTERS " " ALL " adm " CLIENTS " " READER

static const struct cluster_test tests[] = {
    {.about = {.part = "4b",
               .name = "anything at any time",
               .claim = "What clients see is linearizable, whatever fails, "
                        "and each operation ends soon after the last fault.",
               .section = "2.4",
               WEIGHT(1),
               .kind = GRADED_SAFETY,
               .load = true,
               // STAFF BEGIN guided
               .marks = "deed kill;deed crash;deed pause;deed cut;deed part;"
                        "deed hold;lose-reply KeyValue.Append;"
                        "lose-reply Shards.Fetch;lose-reply Shards.Delete;"
                        "late Shards.Fetch;five configurations;twenty pieces",
               // STAFF END
               .open.marks = "deed kill;deed pause;deed cut;deed part;"
                             "lose-reply KeyValue.Append;five configurations",
               .limit_s = 60},
     .nodes = NODES,
     .simulated = 4,
     .run = anything_at_any_time},
    WEIGHTED_CLUSTER_TEST("4b", 60, NODES, "2.8", 1, GRADED_LIMIT,
                          "memory is small after random faults",
                          memory_is_small_after_faults,
                          "After a run with random faults and small values, a "
                          "server has at most 20 MiB of memory.",
                          .open.section = "2.7", .load = true),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab4 random", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
