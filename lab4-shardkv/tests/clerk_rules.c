// clerk_rules.c - the rules of the clerk, checked at each call that it makes.
//
// The test notes what the clerk has been told, and asks whether that allows its
// next call. A clerk may pause wherever it likes.
#include "lab4-shardkv/tests/clerk_rules.h"

#include <inttypes.h>
#include <string.h>

#include "common/runtime/clock.h"
#include "common/runtime/form.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/configs.h"
#include "lab4-shardkv/tests/names.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text OWNER = {
    "2.6", "The clerk sends the operation to the group that owns the key's "
           "shard in the newest configuration that it knows."};
static const struct rule_text SAME_SERVER = {
    "2.6", "The clerk keeps using the same server of a group until a call "
           "fails, and then tries the next server."};
static const struct rule_text ASKS_ONLY = {
    "2.6", "The clerk asks the masters only if the shard is unassigned, the "
           "group replies WRONG_GROUP, or all its servers have failed."};
static const struct rule_text ASKS_ALWAYS = {
    "2.6", "The clerk asks the masters whenever the shard is unassigned, the "
           "group replies WRONG_GROUP, or all its servers have failed."};
static const struct rule_text KEEPS_NUMBER = {
    "2.6", "An operation keeps its session and its number in all retries."};
static const struct rule_text SHARD_SESSION = {
    "2.6",
    "The clerk has one session for each shard, and replaces it only when "
    "that session has expired."};
static const struct rule_text EXPIRED = {
    "2.6", "After SESSION_EXPIRED, the clerk gives up if any attempt may have "
           "run, and otherwise retries in a new session."};
static const struct rule_text FINAL = {
    "2.6", "A reply other than WRONG_GROUP and SESSION_EXPIRED is final. The "
           "clerk retries until it has one, and returns it."};
static const struct rule_text DEADLINE = {
    "2.6", "The clerk passes the operation's deadline to its calls, and gives "
           "up once that has passed."};
static const struct rule_text ATTEMPTS = {
    "2.6", "The clerk counts its calls to servers in r->attempts."};

// --- What the clerk has been told --------------------------------------------

enum {
    // A clerk may finish a round over a group's servers after the deadline.
    LATE_CALLS_MAX = 2 * (CONFIG_SERVERS_MAX + 1),
    PAUSE_MAX_MS = 20 * 1000, // a longer silence is not taken for a pause
};

static struct told {
    Shard__Config *config; // the newest one
    // The server to call in each of its groups, plus 1; 0: any.
    size_t turns[JUDGED_CLERK_GROUPS];
    struct {
        uint64_t client; // 0: no session is known to be open
        uint64_t sequence;
    } sessions[JUDGED_CLERK_SHARDS];
} told;

// The operation that is under way.
static struct running {
    const Kv__Operation *op; // NULL: none
    size_t shard;
    int64_t deadline_ms;
    unsigned calls, late_calls;
    int64_t called_ms;    // when it began, or last called a server or a master
    size_t group, server; // of the last call, as indexes
    uint64_t client, sequence; // of the last call
    bool may_have_run;
    bool has_expired; // the last reply was SESSION_EXPIRED
    bool has_final;
    Kv__Status final;
    bool was_refused; // by WRONG_GROUP, since the last Query
    // Failed calls: in all, since the last Query, and since the last Query that
    // followed a failure.
    size_t failures, since_query, in_round;
    bool has_just_failed;
    size_t group_size; // of the last call
    bool has_met_other_size;
} now;

// Returns the group's index in `config`, or config->n_groups.
static size_t index_of(const Shard__Config *config, uint64_t gid)
{
    size_t i = 0;
    while (i < config->n_groups && config->groups[i]->gid != gid)
        i++;
    return i;
}

// The assignment counts an operation's failures in all. A clerk may instead
// count again after WRONG_GROUP, or at another group. The clerk may ask if any
// such count has reached the group's size, and must ask if all of them have.
static bool may_have_tried_all(void)
{
    return now.has_just_failed &&
           (now.failures % now.group_size == 0 ||
            now.in_round >= now.group_size || now.has_met_other_size);
}

static bool has_tried_all(void)
{
    return now.calls > 0 && now.since_query >= now.group_size;
}

// --- Any call ----------------------------------------------------------------

