"""Times how soon `make test` tells a student what is wrong, for waits.py.

Each commit generates an assignment's handout, which gets this checkout's sample
solutions and runs on a terminal. A run has *explained* itself when it first
prints in the color of a failure or of a function that is to do, and at the
latest when it ends. That time includes make's check that all is built.
"""
import contextlib
import fcntl
import os
import pty
import re
import resource
import select
import signal
import statistics
import struct
import subprocess
import termios
import time
from collections.abc import Iterator
from typing import NamedTuple

from grading.staff.bench.calls import LOG, Failed, call, failure
from grading.staff.samples import solutions
from grading.staff.samples.solutions import Files
from grading.support import workbench

RED, YELLOW = b"\033[31m", b"\033[33m"  # grading/harness/runner/show.c
ROWS = "build/tests-debug.jsonl"
LIMIT_S = 3600
RELEASE = "e7bd3682"  # the goals that are ratios refer to it
EXPLAINED_S, WHOLE_RATIO, COLD_RATIO = 10, 1.5, 0.5


class Mistakes(NamedTuple):
    """What is wrong in an assignment's two broken states."""

    half_done: str  # a line of the samples' file `evading`
    # A function in which a thread waits forever; or a seeded bug that stalls the
    # protocol, where students write no code with threads.
    deadlock: str


ASSIGNMENTS = {
    "1": Mistakes("no-recovery", "master_report_task"),
    "2": Mistakes("no-forwards", "handle_forward"),
    "2-open": Mistakes("copies-later", "on_repeat"),
    "3": Mistakes("fixed-leader", "propose_batch"),
    "3-raft": Mistakes("no-persistence", "bug:W1"),
    "3-open": Mistakes("fixed-leader", "commit_locked"),
    "4": Mistakes("one-group", "peer_fetch"),
    "4-transactions": Mistakes("no-locks", "collect_votes"),
    "4-open": Mistakes("shards-stay", "handle_push"),
    "5": Mistakes("no-past", "gossip_pull"),
}

# --- The student's files -----------------------------------------------------

INCLUDES = b"""\
#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/mutex.h"
"""
LOST_WAKE_UP = b"""
    struct mutex own;
    struct cond never;
    mutex_init(&own);
    cond_init(&never);
    mutex_lock(&own);
    while (cond_wait(&never, &own, CLOCK_NEVER))
        continue;
"""


def with_deadlock(files: Files, function: str) -> Files:
    """Has the function wait forever before it unlocks, or else at its start."""
    definition = rb"(?ms)^[\w[][^\n;]*\b%b\([^{;]*\)\n\{(.*?)^\}" % function.encode()
    for path, text in files.items():
        body = re.search(definition, text)
        if body is None:
            continue
        at = body.start(1) + max(0, body[1].find(b"\n    mutex_unlock("))
        return {**files, path: INCLUDES + text[:at] + LOST_WAKE_UP + text[at:]}
    raise Failed(f"{__file__}: no file of the students defines {function}")


def states_of(assignment: str) -> dict[str, Files]:
    lab = solutions.Lab(assignment, compiled=False)
    mistakes = ASSIGNMENTS[assignment]
    half_done = solutions.read_expect(assignment, "evading")[mistakes.half_done]
    if mistakes.deadlock.startswith("bug:"):
        deadlock = lab.solve(["all", mistakes.deadlock])
    else:
        deadlock = with_deadlock(lab.solve(["all"]), mistakes.deadlock)
    return {
        "skeleton": lab.solve([]),
        "passing": lab.solve(["all"]),
        "half done": lab.solve(half_done.made),
        "deadlock": deadlock,
    }


# --- One run -----------------------------------------------------------------


class Timing(NamedTuple):
    explained_s: float
    whole_s: float
    processor_s: float
    status: int


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


@contextlib.contextmanager
def on_terminal(
    command: str, tree: str
) -> Iterator[tuple["subprocess.Popen[bytes]", int]]:
    """Yields the process and its screen. Leaving the block ends the process."""
    screen, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 50, 80, 0, 0))
    with subprocess.Popen(
        ["sh", "-c", f"exec env --default-signal=INT {command}"],
        cwd=tree,
        stdin=subprocess.DEVNULL,
        stdout=terminal,
        stderr=terminal,
        env={**os.environ, "TERM": "xterm", "NO_COLOR": "", "V": ""},
        start_new_session=True,
    ) as process:
        os.close(terminal)
        try:
            yield process, screen
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGTERM)
            os.close(screen)


def output_of(screen: int) -> Iterator[bytes]:
    """Yields what a terminal shows, until no process has it open."""
    deadline = time.monotonic() + LIMIT_S
    while select.select([screen], [], [], max(0, deadline - time.monotonic()))[0]:
        try:
            yield os.read(screen, 65536)
        except OSError:
            return
    raise Failed(f"a run has not ended in {LIMIT_S} s; {LOG} has its output")


