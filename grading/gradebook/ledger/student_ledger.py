"""Computes one student's grades for `grade explain`, without scoring the class.

Who has handed in what can be decided only for the whole class: anyone's upload may turn
out to be the student's, or withhold the student's grade. So all rosters, decisions and
uploads are read as usual. But test outcomes are read and scored only for a *circle* of
people in each deadline:

    the student, and each person who shares an attempt or a decision with a member
    the circle of each later deadline, whose free late days may have been spent here

A deadline is scored whole if the rest of the class can change what `explain` prints.
"""
import collections
import contextlib
import dataclasses
from collections.abc import Iterable

from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.deadline_reader import DeadlineReader
from grading.gradebook.ledger.student_names import NameResolver
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.scoring.adjustments import DecisionCollector
from grading.gradebook.scoring.grades import Attempt, DeadlineInputs, DecisionIndex
from grading.results import results
from grading.support.errors import Fatal


class StudentLedger(Ledger):
    """A ledger whose books have only the grades of one student's circle."""

    def __init__(self, directory: str, student: str, labs: dict[str, str]) -> None:
        """student: the name of a student, a team or a submission.
        labs: the lab in each grading directory, in the order of the deadlines."""
        super().__init__(directory)
        readers = [self._read(directory, lab) for directory, lab in labs.items()]
        uids = {uid for reader in readers for uid in named_uids(reader, student)}
        for reader in reversed(readers):
            if needs_whole_class(reader.inputs):
                uids |= reader.inputs.people.keys()
            else:
                uids = circle_of(uids, reader.inputs)
                reader.inputs = narrowed(reader.inputs, uids)
        for reader in readers:
            for attempt in reader.inputs.attempts:
                if not attempt.is_empty:
                    results.add_outcomes(attempt.result)
            reader.compute_grades(self._used_free_days(reader.book))
            self._books[reader.book.directory] = reader.book

    def _read(self, directory: str, lab: str) -> DeadlineReader:
        uploads = results.load_brief(directory, lab, with_outcomes=False)
        return self.read_deadline(directory, lab, list(uploads.values()))

    def save(self, *shown_books: Book) -> None:
        raise AssertionError("the journals would lose the rest of the class")


def named_uids(reader: DeadlineReader, student: str) -> tuple[str, ...]:
    """Returns the people whom a name stands for in a deadline, if any."""
    with contextlib.suppress(Fatal):
        return NameResolver(reader.people, reader.attempts).resolve("", student, "")
    return ()


def needs_whole_class(inputs: DeadlineInputs) -> bool:
    """Returns whether anyone's score may matter: since it may have the deadline's
    highest maximum, take another submission's name, or reveal a wrong entry."""
    if not inputs.attempts:
        return False
    first = inputs.attempts[0]
    members_by_name: dict[str, list[str]] = {}
    for attempt in inputs.attempts:
        members = members_by_name.setdefault(attempt.result.name, attempt.members)
        if members != attempt.members or not has_same_tests(attempt, first):
            return True
    return has_wrong_entry(inputs, first)


def has_same_tests(one: Attempt, other: Attempt) -> bool:
    same_parts = one.result.parts == other.result.parts
    return same_parts and one.result.tests == other.result.tests


def has_wrong_entry(inputs: DeadlineInputs, attempt: Attempt) -> bool:
    """Returns whether any entry would be refused for an attempt with these tests."""
    by_people = collections.defaultdict(list)
    for decision in inputs.decisions.all:
        by_people[decision.uids].append(decision)
    for decisions in by_people.values():
        collector = DecisionCollector(attempt, inputs)
        collector.add_all(decisions)
        if collector.errors:
            return True
    return False


def circle_of(uids: set[str], inputs: DeadlineInputs) -> set[str]:
    """Adds all who are linked to these people. If none of them has an attempt, also
    adds someone who has, since only a score tells the deadline's maximum."""
    groups: list[Iterable[str]] = [
        *inputs.teams.values(),
        *(attempt.owners + attempt.members for attempt in inputs.attempts),
        *(decision.uids or () for decision in inputs.decisions.all),
    ]
    linked: dict[str, set[str]] = collections.defaultdict(set)
    for group in groups:
        for uid in group:
            linked[uid].update(group)
    circle, unvisited = set(), set(uids)
    uploads = [attempt for attempt in inputs.attempts if not attempt.is_empty]
    if uploads and all(uids.isdisjoint(attempt.members) for attempt in uploads):
        unvisited.update(uploads[0].members)
    while unvisited:
        circle.add(uid := unvisited.pop())
        unvisited |= linked[uid] - circle
    return circle


def narrowed(inputs: DeadlineInputs, circle: set[str]) -> DeadlineInputs:
    """Leaves out the others' attempts and decisions. All evidence stays."""
    decisions = [
        decision
        for decision in inputs.decisions.all
        if not decision.uids or decision.is_about(circle)
    ]
    return dataclasses.replace(
        inputs,
        people={uid: one for uid, one in inputs.people.items() if uid in circle},
        attempts=[one for one in inputs.attempts if circle.intersection(one.members)],
        decisions=DecisionIndex(decisions),
    )
