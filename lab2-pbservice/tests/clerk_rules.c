// clerk_rules.c - the rules of the clerk, checked at each of its calls.
//
// A clerk may pause and ask the view service in either order, and may skip the
// pause when it has learned something new.
#include "lab2-pbservice/tests/clerk_rules.h"

#include <inttypes.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"

enum {
    LATE_CALLS_MAX = 3,    // a clerk may finish a round after its deadline
    PAUSE_TICKS_MAX = 100, // a clerk may back off
};

// --- The rules ---------------------------------------------------------------

static const struct rule_text SAME_OPERATION = {
    "2.6", "A clerk retries the same operation with the same number."};
static const struct rule_text NUMBERS = {
    "2.6", "A client numbers its Puts and Appends 1, 2, and so on. It never "
           "reuses the number of an operation that may have run."};
static const struct rule_text ASKS_AFTER_FAILURE = {
    "2.6", "Without an answer, and after WRONG_SERVER, a clerk pauses, asks "
           "the view service for the primary, and retries."};
static const struct rule_text CALLS_THE_PRIMARY = {
    "2.6", "A clerk calls the primary that the view service has named. If no "
           "primary is known, it pauses and asks again."};
static const struct rule_text EXPIRED = {
    "2.6", "After SESSION_EXPIRED, a clerk gives up if an earlier try may have "
           "run. Otherwise it retries in a new session."};
static const struct rule_text FINAL_ANSWER = {
    "2.6", "Any status but WRONG_SERVER and SESSION_EXPIRED is the final "
           "answer. clerk_run returns that answer, or NULL if it has none."};
static const struct rule_text UNTIL_DEADLINE = {
    "2.6", "A clerk retries until it has a final answer, its deadline passes, "
           "or its client stops, and no longer."};
static const struct rule_text ATTEMPTS = {
    "2.6", "clerk_run counts its calls of kv_call in *attempts."};
static const struct rule_text PAUSES = {
    "2.7", "A clerk pauses for a tick after each failure. It calls the view "
           "service at most twice per tick."};
static const struct rule_text REMEMBERS = {
    "2.7", "A clerk remembers the primary, and asks the view service only when "
           "the primary fails or refuses."};

// --- What the calls so far have shown ----------------------------------------

static void *clerk;
static struct node *node;

// The facts that outlast an operation.
static struct {
    struct view view;  // the last one that it has received, except view 0
    bool is_served;    // its last try has had a final answer
    uint64_t client;   // of its last numbered try; 0: there was none
    unsigned sessions; // so far; they are listed by this count
    uint64_t spent;    // the highest number in this session that may have run
    bool gave_up;      // an operation since then has had no final answer
} seen;

// The operation that is under way.
static struct {
    const Kv__Operation *operation;
    int64_t deadline_ms;
    int64_t last_call_ms; // when the previous call ended
    uint32_t tries;
    uint64_t sequence; // of the last try
    unsigned late_calls;
    bool may_have_run;
    bool must_ask;     // the last try has failed, and no question has followed
    bool has_expired;  // the last try's answer is SESSION_EXPIRED
    bool is_final;     // or it is final
    Kv__Status status; // of that answer
    // The last reply of the view service, and when the questions that have had
    // the same reply were asked, the latest first.
    uint64_t replied_number;
    int64_t asked_ms[2];
} now;

static bool has_time(void)
{
    return clock_now_ms() < now.deadline_ms && !node_is_cancelled(node);
}

static const char *shown_status(Kv__Status status)
{
    return unit_proto_enum(&kv__status__descriptor, (int)status);
}

static const char *shown_kind(Kv__Kind kind)
{
    return unit_proto_enum(&kv__kind__descriptor, (int)kind);
}

static bool same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
    return slice_equal(slice_of(a.data, a.len), slice_of(b.data, b.len));
}

// --- Any call ----------------------------------------------------------------

static void check_pause(void)
{
    int64_t ticks = (clock_now_ms() - now.last_call_ms) / JUDGED_TICK_MS;
    rule_expect(&PAUSES, ticks <= PAUSE_TICKS_MAX,
                "the clerk has paused for %" PRId64 " ticks before", ticks);
}

