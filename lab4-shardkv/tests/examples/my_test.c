// A unit test to copy: see docs/learn/testing.md.
#include <check.h>

#include "lab4-shardkv/balance.h"

START_TEST(a_second_group_gets_half)
{
    uint64_t owners[] = {1, 1, 1, 1};
    const uint64_t gids[] = {1, 2};
    balance(owners, 4, gids, 2);

    int moved = 0;
    for (size_t shard = 0; shard < 4; shard++)
        moved += owners[shard] == 2;
    ck_assert_int_eq(moved, 2);
}
END_TEST

int main(void)
{
    TCase *tests = tcase_create("balance");
    tcase_add_test(tests, a_second_group_gets_half);

    Suite *suite = suite_create("my");
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
