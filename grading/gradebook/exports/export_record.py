"""Reads from the journal what was exported to a column of the LMS (the course system),
and finds out whether a roster shows the last import file.

A `student_id` identifies a student within the LMS. merge.py defines Cell.
"""
import copy
import dataclasses

from grading.gradebook.exports.grade_column import CANVAS_ID
from grading.gradebook.exports.merge import Cell
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records.events import CellRecord, PointsExported
from grading.gradebook.records.journal import Journal


class ExportRecord:
    """The record of each cell in one column. Changes stay in memory until save()."""

    def __init__(self, journal: Journal, system: str, title: str) -> None:
        self.journal, self.system, self.title = journal, system, title
        self.roster_time = -1.0  # when the last export's roster was received
        self._stored: dict[str, CellRecord] = {}
        # Canvas adds an id to the title of an assignment that an import has created.
        titles = title, CANVAS_ID.sub("", title)
        for event in journal.all_events(PointsExported):
            if event.system == system and event.column in titles:
                self.roster_time = event.roster_time
                for student_id, fields in event.cells.items():
                    self._stored[student_id] = CellRecord(**fields)
        self.cells = copy.deepcopy(self._stored)  # by student_id
        self.next_file = 1 + max((cell.file for cell in self.cells.values()), default=0)

    def of(self, student_id: str) -> CellRecord:
        return self.cells.setdefault(student_id, CellRecord())

    def save(self, roster: RosterFile) -> None:
        """Appends an export with this roster to the journal."""
        changed = {
            student_id: dataclasses.asdict(cell)
            for student_id, cell in self.cells.items()
            if cell != self._stored.get(student_id, CellRecord())
        }
        event = PointsExported(self.system, self.title, roster.event.time, changed)
        self.journal.add(event)
        self.journal.save()


class LastFile:
    """The last import file with rows for any of a roster's students."""

    def __init__(self, cells: list[Cell]) -> None:
        """cells: those of the roster."""
        self.all_cells = cells
        number = max((cell.record.file for cell in cells), default=0)
        self.cells = [cell for cell in cells if number and cell.record.file == number]
        self.is_shown = any(cell.shows_import for cell in self.cells)
        self.old_cells = [cell for cell in self.cells if cell.is_as_before]
        self.is_missing = bool(self.old_cells) and not self.is_shown
        # Whether an earlier roster has shown an import that this one lacks.
        self.was_shown = any(cell.record.has_arrived for cell in self.cells)

    def settle(self, was_imported: bool | None) -> bool:
        """Updates the records. Returns False if the instructor must first say whether
        the file was imported. No answer counts against what a roster has shown."""
        if self.is_shown or was_imported:
            for cell in self.cells:
                cell.record.has_arrived |= not cell.is_as_before
        if not self.is_missing:
            return True
        if was_imported:
            for cell in self.all_cells:
                cell.record.file = 0
            return True
        if was_imported is None or self.was_shown:
            return False
        return self._forget()

    def _forget(self) -> bool:
        """Returns False if the roster lacks an earlier import as well."""
        for cell in self.cells:
            cell.forget_last_export()
        self.was_shown = any(cell.has_gone_back for cell in self.all_cells)
        return not self.was_shown

    def assume_imported(self) -> None:
        """Fills in the file's points, for a roster that is known to be older."""
        for cell in self.old_cells:
            if not cell.record.listed:
                cell.shown = cell.record.exported
