// shards_rules.c - the rules for the result of each call of a group's core.
//
// The test keeps all adopted configurations, and repeats each served operation
// and installed piece on a store of its own. After each call,
// shards_state_rules.c compares these facts with the core's state.
#include <inttypes.h>
#include <stdlib.h>

#include "common/kv/machine.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/configs.h"
#include "lab4-shardkv/tests/names.h"
#include "lab4-shardkv/tests/shards_facts.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text WRONG_GROUP = {
    "2.2", "The reply is WRONG_GROUP, and shards_client returns true, unless "
           "the group owns the key's shard and has all its data."};
static const struct rule_text RUNS = {
    "2.2", "An operation on a served shard runs on that shard's store, as "
           "kv_apply runs it, with the same result."};
static const struct rule_text SERVED = {
    "2.2", "What shards_client does not refuse counts as `served`."};
static const struct rule_text IN_ORDER = {
    "2.11", "A group adopts every configuration in order, from number 1 on, "
            "even one that omits the group, and adopts no other."};
static const struct rule_text SAME_SHARDS = {
    "2.11", "A group rejects a configuration with a different number of "
            "shards."};
static const struct rule_text KEEPS_COPY = {
    "2.11", "shards_reconfigure borrows the configuration, and keeps a copy."};
static const struct rule_text WAITS = {
    "2.3", "A group does not adopt the next configuration while it is still "
           "waiting for a shard."};
static const struct rule_text ONLY_INCOMING = {
    "2.4", "A piece is installed only while its shard is incoming. Its id may "
           "name any shard number."};
static const struct rule_text INSTALLS = {
    "2.4", "shards_install installs the next piece of an incoming shard, and "
           "returns true."};
static const struct rule_text ONLY_NEXT = {
    "2.12", "Only the next piece of the right snapshot is installed."};
static const struct rule_text MALFORMED = {
    "2.12", "A malformed piece is rejected, and its shard starts again with "
            "item 0, in a new store."};

// --- The record --------------------------------------------------------------

static unsigned live_groups;

// Returns "group 2, " for the beginning of a call's arguments.
static const char *shown_group(const struct judged_shards *g)
{
    return live_groups == 1 ? "" : unit_text("group %" PRIu64 ", ", g->gid);
}

static const char *shown_status(const Shard__ShardStatus *s)
{
    const char *state =
        unit_proto_enum(&shard__shard_status__state__descriptor, (int)s->state);
    if (s->state == SHARD__SHARD_STATUS__STATE__INCOMING && s->donor != 0)
        return unit_text("%s from %" PRIu64, state, s->donor);
    return state;
}

// With several groups, "2/1" is shard 1 at group 2.
static void record_state(const struct judged_shards *g)
{
    if (!unit_is_recording())
        return;
    for (size_t shard = 0; shard < g->count; shard++) {
        if (g->count > CONFIG_SHARDS && g->held[shard].source.number == 0)
            continue; // the record has no room for all
        Shard__ShardStatus status = facts_status(g, shard);
        unit_state(live_groups == 1
                       ? unit_text("shard %zu", shard)
                       : unit_text("%" PRIu64 "/%zu", g->gid, shard),
                   "ABSENT", shown_status(&status));
    }
    const char *whose =
        live_groups == 1 ? "" : unit_text("group %" PRIu64 ": ", g->gid);
    Shard__ShardsStatusReply counts = facts_counts(g);
    unit_count(unit_text("%sfrozen", whose), counts.frozen);
    if (g->step >= 8)
        unit_count(unit_text("%sDeletes", whose), counts.pending_deletes);
}

static void check_state(const struct judged_shards *g)
{
    record_state(g);
    facts_check_state(g);
    facts_check_snapshots(g);
}

// --- Clients -----------------------------------------------------------------

static struct slice slice_from(ProtobufCBinaryData bytes)
{
    return slice_of(bytes.data, bytes.len);
}

static const char *shown_operation(const struct judged_shards *g,
                                   const Kv__Operation *op)
{
    const char *text = unit_text(
        "%s %s", unit_proto_enum(&kv__kind__descriptor, (int)op->kind),
        unit_quoted(slice_from(op->key)));
    if (g->count > 0)
        text = unit_text("%s of shard %zu", text,
                         config_shard_of(slice_from(op->key), g->count));
    if (op->value.len > 0)
        text = unit_text("%s, %s", text, unit_quoted(slice_from(op->value)));
    if (op->kind == KV__KIND__GET)
        return text;
    return unit_text("%s, client %" PRIu64 ", sequence %" PRIu64, text,
                     op->client, op->sequence);
}

