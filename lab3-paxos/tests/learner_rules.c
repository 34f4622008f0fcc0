// learner_rules.c - the rules of the learner, checked after each call.
//
// The checks compare the learner before and after a call: first the Done
// vector, which every message carries, then Min, and then the call's result.
#include "lab3-paxos/tests/learner_rules.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text NEVER_FALLS = {
    "1.10",
    "An entry of the Done vector never falls, whatever the order of messages."};
static const struct rule_text OWN_DONE = {
    "1.10",
    "After learner_done(n), this peer no longer needs instances 0 to n. Its "
    "own entry is the first instance that it still needs."};
static const struct rule_text ONLY_OWN_DONE = {
    "1.10", "learner_done sets only this peer's own entry."};
static const struct rule_text MERGES = {
    "1.10", "learner_merge keeps the higher of the two entries for each other "
            "peer."};
static const struct rule_text IGNORES_OWN = {
    "1.10", "A peer ignores what others report about its own entry."};
static const struct rule_text IGNORES_INVALID = {
    "1.10", "A vector is ignored if it has another number of peers, and so is "
            "each entry above INT64_MAX."};
static const struct rule_text MIN_IS_LOWEST = {
    "1.10", "Min is the lowest entry of the Done vector, over all peers."};
static const struct rule_text REPORTS_RISE = {
    "1.11", "learner_done and learner_merge return true if Min has risen, and "
            "false otherwise."};
static const struct rule_text GIVEN_FIELDS = {
    "1.11", "Given code keeps Max and the table of instances. learner_done and "
            "learner_merge set only `needs`."};

// --- What the calls so far have shown ----------------------------------------

static struct learner learner;
static struct learner before; // a copy, made before the call
static int64_t min_before;

// Returns "{3, 0, INT64_MAX}".
static const char *shown_vector(const uint64_t *needs, size_t count)
{
    char list[(PAXOS_PEERS_MAX + 1) * sizeof ", 18446744073709551615"] = "";
    int size = 0;
    for (size_t i = 0; i < count; i++) {
        const char *entry = unit_text("%" PRIu64, needs[i]);
        if (needs[i] == INT64_MAX)
            entry = "INT64_MAX";
        else if (needs[i] == (uint64_t)INT64_MAX + 1)
            entry = "INT64_MAX + 1";
        else if (needs[i] == UINT64_MAX)
            entry = "UINT64_MAX";
        size += snprintf(list + size, sizeof list - (size_t)size, "%s%s",
                         i > 0 ? ", " : "", entry);
    }
    return unit_text("{%s}", list);
}

static void record_result(bool result)
{
    if (!unit_is_recording())
        return;
    unit_truth(result);
    unit_effect("needs %s", shown_vector(learner.needs, before.peers));
}

// --- Checks ------------------------------------------------------------------

// The entry must be the higher of its old value and `reported`.
static void check_entry(const struct rule_text *rule, size_t peer,
                        uint64_t reported)
{
    uint64_t was = before.needs[peer];
    uint64_t now = learner.needs[peer];
    rule_expect(&NEVER_FALLS, now >= was,
                "needs[%zu] has fallen from %" PRIu64 " to %" PRIu64, peer, was,
                now);
    uint64_t wanted = reported > was ? reported : was;
    rule_expect(rule, now == wanted,
                "needs[%zu] is %" PRIu64 "; expected %" PRIu64, peer, now,
                wanted);
}

// Returns learner_min. The call is listed only if its result is wrong.
static int64_t checked_min(void)
{
    int64_t min = learner_min(&learner);
    bool is_entry = false;
    bool has_lower = false;
    for (size_t peer = 0; peer < before.peers; peer++) {
        is_entry |= (int64_t)learner.needs[peer] == min;
        has_lower |= (int64_t)learner.needs[peer] < min;
    }
    if (is_entry && !has_lower)
        return min;
    unit_call("learner_min()");
    unit_result("%" PRId64, min);
    rule_fail(__FILE__, __LINE__, &MIN_IS_LOWEST,
              "the result is %" PRId64 ", but `needs` is %s", min,
              shown_vector(learner.needs, before.peers));
}

static void check_given_fields(void)
{
    rule_expect(&GIVEN_FIELDS, learner.max == before.max,
                "`max` has changed from %" PRId64 " to %" PRId64, before.max,
                learner.max);
    rule_expect(&GIVEN_FIELDS, learner.lowest == before.lowest,
                "`lowest` has changed from %" PRId64 " to %" PRId64,
                before.lowest, learner.lowest);
}

static void free_instance(void *arg, struct instance *in)
{
    instance_free(in);
}

static void finish_call(bool result)
{
    check_given_fields();
    int64_t min = checked_min();
    rule_expect(&REPORTS_RISE, result == (min != min_before),
                "the result is %s, but Min was %" PRId64 " and is now %" PRId64,
                unit_bool(result), min_before, min);
    min_before = min;
    if (result)
        learner_forget(&learner, free_instance, NULL);
}

// --- The calls ---------------------------------------------------------------

bool judged_learner_done(int64_t instance)
{
    before = learner;
    unit_call("learner_done(%" PRId64 ")", instance);
    bool result = learner_done(&learner, instance);
    record_result(result);
    for (size_t peer = 0; peer < before.peers; peer++) {
        if (peer == before.me)
            check_entry(&OWN_DONE, peer, (uint64_t)instance + 1);
        else
            check_entry(&ONLY_OWN_DONE, peer, 0);
    }
    finish_call(result);
    return result;
}

bool judged_learner_merge(const uint64_t *needs, size_t count)
{
    before = learner;
    if (unit_is_recording())
        unit_call("learner_merge(%s, %zu)", shown_vector(needs, count), count);
    // With a copy of the exact size, a sanitizer notices a read past its end.
    uint64_t *copy = xmemdup(needs, count * sizeof *needs);
    bool result = learner_merge(&learner, copy, count);
    free(copy);
    record_result(result);
    for (size_t peer = 0; peer < before.peers; peer++) {
        if (count != before.peers || needs[peer] > INT64_MAX)
            check_entry(&IGNORES_INVALID, peer, 0);
        else if (peer == before.me)
            check_entry(&IGNORES_OWN, peer, 0);
        else
            check_entry(&MERGES, peer, needs[peer]);
    }
    finish_call(result);
    return result;
}

void judged_learner_release(void)
{
    learner_release(&learner);
}

struct learner *judged_learner_init(size_t peers, size_t me)
{
    judged_learner_release();
    unit_scenario("at peer %zu of the peers 0 to %zu", me, peers - 1);
    learner_init(&learner, peers, me);
    before = learner;
    min_before = checked_min();
    return &learner;
}
