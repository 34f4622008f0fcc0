// The commands for keys and values, and the playground: what they print, how
// they end.
#include "grading/harness/check/shell.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
// STAFF BEGIN
#include "common/runtime/form.h"
// STAFF END
#include "common/runtime/thread.h"
#include "grading/harness/check/unit.h"
#include "lab4-shardkv/commands/groups.h"
#include "lab4-shardkv/playground/place.h"
#include "lab4-shardkv/playground/table.h"

enum {
    FAILED = 1,
    USAGE = 2,
    LIMIT_S = 60,
};

// Waits for text in a file, by `await TEXT FILE`. Options of all: $o.
static const char helpers[] = "o=\"--cluster c --tick $PERCENT\"\n"
                              "await() { n=0; until grep -q \"$1\" $2; do\n"
                              "  grep 'not implemented' $2 >&2 && exit 1\n"
                              "  n=$((n + 1))\n"
                              "  [ $n -lt $((6 * PERCENT)) ] ||\n"
                              "    { echo \"no $1\"; cat $2; exit 1; }\n"
                              "  sleep 0.05; done; }\n";

// A playground $p that shows in `out` what it does, until it has settled.
static const char playground[] =
    "lab4 cluster $o --groups 2 --clients 2 >out 2>&1 & p=$!\n"
    "trap 'kill $p; wait' EXIT\n"
    "n=0; until grep -qs 'group 1: .* shards [0-9].* shards [-0-9 ]*$' out; "
    "do\n"
    "  n=$((n + 1)); [ $n -lt $((6 * PERCENT)) ] || { cat out; exit 1; }\n"
    "  cat out c/*.log 2>/dev/null | grep 'not implemented' >&2 && exit 1\n"
    "  sleep 0.05; done\n";

static void expect(const char *before, const char *script, int status,
                   const char *out)
{
    char *all = xasprintf("%s%s%s", helpers, before, script);
    shell_expect(all, status, out);
    free(all);
}

START_TEST(keys_are_put_and_got)
{
    shell_begin("lab4");
    expect(playground,
           "for i in 1 2 3 4 5 6 7 8; do lab4 kv $o put a$i v$i; done\n"
           "lab4 kv $o append a1 ' and more'\n"
           "lab4 admin $o leave 1 >/dev/null\n"
           "for i in 1 2 3 4 5 6 7 8; do lab4 kv $o get a$i; done\n"
           "lab4 kv $o get a9 2>err; echo $?; grep -o 'lab4: .*' err\n",
           0,
           "v1\nv1 and more\nv2\nv3\nv4\nv5\nv6\nv7\nv8\n"
           "1\nlab4: there is no such key\n");
}
END_TEST

// The first time, no group is left to take the shards.
START_TEST(status_says_when_a_group_is_safe_to_stop)
{
    shell_begin("lab4");
    expect(
        playground,
        "says() { n=0; until lab4 status $o >status; grep \"$1\" status; do\n"
        "  n=$((n + 1))\n"
        "  [ $n -lt $((6 * PERCENT)) ] || { cat status; exit 1; }\n"
        "  sleep 0.05; done; }\n"
        "lab4 admin $o leave 1 2 >/dev/null\n"
        "says '1 has left: keep' >/dev/null; grep -c 'safe to' status\n"
        "lab4 admin $o join 2=b1,b2,b3 >/dev/null\n"
        "says 'safe to'; grep -c 'has left' status\n"
        "pkill -KILL -P $p -f 'name a[123] '\n"
        "says 'has left: no'\n",
        0,
        "0\ngroup 1 has left: safe to stop\n1\n"
        "group 1 has left: no server answers\n");
}
END_TEST

