"""Keeps a term's class lists, and opens the book of each deadline.

    roster.csv      who is in the class: class_list.py
    teams.json      a deadline's teams: roster.py

deadline_reader.py reads a deadline's other files. A Ledger writes nothing until
keep() stores what it has learned.
"""
import json
import os
import typing
from collections.abc import Iterable

from grading.formats.people import Person
from grading.gradebook.ledger import (
    disputes,
    free_days,
    lateness,
    line_memory,
    point_files,
    roster,
    uploads,
)
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.deadline_reader import DeadlineReader
from grading.gradebook.ledger.roster import Kept, Roster
from grading.gradebook.lists import class_list
from grading.gradebook.lists.class_list import ClassList, Register
from grading.gradebook.records import downloads
from grading.gradebook.records.attempts import BEGUN
from grading.gradebook.settings import term_settings
from grading.results import results
from grading.results.results import Result
from grading.support.errors import Fatal
from grading.support.storage import write_changed, write_whole

FILES = (
    point_files.OVERRIDES,
    "late.csv",
    class_list.FILE,
    class_list.WHO,
    point_files.MANUAL,
)
# The grader's files that a deadline's grades depend on, besides the attempts.
RECORDS = (
    roster.FILE,
    uploads.FILE,
    line_memory.FILE,
    BEGUN,
    downloads.WITHDRAWING,
)


class Given(typing.NamedTuple):
    """The --roster option."""

    path: str | None = None
    out: str = ""  # the grading directory that it applies to; "": the whole term
    command: str = ""

    @property
    def sets_teams(self) -> bool:
        return self.command in ("grade", "report")

    @property
    def corrects(self) -> bool:
        """Whether the list replaces the owners that a wrong one has given."""
        return self.command == "report"


