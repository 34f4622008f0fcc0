"""Shows a term's table of grades and totals to the instructor, in three forms.

    TERM/index.html   a sortable table, with links to the students' reports
    TERM/term.csv     the same numbers, for a spreadsheet
    the terminal      the output of `grade term table`

term_table.py computes the table. It has a Book with the grades of each graded deadline.
A *free day* is a late day without a penalty.
"""
import datetime
import os
from typing import NamedTuple

from grading.formats import datetimes
from grading.gradebook.exports.term_table import StudentRow, TermTable, first_doubt_in
from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import (
    changes,
    class_page,
    gradebook_csv,
    markup,
    shown_grades,
    table_columns,
)
from grading.gradebook.reports.markup import escaped
from grading.gradebook.scoring.points import format_number
from grading.gradebook.settings.term_settings import Deadline
from grading.support import edits, terminal

SOURCES_HEADING = (
    "the total rests on these downloads, and lacks later changes in the LMS:"
)


class SourceFile(NamedTuple):
    """A file that was downloaded from the course system (LMS)."""

    path: str
    time: float  # Unix time


def source_files(book: Book) -> list[SourceFile]:
    """Returns the files that a deadline's grades rest on: each submission's last
    download, oldest first, and then the roster."""
    last_download = {}  # by the submission's name
    # An arrival is one reading of a download. Its labels, such as ann@3fa2c1, name the
    # attempts in it.
    for arrival in book.received_attempts.arrivals:
        if not arrival.paths:
            continue
        for label in arrival.labels:
            name, _, _hash = label.rpartition("@")
            last_download[name] = SourceFile(arrival.paths[0], time=arrival.seen)
    files = sorted(set(last_download.values()), key=lambda file: file.time)
    if roster := book.people.current_roster:
        # A term's first roster may have the time 0; its file's time is used then.
        time = roster.event.time or roster.event.saved_ns / 1e9
        files.append(SourceFile(roster.path, time))
    return files


def source_lines(table: TermTable) -> list[str]:
    """Returns a heading, and a line with each graded deadline's source files. Returns
    [] if no deadline is graded."""
    lines = []
    for name, book in table.books.items():
        descriptions = []
        for file in source_files(book):
            time = datetime.datetime.fromtimestamp(file.time, table.term.zone)
            descriptions.append(f"{os.path.basename(file.path)} ({time:%F %R})")
        files = " and ".join(descriptions) or "an unrecorded download"
        lines.append(f"  lab {name}: {files}")
    return [SOURCES_HEADING, *lines] if lines else []


def number_titles(table: TermTable) -> list[str]:
    """Returns the titles of the columns that hold numbers."""
    labs = [
        table_columns.title_with_maximum(
            f"lab {deadline.name}", table.maximums.get(deadline.name)
        )
        for deadline in table.term.deadlines
    ]
    total = "percent so far" if table.ungraded_deadlines else "percent"
    return [*labs, total, "free days left"]


def numbers_of(table: TermTable, row: StudentRow) -> list[float | None]:
    """Returns a row's numbers, in the order of number_titles()."""
    points = []
    for deadline in table.term.deadlines:
        grade = row.grades.get(deadline.name)
        points.append(grade.final_points if grade else None)
    return [*points, row.total, row.late_days_left]


def terminal_text(table: TermTable) -> str:
    """Formats the table for the terminal, or summarizes it if it is too long."""
    weights = [
        format_number(table.weights[deadline.name]) for deadline in table.term.deadlines
    ]
    titles = number_titles(table)
    if not table.term.late_rules.free_days and not table.own_free_days:
        titles.pop()  # "free days left"
    blanks = [""] * (len(titles) - len(weights))
    rows = [terminal.Row("weight", weights + blanks)]
    for row in table.rows.values():
        cells = [
            format_number(value) for value in numbers_of(table, row)[: len(titles)]
        ]
        rows.append(terminal.Row(row.person.name, cells, "; ".join(row.notes)))
    if terminal.is_too_long(len(rows)):
        with_total = sum(row.total is not None for row in table.rows.values())
        return f"{len(table.rows)} students, {with_total} of them with a total"
    return "\n".join(terminal.table(terminal.Row("", titles), rows))


