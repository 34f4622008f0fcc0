// account_test.c - tests which calls and test actions a failure message lists,
// and how it describes them (account.h, rank.h and call_text.h).
//
// Each test builds a made-up run of a client c1 and the servers s1 and s2
// (fixture.h), and checks the lines that account_print writes for it:
//
//     1001 0    5 ms c1 to s1: Say(text "k", number 2) -> executed 2
//
// The first number is the line's rank on the screen. Its last digits give the
// order of importance, so 1001 is the most important call and 1002 the next.
// A call that the failure accuses has the rank 1, and is always shown.
// The second number is 1 for a fault, 2 for a direct call by the test, and
// otherwise 0. The time follows: each added event takes 1 ms, so an answered
// call takes 4.
//
// fixture_with_focus says what the failed check was about, in lines of the form
// "KIND FROM_NS UNTIL_NS TEXT". The run begins at 1000000000 ns. For example:
//
//     operation 0 1004000000 c1   it cites c1's operation of the first 4 ms
//     key 0 0 k                   it is about the key k
//     waited 0 0                  it was a wait that timed out
//
// If it cites several operations, the first line names the one that failed.
#include <stdlib.h>
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/trace/account.h"
#include "grading/harness/trace/diagnosis.h"
#include "grading/harness/trace/tests/fixture.h"

// These tests call two methods. add_call and add_request use Say, whose types
// are known. add_call_between uses Ask, whose fields print by number. The tests
// write messages in protobuf's encoding:
//
//     first       Say(text "k", number 1), or Ask({1: "k", 3: 1})
//     second      the same with the number 2
//     fine        an ordinary reply, {2: "ok"}
//     "\x10\x01"  the reply `executed 1` of Say
//     "\x08\x01"  the reply {1: 1} of Ask, which counts as a refusal
static const char first[] = "\x0a\x01k\x18\x01";
static const char second[] = "\x0a\x01k\x18\x02";
static const char fine[] = "\x12\x02ok";

static void add_call_with_lost_reply(struct fixture *f, uint64_t id,
                                     const char *request, const char *reply)
{
    add_request(f, id, request);
    add_event(f, SERVER, TRACE_LOST_REPLY, id, reply);
    add_event(f, CLIENT, TRACE_UNKNOWN, id, "");
}

// Returns a run in which the reply to c1's first attempt is lost, and its retry
// has another number. While s1 handles the retry, it calls s2.
static struct fixture *retry_with_another_number(void)
{
    struct fixture *f = fixture_with_focus("operation 0 9000000000 c1\n");
    add_call_with_lost_reply(f, 1, first, "\x10\x01");
    add_request(f, 2, second);
    add_call_between(f, SERVER, BACKUP, 3, "\x0a\x01z", fine);
    add_event(f, SERVER, TRACE_REPLY, 2, "\x10\x02");
    add_event(f, CLIENT, TRACE_ANSWER, 2, "\x10\x02");
    return f;
}

// The retry is the failed operation's last call, so it ranks first.
START_TEST(a_retry_shows_the_fields_that_changed)
{
    struct fixture *f = retry_with_another_number();
    expect_exactly(
        fixture_text(f, account_print),
        "1002 0    1 ms c1 to s1: Say(text \"k\", number 1) -> executed 1 "
        "(reply lost)\n"
        "1 0    5 ms c1 to s1: Say(text \"k\", number 2) -> executed 2\n"
        "1003 0    7 ms s1 to s2: Ask({1: \"z\"}) -> {2: \"ok\"}\n");
}
END_TEST

// The two requests differ only in bytes that the trace has not recorded. They
// share a line, which must say "2 such calls" and not "2 times".
START_TEST(truncated_requests_are_not_reported_as_equal)
{
    struct fixture *f = fixture_new();
    add_call(f, 1, first, fine);
    add_call(f, 2, second, fine);
    for (size_t i = 0; i < f->story.nodes[CLIENT].count; i++) {
        struct trace_event *e = &f->story.nodes[CLIENT].events[i];
        if (e->head.kind == TRACE_SEND)
            e->kept = 3; // the number is not recorded
    }
    expect_parts(fixture_text(f, account_print), "; 2 such calls until 5 ms");
}
END_TEST

