"""Writes the instructor's overview of a class: DIR/index.html."""
import collections
import dataclasses
import re
import statistics
import typing
from pathlib import Path

from grading.formats import datetimes
from grading.formats.people import letters
from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.reports import class_remarks, doubts, outcomes
from grading.gradebook.reports.compiler_errors import summary
from grading.gradebook.reports.gradebook import (
    column,
    has_percent_column,
    most_of,
    needs_blank_row,
    own_notes,
    parts_of,
    submissions,
)
from grading.gradebook.reports.markup import (
    bar,
    capital,
    escaped,
    header,
    moment,
    name,
    page,
    span,
    tag,
)
from grading.gradebook.scoring import points
from grading.gradebook.scoring.doubts import NOT_GRADED_YET, UNMATCHED_SUBMISSION
from grading.gradebook.scoring.grades import Grade
from grading.gradebook.scoring.points import format_number
from grading.results import identical
from grading.results.results import Result, Test
from grading.support import version
from grading.support.text import plural

HISTORY_MAX = 10  # entries under "Grading history"
LINKS_MAX = 12  # longer lists are collapsed
HARD_TESTS_MAX = 8  # tests that most submissions failed
SIMILAR_FAILURES_MAX = 20  # groups of failures
STYLE = Path(__file__).with_suffix(".css").read_text("utf-8")
SCRIPT = Path(__file__).with_suffix(".js").read_text("utf-8")
IN_DOUBT = '<p class="dim">Points with a ? are in doubt, and are not exported.</p>'


class Item(typing.NamedTuple):
    """An entry of the list "Needs attention"."""

    title: str  # plain text
    html: str


def link(result: Result, text: str = "") -> str:
    """Renders a link to a submission's report; `text` defaults to its authors'
    names."""
    label = name(text or result.shown)
    return f'<a href="pages/{escaped(result.name)}.html">{label}</a>'


def links(results: list[Result], times: bool = False) -> str:
    """Renders links to the submissions' reports, folded if there are many. With
    `times`, each link is followed by the upload time, as the LMS wrote it."""
    if times:
        items = [f"{link(result)} ({escaped(result.uploaded)})" for result in results]
    else:
        items = [link(result) for result in results]
    text = "; ".join(items)
    if len(results) <= LINKS_MAX:
        return text
    title = f"<summary>{len(results)} submissions</summary>"
    return f'<details class="printed">{title}{text}</details>'


# --- the class ---------------------------------------------------------------


def percents(scored: list[ScoredResult]) -> list[float]:
    """Returns the percentages of the submissions that have a grade."""
    return [
        score.percent
        for result, score in scored
        if score.percent is not None
        and points.exportable_total(result, score) is not None
    ]


