// An operator starts a server again, although it has no disk.
#include "grading/harness/check/shell.h"
#include "grading/harness/check/unit.h"

enum {
    LIMIT_S = 60,
};

START_TEST(a_restarted_group_is_refused)
{
    shell_begin("lab4");
    shell_expect(
        "mkdir c; o=\"--cluster c --masters m1 --tick $PERCENT\"\n"
        "a1=\"lab4 shardkvd $o --name a1 --peers a1 --gid\"\n"
        "trap 'kill $m $a $b; wait' EXIT\n"
        "lab4 masterd $o --name m1 & m=$!\n"
        // Before the first Join, a restart does no harm.
        "$a1 1 & a=$!\n"
        "until [ -S c/sock/a1/s ]; do kill -0 $a || exit; sleep 0.05; done\n"
        "for k in $(seq 20); do lab4 admin $o query >/dev/null || exit; done\n"
        "kill $a; wait $a\n"
        "$a1 1 & a=$!\n"
        "lab4 shardkvd $o --name b1 --peers b1 --gid 2 & b=$!\n"
        "admin() { lab4 admin $o \"$@\" >/dev/null; }\n"
        "admin join 1=a1 && lab4 kv $o put king lear || exit 1\n"
        "admin join 2=b1; admin leave 1\n"
        "for k in $(seq 40); do lab4 kv $o put $k v || exit 1; done\n"
        "kill $a; wait $a\n"
        "admin join 1=a1 2>&1\n"
        "$a1 1 2>said; echo $?; grep lab4: said\n"
        "$a1 3 & a=$!\n"
        "admin join 3=a1; admin leave 2; lab4 kv $o get king\n",
        0,
        "lab4: refused: the servers of gid 1 have stopped, and lost their "
        "log; they need a new gid\n"
        "1\n"
        "lab4: a1 has run with --gid 1 before, and has lost its log; "
        "restarted servers need a new gid\n"
        "lear\n");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"4b", "a restarted group is refused", a_restarted_group_is_refused,
         LIMIT_S},
    };
    return unit_main(argc, argv, "lab4 restart", tests,
                     sizeof tests / sizeof tests[0]);
}
