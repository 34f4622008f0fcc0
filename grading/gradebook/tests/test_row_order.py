"""Tests that the order of rows decides no exported grade. test_decisions.py has the
rows that settle a grade with several meanings."""
import itertools

import pytest

from grading.gradebook.tests.scoring_inputs import (
    ann,
    at,
    entry,
    outcome,
    override,
    upload,
)


def totals(attempt, *rows):
    """Returns the points, or the totals to choose from, which no order may change."""
    outcomes = set()
    for order in itertools.permutations(rows):
        grade = ann(attempt, *order)
        meanings = [meaning for doubt in grade.doubts for meaning in doubt.meanings]
        outcomes.add(tuple(total for total, _ in meanings) or grade.final_points)
    [only] = outcomes
    return only


@pytest.mark.parametrize(
    "rows, expected",
    [
        ([override(0), override(2, "+", who=None)], (0, 2)),
        ([override(100, "-", is_percent=True), override(2, "+", who=None)], (0, 2)),
        ([override(10, "-", is_percent=True), override(5, "-")], (22, 22.5)),
        ([override(20, "+"), override(15, "-")], (25, 35)),  # the maximum is 40
        ([override(5), override(6)], (5, 6)),
        ([override(0), override(5, "+"), override(2, "+", who=None)], (0, 2, 5, 7)),
        ([override(5, test="one"), override(6, test="lab: one", who=None)], (35, 36)),
        ([override(5, test="part I"), override(6, test="Part I")], (35, 36)),
        ([override(20), override(2, "+"), override(1, "-")], (19, 20, 21, 22)),
        ([override(2, "+"), override(5, "-"), override(1, "+", who=None)], 28),
        ([override(0), override(10, "+", who=None, is_percent=True)], 0),
        ([override(20), override(0, "+"), override(5, test="one")], 20),
        ([override(5, test="one"), override(6, test="part I"), override(1, "+")], 37),
    ],
)
def test_a_total_that_the_order_would_decide_is_withheld(rows, expected):
    assert totals(upload("a", 0, "two"), *rows) == expected


def test_a_class_bonus_for_work_that_is_too_late_is_withheld():
    assert totals(upload("a", 11), override(2, "+", who=None)) == (0, 2)
    assert totals(upload("a", 11), override(2, "+")) == 2


def test_a_total_that_may_be_zero_leaves_the_late_days_open():
    grade = ann(upload("a", 1), override(0), override(2, "+"), free_days=1)
    assert grade.free_days_doubt.meanings


@pytest.mark.parametrize(
    "entries",
    [
        [entry("days", 0), entry("days", 1)],
        [entry("uploaded", at(0)), entry("uploaded", at(1))],
        [entry("days", 0), entry("uploaded", at(1))],
        [entry("attempt", "a"), entry("attempt", "b")],
    ],
)
def test_entries_of_late_csv_that_contradict_each_other_are_in_doubt(entries):
    assert "contradict" in outcome(upload("a", -1), upload("b", 2), *entries)


def test_days_hold_regardless_of_the_time_above_them():
    assert outcome(upload("a"), entry("uploaded", at(1)), entry("days", 0)) == 40
