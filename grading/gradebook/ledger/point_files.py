"""Reads the two files in which the instructor sets points. They are never written.

DIR/overrides.csv changes the points of tests:

    student,test,points,reason,by,date
    ann,each word is counted,6,right but for its order,ta,2026-01-09
    Jane Doe,,-10%,two days late,ta,2026-01-09

`student` is a person, a team or a submission (decisions.py); `*` is everyone,
and "only NAME" is one member of a team without the others.
`test` is a test's name with or without its suite, and `points` its new points.

Without a test, or with `all`, the line applies to the total: -10, +5 and -10%
(of the points earned) adjust it, a plain number replaces it, and "excused"
removes the deadline from the student's term total. Without points, the line
only shows its reason. Such lines apply in order, and the total stays between 0
and the maximum. A line that matches nothing is an error.

DIR/manual.csv has points that no test gives, such as for style:

    student,style (10),oral exam (20),comment
    ann,8,17,clear names

In a term, course.toml defines the items and their maximums. An empty cell does
not mean 0: the student's total stays unknown.
"""
import dataclasses
import os
import re

from grading.formats import spreadsheet
from grading.gradebook.scoring.grades import ManualEntry
from grading.gradebook.scoring.overrides import EXCUSED, Line, plain
from grading.gradebook.settings.term_settings import Deadline, nearest
from grading.support.errors import Fatal

OVERRIDES = "overrides.csv"
OVERRIDE_COLUMNS = ["student", "test", "points", "reason", "by", "date"]
MANUAL = "manual.csv"
NUMBER = r"\d+(?:[.,]\d+)?"
POINTS = re.compile(rf"([+-]?)({NUMBER})\s*(%?)")
TITLE = re.compile(rf"(?P<name>.*?)\s*(?:\((?P<most>{NUMBER})\))?", re.DOTALL)


def decimal(text: str) -> float:
    """Converts a NUMBER, which may have a decimal comma."""
    return float(text.replace(",", "."))


# --- overrides.csv -----------------------------------------------------------


@dataclasses.dataclass
class Overrides:
    """All lines of a file."""

    path: str = ""
    lines: list[Line] = dataclasses.field(default_factory=list)
    remark: str = ""  # a warning if the encoding was guessed


def read_overrides(out: str) -> Overrides:
    """Reads the file's lines; a missing file has none."""
    path = f"{out}/{OVERRIDES}"
    if not os.path.exists(path):
        return Overrides(path)
    rows, remark = spreadsheet.read(path, OVERRIDE_COLUMNS)
    return Overrides(
        path, [line_of(f"{path}:{row.line}", row.cells) for row in rows], remark
    )


def line_of(where: str, cells: dict[str, str]) -> Line:
    for column in "student", "reason":
        if not cells[column]:
            raise Fatal(f"{where}: the {column} is missing")
    line = Line(
        where,
        student=cells["student"],
        test="" if cells["test"].lower() == "all" else cells["test"],
        reason=cells["reason"],
        by=cells["by"],
        date=cells["date"],
    )
    text = cells["points"].replace("\u2212", "-")  # a typeset minus
    if not text and not line.test:
        return line._replace(sign="+")  # only a comment for the student
    if text.casefold() in (EXCUSED, "ex"):
        return as_excuse(line)
    return with_points(line, text)


def as_excuse(line: Line) -> Line:
    if line.test or line.student == "*":
        raise Fatal(
            f"{line.where}: an excuse covers a whole deadline: name "
            "one student or team, and leave the test empty"
        )
    return line._replace(sign=EXCUSED)


def with_points(line: Line, text: str) -> Line:
    cell = f'{line.where}: points "{text}"'
    match = POINTS.fullmatch(text)
    if match is None:
        raise Fatal(f'{cell}: expected a number or "{EXCUSED}"')
    sign, amount, percent = match.groups()
    if line.test and (sign or percent):
        raise Fatal(
            f"{cell}: a test takes a plain number; +, - and % apply only to the "
            "total (no test)"
        )
    if percent and not sign:
        raise Fatal(f"{cell}: write -{text} or +{text}")
    return line._replace(sign=sign, amount=decimal(amount), percent=bool(percent))


# --- manual.csv --------------------------------------------------------------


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
) -> tuple[dict[str, float], ManualEntry]:
    """Returns the maximum of each of a row's items, and the row's entry."""
    cells = dict(row.cells)
    entry = ManualEntry(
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


def read_manual(
    out: str, deadline: Deadline | None
) -> tuple[dict[str, float], list[ManualEntry]]:
    """Returns each item's maximum, and the file's rows."""
    path = os.path.join(out, MANUAL)
    maximums = dict(deadline.manual) if deadline else {}
    if not os.path.exists(path):
        return maximums, []
    rows, _ = spreadsheet.read(path, ["student"], "comment")
    entries = []
    for row in rows:
        row_maximums, entry = entry_of(path, row, deadline)
        maximums.update(row_maximums)
        entries.append(entry)
    return maximums, entries
