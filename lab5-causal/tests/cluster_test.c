// Lab 5: the store, as its clients see it. No test names a message between
// servers, and none lists expected values: each answer goes to causality.h.
//
// PUT(r, 1, 2, 3): client c1 writes a new value at server s2 to key k3, with
// the context of its last Get of that key.
#include "lab5-causal/tests/clients.h"
#include "lab5-causal/tests/points.h"

enum {
    SIBLINGS_MAX = 128, // of one key
};

// --- 5b --------------------------------------------------------------------

// c1 and c2 read an empty key, and both write. Then come a Put that merges
// siblings, one with a used context, and one with an empty context.
static void a_lone_server_keeps_siblings(struct cluster *c)
{
    struct run *r = run_begin(c, 1, NO_SESSIONS);
    PUT(r, 3, 1, 2);
    for (int round = 0; round < 2; round++) {
        GET(r, 1, 1, 1);
        GET(r, 2, 1, 1);
        PUT(r, 1, 1, 1);
        PUT(r, 2, 1, 1);
    }
    GET(r, 1, 1, 1);
    for (int i = 0; i < 2; i++) {
        PUT(r, 1, 1, 1);
        GET(r, 2, 1, 1);
    }
    PUT(r, 3, 1, 1);
    END(r);
}

static void a_lone_server_serves_many(struct cluster *c)
{
    struct run *r = run_begin(c, 1, NO_SESSIONS);
    for (int round = 0; round < 4; round++) {
        for (int client = 1; client <= CLIENTS; client++)
            run_start(r, (round + client) % 2, client, 1, 1);
        SETTLE(r);
    }
    END(r);
}

static void a_lone_server_reaches_the_limits(struct cluster *c)
{
    struct run *r = run_begin(c, 1, NO_SESSIONS);
    for (int i = 0; i < SIBLINGS_MAX; i++)
        PUT(r, 1, 1, LONG_KEY);
    r->padding = EMPTY;
    PUT(r, 1, 1, LONG_KEY + 1);
    r->padding = VALUE_BYTES_MAX;
    GET(r, 1, 1, LONG_KEY);
    PUT(r, 1, 1, LONG_KEY);
    END(r);
}

static void replaces_what_was_read(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    for (int i = 0; i < 8; i++) {
        PUT(r, 1 + i % 2, 1, 1);
        GET(r, 1 + i % 2, 1, 1);
    }
    PUT(r, 3, 1, 1);
    END(r);
}

// In the last partition calls fail at once, and for so long that a pause that
// keeps doubling exceeds the time for convergence.
static void both_sides_are_kept(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    for (int round = 0; round < 3; round++) {
        cluster_partition(c, r->names, r->names,
                          round < 2 ? CUT_SILENT : CUT_REFUSE);
        for (int s = 1; s <= r->servers; s++) {
            GET(r, s, s, 1);
            PUT(r, s, s, 1);
            cluster_step_clock(c, server_names[s], (int64_t)-round * HOUR_MS);
        }
        cluster_wait_ticks(c, round < 2 ? 30 : 3 * SOON);
        SETTLE(r);
    }
    END(r);
}

// Three values replace each other; s3 has the last, then receives the first. A
// fourth value, which no Put has replaced, stays beside the last. Returns a
// later Put of s1, which shows when s1's writes have arrived.
static int replace_in_isolation(struct run *r)
{
    run_isolate(r);
    for (int s = 1; s <= r->servers; s++) {
        PUT(r, 1, s, 1);
        GET(r, 1, s, 1);
    }
    PUT(r, 3, 3, 1);
    return PUT(r, 2, 1, 2);
}

static void late_values_stay_replaced(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    int last = replace_in_isolation(r);
    cluster_heal(c);
    cluster_partition(c, "s1 s3", "s2", CUT_REFUSE);
    AWAIT(r, 2, 3, last);
    GET(r, 2, 3, 1);
    END(r);
}

static void replaced_values_stay_away(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    int last = replace_in_isolation(r);
    run_reboot(r, 3);
    cluster_kill(c, "s2");
    cluster_heal(c);
    AWAIT(r, 2, 3, last);
    GET(r, 2, 3, 1);
    cluster_restart(c, "s2", DISK_KEPT);
    END(r);
}

