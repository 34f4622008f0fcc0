"""Looks up people and teams by the words that files use for them.

For example, find() gets Ann from "Ames, Ann" or from her id, with_short_form() gets her
from "ann" if her address is ann@example.edu, and find_joint_name() gets both authors of
"ann+bob". Each lookup returns all matches, so the caller can tell an unknown name from
an ambiguous one.

A *key* is an id, login or address in normal form. A *uid* identifies a person
(registry.py).
"""
import collections
import re
from collections.abc import Iterable, Sequence

from grading.formats import people
from grading.formats.people import Person
from grading.gradebook.lists import team_names

# The patterns that may separate team members in a file's name, in the order tried.
MEMBER_SEPARATORS = (r"[+&;,]| and ", "_", "-")


def short_form(key: str) -> str:
    """Returns an address without its domain, or a number without leading zeros.

    "ann" may stand for ann@example.edu, since Moodle's default worksheet has no logins.
    "906" may stand for 0906, since spreadsheet programs drop leading zeros.
    """
    if key.isdecimal():
        return key.lstrip("0")
    return key.partition("@")[0]


class PeopleIndex:
    """Finds people by name, id or team."""

    def __init__(self, everyone: Sequence[Person]) -> None:
        self.by_uid: dict[str, Person] = {}
        # By each name, spelling of a name, key and Moodle participant number.
        self.by_word: dict[str, list[Person]] = collections.defaultdict(list)
        self.by_short_form: dict[str, list[Person]] = collections.defaultdict(list)
        # The members, by team_names.key_of().
        self.teams: dict[str, list[Person]] = collections.defaultdict(list)
        for person in everyone:
            self.add(person)

    def add(self, person: Person) -> None:
        """Adds a person. Call it again after the person has gained names or ids."""
        self.by_uid[person.uid] = person
        words = {person.name, person.number, *person.keys, *person.names}
        for word in filter(None, words):
            self.by_word[word].append(person)
        short_forms = {short_form(key) for key in person.keys}
        for word in filter(None, short_forms - person.keys):
            self.by_short_form[word].append(person)
        if team := team_names.key_of(person.team):
            self.teams[team].append(person)

    def remove(self, person: Person) -> None:
        """Removes a person, who must not be in a team. Lookups skip anyone who is not
        in `by_uid`."""
        del self.by_uid[person.uid]

    def with_any_word(self, words: Iterable[str]) -> list[Person]:
        """Returns everyone whose name, id or number is one of `words`, in the roster's
        order."""
        # Each person has another `row`, so this also removes repetitions.
        by_row = {
            person.row: person
            for word in words
            for person in self.by_word.get(word, ())
            if person.uid in self.by_uid
        }
        return [by_row[row] for row in sorted(by_row)]

    def find(self, name: str, keys: Sequence[str], number: str = "") -> list[Person]:
        """Returns the people who have one of these ids; or else those with this
        participant number; or else those with this name."""
        words = [*map(people.key_of, keys), number, *people.spellings(name)]
        return people.find(self.with_any_word(words), name, keys, number)

    def find_by_id(self, keys: Sequence[str]) -> list[Person]:
        """Returns the people who have one of these ids."""
        return self.find(name="", keys=keys)

    def with_short_form(self, text: str) -> list[Person]:
        """Returns everyone who has an id or address with this short_form()."""
        matches = self.by_short_form.get(people.key_of(text), ())
        by_uid = {person.uid: person for person in matches if person.uid in self.by_uid}
        return list(by_uid.values())

    def team_members(self, name: str) -> list[Person]:
        """Returns the members of the only team that this name may mean."""
        teams = self.teams_named(name)
        return teams[0] if len(teams) == 1 else []

    def teams_named(self, name: str) -> list[list[Person]]:
        """Returns the members of each team that this name may mean: the team with
        exactly this name, or else all whose names differ from it only in symbols."""
        key = team_names.key_of(name)
        if not key:
            return []
        if key in self.teams:
            return [self.teams[key]]
        return self.teams_with_letters(name)

    def teams_with_letters(self, name: str) -> list[list[Person]]:
        """Returns the members of each team whose name equals this one, apart from
        symbols such as "+"."""
        letters = team_names.letters_of(name)
        if not letters:
            return []
        return [
            members
            for key, members in self.teams.items()
            if team_names.letters_of(key) == letters
        ]

    def find_joint_name(self, name: str) -> list[Person]:
        """Returns the people in a joint name such as "ann+bob". Returns [] unless each
        piece of the name matches exactly one person."""
        for separator in MEMBER_SEPARATORS:
            matches = [
                self.find(name=word, keys=[word]) for word in re.split(separator, name)
            ]
            if all(len(candidates) == 1 for candidates in matches):
                distinct = {person.row: person for (person,) in matches}
                return list(distinct.values())
        return []
