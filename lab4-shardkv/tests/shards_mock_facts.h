// shards_mock_facts.h - one group, and mocks of the masters and other groups.
//
// The moves of shards_sequence_test.c read this to decide which entries could
// be in the group's log.
#ifndef LAB4_TESTS_SHARDS_MOCK_FACTS_H
#define LAB4_TESTS_SHARDS_MOCK_FACTS_H

#include "lab4-shardkv/tests/shards_donors.h"

enum {
    MOCK_GROUPS = 3,
    MOCK_USED = 3,  // at most so many shards ever have an owner
    MOCK_MAX = 512, // entries of each list
};

// A snapshot that this group has awaited.
struct arrival {
    struct donated snapshot;
    bool is_own;   // this group is the donor
    unsigned next; // the index of the next piece of another donor
    bool has_arrived;
};

// A snapshot that this group has frozen.
struct departure {
    struct frozen_id id;
    bool is_taken; // its receiver's log may have all of it
};

struct used_shard {
    uint32_t number;
    struct frozen_id frozen_as;  // its latest snapshot, at any group
    struct departure *departure; // that snapshot, if it is this group's
    struct arrival *arrival;     // NULL: it is not incoming
    unsigned shape;              // of its next snapshot from another group
    uint64_t sequence;           // the client's last operation that has run
};

extern struct shards_mock {
    struct judged_shards *group;
    const uint64_t *gids;              // the first one is this group's
    Shard__Group *groups[MOCK_GROUPS]; // in the order of their gids
    size_t shards;
    struct used_shard used[MOCK_USED];
    unsigned used_count;
    Shard__Config *configs[MOCK_MAX]; // by number; one may be ahead
    uint64_t made, adopted;           // the highest numbers
    struct arrival arrivals[MOCK_MAX];
    unsigned arrival_count;
    struct departure departures[MOCK_MAX];
    unsigned departure_count;
} mock;

// Begins a scenario with a new group. `gid_set` is 0 for small gids, and 1 or 2
// for large ones.
void mock_begin(size_t shards, unsigned gid_set, int step);
void mock_end(void);

Shard__ShardStatus__State mock_state(uint32_t shard); // at the core

// Returns the owners of the newest configuration, in a static array to edit.
uint64_t *mock_copy_owners(void);
// The masters make their next configuration.
void mock_add_config(const uint64_t *owners);
// Offers the group the configuration after the one that it has adopted.
void mock_log_config(void);

#endif