// The servers form a chain. On the way back its links are slow.
static void writes_are_passed_on(struct cluster *c)
{
    struct run *r = run_begin(c, 5, NO_SESSIONS);
    cluster_partition(c, "s1", "s3 s4 s5", CUT_SILENT);
    cluster_partition(c, "s2", "s4 s5", CUT_SILENT);
    cluster_partition(c, "s3", "s5", CUT_SILENT);
    AWAIT(r, 5, 5, PUT(r, 1, 1, 1));
    cluster_inject(c, &(struct cluster_rule){.at = r->names,
                                             .from = r->names,
                                             .delay_percent = 100,
                                             .delay_min_ticks = 5,
                                             .delay_max_ticks = 5});
    AWAIT(r, 1, 1, PUT(r, 5, 5, 1));
    END(r);
}

static void between_servers(struct cluster *c, struct cluster_rule rule)
{
    rule.at = rule.from = "s1 s2 s3";
    cluster_inject(c, &rule);
}

static void losses_are_made_up(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    cluster_wait_ticks(c, 20); // an idle server may lengthen its timeouts
    for (int i = 0; i < 2; i++) {
        between_servers(c,
                        (struct cluster_rule){.lose_request_percent = 100 * i,
                                              .lose_reply_percent = 100});
        PUT(r, 1, 1, i);
        cluster_wait_ticks(c, 30);
        SETTLE(r);
    }
    END(r);
}

static void a_backlog_arrives(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    cluster_partition(c, "s1 s2", "s3", CUT_REFUSE);
    r->padding = VALUE_BYTES_MAX;
    for (int key = 0; key < 8; key++)
        PUT(r, 1, 1 + key % 2, key);
    END(r);
}

// The power fails at s1 before a Put is on its disk, while its peers can reach
// it. If they have the Put, s1 must not reuse its identifier for the next Put.
static void lose_a_put_that_peers_may_fetch(struct run *r)
{
    struct cluster *c = r->c;
    cluster_hold_at(c, "s1", CRASH_BEFORE_PUT, NULL, 1);
    run_start(r, true, 3, 1, 3);
    eventually(c, cluster_is_held(c, "s1") || run_is_idle(r, 3), SOON,
               "s1 writes to its disk, or answers");
    cluster_wait_ticks(c, 10);
    run_isolate(r);
    run_reboot(r, 1);
    PUT(r, 4, 1, 4);
    SETTLE(r);
}

static void restarts_lose_nothing(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    lose_a_put_that_peers_may_fetch(r);
    PUT(r, 1, 1, 1);
    AWAIT(r, 1, 1, PUT(r, 2, 2, 2));
    run_isolate(r);
    for (int i = 0; i < 2; i++) {
        run_reboot(r, 1);
        GET(r, 1, 1, 1);
        GET(r, 1, 1, 2);
        PUT(r, 1, 1, 1);
    }
    END(r);
}

// The only server that has a write loses its socket. Whether the write spreads
// before that server restarts depends on the design.
static void a_write_outlasts_a_deleted_socket(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    int holder = 1 + (int)cluster_random(c, 3);
    int second = holder % 3 + 1;
    int third = second % 3 + 1;
    AWAIT(r, 2, second, PUT(r, 1, holder, 0));
    run_isolate(r);
    PUT(r, 1, holder, 1);
    cluster_delete_socket(c, server_names[holder]);
    cluster_heal(c);
    AWAIT(r, 3, third, PUT(r, 2, second, 1));
    AWAIT(r, 2, second, PUT(r, 3, third, 2));
    run_reboot(r, holder);
    END(r);
}

// A megabyte of replaced values makes a server trim its log, if it ever does.
// Meanwhile s3 is away, and the power fails while Puts are running.
static void power_fails_during_puts(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    r->padding = 30000;
    cluster_partition(c, "s1 s2", "s3", CUT_REFUSE);
    PUT(r, 1, 1, 0);
    for (int i = 1; i <= 36; i++) {
        GET(r, 1, 1, 1);
        if (cluster_random(c, 4) != 0) {
            PUT(r, 1, 1, 1);
            continue;
        }
        cluster_hold_at(c, "s1", CRASH_BEFORE_COMMIT, NULL, 1);
        run_start(r, true, 1, 1, 1);
        eventually(c, cluster_is_held(c, "s1") || run_is_idle(r, 1), SOON,
                   "s1 writes to its disk, or answers");
        cluster_fail_power(c, "s1 s2");
        cluster_disarm(c, "s1");
        cluster_restart(c, "s1", DISK_KEPT);
        cluster_restart(c, "s2", DISK_KEPT);
        eventually(c, run_is_idle(r, 1), 2 * SOON, "the Put of c1 ends");
    }
    run_isolate(r);
    run_reboot(r, 1);
    GET(r, 1, 1, 0);
    GET(r, 1, 1, 1);
    END(r);
}

