// account_test.c - tests what a failure says about attempts, calls and steps.
#include <stdlib.h>
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/trace/account.h"
#include "grading/harness/trace/lead.h"
#include "grading/harness/trace/page.h"
#include "grading/harness/trace/tests/fiction.h"

static const char first[] = "\x0a\x01k\x18\x01"; // text "k", number 1
static const char second[] = "\x0a\x01k\x18\x02";
static const char fine[] = "\x12\x02ok";

// Releases the fiction. The text is owned.
static char *account_of(struct fiction *f, fiction_printer *print)
{
    char *text = fiction_text(f, print);
    story_release(&f->story);
    return text;
}

static void expect_account(struct fiction *f, fiction_printer *print,
                           const char *expected)
{
    char *text = account_of(f, print);
    ck_assert_str_eq(text, expected);
    free(text);
}

// The reply to the first attempt is lost, and the retry has another number.
static void retry_with_another_number(struct fiction *f)
{
    fiction_init(f);
    fiction_write("log/.focus", "operation 0 9000000000 c1\n");
    happens(f, CLIENT, TRACE_SEND, 1, first);
    happens(f, SERVER, TRACE_RECEIVE, 1, first);
    happens(f, SERVER, TRACE_LOST_REPLY, 1, "\x10\x01");
    happens(f, CLIENT, TRACE_UNKNOWN, 1, "");
    happens(f, CLIENT, TRACE_SEND, 2, second);
    happens(f, SERVER, TRACE_RECEIVE, 2, second);
    call_between(f, SERVER, BACKUP, 3, "\x0a\x01z", fine);
    happens(f, SERVER, TRACE_REPLY, 2, "\x10\x02");
    happens(f, CLIENT, TRACE_ANSWER, 2, "\x10\x02");
}

START_TEST(attempts_show_what_changed)
{
    struct fiction f;
    retry_with_another_number(&f);
    expect_account(
        &f, account_print,
        "1002 0    1 ms c1 to s1: Say(text \"k\", number 1) -> executed 1 "
        "(reply lost)\n"
        "1001 0    5 ms c1 to s1: Say(text \"k\", number 2) -> executed 2\n"
        "1003 0    7 ms s1 to s2: Ask({1: \"z\"}) -> {2: \"ok\"}\n");
}
END_TEST

static void expect_in(const char *text, const char *part)
{
    ck_assert_msg(strstr(text, part) != NULL, "no '%s' in:\n%s", part, text);
}

START_TEST(a_cut_request_is_not_called_the_same)
{
    struct fiction f;
    fiction_init(&f);
    call(&f, 1, first, fine);
    call(&f, 2, second, fine);
    for (size_t i = 0; i < f.story.nodes[CLIENT].count; i++) {
        struct trace_event *e = &f.story.nodes[CLIENT].events[i];
        if (e->head.kind == TRACE_SEND)
            e->kept = 3; // the number is not recorded
    }
    char *text = account_of(&f, account_print);
    expect_in(text, "; 2 such calls until 5 ms");
    free(text);
}
END_TEST

START_TEST(changing_retries_are_shown_after_a_timeout)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "operation 0 9000000000 c1\nwaited 0 0 \n");
    call_between(&f, CLIENT, SERVER, 1, first, "\x08\x01");
    call_between(&f, CLIENT, SERVER, 2, second, "\x08\x01");
    char *text = account_of(&f, account_print);
    expect_in(text, "1 ms c1 to s1: Ask({1: \"k\", 3: 1}) -> {1: 1}\n");
    free(text);
}
END_TEST

// The verdict cites an early operation, whose reply was lost, and a late one.
// In between, the servers talk once about its key, and much about others.
START_TEST(cited_operations_and_their_key_rank_first)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "operation 1100000000 9000000000 c1\n"
                                "operation 0 1004000000 c1\nkey 0 0 k\n");
    happens(&f, CLIENT, TRACE_SEND, 1, first);
    happens(&f, SERVER, TRACE_RECEIVE, 1, first);
    happens(&f, SERVER, TRACE_LOST_REPLY, 1, "\x10\x01");
    happens(&f, CLIENT, TRACE_UNKNOWN, 1, "");
    call_between(&f, SERVER, BACKUP, 2, "\x0a\x01k", fine);
    for (uint64_t id = 3; id < 40; id++)
        call_between(&f, SERVER, BACKUP, id, (char[]){'\x08', (char)id, 0},
                     fine);
    call(&f, 40, second, "\x10\x02");
    char *text = account_of(&f, account_print);
    expect_in(text, "1001 0  157 ms c1 to s1: Say");
    expect_in(text, "1002 0    1 ms c1 to s1: Say");
    expect_in(text, "1003 0    5 ms s1 to s2: Ask({1: \"k\"}");
    ck_assert_ptr_null(strstr(text, "004 0 ")); // the others have no rank
    free(text);
}
END_TEST

