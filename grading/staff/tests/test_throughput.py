"""Tests `make throughput`, in the course's tree and in lab 4's handouts."""
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from grading.staff.samples import solutions
from grading.staff.tests import exercises
from grading.support import suites
from handout import tree

pytestmark = pytest.mark.slow

ROW = re.compile(r"(?m)^ +\d  [\d+]+ +[\d.]+ +(\d+) +[\d.]+  [#.]+$")
NO_CHART = "no chart, because of the failure above"


def plot(directory: str, *variables: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["make", "-s", "throughput", *variables],
        cwd=directory,
        env=suites.environment(),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


def rates(run: subprocess.CompletedProcess[str]) -> list[int]:
    assert run.returncode == 0, run.stdout
    return [int(rate) for rate in ROW.findall(run.stdout)]


def published(column: str) -> object:
    """A column of the manual's table, give or take what seeds differ by."""
    page = Path("docs/reference/measurements.md").read_text("utf-8")
    head, *rows = exercises.tables(page.split("## Throughput of lab 4")[1])[0]
    cells = [row[head.index(column)] for row in rows]
    return pytest.approx([int(cell.replace(",", "")) for cell in cells], rel=0.12)


def expect_no_chart(run: subprocess.CompletedProcess[str], reason: str) -> None:
    assert run.returncode != 0 and not ROW.search(run.stdout)
    assert reason in run.stdout and NO_CHART in run.stdout


@pytest.fixture(autouse=True)
def default_form() -> Iterator[None]:
    """Undoes the choice of a form that cutting a handout makes."""
    yield
    tree.choose(4, "")


def test_the_reference_has_the_published_curve() -> None:
    assert rates(plot(".", "LAB=4")) == published("operations a second, seed 1")


def test_other_assignments_have_no_plot() -> None:
    assert "is for the assignments 4 and 4-open" in plot(".", "LAB=2").stdout


@pytest.mark.long
def test_the_curve_of_a_guided_handout_depends_on_the_solution(scratch: str) -> None:
    lab = solutions.Lab("4")
    tree.write_tree(lab.given, {}, scratch)
    expect_no_chart(plot(scratch), "not implemented")

    tree.write_tree(lab.solve(["all", "one-group.patch"]), {}, scratch)
    flat = rates(plot(scratch))
    assert flat == published("sample `one-group`, seed 1")
    assert max(flat) < 1.2 * min(flat)

    tree.write_tree(lab.solve(["all", "refuses-all.patch"]), {}, scratch)
    expect_no_chart(plot(scratch), "Put of trial by k1")


@pytest.mark.long
def test_an_open_handout_has_the_plot(scratch: str) -> None:
    lab = solutions.Lab("4-open")
    tree.write_tree(lab.given, {}, scratch)
    expect_no_chart(plot(scratch), "not implemented")

    tree.write_tree(lab.solve(["all"]), {}, scratch)
    assert rates(plot(scratch)) == published("4-open, seed 1")
