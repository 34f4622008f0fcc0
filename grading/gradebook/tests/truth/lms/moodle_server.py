"""Imitates one assignment on a Moodle server: its state, and the files that it writes.

The rules come from the source of mod/assign (gradingtable.php, downloader.php,
importziplib.php) and from the files of real servers, which test_moodle_server.py
reproduces. Only English is imitated. All times are in UTC.
"""

import dataclasses
import datetime
import enum
import html
import re
import typing

UNITS = [("day", 86400), ("hour", 3600), ("min", 60), ("sec", 1)]
FORBIDDEN_IN_NAMES = str.maketrans("", "", "&<>\"`|':\\/")


class Version(typing.NamedTuple):
    end_of_status: list[str]  # empty parts
    maximum: str  # the column's title
    graded_and_changed: str


VERSIONS = {
    "4.5": Version(["", ""], "Maximum grade", "Graded - resubmitted"),
    "4.4dev": Version([], "Maximum Grade", "Graded - follow-up submission received"),
}


class State(enum.Enum):
    NEW = "No submission"
    DRAFT = "Draft (not submitted)"
    SUBMITTED = "Submitted for grading"
    REOPENED = "Reopened"


class Group(typing.NamedTuple):
    name: str
    id: int | None


DEFAULT_GROUP = Group("Default group", None)


class File(typing.NamedTuple):
    name: str
    text: str
    time: datetime.datetime


@dataclasses.dataclass
class Submission:
    """The latest attempt of a person or group. No download shows earlier ones."""

    state: State = State.NEW
    modified: datetime.datetime | None = None
    files: list[File] = dataclasses.field(default_factory=list)
    online_text: str = ""


@dataclasses.dataclass
class Grade:
    points: float | None = None
    comment: str = ""
    modified: datetime.datetime | None = None


@dataclasses.dataclass(eq=False)
class Participant:
    number: int  # in this assignment
    name: str
    identity: dict[str, str]  # the fields that the site shows, by title
    group: Group = DEFAULT_GROUP
    extension: datetime.datetime | None = None
    own_due: datetime.datetime | None = None  # a user override
    grade: Grade = dataclasses.field(default_factory=Grade)
    is_overridden: bool = False  # in the gradebook, which the worksheet does not show
    workflow_state: str = "Not marked"