// A slow link leads from s1 to s3, and c1 rewrites one large value at s1 faster
// than calls return. An earlier write of s2 must still get through.
static void a_writer_starves_no_write(struct cluster *c)
{
    enum { DELAY = 5, PAUSE = 4 };
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    cluster_partition(c, "s1 s2", "s3", CUT_REFUSE);
    int put = PUT(r, 2, 2, 2);
    AWAIT(r, 2, 1, put);
    cluster_kill(c, "s2");
    r->padding = VALUE_BYTES_MAX;
    PUT(r, 1, 1, 1);
    between_servers(c, (struct cluster_rule){.delay_percent = 100,
                                             .delay_min_ticks = DELAY,
                                             .delay_max_ticks = DELAY});
    cluster_heal(c);
    for (int ticks = 0, get = GET(r, 3, 3, 2); r->ops[get].count == 0;
         ticks += PAUSE, get = GET(r, 3, 3, 2)) {
        if (ticks > SOON)
            cluster_fail_waiting(
                c,
                "v%d, which s1 has, has not reached s3 in %d ticks, "
                "while c1 keeps writing at s1",
                put, SOON);
        GET(r, 1, 1, 1);
        PUT(r, 1, 1, 1);
        cluster_wait_ticks(c, PAUSE);
    }
    cluster_restart(c, "s2", DISK_KEPT);
    END(r);
}

// The longest keys, the most siblings, and the shortest and longest values
// reach s3 from its peers, and are read there after a restart.
static void the_limits_are_reached(struct cluster *c)
{
    enum { LARGE_VALUES = 8, LARGE_KEYS = 40 };
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    cluster_partition(c, "s1 s2", "s3", CUT_REFUSE);
    for (int i = 0; i < SIBLINGS_MAX; i++)
        PUT(r, 1, 1, LONG_KEY);
    r->padding = EMPTY;
    PUT(r, 2, 2, LONG_KEY + 1);
    r->padding = VALUE_BYTES_MAX;
    for (int i = 0; i < LARGE_VALUES; i++)
        PUT(r, 2, 1 + i % 2, 1);
    for (int i = 0; i < LARGE_KEYS; i++) // over 3 MB in all
        PUT(r, 2, 1, 2 + i);
    SETTLE(r);
    run_isolate(r);
    run_reboot(r, 3);
    GET(r, 3, 3, 1);
    GET(r, 3, 3, LONG_KEY + 1);
    GET(r, 3, 3, LONG_KEY);
    PUT(r, 3, 3, LONG_KEY);
    GET(r, 1, 1, LONG_KEY); // s1, which made the siblings, merges them too
    PUT(r, 1, 1, LONG_KEY);
    END(r);
}

static void no_waiting_for_peers(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    run_isolate(r);
    r->timeout_ticks = 4;
    int prompt[2] = {0, 0};
    for (int i = 0; i < 40; i++) {
        int op = run_try(r, i % 2, 1, 1, 1);
        prompt[i % 2] += r->ops[op].outcome == DONE;
    }
    if (prompt[0] < 10 || prompt[1] < 10)
        cluster_fail(c,
                     "a lone server answers %d of 20 Gets and %d of 20 Puts "
                     "within 4 ticks",
                     prompt[0], prompt[1]);
    END(r);
}

static void only_news_travel(struct cluster *c)
{
    struct run *r = run_begin(c, 3, NO_SESSIONS);
    r->padding = 4000;
    for (int key = 0; key < KEYS; key++)
        PUT(r, 1, 1 + key % r->servers, key);
    SETTLE(r);
    cluster_wait_ticks(c, 40);
    uint64_t before = cluster_sent(c, NULL, NULL, NULL).bytes;
    AWAIT(r, 2, 2, PUT(r, 1, 1, 1));
    cluster_wait_ticks(c, 40);
    uint64_t bytes = cluster_sent(c, NULL, NULL, NULL).bytes - before -
                     cluster_sent(c, "c2", NULL, NULL).bytes;
    if (bytes > 200000)
        cluster_fail(c,
                     "one Put and 40 ticks cost %d bytes; the limit is 200000",
                     (int)bytes);
    END(r);
}

