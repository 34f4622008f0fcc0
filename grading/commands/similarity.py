"""`grade export LAB similar`: writes students' code for a checker such as Dolos.

    export/similar/students/NAME/...         a directory for each student
                   students/known+NAME/...   for each earlier or public solution
                   base/...                  the same files as they were handed out
                   base.c                    for Dolos: those files in one
                   info.csv                  for Dolos: who wrote which file, when

Dolos runs locally and only reports similarities; the instructor decides.
"""
import csv
import io
import os
from pathlib import Path
from typing import NamedTuple

from grading.commands.term import known_solutions
from grading.commands.term.lab_directories import KNOWN_SOLUTIONS
from grading.formats import submission_names
from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import table_columns
from grading.grader.intake import intake
from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.judging.trees import place_for_trees
from grading.results.results import Result, complete
from grading.support import generated, terminal, workbench
from grading.support.errors import Fatal
from grading.support.text import clean, plural

TEMPLATE = "base.c"  # Dolos ignores the code of one file, and refuses several
KNOWN = "known+"  # begins a known solution's name; no submission's name has a +


class Work(NamedTuple):
    """One of the solutions that are compared."""

    name: str  # of its directory
    author: str
    date: str
    files: dict[str, bytes]


def graded_files(result: Result, lab: Lab) -> dict[str, bytes]:
    """Returns the files that were graded. If the result has only the submission's
    path, the files are read from there again."""
    stored = complete(result).files  # complete() loads the code from the result's file
    if stored:
        return stored
    # Submission() parses file names with a global pattern. This call sets that pattern
    # to the --names option that the result was graded with.
    submission_names.describe(result.names)
    submission = intake.Submission(result.name, result.path, lab)
    if submission.hash != result.hash:
        raise Fatal(
            f"{result.path} is missing or has changed since it was "
            "graded: run the command where you ran the grader"
        )
    return submission.files


def lab_of(result: Result, releases: Releases) -> Lab:
    """Returns the lab as the student got it, or else as it is installed."""
    commit = result.release.split()[0]  # a description may follow it
    installed_lab = releases.here
    return releases.lab(commit, trusted=True) or installed_lab


def export_for_similarity(
    directory: str, book: Book, term_lab: Lab | None = None
) -> list[str]:
    """Writes DIR/export/similar/, and returns a list with its path. `term_lab` is the
    lab as the term handed it out, if there is a term."""
    export_dir = Path(directory, "export", "similar")
    releases = Releases(book.lab, place_for_trees(directory))
    works = known_works(book, term_lab)
    starter_files: dict[str, bytes] = {}  # the files that students edit, as handed out
    for result in table_columns.distinct_submissions(book.scored):
        if result.taken:
            lab = term_lab or lab_of(result, releases)
            starter_files |= lab.owned
            files = graded_files(result, lab)
            works.append(Work(result.name, result.student, result.date, files))
    # Only files to hand on belong in export/.
    with generated.replacing(export_dir, home=Path(directory)) as draft:
        write_code(str(draft), works, starter_files)
    names = {work.name for work in works}
    for path in sorted(export_dir.glob("students/*")):
        if path.name not in names:
            terminal.say(
                clean(f"{path} is missing from info.csv, so Dolos ignores it: ")
                + f"move it to {KNOWN_SOLUTIONS}/LAB/ in a term, and export again"
            )
    return [str(export_dir)]


def known_works(book: Book, term_lab: Lab | None) -> list[Work]:
    """Returns the term's earlier and public solutions, and says how many there are."""
    if book.deadline is None or term_lab is None:
        return []
    term = book.deadline.term
    solutions = known_solutions.read(term, term_lab)
    place = term.directory / KNOWN_SOLUTIONS / term_lab.name
    terminal.say(f"includes {plural(len(solutions), 'solution')} from {place}")
    return [
        Work(KNOWN + name, f"known solution {name}", "", files)
        for name, files in solutions.items()
    ]


def write_code(
    export_dir: str, works: list[Work], starter_files: dict[str, bytes]
) -> None:
    """Writes the export's files into an empty directory."""
    table = io.StringIO()
    writer = csv.writer(table, lineterminator="\n")
    writer.writerow(["filename", "full_name", "created_at", "label", "ignored"])
    for work in works:
        workbench.lay(work.files, os.path.join(export_dir, "students", work.name))
        for path in sorted(work.files):
            filename, label = f"students/{work.name}/{path}", os.path.basename(path)
            writer.writerow([filename, work.author, work.date, label, "false"])
    writer.writerow([TEMPLATE, "", "", "", "true"])
    sources = [path for path in sorted(starter_files) if path.endswith((".c", ".h"))]
    template = b"\n".join(starter_files[path] for path in sources)
    workbench.lay({TEMPLATE: template}, export_dir)
    workbench.lay(starter_files, os.path.join(export_dir, "base"))
    workbench.lay({"info.csv": table.getvalue().encode()}, export_dir)
