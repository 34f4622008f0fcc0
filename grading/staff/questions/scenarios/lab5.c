// Scenarios of lab 5. PUT(r, 1, 2, 3): client c1 writes at server s2 to key k3.
#include "grading/staff/questions/scenarios/scenario.h"
#include "lab5-causal/tests/clients.h"

#define PART "5c"

// Clients change servers at once, before any write has spread.
static void without_faults(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    for (int i = 0; i < 12; i++) {
        PUT(r, 1 + i % 2, 1 + i % 3, 1 + i % 2);
        GET(r, 1 + i % 2, 1 + (i + 1) % 3, 1 + i / 2 % 2);
    }
    END(r);
}

// --- Convergence -----------------------------------------------------------

static void one_link_is_cut(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    cluster_partition(c, "s1", "s3", CUT_SILENT);
    AWAIT(r, 2, 3, PUT(r, 1, 1, 1));
    AWAIT(r, 1, 1, PUT(r, 2, 3, 2));
    END(r);
}

// --- Restarts --------------------------------------------------------------

static void a_server_is_down_for_a_while(struct cluster *c)
{
    struct run *r = run_begin(c, 2, NO_SESSIONS);
    cluster_wait_ticks(c, 4);
    cluster_kill(c, "s1");
    cluster_wait_ticks(c, 8);
    cluster_restart(c, "s1", DISK_KEPT);
    AWAIT(r, 2, 2, PUT(r, 1, 1, 1));
    END(r);
}

static void a_server_restarts_between_two_puts(struct cluster *c)
{
    struct run *r = run_begin(c, 2, NO_SESSIONS);
    AWAIT(r, 2, 2, PUT(r, 1, 1, 1));
    run_reboot(r, 1);
    AWAIT(r, 2, 2, PUT(r, 1, 1, 2));
    END(r);
}

static void a_reader_returns_after_a_power_failure(struct cluster *c)
{
    struct run *r = run_begin(c, 2, NO_SESSIONS);
    AWAIT(r, 2, 2, PUT(r, 1, 1, 1));
    cluster_fail_power(c, "s1 s2");
    cluster_restart(c, "s2", DISK_KEPT);
    GET(r, 2, 2, 1);
    cluster_restart(c, "s1", DISK_KEPT);
    END(r);
}

static void a_replaced_value_arrives_after_a_restart(struct cluster *c)
{
    struct run *r = run_begin(c, 2, NO_SESSIONS);
    run_isolate(r);
    PUT(r, 1, 1, 1);
    GET(r, 1, 1, 1);
    PUT(r, 1, 2, 1);
    run_reboot(r, 2);
    END(r);
}

static void the_power_fails_during_a_put(struct cluster *c)
{
    struct run *r = run_begin(c, 2, NO_SESSIONS);
    cluster_hold_at(c, "s1", CRASH_BEFORE_PUT, NULL, 1);
    run_start(r, true, 1, 1, 1);
    cluster_wait_ticks(c, 4);
    run_reboot(r, 1);
    AWAIT(r, 3, 2, PUT(r, 2, 1, 2));
    END(r);
}

// --- Causes ----------------------------------------------------------------

// The wall clock of s1 is an hour ahead.
static void a_server_restarts_between_cause_and_effect(struct cluster *c)
{
    struct run *r = run_begin(c, 2, WITH_SESSIONS);
    AWAIT(r, 2, 2, PUT(r, 1, 1, 1));
    run_reboot(r, 2);
    PUT(r, 2, 2, 2);
    EXPECT_STAMPS(r);
    END(r);
}

static void an_answer_may_overtake_its_question(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    cluster_partition(c, "s1", "s3", CUT_SILENT);
    cluster_cut(c, "s3", "s2", CUT_SILENT);
    AWAIT(r, 2, 2, PUT(r, 1, 1, 1));
    PUT(r, 2, 2, 2);
    GET(r, 3, 3, 2);
    GET(r, 3, 3, 1);
    END(r);
}

static void a_server_crashes_as_it_catches_up(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    cluster_partition(c, "s1 s2", "s3", CUT_SILENT);
    AWAIT(r, 1, 1, PUT(r, 2, 2, 1));
    AWAIT(r, 2, 2, PUT(r, 1, 1, 2));
    cluster_crash_at(c, "s3", CRASH_AFTER_PUT, NULL, 1);
    cluster_heal(c);
    cluster_expect_crash(c, "s3", SOON);
    cluster_restart(c, "s3", DISK_KEPT);
    GET(r, 3, 3, 2);
    GET(r, 3, 3, 1);
    END(r);
}

static const struct cluster_test tests[] = {
    SCRIPT("without faults", without_faults),
    SCRIPT("one link is cut", one_link_is_cut),
    SCRIPT("a server is down for a while", a_server_is_down_for_a_while),
    SCRIPT("a server restarts between two Puts",
           a_server_restarts_between_two_puts),
    SCRIPT("a reader returns after a power failure",
           a_reader_returns_after_a_power_failure),
    SCRIPT("a replaced value arrives after a restart",
           a_replaced_value_arrives_after_a_restart),
    SCRIPT("the power fails during a Put", the_power_fails_during_a_put),
    SCRIPT("a server restarts between cause and effect",
           a_server_restarts_between_cause_and_effect),
    SCRIPT("an answer may overtake its question",
           an_answer_may_overtake_its_question),
    SCRIPT("a server crashes as it catches up",
           a_server_crashes_as_it_catches_up),
};

SCENARIOS_MAIN(lab5, tests)
