"""Renders index.html, the instructor's overview of one deadline.

From top to bottom, the page has statistics, what needs attention (needs_attention.py),
the hardest tests and the checks' findings (class_failures.py), a table of the students,
and the history of the grading. Start reading at render_class_page().

A Book has the deadline's grades. A ScoredResult is a submission's (result, score).
Points are "in doubt" if they are withheld until the instructor acts.

In the CSS, class "n" marks a number, and class "wide" a column that narrow screens
hide. class_page.js sorts a table by its cells' data-key.
"""
import collections
import dataclasses
import statistics
from pathlib import Path

from grading.formats import datetimes
from grading.formats.people import letters
from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.reports import check_findings, class_remarks, doubts, outcomes
from grading.gradebook.reports.class_failures import (
    render_findings,
    render_hard_tests,
    render_similar_failures,
)
from grading.gradebook.reports.markup import (
    badge,
    capitalize,
    escaped,
    escaped_name,
    format_duration,
    format_time,
    page_header,
    render_page,
)
from grading.gradebook.reports.needs_attention import render_needs_attention
from grading.gradebook.reports.report_links import report_link, report_links
from grading.gradebook.reports.student_summary import where_stopped
from grading.gradebook.reports.table_columns import (
    common_maximum,
    distinct_submissions,
    has_percent_column,
    needs_blank_row,
    notes_without_copies,
    part_titles,
    title_with_maximum,
)
from grading.gradebook.scoring import points
from grading.gradebook.scoring.grades import Grade
from grading.gradebook.scoring.points import format_number
from grading.results.results import Result
from grading.support import version
from grading.support.text import plural

HISTORY_MAX = 10  # entries under "Grading history"
STYLE = Path(__file__).with_suffix(".css").read_text("utf-8")
SCRIPT = Path(__file__).with_suffix(".js").read_text("utf-8")
IN_DOUBT = '<p class="dim">Points with a ? are in doubt, and are not exported.</p>'


# --- statistics --------------------------------------------------------------


def percents(scored: list[ScoredResult]) -> list[float]:
    """Returns the percentages of the submissions that have a grade."""
    return [
        score.percent
        for result, score in scored
        if score.percent is not None
        and points.exportable_total(result, score) is not None
    ]


