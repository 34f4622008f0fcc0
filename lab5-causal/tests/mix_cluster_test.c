// Lab 5: a test for each step, with a random mix of requests (mix.h) and of the
// faults that the step's store must tolerate. Each checks all rules so far.
#include "common/runtime/world.h"
#include "lab5-causal/tests/mix.h"
#include "lab5-causal/tests/points.h"

enum {
    ROUNDS = 4,
    BACKLOG_BYTES = WRITTEN_MAX - 200000,
    WATCHED_TICKS = 40, // in which a client reads at a server that catches up
    CROWDED_KEY = 2,    // it gets the most siblings that a key may have
    QUIET_KEY = 6,      // unlike BUSY_KEY, it must converge
    MARKERS = 8, // keys with small values, spread evenly among the others
    BEYOND_A_BYTE = 260, // writes at one server, so that its tokens grow
    MARKER_GAP = (KEYS - 1) / (MARKERS - 1),
};

// --- The network -------------------------------------------------------------

static enum cluster_cut pick_cut(struct mix *m)
{
    return mix_chance(m, 50) ? CUT_SILENT : CUT_REFUSE;
}

static void mend_network(struct mix *m)
{
    cluster_heal(m->r->c);
    cluster_clear(m->r->c);
}

static void delay_calls(struct mix *m, int ticks)
{
    cluster_inject(m->r->c, &(struct cluster_rule){.at = m->r->names,
                                                   .from = m->r->names,
                                                   .delay_percent = 100,
                                                   .delay_min_ticks = ticks,
                                                   .delay_max_ticks = ticks});
}

// Only calls between servers are affected, so each request must get its reply.
static void disturb_network(struct mix *m)
{
    struct run *r = m->r;
    mend_network(m);
    int cut_percent = 25 * mix_below(m, 5);
    for (int from = 1; from <= r->servers; from++)
        for (int to = 1; to <= r->servers; to++)
            if (from != to && mix_chance(m, cut_percent))
                cluster_cut(r->c, server_names[from], server_names[to],
                            pick_cut(m));
    if (mix_chance(m, 60))
        cluster_inject(r->c,
                       &(struct cluster_rule){.at = r->names,
                                              .from = r->names,
                                              .lose_request_percent = 10,
                                              .lose_reply_percent = 15,
                                              .late_percent = 15,
                                              .late_ticks = 10,
                                              .delay_percent = 50,
                                              .delay_min_ticks = 1,
                                              .delay_max_ticks = SLOW_TICKS});
}

// The servers, in a random order.
struct chain {
    const char *names[SERVERS_MAX];
};

static struct chain pick_chain(struct mix *m)
{
    struct chain chain = {{NULL}};
    for (int i = 0; i < m->r->servers; i++) {
        int place = mix_below(m, i + 1);
        chain.names[i] = chain.names[place];
        chain.names[place] = server_names[i + 1];
    }
    return chain;
}

// Leaves just enough links for convergence: those between neighbors.
static void connect_chain(struct mix *m, const struct chain *chain)
{
    mend_network(m);
    for (int a = 0; a < m->r->servers; a++)
        for (int b = a + 2; b < m->r->servers; b++)
            cluster_partition(m->r->c, chain->names[a], chain->names[b],
                              pick_cut(m));
    if (mix_chance(m, 50))
        delay_calls(m, SLOW_TICKS);
}

// --- Servers -----------------------------------------------------------------

// A clock that stands still makes the stamps differ only in their counts.
static void disturb_clock(struct mix *m)
{
    int server = mix_pick_server(m);
    if (mix_chance(m, 30))
        wall_clocks_freeze(&m->clocks, server, mix_chance(m, 70));
    else
        wall_clocks_step(&m->clocks, server,
                         mix_below(m, 4 * HOUR_MS) - 2 * HOUR_MS);
}

static void work_during_pause(struct mix *m)
{
    m->absent = mix_pick_server(m);
    cluster_pause(m->r->c, server_names[m->absent]);
    mix_work(m, 10);
    cluster_resume(m->r->c, server_names[m->absent]);
    m->absent = 0;
}

// --- Crashes -----------------------------------------------------------------

// The server restarts cut off, so that no peer can make up for what it has
// lost. A mere kill keeps what the server has written but not flushed.
static void crash(struct mix *m, int server, bool is_kill)
{
    struct cluster *c = m->r->c;
    const char *name = server_names[server];
    if (is_kill)
        cluster_kill(c, name);
    else
        cluster_fail_power(c, name);
    cluster_disarm(c, name);
    run_isolate(m->r);
    cluster_restart(c, name, DISK_KEPT);
    m->is_crash_due = false;
    mix_read_server(m, server);
}

