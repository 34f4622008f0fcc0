// mix_cluster.c - see mix.h.
#define CLUSTER_NO_PLACES
#include "lab5-causal/tests/mix.h"

#include <assert.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/audit.h"
#include "grading/harness/check/rule.h"

enum {
    UNWRITTEN_KEY = 6,
    REPLY_TICKS = 4,     // "Availability"
    NETWORK_TICKS = 1,   // for a request and its reply, without faults
    POLL_TICKS = 4,      // between two tries to see an awaited write
    NAME_BYTES = 10,     // of a short key, and of a value without its padding
    SPARE_BYTES = 100000 // stay free for small values
};

// Most requests have these keys. k1 is a prefix of k10.
static const int HOT_KEYS[] = {1, 2, 10, LONG_KEY};

struct mix *mix_begin(struct cluster *c, int servers, enum store_step step)
{
    struct mix *m = xcalloc(1, sizeof *m);
    m->r = run_begin(c, servers,
                     step >= STEP_STAMPS ? WITH_SESSIONS : NO_SESSIONS);
    m->step = step;
    wall_clocks_init(&m->clocks, m->r);
    for (int client = 0; client <= CLIENTS; client++)
        m->of[client].kept_get = NONE;
    return m;
}

void mix_end(struct mix *m)
{
    struct run *r = m->r;
    recording_judge(r->recording);
    if (m->step == STEP_STAMPS)
        recording_expect(r->recording, stamps_follow_reads);
    if (m->step == STEP_SESSIONS)
        recording_expect(r->recording, stamps_are_causal);
    audit_with(r->c, NULL);
    for (int i = 0; i < r->count; i++)
        free(r->ops[i].values);
    recording_free(r->recording);
    free(r->paddings);
    free(r);
    free(m);
}

int mix_below(struct mix *m, int n)
{
    return (int)cluster_random(m->r->c, (uint64_t)n);
}

bool mix_chance(struct mix *m, int percent)
{
    return mix_below(m, 100) < percent;
}

int mix_pick_server(struct mix *m)
{
    return 1 + mix_below(m, m->r->servers);
}

int mix_pick_bytes(struct mix *m, int large_percent)
{
    if (!mix_chance(m, large_percent))
        return mix_chance(m, 70) ? 0 : mix_below(m, 2000);
    return mix_chance(m, 25) ? VALUE_BYTES_MAX : mix_below(m, VALUE_BYTES_MAX);
}

// --- One request -------------------------------------------------------------

// Counts a Put against the limits, and returns the padding that still fits.
static int charge_put(struct mix *m, int key, int bytes)
{
    if (m->written + bytes > WRITTEN_MAX - SPARE_BYTES)
        bytes = 0;
    m->written += bytes + NAME_BYTES + (key >= LONG_KEY ? KEY_BYTES_MAX : 0);
    assert(m->written <= WRITTEN_MAX);
    m->puts[key]++;
    return bytes;
}

static void start_request(struct mix *m, bool put, int client, int server,
                          int key)
{
    // Before step 6, the checker must not demand that a Get shows its past.
    if (m->step < STEP_SESSIONS)
        m->r->users[client].previous = NONE;
    m->of[client].begun_ms = cluster_wall_ms(m->r->c, server_names[server]);
    run_start(m->r, put, client, server, key);
}

[[noreturn]] static void fail_unanswered(struct mix *m, int index)
{
    const struct op *o = &m->r->ops[index];
    if (m->step >= STEP_GOSSIP)
        unit_rule("2.2", "A server must reply within 4 ticks, without waiting "
                         "for another server.");
    cluster_fail_waiting(m->r->c,
                         "not available: s%d has not answered #%d, a %s of "
                         "c%d, in %d ticks",
                         o->server, index, o->put ? "Put" : "Get", o->client,
                         m->r->timeout_ticks);
}

// Waits for the client's request, checks its reply, and returns its index.
static int finish_request(struct mix *m, int client)
{
    struct run *r = m->r;
    int index = r->users[client].running;
    char name[] = {'c', (char)('0' + client), '\0'};
    client_wait(r->c, name, 2 * SOON);
    if (!run_is_idle(r, client))
        cluster_fail_waiting(r->c, "c%d's operation has not returned", client);
    const struct op *o = &r->ops[index];
    if (o->outcome == UNKNOWN && !m->is_crash_due)
        fail_unanswered(m, index);
    if (o->outcome == DONE && o->put && m->step >= STEP_STAMPS)
        wall_clocks_judge(&m->clocks, index, m->of[client].begun_ms);
    return index;
}

