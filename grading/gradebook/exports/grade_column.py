"""Finds the roster's column for a lab, and reads and formats its cells."""
import html
import re

from grading.formats import people
from grading.formats.columns import Use, titles
from grading.formats.spreadsheet import Table
from grading.gradebook.exports.import_formats import POSSIBLE, UNGRADED, System
from grading.gradebook.ledger.book import Book
from grading.gradebook.scoring.points import Score, format_number
from grading.gradebook.settings import term_settings
from grading.support.errors import Fatal

MAXIMUM_IN_TITLE = re.compile(r"(?:MaxPoints:|Total Pts: )([\d.,]+)")
CANVAS_ID = re.compile(r" ?\(\d+\)$")  # ends the title of an assignment
DECIMAL_COMMA = re.compile(r"\d,\d\d?$")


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


def normalized(cell: str) -> str:
    """Returns a form of a cell that survives an import and a download: a number with
    two decimals, or a text's letters and digits. Canvas adds digits to numbers, and
    Moodle changes the whitespace in comments."""
    points = parse_number(cell)
    if points is None:
        return re.sub(r"\W", "", html.unescape(cell))
    return f"{points:.2f}"


def is_ungraded_attempt(cell: str) -> bool:
    """Returns whether a cell has a status such as Blackboard's "Needs Grading"."""
    return UNGRADED.fullmatch(cell) is not None


def grade_in(cell: str) -> str:
    """Returns a cell without the status of an ungraded attempt."""
    status = UNGRADED.fullmatch(cell)
    if status is None:
        return cell
    return status[1] or ""


class Sheet:
    """A roster, and the column in it that the points go to."""

    def __init__(self, table: Table, column: int, remark: str = "") -> None:
        self.table = table
        self.column = column
        self.remark = remark  # for the instructor, if the column is new
        self.title = table.header[column]
        self.rows = [row for _, row in table.rows]
        self.maximum_row = self._find_maximum_row()  # Canvas has one
        self.maximum_column = table.column(*titles(Use.MAXIMUM))  # Moodle has one
        self.has_decimal_comma = self._has_decimal_comma()

    def _find_maximum_row(self) -> list[str] | None:
        for row in self.rows:
            if row[0].casefold() == POSSIBLE.strip().casefold():
                return row
        return None

    def _has_decimal_comma(self) -> bool:
        cells = [row[self.column] for row in self.rows]
        if self.maximum_column >= 0:
            cells += [row[self.maximum_column] for row in self.rows]
        return any(DECIMAL_COMMA.search(cell) for cell in cells)

    def maximum(self, row: list[str]) -> float | None:
        """Returns the assignment's maximum in the roster, or None if absent."""
        in_title = MAXIMUM_IN_TITLE.search(self.title)
        if in_title:
            return parse_number(in_title[1])
        if self.maximum_column >= 0:
            return parse_number(row[self.maximum_column])
        if self.maximum_row:
            return parse_number(self.maximum_row[self.column])
        return None

    def shows_rounded(self, row: list[str], points: str, cell: str) -> bool:
        """Returns whether the cell is these points, rounded. Moodle shows grades with
        as many decimals as their maximum."""
        exact, rounded = parse_number(points), parse_number(cell)
        if self.maximum_column < 0 or exact is None or rounded is None:
            return False
        decimals = re.search(r"[.,](\d+)$|$", row[self.maximum_column])
        assert decimals is not None
        last_digit = 10 ** -len(decimals[1] or "")  # 0.01 for a maximum of 40.00
        return bool(abs(exact - rounded) < 0.5001 * last_digit)

    def points(self, row: list[str], score: Score) -> str:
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


def roster_table(book: Book, system: System) -> Table:
    """Returns the roster's table. Raises Fatal if there is no roster, or if it does not
    come from this LMS."""
    remedy = f"{system.source}, and pass it with --roster"
    class_list = book.people.current_roster
    if class_list is None:
        raise Fatal(f"there is no roster: {remedy}")
    table = class_list.table
    if table.column(*system.keys) < 0:
        raise Fatal(f'{class_list.path} has no column "{system.keys[0]}": {remedy}')
    for title in system.needed:
        if table.column(title) < 0:
            raise Fatal(f'{class_list.path} has no column "{title}": {remedy}')
    if system.is_worksheet and not book.people.own_roster:
        raise Fatal(
            f"lab {book.name} needs its own roster: {remedy} "
            f"to grading/grade report {book.name}"
        )
    return table


