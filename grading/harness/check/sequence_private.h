// sequence_private.h - a sequence as data, for the three files of sequence.h.
#ifndef GRADING_CHECK_SEQUENCE_PRIVATE_H
#define GRADING_CHECK_SEQUENCE_PRIVATE_H

#include "grading/harness/check/sequence.h"

// One move of a sequence.
struct sequence_entry {
    uint8_t row; // in the core's table of moves
    uint8_t pick_count;
    struct sequence_choice {
        uint16_t value;
        uint16_t max; // the highest value that was possible
        bool is_chance;
    } picks[SEQUENCE_PICKS_MAX];
};

// entries[0] has the picks of the core's `begin`, and the moves follow it.
struct sequence {
    unsigned size; // of `entries`
    struct sequence_entry entries[1 + SEQUENCE_MOVES_MAX];
};

// --- sequence_play.c ---------------------------------------------------------
// These functions call the core, so they do not return if a sequence fails.
// They keep `played` up to date before each call, which lets another process
// read the failing sequence from shared memory.

// Plays `script`, but skips its impossible moves. Picks that it lacks are 0.
void sequence_play(const struct sequence_plan *plan,
                   const struct sequence *script, struct sequence *played);

// Plays the first of all sequences of `size` moves if `played` is empty, and
// otherwise the one after `played`. Returns false if there is no such sequence.
bool sequence_play_next(const struct sequence_plan *plan, unsigned size,
                        struct sequence *played);

// Plays the random sequence with this number.
void sequence_play_random(const struct sequence_plan *plan, uint64_t number,
                          struct sequence *played);

void sequence_copy(struct sequence *to, const struct sequence *from);

// --- sequence_edit.c ---------------------------------------------------------

// Returns how many edits sequence_edit has for this sequence.
unsigned sequence_edit_count(const struct sequence *s);

// Applies the edit with this number, such as "remove moves 4 to 7". Returns
// false if it does not apply. The early edits remove the most.
bool sequence_edit(const struct sequence_plan *plan, struct sequence *s,
                   unsigned number);

// Returns whether `a` has fewer moves than `b`, or as many with lower picks.
bool sequence_is_simpler(const struct sequence *a, const struct sequence *b);

#endif
