"""Times the commands that people wait for: make waits BASE=92518070

Alternates between HEAD and BASE, in fresh clones and without ccache. Prints
each one's median cost and the median ratio. ONLY selects rows by the start of
their names; N is the number of pairs.

Exit status: 0; 1, a goal is missed; 2, a command has failed, or bad settings.
"""
import os
import re
import statistics
import sys
import time
from typing import NamedTuple

from grading.grader.judging.scheduler import Load
from grading.staff import ci
from grading.support import record, suites, workbench

GOALS_BASE = "92518070"  # the release that the goals refer to
LOG = "build/waits.log"
ELAPSED, PROCESSOR, PER_RUN = "s", "processor s", "ms a run"


class Row(NamedTuple):
    """Shell commands: `prepare` runs once, `reset` before each timed one."""
    name: str
    command: str
    unit: str
    goal: float
    pairs: int
    prepare: str = ":"
    reset: str = ":"


ROWS = [
    Row("fresh clone", "make grade && make test", ELAPSED, 0.6, 1,
        reset="make clean"),
    *(Row(f"first result, lab {lab}",
          f"cd build/lab{lab} && ! make test LAB={lab} T='lab{lab} {suite}'"
          " && grep -q unsolved build/tests-debug.jsonl", ELAPSED, 0.5, 5,
          prepare=f"make handout LAB={lab}",
          reset=f"cd build && rm -rf lab{lab} &&"
                f" tar xf handout/lab{lab}.tar.gz")
      for lab, suite in ((1, "apps"), (3, "acceptor"))),
    *(Row(f"search, lab {lab}", f"make search LAB={lab}", PER_RUN, 0.5, 3,
          prepare=f"make search LAB={lab} K=0") for lab in (2, 3)),
    # Keep the key: with a new one, the reference would rerun its checks, which
    # it does only once per class.
    *(Row(f"grading, lab {lab}",
          f"grading/grade {lab} build/samples/perfect-{lab}"
          f" --out build/grade/perfect-{lab}", PROCESSOR, 0.5, 1,
          prepare=f"make grade-time LAB={lab} N=1",
          reset=f"cd build/grade/perfect-{lab} && rm -r runs students")
      for lab in (2, 3, 4)),
]


class Failed(Exception):
    """A measurement could not be made."""


def call(tree: str, command: str) -> None:
    # When timeout(1) is terminated, it ends the whole process group.
    words = ["timeout", "-k", "10", "1h", "sh", "-c", command]
    if ci.follow(words, LOG, False, tree) != 0:
        raise Failed(f"`{command}` failed in {tree}/; {LOG} ends with:\n"
                     + (suites.tail(LOG) or "nothing (is the disk full?)"))


def cost(row: Row, tree: str) -> float:
    call(tree, row.reset)
    # Sandboxed processes are missing from our children's processor time.
    clock = Load.seconds if row.unit == PROCESSOR else time.monotonic
    begun = clock()
    call(tree, row.command)
    seconds = clock() - begun
    if row.unit != PER_RUN:
        return seconds
    with open(LOG, encoding="utf-8", errors="replace") as log:
        runs = re.findall(r"holds in all (\d+)", log.read().replace(",", ""))
    if not runs:
        raise Failed(f"`{row.command}` reported no runs in {LOG}")
    return 1000 * seconds / sum(map(int, runs))


def compare(row: Row, now: str, base: str, judged: bool) -> bool:
    """Prints a row. Returns False if it misses its goal."""
    print(f"{row.name:<20}", end="", flush=True)
    costs: dict[str, list[float]] = {now: [], base: []}
    for tree in costs:
        call(tree, row.prepare)
    for pair in range(row.pairs):
        for tree in (base, now) if pair % 2 else (now, base):
            costs[tree].append(cost(row, tree))
    ratios = [a / b for a, b in zip(*costs.values())]
    ours, theirs = (statistics.median(each) for each in costs.values())
    ratio = statistics.median(ratios)
    missed = judged and ratio > row.goal
    print(f"{ours:8.2f}{theirs:8.2f} {row.unit:<12}{ratio:.2f} "
          f"({min(ratios):.2f}-{max(ratios):.2f})"
          + f" {row.goal}" * judged + " missed" * missed, flush=True)
    return not missed


def chosen_rows() -> list[Row]:
    only, pairs = os.environ.get("ONLY", ""), os.environ.get("N", "")
    if not re.fullmatch("([1-9][0-9]?)?", pairs):
        raise Failed(f"N={pairs}: expected 1 to 99 pairs")
    rows = [row._replace(pairs=int(pairs or row.pairs)) for row in ROWS
            if row.name.startswith(only)]
    if not rows:
        raise Failed(f"ONLY={only}: the rows are "
                     + "; ".join(row.name for row in ROWS))
    return rows


def main() -> int:
    rows, name = chosen_rows(), os.environ.get("BASE") or GOALS_BASE
    base = record.git("rev-parse", "--verify", "--end-of-options",
                      name + "^{commit}")
    if base == "?":
        raise Failed(f"BASE={name}: git finds no such commit here")
    lock = record.lock("build/waits.lock")
    if lock is None:
        raise Failed("another `make waits` is running here")
    if not record.this_commit()[1]:
        print("warning: uncommitted changes are not measured")
    left = suites.environment(CCACHE_DISABLE="1")
    os.environ.clear()
    os.environ.update(left)
    place = "build/waits"
    workbench.remove(place)  # left by a killed run
    try:
        for tree, commit in ("HEAD", "HEAD"), ("BASE", base):
            call(".", f"git clone -q . {place}/{tree} && "
                      f"git -C {place}/{tree} checkout -q {commit}")
        print(f"{'HEAD':>28}{'BASE':>8}{'':13}ratio (range)    goal")
        met = [compare(row, f"{place}/HEAD", f"{place}/BASE",
                       base.startswith(GOALS_BASE)) for row in rows]
    finally:
        workbench.remove(place)
    return 0 if all(met) else 1


if __name__ == "__main__":
    suites.end_on_signals()
    try:
        sys.exit(main())
    except (Failed, OSError) as why:
        print(f"\nwaits: {why}", file=sys.stderr)
        sys.exit(2)
    except suites.Ended as ended:
        sys.exit(128 + ended.args[0])
