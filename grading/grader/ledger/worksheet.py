"""Finds extensions in Moodle's grading worksheet.

Moodle adds an extension to the status, in the teacher's language:

    Submitted for grading - Extension granted until: Monday, 12 October 2026, ...

If the assignment has user or group overrides, three columns follow the status:
each student's first day, due date and cut-off date.
"""
import collections
import datetime
import re

from grading.grader.formats import datetimes
from grading.grader.formats.class_list import ClassList
from grading.grader.formats.people import cells_of, first_of
from grading.grader.formats.spreadsheet import Table

YEAR = re.compile(r"(?<!\d)\d{4}(?!\d)")  # no other part of a status has one
WORD = re.compile(r"[^\s:\uff1a]+")


def extensions(worksheet: ClassList) -> dict[str, str]:
    """Returns the text of each student's extension, by uid."""
    table = worksheet.table
    due_column = due_date_column(table)
    granted, due_dates = {}, {}
    for uid, person in worksheet.rows.items():
        _, row = table.rows[person.row]
        if due_column >= 0:
            due_dates[uid] = row[due_column]
        status = first_of(cells_of(table, row, "status"))
        for part in re.split(r" - |\n", status):
            if YEAR.search(part):
                granted[uid] = part.strip()
    return overridden(due_dates) | granted


def due_date_column(table: Table) -> int:
    """Finds the column by its position if its title is translated; or -1."""
    status, following = table.column("status"), table.column("group", "grade")
    if "due date" not in table.titles and status >= 0 and following == status + 4:
        return status + 2
    return table.column("due date")


def overridden(due_dates: dict[str, str]) -> dict[str, str]:
    """Returns the due dates that differ from the most common one. Of equally
    common dates, the earliest is the class's."""
    counts = collections.Counter(due_dates.values())
    usual = min(counts, key=lambda t: (-counts[t], datetimes.seconds(t)), default="")
    return {
        uid: text
        for uid, text in due_dates.items()
        if text != usual and YEAR.search(text)
    }


def end_of(text: str, zone: datetime.tzinfo | None) -> datetime.datetime | None:
    """Parses the date that ends an extension's text; None if it is not understood."""
    for word in WORD.finditer(text):
        if end := datetimes.moment(text[word.start() :], zone):
            return end
    return None
