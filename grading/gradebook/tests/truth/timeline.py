"""Draws the events of one term, and plays them in order."""

import dataclasses
import datetime
import functools
import random
from collections.abc import Callable

from grading.gradebook.tests.stored_term import StoredTerm
from grading.gradebook.tests.truth import remedies
from grading.gradebook.tests.truth.desk import Desk, Export, Failure
from grading.gradebook.tests.truth.instructor import Instructor, Line
from grading.gradebook.tests.truth.invariants import Check
from grading.gradebook.tests.truth.lms.canvas import Canvas, Gradescope
from grading.gradebook.tests.truth.lms.moodle import Moodle
from grading.gradebook.tests.truth.systems import (
    Blackboard,
    Brightspace,
    Column,
    name_of,
)
from grading.gradebook.tests.truth.world import (
    Deadline,
    Kind,
    Person,
    Upload,
    moment,
    random_files,
    random_own_rules,
    random_teams,
    random_world,
)

SYSTEMS = [Canvas, Moodle, Gradescope, Moodle, Canvas, Blackboard, Moodle, Brightspace]
UPLOAD_DAYS = [-2, -1, -1, 0, 0, 0, 1, 1, 1, 2, 2, 3, 4]  # after the due date
UPLOAD_CLOCKS = ["00:00:10", "00:19:30", "08:15:20", "13:40:45", "23:59:30"]
OFFICE_CLOCKS = ["09:00", "11:00", "15:00", "17:00", "20:00"]
ROUNDS_MAX = 16  # of remedies at the end of the term
# The chance that the instructor deals with an export's doubts.
DILIGENCE = {"at once": 1.0, "late": 0.4, "never": 0.0}


@dataclasses.dataclass
class Event:
    time: datetime.datetime
    action: Callable[[], None]


