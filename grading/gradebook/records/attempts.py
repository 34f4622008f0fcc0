"""Reads the attempts that were received, but are not graded."""
import os
from collections.abc import Iterable
from typing import Any

from grading.results import results
from grading.results.results import Result, Seen
from grading.support.errors import Fatal
from grading.support.storage import read_json

BEGUN = "begun.json"  # the attempts that were received but are not graded
# The fields that identify an attempt, its authors and its time.
IDENTITY = (
    "name",
    "student",
    "id",
    "people",
    "path",
    "names",
    "hash",
    "uploaded",
    "late",
    "seen",
    "history",
)


def from_identity(identity: dict[str, Any]) -> Result:
    attempt = Result(**{key: identity[key] for key in IDENTITY if key in identity})
    attempt.keys = results.keys_of(attempt.people)
    attempt.seen = Seen(*attempt.seen)
    return attempt


def recorded(out: str, lab: str) -> list[Result]:
    """Returns the attempts in begun.json. Those that an earlier release
    recorded have no hash."""
    path = os.path.join(out, BEGUN)
    try:
        begun = read_json(path)
        if begun is None or begun["lab"] != lab:
            return []
        by_name = [
            Result(name, student, id_, people=people, keys=results.keys_of(people))
            for name, (student, id_, people) in begun["submissions"].items()
        ]
        return by_name + [from_identity(row) for row in begun.get("attempts", [])]
    except (ValueError, TypeError, KeyError, AttributeError) as error:
        raise Fatal(
            f"{path} is damaged ({error!r}): delete it and grade the downloads again"
        ) from None


def waiting(out: str, lab: str, stored: Iterable[Result]) -> list[Result]:
    """Returns the recorded attempts that are not among the stored ones."""
    attempts = recorded(out, lab)
    if not attempts:
        return []
    names = {result.label: result.name for result in stored}

    def is_graded(attempt: Result) -> bool:
        if attempt.hash:
            return attempt.label in names
        return attempt.name in names.values()

    return [attempt for attempt in attempts if not is_graded(attempt)]
