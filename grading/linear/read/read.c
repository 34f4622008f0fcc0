// read.c - see read.h: the bytes, and the format that they look like.
#include "grading/linear/read.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/linear/read/guess.h"
#include "grading/linear/read/input.h"
#include "grading/linear/read/spelling.h"

enum {
    ROOM_LEAST = 1 << 20, // for what is read from a pipe
};

// --- Formats ----------------------------------------------------------------

static const struct {
    const char *name;
    bool (*read)(struct input *in);
} formats[] = {
    [LINEAR_ANY] = {"any", NULL},
    [LINEAR_LINES] = {"lines", read_lines},
    [LINEAR_PORCUPINE] = {"porcupine", read_porcupine},
    [LINEAR_JEPSEN] = {"jepsen", read_jepsen},
    [LINEAR_EDN] = {"edn", read_edn},
    [LINEAR_ELLE] = {"elle", read_elle},
};

int linear_format_named(const char *name)
{
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (strcmp(formats[i].name, name) == 0)
            return (int)i;
    return -1;
}

const char *linear_format_name(enum linear_format format)
{
    return formats[format].name;
}

static void set_init(struct linear_history *h, const char *init)
{
    h->begins_any = strcmp(init, "unknown") == 0;
    h->begins_absent = h->begins_any || strcmp(init, "nil") == 0;
    h->init = slice_of(NULL, 0);
    if (!h->begins_absent)
        h->init = linear_history_keep(h, init, strlen(init));
}

static char *read_once(const char *name, struct slice bytes,
                       struct linear_reading *how, struct linear_history *h)
{
    struct input in = {.name = name, .bytes = bytes, .how = how, .h = h};
    if (bytes.data == NULL) // of size 0; readers add to it
        in.bytes = slice_text("");
    h->model = how->model;
    how->skipped = how->nils = how->refusals = 0;
    how->unended = false;
    if (how->events != NULL)
        how->events->count = 0;
    if (!input_decode(&in))
        return in.error;
    how->is = how->format != LINEAR_ANY ? how->format : guess_format(in.bytes);
    if (how->init != NULL)
        set_init(h, how->init);
    if (how->is == LINEAR_ANY)
        input_wrong(&in, in.bytes.data,
                    "unknown format: name it with --format");
    else
        formats[how->is].read(&in);
    return in.error;
}

// Empties the history, which keeps its file.
static void clear(struct linear_history *h)
{
    struct linear_history old = *h;
    linear_history_init(h);
    h->mapped = old.mapped;
    h->mapped_size = old.mapped_size;
    h->file_size = old.file_size;
    linear_history_take_memory(h, &old); // the bytes may be there
    old.mapped = NULL;
    linear_history_release(&old);
}

char *linear_read_bytes(const char *name, struct slice bytes,
                        struct linear_reading *how, struct linear_history *h)
{
    for (;;) { // ends: there are few versions, and none comes back
        unsigned version = spelling_version(how);
        char *bad = read_once(name, bytes, how, h);
        h->string_keys = how->keys.strings & ~how->keys.others;
        h->string_values = how->values.strings & ~how->values.others;
        if (spelling_version(how) == version)
            return bad;
        free(bad);
        clear(h);
    }
}

// --- Files ------------------------------------------------------------------

// True: it is mapped, and the history owns that. errno says why not.
static bool map(int fd, size_t size, struct linear_history *h)
{
    void *at = mmap(NULL, size, PROT_READ, MAP_PRIVATE | MAP_POPULATE, fd, 0);
    if (at == MAP_FAILED)
        return false;
    h->mapped = at;
    h->mapped_size = size;
    return true;
}

