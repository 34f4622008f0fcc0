#include "grading/harness/runner/seed_jobs.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/show.h"

enum {
    UNIT_SEEDS = 64, // the most seeds in one process
    HUNT_SEEDS = 4,  // in a hunt's first round; each round doubles that
    OFTEN = 10,      // turns per round for a test with random faults
    CALL_BYTES = 400,
    HEAVY = 2,      // times the mean cost of a seed
    CASES_MAX = 10, // that a test picks from by its seed's remainder
};

// --- The order of tests -----------------------------------------------------

// Whether the seed picks the test's faults, so few runs reach a given mark.
static bool is_lucky(const struct test *t)
{
    return t->about.generated || strstr(t->about.marks, "deed ") != NULL;
}

// A round has each test once, plus evenly spread extra turns for random tests.
static void make_round(struct run *run)
{
    struct deal *d = &run->deal;
    d->round = xcalloc(run->test_count * (1 + OFTEN), sizeof(struct test *));
    size_t lucky = 0;
    for (size_t i = 0; i < run->test_count; i++)
        lucky += is_lucky(run->tests[i]);
    size_t every = lucky > 0 ? 1 + run->test_count / (lucky * OFTEN) : 0;
    size_t next = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        d->round[d->round_size++] = run->tests[i];
        if (lucky == 0 || lucky == run->test_count || i % every != 0)
            continue;
        while (!is_lucky(run->tests[next]))
            next = (next + 1) % run->test_count; // ends: lucky > 0
        d->round[d->round_size++] = run->tests[next];
        next = (next + 1) % run->test_count;
    }
}

// A test may pick its case by the seed's remainder. Its seeds reach every case
// only if their distance has no common factor with the number of cases.
static size_t stride_for(size_t round_size)
{
    for (size_t factor = 2; factor <= CASES_MAX; factor++) {
        if (round_size % factor == 0)
            return stride_for(round_size + 1); // ends: at a prime
    }
    return round_size;
}

// --- Units: some seeds of a test, for one process ---------------------------

// With `keep`, a failing seed is rerun, shrunk and saved.
static struct job *new_unit(struct run *run, struct test *test, uint64_t seed,
                            uint64_t count, bool keep)
{
    const struct deal *d = &run->deal;
    struct job *job = job_new(run, test->program, test);
    job->seed = seed;
    job->count = count;
    job_set(job, xasprintf("SIM_RUN=%zu %" PRIu64 " %zu %" PRIu64,
                           test->about.index, seed, d->stride, count));
    job_set(job, xasprintf("SIM_OUT=%s", job->result));
    job_set(job,
            xasprintf("SIM_KEPT=%s", keep && d->kept != NULL ? d->kept : ""));
    job_set(job, xasprintf("SIM_TIMES=%lu", keep ? d->times : 0));
    job_set(job, xasprintf("SIM_TWICE=%d", d->twice));
    job_set(job, xasprintf("SIM_HUNT=%d", d->hunt));
    job_set(job, xasprintf("SIM_WHOLE=%d", d->whole));
    return job;
}

// A hunt skips the seeds that come after its earliest failure.
static bool is_wanted(const struct run *run, uint64_t number)
{
    return !run->deal.hunt || run->tally.failed == 0 ||
           number < run->tally.first - run->seed;
}

// How many seeds, up to `most`, a test gets in a round of a hunt. A heavy test
// gets fewer, so that it takes no more time than HEAVY average tests. Costs are
// counted, not timed, so each hunt with the same SEED runs the same seeds.
static uint64_t share_of(const struct run *run, const struct test *t,
                         uint64_t most)
{
    assert(run->test_count > 0);
    uint64_t all = 0;
    for (size_t i = 0; i < run->test_count; i++)
        all += run->tests[i]->seed_cost;
    uint64_t limit = HEAVY * all / run->test_count;
    if (is_lucky(t) || t->seed_cost <= limit)
        return most;
    return 1 + (most - 1) * limit / t->seed_cost;
}

