// limit.h - enforces a test's time limit, fairly even on a busy machine.
//
// Time that the test spends waiting for a processor does not count against its
// limit. So a test that computes gets as much done on a loaded grading server
// as on an idle laptop. The timer uses the signal SIGRTMAX - 1.
#ifndef GRADING_CHECK_LIMIT_H
#define GRADING_CHECK_LIMIT_H

#include <sys/types.h>

enum {
    LIMIT_STRETCH = 20, // waiting extends a limit by at most this factor
};

// Calls `timed_out` from a signal handler after `seconds`, plus the time that
// the main thread has waited for a processor, if the kernel reports it (Linux
// usually does). Call it only once per process.
void limit_start(double seconds, void (*timed_out)(void));

// The first stops the timer of limit_start, and the second grants the whole
// limit again. Without a timer, they do nothing.
void limit_pause(void);
void limit_restart(void);

// Call it from `timed_out` if child processes do the test's work, as in a
// search over faults. The limit then applies to their processor time. Restarts
// the timer with what is left of it, or returns false if nothing is left.
// `running` is the child that is still running, or 0.
bool limit_extend(pid_t running);

// Returns how long the main thread has waited for a processor, or 0 if the
// kernel does not report it.
double limit_waited_s(void);

// Returns a clock's time in seconds, or 0 if the clock cannot be read, as after
// the end of its process. It is safe in a signal handler.
double limit_clock_s(clockid_t clock);

// Returns the processor time of RUSAGE_SELF or RUSAGE_CHILDREN.
double limit_cpu_s(int processes);

#endif
