// view_test.c - tests the space-time diagram of a run: its layout (view.h),
// which events it shows (rank.h), and how a terminal and the HTML page draw it.
//
// Each test makes up a run of the nodes c1, s1 and s2 (CLIENT, SERVER and
// BACKUP), with the functions of fixture.h. The run's events and test actions
// are its *items*, numbered from 0 in the order in which the test adds them:
//
//     add_call(f, 1, "x", "y");   c1 asks s1 "x" in call 1, and gets "y"
//
// adds four items: the request is sent (0) and received (1), and then the reply
// is sent (2) and received (3). Where a message's content counts, it is in
// protobuf's encoding: "\x0a\x01k" has the string "k" in its first field.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "grading/harness/check/unit.h"
#include "grading/harness/trace/lanes.h"
#include "grading/harness/trace/node_faults.h"
#include "grading/harness/trace/page.h"
#include "grading/harness/trace/tests/fixture.h"
#include "grading/harness/trace/view.h"

enum {
    PAGE_MS = 2000, // processor time allowed for writing a page
};

// --- The layout -------------------------------------------------------------

// Expects the arrow that ends at `item` to begin in this row, and to join these
// nodes.
static void expect_arrow(const struct view *v, size_t item, int from_row,
                         int from_node, int to_node)
{
    struct arrow a;
    ck_assert(view_arrow(v, item, &a));
    ck_assert_int_eq((a.from_y - VIEW_TOP) / VIEW_ROW, from_row);
    ck_assert_int_eq((a.to_y - VIEW_TOP) / VIEW_ROW, (int)v->rows[item]);
    ck_assert_int_eq(a.from_x, view_x(v, from_node));
    ck_assert_int_eq(a.to_x, view_x(v, to_node));
}

// The run has these rows:
//
//     row 0   items 0-3   c1 calls s1
//     row 1   item 4      c1 sends a request
//     row 2   items 5-8   s1 calls s2
//     row 3   item 9      the request of row 1 arrives
START_TEST(arrows_join_both_ends)
{
    struct fixture *f = fixture_new();
    add_call(f, 1, "\x0a\x01x", "");
    add_event(f, CLIENT, TRACE_SEND, 2, "overtaken");
    add_call_between(f, SERVER, BACKUP, 3, "x", "y");
    add_event(f, SERVER, TRACE_RECEIVE, 2, "overtaken");
    const struct timeline *run = fixture_analyze(f);
    ck_assert_uint_eq(run->failure, 8); // the item at which the page opens
    struct view v;
    view_init(&v, run, VIEW_ALL, 100);
    ck_assert_uint_eq(v.count, 4); // an undisturbed call has one row
    ck_assert_int_lt(view_x(&v, CLIENT), view_x(&v, SERVER));
    expect_arrow(&v, 1, 0, CLIENT, SERVER);
    expect_arrow(&v, 3, 0, SERVER, CLIENT);
    expect_arrow(&v, 9, 1, CLIENT, SERVER);
    ck_assert_uint_eq(v.rows[9], 3);
    struct arrow none;
    ck_assert(!view_arrow(&v, 0, &none));
    ck_assert_uint_eq(v.band_count, 2); // the client's operations
    ck_assert_uint_eq(v.bands[0].last, 0);
    ck_assert_uint_eq(v.bands[1].first, 1);
    view_release(&v);
    fixture_free(f);
}
END_TEST

// Item 1 is the loss, and at item 2 c1 gives up. Items 3 and 4 are the two ends
// of the retry, which has the flag `again`.
START_TEST(a_lost_message_ends_halfway)
{
    struct fixture *f = fixture_new();
    add_event(f, CLIENT, TRACE_SEND, 1, "x");
    add_event(f, SERVER, TRACE_LOST_REQUEST, 1, "x");
    add_event(f, CLIENT, TRACE_UNKNOWN, 1, "");
    add_call(f, 2, "x", "");
    const struct timeline *run = fixture_analyze(f);
    ck_assert(run->items[3].again);
    struct view v;
    view_init(&v, run, VIEW_CALLS, 100);
    struct arrow a;
    ck_assert(view_arrow(&v, 1, &a));
    ck_assert(a.lost);
    ck_assert_int_eq(a.from_x, view_x(&v, CLIENT));
    ck_assert_int_eq(a.to_x, (view_x(&v, CLIENT) + view_x(&v, SERVER)) / 2);
    ck_assert(view_arrow(&v, 4, &a));
    ck_assert(a.again);
    view_release(&v);
    fixture_free(f);
}
END_TEST

