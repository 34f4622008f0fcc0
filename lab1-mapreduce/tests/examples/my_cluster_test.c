// A cluster test to copy: see docs/learn/testing.md.
//
// Workers may be killed, paused, and restarted with DISK_LOST. The master never
// fails, but its messages may be lost or late. peer.proto has its methods.
#include "lab1-mapreduce/apps.h"
#include "lab1-mapreduce/engine/sequential.h"
#include "lab1-mapreduce/tests/files.h"
#include "lab1-mapreduce/tests/lab1.h"

enum { REDUCES = 2 };

static void another_worker_takes_over(struct cluster *c)
{
    // Each line becomes a map task, since it is longer than --split. Without
    // that option, a task has about 4 MiB, so this file would be one task.
    const char *inputs[] = {"files/in"};
    write_text(inputs[0], "to be or not\nto be or not\n");
    cluster_start(c, "master",
                  "master --app index --out files/out --split 10 --reduces %d "
                  "files/in",
                  REDUCES);

    // w1 stops when it begins to write the output of its first task. In place
    // of NULL, "map-00001" or "part-00000" would name a map or a reduce task.
    cluster_hold_at(c, "w1", CRASH_OUTFILE_BEGIN, NULL, 1);
    cluster_start(c, "w1", "worker");
    eventually(c, cluster_is_held(c, "w1"), SOON, "w1 begins a task");
    cluster_kill(c, "w1");
    cluster_start(c, "w2", "worker");
    cluster_expect_exit(c, "master", 0, SOON);

    const char *error =
        sequential_run(&app_index, NULL, inputs, 1, REDUCES, "files/right");
    ck_assert_msg(error == NULL, "the sequential run failed: %s", error);
    expect_same_output("files/out", "files/right");
}

static const struct cluster_test tests[] = {
    {.about.name = "another worker takes over",
     .nodes = "master w1 w2",
     .run = another_worker_takes_over},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, __FILE_NAME__, &lab1, tests,
                        sizeof tests / sizeof tests[0]);
}
