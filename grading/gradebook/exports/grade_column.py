"""Finds the roster's column for a lab's points, and reads and formats its cells.

The roster is the table of the class that the instructor downloads from the course
system (LMS). Moodle calls it a worksheet, and has one for each assignment, with a
column "Grade". Other systems have one table with a column for each assignment, such as
Canvas's "Lab 2 (4711)". There, the column must have the lab's name, or the title that
the instructor gives with --column.
"""
import html
import re

from grading.formats import people
from grading.formats.columns import Use, titles
from grading.formats.spreadsheet import Table
from grading.formats.submission_names import system_of
from grading.gradebook.exports.import_formats import (
    MAXIMUM_ROW_LABEL,
    UNGRADED_STATUS,
    ImportFormat,
)
from grading.gradebook.ledger.book import Book
from grading.gradebook.scoring.points import Score, format_number
from grading.gradebook.settings import term_settings
from grading.support.errors import Fatal

# Brightspace and Blackboard write an assignment's maximum into its column's title.
# Blackboard's "up to 20" is a calculated column, "20 Letter" holds no points, and the
# meaning of "1,000" depends on the language.
MAXIMUM_IN_TITLE = re.compile(
    r"MaxPoints:([\d.,]+)|\[[^\[\]]*: (\d+(?:[.,]\d\d?)?)(?: Score| Puntuación)?\]"
)
# What Brightspace, Blackboard and Canvas add to an assignment's name.
TITLE_END = r"( Points Grade( <.*>)?|( \[[^\[\]]*:[^\[\]]*\])? ?([(|]\d+\)?)?)"
CANVAS_ID = re.compile(r" ?\(\d+\)$")  # ends the title of an assignment
ZERO = "0.00"  # as normalize_cell() writes it
DECIMAL_COMMA = re.compile(r"\d,\d\d?$")  # as in 37,50


# --- cells -------------------------------------------------------------------


def parse_number(cell: str) -> float | None:
    """Returns the number in a cell, or None. The last comma or point counts as the
    decimal separator."""
    if not re.fullmatch(r"[\d.,]*\d", cell):
        return None
    *groups, last_group = re.split("[.,]", cell)
    if not groups:
        return float(last_group)
    return float(f"{''.join(groups)}.{last_group}")


def normalize_cell(cell: str) -> str:
    """Returns a form of a cell that survives an import and a download: a number with
    two decimals, or a text's letters and digits. Canvas adds digits to numbers, and
    Moodle changes the whitespace in comments."""
    points = parse_number(cell)
    if points is None:
        return re.sub(r"\W", "", html.unescape(cell))
    return f"{points:.2f}"


def is_ungraded_attempt(cell: str) -> bool:
    """Returns whether a cell has a status such as Blackboard's "Needs Grading"."""
    return UNGRADED_STATUS.fullmatch(cell) is not None


def without_status(cell: str) -> str:
    """Returns a cell without the status of an ungraded attempt."""
    status = UNGRADED_STATUS.fullmatch(cell)
    if status is None:
        return cell
    return status[1] or ""  # the 30 in "Needs Grading(30)"


class GradeColumn:
    """The column that gets a lab's points, with the roster's table around it."""

    def __init__(self, table: Table, index: int, creation_notice: str = "") -> None:
        self.table = table
        self.index = index  # of the column in the table
        # If the roster lacked the column: the message that tells the instructor so.
        self.creation_notice = creation_notice
        self.title = table.header[index]
        self.rows = [row for _, row in table.rows]
        self.maximum_row = self._find_maximum_row()  # Canvas has one
        # The index of Moodle's column "Maximum grade"; negative if there is none.
        self.maximum_column = table.column(*titles(Use.MAXIMUM))
        self.has_decimal_comma = self._has_decimal_comma()

    def _find_maximum_row(self) -> list[str] | None:
        """Returns Canvas's row "Points Possible", or None."""
        for row in self.rows:
            if row[0].casefold() == MAXIMUM_ROW_LABEL.strip().casefold():
                return row
        return None

    def _has_decimal_comma(self) -> bool:
        """Returns whether the roster writes numbers as 37,50 rather than 37.50."""
        cells = [row[self.index] for row in self.rows]
        if self.maximum_column >= 0:
            cells += [row[self.maximum_column] for row in self.rows]
        return any(DECIMAL_COMMA.search(cell) for cell in cells)

    def maximum(self, row: list[str]) -> float | None:
        """Returns the assignment's maximum in the roster, or None if absent."""
        in_title = MAXIMUM_IN_TITLE.search(self.title)
        if in_title:
            return parse_number(in_title[1] or in_title[2])
        if self.maximum_column >= 0:
            return parse_number(row[self.maximum_column])
        if self.maximum_row:
            return parse_number(self.maximum_row[self.index])
        return None

    def shows_rounded(self, row: list[str], points: str, cell: str) -> bool:
        """Returns whether the cell is these points, rounded. Moodle shows grades with
        as many decimals as their maximum."""
        exact, rounded = parse_number(points), parse_number(cell)
        if self.maximum_column < 0 or exact is None or rounded is None:
            return False
        # The group is the maximum's decimals; the empty alternative always matches.
        decimals = re.search(r"[.,](\d+)$|$", row[self.maximum_column])
        assert decimals is not None
        last_digit = 10 ** -len(decimals[1] or "")  # 0.01 for a maximum of 40.00
        # Rounding changes half a digit; the rest allows for floating-point error.
        return bool(abs(exact - rounded) < 0.5001 * last_digit)

    def format_score(self, row: list[str], score: Score) -> str:
        """Returns the cell for a score: its total, scaled to the roster's maximum, or
        "" if the total is unknown. The cell has no thousands separators, which Canvas
        would read as decimal points."""
        maximum, total = self.maximum(row), score.total
        if maximum and score.maximum and total is not None:
            total *= maximum / score.maximum
        if self.has_decimal_comma:
            return format_number(total).replace(".", ",")
        return format_number(total)


