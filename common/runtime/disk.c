// disk.c - values as files: written aside, synced, renamed, synced.
//
// A rename replaces a name at once, but only in memory; what is on the disk
// after a power failure is decided by fsync alone. Hence the order in
// disk_put(): the draft's bytes, then the name, then the folder that holds
// the name. Without the first sync a name could outlive its bytes, without
// the last one ERR_OK could be taken back.
#include "common/runtime/disk.h"

#include <stdio.h>
#include <string.h>

#include "common/runtime/disk_private.h"
#include "common/runtime/err.h"
#include "common/runtime/self.h"

static const char DRAFT_SUFFIX[] = ".tmp";

bool disk_is_name(const char *name)
{
    static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "abcdefghijklmnopqrstuvwxyz"
                                  "0123456789._-";
    size_t size = strspn(name, allowed);
    return size >= 1 && size <= DISK_NAME_MAX && name[size] == '\0' &&
           name[0] != '.';
}

void disk_draft_of(char draft[DISK_DRAFT_MAX], const char *name)
{
    snprintf(draft, DISK_DRAFT_MAX, ".%s%s", name, DRAFT_SUFFIX);
}

static bool is_draft(const char *file)
{
    size_t size = strlen(file);
    size_t suffix = sizeof DRAFT_SUFFIX - 1;
    return file[0] == '.' && size > suffix &&
           strcmp(file + size - suffix, DRAFT_SUFFIX) == 0;
}

struct cleaning {
    struct disk *disk;
    int err;
};

static void remove_draft(void *arg, const char *draft)
{
    struct cleaning *c = arg;
    if (c->err == ERR_OK)
        c->err = disk_unlink(c->disk, draft);
}

int disk_open(const char *path, struct disk **out)
{
    struct cleaning c = {};
    int err = disk_open_folder(path, &c.disk);
    if (err != ERR_OK)
        return err;
    // Drafts are left by a crash: no other process writes to this disk.
    err = disk_each(c.disk, is_draft, remove_draft, &c);
    if (err == ERR_OK)
        err = c.err;
    // Nor may it take back a name that is read from now on.
    if (err == ERR_OK)
        err = disk_sync(c.disk);
    if (err == ERR_OK)
        *out = c.disk;
    else
        disk_close(c.disk);
    return err;
}

// All of the value, on the disk, under the draft's name.
static int write_draft(struct disk *d, const char *draft, struct slice value)
{
    struct disk_file *f;
    int err = disk_file_create(d, draft, &f);
    if (err != ERR_OK)
        return err;
    err = disk_file_append(f, value.data, value.size);
    if (err == ERR_OK)
        err = disk_file_sync(f);
    disk_file_close(f);
    return err;
}

int disk_put(struct disk *d, const char *name, struct slice value)
{
    if (!disk_is_name(name))
        return ERR_PROTO;

    char draft[DISK_DRAFT_MAX];
    disk_draft_of(draft, name);
    self_crash_point(CRASH_BEFORE_PUT, name);
    int err = write_draft(d, draft, value);
    if (err == ERR_OK)
        err = disk_rename(d, draft, name);
    if (err != ERR_OK) {
        disk_unlink(d, draft);
        return err;
    }
    if (disk_sync(d) != ERR_OK) // its bytes are safe, its name is not
        return ERR_IO;
    self_crash_point(CRASH_AFTER_PUT, name);
    return ERR_OK;
}

int disk_get(struct disk *d, const char *name, struct buf *out)
{
    if (!disk_is_name(name))
        return ERR_PROTO;

    struct disk_file *f;
    int err = disk_file_open(d, name, &f);
    if (err != ERR_OK)
        return err;
    err = disk_file_read(f, out);
    disk_file_close(f);
    return err;
}

int disk_remove(struct disk *d, const char *name)
{
    if (!disk_is_name(name))
        return ERR_PROTO;

    self_crash_point(CRASH_BEFORE_PUT, name);
    int err = disk_unlink(d, name);
    if (err != ERR_OK)
        return err;
    if (disk_sync(d) != ERR_OK)
        return ERR_IO;
    self_crash_point(CRASH_AFTER_PUT, name);
    return ERR_OK;
}

int disk_list(struct disk *d, void (*each)(void *arg, const char *name),
              void *arg)
{
    return disk_each(d, disk_is_name, each, arg);
}
