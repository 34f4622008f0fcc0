"""`grade replay`: repeats a run as it was graded, and shows its output."""
import glob
import os
import shutil

from grading.formats import submission_names
from grading.gradebook.ledger import decision_reader
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.records import grading_dir
from grading.gradebook.scoring.overrides import did_you_mean
from grading.grader.intake.intake import Submission
from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.judging import sim_checks, trees
from grading.grader.judging.checker import CHECKS
from grading.grader.judging.runs import Record, list_tests, run_once
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.results.results import load_one
from grading.support import findings
from grading.support.errors import Fatal
from grading.support.storage import read_json
from grading.support.text import clean


def submissions_of(out: str, results: Record, who: str) -> list[str]:
    """Returns the submissions that count for a student or team; raises Fatal if the
    name is unknown."""
    if who in results["submissions"]:
        return [who]
    book = Ledger(out).book(out, str(results["lab"]))
    grades = decision_reader.grades_of([book], "replay", who)
    names = {grade.result.name for grade in grades if grade.result}
    return sorted(names & results["submissions"].keys())


def find(out: str, who: str, title: str) -> tuple[Record, Record]:
    """Returns the record of a student's submission, and a run of the test whose name
    contains `title`. Prefers a failed run. Raises Fatal unless `title` selects exactly
    one test."""
    results = read_json(os.path.join(out, "results.json"))
    if results is None:
        raise Fatal(f"there is no {out}/results.json: nothing was graded there")
    submissions = submissions_of(out, results, who)
    if not submissions:
        raise Fatal(f"{who} has no graded work in {out}")
    who = submissions[0]
    runs = [
        run
        for run in results["runs"]
        if run["submission"] == who and run["attempt"] in ("graded", *CHECKS)
    ]
    if not runs:
        raise Fatal(f"no test of {who} was run: see {out}/pages/{who}.html")
    rows = [run for run in runs if title.casefold() in run["test"].casefold()]
    names = sorted({run["test"] for run in rows})
    if not names:
        raise Fatal(
            f'no test of {who} has "{title}" in its name'
            + did_you_mean(title, (run["test"].partition(": ")[2] for run in runs))
        )
    if title in names:
        names = [title]
    if len(names) != 1:
        raise Fatal(
            f'{len(names)} tests of {who} have "{title}" in their '
            "names" + "".join(f"\n    {name}" for name in names)
        )
    rows = [run for run in rows if run["test"] == names[0]]
    # The rows include the checks' runs, so a failure in a check alone is found too.
    row = next((run for run in rows if run["verdict"] != "pass"), rows[0])
    summary: Record = results["submissions"][who]
    return {**summary, "name": who, "lab": results["lab"]}, row


def has_work_and_test(out: str, who: str, title: str) -> tuple[bool, bool]:
    """Returns whether the directory has the student's work, and a run of this test on
    it."""
    results = read_json(f"{out}/results.json")
    if results is None:
        return False, False
    names = submissions_of(out, results, who)
    tests = {run["test"] for run in results["runs"] if run["submission"] in names}
    return bool(names), any(title in test for test in tests)


def default_folder(who: str, title: str, below: str = "") -> str:
    """Returns the grading directory under `below` that has the student's work. If
    several have it, the test's title decides. Raises Fatal unless one remains."""
    below = below or grading_dir.DEFAULT_PARENT
    candidates, with_test = [], []
    not_found = Fatal(
        f'no grading directory below {below} has work of "{who}": name another '
        "directory with --out"
    )
    for out in sorted(glob.glob(os.path.join(below, "lab*"))):
        try:
            has_work, has_test = has_work_and_test(out, who, title)
        except Fatal as error:
            not_found = error
            continue
        if has_work:
            candidates.append(out)
        if has_test:
            with_test.append(out)
    if with_test:
        candidates = with_test
    if len(candidates) == 1:
        return candidates[0]
    if not candidates:
        raise not_found
    raise Fatal(
        f"{who} was graded in {len(candidates)} directories below "
        f"{below}: name one with --out"
        + "".join(f"\n    {path}" for path in candidates)
    )