class Term:
    """The seed decides everything. Consecutive seeds take turns with the systems."""

    def __init__(self, seed: int, stored: StoredTerm) -> None:
        self.rng = rng = random.Random(seed)
        system = SYSTEMS[seed % len(SYSTEMS)]
        charge = not system.has_late_policy or rng.random() < 0.4
        self.world = random_world(rng, charge)
        for deadline in self.world.deadlines:
            deadline.own_rules = random_own_rules(rng, self.world.late)
        self.system = system(self.world, stored.place, rng)
        self.desk = Desk(self.world, self.system, stored)
        self.instructor = Instructor(self.desk, rng, self.export)
        self.exporter = self.instructor.exporter
        self.is_ending = False  # the instructor then imports every file
        self.habit = rng.choice(["at once", "at once", "late", "never"])
        self.events: list[Event] = []
        self.has_imported = False  # whether a grade has changed in this round

    def setting(self) -> list[str]:
        lines = [self.system.setting(), f"remedies {self.habit}; {self.world.late}"]
        for deadline in self.world.deadlines:
            people = [f"{each} {team}".strip() for each, team in deadline.teams.items()]
            style = " with style" if deadline.has_style else ""
            lines.append(f"{deadline.name} due {deadline.due}{style}: {people}")
            lines.append(f"    its own late rules: {deadline.own_rules}")
        return lines

    def play(self) -> None:
        self.world.story += self.setting()
        self.desk.write_settings()
        self.instructor.give_class_list()
        self.instructor.start_overrides()
        self.plan()
        for event in sorted(self.events, key=lambda event: event.time):
            self.world.now = max(self.world.now, event.time)
            event.action()
        self.finish()
        if self.world.has_default_weights and self.world.deadlines[0].has_style:
            self.instructor.counts["default weights with manual points"] += 1
        if not self.instructor.counts["withdrawn download"]:
            self.instructor.mix_up(self.rng.choice(self.world.deadlines))
        if self.rng.random() < 0.2:
            self.drop_a_student()

    # --- planning ---

    def at(self, deadline: Deadline, day: int, clocks: list[str], action, *arguments):
        time = moment(deadline.due + datetime.timedelta(day), self.rng.choice(clocks))
        self.events.append(Event(time, functools.partial(action, *arguments)))

    def maybe(self, chance: float, deadline: Deadline, days: range, *action) -> None:
        """Plans something that the instructor may do on one of these days."""
        if self.rng.random() < chance:
            self.at(deadline, self.rng.choice(days), OFFICE_CLOCKS, *action)

    def plan(self) -> None:
        for person in self.world.people:
            if not person.is_enrolled:
                self.maybe(1, self.world.deadlines[0], range(-3, 3), self.join, person)
        for deadline in self.world.deadlines:
            self.at(deadline, -3, UPLOAD_CLOCKS, self.upload_first, deadline)
            for person in self.world.people:
                self.plan_student(deadline, person)
            self.plan_instructor(deadline)

    def plan_student(self, deadline: Deadline, person: Person) -> None:
        for _ in range(self.rng.choice([0, 1, 1, 2, 2, 3])):
            day = self.rng.choice(UPLOAD_DAYS)
            self.at(deadline, day, UPLOAD_CLOCKS, self.upload, deadline, person)
        if self.rng.random() < 0.3:
            day = self.rng.choice([1, 2, 3])
            self.at(deadline, day, UPLOAD_CLOCKS, self.upload_again, deadline, person)
        instructor = self.instructor
        for chance, days, action in [
            (0.25, range(-2, 7), instructor.extend),
            (0.25, range(-3, 9), instructor.give_free_days),
            (0.25, range(0, 5), instructor.decide_points),
            (0.2, range(-1, 6), instructor.adjust),
            (0.15, range(2, 8), self.decide_attempt),
            (0.1, range(2, 8), instructor.grade_by_hand),
            (0.04, range(-1, 8), instructor.excuse),
            (0.2, range(1, 9), self.exporter.type_grade),
            *self.system.surprises(deadline),
        ]:
            self.maybe(chance, deadline, days, self.about, action, deadline, person)
        self.maybe(
            0.02, deadline, range(9), self.about, self.exporter.type_grade, None, person
        )

    def plan_instructor(self, deadline: Deadline) -> None:
        for chance, days in (0.7, range(-1, 2)), (0.6, range(1, 4)), (0.8, range(3, 7)):
            self.maybe(chance, deadline, days, self.grade, deadline)
        self.maybe(0.25, deadline, range(2, 9), self.regrade, deadline)
        self.maybe(0.15, deadline, range(-1, 6), self.instructor.postpone, deadline)
        self.maybe(0.08, deadline, range(0, 9), self.instructor.change_late_rules)
        self.maybe(0.08, deadline, range(0, 9), self.instructor.correct_tests)
        self.maybe(
            0.25, deadline, range(0, 9), self.instructor.give_class_bonus, deadline
        )
        self.maybe(0.1, deadline, range(2, 9), self.instructor.make_a_mistake, deadline)
        self.maybe(0.5, deadline, range(-3, 7), self.instructor.mix_up, deadline)
        self.maybe(0.4, deadline, range(0, 9), self.export_and_resolve, deadline)
        self.maybe(0.3, deadline, range(1, 9), self.exporter.delete_exports, deadline)
        self.maybe(
            0.2, deadline, range(1, 9), self.exporter.edit_generated_file, deadline
        )

    # --- events ---

    def about(self, action, column: Column, person: Person) -> None:
        if person.is_enrolled:
            action(column, person)

    def join(self, person: Person) -> None:
        person.is_enrolled = True
        self.world.record(f"{person} joins")

    def upload_first(self, deadline: Deadline) -> None:
        """Makes sure that each deadline has something to grade."""
        self.upload(deadline, self.rng.choice(self.world.enrolled))

    def upload(self, deadline: Deadline, person: Person) -> None:
        if not person.is_enrolled:
            return
        number = next(self.world.numbers)
        earlier = deadline.uploads_of(deadline.team_of(person))
        if earlier and self.rng.random() < 0.3:
            files = self.rng.choice(earlier).files
        else:
            files = random_files(self.rng, number)
        self.hand_in(deadline, Upload(number, person, self.world.now, files))

    def upload_again(self, deadline: Deadline, person: Person) -> None:
        """Uploads the team's last files again, usually after they were graded."""
        earlier = deadline.uploads_of(deadline.team_of(person))
        if not earlier or not person.is_enrolled:
            return
        if self.rng.random() < 0.7:
            self.instructor.grade_new_download(deadline)
        number = next(self.world.numbers)
        self.hand_in(
            deadline, Upload(number, person, self.world.now, earlier[-1].files)
        )

    def hand_in(self, deadline: Deadline, upload: Upload) -> None:
        event = f"upload {upload.number} by {upload.author}: {upload.files}"
        self.world.record(f"{deadline.name}: {event}")
        self.system.receive(deadline, upload)
        self.world.wait(2)  # some systems show no seconds

    def decide_attempt(self, deadline: Deadline, person: Person) -> None:
        """For a while, an assistant's line may contradict a waiver."""
        instructor = self.instructor
        instructor.decide_attempt(deadline, person)
        for line in list(instructor.lines[deadline, "late.csv"]):
            if getattr(line.about, "kind", None) is Kind.WAIVER:
                _rule, _days, label = line.cells
                mistake = Line(["days", "2", label], None)
                instructor.add_line(deadline, "late.csv", mistake)
                self.desk.run("term", "table")
                Check(self.desk).table()
                instructor.remove_line(deadline, "late.csv", mistake)
                instructor.counts["contradicted waiver"] += 1

    def grade(self, deadline: Deadline) -> None:
        self.instructor.grade_new_download(deadline)
        if self.rng.random() < 0.6:
            self.export_and_resolve(deadline)

    def regrade(self, deadline: Deadline) -> None:
        self.instructor.grade_older_download(deadline)
        if self.rng.random() < 0.6:
            self.export_and_resolve(deadline)

    def export(self, column: Column, *answers: str) -> list[Export]:
        exports = self.instructor.export(column, list(answers))
        check = Check(self.desk)
        agreed = [check.export(export) for export in exports]
        if column is None:
            check.table()
        for export, points in zip(exports, agreed):
            before = check.entered(export.column)
            if self.exporter.take_to_system(export, points, self.is_ending):
                check.imported(export, points, before)
                self.has_imported |= before != check.entered(export.column)
            self.instructor.counts["exported grade"] += len(export.rows)
            self.instructor.counts["repeated upload"] += check.repeated_uploads(export)
            self.instructor.counts.update(check.special_late_rules(export))
            self.instructor.counts["report"] += len(export.reports)
        if any(export.has_old_roster for export in exports):
            return self.export(column)  # its questions have no sensible answers
        self.record_doubts(exports)
        return exports

    def record_doubts(self, exports: list[Export]) -> None:
        by_column = remedies.doubts_by_column(self.instructor, exports)
        for column, doubts in by_column.items():
            for person, texts in doubts.items():
                self.world.story.append(f"    {name_of(column)}, {person}: {texts}")
                kinds = map(remedies.kind_of, texts)
                self.instructor.counts.update(f"doubt: {kind}" for kind in kinds)

    def export_and_resolve(self, deadline: Deadline) -> None:
        if not self.desk.is_graded(deadline):
            return
        column = self.rng.choice([deadline, deadline, None])
        for _ in range(2):
            exports = self.export(column)
            if not has_doubts(exports) or self.rng.random() >= DILIGENCE[self.habit]:
                return
            remedies.follow(self.instructor, exports)

    def export_everything(self) -> list[Export]:
        self.has_imported = False
        if not self.system.has_list_per_deadline:
            return self.export(None)
        exports = []
        for deadline in self.world.deadlines:
            exports += self.export(deadline)
        return exports if has_doubts(exports) else self.export(None)

    def finish(self) -> None:
        """Follows all remedies, after all extensions have ended."""
        self.world.now += datetime.timedelta(days=30)
        for deadline in self.world.deadlines:
            if not self.system.available_uploads(deadline):
                self.upload_first(deadline)
            if not self.desk.is_graded(deadline) or self.rng.random() < 0.3:
                self.instructor.grade_new_download(deadline, is_careful=True)
        self.is_ending = True
        for _ in range(ROUNDS_MAX):
            exports = self.export_everything()
            if not has_doubts(exports) and not self.has_imported:
                self.instructor.counts["grade in the LMS"] += Check(
                    self.desk
                ).in_system()
                return
            remedies.follow(self.instructor, exports)
        doubts = [texts for export in exports for texts in export.doubts.values()]
        raise Failure(f"I5: the remedies do not resolve: {doubts}")

    def drop_a_student(self) -> None:
        """No grade changes if a student drops, or if an export gets other teams."""
        person = self.rng.choice(self.world.enrolled)
        person.is_enrolled = False
        self.world.record(f"{person} drops")
        self.instructor.give_class_list()
        deadline = self.rng.choice(self.world.deadlines)
        self.instructor.report_with_list(deadline)
        if not self.system.has_list_per_deadline:
            teams = self.system.list_of_teams(random_teams(self.rng, self.world.people))
            self.desk.run("export", deadline.name, "junit", roster=teams)
        Check(self.desk).table()
        self.instructor.counts["dropped student"] += 1


def has_doubts(exports: list[Export]) -> bool:
    return any(export.doubts for export in exports)
