// drawn_load.c - a load that the seed draws, as the work of a swarm.
#define CLUSTER_NO_PLACES
#include <stdlib.h>
#include <string.h>

#include "common/kv/store.h"
#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/workload/load_private.h"

enum {
    REST_MAX = 31, // ticks between a client's operations
    FEW_KEYS = 6,
    // Bytes. The open forms let a service keep all data in one message.
    VALUE_MAX = 1000 << 10, // Appends must still fit
    VALUE_MAX_PROCESSES = 16 << 10,
    DATA_MAX = 6 << 20,
    TICK_BYTES = 640 << 10, // that all clients write in a tick, at most
    SMALL_VALUE = 1 << 10,  // of the Appends that follow a Put
    LARGE_MIN = 128 << 10,
    AWKWARD_DATA = 64 << 10,
    // The cost of a phase: in operations, each of which counts once more for
    // every OPERATION_BYTES.
    PHASE_OPERATIONS = 1200,
    OPERATION_BYTES = 8 << 10,
    PLAYED_OPERATIONS = 400,
};

// --- Drawing ---------------------------------------------------------------

// The names of `list` that were started, which it adds to *count. Owned.
static char *started_of(struct cluster *c, const char *list, int *count)
{
    char *started = xcalloc(strlen(list) + 2, 1);
    char *end = started;
    char *copy = xstrdup(list);
    char *rest = copy;
    for (char *name = strtok_r(copy, " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest))
        if (cluster_starts(c, name) > 0) {
            end = stpcpy(stpcpy(end, name), " ");
            ++*count;
        }
    free(copy);
    return started;
}

// Mostly Puts, of so much data that copying it takes many messages.
static void draw_bulk(struct cluster *c, int clients, struct load_spec *spec)
{
    int most = world_is_simulated() ? VALUE_MAX : VALUE_MAX_PROCESSES;
    spec->value_bytes = swarm_draw(c, "bytes of a value", most / 32, most);
    int keys = DATA_MAX / spec->value_bytes;
    keys = keys < KEYS_MAX ? keys : KEYS_MAX;
    if (swarm_draws(c, "few keys", 40))
        keys = swarm_draw(c, "keys", 1, FEW_KEYS);
    spec->keys = (unsigned)keys;
    spec->get_percent = (unsigned)swarm_draw(c, "percent of Gets", 1, 20);
    spec->append_percent = (unsigned)swarm_draw(c, "percent of Appends", 1, 20);
    spec->rest = 2 * (clients * spec->value_bytes / TICK_BYTES);
}

// Appends show best which operations have run, and how often.
static void draw_operations(struct cluster *c, struct load_spec *spec)
{
    spec->keys = (unsigned)swarm_draw(c, "keys", 1, 2 * FEW_KEYS);
    spec->get_percent = (unsigned)swarm_draw(c, "percent of Gets", 8, 63);
    int puts = swarm_draw(c, "percent of Puts", 2, 31);
    spec->append_percent = 100 - spec->get_percent - (unsigned)puts;
}

static void draw_small(struct cluster *c, struct load_spec *spec)
{
    if (swarm_draws(c, "padded values", 20))
        spec->value_bytes = swarm_draw(c, "bytes of a value", 16, 16 << 10);
    draw_operations(c, spec);
    int least = swarm_draws(c, "hurried clients", 25) ? 0 : 4;
    spec->rest = swarm_draw(c, "ticks between operations", least,
                            least > 0 ? REST_MAX : 3);
}

static void draw_impatience(struct cluster *c, struct load *l)
{
    if (!swarm_draws(c, "impatient clients", 70))
        return;
    int count = (int)l->worker_count;
    int patient = swarm_draw(c, "patient clients", 0, count - 1);
    for (int i = patient; i < count; i++)
        l->workers[i].has_short_deadlines = true;
}

struct load *load_begin_drawn(struct cluster *c, const char *clients,
                              const char *reader)
{
    int count = 0;
    char *started = started_of(c, clients, &count);
    struct load_spec spec = {.clients = started, .reader = reader};
    if (swarm_draws(c, "bulk data", 6))
        draw_bulk(c, count, &spec);
    else
        draw_small(c, &spec);
    struct load *l = load_begin(c, &spec);
    l->spec.clients = clients;
    free(started);
    draw_impatience(c, l);
    l->expects_retries = true;
    l->has_awkward_data = swarm_draws(c, "awkward data", 15);
    if (l->has_awkward_data)
        kv_put_awkward(c, reader);
    return l;
}

struct load *load_begin_played(struct cluster *c, const char *clients,
                               const char *reader)
{
    int count = 0;
    char *started = started_of(c, clients, &count);
    struct load_spec spec = {.clients = started, .reader = reader};
    draw_operations(c, &spec);
    struct load *l = load_begin(c, &spec);
    l->spec.clients = clients;
    free(started);
    l->is_played = true;
    for (int i = 0; i < count;
         i++) // so each says whether an operation may have run
        l->workers[i].has_short_deadlines = true;
    if (world_is_simulated() && swarm_draws(c, "large values", 25)) {
        load_put_large(
            l, swarm_draw(c, "bytes of a value", LARGE_MIN, STORE_VALUE_MAX));
        load_put_large(l, STORE_VALUE_MAX);
    }
    return l;
}

void load_set_patience(struct load *l, int ticks)
{
    l->spec.patience = ticks;
}

// --- As the work of a swarm ------------------------------------------------

static void step(void *load)
{
    load_step(load);
}

static struct worker *worker_of(struct load *l, const char *client)
{
    for (size_t i = 0; i < l->worker_count; i++)
        if (client != NULL && strcmp(l->workers[i].name, client) == 0)
            return &l->workers[i];
    cluster_fail(
        l->c, "swarm_promise.clients names a client that is not in the load");
}

static uint64_t answered(void *load, const char *client)
{
    return worker_of(load, client)->answered;
}

static bool is_idle(void *load, const char *client)
{
    return load_is_idle(load, worker_of(load, client));
}

static bool begin(void *load, const char *client, int ticks)
{
    return load_begin_next(load, worker_of(load, client), ticks);
}

static void rely_on(void *load, const char *healthy)
{
    struct load *l = load;
    l->is_patient = healthy != NULL;
}

struct swarm_work load_as_work(struct load *l)
{
    // A client may have a value under way, and another one as its last answer.
    int64_t values = l->spec.keys + 2 * (int64_t)l->worker_count;
    int cost =
        (int)l->worker_count * (1 + l->spec.value_bytes / OPERATION_BYTES);
    return (struct swarm_work){
        .arg = l,
        .step = step,
        .answered = answered,
        .rely_on = rely_on,
        .data_bytes = values * (l->spec.value_bytes + SMALL_VALUE) +
                      AWKWARD_DATA + (int64_t)l->large_values * STORE_VALUE_MAX,
        .ticks = PHASE_OPERATIONS * (2 + l->spec.rest) / 2 / cost,
        .is_idle = is_idle,
        .begin = l->is_played ? begin : NULL,
        .operations = PLAYED_OPERATIONS,
    };
}
