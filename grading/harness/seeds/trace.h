// trace.h - a run in simulation as a text that can be run again.
//
//     suite: lab2 random sim
//     test: anything happens
//     program: build/debug/tests/lab2-pbservice/random_cluster_test-sim
//     seed: 4711
//     failed: what clients saw is not linearizable
//     id: wrong_answer 0
//     run: 1874 calls, 5b0c...
//     events:
//     deed nemesis #2  -- at 31.200 ms: kill s1
//     lose-reply c1>s2:KeyValue.Put #3  -- at 40.100 ms
//
// Lines that begin with # are for people, except that a saved trace begins with
// "# 2 of the run's 9 events". A trace with that line and fewer events, or with
// an incomplete last line, is truncated. The events' names say what they are
// about, and survive small changes of the code under test: one that does not
// occur any more is left out, and named.
#ifndef GRADING_SEEDS_TRACE_H
#define GRADING_SEEDS_TRACE_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/runtime/sim/plan.h"
#include "grading/harness/seeds/failure_id.h"

struct run_trace {
    char suite[128];
    char test[256];
    char program[256];
    uint64_t seed;
    char failed[128]; // for people: the start of the failure's message
    bool has_id;      // traces up to version 9.0 have none
    struct failure_id id;
    uint64_t calls;
    uint64_t hash;
    struct plan_event *events; // owned
    size_t count;
    size_t announced;  // events, by the first line; 0 without that line
    bool is_truncated; // why run_trace_read has failed
};

// Writes the first line, without its end. all: the events before shrinking.
void run_trace_announce(FILE *out, const struct run_trace *t, size_t all);
void run_trace_write(FILE *out, const struct run_trace *t);
// False: it is none; `t` must be released whatever it returns.
bool run_trace_read(FILE *in, struct run_trace *t);
void run_trace_release(struct run_trace *t);

// Appends a replay's result to the file `path`, unless that is NULL. The row
// has `seeds` (0 if the test no longer exists, else 1), `events`, and how many
// of these are `missing` from the run. With --times, `missing` is 0, and `same`
// counts the runs that ended in the trace's failure.
void run_trace_append_row(const char *path, bool has_test, size_t events,
                          size_t missing, unsigned same);

#endif