static int request_until_served(struct mix *m, bool put, int client, int server,
                                int key)
{
    m->r->timeout_ticks = SOON;
    for (int waited = 0;; waited++) { // ends: after SOON ticks
        start_request(m, put, client, server, key);
        int index = finish_request(m, client);
        if (m->r->ops[index].outcome == DONE)
            return index;
        if (waited >= SOON)
            cluster_fail_waiting(m->r->c,
                                 "s%d still answers \"behind\" to c%d after %d "
                                 "ticks; it should have caught up by now",
                                 server, client, SOON);
        cluster_wait_ticks(m->r->c, 1);
    }
}

int mix_put(struct mix *m, int client, int server, int key, int bytes)
{
    m->r->padding = charge_put(m, key, bytes);
    return request_until_served(m, true, client, server, key);
}

int mix_get(struct mix *m, int client, int server, int key)
{
    return request_until_served(m, false, client, server, key);
}

void mix_try_put(struct mix *m, int client, int server, int key)
{
    m->r->padding = charge_put(m, key, 0);
    start_request(m, true, client, server, key);
    finish_request(m, client);
}

void mix_try_get(struct mix *m, int client, int server, int key)
{
    start_request(m, false, client, server, key);
    finish_request(m, client);
}

// --- The mix -----------------------------------------------------------------

static void forget_context(struct user *u, int key)
{
    u->read[key] = NONE;
    u->contexts[key].size = 0;
}

// A new client takes over this name, without any tokens.
static void replace_client(struct mix *m, int client)
{
    struct user *u = &m->r->users[client];
    u->previous = NONE;
    u->servers = 0;
    u->session.size = 0;
    for (int key = 0; key < KEYS; key++)
        forget_context(u, key);
    m->of[client].kept_get = NONE;
}

// By default, a Put has the context of the client's last Get of the key.
static void vary_context(struct mix *m, int client, int key)
{
    struct user *u = &m->r->users[client];
    struct mixer *x = &m->of[client];
    if (x->kept_get == NONE) {
        x->kept_key = key;
        x->kept_get = u->read[key];
        x->kept = u->contexts[key];
    } else if (x->kept_key == key && mix_chance(m, 50)) {
        u->read[key] = x->kept_get;
        u->contexts[key] = x->kept;
        x->kept_get = NONE;
    }
    if (mix_chance(m, 10))
        forget_context(u, key);
}

// Step 5 keeps each client at one server. In the other steps, c1 stays.
static int pick_server_of(struct mix *m, int client)
{
    bool stays = m->step == STEP_STAMPS || client == 1 || mix_chance(m, 40);
    return stays ? 1 + (client - 1) % m->r->servers : mix_pick_server(m);
}

// Returns false if the request was for a server that is absent.
static bool start_random(struct mix *m, bool put, int client, int key)
{
    int server = pick_server_of(m, client);
    if (server == m->absent)
        return false;
    put = put && m->puts[key] < SIBLINGS_MAX;
    if (put) {
        vary_context(m, client, key);
        m->r->padding = charge_put(m, key, mix_pick_bytes(m, 5));
    }
    if (put && !m->has_emptied && mix_chance(m, 10)) {
        m->r->padding = EMPTY;
        m->has_emptied = true;
    }
    start_request(m, put, client, server, key);
    return true;
}

static int pick_key(struct mix *m)
{
    return HOT_KEYS[mix_below(m, sizeof HOT_KEYS / sizeof *HOT_KEYS)];
}

// Several clients use one key at the same time.
static void send_together(struct mix *m)
{
    int key = pick_key(m);
    bool has_started[MIXERS + 1];
    for (int client = 1; client <= MIXERS; client++)
        has_started[client] = start_random(m, mix_chance(m, 40), client, key);
    for (int client = 1; client <= MIXERS; client++)
        if (has_started[client])
            finish_request(m, client);
}

