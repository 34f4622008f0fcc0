// sim.h - many nodes in one process, on virtual time.
//
// The second back end behind the headers of common/runtime, private to this
// folder and to common/rpc/sim.c. A process is a node here, a thread a
// coroutine, and one of them runs at a time, until it calls what synchronises:
// there the scheduler picks who goes on. The clock stands still while code
// runs; when nobody can run it jumps to the next timer.
//
// The program itself, a test, is node 0; all of this begins at its first call
// of the runtime. docs/learn/c.md lists the simulation's limits.
//
// Read next: schedule.c.
#ifndef COMMON_RUNTIME_SIM_SIM_H
#define COMMON_RUNTIME_SIM_SIM_H

#include <stdint.h>

#include "common/runtime/process.h"
#include "common/runtime/self.h"
#include "common/runtime/sim/code.h"
#include "common/runtime/sim/coroutine.h"
#include "common/runtime/sim/libc/libc.h"
#include "common/runtime/sim/plan.h"
#include "common/runtime/sim/timer.h"
#include "common/runtime/stack.h"

// What the program gives for nodes to run.
int node_main(int argc, char **argv) __attribute__((weak));

// A node. Never freed: who points to a dead one can ask whether it is alive.
struct process {
    struct self self;
    int number;                    // 0: the test
    char name[SELF_NAME_MAX + 16]; // as events have it: "s1", then "s1'2"
    bool named;
    struct process *parent;
    struct process *next;
    bool alive;
    bool paused;           // its threads do not run
    bool asks;             // process_interrupted, at least once
    bool asked;            // to end in order
    int64_t busy_until_ns; // receiving: see world_limit_bandwidth
    int64_t busy_rate;     // the bandwidth that this time was computed with
    struct process_end end;
    struct sim_code code;
    int argc;
    char **argv;   // owned
    char *folder;  // its working directory, owned; NULL: the test's
    char *output;  // the file for what it prints, owned; NULL: none
    int output_fd; // 0: not opened yet; -1: closed
    struct sim_libc libc;
    struct race_node *race; // NULL: the race check does not watch it
};

// Ready or running, waiting, to be joined.
enum thread_state { THREAD_READY, THREAD_WAITING, THREAD_DONE };

// What the runtime is called for: where another thread may go on.
enum sim_call {
    CALL_LOCK,
    CALL_UNLOCK,
    CALL_WAIT,
    CALL_SIGNAL,
    CALL_THREAD,
    CALL_NODE,
    CALL_RPC,
    CALL_DISK,
    SIM_CALLS,
};

struct thread {
    struct coroutine coroutine;
    struct process *node;
    char name[16];
    int number; // of those with this name in the node, from 1
    int id;     // no other thread of the run has it
    void (*fn)(void *arg);
    void *arg;
    struct thread *next; // of all that live
    bool is_detached;    // it is freed at its end, without a join

    enum thread_state state;
    int priority;
    int polls; // how often its polling has moved the clock since its last wait
    bool is_slowed; // it was put to sleep for polling, and has not run since
    const void *polls_at; // a place in a loop that it has polled in for long
    uint64_t turn;        // ready: since when, in the order of readiness
    struct thread *ready_next; // the list of those that are
    struct thread *ready_prev;
    const void *channel; // waits: for any address that its waker knows
    struct thread *wait_next;
    struct sim_timer deadline;
    const char *what;  // in words
    const void *where; // a return address: of its last call of the runtime
    const void *const *frame; // while it waits: that of sim_wait
    struct stack_task task;
    int64_t since_ns;
    bool woken;              // false: the deadline came
    struct mutex_impl *held; // the mutex that it locked last, of those it holds

    uint64_t calls[SIM_CALLS]; // so far
    char *who[SIM_CALLS];      // "s1/pinger.lock", owned; NULL: not yet
    uint64_t who_keys[SIM_CALLS];

    struct sim_libc_thread libc;
    struct race_thread *race; // NULL: the race check does not watch it
};

struct thread *sim_thread(void); // who runs
int64_t sim_now_ns(void);
int64_t sim_ns(int64_t ms);       // CLOCK_NEVER stays what it is
int64_t sim_after_ns(int64_t ms); // so much after now
// For a node's code that reads a clock at `where`: time passes if it polls.
int64_t sim_read_clock_ns(const void *where);

// In each call of the runtime, `where` from: another may go on.
void sim_yield(enum sim_call call, const void *where);
void sim_pass(const void *where); // others go first
// Call next where the thread may lose its processor: time passes for the other
// threads of its node, as it does for those of other nodes. Only in the code of
// a node, not in the libraries below it.
void sim_stall(enum sim_call call, const void *where);
// The calling thread is about to answer a request of the test. If that is its
// first call since it could have stalled, a search need not try that: only the
// test would wait, which is no part of the service.
void sim_answers_test(void);
// Waits for a wake on `channel`, or until the deadline: false then.
bool sim_wait(const void *channel, int64_t deadline_ns, const char *what,
              const void *where);
void sim_wake_one(const void *channel); // who has waited longest
void sim_wake_all(const void *channel);
// Like sim_wait, for a condition variable.
bool sim_wait_for_condition(const void *channel, int64_t deadline_ns,
                            const void *where);
// The calling thread has unlocked a mutex: see sim_on_change (peek.h).
void sim_has_unlocked(const void *where);

// The calling thread has done `what` it had to do, such as the handler `of` a
// call. A mutex that it still holds stays locked forever: the program ends, and
// prints which one.
void sim_expect_unlocked(const char *what, const char *of);
// Like stack_blame_mutex, for a mutex that was left locked (STACK_ABANDONED).
void sim_blame_abandoned_mutex(const void *place);

// A thread of `node`, ready to run; NULL if memory is out.
struct thread *sim_thread_new(struct process *node, const char *name,
                              void (*fn)(void *arg), void *arg);
[[noreturn]] void sim_thread_end(void); // as if its function had returned
void sim_thread_free(struct thread *t); // it is done
struct process *sim_node_new(struct process *parent);
// Ends a node and those it spawned: their threads never run again. Returns
// even if the caller is one of them; it should then call sim_leave.
void sim_node_end(struct process *node, struct process_end end);
[[noreturn]] void sim_leave(void);
void sim_on_node_end(void (*hook)(struct process *node)); // the transport's
bool sim_is_lab(const void *where); // is it in the node program's own code?

// Writes the offsets (stack.h) of up to `max` callers of `frame`, which is in
// the stack of `t`. Returns how many.
size_t sim_stack_walk(const struct thread *t, const void *const *frame,
                      uint32_t *offsets, size_t max);
// Where `t` has locked the mutex that it locked last; NULL: it holds none.
const void *sim_held_place(const struct thread *t);
// If `t` waits for a mutex: its holder, and in *place where that locked it.
const struct thread *sim_lock_holder(const struct thread *t,
                                     const void **place);

// From now on nodes print to no files of their own: the run will not be saved.
void sim_output_skip_files(void);
void sim_output_node_ended(struct process *node);

// The node goes by this name from now on.
void sim_node_named(struct process *node);
struct thread *sim_threads(void); // of living nodes, the youngest first

#endif
