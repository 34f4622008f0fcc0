#include "lab4-shardkv/transactions/tests/entry_rules.h"

#include "grading/harness/check/rule.h"
#include "grading/harness/check/scenario.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/moves.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/tests/over_rules.h"
#include "lab4-shardkv/transactions/tests/state_rules.h"
#include "lab4-shardkv/transactions/withdrawal.h"

static const struct rule_text RETRY = {
    "1.2", "A retry must get the transaction's first final reply, whatever the "
           "keys hold by then."};
static const struct rule_text OLD = {
    "1.2", "A duplicate of an older transaction gets no reply (NULL)."};
static const struct rule_text EXPIRED = {
    "1.2", "If the session has expired, the reply is SESSION_EXPIRED. A gap in "
           "the sequence numbers counts as that too."};
static const struct rule_text COORDINATOR = {
    "1.3", "A group begins a transaction only if it is the coordinator group, "
           "and serves the key of every operation that names it. Otherwise "
           "the reply is WRONG_GROUP."};
static const struct rule_text JOIN = {
    "1.3", "A retry joins the attempt that is under way, and gets its reply. "
           "It needs no room."};
static const struct rule_text ROOM = {
    "1.3", "If the state has no room for another transaction "
           "(decisions_allow), the reply is AGAIN."};
static const struct rule_text ADMIT = {
    "1.3", "A new transaction begins if this is its coordinator group, which "
           "serves its keys here and has room."};
static const struct rule_text SINGLE = {
    "1.4", "A Get or Put must wait if, and only if, it conflicts with a "
           "subtransaction. It is younger than all of them."};
static const struct rule_text SERVED = {
    "2.1", "A participant replies WRONG_GROUP unless it serves all keys that "
           "the Prepare lists for it. Otherwise it waits for the locks and "
           "votes, without a session or a check for room."};
static const struct rule_text REPEAT = {
    "2.1", "A repeated Prepare joins the first one, and gets the same reply."};
static const struct rule_text FIRST_DECIDE = {
    "2.3", "The first Decide gets the reply that it contains, or OVER if it "
           "contains none."};
static const struct rule_text LATER_DECIDE = {
    "2.3", "A later Decide has no effect, and gets OVER."};
static const struct rule_text WOUND_REPLY = {
    "2.4", "A Wound gets WAIT if the state then holds a decision for that "
           "attempt, and OVER otherwise."};
static const struct rule_text LATE_PREPARE = {
    "3.2", "A Prepare gets OVER if, and only if, a Finish has ended its "
           "attempt, or the attempt is below the highest low-water mark."};
static const struct rule_text LEAVING = {
    "3.3", "A new subtransaction is refused if it would lock or wait for a key "
           "of this group in a leaving shard (moves_touch). Other shards are "
           "served as before."};
static const struct rule_text NEXT_CONFIG = {
    "3.3", "A group accepts one configuration at a time: the one with the next "
           "number and the same number of shards, when all shards of the "
           "current one have arrived."};

static int required_step;
static struct change change;
static bool is_judging; // `change` describes the entry that is being applied

void judged_groups_begin(int step)
{
    required_step = step;
    is_judging = false;
    over_rules_begin();
}

void judged_reply(uint64_t ticket, const Txn__Answer *reply)
{
    if (is_judging)
        change_note_reply(&change, ticket, reply);
}

// Returns whether this entry is judged.
static bool begin_entry(struct txns *t)
{
    is_judging = required_step != STEP_UNJUDGED &&
                 txns_state(t)->n_subtxns <= JUDGED_SUBTXNS_MAX;
    if (is_judging)
        change_begin(&change, t);
    return is_judging;
}

static Txn__Answer *record(const struct txns *t, Txn__Answer *reply)
{
    if (unit_is_recording())
        unit_result("%s", answer_text(reply));
    facts_record(t);
    return reply;
}

static void end_entry(const struct txns *t)
{
    if (!is_judging)
        return;
    is_judging = false;
    change_judge(&change);
    if (required_step >= STEP_LATE_MESSAGES)
        over_rules_judge_mark(t);
}

static bool has_status(const Txn__Answer *reply, Txn__Status status)
{
    return reply != NULL && reply->status == status;
}

static void expect_status(const struct rule_text *rule,
                          const Txn__Answer *reply, Txn__Status status)
{
    rule_expect(rule, has_status(reply, status), "the reply is %s; expected %s",
                answer_text(reply), shown_status((int)status));
}

// --- Arrivals ----------------------------------------------------------------

