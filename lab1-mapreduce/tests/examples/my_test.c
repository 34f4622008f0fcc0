// A unit test to copy: see docs/learn/testing.md.
#include <check.h>

#include "lab1-mapreduce/job.h"

START_TEST(reduce_waits_for_map)
{
    struct job *j = job_new(1, 1);
    int64_t now_ms = 0;
    struct job_answer first = job_request(j, "w1", now_ms);
    ck_assert_int_eq(first.order, JOB_WORK);
    ck_assert_int_eq(job_request(j, "w2", now_ms).order, JOB_WAIT);

    job_report(j, "w1", &first.work, NULL, now_ms);
    ck_assert_int_eq(job_request(j, "w2", now_ms).work.kind, TASK_REDUCE);
    job_free(j);
}
END_TEST

int main(void)
{
    TCase *tests = tcase_create("job");
    tcase_add_test(tests, reduce_waits_for_map);

    Suite *suite = suite_create("my");
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