// Each position in a round gets one unit, whose seeds are `stride` apart.
static struct job *next_unit(struct run *run)
{
    struct deal *d = &run->deal;
    uint64_t size = d->round_size;
    for (;;) { // ends: with the round, or at the last seed
        if (d->next == size && d->hunt && !d->is_weighed)
            return NULL;
        if (d->next == size) {
            d->next = 0;
            d->begin += d->stride * d->most;
            d->most = 2 * d->most < UNIT_SEEDS ? 2 * d->most : UNIT_SEEDS;
        }
        uint64_t first = d->begin + d->next; // number of the seed, from 0
        if (d->dealt == d->seeds || !is_wanted(run, d->begin))
            return NULL;
        uint64_t places = size - d->next;
        struct test *test = d->round[d->next++];
        uint64_t count = d->is_weighed ? share_of(run, test, d->most) : d->most;
        uint64_t even = (d->seeds - d->dealt + places - 1) / places;
        count = count < even ? count : even;
        d->dealt += count;
        if (is_wanted(run, first))
            return new_unit(run, test, run->seed + first, count, !d->hunt);
    }
}

// A call of the runtime takes about as long as CALL_BYTES of messages.
static void note_cost(struct test *test, const char *row)
{
    uint64_t cost =
        json_number(row, "calls") + json_number(row, "bytes") / CALL_BYTES;
    test->seed_cost = cost > test->seed_cost ? cost : test->seed_cost;
}

// Reads the rows that a job has written. A job with too few rows has failed.
static void end_unit(struct run *run, struct job *job)
{
    FILE *in = fopen(job->result, "re");
    char *row = NULL;
    size_t room = 0;
    uint64_t failed = run->tally.failed;
    uint64_t rows = 0;
    for (; in != NULL && getline(&row, &room, in) > 0; rows++) {
        tally_add(run, job->test, job->seed + rows * run->deal.stride, row);
        if (job->seed - run->seed < run->deal.round_size && rows == 0)
            note_cost(job->test, row);
    }
    if (rows < job->count && !(run->deal.hunt && run->tally.failed > failed))
        tally_add(
            run, job->test, job->seed + rows * run->deal.stride,
            "{\"message\": \"the test's process exited without a result\"}");
    free(row);
    if (in != NULL)
        fclose(in);
    unlink(job->result);
    tally_estimate(run);
}

// --- Rerunning a hunt's first failure, to shrink and save it ----------------

static struct job *next_again(struct run *run)
{
    if (run->stop)
        return NULL;
    run->stop = true;
    tally_print_shrinking(run);
    return new_unit(run, run->tally.first_test, run->tally.first, 1, true);
}

static void end_again(struct run *run, struct job *job)
{
    FILE *in = fopen(job->result, "re");
    char *row = NULL;
    size_t room = 0;
    if (in != NULL && getline(&row, &room, in) > 0)
        tally_add_again(run, row);
    free(row);
    if (in != NULL)
        fclose(in);
    unlink(job->result);
}

static void tick(struct run *run)
{
    if (run->stop)
        return; // a hunt shrinks its failure
    char text[SCREEN_COLUMNS_MAX];
    tally_status(run, text, sizeof text);
    show_progress(text);
}

void deal_run(struct run *run)
{
    make_round(run);
    run->deal.stride = stride_for(run->deal.round_size);
    run->deal.most = run->deal.hunt ? HUNT_SEEDS : UNIT_SEEDS;
    pool_run(run, run->parallel, 0, next_unit, end_unit, tick);
    run->deal.is_weighed = run->deal.hunt; // the first round measured the costs
    if (run->deal.hunt)
        pool_run(run, run->parallel, 0, next_unit, end_unit, tick);
    if (run->deal.hunt && run->tally.failed > 0)
        pool_run(run, 1, 0, next_again, end_again, tick);
    free(run->deal.round);
}