// --- 5c --------------------------------------------------------------------

// s3 has more writes than s5, but not the one that c1 and c2 have seen.
static void sessions_move(struct cluster *c)
{
    struct run *r = run_begin(c, 5, WITH_SESSIONS);
    cluster_partition(c, "s1 s2 s4 s5", "s3", CUT_SILENT);
    PUT(r, 3, 3, 3);
    PUT(r, 3, 3, 3);
    PUT(r, 1, 5, 1);
    GET(r, 2, 5, 1);
    GET(r, 2, 5, 2);
    for (int client = 1; client <= 2; client++) {
        TRY_GET(r, client, 3, 2);
        TRY_GET(r, client, 3, 1);
        GET(r, client, 2, 1);
    }
    r->timeout_ticks = 4;
    int prompt[2] = {0, 0};
    for (int i = 0; i < 20; i++) {
        int op = run_try(r, i % 2, 2, 3, 2);
        prompt[i % 2] += r->ops[op].outcome != UNKNOWN;
    }
    if (prompt[0] < 5 || prompt[1] < 5)
        cluster_fail(c,
                     "s3 is missing writes that c2 has seen, but replied "
                     "within 4 ticks to only %d of 10 Gets and %d of 10 Puts; "
                     "expected \"behind\" without a wait",
                     prompt[0], prompt[1]);
    END(r);
}

static void writes_carry_their_past(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    run_isolate(r);
    PUT(r, 1, 3, 1);
    GET(r, 2, 3, 1);
    for (int s = 1; s <= 2; s++) {
        TRY_PUT(r, s, s, 2);
        GET(r, 2 + s, s, 2);
        GET(r, 2 + s, s, 1);
    }
    // c0, which has no session, replaces a value that s2 lacks. A session that
    // has only used s2 is still served there.
    PUT(r, 0, 1, 3);
    GET(r, 0, 1, 3);
    PUT(r, 0, 2, 3);
    GET(r, 5, 2, 3);
    GET(r, 5, 2, 3);
    END(r);
}

// s3 gets writes only from s2: first by s2's calls, then by its own.
static void no_answer_before_its_question(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    for (int way = 0; way < 2; way++) {
        cluster_partition(c, "s1", "s3", CUT_SILENT);
        cluster_cut(c, way ? "s2" : "s3", way ? "s3" : "s2", CUT_SILENT);
        AWAIT(r, 2, 2, PUT(r, 1, 1, 1));
        PUT(r, 2, 2, 2);
        for (int i = 0; i < 15; i++) {
            GET(r, 3, 3, 2);
            GET(r, 3, 3, 1);
            cluster_wait_ticks(c, 1);
        }
        SETTLE(r);
    }
    END(r);
}

// c1 writes k0 to k7 in turn, at s1 and s2 in turn.
static void write_without_s3(struct run *r, int puts)
{
    cluster_partition(r->c, "s1 s2", "s3", CUT_REFUSE);
    for (int i = 0; i < puts; i++) {
        GET(r, 1, 1 + i % 2, i % 8);
        PUT(r, 1, 1 + i % 2, i % 8);
    }
}

// s3 catches up from s1, until the second call in each direction fails.
static void interrupt_catching_up(struct run *r)
{
    struct cluster *c = r->c;
    write_without_s3(r, 8);
    unsigned partition = cluster_last_fault(c);
    AWAIT(r, 1, 1, r->count - 1);
    cluster_partition(c, "s2", "s1 s3", CUT_REFUSE);
    cluster_hold_at(c, "s1", CRASH_BEFORE_HANDLER, NULL, 2);
    cluster_hold_at(c, "s3", CRASH_BEFORE_HANDLER, NULL, 2);
    cluster_undo(c, partition);
    cluster_wait_ticks(c, 10);
    run_isolate(r);
    cluster_release(c, "s1");
    cluster_release(c, "s3");
    cluster_wait_ticks(c, 60); // the calls time out
    for (int key = 7; key >= 0; key--)
        GET(r, 3, 3, key);
}

