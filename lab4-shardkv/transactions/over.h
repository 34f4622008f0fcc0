// over.h - remembers ended transactions, so that late messages do nothing.
//
// An attempt is named by the `gid` of its coordinator group, and by a `count`
// that the coordinator group assigns. These functions are part of the core
// (txns.h).
//
// A *participant* is any other group with keys of the transaction. A Prepare
// asks it to lock them, and its record of the attempt is a *subtransaction*.
//
//  X11  A participant remembers each attempt that its coordinator group has
//      ended, even without having seen its Prepare: a late one must not lock
//      keys, which no message would free. Each message of a coordinator group
//      carries its low-water mark: all attempts below it are over, and need not
//      be remembered one by one.
//
// For example, with a low-water mark of 5 and attempt 7 recorded, the attempts
// 1 to 4 and 7 are over, and 5 and 6 may still be running.
//
// Read next: moves.h.
#ifndef LAB4_TXN_OVER_H
#define LAB4_TXN_OVER_H

#include <stdint.h>

struct txns;

// Removes the subtransactions of coordinator group `gid` below its low-water
// mark: no message will end them. Does nothing if `gid` is our own.
void over_forget(struct txns *t, uint64_t gid, uint64_t low_water_mark);

// Records that attempt `count` of the coordinator group `gid` is over.
void over_add(struct txns *t, uint64_t gid, uint64_t count);
// Whether that attempt is known to be over.
bool over_has(const struct txns *t, uint64_t gid, uint64_t count);

#endif
