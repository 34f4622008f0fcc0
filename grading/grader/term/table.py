"""Joins all deadlines into the term's table: TERM/index.html and term.csv.

The total is the weighted mean of the percentages, over the deadlines that have
been graded and that the student is not excused from. Work that was not handed
in counts as 0. If work is there and has no points yet, the total is unknown.
"""
import dataclasses

from grading.grader.base import terminal
from grading.grader.exports.course_systems import TOTAL
from grading.grader.formats import datetimes
from grading.grader.formats.late_rules import Rules
from grading.grader.formats.people import Person
from grading.grader.formats.term_settings import Term
from grading.grader.judging.trees import write_whole
from grading.grader.records.results import Result
from grading.grader.reports import changes, class_page, gradebook, markup
from grading.grader.reports.markup import escaped
from grading.grader.scoring.book import Book
from grading.grader.scoring.class_scores import Ledger
from grading.grader.scoring.grades import Attempt, Grade, Rated
from grading.grader.scoring.points import Score, number
from grading.grader.scoring.roster import Kept, Roster


@dataclasses.dataclass
class Row:
    """One student's row. grades, weights: by the name of the deadline."""

    person: Person
    grades: dict[str, Grade]
    weights: dict[str, float]
    notes: list[str]
    free_days: int  # left
    total: float | None = None  # percent


def note_on(grade: Grade) -> str:
    return (
        "excused"
        if grade.excused
        else grade.doubt
        or (
            "handed in nothing"
            if not grade.counted
            else "days late are unknown" * (grade.counted.days is None)
        )
    )


