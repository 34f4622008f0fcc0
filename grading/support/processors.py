"""Counts the processors that this process may use, and their busy time.

An affinity mask (Slurm, taskset) and a cgroup's quota (Docker) both limit
them. grading/harness/runner/idle.c reads the same files for `make test`.
"""
import contextlib
import functools
import math
import os
import time
from collections.abc import Iterator
from pathlib import Path

ROOT = Path("/")
RUNS_MAX = 40  # of the grader at the same time, however idle the machine is


def groups() -> Iterator[Path]:
    """Yields this process's cpu cgroups and their ancestors."""
    with contextlib.suppress(OSError):
        for line in (ROOT / "proc/self/cgroup").read_text().splitlines():
            _, controllers, path = line.split(":", 2)
            if not controllers or "cpu" in controllers.split(","):
                mount = ROOT / "sys/fs/cgroup" / ("cpu" if controllers else "")
                own = Path(path.lstrip("/"))
                yield from (mount / each for each in (own, *own.parents))


def words(path: Path) -> list[str]:
    try:
        return path.read_text().split()
    except OSError:
        return []


@functools.cache
def quota() -> tuple[float, Path]:
    """The lowest quota in processors (infinity if none), and its cgroup."""
    found = [(math.inf, ROOT)]
    for group in groups():
        limit = words(group / "cpu.max") or [  # cgroup v2, or else v1
            *words(group / "cpu.cfs_quota_us"),
            *words(group / "cpu.cfs_period_us"),
        ]
        if len(limit) == 2 and limit[0].isdigit():
            found.append((int(limit[0]) / int(limit[1]), group))
    return min(found)


def count() -> int:
    return math.ceil(min(len(os.sched_getaffinity(0)), quota()[0]))


def of_mask() -> tuple[float, float]:
    """Total and busy seconds of the processors in our affinity mask."""
    ours = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    with open(ROOT / "proc/stat", encoding="ascii") as file:
        rows = {name: ticks for name, *ticks in map(str.split, file)}
    # A container may number its processors from 0, and show only its own.
    names = ours if ours <= rows.keys() else {"cpu"}
    every = sum(int(n) for name in names for n in rows[name][:8])
    idle = sum(int(n) for name in names for n in rows[name][3:5])
    per_second = os.sysconf("SC_CLK_TCK")
    return every / per_second, (every - idle) / per_second


def of_quota() -> tuple[float, float]:
    """Processor seconds that the quota has granted, and that its cgroup has
    used. Without usage accounting, the whole quota counts as used."""
    most, group = quota()
    if most >= len(os.sched_getaffinity(0)):
        return 0, 0
    granted, stat = most * time.monotonic(), words(group / "cpu.stat")
    if "usage_usec" in stat:
        return granted, int(stat[stat.index("usage_usec") + 1]) / 1e6
    used_ns = words(group / "cpuacct.usage")
    return granted, int(used_ns[0]) / 1e9 if used_ns else granted
