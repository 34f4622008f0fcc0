// batch.c - runs many seeds of a cluster test in one process, from a snapshot.
//
// A *snapshot* is a copy of the process's memory. Restoring it before each seed
// is faster than starting a new process. A *batch* is a series of seeds that
// share one snapshot.
//
// Two processes take part. The parent (batch_run, which seeds.c calls) starts
// the test as it would for one seed. In the test's process, the cluster's setup
// calls batch_next_seed, which takes the snapshot and then returns once for
// each seed. When a seed passes, batch_seed_passed stores its *row*, the JSON
// with the run's statistics, in memory that the parent shares.
//
// The first seed that does not pass ends the batch without a report. seeds.c
// then runs that seed alone, so a failure looks the same with or without
// batches.
#include "grading/harness/seeds/batch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/code.h"
#include "common/runtime/sim/fatal.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/snapshot.h"
#include "common/runtime/world.h"
#include "grading/harness/seeds/marks.h"
#include "grading/harness/seeds/races.h"
#include "grading/harness/seeds/repeat.h"

enum {
    SEEDS_MIN = 3,   // with fewer seeds, a snapshot saves no time
    SEEDS_MAX = 200, // per batch, since restarted nodes may leak mappings
    ROW_BYTES = MARKS_BYTES + 1024, // marks (marks.h) and counters
};

// The `count` seeds first, first + step, ..., and their results. It is in
// shared memory, which snapshots do not restore.
struct batch {
    const struct seeds *seeds;
    uint64_t first;
    uint64_t step;
    uint64_t count;
    uint64_t passed; // so far, which is also the index of the current seed
    char rows[SEEDS_MAX][ROW_BYTES];
};

static struct batch *batch; // NULL unless a batch is running
static char *node_program;  // NULL unless batches are allowed

void batch_allow(char *path)
{
    node_program = path;
}

// Makes one run from the snapshot for each seed, and then ends the test's
// process. repeat_run restores the snapshot, so that the test continues in
// batch_next_seed, and returns whether that run has passed.
static void control_runs(void *)
{
    while (batch->passed < batch->count && repeat_run())
        batch->passed++;
    _exit(0);
}

bool batch_next_seed(int nodes, uint64_t *seed)
{
    // world_repeats is true in a run that began at a snapshot, so only the
    // first call takes one.
    if (batch == NULL || world_repeats())
        return false;
    // What is prepared before the snapshot need not be repeated for each seed:
    // each node's copy of the program, its heap, and the handlers that report a
    // crashed or looping node.
    sim_code_prepare_for(node_program, nodes);
    sim_heap_reuse(nodes);
    fatal_watch();
    repeat_from_here(control_runs, NULL); // returns at the start of each run
    *seed = batch->first + batch->passed * batch->step;
    char *text = xasprintf("%" PRIu64, *seed);
    setenv("LAB_SEED", text, 1);
    free(text);
    return true;
}

void batch_seed_passed(void)
{
    if (batch == NULL || !world_repeats())
        return;
    // The report of a data race or a lock cycle needs further runs, which a
    // batch cannot make.
    if (races_need_report(batch->seeds))
        _exit(0); // the seed does not count as passed, so it runs again alone
    char *row = seeds_row_begin(sim_record());
    snprintf(batch->rows[batch->passed], ROW_BYTES, "%s", row);
    free(row);
    repeat_end_run();
}

// Runs up to SEEDS_MAX seeds in one new process. Writes the rows of those that
// pass before the first failure, and returns their number.
static uint64_t run_one_batch(struct seeds *s, uint64_t first, uint64_t step,
                              uint64_t count, FILE *out)
{
    batch = mmap(NULL, sizeof *batch, PROT_READ | PROT_WRITE,
                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (batch == MAP_FAILED)
        abort();
    batch->seeds = s;
    batch->first = first;
    batch->step = step;
    batch->count = count;
    struct trial trial;
    seeds_run(s, first, &trial, NULL, NULL);
    // A run that calls an unimplemented function may finish, but does not pass.
    // `trial` does not say which seed called it, so no seed counts.
    uint64_t passed = trial.verdict == VERDICT_UNSOLVED ? 0 : batch->passed;
    struct seed_outcome pass = {.finding = FINDING_PASSED,
                                .verdict = verdict_text(VERDICT_PASS)};
    for (uint64_t i = 0; i < passed; i++)
        seeds_row_write(out, batch->rows[i], &pass);
    trial_release(&trial);
    munmap(batch, sizeof *batch);
    batch = NULL;
    return passed;
}

uint64_t batch_run(struct seeds *s, uint64_t first, uint64_t step,
                   uint64_t count, FILE *out)
{
    // Under gdb there is no child process (s->fork is false). A file of the
    // nodes' states (s->states) can hold only one run.
    bool is_allowed = node_program != NULL && s->fork && s->states == NULL;
    if (!is_allowed || count < SEEDS_MIN || !sim_snapshot_is_possible())
        return 0;
    uint64_t passed = 0;
    while (passed < count) {
        uint64_t size = count - passed < SEEDS_MAX ? count - passed : SEEDS_MAX;
        uint64_t batch_passed =
            run_one_batch(s, first + passed * step, step, size, out);
        passed += batch_passed;
        if (batch_passed < size)
            break;
    }
    return passed;
}
