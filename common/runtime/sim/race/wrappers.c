// wrappers.c - reports what functions on memory, and those of common/runtime,
// read and write for a lab: see wrappers.h.
#include "common/runtime/sim/race/wrappers.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/disk.h"
#include "common/runtime/random.h"

void race_read(const void *data, size_t size)
{
    READS(data, size);
}

// NOLINTBEGIN(bugprone-reserved-identifier)

// --- Memory -----------------------------------------------------------------

void *__wrap_memmove(void *to, const void *from, size_t size)
{
    READS(from, size);
    WRITES(to, size);
    return memmove(to, from, size);
}

void *__wrap_memcpy(void *to, const void *from, size_t size)
    __attribute__((alias("__wrap_memmove")));

void *__wrap_memset(void *to, int byte, size_t size)
{
    WRITES(to, size);
    return memset(to, byte, size);
}

int __wrap_memcmp(const void *a, const void *b, size_t size)
{
    READS(a, size);
    READS(b, size);
    return memcmp(a, b, size);
}

void __wrap_qsort(void *array, size_t count, size_t size,
                  int (*compare)(const void *, const void *))
{
    if (count > 1)
        WRITES(array, count * size);
    qsort(array, count, size, compare);
}

void __wrap_free(void *block)
{
    FREES(block);
    free(block);
}

void *__wrap_realloc(void *block, size_t size)
{
    FREES(block);
    return realloc(block, size);
}

void *__wrap_xrealloc(void *block, size_t size)
{
    FREES(block);
    return xrealloc(block, size);
}

void *__wrap_xmemdup(const void *data, size_t size)
{
    READS(data, size);
    void *copy = xmemdup(data, size);
    WRITES(copy, size);
    return copy;
}

// --- Pages, whose addresses the system gives out again ----------------------

// Their next use may be another mapping, or the stack of a new thread.
int __wrap_munmap(void *pages, size_t size)
{
    size_t page = (size_t)getpagesize();
    int result = munmap(pages, size);
    if (result == 0)
        race_forget(pages, (size + page - 1) / page * page);
    return result;
}

// With MAP_FIXED, this replaces pages that are still mapped.
void *__wrap_mmap(void *hint, size_t size, int protection, int flags, int fd,
                  off_t offset)
{
    void *pages = mmap(hint, size, protection, flags, fd, offset);
    if (pages != MAP_FAILED)
        race_forget(pages, size);
    return pages;
}

void *__wrap_mmap64(void *hint, size_t size, int protection, int flags, int fd,
                    off_t offset) __attribute__((alias("__wrap_mmap")));

void *__wrap_mremap(void *old, size_t old_size, size_t size, int flags, ...)
{
    va_list rest;
    va_start(rest, flags);
    void *target = (flags & MREMAP_FIXED) != 0 ? va_arg(rest, void *) : NULL;
    va_end(rest);
    void *pages = mremap(old, old_size, size, flags, target);
    if (pages != MAP_FAILED) {
        race_forget(old, old_size);
        race_forget(pages, size);
    }
    return pages;
}

// --- buf.h ------------------------------------------------------------------

struct slice __wrap_slice_text(const char *text)
{
    READS_STRING(text);
    return slice_text(text);
}

bool __wrap_slice_equal(struct slice a, struct slice b)
{
    READS(a.data, a.size == b.size ? a.size : 0);
    READS(b.data, a.size == b.size ? b.size : 0);
    return slice_equal(a, b);
}

struct slice __wrap_buf_slice(const struct buf *b)
{
    READS(b, offsetof(struct buf, room));
    return buf_slice(b);
}

void __wrap_buf_clear(struct buf *b)
{
    WRITES(&b->size, sizeof b->size);
    buf_clear(b);
}

void __wrap_buf_release(struct buf *b)
{
    WRITES(b, offsetof(struct buf, max));
    FREES(b->data);
    buf_release(b);
}

int __wrap_buf_append(struct buf *b, const void *data, size_t size)
{
    READS(data, size);
    WRITES(&b->size, sizeof b->size);
    if (size > b->room - b->size)
        FREES(b->data);
    int err = buf_append(b, data, size);
    if (err == 0 && size > 0)
        WRITES(b->data + b->size - size, size);
    return err;
}

// --- Others of common/runtime -----------------------------------------------

uint64_t __wrap_random_next(struct random *r)
{
    WRITES(r, sizeof *r);
    return random_next(r);
}

uint64_t __wrap_random_below(struct random *r, uint64_t n)
{
    WRITES(r, sizeof *r);
    return random_below(r, n);
}

uint64_t __wrap_random_hash(const void *data, size_t size)
{
    READS(data, size);
    return random_hash(data, size);
}

int __wrap_disk_put(struct disk *d, const char *name, struct slice value)
{
    READS_STRING(name);
    READS(value.data, value.size);
    return disk_put(d, name, value);
}

// NOLINTEND(bugprone-reserved-identifier)
