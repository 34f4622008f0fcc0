// master_rules.c - the rules of a master's core, checked after each call.
//
// The test keeps a copy of each configuration that the core has made, and of
// each reply that it had to record. It judges a new configuration by comparing
// it with the one before, and never builds one.
#include "lab4-shardkv/tests/master_rules.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/kv/sessions.h"
#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_ops.h"
#include "lab4-shardkv/tests/balance_rules.h"
#include "lab4-shardkv/tests/configs.h"
#include "lab4-shardkv/tests/names.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text ONE_NEW = {
    "1.2", "Each change creates and returns one new configuration, with the "
           "next number."};
static const struct rule_text OLD_ONES_STAY = {
    "1.2", "An old configuration is never altered or dropped."};
static const struct rule_text COPIES = {
    "1.2", "The caller frees the request and the reply, so a configuration "
           "shares no memory with them."};
static const struct rule_text ALL_GROUPS = {
    "1.3", "A Join or Leave adds or removes all named groups, and no others. "
           "The groups stay in the order of their gids."};
static const struct rule_text BALANCE_ONCE = {
    "1.3", "A Join or Leave balances once, after it has added or removed all "
           "named groups."};
static const struct rule_text MOVE = {
    "1.3", "A Move assigns one shard, without balancing. If the group has it "
           "already, the reply is just the newest configuration."};
static const struct rule_text QUERY = {
    "1.3", "A Query returns the configuration with that number, or the newest "
           "if the number is higher. It changes nothing."};
static const struct rule_text REFUSAL = {
    "1.3", "An invalid request is refused with the status from "
           "master_ops_check, and without a configuration. It makes none."};
static const struct rule_text UNKNOWN_KIND = {
    "1.3", "An operation of an unknown kind gets no reply, and changes "
           "nothing."};
static const struct rule_text RETRY = {
    "1.5", "A change runs at most once. A retry gets the original reply, even "
           "if that reply was a refusal."};
static const struct rule_text OLD_DUPLICATE = {
    "1.5", "A duplicate of an older operation gets no reply, and does not "
           "run."};
static const struct rule_text EXPIRED = {
    "1.5", "If the session has expired, the reply is SESSION_EXPIRED, without "
           "a configuration, and the operation does not run."};
static const struct rule_text CLOSE = {
    "1.5", "A Close ends a session, and returns OK without a configuration, "
           "even if the session is unknown."};
static const struct rule_text RECORDED = {
    "1.5", "The reply to each new Join, Leave or Move is recorded in its "
           "session, even a refusal. No other reply is recorded."};

// --- What the calls so far have shown ----------------------------------------

// After a call, so many of the latest configurations are compared with their
// copies. Queries find a change in an older one.
enum { COMPARED = 3 };

static struct master *master;
static struct {
    Shard__Config **configs; // by number
    size_t count;
    struct sessions *replies;
} seen;

static const Shard__Config *newest_seen(void)
{
    return seen.configs[seen.count - 1];
}

static void note_config(const Shard__Config *config)
{
    seen.configs =
        xrealloc(seen.configs, (seen.count + 1) * sizeof(Shard__Config *));
    seen.configs[seen.count++] = config_copy(config);
}

// --- Texts -------------------------------------------------------------------

static const char *shown_subject(const Shard__MasterOperation *op)
{
    if (op->kind == SHARD__MASTER_KIND__MOVE)
        return unit_text(" shard %u to %s", op->shard,
                         configs_shown_gids(op->gids, op->n_gids));
    if (op->kind == SHARD__MASTER_KIND__LEAVE)
        return unit_text(" %s", configs_shown_gids(op->gids, op->n_gids));
    if (op->kind != SHARD__MASTER_KIND__JOIN)
        return "";
    if (op->n_groups == 0 || op->n_groups > 3)
        return unit_text(" of %zu groups", op->n_groups);
    const char *text = "";
    for (size_t i = 0; i < op->n_groups; i++)
        text = unit_text("%s %s", text, configs_shown_group(op->groups[i]));
    return text;
}

