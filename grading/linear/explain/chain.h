// chain.h - splits an appended value into segments, by writer; private.
//
// This works only if all written texts end with the same terminator byte, and
// contain it nowhere else. Otherwise a chain has no segments.
#ifndef GRADING_LINEAR_EXPLAIN_CHAIN_H
#define GRADING_LINEAR_EXPLAIN_CHAIN_H

#include "grading/linear/explain/private.h"

struct chain_part {
    struct slice text;
    size_t begin;                   // its offset in the value
    size_t sources;                 // the number of possible writers
    const struct linear_op *by;     // a writing operation, if there is one
    const struct linear_op *append; // its only writer, if an Append; or NULL
    bool again;                     // the text also occurs earlier in the value
};

struct chain {
    const struct linear_history *h;
    struct slice value;
    struct chain_part *parts; // owned
    size_t count;
};

// `h` must have exactly one key.
void chain_init(struct chain *c, const struct linear_history *h,
                struct slice value);
void chain_release(struct chain *c);

// Finds a segment that no operation had begun to write, or returns NULL.
const struct chain_part *chain_unwritten(const struct chain *c);
// Finds an Append that occurs twice in the value, or returns NULL.
const struct linear_op *chain_twice(const struct chain *c);
// Finds two Appends that appear in reverse order, although *first returned
// before *second was called.
bool chain_disordered(const struct chain *c, const struct linear_op **first,
                      const struct linear_op **second);
// Finds an Append that returned before `x` was called but is missing from the
// value, although no later write can have replaced it.
const struct linear_op *chain_missing(const struct chain *c,
                                      const struct linear_op *x);
// Whether the value begins with *append, although the write *before returned
// before that Append was called.
bool chain_headless(const struct chain *c, const struct linear_op **append,
                    const struct linear_op **before);
// The length of the common prefix, if the value and `other` begin with the same
// once-written text and then diverge, so neither extends the other; else 0.
size_t chain_common(const struct chain *c, struct slice other);
// Finds an Append in the value, other than `x`, whose reported old value
// differs from the text that precedes it.
const struct linear_op *chain_fork(const struct chain *c,
                                   const struct linear_op *x);

#endif
