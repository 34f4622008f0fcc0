"""Imitates Canvas, by its source, and Gradescope, whose grades are kept in Canvas."""

import datetime
import math
import random
import re
from pathlib import Path

from grading.gradebook.tests.truth.received import Document
from grading.gradebook.tests.truth.systems import (
    Column,
    Row,
    System,
    content,
    maximum,
    title,
)
from grading.gradebook.tests.truth.world import (
    ZONE,
    Deadline,
    Person,
    Team,
    Upload,
    World,
    day_of,
    moment,
)

ATTACHMENTS = 70000  # an attachment's id is this plus its upload's number


class Canvas(System):
    name = export_format = "canvas"
    key = "ID"
    has_late_policy = True  # which is on unless the grader charges
    TEST_STUDENT_ID = "1099"

    def __init__(self, world: World, place: Path, rng: random.Random) -> None:
        super().__init__(world, place, rng)
        self.has_test_student = rng.random() < 0.3
        self.percent_a_day = 0 if world.late.charge else rng.choice([10, 10, 30])
        self.lowest_percent = rng.choice([0, 0, 50])  # that a deduction leaves
        self.zeroes_missing_work = rng.random() < 0.3
        self.first_due = {deadline: deadline.due for deadline in world.deadlines}
        self.graded_individually: set[Deadline] = set()
        self.without_late_status: set[tuple[Deadline, Person]] = set()
        # The upload that was the latest when the grade was entered.
        self.graded: dict[tuple[Column, Person], Upload | None] = {}

    def setting(self) -> str:
        return (
            f"{self.name}, which deducts {self.percent_a_day} % a day down to "
            f"{self.lowest_percent} %; 0 for missing work: {self.zeroes_missing_work}"
        )

    def key_of(self, person: Person, column: Column) -> str:
        return person.user_id

    def hints_at_teams(self, deadline: Deadline) -> bool:
        if deadline in self.graded_individually:
            return False
        return any(deadline.teams[upload.author] for upload in deadline.uploads)

    def as_copied(self, time: datetime.datetime) -> str:
        local = time.astimezone(ZONE)
        clock = f"{local:%-I:%M%p}".lower().replace(":00", "")
        return f"{local:%b %-d} at {clock}"

    # --- grades ---

    def late_deduction(
        self, deadline: Deadline, upload: Upload | None, points: float
    ) -> float:
        """Counts periods of 24 hours, and deducts a share of the maximum."""
        if upload is None or (deadline, upload.author) in self.without_late_status:
            return 0
        due = self.due_for(deadline, deadline.team_of(upload.author))
        late = upload.time - moment(due, "23:59:59")
        percent = self.percent_a_day * math.ceil(late / datetime.timedelta(days=1))
        most = points - self.lowest_percent * deadline.maximum / 100
        return round(max(0, min(most, percent * deadline.maximum / 100)), 2)

    def deduction(self, column: Column, person: Person, points: float) -> float:
        return self.late_deduction(column, self.latest_upload(column, person), points)

    def remove_late_status(self, deadline: Deadline, person: Person) -> None:
        self.world.record(f"{deadline.name}: removes the status Late of {person}")
        self.without_late_status |= {
            (deadline, one) for one in deadline.team_of(person)
        }

    def shown(self, column: Column, person: Person) -> str:
        """A late upload does not change a grade that is there."""
        text = self.cells[column, person].text
        if text in ("", "EX"):
            return text
        upload = self.graded.get((column, person))
        return f"{float(text) - self.late_deduction(column, upload, float(text)):.2f}"

    def enter(self, column: Column, person: Person, text: str) -> None:
        super().enter(column, person, text)
        self.graded[column, person] = self.latest_upload(column, person)

    def type_in(self, column: Column, person: Person, text: str) -> None:
        if len(self.graded_with(column, person)) > 1:
            self.grade_individually(column)
        self.enter(column, person, text)

    def grade_individually(self, deadline: Deadline) -> None:
        if deadline not in self.graded_individually:
            self.world.record(f"{deadline.name}: grades each student individually")
            self.graded_individually.add(deadline)

    def graded_with(self, column: Column, person: Person) -> Team:
        if column is None or column in self.graded_individually:
            return (person,)
        return column.team_of(person)

    def import_row(self, column: Column, person: Person, row: Row) -> None:
        """Ignores the score that it has, although that is after the deduction."""
        text = f"{float(row['points']):.2f}"
        if text != self.shown(column, person):
            for member in self.graded_with(column, person):
                if member is person or self.cells[column, member].text != "EX":
                    self.enter(column, member, text)

    def would_change(self, column: Column, person: Person, row: Row) -> bool:
        """A deduction of all points looks like the 0 for missing work."""
        is_zero = self.shown(column, person) == "0.00" and float(row["points"]) > 0
        return is_zero or super().would_change(column, person, row)

    def zero_missing_work(self) -> None:
        for (column, person), cell in self.cells.items():
            if column and not cell.text and not self.latest_upload(column, person):
                if day_of(self.world.now) > self.due_for(
                    column, column.team_of(person)
                ):
                    self.enter(column, person, "0.00")

    # --- files ---

    def recipients(self, deadline: Deadline, path: str) -> list[Person]:
        """A file goes to the whole group of the user in its name, however the group is
        graded, provided that the attachment is of that user's submission."""
        user, attachment = re.search(r"_(\d+)_(\d+)_", path).groups()
        for upload in deadline.uploads:
            team = deadline.team_of(upload.author)
            if ATTACHMENTS + upload.number == int(attachment):
                if any(member.user_id == user for member in team):
                    return list(team)
        return []

    def entries(self, deadline: Deadline, team: Team) -> dict[Person, str]:
        """Returns the users and names that a team's upload is downloaded under."""
        names = {person: f"{person.last}, {person.first}" for person in team}
        if not deadline.teams[team[0]] or deadline in self.graded_individually:
            return names
        return {min(team, key=names.get): deadline.teams[team[0]]}

    def download(self, deadline: Deadline) -> Document:
        document = self.new_download(deadline)
        for team, upload in self.current_uploads(deadline).items():
            day, mark = day_of(upload.time), ""
            if day > self.due_for(deadline, team):
                mark = "_LATE"
            elif day > deadline.due_in_system:
                document.extensions.append(deadline.extension_in_system(team))
            name, text = content(upload)
            for user, who in self.entries(deadline, team).items():
                who = re.sub(r"\W|_", "", who.lower()) + mark
                file = f"{who}_{user.user_id}_{ATTACHMENTS + upload.number}_{name}"
                self.write(f"{document.path}/{file}", text)
                document.held[f"{document.path}/{file}"] = upload
        if self.has_test_student:
            name = f"studenttest_{self.TEST_STUDENT_ID}_69999_app_wc.c"
            self.write(f"{document.path}/{name}", "// one two\n")
        return document

    def heading(self, column: Column) -> str:
        return f"{title(column)} ({7001 + self.columns.index(column)})"

    def gradebook(self, column: Column) -> Document:
        if self.zeroes_missing_work:
            self.zero_missing_work()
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

    def list_of_teams(self, teams: dict[Person, str]) -> Document:
        rows = [
            {
                "name": f"{person.last}, {person.first}",
                "canvas_user_id": person.user_id,
                "user_id": person.student_id,
                "login_id": person.login,
                "sections": "Monday",
                "group_name": teams[person],
            }
            for person in self.world.enrolled
        ]
        return self.write_list(rows)


