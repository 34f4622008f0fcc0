"""Lays out sentences and tables in the terminal's width, or in 80 columns."""
import shutil
import unicodedata
from collections.abc import Sequence
from typing import NamedTuple

from grading.grader.base.text import clean

INDENT = "    "
TITLE_MAX = 26  # characters


class Row(NamedTuple):
    name: str
    cells: Sequence[str]
    note: str = ""


def columns() -> int:
    return shutil.get_terminal_size().columns


def width(text: str) -> int:
    """Chinese characters take two columns, combining accents none."""
    return sum(
        0
        if unicodedata.category(c) in ("Mn", "Me", "Cf")
        else 2
        if unicodedata.east_asian_width(c) in "WF"
        else 1
        for c in text
    )


def wrap(text: str, indent: str = "") -> list[str]:
    """Breaks lines only at blanks, so that a long path can be copied."""
    lines: list[str] = []
    most = columns()
    for paragraph in clean(text).expandtabs().splitlines():
        words = paragraph.lstrip(" ")
        line = indent + paragraph.removesuffix(words)
        for word in words.split(" "):
            if line.strip() and width(line + word) > most:
                lines.append(line.rstrip())
                line = INDENT
            line += word + " "
        lines.append(line.rstrip())
    return lines


def say(*sentences: str) -> None:
    for line in wrap("\n".join(filter(None, sentences))):
        print(line, flush=True)


def table(head: Row, rows: Sequence[Row]) -> list[str]:
    """Columns that do not fit continue in another table below. A long name
    gets a line of its own, and so does a long note."""
    head = head._replace(cells=[title[:TITLE_MAX] for title in head.cells])
    rows = [
        Row(" ".join(clean(row.name).split()), list(map(clean, row.cells)), row.note)
        for row in (head, *rows)
    ]
    first = max(
        (size for row in rows if (size := width(row.name)) <= 0.4 * columns()),
        default=0,
    )
    sizes = [
        2 + max(map(width, column)) for column in zip(*(row.cells for row in rows))
    ]
    blocks: list[list[int]] = [[]]
    for at, size in enumerate(sizes):
        if blocks[-1] and first + sum(sizes[i] for i in blocks[-1]) + size > columns():
            blocks.append([])
        blocks[-1].append(at)
    lines = []
    for block in blocks:
        lines.append("")
        for name, cells, note in rows:
            if width(name) > first:
                lines += wrap(name)
                name = ""
            line = (
                name
                + " " * (first - width(name))
                + "".join(" " * (sizes[i] - width(cells[i])) + cells[i] for i in block)
            )
            below = wrap(note, INDENT) if block is blocks[-1] else []
            if len(below) == 1 and width(f"{line}  {below[0].strip()}") <= columns():
                line += "  " + below.pop().strip()
            lines += [line.rstrip(), *below]
    return lines[1:]
