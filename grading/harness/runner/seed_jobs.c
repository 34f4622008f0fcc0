// seed_jobs.c - divides the seeds of `make sim` and `make hunt` among the
// tests, and runs them in parallel processes.
//
// A seed determines a whole simulated run. Each process, or *job*, runs a
// *batch* of seeds of one test. The tests take *turns*, and a *round* is one
// pass over all turns. For example, with three tests, batches of four, and a
// *stride* of 11 between the seeds of a batch, the first round runs these
// seeds, counted from run->seed:
//
//     test A: 0 11 22 33    test B: 1 12 23 34    test C: 2 13 24 35
//
// The next round starts at 44. No choice depends on timing, so the same command
// always runs the same seeds. Each job writes a line of JSON, a *row*, for each
// seed, and tally.c adds these up in run->tally.
//
// `make hunt` wants one failure quickly. It begins with small batches, gives
// fewer seeds to expensive tests, and stops at the earliest failing seed.
//
// Begin reading at seed_jobs_run, at the end.
#include "grading/harness/runner/seed_jobs.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/harness/runner/pool.h"

enum {
    BATCH_MAX = 64,       // seeds in one job
    HUNT_FIRST_BATCH = 4, // each round of a hunt doubles it, up to BATCH_MAX
    // A test with random faults gets at most this many extra turns in a round.
    EXTRA_TURNS = 10,
    // This many bytes of messages take as long as one call of the runtime.
    BYTES_PER_CALL = 400,
    // A test is expensive if it costs more than this many average tests.
    COST_FACTOR_MAX = 2,
    // A test may choose among up to this many cases by `seed % cases`.
    CASES_MAX = 10,
};

// --- Turns -------------------------------------------------------------------

// Returns whether the seed chooses the test's faults, so that the test needs
// many seeds. That is so if it uses the fault generator (grading/swarm.h). It
// is also so if about.marks, the situations that some seed must reach, includes
// a test action. These begin with "deed ", as in "deed kill".
static bool has_random_faults(const struct test *test)
{
    return test->about.generated || strstr(test->about.marks, "deed ") != NULL;
}

// Fills in the turns of a round. Each test gets one. If only some tests have
// random faults, these share an extra turn after every `spacing` tests. For the
// tests A, B and R, where R has random faults, the turns are A R B R R R.
static void plan_turns(struct run *run)
{
    struct seed_jobs *sim = &run->sim;
    size_t count = run->test_count;
    sim->turns = xcalloc(2 * count, sizeof(struct test *));
    size_t random_count = 0;
    for (size_t i = 0; i < count; i++)
        random_count += has_random_faults(run->tests[i]);
    bool has_extra = random_count > 0 && random_count < count;
    size_t spacing = 1;
    if (has_extra)
        spacing += count / (random_count * EXTRA_TURNS);
    size_t next = 0; // where the search for a test with random faults goes on
    for (size_t i = 0; i < count; i++) {
        sim->turns[sim->turn_count++] = run->tests[i];
        if (!has_extra || i % spacing != 0)
            continue;
        while (!has_random_faults(run->tests[next % count]))
            next++; // ends: random_count > 0
        sim->turns[sim->turn_count++] = run->tests[next++ % count];
    }
}

// Returns the distance between the seeds of a batch. It must be at least
// `turn_count`, so that batches do not overlap. It must also have no factor up
// to CASES_MAX: with a stride of 4, a test that chooses its case by `seed % 2`
// would always get the same one. So 3 turns get a stride of 11, and the seeds
// in the gap are not run.
static size_t stride_for(size_t turn_count)
{
    // ends: at the next prime above CASES_MAX, if not before
    for (size_t factor = 2; factor <= CASES_MAX; factor++)
        if (turn_count % factor == 0)
            return stride_for(turn_count + 1);
    return turn_count;
}

// --- Batches -----------------------------------------------------------------

// Returns a job that runs `count` seeds of the test, from `seed` on. With
// `saves_failures`, it also shrinks each failing run to the events that the
// failure needs, replays it and saves it. The job gets its orders in
// environment variables, which seeds/seeds.h explains.
static struct job *new_batch(struct run *run, struct test *test, uint64_t seed,
                             uint64_t count, bool saves_failures)
{
    const struct seed_jobs *sim = &run->sim;
    struct job *job = job_new(run, test->program, test);
    job->seed = seed;
    job->count = count;
    // The fields are the test, the first seed, the stride and the count.
    job_set(job, xasprintf("SIM_RUN=%zu %" PRIu64 " %zu %" PRIu64,
                           test->about.index, seed, sim->stride, count));
    job_set(job, xasprintf("SIM_OUT=%s", job->result));
    const char *kept = saves_failures && sim->kept != NULL ? sim->kept : "";
    job_set(job, xasprintf("SIM_KEPT=%s", kept));
    job_set(job, xasprintf("SIM_TIMES=%lu", saves_failures ? sim->times : 0));
    job_set(job, xasprintf("SIM_TWICE=%d", sim->twice));
    job_set(job, xasprintf("SIM_HUNT=%d", sim->hunt));
    job_set(job, xasprintf("SIM_WHOLE=%d", sim->whole));
    return job;
}

// Returns whether the seed at this offset from run->seed should still run. A
// hunt skips the seeds after tally.first, its earliest failing seed so far.
static bool is_wanted(const struct run *run, uint64_t offset)
{
    return !run->sim.hunt || run->tally.failed == 0 ||
           offset < run->tally.first - run->seed;
}

