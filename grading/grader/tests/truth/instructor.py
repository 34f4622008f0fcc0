"""An instructor who is truthful, but sometimes forgetful or interrupted."""

import dataclasses
import datetime
import random
from collections import Counter, defaultdict

from grading.grader.tests.stored_term import Interruption
from grading.grader.tests.truth.desk import Desk, Export
from grading.grader.tests.truth.systems import Column, name_of
from grading.grader.tests.truth.traces import Document
from grading.grader.tests.truth.true_grade import PENALTIES, TOTALS, Truth
from grading.grader.tests.truth.world import (
    ZONE,
    Deadline,
    Decision,
    Extension,
    Kind,
    Person,
    Upload,
)


@dataclasses.dataclass(eq=False)
class Line:
    """A line in one of the instructor's files, and what it is there for."""

    cells: list[str]
    about: Decision | Extension | Upload


@dataclasses.dataclass(eq=False)
class Grading:
    """A download and the list from the same moment. The instructor keeps both."""

    download: Document
    roster: Document | None
    is_finished: bool = False


class Instructor:
    def __init__(self, desk: Desk, rng: random.Random) -> None:
        self.desk, self.rng = desk, rng
        self.world, self.system = desk.world, desk.system
        self.lines: dict[tuple[Deadline, str], list[Line]] = defaultdict(list)
        self.gradings: dict[Deadline, list[Grading]] = defaultdict(list)
        self.has_list: set[Deadline] = set()  # the grader has a list of its own
        self.authors: dict[Deadline, dict[str, str]] = defaultdict(dict)  # who.csv
        self.counts: Counter[str] = Counter()

    def truth(self) -> Truth:
        return Truth(self.world, self.desk.traces)

    # --- commands ---

    def give_class_list(self) -> None:
        self.desk.run("term", "table", roster=self.system.first_list())

    def list_to_grade_with(self, deadline: Deadline) -> Document | None:
        needs_teams = self.world.has_teams and deadline not in self.has_list
        if needs_teams and not self.system.hints_at_teams(deadline):
            return self.system.list_for_grading(deadline)
        if self.rng.random() < 0.25:
            return None
        if not needs_teams and self.rng.random() < 0.5:
            return self.system.list_of_times(deadline)
        return self.system.list_for_grading(deadline)

    def grade_new_download(self, deadline: Deadline, is_careful: bool = False) -> None:
        """is_careful: passes a fresh list, and is not interrupted."""
        if not deadline.uploads:
            return
        download = self.system.download(deadline)
        if is_careful:
            grading = Grading(download, self.system.list_for_grading(deadline))
        else:
            grading = Grading(download, self.list_to_grade_with(deadline))
        self.gradings[deadline].append(grading)
        if is_careful or self.rng.random() < 0.85:
            self.grade(deadline, grading)
            return
        finished = self.rng.randrange(len(self.system.current_uploads(deadline)))
        is_kill = self.rng.random() < 0.5
        self.counts["kill" if is_kill else "Ctrl-C"] += 1
        self.grade(deadline, grading, Interruption(finished, is_kill))
        if self.rng.random() < 0.3:
            self.grade(deadline, grading)

    def grade_older_download(self, deadline: Deadline) -> None:
        if not self.gradings[deadline]:
            return
        self.counts["older download"] += 1
        grading = self.rng.choice(self.gradings[deadline])
        if self.rng.random() < 0.25:
            grading = Grading(grading.download, self.system.list_for_grading(deadline))
        self.grade(deadline, grading)

    def grade(
        self,
        deadline: Deadline,
        grading: Grading,
        interruption: Interruption | None = None,
    ) -> None:
        self.desk.run(
            deadline.name,
            download=grading.download,
            roster=grading.roster,
            interruption=interruption,
        )
        if interruption is None:
            grading.is_finished = True
            if grading.roster:
                self.has_list.add(deadline)

    def report_with_list(self, deadline: Deadline) -> None:
        roster = self.system.list_for_grading(deadline)
        self.desk.run("report", deadline.name, roster=roster)
        self.has_list.add(deadline)

    def maybe_report(self, deadline: Deadline) -> None:
        if self.desk.is_graded(deadline) and self.rng.random() < 0.3:
            self.desk.run("report", deadline.name)

    def export(self, column: Column) -> list[Export]:
        """Exports one deadline, or with None the whole term."""
        kind = self.system.export_format
        if column is not None:
            words = ["export", column.name, kind]
        else:
            words = ["term", "export", kind]
            self.give_missing_worksheets()
        self.desk.run(*words, roster=self.system.gradebook(column))
        return self.desk.exports(column)

    def give_missing_worksheets(self) -> None:
        if not self.system.has_list_per_deadline:
            return
        for deadline in self.world.deadlines:
            if self.desk.is_graded(deadline) and deadline not in self.has_list:
                self.report_with_list(deadline)

    # --- lines in late.csv, overrides.csv and manual.csv ---

    def student_cell(self, person: Person) -> str:
        """The grader refuses a line about a student whom no list has named."""
        if person not in self.desk.listed:
            self.give_class_list()
        if self.world.has_namesake(person) or self.rng.random() < 0.5:
            return person.student_id
        return person.name

    def add_line(
        self, deadline: Deadline, file: str, line: Line, is_first: bool = False
    ) -> None:
        lines = self.lines[deadline, file]
        lines.insert(0 if is_first else len(lines), line)
        self.save(deadline, file, f"adds {','.join(line.cells)}")

    def remove_line(self, deadline: Deadline, file: str, line: Line) -> None:
        self.lines[deadline, file].remove(line)
        self.save(deadline, file, f"removes {','.join(line.cells)}")

    def save(self, deadline: Deadline, file: str, change: str) -> None:
        self.world.record(f"{deadline.name}/{file}: {change}")
        lines = self.lines[deadline, file]
        self.desk.write_table(deadline, file, [line.cells for line in lines])
        if file == "overrides.csv":
            deadline.decisions = [line.about for line in lines]

    def enter_extension(self, deadline: Deadline, extension: Extension) -> bool:
        """Returns False if late.csv has the extension already."""
        if any(line.about is extension for line in self.lines[deadline, "late.csv"]):
            return False
        cells = ["due", str(extension.day), self.student_cell(extension.person)]
        self.add_line(deadline, "late.csv", Line(cells, extension))
        self.desk.traces.extensions.add(extension)
        return True

    def enter_time(self, deadline: Deadline, upload: Upload, label: str) -> None:
        time = f"{upload.time.astimezone(ZONE):%F %H:%M}"
        self.add_line(deadline, "late.csv", Line(["uploaded", time, label], upload))

    def enter_days(self, deadline: Deadline, upload: Upload, student: str) -> None:
        days = str(self.truth().days_late(deadline, upload))
        self.add_line(deadline, "late.csv", Line(["days", days, student], upload))

    def points_cell(self, deadline: Deadline, decision: Decision) -> str:
        if decision.kind is Kind.EXCUSE:
            return "excused"
        if decision.kind is Kind.PENALTY:
            return f"-{decision.value}"
        if decision.kind is Kind.PERCENT_PENALTY:
            return f"-{decision.value}%"
        if decision.kind is Kind.TOTAL_LESS_PENALTY:
            truth = self.truth()
            attempt = truth.grades[deadline, decision.person].attempt
            return f"{truth.total_meant(decision, attempt):g}"
        return f"{decision.value:g}"

    def enter(self, deadline: Deadline, decision: Decision, is_last: bool = False):
        """Writes a decision. A total comes first unless `is_last`, because it
        would otherwise cancel a penalty."""
        student = self.student_cell(decision.person)
        points = self.points_cell(deadline, decision)
        if decision.kind is Kind.STYLE:
            self.add_line(deadline, "manual.csv", Line([student, points, ""], decision))
            return
        if not decision.is_for_team and decision.kind is not Kind.EXCUSE:
            student = f"only {student}"
        test = "one" if decision.kind is Kind.TEST else ""
        reason = decision.kind.name.lower()
        if decision.files:
            reason += f" for files {decision.files.number}"
        line = Line([student, test, points, reason, "", ""], decision)
        is_first = decision.kind in TOTALS and not is_last
        self.add_line(deadline, "overrides.csv", line, is_first)

    def withdraw(self, deadline: Deadline, person: Person, kinds: tuple[Kind, ...]):
        """Removes the lines of these kinds that apply to a student."""
        team = self.world.team_of(person)
        for file in "overrides.csv", "manual.csv":
            for line in list(self.lines[deadline, file]):
                if line.about.kind in kinds and line.about.is_about(person, team):
                    self.remove_line(deadline, file, line)

    # --- decisions ---

    def decide_points(self, deadline: Deadline, person: Person) -> None:
        """Gives points to the work that the student's page shows."""
        if not self.desk.is_graded(deadline):
            return
        upload = self.desk.shown_upload(deadline, person)
        if upload is None or upload.files.passes is None:
            return
        if upload.files != self.truth().grades[deadline, person].files:
            return
        kind = self.rng.choice([Kind.TEST, *TOTALS])
        value = self.rng.choice([4, 7] if kind is Kind.TEST else [0, 20, 25, 35])
        self.withdraw(deadline, person, (kind,) if kind is Kind.TEST else TOTALS)
        self.enter(deadline, Decision(kind, person, value, upload.files))
        self.maybe_report(deadline)

    def penalize(self, deadline: Deadline, person: Person) -> None:
        team = self.world.team_of(person)
        for decision in deadline.decisions:
            if decision.kind in PENALTIES and decision.person in team:
                return
        kind, value = self.rng.choice([(Kind.PENALTY, 8), (Kind.PERCENT_PENALTY, 20)])
        is_for_team = len(team) == 1 or self.rng.random() < 0.5
        self.enter(deadline, Decision(kind, person, value, is_for_team=is_for_team))
        self.maybe_report(deadline)

    def excuse(self, deadline: Deadline, person: Person) -> None:
        self.enter(deadline, Decision(Kind.EXCUSE, person, is_for_team=False))
        self.maybe_report(deadline)

    def extend(self, deadline: Deadline, person: Person) -> None:
        """Grants an extension that is longer than the team's earlier ones."""
        team = self.world.team_of(person)
        days = [each.day for each in deadline.extensions if each.person in team]
        day = max([deadline.due, *days]) + datetime.timedelta(self.rng.randint(1, 3))
        where = self.rng.choice(["the course system", "late.csv", "both"])
        extension = Extension(person, day, is_in_system=where != "late.csv")
        deadline.extensions.append(extension)
        self.world.record(f"{deadline.name}: {person} may upload until {day} ({where})")
        if where != "the course system":
            self.enter_extension(deadline, extension)
            self.maybe_report(deadline)

    def postpone(self, deadline: Deadline) -> None:
        deadline.due += datetime.timedelta(self.rng.randint(1, 2))
        where = self.rng.choice(["course.toml", "both"])
        if where == "both":
            deadline.due_in_system = deadline.due
        self.world.record(f"{deadline.name} is now due {deadline.due} ({where})")
        self.desk.write_settings()
        self.maybe_report(deadline)

    # --- the course system's gradebook ---

    def type_grade(self, column: Column, person: Person) -> None:
        """Typing the last export's points is the same as importing them."""
        cell = self.system.cells[column, person]
        choices = cell.exported[:-1] * 3 + ["12.00", "33.00"]
        if column and self.system.export_format == "canvas":
            choices.append("EX")
        text = self.rng.choice(choices)
        if text == cell.text:
            return
        cell.text, cell.is_typed = text, [text] != cell.exported[-1:]
        self.world.record(f"{name_of(column)}: types {text} for {person} in the system")
        self.counts["typed grade"] += 1

    def take_to_system(self, export: Export) -> None:
        """Imports the file, or not yet."""
        is_imported = export.has_fresh_list and self.rng.random() < 0.75
        for person, points in export.points.items():
            cell = self.system.cells[export.column, person]
            text = f"{float(points):.2f}"
            if [text] != cell.exported[-1:]:
                cell.exported.append(text)
            if is_imported or cell.text == text:
                cell.text, cell.is_typed = text, False
        if is_imported:
            self.world.story[-1] += f"; imports {name_of(export.column)}"