def watch(
    command: str, tree: str, colors: tuple[bytes, ...], stop: bool = False
) -> Timing:
    """Runs a command on a terminal. With `stop`, Ctrl-C follows its explanation."""
    begun, processor_before = time.monotonic(), processor_seconds()
    explained_s = None
    shown = b""
    with open(LOG, "wb") as log, on_terminal(command, tree) as (process, screen):
        for more in output_of(screen):
            log.write(more)
            shown = shown[-len(RED) :] + more  # a color may come in two pieces
            if explained_s is None and any(color in shown for color in colors):
                explained_s = time.monotonic() - begun
                if stop:
                    os.killpg(process.pid, signal.SIGINT)
        status = process.wait()
    whole_s = time.monotonic() - begun
    return Timing(
        explained_s or whole_s, whole_s, processor_seconds() - processor_before, status
    )


def run_tests(handout: str, command: str, state: str, cold: bool = False) -> Timing:
    for path in (ROWS, "build/last-failures"):
        with contextlib.suppress(FileNotFoundError):
            os.remove(f"{handout}/{path}")
    colors = (RED,) if state == "deadlock" else (RED, YELLOW)
    timing = watch(command, handout, colors, stop=cold)
    rows = f"{handout}/{ROWS}"
    if not os.path.exists(rows) or os.path.getsize(rows) == 0:
        raise failure(command, handout, f"ran no test ({state})")
    if (timing.status == 0) != (state == "passing"):
        raise failure(command, handout, f"ended with {timing.status} ({state})")
    return timing


# --- The table ---------------------------------------------------------------


def measure_once(tree: str, assignment: str, states: dict[str, Files]) -> list[float]:
    """Returns a commit's figures, in the order of LINES."""
    handout = f"{tree}/build/feedback"
    workbench.remove(handout)
    os.makedirs(handout)
    call(handout, f"tar xf ../handout/lab{assignment}.tar.gz --strip-components=1")
    command = f"make test LAB={assignment} SEED=1"
    cold = run_tests(handout, command, "skeleton", cold=True)
    timings = {}
    for state, files in states.items():
        workbench.lay(files, handout)
        # No test is in that part, so this only builds, in every release.
        call(handout, f"! {command} PART=none")
        if state == "passing":  # a run that knows the tests' times is faster
            first = run_tests(handout, command, state)
        timings[state] = run_tests(handout, command, state)
    workbench.remove(handout)
    passing_s = timings.pop("passing").whole_s
    figures = [cold.processor_s, first.whole_s, passing_s]
    for timing in timings.values():
        figures += [timing.explained_s, timing.whole_s / passing_s]
    return figures


class Line(NamedTuple):
    name: str
    unit: str
    goal: float
    is_relative: bool = False  # the goal is a ratio to RELEASE


LINES = [
    Line("skeleton from cold", "processor s", COLD_RATIO, is_relative=True),
    Line("passing, first run", "s", 1, is_relative=True),
    Line("passing, second run", "s", 1, is_relative=True),
    *(
        line
        for state in ("skeleton", "half done", "deadlock")
        for line in (
            Line(f"{state}, explained", "s", EXPLAINED_S),
            Line(f"{state}, whole", "x passing", WHOLE_RATIO),
        )
    ),
]


def judge_line(line: Line, figures: list[float], base: str) -> bool:
    """Prints a line, and returns False if it misses its goal. figures: of HEAD
    and, if there is one, of `base`."""
    text = f"  {line.name:<21}" + "".join(f"{each:8.2f}" for each in figures)
    text += f" {line.unit:<12}"
    if line.is_relative and not base.startswith(RELEASE):
        print(text.rstrip(), flush=True)
        return True
    goal = line.goal * figures[1] if line.is_relative else line.goal
    is_met = figures[0] <= goal
    print(f"{text}goal {goal:.2f}" + ("" if is_met else " missed"), flush=True)
    return is_met


def measure(assignment: str, trees: list[str], base: str, rounds: int) -> list[bool]:
    """Like waits.measure, for each of an assignment's lines."""
    try:
        states = states_of(assignment)
    except solutions.BadSample as why:
        raise Failed(str(why)) from None
    runs: dict[str, list[list[float]]] = {tree: [] for tree in trees}
    for tree in trees:
        call(tree, f"make handout LAB={assignment}")
    for number in range(rounds):
        for tree in trees[::-1] if number % 2 else trees:
            runs[tree].append(measure_once(tree, assignment, states))
    passes = []
    for index, line in enumerate(LINES):
        medians = [
            statistics.median(figures[index] for figures in of_tree)
            for of_tree in runs.values()
        ]
        passes.append(judge_line(line, medians, base))
    return passes