// The servers' calls succeed, and the client has made many later ones.
START_TEST(a_method_between_servers_gets_an_example)
{
    struct fiction f;
    fiction_init(&f);
    for (uint64_t id = 1; id <= 12; id++)
        call_between(&f, SERVER, BACKUP, id, first,
                     (char[]){'\x10', (char)id, 0});
    for (uint64_t id = 13; id < 40; id++)
        call(&f, id, (char[]){'\x18', (char)id, 0}, "\x10\x01");
    char *text = account_of(&f, account_print);
    expect_in(text, "1001 0   45 ms s1 to s2: Ask");
    expect_in(text, "; 12 calls with this request since 1 ms");
    free(text);
}
END_TEST

START_TEST(a_cited_operation_outranks_a_lost_reply)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "operation 1009000000 9000000000 c1\n"
                                "operation 0 1004000000 c1\nkey 0 0 k\n");
    call(&f, 1, first, "\x10\x01");
    happens(&f, CLIENT, TRACE_SEND, 2, second);
    happens(&f, SERVER, TRACE_RECEIVE, 2, second);
    happens(&f, SERVER, TRACE_LOST_REPLY, 2, "\x10\x02");
    happens(&f, CLIENT, TRACE_UNKNOWN, 2, "");
    call(&f, 3, second, "\x10\x03");
    char *text = account_of(&f, account_print);
    expect_in(text, "1002 0    1 ms c1 to s1: Say");
    free(text);
}
END_TEST

START_TEST(the_first_outcome_of_a_repeated_call_is_shown)
{
    struct fiction f;
    fiction_init(&f);
    call(&f, 1, second, "\x10\x01");
    const struct story_node *client = &f.story.nodes[CLIENT];
    for (uint64_t id = 2; id <= 3; id++) {
        happens(&f, CLIENT, TRACE_SEND, id, first);
        happens(&f, SERVER, TRACE_RECEIVE, id, first);
        happens(&f, CLIENT, TRACE_UNKNOWN, id, "");
        client->events[client->count - 1].head.reason = RPC_REASON_CLOSED;
    }
    happens(&f, CLIENT, TRACE_SEND, 4, first);
    happens(&f, CLIENT, TRACE_REFUSED, 4, "");
    char *text = account_of(&f, account_print);
    expect_in(text, "1002 0    5 ms c1 to s1: Say(text \"k\", number 1) -> the "
                    "handler returned without a reply; 2 times");
    free(text);
}
END_TEST

// The first request arrives at once, but runs only after the second.
static void expect_first_runs_last(enum trace_kind arrives,
                                   enum trace_kind runs)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "key 0 0 k\n");
    happens(&f, CLIENT, TRACE_SEND, 1, first);
    happens(&f, SERVER, arrives, 1, first);
    call(&f, 2, second, fine);
    happens(&f, SERVER, runs, 1, first);
    char *text = account_of(&f, account_print);
    expect_in(text, "number 2)");
    const char *after_second = strstr(text, "number 2)");
    expect_in(after_second, "7 ms c1 to s1: Say(text \"k\", number 1)");
    expect_in(after_second, "; sent at 1 ms, but it runs only now");
    free(text);
}

START_TEST(a_held_or_late_request_is_shown_when_it_runs)
{
    expect_first_runs_last(TRACE_RECEIVE, TRACE_RUN);
    expect_first_runs_last(TRACE_LATE, TRACE_RECEIVE);
}
END_TEST

START_TEST(a_malformed_reply_is_not_called_lost)
{
    struct fiction f;
    fiction_init(&f);
    happens(&f, CLIENT, TRACE_SEND, 1, first);
    happens(&f, SERVER, TRACE_RECEIVE, 1, first);
    happens(&f, SERVER, TRACE_REPLY, 1, "\xff");
    happens(&f, CLIENT, TRACE_UNKNOWN, 1, "");
    f.story.nodes[CLIENT].events[1].head.reason = RPC_REASON_MALFORMED;
    char *text = account_of(&f, account_print);
    expect_in(text, "(the caller cannot decode this)");
    free(text);
}
END_TEST

START_TEST(a_call_that_never_arrived_has_its_target)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "method 0 0 Strange.Ask\n");
    happens_between(&f, SERVER, TRACE_SEND, SERVER, BACKUP, 1, first);
    happens_between(&f, SERVER, TRACE_LOST_REQUEST, SERVER, BACKUP, 1, "");
    happens_between(&f, SERVER, TRACE_SEND, SERVER, -1, 2, second);
    happens_between(&f, SERVER, TRACE_REFUSED, SERVER, -1, 2, "");
    for (uint64_t id = 3; id < 9; id++)
        call_between(&f, SERVER, BACKUP, id, (char[]){'\x08', (char)id, 0},
                     fine);
    char *text = account_of(&f, account_print);
    expect_in(text, "s1 to s2: Ask({1: \"k\", 3: 1}) -> request lost");
    expect_in(text, "3 ms s1 to a name that no node has: Ask");
    free(text);
}
END_TEST