def lab_of(summary: Record, row: Record, releases: Releases) -> Lab:
    """Returns the lab in the release that graded this run."""
    for lab in releases.assignments(releases.here):
        if row["version"] == lab.version:
            return lab
    # A record that names no release is from the first release.
    name = str(summary.get("release") or row.get("release") or "09d3807")
    earlier = releases.lab(name.split()[0], trusted=True)
    for lab in releases.assignments(earlier) if earlier else ():
        if row["version"] in (lab.version, lab.released_version):
            return lab
    raise Fatal(
        "the lab or its tests have changed since this run: grade the "
        "submission again"
    )


def files_of(
    out: str, who: str, summary: Record, row: Record, lab: Lab
) -> dict[str, bytes]:
    """Returns the files that were graded. Earlier releases stored only the submission's
    path, so in that case the files are read from there again."""
    for path in glob.glob(
        glob.escape(f"{out}/students/lab{summary['lab']}/{who}") + "*.json"
    ):
        if (stored := load_one(path)).hash == row["hash"] and stored.files:
            return stored.files
    submission_names.describe(summary.get("names", ""))
    submission = Submission(who, summary["path"], lab)
    if submission.hash != row["hash"]:
        if not os.path.exists(summary["path"]):
            raise Fatal(
                f"there is no {summary['path']} here: run the command "
                "in the directory that you graded from"
            )
        raise Fatal(f"{summary['path']} has changed since it was graded")
    return submission.files


def replay(
    out: str, who: str, title: str, box: Sandbox, jobs: int, given: Lab | None = None
) -> int:
    """Repeats a student's run of a test, and returns 0 if it ends as it did when it was
    graded. `given` is the lab as the term handed it out, if there is a term."""
    summary, row = find(out, who, title)
    tree_cache = trees.place_for_trees(out)
    lab = given or lab_of(summary, row, Releases(str(summary["lab"]), tree_cache))
    files = files_of(out, summary.get("name", who), summary, row, lab)
    course = trees.Course(lab, tree_cache, jobs)
    test = next(t for t in list_tests(course) if t.title == row["test"])
    work = os.path.join(out, "work")
    if row.get("attempt") in CHECKS:
        check = CHECKS[row["attempt"]](course, [test])
        with sim_checks.Tree(check, box, work, files, row["machine_factor"]) as built:
            return print_verdict(row, check_again(check, built, row))
    tree = trees.new_folder(work, "replay")
    try:
        programs = [] if test.hidden else [test.program]
        build = trees.build(course, files, tree, programs, box)
        failed = build.finding != findings.PASSED
        if test.hidden and not failed:
            failed = bool(trees.add_hidden(course, tree, [test.program], box))
        if failed:
            print(clean(build.log))
            raise Fatal(f"{who}: the submission could not be built")
        new_run = run_once(
            box,
            course,
            tree,
            test,
            row["repetition"],
            row["seed"],
            row["machine_factor"],
        )
    finally:
        shutil.rmtree(tree, ignore_errors=True)
    return print_verdict(row, new_run)


def check_again(check: sim_checks.Check, tree: sim_checks.Tree, row: Record) -> Record:
    """Repeats a run of the memory check or a search, and returns the new run's record.

    The row's field `world` names the simulated test. Earlier releases stored that field
    only for searches; without it, the test's simulated twin is run.
    """
    probe = next(
        probe
        for probe in check.probes()
        if (probe.test.title == row["world"] if "world" in row else probe.twin)
    )
    new_run = check.judge(tree, probe, row["seed"])
    has_passed = new_run["finding"] == findings.PASSED
    block = "\n".join(filter(None, [new_run["message"], new_run["block"]]))
    return new_run | {"verdict": "pass" if has_passed else "fail", "block": block}


def print_verdict(row: Record, new_run: Record) -> int:
    """Prints the replay's verdict; returns 0 if it matches the graded one."""
    word = "passed" if new_run["verdict"] == "pass" else new_run["verdict"]
    print(clean(new_run["block"]) or f"{row['test']}: {word}")
    print(f"graded: {row['verdict']}; now: {new_run['verdict']}; seed {row['seed']}")
    return 0 if new_run["verdict"] == row["verdict"] else 1
