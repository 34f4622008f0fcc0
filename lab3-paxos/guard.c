// guard.c - see guard.h.
//
// The locks are those of disk.h, where one process uses a directory at a time.
// The directory .guard has the records, so servers enter one after the other.
// Each running server keeps an empty directory .guard-KEY open.
#include "lab3-paxos/guard.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/program/program.h"
#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/log.h"
#include "common/runtime/process.h"
#include "common/runtime/random.h"
#include "lab3-paxos/engine.h"

enum {
    TURN_MS = 60 * 1000, // for other servers to finish entering
    LOOK_MS = 5,
    TEXT_SIZE = 384, // bytes: 16 names, and a few options
};

struct guard {
    struct disk *lock;
};

// A server that has started. It is stored as it is, under its key.
struct record {
    char key[DISK_NAME_MAX]; // made of its name and group
    char name[NODE_NAME_MAX + 1];
    char group[TEXT_SIZE];
    char peers[TEXT_SIZE];
    char setup[TEXT_SIZE]; // all that must be the same at its peers
};

// What the records say about a server that wants to start.
struct entry {
    const char *path; // of the records
    struct disk *records;
    struct record me;
    struct disk *lock;   // this server's
    int err;             // the first error of reading or deleting a record
    bool cluster_runs;   // some server runs
    bool group_runs;     // one of this group does
    bool group_ran;      // one of this group has started
    bool ran;            // this server has, or its group with another setup
    struct record rival; // a running peer with another setup; name "": none
};

// --- Records ---------------------------------------------------------------

static void describe(struct record *r, const char *name,
                     const struct guard_spec *spec)
{
    const char *log = "";
    // STAFF BEGIN raft
    if (spec->log->disk != NULL)
        log = " --log raft";
    // STAFF END
    snprintf(r->key, sizeof r->key, "%s.%016" PRIx64, name,
             random_hash(spec->group, strlen(spec->group)));
    snprintf(r->name, sizeof r->name, "%s", name);
    snprintf(r->group, sizeof r->group, "%s", spec->group);
    snprintf(r->peers, sizeof r->peers, "%s", spec->log->peers);
    snprintf(r->setup, sizeof r->setup, "`%s%s%s%s` among %s", spec->group,
             spec->options != NULL ? " " : "",
             spec->options != NULL ? spec->options : "", log, spec->log->peers);
}

static bool read_record(struct entry *e, const char *key, struct record *out)
{
    struct buf bytes;
    buf_init(&bytes, sizeof *out);
    int err = disk_get(e->records, key, &bytes);
    if (err == ERR_OK && bytes.size != sizeof *out)
        err = ERR_PROTO;
    if (err == ERR_OK) {
        memcpy(out, bytes.data, sizeof *out);
        out->name[NODE_NAME_MAX] = out->group[TEXT_SIZE - 1] = '\0';
        out->peers[TEXT_SIZE - 1] = out->setup[TEXT_SIZE - 1] = '\0';
    } else if (e->err == ERR_OK) {
        e->err = err;
    }
    buf_release(&bytes);
    return err == ERR_OK;
}

static int take_lock(const struct entry *e, const char *key, struct disk **out)
{
    char *path = xasprintf("%s-%s", e->path, key);
    int err = disk_open(path, out);
    free(path);
    return err;
}

// In doubt, a server counts as running.
static bool is_running(const struct entry *e, const char *key)
{
    struct disk *lock = NULL;
    int err = take_lock(e, key, &lock);
    disk_close(lock);
    return err != ERR_OK;
}

// Could one of the two servers count the other's vote?
static bool are_peers(const struct record *a, const struct record *b)
{
    return node_rank(a->name, b->peers) >= 0 ||
           node_rank(b->name, a->peers) >= 0;
}

static bool are_of_one_group(const struct record *a, const struct record *b)
{
    return are_peers(a, b) && strcmp(a->group, b->group) == 0;
}

static void survey(void *entry, const char *key)
{
    struct entry *e = entry;
    struct record other;
    if (!read_record(e, key, &other))
        return;
    bool runs = strcmp(key, e->me.key) != 0 && is_running(e, key);
    bool differs = strcmp(other.setup, e->me.setup) != 0;
    e->cluster_runs |= runs;
    if (runs && differs && are_peers(&other, &e->me))
        e->rival = other;
    if (!are_of_one_group(&other, &e->me))
        return;
    e->group_ran = true;
    e->group_runs |= runs;
    e->ran |= differs || strcmp(other.name, e->me.name) == 0;
}

// Deletes the records of this server's group, or all if no server runs.
static void forget(void *entry, const char *key)
{
    struct entry *e = entry;
    struct record other;
    if (e->err == ERR_OK && read_record(e, key, &other) &&
        (!e->cluster_runs || are_of_one_group(&other, &e->me)))
        e->err = disk_remove(e->records, key);
}

// --- The decision ----------------------------------------------------------

static char *explain_error(const char *path, int err)
{
    if (err == ERR_OK)
        return NULL;
    return xasprintf("cannot use the directory %s: %s", path, err_text(err));
}

static char *explain_restart(const struct entry *e)
{
    if (e->group_runs)
        return xasprintf("%s has run before and has lost its state, so it must "
                         "not vote; leave it down, or stop all servers to "
                         "start afresh",
                         e->me.name);
    return xasprintf("the group of %s has stopped and has lost its state, on "
                     "which other servers may rely; stop all servers to start "
                     "afresh",
                     e->me.name);
}

