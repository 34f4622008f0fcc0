"""Prints the line that ends a command: what the instructor does next."""
import os
import shlex
import typing
from pathlib import Path

from grading.commands.usage import COMMAND
from grading.gradebook.exports import feedback, lms_import, report_paths
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists import roster_file
from grading.gradebook.records.events import ROSTER_COPY
from grading.gradebook.reports import changes, shown_grades
from grading.gradebook.settings.term_settings import Deadline
from grading.support.text import plural

UNKNOWN_LMS = "FORMAT"  # a placeholder in the printed command


class Export(typing.NamedTuple):
    """The outcome of exporting one deadline, or the total."""

    book: Book
    paths: list[str]  # of the files that were written


def lms_of(directories: list[str]) -> str:
    """Returns the name of the LMS that the directories were exported to, or else of the
    LMS that wrote their rosters, or else UNKNOWN_LMS."""
    for directory in directories:
        for name in IMPORT_FORMATS:
            if os.path.exists(lms_import.import_file_path(name, directory)):
                return name
    for roster in filter(
        Path.exists, (Path(directory, ROSTER_COPY) for directory in directories)
    ):
        table, _ = roster_file.parse_cached(str(roster), roster.read_bytes())
        for name, system in IMPORT_FORMATS.items():
            if system.accepts_roster(table):
                return name
    return UNKNOWN_LMS


def needs_export(out: str, lms: str) -> bool:
    """Returns whether the directory's import file is missing, or has old grades."""
    path = lms_import.import_file_path(lms, out)
    outdated = changes.outdated_exports(shown_grades.load(out))
    return not os.path.exists(path) or os.path.basename(path) in outdated


def export_command(lab: str, lms: str) -> str:
    return f"{COMMAND} export {lab} {lms} --roster FILE"


def after_report(out: str, lab: str, deadline: Deadline | None = None) -> None:
    """Prints the next step after a command has written a directory's reports. Outside a
    term, it prints nothing unless the LMS is known."""
    grades = shown_grades.load(out).grades
    lms = lms_of([out, str(deadline.term.directory)] if deadline else [out])
    if not grades or (lms == UNKNOWN_LMS and not deadline):
        return
    command = export_command(deadline.name if deadline else lab, lms)
    if not deadline:
        command += f" --out {shlex.quote(out)}"
    if withheld := changes.uids_in_doubt(grades):
        print(f"next, to settle {plural(len(withheld), 'withheld grade')}: {command}")
    elif needs_export(out, lms):
        print(f"next: {command}")
    else:
        print(f"the exported points are up to date; for changed reports: {command}")


def has_unsettled_grades(book: Book) -> bool:
    """Returns whether a grade was typed into the LMS, or a listed student's grade is
    withheld."""
    current = [
        book.grades[uid] for uid in book.grades.keys() & book.people.enrolled_uids
    ]
    return bool(book.lms_conflicts) or any(grade.doubt for grade in current)


def upload_steps(lms: str, top: str, exports: list[Export]) -> list[str]:
    """Returns the instructor's steps for uploading the exported files to the LMS."""
    imports, zips = [], []
    for book, paths in exports:
        names = [os.path.relpath(path, top) for path in paths]
        zips += [name for name in names if name.endswith(".zip")]
        if book.exported_uids:
            imports += [name for name in names if name.endswith(".csv")]
    steps = []
    if imports:
        advice = (
            f" ({IMPORT_FORMATS[lms].advice})" if IMPORT_FORMATS[lms].advice else ""
        )
        steps.append(f"import {', '.join(imports)}{advice}")
    if zips:
        steps.append(f"when late work ends, upload and delete {', '.join(zips)}")
    return steps


def after_export(lms: str, top: str, exports: list[Export]) -> None:
    """Prints the next steps after an export to an LMS, with paths relative to `top`.
    Prints nothing for other formats."""
    if lms not in (*IMPORT_FORMATS, *report_paths.REPORT_SYSTEMS):
        return
    steps = upload_steps(lms, top, exports)
    if any(has_unsettled_grades(export.book) for export in exports):
        steps.append("settle the withheld grades")
    for book, paths in exports:
        if not paths and lms in IMPORT_FORMATS and needs_export(book.directory, lms):
            command = export_command(book.name, lms)
            steps.append(f"with a fresh worksheet, run {command}")
    feedback.print_remark(
        f"next: {'; '.join(steps)}" if steps else "there is nothing to import"
    )


def after_table(deadlines: list[Deadline], graded: typing.Container[str]) -> None:
    """Prints the next step after `term table`. `graded` has the names of the graded
    deadlines."""
    lms = lms_of(
        [
            *(deadline.directory for deadline in deadlines),
            str(deadlines[0].term.directory),
        ]
    )
    for deadline in deadlines:
        if deadline.name in graded and needs_export(deadline.directory, lms):
            after_report(deadline.directory, deadline.lab_number, deadline)
            return
    for deadline in deadlines:
        if deadline.name not in graded:
            print(f"next: {COMMAND} {deadline.name} SUBMISSIONS --roster FILE")
            return
    print(f"next, for the total: {COMMAND} term export {lms} --roster FILE")