class Gradescope(Canvas):
    name = "gradescope"
    hints_at_teams = System.hints_at_teams
    list_of_teams = System.list_of_teams
    recipients = System.recipients
    as_copied = System.as_copied
    has_late_policy = False  # Canvas sees no uploads

    def __init__(self, world: World, place: Path, rng: random.Random) -> None:
        super().__init__(world, place, rng)
        self.activated: dict[Deadline, dict[Team, Upload]] = {}
        self.zeroes_missing_work = False
        self.graded_individually.update(world.deadlines)

    def activate(self, deadline: Deadline, upload: Upload) -> None:
        """Makes an earlier upload the active one, for the next download."""
        team = deadline.team_of(upload.author)
        self.activated.setdefault(deadline, {})[team] = upload

    def download(self, deadline: Deadline) -> Document:
        document, metadata = self.new_download(deadline), []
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
                self.score(deadline, person, current.get(deadline.team_of(person)))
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
        due = moment(self.due_for(deadline, deadline.team_of(person)), "23:59:59")
        minutes, seconds = divmod(max(0, int((upload.time - due).total_seconds())), 60)
        return row | {
            "Status": "Ungraded",
            "Submission ID": str(90000 + upload.number),
            "Submission Time": f"{upload.time.astimezone(ZONE):%F %T %z}",
            "Lateness (H:M:S)": f"{minutes // 60:02}:{minutes % 60:02}:{seconds:02}",
        }
