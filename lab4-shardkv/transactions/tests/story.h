// story.h - records a random test's steps for its failure message.
#ifndef LAB4_TXN_TESTS_STORY_H
#define LAB4_TXN_TESTS_STORY_H

#include "lab4-shardkv/transactions/tests/scenes.h"

enum { ALL_KEYS = (1 << KEYS) - 1 };

void story_begin(void); // forgets everything

// Records the next step, which concerns `keys` (bit k: key k). If the code
// under test crashes, the message names this step.
void story_step(unsigned keys, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Adds its result to the last step.
void story_result(const char *result);
void story_drop(void); // forgets the last step, which has done nothing

// Returns the last steps that concern `key`, one per line, without repeats. The
// caller frees the text.
char *story_of(unsigned key);

#endif
