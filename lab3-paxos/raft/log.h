// log.h - a server's log: its entries in memory.
//
// Entries have the indexes 1, 2, 3, ... A prefix of the log may be replaced by
// a snapshot: the state of a state machine that has applied that prefix
// (section 7 of the paper). A snapshot is stored as one entry, whose command is
// that state and whose term is that of the last entry it replaces:
//
//     index     1 2 3 4 5   6   7   8
//     term      .       2   2   3   3
//               '-------'   '-------'
//               snapshot    entries
//
// An entry never changes. The log and outgoing messages share it, so it has a
// reference count. Not thread-safe: the caller holds a lock.
//
// Read next: progress.h.
#ifndef LAB3_RAFT_LOG_H
#define LAB3_RAFT_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/raft/peer.pb-c.h"

struct entry {
    Raft__Entry message; // must be first: pointers to it are cast back
    unsigned users;
};

// Returns an entry with one reference, the caller's. `command` is copied.
[[nodiscard]] struct entry *entry_new(uint64_t term, struct slice command);
struct entry *entry_hold(struct entry *e); // adds a reference; returns `e`
void entry_drop(struct entry *e); // the last reference frees it; NULL is fine
struct slice entry_command(const struct entry *e); // borrowed

struct raft_log {
    uint64_t snapshot_index; // the last index the snapshot covers; 0: none
    struct entry *snapshot;  // NULL: none
    struct entry **entries;  // after the snapshot: entries[0] has the index
                             // snapshot_index + 1
    size_t count, room;
    size_t bytes; // of the commands in `entries`
};

void raft_log_init(struct raft_log *l);
void raft_log_release(struct raft_log *l);

uint64_t raft_log_last_index(const struct raft_log *l); // 0 if the log is empty
uint64_t raft_log_last_term(const struct raft_log *l);  // 0 if the log is empty

// Returns the term of the entry at `index`, or 0 if that entry is beyond the
// end or replaced by the snapshot. (The term of the last replaced entry is
// still known.) Terms in a log start at 1 and never decrease.
uint64_t raft_log_term(const struct raft_log *l, uint64_t index);
// Whether an entry with this index and term is known to be in the log. Each log
// has index 0 with term 0.
bool raft_log_has(const struct raft_log *l, uint64_t index, uint64_t term);

// The entry at `index`, borrowed; NULL: it is in the snapshot, or beyond the
// end.
struct entry *raft_log_at(const struct raft_log *l, uint64_t index);
// For peer.c: a committed entry, or the snapshot at snapshot_index.
const struct entry *raft_log_to_apply(const struct raft_log *l, uint64_t index);

// Fills `messages` with up to `max_count` entries from index `first` on, all
// borrowed, and returns their number. Their commands total at most `max_bytes`,
// unless the first one alone is larger.
size_t raft_log_messages(const struct raft_log *l, uint64_t first,
                         size_t max_count, size_t max_bytes,
                         Raft__Entry **messages);

// Appends an entry. The log takes over the caller's reference.
void raft_log_append(struct raft_log *l, struct entry *e);

// Deletes the entry at `index`, which is not in the snapshot, and all that
// follow it.
void raft_log_truncate(struct raft_log *l, uint64_t index);

// Replaces the entries up to `index`, which is above snapshot_index, with
// `snapshot`, and takes over the caller's reference. Later entries stay if the
// entry at `index` has the snapshot's term; otherwise all are deleted.
void raft_log_replace(struct raft_log *l, uint64_t index,
                      struct entry *snapshot);

#endif
