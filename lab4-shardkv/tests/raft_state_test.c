// Snapshots of masters and groups: loading restores the saved state, and
// malformed bytes change nothing.
#include <stdlib.h>
#include <string.h>

#include "common/kv/machine.h"
#include "common/runtime/err.h"
#include "common/runtime/random.h"
#include "grading/harness/check/unit.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/gids.h"
#include "lab4-shardkv/master.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/snapshots/snapshots.h"
#include "lab4-shardkv/snapshots/snapshots.pb-c.h"

enum {
    SHARDS = 4,
    FLIPS = 3000, // of bits
};

static struct buf save(const struct snapshots *s)
{
    struct buf bytes;
    buf_init(&bytes, ENGINE_BATCH_MAX);
    s->save(s->state, &bytes);
    return bytes;
}

// `to` must differ from `from` at first, and equal it after a load.
static void expect_copy(const struct snapshots *from,
                        const struct snapshots *to)
{
    struct buf wanted = save(from);
    struct buf before = save(to);
    ck_assert(!slice_equal(buf_slice(&before), buf_slice(&wanted)));
    ck_assert_int_eq(to->load(to->state, buf_slice(&wanted)), ERR_OK);
    struct buf found = save(to);
    ck_assert(slice_equal(buf_slice(&found), buf_slice(&wanted)));
    buf_release(&wanted);
    buf_release(&before);
    buf_release(&found);
}

// A damaged snapshot is either refused, leaving the state unchanged, or loads
// as another state that can be saved.
static void expect_strict(const struct snapshots *s)
{
    struct buf good = save(s);
    struct random r;
    random_init(&r, random_seed());
    unsigned refused = 0;
    for (int i = 0; i < FLIPS; i++) {
        size_t at = (size_t)random_below(&r, good.size);
        unsigned char bit = (unsigned char)(1 << random_below(&r, 8));
        good.data[at] ^= bit;
        int err = s->load(s->state, buf_slice(&good));
        good.data[at] ^= bit;
        struct buf now = save(s);
        ck_assert(err == ERR_OK || err == ERR_PROTO);
        ck_assert(err == ERR_OK ||
                  slice_equal(buf_slice(&now), buf_slice(&good)));
        buf_release(&now);
        refused += err != ERR_OK;
        ck_assert_int_eq(s->load(s->state, buf_slice(&good)), ERR_OK);
    }
    ck_assert_uint_gt(refused, FLIPS / 10);
    buf_release(&good);
}

// --- Masters ---------------------------------------------------------------

static void change(struct master *m, Shard__MasterKind kind, uint64_t gid,
                   uint64_t client, uint64_t sequence)
{
    char *server = "a1";
    Shard__Group group = SHARD__GROUP__INIT;
    group.gid = gid;
    group.servers = &server;
    group.n_servers = 1;
    Shard__Group *groups = &group;
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.kind = kind;
    op.groups = &groups;
    op.n_groups = kind == SHARD__MASTER_KIND__JOIN;
    op.gids = &gid;
    op.n_gids = kind == SHARD__MASTER_KIND__LEAVE;
    op.client = client;
    op.sequence = sequence;
    Shard__MasterAnswer *answer = master_apply(m, &op);
    ck_assert_ptr_nonnull(answer);
    shard__master_answer__free_unpacked(answer, NULL);
}

START_TEST(masters)
{
    struct master *m = master_new(SHARDS);
    struct master *other = master_new(SHARDS);
    change(m, SHARD__MASTER_KIND__JOIN, 1, 7, 1);
    change(m, SHARD__MASTER_KIND__JOIN, 2, 8, 1); // refused: a1 is taken
    change(m, SHARD__MASTER_KIND__CLOSE, 0, 8, 2);
    change(m, SHARD__MASTER_KIND__LEAVE, 1, 7, 2);
    const struct snapshots from = master_snapshots(m);
    const struct snapshots to = master_snapshots(other);
    expect_copy(&from, &to);
    change(other, SHARD__MASTER_KIND__LEAVE, 1, 7, 2); // a retry
    ck_assert_uint_eq(master_config(other, CONFIG_NEWEST)->number, 2);
    expect_strict(&to);
    master_free(m);
    master_free(other);
}
END_TEST

// --- Groups ----------------------------------------------------------------

