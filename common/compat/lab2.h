// lab2.h - a function that students wrote up to version 7.0.
#ifndef COMMON_COMPAT_LAB2_H
#define COMMON_COMPAT_LAB2_H

#include <stdint.h>

struct replica;

// Their replica.c defines it, and their transfer.c calls it for a state that is
// larger than any that the store accepts. It is weak because `make update`
// replaces a replica.c that the student has not begun.
__attribute__((weak)) void replica_go_alone(struct replica *r, uint64_t view);

#endif