// `answer` is NULL if the function has returned false.
static const char *shown_answer(const Kv__Answer *answer)
{
    if (answer == NULL)
        return "false";
    if (!answer->found && answer->value.len == 0)
        return kv_status_name(answer->status);
    return unit_text("%s %s", kv_status_name(answer->status),
                     unit_quoted(slice_from(answer->value)));
}

static bool is_same_answer(const Kv__Answer *a, const Kv__Answer *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return a->status == b->status && a->found == b->found &&
           slice_equal(slice_from(a->value), slice_from(b->value));
}

static bool is_ready(const struct judged_shards *g, size_t shard)
{
    return shard < g->count && g->held[shard].data != NULL &&
           !g->held[shard].is_awaited;
}

static void check_answer(struct judged_shards *g, const Kv__Operation *op,
                         const Kv__Answer *got)
{
    size_t shard =
        g->count > 0 ? config_shard_of(slice_from(op->key), g->count) : 0;
    Kv__Answer expected = {.status = KV__STATUS__WRONG_GROUP};
    const Kv__Answer *wanted = &expected;
    bool is_served = is_ready(g, shard);
    if (is_served && !kv_apply(g->held[shard].data, op, &expected))
        wanted = NULL;
    rule_expect(is_served ? &RUNS : &WRONG_GROUP, is_same_answer(got, wanted),
                "the result is %s; expected %s", shown_answer(got),
                shown_answer(wanted));
    // An old duplicate gets no answer. A refusal by the store may count or not.
    bool must_count = got == NULL || got->status == KV__STATUS__OK ||
                      got->status == KV__STATUS__NO_KEY;
    if (must_count || (is_served && facts_counts(g).served > g->served))
        g->served++;
    rule_expect(&SERVED, facts_counts(g).served == g->served,
                "`served` is %" PRIu64 "; expected %" PRIu64,
                facts_counts(g).served, g->served);
}

bool judged_shards_client(struct judged_shards *g, const Kv__Operation *op,
                          Kv__Answer *answer)
{
    if (unit_is_recording())
        unit_call("shards_client(%s%s)", shown_group(g),
                  shown_operation(g, op));
    kv__answer__init(answer);
    bool has_answer = shards_client(g->core, op, answer);
    if (unit_is_recording())
        unit_result("%s", shown_answer(has_answer ? answer : NULL));
    check_answer(g, op, has_answer ? answer : NULL);
    facts_check_state(g);
    return has_answer;
}

// --- Configurations ----------------------------------------------------------

// Returns the first shard that the group waits for, or g->count.
static size_t first_awaited(const struct judged_shards *g)
{
    size_t shard = 0;
    while (shard < g->count && !g->held[shard].is_awaited)
        shard++;
    return shard;
}

static void check_adoption(const struct judged_shards *g,
                           const Shard__Config *next, bool is_adopted)
{
    if (next->number != g->number + 1)
        rule_expect(&IN_ORDER, !is_adopted,
                    "it is adopted, but the next number is %" PRIu64,
                    g->number + 1);
    else if (g->count > 0 && next->n_owners != g->count)
        rule_expect(&SAME_SHARDS, !is_adopted,
                    "it is adopted, but its number of shards is %zu, not %zu",
                    next->n_owners, g->count);
    else if (first_awaited(g) < g->count)
        rule_expect(&WAITS, !is_adopted,
                    "it is adopted, but shard %zu is still incoming",
                    first_awaited(g));
    else
        rule_expect(&IN_ORDER, is_adopted,
                    "it is rejected, but it is the next configuration, and no "
                    "shard is incoming");
}

bool judged_shards_reconfigure(struct judged_shards *g,
                               const Shard__Config *next)
{
    if (unit_is_recording())
        unit_call("shards_reconfigure(%sconfiguration %" PRIu64 ", owners %s)",
                  shown_group(g), next->number,
                  configs_shown_gids(next->owners, next->n_owners));
    Shard__Config *lent = config_copy(next);
    bool is_adopted = unit_truth(shards_reconfigure(g->core, lent));
    check_adoption(g, next, is_adopted);
    const Shard__Config *current = shards_current(g->core);
    rule_expect(&KEEPS_COPY, current == NULL || !configs_overlap(current, lent),
                "shards_current is the caller's configuration, not a copy");
    config_free(lent);
    facts_check_donors_exist(g);
    if (is_adopted) {
        rule_expect(&IN_ORDER, current != NULL && configs_same(current, next),
                    "shards_current is %s", configs_shown(current));
        facts_note_adoption(g, next);
    }
    check_state(g);
    return is_adopted;
}

// --- Moving shards -----------------------------------------------------------

