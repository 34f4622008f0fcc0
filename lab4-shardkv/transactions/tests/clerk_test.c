// Tests how the clerk of transactions (clerk.c) reacts to refusals and lost
// replies.
//
// The real clerk runs against a mock group, which follows a *script* with one
// letter for each call. So with "wa", the clerk is refused twice, and its third
// call succeeds. clerk_rules.h lists the letters, and judges each call.
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/harness/check/mock_network.h"
#include "grading/harness/check/sequence.h"
#include "lab4-shardkv/transactions/tests/clerk_rules.h"
#include "lab4-shardkv/transactions/tests/points.h"

enum { STEP_CLERK = 2, SCRIPT_MAX = 32, KEY = 1 };

const struct mock_network mock_network = {
    .answer = judged_clerk_answer,
    .is_running = judged_clerk_is_running,
};

// --- Scripted tests ----------------------------------------------------------

static void expect_answered(const char *script, bool wanted)
{
    expect_bool(judged_txn_clerk_run(KEY, script), wanted,
                "whether txn_clerk_run has an answer");
}

// In "xe", the transaction runs, its reply is lost, and the retry finds the
// session expired. The clerk cannot know whether it ran, so it has to give up.
static void no_retry_after_a_lost_session(void *arg)
{
    judged_clerk_start();
    expect_answered("xe", false);
    // WRONG_GROUP and AGAIN say that one attempt has not run. They say nothing
    // about the attempt before it, whose reply was lost.
    expect_answered("xwe", false);
    expect_answered("xae", false);
    expect_answered("", true);    // the next transaction
    expect_answered("xwa", true); // a retry that the session recognizes
    judged_clerk_stop();
}

// No reply is lost here, so a refused transaction has certainly not run.
static void a_refused_transaction_begins_again(void *arg)
{
    judged_clerk_start();
    expect_answered("", true);
    expect_answered("wa", true);
    expect_answered("e", true);
    expect_answered("t", true); // any other answer is final
    judged_clerk_stop();
}

// --- Generated sequences -----------------------------------------------------

static char script[SCRIPT_MAX + 2]; // of the next transaction

static void begin(int step)
{
    judged_clerk_start();
    script[0] = '\0';
}

static bool add_setback(void)
{
    static const char letters[] = "wexaqr";
    char letter = letters[sequence_pick(sizeof letters - 1)];
    size_t size = strlen(script);
    if (size == SCRIPT_MAX)
        return false;
    script[size] = letter;
    script[size + 1] = '\0';
    return true;
}

// The script ends in a final reply, which is OK unless a letter says otherwise.
static bool run_transaction(void)
{
    static const char endings[] = {'\0', 'f', 't', 'b'};
    unsigned key = sequence_chance(50) ? sequence_pick(3) : KEY;
    size_t size = strlen(script);
    script[size] = endings[sequence_pick(sizeof endings)];
    script[size + 1] = '\0';
    judged_txn_clerk_run(key, script);
    script[0] = '\0';
    return true;
}

static void end(void)
{
    judged_txn_clerk_run(KEY, script);
    judged_clerk_stop();
}

static const struct sequence_move moves[] = {
    {add_setback, .step = STEP_CLERK, .weight = 3},
    {run_transaction, .step = STEP_CLERK, .weight = 2},
    {.make = NULL},
};

static const struct sequence_core core = {
    .begin = begin, .end = end, .moves = moves};

// --- The registry ----------------------------------------------------------

// Each row has the part, the section of assignment.md, a weight for that
// section's points, the kind, the name, the function, and the claim.
static const struct graded_test tests[] = {
    WEIGHTED_TEST("T1", "1.6", 1, GRADED_SAFETY,
                  "no retry after a lost session",
                  no_retry_after_a_lost_session,
                  "A transaction that may have run is not repeated in a new "
                  "session."),
    WEIGHTED_TEST("T1", "1.6", 1, GRADED_SAFETY,
                  "a refused transaction begins again",
                  a_refused_transaction_begins_again,
                  "A transaction that no server has run is repeated."),
    SEQUENCE_TEST("T1", "1.6", 1, "any sequence of replies keeps the rules",
                  "The clerk retries, changes its session and gives up as the "
                  "rules say.",
                  &core, .step = STEP_CLERK, .short_size = 3,
                  .long_count = 1000, .long_size = 16),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "txn clerk", tests,
                       sizeof tests / sizeof tests[0]);
}
