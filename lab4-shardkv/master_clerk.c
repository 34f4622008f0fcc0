#include "lab4-shardkv/master_clerk.h"

#include <assert.h>
#include <stdlib.h>

#include "common/clerks/calls.h"
#include "common/clerks/probe.h"
#include "common/clerks/servers.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/log.h"
#include "lab4-shardkv/config.h"

struct master_clerk {
    struct caller caller;
    struct servers masters;
    struct session session;
    int64_t missed_tick_ms; // the last call timed out, with this tick; 0: no
    size_t timeouts;        // since the last quick answer
};

struct master_clerk *master_clerk_start(struct node *n,
                                        const struct master_clerk_spec *spec)
{
    struct master_clerk *c = xcalloc(1, sizeof *c);
    c->caller = (struct caller){
        .node = n, .tick_ms = spec->tick_ms, .try_ticks = CALLER_TRY_TICKS};
    servers_init(&c->masters, spec->masters);
    return c;
}

struct rpc_method master_method(Shard__MasterKind kind)
{
    static const char *const names[] = {"Query", "Join", "Leave", "Move",
                                        "Close"};
    assert(kind >= SHARD__MASTER_KIND__QUERY &&
           kind <= SHARD__MASTER_KIND__CLOSE);
    return (struct rpc_method){&shard__master__descriptor, names[kind]};
}

// A Query has no session: it changes nothing.
static void number(struct master_clerk *c, Shard__MasterOperation *op)
{
    bool once = op->kind != SHARD__MASTER_KIND__QUERY;
    op->client = once ? session_client(&c->session) : 0;
    op->sequence = once ? session_next(&c->session) : 0;
}

// One call to a master. Its answer, owned, or NULL. *ran: as caller.h says.
static Shard__MasterAnswer *call_master(struct master_clerk *c,
                                        const Shard__MasterOperation *op,
                                        int64_t deadline_ms, bool *ran)
{
    struct rpc_method method = master_method(op->kind);
    return (Shard__MasterAnswer *)caller_call(&c->caller,
                                              servers_now(&c->masters), &method,
                                              &op->base, deadline_ms, ran);
}

void master_clerk_probe(struct master_clerk *c, int64_t deadline_ms)
{
    Shard__MasterStatusRequest request = SHARD__MASTER_STATUS_REQUEST__INIT;
    const struct probe p = {&c->caller,
                            c->masters.names,
                            c->masters.count,
                            {&shard__master_inspect__descriptor, "Status"},
                            &request.base};
    size_t *at = &c->masters.at; // after a miss, it has moved on already
    *at = c->missed_tick_ms == 0
              ? probe_first(&p, *at, deadline_ms)
              : probe_after_miss(&p, (*at + p.count - 1) % p.count,
                                 c->missed_tick_ms, deadline_ms);
    c->missed_tick_ms = 0;
}

// A server's measured round trip is mostly that of its own group, and the
// masters may be much farther away. So calls get more time once each master has
// had a turn to time out, until one answers quickly again.
static void adapt_timeout(struct master_clerk *c, bool is_answered,
                          bool is_late)
{
    if (is_late && !is_answered)
        c->timeouts++;
    else if (is_answered && !is_late)
        c->timeouts = 0;
    bool is_far = c->timeouts >= c->masters.count;
    c->caller.try_ticks = is_far ? 2 * CALLER_TRY_TICKS : CALLER_TRY_TICKS;
}

// One attempt. The answer if it is final, owned. *ran: an attempt may have run.
// *lost: one may have run, and its session has expired: the outcome is unknown.
static Shard__MasterAnswer *try(struct master_clerk *c,
                                Shard__MasterOperation *op, int64_t deadline_ms,
                                bool *ran, bool *lost)
{
    if (c->missed_tick_ms > 0)
        master_clerk_probe(c, deadline_ms);
    int64_t tick_ms = caller_tick_ms(&c->caller);
    // An earlier failure is a refusal, a crash, or the caller's own deadline.
    int64_t late_ms = clock_now_ms() + CALLER_TRY_TICKS / 2 * tick_ms;
    Shard__MasterAnswer *answer = call_master(c, op, deadline_ms, ran);
    bool is_late = clock_now_ms() >= late_ms;
    adapt_timeout(c, answer != NULL, is_late);
    if (answer == NULL && is_late)
        c->missed_tick_ms = tick_ms;
    if (answer == NULL ||
        answer->status != SHARD__MASTER_STATUS__SESSION_EXPIRED)
        return answer;
    shard__master_answer__free_unpacked(answer, NULL);
    session_expired(&c->session);
    *lost = *ran;
    if (!*lost)
        number(c, op);
    return NULL;
}

Shard__MasterAnswer *master_clerk_run(struct master_clerk *c,
                                      const Shard__MasterOperation *operation,
                                      int64_t deadline_ms)
{
    Shard__MasterOperation op = *operation;
    number(c, &op);
    bool ran = false;
    bool lost = false;
    size_t tries = 0;
    do { // ends: in time
        Shard__MasterAnswer *answer = try(c, &op, deadline_ms, &ran, &lost);
        if (answer != NULL || lost)
            return answer;
        servers_next(&c->masters);
        if (++tries % c->masters.count == 0) // all have been asked
            caller_pause(&c->caller, deadline_ms);
    } while (caller_has_time(&c->caller, deadline_ms));
    return NULL;
}

Shard__Config *master_clerk_query(struct master_clerk *c, uint64_t number,
                                  int64_t deadline_ms)
{
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.kind = SHARD__MASTER_KIND__QUERY;
    op.number = number;
    Shard__MasterAnswer *answer = master_clerk_run(c, &op, deadline_ms);
    if (answer == NULL)
        return NULL;
    Shard__Config *config = answer->config;
    answer->config = NULL;
    shard__master_answer__free_unpacked(answer, NULL);
    if (config == NULL || config_is_sound(config))
        return config;
    log_warn("clerk", "%s sent an invalid configuration",
             servers_now(&c->masters));
    config_free(config);
    return NULL;
}

void master_clerk_stop(struct master_clerk *c)
{
    if (c == NULL)
        return;
    if (session_is_used(&c->session)) {
        Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
        op.kind = SHARD__MASTER_KIND__CLOSE;
        number(c, &op);
        shard__master_answer__free_unpacked(
            call_master(c, &op, caller_close_deadline_ms(&c->caller), NULL),
            NULL);
    }
    servers_release(&c->masters);
    free(c);
}
