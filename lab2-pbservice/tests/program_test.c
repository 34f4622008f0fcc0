// The commands: what they print, and their exit status.
#include "grading/harness/check/shell.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"

enum {
    FAILED = 1,
    LIMIT_S = 60,
};

// Starts a view service, a primary s1 and a backup s2 in directory c; they end
// with the script. `view` waits for a line of the status, and `await lacks` for
// its absence. $o: common options.
static const char cluster[] =
    "o=\"--cluster c --tick $PERCENT\"\n"
    "trap 'kill $pids 2>/dev/null; wait' EXIT\n"
    "has() { grep -q \"$1\" status; }\n"
    "lacks() { ! has \"$1\"; }\n"
    "view() { await has \"$1\"; }\n"
    "await() { n=0\n"
    "  until lab2 status $o >status 2>&1; \"$@\"; do\n"
    "  grep -h 'not implemented' log-* >&2 && exit 1\n"
    "  n=$((n + 1))\n"
    "  [ $n -lt $((4 * PERCENT)) ] || { cat status >&2\n"
    "    echo \"expected a status that $1 '$2'\" >&2; exit 1; }\n"
    "  sleep 0.05; done; }\n"
    "pbd() { lab2 pbd $o --name $1 >log-$1 2>&1 & pids=\"$pids $!\"; }\n"
    "mkdir c\n"
    "lab2 viewd $o >log-views 2>&1 & pids=$!\n"
    "pbd s1; s1=$!\n"
    "view 'primary s1, backup -$'\n"
    "pbd s2\n"
    "view 'backup s2$'\n";

static void expect(const char *script, int status, const char *out)
{
    char *all = xasprintf("%s%s", cluster, script);
    shell_expect(all, status, out);
    free(all);
}

START_TEST(values_are_put_appended_to_and_got)
{
    shell_begin("lab2");
    expect("lab2 kv $o put king 'be or not'\n"
           "lab2 kv $o append king ' to be'\n"
           "lab2 kv $o append queen ''\n"
           "lab2 kv $o get king\n"
           "lab2 kv $o get queen\n",
           0, "be or not\nbe or not to be\n\n");
}
END_TEST

START_TEST(a_missing_key_is_reported)
{
    shell_begin("lab2");
    expect("lab2 kv $o get king\n", FAILED, "");
    shell_expect_complaint("there is no such key");
}
END_TEST

START_TEST(status_shows_each_servers_role)
{
    shell_begin("lab2");
    expect("lab2 kv $o put king 'be or not'\n"
           "pbd s3; view '^s3 .*idle'\n"
           "lab2 status $o | sed 's/view [0-9]*/view N/; s/[0-9]* batches/N/'",
           0,
           "views         view N: primary s1, backup s2\n"
           "s1            primary           view N, 1 keys, 13 bytes, 1 "
           "sessions, N\n"
           "s2            backup            view N, 1 keys, 13 bytes, 1 "
           "sessions, N\n"
           "s3            idle              view N, 0 keys, 0 bytes, 0 "
           "sessions, N\n");
}
END_TEST

START_TEST(the_backup_takes_over)
{
    shell_begin("lab2");
    expect("lab2 kv $o put king 'be or not'\n"
           "kill -KILL $s1\n"
           "view 'primary s2, backup -$'\n"
           "lab2 kv $o get king\n"
           "await lacks '^s1 '\n"
           "sed 's/ .*//' status\n",
           0, "be or not\nviews\ns2\n");
}
END_TEST

START_TEST(a_signal_ends_a_server_cleanly)
{
    shell_begin("lab2");
    expect("kill -INT $s1; wait $s1; echo $?\n"
           "ls c/sock/s1",
           0, "130\n");
}
END_TEST

START_TEST(two_servers_cannot_share_a_name)
{
    shell_begin("lab2");
    expect("lab2 pbd $o --name s1 >&2; echo $?\n"
           "lab2 viewd $o >&2; echo $?\n"
           "lab2 kv $o put a b; echo $?\n",
           0, "1\n1\n0\n");
}
END_TEST

START_TEST(a_missing_server_is_reported)
{
    shell_begin("lab2");
    shell_expect("mkdir c; lab2 status --cluster c", FAILED,
                 "views         no server is listening there\n");
    ck_assert_int_eq(shell_run("lab2 kv --cluster c --tick 20 get king"),
                     FAILED);
    shell_expect_complaint("no server could be reached");
}
END_TEST

// A clerk's last call to the view service may come too late for a reply.
START_TEST(a_healthy_view_service_is_not_blamed)
{
    shell_begin("lab2");
    shell_expect("o=\"--cluster c --tick $((PERCENT / 10))\"; mkdir c\n"
                 "lab2 viewd $o >&2 & trap 'kill $!; wait' EXIT\n"
                 "until lab2 status $o >/dev/null || ! kill -0 $!; do\n"
                 "  sleep 0.05; done\n"
                 "lab2 kv $o get king",
                 FAILED, "");
    shell_expect_complaint("(no server completed it in time)");
}
END_TEST

