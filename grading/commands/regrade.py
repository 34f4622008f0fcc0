"""Stores graded attempts without losing earlier results, and detects a wrong lab."""
import dataclasses
import os
from collections.abc import Iterable

from grading.gradebook.records.attempts import identity_of, placeholder_result
from grading.grader import results_v1
from grading.grader.intake.intake import NO_FILES, Submission
from grading.grader.intake.lab_releases import Lab
from grading.results import evidence, results
from grading.results.results import Result
from grading.support.errors import Fatal


def check_lab(lab: Lab, submissions: list[Submission]) -> None:
    """Raises Fatal if the submissions have only files of another lab. Otherwise, a
    wrong lab number would give every student 0."""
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


def warning_about_other_lab(out: str, lab: str) -> str:
    """Returns a warning if this directory has another lab's reports, or else ""."""
    reported = results.summary(out).get("lab", lab)
    if reported == lab:
        return ""
    return (
        f"the reports of lab {lab} replace those of lab {reported} in {out}: "
        f'"grading/grade report {reported} --out {out}" restores them; another '
        "--out keeps both"
    )


# --- storing attempts --------------------------------------------------------


def is_unjudged(result: Result) -> bool:
    """Returns whether the attempt could not be read, or its evidence is not
    complete."""
    return result.rejected is not None or bool(evidence.gaps(result))


def is_same_grading(old: Result, new: Result) -> bool:
    """Returns whether the old results cover all tests and checks of the new grading."""
    if (old.release, old.tests) != (new.release, new.tests):
        return False
    return set(new.checks) <= set(old.checks) and not new.hidden_log


def why_not_judged_again(old: Result, new: Result) -> str:
    """Returns why this machine failed to judge an attempt that was judged before.
    Returns "" if the new result may replace the old one."""
    if is_unjudged(old):
        return ""
    if new.rejected is not None:
        return new.rejected
    if not is_same_grading(old, new):
        return ""
    reasons = [
        outcome.why
        for outcome in new.outcomes.values()
        if outcome.word == "infrastructure"
    ]
    if evidence.gaps(new):
        reasons += [omission.why for omission in new.omitted if omission.withholds]
    if not old.unchecked:
        reasons += new.unchecked
    return reasons[0] if reasons else ""


def keep(out: str, new: Result) -> None:
    """Stores an attempt. If this machine could not judge it, its earlier
    results are kept."""
    path = results.file_of(out, new)
    old = results.load_one(path) if os.path.exists(path) else None
    if old is not None and (reason := why_not_judged_again(old, new)):
        note = f"not graded again: {reason}"
        if note not in old.notes:
            old.notes.append(note)
        new = dataclasses.replace(old, seen=new.seen)
    results.save(out, results.renewed(old, new))


def keep_old_labels(out: str, lab: str, submissions: Iterable[Submission]) -> None:
    """Gives an unreadable upload the hash that an earlier release has stored for it, so
    that it does not become a second attempt. Those releases gave all unreadable uploads
    the same hash."""
    unreadable = [submission for submission in submissions if not submission.files]
    if not unreadable:
        return
    stored = map(results.from_json, results_v1.read(out))
    labels = {result.label for result in stored}
    if results.are_in(out):  # a dry run must not convert format version 1
        labels |= {result.label for result in results.each_of(out, lab)}
    for submission in unreadable:
        if (
            placeholder_result(identity_of(submission) | {"hash": NO_FILES}).label
            in labels
        ):
            submission.hash = NO_FILES
