#include "lab4-shardkv/transactions/tests/due_rules.h"

#include <assert.h>

#include "common/runtime/clock.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/scenario.h"
#include "lab4-shardkv/transactions/due.h"
#include "lab4-shardkv/transactions/tests/group_facts.h"

enum { TIMERS_MAX = 256 };

static const struct rule_text ORPHAN = {
    "3.1", "An orphan is coordinated by this group, and has held its locks for "
           "DUE_ORPHAN_TICKS. The scan reports its vote from locks_vote."};
static const struct rule_text STRAY = {
    "3.1", "A stray is coordinated by another group, and has been in the state "
           "for DUE_STRAY_TICKS, with or without its locks. The scan reports a "
           "copy of it."};

static struct scanner {
    struct due due;
    // When a scan first saw each attempt that may become an orphan or a stray.
    struct timer {
        Txn__Number number;
        int64_t start_ms;
    } timers[TIMERS_MAX];
    size_t n_timers;
} scanners[GROUPS + 1];

static bool is_same(const Txn__Number *a, const Txn__Number *b)
{
    return a->gid == b->gid && a->count == b->count;
}

// Returns the ticks since the first call for this attempt.
static int ticks_seen(struct scanner *s, const Txn__Number *number)
{
    for (size_t i = 0; i < s->n_timers; i++)
        if (is_same(&s->timers[i].number, number))
            return (int)((clock_now_ms() - s->timers[i].start_ms) /
                         DUE_RULES_TICK_MS);
    assert(s->n_timers < TIMERS_MAX);
    s->timers[s->n_timers++] = (struct timer){*number, clock_now_ms()};
    return 0;
}

// A withdrawn attempt that returns after a scan has missed it starts again at
// 0.
static void forget_absent(struct scanner *s, const Txn__State *state)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->n_timers; i++) {
        bool is_there = false;
        for (size_t k = 0; k < state->n_subtxns; k++)
            is_there |=
                is_same(&s->timers[i].number, state->subtxns[k]->number);
        if (is_there)
            s->timers[kept++] = s->timers[i];
    }
    s->n_timers = kept;
}

static int count_orphans(const struct due *d, const Txn__Number *number)
{
    int count = 0;
    for (size_t i = 0; i < d->n_orphans; i++) {
        const Txn__Answer *vote = d->orphans[i];
        rule_expect(&ORPHAN,
                    vote != NULL && vote->status == TXN__STATUS__YES &&
                        vote->number != NULL && vote->txn != NULL,
                    "orphans[%zu] is not a coordinator group's YES, with its "
                    "`number` and `txn`",
                    i);
        count += is_same(vote->number, number);
    }
    return count;
}

static int count_strays(const struct due *d, const Txn__Subtransaction *subtxn)
{
    int count = 0;
    for (size_t i = 0; i < d->n_strays; i++) {
        rule_expect(&STRAY, d->strays[i] != subtxn,
                    "strays[%zu] is the subtransaction itself, not a copy", i);
        count += is_same(d->strays[i]->number, subtxn->number);
    }
    return count;
}

static void judge_own(struct scanner *s, const Txn__Subtransaction *subtxn)
{
    const Txn__Number *number = subtxn->number;
    int reports = count_orphans(&s->due, number);
    rule_expect(&STRAY, count_strays(&s->due, subtxn) == 0,
                "this group's own attempt %d.%d is reported as a stray",
                (int)number->gid, (int)number->count);
    if (!subtxn->held) {
        rule_expect(&ORPHAN, reports == 0,
                    "%d.%d is reported as an orphan, although it waits",
                    (int)number->gid, (int)number->count);
        return;
    }
    int ticks = ticks_seen(s, number);
    rule_expect(&ORPHAN, reports == (ticks >= DUE_ORPHAN_TICKS),
                "attempt %d.%d is reported as an orphan %d times; the scans "
                "have seen it hold its locks for %d ticks",
                (int)number->gid, (int)number->count, reports, ticks);
}

static void judge_foreign(struct scanner *s, const Txn__Subtransaction *subtxn)
{
    const Txn__Number *number = subtxn->number;
    int reports = count_strays(&s->due, subtxn);
    int ticks = ticks_seen(s, number);
    rule_expect(&STRAY,
                reports == (subtxn->wounded || ticks >= DUE_STRAY_TICKS),
                "attempt %d.%d is reported as a stray %d times; the scans have "
                "seen it for %d ticks",
                (int)number->gid, (int)number->count, reports, ticks);
}

void judged_due_look(uint64_t gid)
{
    struct scanner *s = &scanners[gid];
    const struct txns *t = shards_txns(groups[gid]);
    s->due.tick_ms = DUE_RULES_TICK_MS;
    unit_call("due_look(group %d)", (int)gid);
    due_look(&s->due, t, false);
    unit_result("%zu orphans, %zu strays", s->due.n_orphans, s->due.n_strays);
    forget_absent(s, txns_state(t));
    for (size_t i = 0; i < txns_state(t)->n_subtxns; i++) {
        const Txn__Subtransaction *subtxn = txns_state(t)->subtxns[i];
        if (txns_is_coordinator(t, subtxn))
            judge_own(s, subtxn);
        else
            judge_foreign(s, subtxn);
    }
}

void judged_due_release(void)
{
    for (uint64_t gid = 1; gid <= GROUPS; gid++) {
        due_release(&scanners[gid].due);
        scanners[gid].due = (struct due){};
        scanners[gid].n_timers = 0;
    }
}
