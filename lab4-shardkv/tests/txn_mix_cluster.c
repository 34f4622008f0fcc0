#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/txn_mix.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/recorder.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/txn_clients.h"

enum {
    USERS_MAX = 32,
    // The keys have numbers. Clients that are limited to some shards have the
    // second range, so that no other client locks their keys.
    RANGE = 4096,
    KEYS = 3 * RANGE, // the third is a margin
    HOT_KEYS_MAX = 31,
    USUAL_OPS_MAX = 4,
    VALUE_SIZE = 16, // "u12.345"
    LARGE_KEYS = OPS_BYTES_MAX / OPS_FOUND_MAX,
    LARGE_BYTES = OPS_FOUND_MAX - KEY_SIZE, // of each value
    PHASE_OPERATIONS = 250,
};

struct key {
    char name[KEY_SIZE];   // "": no client has used the key
    char seen[VALUE_SIZE]; // the value in the latest answer; "": none
};

// What an operation does with one key.
struct access {
    struct key *key;
    bool has_condition;
    char expected[VALUE_SIZE]; // "": that the key is absent
    char value[VALUE_SIZE];    // "": it only reads
};

struct user {
    char name[KEY_SIZE];
    bool is_plain; // it runs Gets and Puts
    bool runs;
    struct access accesses[OPS_MAX];
    struct linear_act acts[OPS_MAX];
    size_t count;
    uint64_t begun, answered, rolls;
};

struct mix {
    struct cluster *c;
    struct recorder *recorder;
    struct user users[USERS_MAX];
    size_t user_count;
    struct key keys[KEYS];
    unsigned first_key, key_count, ops_max;
    unsigned write_percent, condition_percent;
    unsigned shards; // that the next operation may use
};

static struct mix *starting; // for start_users, which has no argument for it

static struct user *user_of(struct mix *m, const char *name)
{
    for (size_t i = 0; i < m->user_count; i++)
        if (strcmp(m->users[i].name, name) == 0)
            return &m->users[i];
    ck_assert_msg(m->user_count < USERS_MAX, "the test has too many clients");
    struct user *u = &m->users[m->user_count++];
    snprintf(u->name, sizeof u->name, "%s", name);
    return u;
}

// --- Beginning an operation --------------------------------------------------

static unsigned roll(struct mix *m, struct user *u, unsigned n)
{
    return (unsigned)swarm_roll(m->c, u->name, ++u->rolls, n);
}

static struct key *draw_key(struct mix *m, struct user *u)
{
    unsigned number = m->first_key + roll(m, u, m->key_count);
    if (m->shards != ALL_SHARDS)
        number += RANGE;
    char name[KEY_SIZE];
    do // ends: the hash meets each shard within the margin
        snprintf(name, sizeof name, "t%05u", ++number);
    while ((m->shards >> config_shard_of(slice_text(name), SHARDS) & 1) == 0);
    memcpy(m->keys[number].name, name, sizeof name);
    return &m->keys[number];
}

static void draw_access(struct mix *m, struct user *u)
{
    struct access a = {.key = draw_key(m, u)};
    for (size_t i = 0; i < u->count; i++)
        if (u->accesses[i].key == a.key)
            return;
    if (roll(m, u, 100) < m->write_percent)
        snprintf(a.value, sizeof a.value, "%.4s.%u", u->name,
                 (unsigned)u->begun);
    a.has_condition = !u->is_plain && roll(m, u, 100) < m->condition_percent;
    memcpy(a.expected, a.key->seen, sizeof a.expected);
    u->accesses[u->count++] = a;
}

static int by_key(const void *a, const void *b)
{
    return strcmp(((const struct access *)a)->key->name,
                  ((const struct access *)b)->key->name);
}

// Begins the operation that u->accesses describe, and records its call.
static void call(struct mix *m, struct user *u, int ticks)
{
    struct txn_op ops[OPS_MAX];
    qsort(u->accesses, u->count, sizeof *u->accesses, by_key);
    for (size_t i = 0; i < u->count; i++) {
        const struct access *a = &u->accesses[i];
        bool writes = a->value[0] != '\0';
        ops[i] = (struct txn_op){a->key->name, NULL, writes ? a->value : NULL};
        u->acts[i] =
            (struct linear_act){.key = recorder_key(m->recorder, a->key->name),
                                .writes = writes,
                                .written = slice_text(a->value)};
        if (!a->has_condition)
            continue;
        bool exists = a->expected[0] != '\0';
        ops[i].expected = exists ? a->expected : absent;
        u->acts[i].seen = exists ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
        u->acts[i].found = slice_text(a->expected);
    }
    if (u->is_plain)
        kv_begin_claiming(m->c, u->name,
                          u->acts[0].writes ? KV__KIND__PUT : KV__KIND__GET,
                          u->accesses[0].key->name, u->acts[0].written, ticks);
    else
        txn_begin_for(m->c, u->name, ops, u->count, ticks);
    recorder_call_txn(m->recorder, u->name, u->acts, u->count);
    u->runs = true;
}

