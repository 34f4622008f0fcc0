#include "lab4-shardkv/transactions/tests/state_rules.h"

#include <string.h>

#include "grading/harness/check/rule.h"
#include "lab4-shardkv/transactions/ops.h"

static const struct rule_text CONDITIONS = {
    "1.1", "If all conditions hold, all values are written; otherwise nothing "
           "changes. The reply has the values from before the transaction."};
static const struct rule_text TAKE = {
    "1.1", "After FAILED, TOO_LARGE or OK, the subtransaction is deleted. One "
           "that needs other groups votes YES (locks_vote), holds its locks, "
           "and writes nothing until the decision."};
static const struct rule_text RECORD = {
    "1.2", "The coordinator group records each final reply (OK, FAILED or "
           "TOO_LARGE) in the session, and no other reply."};
static const struct rule_text ONE_SUBTXN = {
    "1.3", "Only an admitted request adds a subtransaction. It has the number "
           "of its attempt, and the ticket of its latest request."};
static const struct rule_text MUST_WAIT = {
    "1.4", "A subtransaction must wait for every conflicting one that holds "
           "its locks, and for every older conflicting one that still waits."};
static const struct rule_text CONFLICT = {
    "1.4",
    "Two subtransactions conflict if they share a key of this group, "
    "and one of them writes it. A waiting one blocks only younger ones."};
static const struct rule_text WAKE = {
    "1.5", "After an entry that frees locks or deletes subtransactions, all "
           "unblocked subtransactions run."};
static const struct rule_text TICKET = {
    "1.5", "A subtransaction that has waited gets one reply, at its ticket, "
           "when it runs."};
static const struct rule_text PROMISE = {
    "2.1", "A subtransaction stays until its own attempt ends. A participant "
           "that has voted YES must not abort by itself."};
static const struct rule_text FINISH = {
    "2.1", "Finish deletes the subtransaction, and first writes its values if "
           "the decision is to commit. Only a waiting one gets OVER at its "
           "ticket."};
static const struct rule_text DECIDE = {
    "2.3", "The first Decide writes this group's values if it contains OK, "
           "records the reply if it contains one, frees the locks, and stores "
           "the decision for the participants."};
static const struct rule_text VICTIMS = {
    "2.4", "An arriving subtransaction wounds every younger, conflicting one "
           "that holds its locks, and no other. The victim's coordinator group "
           "aborts it; another group only marks it as `wounded`."};
static const struct rule_text WOUND = {
    "2.4", "A Wound aborts the attempt unless it is already decided, and the "
           "abort is stored for the participants."};
static const struct rule_text BELOW_MARK = {
    "3.2", "A participant deletes the subtransactions below their coordinator "
           "group's low-water mark, without replying, and no others."};
static const struct rule_text REFUSE = {
    "3.3", "Subtransactions that wait for keys in leaving shards are deleted, "
           "and get WRONG_GROUP at their tickets."};
static const struct rule_text LOCKED_SHARD = {
    "3.3", "A shard must not leave while one of its keys is locked. The group "
           "keeps the configuration in t->state->next meanwhile."};
static const struct rule_text ADOPT = {
    "3.3", "The group adopts the next configuration as soon as no key in a "
           "leaving shard is locked, and then no longer keeps it as `next`."};

static const struct rule_text *const RULE_OF_ENDING[] = {
    [ENDING_NONE] = &TAKE,      [ENDING_DECIDE] = &DECIDE,
    [ENDING_FINISH] = &FINISH,  [ENDING_WOUND] = &WOUND,
    [ENDING_VICTIM] = &VICTIMS, [ENDING_MARK] = &BELOW_MARK,
    [ENDING_MOVE] = &REFUSE,    [ENDING_BY_GIVEN] = &WAKE,
};

// --- Before and during the entry ---------------------------------------------

static struct watched *watch(struct change *c, const struct subtxn_facts *was)
{
    Txn__Answer *recorded = NULL;
    struct watched *w = &c->subtxns[c->count++];
    *w = (struct watched){.was = *was};
    w->was_unanswered = was->is_own && !was->is_single &&
                        facts_session(c->t, was, &recorded) == SESSIONS_NEW;
    txn__answer__free_unpacked(recorded, NULL);
    return w;
}

static uint64_t config_number(const struct txns *t)
{
    const Shard__Config *current = shards_current(groups[gid_of(t)]);
    return current != NULL ? current->number : 0;
}

