"""Tests what a student adds to a handout: tests, and a MapReduce application."""
import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from grading.staff.samples import solutions
from grading.staff.tests.builders import run
from handout import tree

pytestmark = pytest.mark.slow

TESTS = "lab1-mapreduce/tests"

# What Check's manual offers. Each test's name says how it must end.
PLAIN = """
#include <check.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int from_helper(void);
static char order[8];
static void outer(void) { strcat(order, "o"); }
static void inner(void) { strcat(order, "i"); }
static void last(void) { ck_assert_str_ne(order, "oix"); }

START_TEST(pass_fixtures) { ck_assert_str_eq(order, "oi"); } END_TEST
START_TEST(fail_teardown) { strcat(order, "x"); } END_TEST
START_TEST(pass_helper) { ck_assert_int_eq(from_helper(), 7); } END_TEST
START_TEST(loop) { ck_assert_int_ne(_i, 3); } END_TEST
START_TEST(pass_signal) { abort(); } END_TEST
START_TEST(fail_no_signal) {} END_TEST
START_TEST(pass_exit) { exit(3); } END_TEST
START_TEST(fail_other_exit) { exit(4); } END_TEST
START_TEST(fail_crash) { raise(SIGSEGV); } END_TEST
START_TEST(timeout_hang) { pause(); } END_TEST

Suite *first_suite(void)
{
    Suite *suite = suite_create("first");
    TCase *c = tcase_create("core");
    tcase_add_checked_fixture(c, inner, last);
    tcase_add_unchecked_fixture(c, outer, NULL);
    tcase_add_test(c, pass_fixtures);
    tcase_add_test(c, fail_teardown);
    tcase_add_test(c, pass_helper);
    tcase_add_loop_test(c, loop, 2, 4);
    tcase_add_test_raise_signal(c, pass_signal, SIGABRT);
    tcase_add_test_raise_signal(c, fail_no_signal, SIGABRT);
    tcase_add_exit_test(c, pass_exit, 3);
    tcase_add_exit_test(c, fail_other_exit, 3);
    tcase_add_test(c, fail_crash);
    suite_add_tcase(suite, c);
    return suite;
}

int main(void)
{
    SRunner *runner = srunner_create(first_suite());
    srunner_run_all(runner, CK_NORMAL);
    srunner_free(runner);

    Suite *suite = suite_create("second");
    TCase *c = tcase_create("slow");
    tcase_set_timeout(c, 0.2);
    tcase_add_test(c, timeout_hang);
    suite_add_tcase(suite, c);
    runner = srunner_create(NULL);
    srunner_add_suite(runner, suite);
    srunner_run(runner, NULL, NULL, CK_NORMAL);
    srunner_free(runner);
    return 0;
}
"""


@pytest.fixture(scope="module")
def handout(tmp_path_factory):
    lab = solutions.Lab("1")
    path = tmp_path_factory.mktemp("own") / "lab1"
    tree.write_tree(lab.given | lab.solve(["all"]), {}, str(path))
    return path


@pytest.fixture
def top(handout):
    """A solved handout of lab 1. The tests share its build."""
    given = set((handout / TESTS).iterdir())
    yield handout
    for path in set((handout / TESTS).iterdir()) - given:
        path.unlink()


def make(top, *words):
    """Returns whether make succeeds, and what it prints."""
    done = run("make", *words, "LAB=1", "WERROR=-Werror", cwd=top)
    return done.returncode == 0, done.stdout + done.stderr


def rows(top):
    text = (top / "build/tests-debug.jsonl").read_text()
    return [json.loads(line) for line in text.splitlines()]


def test_each_test_of_a_check_program_is_counted_and_can_be_selected(top):
    (top / TESTS / "plain_test.c").write_text(PLAIN)
    (top / TESTS / "mine.c").write_text("int from_helper(void) { return 7; }\n")
    succeeds, said = make(top, "test", "PART=own")
    verdicts = {row["name"].rpartition(":")[2]: row["verdict"] for row in rows(top)}
    assert (verdicts.pop("loop[2]"), verdicts.pop("loop[3]")) == ("pass", "fail"), said
    assert verdicts == {name: name.partition("_")[0] for name in verdicts}, said
    assert not succeeds and "5 passed, 6 failed" in said
    assert "not graded" not in said and "not built" not in said

    succeeds, said = make(top, "test", "T=first:core:pass_")
    assert succeeds and "4 passed, 0 failed" in said
    by_hand = run(top / "build/debug/tests/lab1-mapreduce/plain_test").stdout
    assert "50%: Checks: 10," in by_hand, "Check itself has the same verdicts"


def test_own_tests_that_do_not_compile_change_no_step_and_no_points(top):
    for name in "my_test.c", "my_cluster_test.c", "mine.c":
        (top / TESTS / name).write_text("not C\n")
    succeeds, said = make(top, "test", "STEP=1")
    assert succeeds and "Step 1 is done" in said and "not graded" not in said
    succeeds, said = make(top, "points", "PART=I")
    assert succeeds and "20 of 20" in said and "not graded" not in said
    assert not (top / "build/debug-as-graded").exists()
    succeeds, said = make(top, "test", "PART=own")
    assert not succeeds and "error" in said


