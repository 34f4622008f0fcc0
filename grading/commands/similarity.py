"""Exports students' code for the similarity checkers JPlag and Dolos.

    export/similar/students/NAME/...   a directory for each student
                   base/...            the same files as they were handed out
                   info.csv            for Dolos: who wrote which file, when

Both tools run locally and only report similarities; the instructor decides.
"""
import csv
import io
import os

from grading.formats import submission_names
from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import table_columns
from grading.grader.intake import intake
from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.judging.trees import place_for_trees
from grading.results.results import Result, complete
from grading.support import workbench
from grading.support.errors import Fatal
from grading.support.storage import write_whole


def files_of(result: Result, lab: Lab) -> dict[str, bytes]:
    """Returns the files that were graded. Earlier releases stored only the submission's
    path, so in that case the files are read from there again."""
    stored = complete(result).files
    if stored:
        return stored
    submission_names.describe(result.names)
    submission = intake.Submission(result.name, result.path, lab)
    if submission.hash != result.hash:
        raise Fatal(
            f"{result.path} is missing or has changed since it was "
            "graded: run the command where you ran the grader"
        )
    return submission.files


def write_files(directory: str, files: dict[str, bytes]) -> None:
    for path, data in files.items():
        write_whole(os.path.join(directory, path), data)


def lab_of(result: Result, releases: Releases) -> Lab:
    """Returns the lab as the student got it, or else as it is installed."""
    release = result.release.split()[0]
    return releases.lab(release, True) or releases.here


def similar(out: str, book: Book, given: Lab | None = None) -> list[str]:
    """Writes DIR/export/similar/, and returns a list with its path. `given` is the lab
    as the term handed it out, if there is a term."""
    directory = os.path.join(out, "export", "similar")
    workbench.remove(directory)
    releases = Releases(book.lab, place_for_trees(out))
    table = io.StringIO()
    writer = csv.writer(table, lineterminator="\n")
    writer.writerow(["filename", "full_name", "created_at", "label", "ignored"])
    base: dict[str, bytes] = {}
    for result in table_columns.distinct_submissions(book.scored):
        if not result.taken:
            continue
        lab = given or lab_of(result, releases)
        files = files_of(result, lab)
        base |= lab.owned
        write_files(os.path.join(directory, "students", result.name), files)
        for path in sorted(files):
            writer.writerow(
                [
                    f"students/{result.name}/{path}",
                    result.student,
                    result.date,
                    os.path.basename(path),
                    "false",
                ]
            )
    writer.writerows(
        [f"base/{path}", "", "", os.path.basename(path), "true"]
        for path in sorted(base)
    )
    write_files(os.path.join(directory, "base"), base)
    write_whole(os.path.join(directory, "info.csv"), table.getvalue().encode())
    return [directory]
