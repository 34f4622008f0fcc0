"""Grades a deadline's stored submissions again, with a new edition.

Each result names its edition, so an interrupted correction resumes with the
results that still have an old one.
"""
import argparse
import dataclasses
import os

from grading.grader.commands import grade_class
from grading.grader.commands.replay import CHECKS
from grading.grader.formats.term_settings import Deadline, Term
from grading.grader.intake.intake import Submission
from grading.grader.intake.lab_releases import Lab
from grading.grader.records import results
from grading.grader.records.results import Result
from grading.grader.reports import changes
from grading.grader.scoring import class_scores, overrides, roster
from grading.grader.term import editions, publish
from grading.grader.term.editions import Edition
from grading.support import workbench


class Stored(Submission):
    """A submission rebuilt from its stored result, without the download."""

    def __init__(self, result: Result, lab: Lab) -> None:
        for field in (
            "name",
            "path",
            "student",
            "id",
            "date",
            "uploaded",
            "late",
            "missing",
            "renamed",
            "ignored",
            "people",
            "rejected",
            "release_why",
            "identical",
            "hash",
            "names",
            "seen",
        ):
            setattr(self, field, getattr(result, field))
        self.notes = result.notes[: result.intake_notes]
        self.files = results.complete(result).files
        self.lab, self.others, self._earlier = lab, set(), None


def outdated(deadline: Deadline, edition: Edition) -> list[Result]:
    parts = set(publish.parts_of(deadline, edition))
    release = edition.release
    return [
        result
        for result in results.load_brief(deadline.out, deadline.number).values()
        if result.release != release or set(result.parts) != parts
    ]


def maximum(result: Result, line: overrides.Line) -> float:
    """Returns the maximum points of the tests that an override covers."""
    return sum(
        test.points
        for test in result.tests
        if overrides.plain(line.test)
        in map(
            overrides.plain, ("", f"part {test.part}", *overrides.names_of_test(test))
        )
    )


def check_overrides(term: Term, edition: Edition) -> list[str]:
    """Raises Fatal if an override does not fit the new edition. Returns a
    warning for each override whose maximum changes."""
    said = {}
    for each in term.deadlines_of(term.lab(edition.name)):
        parts = publish.parts_of(each, edition)
        tests = [
            results.Test(t["suite"], t["name"], t["part"], t["points"])
            for t in edition.graded
            if t["part"] in parts
        ]
        old = results.load_brief(each.out, each.number).values()
        by_label = {result.label: result for result in old}
        book = class_scores.Ledger(each.out).book_of(
            each.out,
            each.number,
            [
                dataclasses.replace(result, tests=tests, parts=parts, outcomes={})
                for result in old
            ],
        )
        for grade in book.checked().grades.values() if old else ():
            new = grade.counted and grade.counted.attempt
            for kind, _, where, line in grade.decisions:
                if kind != "override" or line.sign or not line.amount or not new:
                    continue
                was = maximum(by_label.get(new.label, next(iter(old))), line)
                if was != (now := maximum(new.result, line)):
                    said[where] = (
                        f"{where}: check its {line.points} points"
                        f": the tests now give {now:g}, not {was:g}"
                    )
    return list(said.values())


def rehearsal(out: str) -> str:
    """Copies a grading directory for a dry run; the copy shares its runs."""
    copy = f"{out}/dry-run"
    workbench.remove(copy)
    workbench.copy(
        out,
        copy,
        [
            name
            for name in (
                *class_scores.FILES,
                "students",
                "results.json",
                "key",
                "machine",
                "options",
                roster.FILE,
                changes.FILE,
            )
            if os.path.exists(f"{out}/{name}")
        ],
    )
    os.makedirs(f"{out}/runs", exist_ok=True)
    os.symlink("../runs", f"{copy}/runs")
    return copy


def chosen(
    term: Term, edition: Edition, args: argparse.Namespace
) -> dict[str, set[str]]:
    """Returns the submissions that --memory and --search select, if given. A
    name need not occur in every deadline of the lab."""
    given = {
        check: getattr(args, check)
        for check in CHECKS
        if getattr(args, check) is not None
    }
    if not given:
        return {}
    lab = editions.lab_of(term, edition)
    stored: list[Submission] = [
        Stored(result, lab)
        for each in term.deadlines_of(term.lab(edition.name))
        for result in results.load_brief(each.out, each.number).values()
    ]
    return {
        check: {s.name for s in grade_class.chosen(check, whom, stored)}
        for check, whom in given.items()
    }


def regrade(
    deadline: Deadline,
    edition: Edition,
    args: argparse.Namespace,
    whom: dict[str, set[str]],
) -> int:
    """Returns the exit status. A check that is not in `whom` runs on the
    submissions that had it before."""
    old = outdated(deadline, edition)
    if not old:
        return 0
    print(f"\nlab {deadline.name}:")
    lab = editions.lab_of(deadline.term, edition)
    checks = {
        check: ",".join(
            r.name
            for r in old
            if (r.name in whom[check] if check in whom else check in r.checks)
        )
        or "none"
        for check in CHECKS
    }
    call = argparse.Namespace(
        **{
            **vars(args),
            **checks,
            "lab": deadline.number,
            "names": "",
            "parts": ",".join(deadline.parts) or "all",
            "release": None,
            "batch": None,
            "skip": None,
            "key": None,
            "reveal": None,
        }
    )
    try:
        return grade_class.Grading(
            call,
            rehearsal(deadline.out) if args.dry_run else deadline.out,
            editions.Pinned(lab),
            [Stored(result, lab) for result in old],
        ).grade()
    finally:
        workbench.remove(f"{deadline.out}/dry-run")
