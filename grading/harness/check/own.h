// own.h - make puts this file in front of each test that a student has added.
//
// It marks the program, whose tests then form the part OWN_PART and have no
// points (graded.h). It also sends the calls with which an ordinary Check
// program collects and runs its tests to plain.c. It includes nothing, so that
// the test's own feature macros still come first.
#ifndef GRADING_CHECK_OWN_H
#define GRADING_CHECK_OWN_H

__attribute__((weak)) char course_has_own_tests;

#define suite_create plain_suite_create
#define suite_add_tcase plain_suite_add_tcase
#define tcase_create plain_tcase_create
#define tcase_set_timeout plain_tcase_set_timeout
#define tcase_add_checked_fixture plain_tcase_add_checked_fixture
#define tcase_add_unchecked_fixture plain_tcase_add_unchecked_fixture
#define srunner_create plain_srunner_create
#define srunner_add_suite plain_srunner_add_suite
#define srunner_run_all plain_srunner_run_all
#define srunner_run plain_srunner_run
#define srunner_run_tagged plain_srunner_run_tagged
// Each of Check's tcase_add_*test macros calls this function.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
#define _tcase_add_test plain_tcase_add_test

#endif
