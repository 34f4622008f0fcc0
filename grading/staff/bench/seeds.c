// Measures what students wait for in `make hunt` and `make search`: seeds and
// runs a second, of lab 2's simulated tests.
//
// The baseline is calls on a bare socket, which follow the machine's speed.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/staff/bench/bare.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/sim_runs.h"

enum {
    BARE_CALLS = 20000,
};

struct job {
    const char *name;
    const char *program; // of lab 2's tests
    const char *test;    // as in T=
    const char *option;  // of `sim`, with the number
    int number;
    const char *counted; // the field of its result
    int bare;
};

static double runs_a_second(void *job)
{
    const struct job *j = job;
    char *program = xasprintf("lab2-pbservice/%s", j->program);
    char *result = xasprintf("%s/result", getenv("TMPDIR"));
    int64_t begin_ns = clock_now_ns();
    sim_runs_execute(program, j->test, j->option, bench_size(j->number),
                     result);
    double seconds = (double)(clock_now_ns() - begin_ns) / 1e9;
    double runs = sim_runs_sum(result, j->counted);
    free(result);
    free(program);
    return runs / seconds;
}

// Thousands a second.
static double bare_calls_a_second(void *job)
{
    const struct job *j = job;
    int calls = bench_size(BARE_CALLS);
    int64_t begin_ns = clock_now_ns();
    for (int i = 0; i < calls; i++)
        bare_gather(&j->bare, 1);
    return 1e6 * calls / (double)(clock_now_ns() - begin_ns);
}

int main(int argc, char **argv)
{
    struct job jobs[] = {
        {"seeds: scripted / 1,000 bare calls", "views_cluster_test", "", "-n",
         200, "seeds", 0},
        {"seeds: generated / 1,000 bare calls", "random_cluster_test",
         "generated faults", "-n", 12, "seeds", 0},
        {"seeds: runs of a search / 1,000 bare calls", "search_cluster_test",
         "a retried Put does not run again", "--search", 1, "runs", 0},
    };
    enum bench_mode mode = bench_mode_of(argc, argv);
    if (mode != BENCH_SAME)
        return 0; // one process runs at a time
    bench_pin_caller(mode);
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
        bare_start(mode, &jobs[i].bare, 1);
        bench_run(&(struct bench){jobs[i].name, "1/s", runs_a_second,
                                  bare_calls_a_second, &jobs[i], true},
                  mode);
    }
    return 0;
}
