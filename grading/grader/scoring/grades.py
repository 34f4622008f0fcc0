"""Computes each person's grade for one deadline, and how it came about.

grade() is a pure function of the people, their attempts, the instructor's
decisions and the late rules. docs/teach/grading.md states its rules.
class_scores.py reads its input from files; reports only print its output.
"""
import collections
import dataclasses
import datetime
import typing
from collections.abc import Iterable

from grading.grader.base.errors import Fatal
from grading.grader.formats.late_rules import Rules
from grading.grader.formats.people import Person
from grading.grader.records.results import Result
from grading.grader.scoring import overrides, points
from grading.grader.scoring.overrides import Applied, Line
from grading.grader.scoring.points import Score

EXTENDED = "the extension has not ended"
DAYS_UNKNOWN = "days late are unknown: add them to late.csv"
FREE_UNKNOWN = "its free days depend on an earlier lab's unknown lateness"
ORDER_UNKNOWN = "it is unknown which attempt came last: pick one in late.csv"
MANUAL_DIFFERS = "manual.csv gives the members of the team different points"


@dataclasses.dataclass(eq=False)
class Attempt:
    """owners: the uids of the submitters; members: the owners and their
    teammates; time: the course system's upload time."""

    result: Result
    label: str
    owners: list[str]
    members: list[str]
    time: datetime.datetime | None = None
    by_hand: bool = False  # it did not come from a course system
    is_empty: bool = False  # no work; it only carries manual points


class Decision(typing.NamedTuple):
    """A line of an instructor's file. The value for each kind: "due", an
    extension's end; "days", the days late; "attempt", the label of the attempt
    that counts; "override" and "excuse", a Line; "manual", an Entry."""

    kind: str
    people: tuple[str, ...] | None  # uids; None: the whole class
    where: str
    value: typing.Any


@dataclasses.dataclass
class Deadline:
    """spent: each person's free days used earlier; unsure: people who may have
    used more; unknown: why a person's work may be missing; teams: each
    person's whole team; source: the file that has the late rules."""

    people: dict[str, Person]
    teams: dict[str, list[str]]
    attempts: list[Attempt]
    decisions: list[Decision]
    rules: Rules
    source: str
    manual: dict[str, float]
    spent: dict[str, int]
    unsure: set[str]
    unknown: dict[str, str]
    now: datetime.datetime


@dataclasses.dataclass
class Rated:
    """An attempt with its lateness. days: days late, None if unknown; free:
    free days spent; barred: why it can earn no points; like: if it was graded
    by hand, the attempt whose time it inherits."""

    attempt: Attempt
    due: datetime.datetime | None
    days: int | None
    left: int  # free days, before this deadline
    free: int = 0
    percent: float = 0  # the late penalty
    barred: str = ""
    like: Attempt | None = None

    @property
    def words(self) -> str:
        if not self.days:
            return "on time" if self.days == 0 else "lateness unknown"
        return (
            f"{self.days} day{'s' * (self.days != 1)} late"
            + f", {self.free} of them free" * bool(self.free)
        )


@dataclasses.dataclass
class Grade:
    """attempts: oldest first; why: the rule that chose `counted`; doubt: why
    the grade must not be exported yet; spent: free days used."""

    person: Person
    attempts: list[Rated] = dataclasses.field(default_factory=list)
    counted: Rated | None = None
    why: str = ""
    score: Score | None = None
    applied: Applied = dataclasses.field(default_factory=Applied)
    decisions: list[Decision] = dataclasses.field(default_factory=list)
    excused: Line | None = None
    doubt: str = ""
    due: datetime.datetime | None = None
    spent: int = 0

    @property
    def result(self) -> Result | None:
        return self.counted.attempt.result if self.counted else None

    @property
    def points(self) -> float | None:
        """None: excused, or unknown."""
        if self.excused or self.score is None or self.result is None:
            return None if self.excused or self.doubt else 0
        return self.score.total if points.is_decided(self.result, self.score) else None


Order = dict[Attempt, tuple[float, ...]]


def ranks(attempts: list[Attempt]) -> Order:
    """Returns each attempt's sort key: the course system's time or number. An
    attempt with neither follows the attempt with the same files, or else all
    attempts graded before it."""
    known = [a for a in attempts if a.time or a.result.upload]
    timed = all(a.time for a in known)
    found: Order = {
        a: (
            0 if timed else a.result.upload,
            a.time.timestamp() if a.time else 0,
            a.result.upload,
            0,
        )
        for a in known
    }
    for one in (a for a in attempts if a not in found):
        before = [a for a in known if a.result.seen[0] <= one.result.seen[1]]
        twins = [a for a in known if a.result.hash == one.result.hash and one.by_hand]
        found[one] = (
            *max((found[a][:3] for a in twins or before), default=(0, 0, 0)),
            one.result.seen[1],
        )
    return found


