// clock.h - one monotonic clock and sleep.
//
// Only differences between two readings mean anything, and only on one machine.
// A name that ends in `deadline_ms` is a point on this clock, one that ends in
// `timeout_ms` a span. In a simulation the clock stands still while code runs.
#ifndef COMMON_RUNTIME_CLOCK_H
#define COMMON_RUNTIME_CLOCK_H

#include <stdint.h>

constexpr int64_t CLOCK_NEVER = INT64_MAX; // a deadline that never comes

int64_t clock_now_ms(void);
int64_t clock_now_ns(void);

// The machine's time of day, since 1970. Nodes use node_wall_ms instead
// (common/rpc/node.h), which tests can set.
int64_t clock_system_ms(void);
constexpr int64_t CLOCK_TEST_EPOCH_MS = 1000000000000; // its start in tests

void clock_sleep_ms(int64_t timeout_ms); // at least that long; <= 0: yields
void clock_sleep_until_ms(int64_t deadline_ms);

#endif
