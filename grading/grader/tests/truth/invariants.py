"""Compares exports, gradebooks and term.csv with the truth.

I1  An exported number is the true grade.
I2  A student who has points but no row is named, with a doubt that has a remedy.
I3  No student with work is reported as having handed in nothing.
I4  An import never overwrites a typed grade, and no total ignores one.
I5  Once all remedies are followed, nothing is withheld (see timeline.py).
"""

import re

from grading.grader.tests.truth.desk import Desk, Export, Failure
from grading.grader.tests.truth.true_grade import Grade, Truth
from grading.grader.tests.truth.world import Deadline, Person

NOTHING = "handed in nothing"
STRANGER = "not in the class list"  # the author of an unmatched submission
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
        self.desk, self.world = desk, desk.world
        self.truth = Truth(desk.world, desk.traces)
        self.graded = [each for each in self.world.deadlines if desk.is_graded(each)]

    def export(self, export: Export) -> None:
        for person in self.world.enrolled:
            if export.column is None:
                self.exported_total(export, person)
            else:
                self.exported_grade(export, person)
            self.typed_grade(export, person)
        if export.column is not None:
            self.gradebook(export.column)

    def exported_grade(self, export: Export, person: Person) -> None:
        grade = self.truth.grades[export.column, person]
        expected = f"{export.column.name}, {person}: expected {grade}"
        if person in export.points:
            if not is_close(export.points[person], exportable(grade)):
                raise Failure(f"I1: {expected}; got {export.points[person]}")
        elif grade.points is not None and not grade.is_excused:
            if person not in export.doubts:
                raise Failure(f"I2: {expected}; got neither points nor a doubt")

    def true_total(self, person: Person) -> float | None:
        for grade in self.grades_of(person):
            if grade.may_still_upload and not grade.is_excused:
                return None
        return self.truth.term_total(person, self.graded)

    def grades_of(self, person: Person) -> list[Grade]:
        return [self.truth.grades[deadline, person] for deadline in self.graded]

    def expected_total(self, person: Person) -> str:
        grades = "; ".join(map(str, self.grades_of(person)))
        return f"total, {person}: expected {self.true_total(person)} ({grades})"

    def exported_total(self, export: Export, person: Person) -> None:
        total, expected = self.true_total(person), self.expected_total(person)
        if person in export.points:
            if not is_close(export.points[person], total):
                raise Failure(f"I1: {expected}; got {export.points[person]}")
            self.no_other_grade_is_typed(person)
        elif total and person not in export.doubts:
            raise Failure(f"I2: {expected}; got neither points nor a doubt")

    def no_other_grade_is_typed(self, person: Person) -> None:
        if self.desk.system.has_list_per_deadline:
            return  # the total's list does not show the deadlines' grades
        for deadline in self.graded:
            cell = self.desk.system.cells[deadline, person]
            grade = self.truth.grades[deadline, person]
            if not cell.is_typed or grade.is_excused:
                continue
            if cell.text == "EX" or not is_close(cell.text, exportable(grade)):
                raise Failure(
                    f"I4: {deadline.name}, {person}: the total is exported with "
                    f"{grade}, but {cell.text} was typed"
                )

    def typed_grade(self, export: Export, person: Person) -> None:
        cell = self.desk.system.cells[export.column, person]
        if not (export.has_fresh_list and cell.is_typed and person in export.points):
            return
        if cell.text != f"{float(export.points[person]):.2f}":
            raise Failure(
                f"I4: {person}: importing {export.points[person]} overwrites the "
                f"typed {cell.text}; earlier exports had {cell.exported}"
            )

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
            for deadline in self.graded:
                self.table_cell(row, deadline, person)
            total = row.get("percent", row.get("percent so far"))
            if total and not is_close(total, self.true_total(person)):
                expected = self.expected_total(person)
                raise Failure(f"I1: term.csv: {expected}; got {total}")

    def table_cell(self, row: dict, deadline: Deadline, person: Person) -> None:
        grade = self.truth.grades[deadline, person]
        expected = f"term.csv: {deadline.name}, {person}: expected {grade}"
        [text] = [row[key] for key in row if key.startswith(f"lab {deadline.name}")]
        note = re.search(f"lab {deadline.name}: (.*?)(; lab |$)", row["note"])
        if note and note[1] == NOTHING and self.has_work(deadline, person):
            raise Failure(f"I3: {expected}; got {NOTHING}")
        if text and not is_close(text, exportable(grade)):
            raise Failure(f"I1: {expected}; got {text}")
        if not text and not note:
            raise Failure(f"I2: {expected}; got neither points nor a note")