class Grader:
    """One evaluation of a deadline."""

    def __init__(self, deadline: Deadline) -> None:
        self.deadline, self.rules = deadline, deadline.rules
        self.wrong: dict[str, None] = {}  # errors, each once
        self.about: dict[str | None, list[int]] = collections.defaultdict(list)
        for at, decision in enumerate(deadline.decisions):
            for uid in decision.people or [None]:
                self.about[uid].append(at)

    def decisions(self, people: Iterable[str], *kinds: str) -> list[Decision]:
        """Returns the decisions about any of these people, in file order."""
        found = [
            self.deadline.decisions[at]
            for at in sorted(
                {at for uid in (*people, None) for at in self.about.get(uid, ())}
            )
        ]
        return [each for each in found if not kinds or each.kind in kinds]

    def due(self, people: Iterable[str]) -> datetime.datetime | None:
        due = self.rules.due
        return due and max(
            [due, *(each.value for each in self.decisions(people, "due"))],
            key=datetime.datetime.timestamp,
        )

    def rate(self, attempt: Attempt, is_last: bool, like: Rated | None = None) -> Rated:
        """is_last: a `days` line applies, even if the attempt has a time."""
        due, result = self.due(attempt.members), attempt.result
        days = (
            like.days
            if like
            else self.rules.days_late(due, attempt.time)
            if due and attempt.time
            else 0
            if result.late is False or not due
            else None
        )
        given = self.decisions(
            attempt.owners * (not attempt.is_empty), "days"
        ) or self.decisions(attempt.members, "days")
        if given and (is_last or days is None):
            days = given[-1].value
        left = max(
            0,
            self.rules.free_days
            - max(self.deadline.spent.get(uid, 0) for uid in attempt.members),
        )
        one = Rated(
            attempt,
            due,
            days,
            left,
            min(days or 0, left),
            like=like.attempt if like else None,
        )
        one.percent = min(100, self.rules.percent_a_day * ((days or 0) - one.free))
        if (
            one.percent == 100
            or self.rules.last_day is not None
            and (days or 0) > self.rules.last_day
        ):
            one.barred, one.free, one.percent = "it is too late", 0, 100
        elif result.rejected is not None:
            one.barred = "it could not be read"
        return one

    def rate_all(self, attempts: list[Attempt], picked: Attempt | None) -> list[Rated]:
        """attempts: oldest first. An attempt graded by hand inherits the time
        of one with the same files, or else of the one that it replaces."""
        sources = {
            one: [
                a
                for a in attempts
                if not a.by_hand
                and (
                    a.result.hash == one.result.hash
                    or a.result.seen[0] <= one.result.seen[1]
                )
            ]
            for one in attempts
            if one.by_hand
        }
        own = [a for a in attempts if not sources.get(a)]
        last = ([a for a in own if a.result.rejected is None] or own)[-1]
        rated = {a: self.rate(a, a is (picked or last)) for a in own}
        for one in (a for a in attempts if a not in rated):
            before = [rated[a] for a in sources[one]]
            like = (
                [r for r in before if r.attempt.result.hash == one.result.hash]
                or [r for r in before if r.percent < 100]
                or before
            )
            rated[one] = self.rate(one, one is picked, like[-1])
        return [rated[a] for a in attempts]

    def choose(self, grade: Grade, attempts: list[Attempt]) -> None:
        order = ranks(attempts)
        attempts = sorted(attempts, key=lambda a: (order[a], a.label))
        picks = [
            a
            for each in self.decisions(
                {uid for a in attempts for uid in a.members}, "attempt"
            )
            for a in attempts
            if a.label == each.value
        ]
        grade.attempts = self.rate_all(attempts, picks[-1] if picks else None)
        able = (
            [r for r in grade.attempts if not r.barred]
            or [r for r in grade.attempts if r.percent < 100]
            or grade.attempts
        )
        if picks:
            grade.counted = grade.attempts[attempts.index(picks[-1])]
            grade.why = "the instructor picked it"
        elif self.rules.attempt == "best":
            grade.counted = max(reversed(able), key=worth)
            grade.why = "it is the best one"
        else:
            grade.counted = able[-1]
            grade.why = "it is the latest one" + " that can earn points" * (
                able[-1] is not grade.attempts[-1]
            )
            if (
                len(
                    {
                        r.attempt.result.hash
                        for r in able
                        if order[r.attempt] == order[able[-1].attempt]
                    }
                )
                > 1
            ):
                grade.doubt = ORDER_UNKNOWN
        if (
            grade.counted.days is None
            and self.rules.charge
            and not (grade.counted.like or grade.counted.attempt).by_hand
            and any(one.time for one in attempts)
        ):
            grade.doubt = DAYS_UNKNOWN  # the list has only an earlier time
        if grade.counted.attempt.is_empty:
            self.without_work(grade)

    def is_unknown(self, rated: Rated) -> bool:
        """Whether the course system suggests a penalty of unknown size."""
        result = (rated.like or rated.attempt).result
        return (
            rated.days is None
            and self.rules.charge
            and bool(result.late or result.uploaded)
        )

    def apply(self, rated: Rated, people: list[str]) -> tuple[Applied, str]:
        """Applies the overrides and manual points of `people`; also returns a
        doubt if they conflict. A line repeating a teammate's counts once."""
        applied, result, doubt = Applied(), rated.attempt.result, ""
        first: dict[object, tuple[str, ...] | None] = {}
        for kind, whom, where, value in sorted(
            self.decisions(people, "override", "manual"),
            key=lambda each: (
                each.kind == "manual",
                each.kind == "manual"
                and set(each.people or ()).isdisjoint(rated.attempt.owners),
            ),
        ):
            line = (
                value
                if kind == "override"
                else Line(where, "", "", "+", 0, False, value.comment, "", "")
            )
            said = line.test, line.points, line.reason
            try:
                if line.reason and (not whom or first.setdefault(said, whom) == whom):
                    overrides.apply_line(
                        line, result, applied, sum(self.deadline.manual.values())
                    )
            except Fatal as error:
                self.wrong[str(error)] = None
            for item, got in value.points.items() if kind == "manual" else ():
                same_people = first.setdefault(item, whom) == whom
                if applied.manual.setdefault(item, got) == got:
                    continue
                doubt = MANUAL_DIFFERS
                if same_people:
                    self.wrong[
                        f"{where}: an earlier line gives "
                        f"{result.student} a different score for "
                        f"{item}"
                    ] = None
        return applied, doubt

    def penalty(self, rated: Rated) -> list[Line]:
        source, gone = self.deadline.source, rated.percent == 100
        return [
            Line(
                source,
                "",
                "",
                "" if gone else "-",
                0 if gone else rated.percent,
                not gone,
                rated.words,
                source,
                "",
            )
        ] * bool(rated.days)

    def score(self, grades: list[Grade]) -> None:
        """Scores the people whose grades come from the same attempt."""
        rated = grades[0].counted
        assert rated is not None
        people = [grade.person.uid for grade in grades]
        applied, doubt = self.apply(rated, people)
        result, manual = rated.attempt.result, self.deadline.manual
        by_hand = applied.total
        applied.total = self.penalty(rated) + by_hand
        score = points.score(result, applied, manual)
        if score.total == 0 and rated.free and result.tests:
            rated.free = 0  # work that earns nothing spends no free day
            applied.total = self.penalty(rated) + by_hand
            score = points.score(result, applied, manual)
        if not any(not line.sign for line in by_hand):
            score.doubt = (
                grades[0].doubt
                or doubt
                or (
                    DAYS_UNKNOWN
                    if self.is_unknown(rated)
                    else FREE_UNKNOWN
                    if rated.free
                    and self.rules.percent_a_day
                    and self.deadline.unsure & {*rated.attempt.members}
                    else ""
                )
            )
        score.partners = [
            grade.person.name
            for grade in grades
            if grade.person.uid not in rated.attempt.owners
        ]
        for grade in grades:
            grade.attempts = [
                rated if r is grade.counted else r for r in grade.attempts
            ]
            grade.counted, grade.score, grade.applied = rated, score, applied
            grade.due, grade.spent = rated.due, rated.free
            grade.doubt = points.why_blank(result, score)
            grade.decisions = self.decisions(
                rated.attempt.members, "due", "days", "attempt"
            ) + self.decisions(people, "override", "manual")

    def without_work(self, grade: Grade) -> None:
        team = self.deadline.teams.get(grade.person.uid, [grade.person.uid])
        grade.due = self.due(team)
        grade.decisions = self.decisions(team, "due")
        if (
            grade.due
            and grade.due != self.rules.due
            and not self.rules.days_late(grade.due, self.deadline.now)
        ):
            grade.doubt = EXTENDED


