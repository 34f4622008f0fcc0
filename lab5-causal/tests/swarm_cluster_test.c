// Lab 5: the store under generated faults (grading/swarm.h).
#include <string.h>

#include "grading/swarm.h"
#include "lab5-causal/tests/clients.h"

enum {
    PHASE_OPERATIONS = 300, // the checker's time grows with their square
    WRITTEN_MAX = 3 << 20,  // bytes of padding in a run
    SPREAD_KEY = 9,         // clients use lower ones
};

// "Lasting faults" in the assignment.
static const struct swarm_promise promise = {
    .groups = {{"s1 s2 s3 s4 s5", SWARM_ONE}},
    .clients = "c1 c2 c3 c4 c5 c6",
    .answer_ticks = SOON,
    .slow_ticks = 5,
};

struct users {
    struct run *r;
    int keys, put_percent, rest;
    int padding, written; // bytes: of a value, at most; of all so far
    int settled; // so many clients stay with their servers; the others roam
    int servers[SERVERS_MAX]; // that they use now
    int server_count;
    struct {
        uint64_t rolls, begun, answered;
    } of[CLIENTS + 1];
};

static const char *const client_names[CLIENTS + 1] = {"c0", "c1", "c2", "c3",
                                                      "c4", "c5", "c6"};

// --- The clients -----------------------------------------------------------

static int roll(struct users *u, int client, int n)
{
    return (int)swarm_roll(u->r->c, client_names[client], ++u->of[client].rolls,
                           (uint64_t)n);
}

static bool begin_operation(struct users *u, int client)
{
    int place = client <= u->settled ? client : roll(u, client, SERVERS_MAX);
    int server = u->servers[place % u->server_count];
    bool put = roll(u, client, 100) < u->put_percent;
    int key = roll(u, client, u->keys);
    u->r->padding =
        put && u->written < WRITTEN_MAX ? roll(u, client, u->padding + 1) : 0;
    u->written += u->r->padding;
    if (!swarm_grants(client_names[client], ++u->of[client].begun,
                      put ? "Put" : "Get")) {
        u->of[client].answered++;
        return false;
    }
    run_start(u->r, put, client, server, key);
    return true;
}

static int number_of(const char *client)
{
    return client[1] - '0';
}

// "Behind" is an answer too: a session's past may be at a server that is down.
static bool is_idle(void *users, const char *name)
{
    struct users *u = users;
    int client = number_of(name);
    int running = u->r->users[client].running;
    if (!run_is_idle(u->r, client))
        return false;
    if (running != NONE && u->r->ops[running].outcome != UNKNOWN)
        u->of[client].answered++;
    return true;
}

static void step(void *users)
{
    struct users *u = users;
    for (int client = 1; client <= CLIENTS; client++)
        if (is_idle(u, client_names[client]) && roll(u, client, u->rest) == 0)
            begin_operation(u, client);
}

// A client sends each request once, so waiting long for a lost one is useless.
static bool begin(void *users, const char *client, int ticks)
{
    struct users *u = users;
    u->r->timeout_ticks = ticks < SOON / 2 ? ticks : SOON / 2;
    return begin_operation(u, number_of(client));
}

static uint64_t answered(void *users, const char *client)
{
    return ((const struct users *)users)->of[number_of(client)].answered;
}

static void rely_on(void *users, const char *healthy)
{
    struct users *u = users;
    u->server_count = 0;
    for (int s = 1; s <= u->r->servers; s++)
        if (healthy == NULL || strstr(healthy, server_names[s]) != NULL)
            u->servers[u->server_count++] = s;
}

static void judge(void *users)
{
    recording_judge(((struct users *)users)->r->recording);
}

// --- The test --------------------------------------------------------------

// 2.4: a write reaches all healthy servers, while the clients keep writing.
static void expect_spread(struct swarm *s, struct users *u)
{
    struct run *r = u->r;
    int from = u->servers[roll(u, 0, u->server_count)];
    int timeout_ticks = r->timeout_ticks;
    r->timeout_ticks = SOON;
    int put = PUT(r, 0, from, SPREAD_KEY);
    int waited = 0;
    for (int i = 0; i < u->server_count; i++)
        for (; !run_sees(r, 0, u->servers[i], put); waited += 4) {
            if (waited >= SOON)
                cluster_fail_waiting(
                    r->c,
                    "v%d, written at s%d, has not reached s%d in "
                    "%d ticks, although these servers are healthy: %s",
                    put, from, u->servers[i], SOON, swarm_healthy(s));
            swarm_pass(s, 4);
        }
    r->timeout_ticks = timeout_ticks;
}

static void survive(struct cluster *c, enum sessions sessions, bool is_played)
{
    int servers = swarm_draws(c, "five servers", 40) ? 5 : 3;
    struct users u = {.r = run_begin(c, servers, sessions)};
    u.keys = swarm_draw(c, "keys", 1, SPREAD_KEY - 1);
    u.put_percent = swarm_draw(c, "percent of Puts", 10, 50);
    u.rest = swarm_draw(c, "ticks between operations", 1, 7);
    u.settled = swarm_draw(c, "clients that stay with a server", 0, CLIENTS);
    u.r->timeout_ticks = swarm_draw(c, "ticks until a client gives up", 5, 19);
    if (!is_played && swarm_draws(c, "padded values", 40))
        u.padding = swarm_draw(c, "bytes of a value", 1 << 10, VALUE_BYTES_MAX);
    rely_on(&u, NULL);
    struct swarm *s = swarm_begin(
        c, &promise,
        (struct swarm_work){.arg = &u,
                            .step = step,
                            .answered = answered,
                            .rely_on = rely_on,
                            .judge = judge,
                            .ticks = PHASE_OPERATIONS * u.rest / CLIENTS,
                            .is_idle = is_idle,
                            .begin = is_played ? begin : NULL,
                            .operations = PHASE_OPERATIONS / 2});
    swarm_age(s);
    while (swarm_next_round(s)) {
        swarm_measure(s);
        swarm_storm(s);
        swarm_expect_recovery(s);
        swarm_outlast(s);
        if (swarm_healthy(s)[0] != '\0')
            expect_spread(s, &u);
        swarm_recover(s);
        expect_spread(s, &u);
    }
    swarm_end(s);
    SETTLE(u.r); // first, so that a wrong stamp hides no wrong answer
    EXPECT_STAMPS(u.r);
    END(u.r);
}

static void converges(struct cluster *c)
{
    survive(c, NO_SESSIONS, false);
}

static void is_causal(struct cluster *c)
{
    survive(c, WITH_SESSIONS, false);
}

static void recovers(struct cluster *c)
{
    survive(c, WITH_SESSIONS, true);
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST(
            "5b", 60, NODES, "2.6", 0, GRADED_SAFETY,
            "the store survives generated faults", converges,
            "No write is lost under any faults. Healthy servers answer, "
            "and converge.",
            .generated = true, .published_seeds = 50),
        CLUSTER_TEST("5c", 60, NODES, "3.1", 0, GRADED_SAFETY,
                     "sessions survive generated faults", is_causal,
                     "The store is causally consistent under any faults.",
                     .generated = true, .published_seeds = 50),
        CLUSTER_TEST("5c", 60, NODES, "3.1", 0, GRADED_SAFETY,
                     "sessions recover under generated clients", recovers,
                     "After long outages the rate of answers comes back, and "
                     "the store is causally consistent.",
                     .generated = true),
    };
    return cluster_main(argc, argv, "lab5 swarm", &lab5, tests, 3);
}
