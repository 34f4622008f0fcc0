"""Divides a section's points among its tests, in hundredths.

grading/harness/runner/points.c does the same for students, who have no Python.
"""
import collections
from collections.abc import Iterable, Sequence
from typing import Any

Row = dict[str, Any]  # what a test program lists: grading/harness/check/row.h
Key = tuple[str, str]


def from_hundredths(hundredths: int) -> float:
    """Whole points stay integers, so they are printed and stored as such."""
    return hundredths // 100 if hundredths % 100 == 0 else hundredths / 100


def total(points: Iterable[float]) -> float:
    """Adds up the points of tests, without the error of binary fractions."""
    return from_hundredths(sum(round(100 * amount) for amount in points))


def percent_of(points: float, percent: int) -> float:
    """Rounds down to a hundredth."""
    return from_hundredths(round(100 * points) * percent // 100)


def divide(points: float, weights: Sequence[int]) -> list[float]:
    """Returns shares in proportion to the weights. Rounding the borders between
    the shares, not the shares themselves, keeps their sum exact."""
    hundredths, all_weights = round(100 * points), sum(weights)
    amounts = []
    weight_so_far = given = 0
    for weight in weights:
        weight_so_far += weight
        border = hundredths * weight_so_far // all_weights
        amounts.append(from_hundredths(border - given))
        given = border
    return amounts


def with_points(rows: Iterable[Row]) -> list[Row]:
    """Fills in the `points` of tests that have a weight. They are right only if
    `rows` has each test of their section. A test's repetitions count once."""
    copies = [dict(row) for row in rows]
    sections: dict[Key, dict[Key, list[Row]]] = collections.defaultdict(dict)
    for row in sorted(copies, key=lambda row: (row["suite"], row["name"])):
        if row.get("weight"):
            tests = sections[row["part"], row["section"]]
            tests.setdefault((row["suite"], row["name"]), []).append(row)
    for tests in sections.values():
        firsts = [repetitions[0] for repetitions in tests.values()]
        amounts = divide(firsts[0]["section_points"], [row["weight"] for row in firsts])
        for repetitions, amount in zip(tests.values(), amounts):
            for row in repetitions:
                row["points"] = amount
    return copies
