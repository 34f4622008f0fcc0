"""Finds submissions that have the same files as the handout, as the reference
or as one another."""
from __future__ import annotations

import collections
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Protocol, TypeVar

from grading.grader.formats.file_tree import first
from handout import regions

if TYPE_CHECKING:
    from grading.grader.intake.intake import Submission

HANDOUT, REFERENCE = "the handout", "the reference"
NOTES = {
    HANDOUT: "identical to the handout: nothing is solved",
    REFERENCE: "identical to the reference solution",
}


class Work(Protocol):
    """A submission, or its result."""

    hash: str
    identical: list[str]


W = TypeVar("W", bound=Work)


def compare(submissions: Sequence[Submission]) -> None:
    """Marks identical submissions, and copies of handout or reference."""
    by_hash: dict[str, list[str]] = collections.defaultdict(list)
    for each in submissions:
        if each.files:
            by_hash[each.hash].append(each.name)
    for each in (s for s in submissions if s.files):
        if is_copy(each.files, each.lab.owned):
            each.identical = [HANDOUT]
        else:
            each.identical = [
                *[REFERENCE]
                * any(
                    is_copy(each.files, files)
                    for files in (each.lab.solution, each.lab.solved)
                ),
                *(name for name in by_hash[each.hash] if name != each.name),
            ]
        each.notes += notes(each)


def notes(work: Work) -> list[str]:
    """Returns notes for a gradebook row; other tables use groups()."""
    others = [name for name in work.identical if name not in NOTES]
    return [note for what, note in NOTES.items() if what in work.identical] + [
        f"identical to {first(others)}"
    ] * bool(others)


def groups(works: Iterable[W]) -> list[tuple[str, list[W]]]:
    """Returns (title, members) for each group of identical, nonempty work."""
    found: dict[str, list[W]] = {what: [] for what in NOTES}
    for work in works:
        found.setdefault(
            next((what for what in NOTES if what in work.identical), work.hash), []
        ).append(work)
    return [
        (f"identical to {key}" if key in NOTES else "the same files", group)
        for key, group in found.items()
        if len(group) >= (1 if key in NOTES else 2)
    ]


def is_copy(files: dict[str, bytes], of: dict[str, bytes]) -> bool:
    """Ignores the solution marks, which only the reference has."""
    return all(
        path in of and bare(data) == bare(of[path]) for path, data in files.items()
    )


def bare(data: bytes) -> list[str]:
    return [
        line.rstrip()
        for line in data.decode(errors="replace").split("\n")
        if not regions.ANY_MARK.search(line)
    ]
