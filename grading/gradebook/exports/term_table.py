"""Computes each student's total for a term, from the grades of all deadlines.

The total is the weighted mean of the percentages, over the deadlines that have been
graded and that the student is not excused from. For example, Ann has 30 of 40 points in
a lab of weight 2, and 50 of 50 in a lab of weight 1:

    (2 x 30/40 + 1 x 50/50) / 3 = 83.33 %

Work that was not handed in counts as 0. If a grade is in doubt, which means that it is
withheld until the instructor decides, the total is unknown.

A Book has one deadline's grades, and a uid identifies a student in all books.
`grade.counted` is the attempt that counts, or None. term_reports.py shows the table.
"""
import dataclasses

from grading.formats.people import Person
from grading.gradebook.exports.lms_import import TERM_TOTAL
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.scoring.grades import Attempt, Doubt, Grade, RatedAttempt
from grading.gradebook.scoring.points import Score, format_number
from grading.gradebook.settings.late_rules import LateRules
from grading.gradebook.settings.term_settings import Term
from grading.results.results import Result


@dataclasses.dataclass
class StudentRow:
    """One student's grades and total."""

    person: Person
    grades: dict[str, Grade]  # by the name of the deadline
    weights: dict[str, float]  # of the deadlines that count for this student
    notes: list[str]  # such as "lab 2: excused"
    late_days_left: int
    total: float | None  # percent; None: unknown


def note_on(grade: Grade) -> str:
    """Returns the note beside a grade, or ""."""
    if grade.excused:
        return "excused"
    if grade.doubt:
        return grade.doubt
    if grade.counted is None:
        return "handed in nothing"
    if grade.counted.days_late is None:
        return grade.counted.lateness_text
    return ""


def first_doubt_in(row: StudentRow) -> str:
    """Returns why the first withheld grade of a total is withheld, or ""."""
    for name in row.weights:
        if row.grades[name].doubt:
            return f"lab {name}: {row.grades[name].doubt}"
    return ""


