// accused_test.c - tests that a failure's first screen has the event that its
// message accuses (accused.h).
//
// Each test makes up a run (fixture.h) that begins with the accused call, and
// then buries that call under later calls and faults. The screen is printed by
// the code that a student's terminal gets it from, with no room to spare.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/block.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/trace/account.h"
#include "grading/harness/trace/tests/fixture.h"

enum {
    NOISE_CALLS = 60,
    NOISE_FAULTS = 12,
    FIRST_NOISE_ID = 100,
};

// The messages are in protobuf's encoding.
static const char append_x[] = "\x08\x02\x12\x01k\x1a\x01x\x28\x01";
static const char append_y[] = "\x08\x02\x12\x01k\x1a\x01y\x28\x02";
static const char get[] = "\x12\x01k";

// Adds lost calls between the servers, which rank well.
static void add_lost_calls(struct fixture *f)
{
    for (int i = 1; i <= NOISE_CALLS; i++) {
        const char request[] = {'\x0a', '\x01', 'k', '\x10', (char)i, '\0'};
        uint64_t id = FIRST_NOISE_ID + (uint64_t)i;
        add_event_between(f, SERVER, TRACE_SEND, SERVER, BACKUP, id, request);
        add_event_between(f, SERVER, TRACE_LOST_REQUEST, SERVER, BACKUP, id,
                          "");
    }
}

static void add_noise(struct fixture *f)
{
    add_lost_calls(f);
    for (int i = 0; i < NOISE_FAULTS; i++)
        add_action(f, "cut links between s1 and s2", FACT_FAULT, SERVER, 0);
}

// Returns the report on a terminal of one row, which the caller frees. Frees
// the fixture.
static char *screen_after(struct fixture *f, struct trial trial)
{
    char *story = fixture_text(f, account_print);
    fixture_write("story", story);
    free(story);
    const struct block report = {
        .suite = "s",
        .test = &(struct graded_test){.name = "t", .claim = "It is right."},
        .trial = &trial,
        .program = "test",
        .folder = ".",
        .rows = 1,
        .columns = 200};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    block_print(out, &report);
    fclose(out);
    return text;
}

static char *screen_of(struct fixture *f)
{
    return screen_after(
        f, (struct trial){.cause = CAUSE_CHECK, .message = (char[]){"wrong"}});
}

// The test has waited for s1, whose call to s2 stays open.
START_TEST(a_wait_shows_its_node_and_the_open_call)
{
    struct fixture *f =
        fixture_with_focus("node 0 0 s1\nwaited 0 0 \nserver 0 0 s2\n");
    add_event_between(f, SERVER, TRACE_SEND, SERVER, BACKUP, 1, "x");
    add_event_between(f, BACKUP, TRACE_RECEIVE, SERVER, BACKUP, 1, "x");
    f->now_ns += 498000000;
    add_action(f, "FAILED: late", FACT_FAILED, 0, 0);
    char message[] = "late" BLOCK_STATES "\ns2: idle\ns1: syncing";
    expect_parts(
        screen_after(f,
                     (struct trial){.cause = CAUSE_WAIT, .message = message}),
        "no reply; s1 still waits after 500 ms\n   at end s1: syncing");
}
END_TEST

START_TEST(an_operation_is_shown)
{
    struct fixture *f = fixture_with_focus("operation 0 1004000000 c1\n");
    add_named_call(f, "KeyValue.Get", CLIENT, SERVER, get, "");
    add_noise(f);
    expect_parts(screen_of(f), "wrong", "aim    (not a diagnosis) It is right.",
                 "c1 to s1: Get(\"k\")");
}
END_TEST

