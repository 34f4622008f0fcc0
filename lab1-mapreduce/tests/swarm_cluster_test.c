// Jobs with generated input, and under generated faults (grading/swarm.h).
#include <stdio.h>

#include "common/rpc/faults.h"
#include "grading/harness/check/rule.h"
#include "grading/swarm.h"
#include "lab1-mapreduce/api.pb-c.h"
#include "lab1-mapreduce/apps.h"
#include "lab1-mapreduce/engine/sequential.h"
#include "lab1-mapreduce/tests/count.h"
#include "lab1-mapreduce/tests/files.h"
#include "lab1-mapreduce/tests/lab1.h"

// "Lasting faults" in the assignment. Its times do not grow with the tick,
// and a worker gives up on a master that is silent for 5 s.
static struct swarm_promise promise(void)
{
    int storm_ticks = ticks_within(121, 3025);
    return (struct swarm_promise){
        .groups = {{"master", SWARM_ALL}, {"w1 w2 w3 w4", SWARM_ONE}},
        .answer_ticks = SOON,
        .slow_ticks = ticks_within(4, 100),
        .storm_ticks = storm_ticks > 0 ? storm_ticks : 1,
        .needs_silence = true,
    };
}

// In part II no worker fails, but messages are lost and late.
static struct swarm_promise promise_of_part_two(void)
{
    struct swarm_promise promised = promise();
    promised.groups[1].needs = SWARM_ALL;
    promised.spared = ALLOW_KILL | ALLOW_PAUSE | ALLOW_SOCKET;
    return promised;
}

enum {
    WORKERS = 4,
    MANY_MAPS = 40,
    FEW_MAPS = 7, // so that their late reports reach the reduce phase
    TEXT_BYTES = 40 << 10,
};

static const char *const workers[WORKERS] = {"w1", "w2", "w3", "w4"};
static const char *inputs[] = {"files/f0", "files/f1"};

struct progress {
    struct cluster *c;
    uint64_t tasks_done;
    bool is_over;
};

// The master may exit at any moment.
static void look_at_job(void *progress)
{
    static const struct rpc_method method = {&mr__inspect__descriptor,
                                             "Status"};
    struct progress *p = progress;
    Mr__StatusRequest request = MR__STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    if (cluster_peek(p->c, "master", &method, &request.base, &answer) ==
        RPC_OK) {
        const Mr__StatusReply *s = (const Mr__StatusReply *)answer.reply;
        p->tasks_done = s->maps_done + s->reduces_done;
        p->is_over = s->phase == MR__STATUS_REPLY__PHASE__DONE ||
                     s->phase == MR__STATUS_REPLY__PHASE__FAILED;
    }
    rpc_answer_release(&answer);
}

static uint64_t tasks_done(void *progress, const char *client)
{
    return ((const struct progress *)progress)->tasks_done;
}

static bool is_over(void *progress)
{
    const struct progress *p = progress;
    return p->is_over || cluster_has_ended(p->c, "master");
}

// The delay of each call, which makes a small job last. A worker waits 1 s for
// a reply.
static int call_ticks(void)
{
    return ticks_within(1, 750);
}

// Returns the number of reduce tasks.
static uint32_t start_job(struct cluster *c, const char *app, int most_maps)
{
    int maps = swarm_draw(c, "map tasks, roughly", 2, most_maps);
    int reduces = swarm_draw(c, "reduce tasks", 1, 16);
    write_words(inputs[0], cluster_seed(c), 4 * (size_t)maps); // 40 bytes each
    write_words(inputs[1], ~cluster_seed(c), 2 * (size_t)maps);
    cluster_start(c, "master",
                  "master --app %s --out files/out --split 240 --reduces %d "
                  "%s %s",
                  app, reduces, inputs[0], inputs[1]);
    cluster_describe(c, lab1_describe_master);
    int count = WORKERS - swarm_draw(c, "missing workers", 0, WORKERS - 1);
    // Until the swarm slows their calls, the workers must not finish the job.
    cluster_inject(c, &(struct cluster_rule){.at = "master",
                                             .delay_percent = 100,
                                             .delay_min_ticks = call_ticks(),
                                             .delay_max_ticks = call_ticks()});
    // If workers start slowly, the first ones may finish it anyway.
    for (int i = 0; i < count && !cluster_has_ended(c, "master"); i++)
        cluster_start(c, workers[i], "worker");
    cluster_clear(c);
    return (uint32_t)reduces;
}

// A task that counts as done too early is missing from the output only if its
// worker never got it. So late reports must meet lost assignments.
static void lose_tasks_and_repeat_reports(struct cluster *c)
{
    cluster_flags(c, cluster_last_flags(c) | FAULT_FAST_LOSS);
    int ticks = swarm_draw(c, "ticks by which a report is late", 4, 15);
    cluster_inject(c, &(struct cluster_rule){.at = "master",
                                             .method = "Master.ReportTask",
                                             .late_percent = 60,
                                             .late_ticks = ticks});
    int delay_ticks = ticks_within(4, 200);
    cluster_inject(c, &(struct cluster_rule){.at = "master",
                                             .method = "Master.RequestTask",
                                             .lose_reply_percent = 50,
                                             .delay_percent = 100,
                                             .delay_max_ticks = delay_ticks});
}