// STAFF BEGIN transactions
START_TEST(a_transaction_does_all_or_nothing)
{
    shell_begin("lab4");
    expect(
        playground,
        "t() { lab4 txn $o \"$@\" 2>&1; echo $?; }\n"
        "t put ann 100 put bob 20 put cid ''\n"
        "t if ann = 100 if bob = 20 put ann 70 put bob 50\n"
        "t get cid get ann get eve get bob\n"
        "t if ann = 70 if bob = 20 put bob 1 put eve 1\n"
        "t if cid absent put cid 1\n"
        "t if eve absent if cid = '' put eve 5 get ann\n"
        "lab4 kv $o get eve\n"
        "t put ann; t; t put ann 1 get\n"
        "t if ann = 1 if ann absent put ann 1; t put '' 1\n"
        "t put ann 1 put ann 2; t get $(printf %04097d 0)\n"
        "lab4 kv $o get ann\n"
        "lab4 txn $o $(yes get ann | head -n 128) get bob | tail -n 1\n"
        "lab4 txn $o put eve 6 get ann 2>&1 >/dev/full; echo $?\n"
        "lab4 txn --cluster c --masters m9 --tick 1 get ann 2>&1; echo $?\n",
        0,
        "0\n0\ncid = \nann = 70\neve absent\nbob = 50\n0\n"
        "lab4: nothing was written: bob = 50\n1\n"
        "lab4: nothing was written: cid = \n1\n"
        "ann = 70\n0\n5\n"
        "lab4: 'put': expected if KEY = VALUE, if KEY absent, get KEY or put "
        "KEY VALUE\n2\n"
        "lab4: txn needs WORD...\n2\n"
        "lab4: 'get': expected if KEY = VALUE, if KEY absent, get KEY or put "
        "KEY VALUE\n2\n"
        "lab4: 'if ann' is given twice\n2\n"
        "lab4: a key is empty\n2\n"
        "lab4: 'put ann' is given twice\n2\n"
        "lab4: a key has 4097 bytes; the limit is 4096\n2\n"
        "70\nbob = 50\n"
        "lab4: committed, but cannot print the values: no space left\n"
        "4\n"
        "lab4: no server could be reached (not running, or no permission) or "
        "would serve it: it did not run and will not run (no answer from "
        "the masters)\n"
        "3\n");
}
END_TEST

// Group 1 has bob, and coordinates; group 2 has ann.
START_TEST(a_transaction_names_the_silent_group)
{
    shell_begin("lab4");
    expect("",
           "o='--cluster c --masters m1 --tick 20'; mkdir -p c\n"
           "lab4 masterd $o --name m1 >&2 & m=$!\n"
           "lab4 shardkvd $o --name a1 --gid 1 --peers a1 >&2 & a=$!\n"
           "lab4 admin $o --tick 200 join 1=a1 2=b1 >/dev/null\n"
           "lab4 txn $o --tick 200 put bob 1\n"
           "t() { lab4 txn $o \"$@\" get ann get bob 2>&1 | sed 's/.*(/(/'; }\n"
           "t --tick 40; kill $a; wait $a; t; kill $m; wait\n",
           0, "(no answer from group 2)\n(no answer from group 1)\n");
}
END_TEST
// STAFF END

// The playground shows the furthest server of each group. One that started late
// has missed the first slots, and needs a few seconds to fill them.
START_TEST(a_killed_server_is_shown_as_dead)
{
    shell_begin("lab4");
    expect(playground,
           "n=0; until lab4 status $o >status\n"
           "  [ $(grep -c '^a.*configuration 1;' status) = 3 ]; do\n"
           "  n=$((n + 1))\n"
           "  [ $n -lt $((6 * PERCENT)) ] || { cat status; exit 1; }\n"
           "  sleep 0.05; done\n"
           "pkill -KILL -P $p -f 'name a2 '\n"
           "pkill -STOP -P $p -f 'name m3 '\n"
           "await 'm3 silent  a2 dead' out\n"
           "lab4 kv $o put x y; lab4 kv $o get x\n"
           "lab4 status $o | sed -n 's/configuration 1;.*/N/; /^a/p; /^m3/p'\n",
           0,
           "y\n"
           "m3            the deadline passed\n"
           "a1            group 1, N\n"
           "a2            no server is listening there\n"
           "a3            group 1, N\n");
}
END_TEST

