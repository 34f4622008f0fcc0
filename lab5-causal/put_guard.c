// put_guard.c - see put_guard.h.
#include "lab5-causal/put_guard.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/log.h"
#include "common/runtime/mutex.h"
#include "common/runtime/ticker.h"
#include "lab5-causal/api.pb-c.h"

enum {
    CHECK_MS = 2000,  // for one check of all peers; less than a client waits
    RETRY_MS = 20,    // between two Gets with the same session
    COUNT_BYTES = 20, // of a count in decimal
};

struct put_guard {
    struct put_guard_spec spec;
    struct ticker *ticker;
    atomic_bool is_current;    // the disk lacks no Put that a peer has
    atomic_bool has_counted;   // a Put since the start
    atomic_bool has_uncounted; // a Put or a catch-up since the last raise

    struct mutex lock; // guards the count and its two files
    uint64_t count;
};

// --- The counts ------------------------------------------------------------

// Leaves *count as it is if the file is missing.
static int load_count(struct disk *d, uint64_t *count)
{
    struct buf digits;
    buf_init(&digits, COUNT_BYTES + 1);
    int err = disk_get(d, PUT_GUARD_FILE, &digits);
    if (err == ERR_OK)
        err = buf_append(&digits, "", 1);
    if (err == ERR_OK)
        *count = strtoull((const char *)digits.data, NULL, 10);
    buf_release(&digits);
    return err == ERR_NOT_FOUND ? ERR_OK : err;
}

static int save_count(struct disk *d, uint64_t count)
{
    char *digits = xasprintf("%" PRIu64, count);
    int err = disk_put(d, PUT_GUARD_FILE, slice_text(digits));
    free(digits);
    return err;
}

// The disk comes first, so that a crash does not make it look outdated.
static int raise_count(struct put_guard *g)
{
    mutex_lock(&g->lock);
    int err = save_count(g->spec.server->disk, ++g->count);
    if (err == ERR_OK)
        err = save_count(g->spec.record, g->count);
    mutex_unlock(&g->lock);
    return err;
}

// A disk with data but no count is from a release without this guard, and
// counts as one Put. So does a server that has run with such a release.
static int compare_counts(struct put_guard *g)
{
    const struct put_guard_spec *spec = &g->spec;
    uint64_t recorded = spec->has_run[spec->server->me] ? 1 : 0;
    uint64_t on_disk = spec->is_empty ? 0 : 1;
    int err = load_count(spec->record, &recorded);
    if (err == ERR_OK && !spec->is_empty)
        err = load_count(spec->server->disk, &on_disk);
    g->is_current = on_disk >= recorded;
    g->count = g->is_current ? on_disk : recorded;
    if (err == ERR_OK)
        err = save_count(spec->server->disk, on_disk);
    return err == ERR_OK ? save_count(spec->record, g->count) : err;
}

// --- Catching up -----------------------------------------------------------

// Returns the reply (borrowed from *answer) if `server` has run the Get.
static const Causal__Reply *get_at(const struct put_guard *g, unsigned server,
                                   ProtobufCBinaryData session,
                                   int64_t deadline_ms,
                                   struct rpc_answer *answer)
{
    static const struct rpc_method get = {&causal__store__descriptor, "Get"};
    const struct server_spec *spec = g->spec.server;
    Causal__Request request = CAUSAL__REQUEST__INIT;
    request.key = (char *)"any";
    request.session = session;
    rpc_call(spec->node, spec->names[server], &get, &request.base, deadline_ms,
             answer);
    const Causal__Reply *reply = (const Causal__Reply *)answer->reply;
    if (reply == NULL || reply->behind || reply->refusal[0] != '\0')
        return NULL;
    return reply;
}

static bool await_session(const struct put_guard *g,
                          ProtobufCBinaryData session, int64_t deadline_ms)
{
    const struct server_spec *spec = g->spec.server;
    while (clock_now_ms() < deadline_ms && !node_is_cancelled(spec->node)) {
        struct rpc_answer answer;
        bool is_accepted =
            get_at(g, spec->me, session, deadline_ms, &answer) != NULL;
        rpc_answer_release(&answer);
        if (is_accepted)
            return true;
        clock_sleep_ms(RETRY_MS);
    }
    return false;
}

static bool has_caught_up(const struct put_guard *g, unsigned peer,
                          int64_t deadline_ms)
{
    struct rpc_answer answer;
    const Causal__Reply *reply =
        get_at(g, peer, (ProtobufCBinaryData){0, NULL}, deadline_ms, &answer);
    bool has = reply != NULL && await_session(g, reply->session, deadline_ms);
    rpc_answer_release(&answer);
    return has;
}

// Returns a peer with which this server has not caught up, or NULL.
static const char *awaited_peer(const struct put_guard *g)
{
    const struct server_spec *spec = g->spec.server;
    int64_t deadline_ms = clock_now_ms() + CHECK_MS;
    for (unsigned i = 0; i < spec->count && !g->is_current; i++)
        if (i != spec->me && g->spec.has_run[i] &&
            !has_caught_up(g, i, deadline_ms))
            return spec->names[i];
    return NULL;
}

// --- Puts ------------------------------------------------------------------

// Returns why a Put must not run now (owned), or NULL.
static char *admit_put(struct put_guard *g)
{
    const char *peer = awaited_peer(g);
    if (peer != NULL)
        return xasprintf("its disk was deleted or restored from a copy, so it "
                         "takes no Put until it has caught up with %s; start "
                         "%s if it is down, or use another server",
                         peer, peer);
    if (g->has_counted) {
        g->has_uncounted = true;
        return NULL;
    }
    int err = raise_count(g);
    if (err != ERR_OK)
        return xasprintf("cannot write %s: %s", PUT_GUARD_FILE, err_text(err));
    g->is_current = true;
    g->has_counted = true;
    return NULL;
}

static void count_later_puts(struct put_guard *g)
{
    if (atomic_exchange(&g->has_uncounted, false) && raise_count(g) != ERR_OK)
        g->has_uncounted = true;
}

// It also checks the peers, so they need not be up at the next Put.
static void tick(void *guard)
{
    struct put_guard *g = guard;
    if (!g->is_current && awaited_peer(g) == NULL) {
        g->is_current = true;
        g->has_uncounted = true;
    }
    count_later_puts(g);
}

static void screen_request(void *guard, const char *method,
                           ProtobufCClosure reply, void *call)
{
    if (strcmp(method, "Store.Put") != 0)
        return;
    Causal__Reply answer = CAUSAL__REPLY__INIT;
    answer.refusal = admit_put(guard);
    if (answer.refusal != NULL)
        reply(&answer.base, call);
    free(answer.refusal);
}

int put_guard_start(const struct put_guard_spec *spec, struct put_guard **out)
{
    struct put_guard *g = xcalloc(1, sizeof *g);
    g->spec = *spec;
    mutex_init(&g->lock);
    rpc_server_screen(spec->server->node, screen_request, g);
    int err = compare_counts(g);
    if (err == ERR_OK && !g->is_current)
        log_warn("store", "this disk lacks earlier Puts, so new ones are "
                          "refused until the server has caught up");
    if (err == ERR_OK)
        err = ticker_start("put-guard", spec->server->tick_ms, tick, g,
                           &g->ticker);
    if (err != ERR_OK)
        put_guard_stop(g);
    else
        *out = g;
    return err;
}

void put_guard_stop(struct put_guard *g)
{
    if (g == NULL)
        return;
    ticker_stop(g->ticker);
    count_later_puts(g);
    rpc_server_screen(g->spec.server->node, NULL, NULL);
    mutex_destroy(&g->lock);
    free(g);
}