// c1 appends x and y, and its Get of the key comes after the noise.
static char *screen_of_wrong_value(const char *missing)
{
    char *focus = xasprintf("operation 1100000000 9000000000 c1\nkey 0 0 k\n"
                            "missing 0 0 %s\n",
                            missing);
    struct fixture *f = fixture_with_focus(focus);
    free(focus);
    add_named_call(f, "KeyValue.Append", CLIENT, SERVER, append_x, "");
    add_named_call(f, "KeyValue.Append", CLIENT, SERVER, append_y, "");
    add_noise(f);
    add_named_call(f, "KeyValue.Get", CLIENT, SERVER, get, "");
    return screen_of(f);
}

START_TEST(a_keys_missing_write_is_shown)
{
    expect_parts(screen_of_wrong_value("xy"), "Append(\"k\", \"x\"", "Get(");
    // No write has this value, so the last one is shown.
    expect_parts(screen_of_wrong_value("z"), "Append(\"k\", \"y\"", "Get(");
}
END_TEST

START_TEST(a_slot_is_shown_with_its_counts)
{
    struct fixture *f = fixture_with_focus("slot 0 0 4\n");
    add_named_call(f, "Paxos.Prepare", SERVER, BACKUP, "\x08\x04\x10\x10", "");
    add_named_call(f, "Paxos.Accept", SERVER, BACKUP, "\x08\x04\x10\x10", "");
    add_named_call(f, "Paxos.Accept", SERVER, BACKUP, "\x08\x05\x10\x10", "");
    add_noise(f);
    expect_parts(screen_of(f), "Accept(instance 4, ballot 16, empty value)",
                 "calls about instance 4: 1 Prepare, 1 Accept\n");

    f = fixture_with_focus("slot 0 0 4\n");
    add_noise(f);
    expect_parts(screen_of(f), "calls about instance 4: none\n");
}
END_TEST

START_TEST(a_shard_is_shown)
{
    static const char shard_3[] = "\x0a\x04\x08\x02\x10\x03";
    static const char shard_4[] = "\x0a\x04\x08\x02\x10\x04";
    struct fixture *f = fixture_with_focus("shard 0 0 3\n");
    add_named_call(f, "Shards.Fetch", SERVER, BACKUP, shard_3, "");
    add_named_call(f, "Shards.Delete", SERVER, BACKUP, shard_3, "");
    add_named_call(f, "Shards.Fetch", SERVER, BACKUP, shard_4, "");
    add_noise(f);
    expect_parts(screen_of(f), "Fetch(number 2, shard 3",
                 "Delete(number 2, shard 3");
}
END_TEST

START_TEST(a_method_is_shown)
{
    struct fixture *f = fixture_with_focus("method 0 0 Paxos.Prepare\n");
    add_named_call(f, "Paxos.Prepare", SERVER, BACKUP, "\x08\x04\x10\x10", "");
    add_noise(f);
    expect_parts(screen_of(f), "s1 to s2: Prepare(instance 4");
}
END_TEST

START_TEST(a_dead_clients_last_call_is_shown)
{
    struct fixture *f = fixture_with_focus("waited 0 0 \n");
    add_named_call(f, "KeyValue.Get", CLIENT, SERVER, get, "");
    add_action(f, "kill c1", FACT_DEAD, CLIENT, 0);
    add_noise(f);
    expect_parts(fixture_text(f, account_print),
                 "1001 0    1 ms c1 to s1: Get(\"k\")");
}
END_TEST

// The first forward runs after the second, and then s2 refuses all others.
START_TEST(the_call_before_refusals_is_shown)
{
    static const char late[] = "\x0a\x04late";
    struct fixture *f = fixture_with_focus("waited 0 0 \n");
    add_event_between(f, SERVER, TRACE_SEND, SERVER, BACKUP, 1, late);
    add_noise(f);
    add_call_between(f, SERVER, BACKUP, 2, "\x0a\x06second", "");
    add_event_between(f, BACKUP, TRACE_RECEIVE, SERVER, BACKUP, 1, late);
    for (uint64_t id = 3; id < FIRST_NOISE_ID; id++)
        add_call_between(f, SERVER, BACKUP, id, "\x0a\x05third", "\x08\x01");
    expect_parts(fixture_text(f, account_print), "\"late\"");
}
END_TEST

