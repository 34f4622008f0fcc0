// unlocked.h - a thread that waits for other nodes holds no mutex.
//
// Otherwise one slow node stops all threads that need the mutex: a server that
// holds its lock during a call does not even ping, and is taken for dead. And
// two servers that call each other with their locks held wait for ever, which
// is a deadlock.
//
// So the functions that wait for other nodes call unlocked_check first:
// rpc_call and rpc_gather, paxos_propose and paxos_wait, and
// group_commit_submit_locked. Lab code need not call it. The open form of an
// assignment (form.h) does not have this rule.
//
//   the process is            a held mutex
//   a node: a server, a       ends it, and stderr says where the wait begins
//     clerk, a command          and where the mutex was locked
//   a test, or several nodes  is reported on stderr, once: such a process may
//     at a time                 have a lock that no other node waits for
#ifndef COMMON_RUNTIME_UNLOCKED_H
#define COMMON_RUNTIME_UNLOCKED_H

#include "common/runtime/mutex.h"

// The calling thread is about to wait for other nodes in the function `wait`,
// which was called at `place` (__builtin_return_address(0)). `own` is a mutex
// that this function unlocks while it waits; NULL: there is none.
void unlocked_check(const char *wait, const struct mutex *own,
                    const void *place);

// For unlocked.c, by each back end: a mutex that the calling thread holds,
// except `own`, or NULL. And a message: "mutex WHAT at PLACE by thread T", and
// where it was locked.
const struct mutex_impl *mutex_impl_held(const struct mutex *own);
void mutex_impl_tell(const struct mutex_impl *m, const char *what,
                     const void *place);

// How many threads of this process are blocked on mutexes, and so should go on
// in a moment. 0 in a simulation, where that moment takes no time.
int mutex_impl_blocked(void);

#endif