// A thread stops in a flush, so clients and peers have time to learn too much.
static void crash_in_flush(struct mix *m, int server)
{
    static const enum crash_kind points[] = {
        CRASH_BEFORE_PUT, CRASH_BEFORE_COMMIT, CRASH_AFTER_PUT};
    struct cluster *c = m->r->c;
    const char *name = server_names[server];
    mend_network(m);
    mix_work(m, 4);
    m->is_crash_due = true;
    cluster_hold_at(c, name, points[mix_below(m, 3)], NULL, 1);
    for (int i = 0; i < 20 && !cluster_is_held(c, name); i++)
        mix_work(m, 1);
    mix_work(m, 5);
    crash(m, server, mix_chance(m, 20));
}

// The server has missed many writes, and gets only some of them to its disk.
static void crash_in_catching_up(struct mix *m, int server)
{
    struct cluster *c = m->r->c;
    const char *name = server_names[server];
    mend_network(m);
    cluster_partition(c, name, m->r->names, CUT_REFUSE);
    mix_work(m, 20);
    cluster_hold_at(c, name,
                    mix_chance(m, 70) ? CRASH_OUTFILE_APPEND : CRASH_AFTER_PUT,
                    NULL, 1);
    cluster_heal(c);
    for (int i = 0; i < 30 && !cluster_is_held(c, name); i++)
        cluster_wait_ticks(c, 1);
    crash(m, server, true);
}

// Each client reads its own server before the crash, and writes there right
// after it.
static void crash_all(struct mix *m)
{
    for (int s = 1; s <= m->r->servers; s++) {
        for (int key = 0; key < KEYS; key++)
            if (m->puts[key] > 0)
                mix_try_get(m, s, s, key);
        crash(m, s, false);
        mix_try_put(m, s, s, BUSY_KEY);
    }
}

// --- Mixes -------------------------------------------------------------------

// Clients carry contexts from server to server, but no write travels yet.
static void siblings(struct cluster *c)
{
    struct mix *m = mix_begin(c, SERVERS_MAX, STEP_SIBLINGS);
    run_isolate(m->r);
    int server = mix_pick_server(m);
    for (int i = 0; i < BEYOND_A_BYTE; i++) {
        mix_get(m, 1, server, i % KEYS);
        mix_put(m, 1, server, i % KEYS, 0);
    }
    CLUSTER_AT(mix_work(m, 250));
    for (int i = 0; i < KEYS || m->written < BACKLOG_BYTES; i++)
        if (m->puts[i % KEYS] < SIBLINGS_MAX)
            mix_put(m, 1, server, i % KEYS, mix_pick_bytes(m, 60));
    for (int s = 1; s <= m->r->servers; s++)
        mix_read_server(m, s);
    CLUSTER_AT(mix_end(m));
}

static void work_under_faults(struct mix *m)
{
    disturb_clock(m);
    disturb_network(m);
    mix_work(m, 15);
    if (mix_chance(m, 20))
        work_during_pause(m);
}

// No later write can make a server repeat a message that is lost here.
static void converge_after_loss(struct mix *m, const struct chain *chain)
{
    connect_chain(m, chain);
    cluster_inject(m->r->c, &(struct cluster_rule){.at = m->r->names,
                                                   .from = m->r->names,
                                                   .lose_request_percent = 40});
    mix_try_put(m, 1, mix_pick_server(m), QUIET_KEY);
    cluster_wait_ticks(m->r->c, 4 * SLOW_TICKS);
    connect_chain(m, chain);
    CLUSTER_AT(mix_expect_convergence(m, false));
}

// After a restart, clients go on with their old tokens.
static void play_round(struct mix *m, int round)
{
    bool may_crash = m->step >= STEP_CRASHES;
    work_under_faults(m);
    if (may_crash && round % 2 == 0)
        crash_in_flush(m, mix_pick_server(m));
    if (may_crash && round % 2 == 1)
        crash_in_catching_up(m, mix_pick_server(m));
    work_under_faults(m);
    struct chain chain = pick_chain(m);
    connect_chain(m, &chain);
    if (may_crash) { // while the writes are on their way along the chain
        cluster_wait_ticks(m->r->c, 1 + mix_below(m, 2 * SLOW_TICKS));
        crash_all(m);
        connect_chain(m, &chain);
    }
    CLUSTER_AT(mix_expect_convergence(m, mix_chance(m, 50)));
    if (!may_crash)
        converge_after_loss(m, &chain);
    for (int client = 2; client <= MIXERS && m->step == STEP_SESSIONS; client++)
        mix_get(m, client, mix_pick_server(m), 1); // it is no longer behind
    if (may_crash && round % 2 == 1)
        crash_all(m);
}

