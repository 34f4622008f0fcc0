// Scenarios of lab 1: a job with two map tasks and one reduce task.
#include <stdio.h>

#include "grading/staff/questions/scenarios/scenario.h"
#include "lab1-mapreduce/tests/files.h"
#include "lab1-mapreduce/tests/lab1.h"

#define PART "III"
#define NODES "master w1 w2 w3"

enum {
    SILENT = 40, // ticks: JOB_SILENT_MS
    BACKUP = 60, // ticks: JOB_BACKUP_MS
};

static void begin_job(struct cluster *c)
{
    write_text("files/a", "one line\n");
    write_text("files/b", "another line\n");
    cluster_start(c, "master",
                  "master --app index --out files/out --split 9 --reduces 1 "
                  "files/a files/b");
}

static void expect_done_within(struct cluster *c, int ticks)
{
    eventually(
        c, is_there("files/out/part-00000") || cluster_has_ended(c, "master"),
        ticks, "the job's output is written");
    cluster_expect_exit(c, "master", 0, SOON);
    if (!is_there("files/out/part-00000"))
        cluster_fail(c, "the master reports success, and there is no output");
}

static uint64_t reports(struct cluster *c, const char *worker)
{
    return cluster_ran(c, worker, "master", "Master.ReportTask");
}

static void start_slow_worker(struct cluster *c, const char *name)
{
    cluster_hold_at(c, name, CRASH_OUTFILE_BEGIN, "map-00000", 1);
    cluster_start(c, name, "worker");
    eventually(c, cluster_is_held(c, name), SOON, "%s has a task", name);
}

static void start_dying_worker(struct cluster *c, const char *name)
{
    cluster_crash_at(c, name, CRASH_BEFORE_COMMIT, "map-00000", 1);
    cluster_start(c, name, "worker");
    cluster_expect_crash(c, name, SOON);
}

// Each request for work takes a tick, so that the test can act meanwhile.
static void delay_requests(struct cluster *c)
{
    cluster_inject(c, &(struct cluster_rule){.method = "Master.RequestTask",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 1});
}

static void pause_when_asking(struct cluster *c, const char *name)
{
    delay_requests(c);
    cluster_start(c, name, "worker");
    cluster_pause(c, name);
    clear_after(c, "master", "Master.RequestTask");
}

static void without_faults(struct cluster *c)
{
    begin_job(c);
    cluster_launch(c, "w1", "worker");
    cluster_launch(c, "w2", "worker");
    expect_done_within(c, SILENT / 2);
    cluster_expect_exit(c, "w1", 0, SOON);
    cluster_expect_exit(c, "w2", 0, SOON);
}

static void a_reply_to_a_report_is_lost(struct cluster *c)
{
    begin_job(c);
    lose_replies(c, "master", "Master.ReportTask");
    cluster_launch(c, "w1", "worker");
    clear_after(c, "master", "Master.ReportTask");
    expect_done_within(c, SOON);
}

static void a_reply_with_a_task_is_lost(struct cluster *c)
{
    begin_job(c);
    cluster_flags(c, FAULT_FAST_LOSS);
    lose_replies(c, "master", "Master.RequestTask");
    cluster_launch(c, "w1", "worker");
    clear_after(c, "master", "Master.RequestTask");
    expect_done_within(c, SILENT / 2);
}

static void a_worker_restarts(struct cluster *c)
{
    begin_job(c);
    start_dying_worker(c, "w1");
    cluster_restart(c, "w1", DISK_LOST);
    expect_done_within(c, SOON);
}

static void a_worker_dies(struct cluster *c)
{
    begin_job(c);
    start_dying_worker(c, "w1");
    cluster_start(c, "w2", "worker");
    expect_done_within(c, SOON);
}

static void two_workers_die(struct cluster *c)
{
    begin_job(c);
    start_dying_worker(c, "w1");
    start_dying_worker(c, "w2");
    cluster_start(c, "w3", "worker");
    expect_done_within(c, SOON);
}

static void an_input_is_unreadable_once(struct cluster *c)
{
    begin_job(c);
    cluster_log_fault(c, "the input file a is missing for a moment");
    ck_assert(rename("files/a", "files/away") == 0);
    delay_requests(c);
    cluster_launch(c, "w1", "worker");
    eventually(c, reports(c, "w1") > 0, SOON, "w1 reports");
    ck_assert(rename("files/away", "files/a") == 0);
    cluster_clear(c);
    expect_done_within(c, SOON);
}

static void a_worker_is_slow(struct cluster *c)
{
    begin_job(c);
    start_slow_worker(c, "w1");
    cluster_start(c, "w2", "worker");
    cluster_wait_ticks(c, (SILENT + BACKUP) / 2);
    cluster_expect_eq(c, reports(c, "w2"), 1,
                      "tasks that w2 has done while w1 works on the other one");
    cluster_release(c, "w1");
    expect_done_within(c, SOON);
}

static void a_slow_worker_is_overtaken(struct cluster *c)
{
    begin_job(c);
    start_slow_worker(c, "w1");
    cluster_start(c, "w2", "worker");
    eventually(c, reports(c, "w2") == 3, SOON, "w2 does all three tasks");
    cluster_wait_ticks(c, 10);
    cluster_release(c, "w1");
    cluster_expect_exit(c, "w1", 0, SOON);
    cluster_expect_eq(c, reports(c, "w1"), 0,
                      "tasks that w1 finishes although they are done");
    expect_done_within(c, SOON);
}

static void a_worker_pauses(struct cluster *c)
{
    begin_job(c);
    pause_when_asking(c, "w1");
    cluster_wait_ticks(c, SILENT + 8);
    cluster_resume(c, "w1");
    expect_done_within(c, SOON);
    cluster_expect_eq(c, reports(c, "w1"), 3, "tasks that w1 runs, of three");
}

static void a_worker_pauses_until_after_the_job(struct cluster *c)
{
    begin_job(c);
    pause_when_asking(c, "w1");
    cluster_start(c, "w2", "worker");
    eventually(c, reports(c, "w2") == 3, SOON, "w2 does all three tasks");
    cluster_wait_ticks(c, 16);
    cluster_resume(c, "w1");
    cluster_expect_exit(c, "w1", 0, SOON);
    expect_done_within(c, SOON);
}

static const struct cluster_test tests[] = {
    SCRIPT("without faults", without_faults),
    SCRIPT("a reply to a report is lost", a_reply_to_a_report_is_lost),
    SCRIPT("a reply with a task is lost", a_reply_with_a_task_is_lost),
    SCRIPT("a worker restarts", a_worker_restarts),
    SCRIPT("a worker dies", a_worker_dies),
    SCRIPT("two workers die", two_workers_die),
    SCRIPT("an input is unreadable once", an_input_is_unreadable_once),
    SCRIPT("a worker is slow", a_worker_is_slow),
    SCRIPT("a slow worker is overtaken", a_slow_worker_is_overtaken),
    SCRIPT("a worker pauses", a_worker_pauses),
    SCRIPT("a worker pauses until after the job",
           a_worker_pauses_until_after_the_job),
};

SCENARIOS_MAIN(lab1, tests)
