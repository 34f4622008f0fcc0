"""Counts the free days that earlier deadlines have used.

In a term, the earlier deadlines' grades say so. Outside a term, the sibling
grading directories' results.json do.
"""
import collections
import datetime
import glob
import os
import typing

from grading.formats.people import Person, spellings
from grading.gradebook.ledger import lateness
from grading.gradebook.ledger.book import Book
from grading.gradebook.scoring.grades import Doubt
from grading.results.results import summary
from grading.support.errors import Fatal

Stored = dict[str, typing.Any]  # a submission, as results.json has it
Handed = dict[str, list[Stored]]  # one deadline's submissions, by key and name


class Used(typing.NamedTuple):
    spent: dict[str, int]  # by uid
    unsure: dict[str, str]  # the earlier deadline's doubt, if that may be wrong


def in_term(earlier_books: list[Book]) -> Used:
    """Rule 5: free days go to the earliest due date."""
    used = Used(collections.Counter(), {})
    for book in earlier_books:
        for uid, grade in book.grades.items():
            used.spent[uid] += grade.spent
            if grade.free_days_doubt:
                cause = origin(book, grade.person, grade.free_days_doubt)
                used.unsure.setdefault(uid, cause)
    return used


def origin(book: Book, person: Person, doubt: Doubt) -> str:
    """Names the deadline and the person whose doubt has to be resolved."""
    if doubt.cause:
        return doubt.cause
    return f"lab {book.name} of {book.people.shown(person)}: {doubt.text}"


def outside_term(book: Book, people: typing.Iterable[Person]) -> Used:
    """Rule 5, across the sibling grading directories."""
    if not book.rules.free_days or not book.rules.due:
        return Used({}, {})
    labs = earlier(book.rules.due, book.out, book.lab)
    return Used({person.uid: spent(person, labs) for person in people}, {})


def graded_in(place: str) -> Stored:
    try:
        return summary(place)
    except ValueError:
        raise Fatal(
            f"{place}/results.json is damaged, so late days cannot "
            'be counted: "grade report LAB" rewrites it'
        ) from None


def earlier(due: datetime.datetime, out: str, lab: str) -> list[Handed]:
    """Returns the results of each earlier deadline. Copies of a grading
    directory have the same due date and lab, and count once."""
    out = os.path.abspath(out)
    pattern = os.path.join(glob.escape(os.path.dirname(out)), "*", "results.json")
    by_deadline: dict[object, Handed] = collections.defaultdict(dict)
    for path in sorted(glob.glob(pattern)):
        place = os.path.dirname(path)
        if place == out:
            continue
        graded = graded_in(place)
        rules, _ = lateness.read(f"{place}/late.csv")
        deadline = rules.due or due, int(graded.get("lab", lab))
        if deadline < (due, int(lab)):
            add_submissions(by_deadline[deadline], graded)
    return list(by_deadline.values())


def add_submissions(handed: Handed, graded: Stored) -> None:
    for name, submission in graded.get("submissions", {}).items():
        submission.pop("outcomes", None)  # saves memory
        words = {f"key {key}" for key in submission.get("keys", ())}
        words |= spellings(submission.get("student") or name)
        words |= spellings(submission.get("called", ""))
        for word in words:
            handed.setdefault(word, []).append(submission)


def work_of(person: Person, handed: Handed) -> list[Stored]:
    """Matches the person by key, or by name if either side has no keys, as with
    earlier releases."""
    by_key = [work for key in person.keys for work in handed.get(f"key {key}", ())]
    if by_key:
        return by_key
    by_name = [work for name in person.names for work in handed.get(name, ())]
    if person.keys:
        by_name = [work for work in by_name if not work.get("keys")]
    same_id = [work for work in by_name if work.get("id") == person.id]
    return same_id if same_id else by_name


def spent(person: Person, labs: list[Handed]) -> int:
    """Counts the free days that the person has used in these labs."""
    total = 0
    for handed in labs:
        days = [work.get("free_days", 0) for work in work_of(person, handed)]
        total += max(days, default=0)
    return total