// A long chain of dependent writes reaches s3 slowly, while c3 reads there.
static void catching_up_is_causal(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    r->padding = 16000;
    write_without_s3(r, 24);
    between_servers(c, (struct cluster_rule){.delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 3});
    cluster_heal(c);
    for (int i = 0; i < 20; i++) {
        for (int key = 7; key >= 0; key--)
            GET(r, 3, 3, key);
        cluster_wait_ticks(c, 1);
    }
    SETTLE(r);
    interrupt_catching_up(r);
    END(r);
}

// s3 receives a long question and its short answer, and crashes when half of
// their bytes are in its file. That half survives only some of the crashes.
static void tear_a_flush(struct run *r, int asker)
{
    enum { FLUSH_TICKS = 30 };
    struct cluster *c = r->c;
    cluster_partition(c, "s1 s2", "s3", CUT_REFUSE);
    r->padding = 400;
    PUT(r, 1, asker, 1);
    r->padding = 0;
    AWAIT(r, 1, asker, PUT(r, 1, 3 - asker, 2));
    cluster_hold_at(c, "s3", CRASH_OUTFILE_APPEND, NULL, 1);
    cluster_heal(c);
    for (int i = 0; i < FLUSH_TICKS && !cluster_is_held(c, "s3"); i++)
        cluster_wait_ticks(c, 1);
    run_isolate(r);
    cluster_kill(c, "s3");
    cluster_disarm(c, "s3");
    cluster_restart(c, "s3", DISK_KEPT);
    GET(r, 3, 3, 2);
    GET(r, 3, 3, 1);
    SETTLE(r);
}

// s3 receives two dependent writes, and crashes after its first flush. Then it
// crashes during such flushes.
static void crash_while_catching_up(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    for (int asker = 1; asker <= 2; asker++) {
        cluster_partition(c, "s1 s2", "s3", CUT_REFUSE);
        PUT(r, 1, asker, 1);
        AWAIT(r, 1, asker, PUT(r, 1, 3 - asker, 2));
        cluster_hold_at(c, "s3", CRASH_AFTER_PUT, NULL, 1);
        cluster_heal(c);
        for (int i = 0; i < SOON && !cluster_is_held(c, "s3"); i++)
            cluster_wait_ticks(c, 1);
        run_isolate(r);
        run_reboot(r, 3);
        GET(r, 3, 3, 2);
        GET(r, 3, 3, 1);
        SETTLE(r);
    }
    for (int i = 0; i < 10; i++)
        tear_a_flush(r, i < 2 ? 1 : 2);
    END(r);
}

// A server that has seen no later clock must stamp a Put with its own.
static void put_on_time(struct run *r, int server)
{
    long long before = cluster_wall_ms(r->c, server_names[server]);
    int put = PUT(r, server, server, server);
    long long after = cluster_wall_ms(r->c, server_names[server]);
    long long stamp = r->ops[put].stamp_ms;
    if (stamp < before || stamp > after)
        cluster_fail(r->c,
                     "expected a stamp from the wall clock of s%d, %lld to "
                     "%lld ms; got %lld",
                     server, before, after, stamp);
}

static void stamps_follow_causes(struct cluster *c)
{
    // They raise s1's `count` above the one that s3 reaches by gossip alone.
    enum { COUNTED_PUTS = 40 };
    // From the start: any message may carry a clock.
    cluster_partition(c, "s1 s2", "s3", CUT_SILENT);
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    cluster_drift_clock(c, "s3", -100); // only `count` can advance
    put_on_time(r, 3);
    put_on_time(r, 3);
    cluster_drift_clock(c, "s3", 50);
    put_on_time(r, 3);
    cluster_step_clock(c, "s3", HOUR_MS / 2);
    put_on_time(r, 3);
    cluster_step_clock(c, "s3", -HOUR_MS);
    PUT(r, 3, 3, 3);
    put_on_time(r, 1);
    cluster_step_clock(c, "s1", -HOUR_MS / 2);
    for (int i = 0; i < COUNTED_PUTS; i++)
        PUT(r, 1, 1, 1);
    cluster_heal(c);
    AWAIT(r, 3, 3, PUT(r, 1, 1, 1));
    PUT(r, 3, 3, 2);
    run_isolate(r);
    run_reboot(r, 3);
    PUT(r, 3, 3, 2);
    EXPECT_STAMPS(r);
    END(r);
}

// --- The registry ----------------------------------------------------------

