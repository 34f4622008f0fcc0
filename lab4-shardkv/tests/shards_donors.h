// shards_donors.h - the snapshots of other groups, made up for a test that
// runs a single group.
//
// A real piece is full at 1 MiB. These have at most three items, so that a
// shard of several pieces costs no time.
#ifndef LAB4_TESTS_SHARDS_DONORS_H
#define LAB4_TESTS_SHARDS_DONORS_H

#include "lab4-shardkv/tests/shards_rules.h"

enum {
    DONORS_CLIENT = 11, // has the first session of a snapshot
    DONORS_SHAPES = 6,
    DONORS_WHOLE_SHAPES = 2, // so many of the first shapes have only one piece
};

struct donated {
    struct frozen_id id;
    size_t shards;     // of the configurations
    unsigned shape;    // decides its items, and how they are cut into pieces
    uint64_t sequence; // the last operation in its sessions
};

unsigned donors_piece_count(const struct donated *snapshot);
bool donors_has_sessions(const struct donated *snapshot);

// Gives piece number `index` to judged_shards_install, and returns its result.
// A malformed piece ends with a session that has no client.
bool donors_install(struct judged_shards *g, const struct donated *snapshot,
                    unsigned index, bool is_malformed);

#endif
