#include "common/runtime/sim/libc.h"

#include <dirent.h>
#include <execinfo.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/sim.h"

// Only the linker refers to the wrappers, and it prescribes their names.
// NOLINTBEGIN(bugprone-reserved-identifier)
#pragma GCC diagnostic ignored "-Wmissing-prototypes"

enum {
    FIRST_ID = 1 << 22, // above every real process or thread id
};

void sim_libc_node_begins(void)
{
    // libc caches the time zone, which must outlive this node's heap.
    int heap = sim_heap_use(HEAP_TEST);
    localtime_r(&(time_t){0}, &(struct tm){0});
    sim_heap_use(heap);
    optind = 1;
}

// --- Processes and threads --------------------------------------------------

pid_t __wrap_getpid(void)
{
    return FIRST_ID + sim_thread()->node->number;
}

pid_t __wrap_gettid(void)
{
    return 2 * FIRST_ID + sim_thread()->id;
}

pthread_t __wrap_pthread_self(void)
{
    return (pthread_t)__wrap_gettid();
}

int __wrap_sched_yield(void)
{
    sim_pass(__builtin_return_address(0));
    return 0;
}

int __wrap_pthread_once(pthread_once_t *once, void (*fn)(void))
{
    enum { RUNNING = PTHREAD_ONCE_INIT + 1, DONE };
    while (*once == RUNNING)
        sim_wait(once, CLOCK_NEVER, "pthread_once",
                 __builtin_return_address(0));
    if (*once == DONE)
        return 0;
    *once = RUNNING;
    fn();
    *once = DONE;
    sim_wake_all(once);
    return 0;
}

// The first call loads a library, which must outlive this node's heap.
int __wrap_backtrace(void **frames, int most)
{
    int heap = sim_heap_use(HEAP_TEST);
    int count = backtrace(frames, most);
    sim_heap_use(heap);
    return count;
}

// --- The working directory --------------------------------------------------

// Resolves `path` in the node's working directory. Results alternate between
// two static buffers. A truncated path still exceeds PATH_MAX, and so fails.
static const char *resolve(const char *path)
{
    static char paths[2][PATH_MAX + 1];
    static unsigned turn;
    const char *folder = sim_thread()->node->folder;
    if (folder == NULL || path[0] == '/' || path[0] == '\0')
        return path;
    char *whole = paths[turn++ % 2];
    snprintf(whole, sizeof paths[0], "%s/%s", folder, path);
    return whole;
}

int __wrap_open(const char *path, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    bool creates = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
    mode_t mode = creates ? va_arg(more, mode_t) : 0;
    va_end(more);
    return open(resolve(path), flags, mode);
}

// A fortified open() without a mode.
int __wrap___open_2(const char *path, int flags)
{
    return open(resolve(path), flags, 0);
}

int __wrap_creat(const char *path, mode_t mode)
{
    return creat(resolve(path), mode);
}

int __wrap_access(const char *path, int mode)
{
    return access(resolve(path), mode);
}

int __wrap_stat(const char *path, struct stat *out)
{
    return stat(resolve(path), out);
}

int __wrap_mkdir(const char *path, mode_t mode)
{
    return mkdir(resolve(path), mode);
}

DIR *__wrap_opendir(const char *path)
{
    return opendir(resolve(path));
}

int __wrap_rename(const char *path, const char *to)
{
    return rename(resolve(path), resolve(to));
}

int __wrap_remove(const char *path)
{
    return remove(resolve(path));
}

int __wrap_unlink(const char *path)
{
    return unlink(resolve(path));
}

int __wrap_rmdir(const char *path)
{
    return rmdir(resolve(path));
}

// --- Streams ----------------------------------------------------------------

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

FILE *__wrap_fopen(const char *path, const char *mode)
{
    return note_stream(fopen(resolve(path), mode));
}

FILE *__wrap_fdopen(int fd, const char *mode)
{
    return note_stream(fdopen(fd, mode));
}

FILE *__wrap_fmemopen(void *bytes, size_t size, const char *mode)
{
    return note_stream(fmemopen(bytes, size, mode));
}

FILE *__wrap_tmpfile(void)
{
    return note_stream(tmpfile());
}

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

void sim_libc_node_ended(const struct process *node)
{
    if (__fpending(stdout) > 0) // its buffer may be in this node's heap
        fflush(stdout);
    struct stream *next;
    for (struct stream *s = streams; s != NULL; s = next) {
        next = s->next;
        if (s->node != node)
            continue;
        if (node->end.exited)
            fflush(s->file);
        __fpurge(s->file);
        if (!sim_heap_is_reused()) // the next run reuses its descriptor
            __wrap_fclose(s->file);
    }
}
