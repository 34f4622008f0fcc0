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


def is_reference(submission: Submission) -> bool:
    solutions = (submission.lab.solution, submission.lab.solved)
    return any(is_copy(submission.files, files) for files in solutions)


def compare(submissions: Sequence[Submission]) -> None:
    """Marks identical submissions, and copies of handout or reference."""
    with_files = [submission for submission in submissions if submission.files]
    by_hash: dict[str, list[str]] = collections.defaultdict(list)
    for submission in with_files:
        by_hash[submission.hash].append(submission.name)
    for submission in with_files:
        others = [name for name in by_hash[submission.hash] if name != submission.name]
        if is_copy(submission.files, submission.lab.owned):
            submission.identical = [HANDOUT]
        elif is_reference(submission):
            submission.identical = [REFERENCE, *others]
        else:
            submission.identical = others
        submission.notes += notes(submission)


def notes(work: Work) -> list[str]:
    """Returns notes for a gradebook row; other tables use groups()."""
    others = [name for name in work.identical if name not in NOTES]
    remarks = [note for what, note in NOTES.items() if what in work.identical]
    if others:
        remarks.append(f"identical to {first(others)}")
    return remarks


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
