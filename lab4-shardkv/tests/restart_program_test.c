// An operator starts a server again, or with the wrong options.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/form.h"
#include "grading/harness/check/shell.h"
#include "grading/harness/check/unit.h"

enum {
    LIMIT_S = 60,
};

// `start NAME COMMAND...` returns when the server listens; `refused` prints its
// complaint up to the advice, and its exit status.
static const char functions[] =
    "mkdir c; o=\"--cluster c --masters m1 --tick $PERCENT\"\n"
    "trap 'kill $pids 2>/dev/null; wait' EXIT\n"
    "start() { n=$1; shift; rm -f c/sock/$n/s\n"
    "  lab4 \"$@\" $o --name $n >&2 & pids=\"$pids $!\"\n"
    "  until [ -S c/sock/$n/s ]; do kill -0 $! || exit; sleep 0.05; done; }\n"
    "refused() { n=$1; shift\n"
    "  lab4 \"$@\" $o --name $n >said 2>&1; s=$?\n"
    "  grep -o 'lab4: [^;]*' said; echo $s; }\n"
    "crash() { kill -KILL $1; wait $1 2>/dev/null; }\n"
    "admin() { lab4 admin $o \"$@\" >/dev/null || exit; }\n";

static void expect(const char *script, const char *out)
{
    shell_begin("lab4");
    char *all = xasprintf("%s%s", functions, script);
    shell_expect(all, 0, out);
    free(all);
}

// Before the first Join, and under a new gid, a restart does no harm.
START_TEST(a_restarted_group_is_refused)
{
    expect("start m1 masterd; admin query\n"
           "start a1 shardkvd --peers a1 --gid 1; crash $!\n"
           "start a1 shardkvd --peers a1 --gid 1\n"
           "admin join 1=a1; lab4 kv $o put king lear || exit\n"
           "crash $!\n"
           "refused a1 shardkvd --peers a1 --gid 1\n"
           "refused a2 shardkvd --peers a1,a2 --gid 1 | tail -1\n"
           "start a1 shardkvd --peers a1 --gid 2\n",
           "lab4: the group of a1 has stopped and has lost its state, on which "
           "other servers may rely\n"
           "1\n"
           "1\n");
}
END_TEST

START_TEST(a_stopped_group_cannot_join_again)
{
    expect(
        "start m1 masterd\n"
        "start b1 shardkvd --peers b1 --gid 2\n"
        "start a1 shardkvd --peers a1 --gid 1\n"
        "admin join 1=a1; lab4 kv $o put king lear || exit\n"
        "admin join 2=b1; admin leave 1\n"
        "until lab4 status $o | grep -q 'safe to stop'; do sleep 0.05; done\n"
        "crash $!\n"
        "lab4 admin $o join 1=a1 2>&1 | grep -o 'lab4: .*'\n"
        "start a1 shardkvd --peers a1 --gid 3\n"
        "admin join 3=a1; admin leave 2; lab4 kv $o get king\n",
        "lab4: refused: the servers of gid 1 have stopped, and lost their "
        "log; they need a new gid\n"
        "lear\n");
}
END_TEST

START_TEST(a_group_without_data_may_restart)
{
    expect("start a1 shardkvd --peers a1 --gid 1; a1=$!\n"
           "start m1 masterd; admin query; crash $!\n"
           "start m1 masterd --shards 3\n"
           "crash $a1; admin join 1=a1\n"
           "start a1 shardkvd --peers a1,a2,a3 --gid 1; crash $!\n"
           "start a1 shardkvd --peers a1 --gid 1\n"
           "lab4 kv $o put king lear && lab4 kv $o get king\n",
           "lear\n");
}
END_TEST

// Such servers would take over the shards that move to the group.
START_TEST(other_servers_cannot_take_a_gid)
{
    expect("start a1 shardkvd --peers a1 --gid 1\n"
           "refused b1 shardkvd --peers b1 --gid 1\n",
           "lab4: a1 runs as `shardkvd --gid 1` among a1, but b1 would run as "
           "`shardkvd --gid 1` among b1\n"
           "1\n");
}
END_TEST

START_TEST(a_mistyped_join_is_refused)
{
    expect("try() { lab4 admin $o \"$@\" 2>&1 | grep -o 'lab4: [^;]*'; }\n"
           "start m1 masterd; admin join 1=a1\n"
           "start b1 shardkvd --peers b1,b2,b3 --gid 2\n"
           "try join 2=c1,c2,c3; try join 3=b1,b2,b3\n"
           "lab4 admin $o join 2=b2,b3 | grep -o 'configuration 2'\n",
           "lab4: refused: b1 was started as `shardkvd --gid 2` among "
           "b1,b2,b3, but the Join names c1,c2,c3\n"
           "lab4: refused: b1 runs as `shardkvd --gid 2`, not as `shardkvd "
           "--gid 3`\n"
           "configuration 2\n");
}
END_TEST

