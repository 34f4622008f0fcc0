// limit.h - the time limit of a test, in which waiting for a processor does not
// count: a test that only computes has the same limit beside ten others.
#ifndef COMMON_CHECK_LIMIT_H
#define COMMON_CHECK_LIMIT_H

#include <stdbool.h>
#include <sys/types.h>

enum {
    LIMIT_STRETCH = 20, // a limit ends after so many times itself, whatever
                        // the test has waited for
};

// Calls `late`, in a signal handler, when this process has run, slept and
// waited for others for `seconds`. What its first thread has waited for a
// processor is added, as far as the kernel counts that (Linux does as a rule).
// Once in a process.
void limit_start(double seconds, void (*late)(void));

// For `late`, in a test whose children do its work: sets the limit again to
// the processor time that they have left of it. False: none is left. `running`
// is the child that has not ended yet, or 0.
bool limit_extend(pid_t running);

// How long the first thread of this process has waited for a processor so far.
// 0: the kernel does not count that.
double limit_waited_s(void);

#endif
