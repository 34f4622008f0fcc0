"""Tests the details of the files for Gradescope, JUnit and GitHub, and of feedback."""
import io
import json
import os
import tarfile
import xml.etree.ElementTree as ET
import zipfile

import pytest

from grading.gradebook.exports import feedback, github, gradescope, junit, report_paths
from grading.gradebook.scoring import points
from grading.gradebook.scoring.overrides import AppliedOverrides
from grading.gradebook.tests.scoring_inputs import override, result_of
from grading.grader.tests.builders import a_book, a_result
from grading.results.results import Outcome, Test, WrongAnswer


def with_run(word="fail", why="", **run):
    """The test `one` has this outcome. It has a run if any of its fields is given."""
    result = result_of()
    result.outcomes["lab: one"] = Outcome(word, why, 0 if run else None)
    usual = dict(test="lab: one", verdict="fail", message="m", block="", seconds=1.5)
    result.runs = [usual | run] if run else []
    return result


def with_failures(count):
    result = result_of()
    result.tests = [Test("lab", f"t{number}", "I", 1) for number in range(count)]
    result.outcomes = {test.title: Outcome("fail") for test in result.tests}
    return result


# --- Gradescope --------------------------------------------------------------


def results_json(result, *args):
    return json.loads(gradescope.results_json(result, points.score(result, *args)))


def test_gradescope_gets_a_total_only_if_it_is_not_the_sum_of_the_tests():
    assert "score" not in results_json(result_of("two"))
    lowered = AppliedOverrides(total=[override(5, "-").value])
    assert results_json(result_of("two"), lowered)["score"] == 25
    wrong = [WrongAnswer("II", "search")]
    capped = result_of("two", wrong_answer_cap=50, wrong_answers=wrong)
    assert results_json(capped)["score"] == 15


def test_gradescope_lists_each_test_and_manual_item():
    result = result_of("two")
    result.tests[0].claim, result.tests[0].section = "It counts.", "2.1"
    listed = results_json(result, AppliedOverrides(manual={"style": 3}), {"style": 5})
    one, two, style = listed["tests"]
    assert (one["number"], one["status"], one["score"]) == ("I.1", "failed", 0)
    assert one["output"] == "It counts. (section 2.1)\n\nfail"
    assert (two["number"], two["status"], two["output"]) == ("II.1", "passed", "")
    assert style == {"name": "style", "score": 3, "max_score": 5}


@pytest.mark.parametrize("passes, doubt", [("killed", ""), ("one", "whose is it?")])
def test_gradescope_gets_no_points_that_are_not_final(passes, doubt):
    result = result_of(passes)
    score = points.score(result)
    score.doubt = doubt
    fields = json.loads(gradescope.results_json(result, score))
    assert "tests" not in fields and fields["output"].endswith("no final points yet")


def test_gradescope_shows_the_files_and_why_they_do_not_build():
    def overview(result):
        result.build_log = "a.c:1:1: error: oops"
        return results_json(result)["output"]

    assert overview(result_of(rejected="empty")).endswith("graded: nothing")
    assert overview(result_of(taken=["a.c"])).endswith("graded: a.c")
    assert overview(result_of(ignored=["b.c"])).endswith("not used: b.c")
    assert "oops" in overview(result_of(rejected=None, taken=["a.c"]))


@pytest.mark.parametrize(
    "result, long_text, short_text",
    [
        (with_run(why="killed", block="b"), "killed", "killed"),
        (with_run(block="\nb\n"), "b", "m"),
        (with_run(block="\n"), "m", "m"),
        (with_run("not run"), "not run", "not run"),
    ],
)
def test_a_failure_is_explained_by_its_cause_or_its_run(result, long_text, short_text):
    assert gradescope.failure_text(result, result.tests[0]) == long_text
    assert github.failures(result) == [("one", short_text)]


# --- JUnit -------------------------------------------------------------------


def suite_of(result, doubt=""):
    score = points.score(result)
    score.doubt = doubt
    document = junit.junit_xml(result, score)
    assert document.startswith(b"<?xml")
    return ET.fromstring(document)[0]