# --- finding the column ------------------------------------------------------


def roster_table(book: Book, lms: ImportFormat) -> Table:
    """Returns the roster's table. Raises Fatal if there is no roster, or if it does not
    come from this LMS."""
    remedy = f"{lms.how_to_download}, and pass it with --roster"
    roster = book.people.current_roster
    if roster is None:
        raise Fatal(f"there is no roster: {remedy}")
    table = roster.table
    if table.column(*lms.id_columns) < 0:
        raise Fatal(f'{roster.path} has no column "{lms.id_columns[0]}": {remedy}')
    for title in lms.required_columns:
        if table.column(title) < 0:
            raise Fatal(f'{roster.path} has no column "{title}": {remedy}')
    if lms.is_worksheet and not book.people.own_roster:
        raise Fatal(
            f"lab {book.name} needs its own roster: {remedy} "
            f"to grading/grade report {book.name}"
        )
    return table


def lab_pattern(lab: str) -> str:
    """Returns the pattern of a deadline's name, such as "Lab 1, part A" for 1-a."""
    name = lab.replace("-", r"[ _,:-]*(part )?")
    return rf"\blab(oratory)?[ _-]*0*{name}\b"


def mentions_lab(title: str, book: Book) -> bool:
    return bool(re.search(lab_pattern(book.name), title, re.IGNORECASE))


def title_pattern(book: Book, requested_title: str) -> str:
    """Returns the pattern of the titles of the lab's column.

    lab   requested_title   matches, for example
    2     ""                "Lab 2 (4711)", "laboratory_02", "Lab 2: WORDS OF ITS TITLE"
    2     "Paxos"           "Paxos (4711)", "Paxos Points Grade <...>"
    2     "4711"            "Paxos (4711)", "Paxos |4711"
    """
    if requested_title:
        literal = re.escape(requested_title)
        return rf"{literal}{TITLE_END}|.*[(|]{literal}\)?"
    words = "|".join(re.findall(r"\w+", default_title(book).partition(": ")[2]))
    return rf"{lab_pattern(book.name)}(\W+({words})\b)*\)?{TITLE_END}"


def default_title(book: Book) -> str:
    """Returns a title such as "Lab 1-a: MapReduce"."""
    return next((result.title for result, _ in book.scored), f"Lab {book.lab}")


def assignment_titles(table: Table, lms: ImportFormat) -> list[str]:
    """Returns the titles of the columns that could take points."""
    # The titles of the columns that describe the student, such as names and ids.
    student_columns = {*people.KNOWN, *people.FIRST, "section", "notes"}
    return [
        title
        for title, english_title in zip(table.header, table.titles)
        if english_title not in student_columns and not lms.ignores(title)
    ]