// STAFF BEGIN raft
static const char LABEL[] = "group";

static void note_file(void *found, const char *name)
{
    *(bool *)found = true;
}

static bool has_files(const char *path)
{
    struct disk *d = NULL;
    bool found = false;
    if (disk_open(path, &d) == ERR_OK) // else check_disk reports the error
        disk_list(d, note_file, &found);
    disk_close(d);
    return found;
}

// A disk of version 7.0 or earlier has no label, and gets none: a mistyped
// option would then lock its owner out.
static char *check_label(const struct entry *e, struct disk *d,
                         const char *path)
{
    struct buf label;
    buf_init(&label, TEXT_SIZE);
    int err = disk_get(d, LABEL, &label);
    char *why = err == ERR_NOT_FOUND ? NULL : explain_error(path, err);
    if (err == ERR_OK &&
        !slice_equal(buf_slice(&label), slice_text(e->me.group)))
        why = xasprintf("--disk %s belongs to `%.*s`, not to `%s`", path,
                        (int)label.size, (const char *)label.data, e->me.group);
    buf_release(&label);
    return why;
}

// With `ran_before`, Raft itself keeps an empty server from voting (rejoin.h).
static char *check_disk(const struct entry *e, const struct engine_spec *log)
{
    struct disk *d = NULL;
    bool is_empty = !has_files(log->disk);
    int err = disk_open(log->disk, &d);
    char *why;
    if (err != ERR_OK)
        why = explain_error(log->disk, err);
    else if (!is_empty)
        why = check_label(e, d, log->disk);
    else if (e->ran && !log->ran_before)
        why = xasprintf("%s has run before, but --disk %s is empty; give it "
                        "its disk, or add --start again if that was lost",
                        e->me.name, log->disk);
    else
        why = explain_error(log->disk,
                            disk_put(d, LABEL, slice_text(e->me.group)));
    disk_close(d);
    return why;
}
// STAFF END

static bool starts_afresh(const struct entry *e, struct node *n,
                          const struct guard_spec *spec)
{
    // STAFF BEGIN raft
    if (spec->log->disk != NULL && has_files(spec->log->disk))
        return false;
    // STAFF END
    if (!e->cluster_runs)
        return true;
    if (!e->group_ran || e->group_runs)
        return false;
    return spec->is_relied_on == NULL || !spec->is_relied_on(n, spec->arg);
}

// Returns NULL, or why the server is refused (owned).
static char *judge(struct entry *e, struct node *n,
                   const struct guard_spec *spec)
{
    int err = take_lock(e, e->me.key, &e->lock);
    if (err == ERR_BUSY)
        return xasprintf("cannot serve: %s is running already", e->me.name);
    if (err == ERR_OK)
        err = disk_list(e->records, survey, e);
    if (e->rival.name[0] != '\0')
        return xasprintf("%s runs as %s, but %s would run as %s; peers need "
                         "the same options",
                         e->rival.name, e->rival.setup, e->me.name,
                         e->me.setup);
    if (err == ERR_OK && starts_afresh(e, n, spec)) {
        err = disk_list(e->records, forget, e);
        e->ran = false;
    }
    if (err != ERR_OK || e->err != ERR_OK)
        return explain_error(e->path, err != ERR_OK ? err : e->err);
    // STAFF BEGIN raft
    if (spec->log->disk != NULL)
        return check_disk(e, spec->log);
    // STAFF END
    return e->ran ? explain_restart(e) : NULL;
}

// --- Entering and leaving --------------------------------------------------

static int await_turn(struct entry *e)
{
    int64_t deadline_ms = clock_now_ms() + TURN_MS;
    int err = disk_open(e->path, &e->records);
    while (err == ERR_BUSY && clock_now_ms() < deadline_ms &&
           process_interrupted() == 0) {
        clock_sleep_ms(LOOK_MS);
        err = disk_open(e->path, &e->records);
    }
    return err;
}

static int admit(struct entry *e, struct guard **out)
{
    const struct guard g = {e->lock};
    int err = disk_put(e->records, e->me.key, slice_of(&e->me, sizeof e->me));
    if (err == ERR_OK)
        *out = xmemdup(&g, sizeof g);
    return err;
}

// Takes `why`, and returns the exit status.
static int refuse(const struct program *p, const struct node *n, char *why)
{
    int signal = process_interrupted();
    int status = signal != 0 ? EXIT_SIGNAL + signal : EXIT_FAILED;
    if (!node_is_tested(n))
        return program_complain(p, status, why);
    log_info("guard", "%s", why); // the test expects it
    free(why);
    return status;
}

int guard_enter(const struct program *p, struct node *n,
                const struct guard_spec *spec, struct guard **out)
{
    *out = NULL;
    char *path = node_shared_path(n, ".guard");
    if (path == NULL)
        return 0;
    struct entry e = {.path = path};
    describe(&e.me, node_name(n), spec);
    char *why = explain_error(path, await_turn(&e));
    if (why == NULL)
        why = judge(&e, n, spec);
    if (why == NULL)
        why = explain_error(path, admit(&e, out));
    if (why != NULL) // first, so that the next server does not find it held
        disk_close(e.lock);
    disk_close(e.records);
    free(path);
    return why == NULL ? 0 : refuse(p, n, why);
}

void guard_leave(struct guard *g)
{
    if (g == NULL)
        return;
    disk_close(g->lock);
    free(g);
}
