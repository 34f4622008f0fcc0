"""Matches the authors that a submission names with the people of the class."""
import dataclasses

from grading.grader.formats import people
from grading.grader.formats.people import Person
from grading.grader.formats.people_index import Index
from grading.grader.records.results import Result


@dataclasses.dataclass
class Author:
    """A person or team, as a submission names it."""

    result: Result
    name: str
    ids: list[str]  # from the course system; may hold an empty one

    @property
    def keys(self) -> list[str]:
        """The ids, and the submission's name, which may be an id too."""
        return [*self.ids, self.result.name]

    @property
    def is_alone(self) -> bool:
        return len(self.result.named) == 1


def authors_of(result: Result) -> list[Author]:
    return [Author(result, name, ids) for name, *ids, _ in result.named]


class Matcher:
    """Finds the listed people whom an author may be."""

    def __init__(
        self, listed: dict[str, Person], index: Index, owners: dict[str, str]
    ) -> None:
        self.listed = listed  # by uid
        self.index = index
        self.owners = owners  # Kept.owners, which this class updates

    def candidates(self, author: Author) -> list[Person]:
        owner = self._stored_owner(author)
        if owner is not None:
            return [owner]
        result = author.result
        candidates = self.index.find(author.name, author.keys, result.id)
        if not candidates:
            candidates = self._by_leading_login(author)
        if author.is_alone and len(candidates) == 1 and result.hash:
            self.owners[result.label] = candidates[0].uid
        return candidates

    def _stored_owner(self, author: Author) -> Person | None:
        """Returns the earlier match, unless another person has the id."""
        owner = self.listed.get(self.owners.get(author.result.label, ""))
        if owner is None or not author.is_alone:
            return None
        if people.keys_of(author.keys) & owner.keys:
            return owner
        return None if self.index.find("", author.keys) else owner

    def _by_leading_login(self, author: Author) -> list[Person]:
        """Brightspace may write the login before the name."""
        login, _, _ = author.name.partition(" ")
        return [
            person
            for person in self.index.find("", [login])
            if person.names and person.fits(author.name)
        ]


def may_be_group(author: Author, person: Person) -> bool:
    """Canvas gives a group's work the group's name and one member's id."""
    has_other_name = author.keys[0] != author.name and not person.fits(author.name)
    return has_other_name and " " not in author.name and not person.team