def test_a_failing_copy_of_a_graded_test_has_no_points(top):
    given = (top / TESTS / "apps_test.c").read_text()
    failing = given.replace("}\nEND_TEST", "ck_abort(); }\nEND_TEST")
    (top / TESTS / "copy_test.c").write_text(failing)
    make(top, "test", "T=lab1 apps")
    copies = [row for row in rows(top) if row["program"].endswith("/copy_test")]
    assert any(row["verdict"] == "fail" for row in copies)
    assert {(r["part"], r["points"], r["weight"]) for r in copies} == {("own", 0, 0)}


def test_a_program_that_runs_no_test_is_told_what_to_call(top):
    (top / TESTS / "bare_test.c").write_text("int main(void) { return 0; }\n")
    succeeds, said = make(top, "test", "PART=own")
    assert not succeeds and "neither srunner_run_all nor cluster_main" in said


def test_the_cluster_example_finds_a_mistake_and_gets_a_page(top):
    shutil.copy(top / TESTS / "examples/my_cluster_test.c", top / TESTS)
    job = top / "lab1-mapreduce/job.c"
    correct = job.read_text()
    head = "bool job_tick(struct job *j, int64_t now_ms)\n{\n"
    copy = "JOB_BACKUP_MS"
    try:
        broken = correct.replace(head, head + "return false;")
        job.write_text(broken.replace(copy, f"1000 * {copy}"))
        succeeds, said = make(top, "test", "PART=own", "SIM=1")
    finally:
        job.write_text(correct)
    (row,) = rows(top)
    assert not succeeds and "my_cluster_test.c:" in row["where"], said
    assert Path(top, row["folder"], "page.html").exists()


def test_a_crash_in_an_own_test_is_not_blamed_on_provided_code(top):
    (top / TESTS / "plain_test.c").write_text(PLAIN)
    (top / TESTS / "mine.c").write_text("int from_helper(void) { return 7; }\n")
    succeeds, said = make(top, "test", "T=fail_crash")
    assert not succeeds and "plain_test.c:" in said and "raise(SIGSEGV)" in said, said
    assert "only provided code" not in said, said


def test_an_own_test_is_named_by_its_file_and_has_no_cost(top):
    example = (top / TESTS / "examples/my_cluster_test.c").read_text()
    failing = example.replace('cluster_kill(c, "w1");', 'cluster_fail_answer(c, "no");')
    (top / TESTS / "cost_cluster_test.c").write_text(failing)
    succeeds, said = make(top, "test", "T=cost_cluster_test", "SIM=1")
    assert not succeeds and "cost_cluster_test.c:" in said, said
    assert "caps its part" not in said, said


def test_a_mistyped_name_is_quoted(top):
    shutil.copy(top / TESTS / "examples/my_test.c", top / TESTS)
    succeeds, said = make(top, "test", "PART=own", "T=idel")
    assert not succeeds and "there is none with T='idel' and PART='own'" in said, said


def test_a_new_application_needs_no_edit_of_a_provided_file(top):
    added = top / "lab1-mapreduce/app_mine.c"
    index = (top / "lab1-mapreduce/app_index.c").read_text()
    source = index.replace("app_index", "app_mine").replace('"index"', '"mine"')
    example = (top / TESTS / "examples/my_cluster_test.c").read_text()
    (top / TESTS / "my_cluster_test.c").write_text(
        example.replace("--app index", "--app mine")
    )
    try:
        added.write_text(source + "APP_REGISTER(app_mine);\n")
        succeeds, said = make(top, "test", "PART=own")
    finally:
        added.unlink()
    assert succeeds and "2 passed" in said and "not graded" not in said, said


@pytest.mark.long
def test_coverage_counts_own_tests_also_in_a_renamed_handout(top):
    shutil.copy(top / TESTS / "examples/my_test.c", top / TESTS)
    succeeds, said = make(top, "coverage", "PART=own")
    assert succeeds, said
    before = (top / "build/coverage/unreached.txt").read_text()
    assert "job.c:" in before and "xcalloc(1, sizeof *j)" not in before
    renamed = top.rename(top.with_name("my lab"))
    try:
        succeeds, said = make(renamed, "coverage", "PART=own")
    finally:
        renamed.rename(top)
    assert succeeds and "lines  lab1-mapreduce/job.c" in said, said
    assert (top / "build/coverage/unreached.txt").read_text() == before


def test_two_commands_at_once_build_in_turn(top):
    shutil.copy(top / TESTS / "examples/my_cluster_test.c", top / TESTS)
    assert make(top, "test", "PART=own")[0]
    (top / "lab1-mapreduce/job.c").touch()
    with ThreadPoolExecutor() as pool:
        runs = [pool.submit(make, top, "test", "PART=own") for _ in range(2)]
    said = "".join(each.result()[1] for each in runs)
    assert all(each.result()[0] for each in runs), said
    assert said.count("lab1-mapreduce/job.o\n") == 1, said
