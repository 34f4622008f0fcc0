// counters.c - maps gcov's counters into a file, so that they survive SIGKILL.
//
// A build for coverage links this file into each program and simulated node.
// All processes of a program, and all copies of a node, add to the same file.
// The simulation wraps a node's calls of the C library, so this file makes
// system calls directly. A process that cannot open the files is not counted.
#include "grading/harness/coverage/counters.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef COUNTS_DIRECTORY // rules.mk defines the absolute path
#define COUNTS_DIRECTORY "build/coverage/raw"
#endif

// From GCC's <gcov.h>, which clang-tidy cannot find. The function passes the
// path and then the bytes of an object's .gcda file to the first two callbacks.
struct gcov_info;
void counters_to_gcda(const struct gcov_info *, void (*)(const char *, void *),
                      void (*)(const void *, unsigned, void *),
                      void *(*)(unsigned, void *),
                      void *) __asm__("__gcov_info_to_gcda");

// counters.ld defines these.
#pragma GCC visibility push(hidden)
extern uint64_t counters_begin[], counters_end[];
extern const uint64_t counters_build_id[];
extern const struct gcov_info *const counted_begin[], *const counted_end[];
#pragma GCC visibility pop

static struct {
    struct gcda_head head;
    char data[GCDA_WORDS_MAX * sizeof(uint32_t)];
} gcda;

static void set_path(const char *path, void *)
{
    snprintf(gcda.head.path, sizeof gcda.head.path, "%s", path);
}

static void append(const void *data, unsigned size, void *)
{
    if (size > sizeof gcda.data - gcda.head.bytes)
        abort();
    memcpy(gcda.data + gcda.head.bytes, data, size);
    gcda.head.bytes += size;
}

static void name_file(char path[static PATH_MAX], const char *ending)
{
    snprintf(path, PATH_MAX, "%s/%016" PRIx64 ".%s", COUNTS_DIRECTORY,
             counters_build_id[0], ending);
}

static long open_file(const char *path, int flags)
{
    return syscall(SYS_openat, AT_FDCWD, path, O_RDWR | flags, 0666);
}

// Processes that start together each write the same bytes. Overwrites the
// counters, which must not be mapped yet.
static void write_layout(void)
{
    char path[PATH_MAX];
    name_file(path, "layout");
    long fd = open_file(path, O_CREAT);
    for (uint64_t *at = counters_begin; at < counters_end; at++)
        *at = (uint64_t)COUNTER_MARK << 32 | (uint64_t)(at - counters_begin);
    for (auto object = counted_begin; object < counted_end; object++) {
        gcda.head.bytes = 0;
        counters_to_gcda(*object, set_path, append, NULL, NULL);
        syscall(SYS_write, fd, &gcda, sizeof gcda.head + gcda.head.bytes);
    }
    syscall(SYS_close, fd);
}

// The counts are created last, so they always have a complete layout.
[[gnu::constructor(101)]] static void share_counters(void)
{
    char path[PATH_MAX];
    name_file(path, "counts");
    long fd = open_file(path, 0);
    if (fd < 0) {
        write_layout();
        fd = open_file(path, O_CREAT);
    }
    size_t size = (uintptr_t)counters_end - (uintptr_t)counters_begin;
    if (fd >= 0 && syscall(SYS_ftruncate, fd, size) == 0)
        syscall(SYS_mmap, counters_begin, size, PROT_READ | PROT_WRITE,
                MAP_SHARED | MAP_FIXED, fd, 0);
    syscall(SYS_close, fd);
}
