"""Defines the data that a grade is computed from, and the grade itself.

ledger/ builds a DeadlineInputs, and evaluation.py turns it into a Grade for each
person:

    Attempt, Decision, ...  ->  DeadlineInputs  ->  RatedAttempt, Doubt  ->  Grade

The terms used throughout the gradebook:

    uid        identifies a person for the whole term
    label      identifies an attempt, such as ann@3fa2c1
    decision   an entry in late.csv, overrides.csv or manual.csv
    doubt      a reason why a grade may be wrong, and is withheld
    evidence   what a doubt rests on; `grade confirm` dismisses it by its id
    basis      the Facts that a decision was made for
    barred     said of an attempt that can earn no points
    free day   a late day without a penalty
    LMS        the course system, such as Canvas or Moodle
"""
import collections
import dataclasses
import datetime
import functools
import typing
from collections.abc import Collection, Iterable

from grading.formats.people import Person
from grading.gradebook.scoring import points
from grading.gradebook.scoring.overrides import AppliedOverrides, Override
from grading.gradebook.scoring.points import Score
from grading.gradebook.settings.late_rules import LateRules
from grading.results.results import Result
from grading.support.text import plural

# The reasons why an attempt can earn no points: the values of RatedAttempt.why_barred.
TOO_LATE = "it is too late"
UNREADABLE = "it could not be read"
DRAFT = "it is a draft"
INACTIVE = "an earlier upload is active in Gradescope"


@dataclasses.dataclass(eq=False)
class Attempt:
    """One upload, with its results."""

    result: Result
    label: str  # such as ann@3fa2c1
    owners: list[str]  # the uids of those who handed it in
    members: list[str]  # the owners and their teammates
    time: datetime.datetime | None = None  # when it was uploaded
    pushed: datetime.datetime | None = None  # if `time` is only a commit's date
    by_hand: bool = False  # the instructor graded a single archive, not a download
    is_empty: bool = False  # it has no work, and only carries the instructor's points
    not_after: datetime.datetime | None = None  # the latest that `time` can be
    downloaded: datetime.datetime | None = None  # when a download first had its files
    download_number: int = 0  # of the download that first had its files
    is_draft: bool = False  # the LMS has it, but it was not submitted
    is_inactive: bool = False  # in Gradescope, an earlier upload was activated
    came_again: bool = False  # a download without a roster had its files again
    group: str = ""  # the team's key, if the upload is named after a team
    # If this is a copy for only some members of the team, their uids.
    copied_for: list[str] = dataclasses.field(default_factory=list)

    @property
    def shown_owners(self) -> list[str]:
        """The uids of the people whom the result names as its students."""
        return self.copied_for if self.copied_for else self.owners

    @property
    def files_hash(self) -> str:
        """A text that is equal for attempts with the same files; "" for no work."""
        if self.result.rejected is not None:  # the upload could not be read
            return self.label
        return self.result.hash

    def set_time(self, time: datetime.datetime, zone: datetime.tzinfo | None) -> None:
        """Sets the upload time, and the date that reports show in the given zone."""
        self.time = time
        self.result.date = f"{time.astimezone(zone):%Y-%m-%dT%H:%M:%S}"


class UngradedUpload(typing.NamedTuple):
    """An upload that is known to exist, but has no results."""

    id: str  # identifies this evidence
    members: list[str]  # the uids of its team
    doubt: str  # the message for a grade that it may change
    time: datetime.datetime | None
    number: int = 0  # the LMS's number for it, which grows with each upload
    received: float | None = None  # when the grader read a download that had it
    has_history: bool = False  # its download names other uploads, which may count
    is_draft: bool = False
    files: str = ""  # their hash, if the grader has received them

    def is_before(self, attempt: Attempt) -> bool:
        """Returns whether it was certainly uploaded before the attempt."""
        if self.time and attempt.time:
            return self.time < attempt.time
        attempt_number = attempt.result.upload
        if self.number and attempt_number:
            return self.number < attempt_number
        # The order of receipt decides only if the LMS gives no order.
        if self.time or self.number or attempt.time or self.received is None:
            return False
        attempt_received = attempt.result.seen.last
        return self.received < attempt_received


class UncertainExtension(typing.NamedTuple):
    """An extension that a roster shows or implies, but that is too uncertain to
    apply."""

    id: str  # identifies this evidence
    uid: str
    doubt: str  # the message for a grade that it may change
    end: datetime.datetime | None  # None: its date is not understood


