"""`grade export`: writes one deadline's grades for another program, below DIR/export/.

    grade export 2 canvas --roster FILE

A format is either a course system (LMS), which gets points and reports to import, or a
tool such as JUnit. gradebook/exports/ writes the files. This module checks the request,
and then tells the instructor which grades were withheld and how to settle them.

A Book has the deadline's grades, and `column` is always the value of --column.
"""
import contextlib
import os
import typing
from collections.abc import Iterable, Iterator
from pathlib import Path

from grading.commands import answers, next_step, remedies, report, to_type
from grading.commands.answers import Answers
from grading.commands.similarity import export_for_similarity
from grading.commands.term import layout
from grading.gradebook.exports import feedback, lms_import, report_paths, report_zip
from grading.gradebook.exports.github import export_github
from grading.gradebook.exports.gradescope import export_gradescope
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.exports.junit import export_junit
from grading.gradebook.exports.lms_import import TERM_TOTAL, ImportFile
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.gradebook.records import grading_dir
from grading.gradebook.reports import changes, class_remarks, doubts, shown_grades
from grading.gradebook.scoring.points import format_number
from grading.grader.intake.lab_releases import Lab
from grading.support import edits
from grading.support.errors import Fatal

# The systems that import points, reports or both. A dict keeps their order.
LMS_FORMATS = dict.fromkeys([*IMPORT_FORMATS, *report_paths.REPORT_SYSTEMS])
# By format: a function that takes the grading directory and the book, writes files, and
# returns their paths.
TOOL_EXPORTERS: dict[str, typing.Callable[[str, Book], list[str]]] = {
    "gradescope": export_gradescope,
    "junit": export_junit,
    "github": export_github,
}
FORMATS = [*LMS_FORMATS, *TOOL_EXPORTERS, "similar"]
SET_ASIDE = ".outdated"  # ends the name of an import file after a refused export


def set_aside(lms_name: str, directory: str) -> list[str]:
    """Renames an import file that must not be imported any more. Returns a line that
    says so, or [] if there is no such file."""
    path = lms_import.import_file_path(lms_name, directory)
    edits.move_edited(directory, [os.path.relpath(path, directory)])
    if lms_name not in IMPORT_FORMATS or not os.path.exists(path):
        return []
    os.replace(path, path + SET_ASIDE)
    return [f"the last export's file is now {path}{SET_ASIDE}"]


@contextlib.contextmanager
def checking(format_name: str, directories: Iterable[str]) -> Iterator[None]:
    """If the block refuses an export, no earlier file can pass for its result."""
    try:
        yield
    except Fatal as error:
        lines = [line for path in directories for line in set_aside(format_name, path)]
        raise Fatal("\n".join([str(error), *lines])) from None


def check_request(format_name: str, column: str, given: Answers) -> None:
    """Raises Fatal if the command line is wrong."""
    if format_name not in FORMATS:
        raise Fatal(
            f"export {format_name}: unknown format; choose from {', '.join(FORMATS)}"
        )
    if (column or given.are_given) and format_name not in IMPORT_FORMATS:
        option = "--column" if column else "--answer"
        raise Fatal(f"{option} applies only to {', '.join(IMPORT_FORMATS)}")


def check_decision_files(book: Book) -> None:
    """Raises Fatal if a file that may change the grades is not read."""
    directories = [book.directory]
    if book.deadline:
        term = book.deadline.term
        layout.check_decisions(term)
        directories.append(str(term.directory))
        if book.rules.percent_a_day:  # any deadline's files can change the free days
            directories += [deadline.directory for deadline in term.deadlines]
    for directory in directories:
        if warnings := class_remarks.misnamed_file_warnings(directory):
            raise Fatal("\n".join(warnings))


def check_unedited(book: Book) -> None:
    """Raises Fatal while there is an edited copy of a generated file, whose changes the
    export would lack."""
    directories = [book.directory]
    if book.deadline:
        directories.append(str(book.deadline.term.directory))
    for directory in directories:
        edits.move_edited(directory)
    lines = [
        f"{path} has your edits of a generated file, which change no grade: enter "
        "them in overrides.csv, and delete this copy"
        for directory in directories
        for path in edits.kept_files(directory)
    ]
    if lines:
        raise Fatal("\n".join(lines))


def check_scales(import_file: ImportFile) -> None:
    """Raises Fatal if a change of a total may be meant on either of two scales."""
    book = import_file.book
    maximums = [format_number(import_file.lms_maximum), format_number(book.maximum)]
    if maximums[0] in ("", maximums[1]):
        return
    lines = []
    for decision in book.inputs.decisions.all if book.inputs else ():
        if decision.kind == "override" and decision.value.lacks_scale:
            amount = f"{decision.value.amount:g}"
            on_lms, on_lab = (f'"{amount} of {maximum}"' for maximum in maximums)
            lines.append(
                f'{decision.location}: points "{amount}": write {on_lms} for the '
                f"LMS's scale, or {on_lab} for the lab's"
            )
    if lines:
        raise Fatal("\n".join(lines))


def check_can_export(book: Book, format_name: str) -> None:
    """Raises Fatal if the export cannot be written."""
    if format_name != "similar":
        check_decision_files(book)
    if not book.require_valid().scored and book.lab != TERM_TOTAL:
        raise Fatal(
            f"lab {book.lab} was not graded into {book.directory}: no student's work "
            "has results there; grade it, or resume an interrupted grading"
        )
    if format_name != "similar":
        check_unedited(book)
    if format_name == "github" and len({result.label for result, _ in book.scored}) > 1:
        raise Fatal(
            f"export github: {book.directory} has several submissions, and a workflow "
            "would show them all: grade one into a directory of its own, with --out"
        )


