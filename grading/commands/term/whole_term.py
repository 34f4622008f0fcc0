"""Runs the commands that cover all deadlines of a term.

    grade term table     prints each student's points and total
    grade term export    writes the import files for the course system (LMS)

A TermTable has the totals, and a Book for each graded deadline with its grades. The
roster is the table of the class from the LMS. In Moodle, each assignment has its own
roster, called a worksheet.
"""
import os
from argparse import Namespace

from grading.commands import export, next_step, remedies, report, to_type
from grading.commands.term import deadline_commands
from grading.commands.term.opening import table_of
from grading.gradebook.exports import feedback, lms_import, report_paths, term_reports
from grading.gradebook.exports.export_history import ExportHistory
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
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


def export_deadline(
    book: Book, lms_name: str, histories: list[ExportHistory]
) -> next_step.ExportOutcome:
    """Exports one deadline for `term export`.

    That command gets no fresh Moodle worksheet for the deadline, so it has two limits.
    If an earlier export has used the stored worksheet, the worksheet lacks later
    grades, and no file is written. And since groups may have changed after any
    worksheet was saved, the reports of groups are never written.
    """
    has_worksheet = IMPORT_FORMATS[lms_name].is_worksheet
    if has_worksheet and lms_import.is_roster_old(lms_name, book):
        # This finds the typed grades, which withhold their students' totals.
        lms_import.build_import_file(lms_name, book.directory, book)
        remedies.print_confirmable_doubts(book)
        remedies.print_remedies(book, lms_name, column="")
        changes.announce_deadline(book)
        if next_step.needs_export(book.directory, lms_name):
            terminal.say(*export.set_aside(lms_name, book.directory))
        return next_step.ExportOutcome(book, [])
    if has_worksheet and report_paths.is_moodle_group_work(book):
        histories.append(lms_import.write_import_file(lms_name, book.directory, book))
        paths = [lms_import.import_file_path(lms_name, book.directory)]
        command = next_step.export_command(book.name, lms_name, book.deadline)
        feedback.print_remark(f"the groups' reports need a fresh worksheet: {command}")
        export.print_outcome(book, lms_name, column="", paths=paths)
        changes.announce_deadline(book, exporting=os.path.basename(paths[0]))
        return next_step.ExportOutcome(book, paths)
    paths = export.write_export(book, lms_name, histories=histories)
    changes.announce_deadline(book, exporting=lms_name)
    return next_step.ExportOutcome(book, paths)


def export_total(
    term_table: TermTable, lms_name: str, column: str, histories: list[ExportHistory]
) -> next_step.ExportOutcome:
    """Writes the LMS's import file for the term's total, and prints its path."""
    totals = term_table.as_book()
    histories.append(
        lms_import.write_import_file(lms_name, totals.directory, totals, column)
    )
    paths = [lms_import.import_file_path(lms_name, totals.directory)]
    print(*paths)
    terminal.say(*term_reports.source_lines(term_table))
    term_reports.publish(term_table, lms_name)
    return next_step.ExportOutcome(totals, paths)


def checked_table(term: Term, args: Namespace, lms_name: str) -> TermTable:
    """Returns the term's table, or raises Fatal if any part cannot be exported."""
    term_table = validated_table(term, args.roster)
    refuse_worksheet_of_a_lab(term_table.ledger)
    for book in term_table.books.values():
        export.check_can_export(book, lms_name)
        if not IMPORT_FORMATS[lms_name].is_worksheet:  # see export_deadline()
            export.check_roster_is_new(book, lms_name)
    if not why_no_total(term_table, lms_name, args.roster):
        totals = term_table.as_book()
        export.check_can_export(totals, lms_name, args.column)
        export.check_roster_is_new(totals, lms_name, args.column)
    return term_table


def run_export(term: Term, args: Namespace, lms_name: str) -> int:
    """Exports each graded deadline, and the total once all are graded."""
    if lms_name not in IMPORT_FORMATS:
        raise Fatal(f"term export {lms_name}: choose from " + ", ".join(IMPORT_FORMATS))
    directories = [str(term.directory)]
    directories += [deadline.directory for deadline in term.deadlines]
    with grading_dir.lock_for_writing(directories[0]), export.recording() as histories:
        with export.checking(lms_name, directories):
            term_table = checked_table(term, args, lms_name)
        write_all_reports(term_table)
        exports = [
            export_deadline(book, lms_name, histories)
            for book in term_table.books.values()
        ]
        if why_not := why_no_total(term_table, lms_name, args.roster):
            print(why_not)
            term_reports.publish(term_table)
        else:
            exports.append(export_total(term_table, lms_name, args.column, histories))
    next_step.after_export(lms_name, str(term.directory), exports)
    return 0