START_TEST(a_late_group_needs_the_names_of_its_join)
{
    expect("start m1 masterd; admin join 2=c1\n"
           "refused b1 shardkvd --peers b1 --gid 2\n"
           "start c1 shardkvd --peers c1 --gid 2\n",
           "lab4: `shardkvd --gid 2` has joined as c1, but b1 would run among "
           "b1\n"
           "1\n");
}
END_TEST

// Otherwise the second Put would count as a retry of the first.
START_TEST(typed_commands_ignore_the_seed)
{
    expect("export LAB_SEED=7\n"
           "start m1 masterd; start a1 shardkvd --peers a1 --gid 1\n"
           "admin join 1=a1; admin leave 1; admin join 1=a1\n"
           "lab4 admin $o query | grep -o 'configuration [0-9]*'\n"
           "for v in lear john; do lab4 kv $o put king $v || exit; done\n"
           "lab4 kv $o get king\n",
           "configuration 3\njohn\n");
}
END_TEST

START_TEST(an_invalid_setting_costs_no_server)
{
    expect("o=\"$o --masters m1,m2,m3\"; start m1 masterd\n"
           "LAB_SEED=x lab4 masterd $o --name m2 >&2; echo $?\n"
           "LAB_LOG=x lab4 masterd $o --name m3 >&2; echo $?\n"
           "start m2 masterd; start m3 masterd\n",
           "2\n2\n");
}
END_TEST

START_TEST(a_restarted_master_is_refused)
{
    expect(
        "o=\"$o --masters m1,m2,m3\"\n"
        "start m3 masterd; start m2 masterd; start m1 masterd\n"
        "admin join 1=a1,a2,a3; crash $!\n"
        "refused m1 masterd\n"
        "lab4 admin $o query | grep -o a1,a2,a3\n",
        "lab4: m1 has run before and has lost its state, so it must not vote\n"
        "1\n"
        "a1,a2,a3\n");
}
END_TEST

START_TEST(a_peer_with_another_gid_is_refused)
{
    expect("start a2 shardkvd --peers a1,a2,a3 --gid 1\n"
           "refused a1 shardkvd --peers a1,a2,a3 --gid 2\n"
           "start a1 shardkvd --peers a1,a2,a3 --gid 1\n",
           "lab4: a2 runs as `shardkvd --gid 1` among a1,a2,a3, but a1 would "
           "run as `shardkvd --gid 2` among a1,a2,a3\n"
           "1\n");
}
END_TEST

// STAFF BEGIN
// Without its label, the disk is one of version 7.0.
START_TEST(a_wrong_disk_is_refused)
{
    expect("raft='shardkvd --peers a1 --log raft'\n"
           "start m1 masterd; start a1 $raft --gid 1 --disk d\n"
           "admin join 1=a1; lab4 kv $o put king lear || exit\n"
           "crash $!\n"
           "refused a1 $raft --gid 2 --disk d\n"
           "refused a1 $raft --gid 1 --disk new\n"
           "start a1 $raft --gid 1 --disk new --start again; crash $!\n"
           "rm d/group; start a1 $raft --gid 1 --disk d\n"
           "lab4 kv $o get king\n",
           "lab4: --disk d belongs to `shardkvd --gid 1`, not to `shardkvd "
           "--gid 2`\n"
           "1\n"
           "lab4: a1 has run before, but --disk new is empty\n"
           "1\n"
           "lear\n");
}
END_TEST

// Without m3, the Join must be on the disk of m1.
START_TEST(a_disk_may_move_but_not_return)
{
    expect("raft='masterd --log raft'; o=\"$o --masters m1,m2,m3\"\n"
           "for m in m2 m1; do start $m $raft --disk disk-$m; done\n"
           "admin query; crash $!\n"
           "cp -R disk-m1 copy; start m1 $raft --disk copy; crash $!\n"
           "mv copy moved; start m1 $raft --disk moved; admin join 1=a1\n"
           "crash $!\n"
           "refused m1 $raft --disk disk-m1\n",
           "lab4: --disk disk-m1 is not the disk that m1 used last, and may "
           "lack writes\n"
           "1\n");
}
END_TEST

START_TEST(a_disk_remembers_its_shards)
{
    expect("start m1 masterd --log raft --disk d --shards 3\n"
           "admin join 1=a1; crash $!; rm -r c/sock\n"
           "refused m1 masterd --log raft --disk d\n",
           "lab4: --disk d was written with `--shards 3`, not with `--shards "
           "10`\n"
           "1\n");
}
END_TEST

