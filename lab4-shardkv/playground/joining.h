// joining.h - a thread that lets all groups of a new cluster join. Meanwhile
// `lab4 cluster` checks that its servers are alive.
#ifndef LAB4_JOINING_H
#define LAB4_JOINING_H

#include <stdint.h>

#include "lab4-shardkv/master_clerk.h"

struct joining;
struct table;

// Borrows the table, which lists the groups and their servers, and its node.
int joining_start(const struct table *table,
                  const struct master_clerk_spec *masters, int64_t timeout_ms,
                  struct joining **out);

// Does the thread still run?
bool joining_runs(const struct joining *j);

// Waits for the thread, which ends soon after node_cancel. ERR_OK: all groups
// have joined. NULL is fine, and gives an error.
int joining_end(struct joining *j);

// The last lines in the log of a server, to explain why it has ended. Owned.
char *joining_log_end(const char *folder, const char *log);

#endif