def find_column_index(
    table: Table, lms: ImportFormat, book: Book, requested_title: str, option: str
) -> int | None:
    """Returns the index of the lab's column, or None if the roster has none.

    requested_title: the column's title, or the id in that title; "" to search for the
    lab's name.
    option: the option or setting to name in error messages.

    Raises Fatal if the requested column is missing, or if several columns match.
    """
    pattern = re.compile(title_pattern(book, requested_title), re.IGNORECASE)
    matching = [title for title in table.header if pattern.fullmatch(title)]
    usable = [title for title in matching if not lms.ignores(title)]
    if len(usable) > 1:
        choices = '" or "'.join(usable)
        raise Fatal(
            f'the column of lab {book.name} may be "{choices}": name one with '
            f"{option}, by its title or its number"
        )
    if usable:
        return table.header.index(usable[0])
    for title in filter(lms.ignores, table.header):
        is_meant = title in matching or mentions_lab(title, book)
        if is_meant and CANVAS_ID.search(title):
            raise Fatal(
                f'Canvas ignores "{title}" because it looks like a '
                "total: rename the assignment, and export again"
            )
    if requested_title:
        choices = '", "'.join(assignment_titles(table, lms))
        raise Fatal(
            f"{option} {requested_title}: the roster has no such column; "
            f'its columns are "{choices}"'
        )
    return None


def add_grade_column(table: Table, book: Book, option: str) -> GradeColumn:
    """Returns a new column for the lab, in a copy of the roster. The importer creates
    an assignment from such a column."""
    title = default_title(book)
    wider_table = table._replace(
        header=[*table.header, title],
        titles=[*table.titles, title.lower()],
        rows=[(line, [*row, ""]) for line, row in table.rows],
    )
    notice = (
        f"the roster has no column for lab {book.name}: importing the file "
        f'creates the assignment "{title}"; {option} names an existing one'
    )
    return GradeColumn(wider_table, len(table.header), notice)


def check_graded_in_points(book: Book, column: GradeColumn) -> None:
    """Raises Fatal unless a Moodle assignment is graded in points. Otherwise, Moodle
    would read the points as the name of a step on a scale."""
    if all(column.maximum(row) is None for row in column.rows):
        raise Fatal(
            f"lab {book.name}: the worksheet has no maximum grade, so Moodle expects a "
            'scale or no grade: set the assignment\'s grade type to "Point", and '
            "download the worksheet again"
        )


def check_maximum(lms: ImportFormat, column: GradeColumn) -> None:
    """Raises Fatal if the points cannot be scaled. If Canvas's roster has no maximum,
    the import file sets it."""
    is_unset = not column.maximum_row or not column.maximum_row[column.index]
    has_maximum = any(column.maximum(row) is not None for row in column.rows)
    if not has_maximum and not (lms.has_maximum_row and is_unset):
        raise Fatal(
            f'the maximum of the column "{column.title}" cannot be read: choose a '
            "column that shows points, not letters or percentages, and "
            f"{lms.how_to_download} in English"
        )


def check_not_of_other_deadline(book: Book, title: str, option: str) -> None:
    """Raises Fatal if --column has chosen a column that is named after another deadline
    of the term."""
    if option != "--column" or book.deadline is None or mentions_lab(title, book):
        return
    for other in book.deadline.term.deadlines:
        if re.search(lab_pattern(other.name), title, re.IGNORECASE):
            raise Fatal(
                f'--column: "{title}" is named after lab {other.name}; if it is right, '
                f"set {book.deadline.key}.column in {term_settings.FILE}"
            )


def may_have_column(table: Table, lms: ImportFormat, book: Book) -> bool:
    """Returns whether Canvas may have the lab's assignment under another title."""
    if any(system_of(result.path) == "Canvas" for result, _ in book.scored):
        return True
    return any(mentions_lab(title, book) for title in assignment_titles(table, lms))


def find_grade_column(
    lms: ImportFormat, book: Book, requested_title: str
) -> GradeColumn:
    """Returns the roster's column for the lab's points, or raises Fatal.

    requested_title: the value of --column, or "".
    """
    table = roster_table(book, lms)
    if lms.is_worksheet:
        index = None
        if requested_title:
            index = find_column_index(table, lms, book, requested_title, "--column")
        column = GradeColumn(table, index or table.column("grade"))
        check_graded_in_points(book, column)
        return column
    option = "--column"
    if book.deadline and not requested_title:
        option = f"{term_settings.FILE}'s {book.deadline.key}.column"
        requested_title = book.deadline.column
    index = find_column_index(table, lms, book, requested_title, option)
    if index is not None:
        column = GradeColumn(table, index)
        check_maximum(lms, column)
        check_not_of_other_deadline(book, column.title, option)
        return column
    if lms.creates_assignments and not may_have_column(table, lms, book):
        return add_grade_column(table, book, option)
    choices = '", "'.join(assignment_titles(table, lms))
    raise Fatal(
        f'the roster has no column "Lab {book.name}": name the column with {option}; '
        f'its columns are "{choices}"'
    )
