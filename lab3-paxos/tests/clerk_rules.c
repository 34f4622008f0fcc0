// clerk_rules.c - the rules of the clerk, checked at each thing that it does.
//
// The checks see only requests, sleeps and results, so they accept any loop.
#include "lab3-paxos/tests/clerk_rules.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clerks/servers.h"
#include "common/rpc/node.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"

// --- The rules ---------------------------------------------------------------

enum { PAUSE_TICKS_MAX = 4 }; // a longer pause is not "a tick" in any design

static const struct rule_text KEEPS_NUMBER = {
    "2.5", "A retry sends the same operation, with the same client and "
           "sequence number."};
static const struct rule_text NEW_NUMBER = {
    "2.5", "Each Put and Append has a number of its own, even if the one "
           "before it has timed out."};
static const struct rule_text RESTARTS = {
    "2.5", "If the session has expired and no attempt can have run, the clerk "
           "restarts the operation in a new session."};
static const struct rule_text IS_NOT_RESTARTED = {
    "2.5",
    "If the session has expired and an attempt may have run, the "
    "outcome is unknown: the clerk sends nothing more, and returns NULL."};
static const struct rule_text IN_TURN = {
    "2.5", "The clerk tries the servers in turn."};
static const struct rule_text STAYS = {
    "2.5", "The clerk begins with the first server. Its next operation starts "
           "at the server that replied last."};
static const struct rule_text UNTIL_REPLY = {
    "2.5", "The clerk retries until it has a reply or its deadline passes. It "
           "returns that reply, whatever its status."};
static const struct rule_text GIVES_UP = {
    "2.5", "The clerk asks caller_has_time before each retry, and gives up "
           "after the deadline or node_cancel."};
static const struct rule_text PAUSES = {
    "2.5", "Each time the clerk has tried all servers, it pauses for a tick."};
static const struct rule_text COUNTS = {
    "2.5", "The clerk counts each attempt in *attempts."};

// --- What the calls so far have shown ----------------------------------------

enum { ANY_SERVER = SERVERS_MAX };

struct number {
    uint64_t client, sequence;
};

static struct facts {
    void *clerk;
    struct node *node;
    unsigned servers;
    int64_t tick_ms;
    unsigned first_server; // for the next operation, or ANY_SERVER
    struct number last_write;
    uint64_t last_client;   // for the list of calls,
    unsigned session_count; // which numbers the sessions
} facts;

// The operation that is running.
static struct run {
    const Kv__Operation *operation; // NULL between operations
    int64_t begun_ms, deadline_ms;
    uint32_t attempts;
    unsigned unpaused; // attempts since the last pause of a tick
    int64_t slept_ms;  // since the last attempt
    bool may_have_run;

    // The last attempt.
    unsigned server;
    struct number number;
    bool was_in_time; // caller_has_time was true at its end
    bool has_reply;
    Kv__Answer reply;
} run;

static struct slice bytes_of(ProtobufCBinaryData data)
{
    return slice_of(data.data, data.len);
}

static bool has_time(void)
{
    return clock_now_ms() < run.deadline_ms && !node_is_cancelled(facts.node);
}

static int64_t elapsed_ms(void)
{
    return clock_now_ms() - run.begun_ms;
}

static bool has_expired(void)
{
    return run.has_reply && run.reply.status == KV__STATUS__SESSION_EXPIRED;
}

static bool has_answer(void)
{
    return run.has_reply && !has_expired();
}

static bool is_outcome_lost(void)
{
    return has_expired() && run.may_have_run;
}

static const char *shown_kind(Kv__Kind kind)
{
    return unit_proto_enum(&kv__kind__descriptor, (int)kind);
}

static const char *shown_answer(const Kv__Answer *answer)
{
    if (answer == NULL)
        return "NULL";
    return unit_proto_enum(&kv__status__descriptor, (int)answer->status);
}

// Sessions are shown as A, B and so on, since their ids are random.
static const char *shown_number(struct number number)
{
    if (number.client == 0)
        return unit_text("no client, sequence %" PRIu64, number.sequence);
    facts.session_count += number.client != facts.last_client;
    facts.last_client = number.client;
    return unit_text("client %c, sequence %" PRIu64,
                     (int)('A' + (facts.session_count - 1) % 26),
                     number.sequence);
}

