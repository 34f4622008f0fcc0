// gen_txns.c - generates a random, strictly serializable history. Each
// transaction takes effect between its call and its return, and reports the
// values it read. One violation can be planted: two concurrent transactions
// both read the state from before either, or one reads a stale value.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/linear/program/program.h"

enum plant {
    PLANT_NOTHING,
    PLANT_READ_SKEW,
    PLANT_WRITE_SKEW,
    PLANT_LOST,
    PLANT_STALE,
    PLANTS, // the number of kinds
};

static const char *const plants[] = {"nothing", "read-skew", "write-skew",
                                     "lost-update", "stale"};

// A client's nth value, such as "c3.17". Number 0 means no value.
struct token {
    uint32_t client;
    uint32_t number;
};

struct key {
    struct token now;
    struct token before;
    int64_t since; // when the transaction that wrote `now` returned; INT64_MAX:
                   // it has not returned
};

struct act {
    uint32_t key;
    bool writes;
    struct token found;
};

struct client {
    int64_t call; // when its open transaction was called; 0: it is idle
    bool happened;
    bool unknown;
    bool lost; // its outcome is unknown, and it did not happen
    uint32_t tokens;
    struct act *acts; // act_count entries; owned
};

struct gen {
    FILE *out;
    struct random random;
    uint64_t unknown;
    uint64_t act_count;
    enum plant plant;
    uint64_t plant_from;
    struct client *clients;
    uint64_t client_count;
    struct key *keys;
    uint64_t key_count;
    uint64_t begun;
    uint64_t returned;
    int64_t time;
};

static void begin(struct gen *g, struct client *c)
{
    c->call = ++g->time;
    c->happened = c->lost = false;
    c->unknown = random_below(&g->random, 100) < g->unknown;
    c->tokens++;
    for (uint64_t i = 0; i < g->act_count; i++) {
        struct act *act = &c->acts[i];
        bool fresh;
        do { // ends: there are more keys than accesses
            act->key = (uint32_t)random_below(&g->random, g->key_count);
            fresh = true;
            for (uint64_t k = 0; k < i; k++)
                fresh = fresh && c->acts[k].key != act->key;
        } while (!fresh);
        act->writes = random_below(&g->random, 2) == 0;
    }
    g->begun++;
}

static void happen(struct gen *g, struct client *c)
{
    c->happened = true;
    c->lost = c->unknown && random_below(&g->random, 2) == 0;
    for (uint64_t i = 0; i < g->act_count; i++) {
        struct key *key = &g->keys[c->acts[i].key];
        c->acts[i].found = key->now;
        if (!c->acts[i].writes || c->lost)
            continue;
        key->before = key->now;
        key->now = (struct token){(uint32_t)(c - g->clients), c->tokens};
        key->since = INT64_MAX;
    }
}

// --- A violation -------------------------------------------------------------

// Finds another client whose open transaction has not taken effect yet.
static struct client *other_open(const struct gen *g, const struct client *c)
{
    for (uint64_t i = 0; i < g->client_count; i++)
        if (&g->clients[i] != c && g->clients[i].call != 0 &&
            !g->clients[i].happened && !g->clients[i].unknown)
            return &g->clients[i];
    return NULL;
}

// Runs `c` after another transaction, but lets it read the old value of the
// second key, or of both keys.
static bool plant_pair(struct gen *g, struct client *c)
{
    struct client *other = other_open(g, c);
    if (other == NULL || g->act_count < 2)
        return false;
    uint32_t x = other->acts[0].key;
    uint32_t y = other->acts[1].key;
    struct token old[2] = {g->keys[x].now, g->keys[y].now};
    for (uint64_t i = 0; i < g->act_count; i++)
        c->acts[i] = other->acts[i];
    other->acts[0].writes = true;
    other->acts[1].writes = g->plant == PLANT_READ_SKEW;
    c->acts[0].writes = g->plant == PLANT_LOST;
    c->acts[1].writes = g->plant == PLANT_WRITE_SKEW;
    happen(g, other);
    happen(g, c);
    if (g->plant != PLANT_READ_SKEW)
        c->acts[0].found = old[0];
    c->acts[1].found = old[1];
    return true;
}

// Lets `c` read a value that was overwritten before its call.
static bool plant_stale(struct gen *g, struct client *c)
{
    const struct key *key = &g->keys[c->acts[0].key];
    if (key->since >= c->call || key->before.number == 0)
        return false;
    c->acts[0].writes = false;
    happen(g, c);
    c->acts[0].found = key->before;
    return true;
}

