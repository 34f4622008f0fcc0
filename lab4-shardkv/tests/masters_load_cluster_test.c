// Part 4a: many clients at all masters at once (admins.h), while masters crash,
// pause, are partitioned away and lose messages.
#include <stdio.h>
#include <string.h>

#include "grading/nemesis.h"
#include "lab4-shardkv/tests/admins.h"
#include "lab4-shardkv/tests/points.h"

enum {
    SHORT = 20, // ticks of a fault
    ROUNDS = 3,
};

// --- Tests -----------------------------------------------------------------

static void clients_see_one_history(struct cluster *c)
{
    struct admins *l = admins_begin(c, 3);
    admins_run(l, 4 * SOME);
    admins_end_without_m1(l);
}

static void masters_pause_and_are_partitioned(struct cluster *c)
{
    struct admins *l = admins_begin(c, 3);
    const char *const masters[] = {"m1", "m2", "m3"};
    for (size_t i = 0; i < 3; i++) {
        cluster_pause(c, masters[i]);
        admins_run(l, SOME / 2);
        cluster_resume(c, masters[i]);
        admins_run(l, SOME / 2);
        cluster_partition(c, masters[i], i == 0 ? "m2 m3" : "m1", CUT_SILENT);
        admins_run(l, SOME / 2);
        cluster_heal(c);
    }
    admins_end_without_m1(l);
}

// --- Random faults ---------------------------------------------------------

static const char *const five[] = {"m1", "m2", "m3", "m4", "m5"};

static void spoil_at_random(struct cluster *c)
{
    cluster_inject(c,
                   &(struct cluster_rule){
                       .at = "m1 m2 m3 m4 m5",
                       .lose_request_percent = (double)cluster_random(c, 8),
                       .lose_reply_percent = 4 + (double)cluster_random(c, 8),
                       .late_percent = (double)cluster_random(c, 4),
                       .late_ticks = 1 + (int)cluster_random(c, SHORT),
                       .delay_percent = (double)cluster_random(c, 20),
                       .delay_max_ticks = 1 + (int)cluster_random(c, 3)});
}

static const char *const happenings[] = {"a crash", "a pause", "a cut",
                                         "no clients"};

// One random fault, for a while; the clients go on. Only m1 and m2 may crash,
// so three masters are left.
static void something_happens(struct admins *l, bool dead[2], int round)
{
    struct cluster *c = l->c;
    const char *victim = five[2 + cluster_random(c, 3)];
    const char *other = five[2 + cluster_random(c, 3)];
    size_t mortal = cluster_random(c, 2);
    int ticks = 1 + (int)cluster_random(c, SHORT / 2);
    uint64_t what = nemesis_draw_kind(c, round, 4);
    cluster_mark(c, happenings[what]);
    switch (what) {
    case 0:
        if (!dead[mortal])
            cluster_kill(c, five[mortal]);
        dead[mortal] = true;
        admins_drift(l, ticks);
        break;
    case 1:
        cluster_pause(c, victim);
        admins_drift(l, ticks);
        cluster_resume(c, victim);
        break;
    case 2:
        if (strcmp(victim, other) == 0)
            other = strcmp(victim, "m3") == 0 ? "m4" : "m3";
        cluster_cut(c, victim, other, CUT_SILENT);
        admins_drift(l, ticks);
        break;
    default:
        cluster_partition(c, victim, "n1 n2 n4 n6", CUT_REFUSE);
        admins_drift(l, ticks);
        break;
    }
    cluster_heal(c);
}

static void random_faults(struct cluster *c)
{
    bool dead[2] = {false, false};
    struct admins *l = admins_begin(c, 5);
    for (int i = 0; i < ROUNDS; i++) {
        spoil_at_random(c);
        something_happens(l, dead, i);
        admins_run(l, SOME / 2); // while messages are lost
        cluster_clear(c);
        admins_run(l, SOME / 2);
    }
    if (!dead[0])
        cluster_kill(c, "m1");
    admins_run(l, SOME / 2);
    admins_end(l);
}

// --- The registry ----------------------------------------------------------

#define TEST(times, section, weight, name, run, claim, ...)                    \
    WEIGHTED_CLUSTER_TEST("4a", 60, "m1 m2 m3 m4 m5 k1 n1 n2 n3 n4 n5 n6",     \
                          section, weight, GRADED_SAFETY, name, run, claim,    \
                          .repetitions = times, __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST(1, "1.6", 1, "clients see one history", clients_see_one_history,
         "What clients see at all masters is one history: each change makes "
         "one configuration, and no answer is stale.",
         .load = true),
    TEST(1, "1.7", 1, "masters pause and are partitioned",
         masters_pause_and_are_partitioned,
         "Clients see one history, though masters pause and are partitioned.",
         .load = true),
    TEST(5, "1.7", 3, "random faults", random_faults,
         "Clients see one history, whatever fails, and the masters go on as "
         "soon as a majority is connected.",
         .marks = "a crash;a pause;a cut;no clients;lose-request "
                  "Paxos.Accept;lose-reply Master.Query;lose-reply "
                  "Master.Join;late Paxos.Accept",
         .load = true),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab4 masters load", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
