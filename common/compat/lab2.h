// lab2.h - a function that students wrote up to version 7.0.
#ifndef COMMON_COMPAT_LAB2_H
#define COMMON_COMPAT_LAB2_H

#include <stdint.h>

struct replica;

// Their code calls it for a state that is larger than any that the store
// accepts. It is weak because `make update` replaces the file that defines it,
// if the student has not begun that file.
__attribute__((weak)) void replica_go_alone(struct replica *r, uint64_t view);

#endif
