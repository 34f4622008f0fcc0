"""Grades a deadline's stored submissions again, with a new edition.

Each result names its edition, so an interrupted correction resumes with the
results that still have an old one.
"""
import argparse
import dataclasses
import os
from collections.abc import Collection, Iterator

from grading.commands import grade_class, selection
from grading.commands.term import editions, publish
from grading.commands.term.editions import Edition
from grading.gradebook.ledger import term_ledger
from grading.gradebook.ledger.book import Book
from grading.gradebook.records import attempts, journal
from grading.gradebook.reports import shown_grades
from grading.gradebook.scoring import grades, overrides
from grading.gradebook.settings.term_settings import Deadline, Term
from grading.grader.intake.intake import Submission
from grading.grader.intake.lab_releases import Lab
from grading.grader.judging.checker import CHECKS
from grading.results import evidence, results
from grading.results.results import UPGRADED, Result
from grading.support import shares, workbench


class StoredSubmission(Submission):
    """A submission rebuilt from its stored result, without the download.

    `replaced` are the releases that an upgrade has replaced, as
    editions.replaced_releases() returns them.
    """

    def __init__(
        self, result: Result, lab: Lab, replaced: Collection[str] = ()
    ) -> None:
        for field in (
            "name",
            "path",
            "student",
            "id",
            "date",
            "uploaded",
            "history",
            "late",
            "renamed",
            "ignored",
            "people",
            "rejected",
            "has_obstacle",
            "release_why",
            "substitute",
            "identical",
            "hash",
            "names",
            "seen",
        ):
            setattr(self, field, getattr(result, field))
        self.notes = result.notes[: result.intake_notes]
        self.files = results.complete(result).files
        self.lab = lab
        self.missing = sorted(lab.owned.keys() - self.files) if self.files else []
        if result.release in replaced and result.built:
            self.substitute = UPGRADED
        self.others = set()
        self._earlier = None


def needs_another_try(result: Result) -> bool:
    """Returns whether a failure of the machine has left tests without a result, so that
    repeating the correction should run them."""
    if result.rejected is not None or result.hidden_log:
        return False
    return bool(evidence.gaps(result)) and not evidence.why_foreign(result)


def outdated(
    deadline: Deadline, edition: Edition, include_retries: bool = False
) -> list[Result]:
    """Returns the results that were graded with other tests, points or parts than the
    edition's. With `include_retries`, also returns those that need another try."""
    parts = set(publish.parts_of(deadline, edition))
    release = edition.release
    return [
        result
        for result in attempts.load(deadline.directory, deadline.lab_number).graded
        if result.release != release
        or set(result.parts) != parts
        or (include_retries and needs_another_try(result))
    ]


def covers(line: overrides.Override, test: results.Test) -> bool:
    """Returns whether an override is for this test, its part, or the total."""
    # An override of the total has "" as its test.
    names = ["", f"part {test.part}", *overrides.names_of_test(test)]
    return overrides.normalize(line.test) in map(overrides.normalize, names)


def maximum(result: Result, line: overrides.Override) -> float:
    """Returns the maximum points of the tests that an override covers."""
    return shares.total(test.points for test in result.tests if covers(line, test))


def grades_with(
    edition: Edition, deadline: Deadline, old: list[Result]
) -> list[grades.Grade]:
    """Returns the grades that a deadline would have if the results `old` had the
    edition's tests. Raises Fatal if one of the instructor's decisions does not fit
    those tests."""
    parts = publish.parts_of(deadline, edition)
    tests = [
        results.Test(test["suite"], test["name"], test["part"], test["points"])
        for test in edition.graded
        if test["part"] in parts
    ]
    with_new_tests = [
        dataclasses.replace(result, tests=tests, parts=parts, outcomes={})
        for result in old
    ]
    book = term_ledger.Ledger(deadline.directory).compute_book(
        deadline.directory, deadline.lab_number, with_new_tests
    )
    if not old:  # nothing is graded yet, so there are no decisions to check
        return []
    return list(book.require_valid().grades.values())


def sets_points(decision: grades.Decision) -> bool:
    """Returns whether a decision replaces points with a number other than 0."""
    if decision.kind != "override":
        return False
    line = decision.value
    is_absolute = line.sign == ""  # it does not add, subtract or excuse
    return is_absolute and line.amount != 0