@pytest.mark.parametrize(
    "result, elements",
    [
        (with_run("pass", verdict="pass"), []),
        (with_run("pass", block="b"), [("flakyFailure", "m", "fail", "b")]),
        (with_run(verdict="crash"), [("failure", "m", "crash", None)]),
        (with_run("infrastructure", "w", block="b"), [("error", "w", "fail", "b")]),
        (with_run("infrastructure"), [("error", "", "infrastructure", None)]),
        (with_run("not run", "w"), [("skipped", "w", None, None)]),
    ],
)
def test_junit_has_an_element_for_each_outcome(result, elements):
    assert elements == [
        (element.tag, element.get("message"), element.get("type"), element.text)
        for element in suite_of(result).find("testcase")
    ]


def test_junit_counts_the_failures_and_names_the_version_and_the_doubt():
    plain = suite_of(result_of("two"))
    assert [child.tag for child in plain] == ["testcase", "testcase"]
    assert [plain.get(name) for name in ("tests", "failures", "errors")] == list("210")
    suite = suite_of(result_of(version="8.0"), "whose is it?")
    assert suite.find("properties/property").get("value") == "8.0"
    assert suite.findtext("system-out") == "whose is it?"


# --- GitHub ------------------------------------------------------------------


def annotations(result):
    return github.annotations((result, points.score(result)))


def test_github_gets_at_most_ten_errors():
    assert len(annotations(with_failures(9))) == 9
    *named, rest = annotations(with_failures(10))
    assert len(named) == 9 and "1 more tests failed" in rest
    assert annotations(with_run(message="")) == ["::error title=one::one"]
    (long_line,) = annotations(with_run(message="x" * 2000))
    assert long_line.count("x") == 1000


def test_github_shows_compiler_errors_only_for_a_failed_build():
    log = "a.c:3:1: error: oops\n"
    assert annotations(result_of(build_log=log)) == []
    unbuilt = result_of(rejected=None, build_log=log)
    assert annotations(unbuilt) == ["::error file=a.c,line=3::oops"]
    assert len(annotations(result_of(rejected=None))) == 2


def test_githubs_summary_has_each_tests_points():
    def summary(result, doubt=""):
        score = points.score(result)
        score.doubt = doubt
        return github.markdown_summary((result, score)).strip().splitlines()

    heading, *_, one, two = summary(result_of("two"))
    assert heading.endswith(": 30 of 40 points")
    assert (one, two) == ("| I | one<br>fail | 0 of 10 |", "| II | two | 30 of 30 |")
    heading, *_, last = summary(result_of(version="8.0"), "whose is it?")
    assert heading.endswith("(not final yet)") and last == "Tests of version 8.0."


def test_outside_of_a_workflow_only_annotations_are_printed(place, monkeypatch, capsys):
    monkeypatch.delenv("GITHUB_STEP_SUMMARY", raising=False)
    assert github.export_github(place, a_book(place, [a_result("ann", "ann")])) == []
    assert capsys.readouterr().out.startswith("::error title=")


def test_the_summary_ends_at_githubs_limit(place, monkeypatch):
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", f"{place}/summary")
    result = a_result("ann", "ann", title="x" * 2**20)
    (path,) = github.export_github(place, a_book(place, [result]))
    assert os.path.getsize(path) == 2**20


# --- feedback and reports ----------------------------------------------------


def test_feedback_lists_parts_and_failures_only_for_code_that_builds(place):
    def comment(result):
        book = a_book(place, [result])
        return feedback.worksheet_comment(book, *book.scored[0])

    assert comment(a_result("ann", "ann", notes=['a "note"'])) == (
        "90 of 100 points; part 2a: 0 of 10; part 2b: 90 of 90; "
        'not passed: a &lt;Put&gt; | is\\x1b kept; a "note"'
    )
    assert "not passed" not in comment(a_result("ann", "ann", word="pass"))
    unbuilt = a_result("ann", "ann")
    unbuilt.outcomes = dict.fromkeys(unbuilt.outcomes, Outcome("not run"))
    assert comment(unbuilt) == "0 of 100 points"


def test_a_report_takes_the_format_of_the_uploaded_file():
    def convert(name):
        return report_paths.convert_report(name, b"page", "text")

    assert (convert("a.b.HTML"), convert("a.c")) == (b"page", b"text")
    names = "a.b.HTML", "a.c", "a.pdf", "lab.zip"
    assert list(map(report_paths.can_hold_report, names)) == [True, True, False, True]
    with zipfile.ZipFile(io.BytesIO(convert("lab.zip"))) as archive:
        assert archive.read("report.html") == b"page"
    with tarfile.open(fileobj=io.BytesIO(convert("lab.tar.gz")), mode="r:gz") as tar:
        assert tar.extractfile("report.html").read() == b"page"
