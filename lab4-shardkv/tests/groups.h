// groups.h - what the tests of lab 4's groups share.
//
// The masters are m1 m2 m3; a group's letter is its name: a1 a2 a3 are group a,
// with gid 1; b1 b2 b3 group b, with gid 2; group z has a gid of 64 bits. "adm"
// asks the masters for changes; k1 k2 ... are clerks, d1 d2 ... ask one server
// alone.
#ifndef LAB4_TESTS_GROUPS_H
#define LAB4_TESTS_GROUPS_H

#include "common/kv/api.pb-c.h"
#include "lab4-shardkv/api.pb-c.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/lab4.h"

enum {
    SHARDS = 10,
    REPLICAS = 3,
    GROUPS_MAX = 4,
    KEY_SIZE = 16,
    // What fill_shard puts into a shard: more than three pieces.
    LARGE_VALUES = 40,
    LARGE_SIZE = 100 * 1000,
};

#define GROUP_A "a1 a2 a3"
#define GROUP_B "b1 b2 b3"
#define GROUP_C "c1 c2 c3"
#define MASTERS "m1 m2 m3"

// Masters, "adm", and the servers of these groups ("ab"), all of them ready. No
// group has joined.
void start_groups(struct cluster *c, const char *groups);

// The same; and these have joined and serve: all of them, or the first ones.
void begin_groups(struct cluster *c, const char *groups, const char *joined);

// Before these two: the masters get this number of shards instead of SHARDS.
void use_shards(unsigned count);

// From now on the masters get so many ticks to answer, and groups to settle,
// instead of SOON.
void use_timeout(int ticks);

// Groups a and b serve, and k1 and k2 run. Returns the first shard of a, whose
// key_in has the value "1".
unsigned begin_two_groups(struct cluster *c);

// The servers of one more group.
void start_group(struct cluster *c, char group);

// Clerks in one process ("k1 k2").
void start_clerks(struct cluster *c, const char *names);

// One that asks this server, and once.
void start_direct(struct cluster *c, const char *name, const char *server);

// All servers of a group. kill_group also records that it is no longer needed.
void pause_group(struct cluster *c, char group);
void resume_group(struct cluster *c, char group);
void kill_group(struct cluster *c, char group);

// Faults of all calls between groups a and b, in both directions: percentages
// as in cluster_lose, and ticks.
void lose_between(struct cluster *c, double requests, double replies);
void delay_between(struct cluster *c, int least, int most);

// A key of this shard: always the same one; the n-th.
const char *key_in(unsigned shard);
void nth_key_in(unsigned shard, unsigned n, char key[KEY_SIZE]);

// --- Configurations --------------------------------------------------------

// One change, which the masters have made when the function returns: the groups
// "ab" join, or leave, together; a shard is moved.
void join(struct cluster *c, const char *groups);
void leave(struct cluster *c, const char *groups);
void move(struct cluster *c, unsigned shard, char group);

// The same, but "adm" still waits for the masters' answer. end_change waits for
// it, and the change must have been made.
void begin_join(struct cluster *c, const char *groups);
void begin_leave(struct cluster *c, const char *groups);
void begin_move(struct cluster *c, unsigned shard, char group);
bool change_runs(struct cluster *c);
void end_change(struct cluster *c);

// A change that is drawn from the seed: a group joins or leaves, or a shard is
// moved. At least one group stays.
struct fleet {
    const char *all;     // "abc"
    bool in[GROUPS_MAX]; // the newest configuration
};
void begin_any_change(struct cluster *c, struct fleet *f);

// The newest configuration, from the masters.
struct owners {
    uint64_t number;
    uint64_t gids[CONFIG_SHARDS_MAX]; // 0: unassigned
};
struct owners newest(struct cluster *c);
// In two steps, for any number. end_with_owners also ends a change, and returns
// its result.
void begin_query(struct cluster *c, uint64_t number);
struct owners end_with_owners(struct cluster *c);

// The group that has a shard ('a'; '-': it is unassigned); how many shards a
// group has, and the first of them.
char owner_of(const struct owners *o, unsigned shard);
unsigned shards_of(const struct owners *o, char group);
unsigned first_of(const struct owners *o, char group);

// --- Servers ---------------------------------------------------------------

// The state of a server, which must answer. Borrowed from *answer, which the
// caller passes to rpc_answer_release.
const Shard__ShardsStatusReply *
ask_status(struct cluster *c, const char *server, struct rpc_answer *answer);

uint64_t config_at(struct cluster *c, const char *server); // its number
bool serves(struct cluster *c, const char *server, unsigned shard);
bool awaits(struct cluster *c, const char *server, unsigned shard);

// Waits until the server serves the shard; until the shard is incoming there;
// and until it is frozen at one server and incoming at the other. A design of
// the open form need not have these two states: it gets some time to notice the
// newest configuration.
void await_serving(struct cluster *c, const char *server, unsigned shard);
void await_incoming(struct cluster *c, const char *server, unsigned shard);
void await_transit(struct cluster *c, const char *from, const char *to,
                   unsigned shard);