// Both attempts are refused. The first must keep a line of its own, because the
// retry has another number.
START_TEST(changing_retries_are_shown_after_a_timeout)
{
    struct fixture *f =
        fixture_with_focus("operation 0 9000000000 c1\nwaited 0 0 \n");
    add_call_between(f, CLIENT, SERVER, 1, first, "\x08\x01");
    add_call_between(f, CLIENT, SERVER, 2, second, "\x08\x01");
    expect_parts(fixture_text(f, account_print),
                 "1 ms c1 to s1: Ask({1: \"k\", 3: 1}) -> {1: 1}\n");
}
END_TEST

// The check cites an early operation, whose reply was lost, and a late one,
// which failed. In between, the servers make one call about its key, and many
// about others. The late call begins after 39 calls of 4 ms each.
START_TEST(cited_operations_and_their_key_rank_first)
{
    struct fixture *f =
        fixture_with_focus("operation 1100000000 9000000000 c1\n"
                           "operation 0 1004000000 c1\nkey 0 0 k\n");
    add_call_with_lost_reply(f, 1, first, "\x10\x01");
    add_call_between(f, SERVER, BACKUP, 2, "\x0a\x01k", fine);
    for (uint64_t id = 3; id < 40; id++)
        add_call_between(f, SERVER, BACKUP, id, (char[]){'\x08', (char)id, 0},
                         fine);
    add_call(f, 40, second, "\x10\x02");
    char *text = fixture_text(f, account_print);
    ck_assert_ptr_null(strstr(text, "004 0 ")); // no fourth call is listed
    expect_parts(text, "1002 0    1 ms c1 to s1: Say",
                 "1003 0    5 ms s1 to s2: Ask({1: \"k\"}",
                 "\n1 0  157 ms c1 to s1: Say");
}
END_TEST

// The servers' 12 calls succeed, and the client makes many later ones. The last
// call between the servers must still rank first, as an example of its method.
START_TEST(a_method_between_servers_gets_an_example)
{
    struct fixture *f = fixture_new();
    for (uint64_t id = 1; id <= 12; id++)
        add_call_between(f, SERVER, BACKUP, id, first,
                         (char[]){'\x10', (char)id, 0});
    for (uint64_t id = 13; id < 40; id++)
        add_call(f, id, (char[]){'\x18', (char)id, 0}, "\x10\x01");
    expect_parts(fixture_text(f, account_print), "1001 0   45 ms s1 to s2: Ask",
                 "; 12 calls with this request since 1 ms");
}
END_TEST

// The check cites the third call, which failed, and the first. So the first
// ranks second, ahead of the call whose reply was lost.
START_TEST(a_cited_operation_outranks_a_lost_reply)
{
    struct fixture *f =
        fixture_with_focus("operation 1009000000 9000000000 c1\n"
                           "operation 0 1004000000 c1\nkey 0 0 k\n");
    add_call(f, 1, first, "\x10\x01");
    add_call_with_lost_reply(f, 2, second, "\x10\x02");
    add_call(f, 3, second, "\x10\x03");
    expect_parts(fixture_text(f, account_print),
                 "1002 0    1 ms c1 to s1: Say");
}
END_TEST

// c1 sends one request three times. Twice the connection closes without a
// reply, and then it is refused. The refusal must not hide the earlier outcome.
START_TEST(the_first_outcome_of_a_repeated_call_is_shown)
{
    struct fixture *f = fixture_new();
    add_call(f, 1, second, "\x10\x01");
    const struct story_node *client = &f->story.nodes[CLIENT];
    for (uint64_t id = 2; id <= 3; id++) {
        add_request(f, id, first);
        add_event(f, CLIENT, TRACE_UNKNOWN, id, "");
        client->events[client->count - 1].head.reason = RPC_REASON_CLOSED;
    }
    add_event(f, CLIENT, TRACE_SEND, 4, first);
    add_event(f, CLIENT, TRACE_REFUSED, 4, "");
    expect_parts(fixture_text(f, account_print),
                 "1002 0    5 ms c1 to s1: Say(text \"k\", number 1) -> the "
                 "handler returned without a reply; 2 times");
}
END_TEST

