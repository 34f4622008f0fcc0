"""An instructor who is truthful, but sometimes forgetful or interrupted."""

import contextlib
import csv
import dataclasses
import datetime
import random
from collections import Counter, defaultdict

from grading.gradebook.tests.stored_term import PARTS, Interruption, edition
from grading.gradebook.tests.truth.desk import (
    MISFIT,
    NEEDS_POINTS,
    NO_EFFECT,
    Desk,
    Export,
    Failure,
    Refusal,
)
from grading.gradebook.tests.truth.exporter import Exporter
from grading.gradebook.tests.truth.received import Document
from grading.gradebook.tests.truth.systems import Column, content
from grading.gradebook.tests.truth.true_grade import (
    ADJUSTMENTS,
    TEST_OR_PART,
    TOTALS,
    Truth,
)
from grading.gradebook.tests.truth.world import (
    FREE_DAYS_MAX,
    TESTS_MAX,
    ZONE,
    Deadline,
    Decision,
    Extension,
    Kind,
    Person,
    Upload,
    random_files,
    random_late_rules,
    random_own_rules,
)

# A decision's word in overrides.csv.
ACTIONS = {
    Kind.BONUS: "add",
    Kind.CLASS_BONUS: "add",
    Kind.PENALTY: "subtract",
    Kind.PERCENT_PENALTY: "subtract",
    Kind.EXCUSE: "excuse",
}


@dataclasses.dataclass(eq=False)
class Line:
    """A line in one of the instructor's files, and what it is there for."""

    cells: list[str]
    about: Decision | Extension | Upload | Person | None  # None: it is a mistake


@dataclasses.dataclass(eq=False)
class Grading:
    """A download and the list from the same moment. The instructor keeps both."""

    download: Document
    roster: Document | None
    is_finished: bool = False
    is_of_section: bool = False
    is_careful: bool = False  # its list has the teams

    def identified(self) -> set[Upload]:
        """Returns the uploads that it shows with their times or numbers."""
        held = set(self.download.held.values())
        if self.download.is_numbered:
            return held
        if self.roster is None:
            return set()
        return held.intersection(self.roster.timed)