// Item 0 cuts s2 off from both other nodes. After item 1, only the link between
// s1 and s2 is cut, so both ends count as cut off. An outage is {kind, node,
// first item, first item after it}.
START_TEST(the_smaller_side_is_cut_off_until_all_heals)
{
    struct fixture *f = fixture_new();
    add_action(f, "cut c1 s1 -> s2", FACT_CUT, CLIENT, BACKUP);
    add_action(f, NULL, FACT_CUT, SERVER, BACKUP);
    add_action(f, "heal c1", FACT_HEALED, CLIENT, BACKUP);
    add_action(f, "heal", FACT_HEALED, SERVER, BACKUP);
    add_call(f, 1, "x", "");
    const struct timeline *run = fixture_analyze(f);
    const struct outage wanted[] = {{BAND_CUT, BACKUP, 0, 2},
                                    {BAND_CUT, SERVER, 1, 2}};
    ck_assert_uint_eq(run->outage_count, 2);
    ck_assert_mem_eq(run->outages, wanted, sizeof wanted);
    fixture_free(f);
}
END_TEST

// The clock is set back so that the reply and the kill have the same time. The
// kill must still be item 1, after the reply.
START_TEST(a_node_dies_after_its_events_of_that_instant)
{
    struct fixture *f = fixture_new();
    add_event(f, SERVER, TRACE_REPLY, 1, "x");
    f->now_ns -= 1000000;
    add_action(f, "kill s1", FACT_DEAD, SERVER, 0);
    const struct timeline *run = fixture_analyze(f);
    ck_assert_uint_eq(node_outage_at_end(run, BAND_DEAD, SERVER), 1);
    fixture_free(f);
}
END_TEST

// A run that an earlier release saved has only the actions' times and texts, in
// log/harness. The pause belongs between the two calls, so it is item 5.
START_TEST(actions_are_placed_by_their_time)
{
    struct fixture *f = fixture_new();
    fixture_write("log/harness", "   0.000  start s1: server\n"
                                 "   0.005  pause s1\n");
    story_load_facts(&f->story, ".");
    add_call(f, 1, "x", ""); // this call ends at 0.004
    add_call(f, 2, "x", "");
    const struct timeline *run = fixture_analyze(f);
    ck_assert_str_eq(run->items[0].action, "start s1: server");
    ck_assert_str_eq(run->items[5].action, "pause s1");
    fixture_free(f);
}
END_TEST

// A *poll* repeats the previous call and gets the same reply, as calls 2 to 5
// do. VIEW_CALLS omits polls, and VIEW_ALL does not.
START_TEST(polls_are_left_out)
{
    struct fixture *f = fixture_new();
    for (uint64_t id = 1; id <= 5; id++)
        add_call(f, id, "news?", "none");
    add_call(f, 6, "news?", "some");
    const struct timeline *run = fixture_analyze(f);
    struct view v;
    view_init(&v, run, VIEW_CALLS, 100);
    ck_assert_uint_eq(v.count, 2); // the first and the last call
    view_release(&v);
    // The last 10 of the 24 items are two and a half calls.
    view_init(&v, run, VIEW_ALL, 10);
    ck_assert_uint_eq(v.count, 3);
    ck_assert_uint_eq(v.left_out, 14);
    view_release(&v);
    fixture_free(f);
}
END_TEST

// --- The items that matter --------------------------------------------------
// An item *matters* if it seems relevant to the failure. That depends on the
// *focus*, the file log/.focus, which says what the failed check was about. Its
// lines are "KIND FROM_NS UNTIL_NS TEXT", such as "key 0 0 k" for the key "k".

