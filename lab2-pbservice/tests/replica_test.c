// The core of a server: its role in each view, and what it accepts. The test
// plays the view service, the primary and the backup.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/graded.h"
#include "lab2-pbservice/replica.h"
#include "lab2-pbservice/tests/points.h"

static struct replica s2; // the server that is tested

static struct view view(uint64_t number, const char *primary,
                        const char *backup)
{
    return (struct view){number, node_name_of(primary), node_name_of(backup)};
}

static bool adopt(uint64_t number, const char *primary, const char *backup,
                  bool acknowledged)
{
    struct view v = view(number, primary, backup);
    return replica_adopt_view(&s2, &v, acknowledged);
}

static void begin(void)
{
    replica_init(&s2, "s2");
}

// s2 is backup of view 2, and up to date.
static void begin_as_backup(void)
{
    begin();
    ck_assert(adopt(2, "s1", "s2", true));
    ck_assert_int_eq(replica_check_transfer(&s2, 2, "s1"), REPLICA_APPLY);
    replica_installed(&s2, 7);
    ck_assert_int_eq(s2.state, BACKUP);
}

// s2 is primary of view 1, which is acknowledged, without a backup.
static void begin_as_primary(void)
{
    begin();
    ck_assert(adopt(1, "s2", "", false));
    ck_assert(adopt(1, "s2", "", true));
    ck_assert(replica_serves(&s2));
}

// --- Taking views up -------------------------------------------------------

static void the_first_primary_serves(void *arg)
{
    begin();
    ck_assert_int_eq(s2.state, IDLE);
    ck_assert_uint_eq(s2.ping, 0);
    ck_assert(adopt(1, "s2", "", false));
    ck_assert_uint_eq(s2.ping, 1);
    adopt(1, "s2", "", false); // the reply to an earlier ping
    ck_assert(!replica_serves(&s2));
    ck_assert(adopt(1, "s2", "", true));
    ck_assert(replica_serves(&s2));
    ck_assert(s2.alone);
    ck_assert(!adopt(1, "s2", "", true)); // nothing has changed
    ck_assert(replica_serves(&s2));
}

static void a_restarted_primary_does_not_serve(void *arg)
{
    begin();
    adopt(1, "s2", "", true); // it acknowledged the view before a restart
    ck_assert_int_ne(s2.state, PRIMARY);
    ck_assert(!replica_serves(&s2));
    ck_assert_uint_eq(s2.ping, 0);
    begin();
    adopt(5, "s2", "s3", false);
    ck_assert_int_ne(s2.state, PRIMARY);
    ck_assert_int_ne(s2.state, PRIMARY_SYNCING);
    ck_assert_uint_eq(s2.ping, 0);
    adopt(5, "s2", "s3", true);
    ck_assert(!replica_serves(&s2));
}

static void a_backup_with_the_data_becomes_primary(void *arg)
{
    begin_as_backup();
    ck_assert(adopt(3, "s2", "", false));
    ck_assert_int_eq(s2.state, PRIMARY);
    ck_assert_uint_eq(s2.ping, 3);
    ck_assert_uint_eq(s2.applied, 7);
    ck_assert(!replica_serves(&s2));
    adopt(3, "s2", "", true);
    ck_assert(replica_serves(&s2));
}

static void a_backup_without_the_data_never_serves(void *arg)
{
    begin();
    adopt(2, "s1", "s2", true);
    ck_assert_int_eq(s2.state, BACKUP_EMPTY);
    adopt(3, "s2", "", false);
    ck_assert_int_ne(s2.state, PRIMARY);
    adopt(3, "s2", "", true);
    ck_assert(!replica_serves(&s2));
}

static void a_server_that_missed_a_view_never_becomes_primary(void *arg)
{
    begin_as_backup();
    adopt(4, "s2", "s3", false); // it does not know view 3
    ck_assert_int_ne(s2.state, PRIMARY_SYNCING);
    begin_as_primary();
    adopt(3, "s2", "s3", false); // it does not know view 2
    ck_assert_int_ne(s2.state, PRIMARY_SYNCING);
    ck_assert_uint_eq(s2.ping, 0);
}