void change_begin(struct change *c, struct txns *t)
{
    c->t = t;
    c->count = 0;
    for (size_t i = 0; i < txns_state(t)->n_subtxns; i++) {
        struct subtxn_facts was;
        facts_of_subtxn(t, txns_state(t)->subtxns[i], &was);
        watch(c, &was);
    }
    c->served_keys = facts_values(t, c->values);
    c->n_decisions = txns_state(t)->n_decisions;
    c->config_number = config_number(t);
    c->has_next = txns_state(t)->next != NULL;
    c->leaving_keys = c->has_next ? ~facts_keys_in(t, txns_state(t)->next) : 0;
    c->has_stages = false;
    c->suspect = ENDING_NONE;
}

struct watched *change_find(struct change *c, const Txn__Number *number)
{
    for (size_t i = 0; i < c->count; i++)
        if (c->subtxns[i].was.number.gid == number->gid &&
            c->subtxns[i].was.number.count == number->count)
            return &c->subtxns[i];
    return NULL;
}

struct watched *change_admit(struct change *c, const struct subtxn_facts *new)
{
    struct watched *arrival = watch(c, new);
    arrival->is_arrival = true;
    return arrival;
}

unsigned contested_keys(const struct watched *a, const struct watched *b)
{
    if (a == b)
        return 0;
    return a->was.keys & b->was.keys &
           (a->was.written_keys | b->was.written_keys);
}

void change_note_reply(struct change *c, uint64_t ticket,
                       const Txn__Answer *reply)
{
    size_t i = 0;
    while (i < c->count && c->subtxns[i].was.ticket != ticket)
        i++;
    rule_expect(&TICKET, i < c->count,
                "%s is sent to ticket %llu, which no subtransaction has",
                answer_text(reply), (unsigned long long)ticket);
    c->subtxns[i].reply = reply;
    c->subtxns[i].replies++;
}

// --- Which subtransactions remain, and which get a reply ---------------------

static const char *name(const struct watched *w)
{
    return facts_name(&w->was);
}

static bool has_reply(const struct watched *w, Txn__Status status)
{
    return w->reply != NULL && w->reply->status == status;
}

// Whether the entry has evaluated the subtransaction's conditions.
static bool has_run(const struct watched *w)
{
    if (w->was.held || w->reply == NULL)
        return false;
    return ops_is_final(w->reply) || has_reply(w, TXN__STATUS__YES);
}

static bool has_ended(const struct watched *w)
{
    return w->ending != ENDING_NONE && w->now == NULL;
}

static void match_state(struct change *c)
{
    for (size_t i = 0; i < txns_state(c->t)->n_subtxns; i++) {
        const Txn__Subtransaction *now = txns_state(c->t)->subtxns[i];
        struct watched *w = change_find(c, now->number);
        rule_expect(&ONE_SUBTXN, w != NULL && w->now == NULL,
                    "the state has an extra subtransaction, numbered %d.%d",
                    (int)now->number->gid, (int)now->number->count);
        w->now = now;
    }
}

// Returns the rule to cite if the entry has ended `w`, which should stay.
static const struct rule_text *rule_of_loss(const struct change *c,
                                            const struct watched *w,
                                            const struct rule_text *usual)
{
    if (w->is_arrival || w->now != NULL || c->suspect == ENDING_NONE)
        return usual;
    if (c->suspect == ENDING_MARK && w->was.is_own &&
        facts_decision(c->t, w->was.number.count) != NULL)
        return &VICTIMS;
    return RULE_OF_ENDING[c->suspect];
}

static void judge_ending(const struct change *c, const struct watched *w)
{
    const struct rule_text *rule = RULE_OF_ENDING[w->ending];
    rule_expect(rule, w->now == NULL, "%s still %s", name(w),
                w->now->held ? "holds its locks" : "waits");
    // An earlier stage of the entry may have let it vote.
    if (w->ending == ENDING_BY_GIVEN || (c->has_stages && has_run(w)))
        return;
    if (w->was.held || w->ending == ENDING_MARK) {
        rule_expect(rule, w->replies == 0,
                    "the ticket of %s gets %s; expected no reply", name(w),
                    answer_text(w->reply));
        return;
    }
    Txn__Status status =
        w->ending == ENDING_MOVE ? TXN__STATUS__WRONG_GROUP : TXN__STATUS__OVER;
    rule_expect(rule, has_reply(w, status) && w->replies == 1,
                "%s was waiting, and its ticket gets %s; expected one %s",
                name(w), w->replies == 0 ? "no reply" : answer_text(w->reply),
                shown_status((int)status));
}

static void judge_holder(const struct change *c, const struct watched *w)
{
    rule_expect(rule_of_loss(c, w, &PROMISE), w->now != NULL && w->now->held,
                "%s has lost its locks", name(w));
    rule_expect(&TICKET, w->replies == 0,
                "%s already had its locks, but its ticket gets %s", name(w),
                answer_text(w->reply));
}

