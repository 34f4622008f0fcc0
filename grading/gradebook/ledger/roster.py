"""Finds the people of one deadline, their teams, and each attempt's authors.

DIR/teams.json stores what class lists said about this deadline: teams,
Moodle's numbers, and the owners of attempts. A later list changes
them only if it is given for this deadline.

If the list cannot identify a submission's authors, DIR/who.csv does, with one
line per author:

    submission_9001,400101
"""
import collections
import dataclasses
import hashlib
import json
import os
import typing
from pathlib import Path

from grading.formats import people, spreadsheet
from grading.formats.people import Person
from grading.gradebook.ledger.authors import (
    Author,
    Match,
    Matcher,
    authors_of,
    may_be_group,
)
from grading.gradebook.lists import team_names
from grading.gradebook.lists.class_list import WHO, ClassList, Register
from grading.gradebook.lists.people_index import Index
from grading.gradebook.scoring.overrides import close
from grading.results.results import Result
from grading.support.errors import Fatal

FILE = "teams.json"


@dataclasses.dataclass
class Kept:
    """The contents of teams.json."""

    # The team column's cells, by uid. They may be placeholders: team_names.py.
    teams: dict[str, str] = dataclasses.field(default_factory=dict)
    # Moodle's participant numbers, by uid.
    numbers: dict[str, str] = dataclasses.field(default_factory=dict)
    # The uid of an attempt's only author, by the attempt's label.
    owners: dict[str, str] = dataclasses.field(default_factory=dict)
    seen: str = ""  # the checksum of the teams in DIR/roster.csv
    # Whether the teams are the term's, not this deadline's. None: not recorded.
    is_inherited: bool | None = None

    def rename(self, uids: dict[str, str]) -> None:
        for old, new in uids.items():
            for by_uid in self.teams, self.numbers:
                if old in by_uid:
                    by_uid[new] = by_uid.pop(old)

    def team_of(self, uid: str) -> str:
        team = self.teams.get(uid, "")
        return "" if team_names.is_placeholder(team) else team

    def adopt(self, listed: ClassList, teams: bool) -> None:
        """Adopts a list for this deadline, and its teams if `teams`."""
        if teams and listed.has_teams:
            new = {uid: row.team for uid, row in listed.rows.items()}
            self.teams = self.teams | teams_of_missing(self.teams, new) | new
            self.is_inherited = False
        self.seen = checksum(listed)
        for uid, row in listed.rows.items():
            if row.number:
                self.numbers[uid] = row.number


def teams_of_missing(old: dict[str, str], new: dict[str, str]) -> dict[str, str]:
    """Returns the teams of people missing from a new list, by uid. They stay in
    a team only if its other members are unchanged: names may be reused."""
    before = members_by_team({uid: old.get(uid, "") for uid in new})
    now = members_by_team(new)
    new_names = {members: new[min(members)] for members in now.values()}
    taken = {*now, *map(team_names.key_of, old.values())}

    def team_now(team: str) -> str:
        key = team_names.key_of(team)
        if key not in before and key not in now:
            return team
        if before.get(key) in new_names:
            return new_names[before[key]]
        return team_names.former_name(team, taken)

    return {uid: team_now(team) for uid, team in old.items() if uid not in new}


def members_by_team(teams: dict[str, str]) -> dict[str, frozenset[str]]:
    """Turns team names by uid into uids by the team's key."""
    members = collections.defaultdict(set)
    for uid, team in teams.items():
        if not team_names.is_placeholder(team):
            members[team_names.key_of(team)].add(uid)
    return {key: frozenset(uids) for key, uids in members.items()}


def checksum(listed: ClassList) -> str:
    teams = []
    if listed.has_teams:
        teams = sorted((uid, row.team) for uid, row in listed.rows.items())
    return hashlib.sha256(json.dumps(teams).encode()).hexdigest()[:12]


def read_kept(out: str) -> Kept | None:
    path = Path(out, FILE)
    try:
        stored = dict(json.loads(path.read_bytes()))
        for field in "times", "replaced":  # of earlier releases: see uploads.py
            stored.pop(field, None)
        return Kept(**stored)
    except (FileNotFoundError, NotADirectoryError):
        return None
    except (ValueError, TypeError):
        raise Fatal(
            f"{path} is damaged: restore it from a backup, or delete "
            "it and pass this deadline's teams with --roster"
        ) from None


def with_teammates(declared: list[Person], matches: list[Match]) -> list[Person]:
    """Returns the authors in who.csv. If it only chooses between namesakes, the
    submission's other authors stay."""
    namesakes = [
        person
        for match in matches
        if match.person is None
        for person in match.candidates + match.ruled_out
    ]
    if not any(person in declared for person in namesakes):
        return list(declared)
    return declared + certain_people(matches)


def certain_people(matches: list[Match]) -> list[Person]:
    return [match.person for match in matches if match.person is not None]


