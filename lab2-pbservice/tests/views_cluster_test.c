// Part 2a: the view service. In the place of servers there are clients that
// ping only when the test says so. The same source runs with processes and in
// simulation.
#include <string.h>

#include "common/rpc/faults.h"
#include "lab2-pbservice/api.pb-c.h"
#include "lab2-pbservice/tests/lab2.h"
#include "lab2-pbservice/tests/pings.h"
#include "lab2-pbservice/tests/points.h"

enum {
    DEAD = 10,       // ticks without a ping
    LONG = 3 * DEAD, // for what must not happen
    MANY = 200,      // pings of each client
    PINGERS = 8,
    ROUNDS = 6,
};

// --- Pinging ---------------------------------------------------------------

// The view in the reply.
static struct seen ping(struct cluster *c, const char *name, uint64_t number)
{
    begin_ping(c, name, number);
    return end_ping(c, name);
}

static void expect(struct cluster *c, uint64_t number, const char *primary,
                   const char *backup)
{
    struct seen now = get_view(c, "watch");
    ck_assert_msg(is_view(now, number, primary, backup),
                  "expected view %u (primary '%s', backup '%s'); got view %u "
                  "(primary '%s', backup '%s')",
                  (unsigned)number, primary, backup, (unsigned)now.number,
                  now.primary, now.backup);
}

// Sends these pings. Is the view then this one?
struct pings {
    const char *name;
    uint64_t number;
};
static bool comes(struct cluster *c, const struct pings *pings, uint64_t number,
                  const char *primary, const char *backup)
{
    struct seen seen = {};
    for (; pings->name != NULL; pings++)
        seen = ping(c, pings->name, pings->number);
    return is_view(seen, number, primary, backup);
}
#define PINGS(...)                                                             \
    (struct pings[])                                                           \
    {                                                                          \
        __VA_ARGS__,                                                           \
        {                                                                      \
            NULL, 0                                                            \
        }                                                                      \
    }

// Pings for LONG ticks. Each reply must name this primary.
static void expect_primary_to_stay(struct cluster *c, const char *primary,
                                   struct pings from)
{
    struct cluster_wait wait = CLUSTER_WAIT(c, "", LONG, "the primary changes");
    do {
        struct seen got = ping(c, from.name, from.number);
        ck_assert_msg(strcmp(got.primary, primary) == 0,
                      "the reply to the Ping of %s is view %u (primary '%s', "
                      "backup '%s'); expected %s to stay primary, since no "
                      "other server is known to have the data",
                      from.name, (unsigned)got.number, got.primary, got.backup,
                      primary);
    } while (cluster_wait_not(&wait, false));
}

static void begin(struct cluster *c)
{
    start_views(c);
    cluster_start_clerks(c, "k1 k2 k3 watch", "--role pinger");
}

// View 2, acknowledged: k1 is primary, k2 backup.
static void begin_with_two(struct cluster *c)
{
    begin(c);
    ping(c, "k1", 0);
    ping(c, "k1", 1);
    ping(c, "k2", 0);
    ping(c, "k1", 2);
    expect(c, 2, "k1", "k2");
}

// --- Tests -----------------------------------------------------------------

static void the_first_server_is_primary(struct cluster *c)
{
    begin(c);
    expect(c, 0, "", "");
    ping(c, "k1", 0);
    expect(c, 1, "k1", "");
    ping(c, "k2", 0); // view 1 is not acknowledged
    expect(c, 1, "k1", "");
}

static void a_reply_reports_the_acknowledgement(struct cluster *c)
{
    begin(c);
    ck_assert_msg(!ping(c, "k1", 0).acknowledged,
                  "the reply to the first Ping has `acknowledged` set");
    ck_assert_msg(ping(c, "k1", 1).acknowledged,
                  "the primary k1 has pinged 1 in view 1, but the reply does "
                  "not have `acknowledged` set");
    ck_assert_msg(ping(c, "k2", 0).number == 2, "k2 has not become the backup");
    ck_assert_msg(!ping(c, "k2", 2).acknowledged,
                  "only the backup k2 has pinged 2 in view 2, but the reply "
                  "has `acknowledged` set");
    ping(c, "k1", 2);
    ck_assert_msg(ping(c, "k3", 0).acknowledged,
                  "the primary k1 has pinged 2 in view 2, but the reply to the "
                  "idle k3 does not have `acknowledged` set");
}

