// The table of clients' last operations (common/kv/sessions.h): which operation
// runs, and which gets the recorded answer.
#include <stdlib.h>

#include "common/kv/sessions.h"
#include "grading/harness/check/graded.h"
#include "lab2-pbservice/tests/points.h"

enum {
    ANN = 11,
    BOB = 22,
};

static struct sessions *table;

static enum sessions_verdict find(uint64_t client, uint64_t sequence)
{
    struct slice answer;
    return sessions_find(table, client, sequence, &answer);
}

// Runs the client's operations 1 to `last`.
static void run(uint64_t client, uint64_t last, const char *answer)
{
    for (uint64_t i = 1; i <= last; i++) {
        ck_assert_int_eq(find(client, i), SESSIONS_NEW);
        sessions_record(table, client, i, slice_text(answer));
    }
}

static void a_retry_gets_the_recorded_answer(void *arg)
{
    table = sessions_new();
    run(ANN, 2, "ann's");
    run(BOB, 1, "bob's");
    struct slice answer = slice_text("");
    ck_assert_int_eq(sessions_find(table, ANN, 2, &answer), SESSIONS_RETRY);
    ck_assert(slice_equal(answer, slice_text("ann's")));
    ck_assert_int_eq(sessions_find(table, BOB, 1, &answer), SESSIONS_RETRY);
    ck_assert(slice_equal(answer, slice_text("bob's")));
    sessions_record(table, BOB, 2, slice_text("bob's next"));
    ck_assert_int_eq(sessions_find(table, BOB, 2, &answer), SESSIONS_RETRY);
    ck_assert(slice_equal(answer, slice_text("bob's next")));
    sessions_free(table);
}

static void only_the_next_operation_runs(void *arg)
{
    table = sessions_new();
    ck_assert_int_eq(find(ANN, 2), SESSIONS_EXPIRED);
    ck_assert_int_eq(find(0, 1), SESSIONS_EXPIRED); // malformed
    run(ANN, 3, "");
    ck_assert_int_eq(find(ANN, 0), SESSIONS_EXPIRED);
    ck_assert_int_eq(find(ANN, 1), SESSIONS_OLD);
    ck_assert_int_eq(find(ANN, 2), SESSIONS_OLD);
    ck_assert_int_eq(find(ANN, 5), SESSIONS_EXPIRED); // 4 is missing
    ck_assert_int_eq(find(ANN, 4), SESSIONS_NEW);
    sessions_free(table);
}

static void a_closed_session_stays_closed(void *arg)
{
    table = sessions_new();
    run(ANN, 1, "answer");
    sessions_close(table, ANN, 1); // ignored: number 1 is already used
    ck_assert_int_eq(find(ANN, 1), SESSIONS_RETRY);
    sessions_close(table, ANN, 2);
    ck_assert_int_eq(find(ANN, 1), SESSIONS_OLD); // it must not run again
    ck_assert_int_eq(find(ANN, 3), SESSIONS_EXPIRED);
    ck_assert_uint_eq(sessions_bytes(table), 0);
    sessions_close(table, BOB, 1); // an unknown session
    ck_assert_uint_eq(sessions_count(table), 1);
    sessions_free(table);
}

static void expect_oldest_session_removed(void)
{
    table = sessions_new();
    for (uint64_t client = 1; client <= SESSIONS_MAX; client++)
        run(client, 1, "");
    sessions_record(table, 1, 2, slice_text("")); // now client 2 is the oldest
    run(SESSIONS_MAX + 1, 1, "");
    ck_assert_uint_eq(sessions_count(table), SESSIONS_MAX);
    ck_assert_int_eq(find(1, 2), SESSIONS_RETRY);
    ck_assert_int_eq(find(2, 2), SESSIONS_EXPIRED);
    enum { SIZE = SESSIONS_BYTES_MAX / 4 }; // both limits at once
    char *large = calloc(1, SIZE);
    ck_assert_ptr_nonnull(large);
    for (uint64_t i = 2; i <= 6; i++)
        sessions_record(table, SESSIONS_MAX + i, 1, slice_of(large, SIZE));
    free(large);
    ck_assert_uint_eq(sessions_count(table), SESSIONS_MAX);
    ck_assert_uint_le(sessions_bytes(table), SESSIONS_BYTES_MAX);
    sessions_free(table);
}

// Old answers are removed, but not their numbers.
static void expect_oldest_answers_removed(void)
{
    enum { SIZE = SESSIONS_BYTES_MAX / 4 };
    char *large = calloc(1, SIZE);
    ck_assert_ptr_nonnull(large);
    table = sessions_new();
    run(ANN, 1, "");
    for (uint64_t client = 1; client <= 6; client++) {
        sessions_record(table, client, 1, slice_of(large, SIZE));
        if (client >= 4) // four answers just fit
            ck_assert_int_eq(find(client - 3, 1), SESSIONS_RETRY);
    }
    free(large);
    ck_assert_uint_le(sessions_bytes(table), SESSIONS_BYTES_MAX);
    ck_assert_msg(find(ANN, 1) == SESSIONS_RETRY,
                  "an empty answer was removed, although that frees no memory");
    ck_assert_int_eq(find(1, 1), SESSIONS_EXPIRED); // it ran: it is not NEW
    ck_assert_int_eq(find(1, 2), SESSIONS_NEW);
    ck_assert_int_eq(find(4, 1), SESSIONS_RETRY); // there is room for this one
    ck_assert_int_eq(find(6, 1), SESSIONS_RETRY);
    sessions_record(table, 1, 2, slice_text("small")); // still open
    ck_assert_int_eq(find(1, 2), SESSIONS_RETRY);
    sessions_free(table);
}

// A large answer evicts several smaller ones.
static void expect_several_answers_removed(void)
{
    enum { SMALL = SESSIONS_BYTES_MAX / 16, LARGE = 4 * SMALL };
    char *bytes = calloc(1, LARGE);
    ck_assert_ptr_nonnull(bytes);
    table = sessions_new();
    for (uint64_t client = 1; client <= 16; client++)
        sessions_record(table, client, 1, slice_of(bytes, SMALL));
    sessions_record(table, 17, 1, slice_of(bytes, LARGE));
    free(bytes);
    ck_assert_uint_le(sessions_bytes(table), SESSIONS_BYTES_MAX);
    sessions_free(table);
}

static void the_memory_for_sessions_is_bounded(void *arg)
{
    expect_oldest_session_removed();
    expect_oldest_answers_removed();
    expect_several_answers_removed();
}

static const struct graded_test tests[] = {
    WEIGHTED_TEST(
        "2b", "2.6", 1, GRADED_SAFETY, "a retry gets the recorded answer",
        a_retry_gets_the_recorded_answer,
        "A retry of a client's last operation gets the recorded answer."),
    WEIGHTED_TEST(
        "2b", "2.6", 1, GRADED_SAFETY, "only the next operation runs",
        only_the_next_operation_runs,
        "Only the next operation of a session runs: no older one, and "
        "none after a gap."),
    WEIGHTED_TEST(
        "2b", "2.6", 1, GRADED_SAFETY, "a closed session stays closed",
        a_closed_session_stays_closed,
        "A duplicate that arrives after its session was closed does not "
        "run."),
    WEIGHTED_TEST("2b", "2.6", 1, GRADED_SAFETY,
                  "the memory for sessions is bounded",
                  the_memory_for_sessions_is_bounded,
                  "A full table evicts the least recently used session, or the "
                  "oldest answers, whose operations still do not run again."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab2 sessions", tests,
                       sizeof tests / sizeof tests[0]);
}
