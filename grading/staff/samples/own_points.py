"""Compares what `make points` prints in a handout with the grader's points."""
import os
import subprocess

from grading.staff.samples import expected
from grading.staff.samples.solutions import Files, Lab
from grading.support import processors, record, suites, workbench
from handout import tree


def files_in(directory: str) -> Files:
    files = {}
    for parent, _, names in os.walk(directory):
        for name in names:
            with open(f"{parent}/{name}", "rb") as file:
                files[os.path.relpath(file.name, directory)] = file.read()
    return files


def at_home(lab: Lab, files: Files, base: str) -> list[float]:
    """Runs `make points` on a student's files, in the handout at `base`. Returns
    the points by part; none if the files do not build."""
    rows = f"{base}/build/points.jsonl"
    if os.path.exists(rows):
        os.remove(rows)
    workbench.lay(files, base)
    with open(f"{base}.log", "wb") as log:
        subprocess.run(
            suites.dying_with_us(["make", f"-j{processors.count()}", "points"]),
            cwd=base,
            env=suites.environment(),
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=subprocess.STDOUT,
            check=False,
        )
    for path in files.keys() - lab.given.keys():
        os.remove(f"{base}/{path}")
    workbench.lay({p: lab.given[p] for p in files.keys() & lab.given.keys()}, base)
    got = {row["part"]: row["got"] for row in record.rows(rows) if "got" in row}
    return [got.get(part, 0) for part in lab.parts]


def compare(number: str, rows: list[expected.Row], place: str) -> int:
    """Prints both results of each sample; returns how many differ."""
    lab, base = Lab(number), f"{place}/handout"
    tree.write_tree(lab.given, {}, base)
    differing = 0
    for row in rows:
        own = at_home(lab, files_in(row.path), base)
        by_student = expected.share(row._replace(points=list(own)))
        if own == row.points:
            print(f"{row.name}: make points also gives {by_student}", flush=True)
            continue
        differing += 1
        os.replace(f"{base}.log", f"{place}/{row.name}.log")
        print(
            f"FAILED {row.name}: the grader gives {expected.share(row)}, and make "
            f"points {by_student}: see {place}/{row.name}.log",
            flush=True,
        )
    return differing
