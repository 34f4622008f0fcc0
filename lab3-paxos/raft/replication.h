// replication.h - how a leader replicates its log to the other servers.
//
// Figure 2, "Leaders":
//
//  L1  A new leader sends a heartbeat to each server at once, and again
//      whenever it has sent nothing for a while.
//
//  L2  A client's command is appended to the leader's log, and answered after
//      it has been applied.
//
//  L3  If a server's next_index is within the log, the leader sends it the
//      entries from next_index on. If the server accepts them, next_index and
//      match_index rise. If its log differs before these entries, next_index
//      falls, and the leader tries again.
//
//  L4  An entry of the leader's own term is committed when a majority has it,
//      and so are all earlier entries. Entries of earlier terms are never
//      committed by counting servers (section 5.4.2 and Figure 8).
//
// Figure 2, "AppendEntries RPC", at the receiver:
//
//  A1  It refuses if the leader's term is lower than its own.
//
//  A2  It refuses if it has no entry at prev_log_index with prev_log_term.
//
//  A3  If an entry conflicts with a new one (same index, another term), it is
//      deleted, and all that follow it.
//
//  A4  New entries that are not in the log are appended.
//
//  A5  commit_index rises to leader_commit, but not beyond the last entry that
//      this request has shown to be the same as the leader's.
//
// Beyond Figure 2: while its guess of next_index holds, a leader may send more
// entries before the last ones are answered (dissertation, section 10.2.1). A
// server that refuses by A2 says where to try again, so that the leader skips
// all conflicting entries of a term at once (end of section 5.3). A heartbeat
// has match_index as its prev_log_index: up to there the logs are known to
// agree.
//
// Read next: snapshot.h.
#ifndef LAB3_RAFT_REPLICATION_H
#define LAB3_RAFT_REPLICATION_H

#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/raft/peer.pb-c.h"

struct raft;

enum {
    APPEND_ENTRIES = 64,    // in one request, at most
    APPEND_BYTES = 4 << 20, // limit for a request with several entries
    APPENDS_IN_FLIGHT = 2,  // requests with entries, to one server
};

// Makes this candidate the leader. It begins its term with a no-op, since L4
// and read.h need an entry of this term.
void replication_begin(struct raft *r, int64_t now_ms);

// Appends a copy of a command (L2). Returns its index; 0: not the leader.
uint64_t replication_propose(struct raft *r, struct slice command);

// Records that a client of `server` waits for the entry at `index`. The leader
// then reports the commit to that server at once, without waiting for the next
// heartbeat.
void replication_await(struct raft *r, unsigned server, uint64_t index);
// Whether such an awaited commit should be reported to `server` now.
bool replication_has_news(const struct raft *r, unsigned server);

// Builds the next request to server `to` (L1, L3). `entries` has room for
// APPEND_ENTRIES; the request borrows them from the log. False: none is due.
bool replication_next(struct raft *r, unsigned to, int64_t now_ms,
                      Raft__Entry **entries, Raft__AppendRequest *out);

// Answers the leader (A1 to A5). The entries are copied.
[[nodiscard]] Raft__AppendReply
replication_on_request(struct raft *r, const Raft__AppendRequest *request,
                       int64_t now_ms);

// Handles the reply of server `from` to `request`. NULL: the reply was lost.
void replication_on_reply(struct raft *r, unsigned from,
                          const Raft__AppendRequest *request,
                          const Raft__AppendReply *reply);

// Called when a server's match_index or durable.saved_index has risen (L4).
void replication_advance_commit(struct raft *r);

#endif
