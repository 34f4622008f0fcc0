// fill.h - the pattern in memory that a lab has not initialized.
//
// With it, a forgotten initialization gives the same wrong value in each run,
// and is never 0 by luck. It is the byte with which gcc fills a lab's local
// variables (FILL in grading/make/flags.mk). Under valgrind nothing is filled,
// since valgrind would take the pattern for a value.
#ifndef COMMON_RUNTIME_FILL_H
#define COMMON_RUNTIME_FILL_H

enum {
    FILL_BYTE = 0xfe,
    FILL_MAX = 4096, // bytes at the start of a large block
};

#endif
