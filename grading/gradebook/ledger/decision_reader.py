"""Finds the people whom each line of the instructor's files is about.

A line may name a student, a team, or a submission. A label such as ann@3fa2c1 also
says which attempt the line is for. In overrides.csv, a student's line changes only that
student. In the other files, it applies to the whole team.
"""
import collections
import dataclasses
import datetime
import functools
import os
import re
import typing

from grading.formats.file_tree import stem_of
from grading.formats.people import Person, spellings
from grading.formats.submission_names import name_of
from grading.gradebook.ledger import late_file, old_overrides, point_files
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.decision_history import BasisFinder
from grading.gradebook.records import earlier
from grading.gradebook.scoring import overrides
from grading.gradebook.scoring.grades import Attempt, Decision, Grade, ManualEntry
from grading.gradebook.scoring.overrides import did_you_mean, normalize
from grading.results.results import Outcome, Result
from grading.support.errors import Fatal

TEAM_NAME = re.compile(r"team\s+(.+)", re.IGNORECASE | re.DOTALL)
ATTEMPT_LABEL = re.compile(r".+@[0-9a-f]{6}")
SUSPICIOUS_AMOUNT = 1000  # a German spreadsheet program saves -1.125 as -1125
ROSTER_REMEDY = (
    "; write a name, id or address from the roster, or pass a roster that has this "
    "student with --roster"
)


class Subject(typing.NamedTuple):
    """The students whom a line of overrides.csv changes."""

    uids: tuple[str, ...]
    is_personal: bool  # it changes the one student in `uids`, and no teammate


