#include "lab4-shardkv/playground/playground.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clerks/kv.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/file.h"
#include "common/runtime/folder.h"
#include "common/runtime/process.h"
#include "common/runtime/random.h"
#include "common/runtime/thread.h"
// STAFF BEGIN
#include "lab3-paxos/raft/raft_engine.h"
// STAFF END
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/commands/options.h"
#include "lab4-shardkv/playground/joining.h"
#include "lab4-shardkv/playground/place.h"
#include "lab4-shardkv/playground/table.h"

enum {
    MASTERS = 3,
    SHOW_MS = 1000,
    END_MS = 3000,  // for the servers to end by themselves
    KEYS = 200,     // that the clients use
    REST_MS = 5,    // of a client between two operations
    WORDS_MAX = 20, // of a child's command
    LOOK_MS = 20,   // between two checks for signals and dead servers
};

// A client that does Puts and Gets, so that there is something to see.
struct client {
    struct playground *playground;
    struct node *node;
    struct thread *thread;
};

struct playground {
    const struct options *options;
    struct place place;
    char *program;
    struct node *node;
    struct table table;
    struct process *children[TABLE_SERVERS_MAX]; // in the order of the table
    struct client clients[PLAYGROUND_CLIENTS_MAX];
    atomic_bool ending;
    // STAFF BEGIN
    bool restarts; // the group that is being started has run before
    // STAFF END
};

// --- Its children ----------------------------------------------------------

// "a1,a2,a3": the servers of a group, or the masters. Owned.
static char *names_of(char letter, size_t count)
{
    char *names = xasprintf("%c1", letter);
    for (size_t i = 2; i <= count; i++) {
        char *more = xasprintf("%s,%c%zu", names, letter, i);
        free(names);
        names = more;
    }
    return names;
}

// Starts a server; `words` are its command, up to NULL.
static int start_child(struct playground *p, const char *name, size_t group,
                       const char *const *words)
{
    char *log = place_log(&p->place, name);
    char *tick = xasprintf("%" PRIu64, p->options->tick_ms);
    const char *argv[WORDS_MAX] = {p->program,      words[0], "--cluster",
                                   p->place.folder, "--name", name,
                                   "--tick",        tick};
    size_t count = 8;
    for (size_t i = 1; words[i] != NULL; i++)
        argv[count++] = words[i];
    // STAFF BEGIN
    char *disk = xasprintf(
        "%s/%s", p->options->disk != NULL ? p->options->disk : "", name);
    if (strcmp(p->options->log, "raft") == 0) {
        const char *start = p->restarts ? "again" : "first";
        const char *const raft[] = {"--log", "raft",    "--disk",
                                    disk,    "--start", start};
        memcpy(&argv[count], raft, sizeof raft);
    }
    // STAFF END
    const struct process_spec spec = {.argv = argv, .output = log};
    table_add(&p->table, name, group);
    int err = process_spawn(&spec, &p->children[p->table.count - 1]);
    free(log);
    free(tick);
    // STAFF BEGIN
    free(disk);
    // STAFF END
    return err;
}

static int start_group(struct playground *p, size_t group)
{
    size_t count = group == 0 ? MASTERS : (size_t)p->options->replicas;
    char letter = place_letter(group);
    char *peers = names_of(letter, count);
    char *gid = xasprintf("%zu", group);
    char *shards = xasprintf("%" PRIu64, p->options->shards);
    const char *const master[] = {"masterd", "--shards", shards, NULL};
    const char *const server[] = {"shardkvd", "--gid", gid,
                                  "--peers",  peers,   NULL};
    // STAFF BEGIN
    p->restarts = place_ran_before(p->options, letter, count);
    // STAFF END
    int err = ERR_OK;
    for (size_t i = 1; i <= count && err == ERR_OK; i++) {
        char *name = xasprintf("%c%zu", letter, i);
        err = start_child(p, name, group, group == 0 ? master : server);
        free(name);
    }
    free(peers);
    free(gid);
    free(shards);
    return err;
}

static void end_children(struct playground *p)
{
    for (size_t i = 0; i < p->table.count; i++) {
        if (p->children[i] == NULL)
            continue;
        process_terminate(p->children[i]);
        process_continue(p->children[i]); // a paused one ends when it resumes
    }
    int64_t deadline_ms = clock_now_ms() + END_MS;
    for (size_t i = 0; i < p->table.count; i++) {
        if (p->children[i] != NULL)
            process_wait(p->children[i], deadline_ms, NULL);
        process_free(p->children[i]); // kills it if it has not ended
    }
}

static void see_deaths(struct playground *p)
{
    for (size_t i = 0; i < p->table.count; i++)
        p->table.servers[i].dead =
            p->children[i] != NULL && // NULL: it could not be started
            process_wait(p->children[i], clock_now_ms(), NULL) == ERR_OK;
}

// --- Joining ---------------------------------------------------------------

// A server that has ended; NULL: all are alive.
static const char *dead_one(struct playground *p)
{
    see_deaths(p);
    for (size_t i = 0; i < p->table.count; i++)
        if (p->table.servers[i].dead)
            return p->table.servers[i].name;
    return NULL;
}