static void check_goes_on(int64_t deadline_ms)
{
    rule_expect(&FINAL, !now.has_final, "it goes on after the final reply %s",
                kv_status_name(now.final));
    rule_expect(&EXPIRED, !now.has_expired || !now.may_have_run,
                "it goes on after SESSION_EXPIRED, but an earlier attempt may "
                "have run");
    rule_expect(&DEADLINE, deadline_ms <= now.deadline_ms,
                "this call may last %" PRId64 " ms past the deadline",
                deadline_ms - now.deadline_ms);
    now.called_ms = clock_now_ms();
    now.late_calls += clock_now_ms() >= now.deadline_ms;
    rule_expect(&DEADLINE, now.late_calls <= LATE_CALLS_MAX,
                "this is call number %u after the deadline", now.late_calls);
}

// --- Calls to servers --------------------------------------------------------

static void check_server(const char *name)
{
    uint64_t owner = told.config->owners[now.shard];
    rule_expect(&OWNER, owner != 0, "shard %zu is unassigned", now.shard);
    now.group = index_of(told.config, owner);
    const Shard__Group *group = told.config->groups[now.group];
    now.server = 0;
    while (now.server < group->n_servers &&
           strcmp(group->servers[now.server], name) != 0)
        now.server++;
    rule_expect(&OWNER, now.server < group->n_servers,
                "shard %zu belongs to group %s", now.shard,
                configs_shown_group(group));
    size_t turn = told.turns[now.group];
    rule_expect(&SAME_SERVER, turn == 0 || turn == now.server + 1,
                "expected the server %s", group->servers[turn - 1]);
    now.has_met_other_size |=
        now.calls > 0 && now.group_size != group->n_servers;
    now.group_size = group->n_servers;
}

static unsigned shown_client(uint64_t client)
{
    return (unsigned)(client & 0xffff);
}

static void check_number(const Kv__Operation *request)
{
    uint64_t client = told.sessions[now.shard].client;
    uint64_t sequence = told.sessions[now.shard].sequence;
    if (now.has_expired)
        rule_expect(&EXPIRED,
                    request->client != now.client && request->sequence == 1,
                    "expected sequence 1 in a new session");
    else if (now.calls > 0)
        rule_expect(&KEEPS_NUMBER,
                    request->client == now.client &&
                        request->sequence == now.sequence,
                    "expected client ..%04x, sequence %" PRIu64 " again",
                    shown_client(now.client), now.sequence);
    else if (client != 0)
        rule_expect(&SHARD_SESSION,
                    request->client == client && request->sequence > sequence,
                    "expected client ..%04x, whose sequence %" PRIu64
                    " was the last one for shard %zu",
                    shown_client(client), sequence, now.shard);
    told.sessions[now.shard].client = now.client = request->client;
    told.sessions[now.shard].sequence = now.sequence = request->sequence;
}

void judged_clerk_calls(const char *server, const Kv__Operation *request,
                        int64_t deadline_ms)
{
    if (request->kind == KV__KIND__GET)
        unit_call("  try calls %s", server);
    else
        unit_call("  try calls %s with client ..%04x, sequence %" PRIu64,
                  server, shown_client(request->client), request->sequence);
    if (now.op == NULL)
        return;
    check_goes_on(deadline_ms);
    rule_expect(&ASKS_ALWAYS, !now.was_refused,
                "it has not asked the masters since WRONG_GROUP");
    rule_expect(&ASKS_ALWAYS, !has_tried_all(),
                "it has not asked the masters, though all of the group's %zu "
                "servers have failed",
                now.group_size);
    check_server(server);
    if (now.op->kind != KV__KIND__GET)
        check_number(request);
    now.calls++;
    now.has_expired = false;
}

static void note_failure(enum rpc_outcome outcome)
{
    now.may_have_run |= outcome == RPC_UNKNOWN;
    now.failures++;
    now.since_query++;
    now.in_round++;
    // A call that the operation's own deadline has ended may count or not.
    told.turns[now.group] = clock_now_ms() < now.deadline_ms
                                ? (now.server + 1) % now.group_size + 1
                                : 0;
}

static void note_reply(Kv__Status status)
{
    told.turns[now.group] = now.server + 1;
    now.was_refused = status == KV__STATUS__WRONG_GROUP;
    now.has_expired = status == KV__STATUS__SESSION_EXPIRED;
    now.has_final = !now.was_refused && !now.has_expired;
    now.final = status;
    if (now.has_expired)
        told.sessions[now.shard].client = 0;
}

