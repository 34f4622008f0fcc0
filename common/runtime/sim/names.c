// names.c - replaces libc's rename, link, symlink and unlink.
#include "common/runtime/sim/names.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uthash.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/heap.h"

// Never freed.
struct name {
    uint64_t file;
    uint64_t valid; // `file` is current while real_changes is below this
    UT_hash_handle hh;
    char path[];
};

static struct name *names;
static uint64_t changes;
static uint64_t real_changes; // changes to the real file system

uint64_t sim_names_changed(void)
{
    return changes;
}

// A path's last three components; nodes and harness spell the rest differently.
static const char *tail_of(const char *path)
{
    const char *at = path + strlen(path);
    for (int slashes = 0; at > path && (at[-1] != '/' || ++slashes < 3);)
        at--;
    return at;
}

static bool is_in_cluster(const char *path)
{
    const char *tail = tail_of(path);
    return strncmp(tail, "sock/", 5) == 0 || strncmp(tail, "net/", 4) == 0;
}

static bool is_in_memory(const char *path)
{
    return sim_heap_is_reused() && is_in_cluster(path);
}

static struct name *name_of(const char *path)
{
    const char *tail = tail_of(path);
    struct name *n;
    HASH_FIND_STR(names, tail, n);
    if (n != NULL)
        return n;
    int heap = sim_heap_use(HEAP_TEST);
    n = xcalloc(1, sizeof *n + strlen(path) + 1);
    memcpy(n->path, path, strlen(path) + 1);
    HASH_ADD_KEYPTR(hh, names, n->path + (tail - path), strlen(tail), n);
    sim_heap_use(heap);
    return n;
}

static uint64_t real_file(const char *path)
{
    struct stat file;
    return stat(path, &file) == 0 ? random_mix(file.st_dev, file.st_ino) : 0;
}

uint64_t sim_name_file(const char *path)
{
    if (!is_in_cluster(path))
        return real_file(path);
    struct name *n = name_of(path);
    if (real_changes >= n->valid || !sim_heap_is_reused()) {
        n->file = real_file(path);
        n->valid = real_changes + 1;
    }
    return n->file;
}

void sim_names_refresh(void)
{
    for (struct name *n = names; n != NULL; n = n->hh.next)
        sim_name_file(n->path);
}

static int set_file(const char *path, uint64_t file)
{
    struct name *n = name_of(path);
    n->file = file;
    n->valid = UINT64_MAX;
    changes++;
    return 0;
}

bool sim_name_create(const char *path)
{
    return is_in_memory(path) && set_file(path, changes + 1) == 0;
}

static int fail(int number)
{
    errno = number;
    return -1;
}

// Unlike the system's link(), it replaces a file at `to`.
static int link_in_memory(const char *from, const char *to, bool moves)
{
    uint64_t file = sim_name_file(from);
    if (file == 0)
        return fail(ENOENT);
    if (moves)
        set_file(from, 0);
    return set_file(to, file);
}

static void note(void)
{
    changes++;
    real_changes++;
}

int rename(const char *from, const char *to)
{
    if (is_in_memory(from) && is_in_memory(to))
        return link_in_memory(from, to, true);
    note();
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int link(const char *from, const char *to)
{
    if (is_in_memory(from) && is_in_memory(to))
        return link_in_memory(from, to, false);
    note();
    return linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int symlink(const char *target, const char *path)
{
    note();
    return symlinkat(target, AT_FDCWD, path);
}

int unlink(const char *path)
{
    if (is_in_memory(path))
        return sim_name_file(path) != 0 ? set_file(path, 0) : fail(ENOENT);
    note();
    return unlinkat(AT_FDCWD, path, 0);
}
