// slow_network.h - runs each simulated story a second time, on a slow network.
//
// A simulated call takes a fraction of a millisecond, so almost any deadline is
// long enough, even one in ticks that was not multiplied by the tick's length.
// On the slow network, each call to a node whose role has ALLOW_SLOW
// (cluster.h) waits RULE_SLOW_TICKS before its handler runs. A longer delay
// that the test injects replaces that wait.
//
// The seed selects the network: the ten-digit seeds that begin with 9 are slow.
// So everything that repeats a run by its seed, such as gdb, a trace or a page,
// also repeats its network. No seed that the harness draws is that large.
//
// `make test` (unit.c) and grading (seeds/seeds.c) both run a story with
// SLOW_NETWORK_SEED after its other seeds. A story that picks one of up to six
// cases by `seed % cases` picks the same one as with the seed 2.
#ifndef GRADING_CHECK_SLOW_NETWORK_H
#define GRADING_CHECK_SLOW_NETWORK_H

#include <stdint.h>

#include "grading/harness/check/graded.h"

constexpr uint64_t SLOW_NETWORK_SEED = 9000000002;

// Returns whether the test's run with this seed has the slow network.
static inline bool slow_network_applies(const struct graded_test *test,
                                        uint64_t seed)
{
    const uint64_t billion = 1000000000;
    return test->has_slow_run && seed / billion == SLOW_NETWORK_SEED / billion;
}

#endif