static void the_second_server_is_backup(struct cluster *c)
{
    begin(c);
    ping(c, "k1", 0);
    ping(c, "k1", 1);
    // The reply has the view that this ping begins.
    struct seen got = ping(c, "k2", 0);
    ck_assert_msg(is_view(got, 2, "k1", "k2"),
                  "the reply to the Ping of k2 is view %u (primary '%s', "
                  "backup '%s'); expected view 2 (primary 'k1', backup 'k2')",
                  (unsigned)got.number, got.primary, got.backup);
    expect(c, 2, "k1", "k2");
}

static void a_client_that_asks_for_the_view_is_not_a_server(struct cluster *c)
{
    begin(c);
    never(c, get_view(c, "watch").number != 0, DEAD,
          "there is a view, although no server has pinged");
    ping(c, "k1", 0);
    ping(c, "k1", 1);
    never(c, !is_view(get_view(c, "watch"), 1, "k1", ""), DEAD / 2,
          "a client that only asks for the view changes it");
}

static void the_backup_takes_over(struct cluster *c)
{
    begin_with_two(c);
    eventually(c, comes(c, PINGS({"k2", 2}), 3, "k2", ""), SOON,
               "view 3 with primary k2 and no backup");
    expect(c, 3, "k2", "");
}

static void a_primary_that_is_alive_stays_primary(struct cluster *c)
{
    begin_with_two(c);
    never(c, !comes(c, PINGS({"k1", 2}, {"k2", 2}), 2, "k1", "k2"), LONG,
          "view 2 with primary k1 and backup k2 is replaced");
}

static void promotion_and_a_new_backup_are_one_step(struct cluster *c)
{
    begin_with_two(c);
    ping(c, "k3", 0);
    eventually(c, comes(c, PINGS({"k2", 2}, {"k3", 2}), 3, "k2", "k3"), SOON,
               "view 3 with primary k2 and backup k3");
}

static void a_dead_backup_is_replaced(struct cluster *c)
{
    begin_with_two(c);
    ping(c, "k3", 0);
    eventually(c, comes(c, PINGS({"k1", 2}, {"k3", 2}), 3, "k1", "k3"), SOON,
               "view 3 with primary k1 and backup k3");
    ping(c, "k1", 3);
    eventually(c, comes(c, PINGS({"k1", 3}), 4, "k1", ""), SOON,
               "view 4 with primary k1 and no backup");
}

static void a_restarted_primary_is_replaced_at_once(struct cluster *c)
{
    begin_with_two(c);
    ping(c, "k1", 0); // it restarts within a tick
    struct seen now = get_view(c, "watch");
    cluster_expect_eq(c, now.number, 3, "the view number after k1 pings 0");
    ck_assert_msg(strcmp(now.primary, "k2") == 0,
                  "after k1 pings 0: expected primary k2; got '%s'",
                  now.primary);
}

static void a_restarted_backup_loses_its_role(struct cluster *c)
{
    begin_with_two(c);
    ping(c, "k2", 0);
    expect(c, 3, "k1", "");
    ping(c, "k1", 3);
    expect(c, 4, "k1", "k2");
}

// The first ping of k1 arrives late, after the second one.
static void a_late_ping_0_is_ignored(struct cluster *c)
{
    begin(c);
    cluster_flags(c, FAULT_FAST_LOSS);
    cluster_inject(c, &(struct cluster_rule){.from = "k1",
                                             .late_percent = 100,
                                             .late_ticks = 2 * DEAD});
    begin_ping(c, "k1", 0);
    if (client_wait(c, "k1", SOON) == CLIENT_RUNNING)
        client_fail_unanswered(c, "k1");
    ck_assert_msg(client_result(c, "k1", NULL) == CLIENT_UNKNOWN,
                  "the Ping of k1 was delayed, but did not time out");
    cluster_clear(c);
    ping(c, "k1", 0);
    never(c, !comes(c, PINGS({"k1", 1}), 1, "k1", ""), 3 * DEAD,
          "view 1 is replaced, although k1 is alive");
    ping(c, "k2", 0);
    expect(c, 2, "k1", "k2");
}

