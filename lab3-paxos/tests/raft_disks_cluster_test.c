// The key/value service on Raft beyond the assignment: power fails again and
// again, and disks are full, fail, or are lost.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "common/runtime/random.h"
#include "common/runtime/world.h"
#include "grading/workload.h"
#include "lab3-paxos/tests/raft_servers.h"

enum {
    FAILURES = 5, // power failures in one run
    SIMULATED_FAILURES = 20,
    SOME = 60,  // operations that must be answered in a phase
    SHORT = 8,  // ticks between two failures, at most
    WRITES = 2, // the write or flush at which a disk is held, at most
    TOKEN = 12, // bytes
};

static const char *const names[RAFT_SERVERS] = {"s1", "s2", "s3", "s4", "s5"};

// --- Power failures --------------------------------------------------------

// Holds a thread of the server before, during or after a disk write, until the
// server is killed.
static void hold_disk(struct cluster *c, const char *name, struct random *rng)
{
    static const enum crash_kind kinds[] = {
        CRASH_BEFORE_PUT, CRASH_OUTFILE_APPEND, CRASH_BEFORE_COMMIT,
        CRASH_AFTER_PUT};
    uint64_t nth = 1 + random_below(rng, WRITES);
    cluster_hold_at(c, name, kinds[random_below(rng, 4)], "raft.log", nth);
}

static void restart(struct cluster *c, const char *name)
{
    cluster_disarm(c, name);
    cluster_restart(c, name, DISK_KEPT);
}

// Runs the load until the server exits because of its disk.
static void await_failure(struct cluster *c, struct load *l, const char *name)
{
    for (int i = 0; i < KV_SOON && !cluster_has_ended(c, name); i++)
        load_drift(l, 1);
    cluster_expect_exit(c, name, 1, 1);
}

// Restarts the server with unflushed writes, which the new process can read:
// the old one is killed before its flush, or its flush fails.
static void restart_before_flush(struct cluster *c, struct load *l,
                                 const char *name, struct random *rng)
{
    if (random_below(rng, 2) == 0) {
        hold_disk(c, name, rng);
        load_drift(l, 1 + (int)random_below(rng, SHORT));
        cluster_kill(c, name);
    } else {
        cluster_set_disk(c, name, DISK_FAILS);
        await_failure(c, l, name);
        cluster_set_disk(c, name, DISK_WORKS);
    }
    restart(c, name);
}

// Servers first, first + 1, ... lose power in the same instant.
static void fail_power(struct cluster *c, struct load *l, struct random *rng,
                       size_t first, size_t count)
{
    for (size_t i = first; i < first + count; i++)
        if (random_below(rng, 4) != 0)
            hold_disk(c, names[i], rng);
    load_drift(l, (int)random_below(rng, SHORT));
    cluster_fail_power(c, count == 1 ? names[first] : "s1 s2 s3");
    for (size_t i = first; i < first + count; i++)
        restart(c, names[i]);
}

// One client appends to a key of its own. Each answer must contain all of its
// earlier Appends, once each. The other clients share keys, and their history
// is checked.
static void power_fails(struct cluster *c, bool at_all)
{
    int failures = world_is_simulated() ? SIMULATED_FAILURES : FAILURES;
    size_t size = 0; // of `all`
    char all[SIMULATED_FAILURES * TOKEN + 1] = "", token[TOKEN + 1];
    struct random rng;
    random_init(&rng, random_seed());
    struct load *l = begin_raft_load(c, 3);
    start_clerks(c, "d1", "s1,s2,s3");
    kv_put(c, "d1", "mine", "");
    for (int i = 0; i < failures; i++) {
        snprintf(token, sizeof token, "%d;", i);
        kv_begin_append(c, "d1", "mine", token);
        size_t one = random_below(&rng, 3);
        if (random_below(&rng, 2) == 0)
            restart_before_flush(c, l, names[one], &rng);
        fail_power(c, l, &rng, at_all ? 0 : one, at_all ? 3 : 1);
        kv_expect_answer(c, kv_end(c, "d1"), all);
        size += (size_t)snprintf(all + size, sizeof all - size, "%s", token);
    }
    kv_expect(c, "d1", "mine", all);
    load_run(l, SOME, KV_SOON);
    load_end(l);
}

// A thousand failures of each kind:
//
//     make sim LAB=3 T='power fails' N=100
static void power_fails_at_all_servers(struct cluster *c)
{
    power_fails(c, true);
}

