#include "lab4-shardkv/playground/place.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/folder.h"
#include "common/runtime/log.h"
// STAFF BEGIN
#include "lab3-paxos/raft/guard_disk.h"
// STAFF END
#include "lab4-shardkv/commands/options.h"
#include "lab4-shardkv/playground/table.h"

static int complain(const char *what, const char *folder, int err)
{
    return program_complain(
        &lab4_program, EXIT_USAGE,
        xasprintf("%s %s: %s", what, folder, err_text(err)));
}

// ERR_OK: the directory is empty. ERR_EXISTS: it is not. Or another error.
static int see_empty(const char *folder)
{
    bool empty = false;
    int err = folder_is_empty(folder, &empty);
    return err == ERR_OK && !empty ? ERR_EXISTS : err;
}

// Several playgrounds may find the directory empty at the same time. It belongs
// to the one that makes the directory of sockets in it.
static int make_sockets(const char *folder)
{
    char *sockets = xasprintf("%s/sock", folder);
    int err = folder_make(sockets);
    free(sockets);
    return err;
}

static int claim_fresh(struct place *p)
{
    int err = folder_make_fresh("lab4", &p->folder);
    p->is_temporary = err == ERR_OK;
    return err == ERR_OK
               ? 0
               : complain("cannot make a folder in", folder_of_fresh(), err);
}

int place_claim(struct place *p, const char *wanted)
{
    // An invalid LAB_LOG ends the program here, before it has made any file.
    log_debug("playground", "claiming a directory");
    if (wanted == NULL)
        return claim_fresh(p);
    int err = folder_make(wanted);
    p->is_new = err == ERR_OK;
    if (err != ERR_OK && err != ERR_EXISTS)
        return complain("cannot make", wanted, err);
    err = see_empty(wanted);
    if (err == ERR_OK)
        err = make_sockets(wanted);
    if (err == ERR_OK) {
        p->folder = xstrdup(wanted);
        return 0;
    }
    if (p->is_new)
        folder_remove_empty(wanted); // not if another one has claimed it
    if (err != ERR_EXISTS)
        return complain("cannot use", wanted, err);
    return program_complain(&lab4_program, EXIT_USAGE,
                            xasprintf("%s is not empty", wanted));
}

char *place_log(const struct place *p, const char *server)
{
    return xasprintf("%s/%s.log", p->folder, server);
}

char place_letter(size_t group)
{
    return group == 0 ? 'm' : (char)('a' + (int)group - 1);
}

// STAFF BEGIN
bool place_ran_before(const struct options *o, char letter, size_t count)
{
    bool ran = false;
    for (size_t i = 1; i <= count && o->disk != NULL && !ran; i++) {
        char *disk = xasprintf("%s/%c%zu", o->disk, letter, i);
        ran = guard_disk_has_log(disk);
        free(disk);
    }
    return ran;
}

// The masters' log assigns shards to all groups that ran before, so the keys of
// a group that is left out would be unreachable.
char *place_check_groups(const struct options *o)
{
    bool is_empty = false;
    if (o->disk == NULL || folder_is_empty(o->disk, &is_empty) != ERR_OK)
        return NULL; // it is new, or the servers say why they cannot use it
    for (size_t group = TABLE_GROUPS_MAX; group > o->groups; group--)
        if (place_ran_before(o, place_letter(group), PLAYGROUND_REPLICAS_MAX))
            return xasprintf("--disk %s was written with `--groups %zu`, not "
                             "with `--groups %" PRIu64 "`; start at least %zu "
                             "groups, or use another --disk",
                             o->disk, group, o->groups, group);
    return NULL;
}
// STAFF END

static void remove_known(const struct place *p, const struct table *t)
{
    char *sockets = xasprintf("%s/sock", p->folder);
    folder_remove(sockets);
    free(sockets);
    for (size_t i = 0; i < t->count; i++) {
        char *log = place_log(p, t->servers[i].name);
        folder_remove(log);
        free(log);
    }
}

void place_release(struct place *p, const struct table *t)
{
    if (p->folder == NULL)
        return;
    if (p->is_temporary)
        folder_remove(p->folder);
    else
        remove_known(p, t);
    if (p->is_new) // it stays if the user has put files there
        folder_remove_empty(p->folder);
    free(p->folder);
}
