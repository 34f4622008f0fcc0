"""Writes what each course system shows of the world, and reads its imports.

    system       download holds   upload times        extensions
    Canvas       current uploads  only a LATE mark    only through that mark
    Moodle       current uploads  in the worksheet    in the worksheet
    Gradescope   current uploads  of all uploads      in the scores' lateness
    Blackboard   all uploads      in the file names   never
    Brightspace  all uploads      in directory names  never

A class on Gradescope has its grades in Canvas.
"""

import csv
import dataclasses
import datetime
import io
import itertools
import os
import random
import re
import zipfile
from pathlib import Path

from grading.grader.tests.truth.traces import Document
from grading.grader.tests.truth.world import (
    ZONE,
    Deadline,
    Person,
    Team,
    Upload,
    World,
    day_of,
    moment,
)

Column = Deadline | None  # of the system's gradebook; None: the term's total
Row = dict[str, str]


@dataclasses.dataclass
class Cell:
    text: str = ""
    is_typed: bool = False  # entered by hand, and no export agrees with it
    exported: list[str] = dataclasses.field(default_factory=list)  # oldest first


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

    def __init__(self, world: World, place: Path, rng: random.Random) -> None:
        self.world, self.place, self.rng = world, place, rng
        self.columns: list[Column] = [*world.deadlines, None]
        self.cells = {
            (column, person): Cell()
            for column in self.columns
            for person in world.people
        }
        self.numbers = itertools.count(1)
        self.no_team = rng.choice(["", "N/A", "-", "none"])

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
        return self.gradebook(None)

    def list_for_grading(self, deadline: Deadline) -> Document:
        """Returns the list that belongs with a download."""
        if not self.world.has_teams:
            return self.gradebook(deadline)
        rows = [
            {
                "name": person.name,
                "id": person.student_id,
                "email": person.email,
                "team": person.team or self.no_team,
            }
            for person in self.world.enrolled
        ]
        return self.write_list(rows)

    def list_of_times(self, deadline: Deadline) -> Document | None:
        return None

    def is_points_column(self, heading: str, column: Column) -> bool:
        return heading.startswith(title(column))

    def read_import(self, path: Path, column: Column) -> dict[str, str]:
        """Returns the cells that importing the file sets, by each row's key."""
        data = path.read_bytes()
        if data.startswith(b"\xff\xfe"):
            rows = csv.DictReader(io.StringIO(data.decode("utf-16")), delimiter="\t")
        else:
            rows = csv.DictReader(io.StringIO(data.decode("utf-8-sig")))
        [heading] = [
            each for each in rows.fieldnames if self.is_points_column(each, column)
        ]
        return {row[self.key]: row[heading] for row in rows if row[self.key]}

    def current_uploads(self, deadline: Deadline) -> dict[Team, Upload]:
        return {
            self.world.team_of(upload.author): upload for upload in deadline.uploads
        }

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

    def new_download(self) -> Document:
        return Document(f"{self.place}/download{next(self.numbers)}")

    def write_list(self, rows: list[Row], is_utf16: bool = False) -> Document:
        text = io.StringIO()
        writer = csv.DictWriter(text, rows[0], delimiter="\t" if is_utf16 else ",")
        writer.writeheader()
        writer.writerows(rows)
        path = f"{self.place}/list{next(self.numbers)}.csv"
        self.write(path, text.getvalue(), "utf-16" if is_utf16 else "utf-8")
        return Document(path, people=self.world.enrolled)

    def grades_of(self, person: Person, heading) -> Row:
        return {
            heading(column): self.cells[column, person].text for column in self.columns
        }