static void a_replaced_primary_returns_as_backup(struct cluster *c)
{
    begin_with_two(c);
    eventually(c, comes(c, PINGS({"k2", 2}), 3, "k2", ""), SOON,
               "view 3 with primary k2 and no backup");
    ping(c, "k2", 3);
    ping(c, "k1", 2); // it was paused
    expect(c, 4, "k2", "k1");
}

static void a_view_lasts_until_its_primary_acknowledges_it(struct cluster *c)
{
    begin(c);
    ping(c, "k1", 0);
    ping(c, "k1", 1);
    ping(c, "k2", 0);
    expect(c, 2, "k1", "k2");
    never(c, !comes(c, PINGS({"k2", 2}), 2, "k1", "k2"), LONG,
          "view 2 is replaced before its primary k1 has acknowledged it");
    ping(c, "k1", 1); // an old number
    never(c, !comes(c, PINGS({"k2", 2}, {"k3", 0}), 2, "k1", "k2"), LONG,
          "view 2 is replaced before its primary k1 has acknowledged it");
    ping(c, "k2", 2); // it is alive when the view ends
    ping(c, "k1", 2);
    eventually(c, comes(c, PINGS({"k2", 2}, {"k3", 2}), 3, "k2", "k3"), SOON,
               "view 3 with primary k2 and backup k3");
}

static void an_empty_server_never_becomes_primary(struct cluster *c)
{
    begin_with_two(c);
    ping(c, "k3", 0);
    ping(c, "k1", 2);
    // k1 and k2 restart without data, and k3 never had any.
    never(c, get_view(c, "watch").number != 2, 1,
          "view 2 is replaced, although no ping is missing yet");
    cluster_log(c, "k1 and k2 restart");
    begin_ping(c, "k1", 0);
    end_ping(c, "k1");
    struct seen now = get_view(c, "watch");
    ck_assert_msg(strcmp(now.primary, "k2") == 0,
                  "after k1 pings 0: expected primary k2; got '%s'",
                  now.primary);
    ping(c, "k2", 0); // before it acknowledges view 3
    expect_primary_to_stay(c, "k2", (struct pings){"k3", now.number});
}

// k1 continued alone and is dead as well; k2 and k3 have no data.
static void a_server_without_data_never_becomes_primary(struct cluster *c)
{
    begin_with_two(c);
    eventually(c, comes(c, PINGS({"k1", 2}), 3, "k1", ""), LONG,
               "view 3 with primary k1 and no backup");
    ping(c, "k1", 3);
    never(c, get_view(c, "watch").number != 3, 2 * DEAD,
          "view 3 is replaced, although no server has its data"); // k1 pings no
                                                                  // more
    expect_primary_to_stay(c, "k1", (struct pings){"k3", 0});
    expect_primary_to_stay(c, "k1", (struct pings){"k2", 2});
    expect(c, 3, "k1", "");
}

static void a_few_lost_pings_do_not_replace_a_server(struct cluster *c)
{
    uint64_t last = 0; // their last pings came at this tick, or later
    begin_with_two(c);
    for (int i = 0; i < ROUNDS; i++) {
        uint64_t now = view_ticks(c);
        begin_ping(c, "k1", 2);
        begin_ping(c, "k2", 2);
        end_ping(c, "k1");
        end_ping(c, "k2");
        // No ping arrives for 3 ticks. On a busy machine it may take longer,
        // and then they are dead.
        never(c,
              get_view(c, "watch").number != 2 && view_ticks(c) < last + DEAD,
              3, "view 2 is replaced after a few lost pings");
        last = now;
    }
}

// Eight servers ping at the same time, and the view must stay. The next round
// waits for all pings of the last one; that may take long on a busy machine, so
// the ticks of the view service are long here.
static void many_servers_ping_at_the_same_time(struct cluster *c)
{
    static const char *const names[PINGERS] = {"m1", "m2", "m3", "m4",
                                               "m5", "m6", "m7", "m8"};
    start_slow_views(c, SOON / DEAD);
    cluster_start_clerks(c, "m1 m2 m3 m4", "--role pinger");
    cluster_start_clerks(c, "m5 m6 m7 m8 watch", "--role pinger");
    ping(c, "m1", 0);
    ping(c, "m1", 1);
    ping(c, "m2", 0);
    ping(c, "m1", 2);
    uint64_t number[PINGERS] = {2, 2};
    for (int i = 0; i < MANY; i++) {
        for (size_t k = 0; k < PINGERS; k++)
            begin_ping(c, names[k], number[k]);
        for (size_t k = 0; k < PINGERS; k++)
            number[k] = end_ping(c, names[k]).number;
    }
    expect(c, 2, "m1", "m2");
}

