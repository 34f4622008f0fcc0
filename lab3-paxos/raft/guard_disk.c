#include "lab3-paxos/raft/guard_disk.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/folder.h"
#include "lab3-paxos/engine.h"
#include "lab3-paxos/guard/guard.h"
#include "lab3-paxos/raft/storage.h"

enum {
    LABEL_MAX = 384, // bytes
};

static const char GROUP[] = "group";
static const char OPTIONS[] = "group-options";

// What a disk holds.
struct contents {
    int err;
    struct storage_summary log;
    char *group;   // NULL: no such label
    char *options; // the same
};

static int read_label(struct disk *d, const char *name, char **out)
{
    struct buf label;
    buf_init(&label, LABEL_MAX);
    int err = disk_get(d, name, &label);
    if (err == ERR_OK)
        *out = xasprintf("%.*s", (int)label.size,
                         label.size > 0 ? (const char *)label.data : "");
    buf_release(&label);
    return err == ERR_NOT_FOUND ? ERR_OK : err;
}

static struct contents contents_read(const char *path)
{
    struct contents c = {};
    bool is_empty = false;
    if (folder_is_empty(path, &is_empty) == ERR_NOT_FOUND)
        return c; // disk_open would create it
    struct disk *d = NULL;
    c.err = disk_open(path, &d);
    if (c.err == ERR_OK)
        c.err = storage_summarize(d, &c.log);
    if (c.err == ERR_OK)
        c.err = read_label(d, GROUP, &c.group);
    if (c.err == ERR_OK)
        c.err = read_label(d, OPTIONS, &c.options);
    disk_close(d);
    return c;
}

static void contents_release(struct contents *c)
{
    free(c->log.owner);
    free(c->group);
    free(c->options);
}

static char *explain_error(const char *path, int err)
{
    if (err == ERR_OK)
        return NULL;
    if (err == ERR_BUSY)
        return xasprintf("--disk %s is in use by another process; give this "
                         "server its own disk",
                         path);
    return xasprintf("cannot use the directory %s: %s", path, err_text(err));
}

// Either text may be missing, and then fits the other.
static bool differ(const char *found, const char *wanted)
{
    return found != NULL && wanted != NULL && strcmp(found, wanted) != 0;
}

static char *explain_owner(const char *path, const char *found,
                           const char *wanted)
{
    return xasprintf("--disk %s belongs to `%s`, not to `%s`; give this server "
                     "its own disk and options",
                     path, found, wanted);
}

bool guard_disk_has_log(const char *path)
{
    struct contents c = contents_read(path);
    bool has_log = c.err != ERR_OK || c.log.has_log;
    contents_release(&c);
    return has_log;
}

bool guard_disk_supersedes(const char *last, const char *path)
{
    struct contents newer = contents_read(last);
    struct contents given = contents_read(path);
    bool supersedes = newer.log.has_log && !newer.log.rejoins &&
                      newer.log.hash != given.log.hash;
    contents_release(&newer);
    contents_release(&given);
    return supersedes;
}

char *guard_disk_check_owner(const char *name, const struct guard_spec *spec,
                             bool *has_log)
{
    const char *path = spec->log->disk;
    struct contents c = contents_read(path);
    char *owner = storage_owner(name, spec->log->peers);
    char *why = explain_error(path, c.err);
    if (why == NULL && differ(c.group, spec->group))
        why = explain_owner(path, c.group, spec->group);
    if (why == NULL && differ(c.log.owner, owner))
        why = explain_owner(path, c.log.owner, owner);
    *has_log = c.log.has_log;
    free(owner);
    contents_release(&c);
    return why;
}

char *guard_disk_check_options(const struct guard_spec *spec)
{
    struct contents c = contents_read(spec->log->disk);
    char *why = NULL;
    if (differ(c.options, spec->options))
        why = xasprintf("--disk %s was written with `%s`, not with `%s`; give "
                        "this server the same options",
                        spec->log->disk, c.options, spec->options);
    contents_release(&c);
    return why;
}

char *guard_disk_label(const struct guard_spec *spec)
{
    const char *path = spec->log->disk;
    struct contents c = contents_read(path);
    bool is_new = !c.log.has_log;
    struct disk *d = NULL;
    int err = c.err != ERR_OK ? c.err : disk_open(path, &d);
    if (err == ERR_OK && is_new)
        err = disk_put(d, GROUP, slice_text(spec->group));
    if (err == ERR_OK && spec->options != NULL &&
        (is_new || differ(c.options, spec->options)))
        err = disk_put(d, OPTIONS, slice_text(spec->options));
    disk_close(d);
    contents_release(&c);
    return explain_error(path, err);
}
