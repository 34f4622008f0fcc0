// load.c - clients at work; what they saw is recorded (recorder.h).
//
// One thread: a step of the test's time, a look at each client, the next
// operation for each that is idle.
#define CLUSTER_NO_PLACES
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/random.h"
#include "common/runtime/world.h"
#include "grading/recorder.h"
#include "grading/workload.h"

enum {
    CLIENTS_MAX = 32,
    KEYS_MAX = 16,
    TEXT_MAX = 32,
    APPENDS_MAX = 50, // to a key, and then comes a Put
    NEW_KEY_ODDS = 8, // one in so many operations has the newest key
    NEW_KEY_TICKS = 4,
    SHORT_DEADLINES = 6, // 1, 2, 4, ... ticks
};

struct worker {
    char name[NODE_NAME_MAX + 1];
    unsigned number;       // of its last value
    unsigned begun;        // operations, those that were left out, too
    bool runs;             // has begun an operation that has not ended
    enum linear_kind kind; // of that operation
    int64_t next_ms;       // not before comes the next one
    bool has_short_deadlines;
};

struct load {
    struct cluster *c;
    struct load_spec spec;
    struct worker workers[CLIENTS_MAX + 1]; // behind the last: the reader
    size_t worker_count;
    char keys[KEYS_MAX][TEXT_MAX];
    unsigned appends[KEYS_MAX]; // since the last Put
    int64_t begun_ms;

    struct recorder *recorder;
    size_t not_run;  // operations whose clerks have claimed that
    size_t left_out; // operations, in a simulation that replays a part of a run
};

