"""Lays out sentences and tables in the terminal's width, or in 80 columns.

A terminal gets summaries of what is too long for its screen; pipes and files get all.
"""
import shutil
import sys
import unicodedata
from collections.abc import Sequence
from typing import NamedTuple

from grading.support.text import clean

INDENT = "    "
TITLE_MAX = 26  # characters
ROWS_MAX = 12  # of a table on a terminal
NAMES_MAX = 4  # in a sentence on a terminal


class Row(NamedTuple):
    name: str
    cells: Sequence[str]
    note: str = ""


def columns() -> int:
    return shutil.get_terminal_size().columns


def is_too_long(count: int, most: int = ROWS_MAX) -> bool:
    return count > most and sys.stdout.isatty()


def listing(names: Sequence[str]) -> str:
    if is_too_long(len(names), NAMES_MAX):
        return (
            f"{'; '.join(names[:NAMES_MAX - 1])}; and {len(names) - NAMES_MAX + 1} more"
        )
    return "; ".join(names)


def character_width(character: str) -> int:
    """Chinese characters take two columns, combining accents none."""
    if unicodedata.category(character) in ("Mn", "Me", "Cf"):
        return 0
    if unicodedata.east_asian_width(character) in "WF":
        return 2
    return 1


def width(text: str) -> int:
    if text.isascii():
        return len(text)
    return sum(map(character_width, text))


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


def blocks_of(name_width: int, sizes: list[int]) -> list[list[int]]:
    """Groups the columns' indexes so that each group fits beside the names."""
    blocks: list[list[int]] = [[]]
    for at, size in enumerate(sizes):
        used = name_width + sum(sizes[i] for i in blocks[-1])
        if blocks[-1] and used + size > columns():
            blocks.append([])
        blocks[-1].append(at)
    return blocks


def row_lines(name: str, name_width: int, cells: str, note: str) -> list[str]:
    """Lays out one row, whose cells are already aligned."""
    above = []
    if width(name) > name_width:
        above = wrap(name)
        name = ""
    line = name + " " * (name_width - width(name)) + cells
    below = wrap(note, INDENT)
    if len(below) == 1 and width(f"{line}  {below[0].strip()}") <= columns():
        line += "  " + below.pop().strip()
    return [*above, line.rstrip(), *below]


def table(head: Row, rows: Sequence[Row]) -> list[str]:
    """Columns that do not fit continue in another table below. A long name
    gets a line of its own, and so does a long note."""
    head = head._replace(cells=[title[:TITLE_MAX] for title in head.cells])
    rows = [
        Row(" ".join(clean(row.name).split()), list(map(clean, row.cells)), row.note)
        for row in (head, *rows)
    ]
    name_width = max(
        (size for row in rows if (size := width(row.name)) <= 0.4 * columns()),
        default=0,
    )
    sizes = [
        2 + max(map(width, column)) for column in zip(*(row.cells for row in rows))
    ]
    blocks = blocks_of(name_width, sizes)
    lines = []
    for block in blocks:
        lines.append("")
        for name, cells, note in rows:
            aligned = "".join(
                " " * (sizes[i] - width(cells[i])) + cells[i] for i in block
            )
            shown_note = note if block is blocks[-1] else ""
            lines += row_lines(name, name_width, aligned, shown_note)
    return lines[1:]
