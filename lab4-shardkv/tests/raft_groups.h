// raft_groups.h - the cluster of groups.h, on Raft logs.
#ifndef LAB4_TESTS_RAFT_GROUPS_H
#define LAB4_TESTS_RAFT_GROUPS_H

#include "lab4-shardkv/tests/groups.h"

// Any number of servers crash, and restart with their disks.
extern const struct cluster_lab lab4_on_raft;

// As start_groups, for "ab" or "abc". Each of `options` follows a blank.
void start_raft_groups(struct cluster *c, const char *groups,
                       const char *options);

// As begin_groups(c, "ab", joined).
void begin_raft_groups(struct cluster *c, const char *joined);

#endif