static bool begin(void *mix, const char *client, int ticks)
{
    struct mix *m = mix;
    struct user *u = user_of(m, client);
    u->rolls = ++u->begun * 4 * OPS_MAX; // so one that is left out shifts none
    if (!swarm_grants(client, u->begun,
                      u->is_plain ? "Get or Put" : "transaction")) {
        u->answered++;
        return false;
    }
    u->count = 0;
    for (unsigned n = u->is_plain ? 1 : 1 + roll(m, u, m->ops_max); n > 0; n--)
        draw_access(m, u);
    call(m, u, ticks);
    return true;
}

// --- Its end -----------------------------------------------------------------

// Returns whether the access's condition holds, if it has one.
static bool note_found(struct user *u, size_t i, bool exists,
                       ProtobufCBinaryData value)
{
    const struct access *a = &u->accesses[i];
    u->acts[i].seen = exists ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
    u->acts[i].found = slice_of(value.data, value.len);
    snprintf(a->key->seen, VALUE_SIZE, "%.*s", (int)value.len,
             value.len > 0 ? (const char *)value.data : "");
    return !a->has_condition ||
           slice_equal(u->acts[i].found, slice_text(a->expected));
}

static enum linear_outcome end_plain(struct mix *m, struct user *u)
{
    const Kv__Answer *answer = kv_end(m->c, u->name);
    if (answer == NULL)
        return kv_did_not_run(m->c, u->name) ? LINEAR_FAILED : LINEAR_MAYBE;
    if (answer->status != KV__STATUS__NO_KEY)
        kv_done(m->c, u->name);
    if (!u->acts[0].writes)
        note_found(u, 0, answer->found, answer->value);
    return LINEAR_OK;
}

static enum linear_outcome end_transaction(struct mix *m, struct user *u)
{
    const Txn__Answer *answer = txn_end(m->c, u->name);
    if (answer == NULL)
        return txn_did_not_run(m->c, u->name) ? LINEAR_FAILED : LINEAR_MAYBE;
    bool is_ok = txn_expect_decided(m->c, u->name, answer, u->count);
    for (size_t i = 0; i < answer->n_found; i++) {
        size_t place = is_ok ? i : answer->refused;
        if (note_found(u, place, answer->found[i]->found,
                       answer->found[i]->value) != is_ok)
            cluster_fail_answer(
                m->c,
                "the transaction of %s got %s, but its condition on %s %s",
                u->name, is_ok ? "OK" : "FAILED", u->accesses[place].key->name,
                is_ok ? "did not hold" : "held");
    }
    return is_ok ? LINEAR_OK : LINEAR_NO;
}

static bool is_idle(void *mix, const char *client)
{
    struct mix *m = mix;
    struct user *u = user_of(m, client);
    if (!u->runs)
        return true;
    if (client_result(m->c, client, NULL) == CLIENT_RUNNING)
        return false;
    u->runs = false;
    for (size_t i = 0; i < u->count; i++)
        u->acts[i].seen = LINEAR_SAW_UNKNOWN;
    enum linear_outcome outcome =
        u->is_plain ? end_plain(m, u) : end_transaction(m, u);
    bool is_answered = outcome == LINEAR_OK || outcome == LINEAR_NO;
    u->answered += is_answered;
    recorder_return_txn(m->recorder, client, outcome,
                        is_answered ? u->acts : NULL);
    for (size_t i = 0; i < u->count && outcome == LINEAR_OK; i++)
        if (u->acts[i].writes)
            memcpy(u->accesses[i].key->seen, u->accesses[i].value, VALUE_SIZE);
    return true;
}

// --- All clients -------------------------------------------------------------

static uint64_t answered(void *mix, const char *client)
{
    return user_of(mix, client)->answered;
}

static bool limit(void *mix, unsigned shards)
{
    ((struct mix *)mix)->shards = shards;
    return true;
}

