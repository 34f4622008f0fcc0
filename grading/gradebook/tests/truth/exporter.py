"""How a careless instructor exports, imports and types into the course system.

The instructor copies old rosters, deletes export/, edits generated files, and often
does not import a file. Each answer to a question is true.
"""

import dataclasses
import re
import shutil
from pathlib import Path

from grading.gradebook.tests.truth.desk import (
    COPIED,
    EDITED,
    NOT_SHOWN,
    Export,
    Failure,
    Refusal,
)
from grading.gradebook.tests.truth.received import Document
from grading.gradebook.tests.truth.systems import Column, name_of
from grading.gradebook.tests.truth.world import Deadline, Person

EDIT = b"\r\n\r\n"  # these lines change nothing for the checks that read the file


def facts_in(roster: Document) -> Document:
    """Returns what a roster says apart from its grades."""
    return dataclasses.replace(roster, path="", grades={})


class Exporter:
    def __init__(self, instructor) -> None:
        self.instructor, self.desk = instructor, instructor.desk
        self.world, self.system = instructor.world, instructor.system
        self.rng, self.counts = instructor.rng, instructor.counts
        self.unimported: set[Column] = set()  # whose last file with rows still waits
        self.rosters: dict[Column, list[Document]] = {}  # of all exports
        self.old_rosters: dict[Column, list[Document]] = {}  # before the last import
        self.edited: list[Path] = []  # directories with an edit that no export has seen

    # --- exporting ---

    def export(self, column: Column, words: list[str], answers: list[str]):
        roster = self.system.gradebook(column)
        old = [
            each
            for each in self.old_rosters.get(column, ())
            if facts_in(each) == facts_in(roster)
        ]
        if old and not answers and self.rng.random() < 0.25:
            if exports := self.try_old_roster(column, words, self.rng.choice(old)):
                return exports
        self.rosters.setdefault(column, []).append(roster)
        options = [f"--answer={answer}" for answer in answers]
        if missing := self.run(column, [*words, *options], roster):
            return self.answer_and_export(column, words, options, missing)
        return self.note_files(self.desk.exports(column))

    def run(self, column: Column, words: list[str], roster: Document) -> list[Column]:
        """Returns the columns whose last export the roster does not show."""
        try:
            self.instructor.run_with_list(*words, roster=roster)
        except Refusal as refusal:
            if EDITED in str(refusal):
                self.delete_edited_copies(str(refusal))
                return self.run(column, words, roster)
            question = re.search(f"lab (.*): {NOT_SHOWN}", str(refusal))
            if question is None:
                raise
            names = question[1].split(", ")
            return [each for each in self.system.columns if name_of(each) in names]
        own = self.desk.directory(column), self.desk.directory(None)
        if any(column is None or str(path) in own for path in self.edited):
            raise Failure("I12: an export ignores an edited file")
        return []

    def try_old_roster(self, column: Column, words: list[str], roster: Document):
        """Passes a copy with today's date. If its last file was indeed not imported,
        the instructor says so, and still does not notice the copy."""
        self.counts["old roster"] += 1
        self.system.stamp(roster.path)
        missing = self.run(column, words, roster)
        if missing and self.unimported.issuperset(missing):
            missing = self.run(column, [*words, "--answer=not-imported"], roster)
            if not missing:
                self.unimported -= self.covered_by(column)
        if missing:
            return []
        self.counts["old roster is accepted"] += 1
        exports = self.note_files(self.desk.exports(column))
        for export in exports:
            export.has_old_roster = True
        return exports

    def covered_by(self, column: Column) -> set[Column]:
        if column is None and not self.system.has_list_per_deadline:
            return set(self.system.columns)
        return {column}

    def answer_and_export(
        self, column: Column, words: list[str], options: list[str], missing
    ) -> list[Export]:
        """If the answers differ, the instructor first deals with single deadlines."""
        answer = "not-imported" if missing[-1] in self.unimported else "imported"
        self.counts[f"answer: {answer}"] += 1
        if column is None and answer == "imported" and missing != [None]:
            self.instructor.export_and_import(missing[-1])
            return self.export(column, words, [])
        roster = self.system.gradebook(column)
        if column is None and not self.unimported.issuperset(missing):
            others = [each for each in missing if each not in self.unimported]
            if others != [None]:
                self.instructor.export_and_import(others[0])
                return self.export(column, words, [])
        again = self.run(column, [*words, *options, f"--answer={answer}"], roster)
        if again and answer == "not-imported":  # a cell was typed back, too
            self.counts["answer: imported"] += 1
            again = self.run(column, [*words, *options, "--answer=imported"], roster)
        if again:
            raise Failure(f"I5: no answer settles the last file of {name_of(again[0])}")
        self.unimported -= set(missing)
        return self.note_files(self.desk.exports(column))

    def note_files(self, exports: list[Export]) -> list[Export]:
        self.unimported |= {export.column for export in exports if export.rows}
        return exports

    # --- mishaps ---

    def delete_exports(self, deadline: Deadline) -> None:
        for column in deadline, None:
            directory = Path(self.desk.directory(column), "export")
            if directory.exists():
                shutil.rmtree(directory)
                self.world.record(f"deletes {name_of(column)}'s export/")
                self.counts["deleted export/"] += 1

    def edit_generated_file(self, deadline: Deadline) -> None:
        column, name = self.rng.choice(
            [(deadline, "gradebook.csv"), (None, "term.csv")]
        )
        path = Path(self.desk.directory(column), name)
        if path.exists() and path.parent not in self.edited:
            path.write_bytes(path.read_bytes() + EDIT)
            self.world.record(f"edits {name_of(column)}'s {name}")
            self.edited.append(path.parent)
            self.counts["edited file"] += 1

    def delete_edited_copies(self, refusal: str) -> None:
        for path in map(Path, re.findall(rf"(\S+) {EDITED}", refusal)):
            if not path.read_bytes().endswith(EDIT):
                raise Failure(f"I12: {path} is not the edited file")
            path.unlink()
            self.edited.remove(path.parent.parent)

    # --- the course system's gradebook ---

    def type_grade(self, column: Column, person: Person) -> None:
        """Typing the last export's points is the same as importing them."""
        cell = self.system.cells[column, person]
        choices = cell.exported[:-1] * 3 + ["0.00", "12.00", "33.00"]
        if column and self.system.export_format == "canvas":
            choices.append("EX")
        text = self.rng.choice(choices)
        shown = self.system.as_shown(column, text)
        if shown == self.system.as_shown(column, cell.text):
            return
        before = self.system.shown(column, person)
        if text != "EX" and (
            loss := self.system.deduction(column, person, float(text))
        ):
            if f"{float(text) - loss:.2f}" == before:
                return  # no roster could show this grade
        self.system.type_in(column, person, text)
        if cell.text != text:
            return
        last = [self.system.as_shown(column, each) for each in cell.exported[-1:]]
        cell.is_typed, cell.is_kept = [shown] != last, False
        self.world.record(f"{name_of(column)}: types {text} for {person} in the system")
        self.counts["typed grade"] += 1
        if column and self.system.shown(column, person) not in (shown, before):
            self.counts["typed grade with a deduction"] += 1

    def take_to_system(
        self, export: Export, agreed: dict[Person, float], is_sure: bool
    ) -> bool:
        """Imports the file, or not yet; returns which. agreed: the points of the
        students who have a row, or need none."""
        column = export.column
        is_imported = export.has_fresh_list and (is_sure or self.rng.random() < 0.75)
        if is_imported and export.rows:
            self.import_file(export)
        elif export.rows:
            self.counts["file that is not imported"] += 1
        for person, points in agreed.items():
            cell, text = self.system.cells[column, person], f"{points:.2f}"
            if [text] != cell.exported[-1:]:
                cell.exported.append(text)
            if self.system.has_points(column, person, points):
                cell.is_typed = False
        return is_imported

    def import_file(self, export: Export) -> None:
        column = export.column
        if COPIED in export.text and column:
            self.system.grade_individually(column)
        before = [self.system.shown(column, person) for person in export.rows]
        for person, row in export.rows.items():
            self.system.import_row(column, person, row)
            self.system.cells[column, person].is_kept = False
        self.world.record(f"imports {name_of(column)}")
        self.unimported.discard(column)
        if before != [self.system.shown(column, person) for person in export.rows]:
            self.old_rosters[column] = list(self.rosters.get(column, ()))
