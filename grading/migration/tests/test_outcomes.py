"""Tests the findings that stored results of versions 1 to 6.0 get."""
import dataclasses
import json
from pathlib import Path

import pytest

from grading.gradebook.scoring import points
from grading.grader.tests.builders import a_result
from grading.migration import migrate, outcomes, result_files
from grading.results import evidence, results

VIOLATION = "violated, with 1 fault: crash s1 #1: "
KILLED = "the test ended with status -15 and reported nothing"


def failed(message, **more):
    return {"verdict": "fail", "message": message, **more}


@pytest.mark.parametrize(
    "row, finding",
    [
        ({"verdict": "pass", "message": ""}, "passed"),
        ({"verdict": "unsolved", "message": ""}, "unwritten"),
        ({"verdict": "timeout", "message": ""}, "unfinished"),
        ({}, "no_result"),
        (failed("Get 'a': got none in time", waited=True), "waited"),
        (failed("Get 'a' is 'not within 4 ticks'", waited=False), "failed_check"),
        (failed("a stale read", waited=True, wrong_answer=True), "wrong_answer"),
        (failed("s1 is not ready after 400 ticks"), "waited"),
        (failed("k is lost\nnot within 40 ticks: s1"), "failed_check"),
        (failed("Received signal 24 (CPU time limit exceeded)"), "endless_loop"),
        (failed("Received signal 11 (Segmentation fault)"), "failed_check"),
        (failed("s1 exited unexpectedly: signal 6, Aborted"), "failed_check"),
        (failed("s1 exited unexpectedly: exit status 1"), "failed_check"),
        (failed("Received signal 9 (Killed)"), "killed"),
        (failed("s1 exited unexpectedly: signal 9, Killed"), "killed"),
        (failed("s1 exited unexpectedly: exit status 143"), "killed"),
        (failed("w1 ended by signal 9, Killed, not by exit status 0"), "killed"),
        ({"verdict": "error", "message": KILLED}, "killed"),
        ({"verdict": "error", "message": KILLED.replace("-15", "1")}, "no_result"),
    ],
)
def test_old_test_results_are_classified(row, finding):
    assert outcomes.of_test(row) == finding


@pytest.mark.parametrize(
    "message, finding",
    [
        (VIOLATION + "it is '122'", "failed_check"),
        ("violated without any fault: it is '1'", "failed_check"),
        (VIOLATION + "s1 cannot be started: time()", "not_simulated"),
        (
            VIOLATION + "Received signal 6 (Aborted): cannot be simulated: ",
            "not_simulated",
        ),
        (VIOLATION + "Received signal 11 (Segmentation fault)", "bad_pointer"),
        (VIOLATION + "Received signal 9 (Killed)", "killed"),
        (VIOLATION + outcomes.PASSES_ALONE, "unrepeatable"),
        ("not reached in any run: 'another view'", "inconclusive"),
    ],
)
def test_old_search_results_are_classified(message, finding):
    assert outcomes.of_search(failed(message)) == finding


def stored(word, *runs, **more):
    """Opens a result as version 6.0 stored it. runs: those of its test of 10 points,
    each with an attempt, a verdict and a message."""
    result = a_result("ann", "Ann", word=word, **more)
    first = result.runs[0]
    first.update(zip(("attempt", "verdict", "message"), runs[0] if runs else ()))
    result.runs += [
        first | dict(zip(("attempt", "verdict", "message"), run)) for run in runs[1:]
    ]
    row = json.loads(json.dumps(dataclasses.asdict(result)))
    for name in "check_failures", "omitted", "skipped", "substitute", "has_obstacle":
        del row[name]
    for outcome in row["outcomes"].values():
        del outcome["is_unsafe"]
    return result_files.converted(row)


def total(result):
    return points.score(result).total


def test_unwritten_code_that_passed_after_a_cancelled_job_is_corrected():
    stubs = [(f"again-{n}", "unsolved", "not implemented") for n in (1, 2)]
    result = stored("pass", ("graded", "error", KILLED), *stubs)
    assert total(result) == 90 and result.notes[-1].startswith("corrected")
    passes = [(f"again-{n}", "pass", "") for n in (1, 2)]
    result = stored("pass", ("graded", "error", KILLED), *passes)
    assert total(result) == 100 and not result.notes


def test_a_killed_node_that_cost_a_test_is_withheld():
    killed = "graded", "fail", "s1 exited unexpectedly: signal 9, Killed"
    assert total(stored("fail", killed)) is None
    failures = [(f"again-{n}", "fail", "it is '1'") for n in (1, 2)]
    assert total(stored("fail", killed, *failures)) == 90


@pytest.mark.parametrize(
    "why, log, points_now",
    [
        ("it does not compile", "make: *** [rules.mk:9: job.o] Error 1", 0),
        ("it does not compile", "make: *** [rules.mk:9: job.o] Terminated", None),
        (
            "it does not compile",
            "gcc: fatal error: Killed signal terminated program",
            None,
        ),
        ("it takes too long to compile", "", None),
    ],
)
def test_a_build_that_was_ended_is_withheld(why, log, points_now):
    titles = a_result("", "").outcomes
    not_run = {title: results.Outcome("not run", why) for title in titles}
    assert total(stored("fail", outcomes=not_run, build_log=log)) == points_now


def test_a_violation_still_triggers_a_terms_safety_cap():
    for message, is_unsafe in ("it is '1'", True), ("not within 4 ticks", False):
        result = stored("fail", ("graded", "fail", message))
        assert points.found_violation(result, result.tests[0]) == is_unsafe


def test_checks_that_did_not_run_are_named_and_cost_nothing():
    note = "not all small worlds could be searched: s1 cannot be started: exit()"
    result = stored("pass", ("graded", "pass", ""), notes=["a.c not in it", note])
    assert result.not_checked == [note] and total(result) == 100


def test_work_that_an_installed_grader_lowered_is_withheld():
    why = f"its MANIFEST names release 2b7ffd8, {outcomes.SUBSTITUTED}"
    (gap,) = evidence.gaps(stored("fail", release_why=why))
    assert gap.why == evidence.NEEDS_RELEASE


@pytest.mark.parametrize(
    "kind, word, is_final",
    [("safety", "pass", False), ("safety", "fail", True), ("", "pass", True)],
)
def test_a_check_of_version_7_is_missed_only_if_a_safety_test_could_pay(
    kind, word, is_final
):
    result = a_result("ann", "Ann", word=word)
    result.tests = [dataclasses.replace(test, kind="") for test in result.tests]
    result.tests[0].kind = kind
    row = json.loads(results.to_json(result))
    part = result.tests[0].part
    omission = results.Omission("SEARCH", part, "killed", "why", True, ["CHEAPEST"])
    row["omitted"] = [vars(omission)]
    del row["check_failures"]
    assert (not evidence.gaps(result_files.converted(row))) == is_final


def test_an_upgraded_solution_without_a_later_file_stays_withheld(scratch):
    missing = [result_files.LATER_FILE]
    result = a_result("ann", "Ann", substitute=results.UPGRADED, missing=missing)
    results.save(scratch, result)
    path = Path(results.file_of(scratch, result))
    path.write_text(path.read_text().replace('"finding_cap": null,', ""))
    migrate(scratch)
    (migrated,) = results.load(scratch, result.lab).values()
    assert [gap.why for gap in evidence.gaps(migrated)] == [evidence.NEEDS_UPDATE]
