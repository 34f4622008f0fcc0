"""Defines the records that a grade is computed from, and the grade itself.

A uid identifies a person throughout the term. A label identifies an attempt.
"""
import collections
import dataclasses
import datetime
import typing
from collections.abc import Iterable

from grading.formats.people import Person
from grading.gradebook.scoring import points
from grading.gradebook.scoring.overrides import AppliedOverrides, Override
from grading.gradebook.scoring.points import Score
from grading.gradebook.settings.late_rules import LateRules
from grading.results.results import Result
from grading.support.text import plural

# The reasons why an attempt can earn no points: the values of Rated.barred.
TOO_LATE = "it is too late"
UNREADABLE = "it could not be read"
DRAFT = "it is a draft"
INACTIVE = "an earlier upload is active in Gradescope"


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
    not_after: datetime.datetime | None = None  # the latest that `time` can be
    downloaded: datetime.datetime | None = None  # when a download first had its files
    is_draft: bool = False  # the course system has it, but it was not submitted
    is_inactive: bool = False  # in Gradescope, an earlier upload was activated
    came_again: bool = False  # a download without a roster had its files again
    group: str = ""  # the key of the team whose name it has
    # If this is a copy for only some members of the team, their uids.
    copied_for: list[str] = dataclasses.field(default_factory=list)

    @property
    def shown_owners(self) -> list[str]:
        """The uids of the people whom the result names as its students."""
        return self.copied_for if self.copied_for else self.owners

    @property
    def files_hash(self) -> str:
        """Identifies the attempt's content; "" for no work."""
        if self.result.rejected is not None:
            return self.label
        return self.result.hash

    def set_time(self, time: datetime.datetime, zone: datetime.tzinfo | None) -> None:
        self.time = time
        self.result.date = f"{time.astimezone(zone):%Y-%m-%dT%H:%M:%S}"


class UngradedUpload(typing.NamedTuple):
    """An upload that is known to exist, but has no results."""

    id: str
    members: list[str]  # the uids of its team
    doubt: str  # the text for a grade that it may change
    time: datetime.datetime | None
    number: int = 0  # the course system's; it grows with each upload
    received: float | None = None  # when a download had it
    has_history: bool = False  # its download names other uploads, which may count
    is_draft: bool = False

    def is_before(self, attempt: Attempt) -> bool:
        """Whether it was certainly uploaded before the attempt."""
        if self.time and attempt.time:
            return self.time < attempt.time
        if self.number and attempt.result.upload:
            return self.number < attempt.result.upload
        if self.time or self.number or attempt.time or self.received is None:
            return False
        return self.received < attempt.result.seen.last


class UncertainExtension(typing.NamedTuple):
    """An extension that a roster shows or implies, but that is too uncertain to
    apply."""

    id: str
    uid: str
    doubt: str  # the text for a grade that it may change
    end: datetime.datetime | None  # None: its date is not understood


class Facts(typing.NamedTuple):
    """The state of one person's or team's work at one time. outdated.py compares the
    facts that a line was written for with today's. Attempts are given by label."""

    attempts: tuple[str, ...] = ()
    marked_late: tuple[str, ...] = ()  # by the course system
    # What a `days` or `uploaded` line is about. For a new line, that is the
    # picked attempt or else the last one.
    dated: tuple[str, ...] = ()
    counted: str = ""  # the attempt that counts
    files: str = ""  # the hash of the attempt that counts
    due: float | None = None  # Unix time
    days: int | None = None  # how late the attempt that counts is
    # The test points of that attempt: a number, "unknown", or "" if not recorded.
    test_points: str = ""
    bonuses: tuple[str, ...] = ()  # old-form rows such as +2; see old_rows.py
    is_unclear: bool = False  # the line may have been made for other facts
    people: tuple[str, ...] = ()  # whom a stored line is about


@dataclasses.dataclass
class ManualEntry:
    """A row of manual.csv."""

    location: str  # "DIR/manual.csv:2"
    student: str
    points: dict[str, float]  # by item, without the empty cells
    comment: str


