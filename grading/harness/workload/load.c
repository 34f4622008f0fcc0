// load.c - clients at work; what they saw is recorded (recorder.h).
//
// One thread: a step of the test's time, a look at each client, the next
// operation for each that is idle.
#define CLUSTER_NO_PLACES
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/random.h"
#include "common/runtime/world.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/workload/load_private.h"
#include "grading/recorder.h"

enum {
    APPENDS_MAX = 50, // to a key, and then comes a Put
    NEW_KEY_ODDS = 8, // one in so many operations has the newest key
    NEW_KEY_TICKS = 4,
    SHORT_DEADLINES = 6, // 1, 2, 4, ... ticks
    PADDING = '~',
};

struct load *load_begin(struct cluster *c, const struct load_spec *spec)
{
    trial_note_chance();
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
    cluster_judge_first(c, recorder_judge_so_far, l->recorder);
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

void load_limit_keys(struct load *l,
                     bool (*may_use)(void *arg, const char *key), void *arg)
{
    l->may_use = may_use;
    l->may_use_arg = arg;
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

// "c1.7;", with so many bytes of padding before the semicolon. Owned.
static struct buf next_value(struct worker *w, size_t padding)
{
    char text[NODE_NAME_MAX + TEXT_MAX];
    struct buf value;
    buf_init(&value, sizeof text + padding);
    int size = snprintf(text, sizeof text, "%s.%u", w->name, ++w->number);
    buf_append(&value, text, (size_t)size);
    memset(buf_reserve(&value, padding + 1), PADDING, padding);
    value.size += padding;
    buf_append(&value, ";", 1);
    return value;
}

// The end of the padding that begins at `run`. Whole blocks compare faster.
static const unsigned char *padding_end(const unsigned char *run,
                                        const unsigned char *end)
{
    enum { BLOCK = 256 };
    while (end - run > BLOCK && memcmp(run, run + 1, BLOCK) == 0)
        run += BLOCK;
    while (run < end && *run == PADDING)
        run++;
    return run;
}

// A value as the history has it. Different values stay different. Owned.
static struct buf abridge(struct slice value)
{
    struct buf out;
    buf_init(&out, 3 * value.size + 1);
    const unsigned char *at = value.data;
    const unsigned char *end = value.size > 0 ? at + value.size : at;
    while (at < end) {
        const unsigned char *run = memchr(at, PADDING, (size_t)(end - at));
        buf_append(&out, at, (size_t)((run != NULL ? run : end) - at));
        if (run == NULL)
            break;
        at = padding_end(run, end);
        char text[TEXT_MAX];
        int size = snprintf(text, sizeof text, "~%td~", at - run);
        buf_append(&out, text, (size_t)size);
    }
    return out;
}

static void begin_operation(struct load *l, struct worker *w, const char *key,
                            enum linear_kind kind, int ticks, size_t padding)
{
    static const Kv__Kind kinds[] = {KV__KIND__GET, KV__KIND__PUT,
                                     KV__KIND__APPEND};
    struct buf value;
    buf_init(&value, 0);
    if (kind != LINEAR_GET)
        value = next_value(w, padding);
    w->runs = true;
    w->kind = kind;
    w->ticks = ticks;
    if (w->has_short_deadlines)
        kv_begin_claiming(l->c, w->name, kinds[kind], key, buf_slice(&value),
                          ticks);
    else
        kv_begin(l->c, w->name, kinds[kind], key, buf_slice(&value), ticks);
    struct buf recorded = abridge(buf_slice(&value));
    recorder_call(l->recorder, w->name, key,
                  &(struct linear_op){.kind = (uint8_t)kind,
                                      .argument = buf_slice(&recorded)});
    buf_release(&recorded);
    buf_release(&value);
}

// What the answer says goes into the record. NULL: the outcome is not known.
static void note_answer(struct load *l, struct worker *w,
                        const Kv__Answer *answer)
{
    struct linear_op op = {.outcome = LINEAR_MAYBE};
    if (answer != NULL && answer->status != KV__STATUS__OK &&
        answer->status != KV__STATUS__NO_KEY)
        cluster_fail(
            l->c, "%s: expected OK or NO_KEY; got %s",
            client_operation(l->c, w->name),
            unit_proto_enum(&kv__status__descriptor, (int)answer->status));
    struct buf recorded;
    buf_init(&recorded, 0);
    if (answer != NULL) {
        op.outcome = LINEAR_OK;
        w->answered++;
    } else if (l->expects_retries) {
        client_expect_retries(l->c, w->name, w->ticks);
    }
    if (answer != NULL && w->kind != LINEAR_PUT) {
        op.seen = answer->found ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
        recorded = abridge(slice_of(answer->value.data, answer->value.len));
        op.result = buf_slice(&recorded);
    }
    if (kv_did_not_run(l->c, w->name)) {
        op.outcome = LINEAR_FAILED;
        l->not_run++;
        cluster_mark(l->c, "an operation did not run");
    }
    recorder_return(l->recorder, w->name, &op);
    buf_release(&recorded);
}

// Has its operation ended? Then that is noted.
bool load_is_idle(struct load *l, struct worker *w)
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

// Replaces a key that may not be used now. False if it has.
static bool keep_to_limit(const struct load *l, char key[TEXT_MAX])
{
    unsigned other = 0;
    // Ends: the test allows some key.
    while (l->may_use != NULL && !l->may_use(l->may_use_arg, key))
        snprintf(key, TEXT_MAX, "other%u", ++other);
    return other == 0;
}

// The next operation of a client that is idle. In a simulation that replays a
// part of a run it may be one that is left out.
bool load_begin_next(struct load *l, struct worker *w, int ticks)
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
    if (ticks == 0)
        ticks = w->has_short_deadlines && !l->is_patient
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
    bool is_usual = keep_to_limit(l, name) && !is_new;
    char words[TEXT_MAX + 8];
    snprintf(words, sizeof words, "%s %s", kinds[kind], name);
    w->begun++;
    if (!world_grants(PLAN_OP, w->name, w->begun, words)) {
        l->left_out++;
        w->answered++;
        return false;
    }
    if (is_usual && kind != LINEAR_GET)
        l->appends[key] = kind == LINEAR_PUT ? 0 : l->appends[key] + 1;
    uint64_t half =
        is_usual && kind == LINEAR_PUT ? (uint64_t)l->spec.value_bytes / 2 : 0;
    begin_operation(l, w, name, kind, ticks,
                    half + random_below(&dice, half + 1));
    return true;
}

static bool may_begin(const struct load *l, const struct worker *w)
{
    bool has_more = l->spec.operations == 0 || w->begun < l->spec.operations;
    return has_more && clock_now_ms() >= w->next_ms;
}

void load_step(struct load *l)
{
    for (size_t i = 0; i < l->worker_count; i++) {
        struct worker *w = &l->workers[i];
        if (load_is_idle(l, w) && may_begin(l, w))
            load_begin_next(l, w, 0);
    }
}

void load_run(struct load *l, unsigned count, int ticks)
{
    size_t wanted = answered(l) + count;
    struct cluster_wait wait =
        cluster_wait_for(cluster_wait_begin(l->c, "", ticks, NULL, 0),
                         " %u more operations are answered", count);
    for (load_step(l); answered(l) < wanted; load_step(l))
        cluster_wait_more(&wait);
}

void load_drift(struct load *l, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(l->c, "", ticks, NULL, 0);
    for (load_step(l); cluster_wait_not(&wait, false); load_step(l))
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
        load_is_idle(l, w);
    }
}

