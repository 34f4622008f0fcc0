// source.c - see source.h.
#include "grading/linear/watch/source.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"

enum {
    POLL_MS = 50,
    CHUNK = 64 * 1024,
};

static void fail(struct source *s, const char *why)
{
    s->error = xasprintf("%s: %s", s->name, why);
    s->ended = true;
}

bool source_is_whole(const struct source *s)
{
    return s->file >= 0 && s->size <= s->size_max;
}

static void create_copy(struct source *s)
{
    const char *directory = getenv("TMPDIR");
    bool set = directory != NULL && *directory != '\0';
    char *path = xasprintf("%s/linear-XXXXXX", set ? directory : "/tmp");
    s->file = mkostemp(path, O_CLOEXEC);
    if (s->file < 0)
        s->copy_error = errno;
    else
        unlink(path);
    free(path);
}

static void add_to_copy(struct source *s, const unsigned char *data,
                        size_t size)
{
    s->size += size;
    while (size > 0 && source_is_whole(s) && s->copy_error == 0) {
        ssize_t n = pwrite(s->file, data, size, (off_t)(s->size - size));
        if (n < 0) {
            s->copy_error = errno;
        } else {
            data += n;
            size -= (size_t)n;
        }
    }
    if (size > 0 && s->file >= 0) {
        close(s->file);
        s->file = -1;
    }
}

static size_t read_pipe(struct source *s, unsigned char *to, size_t most,
                        int64_t wait_ms)
{
    struct pollfd in = {.fd = s->pipe, .events = POLLIN};
    if (poll(&in, 1, (int)wait_ms) <= 0)
        return 0;
    ssize_t n = read(s->pipe, to, most);
    if (n > 0) {
        add_to_copy(s, to, (size_t)n);
        return (size_t)n;
    }
    if (n == 0)
        s->ended = true;
    else if (errno != EINTR && errno != EAGAIN)
        fail(s, strerror(errno));
    return 0;
}

static size_t read_copy(struct source *s, unsigned char *to, size_t most)
{
    uint64_t left = s->size - s->offset;
    ssize_t n = pread(s->file, to, left < most ? left : most, (off_t)s->offset);
    if (n <= 0)
        fail(s, strerror(n < 0 ? errno : EIO));
    return n > 0 ? (size_t)n : 0;
}

void source_init(struct source *s, const char *path, uint64_t size_max)
{
    struct stat file;
    *s = (struct source){.name = path, .file = -1, .size_max = size_max};
    s->pipe = strcmp(path, "-") == 0 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                     : open(path, O_RDONLY | O_CLOEXEC);
    if (s->pipe < 0 || fstat(s->pipe, &file) != 0)
        fail(s, strerror(errno));
    else if (S_ISREG(file.st_mode))
        fail(s, "a file may be unfinished, or from an earlier run: pipe the "
                "history into `linear watch -`, or run `linear check` when "
                "the test has ended");
    else
        create_copy(s);
}

void source_release(struct source *s)
{
    if (s->pipe >= 0)
        close(s->pipe);
    if (s->file >= 0)
        close(s->file);
    free(s->error);
}

bool source_read(struct source *s, struct buf *to, size_t most,
                 int64_t deadline_ms)
{
    most = most < CHUNK ? most : CHUNK;
    unsigned char *room = buf_reserve(to, most);
    size_t n = 0;
    while (n == 0 && !s->ended) { // ends: at the deadline at the latest
        int64_t left_ms = deadline_ms - clock_now_ms();
        int64_t wait_ms = left_ms < 0         ? 0
                          : left_ms < POLL_MS ? left_ms
                                              : POLL_MS;
        if (s->offset < s->size)
            n = read_copy(s, room, most);
        else
            n = read_pipe(s, room, most, wait_ms);
        if (left_ms <= 0)
            break;
    }
    s->offset += n;
    to->size += n;
    return n > 0;
}

void source_skip(struct source *s, int64_t deadline_ms)
{
    struct buf skipped;
    buf_init(&skipped, CHUNK);
    while (!s->ended && source_is_whole(s) && clock_now_ms() < deadline_ms) {
        s->offset = s->size;
        buf_clear(&skipped);
        source_read(s, &skipped, CHUNK, deadline_ms);
    }
    buf_release(&skipped);
}
