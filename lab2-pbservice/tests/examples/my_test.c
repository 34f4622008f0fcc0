// A unit test to copy: see docs/learn/testing.md.
#include <check.h>

#include "lab2-pbservice/views.h"

START_TEST(second_server_becomes_backup)
{
    struct views *v = views_new();
    views_ping(v, "s1", 0);
    views_ping(v, "s1", 1); // acknowledges view 1
    views_ping(v, "s2", 0);

    struct view view = views_current(v);
    ck_assert_uint_eq(view.number, 2);
    ck_assert_str_eq(view.primary.text, "s1");
    ck_assert_str_eq(view.backup.text, "s2");
    views_free(v);
}
END_TEST

int main(void)
{
    TCase *tests = tcase_create("views");
    tcase_add_test(tests, second_server_becomes_backup);

    Suite *suite = suite_create("my");
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