// --- Requests ----------------------------------------------------------------

static void check_may_retry(void)
{
    rule_expect(&UNTIL_REPLY, !has_answer(),
                "clerk_run retries, although s%u has replied %s",
                run.server + 1, shown_answer(&run.reply));
    rule_expect(&IS_NOT_RESTARTED, !is_outcome_lost(),
                "clerk_run retries after SESSION_EXPIRED, although an earlier "
                "attempt may have run");
    rule_expect(&GIVES_UP, run.was_in_time,
                "clerk_run retries, although the last attempt ended after %s",
                node_is_cancelled(facts.node) ? "node_cancel" : "the deadline");
}

static void check_server(unsigned server)
{
    if (run.attempts == 0) {
        rule_expect(&STAYS,
                    facts.first_server == ANY_SERVER ||
                        server == facts.first_server,
                    "clerk_run starts at s%u; expected s%u", server + 1,
                    facts.first_server + 1);
        return;
    }
    // A server that has replied SESSION_EXPIRED may get the restart.
    unsigned next = (run.server + 1) % facts.servers;
    rule_expect(&IN_TURN,
                server == next || (has_expired() && server == run.server),
                "after s%u, clerk_run tries s%u; expected s%u", run.server + 1,
                server + 1, next + 1);
}

static void check_number(struct number number)
{
    if (run.attempts == 0) {
        rule_expect(&NEW_NUMBER,
                    run.operation->kind == KV__KIND__GET ||
                        number.client != facts.last_write.client ||
                        number.sequence > facts.last_write.sequence,
                    "an earlier clerk_run has used sequence %" PRIu64
                    " of this client",
                    facts.last_write.sequence);
    } else if (has_expired()) {
        rule_expect(&RESTARTS,
                    number.client != 0 && number.client != run.number.client &&
                        number.sequence == 1,
                    "after SESSION_EXPIRED, clerk_run does not send sequence 1 "
                    "of a new client");
    } else {
        rule_expect(&KEEPS_NUMBER,
                    number.client == run.number.client &&
                        number.sequence == run.number.sequence,
                    "clerk_run retries with another %s",
                    number.client != run.number.client ? "client"
                                                       : "sequence number");
    }
}

// A clerk may count a cycle from its first attempt, or from the first server.
// After SESSION_EXPIRED it may begin a new cycle.
static void check_pause(void)
{
    if (run.slept_ms >= facts.tick_ms || !has_time() || has_expired())
        run.unpaused = 0;
    rule_expect(&PAUSES, run.unpaused < facts.servers,
                "clerk_run has tried all %u servers without a pause, and "
                "retries after %" PRId64 " ms; a tick is %" PRId64 " ms",
                facts.servers, run.slept_ms, facts.tick_ms);
    run.unpaused++;
    run.slept_ms = 0;
}

static void check_request(const Kv__Operation *request, int64_t deadline_ms)
{
    const Kv__Operation *wanted = run.operation;
    rule_expect(
        &KEEPS_NUMBER,
        request->kind == wanted->kind &&
            slice_equal(bytes_of(request->key), bytes_of(wanted->key)) &&
            slice_equal(bytes_of(request->value), bytes_of(wanted->value)),
        "clerk_run sends %s with the key %s and the value %s",
        shown_kind(request->kind), unit_quoted(bytes_of(request->key)),
        unit_quoted(bytes_of(request->value)));
    rule_expect(&UNTIL_REPLY,
                !has_time() || (deadline_ms > clock_now_ms() &&
                                deadline_ms <= run.deadline_ms),
                "clerk_run gives this attempt the deadline %" PRId64
                " ms; its own is %" PRId64 " ms",
                deadline_ms - run.begun_ms, run.deadline_ms - run.begun_ms);
}

void judged_clerk_sends(const char *to, const Kv__Operation *request,
                        int64_t deadline_ms)
{
    struct number number = {request->client, request->sequence};
    unsigned server = (unsigned)strtoul(to + 1, NULL, 10) - 1;
    if (unit_is_recording())
        unit_call("  %" PRId64 " ms: to %s (%s)", elapsed_ms(), to,
                  shown_number(number));
    if (run.attempts > 0)
        check_may_retry();
    check_server(server);
    check_number(number);
    check_pause();
    check_request(request, deadline_ms);
    run.attempts++;
    run.server = server;
    run.number = number;
    if (request->kind != KV__KIND__GET)
        facts.last_write = number;
}

