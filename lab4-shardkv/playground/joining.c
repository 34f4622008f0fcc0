#include "lab4-shardkv/playground/joining.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/thread.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/playground/table.h"

enum {
    LOG_MAX = 1 << 20, // bytes; larger logs are not read
    LOG_END = 1000,    // bytes that are shown
};

struct joining {
    const struct table *table;
    struct master_clerk *clerk;
    int64_t timeout_ms;
    struct thread *thread;
    atomic_bool runs;
    int err; // set by the thread; read after thread_join
};

static void fill_group(const struct table *t, size_t group, Shard__Group *out,
                       char **servers)
{
    shard__group__init(out);
    out->gid = group;
    out->servers = servers;
    for (size_t i = 0; i < t->count; i++)
        if (t->servers[i].group == group)
            servers[out->n_servers++] = (char *)t->servers[i].name;
}

// STAFF BEGIN
// The masters may run on the disks of an earlier playground. Marks the groups
// that are in any configuration, so that one that has left stays out. Returns
// false if the masters do not answer.
static bool find_joined(struct joining *j, int64_t deadline_ms,
                        bool *has_joined)
{
    bool is_last = false;
    for (uint64_t number = 1; !is_last; number++) { // ends: at the newest
        Shard__Config *config =
            master_clerk_query(j->clerk, number, deadline_ms);
        if (config == NULL)
            return false;
        for (size_t group = 1; group <= j->table->groups; group++)
            has_joined[group] |= config_group(config, group) != NULL;
        is_last = config->number < number;
        config_free(config);
    }
    return true;
}

// STAFF END
// All new groups join at once.
static int join_new(struct joining *j, int64_t deadline_ms)
{
    bool has_joined[1 + TABLE_GROUPS_MAX] = {false};
    // STAFF BEGIN
    if (!find_joined(j, deadline_ms, has_joined))
        return ERR_TIMEOUT;
    // STAFF END
    Shard__Group groups[TABLE_GROUPS_MAX];
    Shard__Group *list[TABLE_GROUPS_MAX];
    char *servers[TABLE_GROUPS_MAX][TABLE_SERVERS_MAX];
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.kind = SHARD__MASTER_KIND__JOIN;
    op.groups = list;
    for (size_t group = 1; group <= j->table->groups; group++) {
        fill_group(j->table, group, &groups[group - 1], servers[group - 1]);
        if (!has_joined[group])
            list[op.n_groups++] = &groups[group - 1];
    }
    if (op.n_groups == 0)
        return ERR_OK;
    Shard__MasterAnswer *answer = master_clerk_run(j->clerk, &op, deadline_ms);
    if (answer == NULL)
        return ERR_TIMEOUT;
    bool is_ok = answer->status == SHARD__MASTER_STATUS__OK;
    shard__master_answer__free_unpacked(answer, NULL);
    return is_ok ? ERR_OK : ERR_TIMEOUT;
}

static void join_all(void *joining)
{
    struct joining *j = joining;
    j->err = join_new(j, clock_now_ms() + j->timeout_ms);
    atomic_store(&j->runs, false);
}

int joining_start(const struct table *table,
                  const struct master_clerk_spec *masters, int64_t timeout_ms,
                  struct joining **out)
{
    struct joining *j = xcalloc(1, sizeof *j);
    j->table = table;
    j->clerk = master_clerk_start(table->node, masters);
    j->timeout_ms = timeout_ms;
    j->err = ERR_TIMEOUT;
    atomic_store(&j->runs, true);
    int err = thread_start("joining", join_all, j, &j->thread);
    if (err == ERR_OK)
        *out = j;
    else
        joining_end(j);
    return err;
}

bool joining_runs(const struct joining *j)
{
    return atomic_load(&j->runs);
}

int joining_end(struct joining *j)
{
    if (j == NULL)
        return ERR_TIMEOUT;
    thread_join(j->thread);
    master_clerk_stop(j->clerk);
    int err = j->err;
    free(j);
    return err;
}

char *joining_log_end(const char *folder, const char *log)
{
    struct buf all;
    buf_init(&all, LOG_MAX);
    struct disk *disk = NULL;
    if (disk_open(folder, &disk) == ERR_OK)
        (void)disk_get(disk, log, &all); // else there is nothing to show
    disk_close(disk);
    size_t size = all.size < LOG_END ? all.size : LOG_END;
    char *end = xcalloc(1, size + 1);
    if (size > 0)
        memcpy(end, all.data + all.size - size, size);
    buf_release(&all);
    return end;
}
