#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/changer.h"

#include <inttypes.h>
#include <string.h>

#include "grading/swarm.h"

static uint64_t roll(struct changer *a, uint64_t n)
{
    return swarm_roll(a->c, "adm", ++a->rolls, n);
}

static bool *is_in(struct changer *a, char group)
{
    return &a->fleet.in[group - 'a'];
}

static unsigned count_in(struct changer *a)
{
    unsigned count = 0;
    for (const char *g = a->fleet.all; *g != '\0'; g++)
        count += *is_in(a, *g);
    return count;
}

// --- Answers ---------------------------------------------------------------

static void expect_owners(struct changer *a, const struct owners *got,
                          const struct owners *wanted)
{
    const char *request = client_operation(a->c, "adm");
    cluster_expect_eq(a->c, got->number, wanted->number,
                      "the configuration in the answer to %s", request);
    for (unsigned s = 0; s < SHARDS; s++)
        cluster_expect_eq(a->c, got->gids[s], wanted->gids[s],
                          "the owner of shard %u in the answer to %s", s,
                          request);
}

static void end_request(struct changer *a)
{
    struct owners got = end_with_owners(a->c);
    struct owners wanted = a->configs[a->newest];
    if (a->runs == CHANGER_QUERY && a->number < a->newest) {
        wanted = a->configs[a->number];
    } else if (a->runs == CHANGER_MOVE) {
        wanted.number += owner_of(&wanted, (unsigned)a->number) != a->group;
        wanted.gids[a->number] = (uint64_t)(a->group - 'a') + 1;
    } else if (a->runs != CHANGER_QUERY) {
        wanted = got; // part 4a checks the balance
        wanted.number = a->newest + 1;
    }
    expect_owners(a, &got, &wanted);
    if (got.number > a->newest)
        a->configs[++a->newest] = got;
    a->runs = CHANGER_IDLE;
}

// --- Requests --------------------------------------------------------------

// A Join of a group that is absent; otherwise a Leave, or a Move to it.
static void begin_change_of(struct changer *a, char group, bool may_leave)
{
    const char name[] = {group, '\0'};
    a->group = group;
    if (!*is_in(a, group)) {
        a->runs = CHANGER_JOIN;
        *is_in(a, group) = true;
        begin_join(a->c, name);
    } else if (may_leave && (a->shrinks || roll(a, 2) == 0)) {
        a->runs = CHANGER_LEAVE;
        *is_in(a, group) = false;
        begin_leave(a->c, name);
    } else {
        a->runs = CHANGER_MOVE;
        a->number = roll(a, SHARDS);
        begin_move(a->c, (unsigned)a->number, group);
    }
}

static char any_group(struct changer *a)
{
    return a->fleet.all[roll(a, strlen(a->fleet.all))];
}

void changer_begin_change(struct changer *a)
{
    begin_change_of(a, any_group(a), count_in(a) > 1);
}

// Now and then the last group leaves.
static void begin_request(struct changer *a)
{
    a->rolls = ++a->requests << 8; // so a request that is left out shifts none
    bool changes = a->changes_left > 0 && a->newest + 8 < CHANGER_CONFIGS_MAX &&
                   roll(a, 4) > 0;
    a->changes_left -= changes;
    if (!swarm_grants("adm", a->requests, changes ? "a change" : "Query"))
        return;
    if (changes) {
        char group = any_group(a);
        a->shrinks = a->shrinks && count_in(a) > 1;
        if (a->shrinks && a->first_leaver != 0)
            group = a->first_leaver;
        while (a->shrinks && !*is_in(a, group)) // ends: two groups are in
            group = any_group(a);
        begin_change_of(a, group, count_in(a) > 1 || roll(a, 3) == 0);
        return;
    }
    a->runs = CHANGER_QUERY;
    a->number = roll(a, 2) == 0 ? CONFIG_NEWEST : roll(a, a->newest + 2);
    begin_query(a->c, a->number);
}

void changer_step(struct changer *a)
{
    if (change_runs(a->c))
        return;
    if (a->runs != CHANGER_IDLE)
        end_request(a);
    if (count_in(a) == 0)
        changer_begin_change(a);
    else if (swarm_roll(a->c, "adm's rest", ++a->ticks, (uint64_t)a->rest) == 0)
        begin_request(a);
}

void changer_finish(struct changer *a)
{
    if (a->runs != CHANGER_IDLE)
        end_request(a);
    if (count_in(a) > 0)
        return;
    changer_begin_change(a);
    end_request(a);
}

void changer_join(struct changer *a, char group)
{
    if (a->runs != CHANGER_IDLE)
        end_request(a);
    if (*is_in(a, group))
        return;
    begin_change_of(a, group, false);
    end_request(a);
}

void changer_init(struct changer *a, struct cluster *c, const char *groups)
{
    memset(a, 0, sizeof *a);
    a->c = c;
    a->fleet.all = groups;
    a->rest = swarm_draw(c, "ticks between requests of adm", 1, 31);
    int joined =
        swarm_draw(c, "groups that have joined", 1, (int)strlen(groups));
    for (int i = 0; i < joined; i++)
        changer_join(a, groups[i]);
}
