// shards_state_rules.c - the rules for a group's state, checked after each
// call.
//
// They compare the facts (shards_facts.h) with what the core reports: its
// configuration, its shards, its tasks and its snapshots.
#include <inttypes.h>
#include <stdlib.h>

#include "common/kv/machine.h"
#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/configs.h"
#include "lab4-shardkv/tests/shards_facts.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text CURRENT = {
    "2.11", "shards_current is the configuration adopted last, or NULL before "
            "the first one. A rejected configuration changes nothing."};
static const struct rule_text NOT_OURS = {
    "2.2", "A shard that is another group's, or unassigned, is ABSENT and has "
           "no data here. frozen_add takes ownership of its store."};
static const struct rule_text FIRST_OWNER = {
    "2.11", "If a shard never had an owner, the group serves it at once, "
            "empty. A shard that does not move is served all the time."};
static const struct rule_text AWAITED = {
    "2.3", "A shard that has had an owner is INCOMING until its last piece is "
           "installed, even if the group has an older snapshot of it."};
static const struct rule_text ARRIVED = {
    "2.4", "A shard is served as soon as its last piece is installed, even if "
           "others are incoming, and until a configuration takes it away."};
static const struct rule_text DATA = {
    "2.2", "A served shard has the data and the sessions of its pieces and its "
           "operations. Whatever is refused or rejected leaves no trace."};
static const struct rule_text FETCH_TASKS = {
    "2.4", "shards_each_task gives the mover one task for each incoming "
           "shard."};
static const struct rule_text LAST_OWNER = {
    "2.3", "A shard is fetched from the last group that owned it. Its snapshot "
           "has the number of the configuration that took it from that group."};
static const struct rule_text FROM = {
    "2.12", "A task's `from` is the number of installed pairs and sessions. It "
            "starts at 0 for each move, and again after a malformed piece."};
static const struct rule_text DELETE_TASKS = {
    "2.5", "Once a snapshot has arrived, shards_each_task has one Delete for "
           "it, with its donor, until that very Delete is confirmed."};
static const struct rule_text FETCHES_FIRST = {
    "2.5", "shards_each_task lists first the fetches, so that an unconfirmed "
           "Delete does not hold up the receiver."};
static const struct rule_text FREEZES = {
    "2.4", "The donor freezes a shard when it adopts the configuration that "
           "takes it away, and keeps that snapshot until its own Delete."};
static const struct rule_text VERDICT = {
    "2.4", "A Fetch gets NOT_YET until the donor has adopted the snapshot's "
           "configuration, then OK while it has the snapshot, else DELETED."};
static const struct rule_text PIECE = {
    "2.4", "A Fetch gets the piece that frozen_piece gives: the shard's data "
           "and sessions as they were frozen, beginning with item `from`."};

// --- Tasks -------------------------------------------------------------------

// What shards_each_task has listed so far.
struct listing {
    const struct judged_shards *group;
    bool *is_fetched; // by shard
    bool *is_deleted; // by index in `due`
    bool has_delete;
};

static void expect_donor(void *unused, const struct shards_task *task)
{
    rule_expect(task->is_delete ? &DELETE_TASKS : &LAST_OWNER,
                task->donor != NULL,
                "shards_each_task has a task for %s whose donor is NULL",
                facts_shown_id(task->id));
}

void facts_check_donors_exist(const struct judged_shards *g)
{
    shards_each_task(g->core, expect_donor, NULL);
}

static void check_donor(const struct rule_text *rule,
                        const struct judged_shards *g,
                        const struct shards_task *task)
{
    const Shard__Group *wanted = facts_donor(g, task->id);
    const Shard__Group *got = task->donor;
    const char *what = task->is_delete ? "deletes" : "fetches";
    rule_expect(rule, configs_same_group(got, wanted),
                "shards_each_task %s %s at group %s; expected %s", what,
                facts_shown_id(task->id), configs_shown_group(got),
                configs_shown_group(wanted));
}

static void check_fetch_task(struct listing *l, const struct shards_task *task)
{
    const struct judged_shards *g = l->group;
    uint32_t shard = task->id.shard;
    rule_expect(&FETCH_TASKS, shard < g->count && g->held[shard].is_awaited,
                "shards_each_task fetches shard %u, which is not incoming",
                shard);
    rule_expect(&FETCH_TASKS, !l->is_fetched[shard],
                "shards_each_task fetches shard %u twice", shard);
    l->is_fetched[shard] = true;
    const struct held_shard *held = &g->held[shard];
    rule_expect(&LAST_OWNER, task->id.number == held->source.number,
                "shards_each_task fetches %s; expected configuration %" PRIu64,
                facts_shown_id(task->id), held->source.number);
    check_donor(&LAST_OWNER, g, task);
    rule_expect(&FROM, task->from == held->installed,
                "shards_each_task fetches shard %u from item %" PRIu64
                "; expected %" PRIu64,
                shard, task->from, held->installed);
    rule_expect(&FETCHES_FIRST, !l->has_delete,
                "shards_each_task lists a Delete before the fetch of shard %u",
                shard);
}

