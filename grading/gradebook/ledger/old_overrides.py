"""Translates the old form of overrides.csv, which versions up to 8.0 used.

point_files.py recognizes the old form by its header, and has each row translated:

    student,test,points,reason,by,date
    ann,each word is counted,6,right but for its order,ta,2026-01-09
    only bob,,-10%,no report,ta,2026-01-09

The old form has no `action` column. The `points` cell says what a row does:

    points        action in today's form
    6             set
    +5, -10%      add, subtract
    excused       excuse
    (empty)       comment

A student's row changes the whole team, unless it is an excuse or begins with "only".
Teammates' rows with the same points and reason apply once.

Read next: scoring/old_form_doubts.py, which finds the rows that this form makes
ambiguous.
"""
import re

from grading.gradebook.scoring.overrides import EXCUSED
from grading.support.errors import Fatal

COLUMNS = ["student", "test", "points", "reason", "by", "date"]
ONLY = re.compile(r"only\s+(.+)", re.IGNORECASE | re.DOTALL)
ACTION_OF_SIGN = {"+": "add", "-": "subtract", "\N{MINUS SIGN}": "subtract"}

Cells = dict[str, str]  # one row, by the columns' titles


def to_new_form(location: str, cells: Cells) -> Cells:
    """Returns a row's cells in the new form. The `who` cell keeps any "only". Raises
    Fatal if the old form does not allow the row's points."""
    action, points = action_and_points(cells["points"])
    is_percent = points.endswith("%")
    is_plain_number = action == "set" and not is_percent
    names_a_test = cells["test"].lower() not in ("", "all")
    if names_a_test and action != "excuse" and not is_plain_number:
        raise Fatal(
            f'{location}: points "{cells["points"]}": a test takes a plain number; '
            "+, - and % apply only to the total (no test)"
        )
    if action == "set" and is_percent:
        raise Fatal(f'{location}: points "{points}": write -{points} or +{points}')
    return cells | {"who": cells["student"], "action": action, "points": points}


def action_and_points(text: str) -> tuple[str, str]:
    """Splits a `points` cell into its action and its unsigned number."""
    if not text:
        return "comment", ""
    if text.casefold() in (EXCUSED, "ex"):
        return "excuse", ""
    if text[0] in ACTION_OF_SIGN:
        return ACTION_OF_SIGN[text[0]], text[1:]
    return "set", text


def from_new_form(cells: Cells, is_for_one_member: bool) -> Cells:
    """Returns the old form of a row whose action is "set" or "excuse", so that a
    suggested row fits the instructor's file."""
    if cells["action"] == "excuse":
        return cells | {"student": cells["who"], "points": EXCUSED}
    if is_for_one_member:
        return cells | {"student": f"only {cells['who']}"}
    return cells | {"student": cells["who"]}


def single_member(student: str) -> str:
    """Returns the NAME in "only NAME", or ""."""
    match = ONLY.fullmatch(student)
    return match[1] if match else ""