static const char *shown_operation(const Shard__MasterOperation *op)
{
    if (op->kind == SHARD__MASTER_KIND__QUERY)
        return op->number == CONFIG_NEWEST
                   ? "QUERY of the newest"
                   : unit_text("QUERY %" PRIu64, op->number);
    const char *kind = (unsigned)op->kind <= SHARD__MASTER_KIND__CLOSE
                           ? master_kind_name(op->kind)
                           : unit_text("the unknown kind %d", (int)op->kind);
    return unit_text("%s%s; client %" PRIu64 ", sequence %" PRIu64, kind,
                     shown_subject(op), op->client, op->sequence);
}

static const char *shown_reply(const Shard__MasterAnswer *reply)
{
    if (reply == NULL)
        return "NULL";
    if (reply->config == NULL)
        return master_status_name(reply->status);
    return unit_text("%s with configuration %" PRIu64,
                     master_status_name(reply->status), reply->config->number);
}

// --- Replies -----------------------------------------------------------------

static void expect_reply(const struct rule_text *rule,
                         const Shard__MasterAnswer *reply,
                         Shard__MasterStatus status,
                         const Shard__Config *config)
{
    const Shard__MasterAnswer wanted = {.status = status,
                                        .config = (Shard__Config *)config};
    rule_expect(rule,
                reply != NULL && reply->status == status &&
                    (reply->config == NULL) == (config == NULL),
                "the reply is %s; expected %s", shown_reply(reply),
                shown_reply(&wanted));
    rule_expect(rule, config == NULL || configs_same(reply->config, config),
                "the reply has %s; expected %s", configs_shown(reply->config),
                configs_shown(config));
}

// The call must not have made a configuration.
static void expect_no_change(const struct rule_text *rule)
{
    const Shard__Config *top = master_config(master, CONFIG_NEWEST);
    rule_expect(rule, top->number < seen.count,
                "it has created %s; expected no change", configs_shown(top));
}

static void expect_only_reply(const struct rule_text *rule,
                              const Shard__MasterAnswer *reply,
                              Shard__MasterStatus status,
                              const Shard__Config *config)
{
    expect_reply(rule, reply, status, config);
    expect_no_change(rule);
}

static void expect_nothing(const struct rule_text *rule,
                           const Shard__MasterAnswer *reply)
{
    rule_expect(rule, reply == NULL, "the reply is %s; expected NULL",
                shown_reply(reply));
    expect_no_change(rule);
}

// --- New configurations ------------------------------------------------------

// Returns what a Join or Leave says about this gid: the group that the next
// configuration must have, or NULL.
static const Shard__Group *wanted_group(const Shard__MasterOperation *op,
                                        uint64_t gid)
{
    if (op->kind == SHARD__MASTER_KIND__JOIN) {
        for (size_t i = 0; i < op->n_groups; i++)
            if (op->groups[i]->gid == gid)
                return op->groups[i];
    } else {
        for (size_t i = 0; i < op->n_gids; i++)
            if (op->gids[i] == gid)
                return NULL;
    }
    return config_group(newest_seen(), gid);
}

static void check_groups(const Shard__MasterOperation *op,
                         const Shard__Config *made)
{
    size_t before = newest_seen()->n_groups;
    size_t count = op->kind == SHARD__MASTER_KIND__JOIN ? before + op->n_groups
                                                        : before - op->n_gids;
    rule_expect(&ALL_GROUPS, made->n_groups == count,
                "the new configuration has the groups %s; expected %zu groups",
                configs_shown_groups(made), count);
    for (size_t i = 0; i < count; i++) {
        const Shard__Group *group = made->groups[i];
        const Shard__Group *wanted = wanted_group(op, group->gid);
        rule_expect(&ALL_GROUPS,
                    wanted != NULL &&
                        (i == 0 || made->groups[i - 1]->gid < group->gid),
                    "the new configuration has the groups %s",
                    configs_shown_groups(made));
        rule_expect(&COPIES, group->servers != wanted->servers,
                    "the new configuration has the request's own group %s",
                    configs_shown_group(group));
        rule_expect(&ALL_GROUPS, configs_same_group(group, wanted),
                    "the new configuration has the group %s; expected %s",
                    configs_shown_group(group), configs_shown_group(wanted));
    }
}

