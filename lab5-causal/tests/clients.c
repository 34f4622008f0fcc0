// clients.c - see clients.h.
#define CLUSTER_NO_PLACES
#include "lab5-causal/tests/clients.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/audit.h"
#include "grading/harness/check/trial.h"
#include "lab5-causal/api.pb-c.h"

enum {
    AGAIN = 2, // ticks between two tries
};

static const char *const clients[] = {"c0", "c1", "c2", "c3", "c4", "c5", "c6"};
const char *const server_names[] = {"", "s1", "s2", "s3", "s4", "s5"};

static const struct cluster_role roles[] = {
    {.name = "kvd",
     .allows = ALLOW_KILL | ALLOW_RESTART | ALLOW_PAUSE | ALLOW_LOSS |
               ALLOW_SLOW | ALLOW_CUT | ALLOW_SOCKET | ALLOW_CLOCK,
     .serves = true,
     .bytes = "causal.context=gossip.Token causal.session=gossip.Token"},
    {.name = "clerks", .allows = ALLOW_CUT, .clerks = true},
    {.name = NULL},
};

const struct cluster_lab lab5 = {
    "lab5", "lab5", roles,
    "servers crash, pause, are cut off and lose their sockets, but keep their "
    "disks"};

// An audit ends before servers have to converge, so it never demands that.
static void read_back(void *run)
{
    static_assert((int)AUDIT_SIMULATED_TICKS < (int)SOON, "see above");
    struct run *r = run;
    if (!run_is_idle(r, 0))
        return;
    bool was_read[KEYS] = {false};
    for (int i = r->count - 1; i >= 0; i--) {
        int key = r->ops[i].key;
        for (int s = 1; s <= r->servers && !was_read[key]; s++)
            if (!cluster_has_ended(r->c, server_names[s]))
                run_try(r, false, 0, s, key);
        was_read[key] = true;
    }
    run_settle(r);
}

static void judge(void *run)
{
    recording_judge(((struct run *)run)->recording);
}

struct run *run_begin(struct cluster *c, int servers, enum sessions sessions)
{
    struct run *r = xcalloc(1, sizeof *r);
    r->c = c;
    r->servers = servers;
    memcpy(r->names, NODES, (size_t)(3 * servers - 1));
    r->recording = recording_new(c, &causality);
    r->sessions = sessions == WITH_SESSIONS;
    r->timeout_ticks = SOON;
    for (struct user *u = r->users; u <= r->users + CLIENTS; u++) {
        u->running = u->previous = NONE;
        for (int key = 0; key < KEYS; key++)
            u->read[key] = NONE;
    }
    // A lone server has two peers that are down: no rule covers having none.
    int listed = servers == 1 ? 3 : servers;
    for (int s = 1; s <= servers; s++) {
        cluster_step_clock(c, server_names[s],
                           (int64_t)(servers - s) * HOUR_MS);
        cluster_start(
            c, server_names[s], "kvd --peers %.*s --disk disk/s%d --tick %d",
            3 * listed - 1, "s1,s2,s3,s4,s5", s, (int)cluster_tick_ms());
    }
    cluster_start_clerks(c, "c0 c1 c2 c3 c4 c5 c6", " ");
    audit_with(c, &(struct auditor){read_back, judge, r});
    return r;
}

void run_isolate(struct run *r)
{
    cluster_partition(r->c, r->names, r->names, CUT_SILENT);
}

void run_reboot(struct run *r, int server)
{
    cluster_fail_power(r->c, server_names[server]);
    cluster_disarm(r->c, server_names[server]);
    cluster_restart(r->c, server_names[server], DISK_KEPT);
}

// The padding is pseudorandom, seeded by the index, so that it does not
// compress. It begins with characters that careless formats damage. Owned.
static char *value_of(const struct run *r, int index)
{
    static const char awkward[] = "\n%s \"\xc3\xa9";
    int padding = r->paddings[index];
    if (padding == EMPTY)
        return xstrdup("");
    char *value = xasprintf("v%d%*s", index, padding, "");
    size_t size = strnlen(value, VALUE_BYTES_MAX);
    value[size] = '\0';
    char *at = strchrnul(value, ' ');
    if (padding >= (int)sizeof awkward)
        at = mempcpy(at, awkward, sizeof awkward - 1);
    for (uint32_t rng = (uint32_t)index; at < value + size; at++)
        *at = (char)('a' + ((rng = rng * 69069 + 1) >> 16) % 26);
    return value;
}