static void a_view_is_acknowledged_when_its_backup_is_up_to_date(void *arg)
{
    begin_as_primary();
    ck_assert(adopt(2, "s2", "s3", false));
    ck_assert_int_eq(s2.state, PRIMARY_SYNCING);
    ck_assert_uint_eq(s2.ping, 1);
    ck_assert(!replica_serves(&s2));
    replica_backup_synced(&s2, 1); // results of an earlier view
    replica_backup_silent(&s2, 1);
    replica_go_alone(&s2, 1);
    ck_assert_int_eq(s2.state, PRIMARY_SYNCING);
    ck_assert_uint_eq(s2.ping, 1);
    replica_backup_synced(&s2, 2);
    ck_assert_uint_eq(s2.ping, 2);
    ck_assert(!replica_serves(&s2));
    adopt(2, "s2", "s3", true);
    ck_assert(replica_serves(&s2));
    ck_assert(!s2.alone);

    begin(); // a new backup does not wait for the data to ping
    adopt(2, "s1", "s2", false);
    ck_assert_int_eq(s2.state, BACKUP_EMPTY);
    ck_assert_uint_eq(s2.ping, 2);
}

// A state that is too large leaves no backup.
static void expect_to_go_alone(void)
{
    begin_as_primary();
    adopt(2, "s2", "s3", false);
    replica_go_alone(&s2, 2);
    adopt(2, "s2", "s3", true);
    ck_assert(replica_serves(&s2));
    ck_assert(s2.alone);
    adopt(3, "s2", "s4", false); // a new view, a new try
    ck_assert_int_eq(s2.state, PRIMARY_SYNCING);
    replica_backup_synced(&s2, 3);
    ck_assert(!s2.alone);
}

static void an_unreachable_backup_can_be_replaced(void *arg)
{
    begin_as_primary();
    adopt(2, "s2", "s3", false);
    replica_backup_silent(&s2, 2);
    replica_backup_silent(&s2, 1); // the result of an earlier view
    ck_assert_uint_eq(s2.ping, 2); // so the view service may change the view
    adopt(2, "s2", "s3", true);
    ck_assert(!replica_serves(&s2)); // s3 does not have the data
    adopt(3, "s2", "", false);
    adopt(3, "s2", "", true);
    ck_assert(replica_serves(&s2));
    expect_to_go_alone();
}

static void expect_old_views_ignored(void)
{
    begin_as_backup();
    ck_assert(!adopt(1, "s2", "", true));
    ck_assert(!adopt(0, "", "", false));
    ck_assert_int_eq(s2.state, BACKUP);
}

static void a_demoted_server_counts_as_empty(void *arg)
{
    begin_as_primary();
    ck_assert(adopt(2, "s1", "s2", true));
    ck_assert_int_eq(s2.state, BACKUP_EMPTY);
    begin_as_backup();
    ck_assert(adopt(3, "s1", "s3", true));
    ck_assert_int_eq(s2.state, IDLE);
    ck_assert_uint_eq(s2.ping, 3); // it would count as restarted with 0
    adopt(4, "s1", "s2", true);
    ck_assert_int_eq(s2.state, BACKUP_EMPTY);
    ck_assert_int_eq(replica_check_forward(&s2, 4, "s1", 7), REPLICA_WAIT);
    replica_installed(&s2, 6); // s1 never learned that s2 had batch 7
    ck_assert_int_eq(replica_check_forward(&s2, 4, "s1", 7), REPLICA_APPLY);

    begin_as_backup();
    adopt(4, "s1", "s2", false); // it has missed view 3, in which s1 was alone
    ck_assert_int_eq(s2.state, BACKUP_EMPTY);
    ck_assert_int_eq(replica_check_transfer(&s2, 4, "s1"), REPLICA_APPLY);
}

// --- Consent ---------------------------------------------------------------

static void a_backup_applies_batches_in_order(void *arg)
{
    begin_as_backup();
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 8), REPLICA_APPLY);
    s2.applied++;
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 8), REPLICA_APPLIED);
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 3), REPLICA_APPLIED);
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 10), REPLICA_WAIT);
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 9), REPLICA_APPLY);
}

static void forwards_of_an_old_view_are_refused(void *arg)
{
    begin_as_backup();
    ck_assert_int_eq(replica_check_forward(&s2, 1, "s1", 8), REPLICA_STALE);
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s3", 8), REPLICA_STALE);
    ck_assert_int_eq(replica_check_forward(&s2, 3, "s1", 8), REPLICA_WAIT);
    adopt(3, "s2", "s1", false); // it is primary now
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 8), REPLICA_STALE);
    ck_assert_int_eq(replica_check_forward(&s2, 3, "s1", 8), REPLICA_STALE);
    expect_old_views_ignored();
}

static void forwards_wait_for_the_state_transfer(void *arg)
{
    begin();
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 1), REPLICA_WAIT);
    adopt(2, "s1", "s2", true);
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 1), REPLICA_WAIT);
    replica_installed(&s2, 0);
    ck_assert_int_eq(replica_check_forward(&s2, 2, "s1", 1), REPLICA_APPLY);
}