def people_at_deadline(
    register: Register, kept: Kept, sheet: ClassList
) -> dict[str, Person]:
    """Returns everyone by uid, with this deadline's teams and numbers."""
    return {
        uid: dataclasses.replace(
            person,
            team=kept.team_of(uid),
            number=kept.numbers.get(uid, ""),
            id=sheet.rows.get(uid, person).id,
        )
        for uid, person in register.people.items()
    }


class Roster:
    """The people of one deadline."""

    def __init__(
        self,
        out: str,
        register: Register,
        kept: Kept,
        own: ClassList | None,  # the deadline's list
        main: ClassList | None,  # the term's list
        listed: set[str],
        is_list_new: bool = False,  # this command was given a list
    ) -> None:
        self.register = register
        self.is_list_new = is_list_new
        self.kept = kept
        self.listed = listed  # the uids of the current students
        self.own_list = own
        self.sheet = own or main  # exports fill it in
        self.people: dict[str, Person] = {}  # by uid
        self.remarks: list[str] = []
        if self.sheet:
            self.people = people_at_deadline(register, kept, self.sheet)
            self.remarks += self.sheet.remarks
        self.index = Index(list(self.people.values()))
        self.maybe: set[str] = set()  # possible owners of ambiguous work
        self.unclear: set[str] = set()  # the names of ambiguous submissions
        self.groups: list[str] = []  # possible groups with unknown members
        self.strangers: dict[str, Person] = {}  # by uid
        # A stranger's uid depends on other deadlines; this name does not.
        self.local: dict[str, str] = {}
        self._who = os.path.join(out, WHO)
        # By submission: the authors in who.csv, and the first of their lines.
        self._declared: dict[str, list[Person]] = {}
        self._lines: dict[str, int] = {}
        if self.sheet and os.path.exists(self._who):
            self._read_who()

    def _read_who(self) -> None:
        for line, cells in spreadsheet.lines(self._who, {"submission"}):
            submission, student, *_ = [*cells, "", ""]
            submission = submission.removesuffix(".html")
            person = self.named(student)
            is_header = line == 1 and student.casefold() in ("student", "who")
            if person is not None:
                self._declared.setdefault(submission, []).append(person)
                self._lines.setdefault(submission, line)
            elif not is_header:
                raise Fatal(
                    f'{self._who}:{line}: "{student}" is not the '
                    "name, id or address of one person in the roster"
                )

    def _remark(self, remark: str) -> None:
        if remark not in self.remarks:
            self.remarks.append(remark)

    # --- people ---

    def shown(self, person: Person) -> str:
        """Returns the person's name, with an id if the name is ambiguous."""
        near = self.index.having([person.name])
        namesakes = {other.uid for other in near if other.name == person.name}
        if len(namesakes) > 1 and person.id:
            return f"{person.name} ({person.id})"
        return person.name

    def named(self, text: str) -> Person | None:
        """Returns the only person with this name or id, or None."""
        matches = self.index.find(text, [text])
        if not matches and (text.isdecimal() or people.is_hidden(text)):
            number = people.number_of(text)
            near = self.index.having([number])
            matches = [person for person in near if person.number == number]
        return matches[0] if len(matches) == 1 else None

    def members(self, owners: typing.Iterable[Person]) -> list[Person]:
        """Returns these people and their teammates."""
        by_uid = {
            member.uid: member
            for owner in owners
            for member in [owner, *self.index.of_team(owner.team)]
        }
        return list(by_uid.values())

    # --- authors ---

    def is_test_student(self, result: Result) -> bool:
        """Whether Canvas's Test Student uploaded this; if so, adds a remark.
        Work that belongs to a real student, by the list or who.csv, is not."""
        author = authors_of(result)[0]
        if author.name not in people.TEST_STUDENT or not result.id.isdecimal():
            return False
        if result.name in self._declared:
            return False
        for person in self.index.find(author.name, author.keys):
            # Earlier releases may have stored the Test Student, now unlisted.
            has_its_name = not person.names.isdisjoint(people.TEST_STUDENT)
            if person.uid in self.listed or not has_its_name:
                return False
        self._remark(f"{result.name} is ignored: it is from Canvas's Test Student")
        return True

    def assign(self, results: list[Result]) -> list[list[Person]]:
        """Returns the authors of each result."""
        self._check_who({result.name for result in results})
        listed = Index(list(self.own_list.rows.values()) if self.own_list else [])
        matcher = Matcher(
            self.index, listed, self.kept.owners, self._declared, self.is_list_new
        )
        owners = list(map(self._owners, results, matcher.match(results)))
        self._assign_unmatched(results, owners)
        for stranger in self.strangers.values():
            self.index.add(stranger)
        return owners

    def _check_who(self, submissions: set[str]) -> None:
        for submission, line in self._lines.items():
            if submission not in submissions:
                self._remark(
                    f'{self._who}:{line}: there is no submission "{submission}"'
                    + close(submission, submissions)
                )

    def _owners(self, result: Result, matches: list[Match]) -> list[Person]:
        """Returns the listed people who certainly wrote a submission."""
        if result.name in self._declared:
            return with_teammates(self._declared[result.name], matches)
        owners = certain_people(matches)
        for match in matches:
            author = match.author
            if match.is_ambiguous:
                self._ask_which_person(match)
            elif match.person is None:
                owners += self._team_of(match)
            elif may_be_group(author, match.person):
                self._suspect_group(author.name)
        return owners

    def _team_of(self, match: Match) -> list[Person]:
        """Returns the team that an unmatched author's name stands for, if any."""
        author = match.author
        if author.system == "Canvas":  # it strips all signs: "c" may be "C++"
            teams = self.index.teams_with_letters(author.name)
        else:
            teams = self.index.teams_called(author.team_name)
        # In the name of a Moodle team's work, the number is the team's.
        is_moodle_team = author.system == "Moodle" and len(teams) > 0
        if match.ruled_out and not is_moodle_team:
            self._reject_namesakes(match)
            return []
        if len(teams) > 1:
            self._ask_which_team(author, teams)
            return []
        return teams[0] if teams else self.index.named_together(author.name)

    def _reject_namesakes(self, match: Match) -> None:
        submission = match.author.result.name
        for person in match.ruled_out:
            self._remark(
                f"{submission} does not count for {person.name}, who has another "
                "id: pass a current roster with --roster, or, if they are the "
                f"same person, add {submission},{self._unique_key(person)} to "
                f"{self._who}"
            )
            if not match.author.is_alone:  # no stranger's work will cause a doubt
                self.maybe.add(person.uid)

    def _suspect_group(self, name: str) -> None:
        if name not in self.groups:
            self.groups.append(name)

    def _ask_which_person(self, match: Match) -> None:
        choices = []
        for person in match.candidates:
            key = self._unique_key(person)
            choices.append(key if key == person.name else f"{person.name} ({key})")
        if match.is_contested:
            choices.append("a namesake who is not part")
        self._ask(match.author, choices, match.candidates)

    def _ask_which_team(self, author: Author, teams: list[list[Person]]) -> None:
        """One member in who.csv is enough: work counts for the whole team."""
        firsts = [members[0] for members in teams]
        self._ask(author, [f"team {person.team}" for person in firsts], firsts)
        self.maybe.update(person.uid for person in self.members(firsts))

    def _ask(self, author: Author, choices: list[str], possible: list[Person]) -> None:
        """Marks a submission as ambiguous, and suggests lines for who.csv."""
        submission = author.result.name
        self.maybe.update(person.uid for person in possible)
        self.unclear.add(submission)
        lines = [f"{submission},{self._unique_key(person)}" for person in possible]
        self._remark(
            f"{author.name} may be {' or '.join(choices)} of the roster: the "
            f"submission does not count until an entry in {self._who} names its "
            f"author: {' or '.join(lines)}"
        )

    def _unique_key(self, person: Person) -> str:
        """Returns an id that only this person has, or else the name."""
        for key in sorted(person.keys):
            if self.named(key):
                return key
        return person.name

    def _assign_unmatched(
        self, results: list[Result], owners: list[list[Person]]
    ) -> None:
        """Fills the empty lists in `owners`, those of attempts with ids first."""
        by_name = collections.defaultdict(list)
        unmatched = []
        for result, authors in zip(results, owners):
            if authors:
                by_name[result.name].append(authors)
            else:
                unmatched.append((result, authors))
        with_ids = [(result, authors) for result, authors in unmatched if result.keys]
        others = [(result, authors) for result, authors in unmatched if not result.keys]
        strangers: dict[str, list[Person]] = {}  # by submission
        for result, authors in with_ids + others:
            if self._inherits_authors(result, by_name[result.name]):
                authors += by_name[result.name][0]
            elif not result.keys and result.name in strangers:
                authors += strangers[result.name]
            else:
                authors += self._strangers(result)
                strangers.setdefault(result.name, authors)

    def _inherits_authors(self, result: Result, others: list[list[Person]]) -> bool:
        """An attempt without ids gets the authors of the `others` with the same
        name, if these agree. An ambiguous name needs a number for that."""
        if result.keys:
            return False
        if result.name in self.unclear and not result.id:
            return False
        teams = {frozenset(person.uid for person in authors) for authors in others}
        return len(teams) == 1

    def _strangers(self, result: Result) -> list[Person]:
        strangers = []
        for author in authors_of(result):
            stranger = self.register.stranger(
                author.name, author.ids, result.name, self.local
            )
            self.strangers[stranger.uid] = stranger
            id_ = people.first_of(author.ids) or result.name
            self.local.setdefault(stranger.uid, f"?{author.name} {id_}")
            strangers.append(stranger)
        return strangers
