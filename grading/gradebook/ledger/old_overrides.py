"""Translates the form of overrides.csv of versions 8.0 and earlier.

    student,test,points,reason,by,date
    ann,each word is counted,6,right but for its order,ta,2026-01-09
    only bob,,-10%,no report,ta,2026-01-09

In this form, the points say what a row does: a plain number sets them, -10, +5 and
-10% adjust the total, "excused" excuses, and an empty cell only shows the reason.
A student's row changes the whole team, unless it is an excuse or begins with "only".
Teammates' rows with the same points and reason apply once.

Read next: scoring/old_rows.py, which finds the rows that this form makes ambiguous.
"""
import re

from grading.gradebook.scoring.overrides import EXCUSED
from grading.support.errors import Fatal

COLUMNS = ["student", "test", "points", "reason", "by", "date"]
ONLY = re.compile(r"only\s+(.+)", re.IGNORECASE | re.DOTALL)
ACTION_OF_SIGN = {"+": "add", "-": "subtract", "\u2212": "subtract"}

Cells = dict[str, str]  # by column


def to_new_form(location: str, cells: Cells) -> Cells:
    """Returns a row's cells in the new form. The `who` cell keeps any "only"."""
    action, points = action_and_points(cells["points"])
    if cells["test"].lower() not in ("", "all") and action != "excuse":
        if action != "set" or points.endswith("%"):
            raise Fatal(
                f'{location}: points "{cells["points"]}": a test takes a plain number; '
                "+, - and % apply only to the total (no test)"
            )
    if action == "set" and points.endswith("%"):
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
    """Returns the old form of a row whose action is "set" or "excuse"."""
    if cells["action"] == "excuse":
        return cells | {"student": cells["who"], "points": EXCUSED}
    if is_for_one_member:
        return cells | {"student": f"only {cells['who']}"}
    return cells | {"student": cells["who"]}


def single_member(student: str) -> str:
    """Returns the NAME in "only NAME", or ""."""
    match = ONLY.fullmatch(student)
    return match[1] if match else ""
