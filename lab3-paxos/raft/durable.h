// durable.h - what must be on disk before a message is sent.
//
// Figure 2: persistent state is "updated on stable storage before responding to
// RPCs". A server that forgets its vote may vote twice in a term, and then two
// leaders are elected; one that forgets an entry breaks the majority by which
// the entry was committed.
//
//  D1  Before a server answers a request, all changes of its persistent state
//      so far must be durable. (For a heartbeat that follows a durable entry,
//      the changes of current_term and voted_for are enough: the answer
//      acknowledges nothing new.)
//
//  D2  A server sends a request after its current_term and voted_for are
//      durable. Entries may be sent earlier: the leader writes them to its disk
//      while the others write them to theirs (dissertation, section 10.2.1).
//
//  D3  A leader counts itself as having an entry once the entry is durable.
//
// The core numbers the changes: 1, 2, 3, ... Its owner (peer.c) writes them to
// the disk in that order, from a single thread:
//
//     struct unsaved u = durable_next(r);
//     write u.current_term, ... and flush        without the owner's lock
//     durable_done(r, &u);
//
// The owner sends a message once durable.saved has reached the number that
// durable_before_reply or durable_before_request returned for it.
//
// Read next: storage.h.
#ifndef LAB3_RAFT_DURABLE_H
#define LAB3_RAFT_DURABLE_H

#include <stdint.h>

#include "common/runtime/buf.h"

struct raft;

// The next changes to write. The entries first_index to last_index replace all
// entries on disk from first_index on; the range may be empty.
struct unsaved {
    uint64_t change;   // the number of the last change included
    bool vote_changed; // current_term, voted_for or new_disk
    uint64_t current_term;
    int voted_for;
    uint64_t new_disk;
    uint64_t first_index;
    uint64_t last_index;
    uint64_t snapshot_index; // not 0: a new snapshot, which replaces all
                             // records on disk; first_index follows it
};

// Whether there is anything to write.
bool durable_has_next(const struct raft *r);
struct unsaved durable_next(struct raft *r);
void durable_done(struct raft *r, const struct unsaved *u);

// After raft_init, the owner loads the records on disk in the order in which
// they were written. An entry replaces all loaded entries from its index on.
// False: the record is invalid, since no server would have written it here.
bool durable_load_vote(struct raft *r, uint64_t current_term, int voted_for);
void durable_load_new_disk(struct raft *r, uint64_t new_disk);
bool durable_load_entry(struct raft *r, uint64_t index, uint64_t term,
                        struct slice command);
bool durable_load_snapshot(struct raft *r, uint64_t index, uint64_t term,
                           struct slice state);

// The core calls these functions whenever it has changed the persistent state.
void durable_vote_changed(struct raft *r); // current_term, voted_for, new_disk
void durable_log_changed(struct raft *r, uint64_t index); // from `index` on
void durable_snapshot_changed(struct raft *r);

// The number of the change that must be durable before an answer or a request
// is sent (D1, D2). The answer to a heartbeat that acknowledges nothing new
// counts as a request.
uint64_t durable_before_reply(const struct raft *r);
uint64_t durable_before_request(const struct raft *r);

#endif
