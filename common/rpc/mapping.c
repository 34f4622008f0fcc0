#include "common/rpc/mapping.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/world.h"

// --- Simulated nodes --------------------------------------------------------

// They live in the process that has made the files, and a node that starts
// again and again would map them as often. So each file is mapped once, for as
// long as the process runs.
struct known {
    dev_t device;
    ino_t inode; // no other file gets it while this one is mapped
    void *at;
    struct known *next;
};

static struct known *all_known;

static void note_known(const struct stat *st, void *at)
{
    struct known *k = xmalloc(sizeof *k);
    *k = (struct known){st->st_dev, st->st_ino, at, all_known};
    all_known = k;
}

static struct known *find_known(const struct stat *st)
{
    struct known *k = all_known;
    while (k != NULL && (k->inode != st->st_ino || k->device != st->st_dev))
        k = k->next;
    return k;
}

static bool is_known(const void *mapping)
{
    const struct known *k = all_known;
    while (k != NULL && k->at != mapping)
        k = k->next;
    return k != NULL;
}

// --- Files ------------------------------------------------------------------

// Maps `fd` and closes it.
static int map(int fd, size_t size, bool writable, void **out)
{
    int access = writable ? PROT_READ | PROT_WRITE : PROT_READ;
    void *mapping = mmap(NULL, size, access, MAP_SHARED, fd, 0);
    int err = mapping == MAP_FAILED ? err_from_errno(errno) : ERR_OK;
    close(fd);
    if (err != ERR_OK)
        return err;
    // Most of a file stays a hole. On a disk, a fault would read megabytes of
    // it ahead, and each simulated run would have to restore them.
    madvise(mapping, size, MADV_RANDOM);
    *out = mapping;
    return ERR_OK;
}

enum {
    PLENTY_MB = 1024, // free: nobody fills that while a test runs
};

static bool has_plenty(int fd)
{
    struct statvfs disk;
    return fstatvfs(fd, &disk) == 0 &&
           (disk.f_bavail * disk.f_frsize) >> 20 >= PLENTY_MB;
}

// On a full disk a hole kills who writes to it (SIGBUS). But most files are
// hardly used, and to fill them took a sixth of lab 2's tests. 0 or errno.
static int make_room(int fd, size_t size)
{
    if (world_is_simulated() || has_plenty(fd))
        return 0;
    return posix_fallocate(fd, 0, (off_t)size);
}

int mapping_create(const char *path, size_t size, size_t now, void **out)
{
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_from_errno(errno);
    int number = ftruncate(fd, (off_t)size) == 0 ? make_room(fd, now) : errno;
    if (number != 0) {
        int err = err_from_errno(number);
        close(fd);
        unlink(path);
        return err;
    }
    struct stat st;
    bool simulated = world_is_simulated() && fstat(fd, &st) == 0;
    int err = map(fd, size, true, out);
    if (err == ERR_OK && simulated)
        note_known(&st, *out);
    return err;
}

int mapping_open(const char *path, size_t size, bool writable, void **out)
{
    int fd = open(path, (writable ? O_RDWR : O_RDONLY) | O_CLOEXEC);
    if (fd < 0)
        return err_from_errno(errno);
    struct stat st;
    if (fstat(fd, &st) != 0 || st.st_size != (off_t)size) {
        close(fd);
        return ERR_PROTO;
    }
    struct known *known = find_known(&st);
    if (known != NULL) {
        close(fd);
        *out = known->at;
        return ERR_OK;
    }
    int number = writable ? make_room(fd, size) : 0;
    if (number != 0) {
        close(fd);
        return err_from_errno(number);
    }
    return map(fd, size, writable, out);
}

void mapping_close(void *mapping, size_t size)
{
    if (mapping != NULL && !is_known(mapping))
        munmap(mapping, size);
}
