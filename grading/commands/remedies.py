"""Tells the instructor how to settle each withheld grade, after an export.

The gradebook withholds a grade while it has a *doubt* about it. A *remedy* ends the
doubt: it is a row to paste into one of the instructor's CSV files, or a command to run.
For example, if Ann's upload could not be read:

    to give 0 points, add to DIR/overrides.csv:
        ann,set,0,,the submission could not be read

A row has the columns and delimiter of the file that it is for. A word in capitals, such
as DATE, stands for a value that the grader cannot know. The files' readers refuse a row
that still has such a word.

`lms_maximum` is always the lab's maximum in the course system (LMS), if that is known.
"""
import csv
import io
import os
import shlex
import sys
from collections.abc import Iterator
from typing import NamedTuple

from grading.commands import to_type
from grading.formats import spreadsheet
from grading.gradebook.exports import feedback
from grading.gradebook.ledger import disputes, late_file, point_files
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists.roster_file import WHO_FILE
from grading.gradebook.reports import shown_grades
from grading.gradebook.scoring import doubts, points
from grading.gradebook.scoring.grades import Doubt, Grade
from grading.support import terminal
from grading.support.text import clean

LATE_FILE = "late.csv"
# The columns of each file, if it has to be created.
DEFAULT_COLUMNS = {
    point_files.OVERRIDES_FILE: point_files.OVERRIDE_COLUMNS,
    LATE_FILE: late_file.COLUMNS,
    WHO_FILE: ["submission", "student"],
}
# A column by which each file's header is found.
KEY_COLUMN = {
    point_files.OVERRIDES_FILE: "reason",
    LATE_FILE: "rule",
    WHO_FILE: "submission",
}
# The doubts that a total of 0 settles, and the reason that the student then sees.
REASONS_FOR_ZERO = {
    points.UNREADABLE: "the submission could not be read",
    doubts.ONLY_DRAFT: "the draft was never submitted",
    disputes.SUBMISSION_REMOVED: "the submission was removed",
}
EXTENSION_DOUBTS = (
    doubts.EXTENSION_SHORTENED,
    doubts.EXTENSION_IMPLIED,
    doubts.EXTENSION_UNKNOWN,
)
AS_IN_LMS = "as in the LMS"  # the reason in an override that adopts the LMS's grade
DECIMALS = 4  # of scaled points; enough to scale them back to the LMS's value


class CsvRow(NamedTuple):
    """A row for one of the instructor's files that settles a doubt."""

    purpose: str  # such as "to give 0 points"
    file: str  # such as "overrides.csv"
    cells: dict[str, str]  # by column


class Remedy(NamedTuple):
    """An instruction, and the row or command that it refers to."""

    instruction: str
    line: str  # to paste


# --- choosing rows -----------------------------------------------------------


def has_teammates(book: Book, grade: Grade) -> bool:
    """Returns whether the student shares an upload, or is in a team on the roster."""
    if grade.counted and len(grade.counted.attempt.members) > 1:
        return True
    return len(book.people.with_teammates([grade.person])) > 1


def name_of_student(book: Book, grade: Grade) -> str:
    """Returns a name that means only this student, even if a namesake enrolls later."""
    return book.name_for(grade.person, is_lasting=True)


def name_of_work(book: Book, grade: Grade) -> str:
    """Returns a name that makes an override apply to the student's whole team."""
    if grade.counted and has_teammates(book, grade):
        return grade.counted.attempt.label
    return name_of_student(book, grade)


def format_amount(total: float) -> str:
    """Formats a total for the column `points`."""
    return f"{round(total, DECIMALS):.10g}"


def set_points_row(
    purpose: str, who: str, amount: str, reason: str, test: str = ""
) -> CsvRow:
    """Returns a row of overrides.csv that sets the points of `test`, or the total."""
    cells = {"who": who, "action": "set", "points": amount}
    return CsvRow(
        purpose, point_files.OVERRIDES_FILE, cells | {"test": test, "reason": reason}
    )


