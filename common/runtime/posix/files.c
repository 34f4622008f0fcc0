// files.c - the disk back end that uses real files in a directory.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/disk_private.h"
#include "common/runtime/err.h"
#include "common/runtime/file.h"
#include "common/runtime/folder.h"
#include "common/runtime/self.h"

enum {
    PADDING = 32 << 10, // a padded file's size is a multiple of it
};

struct disk {
    int fd; // the directory; also holds its lock
};

struct disk_file {
    int fd;
    bool synced;  // has been synced at least once
    off_t size;   // bytes appended so far
    off_t padded; // the file's size with its padding of zeros
};

static int lock_directory(int fd)
{
    int failed = -1;
    do
        failed = flock(fd, LOCK_EX | LOCK_NB);
    while (failed != 0 && errno == EINTR);
    return failed == 0 ? ERR_OK : err_from_errno(errno);
}

int disk_open_folder(const char *path, struct disk **out)
{
    file_limit_is_an_error();
    if (mkdir(path, 0777) != 0 && errno != EEXIST)
        return err_from_errno(errno);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_from_errno(errno);

    int err = lock_directory(fd);
    // Sync even if the directory existed: its creator may have crashed first.
    if (err == ERR_OK)
        err = file_sync_folder(fd, "..");
    if (err != ERR_OK) {
        close(fd);
        return err;
    }
    *out = xmalloc(sizeof **out);
    (*out)->fd = fd;
    return ERR_OK;
}

void disk_close(struct disk *d)
{
    if (d == NULL)
        return;
    close(d->fd); // also releases the lock
    free(d);
}

int disk_erase(const char *path)
{
    return folder_remove(path);
}

int disk_sync(struct disk *d)
{
    return file_sync(d->fd);
}

int disk_rename(struct disk *d, const char *from, const char *to)
{
    return file_rename(d->fd, from, to, true);
}

int disk_unlink(struct disk *d, const char *name)
{
    return unlinkat(d->fd, name, 0) == 0 ? ERR_OK : err_from_errno(errno);
}

static int keep_file(const struct dirent *entry)
{
    return entry->d_type != DT_DIR;
}

// strcmp compares as unsigned bytes; alphasort() would ask the locale.
static int by_bytes(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

int disk_each(struct disk *d, bool (*wanted)(const char *name),
              void (*each)(void *arg, const char *name), void *arg)
{
    struct dirent **files = NULL;
    int count = scandirat(d->fd, ".", &files, keep_file, by_bytes);
    if (count < 0)
        return err_from_errno(errno);
    for (int i = 0; i < count; i++) {
        if (wanted(files[i]->d_name))
            each(arg, files[i]->d_name);
        free(files[i]);
    }
    free(files);
    return ERR_OK;
}

static int open_file(struct disk *d, const char *name, int flags,
                     struct disk_file **out)
{
    int fd = openat(d->fd, name, flags | O_NOFOLLOW | O_CLOEXEC, 0666);
    if (fd < 0)
        return err_from_errno(errno);
    *out = xcalloc(1, sizeof **out);
    (*out)->fd = fd;
    return ERR_OK;
}

int disk_file_create(struct disk *d, const char *name, struct disk_file **out)
{
    return open_file(d, name, O_WRONLY | O_CREAT | O_TRUNC, out);
}

int disk_file_open(struct disk *d, const char *name, struct disk_file **out)
{
    return open_file(d, name, O_RDONLY, out);
}

void disk_file_close(struct disk_file *f)
{
    if (f == NULL)
        return;
    if (f->padded > f->size) {
        int failed = ftruncate(f->fd, f->size);
        (void)failed; // on failure the padding stays, as after a crash
    }
    close(f->fd);
    free(f);
}

int disk_file_append(struct disk_file *f, const void *data, size_t size)
{
    if (self_disk_state() == DISK_FULL)
        return ERR_FULL;
    f->size += (off_t)size;
    return file_write(f->fd, data, size);
}

// Syncing a file that has grown also writes its metadata, which takes longer
// than the data, so grow it in advance. Failing to pad only slows syncs down.
static void pad(struct disk_file *f)
{
    static char zeros[PADDING];
    size_t size = PADDING - (size_t)(f->size % PADDING);
    ssize_t written = pwrite(f->fd, zeros, size, f->size);
    if (written > 0)
        f->padded = f->size + written;
}

int disk_file_sync(struct disk_file *f)
{
    if (self_disk_state() == DISK_FAILS)
        return ERR_IO;
    if (!f->synced) {
        f->synced = true;
        return file_sync(f->fd);
    }
    if (f->size > f->padded)
        pad(f);
    return file_sync_data(f->fd);
}

// Reads exactly `size` bytes. Only the lock holder changes a file, so an early
// end of file means damage, not a race.
static int read_whole(int fd, unsigned char *to, size_t size)
{
    while (size > 0) { // ends: at the size or on an error
        ssize_t got = read(fd, to, size);
        if (got < 0 && errno != EINTR)
            return err_from_errno(errno);
        if (got == 0)
            return ERR_IO;
        if (got > 0) {
            to += got;
            size -= (size_t)got;
        }
    }
    return ERR_OK;
}

int disk_file_read(struct disk_file *f, struct buf *out)
{
    struct stat file;
    if (fstat(f->fd, &file) != 0)
        return err_from_errno(errno);

    size_t size = (size_t)file.st_size;
    unsigned char *end = buf_reserve(out, size);
    if (end == NULL)
        return ERR_LIMIT;
    int err = read_whole(f->fd, end, size);
    if (err == ERR_OK)
        out->size += size;
    return err;
}