// Makes the memory of what is read twice as large.
static bool grow(struct linear_history *h)
{
    size_t size = h->mapped_size > 0 ? 2 * h->mapped_size : ROOM_LEAST;
    void *at = h->mapped == NULL
                   ? mmap(NULL, size, PROT_READ | PROT_WRITE,
                          MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
                   : mremap(h->mapped, h->mapped_size, size, MREMAP_MAYMOVE);
    if (at == MAP_FAILED)
        return false;
    h->mapped = at;
    h->mapped_size = size;
    return true;
}

// The same from what cannot be mapped, up to its end.
static bool read_all(int fd, struct linear_history *h, size_t *size)
{
    *size = 0;
    for (;;) { // ends: with the file
        if (*size == h->mapped_size && !grow(h))
            return false;
        ssize_t n = read(fd, (char *)h->mapped + *size, h->mapped_size - *size);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n == 0;
        *size += (size_t)n;
    }
}

static bool load(int fd, struct linear_history *h, size_t *size)
{
    struct stat stat;
    if (fstat(fd, &stat) != 0)
        return false;
    if (S_ISDIR(stat.st_mode)) {
        errno = EISDIR;
        return false;
    }
    if (!S_ISREG(stat.st_mode) || stat.st_size == 0 ||
        lseek(fd, 0, SEEK_CUR) != 0)
        return read_all(fd, h, size);
    *size = (size_t)stat.st_size;
    return map(fd, *size, h) || read_all(fd, h, size);
}

// --- Packed files -----------------------------------------------------------

static bool is_gzip(struct slice bytes)
{
    return bytes.size > 2 && bytes.data[0] == 0x1f && bytes.data[1] == 0x8b;
}

bool linear_is_encoded(struct slice bytes)
{
    return is_gzip(bytes) ||
           (bytes.size >= 4 && memchr(bytes.data, 0, 4) != NULL);
}

// gzip, which unpacks `from` into `to`. An error number.
static int start_gzip(int from, int to, pid_t *pid)
{
    static char *const argv[] = {"gzip", "-dc", NULL};
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, from, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&files, to, STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null",
                                     O_WRONLY, 0);
    int bad = posix_spawnp(pid, argv[0], &files, NULL, argv, environ);
    posix_spawn_file_actions_destroy(&files);
    return bad;
}

// What the history has mapped is unpacked. NULL, or what is wrong; owned.
static char *unpack(const char *path, struct linear_history *h, size_t *size)
{
    int ends[2] = {-1, -1};
    pid_t pid = -1;
    FILE *packed = tmpfile();
    bool fine = packed != NULL &&
                fwrite(h->mapped, 1, *size, packed) == *size &&
                fflush(packed) == 0 && pipe2(ends, O_CLOEXEC) == 0;
    int bad = fine ? 0 : errno;
    if (fine) {
        rewind(packed);
        bad = start_gzip(fileno(packed), ends[1], &pid);
        close(ends[1]);
    }
    munmap(h->mapped, h->mapped_size);
    h->mapped = NULL;
    h->mapped_size = 0;
    if (bad == 0 && !read_all(ends[0], h, size))
        bad = errno;
    if (ends[0] >= 0)
        close(ends[0]);
    if (packed != NULL)
        fclose(packed);
    int status = 0;
    if (pid > 0 && waitpid(pid, &status, 0) < 0 && bad == 0)
        bad = errno;
    if (bad != 0)
        return xasprintf("%s: cannot be unpacked with gzip: %s", path,
                         strerror(bad));
    return status == 0 ? NULL
                       : xasprintf("%s: gzip cannot unpack it: it is damaged "
                                   "or cut off",
                                   path);
}

char *linear_read_file(const char *path, struct linear_reading *how,
                       struct linear_history *h)
{
    bool standard = strcmp(path, "-") == 0;
    int fd = standard ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return xasprintf("%s: %s", path, strerror(errno));
    char *bad = linear_read_fd(fd, path, how, h);
    if (!standard)
        close(fd);
    return bad;
}

