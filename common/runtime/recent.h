// recent.h - the student's functions that returned last, for a crash's report.
//
// Given code may crash on a value that the student's code has left behind, and
// then the stack does not lead to the mistake. So a handout's debug build
// compiles the student's files with -finstrument-functions, which reports each
// return to this module. Other builds, such as the grader's, record nothing.
#ifndef COMMON_RUNTIME_RECENT_H
#define COMMON_RUNTIME_RECENT_H

enum {
    RECENT_MAX = 64,
};

// While this is set, returns are not recorded: the code runs only to be looked
// at (sim/peek.h).
extern bool recent_is_paused;

// Returns the function of an earlier return in any thread of this process, or
// NULL. `age` is 0 for the last return, and less than RECENT_MAX.
const void *recent_function(unsigned age);

#endif
