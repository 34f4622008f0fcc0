"""Keeps earlier and public solutions, with which the export `similar` compares a class.

    TERM/known-solutions/LAB/NAME   a directory, a clone or an archive

Each is read like a submission, so only the files that students write are compared.
"""
import contextlib
import io
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

from grading import migration
from grading.commands.term import lab_directories
from grading.commands.term.lab_directories import KNOWN_SOLUTIONS
from grading.formats import submission_names
from grading.gradebook.records import attempts
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.term_settings import Term
from grading.grader.intake import intake
from grading.grader.intake.lab_releases import Lab
from grading.results import results
from grading.results.identical import HANDOUT
from grading.support import terminal, workbench
from grading.support.errors import Fatal
from grading.support.text import clean

Files = dict[str, bytes]  # by their paths in the course's tree


def why_unusable(solution: intake.Submission) -> str | None:
    """Returns why there is nothing to compare, or None."""
    if HANDOUT in solution.identical:
        return "it has only the starter code"
    return solution.rejected


def solutions_at(path: Path, lab: Lab) -> dict[str, Files]:
    """Returns the solutions in one directory or archive, by name. It has several if it
    is a whole class. Raises Fatal if it has none."""
    usable, problems = {}, []
    found = intake.collect([str(path)], lab)
    for solution in found:
        name = submission_names.name_of(path.name)
        if len(found) > 1:
            name += f"-{solution.name}"
        if why := why_unusable(solution):
            problems.append(clean(f"{solution.path} cannot be compared ({why})"))
        else:
            usable[name] = solution.files
    if not usable:
        raise Fatal(f"{problems[0]}: repair it, or move it out of {path.parent}")
    terminal.say(*problems)
    return usable


def read(term: Term, lab: Lab) -> dict[str, Files]:
    """Returns the known solutions of a lab, by names that are safe in a path."""
    directory = lab_directories.find(term, KNOWN_SOLUTIONS).get(lab.name)
    if directory is None:
        return {}
    submission_names.describe("")  # a class's --names pattern does not apply to them
    solutions: dict[str, Files] = {}
    for path in lab_directories.children_of(directory):
        for name, files in solutions_at(path, lab).items():
            if solutions.setdefault(name, files) != files:
                raise Fatal(clean(f"{path}: another solution is also called {name}"))
    return solutions


@contextlib.contextmanager
def in_todays_format(directory: Path) -> Iterator[Term]:
    """Yields a migrated copy of an earlier term's settings and grades. The term itself
    may be read-only, or still in use with its own release."""
    left_out = {"runs", "pages", "export"}
    paths = [
        str(path.relative_to(directory))
        for path in (*directory.glob("*"), *directory.glob("grades/*/*"))
        if path.is_file() or path.name == "rosters" or path.parent != directory
        if path.name not in left_out
    ]
    with tempfile.TemporaryDirectory(prefix="term-") as scratch:
        workbench.copy(str(directory), scratch, paths, "--no-preserve=mode")
        try:
            with contextlib.redirect_stdout(io.StringIO()):  # it would name the copy
                migration.migrate(scratch)
            yield term_settings.read(Path(scratch))
        except Fatal as error:
            raise Fatal(str(error).replace(scratch, str(directory))) from None


def last_submissions(term: Term) -> dict[str, results.Result]:
    """Returns each student's last work on each lab, by its path in a later term. That
    path has a number instead of the student's name."""
    last = {}
    for deadline in term.deadlines:  # the earliest comes first
        graded = attempts.load(deadline.directory, deadline.lab_number).graded
        for result in sorted(graded, key=lambda each: (each.seen.first, each.date)):
            if result.taken and HANDOUT not in result.identical:
                authors = tuple(sorted(result.keys)) or (result.name,)
                last[deadline.lab.name, authors] = result
    month = f"{term.deadlines[0].due:%Y-%m}"  # tells the students of two terms apart
    # The order of the hashes says nothing about the authors.
    by_hash = sorted(last.items(), key=lambda item: item[1].hash)
    return {
        f"{KNOWN_SOLUTIONS}/{lab}/{month}-{number}": results.complete(result)
        for number, ((lab, _authors), result) in enumerate(by_hash, 1)
    }


def submitted_in(directory: Path) -> dict[Path, bytes]:
    """Returns the code that an earlier term has graded, by its paths in a new term."""
    if not any(directory.glob("grades/*/students")):
        return {}
    with in_todays_format(directory) as term:
        return {
            Path(place, path): content
            for place, result in last_submissions(term).items()
            for path, content in result.files.items()
        }


def copy(old_term: Path, new_term: Path) -> None:
    """Copies an earlier term's known solutions. One that is a link becomes a copy."""
    entries = old_term.glob(f"{KNOWN_SOLUTIONS}/*/*")
    if paths := [os.path.relpath(path, old_term) for path in entries]:
        workbench.copy(str(old_term), str(new_term), paths, "-H")
