// The core of Join and Leave, with examples and with all small inputs.
// balance_rules.h judges each call.
#include <string.h>

#include "grading/harness/check/graded.h"
#include "lab4-shardkv/tests/balance_rules.h"
#include "lab4-shardkv/tests/points.h"

enum {
    SHARDS = 64,
    FEW_SHARDS = 5, // up to these sizes, all inputs are tried
    FEW_GROUPS = 4,
};

// --- Examples --------------------------------------------------------------

static void without_groups_no_shard_has_an_owner(void *arg)
{
    uint64_t owners[] = {5, 0, 5, 6};
    judged_balance(owners, 4, NULL, 0);
    judged_balance(owners, 4, (const uint64_t[]){9}, 1);
}

static void more_groups_than_shards(void *arg)
{
    const uint64_t gids[] = {50, 40, 30, 20, 10};
    uint64_t owners[] = {30, 30, 0};
    judged_balance(owners, 3, gids, 5);
    judged_balance(owners, 3, gids, 5);
}

// Groups join one by one, and leave again.
static void shards_are_shared_evenly(void *arg)
{
    uint64_t gids[] = {900, 3, UINT64_MAX, 77, 4, 1, 512, 33, 2, 6, 1000, 34};
    enum { COUNT = sizeof gids / sizeof gids[0] };
    uint64_t owners[SHARDS] = {};
    for (size_t n = 1; n <= COUNT; n++)
        judged_balance(owners, SHARDS, gids, n);
    for (size_t n = COUNT - 1; n >= 1; n--)
        judged_balance(owners, SHARDS, gids, n);
}

// --- All small inputs ------------------------------------------------------

// Counts `digits` up, each of them below `base`. False: they are all 0 again.
static bool count_up(size_t *digits, size_t count, size_t base)
{
    for (size_t i = 0; i < count; i++) {
        digits[i] = (digits[i] + 1) % base;
        if (digits[i] != 0)
            return true;
    }
    return false;
}

// Each shard is unassigned, or belongs to a group that has left, or to any of
// the groups. With `reversed`, each call is repeated with the groups so
// ordered.
static void try_all_owners(const uint64_t *gids, size_t groups, size_t shards,
                           const uint64_t *reversed)
{
    uint64_t choices[FEW_GROUPS + 2] = {0, 12};
    memcpy(&choices[2], gids, groups * sizeof *gids);
    size_t digits[FEW_SHARDS] = {};
    do {
        uint64_t owners[FEW_SHARDS];
        for (size_t s = 0; s < shards; s++)
            owners[s] = choices[digits[s]];
        judged_balance(owners, shards, gids, groups);
        if (reversed != NULL)
            judged_balance_again(reversed);
    } while (count_up(digits, shards, groups + 2));
}

static void as_few_shards_move_as_possible(void *arg)
{
    uint64_t story[] = {1, 1, 1, 1, 1, 2, 2, 2, 2, 2};
    const uint64_t gids[FEW_GROUPS] = {2, 3, 1, 4};
    judged_balance(story, 10, (const uint64_t[]){1, 2, 3}, 3);
    for (size_t groups = 1; groups <= FEW_GROUPS; groups++)
        for (size_t shards = 1; shards <= FEW_SHARDS; shards++)
            try_all_owners(gids, groups, shards, NULL);
}

static void the_order_of_groups_does_not_matter(void *arg)
{
    const uint64_t gids[FEW_GROUPS] = {7, 1, UINT64_MAX, UINT64_MAX / 2};
    for (size_t groups = 2; groups <= FEW_GROUPS; groups++) {
        uint64_t reversed[FEW_GROUPS];
        for (size_t i = 0; i < groups; i++)
            reversed[i] = gids[groups - 1 - i];
        for (size_t shards = 1; shards < FEW_SHARDS; shards++)
            try_all_owners(gids, groups, shards, reversed);
    }
}

// --- The registry ----------------------------------------------------------

#define GRADED(weight_, kind_, name_, function, claim_)                        \
    WEIGHTED_TEST("4a", "1.4", weight_, kind_, name_, function, claim_)

static const struct graded_test tests[] = {
    GRADED(1, GRADED_SAFETY, "without groups no shard has an owner",
           without_groups_no_shard_has_an_owner,
           "When the last group has left, all shards are unassigned; the next "
           "group gets them all."),
    GRADED(1, GRADED_SAFETY, "shards are shared evenly",
           shards_are_shared_evenly,
           "The numbers of shards of any two groups differ by one at most."),
    GRADED(1, GRADED_SAFETY, "more groups than shards", more_groups_than_shards,
           "If there are more groups than shards, some have none."),
    GRADED(1, GRADED_SAFETY, "as few shards move as possible",
           as_few_shards_move_as_possible,
           "No other balanced result moves fewer shards."),
    GRADED(1, GRADED_SAFETY, "the order of groups does not matter",
           the_order_of_groups_does_not_matter,
           "The result depends on the owners and the set of groups, not on the "
           "order in which groups are listed."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab4 balance", tests,
                       sizeof tests / sizeof tests[0]);
}
