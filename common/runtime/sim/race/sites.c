// sites.c - gives each place of an access a number that fits into the shadow.
#include <stdio.h>
#include <string.h>

#include "common/runtime/sim/race/private.h"
#include "common/runtime/sim/record.h"

enum {
    TABLE_SIZE = 2 * RACE_SITES_MAX,
};

static struct race_site sites[RACE_SITES_MAX];
static uint16_t site_count = 1;
static uint16_t table[TABLE_SIZE]; // numbers of sites, by their hashes

uint32_t race_offset(const void *where)
{
    const struct sim_code *code = &race_current->thread->node->code;
    const char *at = where;
    if (at <= code->begin || at >= code->end)
        return 0;
    return (uint32_t)(at - code->begin);
}

static size_t hash_of(const struct race_site *site)
{
    uint64_t hash = site->locked_at;
    for (size_t i = 0; i < RACE_FRAMES; i++)
        hash = hash * 1000003 + site->frames[i];
    return (size_t)(hash * 0x9e3779b97f4a7c15 >> 40);
}

uint16_t race_site_here(enum race_action action, race_frame frame)
{
    const struct race_thread *t = race_current;
    struct race_site site = {.action = action};
    sim_stack_walk(t->thread, frame, site.frames, RACE_FRAMES);
    if (t->held_count > 0)
        site.locked_at = t->held[t->held_count - 1]->locked_at;
    if (t->thread->task.method == NULL)
        memcpy(site.thread, t->thread->name, sizeof site.thread);

    size_t at = hash_of(&site) % TABLE_SIZE;
    for (; table[at] != 0; at = (at + 1) % TABLE_SIZE) // ends: half is empty
        if (memcmp(&sites[table[at]], &site, sizeof site) == 0)
            return table[at];
    if (site_count == RACE_SITES_MAX)
        return 0;
    sites[site_count] = site;
    table[at] = site_count;
    return site_count++;
}

const struct race_site *race_site_numbered(uint16_t number)
{
    return &sites[number];
}

void race_finding_complete(struct race_finding *finding)
{
    const struct process *node = race_current->thread->node;
    struct race_findings *all = &sim_record()->races;
    size_t offset = 0;
    finding->node = node->number;
    snprintf(finding->node_name, sizeof finding->node_name, "%s",
             node->self.name);
    snprintf(all->program, sizeof all->program, "%s",
             sim_code_find(node->code.begin, &offset));
}

void race_found(uint16_t earlier, enum race_action action, race_frame frame)
{
    struct race_finding *race = &sim_record()->races.race;
    if (race->count > 0)
        return;
    if (earlier != 0)
        race->steps[race->count++].site = sites[earlier];
    race->steps[race->count++].site = sites[race_site_here(action, frame)];
    race_finding_complete(race);
}
