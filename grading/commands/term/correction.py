"""Grades a deadline's stored submissions again, for `grade term correct`.

After handing out a lab, the instructor may fix a test or change its points. That makes
a new *edition* of the lab (editions.py). The students' files are stored with their
results, so they can be graded again without the original download.

Each result names its edition, so an interrupted correction resumes with the results
that still have an old one.

The instructor's overrides, the entries of overrides.csv, were written for the old
tests. check_overrides() refuses those that no longer fit, and finds those whose
maximum changes. mark_outdated() then withholds the grades that they decide.
"""
import argparse
import dataclasses
import os
from collections.abc import Collection, Iterator

from grading.commands import grade_class, selection
from grading.commands.term import edition_labs, editions, publish
from grading.commands.term.editions import Edition
from grading.gradebook.ledger import term_ledger
from grading.gradebook.ledger.book import Book
from grading.gradebook.records import attempts, grading_dir, journal
from grading.gradebook.reports import shown_grades
from grading.gradebook.scoring import grades, overrides, spelling
from grading.gradebook.settings.term_settings import Deadline, Term
from grading.grader.intake.intake import Submission
from grading.grader.intake.lab_releases import Lab
from grading.grader.judging.checker import CHECKS
from grading.results import declaration, evidence, results
from grading.results.results import OUTDATED, UPGRADED, Intake, Result
from grading.support import shares, workbench

DRY_RUN = ".dry-run"  # in a grading directory: the copy that a dry run changes


class StoredSubmission(Submission):
    """A submission rebuilt from its stored result, without the download.

    replaced: the names of the lab's editions that were made from other sources of the
    course, before the instructor upgraded the lab.
    """

    def __init__(
        self, result: Result, lab: Lab, replaced: Collection[str] = ()
    ) -> None:
        result = results.complete(result)
        # Submission.__init__ is not called, since it would read the download.
        Intake.__init__(self, **declaration.values_of(result, Intake))
        # Only the notes from reading the submission stay; grading adds the others.
        self.notes = result.notes[: result.intake_notes]
        self.files = result.files
        self.lab = lab
        self.missing = sorted(lab.owned.keys() - self.files) if self.files else []
        was_too_new = result.substitute == OUTDATED  # for the release that is replaced
        if result.release in replaced and (result.built or was_too_new):
            self.substitute = UPGRADED
        self.others = set()  # the other labs whose files it has; not stored
        self._earlier = None


def needs_another_try(result: Result) -> bool:
    """Returns whether a failure of the machine has left tests without a result, so that
    repeating the correction should run them."""
    hidden_tests_do_not_build = bool(result.hidden_log)
    if result.rejected is not None or hidden_tests_do_not_build:
        return False
    # A gap is a test or check without a result. Another try does not help if the code
    # is "foreign": it was written for another release, and does not fit this one.
    return bool(evidence.gaps(result)) and not evidence.why_foreign(result)


def is_outdated(result: Result, release: str, parts: list[str]) -> bool:
    """Returns whether a result was graded with other tests, points or parts."""
    return result.release != release or set(result.parts) != set(parts)


def has_outdated_results(deadline: Deadline, edition: Edition) -> bool:
    """Returns whether any result does not fit the edition."""
    release, parts = edition.release, publish.parts_of(deadline, edition)
    stored = attempts.load(deadline.directory, deadline.lab_number, with_outcomes=False)
    return any(is_outdated(result, release, parts) for result in stored.graded)


def results_to_regrade(deadline: Deadline, edition: Edition) -> list[Result]:
    """Returns the results that do not fit the edition, or need another try."""
    release, parts = edition.release, publish.parts_of(deadline, edition)
    return [
        result
        for result in attempts.load(deadline.directory, deadline.lab_number).graded
        if is_outdated(result, release, parts) or needs_another_try(result)
    ]


def override_covers(override: overrides.Override, test: results.Test) -> bool:
    """Returns whether an override is for this test, its part, or the total."""
    # An override of the total has "" as its test.
    names = ["", f"part {test.part}", *overrides.names_of_test(test)]
    return spelling.normalize(override.test) in map(spelling.normalize, names)


def maximum_of_override(result: Result, override: overrides.Override) -> float:
    """Returns the maximum points of the tests that an override covers."""
    return shares.total(
        test.points for test in result.tests if override_covers(override, test)
    )


def grades_with_new_tests(
    edition: Edition, deadline: Deadline, old_results: list[Result]
) -> list[grades.Grade]:
    """Returns the grades that a deadline would have if its results had the edition's
    tests. Raises Fatal if one of the instructor's decisions does not fit those
    tests."""
    parts = publish.parts_of(deadline, edition)
    tests = [
        results.Test(test["suite"], test["name"], test["part"], test["points"])
        for test in edition.graded
        if test["part"] in parts
    ]
    with_new_tests = [
        dataclasses.replace(result, tests=tests, parts=parts, outcomes={})
        for result in old_results
    ]
    book = term_ledger.Ledger(deadline.directory).compute_book(
        deadline.directory, deadline.lab_number, with_new_tests
    )
    if not old_results:  # nothing is graded yet, so there are no decisions to check
        return []
    return list(book.require_valid().grades.values())


