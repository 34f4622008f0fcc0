"""Runs the commands that cover all deadlines of a term.

    grade term table     prints each student's points and total
    grade term export    writes the import files for the course system (LMS)

A TermTable has the totals, and a Book for each graded deadline with its grades. The
roster is the table of the class from the LMS. In Moodle, each assignment has its own
roster, called a worksheet.
"""
import os
from argparse import Namespace
from typing import NamedTuple

from grading.commands import answers, export, next_step, remedies, report, to_type
from grading.commands.answers import Answers
from grading.commands.term import deadline_commands
from grading.commands.term.opening import table_of
from grading.gradebook.exports import feedback, report_paths, term_reports
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.exports.lms_import import ImportFile
from grading.gradebook.exports.term_table import TermTable
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import grading_dir
from grading.gradebook.reports import changes
from grading.gradebook.settings.term_settings import Term
from grading.support import terminal
from grading.support.errors import Fatal


def validated_table(term: Term, roster: str | None) -> TermTable:
    """Validates all deadlines and returns the term's table, without writing anything.
    `roster` is the value of --roster."""
    for deadline in deadline_commands.graded_deadlines(term.deadlines):
        deadline_commands.check_corrected(deadline)
    ledger = Ledger(str(term.directory), CommandInputs(roster))
    term_table = table_of(term, ledger)
    for book in term_table.books.values():
        book.require_valid()  # raises Fatal for a wrong entry in the instructor's files
    return term_table


def has_other_teams(new_roster: RosterFile, book: Book) -> bool:
    """Returns whether the new roster puts a student into a different team than the one
    that the deadline was graded with."""
    graded_teams = book.people.team_history[-1]
    return any(
        row.team and row.team != graded_teams.name_by_uid.get(uid)
        for uid, row in new_roster.rows.items()
    )


def write_all_reports(term_table: TermTable) -> None:
    """Stores a new roster, and writes the reports of all deadlines."""
    new_roster = term_table.ledger.new_roster
    report.keep(term_table.ledger, *term_table.books.values())  # saves the journals
    for name, book in term_table.books.items():
        report.publish(term_table.ledger, book)
        if new_roster and has_other_teams(new_roster, book):
            words = f"report {name} --roster FILE"
            command = to_type.command(words, term_table.ledger.term)
            terminal.say(
                f"lab {name} keeps the teams that it was graded with; "
                f"`{command}` changes them"
            )


def run_table(term: Term, args: Namespace) -> int:
    """Runs `grade term table`."""
    with grading_dir.lock_for_writing(str(term.directory)):
        term_table = validated_table(term, args.roster)
        write_all_reports(term_table)
        print(term_reports.terminal_text(term_table))
        for book in term_table.books.values():
            changes.announce_deadline(book)
        term_reports.publish(term_table)
    print(f"\n{term.directory}/index.html\n{term.directory}/term.csv")
    next_step.after_table(term.deadlines, term_table.books)
    return 0


def why_no_total(term_table: TermTable, lms_name: str, roster: str | None) -> str:
    """Returns why the term's total cannot be exported, or "" if it can."""
    if term_table.ungraded_deadlines or not term_table.books:
        ungraded = "".join(
            f"; lab {name} is not" for name in term_table.ungraded_deadlines
        )
        return f"the total is exported when all deadlines are graded{ungraded}"
    if lms_name == "moodle" and not roster:
        return "to export the total, pass its Moodle worksheet with --roster"
    return ""


def refuse_worksheet_of_a_lab(ledger: Ledger) -> None:
    """Raises Fatal if the new roster is a lab's Moodle worksheet, since importing the
    total with it would replace that lab's grades."""
    new_roster = ledger.new_roster
    if new_roster is None or not new_roster.is_worksheet:
        return
    directories = ledger.enrollment.directories_of_assignment(new_roster)
    names = [
        deadline.name
        for deadline in ledger.deadlines
        if deadline.directory in directories
    ]
    has_uploads = any(row.time for row in new_roster.students)
    if names or has_uploads:
        name = names[0] if names else "DEADLINE"
        command = to_type.command(f"export {name} moodle", ledger.term)
        raise Fatal(
            f"{new_roster.path} is the worksheet of a lab, not of the total: "
            f"pass it to `{command}`"
        )


class TermFiles(NamedTuple):
    """The import files of `term export`, before they are written."""

    deadlines: list[ImportFile]
    # Those of `deadlines` that need a fresh Moodle worksheet, which this command cannot
    # be given. They are not written, and only show which grades the total must use.
    outdated: list[ImportFile]
    total: ImportFile | None

    @property
    def to_write(self) -> list[ImportFile]:
        files = [file for file in self.deadlines if file not in self.outdated]
        return files + [self.total] if self.total else files


def needs_fresh_worksheet(import_file: ImportFile) -> bool:
    if not import_file.lms.is_worksheet:
        return False
    return import_file.has_used_roster or import_file.last_file.is_missing


