"""Joins all deadlines into the term's table: TERM/index.html and term.csv.

The total is the weighted mean of the percentages, over the deadlines that have
been graded. Work that was not handed in counts as 0. If work is there and has
no points yet, the total is unknown.
"""
import dataclasses
from collections.abc import Iterator

from grading.grader.base import terminal
from grading.grader.base.text import clean
from grading.grader.exports.course_systems import TOTAL
from grading.grader.formats import datetimes
from grading.grader.formats.people import Index, Person, key_of, spellings
from grading.grader.formats.term_settings import Term
from grading.grader.judging.trees import write_whole
from grading.grader.reports import class_page, markup
from grading.grader.reports.markup import escaped
from grading.grader.scoring import gradebook, points, roster
from grading.grader.scoring.class_scores import Book
from grading.grader.scoring.points import Score, number
from grading.grader.scoring.results import Result


@dataclasses.dataclass
class Row:
    """By the names of deadlines: the work that counts, and its points."""
    person: Person
    work: dict[str, Result] = dataclasses.field(default_factory=dict)
    got: dict[str, float | None] = dataclasses.field(default_factory=dict)
    # Why `got` is None, if the work has a result.
    why: dict[str, str] = dataclasses.field(default_factory=dict)
    notes: list[str] = dataclasses.field(default_factory=list)
    free_days: int = 0  # left
    total: float | None = None  # percent


def authors(book: Book, result: Result) -> Iterator[tuple[str, list[str]]]:
    """The name and keys of everyone for whom a submission counts."""
    if book.roster and book.roster.owners.get(result.name):
        for person in book.roster.members.get(result.name, ()):
            yield person.name, sorted(person.keys)
    else:
        for name, *keys, _ in result.named:
            yield name, [key_of(key) for key in keys if key]


def why_blank(result: Result, score: Score) -> str:
    if result.rejected is not None:
        return "the submission could not be read"
    if score.not_entered:
        return clean(f"manual.csv lacks {', '.join(score.not_entered)}")
    return "some tests could not be judged"


