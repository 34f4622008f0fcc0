// output.c - see output.h. Merging is in output_merge.c.
//
// Temporary files are below OUT, so that a commit is a rename within one file
// system.
#include "lab1-mapreduce/engine/output.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/program/program.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/folder.h"
#include "common/runtime/log.h"
#include "common/runtime/process.h"
#include "common/runtime/random.h"
#include "common/runtime/ticker.h"
#include "lab1-mapreduce/engine/seal.h"

enum {
    SIGNAL_MS = 20,    // from one look for a signal to the next
    REMOVE_TRIES = 10, // while another thread may still create files
};

char *output_part(const char *out, uint32_t reduce)
{
    return xasprintf("%s/part-%05" PRIu32, out, reduce);
}

char *output_cannot_read(const char *out, uint32_t reduce, int err)
{
    char *path = output_part(out, reduce);
    char *why = xasprintf("cannot read %s: %s", path, err_text(err));
    free(path);
    return why;
}

char *output_map(const char *temporary, uint32_t map)
{
    return xasprintf("%s/map-%05" PRIu32, temporary, map);
}

char *output_draft(const char *temporary, const char *what, uint32_t task,
                   const char *label)
{
    return xasprintf("%s/%s-%05" PRIu32 ".%s", temporary, what, task, label);
}

static char *outer_temporary(const struct output *out)
{
    return xasprintf("%s/_temporary", out->path);
}

static void release(struct output *out)
{
    free(out->path);
    free(out->temporary);
    *out = (struct output){};
}

bool output_is_unfinished(const char *out)
{
    char *temporary = xasprintf("%s/_temporary", out);
    bool empty;
    int err = folder_is_empty(temporary, &empty);
    free(temporary);
    return err == ERR_OK;
}

// Makes OUT, or finds it empty.
static char *make_outer(const char *path, bool *made)
{
    int err = folder_make(path);
    *made = err == ERR_OK;
    if (*made)
        return NULL;
    if (err != ERR_EXISTS)
        return xasprintf("cannot make output directory %s: %s", path,
                         err_text(err));
    bool empty = false;
    err = folder_is_empty(path, &empty);
    // The path exists, so "not found" means that it is not a directory.
    if (err != ERR_OK)
        return xasprintf("cannot use %s as output directory: %s", path,
                         err == ERR_NOT_FOUND ? "not a directory"
                                              : err_text(err));
    if (empty)
        return NULL;
    if (!output_is_unfinished(path))
        return xasprintf("output directory %s is not empty", path);
    return xasprintf(
        "output directory %s is not empty: its job is still running "
        "or has crashed; after a crash, remove the directory",
        path);
}

// Creates OUT/_temporary. If that fails, OUT may belong to another job, so only
// an empty OUT of our own is removed.
static char *claim(const struct output *out)
{
    char *outer = outer_temporary(out);
    int err = folder_make(outer);
    char *why = NULL;
    if (err == ERR_EXISTS)
        why = xasprintf("another job writes to %s", out->path);
    else if (err != ERR_OK)
        why = xasprintf("cannot make folder %s: %s", outer, err_text(err));
    if (why != NULL && out->made)
        folder_remove_empty(out->path);
    free(outer);
    return why;
}

static char *make_temporary(struct output *out)
{
    char *outer = outer_temporary(out);
    out->temporary = xasprintf("%s/%016" PRIx64, outer, out->job);
    int err = folder_make(out->temporary);
    free(outer);
    if (err == ERR_OK)
        return NULL;
    return xasprintf("cannot make folder %s: %s", out->temporary,
                     err_text(err));
}

char *output_make(const char *path, struct output *out)
{
    // These two come first, since an invalid LAB_LOG or LAB_SEED ends the
    // program at its first use.
    log_debug("output", "making %s", path);
    uint64_t seed = random_seed(); // with LAB_SEED, the same in each job
    bool made;
    char *why = make_outer(path, &made);
    if (why != NULL)
        return why;
    *out = (struct output){
        .path = folder_absolute(NULL, path),
        .job = random_mix(seed, (uint64_t)clock_now_ms()),
        .made = made,
    };
    why = claim(out);
    if (why != NULL) {
        release(out);
        return why;
    }
    why = make_temporary(out);
    if (why != NULL)
        output_drop(out, 0);
    return why;
}

static int remove_temporary(const struct output *out)
{
    char *outer = outer_temporary(out);
    int err = folder_remove(outer);
    free(outer);
    return err;
}

// No part can appear once the temporary directory is gone, since a part is a
// draft that was renamed.
static void remove_all(const struct output *out, uint32_t reduces)
{
    for (int i = 0; i < REMOVE_TRIES && remove_temporary(out) != ERR_OK; i++)
        continue;
    for (uint32_t i = 0; i < reduces; i++) {
        char *part = output_part(out->path, i);
        folder_remove(part);
        free(part);
    }
    if (out->made)
        folder_remove_empty(out->path);
}

char *output_keep(struct output *out, uint32_t reduces)
{
    ticker_stop(out->signal_watch);
    char *why = seal_write(out->path, out->temporary, reduces);
    if (why != NULL) {
        remove_all(out, reduces);
    } else {
        int err = remove_temporary(out);
        if (err != ERR_OK)
            why = xasprintf("cannot remove %s: %s", out->temporary,
                            err_text(err));
    }
    release(out);
    return why;
}

void output_drop(struct output *out, uint32_t reduces)
{
    ticker_stop(out->signal_watch);
    remove_all(out, reduces);
    release(out);
}

static void leave_if_interrupted(void *output)
{
    const struct output *out = output;
    if (process_interrupted() == 0)
        return;
    remove_all(out, out->reduces);
    process_leave(EXIT_SIGNAL + process_interrupted());
}

// Without a thread for the watch, signals keep their usual effect.
void output_drop_on_signal(struct output *out, uint32_t reduces)
{
    out->reduces = reduces;
    if (ticker_start("signals", SIGNAL_MS, leave_if_interrupted, out,
                     &out->signal_watch) == ERR_OK)
        process_interrupted();
}
