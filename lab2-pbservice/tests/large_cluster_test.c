// Part 2b: calls so large that their timeout is longer than the view service
// waits for a ping.
#include <string.h>

#include "common/runtime/world.h"
#include "grading/workload.h"
#include "lab2-pbservice/tests/lab2.h"
#include "lab2-pbservice/tests/points.h"
#include "lab2-pbservice/views.h"

enum {
    VALUE_BYTES = 1000 * 1000,
    CUT_TICKS = 6 * VIEWS_DEAD_TICKS,
};

static bool s1_is_replaced(struct cluster *c)
{
    struct rpc_answer answer;
    const Pb__View *view = ask_views(c, &answer)->view;
    bool replaced = view == NULL || strcmp(view->primary, "s1") != 0;
    rpc_answer_release(&answer);
    return replaced;
}

static char value[VALUE_BYTES];

static void begin_with_a_large_value(struct cluster *c)
{
    memset(value, 'x', sizeof value - 1);
    start_views(c);
    start_server(c, "s1");
    cluster_start_clerks(c, "c1", "--tick %d", (int)cluster_tick_ms());
    kv_put(c, "c1", "king", "lear");
    kv_put(c, "c1", "large", value);
}

// Only a simulation limits the rate. It is twice the least that timeouts must
// allow for.
static void a_large_transfer_gets_its_time(struct cluster *c)
{
    begin_with_a_large_value(c);
    kv_put(c, "c1", "second", value);
    kv_put(c, "c1", "third", value);
    cluster_log(c, "from now on, a server receives 128 KiB in a tick");
    world_limit_bandwidth(INT64_C(2000) * RPC_TICK_BYTES / cluster_tick_ms());
    start_server(c, "s2");
    await_service(c);
    kv_expect(c, "c1", "king", "lear");
    world_limit_bandwidth(0);
}

static void a_lost_large_call_stops_no_pings(struct cluster *c)
{
    begin_with_a_large_value(c);
    cluster_cut(c, "s1", "s2", CUT_SILENT);
    start_server(c, "s2");
    never(c, s1_is_replaced(c), CUT_TICKS,
          "the healthy s1 is replaced while its state transfer is lost");
    cluster_heal(c);
    await_service(c);
    kv_expect(c, "c1", "king", "lear");

    cluster_cut(c, "s1", "s2", CUT_SILENT);
    kv_begin_put(c, "c1", "large", value);
    never(c, s1_is_replaced(c), CUT_TICKS,
          "the healthy s1 is replaced while its forward is lost");
    cluster_heal(c);
    kv_done(c, "c1");

    await_service(c);
    cluster_kill(c, "s1");
    kv_expect(c, "c1", "king", "lear");
}

int main(int argc, char **argv)
{
    // No points in the guided form, where the thread that pings is given.
    static const struct cluster_test tests[] = {
        WEIGHTED_CLUSTER_TEST("2b", 40, "views s1 s2 c1", "2.2", 0,
                              GRADED_PROGRESS,
                              "a lost large call stops no pings",
                              a_lost_large_call_stops_no_pings,
                              "A primary keeps pinging while it waits for a "
                              "state transfer or a forward of 1 MB.",
                              .open.weight = 1),
        CLUSTER_TEST("2b", 40, "views s1 s2 c1", "2.7", 0, GRADED_PROGRESS,
                     "a large transfer gets its time",
                     a_large_transfer_gets_its_time,
                     "A call's timeout grows with the size of its request.",
                     .form = FORM_OPEN),
    };
    return cluster_main(argc, argv, "lab2 large", &lab2, tests,
                        sizeof tests / sizeof tests[0]);
}
