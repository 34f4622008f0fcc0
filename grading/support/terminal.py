"""Lays out sentences and tables in the terminal's width, or in 80 columns.

A terminal gets summaries of what is too long for its screen; pipes and files get all.
"""
import contextlib
import os
import shutil
import sys
import threading
import time
import unicodedata
from collections.abc import Iterator, Sequence
from typing import NamedTuple, TextIO

from grading.support.text import clean

INDENT = "    "
TITLE_MAX = 26  # characters
ROWS_MAX = 12  # of a table on a terminal
NAMES_MAX = 4  # in a sentence on a terminal
# Between two signs of life. A terminal's line is replaced, and a pipe gets a new one.
TERMINAL_INTERVAL_S = 5
PIPE_INTERVAL_S = 12


class Row(NamedTuple):
    name: str
    cells: Sequence[str]
    note: str = ""


def columns() -> int:
    return shutil.get_terminal_size().columns


def shown_path(path: object) -> str:
    """Returns a path in the tree as it leads from where make was typed."""
    return os.path.join(os.environ.get("COURSE_TOP", ""), str(path))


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


@contextlib.contextmanager
def working(out: TextIO) -> Iterator[None]:
    """Shows that a long block is still running. A short block prints nothing."""
    ended = threading.Event()
    is_terminal = out.isatty()
    interval_s = TERMINAL_INTERVAL_S if is_terminal else PIPE_INTERVAL_S

    def tick() -> None:
        text = ""
        begun_s = time.monotonic()
        with contextlib.suppress(OSError):  # the block's own output will fail too
            while not ended.wait(interval_s):
                text = f"  working: {time.monotonic() - begun_s:.0f} s"
                print(text, end="\r" if is_terminal else "\n", file=out, flush=True)
            if is_terminal and text:
                print(" " * len(text), end="\r", file=out, flush=True)

    thread = threading.Thread(target=tick, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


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
