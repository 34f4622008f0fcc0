"""Reads a table that a person has edited and saved.

Excel alone saves CSV in four ways: UTF-8 with a byte order mark, UTF-16 with
tabs, the Windows code page, and semicolons where the decimal sign is a comma.
All four are accepted. For other files, the error says how to save them.
"""
import csv
import functools
import io
import os
import re
import sys
import typing

from bs4.dammit import UnicodeDammit

from grading.formats import translations
from grading.support.errors import Fatal
from grading.support.text import clean

SAVE_AS = 'save it as "CSV UTF-8 (comma delimited)"'
SAVE_TEXT = "save it as text in UTF-8"  # for files other than tables
WORKBOOKS = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")  # .xlsx and .ods; .xls
LEGACY = "windows-1252"
ENCODINGS = ("utf-8", "utf-16le", "utf-16be", LEGACY)  # any other is a guess
CONTROL = re.compile(r"[\0-\x08\x0b\x0c\x0e-\x1f]")
DELIMITERS = ",;\t"
HEADER_LINES_MAX = 20  # people put a title above a table
# Encloses a table that was copied from Markdown.
FENCE = re.compile(r"(`{3,}|~{3,}) *\w*")


class Row(typing.NamedTuple):
    line: int  # the row's first line in the file, from 1
    cells: dict[str, str]


def decode(path: str, data: bytes, advice: str = SAVE_AS) -> str:
    """Returns a file's text, and mentions a legacy code page."""
    text, remark = text_and_remark(path, data, advice)
    mention(remark)
    return text


@functools.cache
def mention(remark: str) -> None:
    """Prints a remark once, although a command may read its file many times."""
    if remark:
        print(clean(remark), file=sys.stderr)


@functools.lru_cache(maxsize=64)  # a command reads most files several times
def text_and_remark(path: str, data: bytes, advice: str) -> tuple[str, str]:
    if data.startswith(WORKBOOKS):
        kind = "a CSV file" if advice == SAVE_AS else "text"
        raise Fatal(f"{path} is a workbook or a zip file, not {kind}: {advice}")
    decoded = UnicodeDammit(data, user_encodings=["utf-8", LEGACY])
    text, encoding = decoded.unicode_markup or "", decoded.original_encoding
    if CONTROL.search(text) or (text and encoding not in ENCODINGS):
        raise Fatal(
            f"{path} is truncated, or is not text in UTF-8, UTF-16 or Windows-1252: "
            f"{advice}"
        )
    text = text.replace("\r\n", "\n").replace("\r", "\n")
    if encoding != LEGACY:
        return text, ""
    return text, (
        f"{path} is not UTF-8 and was read as Windows-1252; if accents look wrong, "
        f"{advice}"
    )


def split(
    path: str, text: str, delimiter: str
) -> typing.Iterator[tuple[int, list[str]]]:
    """Yields (line number, cells) for each row that is neither blank nor a fence."""
    reader = csv.reader(
        io.StringIO(text, newline=""),
        delimiter=delimiter,
        skipinitialspace=True,
        strict=True,
    )
    begins = 1
    try:
        for cells in reader:
            # An Excel that expects semicolons saves a row as one cell.
            if len(cells) == 1:
                cells = next(csv.reader(cells, delimiter=delimiter))
            cells = [cell.strip() for cell in cells]
            if any(cells) and not FENCE.fullmatch("".join(cells)):
                yield begins, cells
            begins = reader.line_num + 1
    except csv.Error as error:
        raise Fatal(
            f"{path}:{begins}: a quotation mark is not closed, or not "
            f"doubled within a quoted cell ({error})"
        ) from None


def filled_lines(text: str) -> list[tuple[int, str]]:
    """Returns the first nonblank lines, skipping Excel's "sep=;" line."""
    return [
        (number, line)
        for number, line in enumerate(text.split("\n"), 1)
        if line.strip(DELIMITERS + ' "') and not line.lstrip('"').startswith("sep=")
    ][:HEADER_LINES_MAX]


def find_header(
    text: str, fits: typing.Callable[[list[str]], object]
) -> tuple[str, int] | None:
    """Returns the delimiter and number of the first line that `fits`."""
    for number, line in filled_lines(text):
        for delimiter in DELIMITERS:
            if fits([c.strip().strip(' "') for c in line.split(delimiter)]):
                return delimiter, number
    return None


class Table(typing.NamedTuple):
    """A whole table, as it was saved."""

    header: list[str]
    rows: list[tuple[int, list[str]]]  # (line, cells), as wide as the header
    remark: str
    titles: list[str]  # the header in English and lower case: translations.py
    delimiter: str = ","
    too_wide: int = 0  # the first line with a filled cell beyond the header, or 0

    def column(self, *names: str) -> int:
        """Returns the index of the first of `names` in `titles`, or -1."""
        return next((self.titles.index(n) for n in names if n in self.titles), -1)


