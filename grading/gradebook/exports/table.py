"""Joins all deadlines into the term's table: TERM/index.html and term.csv.

The total is the weighted mean of the percentages, over the deadlines that have
been graded and that the student is not excused from. Work that was not handed
in counts as 0. If work is there and has no points yet, the total is unknown.
"""
import dataclasses
import datetime
import os

from grading.formats import datetimes
from grading.formats.people import Person
from grading.gradebook.exports.course_systems import TOTAL, UNGRADED_WORK
from grading.gradebook.exports.grade_column import is_ungraded_attempt
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.deadline_people import DeadlinePeople
from grading.gradebook.ledger.teams import Teams
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.records.events import LegacyState
from grading.gradebook.reports import changes, class_page, gradebook, markup
from grading.gradebook.reports.markup import escaped
from grading.gradebook.scoring.doubts import OTHER_GRADE
from grading.gradebook.scoring.grades import Attempt, Doubt, Grade, RatedAttempt
from grading.gradebook.scoring.points import Score, format_number
from grading.gradebook.settings.late_rules import LateRules
from grading.gradebook.settings.term_settings import Deadline, Term
from grading.results.results import Result
from grading.support import terminal
from grading.support.storage import write_whole

SOURCES = "the total rests on these downloads, and lacks later changes in the LMS:"
NOT_CHARGED = (
    "Canvas may deduct for late work: import the lab's points, and export again with a "
    "new gradebook; if it has deducted all, set the total to 0"
)


@dataclasses.dataclass
class Row:
    """One student's row."""

    person: Person
    grades: dict[str, Grade]  # by the name of the deadline
    weights: dict[str, float]  # of the deadlines that count for this student
    notes: list[str]
    free_days: int  # the late days that the student has left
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


def doubt_of_grades(row: Row) -> str:
    """Returns why the first withheld grade of a total is withheld, or ""."""
    for name in row.weights:
        if row.grades[name].doubt:
            return f"lab {name}: {row.grades[name].doubt}"
    return ""


