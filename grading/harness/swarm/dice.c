// dice.c - random numbers that depend only on the seed and on a name.
#include <string.h>

#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

struct random dice_for(const struct cluster *c, const char *what, uint64_t k)
{
    struct random dice;
    uint64_t key = random_mix(cluster_seed(c), random_hash(what, strlen(what)));
    random_init(&dice, random_mix(key, k));
    return dice;
}

bool dice_percent(struct random *dice, int percent)
{
    return (int)random_below(dice, 100) < percent;
}

int dice_between(struct random *dice, int least, int most)
{
    return least + (int)random_below(dice, (uint64_t)(most - least) + 1);
}

// Picks one of the ranges from x to 2x that cover all numbers, then a number.
int dice_scaled(struct random *dice, int least, int most)
{
    int64_t starts[34] = {least};
    int ranges = 0;
    while (starts[ranges] <= most) { // ends: an int has 32 bits
        int64_t start = starts[ranges];
        starts[++ranges] = start > 0 ? 2 * start : 1;
    }
    int range = dice_between(dice, 0, ranges - 1);
    int64_t last = starts[range + 1] - 1;
    return dice_between(dice, (int)starts[range],
                        last < most ? (int)last : most);
}

// Each node gets a ticket, and the highest one wins. So a node that is missing
// from the set changes the result only if it would have won.
uint64_t dice_one_of(struct random *dice, uint64_t set)
{
    uint64_t key = random_next(dice);
    uint64_t winner = 0;
    uint64_t highest = 0;
    for (EACH_NODE(i, set)) {
        uint64_t ticket = random_mix(key, (uint64_t)i);
        if (winner == 0 || ticket > highest) {
            winner = set_of(i);
            highest = ticket;
        }
    }
    return winner;
}

uint64_t dice_some_of(struct random *dice, uint64_t set)
{
    uint64_t some = random_next(dice) & set;
    return some | dice_one_of(dice, set);
}

int swarm_draw(struct cluster *c, const char *what, int least, int most)
{
    if (least < 0 || most < least)
        cluster_fail(c, "swarm_draw of %s: expected 0 <= %d <= %d", what, least,
                     most);
    struct random dice = dice_for(c, what, 0);
    int number = dice_scaled(&dice, least, most);
    cluster_log_as(c, FACT_DETAIL, "drawn: %s: %d", what, number);
    return number;
}

bool swarm_draws(struct cluster *c, const char *what, int percent)
{
    struct random dice = dice_for(c, what, 0);
    bool is_drawn = dice_percent(&dice, percent);
    if (is_drawn)
        cluster_log_as(c, FACT_DETAIL, "drawn: %s", what);
    return is_drawn;
}

uint64_t swarm_roll(struct cluster *c, const char *client, uint64_t k,
                    uint64_t n)
{
    struct random dice = dice_for(c, client, k);
    return random_below(&dice, n);
}

bool swarm_grants(const char *client, uint64_t k, const char *words)
{
    return world_grants(PLAN_OP, client, k, words);
}
