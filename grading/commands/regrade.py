"""Stores attempts as they are graded, and notes those that still wait."""
import contextlib
import dataclasses
import json
import os
from collections.abc import Iterable
from typing import Any

from grading.gradebook.records.attempts import (
    BEGUN,
    IDENTITY,
    from_identity,
    recorded,
    waiting,
)
from grading.grader import results_v1
from grading.grader.intake.intake import NO_FILES, Submission
from grading.grader.intake.lab_releases import Lab
from grading.results import evidence, results
from grading.results.results import Result
from grading.support.errors import Fatal
from grading.support.storage import write_whole


def check_lab(lab: Lab, submissions: list[Submission]) -> None:
    """Stops if the lab number is wrong, before every student gets 0."""
    if any(submission.files for submission in submissions):
        return
    other_labs = {name for submission in submissions for name in submission.others}
    if not other_labs:
        return
    number = max(other_labs).removeprefix("lab").partition("-")[0]
    raise Fatal(
        f"no submission has a file of {lab.folder}/: they belong "
        f"to lab {number} (grading/grade {number} ...)"
    )


def other_lab(out: str, lab: str) -> str:
    """Returns a warning if this directory has another lab's reports."""
    reported = results.summary(out).get("lab", lab)
    if reported == lab:
        return ""
    return (
        f"the reports of lab {lab} replace those of lab {reported} in {out}: "
        f'"grading/grade report {reported} --out {out}" restores them; another '
        "--out keeps both"
    )


# --- storing attempts --------------------------------------------------------


def unjudged(result: Result) -> bool:
    """Whether the attempt could not be read, or its evidence is not complete."""
    return result.rejected is not None or bool(evidence.gaps(result))


def is_same_grading(old: Result, new: Result) -> bool:
    """Whether the old results answer all that the new grading has asked."""
    if (old.release, old.tests) != (new.release, new.tests):
        return False
    return set(new.checks) <= set(old.checks) and not new.hidden_log


def why_setback(old: Result, new: Result) -> str:
    """Says why this machine failed to judge an attempt that was judged before; ""
    if it did not."""
    if unjudged(old):
        return ""
    if new.rejected is not None:
        return new.rejected
    if not is_same_grading(old, new):
        return ""
    reasons = [one.why for one in new.outcomes.values() if one.word == "infrastructure"]
    if evidence.gaps(new):
        reasons += [omission.why for omission in new.omitted if omission.withholds]
    if not old.unchecked:
        reasons += new.unchecked
    return reasons[0] if reasons else ""


def whole_history(out: str, new: Result) -> list[str]:
    history = list(new.history)
    for waited in recorded(out, new.lab):
        if waited.label == new.label:
            history += [time for time in waited.history if time not in new.history]
    return history


def keep(out: str, new: Result) -> None:
    """Stores an attempt. If this machine could not judge it, its earlier
    results are kept."""
    path = results.file_of(out, new)
    old = results.load_one(path) if os.path.exists(path) else None
    if old is not None and (reason := why_setback(old, new)):
        note = f"not graded again: {reason}"
        if note not in old.notes:
            old.notes.append(note)
        new = dataclasses.replace(old, seen=new.seen)
    if old is None:  # it may have waited, with the history of another download
        new = dataclasses.replace(new, history=whole_history(out, new))
    results.save(out, results.renewed(old, new))


def keep_old_labels(out: str, lab: str, submissions: Iterable[Submission]) -> None:
    """Earlier releases gave all unreadable uploads one hash. An upload that they
    stored gets it again, or it would be a second attempt."""
    unreadable = [submission for submission in submissions if not submission.files]
    if not unreadable:
        return
    stored = map(results.from_json, results_v1.read(out))
    labels = {result.label for result in stored}
    if results.are_in(out):  # a dry run must not convert format version 1
        labels |= {result.label for result in results.each_of(out, lab)}
    for submission in unreadable:
        if dataclasses.replace(ungraded(submission), hash=NO_FILES).label in labels:
            submission.hash = NO_FILES


# --- attempts that are not graded yet ----------------------------------------


def identity_of(attempt: Submission | Result) -> dict[str, Any]:
    return {field: getattr(attempt, field) for field in IDENTITY}


def ungraded(submission: Submission | Result) -> Result:
    """Returns a Result without outcomes that has the submission's label."""
    return from_identity(identity_of(submission))


def begin(out: str, lab: str, submissions: Iterable[Submission | Result]) -> None:
    """Replaces the record of the attempts that await grading. Without it, a
    report would count an older attempt of their authors, or none."""
    by_label: dict[str, Result] = {}
    by_name: dict[str, list[object]] = {}
    for attempt in map(ungraded, submissions):
        if attempt.hash:
            label = attempt.label
            by_label[label] = results.renewed(by_label.get(label), attempt)
        else:  # an earlier release recorded it, by name only
            by_name[attempt.name] = [attempt.student, attempt.id, attempt.people]
    for attempt in by_label.values():
        by_name.pop(attempt.name, None)

    path = os.path.join(out, BEGUN)
    if not by_label and not by_name:
        with contextlib.suppress(FileNotFoundError):
            os.remove(path)
        return
    attempts = [identity_of(attempt) for attempt in by_label.values()]
    begun = {"lab": lab, "submissions": by_name, "attempts": attempts}
    write_whole(path, json.dumps(begun).encode())


def still_waiting(out: str, lab: str) -> list[Result]:
    """Like waiting(), for the attempts that are stored in `out` now."""
    return waiting(out, lab, results.each_of(out, lab))


def finish(out: str, lab: str) -> None:
    """Removes the graded attempts from the record, so that deleting a stored
    attempt does not make it wait again."""
    begin(out, lab, still_waiting(out, lab))


def receive_again(out: str, lab: str, submissions: Iterable[Submission]) -> None:
    """Notes what a download says about the stored attempts that arrive again.
    They do not count as waiting, so an interrupted grading would otherwise hide
    a late mark that is gone, another upload in the history, or that a student
    went back to earlier files."""
    arrived = {attempt.label: attempt for attempt in map(ungraded, submissions)}
    stored = results.load_brief(out, lab).values()
    others = [result.seen.last for result in stored if result.label not in arrived]
    latest_other = max(others, default=0)
    for result in stored:
        again = arrived.get(result.label)
        if again is None:
            continue
        noted = dataclasses.replace(result, late=again.late, history=again.history)
        if result.seen.last < latest_other < again.seen.last:
            noted.seen = again.seen
        noted = results.renewed(result, noted)
        if noted != result:
            results.save(out, noted)