// Describes the subtransaction that subtxn_new would make of these arguments.
static struct subtxn_facts describe(const struct txns *t,
                                    const Txn__Number *number,
                                    const Txn__Transaction *txn,
                                    uint64_t ticket)
{
    Txn__Number next = {.gid = gid_of(t), .count = txns_state(t)->count + 1};
    Txn__Timestamp now = {.clock = txns_state(t)->clock + 1,
                          .gid = next.gid,
                          .count = next.count};
    Txn__Transaction stamped = *txn;
    if (stamped.timestamp == NULL)
        stamped.timestamp = &now;
    const Txn__Subtransaction subtxn = {
        .number = number != NULL ? (Txn__Number *)number : &next,
        .txn = &stamped,
        .ticket = ticket,
    };
    struct subtxn_facts facts;
    facts_of_subtxn(t, &subtxn, &facts);
    return facts;
}

// Whether a subtransaction of the state is in the way of this new one.
static bool meets_obstacle(const struct subtxn_facts *new)
{
    const struct watched arrival = {.was = *new};
    for (size_t i = 0; i < change.count; i++) {
        const struct watched *other = &change.subtxns[i];
        if (contested_keys(&arrival, other) != 0 &&
            (other->was.held || facts_is_older(&other->was, new)))
            return true;
    }
    return false;
}

static bool needs_leaving_shard(const struct subtxn_facts *new)
{
    return (new->keys &change.leaving_keys) != 0 &&
           (new->needs_votes || meets_obstacle(new));
}

// Two attempts of one transaction have the same timestamp. One of them has
// ended, so it does no harm to treat either one as the younger.
static void declare_victim(const struct watched *arrival, struct watched *w)
{
    bool may_hold = w->was.held || change.has_stages;
    if (w->ending != ENDING_NONE || !may_hold ||
        contested_keys(arrival, w) == 0 ||
        facts_is_older(&w->was, &arrival->was))
        return;
    if (w->was.is_own)
        w->ending = ENDING_VICTIM;
    else
        w->gets_wounded = true;
    w->may_be_spared = required_step < STEP_DEADLOCKS || !w->was.held ||
                       !facts_is_older(&arrival->was, &w->was);
}

static struct watched *admit(const struct subtxn_facts *new)
{
    struct watched *arrival = change_admit(&change, new);
    if (required_step >= STEP_DEADLOCKS && change.suspect == ENDING_NONE)
        change.suspect = ENDING_VICTIM;
    for (size_t i = 0; i < change.count; i++)
        declare_victim(arrival, &change.subtxns[i]);
    return arrival;
}

// Judges the immediate reply to an admitted request.
static void judge_admitted(const struct rule_text *rule,
                           struct watched *arrival, const Txn__Answer *reply)
{
    if (has_status(reply, TXN__STATUS__WAIT))
        return;
    if (has_status(reply, TXN__STATUS__WRONG_GROUP) && change.has_next)
        rule = &LEAVING;
    rule_expect(rule,
                has_status(reply, TXN__STATUS__YES) ||
                    (reply != NULL && ops_is_final(reply)),
                "the reply is %s; expected the request to run or to wait",
                answer_text(reply));
    arrival->reply = reply;
    arrival->replies++;
}

static void judge_joined(const struct rule_text *rule, struct watched *running,
                         uint64_t ticket, const Txn__Answer *reply)
{
    expect_status(rule, reply,
                  running->was.held ? TXN__STATUS__YES : TXN__STATUS__WAIT);
    const Txn__Subtransaction *now =
        facts_subtxn(change.t, &running->was.number);
    rule_expect(rule, now != NULL && now->ticket == ticket,
                "%s has not taken over this request's ticket (subtxn_join)",
                facts_name(&running->was));
    running->was.ticket = ticket;
}

// --- Begin -------------------------------------------------------------------

// What a Begin finds. More than one reply may be right, if the transaction is
// at the wrong group and its session has a verdict too.
struct situation {
    bool has_session; // this is the coordinator group
    bool is_served;
    bool has_room;
    enum sessions_verdict session;
    Txn__Answer *recorded;   // owned; NULL unless it is a SESSIONS_RETRY
    struct watched *running; // the attempt under way, or NULL
    bool is_leaving;
    struct watched *arrival; // NULL unless it is to be admitted
};