def fill_in(import_file: ImportFile, choices: answers.Choices) -> None:
    """Builds an import file in memory, once its last file is settled."""
    import_file.merge_class()
    choices.apply(import_file)
    import_file.add_rows()


def checked_import_file(
    book: Book, lms_name: str, column: str, given: Answers
) -> ImportFile:
    """Returns one deadline's import file, or raises Fatal."""
    import_file = ImportFile(lms_name, book, column)
    choices = answers.Choices(given, [import_file])
    check_scales(import_file)
    answers.settle_last_files([import_file], given)
    fill_in(import_file, choices)
    choices.check_all_used()
    answers.check_rosters_are_new([import_file], given)
    return import_file


def print_paths(paths: list[str]) -> None:
    """Prints the paths of the exported files; of many, only the first."""
    if len(paths) > 2:
        print(f"{paths[0]} and {len(paths) - 1} more")
        return
    for path in paths:
        print(path)


def withheld_lines(book: Book) -> list[str]:
    """Returns a line for each submission whose grade is withheld."""
    lines = []
    for result, score in book.scored:
        doubt = doubts.why_not_final(book, result, score)
        if doubt:
            student_name = result.shown
            lines.append(f"{student_name} has no final points: {doubt}")
    return lines


def remarks_after_export(book: Book, format_name: str) -> list[str]:
    """Returns the remarks to print after an export, such as which students are left out
    or may be late."""
    lines = []
    if format_name in LMS_FORMATS:
        awaiting_grading = [
            uid
            for uid, doubt in book.lms_doubts.items()
            if doubt == lms_import.UNGRADED_WORK
        ]
        # Each of these facts, such as "excused: Ann", is printed only the first time.
        facts = class_remarks.facts_about_students(book, awaiting_grading)
        lines += shown_grades.take_new_facts(book.directory, "students", facts)
        lines += class_remarks.roster_warnings(book)
    if format_name not in IMPORT_FORMATS:  # lms_import.py lists these students itself
        lines += withheld_lines(book)
    return lines


def print_remarks(import_file: ImportFile) -> None:
    feedback.print_remark(import_file.column.creation_notice or import_file.headline())
    for message in import_file.warnings():
        feedback.print_remark(message)
    answers.print_differences(import_file)


def write_import_file(import_file: ImportFile) -> str:
    """Writes the file, and returns its path. The caller records the export when nothing
    else can fail, so that a failed one can be repeated."""
    directory = import_file.book.directory
    name = os.path.relpath(import_file.path, directory)
    edits.write(directory, {name: import_file.contents()})
    Path(import_file.path + SET_ASIDE).unlink(missing_ok=True)
    lms_name = import_file.lms_name
    shown_grades.record_questions(directory, lms_name, import_file.has_questions)
    return import_file.path


def write_export(
    book: Book, format_name: str, import_file: ImportFile | None, has_zip: bool = True
) -> next_step.ExportOutcome:
    """Writes the files of one format, and prints the outcome and the remedies."""
    if import_file:
        print_remarks(import_file)
    paths = []
    if format_name in TOOL_EXPORTERS:
        paths = TOOL_EXPORTERS[format_name](book.directory, book)
    elif has_zip and format_name in report_paths.REPORT_SYSTEMS:
        # This comes first, since it must see whether export/ was deleted.
        paths = report_zip.write_report_zip(format_name, book.directory, book)
    if import_file:
        paths.insert(0, write_import_file(import_file))
    print_paths(paths)
    for line in remarks_after_export(book, format_name):
        feedback.print_remark(to_type.with_program(line))
    remedies.print_remedies(book, import_file.lms_maximum if import_file else None)
    return next_step.ExportOutcome(book, paths, import_file)


def export(
    directory: str,
    lab: str,
    format_name: str,
    column: str = "",
    term_lab: Lab | None = None,
    inputs: CommandInputs = CommandInputs(),
    reveal: str | None = None,
    given: Answers | None = None,
) -> next_step.ExportOutcome:
    """Runs `grade export`, which also rewrites the reports.

    term_lab: the lab as the term handed it out; None outside a term.
    inputs: has the roster from the command line.
    reveal: what reports show of hidden tests; None keeps the setting.
    """
    given = given or Answers(["export", lab, format_name])
    check_request(format_name, column, given)
    with grading_dir.lock_for_writing(directory):
        with checking(format_name, [directory]):
            ledger = Ledger(directory, inputs)
            book = ledger.book(directory, lab)
            check_can_export(book, format_name)
            import_file = None
            if format_name in IMPORT_FORMATS:
                import_file = checked_import_file(book, format_name, column, given)
        report.publish(ledger, book, reveal)
        if format_name == "similar":
            paths = export_for_similarity(directory, book, term_lab)
            print_paths(paths)
            outcome = next_step.ExportOutcome(book, paths)
        else:
            outcome = write_export(book, format_name, import_file)
        changes.announce_deadline(book, format_name)
        if import_file:
            answers.print_commands([import_file], given)
            import_file.record.save(import_file.roster)
    return outcome
