"""Stores attempts as they are graded, and notes those that still wait."""
import contextlib
import dataclasses
import json
import os
from collections.abc import Iterable
from typing import TYPE_CHECKING

from grading.grader.base.errors import Fatal
from grading.grader.judging.runs import read_json
from grading.grader.judging.trees import write_whole
from grading.grader.records import results
from grading.grader.records.results import Result

if TYPE_CHECKING:
    from grading.grader.intake.intake import Submission
    from grading.grader.intake.lab_releases import Lab

BEGUN = "begun.json"  # the submissions that are still to be graded


def check_lab(lab: "Lab", submissions: list["Submission"]) -> None:
    """Stops if the lab number is wrong, before every student gets 0."""
    others = sorted({name for each in submissions for name in each.others})
    if others and not any(each.files for each in submissions):
        number = others[-1].removeprefix("lab").partition("-")[0]
        raise Fatal(
            f"no submission has a file of {lab.folder}/: they belong "
            f"to lab {number} (grading/grade {number} ...)"
        )


def other_lab(out: str, lab: str) -> str:
    """Returns a warning if this directory has another lab's reports."""
    found = results.summary(out)
    other = found.get("lab", lab) if found else lab
    return (
        ""
        if other == lab
        else (
            f"the reports of lab {lab} replace those of lab {other} in {out}: "
            f'"grading/grade report {other} --out {out}" restores them; another '
            "--out keeps both"
        )
    )


# --- storing attempts --------------------------------------------------------


def unjudged(result: Result) -> bool:
    return result.rejected is not None or any(
        outcome.word == "infrastructure" for outcome in result.outcomes.values()
    )


def keep(out: str, new: Result) -> None:
    """Stores an attempt. If this machine could not judge it, its earlier
    results are kept."""
    path = results.file_of(out, new)
    old = results.load_one(path) if os.path.exists(path) else None
    if old and unjudged(new) and not unjudged(old) and not new.hidden_log:
        note = "not graded again: " + (
            new.rejected or "the reference failed " "on this machine, too"
        )
        old.notes += [note] * (note not in old.notes)
        new = dataclasses.replace(old, seen=new.seen)
    results.save(out, results.renewed(old, new))


# --- interrupted grading -----------------------------------------------------


def begin(out: str, lab: str, submissions: list["Submission | Result"]) -> None:
    """Records the submissions that await grading, so that reports do not list
    their authors as having handed in nothing."""
    if not submissions:
        with contextlib.suppress(FileNotFoundError):
            os.remove(os.path.join(out, BEGUN))
        return
    write_whole(
        os.path.join(out, BEGUN),
        json.dumps(
            {
                "lab": lab,
                "submissions": {
                    each.name: [each.student, each.id, each.people]
                    for each in submissions
                },
            }
        ).encode(),
    )


def waiting(out: str, lab: str, graded: Iterable[str]) -> list[Result]:
    """Returns the submissions that still await grading."""
    found = read_json(os.path.join(out, BEGUN))
    if found is None or found["lab"] != lab:
        return []
    done = set(graded)
    return [
        Result(name, student, id_, people=people, keys=results.keys_of(people))
        for name, (student, id_, people) in found["submissions"].items()
        if name not in done
    ]
