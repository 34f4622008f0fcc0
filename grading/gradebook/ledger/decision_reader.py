"""Turns the entries of late.csv, overrides.csv and manual.csv into Decisions.

late_file.py and point_files.py parse those files. This module finds the students whom
each entry is about, by their *uids*. For example, the entry `days,0,ann` becomes:

    Decision("days", (UID_OF_ANN,), "DIR/late.csv:2", 0)

In overrides.csv, a student's entry changes only that student. In the other files, it
applies to the student's whole team. An entry that names no one adds a message to
Book.errors, so that the instructor sees all mistakes at once.

A *label*, such as ann@3fa2c1, identifies an attempt.
"""
import dataclasses
import datetime
import re
import typing

from grading.formats.people import Person
from grading.formats.submission_names import name_of
from grading.gradebook.ledger import late_file, point_files
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.decision_history import BasisFinder
from grading.gradebook.ledger.student_names import NameResolver
from grading.gradebook.scoring import overrides
from grading.gradebook.scoring.grades import Attempt, Decision, ManualEntry
from grading.gradebook.scoring.overrides import Override
from grading.gradebook.scoring.spelling import normalize
from grading.gradebook.settings.late_rules import NO_EFFECT
from grading.results.results import Outcome, Result
from grading.support.errors import Fatal

TEAM_NAME = re.compile(r"team\s+(.+)", re.IGNORECASE | re.DOTALL)
ROSTER_REMEDY = (
    "; write a name, id or address from the roster, or pass a roster that has this "
    "student with --roster"
)


class Subject(typing.NamedTuple):
    """The students whom an entry of overrides.csv changes."""

    uids: tuple[str, ...]
    is_personal: bool  # it changes the one student in `uids`, and no teammate


