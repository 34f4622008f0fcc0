// limit.h - a test's time limit. Time spent waiting for a processor does not
// count, so a CPU-bound test has the same limit on a busy machine.
#ifndef COMMON_CHECK_LIMIT_H
#define COMMON_CHECK_LIMIT_H

#include <stdbool.h>
#include <sys/types.h>

enum {
    LIMIT_STRETCH = 20, // waiting extends a limit by at most this factor
};

// Calls `late` from a signal handler after `seconds`, plus the time that the
// main thread has waited for a processor, if the kernel reports it (Linux
// usually does). Call it only once per process.
void limit_start(double seconds, void (*late)(void));

// For use in `late` when child processes do the test's work. Restarts the timer
// with the limit minus the children's processor time; returns false if no time
// is left. `running` is the child that is still running, or 0.
bool limit_extend(pid_t running);

// Returns how long the main thread has waited for a processor, or 0 if the
// kernel does not report it.
double limit_waited_s(void);

#endif