// Some sleep, some are dead; nothing is left, not the folder either, which it
// has made. What was there before stays.
START_TEST(the_playground_leaves_nothing)
{
    shell_begin("lab4");
    expect(playground,
           "pkill -KILL -P $p -f 'name a2 '\n"
           "pkill -STOP -P $p -f 'name b1 '\n"
           "all=$(pgrep -P $p); kill -INT $p; wait $p; echo $?\n"
           "for i in $all; do kill -0 $i 2>/dev/null && echo $i lives; done\n"
           "ls c 2>/dev/null; mkdir c\n"
           "lab4 cluster $o --groups 1 >out 2>&1 & p=$!\n"
           "await 'shards 0-9' out\n"
           "kill -TERM $p; wait $p; echo $?\n"
           // While it starts, whatever it has come to.
           "lab4 cluster $o >out 2>&1 & p=$!\n"
           "n=0; until [ -e c/m1.log ]; do\n"
           "  n=$((n + 1)); [ $n -lt $((6 * PERCENT)) ] || exit 1\n"
           "  sleep 0.01; done\n"
           "kill -INT $p; wait $p; echo $?\n"
           "ls -A c; ls -d c",
           0, "130\n143\n130\nc\n");
}
END_TEST

// Its terminal is closed, its output has no room, its reader has ended.
START_TEST(the_playground_ends_with_its_terminal)
{
    shell_begin("lab4");
    expect(playground,
           "kill -HUP $p; wait $p; echo $?; ls c 2>/dev/null\n"
           "lab4 cluster $o --groups 1 2>err >/dev/full; echo $?\n"
           "grep -o 'lab4: .*' err\n"
           "{ lab4 cluster $o --groups 1 2>err; echo $? >status; } |\n"
           "  grep -m 1 -o 'group 1:'\n"
           "cat status; grep -o 'lab4: .*' err; [ ! -e c ]",
           0,
           "129\n"
           "1\nlab4: cannot write to standard output: some of it is lost\n"
           "group 1:\n"
           "1\nlab4: cannot write to standard output: some of it is lost\n");
}
END_TEST

// The path of its own socket is as long as one may be, and theirs are longer.
START_TEST(a_failed_start_is_explained)
{
    shell_begin("lab4");
    shell_expect(
        "c=$(printf %098d 0)\n"
        "lab4 cluster --cluster $c 2>err; echo $?\n"
        "grep -o 'has ended, and this is the end of its log' err\n"
        "sed '1,/end of its log/d' err | grep -o 'too long for a socket'\n"
        "[ -e $c ] || echo nothing is left",
        0,
        "1\nhas ended, and this is the end of its log\n"
        "too long for a socket\nnothing is left\n");
    shell_expect_usage("lab4 cluster --cluster $(printf %099d 0)",
                       "1 bytes too long for a socket in it");
}
END_TEST

// No process ended: the first child needs more descriptors than there are.
START_TEST(a_process_that_cannot_start_is_reported)
{
    shell_begin("lab4");
    ck_assert_int_eq(shell_run("ulimit -n 7; lab4 cluster --cluster c"),
                     FAILED);
    shell_expect_complaint("cannot start the cluster: ");
    shell_expect("[ -e c ] || echo nothing is left", 0, "nothing is left\n");
}
END_TEST

START_TEST(an_invalid_setting_leaves_no_playground)
{
    shell_begin("lab4");
    shell_expect("LAB_LOG=x lab4 cluster --cluster c; echo $?; [ ! -e c ]", 0,
                 "2\n");
}
END_TEST

START_TEST(a_folder_in_use_is_left_alone)
{
    shell_begin("lab4");
    ck_assert_int_eq(shell_run("mkdir c; echo mine >c/f\n"
                               "lab4 cluster --cluster c"),
                     USAGE);
    shell_expect_complaint("c is not empty");
    shell_expect("cat c/f; ls -A c", 0, "mine\nf\n");
    ck_assert_int_eq(shell_run("lab4 cluster --cluster no/where"), USAGE);
    shell_expect_complaint("cannot make no/where: not found");
    ck_assert_int_eq(shell_run("TMPDIR=/no/where lab4 cluster"), USAGE);
    shell_expect_complaint("cannot make a folder in /no/where: not found");
}
END_TEST

// Such as the disk of a server that the user has added.
START_TEST(the_playground_keeps_the_users_files)
{
    const struct table empty = {.count = 0};
    struct place place = {};
    shell_begin("lab4");
    ck_assert_int_eq(place_claim(&place, "c"), 0);
    ck_assert_int_eq(shell_run("echo mine >c/f"), 0);
    place_release(&place, &empty);
    shell_expect("cat c/f; ls -A c", 0, "mine\nf\n");
}
END_TEST