// Only the first two calls have the key "k" as a whole field.
START_TEST(the_focus_selects_messages)
{
    struct fixture *f = fixture_new();
    fixture_write("failure", "a: b\n\n    the text quotes 'other'\n\n");
    fixture_write("log/.focus", "key 0 0 k\n");
    add_call(f, 1, "\x0a\x01k\x12\x04lost", "fine");
    add_call(f, 2, "\x0a\x01k", "none");
    add_call(f, 3, "\x0a\x02kk", "\x0a\x05other");
    const struct timeline *run = fixture_analyze(f);
    ck_assert_uint_eq(run->failure, 7); // the answer to the second call
    for (size_t i = 0; i < run->item_count; i++)
        ck_assert_int_eq(run->items[i].matters, i < 8);
    fixture_free(f);
}
END_TEST

// Of the five equal calls, only the first and the last matter, and the last
// counts the four before it as `repeats`. The sixth has another reply.
START_TEST(retries_are_folded)
{
    struct fixture *f = fixture_with_focus("key 0 0 k\n");
    for (uint64_t id = 1; id <= 6; id++)
        add_call(f, id, "\x0a\x01k", id < 6 ? "no" : "yes");
    const struct timeline *run = fixture_analyze(f);
    for (size_t i = 0; i < run->call_count; i++)
        ck_assert_int_eq(run->items[run->calls[i].end].matters,
                         i == 0 || i >= 4);
    ck_assert_uint_eq(run->items[run->calls[4].end].repeats, 4);
    fixture_free(f);
}
END_TEST

// Expects one character for each item: 'x' if it matters, and '-' if not.
static void expect_shown(struct fixture *f, const char *wanted)
{
    char shown[64] = "";
    const struct timeline *run = fixture_analyze(f);
    for (size_t i = 0; i < run->item_count; i++)
        shown[i] = run->items[i].matters ? 'x' : '-';
    ck_assert_str_eq(shown, wanted);
    fixture_free(f);
}

START_TEST(the_first_and_last_poll_matter)
{
    struct fixture *f = fixture_new();
    for (uint64_t id = 1; id <= 5; id++)
        add_call(f, id, "news?", "none");
    expect_shown(f, "xxxx------------xxxx");
}
END_TEST

// Call 2 overtakes the delayed request 1, so both matter. Call 3 comes after
// that request has arrived, and does not.
START_TEST(a_late_request_matters_with_what_overtook_it)
{
    struct fixture *f = fixture_with_focus("key 0 0 k\n");
    add_event(f, CLIENT, TRACE_SEND, 1, "\x0a\x01k");
    add_event(f, SERVER, TRACE_LATE, 1, "\x0a\x01k");
    add_call(f, 2, "before", "fine");
    add_event(f, SERVER, TRACE_RECEIVE, 1, "\x0a\x01k");
    add_call(f, 3, "after", "fine");
    expect_shown(f, "xxxxxxx----");
}
END_TEST

// s1's first call to s2 has the key, and its second is made while it handles
// c1's request. Only the third is unrelated.
START_TEST(the_calls_that_serve_the_operation_matter)
{
    struct fixture *f =
        fixture_with_focus("operation 0 999999999999 c1\nkey 0 0 k\n");
    add_call_between(f, SERVER, BACKUP, 1, "\x0a\x01k", "fine");
    add_request(f, 2, "\x0a\x01k");
    add_call_between(f, SERVER, BACKUP, 3, "during", "fine");
    add_event(f, SERVER, TRACE_REPLY, 2, "fine");
    add_call_between(f, SERVER, BACKUP, 4, "after", "fine");
    expect_shown(f, "xxxxxxxxxxx----");
}
END_TEST