def read_table(path: str, known: set[str]) -> Table:
    """Reads the table whose header has a `known` title (English, lower case).
    Lines above the header are skipped."""
    with open(path, "rb") as file:
        table = table_in(path, file.read(), known)
    mention(table.remark)
    return table


def table_in(path: str, data: bytes, known: set[str]) -> Table:
    """Like read_table(), for data in memory. The caller mentions the table's remark,
    unless it is an old copy that the user cannot save again."""
    text, remark = text_and_remark(path, data, SAVE_AS)
    found = find_header(text, lambda cells: known & {*translations.english(cells)})
    if found is None:
        raise Fatal(
            f"{path}: found no header line; it needs one of these "
            f"columns: {', '.join(sorted(known))}"
        )
    (_, header), *rows = [
        row for row in split(path, text, found[0]) if row[0] >= found[1]
    ]
    return Table(
        header,
        [(at, (row + [""] * len(header))[: len(header)]) for at, row in rows],
        remark,
        translations.titles_of(header, [row for _, row in rows]),
        found[0],
        next((at for at, row in rows if any(row[len(header) :])), 0),
    )


def first_delimiter(text: str) -> str:
    first = "".join(line for _, line in filled_lines(text))
    return next((c for c in first if c in DELIMITERS), ",")


def lines(path: str, titles: set[str]) -> list[tuple[int, list[str]]]:
    """Reads (line, cells) from a table whose header is optional. If a header
    has one of `titles`, that column is moved to the front."""
    with open(path, "rb") as file:
        text = decode(path, file.read())
    delimiter, header = find_header(
        text, lambda cells: titles & {*map(str.lower, cells)}
    ) or (first_delimiter(text), 0)
    rows = dict(split(path, text, delimiter))
    at = next(
        (i for i, title in enumerate(rows.get(header, ())) if title.lower() in titles),
        0,
    )
    return [
        (line, cells[at:] + cells[:at])
        for line, cells in rows.items()
        if line > header and not cells[0].startswith("sep=")
    ]


def header_with(text: str, columns: list[str]) -> tuple[str, int] | None:
    """Returns the delimiter and number of the first line that has these columns."""
    return find_header(text, lambda cells: {*columns} <= {*map(str.lower, cells)})


def has_columns(path: str, columns: list[str]) -> bool:
    with open(path, "rb") as file:
        text = decode(path, file.read())
    return header_with(text, columns) is not None


def layout(path: str, title: str) -> tuple[list[str], str]:
    """Returns the lower-case titles of the header that has `title`, and the file's
    delimiter. There are no titles if the file or that header is missing."""
    if not os.path.exists(path):
        return [], ","
    with open(path, "rb") as file:
        text = decode(path, file.read())
    found = header_with(text, [title])
    if found is None:
        return [], first_delimiter(text)
    delimiter, number = found
    header = dict(split(path, text, delimiter))[number]
    return [cell.strip(' "').lower() for cell in header], delimiter


def read(path: str, columns: list[str], optional: str = "") -> list[Row]:
    """Reads the rows below a header that has `columns` in any order. Returns
    them with lower-case keys. optional: a last column that rows may omit."""
    with open(path, "rb") as file:
        text = decode(path, file.read())
    found = header_with(text, columns)
    if found is None:
        wanted = f"the first line must be {','.join(columns)}"
        for number, first in filled_lines(text):
            raise Fatal(f"{path}:{number}: {wanted}; it is {first[:80]!r}")
        raise Fatal(f"{path}:1: the file is empty; {wanted}")
    delimiter = found[0]
    (_, header), *below = [
        row for row in split(path, text, delimiter) if row[0] >= found[1]
    ] or [(0, [])]
    names = [title.strip(' "').lower() for title in header]
    if not {*columns} <= {*names}:
        raise Fatal(f"{path}:{found[1]}: a quotation mark is misplaced")
    rows = []
    for line, cells in below:
        if {*names[len(cells) :]} <= {optional, ""}:
            cells += [""] * (len(names) - len(cells))
        if len(cells) < len(names) or any(cells[len(names) :]):
            hint = (
                ""
                if delimiter != "," or len(cells) < len(names)
                else '; a cell with a comma in it needs quotation marks: "2,5"'
            )
            raise Fatal(
                f"{path}:{line}: expected {len(names)} cells, found "
                f"{len(cells)}{hint}"
            )
        rows.append(Row(line, {c: cells[names.index(c)] for c in names if c}))
    return rows
