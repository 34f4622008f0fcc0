"""Finds the people whom each line of the instructor's files is about.

A line may name a person, a team, or any attempt of theirs. In each case it
applies to whichever attempt counts for those people.
"""
import collections

from grading.grader.base.errors import Fatal
from grading.grader.formats.people import Person, spellings
from grading.grader.intake.intake import name_of
from grading.grader.records import results_v1
from grading.grader.records.results import Outcome, Result
from grading.grader.scoring import lateness, manual_items, overrides
from grading.grader.scoring.book import Book
from grading.grader.scoring.grades import Attempt, Decision
from grading.grader.scoring.overrides import close, names_of_student, plain


class Reader:
    """waiting: the owners of each of the book's waiting submissions."""

    def __init__(
        self, book: Book, attempts: list[Attempt], waiting: list[list[Person]]
    ) -> None:
        self.book, self.people, self.attempts = book, book.people, attempts
        self.known = attempts + [
            Attempt(result, result.name, [one.uid for one in owners], [])
            for result, owners in zip(book.waiting, waiting)
        ]
        self.decisions: list[Decision] = []
        self.index: dict[str, list[Attempt]] = collections.defaultdict(list)
        self.labels: dict[str, list[Attempt]] = collections.defaultdict(list)
        for one in self.known:
            for word in {one.label, one.result.name}:
                self.labels[word].append(one)

    def called(self, text: str) -> list[Attempt]:
        if not self.index:  # most classes need none
            for one in self.known:
                for word in {
                    *map(plain, names_of_student(one.result)),
                    *spellings(one.result.student),
                    *spellings(one.result.called),
                }:
                    self.index[word].append(one)
        near = list(
            {
                one: None
                for word in (plain(text), *spellings(text))
                for one in self.index.get(word, ())
            }
        )
        return (
            overrides.find(text, near, lambda one: names_of_student(one.result)) or near
        )

    def whom(
        self, where: str, text: str, what: str, remedy: str = ""
    ) -> tuple[str, ...]:
        """Resolves the name of a person, team or attempt to uids."""
        called, person = self.called(text), self.people.named(text)
        found = {tuple(sorted(one.owners)): one for one in called}
        if len(found) == 1 and not (person and person.uid in min(found)):
            return min(found)
        team = [person] if person else self.people.index.of_team(text)
        if team:
            return tuple(one.uid for one in team)
        if found:
            raise Fatal(
                f'{where}: "{text}" may be '
                + " or ".join(
                    sorted(f"{one.result.name}.html" for one in found.values())
                )
                + ": write one of these"
            )
        namesakes = self.people.index.find(text, [text])
        raise Fatal(
            f"{where}: "
            + (
                f'several students are called "{text}": write an id'
                if namesakes
                else f'there is no student "{text}" (for {what})'
                + (
                    close(
                        text,
                        [
                            *(p.name for p in self.people.people.values()),
                            *(
                                name
                                for one in self.known
                                for name in names_of_student(one.result)[:-1]
                            ),
                        ],
                    )
                    or remedy
                )
            )
        )

    def label(self, line: lateness.Line, people: tuple[str, ...]) -> str:
        found = [
            one.label
            for one in self.labels.get(str(line.value), ())
            if {*people} & {*one.members}
        ]
        if len(found) != 1:
            raise Fatal(
                f'{line.where}: "{line.value}" must name one '
                f"attempt of {line.student}: see `grading/grade "
                "explain`"
            )
        return found[0]

    def add(
        self, kind: str, where: str, student: str, value: object, what: str
    ) -> None:
        try:
            people = (
                None
                if (kind, student) == ("override", "*")
                else self.whom(
                    where,
                    student,
                    what,
                    "; pass a class list that has " "this student with --roster",
                )
            )
            if isinstance(value, lateness.Line):
                value = (
                    self.label(value, people or ())
                    if kind == "attempt"
                    else value.value
                )
            self.decisions.append(Decision(kind, people, where, value))
        except Fatal as error:
            # Format version 1 has only the last invocation's results.
            # Overrides for students graded earlier are valid, too.
            if (
                kind != "override"
                or self.book.deadline
                or student in self.labels
                or student not in results_v1.names_in_runs(self.book.out)
            ):
                self.book.wrong.append(str(error))

    def all(self, late: list[lateness.Line]) -> dict[str, float]:
        """Reads the decisions; returns the maximum of each manual item."""
        out = self.book.out
        lines = overrides.read(f"{out}/overrides.csv")
        self.book.remarks += [lines.remark] * bool(lines.remark)
        for line in lines.lines:
            self.add(
                "excuse" if line.sign == overrides.EXCUSED else "override",
                line.where,
                line.student,
                line,
                f'"{line.test}"' if line.test else "the whole submission",
            )
            if line.reason.isdigit():
                self.book.remarks.append(
                    f"{line.where}: the reason is only a number: write "
                    "decimals as 1.5"
                )
        for each in late:
            self.add(each.rule, each.where, each.student, each, each.rule)
        self.book.remarks += [
            f"{one.where}: this extension ends before the class's deadline, "
            "so it has no effect"
            for one in self.decisions
            if one.kind == "due" and one.value < self.book.rules.due
        ]
        manual, entries = manual_items.read(out, self.book.deadline)
        for entry in entries:
            self.add("manual", entry.where, entry.student, entry, "manual points")
        return manual

    def absent(self, unknown: dict[str, str]) -> list[Attempt]:
        """Creates an empty attempt for each student or team that handed in
        nothing, but has manual points or an overridden total."""
        working = {uid for one in self.known for uid in (*one.members, *one.owners)}
        found: dict[str, Attempt] = {}
        for kind, people, where, value in self.decisions:
            gives = (
                kind == "manual"
                or kind == "override"
                and not value.sign
                and not value.test
            )
            for uid in sorted(set(people or ()) - working):
                person = self.people.people[uid]
                if (
                    gives
                    and self.attempts
                    and not self.book.is_pending(unknown.get(uid, ""))
                ):
                    team = [one.uid for one in self.people.members([person])]
                    for member in team:
                        unknown.pop(member, None)
                    found.setdefault(
                        min(team), empty(person, team, self.attempts[0].result)
                    )
                elif kind == "override":
                    self.book.remarks.append(
                        f"{where}: {person.name} has handed in nothing, so "
                        "this line has no effect yet"
                    )
        return list(found.values())


def empty(person: Person, team: list[str], like: Result) -> Attempt:
    name = name_of(f"nothing-{person.name}-{person.id}".replace("/", "-"))
    return Attempt(
        Result(
            name,
            person.name,
            person.id,
            late=False,
            lab=like.lab,
            title=like.title,
            release=like.release,
            graded=like.graded,
            parts=like.parts,
            tests=like.tests,
            keys=sorted(person.keys),
            outcomes={
                test.title: Outcome("not run", "nothing was handed in")
                for test in like.tests
            },
        ),
        name,
        [person.uid],
        team,
        is_empty=True,
    )
