#include "grading/staff/bench/bench.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/process.h"

enum {
    ROUNDS = 9,
    BRIEF_DIVISOR = 50,
};

static const char *const mode_texts[] = {"same", "cross", "free"};

enum bench_mode bench_mode_of(int argc, char **argv)
{
    process_keep_memory();
    for (int i = 0; argc == 2 && i <= BENCH_FREE; i++)
        if (strcmp(argv[1], mode_texts[i]) == 0)
            return (enum bench_mode)i;
    fprintf(stderr, "usage: %s same|cross|free\n", argv[0]);
    exit(2);
}

const char *bench_mode_text(enum bench_mode mode)
{
    return mode_texts[mode];
}

int bench_size(int full)
{
    const char *brief = getenv("BENCH_BRIEF");
    if (brief == NULL || strcmp(brief, "1") != 0)
        return full;
    return (full + BRIEF_DIVISOR - 1) / BRIEF_DIVISOR;
}

static void pin(size_t cpu)
{
    cpu_set_t set;
    CPU_ZERO(&set);
    CPU_SET(cpu, &set);
    if (sched_setaffinity(0, sizeof set, &set) != 0) {
        perror("bench: cannot pin to a CPU");
        exit(1);
    }
}

void bench_pin_caller(enum bench_mode mode)
{
    if (mode != BENCH_FREE)
        pin(0);
}

void bench_pin_server(enum bench_mode mode)
{
    if (mode != BENCH_FREE)
        pin(mode == BENCH_CROSS ? 1 : 0);
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a;
    double y = *(const double *)b;
    return x < y ? -1 : x > y;
}

static double median(double *values, int count)
{
    qsort(values, (size_t)count, sizeof *values, by_value);
    return values[count / 2];
}

// `quartiles`: the lower and the upper one of the rounds' ratios.
static void report(const struct bench *b, enum bench_mode mode, double value,
                   double baseline, double ratio, const double quartiles[2])
{
    const char *path = getenv("BENCH_OUT");
    FILE *out = path == NULL ? stdout : fopen(path, "a");
    if (out == NULL) {
        perror(path);
        exit(1);
    }
    fprintf(out,
            "{\"name\": \"%s\", \"mode\": \"%s\", \"value\": %.3f, "
            "\"unit\": \"%s\", \"baseline\": %.3f, \"ratio\": %.3f, "
            "\"quartiles\": [%.3f, %.3f], \"at_least\": %s}\n",
            b->name, bench_mode_text(mode), value, b->unit, baseline, ratio,
            quartiles[0], quartiles[1], b->at_least ? "true" : "false");
    if (path != NULL)
        fclose(out);
}

void bench_run(const struct bench *b, enum bench_mode mode)
{
    double subject[ROUNDS];
    double baseline[ROUNDS];
    double ratio[ROUNDS];
    int rounds = bench_size(ROUNDS);
    if (rounds > 1) {
        b->subject(b->arg);
        b->baseline(b->arg);
    }
    for (int i = 0; i < rounds; i++) {
        double first = b->subject(b->arg);
        double second = b->baseline(b->arg);
        double third = b->baseline(b->arg);
        double fourth = b->subject(b->arg);
        subject[i] = (first + fourth) / 2;
        baseline[i] = (second + third) / 2;
        ratio[i] = baseline[i] > 0 ? subject[i] / baseline[i] : 0;
    }
    double middle = median(ratio, rounds); // sorts them
    report(b, mode, median(subject, rounds), median(baseline, rounds), middle,
           (double[]){ratio[rounds / 4], ratio[3 * rounds / 4]});
}

void bench_tell(const struct bench *b, double value, double baseline)
{
    double ratio = baseline > 0 ? value / baseline : 0;
    report(b, BENCH_FREE, value, baseline, ratio, (double[]){ratio, ratio});
}
