// A unit test to copy: see docs/learn/testing.md.
#include <check.h>

#include "lab3-paxos/acceptor.h"

START_TEST(a_promise_is_kept)
{
    struct acceptor a;
    acceptor_init(&a);
    uint64_t low = ballot_above(BALLOT_NONE, 0);
    uint64_t high = ballot_above(low, 1);

    Px__Vote vote = acceptor_prepare(&a, high);
    ck_assert_int_eq(vote.verdict, PX__VERDICT__OK);
    vote = acceptor_accept(&a, low, slice_text("value"));
    ck_assert_int_eq(vote.verdict, PX__VERDICT__REJECTED);
    acceptor_release(&a);
}
END_TEST

int main(void)
{
    TCase *tests = tcase_create("acceptor");
    tcase_add_test(tests, a_promise_is_kept);

    Suite *suite = suite_create("my");
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