static void power_fails_at_one_server(struct cluster *c)
{
    power_fails(c, false);
}

// --- Full disks ------------------------------------------------------------

// The server exits, the others continue, and it restarts once there is space.
static void a_disk_is_full_for_a_while(struct cluster *c)
{
    struct load *l = begin_raft_load(c, 3);
    for (int i = 0; i < 3; i++) {
        cluster_set_disk(c, names[i], DISK_FULL);
        await_failure(c, l, names[i]);
        load_run(l, SOME / 4, KV_SOON);
        cluster_set_disk(c, names[i], DISK_WORKS);
        restart(c, names[i]);
        eventually(c, has_caught_up(c, names[i], names[(i + 1) % 3]), KV_SOON,
                   "%s has committed what %s has", names[i],
                   names[(i + 1) % 3]);
    }
    load_run(l, SOME, KV_SOON);
    load_end(l);
}

// --- Lost disks ------------------------------------------------------------

static void replace_disk(struct cluster *c, struct load *l, const char *name,
                         int count, int number)
{
    cluster_kill(c, name);
    load_run(l, SOME / 4, KV_SOON);
    start_without_disk(c, name, count, number);
}

// In the end no server has the disk with which it began.
static void all_disks_are_lost_one_by_one(struct cluster *c)
{
    struct load *l = begin_raft_load(c, 3);
    start_clerks(c, "d1", "s1,s2,s3");
    kv_put(c, "d1", "old", "1");
    for (int i = 0; i < 3; i++) {
        replace_disk(c, l, names[i], 3, 1);
        eventually(c, !raft_view(c, names[i]).rejoins, KV_SOON,
                   "%s, which has lost its disk, may vote again", names[i]);
    }
    kv_expect(c, "d1", "old", "1");
    load_run(l, SOME, KV_SOON);
    load_end(l);
}

// Two of five lose their disks, at random times, and others crash.
static void disks_are_lost_under_load(struct cluster *c)
{
    struct random rng;
    random_init(&rng, random_seed());
    struct load *l = begin_raft_load(c, 5);
    for (int i = 1; i <= 4; i++) {
        size_t first = random_below(&rng, RAFT_SERVERS);
        const char *some[3];
        for (size_t k = 0; k < 3; k++)
            some[k] = names[(first + k) % RAFT_SERVERS];
        replace_disk(c, l, some[0], 5, i);
        load_drift(l, (int)random_below(&rng, SHORT));
        replace_disk(c, l, some[1], 5, i);
        load_drift(l, (int)random_below(&rng, SHORT));
        cluster_kill(c, some[2]);
        load_drift(l, SHORT);
        cluster_restart(c, some[2], DISK_KEPT);
        eventually(
            c, !raft_view(c, some[0]).rejoins && !raft_view(c, some[1]).rejoins,
            KV_SOON, "%s and %s, which have lost their disks, may vote again",
            some[0], some[1]);
    }
    load_run(l, SOME, KV_SOON);
    load_end(l);
}

// --- The registry ----------------------------------------------------------

#define TEST(name, run, ...)                                                   \
    CLUSTER_TEST("raft", 60,                                                   \
                 "s1 s2 s3 s4 s5 d1 " RAFT_CLIENTS " " RAFT_READER, "raft", 0, \
                 GRADED_SAFETY, name, run, __VA_ARGS__, .hidden = true)

static const struct cluster_test tests[] = {
    TEST("power fails at all servers", power_fails_at_all_servers,
         "Each acknowledged write survives, once, whenever the power fails.",
         .marks = "tear;fail-flush", .load = true),
    TEST(
        "power fails at one server", power_fails_at_one_server,
        "Each acknowledged write survives, once, whichever server loses power.",
        .marks = "tear;fail-flush", .load = true),
    TEST("a disk is full for a while", a_disk_is_full_for_a_while,
         "A server whose disk is full exits, and recovers when there is space.",
         .load = true),
    TEST("all disks are lost, one by one", all_disks_are_lost_one_by_one,
         "The service outlives each of its disks.", .load = true),
    TEST("disks are lost under load", disks_are_lost_under_load,
         "The history is linearizable while fewer than half lose their disks.",
         .load = true),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "raft disks", &lab3_on_raft, tests,
                        sizeof tests / sizeof tests[0]);
}
