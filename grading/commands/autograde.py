"""Grades a submission on Gradescope; run_autograder calls it.

    autograde.py DIR    DIR has submission/, and source/ from setup.sh

The grader's own modules select the student's files and write results.json.
Only the handout's tests run.
"""
import os
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

from grading.gradebook.exports import gradescope
from grading.gradebook.scoring import points
from grading.grader import recording
from grading.grader.intake import features
from grading.grader.intake.intake import Submission
from grading.grader.intake.lab_releases import TOP, Lab
from grading.grader.judging import judge, symbol_check, trees
from grading.grader.judging.judge import Graded, Outcome
from grading.grader.judging.repeats import Verdict
from grading.grader.judging.runs import Record, Test, finding_of, ruled_out
from grading.grader.judging.symbol_check import Inspected
from grading.results import released
from grading.support import findings, record, shares, storage, suites, workbench

LIMIT_S = "540"  # Gradescope silently kills a run after 10 to 40 minutes
ONLY_GRADED = "WITHOUT=$(UNGRADED)"  # ungraded tests would only cost time
NOT_FINAL = (
    "these points are not final. Not checked here: the searches, the published seeds, "
    "memory errors, and whether a failure repeats. `make points` checks them, as the "
    "final grading does"
)


class Handout(Lab):
    """A lab as the MANIFEST of its handout describes it."""

    def __init__(self, root: str) -> None:
        self.root, self.release = root, ""
        lines = [line.split() for line in self.read("MANIFEST").decode().splitlines()]
        manifest = {words[0]: words[1:] for words in lines}
        self.number, self.home = manifest["lab"][0], manifest["new"][0]
        self.course_version = " ".join(manifest.get("version", []))
        self.name = "-".join(manifest["lab"] + manifest.get("log", []))
        self.folder = self.home.split("/")[0]
        self.owned = {path: self.read(path) for path in manifest["submit"]}
        self.given = {
            words[2] for words in lines if words[0] in ("locked", "owned")
        } - set(self.owned)
        self.unshipped = set()
        self.features = features.of(TOP)  # packed with the handout


def run_of(row: Record, work: str, table: findings.Table) -> Record:
    """Converts a row of tests-debug.jsonl to the grader's run record."""
    block, failure_path = "", f"{work}/{row['folder']}/failure"
    if os.path.isfile(failure_path):
        with open(failure_path, "rb") as file:
            block = trees.end_of(file)
    return {
        **row,
        "test": f"{row['suite']}: {row['name']}",
        "finding": finding_of(row, table, released.of_test),
        "attempt": "graded",
        "block": block,
    }


def outcome_of(test: Test, runs: list[Record], table: findings.Table) -> Outcome:
    """Returns a test's outcome. As in `make test`, each finding counts without being
    repeated."""
    verdict = Verdict(run=runs[-1] if runs else None)
    for run in runs:
        verdict.charge(table.price(run["finding"], test.step), run["finding"], run)
    if not verdict.price and len(runs) < test.repetitions:
        return Outcome("not run")
    return judge.outcome_of(verdict, table)


def runs_of(test: Test, runs: list[Record], forgery: Inspected | None) -> list[Record]:
    """Returns a test's runs. If the build has found a forgery, each run of a unit test
    is marked as ruled out, since the student's code could have forged its result."""
    own = [run for run in runs if run["test"] == test.title]
    if forgery is not None and not trees.starts_nodes(test.program):
        for run in own:
            run.update(ruled_out(forgery))
    return own


def forgery_in(work: str) -> Inspected | None:
    """Returns the forbidden code that the build in `work` has found, or None."""
    paths = Path(work, suites.OUT, "found").glob("*.forgery")
    return symbol_check.parse("".join(path.read_text("utf-8") for path in paths))


def grade(
    submission: Submission,
    listed: Iterable[Record],
    runs: list[Record],
    log: str,
    forgery: Inspected | None = None,
) -> bytes:
    """Returns the contents of results.json. `listed` has a row for each test and
    repetition."""
    rows = shares.with_points(listed)
    all_tests = (Test(row, row.get("program", "")) for row in rows)
    tests = {test.title: test for test in all_tests if test.points}
    submission.lab.parts = list(dict.fromkeys(test.part for test in tests.values()))
    graded = Graded(submission, list(tests.values()))
    graded.runs, graded.build_log = runs, log
    graded.outcomes = {
        title: outcome_of(test, runs_of(test, runs, forgery), submission.lab.prices)
        for title, test in tests.items()
    }
    ran = sum(outcome.word != "not run" for outcome in graded.outcomes.values())
    if ran < len(tests):
        submission.notes.insert(
            0, submission.rejected or f"{ran} of {len(tests)} tests ran"
        )
    submission.notes.append(NOT_FINAL)
    result = recording.of_graded(submission.lab, graded)
    return gradescope.results_json(result, points.score(result))


def take(base: str) -> Submission:
    """Copies the student's files over the handout in `base`/work, and returns the
    submission."""
    submission = Submission("submission", f"{base}/submission", Handout(f"{base}/work"))
    workbench.lay(submission.files, f"{base}/work")
    return submission


def main(base: str) -> None:
    """Tests the submission in the directory `base`, and writes results/results.json."""
    submission, work = take(base), f"{base}/work"
    limit = os.environ.get("AUTOGRADER_S", LIMIT_S)
    with open(f"{base}/log", "w+b") as log:
        if submission.files:
            subprocess.run(
                [
                    "timeout",
                    "-k",
                    "10",
                    limit,
                    "make",
                    "-C",
                    work,
                    "test",
                    f"LAB={submission.lab.number}",
                    ONLY_GRADED,
                ],
                stdout=log,
                stderr=log,
                check=False,
            )
        log_text = trees.end_of(log)
    rows = record.rows(f"{work}/build/tests-debug.jsonl")
    runs = [run_of(row, work, submission.lab.prices) for row in rows]
    listed = record.rows(f"{base}/source/tests.jsonl")
    storage.write_whole(
        f"{base}/results/results.json",
        grade(submission, listed, runs, log_text, forgery_in(work)),
    )


if __name__ == "__main__":
    main(sys.argv[1])
