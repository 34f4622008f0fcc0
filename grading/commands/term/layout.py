"""Checks that the files in a term's directory are where the grader will read them.

A misplaced file would silently change grades. For example, the grader would ignore a
late.csv at the top of the term, or the results of a deadline that the instructor has
renamed in course.toml. So every command in a term first calls check_files().
"""
import contextlib
import itertools
import os
from pathlib import Path

from grading.commands.term import editions
from grading.gradebook.ledger import late_file, point_files, term_ledger
from grading.gradebook.records import attempts
from grading.gradebook.settings.term_settings import Term
from grading.gradebook.settings.toml_table import nearest_hint
from grading.results import results
from grading.support.errors import Fatal


def check_readable(path: str, depth: int) -> None:
    """Raises OSError if `path`, or a directory up to `depth` levels below it, is
    unreadable. glob() would silently treat such a directory as empty."""
    with contextlib.suppress(FileNotFoundError), os.scandir(f"{path}/.") as entries:
        for entry in entries:
            if depth > 0 and entry.is_dir():
                check_readable(f"{path}/{entry.name}", depth - 1)


def check_has_deadline(term: Term, directory: Path) -> None:
    """Raises Fatal if a directory of results belongs to no deadline of the term."""
    if any(deadline.directory == str(directory) for deadline in term.deadlines):
        return
    if not attempts.graded_labs(str(directory)):
        return  # all were withdrawn
    ungraded = [
        f"lab{deadline.name}"
        for deadline in term.deadlines
        if deadline.lab_number in results.labs(str(directory))
        and not results.any_in(deadline.directory)
    ]
    raise Fatal(
        f"{directory} has results, but no deadline in {term.path}: "
        "rename it, or move it out of the term" + nearest_hint(directory.name, ungraded)
    )


def check_files(term: Term) -> None:
    """Raises Fatal for files that contradict the settings, or that nothing reads."""
    result_directories = [
        f"{deadline.directory}/students" for deadline in term.deadlines
    ]
    for directory in (*editions.TEST_DIRECTORIES, "grades", *result_directories):
        check_readable(str(term.directory / directory), depth=1)
    # A grading directory keeps its results in students/.
    for path in term.directory.glob("grades/*/students"):
        check_has_deadline(term, path.parent)


def check_decisions(term: Term) -> None:
    """Raises Fatal for a late rule without effect, and for a decision file that has
    errors, or that no deadline reads."""
    term.check_late_rules()
    directories = {Path(deadline.directory) for deadline in term.deadlines}
    # Of the instructor's CSV files, only the roster may be for the whole term.
    names = sorted(set(term_ledger.INSTRUCTOR_FILES) - {"roster.csv"})
    places = ".", "grades", "grades/*", "grades/*/export"
    for place, name in itertools.product(places, names):
        for path in term.directory.glob(f"{place}/{name}"):
            if path.parent not in directories:
                raise Fatal(
                    f"{path} belongs in the directory of a deadline, such as "
                    f"{term.deadlines[0].directory}"
                )
    for deadline in term.deadlines:
        late_file.read(f"{deadline.directory}/late.csv", deadline)
        point_files.read_manual(deadline.directory, deadline)