@dataclasses.dataclass(eq=False)
class Decision:
    """A line of an instructor's file.

    kind                 value
    "due"                the end of an extension
    "days"               the days late
    "uploaded"           the time of an upload
    "attempt"            the label of the attempt that counts
    "override", "excuse" an overrides.Line
    "manual"             a ManualEntry
    """

    kind: str
    uids: tuple[str, ...] | None  # uids; None: the whole class
    location: str  # "DIR/late.csv:2"
    value: typing.Any
    key: str = ""  # identifies the line wherever it moves; "" if it is from a roster
    basis: Facts | None = None  # the facts that it was written for; None: today's
    attempt_labels: tuple[
        str, ...
    ] = ()  # the labels that `days` or `uploaded` is about
    names_an_attempt: bool = False  # its student is a label: NAME@3fa2c1
    is_personal: bool = False  # it changes one student, and no teammate

    def is_about(self, people: Iterable[str]) -> bool:
        """Whether the line names any of these people."""
        return not set(people).isdisjoint(self.uids or ())

    def applies_to(self, member: str) -> bool:
        """Whether a line about a team applies to this member."""
        return not self.is_personal or self.is_about([member])

    @property
    def sets_lateness(self) -> bool:
        return self.kind in ("days", "uploaded")

    @property
    def changes_points(self) -> bool:
        return self.kind in ("override", "manual")

    @property
    def sets_total(self) -> bool:
        return (
            self.kind == "override" and not self.value.test and self.value.sets_points
        )

    @property
    def gives_points_without_work(self) -> bool:
        """Whether the line gives points even to a student who handed in nothing."""
        return self.kind == "manual" or self.sets_total

    @property
    def depends_on_attempt(self) -> bool:
        """Whether a new attempt or due date can make the line outdated."""
        if self.kind == "override":
            return self.uids is not None and self.value.sets_points
        if self.kind == "manual":
            return bool(self.value.points)
        return self.kind not in ("due", "excuse")


class DecisionIndex:
    """Finds a deadline's decisions by the people whom they are about."""

    def __init__(self, decisions: list[Decision]) -> None:
        self.all = decisions
        # Indexes into `all`, by uid. The key None has the lines for the whole class.
        self._indexes: dict[str | None, list[int]] = collections.defaultdict(list)
        for index, decision in enumerate(decisions):
            for uid in decision.uids or [None]:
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
class DeadlineInputs:
    """Everything that a deadline's grades depend on. Keys are people's uids."""

    people: dict[str, Person]
    teams: dict[str, list[str]]  # each person's whole team
    attempts: list[Attempt]
    decisions: DecisionIndex
    rules: LateRules
    rules_file: str  # the file that has the late rules
    manual_maximums: dict[str, float]  # the maximum of each manual item
    free_days_used: dict[str, int]  # the free days that earlier deadlines have used
    free_days_doubts: dict[str, str]  # why `spent` may be wrong
    authorship_doubts: dict[
        str, str
    ]  # why work that matches no one may be the person's
    disputes: dict[str, "Doubt"]  # what a roster or download says against the grade
    locked_uids: set[str]  # whose grade the course system locks or overrides
    are_all_locked: bool
    with_own_manual_row: set[str]  # who has a row in manual.csv that names no one else
    ungraded_uploads: list[UngradedUpload]
    uncertain_extensions: list[UncertainExtension]  # those that are not in `decisions`
    has_roster_times: bool  # some roster has shown upload times
    dismissed_evidence: set[str]  # evidence that the instructor has declared void
    shown_bonuses: set[str]  # all Facts.bonuses that were last shown
    lacks_bases: bool  # the journal does not have the lines' facts
    now: datetime.datetime

    def team_of(self, grade: "Grade") -> list[str]:
        """Returns the uids of the team whose attempt counts, or else of today's
        team."""
        if grade.counted:
            return grade.counted.attempt.members
        return self.teams.get(grade.person.uid, [grade.person.uid])


@dataclasses.dataclass
class Doubt:
    """Why a grade must not be exported yet, and what `grade confirm` changes."""

    text: str = ""
    # By the key of each outdated line: its new basis, if the instructor confirms it.
    new_bases: dict[str, Facts] = dataclasses.field(default_factory=dict)
    evidence: tuple[str, ...] = ()  # the ids of the evidence that `confirm` dismisses
    cause: str = ""  # the doubt of an earlier deadline that this one follows from
    untimed_label: str = (
        ""  # the label of an attempt whose upload time would resolve it
    )


