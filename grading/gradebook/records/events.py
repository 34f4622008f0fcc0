"""Defines the events that a grading directory's journal records (see journal.py).

Each event is stored as one line of JSON, with its kind and its fields:

    {"kind": "withdrawn", "time": 1798852178.1, "download": 2}

A change of a kind or a field needs a step in grading/migration/.

A *download* is a set of submissions from the LMS (the course system, such as Moodle). A
*label*, such as ann@3fa2c1, identifies one attempt. A *uid* identifies one person.

A *roster* is the LMS's table of the class. A *decision* is an entry in one of the
instructor's CSV files. *Facts* (scoring/grades.py) describe a student's work at one
time, such as its attempts and lateness. A *doubt* is a reason to withhold a grade.
"""
import dataclasses
import hashlib
from dataclasses import field
from typing import Any

from grading.gradebook.records.field_types import check_fields
from grading.results.results import Result

JsonObject = dict[str, Any]
# A copy of the current roster. If the instructor edits it, it counts as a new roster.
ROSTER_COPY = "roster.csv"
# The RosterReceived.command of a roster that was found as DIR/roster.csv.
FROM_COPY = "copied"
# The fields of an attempt's identity that are never missing.
ALWAYS_STORED = {"name", "student", "people", "path", "late", "history"}


def checksum(data: bytes) -> str:
    """Returns a short hash that identifies a file's content."""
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
class InitialState(Event):
    """What was known about the directory when its journal began, and what no other
    event can express. Most journals begin with nothing, and lack this event."""

    # Everyone whom a roster had listed, for lists/registry.py.
    register: JsonObject = field(default_factory=dict)
    teams: dict[str, str] | None = None  # each student's team name, by uid
    # Whether `teams` came from the term's roster; None if that is unknown.
    are_terms_teams: bool | None = None
    teams_checksum: str = ""  # identifies the teams in the last roster
    # Moodle's participant numbers, by uid.
    numbers: dict[str, str] = field(default_factory=dict)
    # The uid of each attempt's author, by label.
    owners: dict[str, str] = field(default_factory=dict)
    # The upload times that rosters had shown, for ledger/upload_times.py.
    uploads: JsonObject = field(default_factory=dict)
    roster: str = ""  # the checksum of the last roster whose times are in `uploads`
    downloads: list[int] = field(default_factory=list)  # the earlier downloads' numbers
    # True if it was not recorded which attempts the instructor's decisions were for.
    has_undated_lines: bool = False


@dataclasses.dataclass
class DownloadReceived(Event):
    """The grader has read a download. Two downloads are the same if they have the same
    attempts, whatever their file names are."""

    lab: str
    labels: list[str]  # all attempts in the download
    seen: float  # when the grader read it, as a Unix time
    # The number for `grade withdraw`, from 1. It is 0 if the download is unknown.
    number: int = 0
    paths: list[str] = field(default_factory=list)  # as given on the command line
    # By label: the attempt's identity, which has the attempts.IDENTITY_FIELDS.
    attempts: dict[str, JsonObject] = field(default_factory=dict)
    # By label: when the archive that has the attempt was saved, as a Unix time.
    saved: dict[str, float] = field(default_factory=dict)
    # By label: the date of the attempt's files in Moodle's zip, without a time zone.
    file_dates: dict[str, str] = field(default_factory=dict)

    def check(self) -> None:
        """Also checks the identity of each attempt."""
        super().check()
        for label, identity in self.attempts.items():
            check_fields(identity, Result)
            is_complete = ALWAYS_STORED.issubset(identity)
            if label not in self.labels or not is_complete:
                raise KeyError(label)


@dataclasses.dataclass
class RosterReceived(Event):
    """The instructor has passed a roster. Its content is in DIR/rosters/."""

    checksum: str  # of the content, which is stored as CHECKSUM.csv
    path: str  # where the roster was read from
    saved_ns: int  # that file's modification time
    command: str  # the command that was given the roster, or FROM_COPY
    download: int = 0  # the number of the download that it came with, if any
    ends_teams: bool = False  # the roster confirms that students now work alone


@dataclasses.dataclass
class WorksheetChecked(Event):
    """A Moodle worksheet was compared with the due date: ledger/worksheet_check.py."""

    checksum: str  # of its content
    contradiction: str  # describes a cell that does not fit; "" if all do


@dataclasses.dataclass
class AttemptsGraded(Event):
    """These attempts were graded. If a result is deleted later, its attempt does not
    count as waiting again."""

    labels: list[str]


@dataclasses.dataclass
class GradesShown(Event):
    """Grades were shown to the instructor. Each field has only the changes since the
    last such event, in which None removes a key. See ledger/decision_history.py."""

    lines: dict[str, JsonObject | None]  # by decision: the Facts that it was made for
    people: dict[str, JsonObject | None]  # by person: the Facts that were shown


@dataclasses.dataclass
class DoubtsConfirmed(Event):
    """The instructor has run `grade confirm`, to release withheld grades."""

    lines: dict[str, JsonObject | None]  # by decision: the Facts that it now holds for
    dismissed: list[str]  # the ids of the evidence that no longer withholds a grade


@dataclasses.dataclass
class ReportsExported(Event):
    """Reports were exported for an LMS."""

    system: str  # the LMS, such as "moodle"
    reports: dict[str, str]  # each report's checksum, by the name of its page
    # The instructor had deleted the previous zip, which means that it was uploaded.
    follows_upload: bool


@dataclasses.dataclass
class CellRecord:
    """What is known about one student's cell in the LMS; see exports/merge.py."""

    # For each exported row, oldest first: [the cell before it, the row's points].
    rows: list[list[str]] = field(default_factory=list)
    file: int = 0  # numbers the last row's file; 0 if no question about it can arise
    has_arrived: bool = False  # the last row is known to have been imported
    replaceable: str | None = None  # the value that a row may replace unasked
    # [the cell, our points], if they differed at the last export.
    listed: list[str] = field(default_factory=list)
    answer: str = ""  # the instructor's, about `listed`
    comments: list[str] = field(default_factory=list)  # each exported one's checksum

    @property
    def exported(self) -> str:
        """The points of the last row, or ""."""
        return self.rows[-1][1] if self.rows else ""


@dataclasses.dataclass
class PointsExported(Event):
    """An import file was written for one column of an LMS."""

    system: str  # such as "canvas"
    column: str  # its title
    roster_time: float  # the `time` of the RosterReceived that the export has used
    cells: dict[str, JsonObject]  # each changed CellRecord, by the LMS's student id

    def check(self) -> None:
        """Also checks the record of each cell."""
        super().check()
        for fields in self.cells.values():
            check_fields(fields, CellRecord)
            if any(len(row) != 2 for row in fields["rows"]):
                raise TypeError("rows")


@dataclasses.dataclass
class DownloadWithdrawn(Event):
    """The instructor has run `grade withdraw`."""

    download: int  # the download's number


# Maps the "kind" that each line of a journal has to its class.
CLASS_BY_KIND: dict[str, type[Event]] = {
    "opened": InitialState,
    "received": DownloadReceived,
    "listed": RosterReceived,
    "checked": WorksheetChecked,
    "graded": AttemptsGraded,
    "shown": GradesShown,
    "confirmed": DoubtsConfirmed,
    "returned": ReportsExported,
    "exported": PointsExported,
    "withdrawn": DownloadWithdrawn,
}
KIND_BY_CLASS = {event_class: kind for kind, event_class in CLASS_BY_KIND.items()}
