"""The instructor's contact with the grader: commands, their output, and files.

Nothing here imports the grader. It reads only files that
docs/reference/grading-directories.md describes.
"""

import csv
import dataclasses
import io
import itertools
import json
import re
import zipfile

from grading.gradebook.tests.stored_term import Interruption, StoredTerm
from grading.gradebook.tests.truth import afresh
from grading.gradebook.tests.truth.received import Document
from grading.gradebook.tests.truth.systems import Column, Row, System, name_of
from grading.gradebook.tests.truth.world import (
    STYLE_MAX,
    Deadline,
    Person,
    Upload,
    World,
)

# How the headings begin under which an export lists both numbers.
CHANGED = "these grades have changed only in the LMS"
ASKED = "the LMS has other grades"
DEDUCTED_AGAIN = "Canvas would deduct from the totals"
IGNORED = "Canvas may show these points only after a deduction"
NOT_SHOWN = "the roster does not show the last export"
EDITED = "has your edits of a generated file"
NO_EFFECT = "has no effect"
NO_ROW = "the roster has no row"
LOCKED = "the gradebook locks or overrides"
COPIED = "Assign Grades to Each Student Individually"
NEEDS_POINTS = "the worksheet has no maximum grade"
MISFIT = "does not fit the due date"
ALL_EXCUSED = "no deadline counts"  # no total exists, so none is withheld
DOUBT_PATTERNS = [  # the groups are a doubt and its students
    r"^left out \((.*)\): (.*)$",
    rf"^({NO_ROW}).* `term table`: (.*)$",
]
HEADERS = {
    "late.csv": ["rule", "value", "student"],
    "overrides.csv": ["who", "action", "points", "test", "reason"],
    "manual.csv": ["student", "style", "comment"],
}
INSTRUCTION = re.compile(r"^(.*):\n((?:    .*\n)+)", re.MULTILINE)  # and lines to paste


class Failure(Exception):
    """The grader broke an invariant, or refused a correct command."""


class Refusal(Failure):
    """The grader has stopped a command with an error message."""


@dataclasses.dataclass
class Export:
    """One import file, and what the command printed about it."""

    column: Column
    rows: dict[Person, Row]
    doubts: dict[Person, list[str]]
    has_fresh_list: bool
    text: str  # what the command printed
    locked: list[Person]  # named as having no row for that reason
    changed: list[Person]  # named because only the system's grade has changed
    reports: dict[str, bytes]  # the zip's files, by path
    to_paste: list[tuple[str, str]]  # each line for this column, with its instruction
    has_old_roster: bool = False  # a copy from before the last import

    @property
    def points(self) -> dict[Person, str]:
        return {person: row["points"] for person, row in self.rows.items()}


def points_in(row: Row, deadline: Deadline) -> str:
    """row: of term.csv."""
    [text] = [row[key] for key in row if key.startswith(f"lab {deadline.name}")]
    return text


def require_same(command: str, differences: list[str]) -> None:
    if differences:
        raise Failure(f"I11: `{command}` is not as computed afresh: {differences[0]}")