class Instructor:
    def __init__(self, desk: Desk, rng: random.Random, export_and_import) -> None:
        """export_and_import: takes a column and answers, and checks the outcome."""
        self.export_and_import = export_and_import
        self.desk, self.rng = desk, rng
        self.world, self.system = desk.world, desk.system
        self.lines: dict[tuple[Deadline, str], list[Line]] = defaultdict(list)
        self.gradings: dict[Deadline, list[Grading]] = defaultdict(list)
        self.has_list: set[Deadline] = set()  # the grader has a list of its own
        self.has_teams: set[Deadline] = set()  # and one of those lists has the teams
        self.authors: dict[Deadline, set[tuple]] = defaultdict(set)  # who.csv
        self.counts: Counter[str] = Counter()
        self.shuffles_rows = rng.random() < 0.7  # whenever a file is saved
        self.exporter = Exporter(self)

    def truth(self) -> Truth:
        return Truth(self.world, self.desk.received)

    # --- commands ---

    def run_with_list(self, *words: str, roster: Document | None, **options):
        """Runs a command, and follows the remedy if it refuses the worksheet. Returns
        the list that was accepted."""
        before = self.stored_files() if roster and roster.due else None
        try:
            self.desk.run(*words, roster=roster, **options)
            return roster
        except Refusal as refusal:
            if MISFIT not in str(refusal):
                raise
        deadline = roster.deadline
        if changed := dict(self.stored_files().items() ^ before.items()):
            raise Failure(f"a refused worksheet has changed {[*map(str, changed)]}")
        has_own_dates = any(each.is_due_date for each in deadline.extensions)
        if not (roster.has_other_zone or roster.due != deadline.due or has_own_dates):
            raise Failure(f"I6: {deadline.name}: needless refusal of {roster.path}")
        self.counts["remedy: zone and due date"] += 1
        self.set_clocks(deadline)
        if roster.has_other_zone or roster.due != deadline.due:
            roster = self.system.list_for_grading(deadline)
        self.desk.run(*words, roster=roster, **options)
        return roster

    def stored_files(self) -> dict:
        """Omits the import files, which a refused export sets aside."""
        files = self.desk.term.files()
        return {path: files[path] for path in files if path.parent.name != "export"}

    def set_clocks(self, deadline: Deadline) -> None:
        """Corrects Moodle's profile, and the earlier of the two due dates."""
        if self.system.has_list_per_deadline:
            self.system.zones = [ZONE]
            deadline.due = max(deadline.due, deadline.due_in_system)
            deadline.due_in_system = deadline.due
            self.world.record(
                f"corrects the zone; {deadline.name} is due {deadline.due}"
            )
            self.desk.write_settings()

    def give_class_list(self) -> None:
        self.desk.run("term", "table", roster=self.system.first_list())

    def list_to_grade_with(self, deadline: Deadline) -> Document | None:
        """The grader cannot know of teams that no file shows, or of new teams that
        have the old ones' names."""
        needs_teams = deadline.has_teams and deadline not in self.has_list
        are_new = deadline.teams != self.world.deadlines[0].teams
        if needs_teams and (are_new or not self.system.hints_at_teams(deadline)):
            return self.system.list_for_grading(deadline)
        if self.rng.random() < 0.25:
            return None
        if not needs_teams and self.rng.random() < 0.5:
            return self.system.list_of_times(deadline)
        return self.system.list_for_grading(deadline)

    def grade_new_download(self, deadline: Deadline, is_careful: bool = False) -> None:
        """is_careful: passes a fresh list, and is not interrupted."""
        if not self.system.available_uploads(deadline):
            return
        if self.rng.random() < 0.3 and self.grade_sections(deadline):
            return
        download = self.system.download(deadline)
        if is_careful:
            roster = self.system.list_for_grading(deadline)
            grading = Grading(download, roster, is_careful=True)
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

    def grade_sections(self, deadline: Deadline) -> bool:
        sections = self.system.sections(deadline)
        for files in sections:
            self.gradings[deadline].append(Grading(*files, is_of_section=True))
            self.grade(deadline, self.gradings[deadline][-1])
            self.counts["section"] += 1
        return bool(sections)

    def mix_up(self, deadline: Deadline) -> None:
        """Grades another deadline's download, with its list if that is accepted, and
        withdraws it. Neither leaves a trace."""
        other = self.rng.choice(
            [one for one in self.world.deadlines if one is not deadline]
        )
        if not self.system.available_uploads(other):
            return
        before = self.desk.all_points()
        path, roster = self.system.download(other).path, self.system.list_for_grading(
            other
        )
        for option in ("--roster", roster.path), ():
            with contextlib.suppress(Refusal):
                self.desk.run(deadline.name, path, *option)
                break
        else:
            return
        self.counts["withdrawn download"] += 1
        is_roster_first = self.desk.is_graded(deadline) and self.rng.random() < 0.3
        if is_roster_first:
            with contextlib.suppress(Refusal):  # a stranger may be a line's namesake
                self.report_with_list(deadline)
        self.desk.run("withdraw", deadline.name, path)
        self.save(deadline, "late.csv", "removes the empty lines")
        if not is_roster_first and (after := self.desk.all_points()) != before:
            raise Failure(f"I9: a withdrawn download has changed {before} to {after}")

    def name_authors(self, deadline: Deadline, lines: list[tuple[str, str]]) -> None:
        self.authors[deadline].update(lines)
        self.world.record(f"{deadline.name}/who.csv: {lines}")
        self.desk.write_table(deadline, "who.csv", sorted(self.authors[deadline]))

    def grade_older_download(self, deadline: Deadline) -> None:
        whole = [one for one in self.gradings[deadline] if not one.is_of_section]
        if not whole:
            return
        self.counts["older download"] += 1
        grading = self.rng.choice(whole)
        if self.rng.random() < 0.25:
            grading = Grading(grading.download, self.system.list_for_grading(deadline))
        self.grade(deadline, grading)

    def grade(
        self,
        deadline: Deadline,
        grading: Grading,
        interruption: Interruption | None = None,
    ) -> None:
        grading.roster = self.run_with_list(
            deadline.name,
            download=grading.download,
            roster=grading.roster,
            interruption=interruption,
        )
        if interruption is None:
            grading.is_finished = True
            if grading.roster:
                self.has_list.add(deadline)
            if grading.roster and grading.is_careful:
                self.has_teams.add(deadline)

    def report_with_list(self, deadline: Deadline) -> None:
        roster = self.system.list_for_grading(deadline)
        self.run_with_list("report", deadline.name, roster=roster)
        self.has_list.add(deadline)
        self.has_teams.add(deadline)

    def maybe_report(self, deadline: Deadline) -> None:
        if self.desk.is_graded(deadline) and self.rng.random() < 0.3:
            self.desk.run("report", deadline.name)

    def export(self, column: Column, answers: list[str]) -> list[Export]:
        """Exports one deadline, or with None the whole term."""
        try:
            return self.try_to_export(column, answers)
        except Refusal as refusal:
            if NEEDS_POINTS not in str(refusal) or not self.replace_scales():
                raise
        return self.try_to_export(column, answers)

    def replace_scales(self) -> bool:
        """Returns whether Moodle, or a worksheet that the grader has, had one."""
        self.counts["remedy: points for a scale"] += 1
        had_scale = False
        for column, assignment in self.system.assignments.items():
            had_scale |= bool(assignment.scale)
            assignment.scale = ()
            if self.desk.received.worksheet(column).has_scale:
                had_scale = True
                if self.desk.is_graded(column):
                    self.report_with_list(column)
        return had_scale

    def try_to_export(self, column: Column, answers: list[str]) -> list[Export]:
        kind = self.system.export_format
        if column is not None:
            words = ["export", column.name, kind]
        else:
            words = ["term", "export", kind]
            self.give_missing_worksheets()
            if self.system.has_list_per_deadline and self.rng.random() < 0.15:
                self.pass_a_labs_worksheet(words)
        return self.exporter.export(column, words, answers)

    def pass_a_labs_worksheet(self, words: list[str]) -> None:
        """Unless it is refused, no import file may have another's participants."""
        for deadline in filter(self.desk.is_graded, self.world.deadlines[-1:]):
            self.counts["a lab's worksheet for the total"] += 1
            with contextlib.suppress(Refusal):
                self.desk.run(*words, "--roster", self.system.gradebook(deadline).path)
                self.exporter.note_files(self.desk.exports(None))

    def give_missing_worksheets(self) -> None:
        if not self.system.has_list_per_deadline:
            return
        for deadline in self.world.deadlines:
            if self.desk.is_graded(deadline) and deadline not in self.has_list:
                self.report_with_list(deadline)

    # --- lines in late.csv, overrides.csv and manual.csv ---

    def start_overrides(self) -> None:
        """Writes each overrides.csv's header, which printed rows must then fit."""
        for deadline in self.world.deadlines:
            self.desk.write_table(deadline, "overrides.csv", [])

    def id_of(self, deadline: Deadline, person: Person) -> str:
        worksheet = self.desk.received.worksheet(deadline)
        if worksheet.is_anonymous or (not person.has_id and person in worksheet.grades):
            return self.system.key_of(person, deadline)
        return person.student_id

    def student_cell(self, deadline: Deadline, person: Person) -> str:
        """The grader refuses a line about a student whom no list has named."""
        if self.system.key_of(person, deadline) == self.id_of(deadline, person):
            if person in self.desk.received.worksheet(deadline).grades:
                return self.id_of(deadline, person)
        if person not in self.desk.listed:
            self.give_class_list()
        if not person.has_id:  # a new address would make the name ambiguous
            return person.student_id
        if self.world.has_namesake(person) or self.rng.random() < 0.5:
            return person.student_id
        return self.rng.choice([person.name, person.name.upper()])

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
        if self.shuffles_rows and len(lines) > 1:
            self.rng.shuffle(lines)
            self.world.story.append(f"    shuffled: {[line.cells for line in lines]}")
            self.counts[f"shuffled {file}"] += 1
        self.desk.write_table(deadline, file, [line.cells for line in lines])
        lines = self.lines[deadline, "overrides.csv"] + self.lines[deadline, "late.csv"]
        abouts = [line.about for line in lines]
        deadline.decisions = [each for each in abouts if isinstance(each, Decision)]

    def enter_extension(self, deadline: Deadline, extension: Extension) -> bool:
        """Returns False if late.csv has the extension already."""
        if any(line.about is extension for line in self.lines[deadline, "late.csv"]):
            return False
        cells = [
            "due",
            str(extension.day),
            self.student_cell(deadline, extension.person),
        ]
        self.add_line(deadline, "late.csv", Line(cells, extension))
        self.desk.received.extensions.add(extension)
        return True

    def enter_time(
        self, deadline: Deadline, upload: Upload, label: str, is_first: bool = False
    ) -> None:
        line = Line(["uploaded", self.system.as_copied(upload.time), label], upload)
        self.add_line(deadline, "late.csv", line, is_first)

    def enter_days(self, deadline: Deadline, upload: Upload, student: str) -> None:
        days = str(self.truth().days_late(deadline, upload))
        self.add_line(deadline, "late.csv", Line(["days", days, student], upload))

    def number_cell(self, deadline: Deadline, decision: Decision) -> str:
        if decision.kind is Kind.EXCUSE:
            return ""
        if decision.kind is Kind.PERCENT_PENALTY:
            return f"{decision.value}%"
        if decision.kind in TOTALS:
            truth = self.truth()
            attempt = truth.grades[deadline, decision.person].attempt
            return f"{truth.total_meant(deadline, decision, attempt):g}"
        if decision.kind in TEST_OR_PART:
            return f"{self.truth().points_meant(decision):g}"
        return f"{decision.value:g}"

    def override_cells(self, deadline: Deadline, decision: Decision, who: str):
        action = ACTIONS.get(decision.kind, "set")
        number = self.number_cell(deadline, decision)
        tests = {Kind.TEST: "one", Kind.PART: f"part {PARTS[deadline.letter]}"}
        test = tests.get(decision.kind, "")
        reason = decision.kind.name.lower()
        if decision.files:
            reason += f" for files {decision.files.number}"
        return [who, action, number, test, reason]

    def enter(self, deadline: Deadline, decision: Decision) -> None:
        """Writes a decision."""
        if decision.kind is Kind.STYLE:
            student = self.student_cell(deadline, decision.person)
            cells = [student, self.number_cell(deadline, decision), ""]
            self.add_line(deadline, "manual.csv", Line(cells, decision))
            return
        for who, meant in self.subjects(deadline, decision):
            line = Line(self.override_cells(deadline, meant, who), meant)
            self.add_line(deadline, "overrides.csv", line)

    def subjects(
        self, deadline: Deadline, decision: Decision
    ) -> list[tuple[str, Decision]]:
        """Returns the first cell and the meaning of each row that a decision needs.
        If the grader may not know a team's name, each member gets a row."""
        student = self.student_cell(deadline, decision.person)
        team = deadline.team_of(decision.person)
        if not decision.is_for_team or len(team) == 1:
            return [(student, decision)]
        if self.knows_teams(deadline):
            self.counts["a team's row"] += 1
            prefix = self.rng.choice(["", "team "])
            return [(prefix + deadline.teams[decision.person], decision)]
        return [
            (
                self.student_cell(deadline, member),
                dataclasses.replace(decision, person=member, is_for_team=False),
            )
            for member in team
        ]

    def knows_teams(self, deadline: Deadline) -> bool:
        """Whether the grader has a deadline's teams, and no regrouping can follow."""
        has_teams = deadline in self.has_teams
        return has_teams and not self.system.has_list_per_deadline

    def paste(self, deadline: Deadline, row: str, decision: Decision) -> None:
        """Appends a printed row to overrides.csv. No other grade may move."""
        before = self.desk.points_of(deadline)
        [cells] = csv.reader([row], delimiter=self.desk.delimiter)
        self.add_line(deadline, "overrides.csv", Line(cells, decision))
        for person, points in self.desk.points_of(deadline).items():
            is_meant = decision.is_about(person, deadline.team_of(person))
            if not is_meant and before.get(person, points) != points:
                raise Failure(
                    f"I10: {row} takes {person} from {before[person]} to {points}"
                )
        self.counts["pasted row"] += 1

    def withdraw(self, deadline: Deadline, person: Person, kinds: tuple[Kind, ...]):
        """Removes the lines of these kinds that apply to a student."""
        team = deadline.team_of(person)
        for file in "overrides.csv", "manual.csv", "late.csv":
            for line in list(self.lines[deadline, file]):
                if isinstance(line.about, Decision) and line.about.kind in kinds:
                    if line.about.is_about(person, team):
                        self.remove_line(deadline, file, line)

    def withdraw_final_total(self, deadline: Deadline, person: Person) -> None:
        """Removes a grade that was adopted from the course system before."""
        for line in list(self.lines[deadline, "overrides.csv"]):
            if line.about and line.about.is_final and line.about.person is person:
                self.remove_line(deadline, "overrides.csv", line)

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
        kind = self.rng.choice([*TEST_OR_PART, *TOTALS])
        is_small = kind in (*TEST_OR_PART, Kind.REGRADE)
        value = self.rng.choice([4, 7] if is_small else [0, 0, 20, 25, 35])
        replaced = (*TEST_OR_PART, Kind.REGRADE) if kind in TEST_OR_PART else TOTALS
        if kind is Kind.REGRADE:  # it is computed from the tests' own points
            replaced += TEST_OR_PART
        for member in deadline.team_of(person):
            self.withdraw(deadline, member, replaced)
        self.enter(deadline, Decision(kind, person, value, upload.files))
        self.maybe_report(deadline)
        if is_small and self.rng.random() < 0.4:
            self.correct_tests()  # the student's complaint has revealed a bad test

    def adjust(self, deadline: Deadline, person: Person) -> None:
        team = deadline.team_of(person)
        for decision in deadline.decisions:
            if decision.kind in ADJUSTMENTS and decision.person in team:
                return
        kind, value = self.rng.choice(list(zip(ADJUSTMENTS, [8, 20, 5])))
        is_for_team = len(team) == 1 or self.rng.random() < 0.5
        decision = Decision(kind, person, value, is_for_team=is_for_team)
        self.enter(deadline, decision)
        self.maybe_report(deadline)

    def give_class_bonus(self, deadline: Deadline) -> None:
        bonus = Decision(Kind.CLASS_BONUS, self.world.people[0], 2)
        line = Line(self.override_cells(deadline, bonus, "*"), bonus)
        self.add_line(deadline, "overrides.csv", line)
        self.maybe_report(deadline)
        self.counts["class bonus"] += 1

    def settled_uploads(self, deadline: Deadline, person: Person) -> list[Upload]:
        """Returns a team's uploads if the grader has each that a file has shown, has no
        doubt about the grade, and can tell them apart by their files."""
        if not self.desk.is_graded(deadline) or person not in self.desk.listed:
            return []
        received, team = self.desk.received, deadline.team_of(person)
        uploads = list(filter(received.counts, deadline.uploads_of(team)))
        if not all(grading.is_finished for grading in self.gradings[deadline]):
            return []
        if not received.downloaded.issuperset(uploads):
            return []
        copies = [copy for copy in deadline.by_hand if copy.author in team]
        everything = deadline.uploads_of(team) + copies
        if len({upload.files for upload in everything}) < len(everything):
            return []
        return [] if self.desk.is_in_doubt(deadline, person) else uploads

    def decide_attempt(self, deadline: Deadline, person: Person) -> None:
        """Picks an earlier attempt, or decides on the only one."""
        uploads = self.settled_uploads(deadline, person)
        upload = self.rng.choice(uploads[:-1] or uploads or [None])
        label = upload and self.desk.label_of(deadline, upload)
        if not label:
            return
        kind = self.rng.choice([Kind.PICK, Kind.WAIVER])
        if upload is not uploads[-1] or not self.takes_late_entries(deadline):
            kind = Kind.PICK
        cells = ["days", "0", label]
        if kind is Kind.PICK:
            cells = ["attempt", label, self.student_cell(deadline, person)]
        self.withdraw(deadline, person, (kind,))
        decision = Decision(kind, person, upload=upload)
        self.add_line(deadline, "late.csv", Line(cells, decision))
        self.desk.run("report", deadline.name)
        self.counts[kind.name.lower()] += 1

    def is_tested(self, deadline: Deadline, upload: Upload) -> bool:
        """The grader skips a download's earlier attempts unless they may count."""
        if upload.files.passes is None or self.desk.received.is_draft(upload):
            return False
        return self.desk.label_of(deadline, upload) is not None

    def grade_by_hand(self, deadline: Deadline, person: Person) -> None:
        """Grades a corrected copy of a student's work, or the first upload again."""
        uploads = self.settled_uploads(deadline, person)
        if not uploads or not person.has_id:
            return
        number = next(self.world.numbers)
        files = random_files(self.rng, number)
        files = dataclasses.replace(files, passes=files.passes or ())
        if number % 3 == 0 and self.is_tested(deadline, uploads[0]):
            files, uploads = uploads[0].files, uploads[:1]
        copy = Upload(number, person, uploads[-1].time, files, tuple(uploads))
        path = f"{self.system.place}/by-hand{number}/{person.student_id}"
        name, text = content(copy)
        self.system.write(f"{path}/{name}", text)
        deadline.by_hand.append(copy)
        self.world.record(f"{deadline.name}: copy {number} for {person}: {files}")
        self.desk.run(deadline.name, download=Document(path, deadline, {path: copy}))
        self.counts["graded by hand"] += 1

    def excuse(self, deadline: Deadline, person: Person) -> None:
        self.enter(deadline, Decision(Kind.EXCUSE, person, is_for_team=False))
        self.maybe_report(deadline)

    def extend(self, deadline: Deadline, person: Person) -> None:
        """Grants an extension that is longer than the team's earlier ones."""
        team = deadline.team_of(person)
        days = [each.day for each in deadline.extensions if each.person in team]
        day = max(deadline.due, deadline.due_in_system, *days)
        day += datetime.timedelta(self.rng.randint(1, 3))
        where = self.rng.choice(["the course system", "late.csv", "both"])
        if where != "the course system" and not self.takes_late_entries(deadline):
            self.expect_no_effect(deadline, ["due", str(day)], person)
            where = "the course system"
        extension = Extension(person, day, is_in_system=where != "late.csv")
        deadline.extensions.append(extension)
        self.world.record(f"{deadline.name}: {person} may upload until {day} ({where})")
        if where != "the course system":
            self.enter_extension(deadline, extension)
            self.maybe_report(deadline)

    def takes_late_entries(self, deadline: Deadline) -> bool:
        return self.world.late.charge or self.world.rules(deadline).charge

    def expect_no_effect(
        self, deadline: Deadline, cells: list[str], person: Person
    ) -> None:
        """If the system deducts, an entry about lateness must be refused."""
        if not self.desk.is_graded(deadline):
            return
        line = Line([*cells, self.student_cell(deadline, person)], None)
        self.add_line(deadline, "late.csv", line)
        error = ""
        try:
            self.desk.run("report", deadline.name)
        except Refusal as refusal:
            error = str(refusal)
        if NO_EFFECT not in error:
            raise Failure(f"{deadline.name}: {line.cells} is accepted without effect")
        self.remove_line(deadline, "late.csv", line)
        self.counts["entry without effect"] += 1

    def move_late_entries_to_system(self, deadline: Deadline) -> None:
        for line in list(self.lines[deadline, "late.csv"]):
            if line.cells[0] != "attempt":
                self.remove_line(deadline, "late.csv", line)
            if isinstance(line.about, Extension):
                line.about.is_in_system = True
                self.desk.received.extensions.discard(line.about)

    def postpone(self, deadline: Deadline) -> None:
        deadline.due += datetime.timedelta(self.rng.randint(1, 2))
        where = self.rng.choice(["course.toml", "both"])
        if where == "both":
            deadline.due_in_system = max(deadline.due, deadline.due_in_system)
        self.world.record(f"{deadline.name} is now due {deadline.due} ({where})")
        self.desk.write_settings()
        self.maybe_report(deadline)

    def change_late_rules(self) -> None:
        """Keeps the grace period, which `days` lines include; and removes the totals
        that include a penalty. No doubt would remind her of either."""
        for deadline in self.world.deadlines:
            for person in self.world.people:
                self.withdraw(deadline, person, (Kind.TOTAL_LESS_PENALTY,))
        grace = self.world.late.grace_minutes
        self.world.late = random_late_rules(self.rng, self.world.late.charge)
        self.world.late.grace_minutes = grace
        self.world.record(f"course.toml: {self.world.late}")
        for deadline in self.world.deadlines:
            grace = self.world.rules(deadline).grace_minutes
            deadline.own_rules = random_own_rules(self.rng, self.world.late)
            deadline.own_rules["grace_minutes"] = grace
            self.world.record(f"{deadline.name}: {deadline.own_rules}")
            if not self.takes_late_entries(deadline):
                self.move_late_entries_to_system(deadline)
        self.desk.write_settings()
        self.desk.run("term", "check")
        self.counts["new late rules"] += 1

    def give_free_days(self, deadline: Deadline, person: Person) -> None:
        """Raises a student's free days for the term, in any deadline's late.csv. If an
        earlier line has another number, no command may work until it is removed."""
        if not self.world.late.charge:
            self.expect_no_effect(deadline, ["free days", "3"], person)
            return
        if person not in self.desk.listed:
            self.give_class_list()
        days = self.rng.choice([FREE_DAYS_MAX - 1, FREE_DAYS_MAX])
        earlier = [
            (other, line)
            for other in self.world.deadlines
            for line in self.lines[other, "late.csv"]
            if line.about is person
        ]
        cells = ["free days", str(days), person.student_id]
        self.add_line(deadline, "late.csv", Line(cells, person))
        if self.world.free_days.get(person, days) != days:
            self.expect_contradiction()
            for other, line in earlier:
                self.remove_line(other, "late.csv", line)
        self.world.free_days[person] = days
        self.maybe_report(deadline)
        self.counts["more free days"] += 1

    def expect_contradiction(self) -> None:
        for deadline in filter(self.desk.is_graded, self.world.deadlines):
            error = ""
            try:
                self.desk.run("report", deadline.name)
            except Refusal as refusal:
                error = str(refusal)
            if "contradict" not in error:
                raise Failure(f"{deadline.name} ignores two numbers of free days")
            self.counts["contradicted free days"] += 1

    def correct_tests(self) -> None:
        """First removes the rows with more points than the test will be worth, since
        the grader would refuse the correction."""
        one = self.rng.choice([15, 25])
        for deadline in self.world.deadlines:
            for line in list(self.lines[deadline, "overrides.csv"]):
                if line.about and line.about.kind is Kind.TEST:
                    _who, _action_or_test, points, *_ = line.cells
                    if float(points) > one:
                        self.remove_line(deadline, "overrides.csv", line)
        self.world.test_points = {"one": one, "two": TESTS_MAX - one}
        self.world.record(f"the tests' points are now {self.world.test_points}")
        self.desk.term.draft = edition(**self.world.test_points)
        self.desk.run("term", "correct", "1")
        self.counts["corrected tests"] += 1

    def make_a_mistake(self, deadline: Deadline) -> None:
        """A line about an unknown student stops a command before any change."""
        if not self.desk.is_graded(deadline):
            return
        if not self.system.available_uploads(deadline):
            return
        line = Line(["days", "1", "Eve Else"], deadline.uploads[0])
        self.add_line(deadline, "late.csv", line)
        words = self.rng.choice(
            [
                (deadline.name, self.system.download(deadline).path),
                ("report", deadline.name),
                ("export", deadline.name, "junit"),
                ("term", "table"),
            ]
        )
        self.set_clocks(deadline)
        before, error = self.desk.term.files(), ""
        try:
            self.desk.run(*words, roster=self.system.list_for_grading(deadline))
        except Refusal as refusal:
            error = str(refusal)
        if "Eve Else" not in error or self.desk.term.files() != before:
            raise Failure(f"the command did not stop before any change: {error}")
        self.remove_line(deadline, "late.csv", line)
        self.counts["mistake"] += 1
