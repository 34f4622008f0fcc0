// schedules.c - see schedules.h. A move runs one phase of one proposer, and is
// listed as one call.
#include "lab3-paxos/tests/schedules.h"

#include <string.h>

#include "grading/harness/check/rule.h"
#include "lab3-paxos/proposer.h"
#include "lab3-paxos/tests/ballots.h"
#include "lab3-paxos/tests/proposer_rules.h"

enum {
    PEERS_MAX = 5,
    SENT_MAX = 8,  // so many of the latest requests may still arrive
    VALUE_MAX = 8, // bytes; a faulty core's longer value is cut
};

static const struct rule_text ONE_VALUE = {
    "1.7", "A value is decided only when a quorum has accepted it with the "
           "same ballot. Every higher ballot then carries that value too."};
static const struct rule_text WAS_PROPOSED = {
    "1.7", "A proposer proposes its own value, or one that it has adopted."};
static const struct rule_text SOME_DECIDE = {
    "1.9", "Once a quorum is connected, a proposer without rivals succeeds."};

static const char *const OWN_VALUES[PEERS_MAX] = {"v0", "v1", "v2", "v3", "v4"};

struct request {
    uint64_t ballot;
    bool is_accept;
    unsigned char value[VALUE_MAX]; // of an Accept
    size_t size;
};

static struct world {
    unsigned count;
    struct acceptor acceptors[PEERS_MAX];
    struct proposer proposers[PEERS_MAX];
    struct request sent[SENT_MAX]; // request number i is at i % SENT_MAX
    unsigned sent_count;
    const char *decided; // one of OWN_VALUES, or NULL
} world;

static unsigned schedule_count, deciding_count;

static void begin(int step)
{
    world.count = 3 + sequence_pick(PEERS_MAX - 2);
    world.sent_count = 0;
    world.decided = NULL;
    unit_scenario("%u peers, where peer 0 wants \"v0\" and so on; unlisted "
                  "requests are lost or late",
                  world.count);
    for (unsigned k = 0; k < world.count; k++) {
        acceptor_init(&world.acceptors[k]);
        proposer_init(&world.proposers[k], world.count,
                      slice_text(OWN_VALUES[k]), BALLOT_NONE);
    }
}

static void end(void)
{
    for (unsigned k = 0; k < world.count; k++) {
        acceptor_release(&world.acceptors[k]);
        proposer_release(&world.proposers[k]);
    }
    schedule_count++;
    deciding_count += world.decided != NULL;
}

// --- Checks ------------------------------------------------------------------

static const char *own_value_like(struct slice value)
{
    for (unsigned k = 0; k < world.count; k++)
        if (slice_equal(value, slice_text(OWN_VALUES[k])))
            return OWN_VALUES[k];
    return NULL;
}

static void check_decided(unsigned k)
{
    unit_call("peer %u: proposer_value()", k);
    struct slice value = proposer_value(&world.proposers[k]);
    if (unit_is_recording())
        unit_result("%s", unit_quoted(value));
    const char *own = own_value_like(value);
    if (world.decided == NULL)
        world.decided = own;
    if (own != NULL && own == world.decided)
        return;
    unit_answers_begin();
    rule_expect(&WAS_PROPOSED, own != NULL,
                "the decided value is %s, which no peer has proposed",
                unit_quoted(value));
    rule_fail(__FILE__, __LINE__, &ONE_VALUE,
              "the decided value is \"%s\", but \"%s\" was decided before", own,
              world.decided);
}

// Without decisions, the sequences would check nothing.
static void check_totals(void)
{
    rule_expect(&SOME_DECIDE, 4 * deciding_count >= schedule_count,
                "proposer_on_vote returns PROPOSER_DECIDED in only %u of %u "
                "schedules",
                deciding_count, schedule_count);
}

// --- Messages ----------------------------------------------------------------

static const char *shown_request(const struct request *r)
{
    if (!r->is_accept)
        return unit_text("Prepare(%s)", shown_ballot(r->ballot));
    return unit_text("Accept(%s, %s)", shown_ballot(r->ballot),
                     unit_quoted(slice_of(r->value, r->size)));
}