// All groups join, as long as all servers are alive and no signal arrives.
static int join_all(struct playground *p)
{
    const struct master_clerk_spec masters = masters_of(p->options);
    struct joining *joining = NULL;
    int err = joining_start(&p->table, &masters, ask_ms(p->options), &joining);
    if (err != ERR_OK)
        return err;
    while (joining_runs(joining)) { // ends: in time
        if (process_interrupted() != 0 || dead_one(p) != NULL)
            node_cancel(p->node);
        clock_sleep_ms(LOOK_MS);
    }
    return joining_end(joining);
}

// --- Clients ---------------------------------------------------------------

static void do_one(void *clerk, struct random *r, int64_t timeout_ms)
{
    char key[16];
    snprintf(key, sizeof key, "key%d", (int)random_below(r, KEYS));
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = random_below(r, 2) == 0 ? KV__KIND__GET : KV__KIND__PUT;
    op.key.data = (uint8_t *)key;
    op.key.len = strlen(key);
    op.value = op.key;
    uint32_t attempts;
    Kv__Answer *answer =
        clerk_kind.run(clerk, &op, clock_now_ms() + timeout_ms, &attempts);
    if (answer != NULL)
        kv__answer__free_unpacked(answer, NULL);
}

static void run_client(void *arg)
{
    struct client *c = arg;
    const struct master_clerk_spec masters = masters_of(c->playground->options);
    void *clerk = clerk_kind.start(c->node, &masters);
    struct random r;
    random_init(&r, random_seed());
    while (!atomic_load(&c->playground->ending)) { // ends: with all the rest
        do_one(clerk, &r, ask_ms(c->playground->options));
        clock_sleep_ms(REST_MS);
    }
    clerk_kind.stop(clerk);
}

static int start_client(struct playground *p, size_t i)
{
    struct client *c = &p->clients[i];
    c->playground = p;
    char *name = xasprintf("k%zu", i + 1);
    int err = node_open(p->place.folder, name, false, &c->node);
    free(name);
    if (err != ERR_OK)
        return err;
    return thread_start("client", run_client, c, &c->thread);
}

static void end_clients(struct playground *p)
{
    atomic_store(&p->ending, true);
    for (size_t i = 0; i < PLAYGROUND_CLIENTS_MAX; i++)
        if (p->clients[i].node != NULL)
            node_cancel(p->clients[i].node);
    for (size_t i = 0; i < PLAYGROUND_CLIENTS_MAX; i++) {
        thread_join(p->clients[i].thread);
        node_close(p->clients[i].node);
    }
}

// --- Start and end ---------------------------------------------------------

// Explains why the cluster cannot start, before its logs are removed. Returns
// the exit status.
static int tell_why(struct playground *p, int err)
{
    if (process_interrupted() != 0)
        return EXIT_SIGNAL + process_interrupted();
    const char *dead = dead_one(p);
    if (dead == NULL)
        return program_complain(
            &lab4_program, EXIT_FAILED,
            xasprintf("cannot start the cluster: %s", err_text(err)));
    char *log = place_log(&p->place, dead);
    char *end = joining_log_end(p->place.folder, file_name_of(log));
    char *why = xasprintf("cannot start the cluster: %s has ended, and this is "
                          "the end of its log:\n%s",
                          dead, end);
    free(log);
    free(end);
    return program_complain(&lab4_program, EXIT_FAILED, why);
}

static int start_all(struct playground *p)
{
    int err = ERR_OK;
    for (size_t group = 0; group <= p->options->groups && err == ERR_OK;
         group++)
        err = start_group(p, group);
    if (err == ERR_OK)
        err = join_all(p);
    for (size_t i = 0; i < p->options->clients && err == ERR_OK; i++)
        err = start_client(p, i);
    return err == ERR_OK ? 0 : tell_why(p, err);
}

// Shows the table until a signal arrives, or the output is closed. Returns the
// exit status: 0 if the output is closed, which program_main reports.
static int watch(struct playground *p)
{
    int64_t next_ms = clock_now_ms();
    while (process_interrupted() == 0 && !ferror(stdout)) {
        if (clock_now_ms() >= next_ms) {
            see_deaths(p);
            table_show(&p->table, SHOW_MS / 4);
            next_ms += SHOW_MS;
        }
        clock_sleep_ms(LOOK_MS);
    }
    return ferror(stdout) ? 0 : EXIT_SIGNAL + process_interrupted();
}

int command_cluster(const struct arguments *arguments)
{
    // STAFF BEGIN
    const struct options *o = options_of(arguments);
    struct engine_spec log = {};
    char *wrong = raft_engine_options(o->log, o->disk, o->start, &log);
    if (wrong == NULL)
        wrong = place_check_groups(o);
    if (wrong != NULL)
        return program_complain(&lab4_program, EXIT_USAGE, wrong);
    // STAFF END
    process_interrupted(); // from now on, signals end the program cleanly
    struct playground *p = xcalloc(1, sizeof *p);
    p->options = options_of(arguments);
    p->program = process_own_path();
    int status = place_claim(&p->place, p->options->cluster);
    // STAFF BEGIN
    // This comes after the claim, whose directory may contain it.
    if (status == 0 && log.disk != NULL)
        folder_make(log.disk); // if that fails, the servers say why
    // STAFF END
    if (status == 0)
        status = program_join(&lab4_program, p->place.folder, "k", &p->node);
    if (status == 0) {
        table_init(&p->table, p->node, p->place.folder);
        status = start_all(p);
    }
    if (status == 0)
        status = watch(p);
    end_clients(p);
    end_children(p);
    node_close(p->node);
    place_release(&p->place, &p->table);
    free(p->program);
    free(p);
    return status;
}
