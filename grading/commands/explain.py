"""`grade explain`: shows the instructor how one student's grade was computed.

For each deadline, it prints the entries of the instructor's CSV files that concern the
student, the student's attempts (uploads), the arithmetic, and any reason why the grade
is withheld. gradebook/reports/derivation.py has the wording.

A Book has one deadline's grades, and a uid identifies a student in it.
"""
import glob

from grading.commands.directories import open_existing
from grading.commands.term.opening import table_of
from grading.gradebook.ledger import student_names
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.student_ledger import StudentLedger
from grading.gradebook.records import attempts, grading_dir
from grading.gradebook.reports import changes, derivation, shown_grades
from grading.gradebook.settings.term_settings import Term
from grading.results import results
from grading.support import terminal
from grading.support.errors import Fatal


def print_grade(book: Book, uid: str) -> None:
    """Prints how a student's grade for one deadline was computed."""
    grade = book.grades.get(uid)
    if grade is None:
        return
    current = shown_grades.format_grade(book, grade)
    last_reported = shown_grades.last_shown(book).grades
    previous = last_reported.get(shown_grades.stored_uid(book, uid), current)
    lines = [derivation.describe_decision(decision) for decision in grade.decisions]
    if entry := book.own_free_days.get(uid):
        lines.append(f"{entry.location}: free days {entry.value}, for the whole term")
    lines += derivation.explain_grade(book, grade, [grade])
    if grade.score:
        lines += [f"not exported: {doubt.text}" for doubt in grade.doubts]
    if change := changes.change_of_points(previous, current):
        lines.append(f"changed since the last report: {change}")
    lines += [f"ignored: {error}" for error in book.errors]
    terminal.say(f"{current.name}, lab {book.name}: {current}")
    terminal.say(*(f"  {line}" for line in lines))


def explain_all(term: Term, student: str) -> int:
    """Explains a student's grades in all deadlines of a term, and the total."""
    labs = {
        deadline.directory: deadline.lab_number
        for deadline in term.deadlines
        if results.any_in(deadline.directory)
    }
    ledger = StudentLedger(str(term.directory), student, labs)
    term_table = table_of(term, ledger)
    books = list(term_table.books.values())
    for uid in student_names.uids_of(books, "explain", student):
        for book in books:
            print_grade(book, uid)
        if uid in term_table.rows:
            terminal.say(term_table.arithmetic(term_table.rows[uid]))
        else:
            name = ledger.enrollment.registry.people[uid].name
            terminal.say(f"{name} is no longer on the roster, and has no work")
    return 0


def explain(requested_directory: str | None, student: str) -> int:
    """Explains a student's grades outside a term, and returns the exit status. Reads
    all default grading directories if the instructor has not requested one with
    --out."""
    if requested_directory:
        directories = [requested_directory]
    else:
        directories = sorted(
            glob.glob(f"{glob.escape(grading_dir.DEFAULT_PARENT)}/lab*")
        )
    for directory in directories:
        open_existing(directory)
    books = [
        StudentLedger(directory, student, {directory: lab}).book(directory, lab)
        for directory in directories
        for lab in attempts.graded_labs(directory)
    ]
    # This raises Fatal if no lab knows the name.
    student_names.uids_of(books, "explain", student)
    for book in books:
        try:
            uids = student_names.uids_of([book], "explain", student)
        except Fatal:  # the name does not resolve in this lab, but in another
            continue
        for uid in uids:
            print_grade(book, uid)
    return 0
