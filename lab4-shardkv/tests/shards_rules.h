// shards_rules.h - calls a group's core, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the core breaks a rule of steps 4, 6, 7 or 8. Each group is judged by
// its own log alone, so a test may run one group or several.
#ifndef LAB4_TESTS_SHARDS_RULES_H
#define LAB4_TESTS_SHARDS_RULES_H

#include "lab4-shardkv/shards.h"

struct judged_shards;

// The rules of the steps after `step` are not checked, and their functions are
// called only if the test calls them.
struct judged_shards *judged_shards_new(uint64_t gid, int step);
void judged_shards_free(struct judged_shards *g); // NULL is fine

// For the getters of shards.h.
const struct shards *judged_shards_core(const struct judged_shards *g);

bool judged_shards_client(struct judged_shards *g, const Kv__Operation *op,
                          Kv__Answer *answer);
bool judged_shards_reconfigure(struct judged_shards *g,
                               const Shard__Config *next);
bool judged_shards_install(struct judged_shards *g, struct frozen_id id,
                           uint64_t from, const Kv__State *piece, bool last);
enum shards_verdict judged_shards_fetch(struct judged_shards *g,
                                        struct frozen_id id, uint64_t from,
                                        Kv__State *piece, bool *last);
void judged_shards_delete(struct judged_shards *g, struct frozen_id id);
void judged_shards_confirm_delete(struct judged_shards *g, struct frozen_id id);

#endif
