// streams.c - the streams that a node opens, which end with it, and the two
// that all nodes share.
#include <stdarg.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/output.h"
#include "common/runtime/race_notes.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/libc/libc_private.h"
#include "common/runtime/sim/race.h"

// libc links all open streams into one list, so none may remain in the heap of
// a node that has ended.
struct stream {
    FILE *file;
    const struct process *node;
    struct stream *next;
};

static struct stream *streams;

static FILE *note_stream(FILE *file)
{
    if (file == NULL)
        return NULL;
    struct stream *s = xmalloc(sizeof *s);
    *s = (struct stream){file, sim_thread()->node, streams};
    streams = s;
    return file;
}

static ssize_t read_entropy([[maybe_unused]] void *cookie, char *out,
                            size_t size)
{
    sim_libc_entropy(out, size);
    return (ssize_t)size;
}

// A stream reads past the wrapper of read(), so one of /dev/urandom is
// replaced.
static FILE *seed_if_random(FILE *file)
{
    if (file == NULL || !sim_libc_is_random_device(fileno(file)))
        return file;
    fclose(file);
    return fopencookie(NULL, "r",
                       (cookie_io_functions_t){.read = read_entropy});
}

static bool is_shared(const FILE *file)
{
    return file == stdout || file == stderr;
}

static bool is_output(int fd)
{
    return fd == STDOUT_FILENO || fd == STDERR_FILENO;
}

// NOLINTBEGIN(bugprone-reserved-identifier)
FILE *__wrap_fopen(const char *path, const char *mode)
{
    return note_stream(seed_if_random(fopen(sim_libc_path(path), mode)));
}

FILE *__wrap_fdopen(int fd, const char *mode)
{
    return note_stream(seed_if_random(fdopen(fd, mode)));
}

FILE *__wrap_fmemopen(void *bytes, size_t size, const char *mode)
{
    return note_stream(fmemopen(bytes, size, mode));
}

FILE *__wrap_tmpfile(void)
{
    return note_stream(tmpfile());
}

// The names with _FILE_OFFSET_BITS=64.
FILE *__wrap_fopen64(const char *path, const char *mode) SAME_AS(fopen);
FILE *__wrap_tmpfile64(void) SAME_AS(tmpfile);

int __wrap_fclose(FILE *file)
{
    if (is_shared(file)) // other nodes still need it
        return fflush(file);
    struct stream **at = &streams;
    while (*at != NULL && (*at)->file != file)
        at = &(*at)->next;
    struct stream *s = *at;
    if (s != NULL)
        *at = s->next;
    free(s);
    return fclose(file);
}

// --- Standard output, which stays unbuffered (output.h) ----------------------

int __wrap_setvbuf(FILE *file, char *buffer, int mode, size_t size)
{
    return is_shared(file) ? 0 : setvbuf(file, buffer, mode, size);
}

void __wrap_setbuffer(FILE *file, char *buffer, size_t size)
{
    __wrap_setvbuf(file, buffer, buffer != NULL ? _IOFBF : _IONBF, size);
}

void __wrap_setbuf(FILE *file, char *buffer)
{
    __wrap_setbuffer(file, buffer, BUFSIZ);
}

void __wrap_setlinebuf(FILE *file)
{
    __wrap_setvbuf(file, NULL, _IOLBF, 0);
}

ssize_t __wrap_write(int fd, const void *bytes, size_t size)
{
    race_read(bytes, size);
    if (!is_output(fd))
        return write(fd, bytes, size);
    return output_print(fd, slice_of(bytes, size)) ? (ssize_t)size : -1;
}

int __wrap_vdprintf(int fd, const char *format, va_list arguments)
{
    race_note_format(format, arguments);
    if (!is_output(fd))
        return vdprintf(fd, format, arguments);
    return vfprintf(fd == STDOUT_FILENO ? stdout : stderr, format, arguments);
}

int __wrap_dprintf(int fd, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vdprintf(fd, format, arguments);
    va_end(arguments);
    return size;
}
// NOLINTEND(bugprone-reserved-identifier)

void sim_libc_flush_streams(void)
{
    for (struct stream *s = streams; s != NULL; s = s->next)
        if (s->node == sim_thread()->node)
            fflush(s->file);
}

void sim_libc_node_ended(const struct process *node)
{
    struct stream *next;
    for (struct stream *s = streams; s != NULL; s = next) {
        next = s->next;
        if (s->node != node)
            continue;
        __fpurge(s->file);
        if (!sim_heap_is_reused()) // the next run reuses its descriptor
            __wrap_fclose(s->file);
    }
}
