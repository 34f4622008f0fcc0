"""`grade doctor`: checks that this machine can grade safely.

Students' code runs in a sandbox. A *guard* is one of its protections, such as "no
network". For each guard, a small program, the *probe*, attempts the forbidden action,
and prints a number that says how far it got. A probe that prints no number shows
nothing about its guard.

Then the lab's reference solution runs the memory check and the fault searches
(reference_check.py). The output has a row for each guard and check:

    no network                         yes
    memory is limited                  NO

The sandbox's *level* says how well it separates the servers and clients of a test, its
*nodes*. At level "node", each node has its own sandbox; at level "user", also its own
user.
"""
import contextlib
import enum
import os
import subprocess
import sys
import tempfile
import textwrap
from typing import Callable, NamedTuple

from grading.commands import to_type
from grading.grader.intake.lab_releases import Lab, OtherLab, Releases
from grading.grader.judging import conditions, reference_check, runs, scheduler, trees
from grading.grader.judging.checker import CHECKS
from grading.grader.sandbox import bubblewrap, build_output
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.support import findings, terminal
from grading.support.errors import Fatal

DEFAULT_LAB = "2"  # the smallest lab with both checks
PROBE_LIMIT_S = 20  # a probe's time limit
SHORT_LIMIT_S = 0.5  # the time limit of the probe that must be killed
FORKS_MAX = 200  # the processes that a probe tries to start
PROCESS_LIMIT = 50  # a probe's process limit; low, so that the probe is quick
# Multiplies the checks' time limits as much as a grading can: tests share the
# processors, and the machine may be slow.
TIME_FACTOR = conditions.SHARED * conditions.SLOWEST

# Prints how many processes it could start.
FORK_PROBE = f"""
import os, time
children = []
try:
    while len(children) < {FORKS_MAX}:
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
# Prints how many bytes it got.
MEMORY_PROBE = f"""
try:
    print(len(bytes({bubblewrap.MEMORY_BYTES})))
except MemoryError:
    print(0)
"""


class Answer(enum.Enum):
    """Whether a guard holds, or a check passes."""

    YES = "yes"
    NO = "NO"
    NOT_CHECKED = "could not check"


class Row(NamedTuple):
    """A line of the doctor's output."""

    name: str
    answer: Answer
    detail: str = ""  # advice, or why nothing was checked


class ProbeFailed(Exception):
    """A probe could not run. The message says why."""


class Guard(NamedTuple):
    """A protection, a probe for it, and advice for when the probe fails."""

    name: str
    holds: Callable[[Sandbox], bool]
    hint: str = ""
    is_optional: bool = False  # only the sandbox's higher levels have it


def run_probe(
    sandbox: Sandbox,
    *command: str,
    seconds: float = PROBE_LIMIT_S,
    writable: bool = False,
) -> str | None:
    """Runs a program in a sandbox; returns its output, or None after a timeout.
    Raises ProbeFailed if the program fails."""
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile() as log:
        os.chmod(directory, 0o755)
        status = sandbox.run(directory, command, log, seconds, writable)
        log.seek(0)
        output = log.read().decode(errors="replace").strip()
    if status not in (0, None):
        raise ProbeFailed(f"{command[0]} exited with status {status}\n{output}".strip())
    return None if status is None else output


def measure(
    sandbox: Sandbox, *command: str, writable: bool = False, base: int = 10
) -> int:
    """Runs a probe, and returns the number that it prints last."""
    output = run_probe(sandbox, *command, writable=writable)
    if output is None:
        raise ProbeFailed(f"{command[0]} did not end within {PROBE_LIMIT_S} s")
    try:
        return int(output.split()[-1], base)
    except (IndexError, ValueError):
        raise ProbeFailed(f"{command[0]} printed no number\n{output}".strip()) from None