char *linear_read_fd(int fd, const char *name, struct linear_reading *how,
                     struct linear_history *h)
{
    size_t size = 0;
    if (!load(fd, h, &size))
        return xasprintf("%s: %s", name, strerror(errno));
    char *bad = NULL;
    if (is_gzip(slice_of(h->mapped, size)))
        bad = unpack(name, h, &size);
    if (bad != NULL)
        return bad;
    h->file_size = size;
    return linear_read_bytes(name, slice_of(h->mapped, size), how, h);
}

char *linear_read_copy(const char *name, struct slice bytes,
                       struct linear_reading *how, struct linear_history *h)
{
    void *at = mmap(NULL, bytes.size + 1, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (at == MAP_FAILED)
        return xasprintf("%s: %s", name, strerror(errno));
    if (bytes.size > 0)
        memcpy(at, bytes.data, bytes.size);
    h->mapped = at;
    h->mapped_size = bytes.size + 1;
    h->file_size = bytes.size;
    return linear_read_again(h, name, how, h);
}

char *linear_read_again(const struct linear_history *from, const char *name,
                        struct linear_reading *how, struct linear_history *h)
{
    return linear_read_bytes(name, slice_of(from->mapped, from->file_size), how,
                             h);
}

// --- Places -----------------------------------------------------------------

static int by_position(const void *a, const void *b)
{
    const struct linear_place *x = a;
    const struct linear_place *y = b;
    return (x->position > y->position) - (x->position < y->position);
}

static struct linear_place *sorted_places(const struct linear_history *h,
                                          const int64_t *positions,
                                          size_t *count)
{
    struct linear_place *places = xcalloc(*count + 1, sizeof places[0]);
    for (size_t i = 0; i < *count; i++)
        places[i].position =
            h->in_file != NULL ? h->in_file[positions[i]] : positions[i];
    qsort(places, *count, sizeof places[0], by_position);
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++)
        if (kept == 0 || places[kept - 1].position != places[i].position)
            places[kept++] = places[i];
    *count = kept;
    return places;
}

// Back from the events' order in the file to that of their times.
static void restore_positions(const struct linear_history *h,
                              struct linear_place *places, size_t count)
{
    int64_t *positions = xcalloc(count + 1, sizeof positions[0]);
    for (size_t i = 1; i < h->in_file_count; i++) {
        struct linear_place at = {.position = h->in_file[i]};
        const struct linear_place *place =
            bsearch(&at, places, count, sizeof places[0], by_position);
        if (place != NULL)
            positions[place - places] = (int64_t)i;
    }
    for (size_t i = 0; i < count && h->in_file != NULL; i++)
        places[i].position = positions[i];
    free(positions);
}

// Reads the file once more: of most histories no place is ever asked for.
static struct linear_places find_places(const struct linear_history *h,
                                        struct linear_reading how,
                                        const int64_t *positions, size_t count)
{
    struct linear_places places = {.lines =
                                       sorted_places(h, positions, &count)};
    places.indices = xmemdup(places.lines, (count + 1) * sizeof *places.lines);
    places.count = count;
    how.places = &places;
    struct linear_history again;
    linear_history_init(&again);
    free(linear_read_again(h, "", &how, &again));
    linear_history_release(&again);
    return places;
}

void linear_read_places(struct linear_history *h, struct linear_reading how,
                        const int64_t *positions, size_t count)
{
    if (h->mapped == NULL || h->places != NULL)
        return;
    struct linear_places places = find_places(h, how, positions, count);
    bool indexed = true;
    for (size_t i = 0; i < places.count; i++)
        indexed = indexed && places.indices[i].number >= 0;
    if (places.next < places.count) { // the positions are the file's own
        free(places.indices);
        free(places.lines);
        return;
    }
    h->place_name = indexed ? ":index" : "line";
    h->places = indexed ? places.indices : places.lines;
    restore_positions(h, h->places, places.count);
    h->place_count = places.count;
    free(indexed ? places.lines : places.indices);
}
