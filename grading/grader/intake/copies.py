"""Finds submissions that have the same files as the handout, as the reference
or as one another."""
from __future__ import annotations

import collections
from collections.abc import Sequence
from typing import TYPE_CHECKING

from grading.results.identical import HANDOUT, REFERENCE, notes
from handout import regions

if TYPE_CHECKING:
    from grading.grader.intake.intake import Submission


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
