// Scenarios of lab 3, for both forms: bare Paxos peers, and the store on them.
#include "grading/staff/questions/scenarios/scenario.h"
#include "grading/workload.h"
#include "lab3-paxos/tests/kvs.h"
#include "lab3-paxos/tests/peers.h"

#define PART "3b"
#define NODES "s1 s2 s3 s4 s5 c1 c2 c3 d1"

enum {
    PATIENCE = 20, // ticks that a client waits for an answer
};

// --- Peers -----------------------------------------------------------------

// All messages take equally long, and so long that the rounds overlap.
static void all_peers_propose_at_once(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 1});
    peers_start(p, "s1", 0, "one");
    peers_start(p, "s2", 0, "two");
    peers_start(p, "s3", 0, "three");
    peers_await(p, "s1 s2 s3", 0, SOON);
    peers_end(p);
}

// s2 proposes while s1 has the answer already.
static void two_quorums_share_one_peer(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_partition(c, "s1", "s2", CUT_SILENT);
    peers_decide(p, "s1", 0, "one", SOON);
    peers_decide(p, "s2", 0, "two", SOON);
    peers_end(p);
}

static void a_decision_stays_at_its_proposer(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    lose_requests(c, "s2 s3", "Paxos.Decide");
    peers_decide(p, "s1", 0, "one", SOON);
    cluster_wait_ticks(c, 1);
    cluster_clear(c);
    cluster_kill(c, "s1");
    peers_decide(p, "s2", 0, "two", SOON);
    peers_end(p);
}

static void a_proposer_is_cut_off_after_phase_1(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_inject(c, &(struct cluster_rule){.at = "s2 s3",
                                             .from = "s1",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 1});
    peers_start(p, "s1", 0, "one");
    eventually(c, cluster_ran(c, "s1", "s3", "Paxos.Prepare") > 0, SOON,
               "s3 promises");
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    peers_decide(p, "s2", 0, "two", SOON);
    peers_expect_none(p, "s1", 0, PATIENCE);
    peers_end(p);
}

// Only s1 accepts "one". The others choose "two", and s1 never hears of it.
static void an_old_value_stays_at_one_peer(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_inject(c, &(struct cluster_rule){.at = "s2 s3",
                                             .from = "s1",
                                             .method = "Paxos.Accept",
                                             .lose_request_percent = 100});
    peers_fail_to_decide(p, "s1", 0, "one", 1);
    cluster_clear(c);
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    peers_decide(p, "s2", 0, "two", SOON);
    cluster_wait_ticks(c, 1);
    cluster_heal(c);
    peers_decide(p, "s1", 0, "three", SOON);
    peers_end(p);
}

static void two_of_five_peers_are_cut_off(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    cluster_partition(c, "s1 s2", "s3 s4 s5", CUT_SILENT);
    peers_decide(p, "s3", 0, "one", SOON);
    peers_start(p, "s1", 0, "two");
    peers_expect_none(p, "s1", 0, 4 * PATIENCE);
    peers_end(p);
}

static void a_peer_crashes(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_kill(c, "s3");
    peers_start(p, "s1", 0, "one");
    peers_await(p, "s1 s2", 0, SOON);
    peers_end(p);
}

// --- The store -------------------------------------------------------------

// c1 begins with s1, and c2 with s2. The key k has the value "1".
static void begin(struct cluster *c)
{
    start_servers(c, 3);
    start_clerks(c, "c1", "s1,s2,s3");
    start_clerks(c, "c2 c3", "s2,s3,s1");
    kv_put(c, "c1", "k", "1");
}

static void without_faults(struct cluster *c)
{
    begin(c);
    struct load *l = load_begin(
        c, &(struct load_spec){.clients = "c1 c2", .reader = "c3", .keys = 1});
    load_run(l, 10, KV_SOON);
    load_end(l);
}

static void two_clients_take_turns(struct cluster *c)
{
    begin(c);
    cluster_search_begin(c, &(struct cluster_search){.late_ticks = 10});
    kv_append(c, "c1", "k", "2");
    kv_expect(c, "c2", "k", "12");
    cluster_search_end(c);
}

static void a_reply_to_a_client_is_lost(struct cluster *c)
{
    begin(c);
    lose_replies(c, "s1", "KeyValue.Append");
    kv_begin_append(c, "c1", "k", "2");
    clear_after(c, "s1", "KeyValue.Append");
    kv_done(c, "c1");
    kv_expect(c, "c2", "k", "12");
}

static void a_server_crashes(struct cluster *c)
{
    begin(c);
    cluster_kill(c, "s1");
    kv_expect(c, "c1", "k", "1");
}

// d1 asks s1 alone, during the partition and after it.
static void a_server_is_cut_off(struct cluster *c)
{
    begin(c);
    start_direct(c, "d1", "s1");
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    kv_put(c, "c2", "k", "2");
    kv_begin(c, "d1", KV__KIND__GET, "k", slice_text(""), 4 * PATIENCE);
    const Kv__Answer *answer = kv_end(c, "d1");
    if (answer != NULL)
        kv_expect_answer(c, answer, "2");
    cluster_heal(c);
    kv_expect(c, "d1", "k", "2");
}

static const struct cluster_test tests[] = {
    SCRIPT("without faults", without_faults),
    SCRIPT("without faults, peers", all_peers_propose_at_once),
    SCRIPT("two quorums share one peer", two_quorums_share_one_peer),
    SCRIPT("a decision stays at its proposer",
           a_decision_stays_at_its_proposer),
    SCRIPT("a proposer is cut off after phase 1",
           a_proposer_is_cut_off_after_phase_1),
    SCRIPT("an old value stays at one peer", an_old_value_stays_at_one_peer),
    SCRIPT("two of five peers are cut off", two_of_five_peers_are_cut_off),
    SCRIPT("a peer crashes", a_peer_crashes),
    WORLD("two clients take turns", two_clients_take_turns),
    SCRIPT("a reply to a client is lost", a_reply_to_a_client_is_lost),
    SCRIPT("a server crashes", a_server_crashes),
    SCRIPT("a server is cut off", a_server_is_cut_off),
};

SCENARIOS_MAIN(lab3, tests)
