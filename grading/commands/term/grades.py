"""Runs a term's commands for grading, reports, explanations and exports."""
import os
from argparse import Namespace
from pathlib import Path

from grading.commands import (
    dispatch,
    doctor,
    explain,
    export,
    next_step,
    remedies,
    replay,
    report,
)
from grading.commands.term import correction, editions, weights
from grading.commands.usage import COMMAND
from grading.gradebook.exports import feedback, lms_import, report_paths, term_reports
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.exports.term_table import TermTable
from grading.gradebook.ledger import decision_reader, point_files
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import attempts, grading_dir
from grading.gradebook.reports import changes, gradebook_csv, shown_grades
from grading.gradebook.settings.term_settings import Deadline, Term
from grading.support import terminal
from grading.support.errors import Fatal
from grading.support.storage import write_whole
from grading.support.text import clean


def graded(deadlines: list[Deadline]) -> list[Deadline]:
    """Returns the deadlines that have results."""
    return [
        deadline for deadline in deadlines if attempts.has_results(deadline.directory)
    ]


def check_corrected(deadline: Deadline) -> None:
    """Raises Fatal if the deadline has results of tests that have since changed."""
    if correction.outdated(deadline, editions.current(deadline.term, deadline.lab)):
        raise Fatal(
            f"lab {deadline.name} has results of earlier tests, "
            "points or parts: run grading/grade term correct " + deadline.lab.name
        )


def table_of(term: Term, ledger: Ledger) -> TermTable:
    """Returns the table of all students' points in the term's graded deadlines."""
    books = {book.name: book for book in ledger.graded_books(term.deadlines)}
    return TermTable(term, ledger, books, weights.of_term(term))


def refresh_deadline(ledger: Ledger, deadline: Deadline) -> None:
    """Rewrites the reports if a grade differs from the one last shown."""
    book = ledger.book(deadline.directory, deadline.lab_number).require_valid()
    if shown_grades.format_grades(book) != shown_grades.load(deadline.directory).grades:
        changes.announce_deadline(report.publish(ledger, book))


def refresh(
    term: Term, done: Deadline | None = None, ledger: Ledger | None = None
) -> None:
    """Announces changed grades and rewrites reports, for all deadlines except
    `done`. An error in one deadline's files does not stop the others."""
    others = [deadline for deadline in term.deadlines if deadline is not done]
    with grading_dir.lock_for_writing(str(term.directory)):
        ledger = ledger or Ledger(str(term.directory))
        failed: dict[str, str] = {}  # by error: the last deadline that had it
        for deadline in graded(others):
            try:
                refresh_deadline(ledger, deadline)
            except Fatal as error:
                failed[str(error)] = deadline.name
        for message, name in failed.items():
            terminal.say(f"lab {name}: its grades were not checked: {message}")
        has_table = (term.directory / shown_grades.FILE).exists()
        if has_table and not failed:
            term_reports.publish(table_of(term, ledger))


def create_manual_csv(deadline: Deadline) -> None:
    """Writes a blank manual.csv, with a row for each student who has work. Does nothing
    unless the deadline is graded, has manual items, and lacks the file."""
    path = f"{deadline.directory}/{point_files.MANUAL_FILE}"
    if not deadline.manual_maximums or os.path.exists(path) or not graded([deadline]):
        return
    book = Ledger(deadline.directory).book(deadline.directory, deadline.lab_number)
    rows = [
        [
            "student",
            *map(gradebook_csv.escape_cell, deadline.manual_maximums),
            "comment",
        ]
    ]
    blanks = ["" for _item in deadline.manual_maximums]
    for result, _score in book.scored:
        names = [
            book.name_for(member.person)
            for member in book.grades_by_submission[result.name]
        ]
        rows += [
            [gradebook_csv.escape_cell(name), *blanks, ""]
            for name in dict.fromkeys(names)
        ]
    write_whole(path, gradebook_csv.encode_csv(rows))
    print(
        f"enter the points for {clean(', '.join(deadline.manual_maximums))} in "
        f"{path}, then run: {COMMAND} report {deadline.name}"
    )


def deadline_of(term: Term, args: Namespace) -> Deadline:
    """Returns the deadline that a command names. Raises Fatal if the command has an
    option that the term's settings replace."""
    for option in "release", "parts", "reveal":
        if getattr(args, option, None):
            raise Fatal(
                f"--{option}: not allowed in a term; {term.path} and "
                "the recorded handout set it"
            )
    if args.action == "replay":
        out = args.out or replay.find_grading_dir(
            args.student, args.test, f"{term.directory}/grades"
        )
        return term.deadline(Path(out).resolve().name.removeprefix("lab"))
    deadline = term.deadline(args.name)
    if args.out and os.path.realpath(args.out) != deadline.directory:
        raise Fatal(f"--out: in this term, lab {args.name} is in {deadline.directory}")
    return deadline


