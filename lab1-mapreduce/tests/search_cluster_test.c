// Parts II and III: searches all runs of a tiny job with one fault
// (grading/search.h).
#include <stdio.h>

#include "common/runtime/clock.h"
#include "grading/harness/check/rule.h"
#include "grading/search.h"
#include "lab1-mapreduce/apps.h"
#include "lab1-mapreduce/engine/sequential.h"
#include "lab1-mapreduce/job.h"
#include "lab1-mapreduce/tests/files.h"
#include "lab1-mapreduce/tests/lab1.h"

enum {
    STALL = 3, // ticks: the other worker finishes its task meanwhile
};

static const char *inputs[] = {"files/f0", "files/f1"};

// Two workers do two map tasks and a reduce task. They start before the master,
// so that they ask at the same time.
static void search_job(struct cluster *c, const struct cluster_search *faults)
{
    write_text(inputs[0], "to be or\n");
    write_text(inputs[1], "not to be\n");
    cluster_start(c, "w1", "worker");
    cluster_start(c, "w2", "worker");
    cluster_search_begin(c, faults);
    cluster_start(
        c, "master",
        "master --app index --out files/out --split 10 --reduces 1 %s %s",
        inputs[0], inputs[1]);
    cluster_describe(c, lab1_describe_master);
    cluster_expect_exit(c, "master", 0, SOON);
    char *why = sequential_run(&app_index, NULL, inputs, 2, 1, "files/oracle");
    ck_assert_msg(why == NULL, "%s", why);
    unit_answers_begin();
    expect_same_output("files/out", "files/oracle");
    unit_answers_end();
    cluster_search_end(c);
}

static void a_thread_of_the_master_stalls(struct cluster *c)
{
    search_job(c, &(struct cluster_search){.crashes = CRASHES_NONE,
                                           .stall_ticks = STALL,
                                           .spared = "w1 w2"});
}

static void a_message_or_a_worker_fails(struct cluster *c)
{
    int silent_ticks = (int)(JOB_SILENT_MS / cluster_tick_ms());
    search_job(c, &(struct cluster_search){.late_ticks = silent_ticks + STALL});
}

// --- A held request ----------------------------------------------------------
//
// In these jobs, w1 does the only task of each phase. w2 asks just before there
// is an answer for it, so the end of its hold would be too late. All calls of
// w1 are delayed, so its next request does not wake w2's either.

enum {
    CALL_TICKS = 8,  // the delay of w1's calls
    PROMPT_MS = 150, // less than HOLD_MS, but enough for a master that polls
};

static void start_single_tasks(struct cluster *c)
{
    write_text(inputs[0], "to be or\n");
    cluster_start(c, "master",
                  "master --app index --out files/out --reduces 1 %s",
                  inputs[0]);
    cluster_describe(c, lab1_describe_master);
    cluster_inject(c, &(struct cluster_rule){.at = "master",
                                             .from = "w1",
                                             .delay_percent = 100,
                                             .delay_min_ticks = CALL_TICKS,
                                             .delay_max_ticks = CALL_TICKS});
    cluster_hold_at(c, "w2", CRASH_OUTFILE_BEGIN, NULL, 1);
    cluster_start(c, "w1", "worker");
}

// Waits until the master has started so many attempts. `cause` comes `after_ms`
// later.
static void expect_prompt_answer(struct cluster *c, uint32_t attempts,
                                 int64_t after_ms, const char *cause)
{
    eventually(c, lab1_status(c).attempts == attempts, SOON, "w1 gets a task");
    int64_t due_ms = clock_now_ms() + after_ms;
    eventually(c, clock_now_ms() >= due_ms - cluster_tick_ms(), SOON,
               "time passes");
    cluster_start(c, "w2", "worker");
    cluster_search_begin(c, &(struct cluster_search){.crashes = CRASHES_NONE,
                                                     .stall_ticks = 1,
                                                     .spared = "w1 w2"});
    eventually(c, cluster_is_held(c, "w2") || cluster_has_ended(c, "w2"), SOON,
               "w2 gets a task, or exits");
    cluster_expect_le(c, clock_now_ms() - due_ms, PROMPT_MS,
                      "ms from %s until w2's held request is answered", cause);
    cluster_search_end(c);
}

