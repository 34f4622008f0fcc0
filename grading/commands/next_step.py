"""Prints the last line of a command, which tells the instructor what to do next.

The usual order is to grade, to export the points, and to import them into the course
system (LMS), such as Canvas. So grading ends with a line like this:

    next: grading/grade export 2 canvas --roster FILE

A grade is *withheld* from exports until the instructor has settled a doubt about it.
"""
import os
import shlex
import typing
from pathlib import Path

from grading.commands import to_type
from grading.formats import classroom50
from grading.formats.spreadsheet import Table
from grading.gradebook.exports import feedback, lms_import, report_paths
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists import roster_file
from grading.gradebook.records.events import ROSTER_COPY
from grading.gradebook.reports import changes, shown_grades
from grading.gradebook.scoring.doubts import NOT_IN_WORKSHEET
from grading.gradebook.settings.term_settings import Deadline
from grading.support.text import plural

UNKNOWN_LMS = "FORMAT"  # a placeholder in the printed command


class ExportOutcome(typing.NamedTuple):
    """The outcome of exporting one deadline, or the total."""

    book: Book
    paths: list[str]  # of the files that were written
    import_file: lms_import.ImportFile | None = None


def detect_lms(directories: list[str]) -> str:
    """Returns the name of the LMS that the directories were exported to, or else of the
    LMS that wrote their rosters, or else UNKNOWN_LMS."""
    for directory in directories:
        for name in IMPORT_FORMATS:
            if os.path.exists(lms_import.import_file_path(name, directory)):
                return name
    for directory in directories:
        roster = Path(directory, ROSTER_COPY)
        if not roster.exists():
            continue
        table, _ = roster_file.parse_cached(str(roster), roster.read_bytes())
        if author := lms_of_roster(table):
            return author
    return UNKNOWN_LMS


def lms_of_roster(table: Table) -> str | None:
    """Returns the name of the LMS that wrote a roster, if it imports points."""
    if classroom50.is_own_table(table):  # it has all the columns that Blackboard needs
        return None
    for name, import_format in IMPORT_FORMATS.items():
        if import_format.accepts_roster(table):
            return name
    return None


def needs_export(directory: str, lms_name: str) -> bool:
    """Returns whether the directory's import file is missing, or has old grades."""
    path = lms_import.import_file_path(lms_name, directory)
    outdated = changes.outdated_exports(shown_grades.load(directory))
    return not os.path.exists(path) or os.path.basename(path) in outdated


def export_command(lab: str, lms_name: str, deadline: Deadline | None) -> str:
    """Returns the command that exports a deadline, for the instructor to type."""
    term = deadline.term if deadline else None
    return to_type.command(f"export {lab} {lms_name} --roster FILE", term)


def after_report(directory: str, lab: str, deadline: Deadline | None = None) -> None:
    """Prints the next step after a command has written a directory's reports. Outside a
    term, it prints nothing unless the LMS is known."""
    shown = shown_grades.load(directory)
    grades = shown.grades
    directories = [directory]
    if deadline:
        directories.append(str(deadline.term.directory))
    lms_name = detect_lms(directories)
    if not grades or (lms_name == UNKNOWN_LMS and not deadline):
        return
    command = export_command(deadline.name if deadline else lab, lms_name, deadline)
    if not deadline:
        command += f" --out {shlex.quote(directory)}"
    doubts = [grade.doubt for grade in grades.values() if grade.doubt]
    if withheld := len(doubts) - doubts.count(NOT_IN_WORKSHEET):
        print(f"next, to settle {plural(withheld, 'withheld grade')}: {command}")
    elif needs_export(directory, lms_name):
        print(f"next: {command}")
    elif shown_grades.QUESTIONS in shown.remarks:
        print(f"next, to settle the grades that differ in the LMS: {command}")
    else:
        print(f"the exported points are up to date; for changed reports: {command}")


def has_unsettled_grades(export: ExportOutcome) -> bool:
    """Returns whether a student of the roster waits for the instructor."""
    if export.import_file:
        return export.import_file.is_unsettled
    grades, roster = export.book.grades, export.book.people.current_roster
    uids = grades.keys() & (roster.rows if roster else ())
    return any(grades[uid].doubt for uid in uids)


def upload_steps(
    lms_name: str, base_dir: str, exports: list[ExportOutcome]
) -> list[str]:
    """Returns the instructor's steps for uploading the exported files to the LMS."""
    imports, zips = [], []
    for book, paths, _import_file in exports:
        names = [os.path.relpath(path, base_dir) for path in paths]
        zips += [name for name in names if name.endswith(".zip")]
        if book.exported_uids:
            imports += [name for name in names if name.endswith(".csv")]
    steps = []
    if imports:
        step = f"import {', '.join(imports)}"
        if advice := IMPORT_FORMATS[lms_name].advice:
            step += f" ({advice})"
        steps.append(step)
    if zips:
        steps.append(f"when late work ends, upload and delete {', '.join(zips)}")
    return steps


def after_export(lms_name: str, base_dir: str, exports: list[ExportOutcome]) -> None:
    """Prints the next steps after an export to an LMS, with paths relative to
    `base_dir`. Prints nothing for other formats."""
    if lms_name not in (*IMPORT_FORMATS, *report_paths.REPORT_SYSTEMS):
        return
    steps = upload_steps(lms_name, base_dir, exports)
    if any(map(has_unsettled_grades, exports)):
        steps.append("settle the withheld grades")
    for book, paths, import_file in exports:
        if paths or not import_file:
            continue
        if import_file.has_questions or needs_export(book.directory, lms_name):
            command = export_command(book.name, lms_name, book.deadline)
            steps.append(f"with a fresh worksheet, run {command}")
    feedback.print_remark(
        f"next: {'; '.join(steps)}" if steps else "there is nothing to import"
    )


def after_table(deadlines: list[Deadline], graded_names: typing.Container[str]) -> None:
    """Prints the next step after `term table`. `graded_names` has the names of the
    graded deadlines."""
    term = deadlines[0].term
    directories = [deadline.directory for deadline in deadlines]
    lms_name = detect_lms([*directories, str(term.directory)])
    for deadline in deadlines:
        if deadline.name in graded_names and needs_export(deadline.directory, lms_name):
            after_report(deadline.directory, deadline.lab_number, deadline)
            return
    for deadline in deadlines:
        if deadline.name not in graded_names:
            words = f"{deadline.name} SUBMISSIONS --roster FILE"
            print(f"next: {to_type.command(words, term)}")
            return
    words = f"term export {lms_name} --roster FILE"
    print(f"next, for the total: {to_type.command(words, term)}")