static void check_balance(const Shard__Config *made)
{
    static uint64_t listed[CONFIG_GROUPS_MAX];
    for (size_t g = 0; g < made->n_groups; g++)
        listed[g] = made->groups[g]->gid;
    const struct balancing b = {newest_seen()->owners, made->owners,
                                made->n_owners, listed, made->n_groups};
    if (balance_flaw_of(&b).rule == NULL)
        return;
    // If the balancer itself fails on this input, the report names it instead.
    // That call begins a scenario, so the text of this one is kept.
    char *call = xstrdup(unit_last_call());
    judged_balance(xmemdup(b.before, b.shards * sizeof *b.before), b.shards,
                   b.gids, b.groups);
    unit_scenario("after %s", configs_shown(newest_seen()));
    unit_call("%s", call);
    unit_result("%s", configs_shown(made));
    rule_fail(__FILE__, __LINE__, &BALANCE_ONCE, "%s",
              balance_flaw_of(&b).observed);
}

static void check_move(const Shard__MasterOperation *op,
                       const Shard__Config *made)
{
    const Shard__Config *old = newest_seen();
    rule_expect(&MOVE, configs_same_groups(made, old),
                "the groups have changed from %s to %s",
                configs_shown_groups(old), configs_shown_groups(made));
    for (size_t s = 0; s < old->n_owners; s++) {
        uint64_t wanted = s == op->shard ? op->gids[0] : old->owners[s];
        rule_expect(&MOVE, made->owners[s] == wanted,
                    "shard %zu has the owner %" PRIu64 "; expected %" PRIu64, s,
                    made->owners[s], wanted);
    }
}

static void check_change(const Shard__MasterOperation *op,
                         const Shard__MasterAnswer *reply)
{
    const Shard__Config *made = master_config(master, CONFIG_NEWEST);
    rule_expect(&ONE_NEW, made->number == seen.count,
                "the reply is %s, and master_config's newest is number %" PRIu64
                "; expected a new configuration %zu",
                shown_reply(reply), made->number, seen.count);
    rule_expect(&ONE_NEW, made->n_owners == newest_seen()->n_owners,
                "the new configuration has %zu shards; expected %zu",
                made->n_owners, newest_seen()->n_owners);
    if (op->kind == SHARD__MASTER_KIND__MOVE) {
        check_move(op, made);
    } else {
        check_groups(op, made);
        check_balance(made);
    }
    expect_reply(&ONE_NEW, reply, SHARD__MASTER_STATUS__OK, made);
    note_config(made);
}

// --- Operations --------------------------------------------------------------

// A request may have two flaws. A solution with checks of its own may then name
// the other one.
static bool is_second_flaw(const Shard__MasterOperation *op,
                           Shard__MasterStatus status)
{
    const Shard__Config *old = newest_seen();
    if (op->kind == SHARD__MASTER_KIND__MOVE)
        return status == SHARD__MASTER_STATUS__NO_GROUP &&
               (op->n_gids != 1 || config_group(old, op->gids[0]) == NULL);
    return op->kind == SHARD__MASTER_KIND__JOIN &&
           status == SHARD__MASTER_STATUS__TOO_MANY &&
           old->n_groups + op->n_groups > CONFIG_GROUPS_MAX;
}

static void check_first_attempt(const Shard__MasterOperation *op,
                                const Shard__MasterAnswer *reply)
{
    const Shard__Config *old = newest_seen();
    Shard__MasterStatus validity = master_ops_check(old, op);
    rule_expect(&RECORDED,
                reply != NULL &&
                    reply->status != SHARD__MASTER_STATUS__SESSION_EXPIRED,
                "the reply is %s, but this is the session's next operation; "
                "was the one before it recorded?",
                shown_reply(reply));
    if (is_second_flaw(op, reply->status))
        validity = reply->status;
    if (validity != SHARD__MASTER_STATUS__OK)
        expect_only_reply(&REFUSAL, reply, validity, NULL);
    else if (op->kind == SHARD__MASTER_KIND__MOVE &&
             old->owners[op->shard] == op->gids[0])
        expect_only_reply(&MOVE, reply, validity, old);
    else
        check_change(op, reply);
    master_ops_record(seen.replies, op, reply);
}