def histogram(percentages: list[float]) -> str:
    """Draws the counts for 0 to 9 %, 10 to 19 %, ..., 90 to 100 %."""
    counts = collections.Counter(min(9, int(value // 10)) for value in percentages)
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


def render_statistics(scored: list[ScoredResult]) -> list[str]:
    """Renders the mean, the median and the histogram; [] if nothing has a grade."""
    percentages = percents(scored)
    if not percentages:
        return []
    mean = format_number(round(statistics.mean(percentages), 1))
    median = format_number(round(statistics.median(percentages), 1))
    figures = {"mean": f"{mean} %", "median": f"{median} %", "graded": len(percentages)}
    text = "".join(
        f'<div class="dim"><strong>{value}</strong> {label}</div>'
        for label, value in figures.items()
    )
    body = [f'<div class="card figures">{text}{histogram(percentages)}</div>']
    ungraded = len(scored) - len(percentages)
    if ungraded:
        verb = "has" if ungraded == 1 else "have"
        body.append(
            '<p class="dim">These figures count submissions, '
            f"without the {ungraded} that {verb} no grade yet.</p>"
        )
    return body


# --- the table of students ---------------------------------------------------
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


def has_extension(book: Book, grade: Grade) -> bool:
    """Returns whether a student's due date differs from the class's."""
    return grade.due is not None and grade.due != book.rules.due


def badges_of(book: Book, grade: Grade) -> list[str]:
    """Renders the labels beside a student's name, such as "late"."""
    badges = []
    if grade.counted and grade.counted.is_late:
        badges.append(badge("late", "warn"))
    if has_extension(book, grade):
        badges.append(badge("extension"))
    if any(decision.kind == "override" for decision in grade.decisions):
        badges.append(badge("override"))
    if grade.excused:
        badges.append(badge("excused"))
    return badges


def decisions_of(book: Book, grade: Grade) -> list[str]:
    """Renders the instructor's decisions that a submission's notes omit."""
    lines = []
    if grade.due and has_extension(book, grade):
        due_text = datetimes.said(grade.due)  # "Monday, 12 October 2026, 23:59 CEST"
        lines.append(f"Due {due_text}")
    if grade.excused:
        lines.append(f"Excused: {escaped(grade.excused.reason)}")
    for title, override in grade.applied.tests.items():
        lines.append(f"“{escaped(title)}” {outcomes.override_of(override)}")
    return lines


def team_note(book: Book, grade: Grade, teammates: list[str]) -> list[str]:
    """Returns a note such as "team Red, with Bob Birch"; [] for a student who works
    alone. The team has the name that overrides.csv accepts."""
    phrases = []
    if team := book.people.by_uid.get(grade.person.uid, grade.person).team:
        has_prefix = team.casefold().startswith("team")
        phrases.append(team if has_prefix else f"team {team}")
    if teammates:
        phrases.append(f"with {'; '.join(teammates)}")
    return [", ".join(phrases)] if phrases else []


def notes_of(book: Book, grade: Grade, scored: ScoredResult | None) -> list[str]:
    """Returns the notes below a student's name, as plain text."""
    if scored is None:
        is_pending = book.may_have_work(grade.person, grade.doubt)
        note = grade.doubt if is_pending else "handed in nothing"
        return [*team_note(book, grade, teammates=[]), note]
    result, score = scored
    teammates = [
        book.people.display_name(book.grades[uid].person)
        for uid in book.counted_attempt(result).attempt.members
        if uid != grade.person.uid and uid in book.grades
    ]
    # The teammates are named here, so the score's own note on them is left out.
    notes = notes_without_copies(result, dataclasses.replace(score, partners=[]))
    if stopped := where_stopped(check_findings.without_findings(result)):
        notes = [stopped, *notes]
    return team_note(book, grade, teammates) + notes


def person_cell(book: Book, grade: Grade, scored: ScoredResult | None) -> str:
    """Renders the cell with a student's name, tags, notes and decisions."""
    full_name = book.people.display_name(grade.person)
    if scored is None:
        name_html = escaped_name(full_name)
    else:
        result, _ = scored
        name_html = report_link(result, full_name)
    notes = [escaped(capitalize(note)) for note in notes_of(book, grade, scored)]
    lines = [" ".join([name_html, *badges_of(book, grade)])]
    for note in notes + decisions_of(book, grade):
        lines.append(f'<span class="dim">{note}</span>')
    return f'<td data-key="{escaped(full_name)}">{"<br>".join(lines)}</td>'


def point_cells(
    book: Book, scored: ScoredResult | None, parts: dict[str, str], with_percent: bool
) -> str:
    """Renders a student's points by part and in total; empty cells without `scored`."""
    if scored is None:
        total_columns = 2 if with_percent else 1
        part_cells = number_cell(None, "n wide") * len(parts)
        return part_cells + number_cell(None) * total_columns
    result, score = scored
    cells = [number_cell(score.parts.get(part), "n wide") for part in parts]
    is_in_doubt = bool(doubts.why_not_final(book, result, score))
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
    parts, maximum = part_titles(scored), common_maximum(scored)
    with_percent = has_percent_column(maximum)
    head = '<th aria-sort="ascending">student</th>'
    for part, title in parts.items():
        title = title_with_maximum(escaped(title), common_maximum(scored, part))
        head += f'<th class="n wide">{title}</th>'
    head += f'<th class="n">{title_with_maximum("all", maximum)}</th>'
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
    if any(doubts.why_not_final(book, result, score) for result, score in scored):
        return IN_DOUBT + table
    return table


# --- how the class was graded ------------------------------------------------


def grading_history(results: list[Result]) -> str:
    """Renders when and how fast submissions were graded, newest first."""
    groups = collections.defaultdict(list)
    for result in results:
        groups[result.graded].append(result)  # by the time of the grading
    items = []
    for graded_at in sorted(groups, reverse=True)[:HISTORY_MAX]:
        sample = groups[graded_at][0]  # they all have the same measurements
        phrases = [f"{format_time(graded_at)}: {len(groups[graded_at])} graded"]
        if sample.seconds:
            elapsed = format_duration(sample.seconds)
            processor = format_duration(sample.processor)
            phrases.append(
                f"{elapsed}, {processor} of processor time, other programs included"
            )
        time_factor = sample.machine  # a slow machine gets longer time limits
        if time_factor is not None:
            phrases.append(f"time limits x {time_factor:.3g}")
        items.append(f"<li>{escaped('; '.join(phrases))}</li>")
    omitted_count = len(groups) - HISTORY_MAX
    if omitted_count > 0:
        items.append(f"<li>and {omitted_count} earlier</li>")
    return f"<ul>{''.join(items)}</ul>"


def sandbox_levels(book: Book) -> list[str]:
    """Renders in which sandbox the tests ran, and for whom if that differs."""
    levels = book.sandbox_levels
    if len(levels) == 1:
        return [f"<div>Tests ran {level}.</div>" for level in levels]
    return [
        f"<div>Tests ran {level}: {report_links(results)}</div>"
        for level, results in levels.items()
    ]


def replaced_attempts(book: Book) -> str:
    """Renders the folded list of the attempts that do not count; "" if there are
    none."""
    labels = class_remarks.replaced_attempts(book)
    if not labels:
        return ""
    title = f"<summary>{capitalize(class_remarks.REPLACED)}: {len(labels)}</summary>"
    return f'<details class="printed">{title}{escaped("; ".join(labels))}</details>'


def tested_with(results: list[Result]) -> str:
    """Renders the line that names the releases whose tests were run."""
    names = sorted({result.release_name for result in results if result.release})
    return f"<div>Tests of {escaped(', '.join(names))}.</div>" if names else ""


def version_footer() -> str:
    """Renders the line that names the grader's version."""
    return f'<p class="dim">Written by version {escaped(version.current())}.</p>'


def render_class_page(book: Book) -> bytes:
    """Renders the whole page."""
    scored = [
        (result, doubts.score_for_instructor(book, result, score))
        for result, score in book.scored
    ]
    results = distinct_submissions(scored)
    title = results[0].title if results else "No submissions"
    subtitle = plural(len(results), "submission")
    if book.due_text:
        subtitle += f", {book.due_text}"
    body = [page_header([book.term_name, "Class overview"], title, [subtitle])]
    if results:
        counted = [
            (result, score)
            for result, score in scored
            if not all(
                grade.excused for grade in book.grades_by_submission[result.name]
            )
        ]
        scores = {result.name: score for result, score in scored}
        submissions = [
            check_findings.observe(result, scores[result.name]) for result in results
        ]
        tested = [submission.result for submission in submissions]
        body += [
            *render_statistics(counted),
            *render_needs_attention(book),
            *render_hard_tests(tested),
            *render_findings(submissions),
            "<h2>Students</h2>",
            student_table(book, scored),
            *render_similar_failures(tested),
            "<h2>Grading history</h2>",
            grading_history(results),
            replaced_attempts(book),
            *sandbox_levels(book),
            tested_with(results),
        ]
    return render_page(title, [*body, version_footer()], STYLE, SCRIPT)
