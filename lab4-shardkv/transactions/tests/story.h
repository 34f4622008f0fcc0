// story.h - for tests that an instructor has copied from version 10.0 or older.
// New tests use group_moves.h.
//
// A random test logs each step with the keys that it concerns, and a failure
// shows only the last steps of one key. There is one log, for one thread.
#ifndef LAB4_TXN_TESTS_STORY_H
#define LAB4_TXN_TESTS_STORY_H

#include "lab4-shardkv/transactions/tests/scenes.h"

enum { ALL_KEYS = (1 << KEYS) - 1 };

void story_begin(void); // empties the log

// Records the next step, which concerns `keys` (bit k: key k). If the code
// under test crashes, the message names this step.
void story_step(unsigned keys, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Appends a result, such as "WAIT", to the text of the last step.
void story_result(const char *result);
void story_drop(void); // forgets the last step, which has done nothing

// Returns the last steps that concern `key`, one per line, without repeats. The
// caller frees the text.
char *story_of(unsigned key);

#endif
