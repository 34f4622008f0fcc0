// Tests that a group's snapshot includes its transactions (snapshot_check.c).
//
// A group that loads a snapshot must continue from the saved state, and a
// malformed snapshot must change nothing. States are compared by saving them,
// and comparing the bytes.
//
// The groups are those of scenes.h, which have no servers: each test applies
// the log entries itself. Key k is in shard k % 4. Group 1 serves the shards 1
// and 2, and group 2 serves 0 and 3. The group with a transaction's lowest
// shard coordinates it. For example:
//
//     ann = begin(ANN, 1, "1=a 3");  Ann's transaction 1 writes key 1, reads 3
//     voted = prepare(2, ann);       group 2 locks key 3, and votes
//     commit(ann, voted);            group 1 decides
//
// Each call returns a log entry's number, and expect checks an entry's answer.
#include "common/runtime/err.h"
#include "common/runtime/random.h"
#include "lab4-shardkv/snapshots/snapshots.h"
#include "lab4-shardkv/transactions/tests/scenes.h"

enum {
    BIT_FLIPS = 3000, // damaged snapshots to try, each with one wrong bit
};

// Returns a snapshot of the group, which the caller releases.
static struct buf save(uint64_t gid)
{
    struct buf bytes;
    buf_init(&bytes, ENGINE_BATCH_MAX);
    struct snapshots s = group_snapshots(groups[gid]);
    s.save(s.state, &bytes);
    return bytes;
}

static int load(uint64_t gid, const struct buf *bytes)
{
    struct snapshots s = group_snapshots(groups[gid]);
    return s.load(s.state, buf_slice(bytes));
}

// Gives group 1 one of each kind of state that a snapshot has to include.
// Returns the Begin of Ann's transaction, which is ready to commit, and sets
// *voted to the vote of group 2.
static unsigned fill_state(unsigned *voted)
{
    unsigned over = begin(JOE, 1, "2=j 3");
    commit(over, prepare(2, over)); // a decision that group 2 never confirms
    // An attempt that is over: group 2 coordinates it, and aborts it.
    unsigned eve = begin(EVE, 1, "0=e 2");
    prepare(1, eve);
    finish(1, eve, false);
    // Ann holds the locks of keys 1 and 2, so a Put and a transaction wait.
    unsigned ann = begin(ANN, 1, "1=a 2=a 3");
    *voted = prepare(2, ann);
    expect(single(BOB, 1, KV__KIND__PUT, 2, "b"), WAIT);
    expect(begin(BOB, 1, "1=b 3"), WAIT);
    // A deferred configuration. Its digits are the shards' owners, so shard 1
    // goes to group 2, but not before Ann unlocks it.
    expect_true(adopt(1, 2, "2212"));
    return ann;
}

static void a_snapshot_has_all_transactions(void *arg)
{
    scenes_begin();
    unsigned voted;
    unsigned ann = fill_state(&voted);
    struct buf saved = save(1);
    // The commit unlocks shard 1, so group 1 stops serving that shard.
    expect(commit(ann, voted), OK);
    expect_served(1, 1, false);
    struct buf committed = save(1);
    ck_assert_msg(!slice_equal(buf_slice(&saved), buf_slice(&committed)),
                  "a commit does not change the snapshot");
    // The server goes back to the earlier snapshot, as after a restart.
    expect_enum(unit_err, load(1, &saved), ERR_OK, "loading a saved snapshot");
    struct buf loaded = save(1);
    expect_bytes(buf_slice(&loaded), buf_slice(&saved),
                 "the snapshot after a load");
    // The load has undone the commit, so the group can apply it again.
    expect_served(1, 1, true);
    expect(commit(ann, voted), OK);
    struct buf committed_again = save(1);
    expect_bytes(buf_slice(&committed_again), buf_slice(&committed),
                 "the snapshot after the same entry");
    buf_release(&saved);
    buf_release(&committed);
    buf_release(&loaded);
    buf_release(&committed_again);
    scenes_end();
}

static void a_malformed_snapshot_changes_nothing(void *arg)
{
    scenes_begin();
    unsigned voted;
    fill_state(&voted);
    struct buf good = save(1);
    struct random rng;
    random_init(&rng, random_seed());
    unsigned refused = 0;
    for (int i = 0; i < BIT_FLIPS; i++) {
        size_t at = (size_t)random_below(&rng, good.size);
        unsigned char bit = (unsigned char)(1 << random_below(&rng, 8));
        good.data[at] ^= bit;
        int err = load(1, &good);
        good.data[at] ^= bit;
        struct buf now = save(1);
        if (err != ERR_OK)
            expect_bytes(buf_slice(&now), buf_slice(&good),
                         "the snapshot after a refused load");
        buf_release(&now);
        refused += err != ERR_OK;
        // The group must keep working with whatever state it has loaded.
        txns_finish(shards_txns(groups[1]),
                    &(Txn__FinishRequest)TXN__FINISH_REQUEST__INIT);
        expect_enum(unit_err, load(1, &good), ERR_OK,
                    "loading a saved snapshot");
    }
    // Many flips leave a valid snapshot, such as one with another value, so the
    // test demands only that a tenth of them are refused.
    expect_gt(refused, BIT_FLIPS / 10,
              "the number of refused snapshots, of %d damaged ones,",
              BIT_FLIPS);
    buf_release(&good);
    scenes_end();
}

// --- The registry ----------------------------------------------------------

// TEST(name, function, claim). These tests have no points, and are not shipped
// to students.
#define TEST(...)                                                              \
    GRADED_TEST("txn", "txn", 0, GRADED_SAFETY, __VA_ARGS__, .hidden = true)

static const struct graded_test tests[] = {
    TEST("a snapshot has all transactions", a_snapshot_has_all_transactions,
         "A group continues from a snapshot as if it had applied its log."),
    TEST("a malformed snapshot changes nothing",
         a_malformed_snapshot_changes_nothing,
         "A state that a group cannot have is refused as a whole."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "txn snapshots", tests,
                       sizeof tests / sizeof tests[0]);
}