class Desk:
    def __init__(self, world: World, system: System, term: StoredTerm) -> None:
        self.world, self.system, self.term = world, system, term
        self.received = system.received
        self.listed: set[Person] = set()  # those in any list that was given
        self.uploads_by_path: dict[str, Upload] = {}
        self.output = ""  # of the last command
        self.delimiter = system.rng.choice(",,;")  # of each overrides.csv
        # Those whose points a command has called changed, since their last export.
        self.announced: set[tuple[str, Person]] = set()
        self.students_in_turn = itertools.cycle(world.people)

    def run(
        self,
        *words: str,
        download: Document | None = None,
        roster: Document | None = None,
        interruption: Interruption | None = None,
    ) -> None:
        """Raises Refusal. A refused command leaves no trace."""
        if download:
            words += (download.path,)
        if roster:
            words += ("--roster", roster.path)
        self.world.wait(1)
        command = " ".join(words).replace(f"{self.system.place}/", "")
        self.world.record(f"$ {command} {interruption or ''}".rstrip())
        self.term.set_clock(self.world.now.timestamp())
        self.output = ""
        self.compare_explain()
        is_repeatable = afresh.is_repeatable(words)
        expected = afresh.fresh_outputs(self.term, words) if is_repeatable else {}
        try:
            if interruption:
                self.term.run_interrupted(interruption, *words)
            else:
                self.output = self.term.run(*words)
        except AssertionError as error:
            raise Refusal(f"the command failed: {error}") from error
        if expected:
            got = afresh.outputs_in(self.term.top, self.output)
            require_same(command, afresh.differences(expected, got))
        self.world.wait(1)
        for document in filter(None, [download, roster]):
            self.received.add(document)
            self.uploads_by_path |= document.held
            self.listed.update(document.people)
        for name, change in re.findall(
            r"lab (1-\w): points changed: (.*)", self.output
        ):
            self.announced |= {(name, person) for person in self.people_at(change)}

    def compare_explain(self) -> None:
        """Before each command, and so after each edit, explains another student."""
        student = next(self.students_in_turn).student_id
        differences = afresh.differences_in_explain(self.term, student)
        require_same(f"explain {student}", differences)

    def write_settings(self) -> None:
        lines = ["format = 2", 'name = "T"', 'zone = "America/New_York"', "[late]"]
        for key, value in dataclasses.asdict(self.world.late).items():
            if value:
                lines.append(f"{key} = {json.dumps(value)}")
        for part, deadline in enumerate(self.world.deadlines, 1):
            lines.append(f"[lab.1.deadline.{deadline.letter}]")
            lines.append(f'parts = ["{"I" * part}"]')
            lines.append(f'due = "{deadline.due}"')
            for key, value in deadline.own_rules.items():
                lines.append(f"{key} = {json.dumps(value)}")
            if not self.world.has_default_weights:
                lines.append(f"weight = {deadline.weight}")
            if deadline.has_style:
                lines.append(f"manual = {{ style = {STYLE_MAX} }}")
        self.system.write(f"{self.term.top}/course.toml", "\n".join(lines))

    def directory(self, column: Column) -> str:
        if column is None:
            return str(self.term.top)
        return f"{self.term.top}/grades/lab{column.name}"

    def write_table(self, deadline: Deadline, file: str, rows: list[list[str]]) -> None:
        header, delimiter = HEADERS.get(file), ","
        if file == "overrides.csv":
            delimiter = self.delimiter
        text = io.StringIO()
        csv.writer(text, delimiter=delimiter).writerows(
            [header, *rows] if header else rows
        )
        self.system.write(f"{self.directory(deadline)}/{file}", text.getvalue())

    def is_graded(self, deadline: Deadline) -> bool:
        """Whether the reports have any student's work."""
        if not (self.term.top / self.directory(deadline) / "results.json").exists():
            return False
        return bool(self.read_json(deadline, "results.json")["submissions"])

    def gradebook(self, deadline: Deadline) -> list[dict[str, str]]:
        return self.term.rows(f"{self.directory(deadline)}/gradebook.csv")

    def is_in_doubt(self, deadline: Deadline, person: Person) -> bool:
        self.run("term", "table")
        return not any(
            self.person_in(row) is person and points_in(row, deadline)
            for row in self.term.rows("term.csv")
        )

    def all_points(self) -> list[list[str]]:
        """Returns term.csv, without its notes."""
        self.run("term", "table")
        return sorted([*row.values()][:-1] for row in self.term.rows("term.csv"))

    def points_of(self, deadline: Deadline) -> dict[Person, str]:
        """Returns the points that are not withheld."""
        self.run("term", "table")
        rows = self.term.rows("term.csv")
        points = {self.person_in(row): points_in(row, deadline) for row in rows}
        return {person: text for person, text in points.items() if person and text}

    def read_json(self, deadline: Deadline, file: str) -> dict:
        return json.loads(
            (self.term.top / self.directory(deadline) / file).read_bytes()
        )

    def upload_at(self, path: str) -> Upload:
        for start, upload in self.uploads_by_path.items():
            if path.startswith(start):
                return upload
        raise Failure(f"no student has uploaded {path}")

    def upload_labeled(self, deadline: Deadline, label: str) -> Upload:
        """Looks up an attempt such as ann@3fa2c1."""
        try:
            attempt = self.read_json(deadline, f"students/lab1/{label}.json")
        except FileNotFoundError:
            first = label.rpartition("@")[0]
            attempt = self.read_json(deadline, f"students/lab1/{first}.json")
        return self.upload_at(attempt["path"])

    def label_of(self, deadline: Deadline, upload: Upload) -> str | None:
        """Returns the name that `explain` has for an upload, if it has only one."""
        who = self.term.run("explain", upload.author.student_id)
        about = who.partition(f", lab {deadline.name}")[2].partition(", lab 1-")[0]
        labels = [
            label
            for label in re.findall(r"attempt (\S+@\w+): ", about)
            if self.upload_labeled(deadline, label).files == upload.files
        ]
        return labels[0] if len(labels) == 1 else None

    def untimed_labels(self, deadline: Deadline) -> list[str]:
        """Returns the attempts whose lines in late.csv are still to be filled in."""
        path = f"{self.directory(deadline)}/late.csv"
        rows = self.term.rows(path) if (self.term.top / path).exists() else []
        return [row["student"] for row in rows if not row["value"]]

    def shown_uploads(self, deadline: Deadline) -> dict[str, Upload]:
        """Returns the uploads that the reports show, by submission."""
        submissions = self.read_json(deadline, "results.json")["submissions"]
        return {
            name: self.upload_at(result["path"])
            for name, result in submissions.items()
            if result["path"] and "studenttest" not in result["path"]
        }

    def shown_upload(self, deadline: Deadline, person: Person) -> Upload | None:
        """Prefers the student's own, if the grader does not know the team."""
        shown = list(self.shown_uploads(deadline).values())
        for authors in (person,), deadline.team_of(person):
            for upload in shown:
                if upload.author in authors:
                    return upload
        return None

    def people_called(self, name: str, any_id: str) -> list[Person]:
        people = self.world.people
        if number := re.fullmatch(r"Participant (\d+)", name):
            any_id = number[1]
        for person in people:
            if any_id in self.system.ids_of(person):
                return [person]
        return [
            person
            for person in people
            if name in (person.name, f"{person.last}, {person.first}")
            if person.is_enrolled or person in self.listed
        ]

    def people_at(self, text: str) -> list[Person]:
        """Returns those whose name a text begins with."""
        name = re.match(r"Participant \d+|\D*?(?= [(\d]| unknown| excused| no )", text)
        return self.people_called(name[0], "") if name else []

    def person_in(self, row: dict[str, str]) -> Person | None:
        """Returns the student in a row of gradebook.csv or term.csv."""
        people = self.people_called(row["student"], row["id"])
        return people[0] if len(people) == 1 else None

    def people_in(self, listing: str) -> list[Person]:
        """Parses `Ann Ames (1001); Bob Birch`, and drops strangers."""
        people = []
        for entry in listing.split("; "):
            name, any_id = re.match(r"(.*?)(?: \((.*?)\).*)?$", entry).groups("")
            fitting = self.people_called(name, any_id)
            if len(fitting) > 1:
                fitting = [each for each in fitting if self.is_shown_as(each, name)]
            people += fitting
        return people

    def is_shown_as(self, person: Person, name: str) -> bool:
        """Tells namesakes apart whose names come in different forms."""
        if person not in self.listed:
            return False
        return self.term.run("explain", person.student_id).startswith(f"{name}, lab")

    def doubts_in(self, output: str) -> dict[Person, list[str]]:
        doubts: dict[Person, list[str]] = {}
        for pattern in DOUBT_PATTERNS:
            for doubt, listing in re.findall(pattern, output, re.MULTILINE):
                for person in self.people_in(listing) if doubt != ALL_EXCUSED else ():
                    doubts.setdefault(person, []).append(doubt)
        return doubts

    def listed_below(self, heading: str, column: Column) -> list[Person]:
        """Returns the students whom the last command lists with both numbers."""
        return [
            person
            for instruction, lines in INSTRUCTION.findall(self.output)
            if instruction.startswith(f"lab {name_of(column)}: {heading}")
            for name in re.findall(r"    (.*): \S+ in the LMS", lines)
            for person in self.people_in(name)
        ]

    def questions(self, column: Column) -> dict[Person, list[str]]:
        return {
            person: [heading]
            for heading in (ASKED, DEDUCTED_AGAIN, IGNORED)
            for person in self.listed_below(heading, column)
        }

    def named_after(self, message: str, output: str) -> list[Person]:
        listings = re.findall(f"{message}[^:]*: (.*)", output)
        return [person for listing in listings for person in self.people_in(listing)]

    def reports(self, column: Column) -> dict[str, bytes]:
        kind = self.system.export_format
        path = f"{self.directory(column)}/export/{kind}-reports.zip"
        if path not in self.output:
            return {}
        with zipfile.ZipFile(path) as archive:
            return {name: archive.read(name) for name in archive.namelist()}

    def lines_to_paste(self, column: Column) -> list[tuple[str, str]]:
        """Returns the last command's rows and commands for a deadline."""
        return [
            (instruction, line.strip())
            for instruction, lines in INSTRUCTION.findall(self.output)
            for line in lines.splitlines()
            if f"lab{name_of(column)}/" in instruction
            or f" confirm {name_of(column)} " in line
        ]

    def exports(self, list_for: Column) -> list[Export]:
        """Reads the import files that the last command names. What it prints
        about a file comes before the file's path."""
        exports, rest = [], "\n" + self.output
        for column in self.system.columns:
            path = f"{self.directory(column)}/export/{self.system.export_format}.csv"
            if f"\n{path}" not in rest:
                continue
            about, _, rest = rest.partition(f"\n{path}")
            rows = self.system.read_import(self.term.top / path, column)
            keys = {self.system.key_of(one, column): one for one in self.world.enrolled}
            if strangers := rows.keys() - keys.keys():
                raise Failure(f"{path} has rows for strangers: {sorted(strangers)}")
            is_fresh = column is list_for or not self.system.has_list_per_deadline
            exports.append(
                Export(
                    column,
                    {keys[key]: row for key, row in rows.items()},
                    self.questions(column) | self.doubts_in(about),
                    is_fresh,
                    about,
                    self.named_after(LOCKED, about),
                    self.listed_below(CHANGED, column),
                    self.reports(column),
                    self.lines_to_paste(column),
                )
            )
        return exports
