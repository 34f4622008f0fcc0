"""Compares exports, gradebooks and term.csv with the truth.

I1  An exported number is the true grade.
I2  A student who has points but no row has them in the course system, or is named,
    with a doubt that has a remedy.
I3  No student with work is reported as having handed in nothing.
I4  An import never overwrites a typed or overridden grade, and no total ignores one.
I5  Once all remedies are followed, nothing is withheld (see timeline.py).
I6  A doubt has a cause (see remedies.py), and a row changes something.
I7  A report reaches its authors and no one else, and has their true points.
I8  If a grade differs from its last export, a command has announced the change.
I9  A withdrawn download changes no grade (see instructor.py).
I10 A remedy is printed for pasting, and changes no one else's grade (see remedies.py).
I11 Each output is that of a fresh computation (see afresh.py).
I12 An edited generated file stops the export, and is kept (see exporter.py).
I13 In the end, the course system shows the grade that the instructor means.
"""

import re

from grading.gradebook.tests.truth.desk import CHANGED, Desk, Export, Failure, points_in
from grading.gradebook.tests.truth.systems import Column, name_of
from grading.gradebook.tests.truth.true_grade import TOTALS, Grade, Truth, term_total
from grading.gradebook.tests.truth.world import DOMAIN, Deadline, Kind, Person

NOTHING = "handed in nothing"
STRANGER = "not on the roster"  # the author of an unmatched submission
DROPPED = "no longer on the roster"
ROUNDING = 0.006  # exports have two decimals


def is_close(text: str, points: float | None) -> bool:
    return points is not None and abs(float(text) - points) < ROUNDING


def exportable(grade: Grade) -> float | None:
    """Returns the only number that may be exported, or None if there is none."""
    if grade.is_excused or grade.may_still_upload:
        return None
    return grade.points or 0


