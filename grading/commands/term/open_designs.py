"""Keeps a term from publishing a design while students still work out their own.

An open variant, such as 4-open, withholds the guided variant's files (`replaces` in
lab.json). The handouts of other assignments have some of these files, since they build
on the guided solution.
"""
import datetime
from collections.abc import Iterable

from grading.formats import datetimes
from grading.gradebook.settings.term_settings import Deadline, Term
from grading.support.errors import Fatal
from handout import assignments, labs, owned, tree


def design_among(paths: Iterable[str], open_name: str) -> list[str]:
    """Returns the paths that an open variant withholds from its students."""
    number, _ = assignments.NAMES[open_name]
    withheld = tree.FIRST[int(number)].logs[labs.OPEN].absent
    return sorted(path for path in paths if owned.matches(path, withheld))


def is_still_due(deadline: Deadline) -> bool:
    """Returns whether work that is handed in now would be on time."""
    now = datetime.datetime.now(datetime.timezone.utc)
    return deadline.late_rules.days_late(deadline.due, now) == 0


def refuse_early(term: Term, name: str, new_paths: set[str]) -> None:
    """Raises Fatal if the handout of the lab `name` would reveal a design that is still
    due. `new_paths` are its files that students have not received yet."""
    for deadline in reversed(term.deadlines):  # the last one says how long to wait
        open_name = deadline.lab.name
        if open_name == name or open_name not in assignments.OPEN:
            continue
        design = design_among(new_paths, open_name)
        if design and is_still_due(deadline):
            headers = [path for path in design if path.endswith(".h")]
            raise Fatal(
                f"the handout of lab {name} shows the design that lab {open_name} asks "
                f"for, as in {(headers or design)[0]}: hand it out after "
                f"{datetimes.said(deadline.due)} ({deadline.key}.due in {term.path})"
            )
