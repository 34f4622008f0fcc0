// The program as administrators use it: commands, what they print, how they
// end.
#include "grading/harness/check/shell.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/unit.h"

enum {
    FAILED = 1,
    USAGE = 2,
    LIMIT_S = 60,
};

// Masters m1, m2, m3 in folder c; they end with the script. Options of all:
// $o. `admin` is `lab4 admin` with them. `counts` leaves out which shards a
// group has: the masters may choose (handout section 1.4).
static const char cluster[] =
    "o=\"--cluster c --tick $((40 * PERCENT / 100))\"\n"
    "trap 'kill $pids 2>/dev/null; wait' EXIT\n"
    "masterd() { lab4 masterd $o --name $1 --shards 10 >log-$1 2>&1 &\n"
    "  pids=\"$pids $!\"; }\n"
    "admin() { lab4 admin $o \"$@\"; s=$?\n"
    "  grep -h 'not implemented' log-* >&2 && exit 1; return $s; }\n"
    "counts() { sed 's/ shards: .*/ shards/'; }\n"
    "mkdir c\n"
    "masterd m1; m1=$!\n"
    "masterd m2; masterd m3\n"
    "n=0; until [ $(lab4 status $o 2>&1 | grep -c slot) = 3 ]; do\n"
    "  n=$((n + 1))\n"
    "  [ $n -lt $((4 * PERCENT)) ] || { echo 'no masters' >&2; exit 1; }\n"
    "  sleep 0.05; done\n";

static void expect(const char *script, int status, const char *out)
{
    char *all = xasprintf("%s%s", cluster, script);
    shell_expect(all, status, out);
    free(all);
}

START_TEST(groups_join_move_and_leave)
{
    shell_begin("lab4");
    expect("admin join 1=a1,a2,a3 20=b1,b2 >/dev/null\n"
           "first=$(admin query | sed -n 's/^  group 1 .*: "
           "\\([0-9]*\\).*/\\1/p')\n"
           "admin move $first 20 | counts\n"
           "admin leave 20 >/dev/null\n"
           "admin query\n"
           "admin query 1 | counts\n"
           "admin leave 1\n",
           0,
           "configuration 2: 2 groups\n"
           "  group 1      a1,a2,a3           4 shards\n"
           "  group 20     b1,b2              6 shards\n"
           "configuration 3: 1 groups\n"
           "  group 1      a1,a2,a3          10 shards: 0-9\n"
           "configuration 1: 2 groups\n"
           "  group 1      a1,a2,a3           5 shards\n"
           "  group 20     b1,b2              5 shards\n"
           "configuration 4: 0 groups\n"
           "  unassigned                     10 shards: 0-9\n");
}
END_TEST

START_TEST(refusals_are_explained)
{
    static const char *const calls[][2] = {
        {"join 1=b1", "a group with this gid has joined already"},
        {"join 2=a1", "servers of its own"},
        {"leave 2", "there is no such group"},
        {"leave 1 1", "or it is named twice"},
        {"move 10 1", "there is no such shard"},
        {"join 2=a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p", "too many"},
    };
    char *script = xasprintf("%sadmin join 1=a1 >/dev/null\n", cluster);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *more =
            xasprintf("%s(admin %s) >said-%zu 2>&1\n", script, calls[i][0], i);
        free(script);
        script = more;
    }
    char *all = xasprintf("%sadmin leave 2", script);
    shell_begin("lab4");
    unit_rule("1.3", "An invalid request is refused, and its status says why.");
    int status = shell_run(all);
    char *complaint = shell_read("stderr", NULL);
    ck_assert_msg(access("said-0", F_OK) == 0,
                  "the script ends before its first refusal: %s", complaint);
    free(complaint);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *said = shell_read(unit_text("said-%zu", i), NULL);
        expect_part(said, calls[i][1],
                    "after `admin join 1=a1`, the output of `admin %s`, which "
                    "shows the status from master_apply,",
                    calls[i][0]);
        free(said);
    }
    expect_eq(status, FAILED, "the exit status of `admin leave 2`");
    free(all);
    free(script);
}
END_TEST

START_TEST(new_servers_need_a_new_gid)
{
    shell_begin("lab4");
    expect("admin join 1=a1,a2,a3 >/dev/null; admin leave 1 >/dev/null\n"
           "admin join 2=b1 1=x1,x2,x3 2>&1; echo $?\n"
           "admin join 1=a1,x2 2>&1 | grep -c 'a new gid'\n"
           "admin join 1=a1,a2,x3 | head -1; admin leave 1 >/dev/null\n"
           "admin join 1=a1,x2,x3 2>&1 | grep -c 'a new gid'\n"
           "admin join 1=a3,a2 | head -1\n",
           0,
           "lab4: refused: gid 1 belongs to the servers a1,a2,a3, which have "
           "left; new servers need a new gid\n1\n1\n"
           "configuration 3: 1 groups\n1\n"
           "configuration 5: 1 groups\n");
}
END_TEST

START_TEST(status_shows_masters_and_the_newest)
{
    shell_begin("lab4");
    expect("admin join 1=a1,a2,a3 >/dev/null\n"
           "kill -KILL $m1\n"
           "admin join 2=b1,b2,b3 >/dev/null\n"
           "n=0; until [ $(lab4 status $o | grep -c 'configuration 2;') = 2 ]\n"
           "do n=$((n + 1)); [ $n -lt $((4 * PERCENT)) ] || break\n"
           "sleep 0.05; done\n"
           "lab4 status $o | counts |\n"
           "  sed 's/slot [0-9]*: [0-9]* operations, [0-9]* sessions/N/\n"
           "       s/up to slot [0-9]*/up to N/'",
           0,
           "m1            no server is listening there\n"
           "m2            N, configuration 2; discarded up to N\n"
           "m3            N, configuration 2; discarded up to N\n"
           "configuration 2: 2 groups\n"
           "  group 1      a1,a2,a3           5 shards\n"
           "  group 2      b1,b2,b3           5 shards\n"
           "a1            no server is listening there\n"
           "a2            no server is listening there\n"
           "a3            no server is listening there\n"
           "b1            no server is listening there\n"
           "b2            no server is listening there\n"
           "b3            no server is listening there\n");
}
END_TEST