static void check_install(struct judged_shards *g, struct frozen_id id,
                          uint64_t from, const Kv__State *piece,
                          bool is_installed)
{
    struct held_shard *held = id.shard < g->count ? &g->held[id.shard] : NULL;
    if (held == NULL || !held->is_awaited) {
        rule_expect(&ONLY_INCOMING, !is_installed,
                    "it is installed, but shard %u is not incoming", id.shard);
    } else if (id.number != held->source.number || from != held->installed) {
        rule_expect(&ONLY_NEXT, !is_installed,
                    "it is installed, but the next piece is that of "
                    "configuration %" PRIu64 " from item %" PRIu64,
                    held->source.number, held->installed);
    } else if (kv_add(held->data, piece) == ERR_OK) {
        rule_expect(&INSTALLS, is_installed,
                    "it is rejected, but it is the next piece, and valid");
        held->installed += piece->n_pairs + piece->n_sessions;
    } else {
        rule_expect(&MALFORMED, !is_installed,
                    "it is installed, but it is malformed");
        kv_free(held->data);
        held->data = kv_new();
        held->installed = 0;
    }
}

// A piece of the group's own snapshot is copied, as the log would copy it,
// because shards_install may remove that snapshot.
static Kv__State *copy_piece(const Kv__State *piece)
{
    uint8_t *packed = xmalloc(kv__state__get_packed_size(piece) + 1);
    Kv__State *copy =
        kv__state__unpack(NULL, kv__state__pack(piece, packed), packed);
    free(packed);
    return copy;
}

static bool has_bad_session(const Kv__State *piece)
{
    return piece->n_sessions > 0 &&
           piece->sessions[piece->n_sessions - 1]->client == 0;
}

bool judged_shards_install(struct judged_shards *g, struct frozen_id id,
                           uint64_t from, const Kv__State *piece, bool last)
{
    if (unit_is_recording())
        unit_call("shards_install(%s%s, from %" PRIu64
                  ", pairs %zu, sessions %zu%s%s)",
                  shown_group(g), facts_shown_id(id), from, piece->n_pairs,
                  piece->n_sessions,
                  has_bad_session(piece) ? ", malformed" : "",
                  last ? ", last" : "");
    Kv__State *copy = frozen_has(&g->frozen, id) ? copy_piece(piece) : NULL;
    if (copy != NULL)
        piece = copy;
    bool is_installed =
        unit_truth(shards_install(g->core, id, from, piece, last));
    check_install(g, id, from, piece, is_installed);
    kv__state__free_unpacked(copy, NULL);
    facts_check_donors_exist(g);
    if (is_installed && last)
        facts_note_arrival(g, &g->held[id.shard]);
    check_state(g);
    return is_installed;
}

enum shards_verdict judged_shards_fetch(struct judged_shards *g,
                                        struct frozen_id id, uint64_t from,
                                        Kv__State *piece, bool *last)
{
    if (unit_is_recording())
        unit_call("shards_fetch(%s%s, from %" PRIu64 ")", shown_group(g),
                  facts_shown_id(id), from);
    struct fetch_result got = {.piece = KV__STATE__INIT};
    got.verdict = shards_fetch(g->core, id, from, &got.piece, &got.last);
    if (unit_is_recording())
        unit_result("%s", UNIT_ENUM(got.verdict, SHARDS_OK, SHARDS_NOT_YET,
                                    SHARDS_DELETED));
    facts_check_fetch(g, id, from, &got);
    facts_check_state(g);
    *piece = got.piece;
    *last = got.last;
    return got.verdict;
}

void judged_shards_delete(struct judged_shards *g, struct frozen_id id)
{
    if (unit_is_recording())
        unit_call("shards_delete(%s%s)", shown_group(g), facts_shown_id(id));
    shards_delete(g->core, id);
    facts_note_deletion(g, id);
    check_state(g);
}

void judged_shards_confirm_delete(struct judged_shards *g, struct frozen_id id)
{
    if (unit_is_recording())
        unit_call("shards_confirm_delete(%s%s)", shown_group(g),
                  facts_shown_id(id));
    shards_confirm_delete(g->core, id);
    facts_note_confirmation(g, id);
    check_state(g);
}

// --- A group -----------------------------------------------------------------

struct judged_shards *judged_shards_new(uint64_t gid, int step)
{
    struct judged_shards *g = xmalloc(sizeof *g);
    *g = (struct judged_shards){shards_new(gid), .gid = gid, .step = step};
    live_groups++;
    return g;
}

void judged_shards_free(struct judged_shards *g)
{
    if (g == NULL)
        return;
    if (unit_is_recording())
        unit_call("shards_free(group %" PRIu64 ")", g->gid);
    shards_free(g->core);
    live_groups--;
    facts_release(g);
    free(g);
}

const struct shards *judged_shards_core(const struct judged_shards *g)
{
    return g->core;
}