static int index_of(const struct run *r, const char *value)
{
    long index = value[0] == 'v' ? strtol(value + 1, NULL, 10) : NONE;
    for (int i = 0; value[0] == '\0' && i < r->count; i++)
        if (r->ops[i].put && r->paddings[i] == EMPTY)
            return i;
    if (index < 0 || index >= r->count)
        return NONE;
    char *written = value_of(r, (int)index);
    bool same = strcmp(written, value) == 0;
    free(written);
    return same ? (int)index : NONE;
}

void run_start(struct run *r, bool put, int client, int server, int key)
{
    static const struct rpc_method send = {&causal__clerk__descriptor, "Send"};
    struct user *u = &r->users[client];
    u->running = r->count++;
    Causal__Request request = CAUSAL__REQUEST__INIT;
    r->paddings = xrealloc(r->paddings, (size_t)r->count * sizeof *r->paddings);
    r->paddings[u->running] = r->padding;
    request.key =
        xasprintf("k%0*d", key >= LONG_KEY ? KEY_BYTES_MAX - 1 : 0, key);
    request.value = put ? value_of(r, u->running) : xstrdup("");
    request.session = (ProtobufCBinaryData){u->session.size, u->session.bytes};
    request.context.len = put ? u->contexts[key].size : 0;
    request.context.data = u->contexts[key].bytes;
    Causal__Order order = CAUSAL__ORDER__INIT;
    order.server = (char *)server_names[server];
    order.put = put;
    order.request = &request;
    order.timeout_ms = r->timeout_ticks * cluster_tick_ms();
    client_begin(r->c, clients[client], &send, &order.base);
    client_describe(r->c, clients[client], "%s of k%d at s%d",
                    put ? "Put" : "Get", key, server);
    recording_call(r->recording, clients[client], request.key,
                   put ? request.value : NULL);
    r->ops = recording_ops(r->recording);
    struct op *o = &r->ops[u->running];
    *o = (struct op){.at = o->at,
                     .put = put,
                     .client = client,
                     .server = server,
                     .key = key,
                     .previous = u->previous,
                     .context = put ? u->read[key] : NONE};
    free(request.key);
    free(request.value);
}

static void check_token(struct run *r, ProtobufCBinaryData from)
{
    if (from.len > TOKEN_BYTES_MAX)
        cluster_fail(r->c, "a token has %zu bytes; the limit is %d", from.len,
                     TOKEN_BYTES_MAX);
}

static void keep_token(struct token *t, ProtobufCBinaryData from)
{
    t->size = from.len;
    if (from.len > 0)
        memcpy(t->bytes, from.data, from.len);
}

static void note_reply(struct run *r, struct user *u,
                       const Causal__Reply *reply)
{
    struct op *o = &r->ops[u->running];
    if (reply->refusal[0] != '\0')
        cluster_fail(r->c, "s%d refuses a request within the limits: %.200s",
                     o->server, reply->refusal);
    // First, since an audit must not judge a Get whose values are not noted.
    if (!reply->behind && r->sessions && o->client != 0)
        check_token(r, reply->session);
    if (!reply->behind && !o->put)
        check_token(r, reply->context);
    o->outcome = reply->behind ? BEHIND : DONE;
    o->restarted = cluster_starts(r->c, server_names[o->server]) > 1;
    if (reply->behind && (u->servers & ~(1u << o->server)) == 0)
        cluster_fail(r->c,
                     "not available: s%d answered \"behind\", although c%d has "
                     "used only this server",
                     o->server, o->client);
    if (reply->behind)
        return;
    if (r->sessions && o->client != 0) {
        keep_token(&u->session, reply->session);
        u->previous = u->running;
        u->servers |= 1u << o->server;
    }
    // Part 5c has no stub of its own, and begins with the stamps.
    r->has_stamps =
        r->has_stamps || reply->stamp_ms != 0 || reply->stamp_count != 0;
    if (r->sessions && o->put && !r->has_stamps) {
        trial_unsolved("5c handle_put");
        cluster_fail(r->c, "the reply to a Put has no stamp");
    }
    o->stamp_ms = reply->stamp_ms;
    o->stamp_count = reply->stamp_count;
    if (o->put)
        return;
    keep_token(&u->contexts[o->key], reply->context);
    u->read[o->key] = u->running;
    o->values = xcalloc(reply->n_values + 1, sizeof *o->values);
    for (size_t i = 0; i < reply->n_values; i++)
        o->values[o->count++] = index_of(r, reply->values[i]);
}