class TermTable:
    """Each student's grades and total."""

    def __init__(
        self,
        term: Term,
        ledger: Ledger,
        books: dict[str, Book],
        weights: dict[str, float],
    ) -> None:
        """Computes the rows. `books` has the graded deadlines, and `weights` has all
        deadlines; both are by the deadline's name."""
        self.weights = weights
        self.term = term
        self.ledger = ledger
        self.books = books
        self.roster = ledger.term_people()
        self.own_free_days, _errors = ledger.own_free_days()  # each book has the errors
        self.maximums = {name: book.maximum for name, book in books.items()}
        self.rows = {uid: self._row(person) for uid, person in self._people().items()}

    # --- computing the rows ---

    def _people(self) -> dict[str, Person]:
        """Returns the enrolled students, and then all others who have a grade."""
        people = {
            uid: person
            for uid, person in self.roster.by_uid.items()
            if uid in self.ledger.enrolled_uids
        }
        for book in self.books.values():
            for uid, grade in book.grades.items():
                people.setdefault(uid, grade.person)
        return people

    def _row(self, person: Person) -> StudentRow:
        """Computes one student's row."""
        grades = {
            name: book.grades.get(person.uid, Grade(person))
            for name, book in self.books.items()
        }
        weights = self._weights(grades)
        days_spent = sum(grade.free_days_used for grade in grades.values())
        entry = self.own_free_days.get(person.uid)
        free_days = entry.value if entry else self.term.late_rules.free_days
        return StudentRow(
            person,
            grades,
            weights,
            notes=self._notes(person, grades),
            late_days_left=max(0, free_days - days_spent),
            total=self._total(person, grades, weights),
        )

    def _weights(self, grades: dict[str, Grade]) -> dict[str, float]:
        """Returns the weights of the deadlines that count: those that are graded, have
        a weight, and are not excused."""
        counted = (name for name, grade in grades.items() if not grade.excused)
        return {name: self.weights[name] for name in counted if self.weights[name]}

    def _total(
        self, person: Person, grades: dict[str, Grade], weights: dict[str, float]
    ) -> float | None:
        """Returns the weighted mean of the percentages, or None if it is unknown. This
        is rule 8 of docs/reference/grading-rules.md.

        If an export has kept another grade in the LMS, that grade counts.
        """
        if not weights or self._is_incomplete(person):
            return None
        weighted_sum = 0.0
        for name, weight in weights.items():
            points = grades[name].final_points
            if points is None:
                return None
            share = points / self.maximums[name]
            weighted_sum += weight * self.books[name].lms_shares.get(person.uid, share)
        return 100 * weighted_sum / sum(weights.values())

    def _is_incomplete(self, person: Person) -> bool:
        """Returns whether a row may lack some of the student's grades. That is so for
        an anonymous participant, unless the term's only graded deadline lists that
        person: Moodle gives such people a new name in each assignment."""
        if not person.is_anonymous:
            return False
        if len(self.books) != 1:
            return True
        (only_book,) = self.books.values()
        return person.uid not in only_book.people.rows

    def _notes(self, person: Person, grades: dict[str, Grade]) -> list[str]:
        """Returns the notes for a row: on the student's enrollment, and on each
        grade."""
        notes = []
        if self.roster.current_roster and person.uid not in self.ledger.enrolled_uids:
            if person.uid in self.roster.by_uid:
                notes.append("no longer on the roster")
            else:
                notes.append("not on the roster")
        for name, grade in grades.items():
            note = note_on(grade)
            if note:
                notes.append(f"lab {name}: {note}")
        return notes

    @property
    def ungraded_deadlines(self) -> list[str]:
        """The names of the deadlines that have a weight, but are not graded yet."""
        return [
            deadline.name
            for deadline in self.term.deadlines
            if self.weights[deadline.name] and deadline.name not in self.books
        ]

    # --- explaining the totals ---

    def summands(self, row: StudentRow) -> dict[str, str]:
        """Returns each deadline's summand of the total, such as {"lab 1": "2 x
        30/40"}."""
        summands = {}
        for name, weight in row.weights.items():
            points = format_number(row.grades[name].final_points, "?")
            maximum = format_number(self.maximums[name])
            summands[f"lab {name}"] = f"{format_number(weight)} x {points}/{maximum}"
        return summands

    def arithmetic(self, row: StudentRow) -> str:
        """Returns the line that shows how a student's total is computed."""
        label = "total so far" if self.ungraded_deadlines else "total"
        weighted_sum = " + ".join(self.summands(row).values())
        weights = format_number(sum(row.weights.values()))
        total = f"{format_number(row.total, '?')} %"
        return f"{row.person.name}, {label}: ({weighted_sum}) / {weights} = {total}"

    # --- exporting the totals ---

    def _why_withheld(self, row: StudentRow) -> str:
        """Returns the reason why a total must not be exported, or "" if it may be."""
        if not row.weights:
            return "no deadline counts"
        if doubt := first_doubt_in(row):
            return doubt
        for name in row.weights:
            if doubt := self.books[name].lms_doubts.get(row.person.uid, ""):
                return f"lab {name}: {doubt}"
        return ""

    def as_book(self) -> Book:
        """Returns the totals in the form of a lab with 100 points, so that the code
        that exports a lab can export them too. Each student gets one made-up
        attempt."""
        term_dir = self.ledger.term_dir
        no_attempts = ReceivedAttempts(self.ledger.journals[term_dir], TERM_TOTAL, [])
        book = Book(
            lab=TERM_TOTAL,
            people=self.roster,
            rules=LateRules(),
            deadline=None,
            directory=term_dir,
            received_attempts=no_attempts,
        )
        for uid, row in self.rows.items():
            if self._is_incomplete(row.person):
                continue
            doubt = self._why_withheld(row)
            total = Grade(row.person, doubts=[Doubt(doubt)] if doubt else [])
            book.grades[uid] = total
            has_work = any(grade.counted for grade in row.grades.values())
            is_kept = any(uid in lab.lms_shares for lab in self.books.values())
            if not (has_work or is_kept or total.doubt):
                continue
            result = Result(uid, row.person.name, title="Lab total")
            attempt = Attempt(result, label=uid, owners=[uid], members=[uid])
            total.counted = RatedAttempt(
                attempt, due=None, days_late=0, free_days_left=0
            )
            percent = self._total(row.person, row.grades, row.weights)
            total.score = Score(
                tests={},
                parts={},
                total=percent,
                part_maximums={},
                maximum=100,
                changes=[],
            )
            book.scored.append((result, total.score))
            book.grades_by_submission[uid] = [total]
        return book
