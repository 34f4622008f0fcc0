// The program as people use it: commands, what they print, how they end.
#include "grading/harness/check/shell.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"

enum {
    FAILED = 1,
    LIMIT_S = 60,
};

// Three replicas in folder c, which end with the script. `seen N TEXT` waits
// until N lines of the status have that text, and runs its third argument, if
// any, between two looks. Options of all: $o.
static const char cluster[] =
    "o=\"--cluster c --tick $PERCENT\"\n"
    "trap '{ kill -CONT $pids; kill $pids; } 2>/dev/null; wait' EXIT\n"
    "seen() { n=0\n"
    "  until lab3 status $o >status 2>&1; [ $(grep -c \"$2\" status) = $1 ]\n"
    "  do $3\n"
    "  grep -h 'not implemented' log-* >&2 && exit 1\n"
    "  n=$((n + 1))\n"
    "  [ $n -lt $((4 * PERCENT)) ] || { cat status >&2\n"
    "    echo \"this status does not have '$2' $1 times\" >&2; exit 1; }\n"
    "  sleep 0.05; done\n"
    // A server that has ended leaves its name to the next one.
    "  ! grep -h 'not implemented' log-* >&2 || exit 1; }\n"
    "kvd() { lab3 kvd $o --name $1 >log-$1 2>&1 & pids=\"$pids $!\"; }\n"
    "mkdir c\n"
    "kvd s1; s1=$!\n"
    "kvd s2; s2=$!\n"
    "kvd s3; s3=$!\n"
    "seen 3 'slot 0:'\n";

static void expect(const char *script, int status, const char *out)
{
    char *all = xasprintf("%s%s", cluster, script);
    shell_expect(all, status, out);
    free(all);
}

// --- What it does ----------------------------------------------------------

START_TEST(values_are_put_appended_to_and_got)
{
    shell_begin("lab3");
    expect("lab3 kv $o put king 'be or not'\n"
           "lab3 kv $o append king ' to be'\n"
           "lab3 kv $o append queen ''\n"
           "lab3 kv $o get king\n"
           "lab3 kv $o get queen\n",
           0, "be or not\nbe or not to be\n\n");
}
END_TEST

START_TEST(a_missing_key_is_told)
{
    shell_begin("lab3");
    expect("lab3 kv $o get king\n", FAILED, "");
    shell_expect_complaint("there is no such key");
}
END_TEST

// Which replica fills how many slots is up to the machine's speed.
START_TEST(status_shows_what_each_has)
{
    shell_begin("lab3");
    expect("lab3 kv $o put king 'be or not'\n"
           "seen 3 ' operations, 1 keys, 13 bytes, 1 sessions$'\n"
           "lab3 status $o | sed 's/[0-9][0-9]*/N/g' | LC_ALL=C sort -u\n",
           0,
           "              filled N slots itself, N are no-ops; N operations "
           "wait\n"
           "              instances N to N: N in memory, N bytes; ballot N.N\n"
           "              the first that each needs: sN N sN N sN N\n"
           "sN            slot N: N operations, N keys, N bytes, N sessions\n");
}
END_TEST

// STAFF BEGIN
START_TEST(status_asks_a_raft_server_for_raft)
{
    shell_begin("lab3");
    shell_expect("o=\"--cluster c --tick $PERCENT --peers s1\"\n"
                 "mkdir c\n"
                 "lab3 kvd $o --name s1 --log raft --disk c/disk >log 2>&1 &\n"
                 "trap 'kill $!; wait' EXIT\n"
                 "lab3 kv $o put king be\n"
                 "lab3 status $o | grep -o 'term.*leader s1'\n"
                 "grep -c 'no such method' log || true\n",
                 0, "term 1, leader s1\n0\n");
}
END_TEST
// STAFF END