START_TEST(the_refusal_that_a_failing_server_got_is_shown)
{
    struct fixture *f =
        fixture_with_focus("waited 0 0 \noperation 1100000000 9000000000 c1\n");
    add_named_call(f, "Shards.Fetch", SERVER, BACKUP, "\x10\x07", "\x08\x01");
    add_named_call(f, "Shards.Fetch", SERVER, BACKUP, "\x10\x09", "");
    add_noise(f);
    add_event_between(f, CLIENT, TRACE_SEND, CLIENT, SERVER, 1, "");
    add_event_between(f, CLIENT, TRACE_UNKNOWN, CLIENT, SERVER, 1, "");
    expect_parts(screen_of(f), "Fetch(from 7) -> NOT_YET");
}
END_TEST

// As in "ms from the resume until c1 has an answer": the check declares
// nothing.
START_TEST(the_last_stage_is_shown)
{
    struct fixture *f = fixture_new();
    add_request(f, 1, "\x0a\x04held");
    add_action(f, "resume s2", FACT_RESUMED, BACKUP, 0);
    add_event(f, SERVER, TRACE_REPLY, 1, "");
    add_event(f, CLIENT, TRACE_ANSWER, 1, "");
    add_call(f, 2, "\x0a\x05later", "");
    add_lost_calls(f);
    expect_parts(screen_of(f), "Say(text \"held\"", "resume s2");
}
END_TEST

START_TEST(a_request_that_outlives_its_client_is_shown)
{
    struct fixture *f = fixture_with_focus("waited 0 0 \n");
    add_event_between(f, CLIENT, TRACE_SEND, CLIENT, SERVER, 1, "\x0a\x04held");
    add_action(f, "kill c1", FACT_DEAD, CLIENT, 0);
    add_noise(f);
    expect_parts(screen_of(f), "\"held\"");
}
END_TEST

// The calls before and after the Get are about other keys.
START_TEST(omitted_calls_are_marked)
{
    struct fixture *f =
        fixture_with_focus("operation 1005000000 1008000000 c1\nkey 0 0 k\n");
    add_named_call(f, "KeyValue.Get", CLIENT, SERVER, "\x12\x01i", "");
    add_named_call(f, "KeyValue.Get", CLIENT, SERVER, get, "");
    add_named_call(f, "KeyValue.Get", CLIENT, SERVER, "\x12\x01j", "");
    expect_parts(screen_of(f), "\n  ... 5 ms c1 to s1: Get(\"k\")",
                 "\n  ...\n");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"grading", "a wait shows its node and the open call",
         a_wait_shows_its_node_and_the_open_call, 0},
        {"grading", "the accused operation is shown, after the aim",
         an_operation_is_shown, 0},
        {"grading", "the write that a wrong value lacks is shown",
         a_keys_missing_write_is_shown, 0},
        {"grading", "the accused slot is shown, and its calls are counted",
         a_slot_is_shown_with_its_counts, 0},
        {"grading", "the moves of the accused shard are shown",
         a_shard_is_shown, 0},
        {"grading", "a call of the accused method is shown", a_method_is_shown,
         0},
        {"grading", "after a timeout, a dead client's last call is shown",
         a_dead_clients_last_call_is_shown, 0},
        {"grading", "the call that a server ran before its refusals is shown",
         the_call_before_refusals_is_shown, 0},
        {"grading", "the calls around the test's last action are shown",
         the_last_stage_is_shown, 0},
        {"grading", "a request that outlives its client is shown",
         a_request_that_outlives_its_client_is_shown, 0},
        {"grading", "the refusal that a failing server has got is shown",
         the_refusal_that_a_failing_server_got_is_shown, 0},
        {"grading", "dots mark the calls that are left out",
         omitted_calls_are_marked, 0},
    };
    return unit_main(argc, argv, "accused", tests,
                     sizeof tests / sizeof tests[0]);
}