// Expects a request to be listed when it runs, if another call has overtaken it
// since it arrived. `arrives` and `runs` are the server's two events for it.
static void expect_first_runs_last(enum trace_kind arrives,
                                   enum trace_kind runs)
{
    struct fixture *f = fixture_with_focus("key 0 0 k\n");
    add_event(f, CLIENT, TRACE_SEND, 1, first);
    add_event(f, SERVER, arrives, 1, first);
    add_call(f, 2, second, fine);
    add_event(f, SERVER, runs, 1, first);
    expect_parts(fixture_text(f, account_print), "number 2)",
                 "7 ms c1 to s1: Say(text \"k\", number 1)",
                 "; sent at 1 ms, but it runs only now");
}

START_TEST(a_held_or_late_request_is_shown_when_it_runs)
{
    expect_first_runs_last(TRACE_RECEIVE, TRACE_RUN);
    expect_first_runs_last(TRACE_LATE, TRACE_RECEIVE);
}
END_TEST

START_TEST(a_malformed_reply_is_not_called_lost)
{
    struct fixture *f = fixture_new();
    add_request(f, 1, first);
    add_event(f, SERVER, TRACE_REPLY, 1, "\xff");
    add_event(f, CLIENT, TRACE_UNKNOWN, 1, "");
    f->story.nodes[CLIENT].events[1].head.reason = RPC_REASON_MALFORMED;
    expect_parts(fixture_text(f, account_print),
                 "(the caller cannot decode this)");
}
END_TEST

// s1 sends a request to s2 that is lost, and one to an unknown name (the node
// -1) that is refused. Six ordinary calls follow, and compete for the lines.
START_TEST(a_call_that_never_arrived_names_its_server)
{
    struct fixture *f = fixture_with_focus("method 0 0 Strange.Ask\n");
    add_event_between(f, SERVER, TRACE_SEND, SERVER, BACKUP, 1, first);
    add_event_between(f, SERVER, TRACE_LOST_REQUEST, SERVER, BACKUP, 1, "");
    add_event_between(f, SERVER, TRACE_SEND, SERVER, -1, 2, second);
    add_event_between(f, SERVER, TRACE_REFUSED, SERVER, -1, 2, "");
    for (uint64_t id = 3; id < 9; id++)
        add_call_between(f, SERVER, BACKUP, id, (char[]){'\x08', (char)id, 0},
                         fine);
    expect_parts(fixture_text(f, account_print),
                 "s1 to s2: Ask({1: \"k\", 3: 1}) -> request lost",
                 "3 ms s1 to a name that no node has: Ask");
}
END_TEST

static void print_diagnosis(const struct timeline *run, const struct printer *p)
{
    char *text = diagnosis_text(run, p, false);
    fputs(text, p->out);
    free(text);
}

START_TEST(a_thread_that_waits_with_a_mutex_is_named)
{
    struct fixture *f = fixture_new();
    f->story.stacks = xcalloc(1, sizeof *f->story.stacks);
    f->story.stack_count = 1;
    // Any nonzero code location in `locked_at` means that a mutex is held.
    f->story.stacks[0] = (struct story_stack){
        .node = SERVER,
        .note = {.locked_at = 1, .name = "poller", .waits_for = "time"}};
    expect_exactly(
        fixture_text(f, print_diagnosis),
        "s1: the thread poller holds a mutex while it waits for time\n");
}
END_TEST

// On the run's HTML page, only the retry's new number is highlighted: neither
// the unchanged text nor the first attempt's number.
START_TEST(the_page_marks_what_a_retry_changed)
{
    struct fixture *f = retry_with_another_number();
    char *page = fixture_page(f, NULL);
    ck_assert_ptr_null(strstr(page, "class=changed>&quot;k"));
    ck_assert_ptr_null(strstr(page, "class=changed>1<"));
    expect_parts(page, "number: <tspan class=changed>2<");
}
END_TEST

// Each line of a row is a <text> element, so the request must take at least
// two.
START_TEST(the_page_wraps_a_long_message)
{
    static const char request[] =
        "\x0a\x32the first field takes most of the line in this row"
        "\x12\x28now the second field fills the next line\x18\x07";
    struct fixture *f = fixture_new();
    add_call(f, 1, request, fine);
    char *page = fixture_page(f, NULL);
    *strstr(page, "  reply:") = '\0'; // only the request's lines remain
    expect_parts(page, "<text class=what", "the first field",
                 "</text><text class=what", "number: 7}</text>");
}
END_TEST

