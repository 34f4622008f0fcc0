"""Matches the authors that a submission names with the people of the class.

An LMS (a course system, such as Canvas) writes the author into a file's name, as in
amesann_901_5001_lab1.tar.gz. AuthorMatcher looks for that person by id, else by
Moodle's participant number, else by name. A name is not enough in two cases:

- The student with that name has another id of the same *kind*, such as another login.
  The student is then *ruled out*. Ids of different kinds show nothing: a roster with
  student numbers still matches Canvas's files by name.
- Two authors with different ids match one student. If neither match is certain, both
  are *contested*, and who.csv must decide.

The *shape* of an id says whether it looks like a number, an address or a login.
A *key* is an id in normal form, and person.fits(name) says whether a name can be that
person's. attribution.py decides from the matches for whom each submission counts.
"""
import collections
import dataclasses
import itertools
import re
from collections.abc import Callable

from grading.formats import people, submission_names
from grading.formats.people import Person
from grading.gradebook.lists.people_index import PeopleIndex
from grading.results.results import Result

# The kind of id that an LMS writes into its file names.
KIND_IN_FILE_NAMES = {
    "Canvas": people.CANVAS_ID,
    "Blackboard": people.LOGIN,
    "Brightspace": people.LOGIN,
}

# Kinds of ids that the school assigns.
STUDENT_NUMBERS = {"sid", "student id", "id number", "sis user id", "orgdefinedid"}


@dataclasses.dataclass
class Author:
    """A person or team, as a submission names it."""

    result: Result  # the submission
    name: str
    ids: list[str]  # from the LMS; may hold an empty one

    @property
    def keys(self) -> list[str]:
        """The ids, and the submission's name, which may be an id too."""
        return [*self.ids, self.result.name]

    @property
    def is_alone(self) -> bool:
        """Whether the submission names no other author."""
        return len(authors_of(self.result)) == 1

    @property
    def system(self) -> str:
        """The LMS's name, the --names pattern, or "" if unknown."""
        if file_name_pattern := self.result.names:  # from --names
            return file_name_pattern
        return submission_names.system_of(self.result.path)

    @property
    def team_name(self) -> str:
        """The name as a team's name. Moodle writes the group R&D as "Ramp;D"."""
        if self.system != "Moodle":
            return self.name
        return re.sub("(amp|lt|gt);", "", self.name)

    @property
    def identifiers(self) -> set[str]:
        """The values that tell this author from a namesake: the ids, or else the
        submission's number."""
        return people.keys_of(self.ids if self.ids else [self.result.id])

    def differs_from(self, other: "Author") -> bool:
        """Returns whether one LMS gave the two different ids or numbers."""
        if self.system != other.system or self.identifiers & other.identifiers:
            return False
        shapes = {people.shape_of(key) for key in self.identifiers}
        return any(people.shape_of(key) in shapes for key in other.identifiers)


@dataclasses.dataclass
class Match:
    """The people of the rosters whom an author may be."""

    author: Author
    candidates: list[Person]
    is_by_name: bool = False  # no id or number confirms the candidates
    is_contested: bool = False  # a different author has the same candidate
    ruled_out: list[Person] = dataclasses.field(default_factory=list)  # namesakes

    @property
    def is_ambiguous(self) -> bool:
        """Whether who.csv must decide who the author is."""
        return self.is_contested or len(self.candidates) > 1

    @property
    def person(self) -> Person | None:
        """The only candidate, unless the match is ambiguous."""
        if self.is_ambiguous or not self.candidates:
            return None
        return self.candidates[0]


@dataclasses.dataclass
class Claim:
    """An author who would count as one person of the rosters."""

    author: Author
    is_certain: bool  # by id, number or who.csv


def authors_of(result: Result) -> list[Author]:
    """Returns the authors that a submission names."""
    # Result.named has a list for each author: [name, ids..., the submission's name].
    return [Author(result, name, ids) for name, *ids, _submission in result.named]