class Facts(typing.NamedTuple):
    """The state of one person's or team's work at one time.

    outdated.py compares the facts that a decision was made for with today's. The
    journal stores Facts by field name, so a change needs a migration.
    """

    attempts: tuple[str, ...] = ()  # the labels of all attempts
    marked_late: tuple[str, ...] = ()  # those that the LMS marks as late
    # The labels that a `days` or `uploaded` entry is about. For a new entry, that is
    # the attempt that the instructor picked, or else the last one.
    dated: tuple[str, ...] = ()
    counted: str = ""  # the label of the attempt that counts
    files: str = ""  # the hash of the attempt that counts
    due: float | None = None  # with any extension, as a Unix time
    days: int | None = None  # how late the attempt that counts is
    # The test points of that attempt: a number, "unknown", or "" if not recorded.
    test_points: str = ""
    results: str = ""  # a checksum of what each of its tests and parts earns
    # What a row's test, part or total earns without it; see points_beneath.py.
    points_beneath: str = ""
    points_by_attempt: dict[str, str] = {}  # the same by label, for the whole class
    # The keys of the overrides whose order decides the total, and the totals that they
    # may mean. In a basis: the rows that it answers; see row_order.py.
    ambiguous_rows: tuple[str, ...] = ()
    possible_totals: tuple[str, ...] = ()
    # If a correction has changed the maximum of what a row sets: the earlier maximum.
    former_maximum: str = ""
    is_unclear: bool = False  # the entry may have been made for other facts
    people: tuple[str, ...] = ()  # the people whom a stored decision is about


@dataclasses.dataclass
class ManualEntry:
    """A row of manual.csv."""

    location: str  # such as "DIR/manual.csv:2"
    student: str
    points: dict[str, float]  # by item, without the empty cells
    comment: str


@dataclasses.dataclass(eq=False)
class Decision:
    """One entry of the instructor's files. Its `kind` determines its `value`:

    kind                   value
    "due"                  the end of an extension
    "days"                 the number of days late
    "uploaded"             the time of an upload
    "attempt"              the label of the attempt that counts
    "override", "excuse"   an Override
    "manual"               a ManualEntry
    """

    kind: str
    uids: tuple[str, ...] | None  # the people whom it names; None for the whole class
    location: str  # such as "DIR/late.csv:2"
    value: typing.Any
    key: str = ""  # identifies the entry wherever it moves; "" if it is from a roster
    basis: Facts | None = None  # the facts that it was written for; None: today's
    # The attempts that a `days` or `uploaded` entry is about.
    attempt_labels: tuple[str, ...] = ()
    names_an_attempt: bool = False  # it has a label in place of a student's name
    is_personal: bool = False  # it changes one student, and no teammate

    def is_about(self, uids: Collection[str]) -> bool:
        """Returns whether the entry names any of these people."""
        return any(uid in uids for uid in self.uids or ())

    def applies_to(self, member: str) -> bool:
        """Returns whether an entry about a team applies to this member."""
        return not self.is_personal or self.is_about([member])

    @property
    def sets_lateness(self) -> bool:
        """Whether the entry says how late an attempt is."""
        return self.kind in ("days", "uploaded")

    @property
    def changes_points(self) -> bool:
        """Whether the entry is an override or has manual points."""
        return self.kind in ("override", "manual")

    @property
    def sets_total(self) -> bool:
        """Whether the entry replaces the total, rather than adjusting it."""
        if self.kind != "override":
            return False
        return self.value.sets_points and not self.value.test

    @property
    def sets_test_or_part(self) -> bool:
        """Whether the entry replaces the points of a test or part."""
        return self.kind == "override" and bool(self.value.test)

    @property
    def gives_points_without_work(self) -> bool:
        """Whether the entry gives points even to a student who handed in nothing."""
        return self.kind == "manual" or self.sets_total

    @property
    def depends_on_attempt(self) -> bool:
        """Whether a new attempt, result or due date can make the entry outdated."""
        if self.kind == "override":
            return self.value.sets_points
        if self.kind == "manual":
            return bool(self.value.points)
        return self.kind not in ("due", "excuse")


class DecisionIndex:
    """Finds a deadline's decisions by the people whom they are about."""

    def __init__(self, decisions: list[Decision]) -> None:
        self.all = decisions
        # Indexes into `all`, by uid. The key None has the entries for the whole class.
        self._indexes: dict[str | None, list[int]] = collections.defaultdict(list)
        for index, decision in enumerate(decisions):
            if not decision.uids:
                self._indexes[None].append(index)
                continue
            for uid in decision.uids:
                self._indexes[uid].append(index)

    def about(self, uids: Iterable[str], *kinds: str) -> list[Decision]:
        """Returns the decisions of these kinds about any of these people, in
        the order of their files."""
        indexes = set(self._indexes.get(None, ()))
        for uid in uids:
            indexes.update(self._indexes.get(uid, ()))
        decisions = [self.all[index] for index in sorted(indexes)]
        return [decision for decision in decisions if decision.kind in kinds]