static void happen_somehow(struct gen *g, struct client *c)
{
    bool suits = g->plant != PLANT_NOTHING && g->returned >= g->plant_from &&
                 !c->unknown;
    if (suits &&
        (g->plant == PLANT_STALE ? plant_stale(g, c) : plant_pair(g, c)))
        g->plant = PLANT_NOTHING; // one is enough
    else
        happen(g, c);
}

// --- Output ------------------------------------------------------------------

static void print_act(const struct gen *g, const struct client *c,
                      const struct act *act)
{
    fprintf(g->out, "{\"k\":\"k%" PRIu32 "\"", act->key);
    if (!c->unknown && act->found.number > 0)
        fprintf(g->out, ",\"old\":\"c%" PRIu32 ".%" PRIu32 "\"",
                act->found.client, act->found.number);
    else if (!c->unknown)
        fputs(",\"old\":null", g->out);
    if (act->writes)
        fprintf(g->out, ",\"v\":\"c%" PRIu64 ".%" PRIu32 "\"",
                (uint64_t)(c - g->clients), c->tokens);
    fputc('}', g->out);
}

static void finish(struct gen *g, struct client *c)
{
    fprintf(g->out, "{\"c\":\"c%" PRIu64 "\",\"op\":\"txn\",\"t0\":%" PRId64,
            (uint64_t)(c - g->clients), c->call);
    g->time++;
    if (c->unknown)
        fputs(",\"t1\":null,\"r\":\"maybe\",\"acts\":[", g->out);
    else
        fprintf(g->out, ",\"t1\":%" PRId64 ",\"r\":\"ok\",\"acts\":[", g->time);
    for (uint64_t i = 0; i < g->act_count; i++) {
        struct key *key = &g->keys[c->acts[i].key];
        fputs(i > 0 ? "," : "", g->out);
        print_act(g, c, &c->acts[i]);
        if (c->acts[i].writes && !c->unknown && key->now.number == c->tokens &&
            key->now.client == (uint32_t)(c - g->clients))
            key->since = g->time;
    }
    fputs("]}\n", g->out);
    c->call = 0;
    g->returned++;
}

static void run(struct gen *g, uint64_t wanted)
{
    while (g->returned < wanted) {
        struct client *c =
            &g->clients[random_below(&g->random, g->client_count)];
        if (c->call != 0 && c->happened)
            finish(g, c);
        else if (c->call != 0)
            happen_somehow(g, c);
        else if (g->begun < wanted)
            begin(g, c);
    }
}

// --- Arguments ---------------------------------------------------------------

static char *read_arguments(const struct linear_arguments *a, struct gen *g)
{
    char *bad = linear_gen_percent("unknown", a->unknown, &g->unknown);
    for (int i = 0; i < PLANTS && a->plant != NULL; i++)
        if (strcmp(plants[i], a->plant) == 0)
            g->plant = (enum plant)i;
    if (bad == NULL && a->plant != NULL && g->plant == PLANT_NOTHING)
        bad = xasprintf("--plant is '%s': with --acts it must be one of "
                        "read-skew, write-skew, lost-update, stale",
                        a->plant);
    if (bad == NULL && a->mix != NULL)
        bad = xasprintf("--mix cannot be combined with --acts");
    if (bad == NULL && a->keys <= a->acts)
        bad = xasprintf("--keys must be greater than --acts (%" PRIu64 ")",
                        a->acts);
    return bad;
}

char *linear_gen_txns(const struct linear_arguments *a, FILE *out)
{
    struct gen g = {.client_count = a->clients,
                    .key_count = a->keys,
                    .act_count = a->acts,
                    .plant_from = a->ops - a->ops / 10};
    char *bad = read_arguments(a, &g);
    if (bad != NULL)
        return bad;
    random_init(&g.random, a->seed);
    g.clients = xcalloc(g.client_count, sizeof g.clients[0]);
    g.keys = xcalloc(g.key_count, sizeof g.keys[0]);
    for (uint64_t i = 0; i < g.client_count; i++)
        g.clients[i].acts = xcalloc(g.act_count, sizeof g.clients[i].acts[0]);
    // Buffer the output, so that nothing is printed if planting fails.
    char *text = NULL;
    size_t size = 0;
    g.out = a->plant != NULL ? open_memstream(&text, &size) : out;
    run(&g, a->ops);
    if (a->plant != NULL)
        fclose(g.out);
    if (g.plant == PLANT_NOTHING && size > 0)
        fwrite(text, 1, size, out);
    free(text);
    for (uint64_t i = 0; i < g.client_count; i++)
        free(g.clients[i].acts);
    free(g.clients);
    free(g.keys);
    return g.plant == PLANT_NOTHING
               ? NULL
               : xasprintf("--plant %s: no transaction is suitable; try more "
                           "--ops, --clients or --acts",
                           a->plant);
}