static struct situation survey(struct txns *t, const Txn__Begin *begin)
{
    const Txn__Transaction *txn = begin->txn;
    struct subtxn_facts new = describe(t, NULL, txn, begin->ticket);
    struct situation s = {
        .has_session =
            ops_session_shard(txn, gid_of(t), groups[gid_of(t)]) != NULL,
        .is_served = ops_are_served(txn, gid_of(t), groups[gid_of(t)]),
        .has_room = facts_has_room(t, txn),
        .is_leaving = needs_leaving_shard(&new),
    };
    s.session = facts_session(t, &new, &s.recorded);
    for (size_t i = 0; i < change.count; i++) {
        const struct subtxn_facts *was = &change.subtxns[i].was;
        if (was->is_own && !was->is_single && was->client == txn->client &&
            was->sequence == txn->sequence)
            s.running = &change.subtxns[i];
    }
    if (s.has_session && s.is_served && s.has_room && !s.is_leaving &&
        s.session == SESSIONS_NEW && s.running == NULL)
        s.arrival = admit(&new);
    return s;
}

static void judge_by_session(const struct situation *s,
                             const Txn__Answer *reply)
{
    switch (s->session) {
    case SESSIONS_RETRY:
        expect_status(&RETRY, reply, s->recorded->status);
        rule_expect(&RETRY, answers_are_equal(reply, s->recorded),
                    "the reply has other values than the first one");
        break;
    case SESSIONS_OLD:
        rule_expect(&OLD, reply == NULL, "the reply is %s; expected NULL",
                    answer_text(reply));
        break;
    case SESSIONS_EXPIRED:
        expect_status(&EXPIRED, reply, TXN__STATUS__SESSION_EXPIRED);
        break;
    case SESSIONS_NEW:
        break;
    }
}

static void judge_begin(const struct situation *s, uint64_t ticket,
                        const Txn__Answer *reply)
{
    bool is_wrong_group = has_status(reply, TXN__STATUS__WRONG_GROUP);
    if (is_wrong_group && !(s->has_session && s->is_served))
        return;
    rule_expect(&COORDINATOR, s->has_session,
                "the reply is %s, although another group has the lowest shard",
                answer_text(reply));
    if (s->session != SESSIONS_NEW)
        judge_by_session(s, reply);
    else if (s->running != NULL)
        judge_joined(&JOIN, s->running, ticket, reply);
    else if (!s->has_room && !(is_wrong_group && s->is_leaving))
        expect_status(&ROOM, reply, TXN__STATUS__AGAIN);
    else if (!s->is_served)
        expect_status(&COORDINATOR, reply, TXN__STATUS__WRONG_GROUP);
    else if (s->is_leaving)
        expect_status(&LEAVING, reply, TXN__STATUS__WRONG_GROUP);
    else
        judge_admitted(&ADMIT, s->arrival, reply);
}

Txn__Answer *judged_txns_begin(struct txns *t, const Txn__Begin *begin)
{
    if (!begin_entry(t))
        return record(t, txns_begin(t, begin));
    struct situation s = survey(t, begin);
    Txn__Answer *reply = record(t, txns_begin(t, begin));
    judge_begin(&s, begin->ticket, reply);
    txn__answer__free_unpacked(s.recorded, NULL);
    end_entry(t);
    return reply;
}

// --- Gets and Puts -----------------------------------------------------------

static struct subtxn_facts describe_single(const struct txns *t,
                                           const Txn__Queue *queue)
{
    const Kv__Operation *single = queue->operation;
    Txn__Operation op = {.key = single->key,
                         .writes = single->kind != KV__KIND__GET,
                         .value = single->value,
                         .gid = gid_of(t)};
    const Txn__Transaction txn = {.ops = (Txn__Operation *[]){&op},
                                  .n_ops = 1,
                                  .client = single->client,
                                  .sequence = single->sequence};
    struct subtxn_facts facts = describe(t, NULL, &txn, queue->ticket);
    facts.is_single = true;
    return facts;
}

// Returns the queued Get or Put that this request repeats, or NULL.
static struct watched *find_queued(const struct txns *t,
                                   const struct subtxn_facts *new)
{
    for (size_t i = 0; i < change.count; i++) {
        const Kv__Operation *single = txns_state(t)->subtxns[i]->single;
        if (single != NULL && single->client == new->client &&
            single->sequence == new->sequence &&change.subtxns[i].was.keys ==
                new->keys)
            return &change.subtxns[i];
    }
    return NULL;
}

