// Tests the clerk, at node "me", against a mock view service ("views") and a
// mock primary ("s1").
#include <stdlib.h>

#include "common/kv/service.h"
#include "common/rpc/node.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/mutex.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/setting.h"
#include "lab2-pbservice/clerk.h"
#include "lab2-pbservice/tests/points.h"
#include "lab2-pbservice/view.h"

enum {
    TICK_MS = 5,
    BRIEF_MS = 100, // for a call that must time out
    SOON_MS = 4000, // for a call that must succeed
};

// What the primary does with the next calls: 'w' answers WRONG_SERVER, 'e'
// SESSION_EXPIRED, 'x' runs the operation and sends no reply. After the last
// letter it runs all operations. A Put never gets a reply.
static struct mutex lock; // guards the script and what the primary has seen
static const char *script;
static int runs;
static int questions;         // Get calls at the view service
static uint64_t client;       // of the last call
static uint64_t sequence;     // of the last call
static uint64_t first_client; // the session in which the Append ran first
static uint64_t put_client, put_sequence;

static void view_get(Pb__ViewService_Service *service,
                     const Pb__GetViewRequest *request, Pb__View_Closure reply,
                     void *call)
{
    mutex_lock(&lock);
    questions++;
    unit_call("  it asks the view service");
    mutex_unlock(&lock);
    struct view view = {1, node_name_of("s1"), node_name_of("")};
    Pb__View answer;
    view_to_message(&view, &answer);
    reply(&answer, call);
}

static void view_ping(Pb__ViewService_Service *service,
                      const Pb__PingRequest *request,
                      Pb__PingReply_Closure reply, void *call)
{
    ck_abort_msg("a clerk is not a server: it must not ping");
}

static const char *reply_text(char letter)
{
    if (letter == 'w')
        return "WRONG_SERVER";
    if (letter == 'e')
        return "SESSION_EXPIRED";
    return letter == 'x' ? "it runs, and the reply is lost" : "OK";
}

static void note_attempt(const Kv__Operation *op, const char *reply)
{
    unit_call("  it sends client ..%04x, sequence %d -> %s",
              (unsigned)op->client & 0xffff, (int)op->sequence, reply);
}

static Kv__Answer *serve(void *owner, const Kv__Operation *op,
                         int64_t deadline_ms)
{
    mutex_lock(&lock);
    if (op->kind == KV__KIND__PUT) {
        note_attempt(op, "no reply");
        put_client = op->client;
        put_sequence = op->sequence;
        mutex_unlock(&lock);
        return NULL;
    }
    char next = *script;
    script += next != '\0';
    client = op->client;
    sequence = op->sequence;
    if (runs == 0)
        first_client = op->client;
    runs += next == 'x' || next == '\0';
    note_attempt(op, reply_text(next));
    mutex_unlock(&lock);
    if (next == 'x')
        return NULL;
    Kv__Answer *answer = xcalloc(1, sizeof *answer);
    kv__answer__init(answer);
    if (next != '\0')
        answer->status = next == 'w' ? KV__STATUS__WRONG_SERVER
                                     : KV__STATUS__SESSION_EXPIRED;
    return answer;
}

// --- The nodes -------------------------------------------------------------

static const char *const names[] = {"me", "views", "s1"};
static struct node *nodes[3];
static struct rpc_server *servers[3]; // "me" has none
static void *clerk;

static void serve_at(int i, ProtobufCService *service)
{
    ck_assert_int_eq(rpc_server_start(nodes[i], NULL, &service, 1, &servers[i]),
                     ERR_OK);
}

static void begin(void)
{
    static Pb__ViewService_Service views = PB__VIEW_SERVICE__INIT(view_);
    static struct kv_service primary;
    kv_service_init(&primary, serve, NULL);
    mutex_init(&lock);
    script = "";
    for (int i = 0; i < 3; i++)
        ck_assert_int_eq(
            node_open(getenv("TMPDIR"), names[i], false, &nodes[i]), ERR_OK);
    serve_at(1, &views.base);
    serve_at(2, &primary.service.base);
    int64_t tick_ms = setting_tick_ms(TICK_MS);
    clerk = clerk_kind.start(nodes[0], &(struct clerk_spec){"views", tick_ms});
}