def adopt_lms_grade_row(book: Book, grade: Grade, amount: str, source: str) -> CsvRow:
    """Returns the row that sets one student's total to a grade in the LMS. `source`
    describes that grade, such as "the 30 in the LMS"."""
    is_member = has_teammates(book, grade)
    name = book.people.display_name(grade.person)
    whom = f"only {name}" if is_member else name
    purpose = f"to give {whom} {source}"
    return set_points_row(purpose, name_of_student(book, grade), amount, AS_IN_LMS)


def meaning_rows(
    book: Book, grade: Grade, doubt: Doubt, lms_maximum: float | None
) -> Iterator[CsvRow]:
    """Yields a row for each total that a student's overrides may mean."""
    scale = ""
    if lms_maximum not in (None, book.maximum):
        scale = f" of {format_amount(book.maximum)}"
    for meaning in doubt.meanings:
        yield set_points_row(
            "to choose one total for each student",
            name_of_student(book, grade),
            format_amount(meaning.total) + scale,
            meaning.reason,
        )


def rows_for_doubt(
    book: Book, grade: Grade, doubt: Doubt, lms_maximum: float | None
) -> Iterator[CsvRow]:
    """Yields the rows that can settle a doubt, if there are any."""
    student_name, work_name = name_of_student(book, grade), name_of_work(book, grade)
    if doubt.text in REASONS_FOR_ZERO:
        yield set_points_row(
            "to give 0 points", work_name, "0", REASONS_FOR_ZERO[doubt.text]
        )
    elif doubt.text == doubts.LOCKED and doubt.evidence != (doubts.ALL_LOCKED,):
        amount = "POINTS"
        if lms_maximum:
            amount = f"GRADE of {points.format_number(lms_maximum)}"
        yield adopt_lms_grade_row(
            book, grade, amount, "the grade in Moodle's gradebook"
        )
    elif doubt.text in EXTENSION_DOUBTS:
        cells = {"rule": "due", "value": "DATE", "student": student_name}
        yield CsvRow("to enter an extension", LATE_FILE, cells)
    elif doubt.text == doubts.ORDER_UNKNOWN:
        for rated in grade.attempts:
            cells = {"rule": "attempt", "value": rated.attempt.label}
            yield CsvRow(
                "to pick one attempt", LATE_FILE, cells | {"student": student_name}
            )


def incomplete_part_rows(book: Book, grade: Grade) -> Iterator[CsvRow]:
    """Yields a row for each part that lacks a test's result."""
    if grade.score is None or grade.score.total is not None or not grade.doubts:
        return
    purpose = "if grading again does not help"
    for part in dict.fromkeys(gap.part for gap in grade.score.gaps):
        work_name = name_of_work(book, grade)
        yield set_points_row(
            purpose, work_name, "POINTS", "graded by hand", f"part {part}"
        )


def all_rows(book: Book, lms_maximum: float | None) -> Iterator[CsvRow]:
    """Yields the rows for all submissions without a known author, and for all
    grades."""
    for result in book.unmatched:
        cells = {"submission": result.name, "student": "STUDENT", "who": "STUDENT"}
        yield CsvRow("to name an author", WHO_FILE, cells)
    for grade in book.grades.values():
        for doubt in grade.doubts:
            yield from rows_for_doubt(book, grade, doubt, lms_maximum)
            yield from meaning_rows(book, grade, doubt, lms_maximum)
        yield from incomplete_part_rows(book, grade)


# --- writing rows ------------------------------------------------------------


def csv_line(cells: list[str], delimiter: str) -> str:
    """Formats cells as one line of a CSV file."""
    text = io.StringIO()
    csv.writer(text, delimiter=delimiter, lineterminator="").writerow(cells)
    return text.getvalue()


def format_row(row: CsvRow, path: str) -> str:
    """Formats a row like the other rows of its file."""
    titles, delimiter = spreadsheet.layout(path, KEY_COLUMN[row.file])
    columns = titles if titles else DEFAULT_COLUMNS[row.file]
    cells = row.cells
    if row.file == point_files.OVERRIDES_FILE:
        if delimiter == ";":  # there, a spreadsheet program reads 9.125 as 9125
            cells = cells | {"points": cells["points"].replace(".", ",")}
    return csv_line([cells.get(column, "") for column in columns], delimiter)


