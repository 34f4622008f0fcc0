// drawn_load.c - gives each seed a different load, and connects that load to
// the fault generator (grading/swarm.h).
//
// A *load* (load.c) keeps key/value clients busy with random operations. One
// bug needs many Appends to one key, and another needs megabytes of data. So
// the seed decides the number of keys, the mix of operations, the size of
// values and the pace. A test uses this file as follows:
//
//     struct load *l = load_begin_drawn(c, "c1 c2 c3", "c4");
//     swarm_run(c, &promise, load_as_work(l));   // injects faults meanwhile
//     load_end(l);                               // c4 reads all keys
//
// After load_begin_played instead, the generator *plays* the clients: it
// decides when each operation begins and how long it may take.
//
// swarm_draw(c, name, least, most) returns a number, with all orders of
// magnitude equally likely. swarm_draws(c, name, percent) is true in that share
// of seeds. The name seeds the draw, so changing it changes every run.
#define CLUSTER_NO_PLACES // failures name the test's line, not one of this file
#include <stdlib.h>
#include <string.h>

#include "common/kv/store.h"
#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/workload/load_private.h"

enum {
    REST_MAX = 31, // the most ticks between two operations of a client
    FEW_KEYS = 6,  // with so few keys, clients often use the same one

    // Sizes, in bytes:
    VALUE_MAX = 1000 << 10, // the largest Put; it leaves room for Appends
    VALUE_MAX_PROCESSES = 16 << 10, // the same outside the simulation
    // The limit on all values together. They have to fit into one message,
    // since students who design their own protocol may send them that way.
    DATA_MAX = 6 << 20,
    TICK_BYTES = 640 << 10,  // the most that all clients write in a tick
    APPENDED_MAX = 1 << 10,  // what Appends add to a value between two Puts
    LARGE_MIN = 128 << 10,   // the smallest "large value" of a played load
    AWKWARD_DATA = 64 << 10, // an allowance for what kv_put_awkward writes

    // To bound the time of a test, a phase of the generator ends after about
    // this many operations. An operation counts once more for every
    // OPERATION_BYTES of its value.
    PHASE_OPERATIONS = 1200,
    OPERATION_BYTES = 8 << 10,
    PLAYED_OPERATIONS = 400, // PHASE_OPERATIONS for a played load
};

// --- Drawing ---------------------------------------------------------------

// Returns the names in `list` whose nodes have been started, and adds their
// number to *count. The caller frees the string.
static char *started_clients(struct cluster *c, const char *list, int *count)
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

// Draws a load of mostly Puts, with so much data that a state transfer takes
// many messages.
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
    // A client begins its next operation after 0 to `rest` ticks, so after
    // half of that on average. This value limits the writes to about TICK_BYTES
    // in a tick.
    spec->rest = 2 * (clients * spec->value_bytes / TICK_BYTES);
}

// Draws the number of keys and the mix of operations. Most are usually Appends,
// since these show best which operations have run, and how often. The spec has
// no field for Puts: they are the remainder.
static void draw_operations(struct cluster *c, struct load_spec *spec)
{
    spec->keys = (unsigned)swarm_draw(c, "keys", 1, 2 * FEW_KEYS);
    spec->get_percent = (unsigned)swarm_draw(c, "percent of Gets", 8, 63);
    int puts = swarm_draw(c, "percent of Puts", 2, 31);
    spec->append_percent = 100 - spec->get_percent - (unsigned)puts;
}

// Draws the usual load, whose values are small.
static void draw_small(struct cluster *c, struct load_spec *spec)
{
    if (swarm_draws(c, "padded values", 20))
        spec->value_bytes = swarm_draw(c, "bytes of a value", 16, 16 << 10);
    draw_operations(c, spec);
    bool is_hurried = swarm_draws(c, "hurried clients", 25);
    spec->rest = swarm_draw(c, "ticks between operations", is_hurried ? 0 : 4,
                            is_hurried ? 3 : REST_MAX);
}

// In most seeds, makes one or more clients give up early, except while the
// generator demands answers (rely_on).
static void draw_impatience(struct cluster *c, struct load *l)
{
    if (!swarm_draws(c, "impatient clients", 70))
        return;
    int count = (int)l->worker_count;
    int patient = swarm_draw(c, "patient clients", 0, count - 1);
    for (int i = patient; i < count; i++)
        l->workers[i].has_short_deadlines = true;
}

