// service.h - the RPC service KeyValue: four methods that call one function.
//
// The same for every kind of replication.
#ifndef COMMON_KV_SERVICE_H
#define COMMON_KV_SERVICE_H

#include <stdint.h>

#include "common/kv/api.pb-c.h"
#include "common/runtime/buf.h"

struct group_commit_post;

struct kv_service {
    Kv__KeyValue_Service service; // must be first; the owner serves it
    // Runs an operation, which is borrowed. Returns the answer, which the
    // caller owns (kv__answer__free_unpacked). NULL: the outcome is unknown,
    // and the client learns that at once. Called by many threads at the same
    // time.
    Kv__Answer *(*serve)(void *owner, const Kv__Operation *operation,
                         int64_t deadline_ms);
    bool (*submit)(void *owner, struct slice operation, int64_t deadline_ms,
                   struct buf *reply); // NULL, or called in place of `serve`
    // NULL, or called in place of `submit` for what changes the state: no
    // thread waits for it.
    void (*post)(void *owner, struct group_commit_post *operation);
    void *owner;
};

void kv_service_init(struct kv_service *s,
                     Kv__Answer *(*serve)(void *owner,
                                          const Kv__Operation *operation,
                                          int64_t deadline_ms),
                     void *owner);

// The same for a server that handles operations as bytes: `submit` gets the
// packed Operation and appends the packed Answer to *reply, which goes to the
// client as it is. False: the outcome is not known, as above.
void kv_service_init_packed(struct kv_service *s,
                            bool (*submit)(void *owner, struct slice operation,
                                           int64_t deadline_ms,
                                           struct buf *reply),
                            void *owner);

#endif
