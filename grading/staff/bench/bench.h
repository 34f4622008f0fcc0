// bench.h - measuring in pairs: subject and baseline by turns, medians.
//
// A machine's speed drifts, so a figure alone says little: each round runs
// subject, baseline, baseline, subject, and the ratio is taken in the round.
#ifndef GRADING_BENCH_BENCH_H
#define GRADING_BENCH_BENCH_H

enum bench_mode {
    BENCH_SAME,  // all on CPU 0: what it costs
    BENCH_CROSS, // callers on CPU 0, servers on CPU 1: how long it takes
    BENCH_FREE,  // not pinned: for waiting times, and for whole systems
};

// The mode that argv[1] names ("same", "cross", "free"); else ends with 2.
enum bench_mode bench_mode_of(int argc, char **argv);
const char *bench_mode_text(enum bench_mode mode);

// Pins this process, and what it starts from now on.
void bench_pin_caller(enum bench_mode mode);
void bench_pin_server(enum bench_mode mode);

// A count or a span: `full`; or a fiftieth of it, rounded up, in a brief run
// (BENCH_BRIEF=1), which only shows that a bench works.
int bench_size(int full);

struct bench {
    const char *name;
    const char *unit;
    // Each runs once and returns its figure in `unit`.
    double (*subject)(void *arg);
    double (*baseline)(void *arg);
    void *arg;
    bool at_least; // more is better; else less is
};

// Runs it for 9 rounds after one that is not counted, and writes one line to
// the file that BENCH_OUT names (else stdout).
void bench_run(const struct bench *b, enum bench_mode mode);

// Writes such a line for figures that were measured otherwise. No baseline: 0.
void bench_tell(const struct bench *b, double value, double baseline);

#endif
