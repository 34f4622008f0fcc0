"""Writes what each course system shows of the world, and reads its imports.

    system       download holds   upload times        extensions
    Canvas       current uploads  only a LATE mark    only through that mark
    Moodle       current uploads  in the worksheet    in the worksheet
    Gradescope   current uploads  of all uploads      in the scores' lateness
    Blackboard   all uploads      in the file names   never
    Brightspace  all uploads      in directory names  never

canvas.py has Canvas and Gradescope, and moodle.py has Moodle.
"""

import csv
import dataclasses
import datetime
import io
import itertools
import os
import random
import typing
from collections.abc import Callable
from pathlib import Path

from grading.gradebook.tests.truth.received import Document, Received
from grading.gradebook.tests.truth.world import (
    ZONE,
    Deadline,
    Person,
    Team,
    Upload,
    World,
)

Column = Deadline | None  # of the system's gradebook; None: the term's total
Row = dict[str, str]


@dataclasses.dataclass
class Cell:
    text: str = ""  # as it was entered
    is_typed: bool = False  # entered by hand, and no export agrees with it
    is_kept: bool = False  # the instructor has answered that it stays
    exported: list[str] = dataclasses.field(default_factory=list)  # oldest first


class Surprise(typing.NamedTuple):
    """Something that may happen to a student, in this system only."""

    chance: float
    days: range  # after the due date
    action: Callable[[Deadline, Person], None]


def content(upload: Upload) -> tuple[str, str]:
    """Returns the name and the text of the one file in an upload."""
    files = upload.files
    if files.passes is None:
        return "lab1.tar.gz", f"damaged {files.number}"
    return "app_wc.c", f"// {' '.join(files.passes)} files{files.number}\n"


def name_of(column: Column) -> str:
    return column.name if column else "total"


def title(column: Column) -> str:
    return f"Lab 1{column.letter}" if column else "Lab total"


def maximum(column: Column) -> int:
    return column.maximum if column else 100


