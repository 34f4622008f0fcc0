// unlocked.h - a thread that waits for other nodes holds no mutex.
//
// Otherwise one slow node stops all threads that need the mutex: a server that
// holds its lock during a call does not even ping, and is declared dead. And
// two servers that call each other with their locks held wait forever, which is
// a deadlock.
//
// So the functions that wait for other nodes call unlocked_check first:
// rpc_call and rpc_gather, paxos_propose and paxos_wait, and
// group_commit_submit_locked. Lab code need not call it. The open form of an
// assignment (form.h) does not have this rule.
//
//   the process is            waiting with a mutex held
//   a node: a server, a       aborts it, and stderr shows where the wait began
//     clerk, a command          and where the mutex was locked
//   a test, or several nodes  is reported on stderr, once: such a process may
//     at a time                 have a lock that no other node waits for
#ifndef COMMON_RUNTIME_UNLOCKED_H
#define COMMON_RUNTIME_UNLOCKED_H

#include "common/runtime/mutex.h"

// The calling thread is about to wait for other nodes in the function `wait`,
// which was called at `place` (__builtin_return_address(0)). `own` is a mutex
// that this function unlocks while it waits; NULL if there is none.
void unlocked_check(const char *wait, const struct mutex *own,
                    const void *place);

// Each back end implements these. The first returns a mutex other than `own`
// that the calling thread holds, or NULL. The second prints "mutex WHAT at
// PLACE by thread T", and where the mutex was locked.
const struct mutex_impl *mutex_impl_held(const struct mutex *own);
void mutex_impl_tell(const struct mutex_impl *m, const char *what,
                     const void *place);
// Prints the same and then `advice`, notes the mistake for the report of the
// failure, and aborts.
[[noreturn]] void mutex_impl_fail(const struct mutex_impl *m,
                                  const char *mistake, const void *place,
                                  const char *advice);

// Counts this process's threads that are blocked on mutexes and should resume
// shortly. Always 0 in a simulation, where that wait takes no time.
int mutex_impl_blocked(void);

#endif