START_TEST(any_replica_is_asked)
{
    shell_begin("lab3");
    expect("lab3 kv $o put king 'be or not'\n"
           "lab3 kv $o --peers s3 append king ' to be'\n"
           "lab3 kv $o --peers s2,s1 get king\n"
           "lab3 status $o | grep -c 'filled [1-9][0-9]* slots itself'\n",
           0, "be or not\nbe or not to be\n3\n");
}
END_TEST

START_TEST(who_dies_is_not_missed)
{
    shell_begin("lab3");
    expect("lab3 kv $o put king 'be or not'\n"
           "kill -KILL $s1\n"
           "lab3 kv $o get king\n"
           "lab3 status $o | grep '^s1'\n"
           "lab3 status $o | grep -c '^s. .*operations'\n",
           0, "be or not\ns1            no server is listening there\n2\n");
}
END_TEST

START_TEST(a_minority_answers_nobody)
{
    shell_begin("lab3");
    expect("lab3 kv $o put king 'be or not'\n"
           "kill -KILL $s1; kill -STOP $s2\n"
           "lab3 kv $o --tick 20 get king 2>all; echo $?\n"
           "grep -o 'lab3: .*' all\n"
           "kill -CONT $s2\n"
           "lab3 kv $o get king\n",
           0,
           "1\nlab3: unknown: it may have run, may still run, or may never run "
           "(no answer from s1, s2, s3)\n"
           "be or not\n");
}
END_TEST

// --- How it ends -----------------------------------------------------------

START_TEST(a_signal_ends_it_in_order)
{
    shell_begin("lab3");
    expect("kill -INT $s1; wait $s1; echo $?\n"
           "kill -TERM $s2; wait $s2; echo $?\n"
           "ls c/sock/s1 c/sock/s2\n"
           "sed -n '/lab3: /p' log-s1 log-s2\n",
           0, "130\n143\nc/sock/s1:\n\nc/sock/s2:\n");
}
END_TEST

START_TEST(a_signal_ends_who_waits_for_the_others)
{
    shell_begin("lab3");
    expect("kill -KILL $s2 $s3\n"
           "lab3 kv $o get king >log-kv 2>&1 & pids=\"$pids $!\"\n"
           "seen 1 '[1-9] operations wait'\n"
           "kill -TERM $s1; wait $s1; echo $?\n"
           "ls c/sock/s1\n",
           0, "143\n");
}
END_TEST

START_TEST(two_servers_cannot_share_a_name)
{
    shell_begin("lab3");
    expect("lab3 kvd $o --name s1 >all 2>&1; echo $?\n"
           "grep -c 'lab3: cannot serve: ' all\n"
           "lab3 kv $o put a b; echo $?\n",
           0, "1\n1\n0\n");
}
END_TEST

// The only server that still runs is paused, so it could not object. If the Put
// fails, s1 may have ended, and s3 would then start afresh and never return.
START_TEST(a_restarted_server_is_refused)
{
    shell_begin("lab3");
    expect("lab3 kv $o put king lear || exit 1\n"
           "kill -STOP $s1; kill -KILL $s2 $s3; wait $s2 $s3 2>/dev/null\n"
           "lab3 kvd $o --name s3 >all 2>&1; s=$?\n"
           "grep -o 'lab3: .*' all; echo $s\n"
           "kill -KILL $s1; wait $s1 2>/dev/null\n"
           "kvd s1; kvd s2; kvd s3\n"
           "seen 3 'slot 0:'\n",
           0,
           "lab3: s3 has run before and has lost its state, so it must not "
           "vote; leave it down, or stop all servers to start afresh\n1\n");
}
END_TEST

START_TEST(servers_with_different_peers_say_so)
{
    shell_begin("lab3");
    expect("lab3 kvd $o --name s4 --peers s1,s2,s3,s4 >&2\n", FAILED, "");
    shell_expect_complaint("s3 runs as `kvd` among s1,s2,s3, but s4 would run "
                           "as `kvd` among s1,s2,s3,s4");
}
END_TEST