static const struct request *send_request(const struct proposer *from)
{
    struct request *r = &world.sent[world.sent_count++ % SENT_MAX];
    *r = (struct request){.ballot = from->ballot,
                          .is_accept = from->state == PROPOSER_PHASE_2};
    if (r->is_accept) {
        struct slice value = proposer_value(from);
        r->size = value.size < VALUE_MAX ? value.size : VALUE_MAX;
        if (r->size > 0)
            memcpy(r->value, value.data, r->size);
    }
    return r;
}

static Px__Vote deliver(const struct request *r, unsigned to)
{
    struct acceptor *acceptor = &world.acceptors[to];
    if (!r->is_accept)
        return acceptor_prepare(acceptor, r->ballot);
    return acceptor_accept(acceptor, r->ballot, slice_of(r->value, r->size));
}

// Adds a vote to the result of the phase's call.
static void record_vote(unsigned peer, const Px__Vote *vote, bool is_lost)
{
    if (!unit_is_recording())
        return;
    const char *earlier = unit_last_result();
    const char *all =
        unit_text("%s%speer %u: %s%s", earlier, earlier[0] != '\0' ? "; " : "",
                  peer, shown_vote(vote), is_lost ? " (lost)" : "");
    unit_result("%s", all);
}

// Bit i of the result says that a message to or from peer i is lost.
static unsigned pick_losses(unsigned percent)
{
    return sequence_chance(percent) ? sequence_pick(1U << world.count) : 0;
}

// --- Moves -------------------------------------------------------------------

// The proposer asks the peers in turn, until the phase ends.
static void run_phase(unsigned k)
{
    struct proposer *proposer = &world.proposers[k];
    enum proposer_state phase = proposer->state;
    const struct request *request = send_request(proposer);
    unsigned first = sequence_pick(world.count);
    unsigned lost_requests = pick_losses(30);
    unsigned lost_votes = pick_losses(15);
    if (unit_is_recording())
        unit_call("peer %u sends %s", k, shown_request(request));
    for (unsigned i = 0; i < world.count && proposer->state == phase; i++) {
        unsigned to = (first + i) % world.count;
        if ((lost_requests >> to & 1) != 0) {
            proposer_on_vote(proposer, to, NULL);
            continue;
        }
        Px__Vote vote = deliver(request, to);
        bool is_lost = (lost_votes >> to & 1) != 0;
        record_vote(to, &vote, is_lost);
        proposer_on_vote(proposer, to, is_lost ? NULL : &vote);
    }
    if (unit_is_recording())
        unit_effect("%s", shown_proposer_state((int)proposer->state));
    if (proposer->state == PROPOSER_DECIDED)
        check_decided(k);
}

static bool propose(void)
{
    unsigned k = sequence_pick(world.count);
    struct proposer *proposer = &world.proposers[k];
    if (proposer->state == PROPOSER_DECIDED)
        return false;
    if (proposer->state == PROPOSER_FAILED)
        proposer_begin(proposer, k);
    run_phase(k);
    if (proposer->state == PROPOSER_PHASE_2 && sequence_chance(50))
        run_phase(k);
    return true;
}

// No proposer waits for this request's vote any more.
static bool deliver_late(void)
{
    unsigned age = sequence_pick(SENT_MAX);
    unsigned to = sequence_pick(world.count);
    if (age >= world.sent_count)
        return false;
    const struct request *request =
        &world.sent[(world.sent_count - 1 - age) % SENT_MAX];
    if (unit_is_recording())
        unit_call("peer %u receives a late %s", to, shown_request(request));
    Px__Vote vote = deliver(request, to);
    if (unit_is_recording())
        unit_result("%s", shown_vote(&vote));
    return true;
}

static bool deliver_decision(void)
{
    if (world.decided == NULL)
        return false;
    unsigned to = sequence_pick(world.count);
    unit_call("peer %u: acceptor_decide(\"%s\")", to, world.decided);
    acceptor_decide(&world.acceptors[to], slice_text(world.decided));
    return true;
}

static const struct sequence_move moves[] = {
    {propose, .step = 2, .weight = 20},
    {deliver_late, .step = 2, .weight = 4},
    {deliver_decision, .step = 2, .weight = 1},
    {.make = NULL},
};

const struct sequence_core paxos_schedules = {
    .begin = begin, .end = end, .moves = moves, .check_totals = check_totals};