START_TEST(a_restarted_view_service_warns)
{
    shell_begin("lab2");
    expect("set -- $pids; kill $1; wait $1; shift\n"
           "lab2 viewd $o >log-again 2>&1 & pids=\"$* $!\"\n"
           "view 'view [1-9][0-9]*: primary'\n"
           "grep -c 'was it restarted' log-views log-again\n",
           0, "log-views:0\nlog-again:1\n");
}
END_TEST

START_TEST(invalid_arguments_are_reported)
{
    shell_begin("lab2");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    shell_expect_usage("lab2", "missing command");
    shell_expect_usage("lab2 frob", "frob");
    shell_expect_usage("lab2 kv get king", "kv needs --cluster DIR");
    shell_expect_usage("lab2 pbd --cluster c", "pbd needs --name NAME");
    shell_expect_usage("lab2 viewd --cluster c more", "takes no argument more");
    shell_expect_usage("lab2 pbd --cluster c --name s1 --tick 0",
                       "--tick 0: not a number from 1 to 60000");
    shell_expect_usage("lab2 kv --cluster c", "kv needs WORD...");
    shell_expect_usage("lab2 kv --cluster c put king", "put KEY VALUE");
    shell_expect_usage("lab2 kv --cluster c get king queen", "get KEY");
    shell_expect_usage("lab2 kv --cluster c get ''", "the key is empty");
    shell_expect_usage("lab2 kv --cluster c get $(printf %4097s x | tr ' ' y)",
                       "the key has 4097 bytes; the limit is 4096");
    shell_expect_usage("lab2 clerks --cluster c --names c1 --role king",
                       "--role king: expected client, direct or pinger");
    shell_expect("lab2 clerks --cluster c --names c1,c2,c1 2>why; echo $?\n"
                 "cut -d: -f2- why",
                 0, "2\n --names c1,c2,c1: c1 is listed twice\n");
    static const char *const calls[] = {"viewd", "pbd --name s1", "kv get king",
                                        "status", "clerks --names c1"};
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *script = xasprintf("lab2 %s --cluster c --views 'A!'", calls[i]);
        shell_expect_usage(script, "--views A!: 'A!' is not a valid name");
        free(script);
    }
    shell_expect_usage("lab2 pbd --cluster c --name 'A!'",
                       "--name: 'A!' is not a valid name");
}
END_TEST

START_TEST(a_missing_cluster_is_reported)
{
    shell_begin("lab2");
    static const char *const calls[] = {"viewd", "pbd --name s1", "status",
                                        "kv get king"};
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char *script = xasprintf(
            "lab2 %s --cluster nowhere 2>all || s=$?; grep lab2 all >&2; "
            "exit $s",
            calls[i]);
        shell_expect_usage(script, "cannot join the cluster in nowhere");
        free(script);
    }
    shell_expect_usage("lab2 viewd --cluster $(printf %0100d 0)",
                       "6 bytes too long for a socket in it");
    shell_expect_usage("lab2 pbd --cluster . --name s1 --views s1",
                       "--views s1: that is this server itself");
}
END_TEST

START_TEST(help_helps)
{
    shell_begin("lab2");
    static const char *const commands[] = {"viewd", "pbd", "kv", "status"};
    shell_expect_help(commands, sizeof commands / sizeof commands[0]);
    ck_assert_int_eq(shell_run("lab2 kv --help | grep -q 'put KEY VALUE'"), 0);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"2b", "values are put, appended to and got",
         values_are_put_appended_to_and_got, LIMIT_S},
        {"2b", "a missing key is reported", a_missing_key_is_reported, LIMIT_S},
        {"2b", "status shows each server's role",
         status_shows_each_servers_role, LIMIT_S},
        {"2b", "the backup takes over", the_backup_takes_over, LIMIT_S},
        {"2b", "a signal ends a server cleanly", a_signal_ends_a_server_cleanly,
         LIMIT_S},
        {"2b", "two servers cannot share a name",
         two_servers_cannot_share_a_name, LIMIT_S},
        {"2b", "a missing server is reported", a_missing_server_is_reported,
         LIMIT_S},
        {"2b", "a healthy view service is not blamed",
         a_healthy_view_service_is_not_blamed, LIMIT_S},
        {"2b", "a restarted view service warns", a_restarted_view_service_warns,
         LIMIT_S},
        {"2b", "invalid arguments are reported", invalid_arguments_are_reported,
         0},
        {"2b", "a missing cluster is reported", a_missing_cluster_is_reported,
         0},
        {"2b", "--help helps", help_helps, 0},
    };
    return unit_main(argc, argv, "lab2 program", tests,
                     sizeof tests / sizeof tests[0]);
}