// Returns whether an unanswered request of the replicated log matters. If the
// servers also call each other for another service, that service is the one
// under test, and the log beneath it is assumed to work.
static bool log_matters(bool has_other_service)
{
    struct fixture *f = fixture_new();
    fixture_write("failure", "a: b\n\n    it is 2; it should be 1\n\n");
    add_decide(f, 1);
    f->now_ns += 1000000000; // it is overdue
    add_call(f, 3, "x", "y");
    if (has_other_service)
        add_call_between(f, SERVER, BACKUP, 2, "x", "y");
    const struct timeline *run = fixture_analyze(f);
    bool matters = run->items[0].matters;
    fixture_free(f);
    return matters;
}

START_TEST(the_log_beneath_other_calls_does_not_matter)
{
    ck_assert(log_matters(false));
    ck_assert(!log_matters(true));
}
END_TEST

// Expects the last of nine refused calls to be the failure, if `file` says that
// the test waited. The reply "\x08\x01" is a refusal, and item 4 * 9 - 1 ends
// the ninth call.
static void expect_waited(const char *file, const char *text)
{
    struct fixture *f = fixture_new();
    fixture_write(file, text);
    for (uint64_t id = 1; id <= 9; id++) {
        f->now_ns += 25000000; // the clerk's pause
        add_call_between(f, CLIENT, SERVER, id, "\x0a\x01k", "\x08\x01");
    }
    add_event_between(f, CLIENT, TRACE_SEND, CLIENT, SERVER, 10,
                      "\x0a\x01k"); // not yet answered
    const struct timeline *run = fixture_analyze(f);
    ck_assert_uint_eq(run->failure, 4 * 9 - 1);
    ck_assert_uint_eq(run->items[run->failure].repeats, 8);
    ck_assert(run->items[run->failure].matters);
    ck_assert(!run->items[run->failure - 4].matters);
    fixture_free(f);
}

// A timeout can be recorded in two ways: by any text in the file `waits`, or by
// the line "waited" in the focus. The file is emptied before the second case.
START_TEST(a_call_that_is_refused_to_the_end_matters)
{
    expect_waited("waits", "as earlier releases saved it\n");
    fixture_write("waits", "");
    expect_waited("log/.focus", "node 0 0 c1\nwaited 0 0 \n");
}
END_TEST

// --- The terminal and the page ----------------------------------------------

static void print_lanes(const struct timeline *run, const struct printer *p)
{
    struct lanes lanes;
    ck_assert(lanes_init(&lanes, run, p));
    lanes_print_head(&lanes);
    for (size_t i = 0; i < run->item_count; i++)
        if (lanes_shows(&run->items[i]))
            lanes_print(&lanes, &run->items[i]);
}

START_TEST(a_terminal_has_a_column_for_each_node)
{
    struct fixture *f = fixture_new();
    add_call(f, 1, "x", "y");
    add_event(f, CLIENT, TRACE_SEND, 2, "lost");
    add_event(f, SERVER, TRACE_LOST_REQUEST, 2, "lost");
    expect_parts(fixture_text(f, print_lanes), "        time c1   s1",
                 "       1.000  o--->|    asks     Say",
                 "       3.000  |<...o    replies  Say",
                 "  o--->|    asks     Say", "  o-x  |    LOST     Say");
}
END_TEST

START_TEST(text_from_nodes_is_escaped)
{
    struct fixture *f = fixture_new();
    const char *evil = "1.0 c1 </script><script>alert(1)</script>\"'&amp;<!--";
    fixture_write("failure",
                  "a: <img src=x onerror=alert(1)>\n\n    <b>no</b>\n");
    fixture_write("log/harness", "   0.000  <svg onload=alert(1)>\n");
    story_load_facts(&f->story, ".");
    add_event(f, CLIENT, TRACE_LOG, 0, evil);
    add_event(f, CLIENT, TRACE_SEND, 1, evil);
    char *page = fixture_page(f, NULL);
    const char *const never[] = {"<img", "<b>", "<script>alert", "<svg onload",
                                 "<!--"};
    for (size_t i = 0; i < sizeof never / sizeof never[0]; i++)
        ck_assert_msg(strstr(page, never[i]) == NULL, "%s", never[i]);
    expect_parts(page, "&lt;img src=x", "\\u003c/script>");
}
END_TEST

