// streams.c - the streams that a node opens, which end with it.
#include <stdio.h>
#include <stdio_ext.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/libc/libc_private.h"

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

static ssize_t read_entropy(void *cookie, char *out, size_t size)
{
    (void)cookie;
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
    if (file == stdout || file == stderr) // other nodes still need it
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
// NOLINTEND(bugprone-reserved-identifier)

void sim_libc_flush_streams(void)
{
    for (struct stream *s = streams; s != NULL; s = s->next)
        if (s->node == sim_thread()->node)
            fflush(s->file);
}

void sim_libc_node_ended(const struct process *node)
{
    if (__fpending(stdout) > 0) // its buffer may be in this node's heap
        fflush(stdout);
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
