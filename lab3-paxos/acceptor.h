// acceptor.h - the acceptor: a peer's votes on one instance. And ballots.
//
// "Paxos Made Simple", section 2.2, phases 1b and 2b. A proposer sends a
// ballot; the acceptor answers with a Vote (peer.proto).
//
//  A1  `promised` never falls. The acceptor promises only ballots above it, and
//      accepts no ballot below it.
//
//  A2  Accepting a ballot promises it: `accepted` <= `promised`.
//
//  A3  `value` is the value accepted last, and so the one with the highest
//      ballot of all that this acceptor has accepted.
//
//  A4  Once `decided`, `value` is the decided value and never changes.
//
// This is a core: plain functions without threads, clocks or messages. The
// peer calls them with its lock held.
//
// Read next: proposer.h.
#ifndef LAB3_ACCEPTOR_H
#define LAB3_ACCEPTOR_H

#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/peer.pb-c.h"

// --- Ballots ---------------------------------------------------------------

// A ballot is the number of a proposal (the paper's n). It is computed from the
// round (one attempt) and the proposing peer: round * PAXOS_PEERS_MAX + peer.
// So no two peers use the same ballot, ballots are compared as numbers, and
// there is always a higher one. Logs show ROUND.PEER.

constexpr uint64_t BALLOT_NONE = 0; // lower than every ballot in use

uint64_t ballot_round(uint64_t ballot); // 1, 2, ...
unsigned ballot_peer(uint64_t ballot);  // the peer's place in the list

// The lowest ballot of `peer` in a round above that of `seen`.
uint64_t ballot_above(uint64_t seen, unsigned peer);

// False for a ballot that no peer sends: its round is 0, or so high that no
// peer ever reaches it.
constexpr uint64_t BALLOT_ROUND_MAX = UINT64_C(1) << 48;
bool ballot_is_valid(uint64_t ballot);

// --- Acceptors -------------------------------------------------------------

// The functions below set the fields.
struct acceptor {
    uint64_t promised; // BALLOT_NONE at first
    uint64_t accepted; // BALLOT_NONE: no value was accepted
    struct buf value;
    bool decided;
};

void acceptor_init(struct acceptor *a);
void acceptor_release(struct acceptor *a);

// A vote begins as `Px__Vote vote = PX__VOTE__INIT;`: OK, and all else empty.
// Its value is bytes of protobuf-c: `vote.value.data` and `vote.value.len`. The
// functions below return votes that borrow these bytes from the acceptor, until
// it changes.

// Phase 1b. OK: the acceptor promises to reject lower ballots, and says which
// value it accepted last, and with which ballot. REJECTED: it has promised this
// ballot or a higher one. DECIDED: with the decided value.
[[nodiscard]] Px__Vote acceptor_prepare(struct acceptor *a, uint64_t ballot);

// Phase 2b. OK: the value (copied) is accepted; the acceptor need not have
// promised this ballot before. REJECTED: it has promised a higher one. DECIDED:
// with the decided value.
[[nodiscard]] Px__Vote acceptor_accept(struct acceptor *a, uint64_t ballot,
                                       struct slice value);

// Learns that `value` (copied) was decided. False: another value was decided
// before, and stays; then some peer has broken a rule.
bool acceptor_decide(struct acceptor *a, struct slice value);

#endif
