// lock_waiters.h - threads of this server that wait for locks.
//
// An entry that may have to wait carries a *ticket*, which names the waiting
// thread. When a later entry grants the locks, every server of the group
// computes the answer, and the server that issued the ticket wakes that thread.
//
// Any thread may call these functions.
//
// Read next: coordinator.h.
#ifndef LAB4_TXN_LOCK_WAITERS_H
#define LAB4_TXN_LOCK_WAITERS_H

#include <stdint.h>

#include "common/runtime/cond.h"
#include "lab4-shardkv/transactions/api.pb-c.h"

struct tickets;

// One wait. It lives on the stack of the waiting thread, which reads only
// `number`.
struct ticket {
    uint64_t number;     // goes into the log entry
    Txn__Answer *answer; // NULL until the answer arrives
    struct cond answered;
    struct ticket *next; // in the list of open tickets
};

// A server has one set of tickets.
struct tickets *tickets_new(void);
void tickets_free(struct tickets *t); // close all tickets first; NULL is fine

// Initializes *ticket. Call it before the entry is submitted: the answer may
// come before the submission returns.
void tickets_open(struct tickets *t, struct ticket *ticket);
// Returns the answer (owned), or NULL at the deadline or after tickets_stop.
[[nodiscard]] Txn__Answer *
tickets_wait(struct tickets *t, struct ticket *ticket, int64_t deadline_ms);
// Ends the use of a ticket. An answer that arrives later is dropped.
void tickets_close(struct tickets *t, struct ticket *ticket);

// The callback for txns_on_answer; the answer is borrowed.
void tickets_answer(void *tickets, uint64_t number, const Txn__Answer *answer);

void tickets_stop(struct tickets *t); // ends all waits, now and later

// These record and report whether a client's last call here ended while it
// still waited for a lock. That is only a hint: another client may overwrite
// it.
void tickets_note_waiting(struct tickets *t, uint64_t client, bool waits);
bool tickets_has_waited(const struct tickets *t, uint64_t client);

#endif