class AuthorMatcher:
    """Matches all submissions of one deadline."""

    def __init__(
        self,
        index: PeopleIndex,
        team_indexes: list[PeopleIndex],
        declared: dict[str, list[Person]],
        enrolled_at_arrival: Callable[[Result, list[Person]], list[Person]],
    ) -> None:
        self.index = index  # the people of the class
        self.team_indexes = team_indexes  # one for each version of the teams
        self.declared = declared  # the authors in who.csv, by submission
        # Removes the candidates who joined the class after a result arrived.
        self.enrolled_at_arrival = enrolled_at_arrival
        # By LMS and shape: the kinds of ids in the roster that such ids have matched.
        self.id_kinds: dict[tuple[str, str], set[str]] = collections.defaultdict(set)

    def match(self, results: list[Result]) -> list[list[Match]]:
        """Returns, for each result, a match for each of its authors."""
        for result in results:
            for author in authors_of(result):
                self._learn_kinds(author)
        by_result = [list(map(self._match, authors_of(result))) for result in results]
        all_matches = list(itertools.chain(*by_result))
        claims = self._claims(all_matches)
        for match in all_matches:
            self._retract_if_contested(match, claims)
        return by_result

    # --- one author ---

    def _match(self, author: Author) -> Match:
        """Finds the students whom one author may be."""
        identified = self._by_identifier(author)
        match = Match(author, identified) if identified else self._by_name(author)
        if match.is_ambiguous and author.is_alone:
            enrolled = self.enrolled_at_arrival(author.result, match.candidates)
            if len(enrolled) == 1:
                match.candidates = enrolled
        return match

    def _by_identifier(self, author: Author) -> list[Person]:
        """Returns the people who match the author by id, else by participant number,
        else by a login at the start of the name."""
        matches = [
            person
            for person in self.index.find_by_id(author.keys)
            if not is_coincidence(author, person)
        ]
        if not matches:
            matches = self._by_number(author)
        if not matches:
            matches = self._by_leading_login(author)
        return matches

    def _by_number(self, author: Author) -> list[Person]:
        """Returns the students with the author's Moodle number. A group's number may
        equal that of an anonymous participant, who is then left out."""
        number = author.result.id
        candidates = self.index.with_any_word([number])
        matches = people.with_number(candidates, author.name, number)
        not_anonymous = [person for person in matches if not person.is_anonymous]
        if not_anonymous != matches and self._is_team(author.team_name):
            return not_anonymous
        return matches

    def _is_team(self, name: str) -> bool:
        """Returns whether any roster has shown a team with this name."""
        return any(index.teams_named(name) for index in self.team_indexes)

    def _by_leading_login(self, author: Author) -> list[Person]:
        """Returns the students whose login begins the author's name, as Brightspace may
        write it."""
        login, _, rest = author.name.partition(" ")
        if not rest:
            return []
        return [
            person
            for person in self.index.find_by_id([login])
            if person.names and person.fits(author.name)
        ]

    def _by_name(self, author: Author) -> Match:
        """Matches by name, and rules out the namesakes who have another id."""
        match = Match(author, [], is_by_name=True)
        for person in self.index.find(author.name, keys=[]):
            if self._has_other_id(author, person):
                match.ruled_out.append(person)
            else:
                match.candidates.append(person)
        if not match.candidates and not match.ruled_out:
            match.candidates = self._by_short_form(author)
        return match

    def _by_short_form(self, author: Author) -> list[Person]:
        """Returns the people whom an archive that the instructor has named may mean,
        such as ann@example.edu for ann.tar.gz."""
        if self._is_team(author.name) or not author.result.by_hand:
            return []
        return self.index.with_short_form(author.name)

    # --- ids that differ ---

    def _learn_kinds(self, author: Author) -> None:
        """Records which columns of the roster hold the ids that this author's LMS uses.
        The name must match too, since one number may occur in two unrelated columns."""
        for key in people.keys_of(author.ids):
            for person in self.index.find_by_id([key]):
                if author.name in author.ids or person.fits(author.name):
                    shape = people.shape_of(key)
                    self.id_kinds[author.system, shape] |= person.kinds_of(key)

    def _has_other_id(self, author: Author, person: Person) -> bool:
        """Returns whether the roster has an id or number for this person that rules the
        author out, since the author has another one of the same kind."""
        if author.system == "Moodle" and author.result.id and person.number:
            return author.result.id != person.number
        return any(
            not self._possible_kinds(author, key).isdisjoint(person.ids)
            for key in people.keys_of(author.ids)
        )

    def _possible_kinds(self, author: Author, key: str) -> set[str]:
        """Returns the kinds of ids that an author's id is comparable with."""
        shape = people.shape_of(key)
        kinds = set(self.id_kinds[author.system, shape])
        if shape == people.EMAIL:
            kinds.add(people.EMAIL)
        elif author.system in KIND_IN_FILE_NAMES:
            kinds.add(KIND_IN_FILE_NAMES[author.system])
        return kinds

    # --- two authors, one person ---

    def _claims(self, matches: list[Match]) -> dict[str, list[Claim]]:
        """Returns the claims to each person, by uid."""
        claims = collections.defaultdict(list)
        for match in matches:
            declared = self.declared.get(match.author.result.name, [])
            if declared and match.author.is_alone:
                for person in declared:
                    claims[person.uid].append(Claim(match.author, is_certain=True))
            elif match.person is not None:
                is_certain = not match.is_by_name or match.person in declared
                claims[match.person.uid].append(Claim(match.author, is_certain))
        return claims

    def _retract_if_contested(
        self, match: Match, claims: dict[str, list[Claim]]
    ) -> None:
        """Retracts a match by name if a different author claims the person."""
        person, author = match.person, match.author
        if person is None or not match.is_by_name:
            return
        rivals = [
            claim for claim in claims[person.uid] if claim.author.differs_from(author)
        ]
        if not rivals:
            return
        namesakes = self._by_name(author).candidates
        if len(namesakes) > 1:  # the others joined after this upload
            match.candidates = namesakes
        elif any(claim.is_certain for claim in rivals):
            match.candidates = []
            match.ruled_out.append(person)
        else:
            match.is_contested = True


def is_coincidence(author: Author, person: Person) -> bool:
    """Returns whether the author's Canvas id merely happens to equal another kind of
    number that this person has."""
    if author.system != "Canvas":
        return False
    matching_kinds: set[str] = set()
    for key in people.keys_of(author.ids):
        matching_kinds |= person.kinds_of(key)
    if not matching_kinds or people.CANVAS_ID in matching_kinds:
        return False
    if people.CANVAS_ID in person.ids:
        return True  # the person's own Canvas id is another one
    return matching_kinds.issubset(STUDENT_NUMBERS) and not person.fits(author.name)


def may_be_group(author: Author, person: Person) -> bool:
    """Returns whether the author may be a group that this student has uploaded for.
    Canvas gives a group's work the group's name and one member's id."""
    has_other_name = author.keys[0] != author.name and not person.fits(author.name)
    return has_other_name and " " not in author.name  # Canvas removes all spaces