static void survive(struct cluster *c, enum store_step step)
{
    struct mix *m = mix_begin(c, SERVERS_MAX, step);
    for (int round = 0; round < ROUNDS; round++)
        play_round(m, round);
    CLUSTER_AT(mix_end(m));
}

static void gossip(struct cluster *c)
{
    survive(c, STEP_GOSSIP);
}

static void crashes(struct cluster *c)
{
    survive(c, STEP_CRASHES);
}

static void stamps(struct cluster *c)
{
    survive(c, STEP_STAMPS);
}

static void sessions(struct cluster *c)
{
    survive(c, STEP_SESSIONS);
}

// --- Backlogs ----------------------------------------------------------------

static bool is_bulk_key(int key)
{
    return key % MARKER_GAP != 0 && key != BUSY_KEY && key != CROWDED_KEY;
}

// While s3 is cut off, c1 writes about so many bytes, at s1 and s2 in turn.
// Each turn ends with a marker, and the last two turns have nothing else.
// Only markers are ever replaced, so a server must send all the other values.
static void write_backlog(struct mix *m, int bytes)
{
    enum { BULK_TURNS = 14, TURNS = BULK_TURNS + 2 };
    cluster_partition(m->r->c, "s1 s2", "s3", CUT_REFUSE);
    for (int i = 0; i < SIBLINGS_MAX; i++)
        mix_put(m, 2, 2, CROWDED_KEY, i == 1 ? EMPTY : 0);
    int key = 0;
    for (int turn = 0; turn < TURNS; turn++) {
        int server = 1 + turn % 2;
        int share = bytes / BULK_TURNS * (turn + 1);
        while (turn < BULK_TURNS && m->written < share) {
            key = (key + 1) % KEYS;
            if (is_bulk_key(key))
                mix_put(m, 1, server, key, mix_pick_bytes(m, 30));
        }
        int marker = turn % MARKERS * MARKER_GAP;
        mix_get(m, 1, server, marker);
        mix_put(m, 1, server, marker, 0);
    }
}

static void backlog_arrives(struct cluster *c)
{
    struct mix *m = mix_begin(c, 3, STEP_GOSSIP);
    write_backlog(m, BACKLOG_BYTES);
    mend_network(m);
    CLUSTER_AT(mix_expect_convergence(m, false));
    CLUSTER_AT(mix_end(m));
}

// A Get may get no reply, since it waits behind the other messages to s3.
static void await_on_narrow_link(struct run *r, int put)
{
    enum { POLL_TICKS = 8 };
    r->timeout_ticks = POLL_TICKS;
    for (int waited = 0; waited <= SOON; waited += POLL_TICKS) {
        int get = TRY_GET(r, 0, 3, r->ops[put].key);
        if (r->ops[get].count > 0 && r->ops[get].values[0] == put)
            return;
        cluster_wait_ticks(r->c, POLL_TICKS);
    }
    cluster_fail_waiting(r->c,
                         "s3 has not returned v%d in %d ticks; it had missed 2 "
                         "MB, and its calls take a tick per 64 KiB",
                         put, SOON);
}

// A call is delayed, and takes a tick per 64 KiB, as step 3 allows. Only a
// simulation limits that rate. s3 has a single peer, so no other sender shares
// it.
static void backlog_takes_time(struct cluster *c)
{
    struct mix *m = mix_begin(c, 3, STEP_GOSSIP);
    write_backlog(m, WRITTEN_MAX / 2);
    unsigned partition = cluster_last_fault(c);
    int last = m->r->count - 1;
    AWAIT(m->r, 2, 1, last);
    cluster_log(c, "from now on, a server receives 64 KiB in a tick");
    world_limit_bandwidth((int64_t)RPC_TICK_BYTES * 1000 / cluster_tick_ms());
    cluster_partition(c, "s2", "s3", CUT_REFUSE);
    delay_calls(m, SLOW_TICKS);
    cluster_undo(c, partition);
    await_on_narrow_link(m->r, last);
    world_limit_bandwidth(0);
    CLUSTER_AT(mix_expect_convergence(m, false));
    CLUSTER_AT(mix_end(m));
}

