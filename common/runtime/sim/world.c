#include "common/runtime/world.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/runtime/clock.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/code.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/offer.h"
#include "common/runtime/sim/plan.h"
#include "common/runtime/sim/record.h"
#include "common/runtime/sim/sim.h"
#include "common/runtime/sim/waits.h"

bool world_is_simulated(void)
{
    return true;
}

char *world_refuses(const char *program)
{
    return sim_code_refusal(program);
}

bool world_grants(enum plan_kind what, const char *who, uint64_t k,
                  const char *words)
{
    return plan_grant(what, who, k, words);
}

// --- Searches ---------------------------------------------------------------

static struct world_offers offers;
static bool searched;
static bool has_offered; // and `searched` may be over
static void (*at_offer)(void *arg);
static void *at_offer_arg;

void sim_at_offer(void (*begin)(void *arg), void *arg)
{
    at_offer = begin;
    at_offer_arg = arg;
}

bool world_repeats(void)
{
    return sim_heap_is_reused();
}

int64_t world_look_ms(int64_t ms)
{
    return has_offered ? 10 * ms : ms;
}

void world_await_end(int64_t look_ms)
{
    clock_sleep_ms(look_ms);
}

void world_may_end(void)
{
}

static void offer(enum plan_kind kind, int64_t value)
{
    if (value != 0)
        plan_offer(kind, value, sim_now_ns);
}

void world_offer(const struct world_offers *o)
{
    plan_offer_nothing();
    searched = o != NULL;
    if (!searched)
        return;
    has_offered = true;
    offers = *o;
    plan_spare(o->spared);
    offer(PLAN_LOSE_REQUEST, 1);
    offer(PLAN_LOSE_REPLY, 1);
    offer(PLAN_LATE, o->late_ms);
    offer(PLAN_DELAY, o->overtaken_us);
    offer(PLAN_STALL, o->stall_us);
    offer(PLAN_CRASH, o->crashes);
    offer(PLAN_RESTART, o->restarts);
    offer(PLAN_PAUSE, o->pause_ms[0]);
    offer(PLAN_PAUSE, o->pause_ms[1]);
    if (at_offer != NULL)
        at_offer(at_offer_arg);
}

bool world_is_searched(void)
{
    return searched;
}

int64_t world_choose(enum plan_kind what, const char *who, uint64_t k)
{
    char node[PLAN_WHO_MAX];
    if (plan_rows[what].subject != PLAN_OF_NODE)
        return plan_choose(what, who, k);
    size_t size = strcspn(who, ":");
    if (!plan_is_listed(offers.nodes, who, size))
        return 0;
    int64_t value = plan_choose(what, who, k);
    if (value == 0)
        return 0;
    int heap = sim_heap_use(HEAP_TEST);
    snprintf(node, sizeof node, "%.*s", (int)size, who);
    offers.chosen(offers.arg, what, node, value);
    sim_heap_use(heap);
    return value;
}

int64_t world_faults_last_until_ms(void)
{
    const struct sim_record *r = sim_record();
    int64_t last_us = 0;
    for (size_t i = 0; i < r->event_count; i++) {
        const struct plan_event *e = &r->events[i];
        int64_t us = e->value * plan_rows[e->kind].lasts_us;
        if (us > 0 && e->at_us + us > last_us)
            last_us = e->at_us + us;
    }
    return last_us > 0 ? (SIM_START_NS / 1000 + last_us) / 1000 + 1 : 0;
}

// --- What has happened ------------------------------------------------------

bool world_has_stalled(const char *node, int64_t least_ms, int64_t since_ms)
{
    const struct sim_record *r = sim_record();
    int64_t since_us = since_ms * 1000 - SIM_START_NS / 1000;
    size_t size = strlen(node);
    for (size_t i = 0; i < r->event_count; i++) {
        const struct plan_event *e = &r->events[i];
        if (e->kind == PLAN_STALL && e->value >= least_ms * 1000 &&
            e->at_us >= since_us && strncmp(e->who, node, size) == 0 &&
            !isalnum((unsigned char)e->who[size]))
            return true;
    }
    return false;
}

void world_note_answer(uint64_t hash)
{
    struct sim_record *r = sim_record();
    if (r->tested == 0)
        r->answers += random_mix(hash, 1); // clients come in any order
}

size_t world_block_size(const void *p)
{
    return sim_heap_block_size(p);
}

void world_print_waits(FILE *out)
{
    sim_print_waits(out, false);
}

void world_mark(const char *mark)
{
    struct sim_record *r = sim_record();
    for (size_t i = 0; i < r->mark_count; i++)
        if (strcmp(r->marks[i], mark) == 0)
            return;
    if (r->mark_count < RECORD_MARKS_MAX)
        snprintf(r->marks[r->mark_count++], RECORD_MARK_BYTES, "%s", mark);
}

void world_stuck(const char *why)
{
    snprintf(sim_record()->stuck, RECORD_STUCK_BYTES, "%s", why);
}