static bool all_idle(struct load *l)
{
    bool idle = true;
    for (size_t i = 0; i < l->worker_count; i++)
        idle = load_is_idle(l, &l->workers[i]) && idle;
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
    cluster_judge_first(l->c, NULL, NULL);
    recorder_end(l->recorder);
    free(l);
}

static void run_reader(struct load *l, const char *key, enum linear_kind kind,
                       size_t padding)
{
    struct worker *reader = &l->workers[l->worker_count];
    begin_operation(l, reader, key, kind, l->spec.patience, padding);
    if (kv_end(l->c, reader->name) == NULL)
        client_fail_unanswered(l->c, reader->name);
    load_is_idle(l, reader);
}

static void use_large(struct load *l, unsigned number, enum linear_kind kind,
                      size_t padding)
{
    char key[TEXT_MAX];
    snprintf(key, sizeof key, "large%u", number);
    run_reader(l, key, kind, padding);
}

void load_put_large(struct load *l, int bytes)
{
    use_large(l, l->large_values++, LINEAR_PUT, (size_t)bytes - TEXT_MAX);
}

void load_end(struct load *l)
{
    await_all(l);
    struct worker *reader = &l->workers[l->worker_count];
    for (unsigned key = 0; key < l->spec.keys; key++)
        run_reader(l, l->keys[key], LINEAR_GET, 0);
    for (unsigned i = 0; i < l->large_values; i++)
        use_large(l, i, LINEAR_GET, 0);
    if (l->has_awkward_data)
        kv_expect_awkward(l->c, reader->name);
    load_leave(l);
}
