"""Reads overrides.csv and manual.csv, in which the instructor sets points.

DIR/overrides.csv changes the points that the tests give:

    who,action,points,test,reason
    ann,set,6,each word is counted,right but for its order
    Red,subtract,10%,,no report

    who      a student, a team or a submission (student_names.py), or * for everyone
    action   set, add, subtract, excuse or comment
    points   a number without a sign, since spreadsheet programs drop a plus
    test     a test or a part; if it is empty, the row is about the total

The columns `by` and `date` are optional.

DIR/manual.csv has points that no test gives, such as for style:

    student,style (10),oral exam (20),comment
    ann,8,17,clear names

In a term, course.toml defines the items and their maximums. An empty cell does not mean
0: the student's total stays unknown.
"""
import dataclasses
import os
import re

from grading.formats import spreadsheet
from grading.gradebook.scoring.grades import ManualEntry
from grading.gradebook.scoring.overrides import EXCUSED, Override
from grading.gradebook.scoring.spelling import normalize
from grading.gradebook.settings.term_settings import Deadline
from grading.gradebook.settings.toml_table import nearest_hint
from grading.support.errors import Fatal

OVERRIDES_FILE = "overrides.csv"
OVERRIDE_COLUMNS = ["who", "action", "points", "test", "reason"]
MANUAL_FILE = "manual.csv"
EVERYONE = "*"  # in the column `who`
# The Override.sign of each action. A comment adds 0 points.
SIGN_OF_ACTION = {
    "set": "",
    "add": "+",
    "subtract": "-",
    "excuse": EXCUSED,
    "comment": "+",
}
NUMBER = r"\d+(?:[.,]\d+)?"
# Matches "2.5", "10%" and "45 of 100".
POINTS_CELL = re.compile(
    rf"(?P<amount>{NUMBER})\s*(?:(?P<percent>%)|of\s+(?P<out_of>{NUMBER}))?"
)
# Matches a column's title in manual.csv: "style" or "style (10)".
ITEM_TITLE = re.compile(rf"(?P<name>.*?)\s*(?:\((?P<maximum>{NUMBER})\))?", re.DOTALL)


def parse_number(text: str) -> float:
    """Converts a NUMBER, which may have a decimal comma."""
    return float(text.replace(",", "."))


# --- overrides.csv -----------------------------------------------------------


@dataclasses.dataclass
class OverridesFile:
    """The contents of overrides.csv."""

    path: str = ""
    overrides: list[Override] = dataclasses.field(default_factory=list)


def read_overrides(directory: str) -> OverridesFile:
    """Reads overrides.csv in a grading directory. A missing file counts as empty."""
    path = f"{directory}/{OVERRIDES_FILE}"
    if not os.path.exists(path):
        return OverridesFile(path)
    rows = spreadsheet.read(path, OVERRIDE_COLUMNS)
    overrides = [parse_override(f"{path}:{row.line}", row.cells) for row in rows]
    return OverridesFile(path, overrides)


def parse_override(location: str, cells: dict[str, str]) -> Override:
    """Parses a row. Raises Fatal, naming the cell, if the row is unclear."""
    if not cells["who"]:
        raise Fatal(f"{location}: the student is missing")
    if not cells["reason"]:
        raise Fatal(f"{location}: the reason is missing")
    action = cells["action"].casefold()
    if action not in SIGN_OF_ACTION:
        raise Fatal(
            f'{location}: action "{cells["action"]}": '
            f'expected {", ".join(SIGN_OF_ACTION)}'
        )
    override = Override(
        location,
        student=cells["who"],
        test="" if cells["test"].lower() == "all" else cells["test"],
        sign=SIGN_OF_ACTION[action],
        reason=cells["reason"],
        by=cells.get("by", ""),
        date=cells.get("date", ""),
    )
    check_scope(override, action)
    if action not in ("excuse", "comment"):
        return with_points(override, cells["points"])
    if cells["points"]:
        raise Fatal(
            f'{location}: points "{cells["points"]}": "{action}" takes no points'
        )
    return override


