// volatiles.c - lets a volatile flag order threads, but finds lost updates.
//
// C does not promise that a flag such as `volatile bool stop` works. But it
// does in practice, and must cost no points. So a write releases the variable,
// and a read acquires it.
//
// An *update*, such as `count++`, is a read and then a write with no branch
// between them, unlike `if (!stop) stop = true`. Two updates race unless
// something other than the second one's own read orders them.
#include "common/runtime/sim/race/private.h"

static struct race_update *find_update(struct race_node *n, const void *data)
{
    for (unsigned i = 0; i < n->update_count; i++)
        if (n->updates[i].variable == data)
            return &n->updates[i];
    return NULL;
}

// Whether the variable's last update, if it had any, happens before this point.
static bool follows_last_update(const struct race_thread *t, const void *data)
{
    const struct race_update *last = find_update(t->node, data);
    return last == NULL || last->epoch <= t->clock[last->slot];
}

static void check_update(struct race_thread *t, const void *data,
                         race_frame frame)
{
    struct race_node *n = t->node;
    struct race_update *last = find_update(n, data);
    if (last != NULL && (t->read_too_early || !follows_last_update(t, data)))
        race_found(last->site, RACE_UPDATE, frame);
    if (last == NULL && n->update_count == RACE_UPDATES_MAX)
        return;
    if (last == NULL) {
        last = &n->updates[n->update_count++];
        race_share(data); // only a shared stack is forgotten at its end
    }
    *last = (struct race_update){
        .variable = data,
        .slot = t->slot,
        .epoch = t->clock[t->slot],
        .site = race_keeps_sites ? race_site_here(RACE_UPDATE, frame) : 0};
}

void race_volatile_read(const void *data)
{
    struct race_thread *t = race_checked();
    if (t == NULL)
        return;
    t->last_read = data;
    t->read_too_early = !follows_last_update(t, data);
    race_acquire(data);
}

void race_volatile_write(const void *data, race_frame frame)
{
    struct race_thread *t = race_checked();
    if (t == NULL)
        return;
    if (t->last_read == data && !race_is_private(t, data))
        check_update(t, data, frame);
    t->last_read = NULL;
    race_release(data);
}

void race_updates_clear(struct race_node *n, const void *data, size_t size)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < n->update_count; i++)
        if ((uintptr_t)n->updates[i].variable - (uintptr_t)data >= size)
            n->updates[kept++] = n->updates[i];
    n->update_count = kept;
}
