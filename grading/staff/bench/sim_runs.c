#include "grading/staff/bench/sim_runs.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/json.h"
#include "common/runtime/process.h"
#include "grading/staff/bench/echo.h"

void sim_runs_execute(const char *program, const char *test, const char *option,
                      int number, const char *result)
{
    char *sim = xasprintf("%s/sim", getenv("BENCH_BIN"));
    char *path = xasprintf("%s/../tests/%s-sim", getenv("BENCH_BIN"), program);
    char *selection = xasprintf("T=%s", test);
    char *count = xasprintf("%d", number);
    const struct process_spec spec = {
        .argv = (const char *[]){sim, "-j", "1", "-o", result, option, count,
                                 path, NULL},
        .env = (const char *[]){selection, "SEED=1", "PART=", NULL},
        .output = "/dev/null",
    };
    struct process *p = NULL;
    struct process_end end = {};
    bench_check(process_spawn(&spec, &p) == ERR_OK &&
                    process_wait(p, CLOCK_NEVER, &end) == ERR_OK &&
                    end.exited && end.code == 0,
                path);
    process_free(p);
    free(count);
    free(selection);
    free(path);
    free(sim);
}

double sim_runs_sum(const char *path, const char *field)
{
    FILE *file = fopen(path, "re");
    bench_check(file != NULL, path);
    char line[4096];
    double sum = 0;
    while (fgets(line, sizeof line, file) != NULL)
        sum += (double)json_number(line, field);
    bench_check(sum > 0, path);
    fclose(file);
    remove(path);
    return sum;
}
