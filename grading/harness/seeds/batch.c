#include "grading/harness/seeds/batch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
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
    SEEDS_MAX = 200, // a run may leave the mappings of restarted nodes behind
    ROW_BYTES = MARKS_BYTES + 1024,
};

// In shared memory, which snapshots do not restore.
struct batch {
    uint64_t first;
    uint64_t step;
    uint64_t count;
    uint64_t passed;
    char rows[SEEDS_MAX][ROW_BYTES];
};

static const struct seeds *seeds; // of the batch
static struct batch *batch;       // NULL: seeds run one by one
static char *program;             // the nodes' program; NULL: no batches

void batch_allow(char *path)
{
    program = path;
}

static void run_all(void *arg)
{
    (void)arg;
    while (batch->passed < batch->count && repeat_run())
        batch->passed++;
    _exit(0);
}

bool batch_next_seed(int nodes, uint64_t *seed)
{
    if (batch == NULL || world_repeats())
        return false;
    sim_code_prepare_for(program, nodes);
    sim_heap_reuse(nodes);
    fatal_watch();
    repeat_from_here(run_all, NULL);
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
    if (races_need_report(seeds))
        _exit(0); // the seed does not count as passed, so it runs again alone
    char *row = seeds_row_begin(sim_record());
    snprintf(batch->rows[batch->passed], ROW_BYTES, "%s", row);
    free(row);
    repeat_end_run();
}

static uint64_t run_some(struct seeds *s, uint64_t first, uint64_t step,
                         uint64_t count, FILE *out)
{
    batch = mmap(NULL, sizeof *batch, PROT_READ | PROT_WRITE,
                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (batch == MAP_FAILED)
        abort();
    seeds = s;
    batch->first = first;
    batch->step = step;
    batch->count = count;
    struct trial t;
    seeds_run(s, first, &t, NULL, NULL);
    // A run that hits an unimplemented stub may finish, but does not pass.
    uint64_t passed = t.verdict == VERDICT_UNSOLVED ? 0 : batch->passed;
    struct seed_outcome pass = {.finding = FINDING_PASSED,
                                .verdict = verdict_text(VERDICT_PASS)};
    for (uint64_t i = 0; i < passed; i++)
        seeds_row_write(out, batch->rows[i], &pass);
    trial_release(&t);
    munmap(batch, sizeof *batch);
    batch = NULL;
    return passed;
}

uint64_t batch_run(struct seeds *s, uint64_t first, uint64_t step,
                   uint64_t count, FILE *out)
{
    if (program == NULL || count < SEEDS_MIN || !s->fork || s->states != NULL ||
        !sim_snapshot_is_possible())
        return 0;
    uint64_t passed = 0;
    while (passed < count) {
        uint64_t size = count - passed < SEEDS_MAX ? count - passed : SEEDS_MAX;
        uint64_t more = run_some(s, first + passed * step, step, size, out);
        passed += more;
        if (more < size)
            break;
    }
    return passed;
}