// Returns the size of the test's batch in a hunt. An expensive test gets fewer
// seeds than `batch_max`, so that it takes about as long as COST_FACTOR_MAX
// average tests at most. A test with random faults always gets them all. With a
// limit of 100, a test of cost 400 gets 16 seeds in place of 64.
static uint64_t batch_size_by_cost(const struct run *run,
                                   const struct test *test, uint64_t batch_max)
{
    assert(run->test_count > 0);
    uint64_t total_cost = 0;
    for (size_t i = 0; i < run->test_count; i++)
        total_cost += run->tests[i]->seed_cost;
    uint64_t limit = COST_FACTOR_MAX * total_cost / run->test_count;
    if (has_random_faults(test) || test->seed_cost <= limit)
        return batch_max;
    return 1 + (batch_max - 1) * limit / test->seed_cost;
}

// Moves past the seeds of the round that has ended, and doubles the batches.
static void begin_next_round(struct seed_jobs *sim)
{
    sim->next_turn = 0;
    sim->round_start += sim->stride * sim->batch_max;
    sim->batch_max =
        2 * sim->batch_max < BATCH_MAX ? 2 * sim->batch_max : BATCH_MAX;
}

// Returns the job for the next turn, or NULL if none may start now. The user
// has asked for sim->seeds seeds in all, and sim->assigned of them have a job.
static struct job *next_batch(struct run *run)
{
    struct seed_jobs *sim = &run->sim;
    uint64_t turn_count = sim->turn_count;
    for (;;) { // ends: with a job, or when no further seed is wanted
        // A hunt pauses after its first round, until the costs are known.
        if (sim->next_turn == turn_count && sim->hunt && !sim->knows_costs)
            return NULL;
        if (sim->next_turn == turn_count)
            begin_next_round(sim);
        uint64_t offset = sim->round_start + sim->next_turn;
        if (sim->assigned == sim->seeds || !is_wanted(run, sim->round_start))
            return NULL;
        uint64_t turns_left = turn_count - sim->next_turn;
        struct test *test = sim->turns[sim->next_turn++];
        uint64_t count = sim->knows_costs
                             ? batch_size_by_cost(run, test, sim->batch_max)
                             : sim->batch_max;
        // The last seeds are divided evenly among the remaining turns.
        uint64_t fair_share =
            (sim->seeds - sim->assigned + turns_left - 1) / turns_left;
        count = count < fair_share ? count : fair_share;
        sim->assigned += count;
        if (is_wanted(run, offset))
            return new_batch(run, test, run->seed + offset, count, !sim->hunt);
    }
}

// Raises test->seed_cost to the cost of the seed in `row`. Costs are counted in
// calls of the runtime, not timed, so that every hunt gets the same ones.
static void record_cost(struct test *test, const char *row)
{
    uint64_t cost =
        json_number(row, "calls") + json_number(row, "bytes") / BYTES_PER_CALL;
    test->seed_cost = cost > test->seed_cost ? cost : test->seed_cost;
}

// Adds the rows of a finished job to the tally. If a row is missing, the
// process has died, and that seed counts as failed. In a hunt, however, a job
// stops on purpose after a failure.
static void end_batch(struct run *run, struct job *job)
{
    FILE *in = fopen(job->result, "re");
    char *row = NULL;
    size_t capacity = 0;
    // Only a test's first seeds measure its cost, so the costs stay the same in
    // all later rounds.
    bool is_first_round = job->seed - run->seed < run->sim.turn_count;
    uint64_t failed_before = run->tally.failed;
    uint64_t rows = 0;
    for (; in != NULL && getline(&row, &capacity, in) > 0; rows++) {
        tally_add(run, job->test, job->seed + rows * run->sim.stride, row);
        if (is_first_round && rows == 0)
            record_cost(job->test, row);
    }
    bool has_stopped = run->sim.hunt && run->tally.failed > failed_before;
    if (rows < job->count && !has_stopped)
        tally_add(
            run, job->test, job->seed + rows * run->sim.stride,
            "{\"message\": \"the test's process exited without a result\"}");
    free(row);
    if (in != NULL)
        fclose(in);
    unlink(job->result);
    tally_estimate(run);
}

// --- Rerunning a hunt's first failure, to shrink and save it ----------------

// Returns the one job that reruns the failure, and NULL from then on.
static struct job *next_rerun(struct run *run)
{
    if (run->stop)
        return NULL;
    run->stop = true;
    tally_print_shrinking(run);
    return new_batch(run, run->tally.first_test, run->tally.first, 1, true);
}

static void end_rerun(struct run *run, struct job *job)
{
    FILE *in = fopen(job->result, "re");
    char *row = NULL;
    size_t capacity = 0;
    if (in != NULL && getline(&row, &capacity, in) > 0)
        tally_add_rerun(run, row);
    free(row);
    if (in != NULL)
        fclose(in);
    unlink(job->result);
}

// --- The whole run -----------------------------------------------------------

static void tick(struct run *run)
{
    if (!run->stop) // the rerun of a failure has no progress to show
        tally_show_progress(run);
}

// pool_run keeps several jobs running. It gets each new job from its first
// callback, passes each finished one to the second, and calls `tick` meanwhile.
void seed_jobs_run(struct run *run)
{
    plan_turns(run);
    run->sim.stride = stride_for(run->sim.turn_count);
    run->sim.batch_max = run->sim.hunt ? HUNT_FIRST_BATCH : BATCH_MAX;
    pool_run(run, run->parallel, 0, next_batch, end_batch, tick);
    // `make sim` is done here, but a hunt has run only its first round. Its
    // other rounds follow, and then the rerun of its failure.
    run->sim.knows_costs = run->sim.hunt; // the first round measured the costs
    if (run->sim.hunt)
        pool_run(run, run->parallel, 0, next_batch, end_batch, tick);
    if (run->sim.hunt && run->tally.failed > 0)
        pool_run(run, 1, 0, next_rerun, end_rerun, tick);
    free(run->sim.turns);
}
