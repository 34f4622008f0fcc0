"""`grade confirm`: declares that a withheld grade is right as it is.

The command marks the instructor's stale decisions as valid. It also dismisses evidence
that speaks against the grade, such as an upload that the LMS no longer has.
"""
from grading.commands import report
from grading.gradebook.ledger import decision_history, decision_reader
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.records import attempts, grading_dir
from grading.gradebook.records.events import DoubtsConfirmed
from grading.gradebook.reports import derivation
from grading.gradebook.scoring.grades import Doubt, Grade
from grading.support import terminal
from grading.support.errors import Fatal

EVERYONE = "*"


def confirm(out: str, lab: str, students: list[str]) -> None:
    """Records the confirmation in the journal, and writes the reports again."""
    if lab not in attempts.graded_labs(out):
        raise Fatal(f"lab {lab} was not graded into {out}")
    with grading_dir.lock_for_writing(out):
        ledger = Ledger(out)
        book = ledger.book(out, lab).require_valid()
        by_uid: dict[str, list[Doubt]] = {}
        for student in students:
            by_uid |= confirmable_doubts(book, student)
        all_doubts = [doubt for doubts in by_uid.values() for doubt in doubts]
        lines = {
            key: facts for doubt in all_doubts for key, facts in doubt.new_bases.items()
        }
        evidence = sorted({id_ for doubt in all_doubts for id_ in doubt.evidence})
        journal = book.received_attempts.journal
        decision_history.record(journal, book.history)
        journal.add(
            DoubtsConfirmed(decision_history.changed_facts({}, lines), evidence)
        )
        ledger.save()
        for uid, doubts in by_uid.items():
            for doubt in doubts:
                terminal.say(*describe_confirmation(book, book.grades[uid], doubt))
        report.show(report.again(out, lab), [])


def confirmable_doubts(book: Book, student: str) -> dict[str, list[Doubt]]:
    """Returns the doubts that can be confirmed for a student or team, by uid, and
    raises Fatal if there are none. For EVERYONE, it returns only the doubts about stale
    decisions, so that no upload is dismissed unseen."""
    if student == EVERYONE:
        doubts = {
            uid: [doubt for doubt in grade.confirmable_doubts if doubt.new_bases]
            for uid, grade in book.grades.items()
        }
        if not any(doubts.values()):
            raise Fatal(f"confirm: no entry of lab {book.name} is in doubt")
        return {uid: stale for uid, stale in doubts.items() if stale}
    grades = decision_reader.grades_of([book], "confirm", student)
    if any(grade.confirmable_doubts for grade in grades):
        return {grade.person.uid: grade.confirmable_doubts for grade in grades}
    for grade in grades:
        if grade.doubt:
            raise Fatal(f'confirm: "{student}" needs another remedy: {grade.doubt}')
    raise Fatal(f'confirm: the grade of "{student}" is not in doubt')


def describe_confirmation(book: Book, grade: Grade, doubt: Doubt) -> list[str]:
    """Returns the lines that tell the instructor what was confirmed."""
    name = book.people.display_name(grade.person)
    if doubt.evidence:
        reason, _, _ = doubt.text.partition(": ")
        return [f'confirmed for {name}: ignoring the doubt "{reason}"']
    lines = [line for line in grade.decisions if line.key in doubt.new_bases]
    return [
        f"confirmed for {name}: {derivation.describe_decision(line)}" for line in lines
    ]