def sets_points(decision: grades.Decision) -> bool:
    """Returns whether a decision replaces points with a number other than 0."""
    if decision.kind != "override":
        return False
    override = decision.value
    is_absolute = override.sign == ""  # it does not add, subtract or excuse
    return is_absolute and override.amount != 0 and not override.out_of


def changed_maximums(
    grade: grades.Grade, old_results: list[Result]
) -> Iterator[tuple[str, float]]:
    """Yields the key and the old maximum of each override that sets points for tests
    whose maximum differs between the old results and this grade."""
    if grade.counted is None:
        return
    attempt = grade.counted.attempt
    old_by_label = {result.label: result for result in old_results}
    old_result = old_by_label.get(attempt.label, old_results[0])
    for decision in filter(sets_points, grade.decisions):
        override = decision.value
        before = maximum_of_override(old_result, override)
        now = maximum_of_override(attempt.result, override)
        if before != now:
            yield decision.key, before


def check_overrides(deadline: Deadline, edition: Edition) -> dict[str, float]:
    """Raises Fatal if an override does not fit the new edition. Returns the old maximum
    of each override whose maximum changes, by the override's key."""
    old_results = attempts.load(deadline.directory, deadline.lab_number).graded
    return {
        key: maximum
        for grade in grades_with_new_tests(edition, deadline, old_results)
        for key, maximum in changed_maximums(grade, old_results)
    }


def mark_outdated(directory: str, lab: str, maximums: dict[str, float]) -> None:
    """Records the maximum that each of these overrides was written for."""
    with grading_dir.lock_for_writing(directory):
        ledger = term_ledger.Ledger(directory)
        book = ledger.book(directory, lab)
        bases = book.history.bases
        for key in maximums.keys() & bases.keys():
            former = bases[key].former_maximum or f"{maximums[key]:g}"
            bases[key] = bases[key]._replace(former_maximum=former)
        ledger.save(book)


def copy_for_dry_run(directory: str) -> str:
    """Copies a grading directory for a dry run, and returns the copy's path. The copy
    shares the original's stored runs through a symbolic link."""
    copy = f"{directory}/{DRY_RUN}"
    workbench.remove(copy)
    needed = (
        *term_ledger.INSTRUCTOR_FILES,
        "students",
        "results.json",
        "key",  # the secret for the tests' seeds
        "machine",  # the measured speed of the machine
        "options",
        *journal.INPUT_FILES,
        shown_grades.FILE,
    )
    present = [name for name in needed if os.path.exists(f"{directory}/{name}")]
    workbench.copy(directory, copy, present)
    os.makedirs(f"{directory}/runs", exist_ok=True)
    os.symlink("../runs", f"{copy}/runs")
    return copy


def select_for_checks(
    term: Term, edition: Edition, args: argparse.Namespace
) -> dict[str, set[str]]:
    """Maps each check that the command line names (--memory, --search) to the names of
    the submissions that it selects. A name need not occur in every deadline of the
    lab."""
    option_by_check = {
        check: getattr(args, check)
        for check in CHECKS
        if getattr(args, check) is not None
    }
    if not option_by_check:
        return {}
    deadlines = term.deadlines_of(term.lab(edition.name))
    lab = edition_labs.for_grading(deadlines[0], edition)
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
            for submission in selection.select_submissions(check, option, stored, books)
        }
        for check, option in option_by_check.items()
    }


def check_option(
    check: str, old_results: list[Result], selected: dict[str, set[str]]
) -> str:
    """Returns the value of --memory or --search for grading the old results again.

    selected: by check, the names of the submissions that the command line selects. A
    check that is not in it runs on the submissions that had the check before.
    """
    if check in selected:
        names = [
            result.name for result in old_results if result.name in selected[check]
        ]
    else:
        names = [result.name for result in old_results if check in result.checks]
    return ",".join(names) if names else "none"


def grading_options(
    deadline: Deadline,
    args: argparse.Namespace,
    old_results: list[Result],
    selected: dict[str, set[str]],
) -> argparse.Namespace:
    """Returns all options of the grading command, which `term correct` lacks."""
    checks = {check: check_option(check, old_results, selected) for check in CHECKS}
    return argparse.Namespace(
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


def regrade_deadline(
    deadline: Deadline,
    edition: Edition,
    args: argparse.Namespace,
    selected: dict[str, set[str]],
    old_maximums: dict[str, float],
) -> int:
    """Grades a deadline's outdated results again, and returns the exit status.

    selected: by check (--memory, --search), the names of the submissions that the
    command line selects.
    old_maximums: what check_overrides() has returned.
    """
    old_results = results_to_regrade(deadline, edition)
    if not old_results:
        return 0
    print(f"\nlab {deadline.name}:")
    lab = edition_labs.for_grading(deadline, edition)
    options = grading_options(deadline, args, old_results, selected)
    replaced = editions.replaced_releases(deadline.term, edition)
    submissions: list[Submission] = [
        StoredSubmission(result, lab, replaced) for result in old_results
    ]
    try:
        directory = deadline.directory
        if args.dry_run:
            directory = copy_for_dry_run(directory)
        if old_maximums:
            mark_outdated(directory, deadline.lab_number, old_maximums)
        grading = grade_class.Grading(
            options, directory, edition_labs.PinnedReleases(lab), submissions
        )
        return grading.grade()
    finally:
        workbench.remove(f"{deadline.directory}/{DRY_RUN}")