def checked_files(
    table: TermTable, lms_name: str, args: Namespace, given: Answers
) -> TermFiles:
    """Builds all import files, or raises Fatal if any of them cannot be exported."""
    refuse_worksheet_of_a_lab(table.ledger)
    deadlines = []
    for book in table.books.values():
        export.check_can_export(book, lms_name)
        deadlines.append(ImportFile(lms_name, book))
        export.check_scales(deadlines[-1])
    files = TermFiles(deadlines, list(filter(needs_fresh_worksheet, deadlines)), None)
    choices = answers.Choices(given, deadlines)
    has_total = not why_no_total(table, lms_name, args.roster)
    # One answer covers all files, so the question must name the total's too.
    totals = [ImportFile(lms_name, table.as_book(), args.column)] if has_total else []
    answers.settle_last_files(files.to_write + totals, given)
    for import_file in deadlines:
        if import_file in files.outdated:
            import_file.last_file.assume_imported()
            import_file.merge_class()
            import_file.add_rows()
        else:
            export.fill_in(import_file, choices)
    if has_total:  # the deadlines' files have changed the table
        total = ImportFile(lms_name, table.as_book(), args.column)
        export.check_can_export(total.book, lms_name)
        answers.settle_last_files([total], given)
        export.fill_in(total, choices)
        files = files._replace(total=total)
    choices.check_all_used()
    answers.check_rosters_are_new(files.to_write, given)
    return files


def skip_deadline(import_file: ImportFile) -> next_step.ExportOutcome:
    """Prints what is open in a deadline that needs a fresh worksheet."""
    book, lms_name = import_file.book, import_file.lms_name
    book.exported_uids.clear()
    answers.print_differences(import_file)
    remedies.print_confirmable_doubts(book)
    remedies.print_remedies(book, import_file.lms_maximum)
    changes.announce_deadline(book)
    if next_step.needs_export(book.directory, lms_name):
        terminal.say(*export.set_aside(lms_name, book.directory))
    return next_step.ExportOutcome(book, [], import_file)


def export_deadline(import_file: ImportFile) -> next_step.ExportOutcome:
    """Exports one deadline. Moodle's groups may have changed after a stored worksheet
    was saved, so their reports are not written."""
    book, lms_name = import_file.book, import_file.lms_name
    is_worksheet = import_file.lms.is_worksheet
    has_zip = not (is_worksheet and report_paths.is_moodle_group_work(book))
    if not has_zip:
        command = next_step.export_command(book.name, lms_name, book.deadline)
        feedback.print_remark(f"the groups' reports need a fresh worksheet: {command}")
    outcome = export.write_export(book, lms_name, import_file, has_zip)
    exporting = lms_name if has_zip else os.path.basename(import_file.path)
    changes.announce_deadline(book, exporting)
    return outcome


def export_total(table: TermTable, import_file: ImportFile) -> next_step.ExportOutcome:
    """Writes the LMS's import file for the term's total, and prints its path."""
    export.print_remarks(import_file)
    path = export.write_import_file(import_file)
    print(path)
    terminal.say(*term_reports.source_lines(table))
    term_reports.publish(table, import_file.lms_name)
    return next_step.ExportOutcome(import_file.book, [path], import_file)


def print_commands(files: TermFiles, given: Answers) -> None:
    """Prints the commands that answer the questions. On Moodle, a deadline's answers
    belong to its own export."""
    together = []
    for file in files.to_write:
        if file.lms.is_worksheet and file is not files.total:
            words = ["export", file.book.name, file.lms_name]
            answers.print_commands([file], Answers(words, given.term))
        else:
            together.append(file)
    answers.print_commands(together, given)


def run_export(term: Term, args: Namespace, lms_name: str) -> int:
    """Exports each graded deadline, and the total once all are graded."""
    if lms_name not in IMPORT_FORMATS:
        raise Fatal(f"term export {lms_name}: choose from " + ", ".join(IMPORT_FORMATS))
    words = ["term", "export", lms_name]
    given = answers.parse(
        args.answer, words, term, roster=args.roster, column=args.column
    )
    directories = [str(term.directory)]
    directories += [deadline.directory for deadline in term.deadlines]
    with grading_dir.lock_for_writing(directories[0]):
        with export.checking(lms_name, directories):
            term_table = validated_table(term, args.roster)
            files = checked_files(term_table, lms_name, args, given)
        write_all_reports(term_table)
        exports = [
            skip_deadline(file) if file in files.outdated else export_deadline(file)
            for file in files.deadlines
        ]
        if files.total:
            exports.append(export_total(term_table, files.total))
        else:
            print(why_no_total(term_table, lms_name, args.roster))
            term_reports.publish(term_table)
        print_commands(files, given)
        for file in files.to_write:
            file.record.save(file.roster)
    next_step.after_export(lms_name, str(term.directory), exports)
    return 0