Txn__Answer *judged_locks_queue(struct txns *t, const Txn__Queue *queue)
{
    if (!begin_entry(t))
        return record(t, locks_queue(t, queue));
    struct subtxn_facts new = describe_single(t, queue);
    bool must_wait = meets_obstacle(&new);
    // Without subtransactions, apply.c does not ask.
    if (change.count > 0)
        rule_expect(&SINGLE, locks_block(t, queue->operation) == must_wait,
                    "is_blocked is %s", unit_bool(!must_wait));
    struct watched *queued = find_queued(t, &new);
    struct watched *arrival =
        queued == NULL && !needs_leaving_shard(&new) ? admit(&new) : NULL;
    Txn__Answer *reply = record(t, locks_queue(t, queue));
    if (queued != NULL)
        judge_joined(&JOIN, queued, queue->ticket, reply);
    else if (arrival == NULL)
        expect_status(&LEAVING, reply, TXN__STATUS__WRONG_GROUP);
    else
        judge_admitted(&SINGLE, arrival, reply);
    end_entry(t);
    return reply;
}

// --- At a participant --------------------------------------------------------

// Declares that the sender's attempts below its highest mark end.
static void declare_mark(const struct txns *t, uint64_t sender, uint64_t mark)
{
    if (mark > 0)
        change.suspect = ENDING_MARK;
    for (size_t i = 0; i < change.count && sender != gid_of(t); i++) {
        struct watched *w = &change.subtxns[i];
        if (w->was.number.gid != sender || w->was.number.count >= mark ||
            w->ending != ENDING_NONE)
            continue;
        w->ending = ENDING_MARK;
        w->may_be_spared = required_step < STEP_LATE_MESSAGES;
        change.has_stages = true;
    }
}

static void judge_memory(const struct txns *t)
{
    if (is_judging && required_step >= STEP_LATE_MESSAGES)
        over_rules_judge_memory(t);
}

Txn__Answer *judged_txns_prepare(struct txns *t,
                                 const Txn__PrepareRequest *prepare)
{
    const Txn__Number *number = prepare->number;
    over_rules_note_prepare(t, prepare);
    if (!begin_entry(t))
        return record(t, txns_prepare(t, prepare));
    declare_mark(t, number->gid, prepare->low_water_mark);
    struct subtxn_facts new =
        describe(t, number, prepare->txn, prepare->ticket);
    struct watched *running = change_find(&change, number);
    bool has_ended = over_rules_has_ended(t, number);
    bool is_served = ops_are_served(prepare->txn, gid_of(t), groups[gid_of(t)]);
    struct watched *arrival = NULL;
    if (!has_ended && running == NULL && is_served &&
        !needs_leaving_shard(&new))
        arrival = admit(&new);
    // The mark may let the first Prepare run before this one joins it. And
    // before step 10, a late Prepare may get any reply.
    if ((running != NULL && change.has_stages) ||
        (has_ended && required_step < STEP_LATE_MESSAGES))
        is_judging = false;

    Txn__Answer *reply = record(t, txns_prepare(t, prepare));
    judge_memory(t);
    if (!is_judging)
        return reply;
    if (has_ended)
        expect_status(&LATE_PREPARE, reply, TXN__STATUS__OVER);
    else if (running != NULL)
        judge_joined(&REPEAT, running, prepare->ticket, reply);
    else if (arrival == NULL)
        expect_status(is_served ? &LEAVING : &SERVED, reply,
                      TXN__STATUS__WRONG_GROUP);
    else
        judge_admitted(&SERVED, arrival, reply);
    end_entry(t);
    return reply;
}

static void declare_endings(const struct txns *t,
                            const Txn__FinishRequest *finish)
{
    for (size_t i = 0; i < finish->n_endings; i++) {
        const Txn__Ending *ending = finish->endings[i];
        struct watched *w =
            change_find(&change, &(Txn__Number){.gid = finish->coordinator_gid,
                                                .count = ending->count});
        if (w == NULL || ending->gid != gid_of(t))
            continue;
        w->ending = ENDING_FINISH;
        w->commits = ending->commit;
    }
    change.has_stages = finish->n_endings > 1;
    change.suspect = ENDING_FINISH;
    declare_mark(t, finish->coordinator_gid, finish->low_water_mark);
}

void judged_txns_finish(struct txns *t, const Txn__FinishRequest *finish)
{
    over_rules_note_finish(t, finish);
    if (begin_entry(t))
        declare_endings(t, finish);
    txns_finish(t, finish);
    facts_record(t);
    judge_memory(t);
    end_entry(t);
}

// --- At the coordinator group ------------------------------------------------

// Declares that the entry ends this attempt. Returns NULL if it has ended.
static struct watched *declare_end(const Txn__Number *number,
                                   enum ending ending)
{
    struct watched *w = change_find(&change, number);
    if (w != NULL)
        w->ending = ending;
    return w;
}