// The run has passed, and `make show` has asked for it. The limit is the same.
START_TEST(a_huge_run_makes_a_small_page)
{
    struct fixture *f = fixture_with_focus("shown 0 0 \npassed 0 0 \n");
    char long_text[TRACE_BYTES];
    memset(long_text, '<', sizeof long_text);
    // Each message differs, so none is a poll, and escaping makes it grow.
    for (uint64_t id = 1; id <= FIXTURE_EVENTS / 2; id++) {
        snprintf(long_text, 32, "%d", (int)id);
        long_text[strlen(long_text)] = '<';
        long_text[sizeof long_text - 1] = '\0';
        add_call(f, id, long_text, long_text);
    }
    clock_t begun = clock();
    char *page = fixture_page(f, NULL);
    int64_t took_ms = (clock() - begun) * 1000 / CLOCKS_PER_SEC;
    double scale = strtod(getenv("LAB_TIME_SCALE"), NULL);
    ck_assert_int_le(took_ms, (int64_t)(PAGE_MS * (scale > 1 ? scale : 1)));
    ck_assert_uint_le(strlen(page), PAGE_BYTES);
    // A browser can show the first view, and take keys, before it has the rest.
    ck_assert(strstr(page, "<script>\n") < strstr(page, "\"view v1\""));
    expect_parts(page, "earlier events are left out", "make trace");
}
END_TEST

// The two runs differ in the reply of the second call, so its row must have the
// class "diff" in both. A row's HTML id is "vVIEW-ITEM". View 3 shows both
// runs, and adds 1000000 to the passing run's items. The row is named after the
// arrival of the call's request, which is item 5.
START_TEST(the_first_difference_is_marked_in_both_runs)
{
    struct fixture *fails = fixture_new();
    struct fixture *passes = fixture_new();
    add_call(fails, 1, "same", "same");
    add_call(passes, 1, "same", "same");
    add_call(fails, 2, "same", "other");
    add_call(passes, 2, "same", "right");
    expect_parts(fixture_page(fails, passes), "id=v3-5 class=\"r diff",
                 "id=v3-1000005 class=\"r diff");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"grading", "arrows join both ends of a message", arrows_join_both_ends,
         0},
        {"grading", "a lost message ends halfway", a_lost_message_ends_halfway,
         0},
        {"grading", "injected faults are drawn at their node and time",
         actions_are_placed_by_their_time, 0},
        {"grading", "the smaller side of a partition is cut off until it heals",
         the_smaller_side_is_cut_off_until_all_heals, 0},
        {"grading", "a node dies after its events of that instant",
         a_node_dies_after_its_events_of_that_instant, 0},
        {"grading", "polls are left out", polls_are_left_out, 0},
        {"grading", "a failure's focus selects the related messages",
         the_focus_selects_messages, 0},
        {"grading", "retries are folded", retries_are_folded, 0},
        {"grading", "the first and the last poll are relevant",
         the_first_and_last_poll_matter, 0},
        {"grading",
         "a late request and the calls that overtook it are relevant",
         a_late_request_matters_with_what_overtook_it, 0},
        {"grading", "the calls that serve the failed operation are relevant",
         the_calls_that_serve_the_operation_matter, 0},
        {"grading", "log replication for other calls is not relevant",
         the_log_beneath_other_calls_does_not_matter, 0},
        {"grading", "a call that is refused until the end is relevant",
         a_call_that_is_refused_to_the_end_matters, 0},
        {"grading", "a terminal has a column for each node",
         a_terminal_has_a_column_for_each_node, 0},
        {"grading", "text from nodes is escaped", text_from_nodes_is_escaped,
         0},
        {"grading", "the first difference is marked in both runs",
         the_first_difference_is_marked_in_both_runs, 0},
        {"grading",
         "the page of 100,000 events is written quickly, within 5 MB",
         a_huge_run_makes_a_small_page, 0},
    };
    return unit_main(argc, argv, "trace page", tests,
                     sizeof tests / sizeof tests[0]);
}