static void check_delete_task(struct listing *l, const struct shards_task *task)
{
    const struct judged_shards *g = l->group;
    size_t i = facts_find_id(&g->due, task->id);
    if (i < g->due.count) {
        rule_expect(&DELETE_TASKS, !l->is_deleted[i],
                    "shards_each_task lists the Delete of %s twice",
                    facts_shown_id(task->id));
        l->is_deleted[i] = true;
    } else {
        rule_expect(&DELETE_TASKS,
                    facts_find_id(&g->spare, task->id) < g->spare.count,
                    "shards_each_task lists a Delete of %s, which is not due",
                    facts_shown_id(task->id));
    }
    check_donor(&DELETE_TASKS, g, task);
    l->has_delete = true;
}

static void check_task(void *listing, const struct shards_task *task)
{
    struct listing *l = listing;
    if (!task->is_delete)
        check_fetch_task(l, task);
    else if (l->group->step >= 8)
        check_delete_task(l, task);
}

static void check_tasks(const struct judged_shards *g)
{
    bool *marks = xcalloc(g->count + g->due.count + 1, sizeof *marks);
    struct listing l = {g, .is_fetched = marks, .is_deleted = marks + g->count};
    shards_each_task(g->core, check_task, &l);
    for (size_t shard = 0; shard < g->count; shard++)
        rule_expect(
            &FETCH_TASKS, l.is_fetched[shard] || !g->held[shard].is_awaited,
            "shards_each_task has no task for the incoming shard %zu", shard);
    for (size_t i = 0; i < g->due.count && g->step >= 8; i++)
        rule_expect(&DELETE_TASKS, l.is_deleted[i],
                    "shards_each_task lists no Delete of %s, which has arrived "
                    "and is not confirmed",
                    facts_shown_id(g->due.ids[i]));
    free(marks);
}

// --- Shards ------------------------------------------------------------------

static void expect_state(const struct rule_text *rule, size_t shard,
                         const Shard__ShardStatus *got,
                         Shard__ShardStatus__State wanted)
{
    const ProtobufCEnumDescriptor *names =
        &shard__shard_status__state__descriptor;
    rule_expect(rule, got->state == wanted, "shard %zu is %s; expected %s",
                shard, unit_proto_enum(names, (int)got->state),
                unit_proto_enum(names, (int)wanted));
}

static void check_data(size_t shard, const Shard__ShardStatus *got,
                       const struct kv *wanted)
{
    rule_expect(&DATA,
                got->keys == kv_keys(wanted) &&
                    got->bytes == kv_bytes(wanted) &&
                    got->sessions == kv_sessions(wanted),
                "shard %zu has keys %" PRIu64 ", bytes %" PRIu64
                ", sessions %u; expected keys %zu, bytes %zu, sessions %u",
                shard, got->keys, got->bytes, got->sessions, kv_keys(wanted),
                kv_bytes(wanted), kv_sessions(wanted));
}

// Until its last piece, the core may keep a shard's data wherever it likes.
static void check_shard(const struct judged_shards *g, size_t shard)
{
    const struct held_shard *held = &g->held[shard];
    Shard__ShardStatus got = facts_status(g, shard);
    if (held->data == NULL) {
        expect_state(&NOT_OURS, shard, &got,
                     SHARD__SHARD_STATUS__STATE__ABSENT);
        rule_expect(&NOT_OURS, got.keys == 0 && got.sessions == 0,
                    "shard %zu is ABSENT, but its `kv` has keys %" PRIu64
                    ", sessions %u",
                    shard, got.keys, got.sessions);
    } else if (held->is_awaited) {
        expect_state(&AWAITED, shard, &got,
                     SHARD__SHARD_STATUS__STATE__INCOMING);
    } else {
        expect_state(held->source.number > 1 ? &ARRIVED : &FIRST_OWNER, shard,
                     &got, SHARD__SHARD_STATUS__STATE__SERVING);
        check_data(shard, &got, held->data);
    }
}

