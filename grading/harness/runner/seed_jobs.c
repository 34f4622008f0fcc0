#include "grading/harness/runner/seed_jobs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/harness/runner/pool.h"

enum {
    UNIT_SEEDS = 20, // that a process runs; of a hunt fewer, so that it can end
    HUNT_SEEDS = 4,
    OFTEN = 10, // a test with a nemesis, in a round
};

// --- Whose turn it is -------------------------------------------------------

// Does a nemesis draw what happens in it? One run of many comes to a mark then.
static bool is_lucky(const struct test *t)
{
    return strstr(t->about.marks, "deed ") != NULL;
}

// Each test once; those with a nemesis more often, and spread over the round.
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
            next = (next + 1) % run->test_count; // ends: there is a lucky one
        d->round[d->round_size++] = run->tests[next];
        next = (next + 1) % run->test_count;
    }
}

// --- Units: some seeds of a test, for one process ---------------------------

// `keep`: what fails runs again, is made smaller, and kept.
static struct job *new_unit(struct run *run, struct test *test, uint64_t seed,
                            uint64_t count, bool keep)
{
    const struct deal *d = &run->deal;
    struct job *job = job_new(run, test->program, test);
    job->seed = seed;
    job->count = count;
    job_set(job, xasprintf("SIM_RUN=%zu %" PRIu64 " %zu %" PRIu64,
                           test->about.index, seed, d->round_size, count));
    job_set(job, xasprintf("SIM_OUT=%s", job->result));
    job_set(job,
            xasprintf("SIM_KEPT=%s", keep && d->kept != NULL ? d->kept : ""));
    job_set(job, xasprintf("SIM_TIMES=%lu", keep ? d->times : 0));
    job_set(job, xasprintf("SIM_TWICE=%d", d->twice));
    job_set(job, xasprintf("SIM_HUNT=%d", d->hunt));
    job_set(job, xasprintf("SIM_WHOLE=%d", d->whole));
    return job;
}

// In a hunt: only what could come before the first failure.
static bool is_wanted(const struct run *run, uint64_t number)
{
    return !run->deal.hunt || run->tally.failed == 0 ||
           number < run->tally.first - run->seed;
}

// First a unit for each place of the round, then the next.
static struct job *next_unit(struct run *run)
{
    struct deal *d = &run->deal;
    uint64_t size = d->round_size;
    uint64_t most = d->hunt ? HUNT_SEEDS : UNIT_SEEDS;
    for (;;) { // ends: behind the last seed
        size_t n = d->next++;
        uint64_t begin = n / size * size * most;
        uint64_t first = begin + n % size; // number of the seed, from 0
        if (begin >= d->seeds)
            return NULL;
        if (first >= d->seeds || !is_wanted(run, first))
            continue;
        uint64_t left = (d->seeds - first + size - 1) / size;
        return new_unit(run, d->round[n % size], run->seed + first,
                        left < most ? left : most, !d->hunt);
    }
}

// Reads the rows that a job has written. A job with too few rows has failed.
static void end_unit(struct run *run, struct job *job)
{
    FILE *in = fopen(job->result, "re");
    char *row = NULL;
    size_t room = 0;
    uint64_t failed = run->tally.failed;
    uint64_t rows = 0;
    for (; in != NULL && getline(&row, &room, in) > 0; rows++)
        tally_add(run, job->test, job->seed + rows * run->deal.round_size, row);
    if (rows < job->count && !(run->deal.hunt && run->tally.failed > failed))
        tally_add(run, job->test, job->seed + rows * run->deal.round_size,
                  "{\"message\": \"its process ended without a word\"}");
    free(row);
    if (in != NULL)
        fclose(in);
    unlink(job->result);
}

// --- The first that a hunt has found, once more: made smaller, and kept -----

static struct job *next_again(struct run *run)
{
    if (run->stop)
        return NULL;
    run->stop = true;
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

void deal_run(struct run *run)
{
    make_round(run);
    pool_run(run, run->parallel, 0, next_unit, end_unit);
    if (run->deal.hunt && run->tally.failed > 0)
        pool_run(run, 1, 0, next_again, end_again);
    free(run->deal.round);
}
