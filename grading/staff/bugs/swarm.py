"""swarm - whether generated faults alone find a bug: make bugs SWARM=60.

Each bug is planted as in `run`. Then the lab's generated tests
(grading/swarm.h) get new seeds, from SEED on, until one fails or they have had
so many seconds of processor time. Nothing is shrunk. Only bugs that clients
can see are meant to be found, so a bug that is not found is reported, and is
not a failure.
"""
import json
import os
import resource
from typing import Any

from grading.staff.bugs import simulated, tables
from grading.support import suites
from handout import assignments, labs

NAME = "swarm"
SEEDS = 60  # in one hunt; the time is checked between hunts
APART = 1000  # the first seeds of two hunts

Row = dict[str, Any]


def limit_s() -> int:
    return int(os.environ["SWARM"])


def first_seed() -> int:
    return int(os.environ.get("SEED") or 1)


def programs(tests: list[suites.Test]) -> list[str]:
    """The lab's simulated programs that have generated tests."""
    return sorted(
        {test.program for test in tests if test.simulated and test.about["generated"]}
    )


def tests_of_assignment(bug: tables.Bug, tests: list[suites.Test]) -> list[suites.Test]:
    """Without those of the other assignments in the lab's directory."""
    if bug.lab in assignments.OTHERS:
        lab = assignments.OTHERS[bug.lab]
    else:
        lab = labs.LABS[int(bug.lab.removeprefix("lab").removesuffix("-open"))]
    parts = {part.name for part in lab.parts}
    return [test for test in tests if test.about["part"] in parts]


def processor_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def hunt(base: str, log: str, picked: list[str], first: int) -> Row:
    """What `sim` reports of SEEDS seeds."""
    out = os.path.abspath(f"{log}.hunt")
    if os.path.exists(out):
        os.remove(out)
    words = ["-j", "1", "-n", str(SEEDS), "--hunt", "--whole", "-o", out]
    simulated.call_sim(base, log, [*words, *picked], SEED=str(first), T="")
    with open(out, encoding="utf-8") as file:
        result: Row = json.loads(file.readline())
    return result


def try_bug(
    bug: tables.Bug,
    base: str,
    tests: list[suites.Test],
    log: str,
    jobs: int,
    keep: str,
    only: str,
) -> Row:
    """A row: found, seeds, seconds, message; limit and first, as asked for."""
    row: Row = {
        "found": False,
        "seeds": 0,
        "seconds": 0,
        "message": "",
        "limit": limit_s(),
        "first": first_seed(),
    }
    begun_s = processor_s()
    first = first_seed()
    picked = programs(tests_of_assignment(bug, tests))
    while not row["found"] and row["seconds"] < limit_s():
        result = hunt(base, log, picked, first)
        first += APART
        row["seconds"] = processor_s() - begun_s
        row["seeds"] += result["seeds"]
        row["message"] = result["message"]
        row["found"] = result["number"] > 0
    row["found"] = row["found"] and row["seconds"] <= limit_s()
    return row


def tell(bug: tables.Bug, row: Row, known: bool) -> None:
    head = f"{bug.lab:<5} {bug.id:<4} {bug.title} "
    verdict = "found" if row["found"] else "NOT FOUND"
    cost = f"{row['seeds']} seeds, {row['seconds']:.1f} s"
    print(f"{head:.<74} {verdict}, {cost}{'  (recorded)' if known else ''}", flush=True)
    if row["message"]:
        print(f"           {row['message']}", flush=True)


def is_enough(row: Row) -> bool:
    """Does a recorded row answer what is asked now?"""
    return bool(row["limit"] == limit_s() and row["first"] == first_seed())


def sum_up(rows: list[tuple[tables.Bug, Row]]) -> int:
    """The last line, and the exit status."""
    found = sum(row["found"] for _, row in rows)
    print(
        f"{len(rows)} bugs, {found} found by generated faults within "
        f"{limit_s()} s each"
    )
    return 0 if rows else 1
