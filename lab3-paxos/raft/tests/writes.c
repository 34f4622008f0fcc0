#include "lab3-paxos/raft/tests/writes.h"

#include <inttypes.h>

#include "common/runtime/alloc.h"
#include "lab3-paxos/raft/tests/servers.h"

enum { LISTED_ENTRIES = 4 }; // a write with more is loaded in one listed call

static struct disk {
    struct write *writes; // the completed ones
    size_t count, room;
    bool is_writing;
    struct write current; // if is_writing
} disks[RAFT_SERVERS_MAX];

static void drop_completed(struct disk *d)
{
    while (d->count > 0)
        write_release(&d->writes[--d->count]);
}

static void drop_current(struct disk *d)
{
    if (d->is_writing)
        write_release(&d->current);
    d->is_writing = false;
}

void writes_clear(unsigned i)
{
    drop_current(&disks[i]);
    drop_completed(&disks[i]);
}

// --- Writing -----------------------------------------------------------------

static void begin_write(unsigned i)
{
    disks[i].current = write_begin(i);
    disks[i].is_writing = true;
}

static void put_current(unsigned i)
{
    struct disk *d = &disks[i];
    if (d->current.unsaved.snapshot_index != 0)
        drop_completed(d);
    if (d->count == d->room) {
        d->room = 2 * d->room + 1;
        d->writes = xrealloc(d->writes, d->room * sizeof *d->writes);
    }
    d->writes[d->count++] = d->current;
    d->is_writing = false;
    write_put(i, &d->current, UINT64_MAX);
}

void writes_preset(unsigned i)
{
    struct raft *r = &servers[i].raft;
    struct durable *d = &r->durable;
    *d =
        (struct durable){.vote_change = r->current_term > 0 || r->new_disk != 0,
                         .changed_index = 1};
    begin_write(i);
    put_current(i);
    uint64_t last = raft_log_last_index(&r->log);
    *d = (struct durable){.saved_index = last,
                          .changed_index = last + 1,
                          .saved_snapshot = r->log.snapshot_index};
}

static void complete_write(unsigned i, bool is_listed)
{
    struct raft *r = &servers[i].raft;
    const struct unsaved *u = &disks[i].current.unsaved;
    put_current(i);
    if (is_listed) {
        noted_durable_done(r, u);
        return;
    }
    uint64_t committed = r->commit_index;
    durable_done(r, u);
    if (r->commit_index != committed) {
        unit_call("server %u: durable_done(up to entry %" PRIu64 ")", i,
                  u->last_index);
        unit_effect("commit_index %" PRIu64, r->commit_index);
    }
}

bool writes_step(unsigned i, bool is_listed)
{
    if (disks[i].is_writing) {
        complete_write(i, is_listed);
        return true;
    }
    if (!durable_has_next(&servers[i].raft))
        return false;
    if (is_listed)
        unit_call("server %u: durable_next() begins a write", i);
    begin_write(i);
    return true;
}

bool writes_flush(unsigned i, uint64_t change, bool is_listed)
{
    // ends: the second write from now saves every change
    while (servers[i].raft.durable.saved < change)
        if (!writes_step(i, is_listed && disks[i].is_writing))
            return false;
    return true;
}

// --- Crashes -----------------------------------------------------------------

void writes_crash(unsigned i, unsigned records)
{
    struct disk *d = &disks[i];
    struct unsaved *u = &d->current.unsaved;
    unit_call("server %u crashes", i);
    if (d->is_writing && records > 0) {
        // A snapshot replaces the file, with all of its entries, in one step.
        if (u->snapshot_index == 0 &&
            u->last_index + 2 > u->first_index + records)
            u->last_index = u->first_index + records - 2;
        put_current(i);
        unit_effect("the write in progress is on the disk up to entry %" PRIu64,
                    u->last_index);
    }
    drop_current(d);
    struct raft *r = &servers[i].raft;
    const struct raft_spec spec = {r->servers, i, TICK_MS,
                                   random_next(&r->random)};
    raft_release(r);
    raft_init(r, &spec, now_ms);
    servers[i].is_up = false;
}

static bool load_entries(struct raft *r, const struct write *w)
{
    const struct unsaved *u = &w->unsaved;
    bool are_many = u->last_index >= u->first_index + LISTED_ENTRIES;
    if (are_many)
        unit_calls_begin("server %u: durable_load_entry(index %" PRIu64
                         "), and so on up to index %" PRIu64,
                         r->me, u->first_index, u->last_index);
    for (uint64_t k = u->first_index; k <= u->last_index; k++) {
        const struct entry *e = raft_log_at(&w->log, k);
        if (!noted_durable_load_entry(r, k, e->message.term, entry_command(e)))
            return false;
    }
    if (are_many)
        unit_calls_end();
    return true;
}

static bool load_write(struct raft *r, const struct write *w)
{
    const struct unsaved *u = &w->unsaved;
    const struct entry *snapshot = w->log.snapshot;
    if (u->vote_changed || snapshot != NULL) {
        if (!noted_durable_load_vote(r, u->current_term, u->voted_for))
            return false;
        durable_load_new_disk(r, u->new_disk);
    }
    if (snapshot != NULL && !noted_durable_load_snapshot(
                                r, u->snapshot_index, snapshot->message.term,
                                entry_command(snapshot)))
        return false;
    return load_entries(r, w);
}

void writes_restart(unsigned i)
{
    for (size_t k = 0; k < disks[i].count; k++)
        if (!load_write(&servers[i].raft, &disks[i].writes[k]))
            return;
    servers[i].is_up = true;
}