static void the_last_map_ends_a_hold(struct cluster *c)
{
    start_single_tasks(c);
    expect_prompt_answer(c, 1, CALL_TICKS * cluster_tick_ms(),
                         "the report of the last map");
}

static void the_last_reduce_ends_a_hold(struct cluster *c)
{
    start_single_tasks(c);
    expect_prompt_answer(c, 2, CALL_TICKS * cluster_tick_ms(),
                         "the report of the last reduce");
}

static void a_failure_ends_a_hold(struct cluster *c)
{
    start_single_tasks(c);
    ck_assert_msg(rename(inputs[0], "files/gone") == 0, "cannot move a file");
    eventually(c, lab1_status(c).attempts == 1, SOON, "w1 gets a task");
    cluster_wait_ticks(c, 1);
    ck_assert_msg(rename("files/gone", inputs[0]) == 0, "cannot move a file");
    expect_prompt_answer(c, 1, (CALL_TICKS - 1) * cluster_tick_ms(),
                         "the report of a failure");
}

static void silence_ends_a_hold(struct cluster *c)
{
    cluster_hold_at(c, "w1", CRASH_OUTFILE_BEGIN, NULL, 1);
    start_single_tasks(c);
    eventually(c, cluster_ran(c, "w1", "master", "Master.Heartbeat") > 0, SOON,
               "w1 sends a heartbeat");
    cluster_kill(c, "w1");
    expect_prompt_answer(c, 1, JOB_SILENT_MS,
                         "the time when w1 has been silent for too long");
}

static void a_straggler_ends_a_hold(struct cluster *c)
{
    cluster_hold_at(c, "w1", CRASH_OUTFILE_BEGIN, NULL, 1);
    start_single_tasks(c);
    expect_prompt_answer(c, 1, JOB_BACKUP_MS,
                         "the time when a backup copy is due");
}

// --- The registry ----------------------------------------------------------

#define WORLD(part, section, name, run, claim, ...)                            \
    CLUSTER_TEST(part, 120, "master w1 w2", section, 0, GRADED_SAFETY, name,   \
                 run, claim, .faults = 1, .has_files = true, __VA_ARGS__)

static const struct cluster_test tests[] = {
    WORLD("II", "2.2", "a thread of the master stalls",
          a_thread_of_the_master_stalls,
          "The job ends with the right output, wherever the master unlocks.",
          .marks = NULL),
    WORLD("II", "2.7", "the last map ends a hold", the_last_map_ends_a_hold,
          "A report that makes work available wakes the held requests.",
          .marks = NULL),
    WORLD("II", "2.7", "the last reduce ends a hold",
          the_last_reduce_ends_a_hold,
          "When the job ends, a held request gets JOB_EXIT at once.",
          .marks = NULL),
    WORLD("II", "2.9", "a failure ends a hold", a_failure_ends_a_hold,
          "A failed task is available again, so its report wakes the held "
          "requests.",
          .marks = NULL),
    WORLD("III", "3.3", "silence ends a hold", silence_ends_a_hold,
          "A tick that gives up an attempt wakes the held requests.",
          .marks = NULL),
    WORLD("III", "3.5", "a straggler ends a hold", a_straggler_ends_a_hold,
          "Each tick wakes the held requests, since a backup copy may be due.",
          .marks = NULL),
    WORLD("III", "3.1", "a message or a worker fails",
          a_message_or_a_worker_fails,
          "The job ends with the right output, whatever fault occurs.",
          .marks = "lose-reply Master.RequestTask"),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab1 search", &lab1, tests,
                        sizeof tests / sizeof tests[0]);
}