@dataclasses.dataclass
class DeadlineInputs:
    """Everything that a deadline's grades depend on."""

    people: dict[str, Person]  # by uid
    teams: dict[str, list[str]]  # by uid: the uids of the person's whole team
    attempts: list[Attempt]
    decisions: DecisionIndex
    rules: LateRules
    rules_file: str  # the name of the file that has the late rules
    now: datetime.datetime
    manual_maximums: dict[str, float]  # by item that is graded by hand
    with_own_manual_row: set[str]  # uids with a row in manual.csv to themselves
    own_free_days: dict[str, int]  # by uid: more for the term than `rules` give

    # From earlier deadlines, by uid.
    free_days_used: dict[str, int]
    free_days_doubts: dict[str, str]  # why `free_days_used` may still change

    # Evidence from rosters and downloads.
    authorship_doubts: dict[str, str]  # by uid: why unmatched work may be the person's
    disputes: dict[str, "Doubt"]  # by uid; see ledger/disputes.py
    ungraded_uploads: list[UngradedUpload]
    uncertain_extensions: list[UncertainExtension]
    has_roster_times: bool  # some roster has shown upload times
    locked_uids: set[str]  # the people whose grades the LMS locks or overrides
    are_all_locked: bool

    # From the journal; see ledger/decision_history.py.
    dismissed_evidence: set[str]  # the ids that `grade confirm` has dismissed
    lacks_bases: bool  # the decisions are older than the journal

    def team_of(self, grade: "Grade") -> list[str]:
        """Returns the uids of the team whose attempt counts, or else of today's
        team."""
        if grade.counted:
            return grade.counted.attempt.members
        return self.teams.get(grade.person.uid, [grade.person.uid])

    def free_days_of(self, uid: str) -> int:
        """Returns a person's free days for the whole term."""
        return self.own_free_days.get(uid, self.rules.free_days)

    def most_free_days(self, team: list[str]) -> int:
        """Returns the free days that a team could use here if it had spent none."""
        if not self.rules.accepts_free_days:
            return 0
        fewest = min(map(self.free_days_of, team), default=self.rules.free_days)
        return self.rules.usable_free_days(fewest)

    def ungraded_uploads_of(self, uid: str) -> list[UngradedUpload]:
        """Returns the ungraded uploads of a person and the person's teammates."""
        return self._uploads_by_uid.get(uid, [])

    @functools.cached_property
    def _uploads_by_uid(self) -> dict[str, list[UngradedUpload]]:
        """An index of `ungraded_uploads`."""
        by_uid = collections.defaultdict(list)
        for upload in self.ungraded_uploads:
            for uid in upload.members:
                by_uid[uid].append(upload)
        return by_uid

    def uncertain_extensions_of(self, team: list[str]) -> list[UncertainExtension]:
        """Returns the uncertain extensions of these people."""
        extensions = self.uncertain_extensions
        return [extension for extension in extensions if extension.uid in team]


class Meaning(typing.NamedTuple):
    """A total that a student's overrides may mean."""

    total: float
    reason: str  # for the student


class Effect(typing.NamedTuple):
    """What an outdated entry does to a total. None stands for unknown points."""

    location: str  # of the entry
    total_with: float | None
    total_without: float | None


@dataclasses.dataclass
class Doubt:
    """Why a grade must not be exported yet, and what `grade confirm` changes."""

    text: str = ""  # the message for the instructor
    # By the key of each outdated entry: its new basis, if the instructor confirms it.
    new_bases: dict[str, Facts] = dataclasses.field(default_factory=dict)
    evidence: tuple[str, ...] = ()  # the ids of the evidence that `confirm` dismisses
    cause: str = ""  # the doubt of an earlier deadline that this one follows from
    untimed_label: str = ""  # an attempt whose upload time would resolve the doubt
    effects: tuple[Effect, ...] = ()  # of the outdated entries that set points
    meanings: tuple[Meaning, ...] = ()  # the totals that the instructor chooses from
    awaits_manual_points: bool = False  # manual.csv lacks a row


@dataclasses.dataclass(eq=False)
class RatedAttempt:
    """An attempt with its lateness and late penalty."""

    attempt: Attempt
    due: datetime.datetime | None  # the team's due date, with any extension
    days_late: int | None  # None if it is unknown
    free_days_left: int  # before this deadline
    free_days_in_term: int = 0  # of the team member who has the fewest
    free_days_used: int = 0  # by this attempt, if it counts
    penalty_percent: float = 0
    why_barred: str = ""  # why it can earn no points; "" if it can
    time_source: Attempt | None = None  # if `by_hand`: the upload that dates it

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
        """Whether the attempt is so late that it earns no points."""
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
    # All attempts of the person or team, oldest first.
    attempts: list[RatedAttempt] = dataclasses.field(default_factory=list)
    counted: RatedAttempt | None = None  # the attempt that counts, if any
    why_counted: str = ""  # such as "it is the latest one"
    score: Score | None = None  # None if no attempt counts
    # The overrides and manual points that `score` includes.
    applied: AppliedOverrides = dataclasses.field(default_factory=AppliedOverrides)
    # The instructor's entries that affect this grade.
    decisions: list[Decision] = dataclasses.field(default_factory=list)
    excused: Override | None = None  # the entry that excuses the student, if any
    # Why the grade must not be exported yet; the one to resolve first comes first.
    doubts: list[Doubt] = dataclasses.field(default_factory=list)
    due: datetime.datetime | None = None  # with any extension
    free_days_used: int = 0  # by this deadline
    free_days_doubt: Doubt | None = None  # why `free_days_used` may be wrong
    facts: Facts = Facts()  # today's, for the journal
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
        """The test results of the attempt that counts, or None."""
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
            return None if self.doubt else 0  # the student has handed in nothing
        if not points.is_decided(self.result, self.score):
            return None
        return self.score.total