static void judge_waiter(const struct change *c, const struct watched *w)
{
    rule_expect(&TICKET, w->replies <= 1, "%s gets %u replies", name(w),
                w->replies);
    if (w->reply == NULL) {
        rule_expect(
            rule_of_loss(c, w, &TICKET), w->now != NULL && !w->now->held,
            "%s no longer waits, but its ticket gets no reply", name(w));
        return;
    }
    rule_expect(rule_of_loss(c, w, &TAKE), has_run(w), "%s gets %s", name(w),
                answer_text(w->reply));
    if (has_reply(w, TXN__STATUS__YES))
        rule_expect(&TAKE, w->now != NULL && w->now->held,
                    "%s has voted YES, but %s", name(w),
                    w->now == NULL ? "is deleted" : "`held` is not set");
    else
        rule_expect(&TAKE, w->now == NULL, "%s gets %s, but stays in the state",
                    name(w), answer_text(w->reply));
}

static void judge_fields(const struct watched *w)
{
    rule_expect(&ONE_SUBTXN, w->now->ticket == w->was.ticket,
                "%s has the ticket %llu; expected %llu", name(w),
                (unsigned long long)w->now->ticket,
                (unsigned long long)w->was.ticket);
    if (w->now->wounded)
        rule_expect(&VICTIMS, w->was.wounded || w->gets_wounded,
                    "%s is marked as wounded", name(w));
    else
        rule_expect(&VICTIMS,
                    !w->was.wounded && (!w->gets_wounded || w->may_be_spared),
                    "%s is not marked as wounded", name(w));
}

static void judge_fate(const struct change *c, struct watched *w)
{
    bool is_done = has_run(w) && !has_reply(w, TXN__STATUS__YES);
    if (w->may_be_spared && (w->now != NULL || is_done))
        w->ending = ENDING_NONE;
    if (w->ending != ENDING_NONE)
        judge_ending(c, w);
    else if (w->was.held)
        judge_holder(c, w);
    else
        judge_waiter(c, w);
    if (w->now != NULL)
        judge_fields(w);
}

// --- Locks -------------------------------------------------------------------

// `w` has run, so `other` must not have been in its way.
static void judge_overtaking(const struct change *c, const struct watched *w,
                             const struct watched *other)
{
    unsigned keys = contested_keys(w, other);
    if (keys == 0 || other->now == NULL)
        return;
    bool both_hold = w->now != NULL && other->now->held;
    rule_expect(&MUST_WAIT, !other->was.held && !both_hold,
                "%s gets %s, although %s holds key %u", name(w),
                answer_text(w->reply), name(other), lowest_key(keys));
    if (other->is_arrival && c->has_stages)
        return; // it may have arrived after `w` had run
    rule_expect(&MUST_WAIT, !facts_is_older(&other->was, &w->was),
                "%s gets %s, although the older %s was waiting for key %u",
                name(w), answer_text(w->reply), name(other), lowest_key(keys));
}

static bool has_reason_to_wait(const struct change *c, const struct watched *w)
{
    for (size_t i = 0; i < c->count; i++) {
        const struct watched *other = &c->subtxns[i];
        if (other->now == NULL || contested_keys(w, other) == 0)
            continue;
        if (other->now->held || facts_is_older(&other->was, &w->was))
            return true;
    }
    return false;
}

static void judge_locks(const struct change *c, const struct watched *w)
{
    if (has_run(w) && !has_ended(w))
        for (size_t i = 0; i < c->count; i++)
            judge_overtaking(c, w, &c->subtxns[i]);
    if (w->now != NULL && !w->now->held)
        rule_expect(w->is_arrival ? &CONFLICT : &WAKE, has_reason_to_wait(c, w),
                    "%s waits, although nothing blocks it", name(w));
}

// --- Values ------------------------------------------------------------------

// Returns the status that the subtransaction's share of `values` calls for.
static Txn__Status status_for(const struct subtxn_facts *s,
                              const struct value values[KEYS])
{
    size_t bytes = 0;
    for (unsigned key = 0; key < KEYS; key++) {
        if ((s->keys >> key & 1) == 0)
            continue;
        if (!value_meets(values[key], s->ops[key].condition,
                         s->ops[key].expected))
            return TXN__STATUS__FAILED;
        bytes += values[key].size;
    }
    if (bytes > OPS_FOUND_MAX)
        return TXN__STATUS__TOO_LARGE;
    return s->needs_votes ? TXN__STATUS__YES : TXN__STATUS__OK;
}

