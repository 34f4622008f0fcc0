"""Reads class lists, and recognizes the same person across lists.

A list is what a course system exports: Canvas's gradebook, Moodle's grading
worksheet or participants, the roster of Gradescope, Blackboard, Brightspace or
Classroom 50, or any table whose header names one of people.KNOWN.

people.json keeps everyone ever listed, with all their ids and names. So no
grade changes its owner when a new list has other columns or omits a student.
"""
import collections
import dataclasses
import json
import os
from collections.abc import Callable, Container
from pathlib import Path

from grading.grader.base.errors import Fatal
from grading.grader.formats import people, spreadsheet
from grading.grader.formats.people import Index, Person

FILE, REGISTER, WHO = "roster.csv", "people.json", "who.csv"
# Other tables that name students, and their sorted titles if these are fixed.
NOT_LISTS = {
    "late.csv": "rule,student,value",
    "overrides.csv": "by,date,points,reason,student,test",
    "manual.csv": "",
    WHO: "student,submission",
}


@dataclasses.dataclass
class ClassList:
    path: str
    data: bytes
    table: spreadsheet.Table
    # By uid; filled in by Register.merge().
    rows: dict[str, Person] = dataclasses.field(default_factory=dict)
    remarks: list[str] = dataclasses.field(default_factory=list)

    @property
    def has_teams(self) -> bool:
        return self.table.column(*people.TEAMS) >= 0

    @property
    def is_worksheet(self) -> bool:
        """Whether the list is a Moodle worksheet, for one assignment only."""
        return self.table.column(*people.NUMBER) >= 0


def read(path: str, given: bool = False) -> ClassList | None:
    """Returns None for a missing file, unless it was `given` by --roster."""
    if not given and not os.path.exists(path):
        return None
    data = Path(path).read_bytes()
    table = spreadsheet.table_in(path, data, people.KNOWN)
    for name, titles in NOT_LISTS.items() if given else ():
        if (
            os.path.basename(path) == name
            or ",".join(sorted(filter(None, table.titles))) == titles
        ):
            raise Fatal(
                f"--roster {path} is not a class list: {name} is "
                "read from the grading directory, without an option"
            )
    return ClassList(path, data, table, remarks=[table.remark] * bool(table.remark))


def signature(row: Person) -> str:
    return "|".join([row.name, row.number, *sorted(row.keys)])


class Register:
    """Everyone in a term, or in a grading directory outside a term. Also
    tracks strangers (authors on no class list), but does not store them."""

    def __init__(self, path: str = os.devnull) -> None:
        self.people: dict[str, Person] = {}  # by uid
        self.index, self.strangers = Index([]), Index([])
        self.known: dict[str, str] = {}  # a row's signature -> uid
        self.enrolled: set[str] = set()  # were in the main list at some time
        self.count = 0
        if not os.path.isfile(path):
            return
        try:
            stored = json.loads(Path(path).read_bytes())
            for uid, one in stored["people"].items():
                self._add(
                    uid,
                    Person(0, one["name"], one["id"], {*one["keys"]}, {*one["names"]}),
                )
            self.known = {
                row: self.people[uid].uid for row, uid in stored["rows"].items()
            }
            self.enrolled = {*stored["enrolled"]}
        except (ValueError, KeyError, TypeError, AttributeError):
            raise Fatal(f"{path} is damaged: restore it from a backup") from None

    def stored(self) -> bytes:
        return json.dumps(
            {
                "format": 1,
                "people": {
                    uid: {
                        "name": one.name,
                        "id": one.id,
                        "keys": sorted(one.keys),
                        "names": sorted(one.names),
                    }
                    for uid, one in self.people.items()
                },
                "rows": self.known,
                "enrolled": sorted(self.enrolled),
            },
            indent=1,
        ).encode()

    def _add(self, uid: str, row: Person) -> Person:
        self.count += 1
        one = self.people[uid] = Person(
            self.count, row.name, row.id, {*row.keys}, {*row.names}, uid=uid
        )
        self.index.add(one)
        return one

    def _with(self, words: set[str]) -> list[Person]:
        return list(
            {
                one.uid: one
                for word in words
                for one in self.index.by_word.get(word, ())
            }.values()
        )

    def merge(self, listed: ClassList) -> None:
        """Matches each row to a person: by an identical earlier row, by id and
        name, by id, and then by name. If the list shares ids with earlier
        lists, a namesake with other ids is a different person."""
        rows = people.people_of(listed.table)
        if not rows:
            raise Fatal(f"{listed.path} lists no students")
        found: dict[int, Person] = {}

        def match(candidates: Callable[[Person], list[Person]]) -> None:
            taken = {one.uid for one in found.values()}
            wanted = {
                row.row: [one for one in candidates(row) if one.uid not in taken]
                for row in rows
                if row.row not in found
            }
            claims = collections.Counter(
                one.uid for some in wanted.values() for one in some
            )
            found.update(
                {
                    at: some[0]
                    for at, some in wanted.items()
                    if len(some) == 1 == claims[some[0].uid]
                }
            )

        def by_key(row: Person) -> list[Person]:
            return [one for one in self._with(row.keys) if one.keys & row.keys]

        def by_name(row: Person) -> list[Person]:
            return [one for one in self._with(row.names) if one.names & row.names]

        match(
            lambda row: [
                self.people[uid] for uid in [self.known.get(signature(row))] if uid
            ]
        )
        match(lambda row: [one for one in by_key(row) if one.names & row.names])
        match(by_key)
        comparable = any(
            row.keys & found[row.row].keys for row in rows if row.row in found
        )
        match(
            lambda row: [
                one
                for one in by_name(row)
                if not (comparable and one.keys and row.keys)
            ]
        )
        listed.remarks += [
            f"{listed.path}: {row.name} counts as a new student, since "
            "earlier lists have several students of that name: add ids"
            for row in rows
            if row.row not in found and not row.keys and by_name(row)[1:]
        ]
        for row in rows:
            listed.rows[self._learn(row, found.get(row.row))] = row

    def _learn(self, row: Person, one: Person | None) -> str:
        if one is None:
            uid = min(row.keys, default=row.name)
            one = self._add(
                uid if uid not in self.people else f"{uid} ({self.count + 1})", row
            )
        elif signature(row) not in self.known:
            one.keys |= row.keys
            one.names |= row.names
            if row.names or not one.names:
                one.name = row.name
            self.index.add(one)
        self.known[signature(row)] = one.uid
        return one.uid

    def stranger(
        self, name: str, keys: list[str], submission: str, present: Container[str]
    ) -> Person:
        """Finds or creates the author of a submission that matches no list. A
        name alone does not link two submissions for one deadline. present: the
        uids of strangers who already have a submission for it."""
        ids = {people.key_of(key) for key in keys if key}

        def fits(one: Person) -> bool:
            if one.uid not in present:
                return bool(one.keys & ids or not (ids and one.keys))
            return bool(
                one.keys & ids
                and one.names & people.spellings(name)
                or not ids
                and people.key_of(name) in one.keys
            )

        found = [*filter(fits, self.strangers.find(name, sorted(ids) or [name]))]
        if len(found) == 1:
            found[0].keys |= ids
            self.strangers.add(found[0])
            return found[0]
        self.count += 1
        one = Person(
            self.count,
            name,
            people.first_of(keys),
            ids,
            people.spellings(name),
            uid=f"?{name} {min(ids, default=submission)}",
        )
        self.strangers.add(one)
        return one
