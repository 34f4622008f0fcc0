// A unit test to copy: see docs/learn/testing.md.
#include <check.h>

#include "lab5-causal/clocks.h"

START_TEST(a_merge_covers_both)
{
    struct vector mine = {{2, 0, 0}};
    const struct vector heard = {{1, 3, 0}};
    ck_assert(!vector_covers(&mine, &heard));

    vector_merge(&mine, &heard);
    ck_assert(vector_covers(&mine, &heard));
    ck_assert_uint_eq(mine.at[0], 2);
}
END_TEST

int main(void)
{
    TCase *tests = tcase_create("clocks");
    tcase_add_test(tests, a_merge_covers_both);

    Suite *suite = suite_create("my");
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
