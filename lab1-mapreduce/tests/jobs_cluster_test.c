// Given code: a master is killed, and the next job uses the same sockets.
#include "grading/cluster.h"
#include "lab1-mapreduce/apps.h"
#include "lab1-mapreduce/engine/sequential.h"
#include "lab1-mapreduce/tests/files.h"
#include "lab1-mapreduce/tests/lab1.h"

static const struct cluster_role roles[] = {
    {.name = "master",
     .allows = ALLOW_KILL | ALLOW_FILES,
     .serves = true,
     .may_end = true},
    {.name = "worker",
     .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_FILES,
     .may_end = true},
    {.name = NULL},
};
static const struct cluster_lab lab = {"lab1", "mr", roles, "Masters die too."};

static const char *input = "files/text";

// Starts a job, and pauses its worker just before the only reduce task ends.
static void run_until_reduce(struct cluster *c, const char *out,
                             const char *worker)
{
    cluster_start(c, "master", "master --app index --reduces 1 --out %s %s",
                  out, input);
    cluster_hold_at(c, worker, CRASH_BEFORE_COMMIT, "part-00000", 1);
    cluster_start(c, worker, "worker");
    eventually(c, cluster_is_held(c, worker), SOON, "%s reduces", worker);
    cluster_pause(c, worker);
}

static void an_old_worker_ends_no_new_job(struct cluster *c)
{
    write_words(input, cluster_seed(c), 20);
    run_until_reduce(c, "files/old", "w1");
    cluster_kill(c, "master");
    run_until_reduce(c, "files/new", "w2");
    cluster_kill(c, "w2");
    cluster_release(c, "w1");
    cluster_resume(c, "w1");
    cluster_expect_exit(c, "master", 0, SOON);
    char *why = sequential_run(&app_index, NULL, &input, 1, 1, "files/oracle");
    ck_assert_msg(why == NULL, "%s", why);
    expect_same_output("files/new", "files/oracle");
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("III", 60, "master w1 w2", "3.4", 0, GRADED_SAFETY,
                     "an old worker ends no new job",
                     an_old_worker_ends_no_new_job,
                     "A master ignores the reports of another job."),
    };
    return cluster_main(argc, argv, "lab1 jobs", &lab, tests,
                        sizeof tests / sizeof tests[0]);
}
