// evidence.h - recognizes the recorded messages that concern a failed check.
//
// Suppose that a Get has returned the wrong value "x". The failure message
// should show the calls that carried "x", since they show how it reached the
// client. If one of them is a Paxos Accept for instance 7, then the other calls
// about instance 7 matter too, because another value may have been chosen
// there. A position in a replicated log, such as this instance, is called a
// *slot*.
//
// relevance.c fills a `struct evidence` once, and then tests each call against
// it. The keys and values come from the *focus*, in which the failed check has
// noted what it was about (check/focus.h). In all functions, `item` is the
// index of a recorded event in run->items.
#ifndef GRADING_TRACE_EVIDENCE_H
#define GRADING_TRACE_EVIDENCE_H

#include <protobuf-c/protobuf-c.h>

#include "grading/harness/trace/timeline.h"

enum {
    EVIDENCE_SLOTS = 16, // the most slots that are searched for
};

// The strings and slots to search for. `values` may also hold keys.
struct evidence {
    struct slice values[FOCUS_MAX]; // borrowed from the focus
    size_t value_count;
    uint64_t slots[EVIDENCE_SLOTS];
    size_t slot_count;
};

// Fills `evidence` with the values of the focus, or with its keys if it has no
// values. The slots are those of the focus, and then those of the calls that
// carried one of these strings before the failure, the latest first.
void evidence_find(struct evidence *evidence, const struct timeline *run);

// Fills `evidence` with the keys of the focus, and no slots.
void evidence_read_keys(struct evidence *evidence, const struct focus *focus);

// Returns whether the call's request or reply has one of the strings, or its
// request names one of the slots. call->send must not be NO_ITEM.
bool evidence_concerns(const struct evidence *evidence,
                       const struct timeline *run, const struct call *call);

// Returns whether a field of the item's message, at any depth, equals one of
// the strings.
bool evidence_has(const struct evidence *evidence, const struct timeline *run,
                  size_t item);

// --- Reading a recorded message ----------------------------------------------

// Returns the type of a sent request or of a reply, or NULL if it is unknown.
const ProtobufCMessageDescriptor *evidence_type(const struct timeline *run,
                                                size_t item);

// Reads a sent request's log slot from its field `instance`, `slot` or `index`.
// Returns false if its type has no such field.
bool evidence_slot(const struct timeline *run, size_t item, uint64_t *slot);

// Reads the shard that a sent request names in its field `id`, as those between
// groups do. Returns false if its type has no such field.
bool evidence_shard(const struct timeline *run, size_t item, uint64_t *shard);

// Returns a field of bytes of a sent request or a reply, borrowed from the
// story. It is empty if the message's type is unknown or has no such field.
struct slice evidence_bytes(const struct timeline *run, size_t item,
                            const char *name);

// Reads a numeric field of a sent request. Returns false, and leaves
// *number unchanged, if the request's type is unknown or has no such field.
bool evidence_number(const struct timeline *run, size_t item, const char *name,
                     uint64_t *number);

#endif
