"""Remembers what earlier exports wrote, in DIR/export/SYSTEM.json."""
import json
import os

from grading.grader.exports.grade_column import normalized
from grading.grader.formats import spreadsheet
from grading.grader.judging.trees import write_whole


class History:
    """The cells that earlier exports wrote, each with column and student."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.cells: set[tuple[str, ...]] = set()  # (title, student, value)
        if os.path.exists(path):
            with open(path, encoding="utf-8") as file:
                self.cells = {tuple(cell) for cell in json.load(file)}

    def adopt(self, path: str, keys: tuple[str, ...], title: str) -> None:
        """Loads the cells from the CSV file that an earlier release wrote."""
        if self.cells or not os.path.exists(path):
            return
        old = spreadsheet.read_table(path, {*keys})
        if title not in old.header:
            return
        key, column = old.column(*keys), old.header.index(title)
        self.cells = {(title, row[key], normalized(row[column])) for _, row in old.rows}

    def enter(
        self, row: list[str], column: int, text: str, title: str, student: str
    ) -> bool:
        """Writes a cell; returns False if it has a value entered by hand."""
        old, new = normalized(row[column]), normalized(text)
        if old not in ("", new) and (title, student, old) not in self.cells:
            return False
        if old != new:
            row[column] = text
        self.cells.add((title, student, new))
        return True

    def save(self) -> None:
        write_whole(self.path, json.dumps(sorted(self.cells), indent=0).encode())