class Table:
    def __init__(self, term: Term, ledger: Ledger, books: dict[str, Book]) -> None:
        """books: the graded deadlines, by name."""
        self.term, self.ledger, self.books = term, ledger, books
        listed = ledger.lists.get(ledger.home)
        self.roster = Roster(
            ledger.home, ledger.register, Kept(), listed, None, ledger.listed
        )
        self.most = {
            name: max(score.most for _, score in book.scored)
            for name, book in books.items()
        }
        people = {
            uid: one for uid, one in self.roster.people.items() if uid in ledger.listed
        }
        for book in books.values():
            for uid, grade in book.grades.items():
                people.setdefault(uid, grade.person)
        self.rows = {uid: self._row(one) for uid, one in people.items()}

    def _row(self, person: Person) -> Row:
        grades = {
            name: book.grades.get(person.uid) or Grade(person)
            for name, book in self.books.items()
        }
        notes = [
            f"lab {name}: {note}"
            for name, grade in grades.items()
            if (note := note_on(grade))
        ]
        if self.roster.sheet and person.uid not in self.ledger.listed:
            notes.insert(
                0,
                "no longer in the class list"
                if person.uid in self.roster.people
                else "not in the class list",
            )
        row = Row(
            person,
            grades,
            {
                each.name: each.weight
                for each in self.term.deadlines
                if each.name in grades and each.weight and not grades[each.name].excused
            },
            notes,
            max(
                0,
                self.term.late.free_days
                - sum(grade.spent for grade in grades.values()),
            ),
        )
        if row.weights and all(grades[name].points is not None for name in row.weights):
            row.total = (
                100
                * sum(
                    weight * (grades[name].points or 0) / self.most[name]
                    for name, weight in row.weights.items()
                )
                / sum(row.weights.values())
            )
        return row

    def terms(self, row: Row) -> dict[str, str]:
        return {
            f"lab {name}": f"{number(weight)} x "
            f"{number(row.grades[name].points, '?')}/"
            f"{number(self.most[name])}"
            for name, weight in row.weights.items()
        }

    def arithmetic(self, row: Row) -> str:
        return (
            f"{row.person.name}, total{' so far' * bool(self.open)}: ("
            + " + ".join(self.terms(row).values())
            + f") / {number(sum(row.weights.values()))} = "
            f"{number(row.total, '?')} %"
        )

    @property
    def open(self) -> list[str]:
        """The weighted deadlines that have not been graded yet."""
        return [
            each.name
            for each in self.term.deadlines
            if each.weight and each.name not in self.books
        ]

    def titles(self) -> list[str]:
        return [
            *(
                gradebook.column(f"lab {d.name}", self.most.get(d.name))
                for d in self.term.deadlines
            ),
            "percent" + " so far" * bool(self.open),
            "free days left",
        ]

    def values(self, row: Row) -> list[float | None]:
        return [
            *(
                row.grades[each.name].points if each.name in row.grades else None
                for each in self.term.deadlines
            ),
            row.total,
            row.free_days,
        ]

    def text(self) -> str:
        weights = [number(each.weight) for each in self.term.deadlines]
        return "\n".join(
            terminal.table(
                terminal.Row("", self.titles()),
                [
                    terminal.Row("weight", [*weights, "", ""]),
                    *(
                        terminal.Row(
                            row.person.name,
                            [*map(number, self.values(row))],
                            "; ".join(row.notes),
                        )
                        for row in self.rows.values()
                    ),
                ],
            )
        )

    def _html_row(self, row: Row) -> str:
        cells = list(map(class_page.number_cell, self.values(row)))
        for at, name in enumerate(each.name for each in self.term.deadlines):
            grade = row.grades.get(name)
            if grade and grade.result and not grade.excused:
                cells[at] = class_page.number_cell(
                    grade.points,
                    href=f"grades/lab{name}/pages/{grade.result.name}.html",
                )
        notes = "".join(
            f'<br><span class="dim">{escaped(note)}</span>' for note in row.notes
        )
        return (
            f'<tr><td data-key="{escaped(row.person.name)}">'
            f'{markup.name(row.person.name)} <span class="dim">'
            f"{escaped(row.person.id)}</span>{notes}</td>"
            f"{''.join(cells)}</tr>"
        )

    def page(self) -> bytes:
        deadlines = "".join(
            "<tr><td>"
            + (
                f'<a href="grades/lab{d.name}/index.html">lab ' f"{d.name}</a>"
                if d.name in self.books
                else f"lab {d.name}: not graded yet"
            )
            + f"</td><td>{datetimes.said(d.due)}</td>"
            f"{class_page.number_cell(d.weight)}</tr>"
            for d in self.term.deadlines
        )
        head = "".join(f'<th class="n">{t}</th>' for t in self.titles())
        return markup.page(
            self.term.name,
            [
                f"<h1>{markup.name(self.term.name)}</h1><h2>Deadlines</h2>",
                '<table><tr><th>assignment</th><th>due</th><th class="n">weight'
                f"</th></tr>{deadlines}</table><h2>Students</h2>",
                '<div style="overflow-x:auto"><table class="sortable"><thead><tr>'
                f"<th>student</th>{head}</tr></thead><tbody>",
                *map(self._html_row, self.rows.values()),
                "</tbody></table></div>",
            ],
            class_page.STYLE,
            class_page.SCRIPT,
        )

    def publish(self, exporting: str = "") -> None:
        """Writes the table, and announces the totals that have changed."""
        write_whole(f"{self.term.top}/index.html", self.page())
        write_whole(
            f"{self.term.top}/term.csv",
            gradebook.as_csv(
                [["student", "id", *self.titles(), "note"]]
                + [
                    [
                        gradebook.cell(row.person.name),
                        gradebook.cell(row.person.id),
                        *map(number, self.values(row)),
                        "; ".join(row.notes),
                    ]
                    for row in self.rows.values()
                ]
            ),
        )
        nothing = {f"lab {each.name}": "" for each in self.term.deadlines}
        changes.announce(
            str(self.term.top),
            {
                uid: changes.Shown(
                    self.roster.shown(row.person),
                    number(row.total, "unknown"),
                    "100",
                    nothing | self.terms(row),
                )
                for uid, row in self.rows.items()
            },
            "total: ",
            exporting,
        )

    def _doubt(self, row: Row) -> str:
        """Says why a total must not be exported; "" if it may be."""
        for name in row.weights:
            if row.grades[name].doubt:
                return f"lab {name}: {row.grades[name].doubt}"
            if there := self.books[name].entered.get(row.person.uid):
                return (
                    f'lab {name}: the class list has "{there}": enter '
                    'that total or "excused" in overrides.csv, or empty '
                    "the cell"
                )
        return "" if row.weights else "no deadline counts"

    def totals(self) -> Book:
        """Presents the totals as a lab of 100 points, for an export."""
        book = Book(TOTAL, self.roster, Rules(), None, str(self.term.top))
        for uid, row in self.rows.items():
            grade = book.grades[uid] = Grade(row.person, doubt=self._doubt(row))
            if grade.doubt or any(one.counted for one in row.grades.values()):
                result = Result(uid, row.person.name, title="Lab total")
                grade.counted = Rated(Attempt(result, uid, [uid], [uid]), None, 0, 0)
                grade.score = Score({}, {}, row.total, {}, 100, [])
                book.scored.append((result, grade.score))
                book.members[uid] = [grade]
        return book
