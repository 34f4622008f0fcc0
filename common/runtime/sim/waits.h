// waits.h - what each thread waits for, when no thread can continue.
//
// A graph over all nodes: a thread that waits for a mutex points at the thread
// that holds it, one that waits for a reply at the thread that handles its
// request. A cycle is a deadlock, also between nodes; a condition that no
// thread signals is a lost wake-up.
#ifndef COMMON_RUNTIME_SIM_WAITS_H
#define COMMON_RUNTIME_SIM_WAITS_H

#include <stddef.h>
#include <stdio.h>

struct thread;

enum {
    WAIT_CAUSES_MAX = 16,
};

// Why somebody waits: for whom, if that is known, and in words.
struct wait_cause {
    const struct thread *thread; // NULL: nobody, or nobody knows
    char words[120];
};

// Waits with this `what` of sim_wait (the pointer) are explained by `explain`,
// which fills `out` and returns how many causes there are.
void sim_explain(const char *what,
                 size_t (*explain)(const struct thread *t,
                                   struct wait_cause *out, size_t max));

// Explains a wait for a mutex: by its holder (sim_lock_holder).
size_t sim_explain_mutex(const struct thread *t, struct wait_cause *out,
                         size_t max);

// The graph, in text; the circle first, if there is one. Unless `all`, without
// the threads that none of the test's own calls waits for.
void sim_print_waits(FILE *out, bool all);

// Nobody can run, now or later: prints the graph, and ends the program.
[[noreturn]] void sim_dead_lock(void);

// "s1/pinger": a thread and its node. Static, until the fourth call from now.
const char *sim_thread_text(const struct thread *t);

// Prints "MISTAKE at FILE:LINE by s1/pinger" on stderr.
void sim_print_place(const char *what, const struct thread *t,
                     const void *where);

#endif