// One client reads a key, or writes it, or does both in turn.
static void send_alone(struct mix *m)
{
    int client = 1 + mix_below(m, MIXERS);
    int key = pick_key(m);
    if (m->step == STEP_SESSIONS && mix_chance(m, 10)) {
        cluster_log(m->r->c, "c%d begins a new session", client);
        replace_client(m, client);
    }
    if (mix_chance(m, 15) && start_random(m, false, client, UNWRITTEN_KEY))
        finish_request(m, client);
    bool reads = mix_chance(m, 80);
    if (reads && start_random(m, false, client, key))
        finish_request(m, client);
    if ((!reads || mix_chance(m, 50)) && start_random(m, true, client, key))
        finish_request(m, client);
}

// Only simulated time is exact enough for the limit of "Availability". A server
// that is about to crash may never reply, so clients give up early then.
static int pick_timeout_ticks(const struct mix *m)
{
    bool is_timed = m->step >= STEP_GOSSIP && world_is_simulated();
    return is_timed || m->is_crash_due ? REPLY_TICKS + NETWORK_TICKS : SOON;
}

void mix_work(struct mix *m, int turns)
{
    m->r->timeout_ticks = pick_timeout_ticks(m);
    for (int i = 0; i < turns; i++) {
        if (mix_chance(m, 15))
            send_together(m);
        else
            send_alone(m);
        if (m->step >= STEP_GOSSIP && mix_chance(m, 40))
            cluster_wait_ticks(m->r->c, 1 + mix_below(m, 2));
    }
    m->r->timeout_ticks = SOON;
}

// --- Reading back ------------------------------------------------------------

void mix_read_server(struct mix *m, int server)
{
    replace_client(m, READER);
    int passes = m->step == STEP_SESSIONS ? 2 : 1;
    for (int pass = 0; pass < passes; pass++)
        for (int key = 0; key < KEYS; key++)
            if (m->puts[key] > 0)
                mix_get(m, READER, server, key);
}

// Reads at all servers. Returns false, and fills *why, if a write is missing.
static bool have_converged(struct mix *m, struct anomaly *why)
{
    struct run *r = m->r;
    int first = r->count;
    for (int key = 0; key < KEYS; key++)
        for (int s = 1; s <= r->servers; s++)
            if (m->puts[key] > 0 && key != BUSY_KEY)
                mix_get(m, 0, s, key);
    for (int i = first; i < r->count; i++)
        r->ops[i].settled = true;
    *why = (struct anomaly){.count = 0};
    bool is_legal = causality.is_legal(r->ops, r->count, why);
    for (int i = first; i < r->count; i++)
        r->ops[i].settled = false;
    if (!is_legal)
        recording_judge(r->recording); // the anomaly may be of another kind
    return is_legal;
}

// A write that never arrives is a wrong answer, but a late one is not. So the
// servers get a second chance first, without any faults.
[[noreturn]] static void fail_as_late(struct mix *m, const struct anomaly *why)
{
    struct run *r = m->r;
    cluster_log(r->c, "the time for convergence is over");
    run_settle(r);
    const struct op *has = &r->ops[why->cited[0]];
    const struct op *lacks = &r->ops[why->cited[1]];
    unit_rule("2.4", "Within 200 ticks, a write must reach every server that "
                     "is connected, directly or through other servers.");
    cluster_fail_waiting(r->c,
                         "a write of k%d, which s%d had, did not reach s%d in "
                         "%d ticks; it arrived only later, when all links "
                         "worked (%s)",
                         has->key, has->server, lacks->server, SOON,
                         why->sentence);
}

// The pauses grow, since reading everything is slow.
void mix_expect_convergence(struct mix *m, bool is_busy)
{
    struct anomaly why;
    int waited = 0;
    do {
        if (waited >= SOON)
            fail_as_late(m, &why);
        int until = waited + waited / 2 + 2 * POLL_TICKS;
        for (; waited < until && waited < SOON; waited += POLL_TICKS) {
            if (is_busy) {
                mix_get(m, 1, 1, BUSY_KEY);
                mix_put(m, 1, 1, BUSY_KEY, 0);
            }
            cluster_wait_ticks(m->r->c, POLL_TICKS);
        }
    } while (!have_converged(m, &why));
}