def report_again(deadline: Deadline, roster: str | None) -> None:
    """Runs `grade report` in a term. One ledger serves all deadlines, so that the
    journals are replayed once."""
    with grading_dir.lock_for_writing(deadline.directory):
        ledger = Ledger(
            deadline.directory, CommandInputs(roster, deadline.directory, "report")
        )
        book = ledger.book(deadline.directory, deadline.lab_number)
        report.show_changed(report.publish(ledger, book))
        create_manual_csv(deadline)
        refresh(deadline.term, deadline, ledger)


def update_after(deadline: Deadline) -> None:
    """Writes the files that follow from a deadline's new reports."""
    create_manual_csv(deadline)
    refresh(deadline.term, deadline)


def in_term(term: Term, args: Namespace) -> int:
    """Runs a command for one deadline, and then updates the others."""
    deadline = deadline_of(term, args)
    check_corrected(deadline)
    if args.action == "report" and graded([deadline]):
        report_again(deadline, args.roster)
        next_step.after_report(deadline.directory, deadline.lab_number, deadline)
        return 0
    edition = editions.current(term, deadline.lab)
    lab = editions.lab_of(term, edition)
    args.lab, args.out = deadline.lab_number, deadline.directory
    if args.action == "grade":
        args.parts = ",".join(deadline.parts) or "all"
    replaced = editions.replaced_releases(term, edition)
    if args.action == "export":
        exported = dispatch.run_export(deadline.directory, args, lab)
        update_after(deadline)
        next_step.after_export(args.format, f"{deadline.directory}/export", [exported])
        return 0
    status = dispatch.run(args, editions.Pinned(lab, replaced))
    if dispatch.writes_reports(args):
        update_after(deadline)
        next_step.after_report(deadline.directory, deadline.lab_number, deadline)
    return status


def examine(term: Term, args: Namespace) -> int:
    """Runs `grade doctor` for a deadline, whether or not its lab was handed out."""
    args.name = args.name or term.deadlines[0].name
    args.out = None
    lab = deadline_of(term, args).lab
    handed_out = editions.history(term, lab.name)
    edition = handed_out[-1] if handed_out else editions.draft(term, lab)
    given = editions.lab_of(term, edition)
    return doctor.run_doctor(given.number, None, given)


def explain_all(term: Term, student: str) -> int:
    """Runs `grade explain` for all deadlines and the total."""
    ledger = Ledger(str(term.directory))
    term_table = table_of(term, ledger)
    for uid in decision_reader.uids_of(
        list(term_table.books.values()), "explain", student
    ):
        for book in term_table.books.values():
            explain.print_grade(book, uid)
        if uid in term_table.rows:
            terminal.say(term_table.arithmetic(term_table.rows[uid]))
        else:
            name = ledger.enrollment.registry.people[uid].name
            terminal.say(f"{name} is no longer on the roster, and has no work")
    return 0


def validated_table(term: Term, roster: str | None) -> TermTable:
    """Validates all deadlines and returns the term's table, without writing anything.
    `roster` is the value of --roster."""
    for deadline in graded(term.deadlines):
        check_corrected(deadline)
    term_table = table_of(term, Ledger(str(term.directory), CommandInputs(roster)))
    for book in term_table.books.values():
        book.require_valid()  # raises Fatal for a wrong line in the instructor's files
    return term_table


def has_other_teams(new_list: RosterFile, book: Book) -> bool:
    """Returns whether the new roster puts a student into a different team than the one
    that the deadline was graded with."""
    return any(
        row.team and row.team != book.people.team_history[-1].name_by_uid.get(uid)
        for uid, row in new_list.rows.items()
    )


def publish(term_table: TermTable) -> None:
    """Stores a new roster, and writes the reports of all deadlines."""
    new_list = term_table.ledger.new_roster
    report.keep(term_table.ledger, *term_table.books.values())
    for name, book in term_table.books.items():
        report.publish(term_table.ledger, book)
        if new_list and has_other_teams(new_list, book):
            terminal.say(
                f"lab {name} keeps the teams that it was graded "
                f"with; `{COMMAND} report {name} --roster FILE` "
                "changes them"
            )