class Ledger:
    """The grades of a term, or of one grading directory outside a term. place:
    that directory, or any in the term. A caller of keep() must hold
    grading_dir.writing() from before it creates the ledger."""

    def __init__(self, place: str, given: Given = Given()) -> None:
        self.given = given
        self.term = term_settings.around(place)
        self.deadlines = self.term.deadlines if self.term else []
        self.home = str(self.term.top) if self.term else place
        self.places = [self.home, *(deadline.out for deadline in self.deadlines)]
        self.register = Register(f"{self.home}/{class_list.REGISTER}")

        self.old = self._stored_lists()
        self._listed_before = self._listed(self.old)
        self.lists = dict(self.old)  # as they are after keep()
        self.new = class_list.read(given.path, True) if given.path else None
        if self.new:
            self._adopt(self.new)
        self.listed = self._listed(self.lists)  # the uids of the current students

        self._books: dict[str, Book] = {}

    # --- class lists ---

    def _stored_lists(self) -> dict[str, ClassList]:
        lists = {}
        for place in self.places:
            if listed := class_list.read(f"{place}/{class_list.FILE}"):
                lists[place] = listed
                self._merge(place, listed)
        return lists

    def _merge(self, place: str, listed: ClassList) -> None:
        self.register.merge(listed)
        if place == self.home:
            self.register.enrolled |= listed.rows.keys()

    def _listed(self, lists: dict[str, ClassList]) -> set[str]:
        """A deadline's own list adds students, but not those who dropped."""
        uids: set[str] = set()
        for place, listed in lists.items():
            if place == self.home:
                uids |= listed.rows.keys()
            else:
                uids |= listed.rows.keys() - self.register.enrolled
        return uids

    def _adopt(self, new: ClassList) -> None:
        """The first list also becomes the term's. A list for the term replaces
        the deadlines' lists, except Moodle worksheets."""
        place = self.given.out or self.home
        main = self.old.get(self.home)
        self._merge(place if main else self.home, new)
        if self.register.revealed:
            for out, listed in self.old.items():
                self._merge(out, listed)
            self._listed_before = self._listed(self.old)
        self._check_same_class(self.old.get(place) or main, new)
        if place == self.home:
            self.register.enrolled |= self.register.people.keys()
            self.lists = {
                out: own
                for out, own in self.old.items()
                if own.is_worksheet or new.is_worksheet
            }
        self.lists[place] = new
        self.lists.setdefault(self.home, new)

    def _check_same_class(self, old: ClassList | None, new: ClassList) -> None:
        if old is None or old.is_anonymous or new.is_anonymous:
            return
        if not new.rows.keys().isdisjoint(self._listed_before):
            return
        if Ledger(self.home).fits():
            raise Fatal(
                f"{new.path} has no students in common with {old.path}: if the "
                "new roster is right, delete the old one"
            )

    def fits(self) -> bool:
        """Whether any listed student has a graded attempt."""
        books = (
            self.book(out, lab) for out in self.places for lab in results.labs(out)
        )
        return any(
            uid in self.listed and grade.attempts
            for book in books
            for uid, grade in book.grades.items()
        )

    def joined_and_dropped(self) -> list[str]:
        """Describes who joins and who drops with the new list."""
        before = self._listed_before
        if not before:
            return []
        lines = []
        if joined := self.listed - before:
            lines.append(f"new in the class: {self._names(joined)}")
        if dropped := before - self.listed:
            lines.append(f"no longer listed: {self._names(dropped)}")
        return lines

    def _names(self, uids: set[str]) -> str:
        return "; ".join(sorted(self.register.people[uid].name for uid in uids))

    # --- one deadline's teams ---

    def _new_for(self, place: str) -> ClassList | None:
        return self.new if self.given.out == place else None

    def _kept(self, out: str, lab: str, place: str) -> Kept:
        """Returns the deadline's teams."""
        kept = roster.read_kept(out) or self._first_kept(place)
        kept.rename(self.register.revealed)
        if own := self.old.get(place):
            kept.adopt(own, teams=kept.seen != roster.checksum(own))
        if kept.is_inherited is None:
            kept.is_inherited = self._has_terms_teams(kept, own)
        new = self._new_for(place)
        if new is None:
            return kept
        if self.given.corrects:
            kept.owners.clear()
            if kept.is_inherited and self._are_teams_in_doubt(out, lab):
                kept.teams, kept.is_inherited = {}, False
        elif is_of_another_assignment(new, kept):
            raise Fatal(
                f"{new.path} belongs to a different Moodle assignment than "
                f"{place}; if this worksheet is right, pass it to "
                "`grading/grade report` first"
            )
        kept.adopt(new, self.given.sets_teams)
        return kept

    def _terms_teams(self) -> dict[str, str]:
        main = self.old.get(self.home)
        return {uid: row.team for uid, row in main.rows.items()} if main else {}

    def _has_terms_teams(self, kept: Kept, own: ClassList | None) -> bool:
        if own and own.has_teams:
            return False
        return any(kept.teams.values()) and kept.teams == self._terms_teams()

    def _are_teams_in_doubt(self, out: str, lab: str) -> bool:
        """Asks the grades as they are without the new list."""
        grades = Ledger(self.home).book(out, lab).grades.values()
        doubts = (doubt for grade in grades for doubt in grade.doubts)
        return any(disputes.TEAMS_ID in doubt.evidence for doubt in doubts)

    def _first_kept(self, place: str) -> Kept:
        """If no teams are stored, as with earlier releases, they come from the
        list that the deadline is first graded with."""
        if place in self.old:
            return Kept()
        brings_teams = self._new_for(place) is not None and self.given.sets_teams
        if brings_teams and not results.are_in(place):
            return Kept()
        return Kept(self._terms_teams())

    # --- one deadline's grades ---

    def _free_days(self, book: Book, people: Iterable[Person]) -> free_days.Used:
        if not book.deadline or not book.rules.free_days:
            return free_days.outside_term(book, people)
        names = [deadline.name for deadline in self.deadlines]
        earlier = self.deadlines[: names.index(book.deadline.name)]
        books = self.graded_books(earlier)
        used = free_days.in_term([other.checked() for other in books])
        graded = {other.name for other in books}
        skipped = [d.name for d in earlier if d.weight and d.name not in graded]
        for person in people:
            if skipped:
                used.unsure.setdefault(person.uid, f"lab {skipped[0]}: grade it first")
            elif books and person.is_anonymous:
                used.unsure.setdefault(person.uid, f"who it is: {disputes.REVEAL}")
        return used

    def graded_books(self, deadlines: list[term_settings.Deadline]) -> list[Book]:
        """A deadline is graded once a student's attempt is. An attempt of
        Canvas's Test Student is stored, but does not count."""
        stored = [deadline for deadline in deadlines if results.any_in(deadline.out)]
        books = [self.book(deadline.out, deadline.number) for deadline in stored]
        return [book for book in books if book.scored]

    def book(self, out: str, lab: str, pending: Iterable[Result] = ()) -> Book:
        """pending: attempts that are about to be graded."""
        new = {result.label: result for result in pending}
        if new or out not in self._books:
            stored = results.load_brief(out, lab).values()
            by_label = {result.label: result for result in stored}
            for label, result in new.items():
                by_label[label] = results.renewed(by_label.get(label), result)
            self._books[out] = self.book_of(out, lab, list(by_label.values()), set(new))
        return self._books[out]

    def book_of(
        self, out: str, lab: str, found: list[Result], download: Iterable[str] = ()
    ) -> Book:
        """download: the labels of the results that are about to be graded. Raises
        Fatal if one of the instructor's files cannot be read. Lines that match
        nothing go into the book's `wrong`."""
        deadline = self.term.deadline_at(out) if self.term else None
        place = deadline.out if deadline else self.home
        rules, late_lines = lateness.read(f"{out}/late.csv", deadline)
        people = Roster(
            place,
            self.register,
            self._kept(out, lab, place),
            self.lists.get(place),
            self.lists.get(self.home),
            self.listed,
            is_list_new=self.new is not None,
        )
        book = Book(lab, people, rules, deadline, out, memory=line_memory.load(out))
        book.is_trial = bool(download)
        stored, new = self.old.get(place), self._new_for(place)
        if new and is_of_another_assignment(new, roster.read_kept(out) or Kept()):
            stored = None  # `report` replaces a wrong worksheet, and all its times
        else:
            book.uploads = uploads.load(out)
            book.uploads.rename(self.register.revealed)

        reader = DeadlineReader(book, found)
        reader.apply_lists(stored, new, set(download))
        reader.grade(late_lines, self._free_days(book, reader.everyone().values()))
        return book

    # --- writing ---

    def keep(self, *books: Book) -> None:
        """Stores what the books have learned, and the new list. Lists are written
        last, so that an interrupted command can redo its work."""
        by_place = {book.out: book for book in books}
        if self.term and by_place and by_place.keys().isdisjoint(self.places):
            return  # a dry run, or a batch
        # A new list may replace those of other deadlines, too.
        others = self._other_books(by_place) if self.new else []
        if self.lists:
            write_changed(f"{self.home}/{class_list.REGISTER}", self.register.stored())
        for book in *books, *others:
            self._write_learned(book)
        for book in books:
            if not book.is_trial:  # its grades are not shown
                line_memory.save(book.out, book.memory)
                lateness.prefill(f"{book.out}/late.csv", book.untimed)
        self._write_lists()

    def _write_learned(self, book: Book) -> None:
        """Stores what class lists have said about the deadline. The times come
        first, since an earlier release's teams.json has them."""
        if self.lists or self.term:
            uploads.save(book.out, book.uploads)
            teams = json.dumps(vars(book.people.kept), indent=1)
            write_changed(f"{book.out}/{roster.FILE}", teams.encode())

    def _other_books(self, done: Iterable[str]) -> list[Book]:
        return [
            self.book(deadline.out, deadline.number)
            for deadline in self.deadlines
            if deadline.out not in done
            and (results.any_in(deadline.out) or deadline.out in self.old)
        ]

    def _write_lists(self) -> None:
        for place, new in self.lists.items():
            old = self.old.get(place)
            if old and old.rows.keys() - new.rows.keys():
                write_whole(f"{place}/roster-before.csv", old.data)
            if new is not old:
                new.path = f"{place}/{class_list.FILE}"
                write_whole(new.path, new.data)
        for place in self.old.keys() - self.lists.keys():
            os.remove(self.old[place].path)
        self.old, self.new, self._listed_before = self.lists, None, self.listed


def is_of_another_assignment(worksheet: ClassList, kept: Kept) -> bool:
    """Moodle numbers the participants of each assignment differently."""
    matches = [
        row.number == kept.numbers[uid]
        for uid, row in worksheet.rows.items()
        if row.number and uid in kept.numbers
    ]
    return bool(matches) and not any(matches)
