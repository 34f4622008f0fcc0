"""Tests `make bench-commands` on a repository whose search only prints a count."""
import os
import subprocess
import sys
from pathlib import Path

import pytest

from grading.staff.bench import feedback, waits
from handout import assignments, tree
from handout.labs import TOP


@pytest.fixture
def history(scratch):
    for recipe in ("false", "echo holds in all 1", "echo holds in all 1,000,000"):
        # Some timed targets have an ONLY of their own, so ours must not reach them.
        makefile = f"search:\n\t@test -z '$(ONLY)'\n\t@{recipe}\n"
        Path(scratch, "Makefile").write_text(makefile)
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
        ({"ONLY": "hunt, lab 5"}, 1, "needs lab5-causal\n"),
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
    assert waits.measure(row, [seconds, 10], base) != end.endswith("missed")
    assert capsys.readouterr().out.endswith(end + "\n")


def test_a_missed_goal_fails_the_command(history, monkeypatch, capsys):
    monkeypatch.chdir(history)
    monkeypatch.setattr(os, "environ", {"PATH": os.defpath, "ONLY": "search"})
    monkeypatch.setattr(waits, "call", lambda *_: None)
    monkeypatch.setattr(waits, "measure_all", lambda *_: [True, False])
    assert waits.main() == 1
    assert capsys.readouterr().out.endswith("1 passed, 1 failed\n")


def test_a_whole_name_selects_one_row(monkeypatch):
    monkeypatch.setenv("N", "")
    monkeypatch.setenv("ONLY", "feedback, lab 2")
    assert [row.assignment for row in waits.chosen_rows()] == ["2"]
    monkeypatch.setenv("ONLY", "feedback")
    graded = set(assignments.NAMES) - {"0"}
    assert {row.assignment for row in waits.chosen_rows()} == graded


@pytest.mark.slow
@pytest.mark.parametrize("assignment", feedback.ASSIGNMENTS)
def test_an_assignment_has_four_different_states(assignment):
    try:
        states = feedback.states_of(assignment)
    finally:
        tree.choose(int(assignment[0]), "")
    assert len({tuple(sorted(files.items())) for files in states.values()}) == 4


@pytest.mark.parametrize(
    "color, stop, is_early, is_stopped",
    ((31, False, True, False), (32, False, False, False), (31, True, True, True)),
)
def test_the_first_red_output_marks_the_time_of_the_explanation(
    tmp_path, monkeypatch, color, stop, is_early, is_stopped
):
    monkeypatch.setattr(feedback, "LOG", tmp_path / "log")
    script = f'test -t 1 && printf "\\033[{color}m" && exec sleep {60 if stop else 0.2}'
    timing = feedback.watch(f"sh -c '{script}'", tmp_path, (feedback.RED,), stop)
    assert (timing.explained_s < timing.whole_s) == is_early
    assert (timing.status != 0) == is_stopped


@pytest.mark.parametrize(
    "line, figures, base, end",
    (
        (0, [6, 10], feedback.RELEASE, "goal 5.00 missed"),
        (0, [6, 10], "another", "processor s"),
        (3, [9], "", "goal 10.00"),
    ),
)
def test_feedback_times_are_judged_against_their_goals(
    capsys, line, figures, base, end
):
    is_met = feedback.judge_line(feedback.LINES[line], figures, base)
    assert capsys.readouterr().out.endswith(end + "\n")
    assert is_met != end.endswith("missed")