// Configuration `number`: gid 1 has shards 0 and 1, or 1 and 2; gid 2 the rest.
static void adopt(struct shards *s, uint64_t number)
{
    char *names[] = {"a1", "b1"};
    Shard__Group groups[2];
    Shard__Group *list[] = {&groups[0], &groups[1]};
    for (uint64_t i = 0; i < 2; i++) {
        shard__group__init(&groups[i]);
        groups[i].gid = i + 1;
        groups[i].servers = &names[i];
        groups[i].n_servers = 1;
    }
    uint64_t owners[SHARDS] = {1, 1, 2, 2};
    if (number > 1) {
        owners[0] = 2;
        owners[2] = 1;
    }
    Shard__Config config = SHARD__CONFIG__INIT;
    config.number = number;
    config.owners = owners;
    config.n_owners = SHARDS;
    config.groups = list;
    config.n_groups = 2;
    ck_assert(shards_reconfigure(s, &config));
}

static void write_all(struct shards *s)
{
    for (uint64_t i = 0; i < 40; i++) {
        char key[] = {(char)('a' + i % 20), '\0'};
        Kv__Operation op = KV__OPERATION__INIT;
        op.kind = KV__KIND__APPEND;
        op.key = (ProtobufCBinaryData){1, (uint8_t *)key};
        op.value = op.key;
        op.client = 1 + i % 20;
        op.sequence = 1 + i / 20;
        Kv__Answer answer;
        ck_assert(shards_client(s, &op, &answer));
    }
}

// A group with a shard that it serves, one that is incoming, and a frozen one;
// then with a deletion that is pending.
START_TEST(groups)
{
    struct shards *s = shards_new(1);
    struct shards *other = shards_new(1);
    const struct snapshots from = group_snapshots(s);
    const struct snapshots to = group_snapshots(other);
    adopt(s, 1);
    write_all(s);
    expect_copy(&from, &to);
    adopt(s, 2);
    Kv__State piece = KV__STATE__INIT;
    Kv__Session session = KV__SESSION__INIT;
    session.client = 99;
    session.last = 1;
    Kv__Session *sessions[] = {&session};
    piece.sessions = sessions;
    piece.n_sessions = 1;
    const struct frozen_id id = {2, 2};
    ck_assert(shards_install(s, id, 0, &piece, false));
    expect_copy(&from, &to);
    expect_strict(&to);
    session.client = 100;
    ck_assert(shards_install(other, id, 1, &piece, true)); // the next piece
    expect_copy(&to, &from);
    expect_strict(&from);
    struct shards *stranger = shards_new(2);
    struct buf bytes = save(&from);
    ck_assert_int_eq(
        group_snapshots(stranger).load(stranger, buf_slice(&bytes)), ERR_PROTO);
    buf_release(&bytes);
    shards_free(stranger);
    shards_free(s);
    shards_free(other);
}
END_TEST

// Applies operation `sequence` of one client: group 1 joins with this server,
// or leaves if there is none.
static Shard__MasterStatus change_group(struct master *m, uint64_t sequence,
                                        char *server, bool checks_gids)
{
    Shard__Group group = SHARD__GROUP__INIT;
    group.gid = 1;
    group.servers = &server;
    group.n_servers = 1;
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.kind =
        server != NULL ? SHARD__MASTER_KIND__JOIN : SHARD__MASTER_KIND__LEAVE;
    op.groups = (Shard__Group *[]){&group};
    op.n_groups = server != NULL;
    op.gids = &group.gid;
    op.n_gids = server == NULL;
    op.client = 7;
    op.sequence = sequence;
    op.checks_gids = checks_gids;
    Shard__MasterAnswer *answer = gids_apply(m, &op);
    Shard__MasterStatus status = answer->status;
    shard__master_answer__free_unpacked(answer, NULL);
    return status;
}

START_TEST(old_joins_replay)
{
    const Shard__MasterStatus ok = SHARD__MASTER_STATUS__OK;
    const Shard__MasterStatus refused = SHARD__MASTER_STATUS__BAD_GROUP;
    struct master *m = master_new(SHARDS);
    ck_assert_int_eq(change_group(m, 1, "a1", false), ok);
    ck_assert_int_eq(change_group(m, 2, NULL, false), ok);
    ck_assert_int_eq(change_group(m, 3, "x1", false), ok); // of an old log
    ck_assert_int_eq(change_group(m, 3, "x1", true), ok);  // its retry
    ck_assert_int_eq(change_group(m, 4, NULL, false), ok);
    ck_assert_int_eq(change_group(m, 5, "y1", true), refused);
    ck_assert_int_eq(change_group(m, 5, "y1", true), refused);
    ck_assert_int_eq(change_group(m, 6, "a1", true), ok); // 5 is used up
    ck_assert_uint_eq(master_config(m, CONFIG_NEWEST)->number, 5);
    master_free(m);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"raft", "a master's snapshot is its state", masters, 0},
        {"raft", "a group's snapshot is its state", groups, 0},
        {"raft", "a logged Join with a reused gid replays as it ran",
         old_joins_replay, 0},
    };
    return unit_main(argc, argv, "lab4 state", tests,
                     sizeof tests / sizeof tests[0]);
}
