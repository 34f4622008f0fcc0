// raft_engine.h - Raft as the engine of a replicated state machine (engine.h).
//
// Slot n is entry n + 1 of Raft's log. A leader's log has no gaps, so a batch
// may land in a later slot than the one that it was proposed for. A replica may
// restart from its disk, and the log stays short:
//
//  N1  The state machine gets the entries in order, each of them once. A
//      snapshot stands for the entries that it has replaced.
//
//  N2  A batch is proposed again only if its last proposal may be lost: the
//      term has ended, or there was no answer. So it may be in the log twice.
//      Only the state machine can detect that (common/kv/sessions.h). The
//      batch's clients get no refusal, since the other copy may run.
//
//  N3  When the log takes more memory than the last snapshot, or the state has
//      lost half of its data since, a new snapshot replaces the log. So the log
//      is bounded even if replicas are down, and the cost of snapshots is
//      proportional to the bytes written.
//
// Read next: ../rsm.h.
#ifndef LAB3_RAFT_RAFT_ENGINE_H
#define LAB3_RAFT_RAFT_ENGINE_H

#include "lab3-paxos/engine.h"

enum {
    LOG_BYTES_MIN = 256 << 10, // the default of engine_spec.log_bytes
    LOG_BYTES_MAX = 1 << 30,   // and its limit
};

// As engine_new, with a disk. ERR_OK and *out, or the error of raft_peer_new.
int raft_engine_new(struct node *n, const struct engine_spec *spec,
                    struct engine *out);

// Parses the options --log (paxos or raft), --disk (a directory, or NULL) and
// --start (first or again) into *out. Returns NULL, or an error message
// (owned).
char *raft_engine_options(const char *log, const char *disk, const char *start,
                          struct engine_spec *out);

#endif