@dataclasses.dataclass
class Assignment:
    participants: list[Participant]
    due: datetime.datetime | None  # None: it takes no submissions
    maximum: float
    version: Version = VERSIONS["4.5"]
    opens: datetime.datetime | None = None
    scale: tuple[str, ...] = ()  # replaces the maximum
    decimals: int = 2
    has_groups: bool = False
    has_submit_button: bool = False
    has_workflow: bool = False
    has_online_text: bool = False
    is_anonymous: bool = False
    submissions: dict[Participant | Group, Submission] = dataclasses.field(
        default_factory=dict
    )

    # --- what students and teachers do ---

    def owner(self, who: Participant) -> Participant | Group:
        return who.group if self.has_groups else who

    def members(self, owner: Participant | Group) -> list[Participant]:
        return [who for who in self.participants if self.owner(who) == owner]

    def submission(self, who: Participant) -> Submission:
        return self.submissions.setdefault(self.owner(who), Submission())

    def save(self, who: Participant, files: list[File], now: datetime.datetime):
        state = State.DRAFT if self.has_submit_button else State.SUBMITTED
        self.submissions[self.owner(who)] = Submission(state, now, files)

    def submit(self, who: Participant, now: datetime.datetime) -> None:
        submission = self.submission(who)
        submission.state, submission.modified = State.SUBMITTED, now

    def remove(self, who: Participant) -> None:
        self.submissions[self.owner(who)] = Submission()

    def revert_to_draft(self, who: Participant, now: datetime.datetime) -> None:
        self.submission(who).state = State.DRAFT
        who.grade.modified = now

    def reopen(self, who: Participant, now: datetime.datetime) -> None:
        """Each attempt has a grade of its own."""
        self.submissions[self.owner(who)] = Submission(State.REOPENED, now)
        for member in self.members(self.owner(who)):
            member.grade = Grade()

    # --- "Download grading worksheet" ---

    def worksheet(self, now: datetime.datetime, zone: datetime.tzinfo) -> str:
        """zone: that of the downloader's profile."""
        rows = [self.row(who, now, zone) for who in self.participants]
        lines = [list(rows[0]), *(list(row.values()) for row in rows)]
        return "\ufeff" + "".join(",".join(map(quoted, line)) + "\n" for line in lines)

    def row(self, who: Participant, now, zone) -> dict[str, str]:
        submission = self.submission(who)
        row = {"Identifier": f"Participant {who.number}"}
        if not self.is_anonymous:
            row |= {"Full name": who.name} | who.identity
        row["Status"] = self.status(who, now, zone)
        if any(other.own_due for other in self.participants):
            opens = None if who.own_due else self.opens
            row["Allow submissions from"] = date(opens, zone, "")
            row["Due date"] = date(who.own_due or self.due, zone)
            row["Cut-off date"] = ""
        if self.has_groups:
            row["Group"] = who.group.name
        row["Grade"] = self.number(who.grade.points)
        if self.scale:
            row["Scale"] = "   ".join(self.scale)
        else:
            row[self.version.maximum] = self.number(self.maximum)
        if self.has_workflow:
            row["Marking workflow state"] = who.workflow_state
        row["Grade can be changed"] = "No" if who.is_overridden else "Yes"
        if self.due:
            row["Last modified (submission)"] = date(submission.modified, zone)
        if self.has_online_text:
            row["Online text"] = submission.online_text
        row["Last modified (grade)"] = date(who.grade.modified, zone)
        row["Feedback comments"] = who.grade.comment
        return row

    def number(self, points: float | None) -> str:
        """PHP rounds halves up."""
        return "" if points is None else f"{points + 1e-9:.{self.decimals}f}"

    def due_for(self, who: Participant) -> datetime.datetime:
        """Teammates do not share their extensions."""
        return who.extension or who.own_due or self.due

    def is_late(self, who: Participant) -> bool:
        """Drafts and reopened attempts are late too."""
        modified = self.submission(who).modified
        return modified is not None and modified > self.due_for(who)

    def status(self, who: Participant, now, zone) -> str:
        parts = []
        if self.due:
            submission = self.submission(who)
            parts.append(submission.state.value)
            if self.is_late(who):
                parts.append(f"{span(submission.modified - self.due_for(who))} late")
            parts += self.progress(who, now)
        if who.extension:
            parts.append(f"Extension granted until: {date(who.extension, zone)}")
        return " - ".join(parts + self.version.end_of_status)

    def progress(self, who: Participant, now: datetime.datetime) -> list[str]:
        modified = self.submission(who).modified
        if self.has_workflow:
            return [who.workflow_state]
        if who.grade.points is not None:
            is_changed = modified is not None and modified > who.grade.modified
            return [self.version.graded_and_changed if is_changed else "Graded"]
        if modified is None and now > self.due_for(who):
            return [f"Assignment is overdue by: {span(now - self.due_for(who))}"]
        return []

    # --- "Download all submissions" ---

    def directory(self, who: Participant) -> str:
        """Returns the start of the names of a participant's files."""
        if not self.has_groups:
            name = "Participant" if self.is_anonymous else who.name
            return f"{cleaned(name)}_{who.number}_assignsubmission_file"
        name = cleaned(html.escape(who.group.name, quote=False))
        if who.group is DEFAULT_GROUP:
            return f"{name}_assignsubmission_file"
        return f"{name}_{who.group.id}_assignsubmission_file"

    def download(self, in_folders: bool = True) -> dict[str, File]:
        """Returns the files by their paths. Drafts are included."""
        separator = "/" if in_folders else "_"
        return {
            f"{self.directory(who)}{separator}{file.name}": file
            for who in self.participants
            for file in self.submission(who).files
        }

    # --- "Upload feedback files in a zip" ---

    def recipients(self, path: str) -> list[Participant]:
        """Only the number counts. In a group assignment it is a group's id."""
        for component in path.split("/"):
            if match := re.match(r"[^_]*_(\d+)_assignsubmission_file(_|$)", component):
                return [
                    who
                    for who in self.participants
                    if int(match[1])
                    == (who.group.id if self.has_groups else who.number)
                ]
        return []


def quoted(cell: str) -> str:
    if re.search(r'[ ,"\t\n]', cell):
        return '"' + cell.replace('"', '""') + '"'
    return cell


def cleaned(name: str) -> str:
    return name.strip().replace("_", " ").translate(FORBIDDEN_IN_NAMES)


def date(time: datetime.datetime | None, zone: datetime.tzinfo, none: str = "-") -> str:
    return f"{time.astimezone(zone):%A, %-d %B %Y, %-I:%M %p}" if time else none


def span(elapsed: datetime.timedelta) -> str:
    """Writes the largest unit that is not zero, and the next one unless it is zero."""
    seconds, pieces = int(elapsed.total_seconds()), []
    for unit, length in UNITS:
        count, seconds = divmod(seconds, length)
        if count or pieces:
            pieces.append((count, unit if count == 1 else f"{unit}s"))
    return " ".join(f"{count} {unit}" for count, unit in pieces[:2] if count)
