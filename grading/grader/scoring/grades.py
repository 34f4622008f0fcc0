"""The records that a grade is computed from, and the grade itself."""
import collections
import dataclasses
import datetime
import typing
from collections.abc import Iterable

from grading.grader.base.text import plural
from grading.grader.formats.late_rules import Rules
from grading.grader.formats.people import Person
from grading.grader.records.results import Result
from grading.grader.scoring import points
from grading.grader.scoring.overrides import Applied, Line
from grading.grader.scoring.points import Score

EXTENDED = "the extension has not ended"
DAYS_UNKNOWN = "days late are unknown: add them to late.csv"
FREE_UNKNOWN = "its free days depend on an earlier lab's unknown lateness"
ORDER_UNKNOWN = "it is unknown which attempt came last: pick one in late.csv"
MANUAL_DIFFERS = "manual.csv gives the members of the team different points"

TOO_LATE = "it is too late"
UNREADABLE = "it could not be read"


@dataclasses.dataclass(eq=False)
class Attempt:
    """One upload, with its results."""

    result: Result
    label: str  # NAME@3fa2c1
    owners: list[str]  # the uids of those who handed it in
    members: list[str]  # the owners and their teammates
    time: datetime.datetime | None = None  # when it was uploaded
    by_hand: bool = False  # it did not come from a course system
    is_empty: bool = False  # no work; it only carries manual points


@dataclasses.dataclass(eq=False)
class Decision:
    """A line of an instructor's file.

    kind                 value
    "due"                the end of an extension
    "days"               the days late
    "attempt"            the label of the attempt that counts
    "override", "excuse" an overrides.Line
    "manual"             a manual_items.Entry
    """

    kind: str
    people: tuple[str, ...] | None  # uids; None: the whole class
    where: str  # "DIR/late.csv:2"
    value: typing.Any

    @property
    def sets_total(self) -> bool:
        return self.kind == "override" and not self.value.test and not self.value.sign


class Decisions:
    """Finds a deadline's decisions by the people whom they are about."""

    def __init__(self, decisions: list[Decision]) -> None:
        self.all = decisions
        self._indexes: dict[str | None, list[int]] = collections.defaultdict(list)
        for index, decision in enumerate(decisions):
            for uid in decision.people or [None]:
                self._indexes[uid].append(index)

    def about(self, people: Iterable[str], *kinds: str) -> list[Decision]:
        """Returns the decisions of these kinds about any of these people, in
        the order of their files."""
        indexes = set(self._indexes.get(None, ()))
        for uid in people:
            indexes.update(self._indexes.get(uid, ()))
        decisions = [self.all[index] for index in sorted(indexes)]
        return [decision for decision in decisions if decision.kind in kinds]


@dataclasses.dataclass
class Deadline:
    """Everything that a deadline's grades depend on. Keys are people's uids."""

    people: dict[str, Person]
    teams: dict[str, list[str]]  # each person's whole team
    attempts: list[Attempt]
    decisions: Decisions
    rules: Rules
    source: str  # the file that has the late rules
    manual: dict[str, float]  # the maximum of each manual item
    spent: dict[str, int]  # the free days that earlier deadlines have used
    unsure: set[str]  # people who may have used more
    unknown: dict[str, str]  # why a person's work may be missing
    now: datetime.datetime


@dataclasses.dataclass
class Rated:
    """An attempt with its lateness."""

    attempt: Attempt
    due: datetime.datetime | None
    days: int | None  # days late; None: unknown
    left: int  # free days, before this deadline
    free: int = 0  # free days that it spends
    percent: float = 0  # the late penalty
    barred: str = ""  # why it can earn no points
    like: Attempt | None = None  # if graded by hand: whose time it inherits

    @property
    def upload(self) -> Attempt:
        """The attempt that determines this one's lateness."""
        return self.like or self.attempt

    @property
    def is_too_late(self) -> bool:
        return self.barred == TOO_LATE

    @property
    def words(self) -> str:
        if self.days is None:
            return "lateness unknown"
        if self.days == 0:
            return "on time"
        late = f"{plural(self.days, 'day')} late"
        if self.free:
            return f"{late}, {self.free} of them free"
        return late


@dataclasses.dataclass
class Grade:
    """One person's grade for one deadline, and how it came about."""

    person: Person
    attempts: list[Rated] = dataclasses.field(default_factory=list)  # oldest first
    counted: Rated | None = None
    why: str = ""  # why that attempt counts
    score: Score | None = None
    applied: Applied = dataclasses.field(default_factory=Applied)
    decisions: list[Decision] = dataclasses.field(default_factory=list)
    excused: Line | None = None
    doubt: str = ""  # why the grade must not be exported yet
    due: datetime.datetime | None = None
    spent: int = 0  # free days

    @property
    def result(self) -> Result | None:
        return self.counted.attempt.result if self.counted else None

    @property
    def points(self) -> float | None:
        """None: excused, or unknown."""
        if self.excused:
            return None
        if self.score is None or self.result is None:
            return None if self.doubt else 0
        if not points.is_decided(self.result, self.score):
            return None
        return self.score.total
