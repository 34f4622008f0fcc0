#include "lab4-shardkv/playground/place.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/folder.h"
#include "common/runtime/log.h"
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
