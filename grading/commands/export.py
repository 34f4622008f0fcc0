"""`grade export`: writes results for other programs, below DIR/export/.

Each exporter takes the class's Book, writes files and returns their paths.
"""
import functools
import typing

from grading.commands import next_step, remedies, report
from grading.commands.similarity import similar
from grading.gradebook.exports import feedback, report_paths, report_zip
from grading.gradebook.exports.github import export_github
from grading.gradebook.exports.grade_column import (
    find_grade_column,
    is_ungraded_attempt,
)
from grading.gradebook.exports.gradescope import export_gradescope
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.exports.junit import export_junit
from grading.gradebook.exports.lms_import import TERM_TOTAL, write_import_file
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.gradebook.records import grading_dir
from grading.gradebook.reports import changes, class_remarks, doubts, shown_grades
from grading.grader.intake.lab_releases import Lab
from grading.support.errors import Fatal

LMS_FORMATS = dict.fromkeys([*IMPORT_FORMATS, *report_paths.REPORT_SYSTEMS])


def export_to_lms(system: str, out: str, book: Book, column: str = "") -> list[str]:
    """Writes the points and reports that an LMS imports."""
    paths = []
    if system in IMPORT_FORMATS:
        paths += write_import_file(system, out, book, column)
    if system in report_paths.REPORT_SYSTEMS:
        paths += report_zip.write_report_zip(system, out, book)
    return paths


KINDS: dict[str, typing.Callable[..., list[str]]] = {
    **{name: functools.partial(export_to_lms, name) for name in LMS_FORMATS},
    "gradescope": export_gradescope,
    "junit": export_junit,
    "github": export_github,
    "similar": similar,
}


def check(book: Book, kind: str, column: str = "") -> None:
    """Raises Fatal if the export cannot be written."""
    if kind not in KINDS:
        raise Fatal(f"export {kind}: unknown format; choose from {', '.join(KINDS)}")
    if column and kind not in IMPORT_FORMATS:
        raise Fatal(f"--column applies only to {', '.join(IMPORT_FORMATS)}")
    if not book.require_valid().scored and book.lab != TERM_TOTAL:
        raise Fatal(
            f"lab {book.lab} was not graded into {book.directory}: no student's work "
            "has results there; grade it, or resume an interrupted grading"
        )
    if kind in IMPORT_FORMATS:
        # This raises Fatal if the roster or its column cannot be used.
        find_grade_column(IMPORT_FORMATS[kind], book, column)


def print_paths(paths: list[str]) -> None:
    if len(paths) > 2:
        print(f"{paths[0]} and {len(paths) - 1} more")
        return
    for path in paths:
        print(path)


def without_upload_time(book: Book) -> list[str]:
    """Returns the students who are exported without a late penalty, only
    because their upload time is unknown."""
    if not book.rules.penalizes_lateness:
        return []
    return [
        result.shown
        for result, score in book.scored
        if book.counted_attempt(result).days_late is None
        and not doubts.why_not_final(book, result, score)
    ]


def withheld_lines(book: Book) -> list[str]:
    """Returns a line for each submission whose grade is withheld."""
    lines = []
    for result, score in book.scored:
        doubt = doubts.why_not_final(book, result, score)
        if doubt:
            lines.append(f"{result.shown} has no final points: {doubt}")
    return lines


def remarks(book: Book, kind: str) -> list[str]:
    """Returns the remarks to print after an export, such as which students are left out
    or may be late."""
    lines = []
    if kind in LMS_FORMATS:
        with_attempt = [
            uid for uid, cell in book.lms_conflicts.items() if is_ungraded_attempt(cell)
        ]
        facts = class_remarks.facts_about_students(book, with_attempt)
        lines += shown_grades.take_new_facts(book.directory, "students", facts)
        lines += class_remarks.roster_warnings(book)
    if kind not in IMPORT_FORMATS:  # lms_import.py lists these students itself
        lines += withheld_lines(book)
    return lines + class_remarks.name_list(
        "no upload time, exported as on time", without_upload_time(book)
    )


def write(
    book: Book, kind: str, column: str = "", given: Lab | None = None
) -> list[str]:
    """Writes an export of this kind, prints the outcome, and returns the files'
    paths."""
    if kind == "similar":
        paths = similar(book.directory, book, given)
        print_paths(paths)
        return paths
    if kind in LMS_FORMATS:
        paths = export_to_lms(kind, book.directory, book, column)
    else:
        paths = KINDS[kind](book.directory, book)
    print_outcome(book, kind, column, paths)
    return paths


def print_outcome(book: Book, kind: str, column: str, paths: list[str]) -> None:
    """Prints the exported files, the remarks on the class, and the remedies."""
    print_paths(paths)
    for line in remarks(book, kind):
        feedback.print_remark(line)
    remedies.show(book, kind, column)


def export(
    out: str,
    lab: str,
    kind: str,
    column: str = "",
    given: Lab | None = None,
    listed: CommandInputs = CommandInputs(),
    reveal: str | None = None,
) -> next_step.Export:
    """Runs `grade export`.

    `column` is the roster's column for the points. `given` is the lab as the term
    handed it out, and `listed` has the roster from the command line.
    """
    with grading_dir.lock_for_writing(out):
        ledger = Ledger(out, listed)
        book = ledger.book(out, lab)
        check(book, kind, column)
        paths = write(report.publish(ledger, book, reveal), kind, column, given)
        changes.announce_deadline(book, kind)
    return next_step.Export(book, paths)
