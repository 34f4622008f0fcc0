"""Writes a student's feedback as plain text, and prints remarks on an export.

The course system (LMS) shows the feedback where the HTML report does not fit, such as
in the comment column of Moodle's grading worksheet:

    36 of 40 points; part I: 20 of 20; part II: 16 of 20; not passed: ...

A Book has one deadline's grades. A Result has a submission's test outcomes, and a Score
its points. An *override* is the instructor's change of a test's points.
"""
import html
import sys
import textwrap
from collections.abc import Callable
from pathlib import Path

from grading.formats.file_tree import first
from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import check_findings, compiler_errors, outcomes
from grading.gradebook.reports.student_view import (
    for_student,
    visible_result,
    visible_score,
)
from grading.gradebook.scoring.points import Score
from grading.results.results import Result
from grading.support import generated, terminal
from grading.support.storage import write_whole
from grading.support.text import clean

FAILED_TESTS_MAX = 10  # the most that a comment names
MESSAGE_MAX = 500  # the characters of a failure's message in a comment


def print_remark(text: str) -> None:
    """Prints a remark for the instructor to standard error. Standard output is left for
    the paths of the exported files."""
    sys.stdout.flush()  # keeps the order if both streams go to one file
    lines = terminal.wrap(text) if sys.stderr.isatty() else [clean(text)]
    print(*lines, sep="\n", file=sys.stderr)


def write_documents(
    directory: str, suffix: str, book: Book, render: Callable[[Result, Score], bytes]
) -> list[str]:
    """Writes NAME + `suffix` for each submission that counts, and returns the paths."""
    with generated.replacing(Path(directory), home=Path(book.directory)) as draft:
        for result, score in book.scored:
            content = render(*for_student(book, result, score))
            write_whole(f"{draft}/{result.name}{suffix}", content)
    return [f"{directory}/{result.name}{suffix}" for result, _ in book.scored]


def failed_test_names(result: Result) -> list[str]:
    """Returns the names of the tests that failed; [] if the code does not compile."""
    if not result.built:
        return []
    status_by_title = {
        title: outcome.word for title, outcome in result.outcomes.items()
    }
    return [test.name for test in result.tests if status_by_title[test.title] == "fail"]


def feedback_lines(book: Book, result: Result, score: Score) -> list[str]:
    """Returns a student's feedback as lines: the total, the points by part, the failed
    tests, the overrides, and the notes, which begin with the checks' findings."""
    score = visible_score(book, result, score)
    result = visible_result(check_findings.with_races(result), book.reveal)
    lines = [f"{outcomes.points_of_maximum(score.total, score.maximum)} points"]
    if result.built:
        lines += [
            f"{score.label(part)}: "
            + outcomes.points_of_maximum(score.parts[part], maximum)
            for part, maximum in score.part_maximums.items()
        ]
    failed = failed_test_names(check_findings.without_findings(result))
    if failed:
        listing = first(failed, FAILED_TESTS_MAX)  # such as "a, b and 3 more"
        lines.append(f"not passed: {listing}")
    grade = book.grades_by_submission[result.name][0]  # the team shares its overrides
    override_by_title = grade.applied.tests
    for test in result.tests:
        if test.title in override_by_title:
            override = override_by_title[test.title]
            lines.append(
                f"{test.name}: set to {override.points_text} points: {override.reason}"
            )
    return [clean(line) for line in lines] + check_findings.notes(result, score)


def failure_lines(book: Book, result: Result, score: Score) -> list[str]:
    """Returns what a report says about the first failures: each one's message, and the
    command that repeats it."""
    result, score = for_student(book, result, score)
    if not result.built and not result.build_log:
        return []  # nothing was handed in, or it could not be read
    if not result.built:
        return [compiler_errors.summarize_build_log(result.build_log)]
    result, _, findings = check_findings.observe(result, score)
    failures = [
        (finding.first.test, finding.details, finding.first.again)
        for finding in findings
        if finding.is_defect or not finding.is_free
    ]
    for test in outcomes.failures_to_explain(result):
        run = result.run_of(test)
        assert run is not None
        failures.append((test.name, run["message"], run.get("again", "")))
    lines = []
    for name, message, command in failures[:FAILED_TESTS_MAX]:
        message = compiler_errors.without_host_details(message)
        lines.append(f"{name}: {textwrap.shorten(message, MESSAGE_MAX)}")
        if command:
            lines.append(f"to repeat it: {command}")
    return lines


def worksheet_comment(
    book: Book, result: Result, score: Score, replaces_report: bool = False
) -> str:
    """Returns the feedback as one line of HTML, as Moodle's worksheet expects.

    replaces_report: the student gets no report, so the failures are explained too.
    """
    lines = feedback_lines(book, result, score)
    if replaces_report:
        failures = failure_lines(book, result, score)
        lines += [" ".join(clean(line).split()) for line in failures]
    return html.escape("; ".join(filter(None, lines)), quote=False)