def worth(rated: Rated) -> tuple[float, int]:
    """Ranks by test points after the penalty, then by fewer free days. An
    attempt that is not fully judged ranks first, since it may be the best."""
    total = points.score(rated.attempt.result).total
    return (
        float("inf") if total is None else round(total * (100 - rated.percent), 6),
        -rated.free,
    )


def grade(deadline: Deadline) -> tuple[dict[str, Grade], list[str]]:
    """Returns grades by uid, and errors for decisions that fit no test."""
    grader = Grader(deadline)
    grades = {uid: Grade(one) for uid, one in deadline.people.items()}
    mine: dict[str, list[Attempt]] = collections.defaultdict(list)
    for attempt in deadline.attempts:
        for uid in attempt.members:
            mine[uid].append(attempt)
    counting: dict[Attempt, list[Grade]] = collections.defaultdict(list)
    for uid, one in grades.items():
        if uid in mine:
            grader.choose(one, mine[uid])
        if one.counted:
            counting[one.counted.attempt].append(one)
        else:
            grader.without_work(one)
    for some in counting.values():
        grader.score(some)
    for uid, one in grades.items():
        one.doubt = deadline.unknown.get(uid, one.doubt)
        for decision in grader.decisions([uid], "excuse")[-1:]:
            one.decisions.append(decision)
            one.excused, one.doubt, one.spent = decision.value, "", 0
    return grades, list(grader.wrong)
