// counters.h - the files in which a build for coverage keeps gcov's counters.
//
// gcov's own library writes its counters when a program exits, but the tests
// kill servers. So counters.c maps them into a file, and main.c turns that file
// into gcov's .gcda files afterward. Each program or simulated node has two
// files in build/coverage/raw/, named after its build id:
//
//     ID.counts   the counters, as an array of uint64_t
//     ID.layout   for each object file, a `struct gcda_head` and its .gcda
//     file,
//                 in which each counter holds COUNTER_MARK and its own index
#ifndef GRADING_COVERAGE_COUNTERS_H
#define GRADING_COVERAGE_COUNTERS_H

#include <limits.h>
#include <stdint.h>

// The upper half of a counter in a layout. The lower half is the index.
constexpr uint32_t COUNTER_MARK = 0xC0DE'C0FF;

enum { GCDA_WORDS_MAX = 1 << 18 };

struct gcda_head {
    char path[PATH_MAX];
    uint32_t bytes; // of the file that follows
};

#endif
