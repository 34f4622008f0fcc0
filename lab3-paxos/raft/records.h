// records.h - checks of the records that a restarting server reads from its
// disk.
//
// Each function returns whether a server can have written this record after
// those that `r` has loaded so far. If not, the disk is damaged.
#ifndef LAB3_RAFT_RECORDS_H
#define LAB3_RAFT_RECORDS_H

#include <stdint.h>

struct raft;

// False: the term is lower than the one loaded before, or the vote is for an
// unknown server.
bool records_is_valid_vote(const struct raft *r, uint64_t term, int voted_for);

// False: the entry leaves a gap, or the snapshot covers it. Or its term is 0,
// lower than the previous entry's, or higher than current_term.
bool records_is_valid_entry(const struct raft *r, uint64_t index,
                            uint64_t term);

// False: the snapshot covers nothing new, or its term is 0 or higher than
// current_term.
bool records_is_valid_snapshot(const struct raft *r, uint64_t index,
                               uint64_t term);

#endif