def changed_maximums(
    grade: grades.Grade, old: list[Result]
) -> Iterator[tuple[str, str]]:
    """Yields (file and line, warning) for each override that sets points for tests
    whose maximum differs between the results `old` and this grade."""
    if grade.counted is None:
        return
    attempt = grade.counted.attempt
    old_by_label = {result.label: result for result in old}
    old_result = old_by_label.get(attempt.label, old[0])
    for decision in filter(sets_points, grade.decisions):
        line = decision.value
        before, now = maximum(old_result, line), maximum(attempt.result, line)
        if before != now:
            warning = (
                f"{decision.location}: check its {line.points_text} points: "
                f"the tests now give {now:g}, not {before:g}"
            )
            yield decision.location, warning


def check_overrides(term: Term, edition: Edition) -> list[str]:
    """Raises Fatal if an override does not fit the new edition. Returns a
    warning for each override whose maximum changes."""
    warnings: dict[
        str, str
    ] = {}  # by file and line, since a line may cover many students
    for deadline in term.deadlines_of(term.lab(edition.name)):
        old = attempts.load(deadline.directory, deadline.lab_number).graded
        for grade in grades_with(edition, deadline, old):
            warnings.update(changed_maximums(grade, old))
    return list(warnings.values())


def copy_for_dry_run(out: str) -> str:
    """Copies a grading directory for a dry run, and returns the copy's path. The copy
    shares the original's stored runs through a symbolic link."""
    copy = f"{out}/dry-run"
    workbench.remove(copy)
    needed = (
        *term_ledger.INSTRUCTOR_FILES,
        "students",
        "results.json",
        "key",
        "machine",
        "options",
        *journal.INPUT_FILES,
        shown_grades.FILE,
    )
    present = [name for name in needed if os.path.exists(f"{out}/{name}")]
    workbench.copy(out, copy, present)
    os.makedirs(f"{out}/runs", exist_ok=True)
    os.symlink("../runs", f"{copy}/runs")
    return copy


def chosen(
    term: Term, edition: Edition, args: argparse.Namespace
) -> dict[str, set[str]]:
    """Maps each check that the command line names (--memory, --search) to the names of
    the submissions that it selects. A name need not occur in every deadline of the
    lab."""
    whom_by_check = {
        check: getattr(args, check)
        for check in CHECKS
        if getattr(args, check) is not None
    }
    if not whom_by_check:
        return {}
    lab = editions.lab_of(term, edition)
    deadlines = term.deadlines_of(term.lab(edition.name))
    stored: list[Submission] = [
        StoredSubmission(result, lab)
        for deadline in deadlines
        for result in attempts.load(deadline.directory, deadline.lab_number).graded
    ]

    def books() -> list[Book]:
        return term_ledger.Ledger(str(term.directory)).graded_books(deadlines)

    return {
        check: {
            submission.name
            for submission in selection.select_submissions(check, whom, stored, books)
        }
        for check, whom in whom_by_check.items()
    }


def option_for(check: str, old: list[Result], selected: dict[str, set[str]]) -> str:
    """Returns the value of --memory or --search for grading the results `old` again.

    `selected` is the result of chosen(). A check that is not in it runs on the
    submissions that had the check before.
    """
    if check in selected:
        names = [result.name for result in old if result.name in selected[check]]
    else:
        names = [result.name for result in old if check in result.checks]
    return ",".join(names) if names else "none"


def regrade(
    deadline: Deadline,
    edition: Edition,
    args: argparse.Namespace,
    selected: dict[str, set[str]],
) -> int:
    """Grades a deadline's outdated results again, and returns the exit status.
    `selected` is the result of chosen()."""
    old = outdated(deadline, edition, include_retries=True)
    if not old:
        return 0
    print(f"\nlab {deadline.name}:")
    lab = editions.lab_of(deadline.term, edition)
    checks = {check: option_for(check, old, selected) for check in CHECKS}
    # Grading expects all options of the grading command, which `term correct` lacks.
    options = argparse.Namespace(
        **{
            **vars(args),
            **checks,
            "lab": deadline.lab_number,
            "names": "",
            "parts": ",".join(deadline.parts) if deadline.parts else "all",
            "release": None,
            "batch": None,
            "skip": None,
            "key": None,
            "reveal": None,
            "roster": None,
        }
    )
    try:
        out = (
            copy_for_dry_run(deadline.directory) if args.dry_run else deadline.directory
        )
        replaced = editions.replaced_releases(deadline.term, edition)
        submissions: list[Submission] = [
            StoredSubmission(result, lab, replaced) for result in old
        ]
        grading = grade_class.Grading(options, out, editions.Pinned(lab), submissions)
        return grading.grade()
    finally:
        workbench.remove(f"{deadline.directory}/dry-run")
