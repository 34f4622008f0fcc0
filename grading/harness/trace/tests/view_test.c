// view_test.c - tests the layout of a diagram's rows, arrows and bands, and the
// escaping of nodes' text on the page.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "grading/harness/check/unit.h"
#include "grading/harness/trace/lanes.h"
#include "grading/harness/trace/page.h"
#include "grading/harness/trace/tests/fiction.h"
#include "grading/harness/trace/view.h"

enum {
    MANY = FICTION_EVENTS,
    PAGE_MS = 2000, // processor time allowed for writing a page
};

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

START_TEST(arrows_join_both_ends)
{
    struct fiction f;
    fiction_init(&f);
    call(&f, 1, "\x0a\x01x", "");
    happens(&f, CLIENT, TRACE_SEND, 2, "overtaken");
    call_between(&f, SERVER, BACKUP, 3, "x", "y");
    happens(&f, SERVER, TRACE_RECEIVE, 2, "overtaken");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    ck_assert_uint_eq(s.failure, 8);
    struct view v;
    view_init(&v, &s, VIEW_ALL, 100);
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
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

START_TEST(a_lost_message_ends_halfway)
{
    struct fiction f;
    fiction_init(&f);
    happens(&f, CLIENT, TRACE_SEND, 1, "x");
    happens(&f, SERVER, TRACE_LOST_REQUEST, 1, "x");
    happens(&f, CLIENT, TRACE_UNKNOWN, 1, "");
    call(&f, 2, "x", "");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    ck_assert(s.items[3].again);
    struct view v;
    view_init(&v, &s, VIEW_CALLS, 100);
    struct arrow a;
    ck_assert(view_arrow(&v, 1, &a));
    ck_assert(a.lost);
    ck_assert_int_eq(a.from_x, view_x(&v, CLIENT));
    ck_assert_int_eq(a.to_x, (view_x(&v, CLIENT) + view_x(&v, SERVER)) / 2);
    ck_assert(view_arrow(&v, 4, &a));
    ck_assert(a.again);
    view_release(&v);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

START_TEST(the_smaller_side_is_cut_off_until_all_heals)
{
    struct fiction f;
    fiction_init(&f);
    fiction_fact(&f, "cut c1 s1 -> s2", FACT_CUT, CLIENT, BACKUP);
    fiction_fact(&f, NULL, FACT_CUT, SERVER, BACKUP);
    fiction_fact(&f, "heal c1", FACT_HEALED, CLIENT, BACKUP);
    fiction_fact(&f, "heal", FACT_HEALED, SERVER, BACKUP);
    call(&f, 1, "x", "");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    const struct fate wanted[] = {{BAND_CUT, BACKUP, 0, 2},
                                  {BAND_CUT, SERVER, 1, 2}};
    ck_assert_uint_eq(s.fate_count, 2);
    ck_assert_mem_eq(s.fates, wanted, sizeof wanted);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

START_TEST(a_node_dies_after_its_events_of_that_instant)
{
    struct fiction f;
    fiction_init(&f);
    happens(&f, SERVER, TRACE_REPLY, 1, "x");
    f.now_ns -= 1000000;
    fiction_fact(&f, "kill s1", FACT_DEAD, SERVER, 0);
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    ck_assert_uint_eq(fate_at_end(&s, BAND_DEAD, SERVER), 1);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

// Earlier releases saved only the text.
START_TEST(deeds_stand_where_they_were_done)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/harness", "   0.000  start s1: server\n"
                                 "   0.005  pause s1\n");
    story_load_facts(&f.story, f.folder);
    call(&f, 1, "x", ""); // up to 0.004
    call(&f, 2, "x", "");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    ck_assert_str_eq(s.items[0].deed, "start s1: server");
    ck_assert_str_eq(s.items[5].deed, "pause s1");
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

START_TEST(polls_are_left_out)
{
    struct fiction f;
    fiction_init(&f);
    for (uint64_t id = 1; id <= 5; id++)
        call(&f, id, "news?", "none");
    call(&f, 6, "news?", "some");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    struct view v;
    view_init(&v, &s, VIEW_CALLS, 100);
    ck_assert_uint_eq(v.count, 2); // the first and the last call
    view_release(&v);
    view_init(&v, &s, VIEW_ALL, 10);
    ck_assert_uint_eq(v.count, 3);
    ck_assert_uint_eq(v.left_out, 14);
    view_release(&v);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

// "\x0a\x05value": a field of a message.
START_TEST(the_focus_leads_to_messages)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("failure", "a: b\n\n    the text quotes 'other'\n\n");
    fiction_write("log/.focus", "key 0 0 k\n");
    call(&f, 1, "\x0a\x01k\x12\x04lost", "fine");
    call(&f, 2, "\x0a\x01k", "none");
    call(&f, 3, "\x0a\x02kk", "\x0a\x05other");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    ck_assert_uint_eq(s.failure, 7); // the answer to the second call
    for (size_t i = 0; i < s.count; i++)
        ck_assert_int_eq(s.items[i].matters, i < 8);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

START_TEST(retries_are_folded)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "key 0 0 k\n");
    for (uint64_t id = 1; id <= 6; id++)
        call(&f, id, "\x0a\x01k", id < 6 ? "no" : "yes");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    for (size_t i = 0; i < s.call_count; i++)
        ck_assert_int_eq(s.items[s.calls[i].end].matters, i == 0 || i >= 4);
    ck_assert_uint_eq(s.items[s.calls[4].end].same, 4);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

// The first view has these items (x), and not the others (-).
static void expect_shown(struct fiction *f, const char *wanted)
{
    struct scene s;
    char shown[64] = "";
    scene_init(&s, &f->story, f->folder);
    for (size_t i = 0; i < s.count; i++)
        shown[i] = s.items[i].matters ? 'x' : '-';
    ck_assert_str_eq(shown, wanted);
    scene_release(&s);
    story_release(&f->story);
}

START_TEST(the_first_and_last_poll_matter)
{
    struct fiction f;
    fiction_init(&f);
    for (uint64_t id = 1; id <= 5; id++)
        call(&f, id, "news?", "none");
    expect_shown(&f, "xxxx------------xxxx");
}
END_TEST

START_TEST(a_late_request_matters_with_what_overtook_it)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "key 0 0 k\n");
    happens(&f, CLIENT, TRACE_SEND, 1, "\x0a\x01k");
    happens(&f, SERVER, TRACE_LATE, 1, "\x0a\x01k");
    call(&f, 2, "before", "fine");
    happens(&f, SERVER, TRACE_RECEIVE, 1, "\x0a\x01k");
    call(&f, 3, "after", "fine");
    expect_shown(&f, "xxxxxxx----");
}
END_TEST

START_TEST(the_calls_that_serve_the_operation_matter)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", "operation 0 999999999999 c1\nkey 0 0 k\n");
    call_between(&f, SERVER, BACKUP, 1, "\x0a\x01k", "fine");
    happens(&f, CLIENT, TRACE_SEND, 2, "\x0a\x01k");
    happens(&f, SERVER, TRACE_RECEIVE, 2, "\x0a\x01k");
    call_between(&f, SERVER, BACKUP, 3, "during", "fine");
    happens(&f, SERVER, TRACE_REPLY, 2, "fine");
    call_between(&f, SERVER, BACKUP, 4, "after", "fine");
    expect_shown(&f, "xxxxxxxxxxx----");
}
END_TEST

