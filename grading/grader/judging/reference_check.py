"""Tries a check (sim_checks.py) on the reference, on this machine.

The simulation depends on the compiler, C library and kernel more than real
processes do. Where it is broken, every submission seems to have a bug.
"""
import os

from grading.grader.judging import runs, sim_checks
from grading.grader.judging.runs import Record
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.support import disk_space, findings
from grading.support.errors import Fatal
from grading.support.text import clean

REASON_CHARACTERS = 500


def run(
    check: sim_checks.Check, box: Sandbox, place: str, factor: float, seed: int
) -> Record | None:
    """Returns None if the reference passes all runs. Otherwise returns the record
    that stands for every submission's runs. place, factor: as in sim_checks.Tree."""
    lab = check.course.lab
    try:
        with sim_checks.Tree(check, box, place, lab.solution, factor) as tree:
            failure = next(check.failures(tree, seed), None)
    except Fatal as error:  # the check's own build failed
        for directory in place, check.course.place:
            disk_space.expect(directory)
        failure = runs.unrun(findings.NOT_COMPILING, str(error))
    return None if failure is None else cannot_judge(check, box, failure)


def cannot_judge(check: sim_checks.Check, box: Sandbox, failure: Record) -> Record:
    """Returns the record that replaces a submission's if the reference has failed."""
    lab = check.course.lab
    is_killed = failure["finding"] == findings.KILLED
    why = failure["message"] or lab.prices.text(failure["finding"])
    title = f"{failure['world']}: " if "world" in failure else ""
    if not is_killed and (obstacle := check.obstacle(box)):
        title, why = "", obstacle
    return runs.unrun(
        findings.KILLED if is_killed else findings.REFERENCE_FAILS,
        f"--{check.name} cannot judge on {os.uname().nodename}, where "
        f"the reference of lab {lab.name}, {lab.release}, fails this check: "
        + title
        + " ".join(clean(why).split())[:REASON_CHARACTERS],
    )