void facts_check_state(const struct judged_shards *g)
{
    const Shard__Config *current = shards_current(g->core);
    const Shard__Config *wanted =
        g->number > 0 ? g->configs[g->number - 1] : NULL;
    rule_expect(&CURRENT,
                current == NULL || wanted == NULL
                    ? current == wanted
                    : configs_same(current, wanted),
                "shards_current is %s; expected %s", configs_shown(current),
                configs_shown(wanted));
    bool is_waiting = false;
    for (size_t shard = 0; shard < g->count; shard++) {
        check_shard(g, shard);
        is_waiting |= g->held[shard].is_awaited;
    }
    rule_expect(&AWAITED, shards_all_arrived(g->core) != is_waiting,
                "shards_all_arrived is %s, but %s shard is incoming",
                unit_bool(is_waiting), is_waiting ? "a" : "no");
    if (g->step >= 6)
        check_tasks(g);
}

// --- Snapshots ---------------------------------------------------------------

static bool is_same_data(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
    return slice_equal(slice_of(a.data, a.len), slice_of(b.data, b.len));
}

// The two pieces have equally many pairs and sessions.
static bool has_same_items(const Kv__State *a, const Kv__State *b)
{
    for (size_t i = 0; i < a->n_pairs; i++)
        if (!is_same_data(a->pairs[i]->key, b->pairs[i]->key) ||
            !is_same_data(a->pairs[i]->value, b->pairs[i]->value))
            return false;
    for (size_t i = 0; i < a->n_sessions; i++)
        if (a->sessions[i]->client != b->sessions[i]->client ||
            a->sessions[i]->last != b->sessions[i]->last)
            return false;
    return true;
}

static const char *shown_piece(const Kv__State *piece, bool last)
{
    return unit_text("pairs %zu, sessions %zu, %s", piece->n_pairs,
                     piece->n_sessions, last ? "last" : "not last");
}

static const char *shown_verdict(enum shards_verdict verdict)
{
    return UNIT_ENUM(verdict, SHARDS_OK, SHARDS_NOT_YET, SHARDS_DELETED);
}

static void check_verdict(const struct judged_shards *g, struct frozen_id id,
                          enum shards_verdict got)
{
    enum shards_verdict wanted = SHARDS_DELETED;
    if (facts_find_id(&g->kept, id) < g->kept.count)
        wanted = SHARDS_OK;
    else if (g->number < id.number)
        wanted = SHARDS_NOT_YET;
    // A shard that does not exist will never be frozen, so both answers fit.
    bool is_no_shard =
        id.shard >= (g->count > 0 ? g->count : CONFIG_SHARDS_MAX);
    rule_expect(&VERDICT,
                got == wanted || (is_no_shard && got == SHARDS_DELETED),
                "shards_fetch of %s is %s; expected %s", facts_shown_id(id),
                shown_verdict(got), shown_verdict(wanted));
}

void facts_check_fetch(const struct judged_shards *g, struct frozen_id id,
                       uint64_t from, const struct fetch_result *got)
{
    check_verdict(g, id, got->verdict);
    if (got->verdict != SHARDS_OK)
        return;
    struct fetch_result wanted;
    frozen_piece(&g->frozen, id, from, &wanted.piece, &wanted.last);
    rule_expect(&PIECE,
                got->last == wanted.last &&
                    got->piece.n_pairs == wanted.piece.n_pairs &&
                    got->piece.n_sessions == wanted.piece.n_sessions,
                "shards_fetch of %s gives %s; expected %s", facts_shown_id(id),
                shown_piece(&got->piece, got->last),
                shown_piece(&wanted.piece, wanted.last));
    rule_expect(&PIECE, has_same_items(&got->piece, &wanted.piece),
                "shards_fetch of %s gives other items than the shard had",
                facts_shown_id(id));
}

void facts_check_snapshots(const struct judged_shards *g)
{
    enum { FETCHED = 6 };
    if (g->step < 6)
        return;
    Shard__ShardsStatusReply counts = facts_counts(g);
    rule_expect(&FREEZES, counts.frozen == g->kept.count,
                "the number of frozen shards is %u; expected %zu",
                counts.frozen, g->kept.count);
    size_t first = g->kept.count > FETCHED ? g->kept.count - FETCHED : 0;
    for (size_t i = first; i < g->kept.count; i++) {
        struct fetch_result got = {.piece = KV__STATE__INIT};
        got.verdict =
            shards_fetch(g->core, g->kept.ids[i], 0, &got.piece, &got.last);
        facts_check_fetch(g, g->kept.ids[i], 0, &got);
    }
}