static void judge_found(const struct watched *w, const struct rule_text *rule,
                        const struct value values[KEYS])
{
    bool has_failed = has_reply(w, TXN__STATUS__FAILED);
    size_t count = has_failed ? 1 : w->was.n_ops;
    rule_expect(rule, w->reply->n_found == count,
                "the %s of %s has %zu values; expected %zu",
                answer_text(w->reply), name(w), w->reply->n_found, count);
    for (unsigned key = 0; key < KEYS; key++) {
        const struct op_facts *op = &w->was.ops[key];
        if ((w->was.keys >> key & 1) == 0 ||
            (has_failed && op->index != w->reply->refused))
            continue;
        struct value found =
            value_of_found(w->reply->found[has_failed ? 0 : op->place]);
        rule_expect(rule, values_are_equal(found, values[key]),
                    "%s finds %s in key %u; expected %s", name(w),
                    value_text(found), key, value_text(values[key]));
    }
}

// `values` are those at the subtransaction's turn.
static void judge_reply(const struct watched *w, const struct rule_text *rule,
                        const struct value values[KEYS])
{
    Txn__Status status = status_for(&w->was, values);
    bool is_success = status == TXN__STATUS__YES || status == TXN__STATUS__OK;
    bool has_success =
        has_reply(w, TXN__STATUS__YES) || has_reply(w, TXN__STATUS__OK);
    rule_expect(is_success && has_success ? &TAKE : rule, has_reply(w, status),
                "%s gets %s; expected %s", name(w), answer_text(w->reply),
                shown_status((int)status));
    if (status != TXN__STATUS__TOO_LARGE)
        judge_found(w, rule, values);
    if (status == TXN__STATUS__YES && w->was.is_own)
        rule_expect(&TAKE, w->reply->number != NULL && w->reply->txn != NULL,
                    "the YES of %s lacks its `number` or its `txn`", name(w));
}

static void judge_get(const struct watched *w, const struct rule_text *rule,
                      const struct value values[KEYS])
{
    const Kv__Answer *read = w->reply->single;
    unsigned key = lowest_key(w->was.keys);
    struct value found = {};
    if (read != NULL && read->status == KV__STATUS__OK)
        found = value_of_bytes(read->value);
    rule_expect(rule, values_are_equal(found, values[key]),
                "%s finds %s in key %u; expected %s", name(w),
                value_text(found), key, value_text(values[key]));
}

// The values that the keys must have, and the rule behind each of them.
struct expectation {
    struct value values[KEYS];
    const struct rule_text *rules[KEYS];
};

static void expect_writes(struct expectation *e, const struct watched *w,
                          bool writes, const struct rule_text *rule)
{
    for (unsigned key = 0; key < KEYS; key++) {
        if ((w->was.written_keys >> key & 1) == 0)
            continue;
        if (writes || e->rules[key] == NULL)
            e->rules[key] = rule;
        if (writes)
            e->values[key] = w->was.ops[key].written;
    }
}

// Returns the rule to cite if the subtransaction has read a wrong value.
static const struct rule_text *rule_of_reads(const struct change *c,
                                             const struct watched *w)
{
    for (size_t i = 0; i < c->count; i++) {
        const struct watched *other = &c->subtxns[i];
        if (has_ended(other) && other->commits &&
            (other->was.written_keys & w->was.keys) != 0)
            return RULE_OF_ENDING[other->ending];
    }
    return w->is_arrival ? &CONDITIONS : &WAKE;
}

// Lists the subtransactions that have run, oldest first. Returns their count.
static size_t list_runs(const struct change *c, const struct watched *runs[])
{
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct watched *w = &c->subtxns[i];
        if (!has_run(w) || has_ended(w))
            continue;
        size_t at = count++;
        for (; at > 0 && facts_is_older(&w->was, &runs[at - 1]->was); at--)
            runs[at] = runs[at - 1];
        runs[at] = w;
    }
    return count;
}

static void judge_runs(const struct change *c, struct expectation *e)
{
    const struct watched *runs[JUDGED_SUBTXNS_MAX + 1];
    size_t count = list_runs(c, runs);
    for (size_t i = 0; i < count; i++) {
        const struct watched *w = runs[i];
        if (w->is_arrival && c->has_stages)
            continue; // a vote, before or after younger ones have run
        if (!w->was.is_single)
            judge_reply(w, rule_of_reads(c, w), e->values);
        else if (w->was.written_keys == 0)
            judge_get(w, rule_of_reads(c, w), e->values);
        expect_writes(e, w, has_reply(w, TXN__STATUS__OK),
                      has_reply(w, TXN__STATUS__YES) ? &TAKE : &CONDITIONS);
    }
}