static void check_with_session(const Shard__MasterOperation *op,
                               const Shard__MasterAnswer *reply)
{
    struct slice packed;
    enum sessions_verdict age =
        sessions_find(seen.replies, op->client, op->sequence, &packed);
    if (age == SESSIONS_NEW) {
        check_first_attempt(op, reply);
    } else if (age == SESSIONS_RETRY) {
        Shard__MasterAnswer *original = master_ops_unpack(packed);
        expect_only_reply(&RETRY, reply, original->status, original->config);
        shard__master_answer__free_unpacked(original, NULL);
    } else if (age == SESSIONS_OLD) {
        expect_nothing(&OLD_DUPLICATE, reply);
    } else {
        expect_only_reply(&EXPIRED, reply,
                          SHARD__MASTER_STATUS__SESSION_EXPIRED, NULL);
    }
}

static void check_operation(const Shard__MasterOperation *op,
                            const Shard__MasterAnswer *reply)
{
    if (op->kind == SHARD__MASTER_KIND__QUERY) {
        const Shard__Config *wanted =
            op->number < seen.count ? seen.configs[op->number] : newest_seen();
        expect_only_reply(&QUERY, reply, SHARD__MASTER_STATUS__OK, wanted);
    } else if (op->kind == SHARD__MASTER_KIND__CLOSE) {
        expect_only_reply(&CLOSE, reply, SHARD__MASTER_STATUS__OK, NULL);
        sessions_close(seen.replies, op->client, op->sequence);
    } else if ((unsigned)op->kind > SHARD__MASTER_KIND__CLOSE) {
        expect_nothing(&UNKNOWN_KIND, reply);
    } else {
        check_with_session(op, reply);
    }
}

static void check_old_configs(void)
{
    size_t first = seen.count > COMPARED ? seen.count - COMPARED : 0;
    for (size_t n = first; n < seen.count; n++) {
        const Shard__Config *now = master_config(master, n);
        rule_expect(&OLD_ONES_STAY, configs_same(now, seen.configs[n]),
                    "master_config(%zu) is now %s; it was %s", n,
                    configs_shown(now), configs_shown(seen.configs[n]));
    }
}

// --- The calls ---------------------------------------------------------------

static void record_effects(const Shard__MasterAnswer *reply)
{
    const Shard__Config *top = master_config(master, CONFIG_NEWEST);
    unit_result("%s", shown_reply(reply));
    if (top->number >= seen.count)
        unit_effect("owners %s",
                    configs_shown_gids(top->owners, top->n_owners));
    unit_count("sessions", master_sessions(master));
}

Shard__MasterAnswer *judged_master_apply(const Shard__MasterOperation *op)
{
    if (unit_is_recording())
        unit_call("master_apply(%s)", shown_operation(op));
    Shard__MasterAnswer *reply = master_apply(master, op);
    if (unit_is_recording())
        record_effects(reply);
    check_old_configs();
    check_operation(op, reply);
    if (reply != NULL && reply->config != NULL)
        rule_expect(
            &COPIES,
            !configs_overlap(reply->config,
                             master_config(master, reply->config->number)),
            "the reply has the master's own configuration");
    rule_expect(&RECORDED,
                master_sessions(master) == sessions_count(seen.replies),
                "master_sessions is %u; expected %u", master_sessions(master),
                sessions_count(seen.replies));
    return reply;
}

void judged_master_free(void)
{
    master_free(master);
    master = NULL;
    while (seen.count > 0)
        config_free(seen.configs[--seen.count]);
    free(seen.configs);
    seen.configs = NULL;
    sessions_free(seen.replies);
    seen.replies = NULL;
}

struct master *judged_master_new(size_t shards)
{
    judged_master_free();
    unit_scenario("at a new master; shards: %zu", shards);
    master = master_new(shards);
    seen.replies = sessions_new();
    note_config(master_config(master, 0));
    return master;
}