class DecisionReader:
    """Turns the lines of a deadline's files into Decisions.

    waiting: the attempts that are not graded yet. Lines may name them too.
    """

    def __init__(
        self, book: Book, attempts: list[Attempt], waiting: list[Attempt]
    ) -> None:
        self.book = book
        self.people = book.people
        self.attempts = attempts
        self.all_attempts = attempts + waiting
        self.decisions: list[Decision] = []
        self.with_own_manual_row: set[
            str
        ] = set()  # uids with their own row in manual.csv
        self.basis_finder = BasisFinder(book.history, self.people.journal_names)
        self.by_label: dict[str, list[Attempt]] = collections.defaultdict(list)
        for attempt in self.all_attempts:
            for word in {attempt.label, attempt.result.name}:
                self.by_label[word].append(attempt)

    # --- names ---

    @functools.cached_property
    def by_spelling(self) -> dict[str, list[Attempt]]:
        """The attempts, by each normalized name of their students."""
        attempts = collections.defaultdict(list)
        for attempt in self.all_attempts:
            result = attempt.result
            words = {normalize(name) for name in names_of_student(result)}
            for word in words | spellings(result.student) | spellings(result.called):
                attempts[word].append(attempt)
        return attempts

    def attempts_named(self, text: str) -> list[Attempt]:
        """Returns the attempts whose student has this name, preferring exact
        matches."""
        similar: dict[Attempt, None] = {}
        for word in normalize(text), *spellings(text):
            similar |= dict.fromkeys(self.by_spelling.get(word, ()))
        named = overrides.find_by_name(
            text, list(similar), lambda attempt: names_of_student(attempt.result)
        )
        return named if named else list(similar)

    def attempt_labeled(self, text: str) -> Attempt | None:
        """Returns the attempt that has this label."""
        attempts = self.by_label.get(text, ())
        return next((attempt for attempt in attempts if attempt.label == text), None)

    def resolve(
        self, location: str, text: str, what: str, remedy: str = ""
    ) -> tuple[str, ...]:
        """Resolves the name of a person, team or attempt to uids, or raises Fatal.
        `where`, `what` and `remedy` go into the error message."""
        if attempt := self.attempt_labeled(text):
            return tuple(sorted(attempt.owners))
        by_owners = {
            tuple(sorted(attempt.owners)): attempt
            for attempt in self.attempts_named(text)
        }
        person = self.people.find_exact(text)
        if person and not self.is_submission_of_others(text, person):
            return (person.uid,)
        if team := self.people.index.team_members(text):
            return tuple(member.uid for member in team)
        has_namesakes = len(self.people.index.find(text, [text])) > 1
        is_submission = text.removesuffix(".html") in self.by_label
        if len(by_owners) == 1 and (is_submission or not has_namesakes):
            return next(iter(by_owners))
        if not by_owners and (person := self.people.find_student(text)):
            return (person.uid,)
        problem = self.why_unknown(text, list(by_owners.values()), what, remedy)
        raise Fatal(f"{location}: {problem}")

    def is_submission_of_others(self, text: str, person: Person) -> bool:
        """Whether the text is the name of a submission that this person did not write.
        The submission then wins, since who.csv may have given it to someone else."""
        attempts = self.by_label.get(text.removesuffix(".html"), ())
        return bool(attempts) and all(
            person.uid not in attempt.owners for attempt in attempts
        )

    def why_unknown(
        self, text: str, matches: list[Attempt], what: str, remedy: str
    ) -> str:
        """Says why a name fits no one, or several people."""
        if ATTEMPT_LABEL.fullmatch(text):
            return f'there is no attempt "{text}", or it is withdrawn: remove the entry'
        index = self.people.index
        namesakes = index.find(text, [text]) or index.with_short_form(text)
        if len(matches) > 1 and len(matches) >= len(namesakes):
            pages = sorted(f"{attempt.result.name}.html" for attempt in matches)
            return f'"{text}" may be {" or ".join(pages)}: write one of these'
        if namesakes:
            return f'several students are called "{text}": write an id or address'
        names = [person.name for person in self.people.by_uid.values()]
        for attempt in self.all_attempts:
            names += names_of_student(attempt.result)[:-1]
        hint = did_you_mean(text, names) or remedy
        return f'there is no student "{text}" (for {what}){hint}'

    def picked_label(self, entry: late_file.LateEntry, uids: tuple[str, ...]) -> str:
        """Returns the label of the attempt that an `attempt` line picks."""
        labels = [
            attempt.label
            for attempt in self.by_label.get(str(entry.value), ())
            if not set(uids).isdisjoint(attempt.members)
        ]
        if len(labels) != 1:
            raise Fatal(
                f'{entry.location}: "{entry.value}" must name one attempt of '
                f"{entry.student}: see `grading/grade explain`"
            )
        return labels[0]

    # --- files ---

    def read_all(self, late_entries: list[late_file.LateEntry]) -> dict[str, float]:
        """Reads overrides.csv and manual.csv, and adds their lines and those of
        late.csv to `decisions`. Returns the maximum of each manual item."""
        directory = self.book.directory
        file = point_files.read_overrides(directory)
        if file.remark:
            self.book.remarks.append(file.remark)
        for override in file.overrides:
            self.add_override(override)
        for late_entry in late_entries:
            self.add_late(late_entry)
        maximums, entries = point_files.read_manual(directory, self.book.deadline)
        for entry in entries:
            self.add_manual(entry)
        self.basis_finder.assign_bases()
        return maximums

    def add_override(self, override: overrides.Override) -> None:
        """Adds a row of overrides.csv. If it names no one, the book gets an error."""
        if override.reason.isdigit():
            self.book.remarks.append(
                f"{override.location}: the reason is only a number: "
                "write decimals as 1.5"
            )
        if (
            override.is_old_form
            and override.sign
            and override.amount >= SUSPICIOUS_AMOUNT
        ):
            self.book.remarks.append(
                f'{override.location}: points "{override.points_text}": '
                "a spreadsheet program may have "
                "dropped a decimal point"
            )
        kind = "excuse" if override.sign == overrides.EXCUSED else "override"
        if override.student == point_files.EVERYONE:
            self.decisions.append(Decision(kind, None, override.location, override))
            return
        try:
            subject = (
                self.old_form_subject_of(override)
                if override.is_old_form
                else self.subject_of(override)
            )
        except Fatal as error:
            if kind == "excuse" or not self.was_graded_by_first_release(
                override.student
            ):
                self.book.errors.append(str(error))
            return
        decision = Decision(kind, subject.uids, override.location, override)
        decision.is_personal = subject.is_personal
        self.add(
            decision,
            override.student,
            f"{normalize(override.test)} {override.points_text}",
        )

    def subject_of(self, override: overrides.Override) -> Subject:
        """Returns the student that an override names, or else the whole team."""
        text = override.student
        person, team = self.people.find_student(text), self.team_named(text)
        if person and team and team != (person.uid,):
            raise Fatal(
                f'{override.location}: "{text}" is both a student and a team: write '
                f'"{self.book.name_for(person)}" or "team {text}"'
            )
        if person and not self.is_submission_of_others(text, person):
            return Subject((person.uid,), is_personal=True)
        if team:
            return Subject(team, is_personal=False)
        owners = self.resolve_in_override(override, text)
        if len(owners) == 1 and text.removesuffix(".html") not in self.by_label:
            return Subject(owners, is_personal=True)  # such as "Jane Doe (102)"
        if override.sign != overrides.EXCUSED:
            return Subject(owners, is_personal=False)  # it reaches their teammates
        members = self.people.with_teammates(
            self.people.index.by_uid[uid] for uid in owners
        )
        return Subject(tuple(member.uid for member in members), is_personal=False)

    def team_named(self, text: str) -> tuple[str, ...]:
        """Returns the uids of the team NAME, for the text "NAME" or "team NAME"."""
        members = self.people.index.team_members(text)
        if not members and (match := TEAM_NAME.fullmatch(text)):
            members = self.people.index.team_members(match[1])
        return tuple(member.uid for member in members)

    def resolve_in_override(
        self, override: overrides.Override, text: str
    ) -> tuple[str, ...]:
        """Resolves a name in an override to uids."""
        what = f'"{override.test}"' if override.test else "the whole submission"
        return self.resolve(override.location, text, what, ROSTER_REMEDY)

    def old_form_subject_of(self, override: overrides.Override) -> Subject:
        """Returns whom an old-form override names. Only "only NAME" is personal."""
        member = old_overrides.single_member(override.student)
        if not member or self.people.find_exact(override.student):
            return Subject(
                self.resolve_in_override(override, override.student), is_personal=False
            )
        uids = self.resolve_in_override(override, member)
        if override.test:
            raise Fatal(
                f'{override.location}: "{override.student}" can change only the total: '
                "leave "
                "the test empty"
            )
        if not self.people.find_student(member):
            raise Fatal(
                f'{override.location}: "{override.student}" must name one student'
            )
        return Subject(uids, is_personal=True)

    def add(self, decision: Decision, student: str, value: str) -> None:
        """Adds a decision, and registers it with the line memory under its student and
        value."""
        self.decisions.append(decision)
        self.basis_finder.add(decision, student, value, self.attempt_labeled(student))

    def was_graded_by_first_release(self, student: str) -> bool:
        """Whether the first release has graded this student. It kept only the last
        invocation's results, but overrides for earlier students are valid too."""
        if self.book.deadline or student in self.by_label:
            return False
        return student in earlier.names_in_runs(self.book.directory)

    def add_late(self, entry: late_file.LateEntry) -> None:
        """Adds an entry of late.csv. If it names no one, the book gets an error."""
        try:
            uids = self.resolve(
                entry.location, entry.student, entry.rule, ROSTER_REMEDY
            )
            value = (
                self.picked_label(entry, uids)
                if entry.rule == "attempt"
                else entry.value
            )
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

    def add_manual(self, entry: ManualEntry) -> None:
        """Adds a decision for each filled cell in a row of manual.csv."""
        try:
            uids = self.resolve(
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
        has manual points or an overridden total. Removes those students from `unknown`,
        which has the result of Book.unknown_work()."""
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
        student without work. Returns None if it gives none, or the student may have
        work."""
        gives_points = decision.gives_points_without_work
        may_have_work = self.book.may_have_work(
            person, authorship_doubts.get(person.uid, "")
        )
        if gives_points and self.attempts and not may_have_work:
            team = [member.uid for member in self.people.with_teammates([person])]
            for uid in team:
                authorship_doubts.pop(uid, None)
            return empty_attempt(person, team, self.attempts[0].result)
        if decision.kind == "override":
            self.book.remarks.append(
                f"{decision.location}: {person.name} has handed in nothing, so "
                "this entry has no effect yet"
            )
        return None


def uids_of(books: list[Book], command: str, student: str) -> tuple[str, ...]:
    """Returns the uids of the student or team that a command's argument names, in the
    first deadline that knows the name. The argument may have any form that the
    instructor's files allow. Raises Fatal if no deadline knows it."""
    errors = []
    for book in books:
        what = f"lab {book.name}" if len(books) == 1 else "any deadline"
        try:
            return DecisionReader(book, book.attempts, []).resolve(
                command, student, what
            )
        except Fatal as error:
            errors.append(error)
    raise errors[0] if errors else Fatal("nothing has been graded yet")


def grades_of(books: list[Book], command: str, student: str) -> list[Grade]:
    """Returns the grades, in all these books, of whomever a command's argument
    names."""
    uids = uids_of(books, command, student)
    return [book.grades[uid] for book in books for uid in uids if uid in book.grades]


def names_of_student(result: Result) -> list[str]:
    """Returns the names by which a line may refer to a result's student. The last name
    is unique. The archive's name is included because format 1 used it."""
    names = (
        result.student,
        result.called,
        result.id,
        f"{result.student} ({result.id or result.name})",
        stem_of(os.path.basename(result.path)),
        result.name,
        f"{result.name}.html",
    )
    return [name for name in names if name]


def empty_attempt(person: Person, team: list[str], template: Result) -> Attempt:
    """Returns an attempt without work. It copies its tests from `like`, which may be
    any result of the deadline."""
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
