"""Tests that the scheduler counts only the processors that it may use."""
import os

import pytest

from grading.grader.judging import scheduler
from grading.support import processors, workbench

V1, V2 = "sys/fs/cgroup/cpu/slurm/", "sys/fs/cgroup/slurm/"


@pytest.mark.parametrize(
    "mask, groups, files, count, busy",
    (
        (32, "0::/", {}, 32, 1 / 32),
        (1, "0::/", {}, 1, 1),
        (
            32,
            "0::/slurm/job",
            {
                V2 + "cpu.max": "200000 100000",
                V2 + "job/cpu.max": "max 100000",
                V2 + "cpu.stat": "usage_usec {}000000",
            },
            2,
            0.5,
        ),
        (
            32,
            "3:cpuset:/\n2:cpu,cpuacct:/slurm/job\n0::/",
            {
                V1 + "cpu.cfs_quota_us": "125000",
                V1 + "cpu.cfs_period_us": "100000",
                V1 + "job/cpu.cfs_quota_us": "-1",
                V1 + "cpuacct.usage": "{}000000000",
            },
            2,
            0.8,
        ),
        (
            32,
            "1:cpu:/docker/not-mounted",
            {
                "sys/fs/cgroup/cpu/cpu.cfs_quota_us": "400000",
                "sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000",
            },
            4,
            1,
        ),
    ),
)
def test_the_load_counts_only_processors_that_may_be_used(
    scratch, monkeypatch, mask, groups, files, count, busy
):
    def at(second):
        monkeypatch.setattr("time.monotonic", lambda: second)
        ticks = second * os.sysconf("SC_CLK_TCK")
        stat = f"cpu  {ticks} 0 0 {31 * ticks} 0 0 0 0\n" + "".join(
            f"cpu{n} {ticks * (n == 0)} 0 0 {ticks * (n > 0)} 0 0 0 0\n"
            for n in range(32)
        )
        workbench.lay(
            {
                path: text.format(second).encode()
                for path, text in {
                    **files,
                    "proc/stat": stat,
                    "proc/self/cgroup": groups,
                }.items()
            },
            scratch,
        )

    monkeypatch.setattr(processors, "ROOT", processors.Path(scratch))
    monkeypatch.setattr(processors, "quota", processors.quota.__wrapped__)
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(mask)))
    at(10)
    load = scheduler.Load()
    at(11)
    assert (processors.count(), load.now()) == (count, pytest.approx(busy))
