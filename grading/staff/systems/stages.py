"""The stages from a handout to a grade, as `run-on` and `crossing` run them.

Each stage writes a log, and raises Failed if it does not end as it should.
"""
import csv
import re
import shlex
import subprocess
from pathlib import Path

from grading.support import suites, workbench
from handout import tree

TOP = Path(__file__).resolve().parents[3]
PLACE = Path("build/systems")
ALL_CHECKS = ["--memory", "all", "--search", "all"]


class Failed(Exception):
    """A step failed. The message says which."""


def run(log: Path, command: list[str], base: Path = TOP, may_fail: bool = False) -> str:
    """Runs a command, prints its test counts, and returns its output."""
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("wb") as out:
        status = subprocess.call(
            suites.dying_with_us(command),
            cwd=base,
            env=suites.environment(),
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=subprocess.STDOUT,
        )
    if status != 0 and not may_fail:
        raise Failed(f"{log}: {shlex.join(command)}\n{suites.tail(log)}")
    said = log.read_text(errors="replace")
    for count in re.findall(r"(?m)^\d+ passed, 0 failed$", said):
        print(f"{log}: {count}", flush=True)
    return said


def unpack_handout(archive: Path, base: Path) -> None:
    """Unpacks into `base`, whatever the archive's top directory is called."""
    base.mkdir(exist_ok=True)
    command = ["tar", "-xzf", str(archive), "-C", str(base), "--strip-components=1"]
    subprocess.run(command, check=True)


def solved_handout(place: Path, lab: int, form: str = "") -> Path:
    """Unpacks the archive that students get, and writes the solutions."""
    tree.choose(lab, form)
    base = place / f"lab{tree.name_of(lab)}"
    run(place / "handout.log", ["make", "handout", f"LAB={tree.name_of(lab)}"])
    workbench.remove(str(base))
    unpack_handout(TOP / f"build/handout/{base.name}.tar.gz", base)
    handout = tree.Handout(tree.Reference(), lab)
    workbench.lay(tree.solved_files(handout, tree.parts(lab)), str(base))
    return base


def run_tests_to_full_points(base: Path, make_test: list[str]) -> None:
    """base: a solved handout."""
    log = Path(f"{base}-test.log")
    if not re.search(r"(?m)^points +all +100 of 100$", run(log, make_test, base)):
        raise Failed(f"{log} does not have 100 points")


def grade_to_full_points(archive: Path, grade: list[str], checkout: Path = TOP) -> None:
    """archive: a submission, still in its handout. grade: the grader's command."""
    base = archive.parent
    log, grades = Path(f"{base}-grade.log"), TOP / f"{base}-grades"
    run(log, [*grade, "--out", str(grades), str(TOP / archive)], checkout)
    with (grades / "gradebook.csv").open(encoding="utf-8-sig") as file:
        (row,) = csv.DictReader(file)
    (total,) = (column for column in row if column.startswith("all ("))
    points = row[total]  # empty if a failed check withholds the grade
    if total != f"all ({points})":
        raise Failed(f"{log}: {row}")
    print(f"{base.name}: graded {points} of {points}; {row['note']}", flush=True)