static void check_call(int64_t timeout_at_ms)
{
    rule_expect(&FINAL_ANSWER, !now.is_final,
                "the clerk already has the final answer %s",
                shown_status(now.status));
    rule_expect(&EXPIRED, !now.has_expired || !now.may_have_run,
                "the clerk goes on, but an earlier try may have run");
    check_pause();
    now.late_calls += !has_time();
    rule_expect(&UNTIL_DEADLINE, now.late_calls <= LATE_CALLS_MAX,
                "this is call %u after %s", now.late_calls,
                node_is_cancelled(node) ? "the client has stopped"
                                        : "the deadline");
    rule_expect(&UNTIL_DEADLINE, timeout_at_ms > clock_now_ms() || !has_time(),
                "this call's deadline has passed, but not the operation's");
    int64_t over_ms = timeout_at_ms - now.deadline_ms;
    rule_expect(&UNTIL_DEADLINE, over_ms <= 0,
                "this call may wait until %" PRId64
                " ms after the operation's deadline",
                over_ms);
}

void note_clerk_pause(int64_t timeout_ms)
{
    unit_call("  it pauses for %" PRId64 " ms", timeout_ms);
}

// --- Questions to the view service -------------------------------------------

void judge_clerk_question(int64_t deadline_ms)
{
    unit_call("  it asks the view service");
    check_call(deadline_ms);
    rule_expect(&REMEMBERS, !seen.is_served,
                "the primary %s has answered the last try",
                seen.view.primary.text);
    rule_expect(&PAUSES,
                clock_now_ms() - now.asked_ms[1] >= JUDGED_TICK_MS ||
                    !has_time(),
                "this is the third question within a tick, although the reply "
                "has not changed");
    now.asked_ms[1] = now.asked_ms[0];
    now.asked_ms[0] = clock_now_ms();
    now.must_ask = false;
}

void note_clerk_view(const struct view *reply)
{
    uint64_t number = reply != NULL ? reply->number : 0;
    if (reply == NULL)
        unit_result("no reply");
    else if (number == 0)
        unit_result("view 0");
    else
        unit_result("view %" PRIu64 ", primary %s", number,
                    reply->primary.text);
    if (number > 0)
        seen.view = *reply;
    if (number != now.replied_number)
        now.asked_ms[1] = 0;
    now.replied_number = number;
    now.last_call_ms = clock_now_ms();
}

// --- Tries at a server -------------------------------------------------------

static void check_new_session(const Kv__Operation *op)
{
    bool is_first = now.tries == 0;
    rule_expect(&SAME_OPERATION, is_first || now.has_expired,
                "the last try was in another session, which has not expired");
    rule_expect(&NUMBERS, !is_first || seen.client == 0 || seen.gave_up,
                "the last operation was in another session, which has not "
                "expired");
    // An operation may have used up a number without any try.
    rule_expect(&NUMBERS,
                op->sequence == 1 ||
                    (is_first && seen.gave_up && op->sequence > 1),
                "the session is new; expected the number 1");
    seen.client = op->client;
    seen.spent = 0;
    seen.sessions++;
}

static void check_number(const Kv__Operation *op)
{
    rule_expect(&NUMBERS, op->client != 0, "the operation has no session");
    if (op->client != seen.client) {
        check_new_session(op);
    } else if (now.tries > 0) {
        rule_expect(&EXPIRED, !now.has_expired, "this session has expired");
        rule_expect(&SAME_OPERATION, op->sequence == now.sequence,
                    "the last try had the number %" PRIu64, now.sequence);
    } else {
        rule_expect(&NUMBERS,
                    op->sequence > seen.spent &&
                        (op->sequence == seen.spent + 1 || seen.gave_up),
                    "the last number that may have run is %" PRIu64,
                    seen.spent);
    }
    now.sequence = op->sequence;
}

static void record_try(const char *to, const Kv__Operation *op)
{
    if (op->kind == KV__KIND__GET)
        unit_call("  it sends GET to '%s'", to);
    else
        unit_call("  it sends %s number %" PRIu64 " of session %u to '%s'",
                  shown_kind(op->kind), op->sequence,
                  seen.sessions + (op->client != seen.client), to);
}