class System:
    name = ""
    export_format = ""
    key = ""  # the column by which an import finds a student
    has_list_per_deadline = False
    has_late_policy = False

    def __init__(self, world: World, place: Path, rng: random.Random) -> None:
        self.world, self.place, self.rng = world, place, rng
        self.columns: list[Column] = [*world.deadlines, None]
        self.cells = {
            (column, person): Cell()
            for column in self.columns
            for person in world.people
        }
        self.numbers = itertools.count(1)
        self.received = Received()
        self.no_team = rng.choice(["", "N/A", "-", "none"])
        self.lists_first_teams = rng.random() < 0.5

    def setting(self) -> str:
        return self.name

    def surprises(self, deadline: Deadline) -> list[Surprise]:
        return []

    def sections(self, deadline: Deadline) -> list[tuple[Document, Document]]:
        """Returns each assistant's download and list, if they differ."""
        return []

    def receive(self, deadline: Deadline, upload: Upload) -> None:
        deadline.uploads.append(upload)

    def download(self, deadline: Deadline) -> Document:
        raise NotImplementedError

    def gradebook(self, column: Column) -> Document:
        """Returns the class list that an export of this column fills in."""
        raise NotImplementedError

    def key_of(self, person: Person, column: Column) -> str:
        raise NotImplementedError

    def ids_of(self, person: Person) -> list[str]:
        return [person.student_id, person.user_id, person.login, person.email]

    def hints_at_teams(self, deadline: Deadline) -> bool:
        """Whether a download shows that there are teams. If it does not, only a
        list can tell the grader."""
        return False

    def first_list(self) -> Document:
        """Returns the term's class list, which may have the first lab's teams."""
        if self.lists_first_teams:
            return self.list_for_grading(self.world.deadlines[0])
        return self.gradebook(None)

    def list_for_grading(self, deadline: Deadline) -> Document:
        """Returns the list that belongs with a download."""
        if not deadline.has_teams:
            return self.gradebook(deadline)
        return self.list_of_teams(deadline.teams)

    def list_of_teams(self, teams: dict[Person, str]) -> Document:
        rows = [
            {
                "name": person.name,
                "id": person.student_id,
                "email": person.email,
                "team": teams[person] or self.no_team,
            }
            for person in self.world.enrolled
        ]
        return self.write_list(rows)

    def list_of_times(self, deadline: Deadline) -> Document | None:
        return None

    def is_points_column(self, heading: str, column: Column) -> bool:
        return heading.startswith(title(column))

    def read_import(self, path: Path, column: Column) -> dict[str, Row]:
        """Returns the rows by their keys. Each gains the entry "points"."""
        data = path.read_bytes()
        if data.startswith(b"\xff\xfe"):
            rows = csv.DictReader(io.StringIO(data.decode("utf-16")), delimiter="\t")
        else:
            rows = csv.DictReader(io.StringIO(data.decode("utf-8-sig")))
        [heading] = [
            each for each in rows.fieldnames if self.is_points_column(each, column)
        ]
        return {
            row[self.key]: row | {"points": row[heading]}
            for row in rows
            if row[self.key]
        }

    def enter(self, column: Column, person: Person, text: str) -> None:
        """Stores a grade that is typed or imported; "" deletes it."""
        self.cells[column, person].text = text

    def type_in(self, column: Column, person: Person, text: str) -> None:
        self.enter(column, person, text)

    def import_row(self, column: Column, person: Person, row: Row) -> None:
        self.enter(column, person, f"{float(row['points']):.2f}")

    def would_change(self, column: Column, person: Person, row: Row) -> bool:
        return self.cells[column, person].text != f"{float(row['points']):.2f}"

    def as_shown(self, column: Column, text: str) -> str:
        """Rounds points as a class list does."""
        return text

    def shown(self, column: Column, person: Person) -> str:
        """Returns the student's cell in a class list."""
        return self.as_shown(column, self.cells[column, person].text)

    def has_points(self, column: Column, person: Person, points: float) -> bool:
        """Whether they were entered, as far as a class list can show."""
        text = self.cells[column, person].text
        return self.looks_like(column, text, points)

    def looks_like(self, column: Column, text: str, points: float) -> bool:
        """An export may round half a hundredth either way."""
        rounded = [f"{points + error:.2f}" for error in (-1e-6, 1e-6)]
        shown = [self.as_shown(column, each) for each in rounded]
        return self.as_shown(column, text) in shown

    def deduction(self, column: Column, person: Person, points: float) -> float:
        """Returns what the system would deduct from these points, for lateness."""
        return 0

    def remove_late_status(self, deadline: Deadline, person: Person) -> None:
        """Ends the system's deduction for a student's team."""

    def recipients(self, deadline: Deadline, path: str) -> list[Person] | None:
        """Returns who gets this file of the reports' zip; None: that is unknown."""
        return None

    def as_copied(self, time: datetime.datetime) -> str:
        """Writes an upload's time as an instructor copies it from the system."""
        return f"{time.astimezone(ZONE):%F %H:%M}"

    def current_uploads(self, deadline: Deadline) -> dict[Team, Upload]:
        return {deadline.team_of(upload.author): upload for upload in deadline.uploads}

    def latest_upload(self, column: Column, person: Person) -> Upload | None:
        if column is None:
            return None
        return self.current_uploads(column).get(column.team_of(person))

    def available_uploads(self, deadline: Deadline) -> list[Upload]:
        """Returns the uploads that a download would hold now."""
        return list(self.current_uploads(deadline).values())

    def due_for(self, deadline: Deadline, team: Team) -> datetime.date:
        extension = deadline.extension_in_system(team)
        return extension.day if extension else deadline.due_in_system

    def write(self, path: str, text: str, encoding: str = "utf-8") -> None:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        Path(path).write_bytes(text.encode(encoding))
        self.stamp(path)

    def stamp(self, path: str) -> None:
        os.utime(path, (self.world.now.timestamp(),) * 2)

    def new_download(self, deadline: Deadline) -> Document:
        return Document(f"{self.place}/download{next(self.numbers)}", deadline)

    def write_list(self, rows: list[Row], is_utf16: bool = False) -> Document:
        text = io.StringIO()
        writer = csv.DictWriter(text, rows[0], delimiter="\t" if is_utf16 else ",")
        writer.writeheader()
        writer.writerows(rows)
        path = f"{self.place}/list{next(self.numbers)}.csv"
        self.write(path, text.getvalue(), "utf-16" if is_utf16 else "utf-8")
        return Document(path, people=self.world.enrolled)

    def grades_of(self, person: Person, heading) -> Row:
        return {heading(column): self.shown(column, person) for column in self.columns}