def count_paths(sandbox: Sandbox, shell_command: str, paths: str) -> int:
    """Counts the paths for which a shell command succeeds in the sandbox."""
    loop = f'for path in {paths}; do {shell_command} "$path" && n=$((n + 1)); done'
    return measure(sandbox, "sh", "-c", f"n=0; {loop}; echo $n")


def has_capabilities(sandbox: Sandbox) -> bool:
    """Returns whether a process in the sandbox has any Linux capability."""
    return measure(sandbox, "grep", "CapEff:", "/proc/self/status", base=16) != 0


def limits_processes(sandbox: Sandbox, writable: bool = False) -> bool:
    """Returns whether the sandbox stops a probe from starting FORKS_MAX processes. The
    limit is lowered to PROCESS_LIMIT while the probe runs."""
    other_threads = 0 if sandbox.has_own_users else bubblewrap.threads()
    usual_limit = bubblewrap.PROCESSES
    bubblewrap.PROCESSES = PROCESS_LIMIT - other_threads
    try:
        started = measure(sandbox, "python3", "-c", FORK_PROBE, writable=writable)
        return started < FORKS_MAX
    finally:
        bubblewrap.PROCESSES = usual_limit


def limits_disk(sandbox: Sandbox, path: str, size: int, writable: bool = False) -> bool:
    """Returns whether the file system at `path` in the sandbox has at most `size`
    bytes."""
    # The df of the Rust coreutils has -B, but not -m.
    measured = measure(sandbox, "df", "-B1", "--output=size", path, writable=writable)
    return measured <= size


GUARDS = (
    Guard(
        "other files are hidden",
        lambda sandbox: count_paths(sandbox, "test -e", "/home/* /root/* /srv/* /mnt/*")
        == 0,
    ),
    Guard(
        "course files are read-only",
        lambda sandbox: count_paths(sandbox, "true >>", "/course/x /usr/x") == 0,
    ),
    Guard(
        "no network",
        # Two lines of headings, and the loopback device.
        lambda sandbox: measure(sandbox, "sh", "-c", "wc -l </proc/net/dev") == 3,
    ),
    Guard(
        "no other processes",
        lambda sandbox: count_paths(sandbox, "test -e", f"/proc/{os.getpid()}") == 0,
    ),
    Guard("no capabilities", lambda sandbox: not has_capabilities(sandbox)),
    Guard(
        "submissions are not root", lambda sandbox: measure(sandbox, "id", "-u") != 0
    ),
    Guard(
        "processes are limited",
        limits_processes,
        "this user's other processes count toward the limit: grade as root",
    ),
    Guard(
        "processes of builds are limited",
        lambda sandbox: limits_processes(sandbox, writable=True),
        "as above",
    ),
    Guard(
        "memory is limited",
        lambda sandbox: measure(sandbox, "python3", "-c", MEMORY_PROBE) == 0,
    ),
    Guard(
        "the disk is limited",
        lambda sandbox: limits_disk(sandbox, "/dev/shm", bubblewrap.DISK_BYTES),
    ),
    Guard(
        "the disk of builds is limited",
        lambda sandbox: limits_disk(sandbox, ".", build_output.BYTES, writable=True),
    ),
    Guard(
        "time is limited",
        lambda sandbox: run_probe(sandbox, "sleep", "60", seconds=SHORT_LIMIT_S)
        is None,
    ),
    Guard(
        "each node has a sandbox",
        lambda sandbox: sandbox.guards_nodes,
        is_optional=True,
    ),
    Guard(
        "each node has a user",
        lambda sandbox: sandbox.level == "user",
        is_optional=True,
    ),
)


def try_guard(guard: Guard, sandbox: Sandbox) -> Row:
    """Runs a guard's probe, and returns the row to print."""
    try:
        holds = guard.holds(sandbox)
    except ProbeFailed as why:
        return Row(guard.name, Answer.NOT_CHECKED, str(why))
    if holds:
        return Row(guard.name, Answer.YES)
    return Row(guard.name, Answer.NO, guard.hint)


