"""Reads a table that a person has edited and saved.

Excel alone saves CSV in four ways: UTF-8 with a byte order mark, UTF-16 with
tabs, the Windows code page, and semicolons where the decimal sign is a comma.
All four are accepted. For other files, the error says how to save them.
"""
import codecs
import csv
import io
import os
import re
import typing

from grading.formats import translations
from grading.support.errors import Fatal

SAVE_AS = 'save it as "CSV UTF-8 (comma delimited)"'
WORKBOOKS = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")  # .xlsx and .ods; .xls
DELIMITERS = ",;\t"
HEADER_LINES_MAX = 20  # people put a title above a table
# Encloses a table that was copied from Markdown.
FENCE = re.compile(r"(`{3,}|~{3,}) *\w*")


class Row(typing.NamedTuple):
    line: int  # the row's first line in the file, from 1
    cells: dict[str, str]


def decode(path: str, data: bytes) -> tuple[str, str]:
    """Returns the text, and a warning if the encoding was guessed."""
    if data.startswith(WORKBOOKS):
        raise Fatal(f"{path} is a workbook or a zip file, not a CSV file: {SAVE_AS}")
    remark = ""
    try:
        if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
            text = data.decode("utf-16")
        elif data[1:2] == b"\0":
            text = data.decode("utf-16-le")
        elif data[:1] == b"\0":
            text = data.decode("utf-16-be")
        else:
            text = data.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        if error.encoding.startswith("utf-16"):
            raise Fatal(
                f"{path} is truncated, or is not a text file: {SAVE_AS}"
            ) from None
        text = decode_windows(path, data)
        remark = (
            f"{path} is not UTF-8 and was read as Windows-1252; if "
            f"accents look wrong, {SAVE_AS}"
        )
    if any(c < " " and c not in "\t\r\n" for c in set(text)):
        raise Fatal(f"{path} is not a text file: {SAVE_AS}")
    return text.replace("\r\n", "\n").replace("\r", "\n"), remark


def decode_windows(path: str, data: bytes) -> str:
    """Decodes Windows-1252. Refuses a file that is mostly UTF-8: it is damaged
    or mixes encodings, so no encoding would read it correctly."""
    mixed = data.decode(errors="surrogateescape")
    wrong = [i for i, c in enumerate(mixed) if "\udc80" <= c <= "\udcff"]
    line = mixed.count("\n", 0, wrong[0]) + 1
    if sum(c > "\x7f" for c in mixed) > 2 * len(wrong):
        raise Fatal(
            f"{path}:{line}: this line is not UTF-8, unlike other "
            f"lines: retype its accents and {SAVE_AS}"
        )
    try:
        return data.decode("windows-1252")
    except UnicodeDecodeError:
        raise Fatal(
            f"{path}:{line}: this line is neither UTF-8 nor Windows-1252: {SAVE_AS}"
        ) from None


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

    def column(self, *names: str) -> int:
        """Returns the index of the first of `names` in `titles`, or -1."""
        return next((self.titles.index(n) for n in names if n in self.titles), -1)


def read_table(path: str, known: set[str]) -> Table:
    """Reads the table whose header has a `known` title (English, lower case).
    Lines above the header are skipped."""
    with open(path, "rb") as file:
        return table_in(path, file.read(), known)


def table_in(path: str, data: bytes, known: set[str]) -> Table:
    """Like read_table(), for data in memory."""
    text, remark = decode(path, data)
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
    )


def first_delimiter(text: str) -> str:
    first = "".join(line for _, line in filled_lines(text))
    return next((c for c in first if c in DELIMITERS), ",")


def lines(path: str, titles: set[str]) -> list[tuple[int, list[str]]]:
    """Reads (line, cells) from a table whose header is optional. If a header
    has one of `titles`, that column is moved to the front."""
    with open(path, "rb") as file:
        text, _ = decode(path, file.read())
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
        text, _ = decode(path, file.read())
    return header_with(text, columns) is not None


def layout(path: str, title: str) -> tuple[list[str], str]:
    """Returns the lower-case titles of the header that has `title`, and the file's
    delimiter. There are no titles if the file or that header is missing."""
    if not os.path.exists(path):
        return [], ","
    with open(path, "rb") as file:
        text, _ = decode(path, file.read())
    found = header_with(text, [title])
    if found is None:
        return [], first_delimiter(text)
    delimiter, number = found
    header = dict(split(path, text, delimiter))[number]
    return [cell.strip(' "').lower() for cell in header], delimiter


def read(path: str, columns: list[str], optional: str = "") -> tuple[list[Row], str]:
    """Reads the rows below a header that has `columns` in any order. Returns
    them with lower-case keys, and a warning if the encoding was guessed.
    optional: a last column that rows may omit."""
    with open(path, "rb") as file:
        text, remark = decode(path, file.read())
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
    return rows, remark
