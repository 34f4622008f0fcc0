// released.h - overwrites requests and replies when they are released.
//
// In a debug build, code that keeps a pointer into a released message then
// reads POSTMORTEM_FREED, or crashes at once, and the failure says so.
#ifndef COMMON_RPC_RELEASED_H
#define COMMON_RPC_RELEASED_H

#include <stddef.h>

// Overwrites up to 4 KiB. The start must be aligned to eight bytes.
void released_overwrite(void *memory, size_t size);

// Like free(), but delayed, so that the next message does not reuse the memory.
void released_free(void *memory);

#endif
