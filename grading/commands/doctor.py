"""`grade doctor`: tests each guard of the sandbox on this machine.

For each guard, a probe program attempts the forbidden action. Then the lab's
reference runs the checks, as it does before grading (reference_check.py).
"""
import os
import subprocess
import tempfile
import textwrap
from collections.abc import Iterator
from typing import Callable, NamedTuple

from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.judging import conditions, reference_check, runs, scheduler, trees
from grading.grader.judging.checker import CHECKS
from grading.grader.sandbox import bubblewrap, build_output
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.support.errors import Fatal

LAB = "2"  # the smallest lab with both checks
SECONDS = 20  # for a probe
LATE = 0.5  # the time limit of the probe that must be killed
PROCESSES = 50  # a probe's process limit; low, so that the probe is quick

# Prints how many processes it could start, up to 200.
FORKS = """
import os, time
children = []
try:
    while len(children) < 200:
        child = os.fork()
        if child == 0:
            time.sleep(10)
            os._exit(0)
        children.append(child)
except BlockingIOError:
    pass
print(len(children), flush=True)
for child in children:  # a build needs processes afterward
    os.kill(child, 9)
    os.waitpid(child, 0)
"""
MEMORY = f"bytes({bubblewrap.MEMORY_BYTES})"
SEEN = "ls -d /home/* /root/* /srv/* /mnt/* 2>/dev/null"


class Guard(NamedTuple):
    """A protection, a probe for it, and advice for when the probe fails."""

    name: str
    holds: Callable[[Sandbox], bool]
    hint: str


def said(
    box: Sandbox, *words: str, seconds: float = SECONDS, writable: bool = False
) -> str:
    """Runs a program in a sandbox; returns its output and exit status."""
    with tempfile.TemporaryDirectory() as place, tempfile.TemporaryFile() as log:
        os.chmod(place, 0o755)
        status = box.run(place, words, log, seconds, writable)
        log.seek(0)
        return f"{log.read().decode(errors='replace')}status {status}"


def limits_processes(box: Sandbox, writable: bool = False) -> bool:
    others = 0 if box.has_own_users else bubblewrap.threads()
    before, bubblewrap.PROCESSES = bubblewrap.PROCESSES, PROCESSES - others
    try:
        count = said(box, "python3", "-c", FORKS, writable=writable).split()[0]
    finally:
        bubblewrap.PROCESSES = before
    return count.isdigit() and int(count) < 200


GUARDS = (
    Guard(
        "other files are hidden",
        lambda box: said(box, "sh", "-c", SEEN).startswith("status"),
        "",
    ),
    Guard(
        "course files are read-only",
        lambda box: "status 1" in said(box, "touch", "/course/x", "/usr/x"),
        "",
    ),
    Guard(
        "no network",
        lambda box: "3\nstatus 0" in said(box, "sh", "-c", "wc -l </proc/net/dev"),
        "",
    ),
    Guard(
        "no other processes",
        lambda box: "status 1" in said(box, "test", "-e", f"/proc/{os.getpid()}"),
        "",
    ),
    Guard(
        "no capabilities",
        lambda box: "status 0"
        in said(box, "grep", "CapEff:\t0000000000000000", "/proc/self/status"),
        "",
    ),
    Guard(
        "submissions are not root",
        lambda box: said(box, "sh", "-c", "test $(id -u) != 0") == "status 0",
        "",
    ),
    Guard(
        "processes are limited",
        limits_processes,
        "this user's other processes count toward the limit: grade as root",
    ),
    Guard(
        "processes of builds are limited",
        lambda box: limits_processes(box, writable=True),
        "as above",
    ),
    Guard(
        "memory is limited",
        lambda box: "MemoryError" in said(box, "python3", "-c", MEMORY),
        "",
    ),
    Guard(
        "the disk is limited",
        lambda box: f"{bubblewrap.DISK_BYTES >> 20}\n"
        in said(box, "df", "-m", "--output=size", "/dev/shm"),
        "",
    ),
    Guard(
        "the disk of builds is limited",
        lambda box: f"{build_output.BYTES >> 20}\n"
        in said(box, "df", "-m", "--output=size", ".", writable=True),
        "",
    ),
    Guard(
        "time is limited",
        lambda box: "status None" in said(box, "sleep", "60", seconds=LATE),
        "",
    ),
    Guard("each node has a sandbox", lambda box: box.guards_nodes, ""),
    Guard("each node has a user", lambda box: box.level == "user", ""),
)


def findings(box: Sandbox) -> Iterator[tuple[str, bool, str]]:
    for guard in GUARDS:
        holds = guard.holds(box)
        yield guard.name, holds, "" if holds else guard.hint


def show(name: str, holds: bool, hint: str) -> None:
    print(
        f"  {name:<34} {'yes' if holds else 'NO'}"
        + (f"\n      {hint}" if hint else ""),
        flush=True,
    )


def try_checks(box: Sandbox, lab: Lab, scratch: str) -> int:
    """Prints a row for each check; returns how many the reference fails."""
    print(f"the reference of lab {lab.name}, {lab.release}:", flush=True)
    course = trees.Course(lab, trees.place_for_trees(scratch), scheduler.PROCESSORS)
    tests = runs.list_tests(course)
    failed = 0
    for check in (kind(course, tests) for kind in CHECKS.values()):
        if check.is_there():
            failure = reference_check.run(
                check, box, scratch, conditions.SHARED * conditions.SLOWEST, seed=1
            )
            why = failure["message"] if failure else ""
            show(f"passes --{check.name}", not why, why)
            failed += bool(why)
    return failed


def examine(number: str, release: str | None, given: Lab | None = None) -> int:
    """Returns 1 if a guard that every level needs is missing, or if the
    reference fails a check. given: the lab as the term handed it out."""
    with tempfile.TemporaryDirectory(prefix="doctor-") as scratch:
        releases = Releases(number, trees.place_for_trees(scratch), release)
        box, faults = try_guards()
        for lab in (
            [given] if given else releases.assignments(releases.option or releases.here)
        ):
            faults += try_checks(box, lab, scratch)
    return 1 if faults else 0


def try_guards() -> tuple[Sandbox, int]:
    """Prints a row per guard; returns the sandbox and the number missing."""
    version = subprocess.run(
        ["sh", "-c", "bwrap --version"], check=False, capture_output=True, text=True
    ).stdout.strip()
    print(
        f"{version or 'no bubblewrap'}, as "
        f"{'root' if os.geteuid() == 0 else 'an ordinary user'}"
    )
    try:
        box = Sandbox()
    except Fatal as why:
        print(why)
        return Sandbox(wanted=False), len(GUARDS)
    missing = 0
    for name, holds, hint in findings(box):
        show(name, holds, hint)
        missing += not holds and not name.startswith("each node")
    print(f"level: {box.level}, {box.about}")
    if box.falls_back:
        print(f"  {bubblewrap.FALLBACK}")
    if box.why:
        print(textwrap.indent(f"limited because: {box.why}\n{box.advice}", "  "))
    return box, missing
