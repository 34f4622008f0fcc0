// mapping.h - a file of fixed size shared between a harness and a node.
#ifndef COMMON_RPC_MAPPING_H
#define COMMON_RPC_MAPPING_H

#include <stddef.h>

// Makes file `path` of `size` zero bytes (ERR_EXISTS if it is there) and maps
// it for reading and writing. ERR_OK and *out, which mapping_close must get.
// The disk has room for the first `now` bytes then, or ERR_FULL: write no
// others here. (Nothing is laid out on one with plenty.)
int mapping_create(const char *path, size_t size, size_t now, void **out);

// Maps an existing file, `writable` or not. ERR_NOT_FOUND; ERR_PROTO if it has
// another size. If writable, the disk has room for all of it, or ERR_FULL;
// likewise.
int mapping_open(const char *path, size_t size, bool writable, void **out);

void mapping_close(void *mapping, size_t size);

#endif
