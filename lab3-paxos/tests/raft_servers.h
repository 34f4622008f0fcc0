// raft_servers.h - helpers for the tests of the key/value service on Raft.
#ifndef LAB3_TESTS_RAFT_SERVERS_H
#define LAB3_TESTS_RAFT_SERVERS_H

#include "grading/workload.h"
#include "lab3-paxos/tests/kvs.h"

enum {
    RAFT_SERVERS = 5, // in a test, at most
    NAME_SIZE = 16,
};

// Any number of servers crash, and restart with their disks.
extern const struct cluster_lab lab3_on_raft;

// Starts servers s1 to s3, s4 or s5, and waits until they are ready.
void start_on_raft(struct cluster *c, int count);
// The same with more options, each behind a blank.
void start_on_raft_with(struct cluster *c, int count, const char *options);

// Starts a stopped server with `--start again` on its `number`-th new disk.
void start_without_disk(struct cluster *c, const char *name, int count,
                        int number);

// Starts servers s1 to s3, and the clients c1, which tries s1 first, and c2,
// which tries s2 first.
void begin_raft(struct cluster *c);

// Starts servers, and clients that share keys (workload.h).
#define RAFT_CLIENTS "c1 c2 c3 c4 c5 c6"
#define RAFT_READER "c7"
struct load *begin_raft_load(struct cluster *c, int count);
// For the parts before R4: on a fast machine, a load fills the usual log.
struct load *begin_load_without_snapshots(struct cluster *c, int count);

// Cuts power to all servers at once.
void kill_all(struct cluster *c, int count);
void restart_all(struct cluster *c, int count);

// Whether two servers have applied the same entries.
bool has_caught_up(struct cluster *c, const char *name, const char *other);

// A server's reply to RaftInspect.Status.
struct raft_view {
    uint64_t term;
    char leader[NAME_SIZE]; // "": unknown
    uint64_t snapshot_index;
    uint64_t commit_index;
    uint64_t log_bytes;
    uint64_t disk_bytes;
    bool rejoins; // it has lost its disk, and does not vote yet
};
struct raft_view raft_view(struct cluster *c, const char *name);

// Whether all servers that are up follow one leader, in one term: then its name
// is in `leader`. Ignores the servers in `without` ("s1 s2", or NULL).
bool have_leader(struct cluster *c, const char *without,
                 char leader[NAME_SIZE]);

// Waits until have_leader, and returns the leader's status.
struct raft_view await_leader(struct cluster *c, const char *without);

// All servers except `name`: "s1 s3". Borrowed until the next call.
const char *others(const char *name, int count);

// The observed leader of each term. watch_terms fails the test if a term has
// two leaders.
enum {
    TERMS_MAX = 1000,
};
struct terms {
    struct cluster *cluster;
    char leaders[TERMS_MAX][NAME_SIZE];
    unsigned seen; // terms with a leader
};
void watch_terms(void *terms);

// So that a failure names the line of the test.
#ifndef CLUSTER_NO_PLACES
#define start_on_raft(...) CLUSTER_AT(start_on_raft(__VA_ARGS__))
#define begin_raft(...) CLUSTER_AT(begin_raft(__VA_ARGS__))
#define begin_load_without_snapshots(...)                                      \
    CLUSTER_AT(begin_load_without_snapshots(__VA_ARGS__))
#define begin_raft_load(...) CLUSTER_AT(begin_raft_load(__VA_ARGS__))
#define raft_view(...) CLUSTER_AT(raft_view(__VA_ARGS__))
#define await_leader(...) CLUSTER_AT(await_leader(__VA_ARGS__))
#endif

#endif