class Table:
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
        self.term, self.ledger, self.books = term, ledger, books
        self.roster = DeadlinePeople(
            ledger.term_dir, ledger.enrollment, LegacyState(), [Teams({})]
        )
        self.maximums = {
            name: max(score.maximum for _, score in book.scored)
            for name, book in books.items()
        }
        self.rows = {uid: self._row(person) for uid, person in self._people().items()}

    # --- computing the rows ---

    def _people(self) -> dict[str, Person]:
        """Returns the listed students, and then all others who have a grade."""
        people = {
            uid: person
            for uid, person in self.roster.by_uid.items()
            if uid in self.ledger.enrolled_uids
        }
        for book in self.books.values():
            for uid, grade in book.grades.items():
                people.setdefault(uid, grade.person)
        return people

    def _row(self, person: Person) -> Row:
        grades = {
            name: book.grades.get(person.uid, Grade(person))
            for name, book in self.books.items()
        }
        weights = self._weights(grades)
        days_spent = sum(grade.free_days_used for grade in grades.values())
        return Row(
            person,
            grades,
            weights,
            notes=self._notes(person, grades),
            free_days=max(0, self.term.late_rules.free_days - days_spent),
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
        """Returns the weighted mean of the percentages (rule 8), or None if it is
        unknown. Missing work counts as 0. If an export has found that Canvas deducted
        for late work, the reduced points count."""
        if not weights or self._is_incomplete(person):
            return None
        weighted_sum = 0.0
        for name, weight in weights.items():
            points = grades[name].final_points
            if points is None:
                return None
            charged = self.books[name].lms_late_shares.get(person.uid)
            share = points / self.maximums[name] if charged is None else charged
            weighted_sum += weight * share
        return 100 * weighted_sum / sum(weights.values())

    def _is_incomplete(self, person: Person) -> bool:
        """Returns whether a row may lack some of the student's grades. An anonymous
        participant is known in only one deadline."""
        has_rows = [person.uid in book.people.rows for book in self.books.values()]
        return person.is_anonymous and has_rows != [True]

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
    def open(self) -> list[str]:
        """The names of the deadlines that have a weight, but are not graded yet."""
        return [
            deadline.name
            for deadline in self.term.deadlines
            if self.weights[deadline.name] and deadline.name not in self.books
        ]

    # --- showing the rows ---

    def terms(self, row: Row) -> dict[str, str]:
        """Returns each deadline's summand of the total, such as {"lab 1": "2 x
        30/40"}."""
        terms = {}
        for name, weight in row.weights.items():
            points = format_number(row.grades[name].final_points, "?")
            maximum = format_number(self.maximums[name])
            terms[f"lab {name}"] = f"{format_number(weight)} x {points}/{maximum}"
        return terms

    def arithmetic(self, row: Row) -> str:
        """Returns the line that shows how a student's total is computed."""
        label = "total so far" if self.open else "total"
        weighted_sum = " + ".join(self.terms(row).values())
        weights = format_number(sum(row.weights.values()))
        total = f"{format_number(row.total, '?')} %"
        return f"{row.person.name}, {label}: ({weighted_sum}) / {weights} = {total}"

    def source_of(self, book: Book) -> str:
        """Returns the names and times of the files that a deadline's grades rest on:
        each submission's last download, and the roster."""
        # By submission; a label is NAME@HASH.
        last_download = {
            label.rpartition("@")[0]: (arrival.paths[0], arrival.seen)
            for arrival in book.received_attempts.arrivals
            for label in arrival.labels
            if arrival.paths
        }
        # Pairs of a path and a time, oldest first.
        inputs = sorted(set(last_download.values()), key=lambda pair: pair[1])
        if sheet := book.people.current_roster:
            inputs.append((sheet.path, sheet.event.time or sheet.event.saved_ns / 1e9))
        names = [
            f"{os.path.basename(path)} "
            f"({datetime.datetime.fromtimestamp(time, self.term.zone):%F %R})"
            for path, time in inputs
        ]
        return " and ".join(names) or "an unrecorded download"

    def sources(self) -> list[str]:
        """Returns a heading and each graded deadline's source_of(); [] if none is
        graded."""
        lines = [
            f"  lab {name}: {self.source_of(book)}" for name, book in self.books.items()
        ]
        return [SOURCES, *lines] if lines else []

    def titles(self) -> list[str]:
        """Returns the titles of the columns that hold numbers."""
        labs = [
            gradebook.column(f"lab {deadline.name}", self.maximums.get(deadline.name))
            for deadline in self.term.deadlines
        ]
        total = "percent so far" if self.open else "percent"
        return [*labs, total, "free days left"]

    def values(self, row: Row) -> list[float | None]:
        """Returns a row's numbers, in the order of titles()."""
        points = []
        for deadline in self.term.deadlines:
            grade = row.grades.get(deadline.name)
            points.append(grade.final_points if grade else None)
        return [*points, row.total, row.free_days]

    def text(self) -> str:
        """Formats the table for the terminal."""
        weights = [
            format_number(self.weights[deadline.name])
            for deadline in self.term.deadlines
        ]
        titles = self.titles()
        if not self.term.late_rules.free_days:
            titles.pop()  # "free days left"
        rows = [terminal.Row("weight", [*weights, "", ""][: len(titles)])]
        for row in self.rows.values():
            cells = [format_number(value) for value in self.values(row)[: len(titles)]]
            rows.append(terminal.Row(row.person.name, cells, "; ".join(row.notes)))
        if terminal.is_too_long(len(rows)):
            with_total = sum(row.total is not None for row in self.rows.values())
            return f"{len(self.rows)} students, {with_total} of them with a total"
        return "\n".join(terminal.table(terminal.Row("", titles), rows))

    def _html_row(self, row: Row) -> str:
        cells = [class_page.number_cell(value) for value in self.values(row)]
        for column, deadline in enumerate(self.term.deadlines):
            grade = row.grades.get(deadline.name)
            if grade and grade.result and not grade.excused:
                page = f"grades/lab{deadline.name}/pages/{grade.result.name}.html"
                cells[column] = class_page.number_cell(grade.final_points, href=page)
        notes = "".join(
            f'<br><span class="dim">{escaped(note)}</span>' for note in row.notes
        )
        return (
            f'<tr><td data-key="{escaped(row.person.name)}">'
            f'{markup.name(row.person.name)} <span class="dim">'
            f"{escaped(row.person.id)}</span>{notes}</td>"
            f"{''.join(cells)}</tr>"
        )

    def _html_deadline(self, deadline: Deadline) -> str:
        name = deadline.name
        if name in self.books:
            title = f'<a href="grades/lab{name}/index.html">lab {name}</a>'
        else:
            title = f"lab {name}: not graded yet"
        return (
            f"<tr><td>{title}</td><td>{datetimes.said(deadline.due)}</td>"
            f"{class_page.number_cell(self.weights[deadline.name])}</tr>"
        )

    def _html_sources(self) -> str:
        lines = [escaped(markup.capital(line.strip())) for line in self.sources()]
        return f'<p class="dim">{"<br>".join(lines)}</p>'

    def page(self) -> bytes:
        """Renders TERM/index.html."""
        deadlines = "".join(map(self._html_deadline, self.term.deadlines))
        head = "".join(f'<th class="n">{title}</th>' for title in self.titles())
        return markup.page(
            self.term.name,
            [
                markup.header(["All grades"], self.term.name),
                "<h2>Deadlines</h2>",
                '<table><tr><th>assignment</th><th>due</th><th class="n">weight'
                f"</th></tr>{deadlines}</table><h2>Students</h2>",
                '<div style="overflow-x:auto"><table class="sortable"><thead><tr>'
                f"<th>student</th>{head}</tr></thead><tbody>",
                *map(self._html_row, self.rows.values()),
                "</tbody></table></div>",
                self._html_sources(),
                class_page.written_by(),
            ],
            class_page.STYLE,
            class_page.SCRIPT,
        )

    def _csv(self) -> bytes:
        lines = [["student", "id", *self.titles(), "note"]]
        for row in self.rows.values():
            lines.append(
                [
                    gradebook.cell(row.person.name),
                    gradebook.cell(row.person.id),
                    *map(format_number, self.values(row)),
                    "; ".join(row.notes),
                ]
            )
        return gradebook.as_csv(lines)

    def _as_shown(self, row: Row) -> changes.Shown:
        """Returns a total with its inputs, in the form that changes.py compares."""
        facts = {f"lab {deadline.name}": "" for deadline in self.term.deadlines}
        facts |= self.terms(row)
        facts[changes.DOUBT] = doubt_of_grades(row)
        name = self.roster.display_name(row.person)
        return changes.Shown(name, format_number(row.total, "unknown"), "100", facts)

    def publish(self, exporting: str = "") -> None:
        """Writes index.html and term.csv, and announces the totals that have changed.

        exporting: the format that is being written from these totals, if any.
        """
        write_whole(f"{self.term.directory}/index.html", self.page())
        write_whole(f"{self.term.directory}/term.csv", self._csv())
        totals = {uid: self._as_shown(row) for uid, row in self.rows.items()}
        changes.announce(str(self.term.directory), totals, "total: ", exporting)

    # --- exporting the totals ---

    def _doubt(self, row: Row) -> str:
        """Returns the reason why a total must not be exported, or "" if it may be."""
        if not row.weights:
            return "no deadline counts"
        if doubt := doubt_of_grades(row):
            return doubt
        for name in row.weights:
            cell = self.books[name].lms_conflicts.get(row.person.uid, "")
            if is_ungraded_attempt(cell):
                return f"lab {name}: {UNGRADED_WORK}"
            if (
                not cell
                and self.books[name].lms_late_shares.get(row.person.uid, 0) is None
            ):
                return f"lab {name}: {NOT_CHARGED}"
            if cell:
                fact = f'lab {name}: the roster has "{cell}"'
                return OTHER_GRADE.format(fact=fact, then="or empty the cell")
        return ""

    def totals(self) -> Book:
        """Returns the totals as the Book of a lab with 100 points, for an export."""
        home = self.ledger.term_dir
        no_attempts = ReceivedAttempts(self.ledger.journals[home], TOTAL, [])
        book = Book(TOTAL, self.roster, LateRules(), None, home, no_attempts)
        for uid, row in self.rows.items():
            if self._is_incomplete(row.person):
                continue
            doubt = self._doubt(row)
            total = Grade(row.person, doubts=[Doubt(doubt)] if doubt else [])
            book.grades[uid] = total
            has_work = any(grade.counted for grade in row.grades.values())
            if not has_work and not total.doubt:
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