void judge_clerk_try(const char *to, const Kv__Operation *op,
                     int64_t deadline_ms)
{
    if (unit_is_recording())
        record_try(to, op);
    check_call(deadline_ms);
    rule_expect(&CALLS_THE_PRIMARY, seen.view.number > 0,
                "the view service has named no primary yet");
    rule_expect(&CALLS_THE_PRIMARY, strcmp(to, seen.view.primary.text) == 0,
                "the last primary that the view service has named is %s",
                seen.view.primary.text);
    rule_expect(&ASKS_AFTER_FAILURE, !now.must_ask || !has_time(),
                "the clerk has not asked the view service since the last try");
    rule_expect(&SAME_OPERATION,
                op->kind == now.operation->kind &&
                    same_bytes(op->key, now.operation->key) &&
                    same_bytes(op->value, now.operation->value),
                "its kind, key or value is not that of the operation");
    if (op->kind != KV__KIND__GET)
        check_number(op);
    now.tries++;
}

void note_clerk_answer(enum rpc_outcome outcome, const Kv__Answer *reply)
{
    if (reply == NULL)
        unit_result("no answer; it %s",
                    outcome == RPC_UNKNOWN ? "may have run" : "did not run");
    else if (unit_is_recording())
        unit_result("%s", shown_status(reply->status));
    now.status = reply != NULL ? reply->status : KV__STATUS__WRONG_SERVER;
    now.must_ask = now.status == KV__STATUS__WRONG_SERVER;
    now.has_expired = now.status == KV__STATUS__SESSION_EXPIRED;
    seen.is_served = now.is_final = !now.must_ask && !now.has_expired;
    if (now.has_expired) // no pause has to follow
        now.asked_ms[0] = now.asked_ms[1] = 0;
    now.may_have_run |= outcome == RPC_UNKNOWN || now.is_final;
    if (now.may_have_run && now.operation->kind != KV__KIND__GET)
        seen.spent = now.sequence;
    now.last_call_ms = clock_now_ms();
}

// --- An operation ------------------------------------------------------------

static void check_giving_up(void)
{
    if (now.has_expired && now.may_have_run)
        return;
    check_pause();
    // One more pause would reach the deadline.
    int64_t left_ms = now.deadline_ms - clock_now_ms();
    rule_expect(now.has_expired ? &EXPIRED : &UNTIL_DEADLINE,
                left_ms <= JUDGED_TICK_MS || node_is_cancelled(node),
                "it gives up %" PRId64 " ticks before its deadline%s",
                left_ms / JUDGED_TICK_MS,
                now.has_expired ? ", although no try can have run" : "");
}

static void check_result(const Kv__Answer *answer, uint32_t attempts)
{
    unit_call("  clerk_run returns");
    if (unit_is_recording())
        unit_result("%s",
                    answer != NULL ? shown_status(answer->status) : "NULL");
    if (now.is_final)
        rule_expect(
            &FINAL_ANSWER, answer != NULL && answer->status == now.status,
            "expected the server's answer %s", shown_status(now.status));
    else
        rule_expect(&FINAL_ANSWER, answer == NULL,
                    "expected NULL, since no answer was final");
    if (answer == NULL)
        check_giving_up();
    rule_expect(&ATTEMPTS, attempts == now.tries,
                "*attempts is %" PRIu32 "; expected %" PRIu32, attempts,
                now.tries);
}

void judged_clerk_run(const Kv__Operation *operation, int deadline_ticks)
{
    memset(&now, 0, sizeof now);
    now.operation = operation;
    now.last_call_ms = clock_now_ms();
    now.deadline_ms =
        now.last_call_ms + (int64_t)deadline_ticks * JUDGED_TICK_MS;
    if (unit_is_recording())
        unit_call("clerk_run(%s, deadline in %d ticks)",
                  shown_kind(operation->kind), deadline_ticks);
    uint32_t attempts = 77; // clerk_run must overwrite it
    Kv__Answer *answer =
        clerk_kind.run(clerk, operation, now.deadline_ms, &attempts);
    check_result(answer, attempts);
    kv__answer__free_unpacked(answer, NULL);
    if (operation->kind != KV__KIND__GET || !now.is_final)
        seen.gave_up = !now.is_final;
}

void judged_clerk_start(struct node *n)
{
    static const struct clerk_spec spec = {JUDGED_VIEWD, JUDGED_TICK_MS};
    unit_scenario("of a new clerk");
    memset(&seen, 0, sizeof seen);
    node = n;
    clerk = clerk_kind.start(n, &spec);
}

void judged_clerk_stop(void)
{
    clerk_kind.stop(clerk);
    clerk = NULL;
}
