"""Reads class lists, and recognizes the same person across lists.

A list is what a course system exports: Canvas's gradebook, Moodle's grading
worksheet or participants, the roster of Gradescope, Blackboard, Brightspace or
Classroom 50, or any table whose header names one of people.KNOWN.

A Register has everyone ever listed, with all their ids and names. So no
grade changes its owner when a new list has other columns or omits a student.
"""
import collections
import dataclasses
import functools
import os
from collections.abc import Callable, Container
from typing import TypeVar

from grading.formats import people, spreadsheet
from grading.formats.people import Person
from grading.gradebook.lists.people_index import PeopleIndex
from grading.gradebook.records.events import JsonObject, RosterReceived
from grading.support.errors import Fatal

WHO_FILE = "who.csv"
LOST_LETTER = "?"  # what Excel writes for a letter that the file's encoding lacks
# The tables that name students but are not rosters. Each file name maps to its sorted
# column titles, or to "" if the titles vary.
DECISION_FILES = {
    "late.csv": "rule,student,value",
    "overrides.csv": "by,date,points,reason,student,test",
    "manual.csv": "",
    WHO_FILE: "student,submission",
}


T = TypeVar("T")


@dataclasses.dataclass(eq=False)
class RosterFile:
    """One roster, as it was given."""

    directory: str  # the directory that it was given for
    event: RosterReceived
    data: bytes
    table: spreadsheet.Table
    students: list[Person]
    # By uid; filled in by Register.merge().
    rows: dict[str, Person] = dataclasses.field(default_factory=dict)
    remarks: list[str] = dataclasses.field(default_factory=list)

    @property
    def path(self) -> str:
        return self.event.path

    @property
    def participant_numbers(self) -> dict[str, str]:
        """Moodle's participant numbers, by uid."""
        return {uid: row.number for uid, row in self.rows.items() if row.number}

    @functools.cached_property
    def has_teams(self) -> bool:
        return self.table.column(*people.TEAMS) >= 0

    @functools.cached_property
    def is_worksheet(self) -> bool:
        """Whether the list is a Moodle worksheet, for one assignment only."""
        return self.table.column(*people.NUMBER) >= 0

    @property
    def is_anonymous(self) -> bool:
        return all(row.is_anonymous for row in self.rows.values())


@functools.lru_cache(maxsize=256)
def parse_cached(path: str, data: bytes) -> tuple[spreadsheet.Table, list[Person]]:
    """Parses a roster. The result is cached, since one command replays a term's rosters
    several times."""
    table = spreadsheet.table_in(path, data, people.KNOWN)
    refuse_decision_file(path, table)
    return table, people.people_of(table)


def parse(directory: str, event: RosterReceived, data: bytes) -> RosterFile:
    table, students = parse_cached(event.path, data)
    remarks = [table.remark] if table.remark else []
    return RosterFile(directory, event, data, table, students, remarks=remarks)


def refuse_decision_file(path: str, table: spreadsheet.Table) -> None:
    """Raises Fatal if the table is one of the instructor's decision files."""
    titles = ",".join(sorted(filter(None, table.titles)))
    for name, fixed_titles in DECISION_FILES.items():
        if os.path.basename(path) == name or titles == fixed_titles:
            raise Fatal(
                f"--roster {path} is not a roster: {name} is "
                "read from the grading directory, without an option"
            )


def signature(row: Person) -> str:
    """Returns a text that is equal for identical rows of different rosters."""
    return "|".join([row.name, row.number, *sorted(row.keys)])


def match_rows(
    rows: list[Person],
    matched: dict[int, Person],
    candidates_of: Callable[[Person], list[Person]],
) -> None:
    """Matches each row that is not in `matched` yet, if it has exactly one candidate
    and no other row has that candidate.

    matched: the person of each row number; the new matches are added to it.
    """
    taken = {person.uid for person in matched.values()}
    candidates_by_row = {
        row.row: [person for person in candidates_of(row) if person.uid not in taken]
        for row in rows
        if row.row not in matched
    }
    claims = collections.Counter(
        person.uid for candidates in candidates_by_row.values() for person in candidates
    )
    for index, candidates in candidates_by_row.items():
        if len(candidates) == 1 and claims[candidates[0].uid] == 1:
            matched[index] = candidates[0]