def histogram(values: list[float]) -> str:
    """Draws the counts for 0 to 9 %, 10 to 19 %, ..., 90 to 100 %."""
    counts = collections.Counter(min(9, int(value // 10)) for value in values)
    highest_count = max(counts.values(), default=1)
    bars = [
        f'<div>{counts[tenth] or ""}'
        f'<span style="height:{5 * counts[tenth] / highest_count:.2f}em"></span>'
        f"<small>{10 * tenth}</small></div>"
        for tenth in range(10)
    ]
    return (
        f'<div class="histogram" role="img" aria-label="Submissions by '
        f'percent of the points">{"".join(bars)}</div>'
    )


def statistics_of(scored: list[ScoredResult]) -> list[str]:
    """Renders the mean, the median and the histogram; [] if nothing has a grade."""
    values = percents(scored)
    if not values:
        return []
    mean = format_number(round(statistics.mean(values), 1))
    median = format_number(round(statistics.median(values), 1))
    figures = {"mean": f"{mean} %", "median": f"{median} %", "graded": len(values)}
    text = "".join(
        f'<div class="dim"><strong>{value}</strong> {what}</div>'
        for what, value in figures.items()
    )
    body = [f'<div class="card figures">{text}{histogram(values)}</div>']
    ungraded = len(scored) - len(values)
    if ungraded:
        verb = "has" if ungraded == 1 else "have"
        body.append(
            '<p class="dim">These figures count submissions, '
            f"without the {ungraded} that {verb} no grade yet.</p>"
        )
    return body


def number_cell(value: float | None, css: str = "n", href: str = "") -> str:
    """Renders a table cell with a number, and the key by which the column sorts it."""
    sort_key = -1 if value is None else round(value, 2)
    text = format_number(value)
    if href:
        text = f'<a href="{escaped(href)}">{format_number(value, "?")}</a>'
    return f'<td class="{css}" data-key="{sort_key:g}">{text}</td>'


def total_cell(value: float | None, is_in_doubt: bool) -> str:
    """Renders a total. Points in doubt are not exported, so they must not look like
    final ones."""
    if value is None or not is_in_doubt:
        return number_cell(value)
    return (
        f'<td class="n doubt" data-key="{round(value, 2):g}" '
        f'title="in doubt: not exported">{format_number(value)}?</td>'
    )


def is_extended(book: Book, grade: Grade) -> bool:
    return grade.due is not None and grade.due != book.rules.due


def tags_of(book: Book, grade: Grade) -> list[str]:
    tags = []
    if grade.counted and grade.counted.is_late:
        tags.append(tag("late", "warn"))
    if is_extended(book, grade):
        tags.append(tag("extension"))
    if any(decision.kind == "override" for decision in grade.decisions):
        tags.append(tag("override"))
    if grade.excused:
        tags.append(tag("excused"))
    return tags


def decisions_of(book: Book, grade: Grade) -> list[str]:
    """Renders the instructor's decisions that a submission's notes omit."""
    lines = []
    if grade.due and is_extended(book, grade):
        lines.append(f"Due {datetimes.said(grade.due)}")
    if grade.excused:
        lines.append(f"Excused: {escaped(grade.excused.reason)}")
    for title, line in grade.applied.tests.items():
        lines.append(f"“{escaped(title)}” {outcomes.override_of(line)}")
    return lines


def notes_of(book: Book, grade: Grade, scored: ScoredResult | None) -> list[str]:
    """Returns the notes below a student's name, as plain text."""
    if scored is None:
        is_pending = book.may_have_work(grade.person, grade.doubt)
        return [grade.doubt if is_pending else "handed in nothing"]
    result, score = scored
    teammates = [
        book.people.display_name(book.grades[uid].person)
        for uid in book.counted_attempt(result).attempt.members
        if uid != grade.person.uid and uid in book.grades
    ]
    notes = own_notes(result, dataclasses.replace(score, partners=[]))
    return [f"with {'; '.join(teammates)}", *notes] if teammates else notes


def person_cell(book: Book, grade: Grade, scored: ScoredResult | None) -> str:
    """Renders the cell with a student's name, tags, notes and decisions."""
    full_name = book.people.display_name(grade.person)
    name_html = name(full_name) if scored is None else link(scored[0], full_name)
    notes = [escaped(capital(note)) for note in notes_of(book, grade, scored)]
    lines = [" ".join([name_html, *tags_of(book, grade)])]
    for note in notes + decisions_of(book, grade):
        lines.append(f'<span class="dim">{note}</span>')
    return f'<td data-key="{escaped(full_name)}">{"<br>".join(lines)}</td>'


def point_cells(
    book: Book, scored: ScoredResult | None, parts: dict[str, str], with_percent: bool
) -> str:
    """Renders a student's points by part and in total; empty cells without `scored`."""
    if scored is None:
        total_columns = 2 if with_percent else 1
        return (
            number_cell(None, "n wide") * len(parts) + number_cell(None) * total_columns
        )
    result, score = scored
    cells = [number_cell(score.parts.get(part), "n wide") for part in parts]
    is_in_doubt = bool(doubts.of_submission(book, result, score))
    cells.append(total_cell(score.total, is_in_doubt))
    if with_percent:
        cells.append(total_cell(score.percent, is_in_doubt))
    return "".join(cells)


def grades_with_work(
    book: Book, scored: list[ScoredResult]
) -> list[tuple[Grade, ScoredResult | None]]:
    """Returns the people of the gradebook with their work, sorted by name."""
    work = {
        grade.person.uid: (result, score)
        for result, score in scored
        for grade in book.grades_by_submission[result.name]
    }
    grades = [
        grade
        for grade in book.grades.values()
        if grade.counted or needs_blank_row(book, grade)
    ]
    grades.sort(key=lambda grade: (letters(grade.person.name), grade.person.id))
    return [(grade, work.get(grade.person.uid)) for grade in grades]


def student_table(book: Book, scored: list[ScoredResult]) -> str:
    """Renders the table with a row of points for each student."""
    parts, maximum = parts_of(scored), most_of(scored)
    with_percent = has_percent_column(maximum)
    head = "<th>student</th>"
    for part, title in parts.items():
        title = column(escaped(title), most_of(scored, part))
        head += f'<th class="n wide">{title}</th>'
    head += f'<th class="n">{column("all", maximum)}</th>'
    if with_percent:
        head += '<th class="n">%</th>'
    rows = []
    for grade, work in grades_with_work(book, scored):
        cells = point_cells(book, None if grade.excused else work, parts, with_percent)
        rows.append(f"<tr>{person_cell(book, grade, work)}{cells}</tr>")
    table = (
        f'<table class="sortable" id="students"><thead><tr>{head}</tr></thead>'
        f"<tbody>{''.join(rows)}</tbody></table>"
    )
    if any(doubts.of_submission(book, *row) for row in scored):
        return IN_DOUBT + table
    return table


# --- what needs attention ----------------------------------------------------


def has_repeated_test(result: Result) -> bool:
    return any(run["attempt"].startswith("again") for run in result.runs)


def timed_out(result: Result) -> bool:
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
            groups[result.release.partition(" (")[0]].append(result)
    majority: list[Result] = max(groups.values(), key=len, default=[])
    return [
        (f"Tests of {group[0].release_name}", group)
        for group in groups.values()
        if group is not majority
    ]


def without_points(book: Book) -> list[Item]:
    """Returns an item for each reason why students get no points, with their names.
    Doubts that have an item of their own are left out."""
    groups = {"Handed in nothing": book.students_without_work}
    for grade in book.grades.values():
        why = "Excused" if grade.excused else grade.doubt
        if why and why not in (NOT_GRADED_YET, UNMATCHED_SUBMISSION):
            groups.setdefault(capital(why), []).append(grade.person)
    return [
        Item(
            why, "; ".join(name(book.people.display_name(person)) for person in people)
        )
        for why, people in groups.items()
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
        names = "; ".join(name(result.student) for result in book.waiting)
        items.append(Item("Not graded yet", names))
    items += without_points(book)
    if book.unmatched:
        items.append(Item("Not on the roster", links(book.unmatched)))
    if dropped := class_remarks.dropped_students(book):
        items.append(
            Item(capital(class_remarks.DROPPED), "; ".join(map(name, dropped)))
        )
    if book.ambiguous:
        title = "Ambiguous author: add an entry to who.csv"
        items.append(Item(title, links(book.ambiguous)))
    for result, _ in book.scored:
        if result.hidden_log:
            errors = f"<pre>{escaped(summary(result.hidden_log))}</pre>"
            items.append(Item("A hidden test does not build", link(result) + errors))
    for remark in book.unknown_lateness:
        title = remark.text[0].upper() + remark.text[1:]
        affected = [
            result
            for result in remark.results
            if remark.shows_times or not is_asked_for_time(book, result)
        ]
        if affected:
            items.append(Item(title, links(affected, remark.shows_times)))
    return items


def is_rejected(result: Result) -> bool:
    return result.rejected is not None


def does_not_compile(result: Result) -> bool:
    return bool(result.hash) and not result.built and not is_rejected(result)


def is_not_fully_judged(result: Result) -> bool:
    return any(outcome.word == "infrastructure" for outcome in result.outcomes.values())


def has_remarks(result: Result) -> bool:
    """Returns whether a submission has notes other than those on identical work."""
    return bool(set(result.notes) - set(identical.notes(result)))


def submission_items(results: list[Result]) -> list[Item]:
    """Returns the items about how the submissions were built and tested."""
    copies = identical.groups(result for result in results if result.taken)
    groups = [
        ("Could not be graded", list(filter(is_rejected, results))),
        ("Do not compile", list(filter(does_not_compile, results))),
        ("Not fully judged", list(filter(is_not_fully_judged, results))),
        *((title.capitalize(), group) for title, group in copies),
        *other_releases(results),
        ("With remarks", list(filter(has_remarks, results))),
        ("A test timed out", list(filter(timed_out, results))),
        ("A test was repeated", list(filter(has_repeated_test, results))),
    ]
    return [Item(title, links(group)) for title, group in groups if group]


def skipped_check_items(book: Book) -> list[Item]:
    return [
        Item("A check was skipped", f"{escaped(why)}<br>{links(results)}")
        for why, results in (book.omitted_checks | book.skipped_checks).items()
    ]


def direct_call_items(results: list[Result]) -> list[Item]:
    """Returns the item on code that bypasses the course's library, if there is such
    code. No lab requires these calls."""
    lines = [
        f"{link(result)}: {escaped('; '.join(result.direct))}"
        for result in results
        if result.direct
    ]
    if not lines:
        return []
    title = "Direct system or harness calls: review this code"
    return [Item(title, "<br>".join(lines))]


def with_code(text: str) -> str:
    """Escapes a message, and sets its `commands` and --options as code."""
    pattern = r"`(\w+)`|(?<!\S)(--\w+)"
    return re.sub(pattern, r"<code>\1\2</code>", escaped(text))


def needs_attention(book: Book) -> list[str]:
    """Renders what the instructor should check, and for which students."""
    results = submissions(book.scored)
    items = (
        class_items(book)
        + submission_items(results)
        + skipped_check_items(book)
        + direct_call_items(results)
    )
    if not items:
        return []
    rows = [f"<dt>{with_code(item.title)}</dt><dd>{item.html}</dd>" for item in items]
    return ["<h2>Needs attention</h2>", f"<dl>{''.join(rows)}</dl>"]


# --- failures that are alike -------------------------------------------------


def without_numbers(text: str) -> str:
    """Masks the numbers in a failure message, which vary between runs."""
    return re.sub(r"0x[0-9a-f]+|\d+", "#", text.split("\n")[0])[:200]


def failure_message(result: Result, test: Test) -> str:
    """Returns the message of a failed test; "" if its code is not written yet."""
    run = result.run_of(test)
    if run is None or run["verdict"] == "unsolved":
        return ""
    if result.outcomes[test.title].word != "fail":
        return ""
    return run["message"]


def similar_failures(results: list[Result]) -> list[str]:
    """Renders the groups of submissions that fail a test with the same message, largest
    first. Such a group suggests a common mistake or a common source."""
    groups = collections.defaultdict(list)
    for result in results:
        for test in result.tests:
            message = failure_message(result, test)
            if message:
                groups[test.name, without_numbers(message)].append(result)
    shared = [failure for failure, group in groups.items() if len(group) > 1]
    if not shared:
        return []
    shared.sort(key=lambda failure: -len(groups[failure]))
    rows = [
        f'<tr><td>{escaped(test_name)}<br><span class="dim">{escaped(message)}'
        f"</span></td><td>{links(groups[test_name, message])}</td></tr>"
        for test_name, message in shared[:SIMILAR_FAILURES_MAX]
    ]
    return [
        "<h2>Similar failures</h2>",
        "<table><thead><tr><th>test</th><th>students</th></tr></thead>"
        f"<tbody>{''.join(rows)}</tbody></table>",
    ]


# --- tests and grading history -----------------------------------------------


class Tally(typing.NamedTuple):
    """A test's outcomes among the submissions that ran it."""

    test: Test
    passed: int
    judged: int

    @property
    def share(self) -> float:
        """The fraction of the judged submissions that passed; 1 if none was judged."""
        return self.passed / self.judged if self.judged else 1


def tallies(results: list[Result]) -> list[Tally]:
    """Returns a Tally for each test, in the order of the assignment."""
    tests = {
        test.title: test for result in results for test in outcomes.in_order(result)
    }
    counts = collections.Counter(
        (title, outcome.word)
        for result in results
        for title, outcome in result.outcomes.items()
    )
    return [
        Tally(
            test, counts[title, "pass"], counts[title, "pass"] + counts[title, "fail"]
        )
        for title, test in tests.items()
    ]


def test_row(tally: Tally) -> str:
    test, passed, judged = tally
    place, test_name = f"part {escaped(test.part)}", escaped(test.name)
    if test.section:
        place += f", section {escaped(test.section)}"
    key = f'data-key="{tally.share:.3f}"'
    return (
        f'<tr><td data-key="{test_name}">{test_name}</td>'
        f'<td class="wide dim" data-key="{place}">{place}</td>'
        f'<td class="wide" {key}>{bar(passed, judged)}</td>'
        f'<td class="n" {key}>{passed} of {judged}</td></tr>'
    )


def test_table(rows: list[Tally]) -> str:
    return (
        '<table class="sortable"><thead><tr><th>test</th><th class="wide">where</th>'
        '<th class="wide"></th><th class="n">passed</th></tr></thead>'
        f'<tbody>{"".join(map(test_row, rows))}</tbody></table>'
    )


def hard_tests(results: list[Result]) -> list[str]:
    """Renders the tests that most submissions failed, and a folded table of all
    tests."""
    all_tallies = tallies(results)
    hard = sorted(
        (tally for tally in all_tallies if tally.share < 0.5),
        key=lambda tally: tally.share,
    )
    text = "<p>No test failed in more than half of the submissions that ran it.</p>"
    if hard:
        text = test_table(hard[:HARD_TESTS_MAX])
    if len(hard) > HARD_TESTS_MAX:
        text += f"<p>These are the hardest of {len(hard)} such tests.</p>"
    return [
        f'<section id="hard"><h2>Tests that most of the class failed</h2>{text}',
        '</section><details class="all-tests"><summary>All tests</summary>'
        f"{test_table(all_tallies)}</details>",
    ]


def grading_history(results: list[Result]) -> str:
    """Renders when and how fast submissions were graded, newest first."""
    groups = collections.defaultdict(list)
    for result in results:
        groups[result.graded].append(result)
    items = []
    for when in sorted(groups, reverse=True)[:HISTORY_MAX]:
        sample = groups[when][0]  # they all have the same measurements
        phrases = [f"{moment(when)}: {len(groups[when])} graded"]
        if sample.seconds:
            phrases.append(
                f"{span(sample.seconds)}, {span(sample.processor)} of "
                "processor time, other programs included"
            )
        if sample.machine is not None:
            phrases.append(f"time limits x {sample.machine:.3g}")
        items.append(f"<li>{escaped('; '.join(phrases))}</li>")
    more = len(groups) - HISTORY_MAX
    if more > 0:
        items.append(f"<li>and {more} earlier</li>")
    return f"<ul>{''.join(items)}</ul>"


def isolation(book: Book) -> list[str]:
    """Renders in which sandbox the tests ran, and for whom if that differs."""
    levels = book.sandbox_levels
    if len(levels) == 1:
        return [f"<div>Tests ran {level}.</div>" for level in levels]
    return [
        f"<div>Tests ran {level}: {links(results)}</div>"
        for level, results in levels.items()
    ]


def replaced_attempts(book: Book) -> str:
    """Renders the folded list of the attempts that do not count; "" if there are
    none."""
    labels = class_remarks.replaced_attempts(book)
    if not labels:
        return ""
    title = f"<summary>{capital(class_remarks.REPLACED)}: {len(labels)}</summary>"
    return f'<details class="printed">{title}{escaped("; ".join(labels))}</details>'


def tested_with(results: list[Result]) -> str:
    names = sorted({result.release_name for result in results if result.release})
    return f"<div>Tests of {escaped(', '.join(names))}.</div>" if names else ""


def written_by() -> str:
    return f'<p class="dim">Written by version {escaped(version.current())}.</p>'


def index(book: Book) -> bytes:
    """Renders the page."""
    scored = [
        (result, doubts.for_instructor(book, result, score))
        for result, score in book.scored
    ]
    results = submissions(scored)
    title = results[0].title if results else "No submissions"
    subtitle = plural(len(results), "submission")
    if book.due_text:
        subtitle += f", {book.due_text}"
    body = [header([book.term_name, "Class overview"], title, [subtitle])]
    if results:
        counted = [
            (result, score)
            for result, score in scored
            if not all(
                grade.excused for grade in book.grades_by_submission[result.name]
            )
        ]
        body += [
            *statistics_of(counted),
            *needs_attention(book),
            *hard_tests(results),
            "<h2>Students</h2>",
            student_table(book, scored),
            *similar_failures(results),
            "<h2>Grading history</h2>",
            grading_history(results),
            replaced_attempts(book),
            *isolation(book),
            tested_with(results),
        ]
    return page(title, [*body, written_by()], STYLE, SCRIPT)
