"""Grades a deadline's stored submissions again, with a new edition.

Each result names its edition, so an interrupted correction goes on with the
results that still have an old one.
"""
import argparse
import os

from grading.grader.commands import grade_class
from grading.grader.commands.replay import CHECKS
from grading.grader.formats.term_settings import Deadline, Term
from grading.grader.intake.intake import Submission
from grading.grader.intake.lab_releases import Lab
from grading.grader.scoring import class_scores, grading_dir, results
from grading.grader.scoring.results import Result
from grading.grader.term import editions, publish
from grading.grader.term.editions import Edition
from grading.support import workbench


class Stored(Submission):
    """A submission as its result has it; the download is not needed."""

    def __init__(self, result: Result, lab: Lab) -> None:
        for field in ("name", "path", "student", "id", "date", "uploaded",
                      "late", "missing", "renamed", "ignored", "people",
                      "rejected", "release_why", "identical", "hash"):
            setattr(self, field, getattr(result, field))
        self.notes = result.notes[:result.intake_notes]
        self.files = results.complete(result).files
        self.lab, self.others = lab, set()


def outdated(deadline: Deadline, edition: Edition) -> list[Result]:
    parts = set(publish.parts_of(deadline, edition))
    release = edition.release
    return [result for result in
            results.load_brief(deadline.out, deadline.number).values()
            if result.release != release or set(result.parts) != parts]


def rehearsal(out: str) -> str:
    """A copy of a grading directory that shares its runs."""
    copy = f"{out}/dry-run"
    workbench.remove(copy)
    workbench.copy(out, copy, [
        name for name in (*class_scores.FILES, "students", "results.json",
                          "key", "machine", "options")
        if os.path.exists(f"{out}/{name}")])
    os.makedirs(f"{out}/runs", exist_ok=True)
    os.symlink("../runs", f"{copy}/runs")
    return copy


def chosen(term: Term, edition: Edition,
           args: argparse.Namespace) -> dict[str, set[str]]:
    """The submissions that --memory and --search name, if these are given. A
    name need not occur at each of the lab's deadlines."""
    given = {check: getattr(args, check) for check in CHECKS
             if getattr(args, check) is not None}
    if not given:
        return {}
    lab = editions.lab_of(term, edition)
    stored: list[Submission] = [
        Stored(result, lab)
        for each in term.deadlines_of(term.lab(edition.name))
        for result in results.load_brief(each.out, each.number).values()]
    return {check: {s.name for s in grade_class.chosen(check, whom, stored)}
            for check, whom in given.items()}


def regrade(deadline: Deadline, edition: Edition, args: argparse.Namespace,
            whom: dict[str, set[str]]) -> int:
    """The exit status. A check that is not in `whom` goes to the submissions
    that had it."""
    old = outdated(deadline, edition)
    if not old:
        return 0
    print(f"\nlab {deadline.name}:")
    lab = editions.lab_of(deadline.term, edition)
    checks = {check: ",".join(
        r.name for r in old
        if (r.name in whom[check] if check in whom else check in r.checks))
        or "none" for check in CHECKS}
    call = argparse.Namespace(**{
        **vars(args), **checks, "lab": deadline.number, "names": "",
        "parts": ",".join(deadline.parts) or "all",
        "release": None, "part": None, "skip": None, "key": None})
    with grading_dir.lock(deadline.out):
        try:
            return grade_class.Grading(
                call, rehearsal(deadline.out) if args.dry_run
                else deadline.out, editions.Pinned(lab),
                [Stored(result, lab) for result in old]).grade()
        finally:
            workbench.remove(f"{deadline.out}/dry-run")