// For so many ticks the server must not serve the shard.
void never_serving(struct cluster *c, const char *server, unsigned shard,
                   int ticks);

// Waits until each running server of these groups has the newest configuration,
// and serves exactly the shards that this assigns to its group. Frozen shards
// do not matter. await_mostly_settled: more than half of each group, since a
// server that was partitioned away catches up only when its group's log grows.
void await_settled(struct cluster *c, const char *groups);
void await_mostly_settled(struct cluster *c, const char *groups);

// All bytes of keys and values that a server has, including frozen shards.
uint64_t bytes_at(struct cluster *c, const char *server);

// Operations that wait at a server to get into its group's log.
uint64_t waiting_at(struct cluster *c, const char *server);

// Kills the first server of each of these groups, if all of the group are
// alive. Tests end with this, so that none passes for groups of one server.
void kill_firsts(struct cluster *c, const char *groups);

// Waits until these groups have settled, and partitions each from the others;
// then kill_firsts. Tests read after this, so that a group passes only if it
// has the data of its shards itself.
void isolate_groups(struct cluster *c, const char *groups);

// --- Values ----------------------------------------------------------------

// The key key_in(s) of each shard s: puts a value that names the shard and the
// `round`, and expects it; expect_round: in one shard.
void put_all(struct cluster *c, const char *client, int round);
void expect_all(struct cluster *c, const char *client, int round);
void expect_round(struct cluster *c, const char *client, unsigned shard,
                  int round);
// The same for a Get that the client has begun.
void expect_round_ended(struct cluster *c, const char *client, unsigned shard,
                        int round);

// The same keys: appends to each of them, and expects one value in all.
void append_all(struct cluster *c, const char *client, const char *text);
void expect_each(struct cluster *c, const char *client, const char *value);

// A Get must be answered with this status. A direct client gets WRONG_GROUP for
// a shard that its server's group does not serve.
void expect_status(struct cluster *c, const char *client, const char *key,
                   Kv__Status status);

// The bytes of the value that a Get returns.
size_t value_size(struct cluster *c, const char *client, const char *key);

// A value of `size` equal bytes.
void put_large(struct cluster *c, const char *client, const char *key,
               char fill, size_t size);
void expect_large(struct cluster *c, const char *client, const char *key,
                  char fill, size_t size);

// LARGE_VALUES such values in a shard, besides key_in(shard).
void fill_shard(struct cluster *c, const char *client, unsigned shard);
void expect_filled(struct cluster *c, const char *client, unsigned shard);

// So that a failure names the line of the test.
#ifndef CLUSTER_NO_PLACES
#define start_groups(...) CLUSTER_AT(start_groups(__VA_ARGS__))
#define begin_groups(...) CLUSTER_AT(begin_groups(__VA_ARGS__))
#define begin_two_groups(...) CLUSTER_AT(begin_two_groups(__VA_ARGS__))
#define start_group(...) CLUSTER_AT(start_group(__VA_ARGS__))
#define join(...) CLUSTER_AT(join(__VA_ARGS__))
#define leave(...) CLUSTER_AT(leave(__VA_ARGS__))
#define move(...) CLUSTER_AT(move(__VA_ARGS__))
#define end_change(...) CLUSTER_AT(end_change(__VA_ARGS__))
#define newest(...) CLUSTER_AT(newest(__VA_ARGS__))
#define await_settled(...) CLUSTER_AT(await_settled(__VA_ARGS__))
#define await_mostly_settled(...) CLUSTER_AT(await_mostly_settled(__VA_ARGS__))
#define await_serving(...) CLUSTER_AT(await_serving(__VA_ARGS__))
#define await_incoming(...) CLUSTER_AT(await_incoming(__VA_ARGS__))
#define await_transit(...) CLUSTER_AT(await_transit(__VA_ARGS__))
#define never_serving(...) CLUSTER_AT(never_serving(__VA_ARGS__))
#define kill_firsts(...) CLUSTER_AT(kill_firsts(__VA_ARGS__))
#define isolate_groups(...) CLUSTER_AT(isolate_groups(__VA_ARGS__))
#define put_all(...) CLUSTER_AT(put_all(__VA_ARGS__))
#define expect_all(...) CLUSTER_AT(expect_all(__VA_ARGS__))
#define expect_round(...) CLUSTER_AT(expect_round(__VA_ARGS__))
#define expect_round_ended(...) CLUSTER_AT(expect_round_ended(__VA_ARGS__))
#define append_all(...) CLUSTER_AT(append_all(__VA_ARGS__))
#define expect_each(...) CLUSTER_AT(expect_each(__VA_ARGS__))
#define expect_status(...) CLUSTER_AT(expect_status(__VA_ARGS__))
#define put_large(...) CLUSTER_AT(put_large(__VA_ARGS__))
#define expect_large(...) CLUSTER_AT(expect_large(__VA_ARGS__))
#define fill_shard(...) CLUSTER_AT(fill_shard(__VA_ARGS__))
#define expect_filled(...) CLUSTER_AT(expect_filled(__VA_ARGS__))
#endif

#endif