// Each FACT_ constant says what kind of action the test has taken. The initial
// start, the detail and the failure itself get no line. Later faults rank
// before earlier ones, and the setup ranks last.
//
// log/.chosen lists faults that the simulator has chosen (chosen.h). The one
// here, at 4.4 ms, joins the line of the action in the same millisecond.
START_TEST(routine_test_actions_are_omitted)
{
    struct fixture *f = fixture_new();
    add_action(f, "skew s1", FACT_SET_UP, 0, 0);
    add_action(f, "start s1", FACT_START, 0, 0);
    add_action(f, "drawn: keys: 3", FACT_DETAIL, 0, 0);
    add_action(f, "kill s1", FACT_DEAD, SERVER, 0);
    add_action(f, NULL, FACT_FAULT, SERVER, 0);
    add_action(f, "start s2", FACT_START, 0, 0);
    add_action(f, "crash s2", FACT_PLAN, 0, 0);
    add_action(f, "s1: Done(0)", FACT_CALL, 0, 0);
    add_action(f, "FAILED: no", FACT_FAILED, 0, 0);
    fixture_write("log/.chosen", "1004400000 - stall s2/pinger #1\n");
    expect_exactly(fixture_text(f, account_print),
                   "2008 0    1 ms test: skew s1\n"
                   "1002 1    4 ms test: kill s1; stall s2/pinger #1\n"
                   "1001 1    6 ms test: start s2\n"
                   "1000 1    7 ms test: will crash s2\n"
                   "1000 2    8 ms test: s1: Done(0)\n");
}
END_TEST

// Returns whether a short diagram shows the second of 300 equal replies, given
// the contents of log/.chosen. That reply leaves s1 at 7 ms.
static bool early_reply_matters(const char *chosen)
{
    struct fixture *f = fixture_new();
    fixture_write("log/.chosen", chosen);
    for (uint64_t id = 1; id <= 300; id++)
        add_call(f, id, first, fine);
    const struct timeline *run = fixture_analyze(f);
    bool matters = run->items[run->calls[1].reply].matters;
    fixture_free(f);
    return matters;
}

// The reply is routine, unless the simulator has chosen to delay it.
START_TEST(a_chosen_delay_matters)
{
    ck_assert(!early_reply_matters(""));
    ck_assert(early_reply_matters("1007000000 s1.reply delay: Echo.Say\n"));
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"grading", "a retry shows the fields that changed",
         a_retry_shows_the_fields_that_changed, 0},
        {"grading", "truncated requests are not reported as equal",
         truncated_requests_are_not_reported_as_equal, 0},
        {"grading", "changing retries are shown after a timeout",
         changing_retries_are_shown_after_a_timeout, 0},
        {"grading", "cited operations and their key rank first",
         cited_operations_and_their_key_rank_first, 0},
        {"grading",
         "one call of a method between servers is shown as an example",
         a_method_between_servers_gets_an_example, 0},
        {"grading", "a cited operation outranks a lost reply",
         a_cited_operation_outranks_a_lost_reply, 0},
        {"grading", "the first outcome of a repeated call is shown",
         the_first_outcome_of_a_repeated_call_is_shown, 0},
        {"grading", "a held or late request is shown when it runs",
         a_held_or_late_request_is_shown_when_it_runs, 0},
        {"grading", "a malformed reply is not called lost",
         a_malformed_reply_is_not_called_lost, 0},
        {"grading", "a call that never arrived names its server",
         a_call_that_never_arrived_names_its_server, 0},
        {"grading", "a thread that waits with a mutex is named",
         a_thread_that_waits_with_a_mutex_is_named, 0},
        {"grading", "the page marks what a retry changed",
         the_page_marks_what_a_retry_changed, 0},
        {"grading", "the page wraps a long message",
         the_page_wraps_a_long_message, 0},
        {"grading", "routine test actions are omitted",
         routine_test_actions_are_omitted, 0},
        {"grading", "an injected delay is shown as relevant",
         a_chosen_delay_matters, 0},
    };
    return unit_main(argc, argv, "trace account", tests,
                     sizeof tests / sizeof *tests);
}
