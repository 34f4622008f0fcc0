"""Counts the guided form's bugs that lose points in the open form.

    make bugs LAB=2-open LAB_SERVER=guided

Each bug of the lab's last part is planted in the guided reference. Then the
open form's tests with points run, until one fails that passes without the bug.
A test between processes runs only if the bug's entry names it, or if it fails
in simulation, which is faster. The entry of a bug that survives must say why,
in the field `Open:`.
"""
import functools
import os
from typing import Any

from grading.staff.bugs import rules, tables, trials
from grading.support import suites

NAME = "guided"
Row = dict[str, Any]


def programs(tests: list[suites.Test]) -> list[str]:
    graded = {test.program for test in tests if test.points}
    return sorted(
        {
            t.program
            for t in tests
            if graded & {t.program, t.program.removesuffix("-sim")}
        }
    )


def fails(base: str, program: str, title: str) -> bool:
    run = suites.Run(
        [program],
        f"{trials.ROWS}/{next(trials.COUNTER)}",
        title,
        base=base,
        seed=1,
        limit_s=trials.STUCK_S,
        parallel=trials.LEAST,
        factor="1" if program.endswith("-sim") else "",
    )
    ((_, verdict),) = trials.ended([run], 1, suites.Run.verdict)
    return verdict in ("fail", "timeout")


fails_anyway = functools.cache(functools.partial(fails, trials.TREE))


def try_bug(
    bug: tables.Bug,
    base: str,
    tests: list[suites.Test],
    _log: str,
    _jobs: int,
    _keep: str,
    only: str,
) -> Row:
    """A row: lost, the title of a test whose points the bug costs, or ""."""
    twins = {rules.in_processes(t): t for t in tests if t.simulated}
    named = {t.title for t in tests for _, text in bug.wanted if text.endswith(t.name)}
    graded = [
        t for t in tests if t.points and only in t.title and t.about["part"] == bug.part
    ]
    for test in sorted(graded, key=lambda t: (t.title not in named, t.simulated)):
        twin = None if test.title in named else twins.get(test.title)
        if all(
            fails(base, t.program, t.title) for t in (twin, test) if t
        ) and not fails_anyway(test.program, test.title):
            return {"lost": test.title}
    return {"lost": ""}


def is_wanted() -> bool:
    return (
        os.environ.get("LAB", "").endswith("-open")
        and os.environ.get("LAB_SERVER") == NAME
    )


def is_enough(_row: Row) -> bool:
    return True


def tell(bug: tables.Bug, row: Row, known: bool) -> None:
    verdict = row["lost"] or (f"left out: {bug.open}" if bug.open else "SURVIVED")
    print(
        f"{f'{bug.id:<4} {bug.title} ':.<66} {verdict}"
        f"{'  (recorded)' if known else ''}",
        flush=True,
    )


def sum_up(rows: list[tuple[tables.Bug, Row]], what: str = "bugs") -> int:
    """The last line, and the exit status."""
    left = [bug for bug, row in rows if not row["lost"]]
    survived = sum(not bug.open for bug in left)
    print(
        f"{len(rows)} {what}, {len(rows) - len(left)} lose points, "
        f"{len(left) - survived} left out, {survived} survived"
    )
    return 1 if survived else 0