def student_html(table: TermTable, row: StudentRow) -> str:
    """Renders a student's row, in which each grade links to its report."""
    cells = [class_page.number_cell(value) for value in numbers_of(table, row)]
    for index, deadline in enumerate(table.term.deadlines):
        grade = row.grades.get(deadline.name)
        if grade and grade.result and not grade.excused:
            page = f"grades/lab{deadline.name}/pages/{grade.result.name}.html"
            cells[index] = class_page.number_cell(grade.final_points, href=page)
    notes = "".join(
        f'<br><span class="dim">{escaped(note)}</span>' for note in row.notes
    )
    return (
        f'<tr><td data-key="{escaped(row.person.name)}">'
        f'{markup.escaped_name(row.person.name)} <span class="dim">'
        f"{escaped(row.person.id)}</span>{notes}</td>"
        f"{''.join(cells)}</tr>"
    )


def deadline_html(table: TermTable, deadline: Deadline) -> str:
    """Renders a row with a deadline's name, due date and weight."""
    name = deadline.name
    due_text = datetimes.said(deadline.due)  # "Monday, 12 October 2026, 23:59 CEST"
    if name in table.books:
        title = f'<a href="grades/lab{name}/index.html">lab {name}</a>'
    else:
        title = f"lab {name}: not graded yet"
    return (
        f"<tr><td>{title}</td><td>{due_text}</td>"
        f"{class_page.number_cell(table.weights[name])}</tr>"
    )


def html_page(table: TermTable) -> bytes:
    """Renders TERM/index.html."""
    term = table.term
    deadlines = "".join(deadline_html(table, deadline) for deadline in term.deadlines)
    head = "".join(f'<th class="n">{title}</th>' for title in number_titles(table))
    sources = [escaped(markup.capitalize(line.strip())) for line in source_lines(table)]
    body = [
        markup.page_header(["All grades"], term.name),
        "<h2>Deadlines</h2>",
        '<table><tr><th>assignment</th><th>due</th><th class="n">weight'
        f"</th></tr>{deadlines}</table><h2>Students</h2>",
        '<div style="overflow-x:auto"><table class="sortable"><thead><tr>'
        f"<th>student</th>{head}</tr></thead><tbody>",
        *(student_html(table, row) for row in table.rows.values()),
        "</tbody></table></div>",
        f'<p class="dim">{"<br>".join(sources)}</p>',
        class_page.version_footer(),
    ]
    return markup.render_page(term.name, body, class_page.STYLE, class_page.SCRIPT)


def csv_file(table: TermTable) -> bytes:
    """Returns the contents of TERM/term.csv."""
    csv_rows = [["student", "id", *number_titles(table), "note"]]
    for row in table.rows.values():
        csv_rows.append(
            [
                gradebook_csv.escape_cell(row.person.name),
                gradebook_csv.escape_cell(row.person.id),
                *map(format_number, numbers_of(table, row)),
                "; ".join(row.notes),
            ]
        )
    return gradebook_csv.encode_csv(csv_rows)


def shown_total(table: TermTable, row: StudentRow) -> shown_grades.ShownGrade:
    """Returns a total with its inputs, in the form that changes.py compares."""
    facts = {f"lab {deadline.name}": "" for deadline in table.term.deadlines}
    facts |= table.summands(row)
    facts[shown_grades.DOUBT_KEY] = first_doubt_in(row)
    name = table.roster.display_name(row.person)
    percent = format_number(row.total, "unknown")
    return shown_grades.ShownGrade(name, points=percent, most="100", facts=facts)


def publish(table: TermTable, exporting: str = "") -> None:
    """Writes index.html and term.csv, and announces the totals that have changed.

    exporting: the format that is being written from these totals, if any.
    """
    term_dir = str(table.term.directory)
    edits.write(term_dir, {"index.html": html_page(table), "term.csv": csv_file(table)})
    totals = {uid: shown_total(table, row) for uid, row in table.rows.items()}
    changes.announce(term_dir, totals, prefix="total: ", exporting=exporting)
