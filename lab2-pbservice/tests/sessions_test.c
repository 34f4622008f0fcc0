// The table of clients' last operations (common/kv/sessions.h): which operation
// runs, and which gets the recorded answer. sessions_rules.h judges each call.
#include "grading/harness/check/expect.h"
#include "grading/harness/check/graded.h"
#include "lab2-pbservice/tests/points.h"
#include "lab2-pbservice/tests/sessions_rules.h"

enum {
    ANN = 11,
    BOB = 22,
};

static enum sessions_verdict find(uint64_t client, uint64_t sequence)
{
    struct slice answer;
    return judged_sessions_find(client, sequence, &answer);
}

static void record(uint64_t client, uint64_t sequence, struct slice answer)
{
    judged_sessions_record(client, sequence, answer);
}

// Runs the client's operations 1 to `last`.
static void run(uint64_t client, uint64_t last, const char *answer)
{
    for (uint64_t i = 1; i <= last; i++) {
        expect_result(find(client, i), SESSIONS_NEW);
        record(client, i, slice_text(answer));
    }
}

static void a_retry_gets_the_recorded_answer(void *arg)
{
    judged_sessions_new();
    run(ANN, 2, "ann's");
    run(BOB, 1, "bob's");
    struct slice answer = slice_text("");
    expect_result(judged_sessions_find(ANN, 2, &answer), SESSIONS_RETRY);
    expect_bytes(answer, slice_text("ann's"), "the answer of %s",
                 unit_last_call());
    expect_result(judged_sessions_find(BOB, 1, &answer), SESSIONS_RETRY);
    expect_bytes(answer, slice_text("bob's"), "the answer of %s",
                 unit_last_call());
    record(BOB, 2, slice_text("bob's next"));
    expect_result(judged_sessions_find(BOB, 2, &answer), SESSIONS_RETRY);
    expect_bytes(answer, slice_text("bob's next"), "the answer of %s",
                 unit_last_call());
    judged_sessions_free();
}

static const struct graded_test tests[] = {
    WEIGHTED_TEST(
        "2b", "2.6", 1, GRADED_SAFETY, "a retry gets the recorded answer",
        a_retry_gets_the_recorded_answer,
        "A retry of a client's last operation gets the recorded answer."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab2 sessions", tests,
                       sizeof tests / sizeof tests[0]);
}
