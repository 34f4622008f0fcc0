// shardkvd.h - a server of a group: its shards in a replicated log.
//
// Any server of a group serves any client.
//
// Read next: clerk.h.
#ifndef LAB4_SHARDKVD_H
#define LAB4_SHARDKVD_H

#include <stddef.h>
#include <stdint.h>

struct node;
struct shardkvd;

struct shardkvd_spec {
    uint64_t gid;
    const char *peers;   // the group's servers: names between commas, the same
                         // text at each of them; this node is one of them
    const char *masters; // names between commas
    int64_t tick_ms;
    size_t batch; // the limit on operations in a slot of the log; 0:
                  // GROUP_COMMIT_OPERATIONS
    // STAFF BEGIN
    const char *disk; // as in struct engine_spec, and so are the next two
    bool ran_before;
    size_t log_bytes;
    // STAFF END
};

// Serves at `n` until shardkvd_stop. ERR_OK and *out, or another error.
int shardkvd_start(struct node *n, const struct shardkvd_spec *spec,
                   struct shardkvd **out);
// Call node_cancel first. NULL is fine.
void shardkvd_stop(struct shardkvd *k);

#endif
