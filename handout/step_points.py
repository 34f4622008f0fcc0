"""Computes the points that finishing each step of a guided assignment earns.

A step earns the tests that first pass after it. The figures follow from the tests'
points and from steps.txt, so they stay right when a term changes the points:

    6  lab4 shards: an arrived shard     the step's command runs this test
    6  EARLY=lab4 load:                  these tests of a later step pass already
    6  CAPPED                            the code so far still gives a wrong answer
    8  PART=4b                           the part's last step earns all other tests

grading/staff/steps.py compares the figures with `make points`.
"""
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from grading.support import shares
from grading.support.shares import Row
from handout import outline


class Earned(NamedTuple):
    """What finishing a step earns."""

    step: int
    points: float  # of this step alone
    so_far: float  # in its part
    is_capped: bool  # a wrong answer has lowered `so_far`


def points_of(rows: Iterable[Row]) -> float:
    return shares.total(row["points"] for row in rows)


def steps_of_parts(steps_file: str) -> dict[str, list[int]]:
    """Maps each part to its steps. The last of them runs the whole part."""
    by_part, steps = {}, []
    for step, lines in sorted(outline.selections(steps_file).items()):
        steps.append(step)
        if lines[0].startswith(outline.WHOLE_PART):
            by_part[lines[0].removeprefix(outline.WHOLE_PART)] = steps
            steps = []
    return by_part


def is_selected(row: Row, texts: Iterable[str]) -> bool:
    """A step's command runs the simulated twin of a test with processes."""
    titles = [f"{row['suite']}{twin}: {row['name']}" for twin in ("", " sim")]
    return any(text in title for text in texts for title in titles)


def first_steps(rows: Mapping[str, Row], steps_file: str) -> dict[str, int]:
    """Maps the key of each test's row to the first step whose command runs the test."""
    selected, by_part = outline.selections(steps_file), steps_of_parts(steps_file)
    first = {}
    for key, row in rows.items():
        if steps := by_part.get(row["part"]):
            running = (step for step in steps if is_selected(row, selected[step]))
            first[key] = next(running, steps[-1])
    return first


def passing_after(step: int, part: str, rows: list[Row], steps_file: str) -> list[Row]:
    """Returns the part's visible tests that pass with the steps up to this one."""
    visible = [row for row in rows if row["part"] == part and not row.get("hidden")]
    steps = steps_of_parts(steps_file)[part]
    if step == steps[-1]:
        return visible
    selected, early = outline.selections(steps_file), outline.early_tests(steps_file)
    texts = [
        text
        for number in range(steps[0], step + 1)
        for text in selected[number] + early.get(number, [])
    ]
    return [row for row in visible if is_selected(row, texts)]


def cap_of(part: str, rows: list[Row]) -> float:
    """Returns the most that the part gets after a wrong answer."""
    tests = [row for row in rows if row["part"] == part]
    percent = next((row.get("wrong_answer_cap") for row in tests), None)
    if percent is None:  # a term that began before there was a cap
        return points_of(tests)
    return shares.percent_of(points_of(tests), percent)


def of_part(part: str, rows: list[Row], steps_file: str) -> list[Earned]:
    """Returns what each step of the part earns, without hidden tests."""
    earned = []
    before = 0.0
    for step in steps_of_parts(steps_file)[part]:
        passed = so_far = points_of(passing_after(step, part, rows, steps_file))
        if step in outline.capped_steps(steps_file):
            so_far = min(passed, cap_of(part, rows))
        points = shares.total([so_far, -before])
        earned.append(Earned(step, points, so_far, so_far < passed))
        before = so_far
    return earned