def add_ids(person: Person, source: Person) -> None:
    for kind, keys in source.ids.items():
        person.ids.setdefault(kind, set()).update(keys)


def may_be_same(person: Person, other: Person) -> bool:
    """Whether no permanent id tells two people apart. Names, addresses and logins may
    change, but other ids do not."""
    kinds = (person.ids.keys() & other.ids.keys()) - {people.EMAIL, people.LOGIN}
    return all(person.ids[kind] & other.ids[kind] for kind in kinds)


class PersonRegistry:
    """Records everyone in a term, or in a grading directory outside a term. Also
    records strangers, who are authors that no roster lists.

    opening: the people who were known before the journal began.
    """

    def __init__(self, legacy_registry: JsonObject) -> None:
        self.people: dict[str, Person] = {}  # by uid
        self.index = PeopleIndex([])
        self.strangers = PeopleIndex([])
        # Uids, by a row's signature and by "#" with a participant number.
        self._uid_by_signature: dict[str, str] = dict(legacy_registry.get("rows", {}))
        self.legacy_uids = set(
            legacy_registry.get("enrolled", ())
        )  # before the journal began
        self.count = 0  # of people and strangers
        self._merged_into: dict[str, str] = {}  # for one person with two uids
        for uid, fields in legacy_registry.get("people", {}).items():
            keys, names = set(fields["keys"]), set(fields["names"])
            person = self._add(
                uid, Person(0, fields["name"], fields["id"], keys, names)
            )
            person.ids = {kind: set(ids) for kind, ids in fields["ids"].items()}
            if person.is_anonymous:
                self._uid_by_signature[f"#{person.id}"] = uid

    def current_uid(self, uid: str) -> str:
        """Returns the uid that a person has today, after any merges."""
        while uid in self._merged_into:
            uid = self._merged_into[uid]
        return uid

    def with_current_uids(self, by_uid: dict[str, T]) -> dict[str, T]:
        """Returns a copy of the dictionary, with each uid replaced by uid_now()."""
        return {self.current_uid(uid): value for uid, value in by_uid.items()}

    def with_number(self, number: str) -> Person | None:
        """Returns the person with this participant number, which is unique on a whole
        Moodle site."""
        return self.people.get(
            self.current_uid(self._uid_by_signature.get(f"#{number}", ""))
        )

    def _add(self, uid: str, row: Person) -> Person:
        self.count += 1
        person = Person(
            self.count, row.name, row.id, set(row.keys), set(row.names), uid=uid
        )
        self.people[uid] = person
        self.index.add(person)
        return person

    # --- class lists ---

    def add_roster(self, roster: RosterFile) -> None:
        """Matches each row to a person, or adds a person for it."""
        rows = roster.students
        if not rows:
            raise Fatal(f"{roster.path} lists no students")
        matched = self._match(rows)
        for row in rows:
            if row.row not in matched and not row.keys and len(self._by_name(row)) > 1:
                roster.remarks.append(
                    f"{roster.path}: {row.name} counts as a new student, since "
                    "earlier rosters have several students of that name: add ids"
                )
        people_and_rows = [
            (self._absorb_row(row, matched.get(row.row)), row) for row in rows
        ]
        roster.rows = {person.uid: row for person, row in people_and_rows}
        for person, row in people_and_rows:
            if row.row not in matched:
                person.since = roster.event.time
        self._match_numbers(roster)

    def _match_numbers(self, roster: RosterFile) -> None:
        """Merges each student with an earlier person who had the same participant
        number, but was anonymous or had another name or address."""
        for uid, number in roster.participant_numbers.items():
            person, other = self.people[uid], self.with_number(number)
            self._uid_by_signature[f"#{number}"] = uid
            if other and other.uid not in roster.rows and may_be_same(person, other):
                self.merge_people(person, other)

    def merge_people(self, person: Person, other: Person) -> None:
        """Merges two records of one person. The older record with a name keeps its
        uid."""
        kept, removed = sorted(
            [person, other], key=lambda record: (record.is_anonymous, record.row)
        )
        kept.name = person.name
        kept.keys |= removed.keys
        kept.names |= removed.names
        add_ids(kept, removed)
        self._merged_into[removed.uid] = kept.uid
        del self.people[removed.uid]
        self.index.remove(removed)
        self.index.add(kept)

    def _match(self, rows: list[Person]) -> dict[int, Person]:
        """Returns the known person of each row number. Tries an identical earlier row
        first, then id and name together, then the id, and then the name."""
        matched: dict[int, Person] = {}
        match_rows(rows, matched, self._by_signature)
        if len(matched) == len(rows):
            return matched
        match_rows(rows, matched, self._by_key_and_name)
        match_rows(rows, matched, self._by_key)
        shares_ids = any(
            row.keys & matched[row.row].keys for row in rows if row.row in matched
        )
        match_rows(rows, matched, lambda row: self._by_name_alone(row, shares_ids))
        return matched

    def _by_signature(self, row: Person) -> list[Person]:
        uid = self._uid_by_signature.get(signature(row))
        if row.is_anonymous:
            uid = self._uid_by_signature.get(f"#{row.number}", uid)
        return [self.people[self.current_uid(uid)]] if uid else []

    def _by_key_and_name(self, row: Person) -> list[Person]:
        return [person for person in self._by_key(row) if person.names & row.names]

    def _by_key(self, row: Person) -> list[Person]:
        similar = self.index.with_any_word(row.keys)
        return [person for person in similar if person.keys & row.keys]

    def _by_name(self, row: Person) -> list[Person]:
        similar = self.index.with_any_word(row.names)
        return [person for person in similar if person.names & row.names]

    def _by_name_alone(self, row: Person, shares_ids: bool) -> list[Person]:
        """Returns the namesakes whom no id rules out. Another id of the same kind rules
        a namesake out. If the roster shares ids with earlier rosters, any other id
        does."""
        namesakes = [
            person
            for person in self._by_name(row)
            if person.ids.keys().isdisjoint(row.ids) or person.keys & row.keys
        ]
        if shares_ids and row.keys:
            return [person for person in namesakes if not person.keys]
        return namesakes

    def _absorb_row(self, row: Person, person: Person | None) -> Person:
        """Adds a row's ids and names to its person, and returns the person. Creates a
        new person if `person` is None."""
        key = signature(row)
        if person is None:
            person = self._add(self._new_uid(row), row)
        elif key not in self._uid_by_signature:
            person.keys |= row.keys
            person.names |= row.names
            if (row.names or not person.names) and LOST_LETTER not in row.name:
                person.name = row.name
            self.index.add(person)
        elif row.names and LOST_LETTER in person.name:
            person.name = row.name
        add_ids(person, row)
        self._uid_by_signature[key] = person.uid
        return person

    def _new_uid(self, row: Person) -> str:
        uid = min(row.keys, default=row.name)
        if uid in self.people or uid in self._merged_into:
            return f"{uid} ({self.count + 1})"
        return uid

    # --- strangers ---

    def find_or_add_stranger(
        self, name: str, keys: list[str], submission: str, present: Container[str]
    ) -> Person:
        """Returns the author of a submission that matches no roster, and creates that
        person if necessary.

        present: the uids of the strangers who already have work for this deadline.
        """
        ids = people.keys_of(keys)
        matches = [
            person
            for person in self.strangers.find(name, sorted(ids) if ids else [name])
            if is_same_stranger(person, name, ids, person.uid in present)
        ]
        if len(matches) == 1:
            person = matches[0]
            person.keys |= ids
        else:
            self.count += 1
            person = Person(
                row=self.count,
                name=name,
                id=people.first_of(keys),
                keys=ids,
                names=people.spellings(name),
                uid=f"?{name} {min(ids, default=submission)}",
            )
        self.strangers.add(person)
        return person


def is_same_stranger(person: Person, name: str, ids: set[str], has_work: bool) -> bool:
    """Whether a known stranger is also the author with this name and these ids. A name
    alone links two deadlines, but not two submissions for one deadline.

    has_work: the stranger already has a submission for this deadline.
    """
    shares_id = bool(person.keys & ids)
    if not has_work:
        return shares_id or not ids or not person.keys
    if not ids:
        return people.key_of(name) in person.keys
    return shares_id and bool(person.names & people.spellings(name))