START_TEST(nobody_there_is_told)
{
    shell_begin("lab3");
    shell_expect("mkdir c; lab3 status --cluster c", FAILED,
                 "s1            no server is listening there\n"
                 "s2            no server is listening there\n"
                 "s3            no server is listening there\n");
    ck_assert_int_eq(shell_run("lab3 kv --cluster c --tick 20 get king"),
                     FAILED);
    shell_expect_complaint("it did not run and will not run");
}
END_TEST

// --- How it must not be called ---------------------------------------------

START_TEST(bad_usage_is_told)
{
    shell_begin("lab3");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    shell_expect_usage("lab3", "missing command");
    shell_expect_usage("lab3 frob", "frob");
    shell_expect_usage("lab3 kv get king", "kv needs --cluster DIR");
    shell_expect_usage("lab3 kvd --cluster c", "kvd needs --name NAME");
    shell_expect_usage("lab3 kvd --cluster c --name s1 more",
                       "takes no argument more");
    shell_expect_usage("lab3 kvd --cluster c --name s1 --tick 0",
                       "--tick 0: not a number from 1 to 60000");
    shell_expect_usage("lab3 kvd --cluster c --name s1 --server s2",
                       "kvd has no option --server");
    shell_expect_usage("lab3 kv --cluster c", "kv needs WORD...");
    shell_expect_usage("lab3 kv --cluster c put king", "put KEY VALUE");
    shell_expect_usage("lab3 kv --cluster c get king queen", "get KEY");
    shell_expect_usage("lab3 kv --cluster c get ''", "the key is empty");
    shell_expect_usage("lab3 clerks --cluster c --names c1 --role king",
                       "--role is 'king': client, direct or probe is needed");
    shell_expect_usage(
        "lab3 kv --cluster c put king -5",
        "kv has no option -5: write -- before an operand that begins with -");
    ck_assert_int_eq(shell_run("lab3 kv --help | grep -q '^  -- '"), 0);
}
END_TEST

START_TEST(a_folder_that_is_none_is_told)
{
    shell_begin("lab3");
    shell_expect_usage("lab3 kvd --cluster \"$D\" --name s1",
                       "--cluster is empty: a directory is needed");
    shell_expect_usage("lab3 status --cluster=",
                       "--cluster is empty: a directory is needed");
    ck_assert_int_eq(
        shell_run("touch f; lab3 status --cluster f 2>all; "
                  "grep -q 'f/sock/status: .* is not a directory' all"),
        0);
}
END_TEST

START_TEST(output_that_is_lost_is_told)
{
    shell_begin("lab3");
    expect("lab3 kv $o put small x\n"
           "head -c 100000 /dev/zero | tr '\\0' x >large\n"
           "lab3 kv $o put large \"$(cat large)\"\n"
           "{ lab3 kv $o get small >/dev/full; echo $?\n"
           "  lab3 kv $o get large >/dev/full; echo $?\n"
           "  lab3 status $o >/dev/full; echo $?\n"
           "  lab3 kv $o get large <&- >&-; echo $?; } 2>&1 >statuses |\n"
           "  grep -o 'lab3: [^:]*'; cat statuses\n"
           // Or it went to a server, whose socket got the number.
           "sed -n '/ rpc: /p' log-*\n",
           0,
           "lab3: cannot write to standard output\n"
           "lab3: cannot write to standard output\n"
           "lab3: cannot write to standard output\n"
           "lab3: cannot write to standard output\n"
           "1\n1\n1\n1\n");
}
END_TEST

