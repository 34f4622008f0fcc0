// A unit test to copy: see docs/learn/testing.md.
#include <check.h>

#include "lab4-shardkv/transactions/tests/scenes.h"

// scenes.h applies log entries to groups, and explains texts such as "1=a 2".
START_TEST(a_failed_condition_writes_nothing)
{
    scenes_begin();
    expect(begin(ANN, 1, "1=a 2=a"), OK);
    expect(begin(BOB, 1, "1=b 2:x=b"), FAILED); // key 2 is not "x"
    expect_stored(1, 1, "a");
    scenes_end();
}
END_TEST

int main(void)
{
    TCase *tests = tcase_create("txns");
    tcase_add_test(tests, a_failed_condition_writes_nothing);

    Suite *suite = suite_create("my");
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
