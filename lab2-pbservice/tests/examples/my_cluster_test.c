// A cluster test to copy: see docs/learn/testing.md.
//
// Servers may be killed, paused, and restarted with DISK_LOST. The view
// service, "views", never fails. lab2.h has more functions like view_is.
#include "grading/workload.h"
#include "lab2-pbservice/tests/lab2.h"

static void the_backup_takes_over(struct cluster *c)
{
    start_views(c);
    start_server(c, "s1");
    eventually(c, view_is(c, "s1", ""), SOON, "s1 is primary");
    start_server(c, "s2");
    await_service(c); // the backup is up to date
    cluster_start_clerks(c, "c1 c2", "--tick %d", (int)cluster_tick_ms());

    kv_put(c, "c1", "key", "a");
    cluster_kill(c, "s1");
    kv_append(c, "c1", "key", "b");
    kv_expect(c, "c2", "key", "ab");
}

static const struct cluster_test tests[] = {
    {.about.name = "the backup takes over",
     .nodes = "views s1 s2 c1 c2",
     .run = the_backup_takes_over},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, __FILE_NAME__, &lab2, tests,
                        sizeof tests / sizeof tests[0]);
}
