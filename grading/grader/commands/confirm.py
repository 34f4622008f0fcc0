"""`grade confirm`: resolves doubts by declaring that the grade is right as it is.

Lines that may be outdated then hold for today's facts, and evidence of an
upload or an extension that no longer exists is ignored.
"""
from grading.grader.base import terminal
from grading.grader.base.errors import Fatal
from grading.grader.ledger import decisions, line_memory
from grading.grader.ledger.book import Book
from grading.grader.ledger.class_scores import Ledger
from grading.grader.records import grading_dir, results
from grading.grader.reports import derivation, report
from grading.grader.scoring.grades import Grade

EVERYONE = "*"


def confirm(out: str, lab: str, students: list[str]) -> None:
    if lab not in results.labs(out):
        raise Fatal(f"lab {lab} was not graded into {out}")
    with grading_dir.writing(out):
        book = Ledger(out).book(out, lab).checked()
        grades = {
            grade.person.uid: grade
            for student in students
            for grade in confirmable(book, student)
        }
        for grade in grades.values():
            book.memory.lines |= grade.confirmable.lines
            book.memory.dismissed += grade.confirmable.evidence
        book.memory.dismissed = sorted(set(book.memory.dismissed))
        line_memory.save(out, book.memory)
        for grade in grades.values():
            terminal.say(*description(book, grade))
        report.show(report.again(out, lab), [])


def confirmable(book: Book, student: str) -> list[Grade]:
    """Returns the grades that this name stands for; raises Fatal if none can be
    confirmed. EVERYONE confirms only lines, and never dismisses an upload."""
    if student == EVERYONE:
        grades = [grade for grade in book.grades.values() if grade.confirmable.lines]
        if not grades:
            raise Fatal(f"confirm: no line of lab {book.name} is in doubt")
        return grades
    reader = decisions.Reader(book, book.attempts, [])
    uids = reader.whom("confirm", student, f"lab {book.name}")
    named = [book.grades[uid] for uid in uids if uid in book.grades]
    grades = [g for g in named if g.confirmable.lines or g.confirmable.evidence]
    if grades:
        return grades
    for grade in named:
        if grade.doubt:
            raise Fatal(f'confirm: "{student}" needs another remedy: {grade.doubt}')
    raise Fatal(f'confirm: the grade of "{student}" is not in doubt')


def description(book: Book, grade: Grade) -> list[str]:
    name = book.people.shown(grade.person)
    if grade.confirmable.evidence:
        reason, _, _ = grade.confirmable.text.rpartition(": ")
        return [f'confirmed for {name}: ignoring the doubt "{reason}"']
    lines = [line for line in grade.decisions if line.key in grade.confirmable.lines]
    return [f"confirmed for {name}: {derivation.decision(line)}" for line in lines]
