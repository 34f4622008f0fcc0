"""Renders the section "Needs attention" of the instructor's index.html.

Each item names a problem and the students whom it affects:

    Handed in nothing    Ann Ames; Bob Berg
    Do not compile       Cy Cole

A Book has one deadline's grades, and a Result has one submission's test results. A
doubt is a reason to withhold a grade until the instructor acts.
"""
import collections
import re
import typing

from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import class_remarks
from grading.gradebook.reports.compiler_errors import summarize_build_log
from grading.gradebook.reports.markup import capitalize, escaped, escaped_name
from grading.gradebook.reports.report_links import LINKS_MAX, report_link, report_links
from grading.gradebook.reports.table_columns import distinct_submissions
from grading.gradebook.scoring.doubts import NOT_GRADED_YET, UNMATCHED_SUBMISSION
from grading.results import identical
from grading.results.results import Result


class Item(typing.NamedTuple):
    """An entry of the list "Needs attention"."""

    title: str  # plain text
    html: str  # the students, and any details


def name_list(names: typing.Iterable[str]) -> str:
    """Renders students' names, without links."""
    return "; ".join(map(escaped_name, names))


def repeated_tests(result: Result) -> set[str]:
    """Returns the titles of the tests that the grader ran again to confirm a
    failure."""
    # A run's field "attempt" says why it was made, such as "graded" or "again".
    return {run["test"] for run in result.runs if run["attempt"].startswith("again")}


def timed_out(result: Result) -> bool:
    """Returns whether a test of the submission exceeded its time limit."""
    return any(
        run is not None and run["verdict"] == "timeout"
        for run in map(result.run_of, result.tests)
    )


def other_releases(results: list[Result]) -> list[tuple[str, list[Result]]]:
    """Returns (title, submissions) for each release of the tests other than the most
    common one. A student can write any release into the MANIFEST."""
    groups = collections.defaultdict(list)
    for result in results:
        if result.rejected is None:
            commit, _, _details = result.release.partition(" (")
            groups[commit].append(result)
    majority: list[Result] = max(groups.values(), key=len, default=[])
    return [
        (f"Tests of {group[0].release_name}", group)
        for group in groups.values()
        if group is not majority
    ]


def items_without_points(book: Book) -> list[Item]:
    """Returns an item for each reason why students get no points, with their names.
    Doubts that have an item of their own are left out."""
    groups = {"Handed in nothing": book.students_without_work}
    for grade in book.grades.values():
        reason = "Excused" if grade.excused else grade.doubt
        if reason and reason not in (NOT_GRADED_YET, UNMATCHED_SUBMISSION):
            groups.setdefault(capitalize(reason), []).append(grade.person)
    return [
        Item(reason, name_list(map(book.people.display_name, people)))
        for reason, people in groups.items()
        if people
    ]


def is_asked_for_time(book: Book, result: Result) -> bool:
    """Returns whether the submission's doubt already asks for its upload time."""
    grades = book.grades_by_submission[result.name]
    return any(doubt.untimed_label for grade in grades for doubt in grade.doubts)


def class_items(book: Book) -> list[Item]:
    """Returns the items about the roster and late work."""
    items = []
    if book.waiting:
        names = name_list(result.student for result in book.waiting)
        items.append(Item("Not graded yet", names))
    items += items_without_points(book)
    if book.unmatched:
        items.append(Item("Not on the roster", report_links(book.unmatched)))
    if dropped := class_remarks.dropped_students(book):
        items.append(Item(capitalize(class_remarks.DROPPED), name_list(dropped)))
    if book.ambiguous:
        title = "Ambiguous author: add an entry to who.csv"
        items.append(Item(title, report_links(book.ambiguous)))
    for result, _ in book.scored:
        if result.hidden_log:  # the log of a failed build of the hidden tests
            errors = f"<pre>{escaped(summarize_build_log(result.hidden_log))}</pre>"
            items.append(
                Item("A hidden test does not build", report_link(result) + errors)
            )
    for remark in book.unknown_lateness:
        title = remark.text[0].upper() + remark.text[1:]
        affected = [
            result
            for result in remark.results
            if remark.shows_times or not is_asked_for_time(book, result)
        ]
        if affected:
            items.append(Item(title, report_links(affected, remark.shows_times)))
    return items


