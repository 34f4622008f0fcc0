"""Tests `make bench-commands` on a repository whose search only prints a count."""
import os
import subprocess
import sys
from pathlib import Path

import pytest

from grading.staff.bench import waits
from handout.labs import TOP


@pytest.fixture
def history(scratch):
    for recipe in ("false", "echo holds in all 1", "echo holds in all 1,000,000"):
        Path(scratch, "Makefile").write_text(f"search:\n\t@{recipe}\n")
        subprocess.run(
            "git init -q && git add . && git -c user.name=t -c "
            "user.email=t@example.org commit -qm t",
            shell=True,
            cwd=scratch,
            check=True,
        )
    return scratch


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings, status, text",
    (
        ({}, 0, "0.00 (0.00-0.00)\n"),
        ({"BASE": ""}, 0, "0.00 ms a run\n"),
        ({"ONLY": "hunt, lab 5"}, 0, "needs lab5-causal\n"),
        ({"BASE": "HEAD~2"}, 2, "failed in build/waits/BASE"),
        ({"BASE": "nowhere"}, 2, "BASE=nowhere"),
        ({"ONLY": "moon"}, 2, "ONLY=moon"),
        ({"N": "0"}, 2, "N=0"),
    ),
)
def test_two_commits_are_compared(history, settings, status, text):
    run = subprocess.run(
        [sys.executable, "-Bm", waits.__name__],
        cwd=history,
        text=True,
        env={
            **os.environ,
            "PYTHONPATH": TOP,
            "BASE": "HEAD~",
            "N": "1",
            "ONLY": "search, lab 2",
            **settings,
        },
        capture_output=True,
    )
    assert run.returncode == status and text in run.stdout + run.stderr
    assert not os.path.exists(f"{history}/build/waits")


@pytest.mark.parametrize(
    "seconds, base, end",
    (
        (5, "442a6d0c11", "0.50) 0.5"),
        (6, "442a6d0c11", "0.5 missed"),
        (6, "another", "0.60)"),
    ),
)
def test_a_goal_refers_to_one_release(monkeypatch, capsys, seconds, base, end):
    monkeypatch.setattr(waits, "call", lambda *_: None)
    monkeypatch.setattr(waits, "cost", lambda _, tree: tree)
    row = waits.ROWS[0]._replace(goal=("442a6d0c", 0.5))
    waits.measure(row, [seconds, 10], base)
    assert capsys.readouterr().out.endswith(end + "\n")
