// heap.h - memory, by the node that has allocated it.
//
// malloc of the whole program, standard library and protobuf included, takes
// from the heap of the node that runs. When a node ends all of its heap goes,
// whatever its code has forgotten or had no time to free, as that of a process
// does. Heaps lie at fixed addresses, so that a node's pointers are the same
// in each run; where the address space is too small for that, the system
// places them. A double or invalid free aborts, as it does in glibc. A node's
// new memory is filled with a pattern (fill.h).
//
// With AddressSanitizer, ThreadSanitizer or valgrind malloc is theirs: there
// are no heaps then, and what a killed node had is lost.
#ifndef COMMON_RUNTIME_SIM_HEAP_H
#define COMMON_RUNTIME_SIM_HEAP_H

#include <stddef.h>
#include <stdint.h>

enum {
    HEAP_TEST = 0, // of the test, and of the simulation itself
};

// Allocate from this heap, a node's number, from now on. Returns the one
// before.
int sim_heap_use(int heap);

// All of it is freed, and is never allocated from again.
void sim_heap_drop(int heap);

// For snapshot.h, which goes back to the heaps as they are now. So many nodes
// more will be started.
void sim_heap_reuse(int nodes);
bool sim_heap_is_reused(void);

// Before it goes back: zeroes or unmaps what heaps have grown by since then.
void sim_heap_shrink(void);

bool sim_heap_has(const void *p); // whether the address is in any heap

// The bytes that were asked for, if a block begins at `p`; otherwise SIZE_MAX.
size_t sim_heap_block_size(const void *p);

// Has the system refused memory to a heap?
bool sim_heap_ran_out(void);

// Bytes that have been allocated from it and not freed; -1: nobody knows.
int64_t sim_heap_used(int heap);

// The same, but no more than its pages in memory: in a process, what has never
// been touched does not count.
int64_t sim_heap_touched(int heap);

#endif
