// wc_rules.h - calls the word count, and judges each pair that it emits.
//
// The functions here record their calls for a failure's report, and fail the
// test if the word count breaks a rule of step 1. They pass each pair on to
// `out`, unless that is NULL.
#ifndef LAB1_TESTS_WC_RULES_H
#define LAB1_TESTS_WC_RULES_H

#include "lab1-mapreduce/mr.h"

// The word count gets copies of all bytes. In memory, a letter follows the text
// and the key, and a digit follows each value. This begins a scenario whose
// title says so.
void wc_scenario_begin(void);

void judged_wc_map(struct slice text, uint64_t offset, struct emitter *out);

// The sum of the `count` values must fit into 64 bits.
void judged_wc_reduce(struct slice key, const uint64_t *values, size_t count,
                      struct emitter *out);

#endif
