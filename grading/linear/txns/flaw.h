// flaw.h - describes a violation in a history of transactions; private.
#ifndef GRADING_LINEAR_TXNS_FLAW_H
#define GRADING_LINEAR_TXNS_FLAW_H

#include "grading/linear/txns/acts.h"

enum {
    FLAW_TXNS = 26, // the most transactions that a flaw can cite
};

// Why one transaction comes before another.
enum edge_why {
    EDGE_SAW,      // the second read what the first wrote
    EDGE_REPLACED, // the second replaced what the first wrote, or a later value
    EDGE_MISSED,   // the first did not see what the second wrote
    EDGE_TIME,     // the first had returned before the second was called
};

enum flaw_kind {
    FLAW_NONE,
    FLAW_CYCLE,    // each of `txns` comes before the next one, the last before
                   // the first
    FLAW_NO_ORDER, // no cycle, but no order of the blind writes is valid
    // These concern one value of `key`:
    FLAW_NOWHERE, // txns[0] read it, and no transaction wrote it
    FLAW_BEGINS,  // the same, and txns[1] read another such value
    FLAW_ABORTED, // txns[0] read it, but its writer, txns[1], failed
    FLAW_OWN,     // txns[0] read it before writing it
    FLAW_LOST,    // txns[0] and txns[1] both replaced it
    FLAW_INSIDE,  // a read of txns[0] contradicts its earlier accesses
    FLAW_TWICE,   // the list that txns[0] read contains it twice
    FLAW_LISTS,   // txns[0] and txns[1] read lists that diverge
    FLAW_SWAPPED, // txns[0] read it ahead of an earlier append by the same
                  // writer, txns[1]
    // These make the verdict unknown:
    FLAW_REPEATED, // txns[0] and txns[1] both wrote it
    FLAW_INITIAL,  // txns[0] wrote it, and it is the initial value
    FLAW_LIMIT,    // the search for an order reached its limit
};

struct flaw {
    enum flaw_kind kind;
    uint32_t key;
    struct slice value;
    bool absent;
    uint32_t txns[FLAW_TXNS]; // indices into the history's `ops`
    size_t count;
    size_t shown; // `count` plus the further entries of `txns` that saw writes
                  // of unknown outcome
    // For a cycle: why txns[i] precedes the next one, and through which key. If
    // that follows from the times of two transactions, `since` names them;
    // otherwise it holds UINT32_MAX.
    struct {
        enum edge_why why;
        uint32_t key;
        uint32_t since[2];
    } edges[FLAW_TXNS];
};

// check.c: decides whether the history is strictly serializable. If it is, and
// `order` is not NULL, sets *order to a valid order, owned, of length *count.
enum linear_verdict txns_check(const struct linear_history *h,
                               const struct linear_options *o,
                               struct flaw *flaw, size_t **order,
                               size_t *count);

#endif