START_TEST(incoming_shards_are_listed_by_donor)
{
    static const uint64_t donors[] = {7, 2, 0, 7, 7}; // 0: it is here
    enum { SHARDS = sizeof donors / sizeof donors[0] };
    Shard__ShardStatus shards[SHARDS];
    Shard__ShardStatus *list[SHARDS];
    Shard__ShardsStatusReply status = SHARD__SHARDS_STATUS_REPLY__INIT;
    status.shards = list;
    for (; status.n_shards < SHARDS; status.n_shards++) {
        Shard__ShardStatus *s = &shards[status.n_shards];
        shard__shard_status__init(s);
        s->donor = donors[status.n_shards];
        s->state = s->donor == 0 ? SHARD__SHARD_STATUS__STATE__SERVING
                                 : SHARD__SHARD_STATUS__STATE__INCOMING;
        list[status.n_shards] = s;
    }
    char *coming = groups_incoming(&status);
    char *serving = groups_serving(&status);
    ck_assert_str_eq(coming, " 0 3-4 of group 7, 1 of group 2");
    ck_assert_str_eq(serving, " 2");
    free(coming);
    free(serving);
}
END_TEST

// STAFF BEGIN
// Group 5 is a1, which runs as group 1: so no server has the shards of group 5.
START_TEST(a_missing_donor_is_reported)
{
    shell_begin("lab4");
    expect(
        "o=\"--cluster c --masters m1 --tick $((40 * PERCENT / 100))\"\n"
        "trap 'kill $pids; wait' EXIT; mkdir c\n"
        "lab4 masterd $o --name m1 >m1 2>&1 & pids=$!\n"
        "lab4 shardkvd $o --name a1 --gid 1 --peers a1 >a1 2>&1 &\n"
        "pids=\"$pids $!\"\n"
        "lab4 shardkvd $o --name b1 --gid 2 --peers b1 >b1 2>&1 &\n"
        "pids=\"$pids $!\"\n",
        "for words in 'join 5=a1' 'leave 5' 'join 1=a1 2=b1'; do\n"
        "  lab4 admin $o $words >/dev/null\n"
        "  cat m1 a1 | grep 'not implemented' >&2 && exit 1; done\n"
        "await 'shard 0 should come from group 5' a1\n"
        "await 'shard 5 should come from group 5' b1\n"
        "sleep 1; grep -c 'shard 0 .* has --gid 5 ' a1\n"
        "lab4 status $o | grep -o '^.1 .*waits.*'\n",
        0,
        "1\n"
        "a1            group 1, configuration 3; waits for 0-4 of group 5\n"
        "b1            group 2, configuration 3; waits for 5-9 of group 5\n");
}
END_TEST
// STAFF END

struct rival {
    struct place place;
    struct thread *thread;
    atomic_int *ready; // how many are
};

static void claim(void *rival)
{
    struct rival *r = rival;
    atomic_fetch_add(r->ready, 1);
    while (atomic_load(r->ready) < 2) // ends: the other one comes
        thread_yield();
    place_claim(&r->place, "c"); // the other one complains
}

// Both find it empty: one gets it, and the other one touches nothing.
START_TEST(a_folder_has_one_playground)
{
    const struct table empty = {.count = 0};
    shell_begin("lab4");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    ck_assert_ptr_nonnull(freopen("complaints", "we", stderr));
    for (int round = 0; round < 300; round++) {
        atomic_int ready = 0;
        struct rival rivals[2] = {{.ready = &ready}, {.ready = &ready}};
        for (int i = 0; i < 2; i++)
            ck_assert_int_eq(
                thread_start("rival", claim, &rivals[i], &rivals[i].thread),
                ERR_OK);
        for (int i = 0; i < 2; i++)
            thread_join(rivals[i].thread);
        bool first = rivals[0].place.folder != NULL;
        ck_assert_int_ne(first, rivals[1].place.folder != NULL);
        place_release(&rivals[first ? 1 : 0].place, &empty);
        ck_assert_int_eq(access("c/sock", F_OK), 0);
        place_release(&rivals[first ? 0 : 1].place, &empty);
        ck_assert_int_ne(access("c/sock", F_OK), 0);
        ck_assert_int_eq(access("c", F_OK), 0); // it was there before
    }
}
END_TEST