struct load *load_begin(struct cluster *c, const struct load_spec *spec)
{
    struct load *l = xcalloc(1, sizeof *l);
    l->c = c;
    l->spec = *spec;
    l->begun_ms = clock_now_ms();
    if (l->spec.keys == 0)
        l->spec.keys = 2;
    if (l->spec.get_percent == 0)
        l->spec.get_percent = 40;
    if (l->spec.append_percent == 0)
        l->spec.append_percent = 40;
    if (l->spec.patience == 0)
        l->spec.patience = KV_SOON;
    ck_assert_uint_le(l->spec.keys, KEYS_MAX);
    l->recorder = recorder_begin(c, NULL);
    world_may_stall();
    char *list = xstrdup(spec->clients);
    char *rest = list;
    for (char *name = strtok_r(list, " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest)) {
        ck_assert_uint_lt(l->worker_count, CLIENTS_MAX);
        snprintf(l->workers[l->worker_count++].name, NODE_NAME_MAX + 1, "%s",
                 name);
    }
    free(list);
    snprintf(l->workers[l->worker_count].name, NODE_NAME_MAX + 1, "%s",
             spec->reader);
    for (unsigned i = 0; i < l->spec.keys; i++)
        snprintf(l->keys[i], TEXT_MAX, "k%u", i);
    return l;
}

void load_shorten_deadlines(struct load *l, const char *client)
{
    for (size_t i = 0; i < l->worker_count; i++)
        if (strcmp(l->workers[i].name, client) == 0) {
            l->workers[i].has_short_deadlines = true;
            return;
        }
    cluster_fail(l->c, "load_shorten_deadlines: %s is not a client of the load",
                 client);
}

// Operations that are answered; those that were left out count as answered.
static size_t answered(const struct load *l)
{
    return recorder_answered(l->recorder) - l->not_run + l->left_out;
}

// --- One operation ---------------------------------------------------------

// The dice of a client's next operation: keyed, so that what others do changes
// nothing for it.
static struct random dice_of(const struct load *l, const struct worker *w)
{
    struct random dice;
    uint64_t client = random_hash(w->name, strlen(w->name));
    random_init(&dice,
                random_mix(random_mix(cluster_seed(l->c), client), w->begun));
    return dice;
}

static enum linear_kind draw_kind(struct load *l, struct random *dice,
                                  unsigned key)
{
    uint64_t percent = random_below(dice, 100);
    if (percent < l->spec.get_percent)
        return LINEAR_GET;
    if (percent < l->spec.get_percent + l->spec.append_percent &&
        l->appends[key] < APPENDS_MAX)
        return LINEAR_APPEND;
    return LINEAR_PUT;
}

static void begin_operation(struct load *l, struct worker *w, const char *key,
                            enum linear_kind kind, int ticks)
{
    static const Kv__Kind kinds[] = {KV__KIND__GET, KV__KIND__PUT,
                                     KV__KIND__APPEND};
    struct linear_op op = {.kind = (uint8_t)kind};
    char text[TEXT_MAX];
    if (kind != LINEAR_GET) {
        int size = snprintf(text, sizeof text, "%s.%u;", w->name, ++w->number);
        op.argument = slice_of(text, (size_t)size);
    }
    w->runs = true;
    w->kind = kind;
    if (w->has_short_deadlines)
        kv_begin_claiming(l->c, w->name, kinds[kind], key, op.argument, ticks);
    else
        kv_begin(l->c, w->name, kinds[kind], key, op.argument, ticks);
    recorder_call(l->recorder, w->name, key, &op);
}

// What the answer says goes into the record. NULL: the outcome is not known.
static void note_answer(struct load *l, struct worker *w,
                        const Kv__Answer *answer)
{
    struct linear_op op = {.outcome = LINEAR_MAYBE};
    if (answer != NULL && answer->status != KV__STATUS__OK &&
        answer->status != KV__STATUS__NO_KEY)
        cluster_fail(l->c, "%s: expected OK or NO_KEY; got status %d",
                     client_operation(l->c, w->name), (int)answer->status);
    if (answer != NULL)
        op.outcome = LINEAR_OK;
    if (answer != NULL && w->kind != LINEAR_PUT) {
        op.seen = answer->found ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
        op.result = slice_of(answer->value.data, answer->value.len);
    }
    if (kv_did_not_run(l->c, w->name)) {
        op.outcome = LINEAR_FAILED;
        l->not_run++;
        cluster_mark(l->c, "an operation did not run");
    }
    recorder_return(l->recorder, w->name, &op);
}

// Has its operation ended? Then that is noted.
static bool is_idle(struct load *l, struct worker *w)
{
    if (!w->runs)
        return true;
    if (kv_runs(l->c, w->name))
        return false;
    note_answer(l, w, kv_end(l->c, w->name));
    w->runs = false;
    return true;
}

// --- All of them -----------------------------------------------------------

// The next operation of a client that is idle. In a simulation that replays a
// part of a run it may be one that is left out.
static void begin_next(struct load *l, struct worker *w)
{
    static const char *const kinds[] = {
        [LINEAR_GET] = "Get", [LINEAR_PUT] = "Put", [LINEAR_APPEND] = "Append"};
    struct random dice = dice_of(l, w);
    unsigned key = (unsigned)random_below(&dice, l->spec.keys);
    enum linear_kind kind = draw_kind(l, &dice, key);
    if (l->spec.rest > 0)
        w->next_ms = clock_now_ms() +
                     cluster_tick_ms() * (int64_t)random_below(
                                             &dice, (uint64_t)l->spec.rest + 1);
    int ticks = w->has_short_deadlines
                    ? 1 << random_below(&dice, SHORT_DEADLINES)
                    : l->spec.patience;
    bool is_new = l->spec.keys > 1 && random_below(&dice, NEW_KEY_ODDS) == 0;
    char name[TEXT_MAX];
    if (is_new)
        snprintf(name, sizeof name, "new%lld",
                 (long long)((clock_now_ms() - l->begun_ms) /
                             (NEW_KEY_TICKS * cluster_tick_ms())));
    else
        snprintf(name, sizeof name, "%s", l->keys[key]);
    char words[TEXT_MAX + 8];
    snprintf(words, sizeof words, "%s %s", kinds[kind], name);
    w->begun++;
    if (!world_grants(PLAN_OP, w->name, w->begun, words)) {
        l->left_out++;
        return;
    }
    if (!is_new && kind != LINEAR_GET)
        l->appends[key] = kind == LINEAR_PUT ? 0 : l->appends[key] + 1;
    begin_operation(l, w, name, kind, ticks);
}

static bool may_begin(const struct load *l, const struct worker *w)
{
    bool has_more = l->spec.operations == 0 || w->begun < l->spec.operations;
    return has_more && clock_now_ms() >= w->next_ms;
}

static void keep_busy(struct load *l)
{
    for (size_t i = 0; i < l->worker_count; i++) {
        struct worker *w = &l->workers[i];
        if (is_idle(l, w) && may_begin(l, w))
            begin_next(l, w);
    }
}

void load_run(struct load *l, unsigned count, int ticks)
{
    size_t wanted = answered(l) + count;
    struct cluster_wait wait =
        cluster_wait_for(cluster_wait_begin(l->c, "", ticks, NULL, 0),
                         " %u more operations are answered", count);
    for (keep_busy(l); answered(l) < wanted; keep_busy(l))
        cluster_wait_more(&wait);
}

void load_drift(struct load *l, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(l->c, "", ticks, NULL, 0);
    for (keep_busy(l); cluster_wait_not(&wait, false); keep_busy(l))
        continue;
}

void load_extend(struct load *l, unsigned more)
{
    if (l->spec.operations > 0)
        l->spec.operations += more;
}

static void await_all(struct load *l)
{
    for (size_t i = 0; i < l->worker_count; i++) {
        struct worker *w = &l->workers[i];
        if (w->runs)
            kv_end(l->c, w->name); // fails if it takes too long
        is_idle(l, w);
    }
}

static bool all_idle(struct load *l)
{
    bool idle = true;
    for (size_t i = 0; i < l->worker_count; i++)
        idle = is_idle(l, &l->workers[i]) && idle;
    return idle;
}

bool load_comes_to_rest(struct load *l, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(l->c, "", ticks, NULL, 0);
    while (!all_idle(l) && cluster_wait_not(&wait, false))
        continue;
    return all_idle(l);
}

void load_leave(struct load *l)
{
    recorder_end(l->recorder);
    free(l);
}

void load_end(struct load *l)
{
    await_all(l);
    struct worker *reader = &l->workers[l->worker_count];
    for (unsigned key = 0; key < l->spec.keys; key++) {
        begin_operation(l, reader, l->keys[key], LINEAR_GET, l->spec.patience);
        if (kv_end(l->c, reader->name) == NULL)
            cluster_fail_waiting(
                l->c,
                "%s, after all others: expected an answer; got none in time",
                client_operation(l->c, reader->name));
        is_idle(l, reader);
    }
    load_leave(l);
}
