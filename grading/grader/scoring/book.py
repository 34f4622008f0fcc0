"""One deadline's grades, arranged as reports and exports need them."""
import collections
import dataclasses
import typing

from grading.grader.base.errors import Fatal
from grading.grader.formats import datetimes, term_settings
from grading.grader.formats.late_rules import Rules
from grading.grader.formats.people import Person
from grading.grader.judging.trees import write_whole
from grading.grader.records import grading_dir, hidden_tests
from grading.grader.records.results import Result, complete
from grading.grader.sandbox.bubblewrap import LEVELS
from grading.grader.scoring import points
from grading.grader.scoring.grades import EXTENDED, Attempt, Grade, Rated
from grading.grader.scoring.points import Score
from grading.grader.scoring.roster import Roster

Scored = tuple[Result, Score]

# Why a student may have work that has no grade yet.
WAITING = "not graded yet"
UNCLEAR = "may own a submission: see who.csv"
GROUPS = "may be in a group: pass the list of groups with --roster"
STRANGERS = "a submission matches no student: see who.csv"


class Remark(typing.NamedTuple):
    """A remark for the instructor about some submissions."""

    what: str
    whose: list[Result]
    times: bool = False  # also show their upload times, unparsed


@dataclasses.dataclass
class Book:
    """waiting: work not graded yet; wrong: an error for each line of the
    instructor's files that matches nothing; grades: by uid; scored: the
    attempts that count; members: each such attempt's grades, by its name;
    replaced: the other attempts."""

    lab: str
    people: Roster
    rules: Rules
    deadline: term_settings.Deadline | None
    out: str
    waiting: list[Result] = dataclasses.field(default_factory=list)
    wrong: list[str] = dataclasses.field(default_factory=list)
    remarks: list[str] = dataclasses.field(default_factory=list)
    manual: dict[str, float] = dataclasses.field(default_factory=dict)
    grades: dict[str, Grade] = dataclasses.field(default_factory=dict)
    scored: list[Scored] = dataclasses.field(default_factory=list)
    members: dict[str, list[Grade]] = dataclasses.field(default_factory=dict)
    attempts: list[Attempt] = dataclasses.field(default_factory=list)
    replaced: list[Attempt] = dataclasses.field(default_factory=list)
    strangers: list[Result] = dataclasses.field(default_factory=list)
    unclear: list[Result] = dataclasses.field(default_factory=list)
    # By uid, conflicting grades that an export found in the course system.
    entered: dict[str, str] = dataclasses.field(default_factory=dict)
    fits: bool = True  # some submission matches the class list
    reveal: str = term_settings.REVEAL[0]

    def unknown_work(
        self, attempts: list[Attempt], waiting: list[list[Person]]
    ) -> dict[str, str]:
        """Says, by uid, why a student may have work that has no grade yet."""
        people = self.people
        foreign = [
            one.result
            for one in attempts
            if people.sheet and one.owners[0] not in people.people
        ]
        self.unclear = [
            one.result for one in attempts if one.result.name in people.unclear
        ]
        self.strangers = [r for r in foreign if r.name not in people.unclear]
        self.fits = len(self.strangers) < len(attempts) or not attempts
        working = {uid for one in attempts for uid in one.members}
        found = {
            uid: why
            for uid in people.listed - working
            if (
                why := UNCLEAR
                if uid in people.maybe
                else GROUPS
                if people.groups
                else STRANGERS
                if self.strangers
                else ""
            )
        }
        return found | {
            one.uid: WAITING for some in waiting for one in people.members(some)
        }

    def is_pending(self, why: str) -> bool:
        """Whether this doubt means that the student probably has work."""
        return (
            why in (WAITING, UNCLEAR, GROUPS, EXTENDED)
            or why == STRANGERS
            and not self.fits
        )

    def fill(self, grades: dict[str, Grade], attempts: list[Attempt]) -> None:
        """Stores the grades, omitting dropped students who have no work."""
        self.grades = {
            uid: grade
            for uid, grade in grades.items()
            if grade.counted
            or uid in self.people.listed
            or grade.excused
            or grade.doubt == WAITING
        }
        counting: dict[Attempt, list[Grade]] = collections.defaultdict(list)
        for grade in self.grades.values():
            if grade.counted:
                counting[grade.counted.attempt].append(grade)
        self.attempts = attempts
        self.replaced = [one for one in attempts if one not in counting]
        names = collections.Counter(one.result.student for one in counting)
        for attempt, some in counting.items():
            result, rated = attempt.result, some[0].counted
            assert some[0].score is not None and rated is not None
            if result.name in self.members:  # another student's attempt has it
                result.name = attempt.label
            if rated.like:
                like = rated.like.result
                result.date, result.uploaded, result.late = (
                    like.date,
                    like.uploaded,
                    like.late,
                )
            result.shared = names[result.student] > 1
            if self.deadline:
                result.title = f"Lab {self.name}: " + result.title.split(": ", 1)[-1]
            self.members[result.name] = some
            self.scored.append((result, some[0].score))
        counted = {id(one.result) for one in counting}
        self.strangers, self.unclear = (
            [result for result in some if id(result) in counted]
            for some in (self.strangers, self.unclear)
        )
        self.reveal = (
            self.deadline.lab.reveal
            if self.deadline
            else grading_dir.options(self.out).get("reveal", self.reveal)
        )

    def checked(self) -> "Book":
        if self.wrong:
            raise Fatal("\n".join(self.wrong))
        return self

    @property
    def name(self) -> str:
        return self.deadline.name if self.deadline else self.lab

    @property
    def due(self) -> str:
        return f"due {datetimes.said(self.rules.due)}" if self.rules.due else ""

    @property
    def missing(self) -> list[Person]:
        """The students who have handed in nothing."""
        return [
            grade.person
            for grade in self.grades.values()
            if not (grade.counted or grade.excused or self.is_pending(grade.doubt))
        ]

    def rated(self, result: Result) -> Rated:
        found = self.members[result.name][0].counted
        assert found is not None
        return found

    def for_student(self, result: Result) -> Result:
        """Returns the full result, masked for the student to see."""
        return hidden_tests.masked(complete(result), self.reveal)

    def export(
        self, place: str, suffix: str, document: typing.Callable[[Result, Score], bytes]
    ) -> list[str]:
        """Writes a file for each student, and returns the paths."""
        paths = [f"{place}/{r.name}{suffix}" for r, _ in self.scored]
        for path, (result, score) in zip(paths, self.scored):
            write_whole(
                path,
                document(
                    self.for_student(result),
                    dataclasses.replace(score, total=points.exported(result, score)),
                ),
            )
        return paths

    @property
    def unknown(self) -> list[Remark]:
        """Lists the submissions whose lateness is unknown."""
        open_ = [r for r, _ in self.scored if self.rated(r).days is None]
        found = [
            Remark(
                'late by an unknown number of days: add "days" to ' "late.csv",
                [r for r in open_ if r.late and not r.uploaded],
            ),
            Remark(
                'the upload time is not understood: add "days" to ' "late.csv",
                [r for r in open_ if r.uploaded],
                True,
            ),
            Remark(
                "no upload time, so no late penalty: pass --roster a list "
                "with times, such as Moodle's grading worksheet, or add "
                "late.csv lines such as days,2,NAME",
                [r for r in open_ if not r.late and not r.uploaded],
            ),
        ]
        return [remark for remark in found if remark.whose]

    @property
    def unchecked(self) -> dict[str, list[Result]]:
        """Maps each reason for a skipped check to its submissions."""
        found: dict[str, list[Result]] = {}
        for result, _ in self.scored:
            for why in result.unchecked:
                found.setdefault(why, []).append(result)
        return found

    @property
    def isolation(self) -> dict[str, list[Result]]:
        """Maps each sandbox level, weakest first, to its submissions."""
        found = {
            words: [r for r, _ in self.scored if r.sandbox == words]
            for words in LEVELS.values()
        }
        return {words: whose for words, whose in found.items() if whose}
