// shards_facts.h - what the calls of a group's core have established.
//
// shards_rules.c judges each call's result by these facts, and then adds to
// them. shards_state_rules.c compares them with the state that the core
// reports.
#ifndef LAB4_TESTS_SHARDS_FACTS_H
#define LAB4_TESTS_SHARDS_FACTS_H

#include "lab4-shardkv/tests/shards_rules.h"

// A shard that the adopted configuration gives to this group.
struct held_shard {
    struct kv *data; // the result of its pieces and operations; NULL: not held
    bool is_awaited;
    struct frozen_id source; // the snapshot that is or was awaited
    uint64_t installed;      // items of that snapshot
};

struct id_list {
    struct frozen_id *ids;
    size_t count;
};

struct judged_shards {
    struct shards *core;
    uint64_t gid;
    int step;
    Shard__Config **configs; // configuration n is at n - 1
    uint64_t number;         // of the one adopted last
    size_t count;            // of shards; 0 before the first configuration
    struct held_shard *held; // by shard
    struct frozen frozen;    // the snapshots that the core must have
    struct id_list kept;     // their ids
    struct id_list due;      // snapshots whose Delete is due
    // Its own snapshots that the core has removed when their shard returned. It
    // may still request their Delete.
    struct id_list spare;
    uint64_t served;
};

// Returns the index of `id` in the list, or list->count.
size_t facts_find_id(const struct id_list *list, struct frozen_id id);

// Returns the group that owned the snapshot's shard until it was frozen.
const Shard__Group *facts_donor(const struct judged_shards *g,
                                struct frozen_id id);

// Returns "shard 0 of configuration 2", as a text of expect.h.
const char *facts_shown_id(struct frozen_id id);

// What the core reports: shards_count and shards_describe.
Shard__ShardsStatusReply facts_counts(const struct judged_shards *g);
Shard__ShardStatus facts_status(const struct judged_shards *g, size_t shard);

// Each notes a call that the core has just carried out.
void facts_note_adoption(struct judged_shards *g, const Shard__Config *next);
void facts_note_arrival(struct judged_shards *g, struct held_shard *held);
void facts_note_deletion(struct judged_shards *g, struct frozen_id id);
void facts_note_confirmation(struct judged_shards *g, struct frozen_id id);

void facts_release(struct judged_shards *g);

// --- shards_state_rules.c ----------------------------------------------------

// Call this first after a change, since shards_describe reads the tasks'
// donors.
void facts_check_donors_exist(const struct judged_shards *g);

// These fail the test if the core's state contradicts the facts. The second one
// asks shards_fetch for the latest snapshots.
void facts_check_state(const struct judged_shards *g);
void facts_check_snapshots(const struct judged_shards *g);

struct fetch_result {
    enum shards_verdict verdict;
    Kv__State piece;
    bool last;
};

// Fails the test unless shards_fetch may return this.
void facts_check_fetch(const struct judged_shards *g, struct frozen_id id,
                       uint64_t from, const struct fetch_result *got);

#endif