class Check:
    def __init__(self, desk: Desk) -> None:
        self.desk, self.world, self.system = desk, desk.world, desk.system
        self.truth = Truth(desk.world, desk.received)
        self.changed = {  # by the last command's output
            column: desk.listed_below(CHANGED, column)
            for column in desk.world.deadlines
        }
        self.graded = [each for each in self.world.deadlines if desk.is_graded(each)]

    def export(self, export: Export) -> dict[Person, float]:
        """Returns the points of the students who have a row, or need none."""
        if export.rows and self.desk.received.worksheet(export.column).has_scale:
            raise Failure(f"I1: {name_of(export.column)}: points for a scale")
        agreed = {}
        for person in self.world.enrolled:
            points = self.exported_points(export, person)
            if points is None:
                continue
            agreed[person] = points
            if export.column is None:
                for deadline in self.counted(person):
                    self.override(deadline, person)
            else:
                self.announcement(export.column, person, points)
            if person in export.rows:
                self.row(export, person)
        if export.column is not None:
            self.gradebook(export.column)
            self.reports(export)
        return agreed

    def repeated_uploads(self, export: Export) -> int:
        """Counts the exported grades whose files were uploaded again, and later."""
        if export.column is None:
            return 0
        grades = [self.truth.grades[export.column, person] for person in export.rows]
        return sum(grade.attempt.is_repeated for grade in grades if grade.attempt)

    def special_late_rules(self, export: Export) -> list[str]:
        """Names the special rules that have applied to each exported late grade."""
        names = []
        for person in export.rows if export.column else ():
            attempt = self.truth.grades[export.column, person].attempt
            if attempt and attempt.days_late:
                names += [
                    f"late, with its own {key}" for key in export.column.own_rules
                ]
                if attempt.free_days > self.world.late.free_days:
                    names.append("late, with more free days than the class")
        return names

    def exported_points(self, export: Export, person: Person) -> float | None:
        if export.column is None:
            points = self.total_in_system(person)
            is_due = bool(points)
            expected = self.expected_total(person, points)
        else:
            grade = self.truth.grades[export.column, person]
            points = exportable(grade)
            is_due = grade.points is not None and not grade.is_excused
            expected = f"{export.column.name}, {person}: expected {grade}"
        if person in export.rows:
            if not is_close(export.points[person], points):
                raise Failure(f"I1: {expected}; got {export.points[person]}")
            return float(export.points[person])
        if not is_due or person in export.doubts:
            return None
        if person in export.locked:
            self.override(export.column, person)
            return None
        if export.has_old_roster or self.rightly_differs(export, person, points):
            return None
        if not self.needs_no_row(export, person, points):
            raise Failure(f"I2: {expected}; got neither points nor a doubt")
        return points

    def rightly_differs(self, export: Export, person: Person, points: float) -> bool:
        """Whether the system keeps a typed grade, and the instructor knows that."""
        cell = self.system.cells[export.column, person]
        if not export.has_fresh_list:
            return cell.is_kept or person in export.changed
        if not cell.is_typed:
            return False
        looks_right = self.system.shown(export.column, person) == f"{points:.2f}"
        return looks_right or cell.is_kept or person in export.changed

    def needs_no_row(self, export: Export, person: Person, points: float) -> bool:
        column = export.column
        if not export.has_fresh_list:
            listed = self.desk.received.worksheet(column).grades.get(person, "")
            return self.system.looks_like(column, listed, points)
        return self.shows_points(column, person, points)

    def is_final(self, column: Column, person: Person) -> bool:
        """Whether the system must deduct nothing from a student's points."""
        if column is None or self.world.rules(column).charge:
            return True
        return self.has_set_total(column, person)

    def has_set_total(self, column: Deadline, person: Person) -> bool:
        team = column.team_of(person)
        return any(
            each.kind in (*TOTALS, Kind.ANSWER) and each.is_about(person, team)
            for each in column.decisions
        )

    def shows_points(self, column: Column, person: Person, points: float) -> bool:
        """Whether the system has these points, less a deduction that is its job."""
        shown = self.system.shown(column, person)
        if self.is_final(column, person) or points == 0:
            return self.system.looks_like(column, shown, points)
        return self.system.has_points(column, person, points)

    def is_deducted_again(self, column: Column, person: Person, points: float) -> bool:
        """Counts only lateness that every download has shown to the grader."""
        if column is None or not self.has_set_total(column, person):
            return False
        latest = self.system.latest_upload(column, person)
        uploads = self.desk.uploads_by_path.items()
        marks = {"_LATE_" in path for path, upload in uploads if upload is latest}
        deduction = self.system.deduction(column, person, points)
        return marks == {True} and deduction > 0

    def row(self, export: Export, person: Person) -> None:
        column, row = export.column, export.rows[person]
        where, cell = f"{name_of(column)}, {person}", self.system.cells[column, person]
        if person in self.desk.received.worksheet(column).overridden:
            raise Failure(f"I4: {where}: a row for an overridden grade")
        if not export.has_fresh_list:
            return
        if not export.has_old_roster and not self.system.would_change(
            column, person, row
        ):
            if self.system.shown(column, person) == cell.text:
                raise Failure(f"I6: {where}: the row changes nothing")
        if self.is_deducted_again(column, person, float(row["points"])):
            raise Failure(f"I13: {where}: the system deducts from a total that is set")
        if cell.is_typed:
            if not self.system.has_points(column, person, float(row["points"])):
                raise Failure(
                    f"I4: {where}: importing {row['points']} overwrites the typed "
                    f"{cell.text}; earlier exports had {cell.exported}"
                )

    def in_system(self) -> int:
        """Checks I13 once nothing is withheld. Returns the number of grades."""
        count = 0
        for column in *self.graded, None:
            for person in self.world.enrolled:
                points = self.meant_points(column, person)
                cell = self.system.cells[column, person]
                if points is None or (points == 0 and not cell.text):
                    continue
                if (column, person) in getattr(self.system, "overrides", ()):
                    continue  # see override()
                if not cell.is_typed and not self.shows_points(column, person, points):
                    shown = self.system.shown(column, person)
                    raise Failure(
                        f"I13: {name_of(column)}, {person}: the system shows {shown} "
                        f"for {cell.text}, but {points} is meant"
                    )
                count += 1
        return count

    def meant_points(self, column: Column, person: Person) -> float | None:
        if column is None:
            return self.total_in_system(person)
        return exportable(self.truth.grades[column, person])

    def entered(self, column: Column) -> dict[Person, str]:
        return {one: self.system.cells[column, one].text for one in self.world.enrolled}

    def imported(
        self, export: Export, agreed: dict[Person, float], before: dict[Person, str]
    ) -> None:
        """Canvas may copy a row to teammates, or ignore it."""
        for person, text in self.entered(export.column).items():
            if text == before[person] and person not in export.rows:
                continue
            if export.column and self.truth.grades[export.column, person].is_excused:
                continue  # the export asks for the excuse to be entered
            if not is_close(text, agreed.get(person)):
                raise Failure(
                    f"I1: {name_of(export.column)}, {person}: after the import, the "
                    f"system has {text}, not {agreed.get(person, before[person])}"
                )

    def announcement(self, deadline: Deadline, person: Person, points: float) -> None:
        exported = self.system.cells[deadline, person].exported
        if exported and not is_close(exported[-1], points):
            if (deadline.name, person) not in self.desk.announced:
                raise Failure(
                    f"I8: {deadline.name}, {person}: {exported[-1]} became {points}"
                )
        self.desk.announced.discard((deadline.name, person))

    def reports(self, export: Export) -> None:
        deadline = export.column
        if deadline.is_regrouped and not export.has_fresh_list:
            return  # the export has warned that its list is old
        for path, data in export.reports.items():
            recipients = self.system.recipients(deadline, path)
            if recipients is None:
                continue
            if not recipients:
                raise Failure(f"I7: {deadline.name}: {path} reaches no one")
            for person in recipients:
                self.report(deadline, person, path, data.decode(errors="replace"))

    def report(self, deadline: Deadline, person: Person, path: str, text: str) -> None:
        """text: StoredTerm's stand-in for a page, Canvas's sentences, or an archive."""
        grade, where = (
            self.truth.grades[deadline, person],
            f"I7: {deadline.name}: {path}",
        )
        if source := re.search(r"^from (.+)", text, re.MULTILINE):
            if self.desk.upload_at(source[1]).author not in deadline.team_of(person):
                raise Failure(f"{where} reaches {person}, who is not an author")
        total = re.match(r"([\d.]+) of ", text)
        own = [each for each in deadline.decisions if not each.is_for_team]
        if any(decision.person is person for decision in own):
            return  # the team's report lacks the rows for one member
        if total and not is_close(total[1], grade.points):
            raise Failure(f"{where} has {total[1]} points, but {person} has {grade}")

    # --- the total ---

    def counted(self, person: Person) -> dict[Deadline, Grade]:
        grades = {each: self.truth.grades[each, person] for each in self.graded}
        return {each: grade for each, grade in grades.items() if not grade.is_excused}

    def true_total(self, person: Person) -> float | None:
        points = {each: exportable(one) for each, one in self.counted(person).items()}
        return None if None in points.values() else term_total(points)

    def total_in_system(self, person: Person) -> float | None:
        """Rule 8: an exported total uses the grades that stay in the system."""
        if self.true_total(person) is None:
            return None
        return term_total(
            {
                deadline: self.final_grade(deadline, person, grade)
                for deadline, grade in self.counted(person).items()
            }
        )

    def final_grade(self, deadline: Deadline, person: Person, grade: Grade) -> float:
        """On Moodle, a total rests on the deadline's last worksheet."""
        points, cell = grade.points or 0, self.system.cells[deadline, person]
        shown = self.system.shown(deadline, person)
        if self.system.has_list_per_deadline:
            worksheet = self.desk.received.worksheet(deadline)
            if person in worksheet.overridden:
                return points  # see override()
            shown = worksheet.grades.get(person, "")
            stays = cell.is_kept or person in self.changed[deadline]
            is_other = shown and not self.system.looks_like(deadline, shown, points)
            return float(shown) if stays and is_other else points
        if cell.is_typed and shown != "EX":
            return float(shown)
        if self.is_final(deadline, person):
            return points
        if self.system.has_points(deadline, person, points):
            return float(shown)
        if self.desk.received.counts(self.system.latest_upload(deadline, person)):
            return points - self.system.deduction(deadline, person, points)
        return points

    def expected_total(self, person: Person, total: float | None) -> str:
        grades = "; ".join(map(str, self.counted(person).values()))
        return f"total, {person}: expected {total} ({grades})"

    def override(self, deadline: Deadline, person: Person) -> None:
        """For a grade that is not withheld."""
        points = self.desk.received.worksheet(deadline).overridden.get(person)
        grade = self.truth.grades[deadline, person]
        if points and not is_close(points, exportable(grade)):
            raise Failure(
                f"I4: {deadline.name}, {person}: {grade} counts, but the gradebook "
                f"overrides it with {points}"
            )

    # --- the grader's own tables ---

    def has_work(self, deadline: Deadline, person: Person | None) -> bool:
        if person is None:
            return False
        grade = self.truth.grades[deadline, person]
        return grade.attempt is not None and not grade.is_excused

    def gradebook(self, deadline: Deadline) -> None:
        for row in self.desk.gradebook(deadline):
            person = self.desk.person_in(row)
            if row["note"].startswith(NOTHING) and self.has_work(deadline, person):
                raise Failure(f"I3: {deadline.name}, {person}: gradebook: {NOTHING}")

    def table(self) -> None:
        for row in self.desk.term.rows("term.csv"):
            person = self.desk.person_in(row)
            if person is None or row["note"].startswith(STRANGER):
                continue
            if person.domain != DOMAIN and row["note"].startswith(DROPPED):
                continue  # the row of the old address
            for deadline in self.graded:
                if self.is_hidden_elsewhere(row, deadline, person):
                    continue
                self.table_cell(row, deadline, person)
            total = row.get("percent", row.get("percent so far"))
            if total and not is_close(total, self.true_total(person)):
                expected = self.expected_total(person, self.true_total(person))
                raise Failure(f"I1: term.csv: {expected}; got {total}")

    def is_hidden_elsewhere(
        self, row: dict, deadline: Deadline, person: Person
    ) -> bool:
        """An anonymous participant has a row of their own, for one deadline."""
        if not row["student"].startswith("Participant"):
            return False
        return row["student"] != self.system.key_of(person, deadline)

    def table_cell(self, row: dict, deadline: Deadline, person: Person) -> None:
        grade = self.truth.grades[deadline, person]
        expected = f"term.csv: {deadline.name}, {person}: expected {grade}"
        text = points_in(row, deadline)
        note = re.search(f"lab {deadline.name}: (.*?)(; lab |$)", row["note"])
        if note and note[1] == NOTHING and self.has_work(deadline, person):
            raise Failure(f"I3: {expected}; got {NOTHING}")
        if text and not is_close(text, exportable(grade)):
            raise Failure(f"I1: {expected}; got {text}")
        if not text and not note:
            raise Failure(f"I2: {expected}; got neither points nor a note")