@dataclasses.dataclass(eq=False)
class RatedAttempt:
    """An attempt with its lateness."""

    attempt: Attempt
    due: datetime.datetime | None
    days_late: int | None  # days late; None: unknown
    free_days_left: int  # the free days that are left before this deadline
    free_days_used: int = 0  # the free days that the attempt spends
    penalty_percent: float = 0  # the late penalty
    why_barred: str = ""  # why it can earn no points; "" if it can
    time_source: Attempt | None = None  # if graded by hand: whose time it inherits

    @property
    def upload(self) -> Attempt:
        """The attempt that determines this one's lateness."""
        return self.time_source or self.attempt

    @property
    def is_late(self) -> bool:
        """Whether the attempt is late. The LMS's mark decides only if the days are not
        computed, since the LMS may not know of an extension."""
        if self.due is None or self.days_late is None:
            return bool(self.attempt.result.late)
        return self.days_late > 0

    @property
    def is_too_late(self) -> bool:
        return self.why_barred == TOO_LATE

    @property
    def lateness_text(self) -> str:
        """The lateness in words, such as "2 days late, 1 of them free"."""
        if self.days_late is None:
            return "marked late" if self.upload.result.late else "lateness unknown"
        if self.days_late == 0:
            return "on time"
        late = f"{plural(self.days_late, 'day')} late"
        if self.free_days_used:
            return f"{late}, {self.free_days_used} of them free"
        return late


@dataclasses.dataclass
class Grade:
    """One person's grade for one deadline, and how it came about."""

    person: Person
    attempts: list[RatedAttempt] = dataclasses.field(
        default_factory=list
    )  # oldest first
    counted: RatedAttempt | None = None
    why_counted: str = ""  # why that attempt counts
    score: Score | None = None
    applied: AppliedOverrides = dataclasses.field(default_factory=AppliedOverrides)
    decisions: list[Decision] = dataclasses.field(default_factory=list)
    excused: Override | None = None
    # Why the grade must not be exported yet; the one to resolve first comes first.
    doubts: list[Doubt] = dataclasses.field(default_factory=list)
    due: datetime.datetime | None = None
    free_days_used: int = 0  # the free days that this deadline uses
    free_days_doubt: Doubt | None = None  # why `spent` may be wrong
    facts: Facts = Facts()
    # Uploads that could change the grade, once they are graded.
    ungraded_uploads: list[UngradedUpload] = dataclasses.field(default_factory=list)

    @property
    def first_doubt(self) -> str:
        """The text of the doubt to resolve first; "" if the grade is final."""
        return self.doubts[0].text if self.doubts else ""

    @property
    def doubt(self) -> str:
        """Why the grade is withheld, for the instructor; "" if it is final."""
        return "; ".join(self.texts_to_show(self.doubts[0])) if self.doubts else ""

    def texts_to_show(self, doubt: Doubt) -> list[str]:
        """Returns the text of a doubt, and of all others that `confirm` settles. The
        instructor must see them together, or would dismiss the others unseen."""
        others = [
            other.text for other in self.confirmable_doubts if other.text != doubt.text
        ]
        return [doubt.text, *others]

    @property
    def confirmable_doubts(self) -> list[Doubt]:
        """The doubts that `confirm` settles. These include a doubt that withholds only
        the grades of later deadlines."""
        doubts = self.doubts
        if not doubts and self.free_days_doubt:
            doubts = [self.free_days_doubt]
        return [doubt for doubt in doubts if doubt.new_bases or doubt.evidence]

    @property
    def result(self) -> Result | None:
        return self.counted.attempt.result if self.counted else None

    @property
    def final_points(self) -> float | None:
        """The points, unless they are in doubt."""
        return None if self.doubt else self.points

    @property
    def points(self) -> float | None:
        """The total, or None if the student is excused or the total is unknown."""
        if self.excused:
            return None
        if self.score is None or self.result is None:
            return None if self.doubt else 0
        if not points.is_decided(self.result, self.score):
            return None
        return self.score.total
