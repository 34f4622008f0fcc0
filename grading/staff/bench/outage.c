// Measures how soon transactions commit again after their key was locked for
// long, in simulated ticks. README.md describes the load.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/sim_runs.h"

enum {
    SEEDS = 9,
};

int main(int argc, char **argv)
{
    if (bench_mode_of(argc, argv) != BENCH_FREE)
        return 0; // processors make no difference
    char *result = xasprintf("%s/result", getenv("TMPDIR"));
    char *figures = xasprintf("%s/figures", getenv("TMPDIR"));
    setenv("BENCH_FIGURE", figures, 1);
    sim_runs_execute("lab4-shardkv/raft_txn_outage_cluster_test",
                     "steady arrivals recover", "-n", bench_size(SEEDS),
                     result);
    const struct bench bench = {.name = "outage: until 10 transactions commit",
                                .unit = "ticks"};
    bench_tell(&bench, sim_runs_sum(figures, "ticks") / bench_size(SEEDS), 0);
    free(figures);
    free(result);
    return 0;
}
