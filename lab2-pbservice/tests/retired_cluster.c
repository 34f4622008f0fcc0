// retired_cluster.c - see retired.h.
#include "lab2-pbservice/tests/retired.h"

#include "grading/nemesis.h"
#include "grading/workload.h"
#include "lab2-pbservice/api.pb-c.h"
#include "lab2-pbservice/tests/lab2.h"
#include "lab2-pbservice/tests/view_watch.h"

enum {
    SERVERS = 3,
    OPERATIONS = 14, // of each client
    THINK =
        8, // ticks between them, at most: so they last as long as the faults
    PATIENCE = 120, // ticks
    REST = 200,     // ticks after the last fault: then no operation waits
};

static const char *const servers[SERVERS] = {"s1", "s2", "s3"};

// --- The cluster -----------------------------------------------------------

static struct load *begin(struct cluster *c)
{
    start_views(c);
    for (int i = 0; i < SERVERS; i++)
        start_server(c, servers[i]);
    cluster_start_clerks(c, "c1 c2 c3 c4", "--tick %d", (int)cluster_tick_ms());
    return load_begin(c, &(struct load_spec){.clients = "c1 c2 c3",
                                             .reader = "c4",
                                             .operations = OPERATIONS,
                                             .patience = PATIENCE,
                                             .rest = THINK});
}

static bool has_died(struct cluster *c, const char *name)
{
    return name[0] == '\0' || cluster_starts(c, name) > 1 ||
           cluster_has_ended(c, name);
}

// No view can follow (sections 1.5 and 2.4 of the text): the primary has
// crashed before it acknowledged its view, or all servers with the data have.
static bool is_stuck(struct cluster *c)
{
    bool any = false;
    for (int i = 0; i < SERVERS; i++)
        any = any || has_died(c, servers[i]);
    struct rpc_answer answer;
    const Pb__ViewStatusReply *r = ask_views(c, &answer);
    bool gone = r->acknowledged ? has_died(c, r->view->primary) &&
                                      has_died(c, r->view->backup)
                                : any;
    rpc_answer_release(&answer);
    return gone;
}

static uint64_t view_number(struct cluster *c)
{
    struct rpc_answer answer;
    uint64_t number = ask_views(c, &answer)->view->number;
    rpc_answer_release(&answer);
    return number;
}

// Waits until the service is settled and no operation waits, both at the same
// time: a ping that was cut off may change the view once more.
static bool comes_to_rest(struct view_watch *w, struct load *l, bool *settled)
{
    struct cluster_wait wait =
        cluster_wait_begin(w->c, "", REST, __FILE__, __LINE__);
    for (;;) {
        *settled = service_is_settled(w->c);
        if (*settled && load_comes_to_rest(l, 0))
            return true;
        if (!cluster_wait_not(&wait, false))
            return false;
        view_watch_look(w);
    }
}

static void note_views(struct cluster *c)
{
    if (view_number(c) >= 4)
        cluster_mark(c, "four views");
}

// --- Tests -----------------------------------------------------------------

static struct nemesis_spec bad_luck(struct view_watch *w)
{
    return (struct nemesis_spec){
        .servers = "s1 s2 s3",
        .center = "views",
        .clients = "c1 c2 c3",
        .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_RESTART_EMPTY | ALLOW_CUT,
        .deeds = 5,
        .work = view_watch_look,
        .arg = w,
    };
}

void one_thing_after_the_other(struct cluster *c)
{
    struct load *l = begin(c);
    struct view_watch w = {.c = c};
    struct nemesis_spec spec = bad_luck(&w);
    spec.await_ready = await_service;
    load_shorten_deadlines(l, "c3");
    nemesis_run(c, l, &spec);
    nemesis_mend(c, &spec);
    await_service(c);
    if (!load_comes_to_rest(l, REST))
        cluster_fail_waiting(c,
                             "operations still wait %d ticks after the "
                             "last fault",
                             REST);
    note_views(c);
    load_end(l);
}

void anything_at_any_time(struct cluster *c)
{
    struct load *l = begin(c);
    struct view_watch w = {.c = c};
    struct nemesis_spec spec = bad_luck(&w);
    spec.deeds =
        4; // with more, the service would stop for ever in one seed of ten
    spec.gap = 30;
    load_shorten_deadlines(l, "c3");
    nemesis_run(c, l, &spec);
    nemesis_mend(c, &spec);
    bool settled = false;
    bool rests = comes_to_rest(&w, l, &settled);
    note_views(c);
    if (!settled && is_stuck(c)) {
        cluster_stuck(c, "no server with the data is left, or the primary has "
                         "crashed before it acknowledged its view");
        load_leave(l);
        return;
    }
    if (!rests)
        cluster_fail_waiting(c, "no service %d ticks after the last fault",
                             REST);
    load_end(l);
}
