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
TITLE = re.compile(rf"(.*?)\s*(?:\(({NUMBER})\))?", re.DOTALL)


@dataclasses.dataclass
class Entry:
    where: str
    student: str
    points: dict[str, float]
    comment: str


def item_of(path: str, title: str, deadline: Deadline | None) -> tuple[str, float]:
    """Returns a column's item and its maximum."""
    match = TITLE.fullmatch(title)
    assert match is not None
    most = float(match[2].replace(",", ".")) if match[2] else None
    if deadline is None:
        if most is None:
            raise Fatal(
                f'{path}: column "{title}" needs its maximum: ' f'"{title} (10)"'
            )
        return match[1], most
    for item, known in deadline.manual.items():
        if (
            plain(item) == plain(title)
            or plain(item) == plain(match[1])
            and most == known
        ):
            return item, known
    raise Fatal(
        f'{path}: column "{title}" is not in {deadline.key}.manual '
        f"of {deadline.term.path}" + nearest(title, deadline.manual)
    )


def points_of(where: str, item: str, text: str, most: float) -> float:
    if not re.fullmatch(NUMBER, text) or float(text.replace(",", ".")) > most:
        raise Fatal(
            f'{where}: {item} "{text}": expected a number from 0 to ' f"{most:g}"
        )
    return float(text.replace(",", "."))


def read(out: str, deadline: Deadline | None) -> tuple[dict[str, float], list[Entry]]:
    """Returns each item's maximum, and the file's rows."""
    path = os.path.join(out, FILE)
    most = dict(deadline.manual) if deadline else {}
    entries = []
    for row in (
        spreadsheet.read(path, ["student"], "comment")[0]
        if os.path.exists(path)
        else ()
    ):
        entry = Entry(
            f"{path}:{row.line}",
            row.cells.pop("student"),
            {},
            row.cells.pop("comment", ""),
        )
        if entry.comment.isdigit():
            raise Fatal(
                f"{entry.where}: the comment is only a number: write "
                "decimals as 6.5, or add a word to the comment"
            )
        for title, text in row.cells.items():
            item, most[item] = item_of(path, title, deadline)
            if text:
                entry.points[item] = points_of(entry.where, item, text, most[item])
        if entry.points or entry.comment:
            entries.append(entry)
    return most, entries