// Draws a spec, and begins a load of those `clients` that have been started.
// `reader` is the extra client that reads all keys at the end.
static struct load *begin_load(struct cluster *c, const char *clients,
                               const char *reader, bool is_played)
{
    int count = 0;
    char *started = started_clients(c, clients, &count);
    struct load_spec spec = {.clients = started, .reader = reader};
    if (is_played)
        draw_operations(c, &spec);
    else if (swarm_draws(c, "bulk data", 6))
        draw_bulk(c, count, &spec);
    else
        draw_small(c, &spec);
    struct load *l = load_begin(c, &spec);
    l->spec.clients = clients; // the spec must not point to the freed list
    l->is_played = is_played;
    free(started);
    return l;
}

// Begins a load that sets its own pace.
struct load *load_begin_drawn(struct cluster *c, const char *clients,
                              const char *reader)
{
    struct load *l = begin_load(c, clients, reader, false);
    draw_impatience(c, l);
    // A clerk must retry until its deadline, or the test fails.
    l->expects_retries = true;
    // Awkward data has unusual keys and values, such as ones with zero bytes.
    l->has_awkward_data = swarm_draws(c, "awkward data", 15);
    if (l->has_awkward_data)
        kv_put_awkward(c, reader);
    return l;
}

// Begins a load that the generator plays.
struct load *load_begin_played(struct cluster *c, const char *clients,
                               const char *reader)
{
    struct load *l = begin_load(c, clients, reader, true);
    // A client that gives up must report whether its operation may have run.
    for (size_t i = 0; i < l->worker_count; i++)
        l->workers[i].has_short_deadlines = true;
    if (world_is_simulated() && swarm_draws(c, "large values", 25)) {
        load_put_large(
            l, swarm_draw(c, "bytes of a value", LARGE_MIN, STORE_VALUE_MAX));
        load_put_large(l, STORE_VALUE_MAX);
    }
    return l;
}

// Sets the ticks for which a client retries an operation, unless it is
// impatient.
void load_set_patience(struct load *l, int ticks)
{
    l->spec.patience = ticks;
}

// --- The callbacks of struct swarm_work ------------------------------------
// The generator calls `step` once in each tick. If it plays the clients, it
// calls `is_idle` and `begin` instead. It checks progress with `answered`.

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

// `healthy` names the servers that must answer from now on, or is NULL if none
// must. While some must, the load chooses no short deadlines. This does not
// affect a played load, whose timeouts the generator chooses.
static void rely_on(void *load, const char *healthy)
{
    struct load *l = load;
    l->is_patient = healthy != NULL;
}

// Returns the callbacks, and two estimates for the generator. `data_bytes` is
// the most data that a server has to hold. `ticks` is how long the clients take
// for PHASE_OPERATIONS.
struct swarm_work load_as_work(struct load *l)
{
    // Besides the keys' values, a server may hold two for each client: one in a
    // request, and one in the answer that it keeps for retries.
    int64_t values = l->spec.keys + 2 * (int64_t)l->worker_count;
    // One operation of every client counts as `cost` operations. That many
    // begin about every 1 + rest / 2 ticks, which gives `.ticks`.
    int cost =
        (int)l->worker_count * (1 + l->spec.value_bytes / OPERATION_BYTES);
    return (struct swarm_work){
        .arg = l,
        .step = step,
        .answered = answered,
        .rely_on = rely_on,
        .data_bytes = values * (l->spec.value_bytes + APPENDED_MAX) +
                      AWKWARD_DATA + (int64_t)l->large_values * STORE_VALUE_MAX,
        .ticks = PHASE_OPERATIONS * (2 + l->spec.rest) / 2 / cost,
        .is_idle = is_idle,
        .begin = l->is_played ? begin : NULL,
        .operations = PLAYED_OPERATIONS,
    };
}

void load_lose_messages(struct load *l, const char *servers)
{
    const struct swarm_promise promise = {
        .groups = {{servers, SWARM_ALL}},
        .clients = l->spec.clients,
        .answer_ticks = KV_SOON,
        .spared = ~(unsigned)ALLOW_LOSS,
    };
    swarm_run(l->c, &promise, load_as_work(l));
}