static void judge_values(const struct change *c)
{
    struct expectation e = {};
    memcpy(e.values, c->values, sizeof e.values);
    for (size_t i = 0; i < c->count; i++) {
        const struct watched *w = &c->subtxns[i];
        if (has_ended(w))
            expect_writes(&e, w, w->commits, RULE_OF_ENDING[w->ending]);
    }
    judge_runs(c, &e);
    struct value stored[KEYS];
    unsigned served = facts_values(c->t, stored) & c->served_keys;
    for (unsigned key = 0; key < KEYS; key++)
        if ((served >> key & 1) != 0)
            rule_expect(e.rules[key] != NULL ? e.rules[key] : &CONDITIONS,
                        values_are_equal(stored[key], e.values[key]),
                        "key %u now has %s; expected %s", key,
                        value_text(stored[key]), value_text(e.values[key]));
}

// --- Sessions and decisions --------------------------------------------------

static void judge_session(const struct change *c, const struct watched *w)
{
    Txn__Answer *stored;
    if (facts_session(c->t, &w->was, &stored) == SESSIONS_EXPIRED)
        return; // its shard has left
    const struct rule_text *rule =
        w->ending == ENDING_DECIDE ? &DECIDE : &RECORD;
    const Txn__Answer *final = w->decided;
    if (has_run(w) && ops_is_final(w->reply))
        final = w->reply;
    rule_expect(rule, stored != NULL || final == NULL,
                "the %s of %s is not recorded in its session",
                answer_text(final), name(w));
    rule_expect(rule, answers_are_equal(stored, final),
                "the session of %s has the reply %s; expected %s", name(w),
                answer_text(stored),
                final == NULL ? "none" : "the one that the client gets");
    txn__answer__free_unpacked(stored, NULL);
}

static void judge_decisions(const struct change *c)
{
    size_t count = c->n_decisions;
    for (size_t i = 0; i < c->count; i++) {
        const struct watched *w = &c->subtxns[i];
        bool had_locks = w->was.held || has_reply(w, TXN__STATUS__YES);
        if (!w->was.is_own || !has_ended(w) || !had_locks)
            continue;
        count++;
        const Txn__Decision *stored = facts_decision(c->t, w->was.number.count);
        rule_expect(RULE_OF_ENDING[w->ending], stored != NULL,
                    "the state has no decision for %s", name(w));
        rule_expect(RULE_OF_ENDING[w->ending], !stored->commit == !w->commits,
                    "the stored decision for %s is to %s", name(w),
                    stored->commit ? "commit" : "abort");
    }
    rule_expect(c->n_decisions == count ? &TAKE : &DECIDE,
                txns_state(c->t)->n_decisions == count,
                "the state has %zu decisions; expected %zu, one for each "
                "attempt that has voted YES here and is decided",
                txns_state(c->t)->n_decisions, count);
}

// --- The configuration -------------------------------------------------------

static void judge_move(const struct change *c)
{
    const struct watched *holder = NULL;
    for (size_t i = 0; i < c->count; i++) {
        const struct watched *w = &c->subtxns[i];
        if (w->now != NULL && (w->was.keys & c->leaving_keys) != 0)
            holder = w;
    }
    uint64_t number = config_number(c->t);
    const Shard__Config *next = txns_state(c->t)->next;
    if (holder == NULL) {
        rule_expect(&ADOPT, number == c->config_number + 1,
                    "the group is still in configuration %d, although no key "
                    "in a leaving shard is locked",
                    (int)number);
        rule_expect(&ADOPT, next == NULL,
                    "configuration %d is adopted, but `next` is still set",
                    (int)number);
        return;
    }
    rule_expect(&LOCKED_SHARD, number == c->config_number,
                "the group has adopted configuration %d, although %s holds "
                "key %u",
                (int)number, name(holder),
                lowest_key(holder->was.keys & c->leaving_keys));
    rule_expect(&LOCKED_SHARD, next != NULL && next->number == number + 1,
                "`next` is not configuration %d", (int)number + 1);
}

void change_judge(struct change *c)
{
    match_state(c);
    for (size_t i = 0; i < c->count; i++)
        judge_fate(c, &c->subtxns[i]);
    for (size_t i = 0; i < c->count; i++)
        judge_locks(c, &c->subtxns[i]);
    judge_values(c);
    for (size_t i = 0; i < c->count; i++)
        if (c->subtxns[i].was_unanswered)
            judge_session(c, &c->subtxns[i]);
    judge_decisions(c);
    if (c->has_next)
        judge_move(c);
}