bool run_is_idle(struct run *r, int client)
{
    struct user *u = &r->users[client];
    const ProtobufCMessage *reply;
    if (u->running == NONE)
        return true;
    if (client_result(r->c, clients[client], &reply) == CLIENT_RUNNING)
        return false;
    if (reply != NULL)
        note_reply(r, u, (const Causal__Reply *)reply);
    recording_return(r->recording, u->running);
    u->running = NONE;
    return true;
}

static void finish(struct run *r, int client)
{
    client_wait(r->c, clients[client], 2 * SOON);
    if (!run_is_idle(r, client))
        cluster_fail_waiting(r->c, "c%d's operation has not returned", client);
}

int run_try(struct run *r, bool put, int client, int server, int key)
{
    run_start(r, put, client, server, key);
    finish(r, client);
    if (client != 0) // has_converged judges its reads together
        recording_judge(r->recording);
    return r->count - 1;
}

int run_do(struct run *r, bool put, int client, int server, int key)
{
    for (int waited = 0; waited < SOON; waited += AGAIN) {
        int i = run_try(r, put, client, server, key);
        if (r->ops[i].outcome == DONE)
            return i;
        if (r->ops[i].outcome == UNKNOWN)
            cluster_fail_waiting(r->c, "not available: s%d does not answer c%d",
                                 server, client);
        cluster_wait_ticks(r->c, AGAIN);
    }
    cluster_fail_waiting(
        r->c,
        "s%d still answers \"behind\" to c%d; it should have caught up by now",
        server, client);
}

bool run_sees(struct run *r, int client, int server, int put)
{
    int g = run_do(r, false, client, server, r->ops[put].key);
    for (int i = 0; i < r->ops[g].count; i++)
        if (r->ops[g].values[i] == put)
            return true;
    return false;
}

void run_await(struct run *r, int client, int server, int put)
{
    for (int waited = 0; waited < SOON; waited += AGAIN) {
        if (run_sees(r, client, server, put))
            return;
        cluster_wait_ticks(r->c, AGAIN);
    }
    cluster_fail_waiting(r->c,
                         "v%d, written at s%d, has not reached s%d in %d ticks",
                         put, r->ops[put].server, server, SOON);
}

// Reads `key` at all servers. If `last`, a difference fails the test.
static bool has_converged(struct run *r, int key, bool last)
{
    for (int s = 1; s <= r->servers; s++)
        run_do(r, false, 0, s, key);
    for (int s = 1; s <= r->servers; s++)
        r->ops[r->count - s].settled = true;
    if (last)
        recording_judge(r->recording);
    struct anomaly why = {.count = 0};
    bool converged = causality.is_legal(r->ops, r->count, &why);
    for (int s = 1; s <= r->servers; s++)
        r->ops[r->count - s].settled = false;
    if (!converged)
        recording_judge(r->recording);
    return converged;
}

void run_settle(struct run *r)
{
    cluster_heal(r->c);
    cluster_clear(r->c);
    r->timeout_ticks = SOON;
    for (int client = 1; client <= CLIENTS; client++)
        finish(r, client);
    bool used[KEYS] = {false};
    for (int i = 0; i < r->count; i++)
        used[r->ops[i].key] = true;
    int waited = 0;
    for (int key = 0; key < KEYS; key++)
        while (used[key] && !has_converged(r, key, waited >= SOON)) {
            waited += 4 * AGAIN;
            cluster_wait_ticks(r->c, 4 * AGAIN);
        }
}

void run_end(struct run *r)
{
    run_settle(r);
    recording_judge(r->recording);
    audit_with(r->c, NULL);
    for (int i = 0; i < r->count; i++)
        free(r->ops[i].values);
    recording_free(r->recording);
    free(r->paddings);
    free(r);
}