static void rest(void *mix, struct cluster *c)
{
    struct mix *m = mix;
    for (struct user *u = m->users; u < m->users + m->user_count; u++) {
        client_wait(c, u->name, 2 * PROMISED_TICKS);
        if (!is_idle(m, u->name))
            client_fail_unanswered(c, u->name);
    }
}

static void read_all(struct mix *m)
{
    struct user *u = user_of(m, SWARM_READER);
    for (size_t next = 0; next < KEYS;) {
        for (u->count = 0; next < KEYS && u->count < OPS_MAX; next++)
            if (m->keys[next].name[0] != '\0')
                u->accesses[u->count++] =
                    (struct access){.key = &m->keys[next]};
        if (u->count == 0)
            return;
        call(m, u, PROMISED_TICKS);
        rest(m, m->c);
        txn_answer(m->c, u->name);
    }
}

// Owned.
static char *large_value(void)
{
    return memset(xcalloc(LARGE_BYTES + 1, 1), 'x', LARGE_BYTES);
}

// One transaction of nearly OPS_BYTES_MAX, on keys that no other client uses.
static void write_largest(struct cluster *c)
{
    char *value = large_value();
    struct txn_op ops[LARGE_KEYS];
    for (unsigned i = 0; i < LARGE_KEYS; i++)
        ops[i] = (struct txn_op){key_in(2 * i), NULL, value};
    txn_run(c, SWARM_READER, ops, LARGE_KEYS, TXN__STATUS__OK);
    free(value);
}

static void expect_largest(struct cluster *c)
{
    char *value = large_value();
    for (unsigned i = 0; i < LARGE_KEYS; i++)
        txn_run(c, SWARM_READER, &(struct txn_op){key_in(2 * i), value, NULL},
                1, TXN__STATUS__OK);
    free(value);
}

// Every third process runs Gets and Puts, in most seeds.
static void start_users(struct cluster *c, const char *names, int process)
{
    if (process % 3 != 1 || !swarm_draws(c, "Gets and Puts", 70)) {
        start_txn_clients(c, names);
        return;
    }
    start_clerks(c, names);
    char *list = xstrdup(names);
    for (char *rest = list; rest != NULL;)
        user_of(starting, strsep(&rest, " "))->is_plain = true;
    free(list);
}

// With few keys, transactions wait for each other. With many they do not, so
// that much unfinished work can pile up.
static void draw_shapes(struct mix *m)
{
    struct cluster *c = m->c;
    m->key_count = (unsigned)swarm_draw(c, "keys", 2, HOT_KEYS_MAX);
    m->ops_max =
        (unsigned)swarm_draw(c, "keys of a transaction", 2, USUAL_OPS_MAX);
    if (swarm_draws(c, "thousands of keys", 20)) {
        m->key_count = RANGE;
        m->ops_max =
            (unsigned)swarm_draw(c, "keys of a wide transaction", 2, OPS_MAX);
    }
    m->first_key =
        (unsigned)swarm_roll(c, "first key", 0, RANGE - m->key_count + 1);
    m->write_percent = (unsigned)swarm_draw(c, "percent of writes", 25, 99);
    m->condition_percent =
        (unsigned)swarm_draw(c, "percent of conditions", 4, 63);
}

void operate_mix(struct cluster *c, struct swarm_bounds bounds)
{
    struct operated *o = operated_begin(c, bounds);
    struct mix *m = xcalloc(1, sizeof *m);
    m->c = c;
    m->recorder =
        recorder_begin(c, "the transactions are not strictly serializable");
    cluster_judge_first(c, recorder_judge_so_far, m->recorder);
    draw_shapes(m);
    starting = m;
    swarm_start_clients(c, SWARM_USERS, start_users);
    start_txn_clients(c, SWARM_READER);
    bool has_largest =
        world_is_simulated() && swarm_draws(c, "the largest transaction", 5);
    if (has_largest)
        write_largest(c);
    struct swarm_work work = {.arg = m,
                              .answered = answered,
                              .data_bytes = has_largest ? OPS_BYTES_MAX : 0,
                              .is_idle = is_idle,
                              .begin = begin,
                              .operations = PHASE_OPERATIONS};
    operated_run(o, (struct shard_clients){.work = work,
                                           .rest = rest,
                                           .limit = limit,
                                           .has_transactions = true});
    read_all(m);
    if (has_largest)
        expect_largest(c);
    cluster_judge_first(c, NULL, NULL);
    recorder_end(m->recorder);
    free(m);
}