// Reads the latest marker first. Returns whether s3 shows any.
static bool read_markers(struct mix *m)
{
    bool shows_any = false;
    for (int marker = MARKERS - 1; marker >= 0; marker--) {
        int get = mix_get(m, 3, 3, marker * MARKER_GAP);
        shows_any = shows_any || m->r->ops[get].count > 0;
    }
    return shows_any;
}

// The calls are slow, so a client can read between any two of s3's messages.
static void reconnect_slowly(struct mix *m)
{
    delay_calls(m, SLOW_TICKS);
    cluster_heal(m->r->c);
}

static void backlog_survives(struct cluster *c)
{
    struct mix *m = mix_begin(c, 3, STEP_CRASHES);
    write_backlog(m, BACKLOG_BYTES);
    reconnect_slowly(m);
    for (int i = 0; i < WATCHED_TICKS && !read_markers(m); i++)
        cluster_wait_ticks(c, 1);
    crash(m, 3, false);
    crash(m, 1, false);
    mend_network(m);
    CLUSTER_AT(mix_expect_convergence(m, false));
    CLUSTER_AT(mix_end(m));
}

static void backlog_is_causal(struct cluster *c)
{
    struct mix *m = mix_begin(c, 3, STEP_SESSIONS);
    write_backlog(m, BACKLOG_BYTES);
    reconnect_slowly(m);
    for (int i = 0; i < WATCHED_TICKS; i++) {
        read_markers(m);
        cluster_wait_ticks(c, 1);
    }
    mend_network(m);
    CLUSTER_AT(mix_expect_convergence(m, false));
    CLUSTER_AT(mix_end(m));
}

// --- The registry ------------------------------------------------------------

#define BACKLOG(part, ...)                                                     \
    WEIGHTED_CLUSTER_TEST(part, 60, NODES, __VA_ARGS__, .load = true)

// One run meets only some of the rare cases, so the simulation makes several.
#define MIX(part_, section_, weight_, runs_, name_, run_, claim_)              \
    {                                                                          \
        .about = {.part = (part_),                                             \
                  .section = (section_),                                       \
                  WEIGHT(weight_),                                             \
                  .kind = GRADED_SAFETY,                                       \
                  .name = (name_),                                             \
                  .claim = (claim_),                                           \
                  .limit_s = 60,                                               \
                  .load = true},                                               \
        .nodes = NODES, .simulated = (runs_), .run = (run_),                   \
    }

static const struct cluster_test tests[] = {
    MIX("5b", "2.1", 3, 2, "any mix of requests keeps siblings", siblings,
        "A Put replaces the values of its context and no others, even if the "
        "context is from another server."),
    BACKLOG(
        "5b", "2.4", 2, GRADED_PROGRESS, "a backlog of 4 MB arrives",
        backlog_arrives,
        "After a partition a server gets all writes, whatever their sizes."),
    BACKLOG("5b", "2.4", 1, GRADED_PROGRESS, "a large message gets enough time",
            backlog_takes_time,
            "A backlog arrives, although a call takes a tick per 64 KiB."),
    MIX("5b", "2.4", 3, 4, "any mix of network faults loses no write", gossip,
        "Servers reply at once, and converge along any chain of links."),
    BACKLOG("5b", "2.3", 1, GRADED_SAFETY, "a backlog of 4 MB survives a crash",
            backlog_survives,
            "A server that is catching up keeps what it has shown."),
    MIX("5b", "2.3", 4, 4, "any mix of crashes loses no write", crashes,
        "A server keeps what it has acknowledged or shown, whenever it "
        "crashes."),
    MIX("5c", "3.2", 3, 3, "any mix of wall clocks gives ordered stamps",
        stamps,
        "Stamps follow their causes and the wall clocks, under all faults."),
    BACKLOG("5c", "3.1", 2, GRADED_SAFETY, "a backlog of 4 MB is causal",
            backlog_is_causal,
            "A server that is catching up shows no effect without its cause."),
    MIX("5c", "3.1", 3, 3, "any mix of servers keeps a session", sessions,
        "A client that changes servers sees its past, under all faults."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab5 mix", &lab5, tests,
                        sizeof tests / sizeof tests[0]);
}
