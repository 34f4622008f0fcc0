// When a snapshot replaces a leader's entries: K1 and K2.
#include "grading/harness/check/unit.h"
#include "lab3-paxos/raft/compaction.h"
#include "lab3-paxos/raft/tests/servers.h"

// Server 0 leads, and has a snapshot of an entry that server 2 lacks.
static struct raft *begin_with_a_lagging_follower(void)
{
    struct raft *leader = &servers[0].raft;
    servers_begin(3, 1);
    ck_assert(elect(0, "12"));
    send_all(0, 1);
    send_all(0, 2);
    uint64_t index = propose(0, 'x');
    send_all(0, 1);
    compaction_offer(leader, index, slice_text("state"), now_ms);
    ck_assert_uint_eq(leader->log.snapshot_index, 0);
    return leader;
}

static void expect_compacted(struct raft *leader)
{
    compaction_poll(leader, now_ms);
    ck_assert_uint_eq(leader->log.snapshot_index, leader->commit_index);
    servers_end();
}

START_TEST(entries_stay_until_the_follower_has_them)
{
    struct raft *leader = begin_with_a_lagging_follower();
    send_all(0, 2);
    expect_compacted(leader);
}
END_TEST

START_TEST(a_silent_follower_keeps_no_entries)
{
    struct raft *leader = begin_with_a_lagging_follower();
    pass(3 * ELECTION_TICKS);
    expect_compacted(leader);
}
END_TEST

START_TEST(the_kept_entries_are_limited)
{
    static const char command[APPEND_BYTES];
    struct raft *leader = begin_with_a_lagging_follower();
    for (int i = 0; i <= APPENDS_IN_FLIGHT; i++)
        replication_propose(leader, slice_of(command, sizeof command));
    expect_compacted(leader);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"raft", "entries stay until the follower has them",
         entries_stay_until_the_follower_has_them, 0},
        {"raft", "a silent follower keeps no entries",
         a_silent_follower_keeps_no_entries, 0},
        {"raft", "the kept entries are limited", the_kept_entries_are_limited,
         0},
    };
    return unit_main(argc, argv, "raft compaction", tests,
                     sizeof tests / sizeof tests[0]);
}