class Canvas(System):
    name = export_format = "canvas"
    key = "ID"
    TEST_STUDENT_ID = "1099"

    def __init__(self, world: World, place: Path, rng: random.Random) -> None:
        super().__init__(world, place, rng)
        self.has_test_student = rng.random() < 0.3

    def key_of(self, person: Person, column: Column) -> str:
        return person.user_id

    def hints_at_teams(self, deadline: Deadline) -> bool:
        return any(upload.author.team for upload in deadline.uploads)

    def download(self, deadline: Deadline) -> Document:
        document = self.new_download()
        for team, upload in self.current_uploads(deadline).items():
            author, day = upload.author, day_of(upload.time)
            who = re.sub(r"\W", "", (author.team or author.last + author.first).lower())
            if day > self.due_for(deadline, team):
                who += "_LATE"
            elif day > deadline.due_in_system:
                document.extensions.append(deadline.extension_in_system(team))
            name, text = content(upload)
            path = f"{document.path}/{who}_{author.user_id}_{70000 + upload.number}_"
            self.write(path + name, text)
            document.held[path + name] = upload
        if self.has_test_student:
            name = f"studenttest_{self.TEST_STUDENT_ID}_69999_app_wc.c"
            self.write(f"{document.path}/{name}", "// one two\n")
        return document

    def heading(self, column: Column) -> str:
        return f"{title(column)} ({7001 + self.columns.index(column)})"

    def gradebook(self, column: Column) -> Document:
        rows = [
            {
                "Student": f"{person.last}, {person.first}",
                "ID": person.user_id,
                "SIS User ID": person.student_id,
                "SIS Login ID": person.login,
                "Section": "Monday",
            }
            | self.grades_of(person, self.heading)
            for person in self.world.enrolled
        ]
        possible = dict.fromkeys(rows[0], "") | {"Student": "    Points Possible"}
        for each in self.columns:
            possible[self.heading(each)] = f"{maximum(each):.2f}"
        if self.has_test_student:
            rows.append(
                {
                    "Student": "Student, Test",
                    "ID": self.TEST_STUDENT_ID,
                    "SIS Login ID": "5f0c2a9e7b1d4c3a8e6f5f0c2a9e7b1d4c3a8e6f",
                    "Section": "Monday",
                }
            )
        return self.write_list([possible, *rows])

    def list_for_grading(self, deadline: Deadline) -> Document:
        if not self.world.has_teams:
            return self.gradebook(deadline)
        rows = [
            {
                "name": f"{person.last}, {person.first}",
                "canvas_user_id": person.user_id,
                "user_id": person.student_id,
                "login_id": person.login,
                "sections": "Monday",
                "group_name": person.team,
            }
            for person in self.world.enrolled
        ]
        return self.write_list(rows)


class Gradescope(Canvas):
    name = "gradescope"
    hints_at_teams = System.hints_at_teams
    list_for_grading = System.list_for_grading

    def __init__(self, world: World, place: Path, rng: random.Random) -> None:
        super().__init__(world, place, rng)
        self.activated: dict[Deadline, dict[Team, Upload]] = {}

    def activate(self, deadline: Deadline, upload: Upload) -> None:
        """Makes an earlier upload the active one, for the next download."""
        team = self.world.team_of(upload.author)
        self.activated.setdefault(deadline, {})[team] = upload

    def download(self, deadline: Deadline) -> Document:
        document, metadata = self.new_download(), []
        active = self.current_uploads(deadline) | self.activated.pop(deadline, {})
        for team, upload in active.items():
            directory = f"submission_{90000 + upload.number}"
            name, text = content(upload)
            self.write(f"{document.path}/{directory}/{name}", text)
            document.held[f"{document.path}/{directory}"] = upload
            history = [each for each in deadline.uploads_of(team) if each is not upload]
            document.history += history
            metadata += [f"{directory}:", *self.metadata(team, upload, history)]
        self.write(f"{document.path}/submission_metadata.yml", "\n".join(metadata))
        return document

    def metadata(self, team: Team, active: Upload, history: list[Upload]) -> list[str]:
        lines = ["  :submitters:"]
        for person in team:
            lines.append(f"  - :name: {person.name}")
            lines.append(f"    :sid: '{person.student_id}'")
            lines.append(f"    :email: {person.email}")
        lines.append(f"  :created_at: {active.time:%F %T}.000000000 Z")
        lines.append("  :history:" if history else "  :history: []")
        for upload in reversed(history):
            lines.append(f"  - :created_at: {upload.time:%F %T}.000000000 Z")
            lines.append(f"    :id: {90000 + upload.number}")
        return [*lines, ""]

    def list_of_times(self, deadline: Deadline) -> Document:
        """Returns the scores."""
        current = self.current_uploads(deadline)
        document = self.write_list(
            [
                self.score(deadline, person, current.get(self.world.team_of(person)))
                for person in self.world.enrolled
            ]
        )
        for team, upload in current.items():
            document.timed.append(upload)
            extension = deadline.extension_in_system(team)
            if extension and day_of(upload.time) > deadline.due_in_system:
                document.extensions.append(extension)
        return document

    def score(self, deadline: Deadline, person: Person, upload: Upload | None) -> Row:
        row = {
            "First Name": person.first,
            "Last Name": person.last,
            "SID": person.student_id,
            "Email": person.email,
            "Total Score": "",
            "Max Points": "40.0",
            "Status": "Missing",
            "Submission ID": "",
            "Submission Time": "",
            "Lateness (H:M:S)": "",
        }
        if upload is None:
            return row
        due = moment(self.due_for(deadline, self.world.team_of(person)), "23:59:59")
        minutes, seconds = divmod(max(0, int((upload.time - due).total_seconds())), 60)
        return row | {
            "Status": "Ungraded",
            "Submission ID": str(90000 + upload.number),
            "Submission Time": f"{upload.time.astimezone(ZONE):%F %T %z}",
            "Lateness (H:M:S)": f"{minutes // 60:02}:{minutes % 60:02}:{seconds:02}",
        }


