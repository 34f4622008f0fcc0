"""Reads points that no test gives, such as for style: DIR/manual.csv.

    student,style (10),oral exam (20),comment
    ann,8,17,clear names

In a term, course.toml defines the items and their maximums. An empty cell does
not mean 0: the student's total stays unknown.
"""
import dataclasses
import os
import re

from grading.grader.base.errors import Fatal
from grading.grader.formats import spreadsheet
from grading.grader.formats.term_settings import Deadline, nearest
from grading.grader.scoring.overrides import plain

FILE = "manual.csv"
NUMBER = r"\d+(?:[.,]\d+)?"
TITLE = re.compile(rf"(?P<name>.*?)\s*(?:\((?P<most>{NUMBER})\))?", re.DOTALL)


@dataclasses.dataclass
class Entry:
    """A row of the file."""

    where: str  # "DIR/manual.csv:2"
    student: str
    points: dict[str, float]  # by item, without the empty cells
    comment: str


def decimal(text: str) -> float:
    """Converts a NUMBER, which may have a decimal comma."""
    return float(text.replace(",", "."))


def item_of(path: str, title: str, deadline: Deadline | None) -> tuple[str, float]:
    """Returns a column's item and its maximum."""
    match = TITLE.fullmatch(title)
    assert match is not None
    name = match["name"]
    most = decimal(match["most"]) if match["most"] else None
    if deadline is not None:
        return item_of_deadline(path, title, name, most, deadline)
    if most is None:
        raise Fatal(f'{path}: column "{title}" needs its maximum: "{title} (10)"')
    return name, most


def item_of_deadline(
    path: str, title: str, name: str, most: float | None, deadline: Deadline
) -> tuple[str, float]:
    """Finds the item that has the whole title, or the title's name and maximum."""
    for item, item_most in deadline.manual.items():
        if plain(item) == plain(title):
            return item, item_most
        if plain(item) == plain(name) and most == item_most:
            return item, item_most
    raise Fatal(
        f'{path}: column "{title}" is not in {deadline.key}.manual '
        f"of {deadline.term.path}" + nearest(title, deadline.manual)
    )


def points_of(where: str, item: str, text: str, most: float) -> float:
    if not re.fullmatch(NUMBER, text) or decimal(text) > most:
        raise Fatal(f'{where}: {item} "{text}": expected a number from 0 to {most:g}')
    return decimal(text)


def entry_of(
    path: str, row: spreadsheet.Row, deadline: Deadline | None
) -> tuple[dict[str, float], Entry]:
    """Returns the maximum of each of a row's items, and the row's entry."""
    cells = dict(row.cells)
    entry = Entry(
        where=f"{path}:{row.line}",
        student=cells.pop("student"),
        points={},
        comment=cells.pop("comment", ""),
    )
    if entry.comment.isdigit():
        raise Fatal(
            f"{entry.where}: the comment is only a number: write "
            "decimals as 6.5, or add a word to the comment"
        )
    maximums = {}
    for title, text in cells.items():
        item, most = item_of(path, title, deadline)
        maximums[item] = most
        if text:
            entry.points[item] = points_of(entry.where, item, text, most)
    return maximums, entry


def read(out: str, deadline: Deadline | None) -> tuple[dict[str, float], list[Entry]]:
    """Returns each item's maximum, and the file's rows."""
    path = os.path.join(out, FILE)
    maximums = dict(deadline.manual) if deadline else {}
    if not os.path.exists(path):
        return maximums, []
    rows, _ = spreadsheet.read(path, ["student"], "comment")
    entries = []
    for row in rows:
        row_maximums, entry = entry_of(path, row, deadline)
        maximums.update(row_maximums)
        if entry.points or entry.comment:
            entries.append(entry)
    return maximums, entries
