// lock_waiters.c - lets a server's threads wait for locks of transactions.
//
// The state machine cannot block, so a log entry that needs a locked key gets
// its answer later. The thread that submits the entry (apply.c) opens a
// *ticket*, puts the ticket's number into the entry, and sleeps in
// tickets_wait. When a later entry frees the key, the state machine calls
// tickets_answer with that number at every server of the group. Only the server
// that issued the number has the ticket in its list; the others ignore the
// call.
#include "lab4-shardkv/transactions/lock_waiters.h"

#include <assert.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/mutex.h"
#include "common/runtime/random.h"
#include "lab4-shardkv/transactions/ops.h"

enum {
    WAITING_CLIENTS = 256, // slots in the table `waiting`
};

struct tickets {
    // The clients whose last call ended while it waited for a lock, each in the
    // slot for its id. A collision overwrites the older id; 0 is an empty slot.
    _Atomic uint64_t waiting[WAITING_CLIENTS];

    struct mutex lock;    // guards the fields below, and all open tickets
    struct ticket *open;  // a linked list, the newest first
    uint64_t last_number; // the number of the latest ticket
    bool stopped;         // tickets_stop was called
};

struct tickets *tickets_new(void)
{
    struct tickets *t = xcalloc(1, sizeof *t);
    mutex_init(&t->lock);
    // Numbers start at random, so that two servers do not issue the same ones.
    // The clock sets a restarted server apart from its earlier incarnation,
    // whose tickets are still in the log.
    t->last_number = random_mix(random_seed(), (uint64_t)clock_now_ns());
    return t;
}

void tickets_free(struct tickets *t)
{
    if (t == NULL)
        return;
    assert(t->open == NULL);
    mutex_destroy(&t->lock);
    free(t);
}

void tickets_open(struct tickets *t, struct ticket *ticket)
{
    *ticket = (struct ticket){};
    cond_init(&ticket->answered);
    mutex_lock(&t->lock);
    ticket->number = ++t->last_number;
    ticket->next = t->open;
    t->open = ticket;
    mutex_unlock(&t->lock);
}

Txn__Answer *tickets_wait(struct tickets *t, struct ticket *ticket,
                          int64_t deadline_ms)
{
    mutex_lock(&t->lock);
    while (ticket->answer == NULL && !t->stopped &&
           cond_wait(&ticket->answered, &t->lock, deadline_ms))
        continue;
    Txn__Answer *answer = ticket->answer;
    ticket->answer = NULL;
    mutex_unlock(&t->lock);
    return answer;
}

void tickets_close(struct tickets *t, struct ticket *ticket)
{
    mutex_lock(&t->lock);
    struct ticket **link = &t->open;
    while (*link != ticket) // ends: the ticket is in the list
        link = &(*link)->next;
    *link = ticket->next;
    mutex_unlock(&t->lock);
    txn__answer__free_unpacked(ticket->answer, NULL);
    cond_destroy(&ticket->answered);
}

// The state machine's callback. Gives the ticket with this number a copy of the
// answer, and wakes its thread.
void tickets_answer(void *tickets, uint64_t number, const Txn__Answer *answer)
{
    struct tickets *t = tickets;
    mutex_lock(&t->lock);
    struct ticket *ticket = t->open;
    while (ticket != NULL && ticket->number != number)
        ticket = ticket->next;
    if (ticket != NULL && ticket->answer == NULL) {
        ticket->answer = ops_copy(&answer->base);
        cond_signal(&ticket->answered);
    }
    mutex_unlock(&t->lock);
}

void tickets_stop(struct tickets *t)
{
    mutex_lock(&t->lock);
    t->stopped = true;
    for (struct ticket *ticket = t->open; ticket != NULL; ticket = ticket->next)
        cond_signal(&ticket->answered);
    mutex_unlock(&t->lock);
}

// apply.c uses these two to recognize the retry of a Get that has timed out in
// the queue for a lock, so that the retry can go to the front of that queue.
void tickets_note_waiting(struct tickets *t, uint64_t client, bool waits)
{
    t->waiting[client % WAITING_CLIENTS] = waits ? client : 0;
}

bool tickets_has_waited(const struct tickets *t, uint64_t client)
{
    return client != 0 && t->waiting[client % WAITING_CLIENTS] == client;
}