// `asks`: the servers also call each other for another service.
static bool log_matters(bool asks)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("failure", "a: b\n\n    it is 2; it should be 1\n\n");
    decides(&f, 1);
    f.now_ns += 1000000000; // it is overdue
    call(&f, 3, "x", "y");
    if (asks)
        call_between(&f, SERVER, BACKUP, 2, "x", "y");
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    bool matters = s.items[0].matters;
    scene_release(&s);
    story_release(&f.story);
    return matters;
}

START_TEST(the_log_beneath_other_calls_does_not_matter)
{
    ck_assert(log_matters(false));
    ck_assert(!log_matters(true));
}
END_TEST

static void expect_waited(const char *file, const char *text)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write(file, text);
    for (uint64_t id = 1; id <= 9; id++) {
        f.now_ns += 25000000; // the clerk's pause
        call_between(&f, CLIENT, SERVER, id, "\x0a\x01k", "\x08\x01");
    }
    happens_between(&f, CLIENT, TRACE_SEND, CLIENT, SERVER, 10,
                    "\x0a\x01k"); // not yet answered
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    ck_assert_uint_eq(s.failure, 4 * 9 - 1);
    ck_assert_uint_eq(s.items[s.failure].same, 8);
    ck_assert(s.items[s.failure].matters);
    ck_assert(!s.items[s.failure - 4].matters);
    scene_release(&s);
    story_release(&f.story);
}

START_TEST(a_call_that_is_refused_to_the_end_matters)
{
    expect_waited("waits", "as earlier releases saved it\n");
    fiction_write("waits", "");
    expect_waited("log/.focus", "node 0 0 c1\nwaited 0 0 \n");
}
END_TEST