#define B(...) WEIGHTED_CLUSTER_TEST("5b", 60, NODES, __VA_ARGS__)
#define C(...) WEIGHTED_CLUSTER_TEST("5c", 60, NODES, __VA_ARGS__)

static const struct cluster_test tests[] = {
    B("2.1", 0, GRADED_SAFETY, "a lone server keeps concurrent writes",
      a_lone_server_keeps_siblings,
      "A Put replaces the values of its context, and no others."),
    B("2.1", 0, GRADED_SAFETY, "a lone server serves several clients at once",
      a_lone_server_serves_many, "Requests that overlap lose no write."),
    B("2.5", 0, GRADED_SAFETY, "a lone server keeps the largest values",
      a_lone_server_reaches_the_limits,
      "Keys of 256 bytes, 128 siblings, and values from 0 bytes to 64 KiB are "
      "kept."),
    B("2.1", 6, GRADED_SAFETY, "a Put replaces what was read",
      replaces_what_was_read,
      "A Put replaces the values of its context, and no others."),
    B("2.1", 0, GRADED_SAFETY, "a late value stays replaced",
      late_values_stay_replaced,
      "A value that arrives after its successor is not shown."),
    B("2.1", 5, GRADED_SAFETY, "replaced values do not reappear",
      replaced_values_stay_away,
      "A value that arrives after its successor is not shown."),
    B("2.2", 5, GRADED_LIMIT, "no waiting for peers", no_waiting_for_peers,
      "A server that is cut off answers at once."),
    B("2.3", 5, GRADED_SAFETY, "restarts lose nothing", restarts_lose_nothing,
      "A server keeps what it has acknowledged or shown."),
    B("2.3", 5, GRADED_SAFETY, "power fails during Puts",
      power_fails_during_puts,
      "No acknowledged write is lost, and an absent server catches up."),
    B("2.4", 5, GRADED_PROGRESS, "writes on all sides of a partition are kept",
      both_sides_are_kept,
      "After a partition all servers have the writes of all sides.",
      .is_long = true),
    B("2.4", 5, GRADED_PROGRESS, "lost writes are sent again",
      losses_are_made_up,
      "A write arrives although requests and replies were lost."),
    B("2.4", 5, GRADED_PROGRESS, "writes spread through other servers",
      writes_are_passed_on, "A write reaches a server by way of others."),
    B("2.4", 0, GRADED_PROGRESS, "a large backlog arrives", a_backlog_arrives,
      "After a partition a server gets all writes that it has missed."),
    B("2.4", 1, GRADED_PROGRESS, "a write outlasts a deleted socket",
      a_write_outlasts_a_deleted_socket,
      "While a server has no socket the others converge, and after its restart "
      "they get its writes."),
    B("2.4", 2, GRADED_PROGRESS, "a steady writer starves no write",
      a_writer_starves_no_write,
      "A write arrives, though clients keep writing and the link is slow."),
    B("2.5", 2, GRADED_SAFETY, "the largest keys and values are kept",
      the_limits_are_reached,
      "Keys of 256 bytes, 128 siblings, and values from 0 bytes to 64 KiB are "
      "replicated, and survive a restart."),
    B("2.5", 1, GRADED_LIMIT, "only new data is sent", only_news_travel,
      "Servers do not send each other what they have."),
    C("3.1", 4, GRADED_SAFETY,
      "a session keeps its guarantees at another server", sessions_move,
      "At another server a client still sees what it wrote and read."),
    C("3.1", 3, GRADED_SAFETY, "a write is visible only with its causes",
      writes_carry_their_past, "A server shows no write whose past it lacks."),
    C("3.1", 3, GRADED_SAFETY, "a write does not overtake its causes",
      no_answer_before_its_question,
      "A write does not overtake its causes on the way to a server."),
    C("3.1", 3, GRADED_SAFETY, "catching up is causal", catching_up_is_causal,
      "A server that is catching up shows no effect without its cause."),
    C("3.1", 3, GRADED_SAFETY, "a crash while catching up",
      crash_while_catching_up,
      "A restarted server shows no effect without its cause."),
    C("3.2", 3, GRADED_SAFETY, "stamps follow causes", stamps_follow_causes,
      "Stamps follow the wall clocks, but never precede a cause."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab5", &lab5, tests,
                        sizeof tests / sizeof tests[0]);
}