def row_of_check(name: str, failure: runs.Record | None) -> Row:
    """Returns the row for a check of the reference solution. `failure` is its failed
    run, or None if it passed."""
    if failure is None:
        return Row(name, Answer.YES)
    if failure["finding"] == findings.KILLED:
        return Row(name, Answer.NOT_CHECKED, failure["message"])
    return Row(name, Answer.NO, failure["message"])


def print_row(row: Row) -> None:
    """Prints a row, with its detail indented below it."""
    print(f"  {row.name:<34} {row.answer.value}", flush=True)
    if row.detail:
        print(textwrap.indent(row.detail, " " * 6), flush=True)


def try_checks(sandbox: Sandbox, lab: Lab, scratch: str) -> int:
    """Prints a row for each check; returns how many the reference fails."""
    print(f"the reference of lab {lab.name}, {lab.release}:", flush=True)
    course = trees.Course(lab, trees.place_for_trees(scratch), scheduler.PROCESSORS)
    tests = runs.list_tests(course)
    failed = 0
    for check in (kind(course, tests) for kind in CHECKS.values()):
        if check.is_there():  # the lab has this check
            # These builds show their own progress. If one fails, the run reports it.
            with contextlib.suppress(Fatal):
                check.prepare()
            with terminal.working(sys.stdout):
                failure = reference_check.run(
                    check, sandbox, scratch, TIME_FACTOR, seed=1
                )
            print_row(row_of_check(f"passes --{check.name}", failure))
            if failure is not None:
                failed += 1
    return failed


def run_doctor(
    lab_number: str, release: str | None, term_lab: Lab | None = None
) -> int:
    """Runs `grade doctor`, and returns its exit status.

    The status is 1 if a required guard is missing or unchecked, or if the reference
    solution fails a check. `term_lab` is the lab as the term handed it out.
    """
    with tempfile.TemporaryDirectory(prefix="doctor-") as scratch:
        releases = Releases(lab_number, trees.place_for_trees(scratch), release)
        lab = term_lab or releases.option
        if isinstance(lab, OtherLab):
            return lab.own_grader.doctor(lab.name)
        sandbox, problem_count = try_guards()
        if term_lab:
            labs = [term_lab]
        else:
            # All variants of the lab, in the requested release or the installed one.
            labs = list(releases.assignments(releases.option or releases.here))
        names = ", ".join(lab.name for lab in labs)
        print(f"building and testing lab {names}, which takes a few minutes")
        for lab in labs:
            problem_count += try_checks(sandbox, lab, scratch)
    return 1 if problem_count else 0


def try_guards() -> tuple[Sandbox, int]:
    """Prints a row for each guard. Returns the sandbox, and the number of required
    guards that are missing or unchecked."""
    version = subprocess.run(
        ["sh", "-c", "bwrap --version"], check=False, capture_output=True, text=True
    ).stdout.strip()
    print(
        f"{version or 'no bubblewrap'}, as "
        f"{'root' if os.geteuid() == 0 else 'an ordinary user'}"
    )
    try:
        sandbox = Sandbox()
    except Fatal as why:
        print(why)
        return Sandbox(wanted=False), len(GUARDS)
    missing = 0
    for guard in GUARDS:
        row = try_guard(guard, sandbox)
        print_row(row)
        if row.answer is not Answer.YES and not guard.is_optional:
            missing += 1
    print(f"level: {sandbox.level}, {sandbox.about}")
    if sandbox.falls_back:
        print(f"  {bubblewrap.FALLBACK}")
    if not sandbox.guards_nodes:
        print(f"  to grade at this level, pass --require {sandbox.level}")
    if sandbox.why:
        advice = to_type.with_program(sandbox.advice)
        print(textwrap.indent(f"limited because: {sandbox.why}\n{advice}", "  "))
    return sandbox, missing