class DecisionReader:
    """Reads one deadline's decisions into `decisions`. Start with read_all()."""

    def __init__(
        self, book: Book, attempts: list[Attempt], waiting: list[Attempt]
    ) -> None:
        self.book = book
        self.people = book.people
        self.attempts = attempts  # those that are graded
        self.waiting = waiting  # those that are not; entries may name them too
        self.all_attempts = attempts + waiting
        self.names = NameResolver(book.people, self.all_attempts)
        # Finds each decision's basis: the state of the work that it was made for.
        self.basis_finder = BasisFinder(book.history, book.people.journal_names)
        self.decisions: list[Decision] = []
        # The uids of the students who have a row in manual.csv to themselves.
        self.with_own_manual_row: set[str] = set()

    def read_all(
        self, file: point_files.OverridesFile, late_entries: list[late_file.LateEntry]
    ) -> dict[str, float]:
        """Reads manual.csv, and adds its entries and those of overrides.csv and
        late.csv to `decisions`. Returns the maximum of each manual item."""
        directory = self.book.directory
        for override in file.overrides:
            self.add_override(override)
        for late_entry in late_entries:
            if late_entry.rule != "free_days":  # the Ledger reads those for the term
                self.add_late(late_entry)
        maximums, entries = point_files.read_manual(directory, self.book.deadline)
        for entry in entries:
            self.add_manual(entry)
        tested = [attempt.result for attempt in self.attempts if attempt.result.tests]
        test_points = sum(test.points for test in tested[0].tests) if tested else 0
        self.basis_finder.assign_bases(test_points + sum(maximums.values()))
        return maximums

    def add(self, decision: Decision, student: str, value: str) -> None:
        """Adds a decision. The texts `student` and `value` identify it in the
        journal."""
        self.decisions.append(decision)
        named_attempt = self.names.attempt_labeled(student)
        self.basis_finder.add(decision, student, value, named_attempt)

    # --- overrides.csv ---

    def add_override(self, override: Override) -> None:
        """Adds an entry of overrides.csv."""
        self.warn_about_decimals(override)
        kind = "excuse" if override.sign == overrides.EXCUSED else "override"
        value = f"{normalize(override.test)} {override.points_text}"
        if override.student == point_files.EVERYONE:
            self.add(
                Decision(kind, None, override.location, override),
                override.student,
                value,
            )
            return
        try:
            subject = self.subject_of(override)
        except Fatal as error:
            self.book.errors.append(str(error))
            return
        decision = Decision(kind, subject.uids, override.location, override)
        decision.is_personal = subject.is_personal
        self.add(decision, override.student, value)

    def warn_about_decimals(self, override: Override) -> None:
        """Adds a remark if a decimal comma seems to have split the points."""
        if override.reason.isdigit():
            self.book.remarks.append(
                f"{override.location}: the reason is only a number: "
                "write decimals as 1.5"
            )

    def subject_of(self, override: Override) -> Subject:
        """Returns the student or team that an override changes, or raises Fatal."""
        text = override.student
        person, team = self.people.find_student(text), self.team_named(text)
        if person and team and team != (person.uid,):
            raise Fatal(
                f'{override.location}: "{text}" is both a student and a team: write '
                f'"{self.book.name_for(person)}" or "team {text}"'
            )
        if person and not self.names.is_submission_of_others(text, person):
            return Subject((person.uid,), is_personal=True)
        if team:
            return Subject(team, is_personal=False)
        return self.subject_by_submission(override)

    def subject_by_submission(self, override: Override) -> Subject:
        """Returns the subject of an override that names a submission or its author,
        rather than a student or team of the roster."""
        owners = self.resolve_in_override(override, override.student)
        if len(owners) == 1 and not self.names.is_submission(override.student):
            return Subject(owners, is_personal=True)  # such as "Jane Doe (102)"
        if override.sign != overrides.EXCUSED:
            return Subject(owners, is_personal=False)  # it reaches their teammates
        # An excuse reaches only the people whom it lists, so list the whole team.
        by_uid = self.people.index.by_uid
        members = self.people.with_teammates(by_uid[uid] for uid in owners)
        return Subject(tuple(member.uid for member in members), is_personal=False)

    def team_named(self, text: str) -> tuple[str, ...]:
        """Returns the uids of the team NAME, for the text "NAME" or "team NAME"."""
        members = self.people.index.team_members(text)
        if not members and (match := TEAM_NAME.fullmatch(text)):
            members = self.people.index.team_members(match[1])
        return tuple(member.uid for member in members)

    def resolve_in_override(self, override: Override, text: str) -> tuple[str, ...]:
        """Returns the uids that a name in an override stands for, or raises Fatal."""
        purpose = f'"{override.test}"' if override.test else "the whole submission"
        return self.names.resolve(override.location, text, purpose, ROSTER_REMEDY)

    # --- late.csv and manual.csv ---

    def add_late(self, entry: late_file.LateEntry) -> None:
        """Adds an entry of late.csv."""
        value = entry.value
        try:
            uids = self.names.resolve(
                entry.location, entry.student, entry.rule, ROSTER_REMEDY
            )
            if entry.rule == "attempt":
                value = self.picked_label(entry, uids)
            else:
                self.check_has_effect(entry, uids)
        except Fatal as error:
            self.book.errors.append(str(error))
            return
        decision = Decision(entry.rule, uids, entry.location, value)
        is_time = isinstance(value, datetime.datetime)
        self.add(decision, entry.student, f"{value:%F %R}" if is_time else str(value))
        if decision.kind == "due" and decision.value < self.book.rules.due:
            self.book.remarks.append(
                f"{entry.location}: this extension ends before the class's deadline, "
                "so it has no effect"
            )

    def check_has_effect(
        self, entry: late_file.LateEntry, uids: tuple[str, ...]
    ) -> None:
        """Raises Fatal for an entry about lateness if the LMS owns lateness. An upload
        time can still decide which of several attempts is the latest."""
        deadline = self.book.deadline
        is_waived = deadline is not None and deadline.term.charges_by_day
        if self.book.rules.penalizes_lateness or is_waived:
            return
        attempts = [
            attempt
            for attempt in self.all_attempts
            if not set(uids).isdisjoint(attempt.members)
        ]
        if entry.rule != "uploaded" or len(attempts) < 2:
            raise Fatal(f'{entry.location}: "{entry.rule}" {NO_EFFECT}')

    def picked_label(self, entry: late_file.LateEntry, uids: tuple[str, ...]) -> str:
        """Returns the label of the attempt that an `attempt` entry picks. Raises Fatal
        unless it is exactly one attempt of these students."""
        labels = [
            attempt.label
            for attempt in self.names.by_name.get(str(entry.value), ())
            if set(uids).intersection(attempt.members)
        ]
        if len(labels) != 1:
            raise Fatal(
                f'{entry.location}: "{entry.value}" must name one attempt of '
                f"{entry.student}: see `grading/grade explain`"
            )
        return labels[0]

    def add_manual(self, entry: ManualEntry) -> None:
        """Adds a decision for each filled cell in a row of manual.csv."""
        try:
            uids = self.names.resolve(
                entry.location, entry.student, "manual points", ROSTER_REMEDY
            )
        except Fatal as error:
            if entry.points or entry.comment:
                self.book.errors.append(str(error))
            return
        if len(uids) == 1:
            self.with_own_manual_row.update(uids)
        # Each item is a decision, since its cell is filled in at its own time.
        comment = entry.comment
        for item, amount in entry.points.items():
            part = dataclasses.replace(entry, points={item: amount}, comment=comment)
            decision = Decision("manual", uids, entry.location, part)
            self.add(decision, entry.student, f"{item} {amount:g}")
            comment = ""  # only the first item carries the comment
        if comment:
            self.add(Decision("manual", uids, entry.location, entry), entry.student, "")

    # --- points without work ---

    def empty_attempts(self, authorship_doubts: dict[str, str]) -> list[Attempt]:
        """Returns an empty attempt for each student or team that handed in nothing, but
        has manual points or an overridden total. Only an attempt can carry points.

        authorship_doubts: by uid, why an unmatched submission may be that student's.
        Students who get an empty attempt are removed from it.
        """
        with_work: set[str] = set()
        for attempt in self.all_attempts:
            with_work.update(attempt.members, attempt.owners)
        by_team: dict[str, Attempt] = {}
        for decision in self.decisions:
            for uid in sorted(set(decision.uids or ()) - with_work):
                empty = self.empty_attempt_for(
                    decision, self.people.by_uid[uid], authorship_doubts
                )
                if empty:
                    by_team.setdefault(min(empty.members), empty)
        return list(by_team.values())

    def empty_attempt_for(
        self, decision: Decision, person: Person, authorship_doubts: dict[str, str]
    ) -> Attempt | None:
        """Returns an empty attempt to carry the points that a decision gives to a
        student without work, and removes that student's team from `authorship_doubts`.

        Returns None if the decision gives no points, or the student may have work. An
        override then gets a remark that it has no effect.
        """
        gives_points = decision.gives_points_without_work
        doubt = authorship_doubts.get(person.uid, "")
        may_have_work = self.book.may_have_work(person, doubt)
        if gives_points and self.attempts and not may_have_work:
            team = self.people.team_uids(person.uid)
            for uid in team:
                authorship_doubts.pop(uid, None)
            return empty_attempt(person, team, self.attempts[0].result)
        if decision.kind == "override":
            self.book.remarks.append(
                f"{decision.location}: {person.name} has handed in nothing, so "
                "this entry has no effect yet"
            )
        return None


def empty_attempt(person: Person, team: list[str], template: Result) -> Attempt:
    """Returns an attempt without work. It copies its tests from `template`, which may
    be any result of the deadline."""
    name = name_of(f"nothing-{person.name}-{person.id}".replace("/", "-"))
    not_run = Outcome("not run", "nothing was handed in")
    result = Result(
        name,
        person.name,
        person.id,
        late=False,
        lab=template.lab,
        title=template.title,
        release=template.release,
        version=template.version,
        graded=template.graded,
        parts=template.parts,
        tests=template.tests,
        keys=sorted(person.keys),
        outcomes={test.title: not_run for test in template.tests},
    )
    return Attempt(result, name, [person.uid], team, is_empty=True)