START_TEST(a_terminal_has_a_column_for_each_node)
{
    struct fiction f;
    fiction_init(&f);
    call(&f, 1, "x", "y");
    happens(&f, CLIENT, TRACE_SEND, 2, "lost");
    happens(&f, SERVER, TRACE_LOST_REQUEST, 2, "lost");
    struct scene s;
    struct printer p;
    struct lanes l;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    scene_init(&s, &f.story, f.folder);
    printer_init(&p, out, &f.story, s.steps, s.count);
    ck_assert(lanes_init(&l, &s, &p));
    lanes_print_head(&l);
    for (size_t i = 0; i < s.count; i++)
        if (lanes_shows(&s.items[i]))
            lanes_print(&l, &s.items[i]);
    fclose(out);
    const char *const lines[] = {
        "        time c1   s1", "       1.000  o--->|    asks     Say",
        "       3.000  |<...o    replies  Say", "  o--->|    asks     Say",
        "  o-x  |    LOST     Say"};
    const char *at = text;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        at = strstr(at, lines[i]);
        ck_assert_msg(at != NULL, "no \"%s\" in\n%s", lines[i], text);
        at++;
    }
    free(text);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

static char *page_of(const struct fiction *f)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    page_write(out, &f->story, f->folder, NULL, NULL);
    fclose(out);
    return text;
}

START_TEST(text_of_nodes_stays_text)
{
    struct fiction f;
    fiction_init(&f);
    const char *evil = "1.0 c1 </script><script>alert(1)</script>\"'&amp;<!--";
    fiction_write("failure",
                  "a: <img src=x onerror=alert(1)>\n\n    <b>no</b>\n");
    fiction_write("log/harness", "   0.000  <svg onload=alert(1)>\n");
    story_load_facts(&f.story, f.folder);
    happens(&f, CLIENT, TRACE_LOG, 0, evil);
    happens(&f, CLIENT, TRACE_SEND, 1, evil);
    char *page = page_of(&f);
    const char *const never[] = {"<img", "<b>", "<script>alert", "<svg onload",
                                 "<!--"};
    for (size_t i = 0; i < sizeof never / sizeof never[0]; i++)
        ck_assert_msg(strstr(page, never[i]) == NULL, "%s", never[i]);
    ck_assert_ptr_nonnull(strstr(page, "&lt;img src=x"));
    ck_assert_ptr_nonnull(strstr(page, "\\u003c/script>"));
    free(page);
    story_release(&f.story);
}
END_TEST

START_TEST(a_hundred_thousand_events_are_a_page)
{
    struct fiction f;
    fiction_init(&f);
    char long_text[TRACE_BYTES];
    memset(long_text, '<', sizeof long_text);
    for (uint64_t id = 1; id <= MANY / 2; id++) {
        snprintf(long_text, 32, "%d", (int)id);
        long_text[strlen(long_text)] = '<';
        long_text[sizeof long_text - 1] = '\0';
        call(&f, id, long_text, long_text);
    }
    clock_t begun = clock();
    char *page = page_of(&f);
    int64_t took_ms = (clock() - begun) * 1000 / CLOCKS_PER_SEC;
    double scale = strtod(getenv("LAB_TIME_SCALE"), NULL);
    ck_assert_int_le(took_ms, (int64_t)(PAGE_MS * (scale > 1 ? scale : 1)));
    ck_assert_uint_le(strlen(page), PAGE_BYTES);
    ck_assert_ptr_nonnull(strstr(page, "earlier events are left out"));
    // A browser can show the first view, and take keys, before it has the rest.
    ck_assert(strstr(page, "<script>\n") < strstr(page, "\"view v1\""));
    free(page);
    story_release(&f.story);
}
END_TEST

START_TEST(the_first_difference_is_marked_in_both_runs)
{
    struct fiction fails;
    struct fiction passes;
    fiction_init(&fails);
    fiction_init(&passes);
    call(&fails, 1, "same", "same");
    call(&passes, 1, "same", "same");
    call(&fails, 2, "same", "other");
    call(&passes, 2, "same", "right");
    char *page = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&page, &size);
    page_write(out, &fails.story, fails.folder, &passes.story, passes.folder);
    fclose(out);
    ck_assert_ptr_nonnull(strstr(page, "id=v3-5 class=\"r diff"));
    ck_assert_ptr_nonnull(strstr(page, "id=v3-1000005 class=\"r diff"));
    free(page);
    story_release(&fails.story);
    story_release(&passes.story);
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
         deeds_stand_where_they_were_done, 0},
        {"grading", "the smaller side of a partition is cut off until it heals",
         the_smaller_side_is_cut_off_until_all_heals, 0},
        {"grading", "a node dies after its events of that instant",
         a_node_dies_after_its_events_of_that_instant, 0},
        {"grading", "polls are left out", polls_are_left_out, 0},
        {"grading", "a failure's focus selects the related messages",
         the_focus_leads_to_messages, 0},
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
        {"grading", "text from nodes is escaped", text_of_nodes_stays_text, 0},
        {"grading", "the first difference is marked in both runs",
         the_first_difference_is_marked_in_both_runs, 0},
        {"grading", "a hundred thousand events are a page of 5 MB at most",
         a_hundred_thousand_events_are_a_page, 0},
    };
    return unit_main(argc, argv, "trace page", tests,
                     sizeof tests / sizeof tests[0]);
}