static void finish_job(struct cluster *c, struct swarm_promise promised)
{
    struct progress p = {.c = c};
    struct swarm *s =
        swarm_begin(c, &promised,
                    (struct swarm_work){.arg = &p,
                                        .step = look_at_job,
                                        .answered = tasks_done,
                                        .is_done = is_over,
                                        .call_ticks = call_ticks()});
    if (promised.spared != 0 && swarm_draws(c, "all calls are unreliable", 75))
        lose_tasks_and_repeat_reports(c);
    if (swarm_next_round(s)) { // two storms in a row would be too long
        swarm_storm(s);
        swarm_outlast(s);
    }
    if (swarm_draws(c, "the other workers return", 50))
        swarm_heal(s);
    while (!is_over(&p)) // ends: tasks are finished, or the test fails
        swarm_expect_answers(s);
    swarm_end(s);
    for (int i = 0; i < WORKERS; i++) // one may give up once its master is gone
        if (cluster_starts(c, workers[i]) > 0 &&
            !cluster_has_ended(c, workers[i]))
            cluster_kill(c, workers[i]);
    cluster_expect_exit(c, "master", 0, SOON);
}

static void word_count_survives(struct cluster *c)
{
    start_job(c, "wc", MANY_MAPS);
    finish_job(c, promise());
    unit_answers_begin();
    expect_word_counts("files/out", inputs, 2);
    unit_answers_end();
}

static void build_index(struct cluster *c, int most_maps,
                        struct swarm_promise promised)
{
    uint32_t reduces = start_job(c, "index", most_maps);
    finish_job(c, promised);
    char *why =
        sequential_run(&app_index, NULL, inputs, 2, reduces, "files/oracle");
    ck_assert_msg(why == NULL, "%s", why);
    unit_answers_begin();
    expect_same_output("files/out", "files/oracle");
    unit_answers_end();
}

static void survives_generated_faults(struct cluster *c)
{
    build_index(c, MANY_MAPS, promise());
}

static void survives_an_unreliable_network(struct cluster *c)
{
    build_index(c, FEW_MAPS, promise_of_part_two());
}

// Any bytes, between runs of one letter. Short runs make frequent words.
static void write_any_text(struct cluster *c, const char *name)
{
    int longest = swarm_draw(c, "letters in a row", 1, TEXT_BYTES);
    int blanks = swarm_draw(c, "blanks for each other byte", 0, 64);
    FILE *file = fopen(name, "we");
    ck_assert_msg(file != NULL, "the test cannot open %s", name);
    for (uint64_t size = 0; size < TEXT_BYTES; size++) {
        bool is_blank = cluster_random(c, (uint64_t)blanks + 1) > 0;
        fputc(is_blank ? ' ' : (int)cluster_random(c, 256), file);
        uint64_t letters = cluster_random(c, (uint64_t)longest + 1);
        for (uint64_t i = 0; i < letters; i++)
            fputc('a', file);
        size += letters;
    }
    ck_assert_msg(fclose(file) == 0, "the test cannot write %s", name);
}

static void any_text_is_counted(struct cluster *c)
{
    write_any_text(c, inputs[0]);
    write_any_text(c, inputs[1]);
    cluster_start(c, "w1",
                  "local --app wc --out files/out --split %d --reduces 2 %s %s",
                  swarm_draw(c, "bytes of a task", TEXT_BYTES / 8, TEXT_BYTES),
                  inputs[0], inputs[1]);
    cluster_expect_exit(c, "w1", 0, SOON);
    unit_answers_begin();
    expect_word_counts("files/out", inputs, 2);
    unit_answers_end();
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("III", 60, "master w1 w2 w3 w4", "3.6", 0, GRADED_SAFETY,
                     "a job survives generated faults",
                     survives_generated_faults,
                     "Under any faults the output is correct, and one healthy "
                     "worker is enough to finish the job.",
                     .generated = true, .published_seeds = 200),
        CLUSTER_TEST(
            "III", 60, "master w1 w2 w3 w4", "3.6", 0, GRADED_SAFETY,
            "word count survives generated faults", word_count_survives,
            "The same holds for the application of part I.", .generated = true),
        CLUSTER_TEST(
            "I", 60, "w1", "1.1", 0, GRADED_SAFETY, "any text is counted",
            any_text_is_counted,
            "The counts are right for any bytes, and for words of any length.",
            .generated = true, .published_seeds = 20),
        CLUSTER_TEST("II", 60, "master w1 w2 w3 w4", "2.6", 0, GRADED_SAFETY,
                     "reports survive generated faults",
                     survives_an_unreliable_network,
                     "The output is correct although requests and reports are "
                     "lost, late and repeated.",
                     .generated = true, .published_seeds = 100),
    };
    return cluster_main(argc, argv, "lab1 swarm", &lab1, tests,
                        sizeof tests / sizeof *tests);
}
