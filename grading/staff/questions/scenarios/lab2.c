// Scenarios of lab 2, for both forms: s1 is the primary, s2 its backup.
#include "lab2-pbservice/tests/lab2.h"
#include "grading/staff/questions/scenarios/scenario.h"
#include "grading/workload.h"

#define PART "2b"
#define NODES "views s1 s2 s3 c1 c2"

enum {
    DEAD = 10,     // ticks without a ping until a server is replaced
    PATIENCE = 20, // ticks that a client waits for an answer
    OUTLAST = 55,  // ticks: more than any server's timeout
};

static const struct cluster_search any_fault = {
    .pause_ticks = {PATIENCE + 4},
    .late_ticks = DEAD + 2,
};
static const struct cluster_search messages_only = {
    .crashes = CRASHES_NONE,
    .late_ticks = OUTLAST,
};

static void begin_alone(struct cluster *c)
{
    start_views(c);
    cluster_start_clerks(c, "c1 c2", "--tick %d", (int)cluster_tick_ms());
    start_server(c, "s1");
    eventually(c, view_is(c, "s1", ""), SOON, "s1 is primary");
}

// The key k has the value "1".
static void begin(struct cluster *c)
{
    begin_alone(c);
    start_server(c, "s2");
    await_service(c);
    kv_put(c, "c1", "k", "1");
}

static void append_and_expect(struct cluster *c, const char *client,
                              const char *value, const char *before)
{
    kv_begin_append(c, client, "k", value);
    kv_expect_answer(c, kv_done(c, client), before);
}

static void without_faults(struct cluster *c)
{
    begin(c);
    start_server(c, "s3");
    struct load *l = load_begin(
        c, &(struct load_spec){.clients = "c1", .reader = "c2", .keys = 1});
    load_run(l, 20, KV_SOON);
    load_end(l);
    kv_begin_append(c, "c1", "k", "2");
    kv_begin_append(c, "c2", "k", "2");
    kv_done(c, "c1");
    kv_done(c, "c2");
    kv_expect(c, "c1", "k", "122");
}

static void two_clients_take_turns(struct cluster *c)
{
    begin(c);
    cluster_search_begin(c, &any_fault);
    append_and_expect(c, "c2", "2", "1");
    kv_expect(c, "c1", "k", "12");
    cluster_search_end(c);
    append_and_expect(c, "c1", "3", "12");
}

static void a_client_goes_on(struct cluster *c)
{
    begin(c);
    cluster_flags(c, FAULT_FAST_LOSS); // a retry overtakes a late request
    cluster_search_begin(c, &(struct cluster_search){.crashes = CRASHES_NONE,
                                                     .late_ticks = DEAD});
    kv_append(c, "c1", "k", "2");
    kv_append(c, "c1", "k", "3");
    cluster_search_end(c);
    cluster_wait_ticks(c, 1);
    kv_expect(c, "c2", "k", "123");
}

static void the_primary_crashes_in_the_end(struct cluster *c)
{
    begin(c);
    cluster_search_begin(c, &messages_only);
    kv_put(c, "c1", "k", "2");
    cluster_search_end(c);
    cluster_wait_ticks(c, 1);
    cluster_kill(c, "s1");
    kv_expect(c, "c2", "k", "2");
}

static void a_backup_joins_and_takes_over(struct cluster *c)
{
    begin_alone(c);
    kv_put(c, "c1", "k", "1");
    struct cluster_search faults = messages_only;
    faults.spared = "views c1";
    cluster_search_begin(c, &faults);
    start_server(c, "s2");
    eventually(c, view_is(c, "s1", "s2"), SOON, "s2 is the backup of s1");
    kv_put(c, "c1", "k", "2");
    cluster_search_end(c);
    cluster_wait_ticks(c, 1);
    cluster_kill(c, "s1");
    kv_expect(c, "c2", "k", "2");
}

static void the_primary_restarts(struct cluster *c)
{
    begin(c);
    cluster_kill(c, "s1");
    cluster_restart(c, "s1", DISK_LOST);
    kv_expect(c, "c1", "k", "1");
}

static void a_lone_primary_restarts(struct cluster *c)
{
    begin_alone(c);
    kv_put(c, "c1", "k", "1");
    cluster_kill(c, "s1");
    cluster_restart(c, "s1", DISK_LOST);
    kv_begin_get(c, "c1", "k");
    kv_expect_waiting(c, "c1", PATIENCE);
}

static void the_backup_crashes(struct cluster *c)
{
    begin(c);
    cluster_kill(c, "s2");
    kv_put(c, "c1", "k", "2");
}

static void the_primary_loses_its_socket(struct cluster *c)
{
    begin(c);
    cluster_delete_socket(c, "s1");
    kv_expect(c, "c2", "k", "1");
}

static void both_servers_pause(struct cluster *c)
{
    begin(c);
    start_server(c, "s3");
    cluster_pause(c, "s1");
    cluster_pause(c, "s2");
    cluster_wait_ticks(c, 2 * DEAD);
    cluster_resume(c, "s1");
    cluster_resume(c, "s2");
    kv_expect(c, "c1", "k", "1");
}

static void the_primary_pauses_as_a_backup_joins(struct cluster *c)
{
    begin_alone(c);
    kv_put(c, "c1", "k", "1");
    cluster_pause(c, "s1");
    start_server(c, "s2");
    cluster_wait_ticks(c, 2 * DEAD);
    cluster_resume(c, "s1");
    kv_expect(c, "c1", "k", "1");
}

static void the_successor_of_a_primary_crashes(struct cluster *c)
{
    begin(c);
    cluster_cut(c, "s1", "views", CUT_SILENT);
    eventually(c, view_is(c, "s2", ""), SOON, "s2 is primary");
    kv_put(c, "c2", "k", "2");
    cluster_kill(c, "s2");
    kv_begin_get(c, "c1", "k");
    kv_expect_waiting(c, "c1", PATIENCE);
}

static const struct cluster_test tests[] = {
    SCRIPT("without faults", without_faults),
    WORLD("two clients take turns", two_clients_take_turns),
    WORLD("a client goes on", a_client_goes_on),
    WORLD("the primary crashes in the end", the_primary_crashes_in_the_end),
    WORLD("a backup joins and takes over", a_backup_joins_and_takes_over),
    SCRIPT("the primary restarts", the_primary_restarts),
    SCRIPT("a lone primary restarts", a_lone_primary_restarts),
    SCRIPT("the backup crashes", the_backup_crashes),
    SCRIPT("the primary loses its socket", the_primary_loses_its_socket),
    SCRIPT("both servers pause", both_servers_pause),
    SCRIPT("the primary pauses as a backup joins",
           the_primary_pauses_as_a_backup_joins),
    SCRIPT("the successor of a primary crashes",
           the_successor_of_a_primary_crashes),
};

SCENARIOS_MAIN(lab2, tests)
