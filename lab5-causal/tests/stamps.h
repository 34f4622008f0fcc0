// stamps.h - sets the servers' wall clocks, and judges the stamps of Puts.
#ifndef LAB5_TESTS_STAMPS_H
#define LAB5_TESTS_STAMPS_H

#include "lab5-causal/tests/clients.h"

enum {
    CLOCK_CHANGES_MAX = 64, // in one test
};

// The times that the wall clocks have shown. Between two changes, a clock
// passes through one span of time.
struct wall_clocks {
    struct run *r;
    int64_t since_ms[SERVERS_MAX + 1]; // where each clock's current span begins
    struct {
        int64_t from_ms, to_ms;
    } spans[CLOCK_CHANGES_MAX]; // the earlier ones, of all clocks
    int span_count;
};

// Call it right after run_begin. From then on, only the next two functions may
// change a clock.
void wall_clocks_init(struct wall_clocks *w, struct run *r);
void wall_clocks_step(struct wall_clocks *w, int server, int64_t step_ms);
void wall_clocks_freeze(struct wall_clocks *w, int server, bool is_frozen);

// Fails the test unless the stamp of this acknowledged Put tells the time of
// day. Its server's clock showed `begun_ms` when the Put began.
void wall_clocks_judge(const struct wall_clocks *w, int put, int64_t begun_ms);

// Whether each Put has a later stamp than the Puts that its client has written
// or read. Unlike stamps_are_causal, it demands nothing of Gets, so a store can
// pass before step 6. Each client must have had a single session.
bool stamps_follow_reads(const void *history, int count, struct anomaly *why);

#endif