// The playground deletes the guard's records as it ends.
START_TEST(the_playground_survives_a_lost_disk)
{
    expect("o=\"--cluster c --tick $PERCENT\"\n"
           "play() { lab4 cluster $o --groups 1 --log raft --disk disks >&2 &\n"
           "  pids=$!\n"
           "  for a in a1 a2 a3; do until [ -S c/sock/$a/s ]; do\n"
           "    kill -0 $! || exit; sleep 0.05; done; done; }\n"
           "play; lab4 kv $o put king lear || exit\n"
           "kill $pids; wait; rm -r disks/a1\n"
           "play; lab4 kv $o get king\n",
           "lear\n");
}
END_TEST

// Group 2 is new in the second run, and has left before the third.
START_TEST(the_playground_can_grow)
{
    expect("o=\"--cluster c --tick $PERCENT\"\n"
           "play() { lab4 cluster $o --groups $1 --log raft --disk d >shown &\n"
           "  pids=$!\n"
           "  until [ -s shown ]; do kill -0 $! || exit; sleep 0.05; done; }\n"
           "end() { kill $pids; wait; rm shown; }\n"
           "play 1; end\n"
           "play 2; lab4 admin $o leave 2 >&2; echo $?; end\n"
           "play 2; lab4 admin $o leave 2 >&2 || echo gone\n",
           "0\ngone\n");
}
END_TEST

// A playground that starts anyway ends when it prints its first line.
START_TEST(the_playground_needs_all_its_groups)
{
    expect("mkdir d; start b2 shardkvd --gid 2 --peers b2 --log raft "
           "--disk d/b2\n"
           "crash $!\n"
           "lab4 cluster --cluster play --tick $PERCENT --groups 1 --log raft "
           "--disk d 2>said >/dev/full; echo $?\n"
           "grep -o 'lab4: [^;]*' said; ls d\n",
           "2\n"
           "lab4: --disk d was written with `--groups 2`, not with `--groups "
           "1`\n"
           "b2\n");
}
END_TEST

START_TEST(a_disk_keeps_its_group_alive)
{
    expect("raft='shardkvd --gid 1 --peers a1,a2,a3 --log raft'\n"
           "start a1 $raft --disk d1; first=$!\n"
           "start a2 $raft --disk d2; crash $!; crash $first\n"
           "start a2 $raft --disk d2\n"
           "refused a1 $raft --disk typo\n",
           "lab4: a1 has run before, but --disk typo is empty\n"
           "1\n");
}
END_TEST
// STAFF END

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"4b", "a restarted group is refused", a_restarted_group_is_refused,
         LIMIT_S},
        {"4b", "a stopped group cannot join again",
         a_stopped_group_cannot_join_again, LIMIT_S},
        {"4b", "a group without data may restart",
         a_group_without_data_may_restart, LIMIT_S},
        {"4b", "other servers cannot take a gid",
         other_servers_cannot_take_a_gid, LIMIT_S},
        {"4b", "a mistyped Join is refused", a_mistyped_join_is_refused,
         LIMIT_S},
        {"4b", "a late group needs the names of its Join",
         a_late_group_needs_the_names_of_its_join, LIMIT_S},
        {"4b", "typed commands ignore LAB_SEED", typed_commands_ignore_the_seed,
         LIMIT_S},
        {"4a", "an invalid setting costs no server",
         an_invalid_setting_costs_no_server, LIMIT_S},
        {"4a", "a restarted master is refused", a_restarted_master_is_refused,
         LIMIT_S},
        {"4b", "a peer with another gid is refused",
         a_peer_with_another_gid_is_refused, LIMIT_S},
        // STAFF BEGIN
        {"4a", "a disk may move, but not return",
         a_disk_may_move_but_not_return, LIMIT_S},
        {"4a", "a disk remembers its shards", a_disk_remembers_its_shards,
         LIMIT_S},
        {"4b", "a wrong disk is refused", a_wrong_disk_is_refused, LIMIT_S},
        {"4b", "lab4 cluster survives a lost disk",
         the_playground_survives_a_lost_disk, LIMIT_S},
        {"4b", "lab4 cluster joins the groups that are new",
         the_playground_can_grow, 30},
        {"4b", "lab4 cluster needs all groups of its disks",
         the_playground_needs_all_its_groups, LIMIT_S},
        {"4b", "a disk keeps its group alive", a_disk_keeps_its_group_alive,
         LIMIT_S},
        // STAFF END
    };
    size_t count = sizeof tests / sizeof tests[0];
    // STAFF BEGIN
    if (form_is_open()) // the last four tests need the guided server
        count -= 4;
    // STAFF END
    return unit_main(argc, argv, "lab4 restart", tests, count);
}
