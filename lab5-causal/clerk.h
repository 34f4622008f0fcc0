// clerk.h - the clients' side. A clerk sends each request once: a Put that is
// retried at another server would become two writes.
#ifndef LAB5_CLERK_H
#define LAB5_CLERK_H

#include "common/clerks/clerks.h"
#include "lab5-causal/api.pb-c.h"

struct disk;

// The clerks that the harness drives. The harness keeps their tokens.
extern const struct clerks_kind causal_clerks;

// Runs an operation for `lab5 kv`, and prints a Get's values, one per line. The
// session and each key's context are kept in `tokens`, at `path`. Returns NULL,
// or an error message, owned.
char *clerk_by_hand(struct node *node, struct disk *tokens, const char *path,
                    Causal__Order order);

#endif