static void end(void)
{
    clerk_kind.stop(clerk);
    for (int i = 0; i < 3; i++) {
        rpc_server_stop(servers[i]);
        node_close(nodes[i]);
    }
    mutex_destroy(&lock);
}

// Appends while the primary follows `next`. True: the clerk has an answer.
static bool append(const char *next)
{
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__APPEND;
    uint32_t attempts = 0;
    mutex_lock(&lock);
    script = next;
    runs = 0;
    mutex_unlock(&lock);
    unit_call("clerk_run(Append)");
    Kv__Answer *answer = clerk_kind.run(
        clerk, &op, clock_now_ms() + setting_stretched_ms(SOON_MS), &attempts);
    kv__answer__free_unpacked(answer, NULL);
    return answer != NULL;
}

#define expect_answer(next)                                                    \
    ck_assert_msg(append(next), "clerk_run(Append) is NULL; expected an "      \
                                "answer")

// After a timeout or a refusal, the clerk must fetch the current view.
static void expect_question(const char *next)
{
    int before = questions;
    expect_answer(next);
    ck_assert_msg(questions > before,
                  "the primary %s, but the clerk does not ask the view service "
                  "for the current view",
                  next[0] == 'x' ? "has not answered" : "answers WRONG_SERVER");
}

// An attempt runs, but its reply is lost; `then` describes the later replies.
// The clerk cannot know the outcome.
static void expect_no_new_start(const char *next, const char *then)
{
    bool answered = append(next);
    if (runs > 1 &&
        client != first_client) // a new session cannot detect the duplicate
        unit_answers_begin();
    ck_assert_msg(!answered && runs == 1,
                  "an operation has run, and its reply is lost; %s: the clerk "
                  "%s",
                  then,
                  runs > 1 ? "starts it again, and it runs twice"
                           : "returns an answer that no server has sent");
}

// A Put that timed out may have run, so its number must not be reused.
static void expect_next_number(void)
{
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__PUT;
    uint32_t attempts = 0;
    int64_t deadline_ms = clock_now_ms() + BRIEF_MS;
    unit_call("clerk_run(Put)");
    ck_assert_msg(clerk_kind.run(clerk, &op, deadline_ms, &attempts) == NULL,
                  "clerk_run(Put) returns an answer; expected NULL, since no "
                  "server has replied");
    expect_answer("");
    mutex_lock(&lock);
    ck_assert_msg(client != put_client || sequence != put_sequence,
                  "a Put has no answer at its deadline, and the next operation "
                  "gets the same number");
    mutex_unlock(&lock);
}

// --- Tests -----------------------------------------------------------------

static void an_operation_that_may_have_run_is_not_started_again(void *arg)
{
    begin();
    expect_answer("");
    expect_no_new_start("xe", "then its session has expired");
    expect_no_new_start("xwe", "the next server refuses it, and then its "
                               "session has expired");

    expect_answer(""); // a new operation is not affected
    uint64_t before = client;
    expect_answer("we"); // no attempt has run yet
    ck_assert_msg(runs == 1, "the clerk's Append ran %d times at s1", runs);
    ck_assert_msg(client != before && sequence == 1,
                  "after SESSION_EXPIRED, the clerk starts no new session");

    expect_question("x");
    expect_question("w");
    expect_next_number();
    end();
}

static const struct graded_test tests[] = {
    WEIGHTED_TEST("2b", "2.6", 1, GRADED_SAFETY,
                  "an operation that may have run is not started again",
                  an_operation_that_may_have_run_is_not_started_again,
                  "When its session has expired, the clerk starts an operation "
                  "again, in a new session, only if no attempt can have run."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab2 clerk", tests,
                       sizeof tests / sizeof tests[0]);
}
