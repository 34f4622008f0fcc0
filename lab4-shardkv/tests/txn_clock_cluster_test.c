// One server's wall clock is ahead for a moment. Then all clocks agree again.
#include <stdio.h>

#include "grading/workload.h"
#include "lab4-shardkv/tests/txn_clients.h"

enum {
    HOUR_MS = 3600 * 1000,
    WRITERS = 4,
    WARM_UP_TICKS = 30,
    ALLOWS = ALLOW_LOSS | ALLOW_CLOCK,
};

static const struct cluster_role roles[] = {
    {.name = "masterd", .allows = ALLOWS, .serves = true},
    {.name = "shardkvd", .allows = ALLOWS, .serves = true},
    {.name = "clerks", .allows = ALLOW_LOSS, .clerks = true},
    {.name = NULL},
};
static const struct cluster_lab lab = {"lab4", "lab4", roles, "Clocks step."};

// Each writer has a key at a, which coordinates, and all share one at b.
static void write_for_a_tick(struct cluster *c, bool runs[WRITERS])
{
    for (unsigned i = 0; i < WRITERS; i++) {
        char name[KEY_SIZE], own[KEY_SIZE];
        snprintf(name, sizeof name, "u%u", i + 1);
        if (runs[i] && client_result(c, name, NULL) == CLIENT_RUNNING)
            continue;
        if (runs[i])
            txn_end(c, name);
        nth_key_in(0, i + 1, own);
        const struct txn_op ops[] = {{key_in(9), NULL, "x"}, {own, NULL, "y"}};
        txn_begin(c, name, ops, 2);
        runs[i] = true;
    }
    cluster_wait_ticks(c, 1);
}

static void a_past_clock_error_starves_no_client(struct cluster *c)
{
    begin_groups(c, "ab", "ab"); // a has shards 0 to 4, and b has 5 to 9
    start_txn_clients(c, "u1 u2 u3 u4");
    start_clerks(c, "k1");
    const struct txn_op write = {key_in(9), NULL, "x"};
    cluster_step_clock(c, "b1", HOUR_MS);
    txn_run(c, "u1", &write, 1, TXN__STATUS__OK);
    cluster_step_clock(c, "b1", -HOUR_MS);
    cluster_inject(c, &(struct cluster_rule){.at = GROUP_A " " GROUP_B,
                                             .delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 1});
    bool runs[WRITERS] = {false};
    for (int t = 0; t < WARM_UP_TICKS; t++)
        write_for_a_tick(c, runs);
    kv_begin_get(c, "k1", key_in(9));
    while (kv_runs(c, "k1")) // ends: at the Get's deadline
        write_for_a_tick(c, runs);
    kv_expect_answer(c, kv_done(c, "k1"), "x");
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST(
            "T3", 120, MASTERS " " GROUP_A " " GROUP_B " adm k1 u1 u2 u3 u4",
            "3.5", 0, GRADED_PROGRESS, "a past clock error starves no client",
            a_past_clock_error_starves_no_client,
            "Transactions of another group do not keep overtaking a Get."),
    };
    return cluster_main(argc, argv, "txn clock", &lab, tests,
                        sizeof tests / sizeof tests[0]);
}
