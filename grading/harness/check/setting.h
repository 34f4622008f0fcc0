// setting.h - what the environment sets, for test programs and their runner.
#ifndef COMMON_CHECK_SETTING_H
#define COMMON_CHECK_SETTING_H

#include <stdint.h>

// The value of a variable, NULL if it is not set or empty. Borrows from the
// environment: valid until that changes.
const char *setting(const char *name);

// The same, owned, and no longer set from then on: not for our children.
char *setting_take(const char *name);

// Whether a variable such as SIM is set to anything but 0.
bool setting_is_on(const char *name);

// A number above 0, or `otherwise` if it is not set. Anything else ends the
// program with a sentence and status 2.
double setting_number(const char *name, double otherwise);
// A wait inside a test, stretched by LAB_TIME_SCALE as the test's own limit is.
int64_t setting_stretched_ms(int64_t ms);
// The same for the tick of a clerk whose calls must not time out. It grows at
// most 20 times, since the clerk also pauses for ticks under gdb.
int64_t setting_tick_ms(int64_t ms);

// SEED, or a drawn one if that is not set; status 2 if it is no number.
uint64_t setting_seed(void);

// The seed of a repetition, counted from 1: the next number for each. So
// SEED=... with any of them repeats that one, and a test that has one
// repetition for each of n cases meets them all by `seed % n`.
uint64_t setting_seed_of(uint64_t seed, int repetition);

// Is the test program of that path linked with the simulation? The Makefile
// names it so.
bool setting_is_simulated(const char *program);

// Whether its tests start nodes, which its name also tells.
bool setting_has_nodes(const char *program);

#endif
