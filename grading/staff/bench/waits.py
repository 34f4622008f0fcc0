"""Times the commands that people wait for: make bench-commands BASE=442a6d0c

Runs them in a fresh clone of HEAD, without ccache, and prints the median cost.
With BASE, it alternates with that commit and adds the median ratio. ONLY
selects a row by its name, or several by the start of theirs; N is the number of
rounds.

Ends in "N passed, N failed". Exit status: 0; 1, a goal is missed, or no row was
measured; 2, a command has failed, or bad settings.
"""
import os
import re
import statistics
import sys
import time
from typing import NamedTuple

from grading.grader.judging.scheduler import Load
from grading.staff.bench import feedback
from grading.staff.bench.calls import LOG, Failed, call
from grading.support import record, suites, workbench
from handout import assignments, labs

ELAPSED, PROCESSOR, PER_RUN = "s", "processor s", "ms a run"


class Row(NamedTuple):
    """Shell commands: `prepare` runs once, `reset` before each timed one.
    needs: a path without which a commit cannot run the command.
    goal: a release, and the highest ratio to it that is wanted.
    assignment: the row stands for that assignment's lines of feedback.py."""

    name: str
    command: str
    unit: str
    rounds: int
    prepare: str = ":"
    reset: str = ":"
    needs: str = "Makefile"
    goal: "tuple[str, float] | None" = None
    assignment: str = ""


ROWS = [
    # Earlier releases have no `make demo`.
    Row(
        "fresh clone",
        "make $(grep -q '^demo:' grading/make/staff.mk &&"
        " echo demo || echo grade) && make test",
        ELAPSED,
        1,
        reset="make clean",
    ),
    *(
        Row(
            f"first result, lab {lab}",
            f"cd build/lab{lab} && ! make test LAB={lab} T='lab{lab} {suite}'"
            " && grep -q unsolved build/tests-debug.jsonl",
            ELAPSED,
            5,
            prepare=f"make handout LAB={lab}",
            reset=f"cd build && rm -rf lab{lab} && mkdir lab{lab} && "
            f"tar xf handout/lab{lab}.tar.gz -C lab{lab} --strip-components=1",
            goal=("92518070", 0.5),
        )
        for lab, suite in ((1, "apps"), (3, "acceptor"))
    ),
    *(
        Row(
            f"search, lab {lab}",
            f"make search LAB={lab}",
            PER_RUN,
            3,
            prepare=f"make search LAB={lab} K=0",
        )
        for lab in (2, 3)
    ),
    *(
        Row(
            f"hunt, lab {lab}",
            f"make hunt LAB={lab} N={seeds} SEED=1",
            PER_RUN,
            3,
            prepare=f"make hunt LAB={lab} N=1",
            goal=("442a6d0c", 0.5),
            needs=labs.LABS[lab].folder,
        )
        for lab, seeds in ((2, 2000), (3, 2000), (4, 1000), (5, 1000))
    ),
    # Keep the key, so that each round has the same seeds. Set the factor for time
    # limits: each clone would measure its own, and a higher factor makes runs with
    # processes cost more.
    *(
        Row(
            f"grading, lab {lab}",
            f"grading/grade {lab} build/samples/perfect-{lab}"
            f" --out build/grade/perfect-{lab}",
            PROCESSOR,
            1,
            prepare=f"make grade-time LAB={lab} N=1",
            reset=f"cd build/grade/perfect-{lab} && rm -r runs students"
            " && echo 2 >machine",
        )
        for lab in (2, 3, 4)
    ),
    *(
        Row(
            f"feedback, lab {name}",
            "",
            "",
            1,
            needs=labs.LABS[int(assignments.split(name)[0])].folder,
            assignment=name,
        )
        for name in feedback.ASSIGNMENTS
    ),
]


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
        runs = re.findall(
            r"(?m)(?<=holds in all )\d+|^\d+(?= seeds 0 failed)",
            log.read().replace(",", ""),
        )
    if not runs:
        raise Failed(f"`{row.command}` reported no runs in {LOG}")
    return 1000 * seconds / sum(map(int, runs))