def is_rejected(result: Result) -> bool:
    """Returns whether the grader could not read or accept the submission."""
    return result.rejected is not None


def does_not_compile(result: Result) -> bool:
    """Returns whether the submission was read, but its build failed."""
    return bool(result.hash) and not result.built and not is_rejected(result)


def is_not_fully_judged(result: Result) -> bool:
    """Returns whether a failure of the grading machine left a test without an
    outcome."""
    statuses = {outcome.word for outcome in result.outcomes.values()}
    return "infrastructure" in statuses


def has_remarks(result: Result) -> bool:
    """Returns whether a submission has notes other than those on identical work."""
    return bool(set(result.notes) - set(identical.notes(result)))


def submission_items(results: list[Result]) -> list[Item]:
    """Returns the items about how the submissions were built and tested."""
    with_files = [result for result in results if result.taken]  # the graded paths
    copies = identical.groups(with_files)
    groups = [
        ("Could not be graded", list(filter(is_rejected, results))),
        ("Do not compile", list(filter(does_not_compile, results))),
        ("Not fully judged", list(filter(is_not_fully_judged, results))),
        *((title.capitalize(), group) for title, group in copies),
        *other_releases(results),
        ("With remarks", list(filter(has_remarks, results))),
        ("A test timed out", list(filter(timed_out, results))),
    ]
    items = [Item(title, report_links(group)) for title, group in groups if group]
    return items + repeated_test_items(results)


def repeated_test_items(results: list[Result]) -> list[Item]:
    """Returns the item that lists each repeated test with its submissions, if there is
    such a test."""
    by_test: dict[str, list[Result]] = {}
    for result in results:
        for title in repeated_tests(result):
            by_test.setdefault(title, []).append(result)
    lines = [
        f"<div>“{escaped(title)}”: {report_links(group)}</div>"
        for title, group in sorted(by_test.items())
    ]
    if not lines:
        return []
    html = "".join(lines)
    if len(lines) > LINKS_MAX:
        summary = f"<summary>{len(lines)} tests</summary>"
        html = f'<details class="printed">{summary}{html}</details>'
    return [Item("A test was repeated", html)]


def skipped_check_items(book: Book) -> list[Item]:
    """Returns an item for each reason why a check, such as the memory check, did not
    run."""
    return [
        Item("A check was skipped", f"{escaped(reason)}<br>{report_links(results)}")
        for reason, results in (book.omitted_checks | book.skipped_checks).items()
    ]


def direct_call_items(results: list[Result]) -> list[Item]:
    """Returns the item on code that bypasses the course's library, if there is such
    code. No lab requires these calls."""
    lines = [
        # `direct` names the calls that were found in the submission's code.
        f"{report_link(result)}: {escaped('; '.join(result.direct))}"
        for result in results
        if result.direct
    ]
    if not lines:
        return []
    title = "Direct system or harness calls: review this code"
    return [Item(title, "<br>".join(lines))]


def mark_up_code(text: str) -> str:
    """Escapes a message, and sets its `commands` and --options as code."""
    pattern = r"`(\w+)`|(?<!\S)(--\w+)"
    return re.sub(pattern, r"<code>\1\2</code>", escaped(text))


def render_needs_attention(book: Book) -> list[str]:
    """Renders what the instructor should check, and for which students."""
    results = distinct_submissions(book.scored)
    items = (
        class_items(book)
        + submission_items(results)
        + skipped_check_items(book)
        + direct_call_items(results)
    )
    if not items:
        return []
    rows = [
        f"<dt>{mark_up_code(item.title)}</dt><dd>{item.html}</dd>" for item in items
    ]
    return ["<h2>Needs attention</h2>", f"<dl>{''.join(rows)}</dl>"]