void judged_clerk_receives(enum rpc_outcome outcome, const Kv__Answer *reply)
{
    run.may_have_run |= outcome == RPC_UNKNOWN;
    run.was_in_time = has_time();
    run.has_reply = reply != NULL;
    if (reply != NULL)
        run.reply = *reply;
    if (!unit_is_recording())
        return;
    if (reply != NULL)
        unit_result("%s", shown_answer(reply));
    else if (outcome == RPC_UNKNOWN)
        unit_result("no reply, and it may have run");
    else
        unit_result("refused, so it has not run");
    if (node_is_cancelled(facts.node))
        unit_state("node_cancel", "", "was called");
}

void judged_clerk_sleeps(int64_t span_ms)
{
    unit_call("  %" PRId64 " ms: a pause of %" PRId64 " ms", elapsed_ms(),
              span_ms);
    rule_expect(&PAUSES,
                span_ms <= PAUSE_TICKS_MAX * facts.tick_ms - run.slept_ms,
                "clerk_run pauses for more than %d ticks of %" PRId64
                " ms without an attempt",
                PAUSE_TICKS_MAX, facts.tick_ms);
    run.slept_ms += span_ms;
}

// --- Results -----------------------------------------------------------------

static void check_result(const Kv__Answer *answer)
{
    if (has_answer()) {
        rule_expect(&UNTIL_REPLY,
                    answer != NULL && answer->status == run.reply.status,
                    "the result is not the reply of s%u", run.server + 1);
        return;
    }
    rule_expect(&UNTIL_REPLY, answer == NULL,
                "the result is an answer, but no server has sent one");
    rule_expect(has_expired() ? &RESTARTS : &UNTIL_REPLY,
                is_outcome_lost() || !has_time(),
                "it gives up %" PRId64 " ms before its deadline",
                run.deadline_ms - clock_now_ms());
}

void judged_clerk_run(const Kv__Operation *operation, int64_t timeout_ms)
{
    int64_t now_ms = clock_now_ms();
    run = (struct run){.operation = operation,
                       .begun_ms = now_ms,
                       .deadline_ms = now_ms + timeout_ms};
    if (unit_is_recording())
        unit_call("clerk_run(%s, a deadline in %" PRId64 " ms)",
                  shown_kind(operation->kind), timeout_ms);
    uint32_t attempts = 0;
    Kv__Answer *answer =
        clerk_kind.run(facts.clerk, operation, run.deadline_ms, &attempts);
    if (unit_is_recording())
        unit_call("  %" PRId64 " ms: clerk_run returns %s", elapsed_ms(),
                  shown_answer(answer));
    check_result(answer);
    rule_expect(&COUNTS, attempts == run.attempts,
                "*attempts is %" PRIu32 "; expected %" PRIu32, attempts,
                run.attempts);
    kv__answer__free_unpacked(answer, NULL);
    facts.first_server = has_answer() ? run.server : ANY_SERVER;
    run.operation = NULL;
}

bool judged_clerk_is_running(void)
{
    return run.operation != NULL;
}

bool judged_clerk_may_have_run(void)
{
    return run.may_have_run;
}

void judged_clerk_start(struct node *node, unsigned servers, int64_t tick_ms)
{
    char names[SERVERS_MAX * sizeof "s16,"];
    int size = 0;
    for (unsigned i = 1; i <= servers; i++)
        size += snprintf(names + size, sizeof names - (size_t)size, "%ss%u",
                         i > 1 ? "," : "", i);
    unit_scenario("of a clerk with %u server%s and a tick of %" PRId64 " ms",
                  servers, servers == 1 ? "" : "s", tick_ms);
    facts =
        (struct facts){.node = node, .servers = servers, .tick_ms = tick_ms};
    run.operation = NULL;
    facts.clerk = clerk_kind.start(node, &(struct clerk_spec){names, tick_ms});
}

void judged_clerk_stop(void)
{
    clerk_kind.stop(facts.clerk);
    facts.clerk = NULL;
}
