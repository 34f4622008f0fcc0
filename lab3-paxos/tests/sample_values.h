// sample_values.h - the values that tests pass to the acceptor and proposer.
#ifndef LAB3_TESTS_SAMPLE_VALUES_H
#define LAB3_TESTS_SAMPLE_VALUES_H

#include "common/runtime/buf.h"

// Picks a value (sequence.h): usually "a", "b" or the empty one, and sometimes
// a binary or a long one. It stays valid.
struct slice sample_value_pick(void);

// Returns a value of PAXOS_VALUE_MAX bytes, which stays valid.
struct slice sample_value_largest(void);

// A message's bytes are valid only during a call. sample_value_lend returns
// such a copy of `value`, and sample_value_take_back overwrites it with '#'.
struct slice sample_value_lend(struct slice value);
void sample_value_take_back(void);

// Returns "own" with the quotes, as a text of expect.h. A long value is cut.
const char *shown_value(struct slice value);

#endif