def measure(row: Row, trees: list[str], base: str) -> bool:
    """Prints a row, and returns False if it misses its goal. `trees` are the
    clones of HEAD and, if given, `base`."""
    print(f"{row.name:<23}", end="", flush=True)
    costs: dict[str, list[float]] = {tree: [] for tree in trees}
    for tree in trees:
        call(tree, row.prepare)
    for number in range(row.rounds):
        for tree in trees[::-1] if number % 2 else trees:
            costs[tree].append(cost(row, tree))
    line = (
        "".join(f"{statistics.median(each):8.2f}" for each in costs.values())
        + f" {row.unit:<12}"
    )
    is_met = True
    if base:
        ratios = [a / b for a, b in zip(*costs.values())]
        ratio = statistics.median(ratios)
        line += f"{ratio:.2f} ({min(ratios):.2f}-{max(ratios):.2f})"
        if row.goal and base.startswith(row.goal[0]):
            line += f" {row.goal[1]}"
            is_met = ratio <= row.goal[1]
    print(line.rstrip() + ("" if is_met else " missed"), flush=True)
    return is_met


def chosen_rows() -> list[Row]:
    only, rounds = os.environ.get("ONLY", ""), os.environ.get("N", "")
    if not re.fullmatch("([1-9][0-9]?)?", rounds):
        raise Failed(f"N={rounds}: expected 1 to 99 rounds")
    rows = [row for row in ROWS if row.name == only]
    rows = rows or [row for row in ROWS if row.name.startswith(only)]
    if not rows:
        raise Failed(
            f"ONLY={only}: the rows are " + "; ".join(row.name for row in ROWS)
        )
    return [row._replace(rounds=int(rounds or row.rounds)) for row in rows]


def measure_all(rows: list[Row], trees: list[str], base: str) -> list[bool]:
    heading = f"{'HEAD':>31}"
    if base:
        heading += f"{'BASE':>8}{'':13}ratio (range)    goal"
    print(heading)
    passes = []
    for row in rows:
        if not all(os.path.exists(f"{tree}/{row.needs}") for tree in trees):
            print(f"{row.name:<23}needs {row.needs}", flush=True)
        elif row.assignment:
            print(row.name, flush=True)
            passes += feedback.measure(row.assignment, trees, base, row.rounds)
        else:
            passes.append(measure(row, trees, base))
    return passes


def main() -> int:
    rows, name = chosen_rows(), os.environ.get("BASE", "")
    base = name and record.git(
        "rev-parse", "--verify", "--end-of-options", name + "^{commit}"
    )
    if base == "?":
        raise Failed(f"BASE={name}: git finds no such commit here")
    lock = record.lock("build/waits.lock")
    if lock is None:
        raise Failed("another `make bench-commands` is running here")
    if not record.this_commit()[1]:
        print("warning: uncommitted changes are not measured")
    left = suites.environment(CCACHE_DISABLE="1")
    left.pop("ONLY", None)  # `make grade-time` would take it for its own
    os.environ.clear()
    os.environ.update(left)
    place = "build/waits"
    workbench.remove(place)  # left by a killed run
    commits = {f"{place}/HEAD": "HEAD"}
    if base:
        commits[f"{place}/BASE"] = base
    try:
        for tree, commit in commits.items():
            call(".", f"git clone -q . {tree} && git -C {tree} checkout -q {commit}")
        passes = measure_all(rows, list(commits), base)
    finally:
        workbench.remove(place)
    print(f"{passes.count(True)} passed, {passes.count(False)} failed")
    return 0 if passes and all(passes) else 1


if __name__ == "__main__":
    suites.end_on_signals()
    try:
        sys.exit(main())
    except (Failed, OSError) as why:
        print(f"\nwaits: {why}", file=sys.stderr)
        sys.exit(2)
    except suites.Ended as ended:
        sys.exit(128 + ended.args[0])
