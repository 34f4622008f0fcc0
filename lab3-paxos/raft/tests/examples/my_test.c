// A unit test to copy: see docs/learn/testing.md.
#include <check.h>

#include "lab3-paxos/raft/election.h"
#include "lab3-paxos/raft/raft.h"

START_TEST(one_vote_in_a_term)
{
    struct raft r;
    int64_t now_ms = 0;
    raft_init(&r, &(struct raft_spec){.servers = 3, .tick_ms = 10}, now_ms);
    now_ms += 1000; // no leader has been heard from

    Raft__VoteRequest request = RAFT__VOTE_REQUEST__INIT;
    request.term = 1;
    request.candidate_id = 1;
    ck_assert(election_on_request(&r, &request, now_ms).vote_granted);
    request.candidate_id = 2;
    ck_assert(!election_on_request(&r, &request, now_ms).vote_granted);
    raft_release(&r);
}
END_TEST

int main(void)
{
    TCase *tests = tcase_create("election");
    tcase_add_test(tests, one_vote_in_a_term);

    Suite *suite = suite_create("my");
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