Txn__Answer *judged_txns_decide(struct txns *t, const Txn__Decide *decide)
{
    if (!begin_entry(t))
        return record(t, txns_decide(t, decide));
    const Txn__Answer *decided = decide->answer;
    struct watched *w = declare_end(decide->number, ENDING_DECIDE);
    if (w != NULL) {
        w->decided = decided;
        w->commits = has_status(decided, TXN__STATUS__OK);
    }
    Txn__Answer *reply = record(t, txns_decide(t, decide));
    if (w == NULL || decided == NULL) {
        expect_status(w == NULL ? &LATER_DECIDE : &FIRST_DECIDE, reply,
                      TXN__STATUS__OVER);
    } else {
        expect_status(&FIRST_DECIDE, reply, decided->status);
        rule_expect(&FIRST_DECIDE, answers_are_equal(reply, decided),
                    "the reply lacks the values of the one in the Decide");
        rule_expect(&FIRST_DECIDE, reply != decided,
                    "the reply is the borrowed one; expected a copy");
    }
    end_entry(t);
    return reply;
}

Txn__Answer *judged_txns_wound(struct txns *t, const Txn__Number *number)
{
    if (!begin_entry(t))
        return record(t, txns_wound(t, number));
    bool is_open = declare_end(number, ENDING_WOUND) != NULL ||
                   facts_decision(t, number->count) != NULL;
    Txn__Answer *reply = record(t, txns_wound(t, number));
    end_entry(t);
    expect_status(&WOUND_REPLY, reply,
                  is_open ? TXN__STATUS__WAIT : TXN__STATUS__OVER);
    return reply;
}

// Given code does all the work, but the low-water mark may change.
void judged_txns_confirm(struct txns *t, const Txn__Confirm *confirm)
{
    txns_confirm(t, confirm);
    facts_record(t);
    if (required_step >= STEP_LATE_MESSAGES)
        over_rules_judge_mark(t);
}

void judged_txns_abort(struct txns *t, Txn__Subtransaction *subtxn)
{
    if (begin_entry(t))
        declare_end(subtxn->number, ENDING_BY_GIVEN);
    txns_abort(t, subtxn);
    locks_wake(t);
    facts_record(t);
    end_entry(t);
}

void judged_withdrawal_apply(struct txns *t, uint64_t ticket)
{
    if (begin_entry(t))
        for (size_t i = 0; i < change.count; i++)
            if (change.subtxns[i].was.ticket == ticket)
                change.subtxns[i].ending = ENDING_BY_GIVEN;
    withdrawal_apply(t, &(Txn__Withdraw){.ticket = ticket});
    facts_record(t);
    end_entry(t);
}

// --- Configurations ----------------------------------------------------------

// Returns why the group has to reject the configuration, or NULL.
static const char *objection_to(const struct txns *t, const Shard__Config *next)
{
    const Shard__Config *current = shards_current(groups[gid_of(t)]);
    if (txns_state(t)->next != NULL)
        return "the group has already deferred one";
    if (next->number != change.config_number + 1)
        return "it does not have the next number";
    if (current != NULL && next->n_owners != current->n_owners)
        return "it has another number of shards";
    if (!shards_all_arrived(groups[gid_of(t)]))
        return "a shard is still incoming";
    return NULL;
}

static void declare_move(const struct txns *t, const Shard__Config *next)
{
    change.has_next = true;
    change.suspect = ENDING_MOVE;
    change.leaving_keys = ~facts_keys_in(t, next);
    for (size_t i = 0; i < change.count; i++) {
        struct watched *w = &change.subtxns[i];
        if (!w->was.held && (w->was.keys & change.leaving_keys) != 0)
            w->ending = ENDING_MOVE;
    }
}

bool judged_moves_configure(struct txns *t, const Shard__Config *next)
{
    if (!begin_entry(t))
        return unit_truth(moves_configure(t, next));
    const char *objection = objection_to(t, next);
    if (objection == NULL)
        declare_move(t, next);
    bool is_accepted = unit_truth(moves_configure(t, next));
    facts_record(t);
    if (objection == NULL)
        rule_expect(&NEXT_CONFIG, is_accepted,
                    "the result is false; expected true, since the group must "
                    "adopt or defer this configuration");
    else
        rule_expect(&NEXT_CONFIG, !is_accepted,
                    "the result is true; expected false, since %s", objection);
    rule_expect(&NEXT_CONFIG, change.has_next || txns_state(t)->next == NULL,
                "the configuration is rejected, but `next` is set");
    rule_expect(&NEXT_CONFIG, txns_state(t)->next != next,
                "`next` is the borrowed configuration; expected a copy");
    end_entry(t);
    return is_accepted;
}