void judged_clerk_gets_outcome(const struct rpc_answer *outcome)
{
    const Kv__Answer *reply = (const Kv__Answer *)outcome->reply;
    if (reply == NULL)
        unit_result(outcome->outcome == RPC_UNKNOWN ? "fails, and may have run"
                                                    : "fails, and has not run");
    else if (unit_is_recording())
        unit_result("%s", kv_status_name(reply->status));
    if (now.op == NULL)
        return;
    now.has_just_failed = reply == NULL;
    if (reply == NULL)
        note_failure(outcome->outcome);
    else
        note_reply(reply->status);
}

// --- Queries -----------------------------------------------------------------

void judged_clerk_asks(int64_t deadline_ms)
{
    unit_call(told.config == NULL ? "  clerk_run asks the masters"
                                  : "  try asks the masters");
    if (now.op == NULL)
        return;
    check_goes_on(deadline_ms);
    rule_expect(&ASKS_ONLY,
                told.config == NULL || told.config->owners[now.shard] == 0 ||
                    now.was_refused || may_have_tried_all(),
                "it has no new reason, after %zu failed calls of this "
                "operation",
                now.failures);
    if (now.has_just_failed)
        now.in_round = 0;
    now.since_query = 0;
    now.was_refused = now.has_just_failed = false;
}

static const char *shown_owners(const Shard__Config *config)
{
    const char *text = configs_shown_gids(config->owners, config->n_owners);
    for (size_t i = 0; i < config->n_groups; i++)
        text = unit_text("%s; group %s", text,
                         configs_shown_group(config->groups[i]));
    return text;
}

void judged_clerk_gets_config(const Shard__Config *config)
{
    const struct told old = told;
    if (config == NULL ||
        (old.config != NULL && config->number <= old.config->number)) {
        unit_result(config == NULL ? "no reply" : "nothing new");
        return;
    }
    if (unit_is_recording())
        unit_result("owners %s", shown_owners(config));
    told.config = config_copy(config);
    for (size_t i = 0; i < config->n_groups && old.config != NULL; i++) {
        size_t before = index_of(old.config, config->groups[i]->gid);
        told.turns[i] = before < old.config->n_groups ? old.turns[before] : 0;
    }
    config_free(old.config);
}

// --- Operations --------------------------------------------------------------

static void check_result(const Kv__Answer *result, uint32_t attempts)
{
    if (now.has_final) {
        rule_expect(&FINAL, result != NULL && result->status == now.final,
                    "expected the reply %s", kv_status_name(now.final));
    } else {
        rule_expect(now.has_expired ? &EXPIRED : &FINAL, result == NULL,
                    "it has had no final reply");
        bool is_lost = now.has_expired && now.may_have_run;
        rule_expect(now.has_expired ? &EXPIRED : &FINAL,
                    is_lost || clock_now_ms() >= now.deadline_ms,
                    "it gives up before the deadline, though %s",
                    now.has_expired ? "no attempt can have run"
                                    : "its session has not expired");
        bool is_unassigned =
            told.config != NULL && told.config->owners[now.shard] == 0;
        rule_expect(&ASKS_ALWAYS,
                    !is_unassigned ||
                        clock_now_ms() - now.called_ms < PAUSE_MAX_MS,
                    "shard %zu is unassigned, and it has not asked the masters "
                    "for %" PRId64 " ms",
                    now.shard, clock_now_ms() - now.called_ms);
    }
    // Only the guided assignment states this rule.
    rule_expect(&ATTEMPTS, attempts == now.calls || form_is_open(),
                "r->attempts is %u; expected %u", attempts, now.calls);
}

void judged_clerk_run(void *clerk, const Kv__Operation *op, size_t shard,
                      int64_t timeout_ms)
{
    if (unit_is_recording())
        unit_call("clerk_run(%s in shard %zu, for %" PRId64 " ms)",
                  unit_proto_enum(&kv__kind__descriptor, (int)op->kind), shard,
                  timeout_ms);
    now =
        (struct running){op, shard, .deadline_ms = clock_now_ms() + timeout_ms,
                         .called_ms = clock_now_ms()};
    uint32_t attempts = 0;
    Kv__Answer *result = clerk_kind.run(clerk, op, now.deadline_ms, &attempts);
    // The usual end would only make the list of calls longer.
    bool is_usual =
        now.has_final && result != NULL && result->status == now.final;
    if (!is_usual && result == NULL)
        unit_call("  the operation ends without a reply");
    else if (!is_usual)
        unit_call("  try returns %s", kv_status_name(result->status));
    check_result(result, attempts);
    now.op = NULL;
    kv__answer__free_unpacked(result, NULL);
}

void judged_clerk_begin(void)
{
    config_free(told.config);
    told = (struct told){.config = NULL};
    now.op = NULL;
}