def row_remedies(book: Book, lms_maximum: float | None) -> Iterator[Remedy]:
    """Yields a remedy for each row. If the row's file does not exist yet, a remedy that
    creates the file comes first."""
    for row in all_rows(book, lms_maximum):
        path = f"{book.directory}/{row.file}"
        if not os.path.exists(path):
            header = ",".join(DEFAULT_COLUMNS[row.file])
            yield Remedy(f"create {path} with this first line", header)
        yield Remedy(f"{row.purpose}, add to {path}", format_row(row, path))


# --- commands ----------------------------------------------------------------


def confirm_command(book: Book, student: str) -> str:
    """Returns the `grade confirm` command for a student, quoted for the shell."""
    words = ["confirm", book.name, student]
    if book.deadline:
        return to_type.command(shlex.join(words), book.deadline.term)
    return to_type.command(shlex.join([*words, "--out", book.directory]))


def grades_to_confirm(book: Book) -> list[Grade]:
    """Returns the grades, except those of students whom no worksheet lists, and those
    that only need the grading to be finished."""
    grades = book.grades.values()
    unasked = doubts.NOT_IN_WORKSHEET, doubts.NOT_GRADED_YET
    return [grade for grade in grades if grade.doubt not in unasked]


def deletion_remedies(book: Book, grade: Grade) -> Iterator[Remedy]:
    """Yields a grade with and without each of its outdated rows."""
    name = book.people.display_name(grade.person)
    for doubt in grade.confirmable_doubts:
        for effect in doubt.effects:
            path, _, line = effect.location.rpartition(":")
            kept = points.format_number(effect.total_with, "unknown")
            deleted = points.format_number(effect.total_without, "unknown")
            yield Remedy(
                f"if a row no longer applies, delete it from {path}",
                f"line {line}: {name} has {kept} points with it, {deleted} without it",
            )


def confirm_remedies(book: Book) -> Iterator[Remedy]:
    """Yields a command for each doubt that `confirm` settles, after what the rows in
    doubt change. If students share a doubt, only the first of them is named."""
    settled: set[str] = set()  # the causes that the commands so far would settle
    for grade in grades_to_confirm(book):
        causes: set[str] = set()
        for doubt in grade.confirmable_doubts:
            # The keys of outdated decisions, and the ids of evidence to dismiss.
            causes.update(doubt.new_bases, doubt.evidence)
        if not causes <= settled:
            settled |= causes
            yield from deletion_remedies(book, grade)
            command = confirm_command(book, book.name_for(grade.person))
            yield Remedy("once a grade is right as it is, run", command)


# --- printing ----------------------------------------------------------------


def print_confirmable_doubts(book: Book) -> None:
    """Prints the doubts that the `confirm` commands of print_remedies() would settle.
    An export that writes a file has named them already."""
    names_by_doubt: dict[str, list[str]] = {}
    for grade in grades_to_confirm(book):
        for doubt in grade.confirmable_doubts:
            name = book.people.display_name(grade.person)
            names_by_doubt.setdefault(doubt.text, []).append(name)
    for text, names in names_by_doubt.items():
        feedback.print_remark(
            f"lab {book.name}: in doubt ({text}): {terminal.listing(names)}"
        )


def print_remedies(book: Book, lms_maximum: float | None) -> None:
    """Prints the remedies after an export. The lines to paste are never wrapped."""
    rows = row_remedies(book, lms_maximum)
    remedies = list(dict.fromkeys([*rows, *confirm_remedies(book)]))
    printed = remedies
    if terminal.is_too_long(len(remedies)):
        printed = remedies[: terminal.ROWS_MAX]
    by_instruction: dict[str, list[str]] = {}
    for remedy in printed:
        by_instruction.setdefault(remedy.instruction, []).append(remedy.line)
    text = []
    for instruction, lines in by_instruction.items():
        text += [f"{instruction}:", *(terminal.INDENT + line for line in lines)]
    if len(printed) < len(remedies):
        text.append(
            f"{len(remedies) - len(printed)} more follow when these are settled"
        )
    for line in text:
        print(clean(line), file=sys.stderr)
    shown_grades.record_offers(book, book.grades)