// --- The registry ----------------------------------------------------------

#define TEST(...)                                                              \
    WEIGHTED_CLUSTER_TEST(                                                     \
        "2a", 30, "views k1 k2 k3 watch m1 m2 m3 m4 m5 m6 m7 m8", __VA_ARGS__, \
        .fast_only = "the test pings for all servers in turn, or they die")

static const struct cluster_test tests[] = {
    TEST("1.1", 1, GRADED_PROGRESS, "the first server is primary",
         the_first_server_is_primary,
         "The server that pings first is the primary of view 1, and view 2 "
         "begins only after it has acknowledged that."),
    TEST("1.1", 1, GRADED_PROGRESS, "the second server is backup",
         the_second_server_is_backup,
         "An idle server becomes backup as soon as the view is acknowledged."),
    TEST("1.1", 1, GRADED_SAFETY,
         "a client that asks for the view is not a server",
         a_client_that_asks_for_the_view_is_not_a_server,
         "A node that only asks for the view never gets a role."),
    TEST("1.2", 2, GRADED_PROGRESS, "the backup takes over",
         the_backup_takes_over,
         "The backup of a dead primary becomes primary."),
    TEST("1.3", 2, GRADED_SAFETY, "a primary that is alive stays primary",
         a_primary_that_is_alive_stays_primary,
         "The view stays the same while its members are alive."),
    TEST("1.2", 2, GRADED_PROGRESS, "promotion and a new backup are one step",
         promotion_and_a_new_backup_are_one_step,
         "When the backup becomes primary, an idle server becomes backup in "
         "the same step."),
    TEST("1.2", 2, GRADED_PROGRESS, "a dead backup is replaced",
         a_dead_backup_is_replaced,
         "An idle server replaces a dead backup; if there is none, the primary "
         "continues without a backup."),
    TEST("1.4", 2, GRADED_SAFETY, "a restarted primary is replaced at once",
         a_restarted_primary_is_replaced_at_once,
         "A primary that restarts loses its role at once."),
    TEST("1.4", 0, GRADED_SAFETY, "a late Ping(0) is ignored",
         a_late_ping_0_is_ignored,
         "A ping that arrives after a newer one of the same server changes "
         "nothing."),
    TEST("1.4", 1, GRADED_SAFETY, "a restarted backup loses its role",
         a_restarted_backup_loses_its_role,
         "A backup that restarts loses its role, and can be backup again one "
         "view later."),
    TEST("1.2", 1, GRADED_PROGRESS, "a replaced primary returns as backup",
         a_replaced_primary_returns_as_backup,
         "A server that was dead is idle when it pings again."),
    TEST("1.5", 2, GRADED_SAFETY,
         "a view lasts until its primary acknowledges it",
         a_view_lasts_until_its_primary_acknowledges_it,
         "A view ends only after its primary has acknowledged it, whichever "
         "server crashes."),
    TEST("1.4", 1, GRADED_SAFETY, "an empty server never becomes primary",
         an_empty_server_never_becomes_primary,
         "A server that has restarted in a view is not primary of the next "
         "one."),
    TEST("1.4", 1, GRADED_SAFETY, "a server without data never becomes primary",
         a_server_without_data_never_becomes_primary,
         "If no server with the data is left, the view stays as it is."),
    TEST("1.2", 1, GRADED_SAFETY, "a few lost pings do not replace a server",
         a_few_lost_pings_do_not_replace_a_server,
         "A server is dead only after VIEWS_DEAD_TICKS ticks without a ping."),
    TEST("1.6", 1, GRADED_SAFETY, "many servers ping at the same time",
         many_servers_ping_at_the_same_time,
         "Any number of servers may ping at the same time."),
    TEST("1.5", 0, GRADED_SAFETY, "a reply reports the acknowledgement",
         a_reply_reports_the_acknowledgement,
         "The reply to a ping says whether the view is acknowledged."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab2 views", &lab2, tests,
                        sizeof tests / sizeof tests[0]);
}
