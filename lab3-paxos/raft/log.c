#include "lab3-paxos/raft/log.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/postmortem.h"

enum {
    ROOM_MIN = 256, // bytes of an entry
    ROOM_MAX = 4096,
};

// --- Entries ---------------------------------------------------------------

// Rounds small entries up to a few sizes. Otherwise malloc's per-thread caches,
// one for each size, would keep growing over a million commands.
static size_t room_for(size_t size)
{
    size_t room = ROOM_MIN;
    while (room < size && room < ROOM_MAX)
        room *= 2;
    return room < size ? size : room;
}

struct entry *entry_new(uint64_t term, struct slice command)
{
    struct entry *e = xmalloc(room_for(sizeof *e + command.size));
    unsigned char *bytes = (unsigned char *)(e + 1);
    if (command.size > 0)
        memcpy(bytes, command.data, command.size);
    raft__entry__init(&e->message);
    e->message.term = term;
    e->message.command = (ProtobufCBinaryData){command.size, bytes};
    e->users = 1;
    return e;
}

struct entry *entry_hold(struct entry *e)
{
    e->users++;
    return e;
}

void entry_drop(struct entry *e)
{
    if (e != NULL && --e->users == 0)
        free(e);
}

struct slice entry_command(const struct entry *e)
{
    return slice_of(e->message.command.data, e->message.command.len);
}

// --- The log ---------------------------------------------------------------

void raft_log_init(struct raft_log *l)
{
    *l = (struct raft_log){};
}

void raft_log_release(struct raft_log *l)
{
    for (size_t i = 0; i < l->count; i++)
        entry_drop(l->entries[i]);
    free(l->entries);
    entry_drop(l->snapshot);
    raft_log_init(l);
}

uint64_t raft_log_last_index(const struct raft_log *l)
{
    return l->snapshot_index + l->count;
}

uint64_t raft_log_last_term(const struct raft_log *l)
{
    return raft_log_term(l, raft_log_last_index(l));
}

struct entry *raft_log_at(const struct raft_log *l, uint64_t index)
{
    if (index <= l->snapshot_index || index > raft_log_last_index(l))
        return NULL;
    return l->entries[index - l->snapshot_index - 1];
}

const struct entry *raft_log_to_apply(const struct raft_log *l, uint64_t index)
{
    if (index > raft_log_last_index(l))
        postmortem_abort("commit_index has reached %" PRIu64
                         ", but the log ends at index %" PRIu64
                         "; a committed entry must be in the log",
                         index, raft_log_last_index(l));
    return index == l->snapshot_index ? l->snapshot : raft_log_at(l, index);
}

uint64_t raft_log_term(const struct raft_log *l, uint64_t index)
{
    const struct entry *e =
        index == l->snapshot_index ? l->snapshot : raft_log_at(l, index);
    return e != NULL ? e->message.term : 0;
}

bool raft_log_has(const struct raft_log *l, uint64_t index, uint64_t term)
{
    if (index == 0 || term == 0)
        return index == 0 && term == 0;
    return raft_log_term(l, index) == term;
}

size_t raft_log_messages(const struct raft_log *l, uint64_t first,
                         size_t max_count, size_t max_bytes,
                         Raft__Entry **messages)
{
    size_t bytes = 0;
    size_t count = 0;
    struct entry *e = raft_log_at(l, first);
    while (e != NULL && count < max_count) {
        bytes += entry_command(e).size;
        if (count > 0 && bytes > max_bytes)
            break;
        messages[count++] = &e->message;
        e = raft_log_at(l, first + count);
    }
    return count;
}

void raft_log_append(struct raft_log *l, struct entry *e)
{
    if (l->count == l->room) {
        l->room = l->room == 0 ? 16 : 2 * l->room;
        l->entries = xrealloc(l->entries, l->room * sizeof(struct entry *));
    }
    l->entries[l->count++] = e;
    l->bytes += entry_command(e).size;
}

// Deletes `count` entries, beginning with entries[first].
static void delete_entries(struct raft_log *l, size_t first, size_t count)
{
    for (size_t i = first; i < first + count; i++) {
        l->bytes -= entry_command(l->entries[i]).size;
        entry_drop(l->entries[i]);
    }
    l->count -= count;
    if (l->count > first)
        memmove(l->entries + first, l->entries + first + count,
                (l->count - first) * sizeof(struct entry *));
}

void raft_log_truncate(struct raft_log *l, uint64_t index)
{
    assert(index > l->snapshot_index);
    size_t first = (size_t)(index - l->snapshot_index - 1);
    if (first < l->count)
        delete_entries(l, first, l->count - first);
}

void raft_log_replace(struct raft_log *l, uint64_t index,
                      struct entry *snapshot)
{
    assert(index > l->snapshot_index);
    bool follows = raft_log_has(l, index, snapshot->message.term);
    size_t count = follows ? (size_t)(index - l->snapshot_index) : l->count;
    delete_entries(l, 0, count);
    entry_drop(l->snapshot);
    l->snapshot = snapshot;
    l->snapshot_index = index;
}
