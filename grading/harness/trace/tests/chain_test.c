// chain_test.c - tests finding the chain of calls that blocked a test.
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/unit.h"
#include "grading/harness/trace/chain.h"
#include "grading/harness/trace/tests/fiction.h"

enum {
    PINGS = 200,
    REFUSALS = 20,
};

// Replies of unknown type, in which field 1 is taken as the status.
static const char fine[] = "\x12\x02ok";
static const char refused[] = "\x08\x01";

static const char waited[] = "node 0 0 c1\nwaited 0 0 \n";

// Expects `text` to contain the lines in order, and frees it.
static void expect_lines(char *text, const char *const *lines)
{
    const char *at = text;
    for (; *lines != NULL; lines++) {
        const char *found = strstr(at, *lines);
        ck_assert_msg(found != NULL, "no \"%s\" in:\n%s", *lines, text);
        at = found + strlen(*lines);
    }
    free(text);
}

// The client waits for s1, whose forward s2 keeps rejecting, while s1 answers
// s2's pings.
static void refuse_forwards(struct fiction *f)
{
    fiction_init(f);
    fiction_write("log/.focus", waited);
    call(f, 1, "\x0a\x01z", fine);
    happens(f, CLIENT, TRACE_SEND, 2, "\x0a\x01k");
    happens(f, SERVER, TRACE_RECEIVE, 2, "\x0a\x01k");
    uint64_t id = 100;
    for (int i = 0; i < PINGS; i++) {
        call_between(f, BACKUP, SERVER, id++, "\x0a\x04ping", fine);
        if (i % (PINGS / REFUSALS) == 0)
            call_between(f, SERVER, BACKUP, id++,
                         "\x0a\x07"
                         "forward",
                         refused);
    }
}

START_TEST(a_refused_forward_explains_the_client)
{
    struct fiction f;
    refuse_forwards(&f);
    expect_lines(fiction_text(&f, chain_print),
                 (const char *const[]){"  c1 asks s1: Say(text \"k\"",
                                       "since 5 ms: arrived, no reply",
                                       "    meanwhile s1 asks s2: Ask(",
                                       "20 times since ", " ms: {1: 1}", NULL});
    story_release(&f.story);
}
END_TEST

START_TEST(unanswered_calls_are_counted_apart)
{
    struct fiction f;
    refuse_forwards(&f);
    happens_between(&f, SERVER, TRACE_SEND, SERVER, BACKUP, 3, "x");
    happens_between(&f, SERVER, TRACE_UNKNOWN, SERVER, BACKUP, 3, "");
    call_between(&f, SERVER, BACKUP, 4, "x", refused);
    expect_lines(
        fiction_text(&f, chain_print),
        (const char *const[]){"22 calls with differing requests since ",
                              "1 of them unanswered; the last: {1: 1}", NULL});
    story_release(&f.story);
}
END_TEST

START_TEST(what_goes_well_is_not_in_the_chain)
{
    struct fiction f;
    refuse_forwards(&f);
    char *text = fiction_text(&f, chain_print);
    ck_assert_msg(strstr(text, "ping") == NULL, "%s", text);
    free(text);
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    for (size_t i = 0; i < s.count; i++)
        if (s.items[i].matters)
            ck_assert_ptr_null(memmem(s.items[i].step->event->bytes,
                                      s.items[i].step->event->kept, "ping", 4));
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

START_TEST(a_rare_fault_matters_wherever_it_is)
{
    struct fiction f;
    refuse_forwards(&f);
    happens(&f, CLIENT, TRACE_SEND, 3, "\x0a\x01z");
    happens(&f, SERVER, TRACE_LOST_REQUEST, 3, "\x0a\x01z");
    call(&f, 4, "\x0a\x01z", fine);
    struct scene s;
    scene_init(&s, &f.story, f.folder);
    size_t shown = 0;
    for (size_t i = 0; i < s.count; i++)
        shown +=
            s.items[i].matters && scene_kind(&s.items[i]) == TRACE_LOST_REQUEST;
    ck_assert_uint_eq(shown, 1);
    scene_release(&s);
    story_release(&f.story);
}
END_TEST

START_TEST(a_dead_server_is_named_as_such)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", waited);
    fiction_fact(&f, "kill s1", FACT_DEAD, SERVER, 0);
    for (uint64_t id = 1; id <= 3; id++) {
        happens(&f, CLIENT, TRACE_SEND, id, "\x0a\x01k");
        happens(&f, CLIENT, TRACE_REFUSED, id, "");
    }
    expect_lines(fiction_text(&f, chain_print),
                 (const char *const[]){"c1 asks s1: ", "3 times since ",
                                       ": that node is dead", NULL});
    story_release(&f.story);
}
END_TEST

// s1 polls s2, and s2 has just lost a few votes to a competitor.
START_TEST(background_calls_are_not_awaited)
{
    struct fiction f;
    fiction_init(&f);
    fiction_write("log/.focus", waited);
    call(&f, 1, "\x0a\x01k", fine);
    for (uint64_t id = 2; id < PINGS; id++)
        call_between(&f, SERVER, BACKUP, id, "\x0a\x04ping", fine);
    for (uint64_t id = PINGS; id < PINGS + 4; id++)
        call_between(&f, BACKUP, SERVER, id, "\x0a\x04vote", refused);
    char *text = fiction_text(&f, chain_print);
    ck_assert_str_eq(
        text, "no call keeps failing or has been outstanding for 100 ms\n");
    free(text);
    story_release(&f.story);
}
END_TEST

START_TEST(failing_calls_of_servers_are_not_called_awaited)
{
    struct fiction f;
    refuse_forwards(&f);
    fiction_write("log/.focus", "node 0 0 s1\nwaited 0 0 \n");
    expect_lines(
        fiction_text(&f, chain_print),
        (const char *const[]){"calls that are outstanding or keep fail",
                              "  s1 asks s2: ", NULL});
    story_release(&f.story);
}
END_TEST

START_TEST(without_waiting_there_is_no_chain)
{
    struct fiction f;
    refuse_forwards(&f);
    fiction_write("log/.focus", "key 0 0 k\n");
    fiction_write("failure", "a: b\n\n    not within the limit\n\n");
    char *text = fiction_text(&f, chain_print);
    ck_assert_str_eq(text, "");
    free(text);
    story_release(&f.story);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"grading", "a rare fault is shown wherever it occurs",
         a_rare_fault_matters_wherever_it_is, 0},
        {"grading", "a refused forward explains why a client waits",
         a_refused_forward_explains_the_client, 0},
        {"grading", "unanswered calls are counted apart",
         unanswered_calls_are_counted_apart, 0},
        {"grading", "successful calls are not in the chain",
         what_goes_well_is_not_in_the_chain, 0},
        {"grading", "a dead server is named as such",
         a_dead_server_is_named_as_such, 0},
        {"grading", "background calls are not awaited",
         background_calls_are_not_awaited, 0},
        {"grading", "failing calls of servers are not called awaited",
         failing_calls_of_servers_are_not_called_awaited, 0},
        {"grading", "a test that did not wait has no chain",
         without_waiting_there_is_no_chain, 0},
    };
    return unit_main(argc, argv, "trace chain", tests,
                     sizeof tests / sizeof tests[0]);
}
