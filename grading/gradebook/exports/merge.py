"""Decides what an export does with one cell of the LMS (the course system).

An export is a three-way merge of the cell, our last export and today's points. Suppose
that the last export gave Ann 30 points:

    her cell   today   outcome
    30         30      AGREED
    30         32      ROW       the cell still has our last export
    22         30      KEPT      only the LMS has changed
    22         32      ASKED     both have changed

The merge never asks why a cell has changed: a deduction for late work and a typed grade
are the same to it. All values are normalized as by grade_column.normalize_cell().

A CellRecord (records/events.py) has what the journal knows about the cell.
"""
import dataclasses
import enum

from grading.gradebook.exports.grade_column import ZERO
from grading.gradebook.records.events import CellRecord

KEEP, REPLACE = "keep", "replace"  # the instructor's answers about a cell


class Outcome(enum.Enum):
    """What an export does with a cell. The last three wait for an answer."""

    AGREED = enum.auto()  # it has today's points
    ROW = enum.auto()  # the import file replaces it
    KEPT = enum.auto()  # its grade counts instead of ours
    ASKED = enum.auto()
    DEDUCTED_AGAIN = enum.auto()  # the LMS would deduct from a total that is set
    IGNORED = enum.auto()  # it may show the points only after a deduction

    @property
    def is_open(self) -> bool:
        return self not in (Outcome.AGREED, Outcome.ROW, Outcome.KEPT)


@dataclasses.dataclass
class Cell:
    """One student's cell in the roster. Its methods update the record."""

    record: CellRecord
    shown: str
    is_rounded: bool = False  # it shows the last export, with fewer decimals

    @property
    def value(self) -> str:
        return self.record.exported if self.is_rounded else self.shown

    @property
    def is_as_before(self) -> bool:
        """Whether it is as it was before one of our exports."""
        return any(self.shown == before for before, _points in self.record.rows)

    @property
    def shows_import(self) -> bool:
        """Whether it has changed to the points of the last export."""
        before, _points = self.record.rows[-1]
        return self.has_last_export and self.shown != before

    @property
    def has_last_export(self) -> bool:
        return bool(self.record.rows) and self.value == self.record.exported

    @property
    def is_ours(self) -> bool:
        """Whether a row may replace it unasked."""
        is_new = not self.shown and not self.record.rows
        return is_new or self.record.replaceable in (self.value, self.shown)

    @property
    def has_gone_back(self) -> bool:
        """Whether it is the first to lack an export that earlier rosters had."""
        was_ours = self.record.replaceable is not None
        return was_ours and self.is_as_before and not self.is_ours

    def forget_last_export(self) -> None:
        """Undoes a row that was not imported. The cell's earlier value stays
        replaceable, and the instructor's answer about it holds again."""
        record = self.record
        record.listed = record.rows.pop()
        record.replaceable, record.file = record.listed[0], 0
        self.is_rounded = False

    def observe(self) -> None:
        """Records what the roster shows."""
        self.record.has_arrived |= self.has_last_export
        if not self.is_ours:  # an older roster must not make it ours again
            self.record.replaceable = None


@dataclasses.dataclass
class Merge:
    """A cell, and today's points for it."""

    cell: Cell
    points: str
    may_deduct: bool = False  # the work is late, and the LMS owns the daily penalty
    is_set: bool = False  # the instructor has set the total
    is_penalized: bool = False  # the work is late, and the term has a late rule

    @property
    def pair(self) -> list[str]:
        """The two numbers that the instructor is shown, and that an answer is for."""
        return [self.cell.shown, self.points]

    @property
    def was_listed(self) -> bool:
        return self.cell.record.listed == self.pair

    @property
    def answer(self) -> str:
        return self.cell.record.answer if self.was_listed else ""

    @property
    def may_lose_points(self) -> bool:
        return self.may_deduct and self.points != ZERO

    @property
    def outcome(self) -> Outcome:
        if self.cell.value == self.points:
            return self._outcome_if_equal()
        if self.answer:
            return Outcome.ROW if self.answer == REPLACE else Outcome.KEPT
        if self.is_set and self.may_lose_points:
            return Outcome.DEDUCTED_AGAIN
        if self.cell.is_ours:
            return Outcome.ROW
        return Outcome.KEPT if self._has_changed_only_in_lms() else Outcome.ASKED

    def _outcome_if_equal(self) -> Outcome:
        """Canvas shows a grade after its deduction, and ignores a row that equals that
        grade. So 32 may be what is left of an exported 40, and not today's 32."""
        has_new_points = self.cell.record.exported not in ("", self.points)
        if not has_new_points or not self.may_lose_points or self.is_set:
            return Outcome.AGREED
        return Outcome.KEPT if self.answer == KEEP else Outcome.IGNORED

    def _has_changed_only_in_lms(self) -> bool:
        """Returns whether today's points were imported, and the cell has got a new
        grade since. The LMS must not change points that include their late penalty."""
        record = self.cell.record
        if self.is_set or self.is_penalized:
            return False
        if not record.has_arrived or record.exported != self.points:
            return False
        return bool(self.cell.shown) and not self.cell.is_as_before

    def record_answer(self, answer: str) -> None:
        self.cell.record.listed, self.cell.record.answer = self.pair, answer

    def record_row(self, file: int) -> None:
        """Records that the import file with this number replaces the cell."""
        record = self.cell.record
        record.rows.append(self.pair)
        record.file, record.replaceable = file, self.points
        record.has_arrived = False
        record.listed, record.answer = [], self.answer

    def record_no_row(self) -> None:
        """Records the two numbers if they differ, since the export lists them."""
        if self.outcome is Outcome.AGREED:
            self.cell.record.listed, self.cell.record.answer = [], ""
        else:
            self.record_answer(self.answer)
