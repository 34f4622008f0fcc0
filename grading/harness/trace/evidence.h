// evidence.h - recognizes the messages that concern a failed check.
//
// Messages with the check's keys or values show how those reached a client. In
// a replicated log, so do messages about the same slots, where another value
// may have been chosen.
#ifndef GRADING_TRACE_EVIDENCE_H
#define GRADING_TRACE_EVIDENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/trace/scene.h"

enum {
    EVIDENCE_SLOTS = 16,
};

struct evidence {
    struct slice values[FOCUS_MAX]; // borrowed from the focus
    size_t value_count;
    uint64_t slots[EVIDENCE_SLOTS];
    size_t slot_count;
};

// Collects the focus's slots and values, or its keys if it has no values. Adds
// the slots of the calls that have these and begin before the scene's end.
void evidence_find(struct evidence *e, const struct scene *s);

// Collects only the focus's keys.
void evidence_read_keys(struct evidence *e, const struct focus *f);

// Is the call, which must have a `send`, about one of the values or slots?
bool evidence_concerns(const struct evidence *e, const struct scene *s,
                       const struct scene_call *c);

// Does the message have one of the values in a field?
bool evidence_has(const struct evidence *e, const struct trace_event *event);

// Gets a request's log slot from its field `instance`, `slot` or `index`.
// Returns false if it has no such field.
bool evidence_slot(const struct story *s, const struct story_step *request,
                   uint64_t *slot);

// The same for any field of a request that is a number.
bool evidence_number(const struct story *s, const struct story_step *request,
                     const char *name, uint64_t *number);

#endif