def check_scope(override: Override, action: str) -> None:
    """Raises Fatal if the action cannot apply to the override's test or students."""
    if action == "excuse" and (override.test or override.student == EVERYONE):
        raise Fatal(
            f"{override.location}: an excuse covers a whole deadline: name "
            "one student or team, and leave the test empty"
        )
    if override.test and action != "set":
        raise Fatal(
            f'{override.location}: test "{override.test}": '
            f'"{action}" applies only to the total: '
            'leave the test empty, or use "set"'
        )


def with_points(override: Override, text: str) -> Override:
    """Returns a copy of the override, with the points that the text of its cell
    gives."""
    match = POINTS_CELL.fullmatch(text)
    # Only an adjustment may be a percentage.
    if match is None or (match["percent"] and not override.sign):
        examples = "2.5, 1 of 10 or 10%" if override.sign else "2.5 or 45 of 100"
        raise Fatal(
            f'{override.location}: points "{text}": '
            f"expected a number such as {examples}"
        )
    amount = parse_number(match["amount"])
    if not match["out_of"]:
        return override._replace(amount=amount, is_percent=bool(match["percent"]))
    out_of = parse_number(match["out_of"])
    if amount > out_of or not out_of:
        raise Fatal(
            f'{override.location}: points "{text}": expected at most the maximum'
        )
    return override._replace(amount=amount, out_of=out_of)


# --- manual.csv --------------------------------------------------------------


def parse_item_title(
    path: str, title: str, deadline: Deadline | None
) -> tuple[str, float]:
    """Returns the item that a column of manual.csv is for, and the item's maximum."""
    match = ITEM_TITLE.fullmatch(title)
    assert match is not None
    name = match["name"]
    maximum = parse_number(match["maximum"]) if match["maximum"] else None
    if deadline is not None:
        return item_of_deadline(path, title, name, maximum, deadline)
    if maximum is None:
        raise Fatal(f'{path}: column "{title}" needs its maximum: "{title} (10)"')
    return name, maximum


def item_of_deadline(
    path: str, title: str, name: str, maximum: float | None, deadline: Deadline
) -> tuple[str, float]:
    """Returns the item of course.toml that a column stands for, and its maximum. The
    title must be the item's name, alone or with its maximum: "style (10)". Raises Fatal
    if no item matches."""
    for item, item_maximum in deadline.manual_maximums.items():
        if normalize(item) == normalize(title):
            return item, item_maximum
        if normalize(item) == normalize(name) and maximum == item_maximum:
            return item, item_maximum
    raise Fatal(
        f'{path}: column "{title}" is not in {deadline.key}.manual '
        f"of {deadline.term.path}" + nearest_hint(title, deadline.manual_maximums)
    )


def parse_manual_points(location: str, item: str, text: str, maximum: float) -> float:
    """Parses a cell of manual.csv."""
    if not re.fullmatch(NUMBER, text) or parse_number(text) > maximum:
        raise Fatal(
            f'{location}: {item} "{text}": expected a number from 0 to {maximum:g}'
        )
    return parse_number(text)


def parse_manual_row(
    path: str, row: spreadsheet.Row, deadline: Deadline | None
) -> tuple[dict[str, float], ManualEntry]:
    """Returns the maximum of each of a row's items, and the row's entry."""
    cells = dict(row.cells)
    entry = ManualEntry(
        location=f"{path}:{row.line}",
        student=cells.pop("student"),
        points={},
        comment=cells.pop("comment", ""),
    )
    if entry.comment.isdigit():
        raise Fatal(
            f"{entry.location}: the comment is only a number: write "
            "decimals as 6.5, or add a word to the comment"
        )
    maximums = {}
    for title, text in cells.items():
        item, maximum = parse_item_title(path, title, deadline)
        maximums[item] = maximum
        if text:
            entry.points[item] = parse_manual_points(
                entry.location, item, text, maximum
            )
    return maximums, entry


def read_manual(
    directory: str, deadline: Deadline | None
) -> tuple[dict[str, float], list[ManualEntry]]:
    """Returns each item's maximum, and the file's rows."""
    path = os.path.join(directory, MANUAL_FILE)
    maximums = dict(deadline.manual_maximums) if deadline else {}
    if not os.path.exists(path):
        return maximums, []
    rows = spreadsheet.read(path, ["student"], "comment")
    entries = []
    for row in rows:
        row_maximums, entry = parse_manual_row(path, row, deadline)
        maximums.update(row_maximums)
        entries.append(entry)
    return maximums, entries