START_TEST(a_thread_that_waits_with_a_mutex_is_named)
{
    struct fiction f;
    fiction_init(&f);
    f.story.stacks = xcalloc(1, sizeof *f.story.stacks);
    f.story.stack_count = 1;
    f.story.stacks[0] = (struct story_stack){
        .node = SERVER,
        .note = {.locked_at = 1, .name = "poller", .waits_for = "time"}};
    struct scene s;
    struct printer p;
    scene_init(&s, &f.story, f.folder);
    printer_init(&p, NULL, &f.story, s.steps, s.step_count);
    char *text = lead_text(&s, &p, false);
    ck_assert_str_eq(
        text, "s1: the thread poller holds a mutex while it waits for time\n");
    free(text);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

static char *page_of(struct fiction *f)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    page_write(out, &f->story, f->folder, NULL, NULL);
    fclose(out);
    story_release(&f->story);
    return text;
}

START_TEST(the_page_marks_what_a_retry_changed)
{
    struct fiction f;
    retry_with_another_number(&f);
    char *page = page_of(&f);
    ck_assert_ptr_nonnull(strstr(page, "number: <tspan class=changed>2<"));
    ck_assert_ptr_null(strstr(page, "class=changed>&quot;k"));
    ck_assert_ptr_null(strstr(page, "class=changed>1<"));
    free(page);
}
END_TEST

START_TEST(the_page_wraps_a_long_message)
{
    static const char request[] =
        "\x0a\x32the first field takes most of the line in this row"
        "\x12\x28now the second field fills the next line\x18\x07";
    struct fiction f;
    fiction_init(&f);
    call(&f, 1, request, fine);
    char *page = page_of(&f);
    const char *begin = strstr(page, "<text class=what");
    const char *end = strstr(begin, "number: 7}</text>");
    ck_assert_ptr_nonnull(end);
    const char *wrap = strstr(begin, "</text><text class=what");
    ck_assert_ptr_nonnull(wrap);
    ck_assert(wrap < end);
    free(page);
}
END_TEST

START_TEST(the_story_begins_at_the_first_fault)
{
    struct fiction f;
    fiction_init(&f);
    fiction_fact(&f, "skew s1", FACT_SET_UP, 0, 0);
    fiction_fact(&f, "start s1", FACT_START, 0, 0);
    fiction_fact(&f, "drawn: keys: 3", FACT_DETAIL, 0, 0);
    fiction_fact(&f, "kill s1", FACT_FAULT, SERVER, 0);
    fiction_fact(&f, "start s2", FACT_START, 0, 0);
    fiction_fact(&f, "crash s2", FACT_PLAN, 0, 0);
    fiction_fact(&f, "s1: Done(0)", FACT_CALL, 0, 0);
    fiction_fact(&f, "FAILED: no", FACT_FAILED, 0, 0);
    fiction_write("log/.chosen", "1004400000 - stall s2/pinger #1\n");
    expect_account(&f, account_print,
                   "2008 0    1 ms test: skew s1\n"
                   "1002 1    4 ms test: kill s1; stall s2/pinger #1\n"
                   "1001 1    5 ms test: start s2\n"
                   "1000 1    6 ms test: will crash s2\n"
                   "1000 2    7 ms test: s1: Done(0)\n");
}
END_TEST

// Without the file, the reply is one of hundreds that are alike.
static bool early_reply_matters(const char *chosen)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.chosen", chosen);
    for (uint64_t id = 1; id <= 300; id++)
        call(&f, id, first, fine);
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    bool matters = s.items[s.calls[1].reply].matters;
    scene_release(&s);
    story_release(&f.story);
    return matters;
}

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
         attempts_show_what_changed, 0},
        {"grading", "truncated requests are not reported as equal",
         a_cut_request_is_not_called_the_same, 0},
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
        {"grading", "a call that never arrived has its target",
         a_call_that_never_arrived_has_its_target, 0},
        {"grading", "a thread that waits with a mutex is named",
         a_thread_that_waits_with_a_mutex_is_named, 0},
        {"grading", "the page marks what a retry changed",
         the_page_marks_what_a_retry_changed, 0},
        {"grading", "the page wraps a long message",
         the_page_wraps_a_long_message, 0},
        {"grading", "the story begins at the first fault",
         the_story_begins_at_the_first_fault, 0},
        {"grading", "an injected delay is shown as relevant",
         a_chosen_delay_matters, 0},
    };
    return unit_main(argc, argv, "trace account", tests,
                     sizeof tests / sizeof *tests);
}