def table(term: Term, args: Namespace) -> int:
    """Runs `grade term table`."""
    with grading_dir.lock_for_writing(str(term.directory)):
        term_table = validated_table(term, args.roster)
        publish(term_table)
    print(term_reports.terminal_text(term_table))
    terminal.say(weights.warning(term))
    for book in term_table.books.values():
        changes.announce_deadline(book)
    term_reports.publish(term_table)
    print(f"\n{term.directory}/index.html\n{term.directory}/term.csv")
    next_step.after_table(term.deadlines, term_table.books)
    return 0


def why_no_total(term_table: TermTable, system: str, roster: str | None) -> str:
    """Returns why the term's total cannot be exported, or "" if it can."""
    if term_table.ungraded_deadlines or not term_table.books:
        ungraded = "".join(
            f"; lab {name} is not" for name in term_table.ungraded_deadlines
        )
        return f"the total is exported when all deadlines are graded{ungraded}"
    if system == "moodle" and not roster:
        return "to export the total, pass its Moodle worksheet with --roster"
    return ""


def refuse_worksheet_of_a_lab(ledger: Ledger) -> None:
    """Raises Fatal if the new roster is a lab's Moodle worksheet, since importing the
    total with it would replace that lab's grades."""
    new = ledger.new_roster
    if new is None or not new.is_worksheet:
        return
    directories = ledger.enrollment.directories_of_assignment(new)
    names = [
        deadline.name
        for deadline in ledger.deadlines
        if deadline.directory in directories
    ]
    if names or any(row.time for row in new.students):
        raise Fatal(
            f"{new.path} is the worksheet of a lab, not of the total: pass it to "
            f"`{COMMAND} export {names[0] if names else 'DEADLINE'} moodle`"
        )


def export_deadline(book: Book, system: str) -> next_step.ExportOutcome:
    """Exports one deadline for `term export`.

    That command gets no fresh Moodle worksheet for the deadline, so it has two limits.
    If an earlier export has used the stored worksheet, the worksheet lacks later
    grades, and no file is written. And since groups may have changed after any
    worksheet was saved, the reports of groups are never written.
    """
    has_worksheet = IMPORT_FORMATS[system].is_worksheet
    if (
        has_worksheet
        and lms_import.build_import_file(system, book.directory, book).is_roster_old
    ):
        remedies.print_confirmable_doubts(book)
        remedies.print_remedies(book, system, "")
        changes.announce_deadline(book)
        return next_step.ExportOutcome(book, [])
    if has_worksheet and report_paths.is_moodle_group_work(book):
        paths = lms_import.write_import_file(system, book.directory, book)
        command = next_step.export_command(book.name, system)
        feedback.print_remark(f"the groups' reports need a fresh worksheet: {command}")
        export.print_outcome(book, system, "", paths)
        changes.announce_deadline(book, os.path.basename(paths[0]))
        return next_step.ExportOutcome(book, paths)
    paths = export.write_export(book, system)
    changes.announce_deadline(book, system)
    return next_step.ExportOutcome(book, paths)


def export_total(
    term_table: TermTable, system: str, column: str
) -> next_step.ExportOutcome:
    """Writes the LMS's import file for the term's total, and prints its path."""
    totals = term_table.as_book()
    paths = lms_import.write_import_file(
        system, str(term_table.term.directory), totals, column
    )
    print(*paths)
    terminal.say(
        *term_reports.source_lines(term_table), weights.warning(term_table.term)
    )
    term_reports.publish(term_table, system)
    return next_step.ExportOutcome(totals, paths)


def export_all(term: Term, args: Namespace, system: str) -> int:
    """Exports each graded deadline, and the total once all are graded."""
    if system not in IMPORT_FORMATS:
        raise Fatal(f"term export {system}: choose from " + ", ".join(IMPORT_FORMATS))
    with grading_dir.lock_for_writing(str(term.directory)):
        term_table = validated_table(term, args.roster)
        refuse_worksheet_of_a_lab(term_table.ledger)
        for book in term_table.books.values():
            export.check_can_export(book, system)
        obstacle = why_no_total(term_table, system, args.roster)
        if not obstacle:
            export.check_can_export(term_table.as_book(), system, args.column)
        publish(term_table)
        exports = [export_deadline(book, system) for book in term_table.books.values()]
        if obstacle:
            print(obstacle)
            term_reports.publish(term_table)
        else:
            exports.append(export_total(term_table, system, args.column))
    next_step.after_export(system, str(term.directory), exports)
    return 0