def title_pattern(lab: str, wanted: str) -> str:
    """Returns the pattern of the titles that may be the lab's column."""
    if not wanted:
        name = lab.replace("-", r"[ _,:-]*(part )?")  # "Lab 1, part A" for 1-a
        return rf".*\blab(oratory)?[ _-]*0*{name}\b.*"
    literal = re.escape(wanted)
    brightspace_title = rf"{literal} Points Grade( <.*>)?"
    title_with_any_id = rf"{literal}(( \[.*\])? ?[(|]\d+\)?)?"
    any_title_with_id = rf".*[(|]{literal}\)?"
    return f"{brightspace_title}|{title_with_any_id}|{any_title_with_id}"


def assignment_titles(table: Table, system: System) -> list[str]:
    """Returns the titles of the columns that could take points."""
    about_people = {*people.KNOWN, *people.FIRST, "section", "notes"}
    return [
        title
        for title, english in zip(table.header, table.titles)
        if english not in about_people and not system.ignores(title)
    ]


def find_column(
    table: Table, system: System, lab: str, wanted: str, option: str
) -> int | None:
    """Returns the index of the lab's column, or None if the roster has none.

    wanted: the column's title, or the id in that title; "" to search for the lab's
    name. Raises Fatal if a wanted column is missing, or if several columns match.
    option: the setting to name in error messages.
    """
    pattern = re.compile(title_pattern(lab, wanted), re.IGNORECASE)
    matching = [title for title in table.header if pattern.fullmatch(title)]
    usable = [title for title in matching if not system.ignores(title)]
    if len(usable) > 1:
        choices = '" or "'.join(usable)
        raise Fatal(
            f'lab {lab} may be "{choices}": name one with {option}, by its title '
            "or its number"
        )
    if usable:
        return table.header.index(usable[0])
    for title in matching:
        if CANVAS_ID.search(title):
            raise Fatal(
                f'Canvas ignores "{title}" because it looks like a '
                "total: rename the assignment, and export again"
            )
    if wanted:
        choices = '", "'.join(assignment_titles(table, system))
        raise Fatal(
            f"{option} {wanted}: the roster has no such column; "
            f'its columns are "{choices}"'
        )
    return None


def with_new_column(table: Table, book: Book, option: str) -> Sheet:
    """Returns the roster with a new column for the lab, from which the importer creates
    an assignment."""
    title = next((result.title for result, _ in book.scored), f"Lab {book.lab}")
    wider = table._replace(
        header=[*table.header, title],
        titles=[*table.titles, title.lower()],
        rows=[(line, [*row, ""]) for line, row in table.rows],
    )
    remark = (
        f"the roster has no column for lab {book.name}: importing the file "
        f'creates the assignment "{title}"; {option} names an existing one'
    )
    return Sheet(wider, len(table.header), remark)


def checked_worksheet(book: Book, sheet: Sheet) -> Sheet:
    """Returns the sheet, or raises Fatal if its assignment is not graded in points.
    Moodle would read points as the name of a step on a scale."""
    if all(sheet.maximum(row) is None for row in sheet.rows):
        raise Fatal(
            f"lab {book.name}: the worksheet has no maximum grade, so Moodle expects a "
            'scale or no grade: set the assignment\'s grade type to "Point", and '
            "download the worksheet again"
        )
    return sheet


def sheet_for(system: System, book: Book, wanted: str) -> Sheet:
    """Returns the roster with the lab's column. `wanted` is the value of --column."""
    table = roster_table(book, system)
    if system.is_worksheet:
        column = None
        if wanted:
            column = find_column(table, system, book.name, wanted, "--column")
        return checked_worksheet(book, Sheet(table, column or table.column("grade")))
    option = "--column"
    if book.deadline and not wanted:
        option = f"{term_settings.FILE}'s {book.deadline.key}.column"
        wanted = book.deadline.column
    column = find_column(table, system, book.name, wanted, option)
    if column is not None:
        return Sheet(table, column)
    if system.creates_assignments:
        return with_new_column(table, book, option)
    raise Fatal(
        f'roster.csv: no column title contains "lab {book.name}": '
        f"name the column with {option}"
    )