START_TEST(replicas_that_cannot_be_are_told)
{
    shell_begin("lab3");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    shell_expect_usage("lab3 kvd --cluster c --name s4",
                       "--peers s1,s2,s3: s4 is not in the list");
    shell_expect_usage("lab3 paxos-peer --cluster c --name s4",
                       "--peers s1,s2,s3: s4 is not in the list");
    shell_expect_usage("lab3 kvd --cluster c --name s1 --peers s1,s2,s2",
                       "--peers s1,s2,s2: s2 is listed twice");
    shell_expect_usage("lab3 kvd --cluster c --name s1 --peers s1,,s3",
                       "--peers s1,,s3: '' is not a valid name");
    shell_expect_usage("lab3 kvd --cluster c --name s1 --peers 's1, s2'",
                       "--peers s1, s2: ' s2' is not a valid name");
    shell_expect_usage("lab3 kvd --cluster c --name 1 "
                       "--peers 1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17",
                       "16 names at most");
    shell_expect_usage("lab3 kv --cluster c --peers '' get king",
                       "'' is not a valid name");
    shell_expect_usage("lab3 status --cluster c --peers s1,s1",
                       "--peers s1,s1: s1 is listed twice");
    shell_expect_usage("lab3 clerks --cluster c --names k --peers ,",
                       "--peers ,: '' is not a valid name");
    shell_expect_usage("lab3 clerks --cluster c --names k --peers ''",
                       "'' is not a valid name");
    shell_expect_usage("lab3 kv --cluster c --name 'K!' get king",
                       "--name: 'K!' is not a valid name: 1 to ");
}
END_TEST

START_TEST(a_missing_cluster_is_told)
{
    shell_begin("lab3");
    static const char *const calls[] = {"kvd --name s1", "status",
                                        "kv get king", "paxos-peer --name s1"};
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *script = xasprintf(
            "lab3 %s --cluster nowhere 2>all || s=$?; grep lab3 all >&2; "
            "exit $s",
            calls[i]);
        shell_expect_usage(script, "cannot join the cluster in nowhere");
        free(script);
    }
}
END_TEST

START_TEST(help_helps)
{
    shell_begin("lab3");
    static const char *const commands[] = {"kvd", "kv", "status", "clerks",
                                           "paxos-peer"};
    shell_expect_help(commands, sizeof commands / sizeof commands[0]);
    ck_assert_int_eq(shell_run("lab3 kv --help | grep -q 'put KEY VALUE'"), 0);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"3b", "values are put, appended to and got",
         values_are_put_appended_to_and_got, LIMIT_S},
        {"3b", "a missing key is told", a_missing_key_is_told, LIMIT_S},
        {"3b", "status shows what each has", status_shows_what_each_has,
         LIMIT_S},
        // STAFF BEGIN
        {"raft", "status asks a server on Raft for its log",
         status_asks_a_raft_server_for_raft, LIMIT_S},
        // STAFF END
        {"3b", "any replica is asked", any_replica_is_asked, LIMIT_S},
        {"3b", "who dies is not missed", who_dies_is_not_missed, LIMIT_S},
        {"3b", "a minority answers nobody", a_minority_answers_nobody, LIMIT_S},
        {"3b", "a signal ends it in order", a_signal_ends_it_in_order, LIMIT_S},
        {"3b", "a signal ends who waits for the others",
         a_signal_ends_who_waits_for_the_others, LIMIT_S},
        {"3b", "two servers cannot share a name",
         two_servers_cannot_share_a_name, LIMIT_S},
        {"3b", "a restarted server is refused", a_restarted_server_is_refused,
         LIMIT_S},
        {"3b", "servers with different peers say so",
         servers_with_different_peers_say_so, LIMIT_S},
        {"3b", "nobody there is told", nobody_there_is_told, LIMIT_S},
        {"3b", "bad usage is told", bad_usage_is_told, 0},
        {"3b", "a folder that is none is told", a_folder_that_is_none_is_told,
         0},
        {"3b", "output that is lost is told", output_that_is_lost_is_told,
         LIMIT_S},
        {"3b", "replicas that cannot be are told",
         replicas_that_cannot_be_are_told, 0},
        {"3b", "a missing cluster is told", a_missing_cluster_is_told, 0},
        {"3b", "--help helps", help_helps, 0},
    };
    return unit_main(argc, argv, "lab3 program", tests,
                     sizeof tests / sizeof tests[0]);
}
