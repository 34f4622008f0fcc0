"""Tries each check (sim_checks.py) on the reference, on this machine.

The simulation depends on the compiler, C library and kernel more than real
processes do. Where it is broken, every submission seems to have a bug. So the
release's reference runs a check when a submission first fails one of its runs.
A pass is cached beside the release's trees, which are per compiler, until the
machine restarts. A failure is not cached.
"""
import hashlib
import os
import resource

from grading.grader.judging import runs, sim_checks
from grading.grader.judging.runs import Record
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.support import disk_space, findings, storage
from grading.support.errors import Fatal
from grading.support.text import clean

BOOT = "/proc/sys/kernel/random/boot_id"
LIMITS = (resource.RLIMIT_AS, resource.RLIMIT_STACK, resource.RLIMIT_NOFILE)
REASON_CHARACTERS = 500


def machine() -> str:
    """Identifies this machine and boot; a cluster shares the cache files."""
    with open(BOOT, encoding="ascii") as file:
        return repr(
            (os.uname(), file.read(), [resource.getrlimit(kind) for kind in LIMITS])
        )


def run(
    check: sim_checks.Check, box: Sandbox, place: str, factor: float, seed: int
) -> Record | None:
    """Returns None if the reference passes the check. Otherwise returns the record
    that stands for every submission's runs. place, factor: as in sim_checks.Tree."""
    lab = check.course.lab
    try:
        with sim_checks.Tree(check, box, place, lab.solution, factor) as tree:
            failure = next(check.failures(tree, seed), None)
    except Fatal as error:  # the check's own build failed
        for directory in place, check.course.place:
            disk_space.expect(directory)
        failure = runs.unrun(findings.NOT_COMPILING, str(error))
    if failure is None:
        return None
    is_killed = failure["finding"] == findings.KILLED
    why = failure["message"] or lab.prices.text(failure["finding"])
    title = f"{failure['world']}: " if "world" in failure else ""
    return runs.unrun(
        findings.KILLED if is_killed else findings.REFERENCE_FAILS,
        f"--{check.name} cannot judge on {os.uname().nodename}, where "
        f"the reference of lab {lab.name}, {lab.release}, fails this check: "
        + title
        + " ".join(clean(why).split())[:REASON_CHARACTERS],
    )


def run_once(
    check: sim_checks.Check, box: Sandbox, place: str, factor: float, seed: int
) -> Record | None:
    """Like run(), but skipped if the reference passed in the same setting."""
    titles = [test.title for test in check.tests]  # depends on --parts
    setting = machine(), box.level, check.uses_seed and seed, titles, check.goals()
    key = hashlib.sha256(repr(setting).encode())
    passed = os.path.join(
        os.path.dirname(check.course.base),
        "passed",
        f"{check.name}-{key.hexdigest()[:16]}",
    )
    if os.path.exists(passed):
        check.prepare()  # the cached tree may have expired
        return None
    lab = check.course.lab
    print(
        f"trying --{check.name} on the reference of lab {lab.name}, "
        f"{lab.release} (once per machine)",
        flush=True,
    )
    failure = run(check, box, place, factor, seed)
    if failure is None:
        storage.write_whole(passed, b"")
    else:
        print(failure["message"], flush=True)
    return failure
