// wrappers.h - what the wrappers of library functions share.
//
// The C library and common/ have no hooks. So the linker sends a lab's call of
// NAME to __wrap_NAME, for each such function in this directory
// (seeds/wrap-options). Only the lab's own calls count: the RPC library passes
// its memory between threads by atomics that the check does not see.
//
// A wrapper must not report a byte that the function need not touch, since
// another thread may own it.
#ifndef COMMON_RUNTIME_SIM_RACE_WRAPPERS_H
#define COMMON_RUNTIME_SIM_RACE_WRAPPERS_H

#include <string.h>

#include "common/runtime/sim/race/private.h"

// Only the linker refers to the wrappers, and it prescribes their names.
#pragma GCC diagnostic ignored "-Wmissing-prototypes"

// The arguments are evaluated only if the running thread is checked.
#define NOTE(data, size, action)                                               \
    (race_current != NULL ? race_access(data, size, action, RACE_FRAME)        \
                          : (void)0)
#define READS(data, size) NOTE(data, size, RACE_READ)
#define WRITES(data, size) NOTE(data, size, RACE_WRITE)
#define READS_STRING(text) READS(text, strlen(text) + 1)
#define WRITES_STRING(text) WRITES(text, strlen(text) + 1)
#define FREES(block) NOTE(block, race_block_size(block), RACE_FREE)

#endif
