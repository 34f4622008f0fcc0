// wrappers.c - reports what library functions read and write for a lab.
//
// The C library and common/ have no hooks. So the linker sends a lab's call of
// NAME to __wrap_NAME, for each wrapper in this file (seeds/wrap-options). Only
// the lab's own calls count: the RPC library passes its memory between threads
// by atomics that the check does not see.
#include <printf.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/disk.h"
#include "common/runtime/race_notes.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/race/private.h"

enum { ARGUMENTS_MAX = 32 }; // of a format, beyond which none is checked

#define NOTE(data, size, action)                                               \
    (race_current != NULL ? race_access(data, size, action, RACE_FRAME)        \
                          : (void)0)
#define READS(data, size) NOTE(data, size, RACE_READ)
#define WRITES(data, size) NOTE(data, size, RACE_WRITE)
#define READS_STRING(text) READS(text, strlen(text) + 1)
#define FREES(block) NOTE(block, race_block_size(block), RACE_FREE)

void race_note_string(const char *text)
{
    if (text != NULL)
        READS_STRING(text);
}

// A precision may end a string early, so only its first byte counts. With a
// precision such as %.*s, not even that byte need be read.
void race_note_format(const char *format, va_list arguments)
{
    int types[ARGUMENTS_MAX];
    if (race_checked() == NULL)
        return;
    size_t count = parse_printf_format(format, ARGUMENTS_MAX, types);
    va_list rest;
    va_copy(rest, arguments);
    bool follows_zero = false;
    for (size_t i = 0; count <= ARGUMENTS_MAX && i < count; i++) {
        int type = types[i] & ~PA_FLAG_MASK;
        if (type == PA_STRING) {
            const char *text = va_arg(rest, const char *);
            READS(text, follows_zero ? 0 : 1);
        } else if (type == PA_DOUBLE && types[i] != PA_DOUBLE) {
            break; // a long double
        } else if (type == PA_DOUBLE) {
            va_arg(rest, double);
        } else { // each of the others takes the room of a long
            follows_zero = (int)va_arg(rest, long) == 0;
        }
    }
    va_end(rest);
}

#pragma GCC diagnostic ignored "-Wmissing-prototypes"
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

// --- Strings ----------------------------------------------------------------

size_t __wrap_strlen(const char *text)
{
    READS_STRING(text);
    return strlen(text);
}

int __wrap_strncmp(const char *a, const char *b, size_t most)
{
    size_t equal = 0;
    while (equal < most && a[equal] == b[equal] && a[equal] != '\0')
        equal++;
    READS(a, equal < most ? equal + 1 : most);
    READS(b, equal < most ? equal + 1 : most);
    return strncmp(a, b, most);
}

int __wrap_strcmp(const char *a, const char *b)
{
    return race_current != NULL ? __wrap_strncmp(a, b, SIZE_MAX) : strcmp(a, b);
}

char *__wrap_strcpy(char *to, const char *from)
{
    return __wrap_memmove(to, from, strlen(from) + 1);
}

char *__wrap_strncpy(char *to, const char *from, size_t size)
{
    READS(from, strnlen(from, size));
    WRITES(to, size);
    return strncpy(to, from, size);
}

char *__wrap_strcat(char *to, const char *from)
{
    __wrap_strcpy(to + __wrap_strlen(to), from);
    return to;
}

char *__wrap_xstrdup(const char *text)
{
    return __wrap_xmemdup(text, strlen(text) + 1);
}

char *__wrap_strdup(const char *text)
{
    READS_STRING(text);
    return strdup(text);
}

// --- Formats ----------------------------------------------------------------

int __wrap_vsnprintf(char *to, size_t room, const char *format,
                     va_list arguments)
{
    race_note_format(format, arguments);
    int size = vsnprintf(to, room, format, arguments);
    if (size >= 0)
        WRITES(to, (size_t)size < room ? (size_t)size + 1 : room);
    return size;
}

int __wrap_snprintf(char *to, size_t room, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vsnprintf(to, room, format, arguments);
    va_end(arguments);
    return size;
}

int __wrap_sprintf(char *to, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    race_note_format(format, arguments);
    int size = vsprintf(to, format, arguments);
    va_end(arguments);
    if (size >= 0)
        WRITES(to, (size_t)size + 1);
    return size;
}

int __wrap_fprintf(FILE *out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    race_note_format(format, arguments);
    int size = vfprintf(out, format, arguments);
    va_end(arguments);
    return size;
}

int __wrap_printf(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    race_note_format(format, arguments);
    int size = vprintf(format, arguments);
    va_end(arguments);
    return size;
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
