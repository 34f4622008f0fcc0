// checksum.h - the hash function of keys and files: FNV-1a (Fowler, Noll, Vo),
// 64 bits. Stored outputs depend on it, so it never changes.
#ifndef LAB1_CHECKSUM_H
#define LAB1_CHECKSUM_H

#include <stdint.h>

#include "common/runtime/buf.h"

constexpr uint64_t CHECKSUM_EMPTY = 14695981039346656037u; // of no bytes

// Returns the checksum of the bytes that gave `sum`, followed by `bytes`.
static inline uint64_t checksum_add(uint64_t sum, struct slice bytes)
{
    for (size_t i = 0; i < bytes.size; i++)
        sum = (sum ^ bytes.data[i]) * UINT64_C(1099511628211);
    return sum;
}

#endif