class Table:
    def __init__(self, term: Term, books: dict[str, Book]) -> None:
        """books: of the deadlines that have been graded, by name."""
        self.term, self.books = term, books
        self.roster = roster.read(f"{term.top}/roster.csv")
        people = self.roster.people if self.roster else []
        self.index = Index(people)
        self.rows = {person.row: Row(person) for person in people}
        self.most = {name: max(score.most for _, score in book.scored)
                     for name, book in books.items()}
        # Deadlines with work that may be that of any student without some.
        self.unmatched: set[str] = set()
        for name, book in books.items():
            self._add(name, book)
        for row in self.rows.values():
            self._sum(row)

    def _row_of(self, name: str, keys: list[str]) -> Row:
        found = [p for p in self.index.find(name, keys or [name])
                 if p.row >= 0 or not (keys and p.keys) or p.keys & {*keys}]
        if len(found) == 1:
            return self.rows[found[0].row]
        person = Person(-1 - len(self.rows), name, "".join(keys[:1]),
                        set(keys), spellings(name))
        self.index.add(person)
        return self.rows.setdefault(person.row, Row(
            person, notes=["not in the class list"] * bool(self.roster)))

    def _add(self, name: str, book: Book) -> None:
        for result, score in sorted(book.scored,
                                    key=lambda one: roster.order(one[0])):
            for author in authors(book, result):
                row = self._row_of(*author)
                row.work[name] = result
                row.got[name] = points.exported(result, score)
                row.why[name] = why_blank(result, score)
                if book.late[result.name].days is None:
                    row.notes.append(f"lab {name}: days late are unknown")
                if self.roster and row.person.row < 0:
                    self.unmatched.add(name)
        for author in [(p.name, sorted(p.keys)) for p in book.roster.waiting] \
                if book.roster else [one for result in book.waiting
                                     for one in authors(book, result)]:
            self._row_of(*author).got.setdefault(name, None)

    def _sum(self, row: Row) -> None:
        weights = {each.name: each.weight for each in self.term.deadlines
                   if each.name in self.books and each.weight}
        for name in self.books:
            if name in row.got:
                note = row.why.get(name, "not graded yet") \
                    if row.got[name] is None else ""
            elif name in self.unmatched:
                row.got[name] = None
                note = "a submission matches no student: see who.csv"
            else:
                row.got[name], note = 0, "handed in nothing"
            row.notes += [f"lab {name}: {note}"] * bool(note)
        row.free_days = max(0, self.term.free_days - sum(
            self.books[name].free_days(result)
            for name, result in row.work.items()))
        if weights and None not in map(row.got.get, weights):
            row.total = 100 * sum(
                weight * (row.got[name] or 0) / self.most[name]
                for name, weight in weights.items()) / sum(weights.values())

    @property
    def open(self) -> list[str]:
        """The deadlines that the total does not have yet."""
        return [each.name for each in self.term.deadlines
                if each.weight and each.name not in self.books]

    def titles(self) -> list[str]:
        return [*(gradebook.column(f"lab {d.name}", self.most.get(d.name))
                  for d in self.term.deadlines),
                "percent" + " so far" * bool(self.open), "free days left"]

    def values(self, row: Row) -> list[float | None]:
        return [*(row.got.get(each.name) for each in self.term.deadlines),
                row.total, row.free_days]

    def text(self) -> str:
        weights = [number(each.weight) for each in self.term.deadlines]
        return "\n".join(terminal.table(terminal.Row("", self.titles()), [
            terminal.Row("weight", [*weights, "", ""]),
            *(terminal.Row(row.person.name, [*map(number, self.values(row))],
                           "; ".join(row.notes))
              for row in self.rows.values())]))

    def _html_row(self, row: Row) -> str:
        cells = list(map(class_page.number_cell, self.values(row)))
        for at, name in enumerate(each.name for each in self.term.deadlines):
            if name in row.work:
                cells[at] = class_page.number_cell(
                    row.got[name],
                    href=f"grades/lab{name}/pages/{row.work[name].name}.html")
        notes = "".join(f'<br><span class="dim">{escaped(note)}</span>'
                        for note in row.notes)
        return (f'<tr><td data-key="{escaped(row.person.name)}">'
                f'{markup.name(row.person.name)} <span class="dim">'
                f"{escaped(row.person.id)}</span>{notes}</td>"
                f"{''.join(cells)}</tr>")

    def page(self) -> bytes:
        deadlines = "".join(
            "<tr><td>" + (f'<a href="grades/lab{d.name}/index.html">lab '
                          f"{d.name}</a>" if d.name in self.books else
                          f"lab {d.name}: not graded yet") +
            f"</td><td>{datetimes.said(d.due)}</td>"
            f"{class_page.number_cell(d.weight)}</tr>"
            for d in self.term.deadlines)
        head = "".join(f'<th class="n">{t}</th>' for t in self.titles())
        return markup.page(self.term.name, [
            f"<h1>{markup.name(self.term.name)}</h1><h2>Deadlines</h2>",
            '<table><tr><th>assignment</th><th>due</th><th class="n">weight'
            f"</th></tr>{deadlines}</table><h2>Students</h2>",
            '<div style="overflow-x:auto"><table class="sortable"><thead><tr>'
            f"<th>student</th>{head}</tr></thead><tbody>",
            *map(self._html_row, self.rows.values()),
            "</tbody></table></div>"], class_page.STYLE, class_page.SCRIPT)

    def write(self) -> None:
        write_whole(f"{self.term.top}/index.html", self.page())
        write_whole(f"{self.term.top}/term.csv", gradebook.as_csv(
            [["student", "id", *self.titles(), "note"]] +
            [[gradebook.cell(row.person.name), gradebook.cell(row.person.id),
              *map(number, self.values(row)), "; ".join(row.notes)]
             for row in self.rows.values()]))

    def totals(self) -> Book:
        """For an export, as if they were a lab of 100 points."""
        book = Book(TOTAL, [], {}, {}, self.roster, [])
        for at, row in self.rows.items():
            if self.roster and at >= 0 and (row.work or row.total is None):
                result = self.roster.work[at] = Result(
                    str(at), row.person.name, title="Lab total")
                book.scored.append(
                    (result, Score({}, {}, row.total, {}, 100, [])))
        return book
