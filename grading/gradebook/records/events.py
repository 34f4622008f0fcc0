"""Defines the entries of a journal. Each is stored as one line of JSON."""
import dataclasses
import hashlib
from dataclasses import field
from typing import Any

from grading.gradebook.records.field_types import check_fields
from grading.gradebook.settings.late_rules import LateRules
from grading.results.results import Result

JsonObject = dict[str, Any]
ROSTER_COPY = (
    "roster.csv"  # a copy of the last roster; once edited, it counts as a new one
)
FROM_COPY = "copied"  # the Listed.command of a roster that was found as DIR/roster.csv
# The fields of an attempt's identity that every release has stored.
ALWAYS_STORED = {"name", "student", "people", "path", "late", "history"}


def checksum(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:12]


@dataclasses.dataclass
class Event:
    """An event in a grading directory. Each subclass is one kind of event."""

    # Unix time. It orders the entries of all journals in a term, so it never decreases.
    time: float = field(default=0, kw_only=True)

    def check(self) -> None:
        """Raises TypeError or KeyError if the stored line was malformed."""
        check_fields(vars(self), type(self))


@dataclasses.dataclass
class LegacyState(Event):
    """The state of a directory from version 7.0 or earlier, when its journal began."""

    register: JsonObject = field(default_factory=dict)  # of a class_list.Register
    teams: dict[str, str] | None = None  # by uid
    are_terms_teams: bool | None = None  # None: unknown
    teams_checksum: str = ""  # of the last roster
    numbers: dict[str, str] = field(default_factory=dict)  # Moodle's, by uid
    owners: dict[str, str] = field(default_factory=dict)  # uids, by label
    uploads: JsonObject = field(default_factory=dict)  # of an uploads.Uploads
    roster: str = ""  # the checksum of the last roster whose times are in `uploads`
    downloads: list[int] = field(default_factory=list)  # the old downloads' numbers
    has_undated_lines: bool = False  # the decisions' facts were not recorded


@dataclasses.dataclass
class DownloadReceived(Event):
    """A download was received. It is identified by its attempts, since file names are
    reused."""

    lab: str
    labels: list[str]
    seen: float  # when the grader read it
    number: int = 0  # from 1; 0: the download that had these attempts is unknown
    paths: list[str] = field(default_factory=list)
    # The next three fields are by the attempt's label. This one has the attempts to
    # grade, each with the fields in attempts.IDENTITY.
    attempts: dict[str, JsonObject] = field(default_factory=dict)
    saved: dict[str, float] = field(default_factory=dict)  # the archive's time
    file_dates: dict[str, str] = field(default_factory=dict)  # in Moodle's zip

    def check(self) -> None:
        super().check()
        for label, identity in self.attempts.items():
            check_fields(identity, Result)
            if label not in self.labels or not ALWAYS_STORED <= identity.keys():
                raise KeyError(label)


@dataclasses.dataclass
class RosterReceived(Event):
    """A roster was given. It is kept as DIR/rosters/CHECKSUM.csv."""

    checksum: str
    path: str
    saved_ns: int  # the file's time; two downloads may have the same bytes
    command: str  # the command that was given the roster, or COPIED
    download: int = 0  # the number of the download that it came with
    ends_teams: bool = False  # the roster settles the doubt about the term's teams
    # The late rules at that time, as late_rules.Rules.stored() has them.
    rules: JsonObject | None = None

    def check(self) -> None:
        super().check()
        rules = dict(self.rules or {})
        check_fields({"time": rules.pop("due", None) or 0}, Event)  # a Unix time
        check_fields(rules, LateRules)


@dataclasses.dataclass
class AttemptsGraded(Event):
    """These attempts were graded. If a result is deleted later, its attempt does not
    count as waiting again."""

    labels: list[str]


@dataclasses.dataclass
class GradesShown(Event):
    """Grades were shown to the instructor. The fields hold the changes to
    line_memory.Memory; a value of None removes its key."""

    lines: dict[str, JsonObject | None]
    people: dict[str, JsonObject | None]


@dataclasses.dataclass
class DoubtsConfirmed(Event):
    """The instructor has run `grade confirm`."""

    lines: dict[str, JsonObject | None]  # by decision: the facts that it is valid for
    dismissed: list[str]  # the ids of evidence


@dataclasses.dataclass
class ReportsExported(Event):
    """Reports were exported for an LMS."""

    system: str
    reports: dict[str, str]  # a checksum of what each one says, by its page's name
    # The instructor had deleted the previous zip, which means that it was uploaded.
    # Version 8.0 always assumed so.
    follows_upload: bool = True


@dataclasses.dataclass
class DownloadWithdrawn(Event):
    """The instructor has run `grade withdraw`."""

    download: int


# Maps the "kind" that each line of a journal has to its class.
CLASS_BY_KIND: dict[str, type[Event]] = {
    "opened": LegacyState,
    "received": DownloadReceived,
    "listed": RosterReceived,
    "graded": AttemptsGraded,
    "shown": GradesShown,
    "confirmed": DoubtsConfirmed,
    "returned": ReportsExported,
    "withdrawn": DownloadWithdrawn,
}
KIND_BY_CLASS = {event_class: kind for kind, event_class in CLASS_BY_KIND.items()}