def moodle_date(time: datetime.datetime) -> str:
    return f"{time.astimezone(ZONE):%A, %-d %B %Y, %-I:%M %p}"


class Moodle(System):
    name = export_format = "moodle"
    key = "Identifier"
    has_list_per_deadline = True

    def hints_at_teams(self, deadline: Deadline) -> bool:
        return True

    def participant(self, person: Person, column: Column) -> int:
        """Moodle numbers the participants of each assignment separately."""
        return 2000 + 10 * self.columns.index(column) + person.number

    def key_of(self, person: Person, column: Column) -> str:
        return f"Participant {self.participant(person, column)}"

    def ids_of(self, person: Person) -> list[str]:
        numbers = [str(self.participant(person, column)) for column in self.columns]
        return super().ids_of(person) + numbers

    def is_points_column(self, heading: str, column: Column) -> bool:
        return heading == "Grade"

    def group(self, person: Person) -> str:
        """In a team assignment, a student needs a group to upload."""
        return person.team or f"Solo {person.number}"

    def download(self, deadline: Deadline) -> Document:
        document = Document(f"{self.new_download().path}.zip", is_numbered=False)
        now = self.world.now.astimezone(ZONE).timetuple()[:6]
        with zipfile.ZipFile(document.path, "w") as archive:
            for team, upload in self.current_uploads(deadline).items():
                directory = f"{self.owner(deadline, team[0])}_assignsubmission_file"
                name, text = content(upload)
                archive.writestr(zipfile.ZipInfo(f"{directory}/{name}", now), text)
                document.held[f"{document.path}/{directory}"] = upload
        self.stamp(document.path)
        return document

    def owner(self, deadline: Deadline, person: Person) -> str:
        if self.world.has_teams:  # a group's number may equal a participant's
            return f"{self.group(person)}_{2006 - person.number}"
        name = person.name.replace("'", "")
        return f"{name}_{self.participant(person, deadline)}"

    def first_list(self) -> Document:
        """Returns the participants, whose groups are tutorials."""
        rows = [
            {
                "First name": person.first,
                "Last name": person.last,
                "ID number": person.student_id,
                "Email address": person.email,
                "Groups": "Monday",
            }
            for person in self.world.enrolled
        ]
        return self.write_list(rows)

    def gradebook(self, column: Column) -> Document:
        """Returns the grading worksheet."""
        document = self.write_list(
            [self.worksheet_row(column, person) for person in self.world.enrolled]
        )
        if column is not None:
            document.timed = self.available_uploads(column)
            for person in self.world.enrolled:
                if extension := column.extension_in_system((person,)):
                    document.extensions.append(extension)
        return document

    list_for_grading = list_of_times = gradebook

    def worksheet_row(self, column: Column, person: Person) -> Row:
        uploads = column.uploads_of(self.world.team_of(person)) if column else []
        row = {
            "Identifier": self.key_of(person, column),
            "Full name": person.name,
            "ID number": person.student_id,
            "Email address": person.email,
            "Status": self.status(column, person, uploads),
        }
        if column and self.world.has_teams:
            row["Group"] = self.group(person)
        return row | {
            "Grade": self.cells[column, person].text,
            "Maximum grade": f"{maximum(column):.2f}",
            "Grade can be changed": "Yes",
            "Last modified (submission)": (
                moodle_date(uploads[-1].time) if uploads else "-"
            ),
            "Last modified (grade)": "-",
            "Feedback comments": "",
        }

    def status(self, column: Column, person: Person, uploads: list[Upload]) -> str:
        words = ["Submitted for grading" if uploads else "No submission"]
        if column is None:
            return words[0]
        due = moment(self.due_for(column, (person,)), "23:59:59")
        if uploads and uploads[-1].time > due:
            late = uploads[-1].time - due
            words.append(f"{late.days} days {late.seconds // 3600} hours late")
        if extension := column.extension_in_system((person,)):
            until = moodle_date(moment(extension.day, "23:59"))
            words.append(f"Extension granted until: {until}")
        return " - ".join(words)


class Blackboard(System):
    name = export_format = "blackboard"
    key = "Username"

    def key_of(self, person: Person, column: Column) -> str:
        return person.login

    def available_uploads(self, deadline: Deadline) -> list[Upload]:
        return deadline.uploads

    def download(self, deadline: Deadline) -> Document:
        document = self.new_download()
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
        document = self.new_download()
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


SYSTEMS = [Canvas, Moodle, Gradescope, Blackboard, Brightspace]
