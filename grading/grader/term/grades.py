"""A term's commands about grades: grading, reports, explanations, exports."""
import os
from argparse import Namespace
from pathlib import Path

from grading.grader.base import terminal
from grading.grader.base.errors import Fatal
from grading.grader.base.text import clean
from grading.grader.commands import dispatch, doctor, explain, export, replay
from grading.grader.exports import course_systems
from grading.grader.formats.term_settings import Deadline, Term
from grading.grader.judging.trees import write_whole
from grading.grader.records import grading_dir, results
from grading.grader.reports import changes, gradebook, report
from grading.grader.scoring import manual_items
from grading.grader.scoring.book import Book
from grading.grader.scoring.class_scores import Given, Ledger
from grading.grader.term import correction, editions
from grading.grader.term.table import Table

COMMAND = os.environ.get("GRADE_COMMAND", "grading/grade")


def graded(deadlines: list[Deadline]) -> list[Deadline]:
    return [each for each in deadlines if results.any_in(each.out)]


def check_corrected(deadline: Deadline) -> None:
    if correction.outdated(deadline, editions.current(deadline.term, deadline.lab)):
        raise Fatal(
            f"lab {deadline.name} has results of earlier tests, "
            "points or parts: run grading/grade term correct " + deadline.lab.name
        )


def books_of(term: Term, ledger: Ledger) -> dict[str, Book]:
    return {
        each.name: ledger.book(each.out, each.number) for each in graded(term.deadlines)
    }


def refresh(term: Term, done: Deadline | None = None) -> None:
    """Announces changed grades and rewrites reports, for all deadlines except
    `done`. An error in one deadline's files does not stop the others."""
    with grading_dir.writing(str(term.top)):
        ledger, errors = Ledger(str(term.top)), {}
        for each in graded([d for d in term.deadlines if d is not done]):
            try:
                book = ledger.book(each.out, each.number).checked()
                if changes.of_book(book) != changes.load(each.out).grades:
                    changes.of_deadline(report.publish(ledger, book))
            except Fatal as error:
                errors[str(error)] = each.name
        terminal.say(
            *(
                f"lab {name}: its grades were not checked: {error}"
                for error, name in errors.items()
            )
        )
        if not errors and (term.top / changes.FILE).exists():
            Table(term, ledger, books_of(term, ledger)).publish()


def start_manual(deadline: Deadline) -> None:
    """Writes an empty manual.csv, with a row for each student or team."""
    path = f"{deadline.out}/{manual_items.FILE}"
    if not deadline.manual or os.path.exists(path) or not graded([deadline]):
        return
    book = Ledger(deadline.out).book(deadline.out, deadline.number)
    names = [
        next(
            (
                name
                for name in (person.name, *sorted(person.keys))
                if book.people.named(name) is person
            ),
            result.name,
        )
        for result, _ in book.scored
        for person in [book.members[result.name][0].person]
    ]
    write_whole(
        path,
        gradebook.as_csv(
            [["student", *map(gradebook.cell, deadline.manual), "comment"]]
            + [
                [gradebook.cell(name), *[""] * len(deadline.manual), ""]
                for name in names
            ]
        ),
    )
    print(
        f"enter the points for {clean(', '.join(deadline.manual))} in "
        f"{path}, then run: {COMMAND} report {deadline.name}"
    )


def deadline_of(term: Term, args: Namespace) -> Deadline:
    for option in "release", "parts", "reveal":
        if getattr(args, option, None):
            raise Fatal(
                f"--{option}: not allowed in a term; {term.path} and "
                "the recorded handout set it"
            )
    if args.action == "replay":
        out = args.out or replay.default_folder(
            args.student, args.test, f"{term.top}/grades"
        )
        return term.deadline(Path(out).resolve().name.removeprefix("lab"))
    deadline = term.deadline(args.name)
    if args.out and os.path.realpath(args.out) != deadline.out:
        raise Fatal(f"--out: in this term, lab {args.name} is in " f"{deadline.out}")
    return deadline


