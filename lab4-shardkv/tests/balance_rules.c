// balance_rules.c - the rules of the balancer, checked after each call.
//
// The checks count what each group has, gains and loses. They accept any way of
// breaking ties, and never compute a result.
#include "lab4-shardkv/tests/balance_rules.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "lab4-shardkv/balance.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/configs.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text HAS_OWNER = {
    "1.4", "Each shard belongs to one of the groups. If there are no groups, "
           "all shards are unassigned."};
static const struct rule_text EVEN = {
    "1.4", "The shard counts of any two groups differ by at most one."};
static const struct rule_text FEWEST_MOVES = {
    "1.4", "As few shards as possible change their owner."};
static const struct rule_text DETERMINISTIC = {
    "1.4", "The result depends only on the old owners and the set of groups, "
           "and not on the groups' order."};

// --- One result --------------------------------------------------------------

// What a result means for one group.
struct tally {
    uint64_t gid;
    size_t has; // afterward
    bool gains, loses;
};

static struct tally *tally_of(struct tally *all, size_t groups, uint64_t gid)
{
    for (struct tally *t = all; t < all + groups; t++)
        if (t->gid == gid)
            return t;
    return NULL;
}

static struct balance_flaw flaw(const struct rule_text *rule,
                                const char *observed)
{
    return (struct balance_flaw){rule, observed};
}

static struct balance_flaw count_owners(const struct balancing *b,
                                        struct tally *all)
{
    for (size_t g = 0; g < b->groups; g++)
        all[g] = (struct tally){.gid = b->gids[g]};
    for (size_t s = 0; s < b->shards; s++) {
        struct tally *to = tally_of(all, b->groups, b->after[s]);
        if (to == NULL && (b->groups > 0 || b->after[s] != 0))
            return flaw(&HAS_OWNER,
                        unit_text("shard %zu has the owner %" PRIu64
                                  ", which is not one of the groups",
                                  s, b->after[s]));
        if (to == NULL)
            continue;
        to->has++;
        if (b->before[s] == b->after[s])
            continue;
        to->gains = true;
        struct tally *from = tally_of(all, b->groups, b->before[s]);
        if (from != NULL)
            from->loses = true;
    }
    return flaw(NULL, NULL);
}

static struct balance_flaw check_counts(const struct tally *all, size_t groups)
{
    const struct tally *most = all;
    const struct tally *least = all;
    for (const struct tally *t = all; t < all + groups; t++) {
        most = t->has > most->has ? t : most;
        least = t->has < least->has ? t : least;
    }
    if (groups == 0 || most->has <= least->has + 1)
        return flaw(NULL, NULL);
    return flaw(&EVEN, unit_text("group %" PRIu64 " has %zu shards, and group "
                                 "%" PRIu64 " has %zu",
                                 most->gid, most->has, least->gid, least->has));
}

// A balanced result can save a move in just these two cases.
static struct balance_flaw check_moves(const struct tally *all, size_t groups)
{
    const struct tally *loser = NULL;  // with the fewest shards
    const struct tally *gainer = NULL; // with the most shards
    for (const struct tally *t = all; t < all + groups; t++) {
        if (t->gains && t->loses)
            return flaw(&FEWEST_MOVES, unit_text("group %" PRIu64 " loses a "
                                                 "shard, and gets another one",
                                                 t->gid));
        if (t->loses && (loser == NULL || t->has < loser->has))
            loser = t;
        if (t->gains && (gainer == NULL || t->has > gainer->has))
            gainer = t;
    }
    if (loser == NULL || gainer == NULL || gainer->has <= loser->has)
        return flaw(NULL, NULL);
    return flaw(&FEWEST_MOVES,
                unit_text("group %" PRIu64 " falls to %zu shards, and group "
                          "%" PRIu64 " rises to %zu; the opposite counts would "
                          "save a move",
                          loser->gid, loser->has, gainer->gid, gainer->has));
}

struct balance_flaw balance_flaw_of(const struct balancing *b)
{
    static struct tally all[CONFIG_GROUPS_MAX];
    struct balance_flaw first = count_owners(b, all);
    if (first.rule == NULL)
        first = check_counts(all, b->groups);
    if (first.rule == NULL)
        first = check_moves(all, b->groups);
    return first;
}

// --- The calls ---------------------------------------------------------------

static uint64_t old_owners[CONFIG_SHARDS_MAX];
static uint64_t new_owners[CONFIG_SHARDS_MAX];
static struct balancing last = {.before = old_owners, .after = new_owners};

// The arrays have their exact sizes, so that the memory check sees an overflow.
static void call_balance(const uint64_t *gids, uint64_t *result)
{
    size_t bytes = last.shards * sizeof *result;
    uint64_t *owners = xmemdup(old_owners, bytes);
    uint64_t *lent =
        last.groups > 0 ? xmemdup(gids, last.groups * sizeof *gids) : NULL;
    if (unit_is_recording())
        unit_call("balance(owners %s; groups %s)",
                  configs_shown_gids(owners, last.shards),
                  configs_shown_gids(gids, last.groups));
    balance(owners, last.shards, lent, last.groups);
    if (unit_is_recording())
        unit_result("owners %s", configs_shown_gids(owners, last.shards));
    memcpy(result, owners, bytes);
    free(owners);
    free(lent);
}

void judged_balance(uint64_t *owners, size_t shards, const uint64_t *gids,
                    size_t groups)
{
    unit_scenario("owners: each shard's gid, or 0");
    memcpy(old_owners, owners, shards * sizeof *owners);
    last.shards = shards;
    last.gids = gids;
    last.groups = groups;
    call_balance(gids, new_owners);
    struct balance_flaw found = balance_flaw_of(&last);
    rule_expect(found.rule, found.rule == NULL, "%s", found.observed);
    memcpy(owners, new_owners, shards * sizeof *owners);
}

void judged_balance_again(const uint64_t *gids)
{
    static uint64_t other[CONFIG_SHARDS_MAX];
    call_balance(gids, other);
    for (size_t s = 0; s < last.shards; s++)
        rule_expect(&DETERMINISTIC, other[s] == new_owners[s],
                    "shard %zu has the owner %" PRIu64
                    ", but the call before gave it to %" PRIu64,
                    s, other[s], new_owners[s]);
}