START_TEST(masters_end_cleanly)
{
    shell_begin("lab4");
    expect("kill -INT $m1; wait $m1; echo $?\n"
           "ls c/sock/m1\n"
           "admin join 1=a1 | head -1\n",
           0, "130\nconfiguration 1: 1 groups\n");
}
END_TEST

START_TEST(absent_masters_are_reported)
{
    shell_begin("lab4");
    shell_expect("mkdir c; lab4 status --cluster c", FAILED,
                 "m1            no server is listening there\n"
                 "m2            no server is listening there\n"
                 "m3            no server is listening there\n");
    ck_assert_int_eq(shell_run("lab4 admin --cluster c --tick 5 query"),
                     FAILED);
    shell_expect_complaint("no server could be reached");
}
END_TEST

static void expect_usage(const char *script, const char *words)
{
    ck_assert_int_eq(shell_run(script), USAGE);
    shell_expect_complaint(words);
}

START_TEST(bad_usage_is_reported)
{
    shell_begin("lab4");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    expect_usage("lab4 admin query", "admin needs --cluster DIR");
    expect_usage("lab4 masterd --cluster c", "masterd needs --name NAME");
    expect_usage("lab4 masterd --cluster c --name m1 --shards 0",
                 "--shards 0: not a number from 1 to 1024");
    expect_usage("lab4 masterd --cluster c --name m1 --shards 1025",
                 "--shards 1025: not a number");
    expect_usage("lab4 masterd --cluster c --name m1 more",
                 "takes no argument more");
    expect_usage("lab4 admin --cluster c", "admin needs WORD...");
    expect_usage("lab4 admin --cluster c --masters M1 query",
                 "--masters M1: 'M1' is not a valid name");
    expect_usage("lab4 status --cluster c --masters ''",
                 "--masters : '' is not a valid name");
    expect_usage("lab4 masterd --cluster c --name m1 --masters ''",
                 "--masters : '' is not a valid name");
    expect_usage("lab4 masterd --cluster c --name m1 --masters m1,m2,m1",
                 "--masters m1,m2,m1: m1 is listed twice");
    expect_usage("lab4 clerks --cluster c --names k1 --role king", "'king'");
}
END_TEST

START_TEST(bad_words_are_named)
{
    static const char *const calls[][2] = {
        {"frob 1", "'frob': join GID=SERVER,..."},
        {"join", "'join': join GID=SERVER,..."},
        {"join 1", "'1': GID=SERVER,SERVER,... is needed"},
        {"join 1=a 0=b", "'0' is not a gid"},
        {"join x=a", "'x' is not a gid"},
        {"join 1=a,,b", "'' is not the name of a server"},
        {"join 1=a,B", "'B' is not the name of a server"},
        {"join 1=0123456789abcdef",
         "'0123456789abcdef' is not the name of a server"},
        {"leave", "'leave': "},
        {"leave 1 2-", "'2-' is not a gid"},
        {"leave 18446744073709551616", "'18446744073709551616' is not a gid"},
        {"move 1", "'move': "},
        {"move 1 2 3", "'move': "},
        {"move x 2", "'x' is not the number of a shard"},
        {"move 4294967296 2", "'4294967296' is not the number of a shard"},
        {"move 1 2x", "'2x' is not a gid"},
        {"query 1 2", "'query': "},
        {"query newest", "'newest' is not the number of a configuration"},
    };
    shell_begin("lab4");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *script = xasprintf("lab4 admin --cluster c %s", calls[i][0]);
        expect_usage(script, calls[i][1]);
        free(script);
    }
}
END_TEST

START_TEST(a_missing_cluster_is_reported)
{
    shell_begin("lab4");
    static const char *const calls[] = {"masterd --name m1", "status",
                                        "admin query"};
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *script = xasprintf(
            "lab4 %s --cluster nowhere 2>all || s=$?; grep lab4 all >&2; "
            "exit $s",
            calls[i]);
        ck_assert_int_eq(shell_run(script), USAGE);
        shell_expect_complaint("cannot join the cluster in nowhere");
        free(script);
    }
}
END_TEST

START_TEST(a_master_must_be_in_the_list)
{
    shell_begin("lab4");
    expect_usage("mkdir c; lab4 masterd --cluster c --name m9",
                 "--masters m1,m2,m3: m9 is not in the list");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"4a", "groups join, move and leave", groups_join_move_and_leave,
         LIMIT_S},
        {"4a", "refusals are explained", refusals_are_explained, LIMIT_S},
        {"4a", "new servers need a new gid", new_servers_need_a_new_gid,
         LIMIT_S},
        {"4a", "status shows masters and the newest",
         status_shows_masters_and_the_newest, LIMIT_S},
        {"4a", "masters end cleanly", masters_end_cleanly, LIMIT_S},
        {"4a", "absent masters are reported", absent_masters_are_reported,
         LIMIT_S},
        {"4a", "bad usage is reported", bad_usage_is_reported, 0},
        {"4a", "bad words are named", bad_words_are_named, 0},
        {"4a", "a missing cluster is reported", a_missing_cluster_is_reported,
         0},
        {"4a", "a master must be in the list", a_master_must_be_in_the_list, 0},
    };
    return unit_main(argc, argv, "lab4 admin", tests,
                     sizeof tests / sizeof tests[0]);
}