def in_term(term: Term, args: Namespace) -> int:
    """Grades, reports, exports, merges or replays for one deadline."""
    deadline = deadline_of(term, args)
    check_corrected(deadline)
    lab = editions.lab_of(term, editions.current(term, deadline.lab))
    args.lab, args.out = deadline.number, deadline.out
    if args.action == "grade":
        args.parts = ",".join(deadline.parts) or "all"
    status = dispatch.run(args, editions.Pinned(lab))
    if args.action != "replay" and not (
        args.action == "grade" and (args.dry_run or args.batch)
    ):
        start_manual(deadline)
        refresh(term, deadline)
    return status


def examine(term: Term, args: Namespace) -> int:
    """`grade doctor` for a deadline's edition, handed out or not."""
    args.name, args.out = args.name or term.deadlines[0].name, None
    lab = deadline_of(term, args).lab
    handed_out = editions.history(term, lab.name)
    given = editions.lab_of(
        term, handed_out[-1] if handed_out else editions.draft(term, lab)
    )
    return doctor.examine(given.number, None, given)


def explain_all(term: Term, student: str) -> int:
    ledger = Ledger(str(term.top))
    whole = Table(term, ledger, books_of(term, ledger))
    for uid in explain.whom(list(whole.books.values()), student):
        for book in whole.books.values():
            explain.say(book, uid)
        terminal.say(
            whole.arithmetic(whole.rows[uid])
            if uid in whole.rows
            else f"{ledger.register.people[uid].name} is no longer "
            "in the class list, and has no work"
        )
    return 0


def joined(term: Term, listed: str | None) -> Table:
    """Validates all deadlines and builds the table, without writing."""
    for each in graded(term.deadlines):
        check_corrected(each)
    ledger = Ledger(str(term.top), Given(listed))
    return Table(
        term,
        ledger,
        {name: book.checked() for name, book in books_of(term, ledger).items()},
    )


def publish(whole: Table) -> None:
    new = whole.ledger.new
    report.keep(whole.ledger, *whole.books.values())
    for name, book in whole.books.items():
        report.publish(whole.ledger, book)
        if new and any(
            row.team not in ("", book.people.kept.teams.get(uid))
            for uid, row in new.rows.items()
        ):
            terminal.say(
                f"lab {name} keeps the teams that it was graded "
                f"with; `{COMMAND} report {name} --roster FILE` "
                "changes them"
            )


def table(term: Term, args: Namespace) -> int:
    with grading_dir.writing(str(term.top)):
        whole = joined(term, args.roster)
        publish(whole)
    print(whole.text())
    for book in whole.books.values():
        changes.of_deadline(book)
    whole.publish()
    print(f"\n{term.top}/index.html\n{term.top}/term.csv")
    return 0


def export_all(term: Term, args: Namespace, system: str) -> int:
    if system not in course_systems.SYSTEMS:
        raise Fatal(
            f"term export {system}: choose from " + ", ".join(course_systems.SYSTEMS)
        )
    with grading_dir.writing(str(term.top)):
        whole = joined(term, args.roster)
        for book in whole.books.values():
            export.check(book, system)
        no_total = (
            "the total is exported when all deadlines are graded"
            + "".join(f"; lab {name} is not" for name in whole.open)
            if whole.open or not whole.books
            else "to export the total, pass its Moodle worksheet with --roster"
            if system == "moodle" and not args.roster
            else ""
        )
        if not no_total:
            export.check(whole.totals(), system, args.column)
        publish(whole)
        for book in whole.books.values():
            export.write(book, system)
            changes.of_deadline(book, system)
        if no_total:
            print(no_total)
        else:
            print(
                *course_systems.fill(system, str(term.top), whole.totals(), args.column)
            )
        whole.publish("" if no_total else system)
    return 0