class Blackboard(System):
    name = export_format = "blackboard"
    key = "Username"

    def key_of(self, person: Person, column: Column) -> str:
        return person.login

    def available_uploads(self, deadline: Deadline) -> list[Upload]:
        return deadline.uploads

    def download(self, deadline: Deadline) -> Document:
        document = self.new_download(deadline)
        for upload in deadline.uploads:
            author, time = upload.author, upload.time.astimezone(ZONE)
            stem = f"{title(deadline)}_{author.login}_attempt_{time:%F-%H-%M-%S}"
            name, text = content(upload)
            self.write(f"{document.path}/{stem}_{name}", text)
            self.write(
                f"{document.path}/{stem}.txt",
                f"Name: {author.name} ({author.login})\n"
                f"Assignment: {title(deadline)}\n"
                f"Date Submitted: {time:%A, %B %-d, %Y %-I:%M:%S %p %Z}\n"
                "Current Grade: Needs Grading\n\n"
                f"Files:\n\tOriginal filename: {name}\n\tFilename: {stem}_{name}\n",
            )
            document.held[f"{document.path}/{stem}"] = upload
        return document

    def heading(self, column: Column) -> str:
        number = 7001 + self.columns.index(column)
        return f"{title(column)} [Total Pts: {maximum(column)} Score] |{number}"

    def gradebook(self, column: Column) -> Document:
        rows = [
            {
                "Last Name": person.last,
                "First Name": person.first,
                "Username": person.login,
                "Student ID": person.student_id,
                "Last Access": "",
                "Availability": "Yes",
            }
            | self.grades_of(person, self.heading)
            for person in self.world.enrolled
        ]
        return self.write_list(rows, is_utf16=True)


class Brightspace(System):
    name = export_format = "brightspace"
    key = "Username"

    def __init__(self, world: World, place: Path, rng: random.Random) -> None:
        super().__init__(world, place, rng)
        self.shows_usernames = rng.random() < 0.5

    def key_of(self, person: Person, column: Column) -> str:
        return f"#{person.login}"

    def available_uploads(self, deadline: Deadline) -> list[Upload]:
        return deadline.uploads

    def download(self, deadline: Deadline) -> Document:
        document = self.new_download(deadline)
        self.write(f"{document.path}/index.html", "<html></html>")
        assignment = 7001 + self.columns.index(deadline)
        for upload in deadline.uploads:
            author, time = upload.author, upload.time.astimezone(ZONE)
            who = author.name
            if self.shows_usernames:
                who = f"{author.login} {who}"
            path = (
                f"{document.path}/{author.user_id}-{assignment} - {who} - "
                f"{time:%b %-d, %Y %-I%M %p}"
            )
            name, text = content(upload)
            self.write(f"{path}/{name}", text)
            document.held[path] = upload
        return document

    def heading(self, column: Column) -> str:
        return f"{title(column)} Points Grade <Numeric MaxPoints:{maximum(column)}>"

    def gradebook(self, column: Column) -> Document:
        rows = [
            {
                "OrgDefinedId": f"#{person.student_id}",
                "Username": f"#{person.login}",
                "Last Name": person.last,
                "First Name": person.first,
                "Email": person.email,
            }
            | self.grades_of(person, self.heading)
            | {"End-of-Line Indicator": "#"}
            for person in self.world.enrolled
        ]
        return self.write_list(rows)
