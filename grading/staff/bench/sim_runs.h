// sim_runs.h - runs a lab's simulated tests for a benchmark. Errors end it.
#ifndef GRADING_BENCH_SIM_RUNS_H
#define GRADING_BENCH_SIM_RUNS_H

// Runs `sim OPTION NUMBER` from seed 1, and writes its result to `result`.
// `program` is as in "lab2-pbservice/views_cluster_test", and `test` as in T=.
void sim_runs_execute(const char *program, const char *test, const char *option,
                      int number, const char *result);

// Returns the sum of a field over a file's lines of JSON, and removes the file.
double sim_runs_sum(const char *path, const char *field);

#endif