START_TEST(invalid_options_are_reported)
{
    static const char *const calls[][2] = {
        {"shardkvd --name a1 --peers a1", "shardkvd needs --gid GID"},
        {"shardkvd --name a1 --peers a1 --gid 0", "--gid: '0' is not a gid"},
        {"shardkvd --name a1 --peers a2,a3 --gid 1",
         "--peers a2,a3: a1 is not in the list"},
        {"shardkvd --name a1 --peers a1,A2 --gid 1",
         "'A2' is not a valid name"},
        {"shardkvd --name a1 --peers a1,,a2 --gid 1", "'' is not a valid name"},
        {"shardkvd --name m1 --peers m1,a2 --gid 1",
         "--peers m1,a2: m1 is a shard master"},
        {"shardkvd --name a1 --peers a1,a2 --gid 1 --masters a2",
         "--peers a1,a2: a2 is a shard master"},
        {"shardkvd --name a1 --peers a1 --gid 1 --masters m1,m1",
         "--masters m1,m1: m1 is listed twice"},
        {"kv --masters M1 get k", "--masters M1: 'M1' is not a valid name"},
    };
    shell_begin("lab4");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *script = xasprintf("lab4 %s --cluster c", calls[i][0]);
        ck_assert_int_eq(shell_run(script), USAGE);
        shell_expect_complaint(calls[i][1]);
        free(script);
    }
}
END_TEST

// 2^64 - 1.
START_TEST(any_number_is_a_gid)
{
    shell_begin("lab4");
    shell_expect("mkdir c\n"
                 "lab4 shardkvd --cluster c --name a1 --peers a1 "
                 "--gid 18446744073709551615 >&2 & p=$!\n"
                 "until [ -S c/sock/a1/s ] || ! kill -0 $p; do sleep 0.05\n"
                 "done; kill $p; wait $p; echo $?",
                 0, "143\n");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"4b", "keys are put and got", keys_are_put_and_got, LIMIT_S},
        {"4b", "status says when a group is safe to stop",
         status_says_when_a_group_is_safe_to_stop, LIMIT_S},
        {"4b", "a killed server is shown as dead",
         a_killed_server_is_shown_as_dead, LIMIT_S},
        {"4b", "the playground leaves nothing", the_playground_leaves_nothing,
         LIMIT_S},
        {"4b", "the playground ends with its terminal",
         the_playground_ends_with_its_terminal, LIMIT_S},
        {"4b", "a failed start is explained", a_failed_start_is_explained,
         LIMIT_S},
        {"4b", "a process that cannot start is reported",
         a_process_that_cannot_start_is_reported, LIMIT_S},
        {"4b", "an invalid setting leaves no playground",
         an_invalid_setting_leaves_no_playground, LIMIT_S},
        {"4b", "a folder in use is left alone", a_folder_in_use_is_left_alone,
         0},
        {"4b", "the playground keeps the user's files",
         the_playground_keeps_the_users_files, 0},
        {"4b", "incoming shards are listed by donor",
         incoming_shards_are_listed_by_donor, 0},
        {"4b", "a folder has one playground", a_folder_has_one_playground,
         LIMIT_S},
        {"4b", "invalid options are reported", invalid_options_are_reported, 0},
        {"4b", "any number is a gid", any_number_is_a_gid, 0},
        // STAFF BEGIN transactions
        {"txn", "a transaction names the silent group",
         a_transaction_names_the_silent_group, 60},
        {"txn", "a transaction does all or nothing",
         a_transaction_does_all_or_nothing, LIMIT_S},
        // STAFF END
        // STAFF BEGIN
        {"4b", "a missing donor is reported", a_missing_donor_is_reported,
         LIMIT_S},
        // STAFF END
    };
    size_t count = sizeof tests / sizeof tests[0];
    // STAFF BEGIN
    if (form_is_open()) // the last three tests need the guided server
        count -= 3;
    // STAFF END
    return unit_main(argc, argv, "lab4 groups", tests, count);
}