static void a_state_transfer_counts_once(void *arg)
{
    begin_as_backup();
    ck_assert_int_eq(replica_check_transfer(&s2, 2, "s1"), REPLICA_APPLIED);
    ck_assert_int_eq(replica_check_transfer(&s2, 1, "s1"), REPLICA_STALE);
    ck_assert_int_eq(replica_check_transfer(&s2, 2, "s3"), REPLICA_STALE);
    ck_assert_int_eq(replica_check_transfer(&s2, 3, "s1"), REPLICA_WAIT);
    adopt(3, "s1", "", false);
    ck_assert_int_eq(replica_check_transfer(&s2, 2, "s1"), REPLICA_STALE);
    ck_assert_int_eq(replica_check_transfer(&s2, 3, "s1"), REPLICA_STALE);
}

static void a_superseded_primary_serves_no_client(void *arg)
{
    begin_as_primary();
    adopt(2, "s2", "s3", false);
    replica_backup_synced(&s2, 2);
    adopt(2, "s2", "s3", true);
    replica_superseded(&s2, 1); // a late reply about an earlier view
    ck_assert(replica_serves(&s2));
    replica_superseded(&s2, 2);
    replica_superseded(&s2, 1);
    ck_assert(!replica_serves(&s2));
    adopt(2, "s2", "s3", true);
    ck_assert(!replica_serves(&s2));
    adopt(3, "s2", "", false); // it is primary of the newer view as well
    adopt(3, "s2", "", true);
    ck_assert(replica_serves(&s2));
    adopt(4, "s2", "s3", false);
    replica_superseded(&s2, 4); // during the state transfer
    ck_assert(!replica_is_primary(&s2));
}

// --- The registry ----------------------------------------------------------

#define GRADED(...) WEIGHTED_TEST("2b", __VA_ARGS__)

static const struct graded_test tests[] = {
    GRADED("2.2", 1, GRADED_PROGRESS, "the first primary serves",
           the_first_primary_serves,
           "A primary serves clients when it has learned that its view is "
           "acknowledged."),
    GRADED("2.4", 1, GRADED_SAFETY, "a restarted primary does not serve",
           a_restarted_primary_does_not_serve,
           "A restarted server does not serve as primary, though the view "
           "names it."),
    GRADED("2.2", 1, GRADED_PROGRESS, "a backup with the data becomes primary",
           a_backup_with_the_data_becomes_primary,
           "A backup that is up to date may be primary of the next view."),
    GRADED("2.4", 1, GRADED_SAFETY, "a backup without the data never serves",
           a_backup_without_the_data_never_serves,
           "A backup without the data never serves."),
    GRADED(
        "2.4", 1, GRADED_SAFETY,
        "a server that missed a view never becomes primary",
        a_server_that_missed_a_view_never_becomes_primary,
        "The data that a server had in a view counts only in the next view."),
    GRADED("2.5", 1, GRADED_SAFETY,
           "a view is acknowledged when its backup is up to date",
           a_view_is_acknowledged_when_its_backup_is_up_to_date,
           "A primary acknowledges a view when its backup is up to date. A new "
           "backup pings with the number of its view, also without the data."),
    GRADED("2.5", 1, GRADED_PROGRESS, "an unreachable backup can be replaced",
           an_unreachable_backup_can_be_replaced,
           "A primary whose new backup does not respond acknowledges the view, "
           "and serves no client. One whose state is too large serves alone."),
    GRADED("2.5", 1, GRADED_SAFETY, "a demoted server counts as empty",
           a_demoted_server_counts_as_empty,
           "A new backup counts as empty, whatever it held before."),
    GRADED(
        "2.3", 1, GRADED_SAFETY, "a backup applies batches in order",
        a_backup_applies_batches_in_order,
        "The backup applies each batch once, in the order of their numbers."),
    GRADED("2.3", 1, GRADED_SAFETY, "forwards of an old view are refused",
           forwards_of_an_old_view_are_refused,
           "A forward is valid only in its own view, from the primary of that "
           "view."),
    GRADED(
        "2.5", 1, GRADED_SAFETY, "forwards wait for the state transfer",
        forwards_wait_for_the_state_transfer,
        "A backup accepts no forward before the state transfer is complete."),
    GRADED("2.5", 1, GRADED_SAFETY, "a state transfer counts once",
           a_state_transfer_counts_once,
           "A state transfer that is repeated, or belongs to another view, "
           "changes nothing."),
    GRADED("2.3", 1, GRADED_SAFETY, "a superseded primary serves no client",
           a_superseded_primary_serves_no_client,
           "A primary that learns of a newer view serves no client until it "
           "has adopted that view."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab2 replica", tests,
                       sizeof tests / sizeof tests[0]);
}
