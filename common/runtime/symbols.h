// symbols.h - turns offsets in a program into files, lines and functions.
//
// It runs addr2line, which is slow: call it only after a failure.
#ifndef COMMON_RUNTIME_SYMBOLS_H
#define COMMON_RUNTIME_SYMBOLS_H

#include <stddef.h>
#include <stdint.h>

struct symbol {
    char file[128]; // relative to the tree's root if inside it; "" if unknown
    char function[64];
    int line;
};

// Sets out[i] to the symbol of offsets[i], the offset of a return address. For
// code that was inlined into a lab's function, that is the lab's line.
void symbols_find(const char *program, const uint32_t *offsets, size_t count,
                  struct symbol *out);

// The same for a stack, innermost frame first. Each inlined call is a frame of
// its own. Returns how many frames it wrote, at most `max`.
size_t symbols_find_stack(const char *program, const uint32_t *offsets,
                          size_t count, struct symbol *out, size_t max);

// Returns the end of `path` that a symbol's `file` would have.
const char *symbols_from_root(const char *path);
bool symbols_is_in_tree(const char *file);

#endif
