"""Computes the points of each test in a term, from the instructor's settings.

Each test has default points from the course. In course.toml, the instructor can set a
test's points, set a part's total, or drop tests:

    [lab.1]
    drop = ["idle workers ask seldom"]
    [lab.1.points]
    "each word is counted" = 18
    "part III" = 60

A test that is named gets exactly its points. The other tests of a part share the rest
of the part's total, in proportion to their default points. A test's *title* is "SUITE:
NAME". Start reading at points_by_title().

`settings` is a table of course.toml, whose refuse() raises Fatal for a wrong key.
"""
from collections.abc import Set
from typing import Any

from grading.gradebook.scoring import spelling
from grading.gradebook.settings.term_settings import Assignment, Deadline, Term
from grading.gradebook.settings.toml_table import TomlTable, nearest_hint
from grading.results import renamed_tests
from grading.support import shares

TestRow = dict[str, Any]  # a test's "title", "name", "part", "points" and more
DROPPED = -1  # the points of a dropped test, as in grading/harness/check/term.c


def whole_shares(total: int, weights: list[int]) -> list[int]:
    """Splits `total` into positive integers in proportion to the weights.

    This is Sainte-Lague's method: each share starts at 1, and each further unit goes to
    the share that is furthest below its proportion. For example, 8 with the weights [3,
    1] gives [6, 2].
    """
    amounts = [1] * len(weights)
    for _ in range(total - len(weights)):
        quotients = [
            weight / (2 * amount + 1) for weight, amount in zip(weights, amounts)
        ]
        amounts[quotients.index(max(quotients))] += 1
    return amounts


def find_test_title(
    settings: TomlTable,
    key: str,
    name: str,
    tests: list[TestRow],
    other_names: list[str],
) -> str:
    """Returns the title of the test that a setting names, or raises Fatal for `key` of
    `settings`. `other_names` are further names that the error message may suggest."""
    matches = spelling.find_by_name(
        name, tests, lambda test: renamed_tests.names(test["title"])
    )
    titles = [str(test["title"]) for test in matches]
    if len(titles) > 1:
        choices = " or ".join(f'"{title}"' for title in titles)
        settings.refuse(key, f'"{name}" may be {choices}: write one of these')
    if not titles:
        known_names = list(other_names)
        for test in tests:
            known_names += [test["name"], test["title"]]
        settings.refuse(
            key, f'there is no test "{name}"' + nearest_hint(name, known_names)
        )
    return titles[0]


def assign_parts(
    deadline: Deadline,
    parts: list[str],
    graded_parts: set[str],
    deadline_by_part: dict[str, str],
) -> None:
    """Checks a deadline's parts, and adds them to `deadline_by_part`.

    parts: all parts of the lab.
    graded_parts: those that have a test with points.
    """
    settings = TomlTable(deadline.term.path, deadline.key, {})
    due_parts = deadline.parts if deadline.parts else parts
    for part in due_parts:
        if part not in parts:
            settings.refuse(
                "parts", f'there is no part "{part}"' + nearest_hint(part, parts)
            )
        if part in deadline_by_part and deadline_by_part[part] != deadline.name:
            settings.refuse("parts", f"part {part} is in {deadline_by_part[part]} too")
        deadline_by_part[part] = deadline.name
    if graded_parts.isdisjoint(due_parts):
        settings.refuse("parts", "these parts have no test with points")


def check_deadlines(
    term: Term, lab: Assignment, parts: list[str], graded_parts: set[str]
) -> None:
    """Checks that each part with points is due exactly once."""
    deadline_by_part: dict[str, str] = {}
    for deadline in term.deadlines_of(lab):
        assign_parts(deadline, parts, graded_parts, deadline_by_part)
    never_due = graded_parts - deadline_by_part.keys()
    if never_due:
        part = min(never_due)
        TomlTable(term.path, f"lab.{lab.name}", {}).refuse(
            "deadline",
            f"no deadline has part {part}: add it to one, or "
            f'write drop = ["part {part}"]',
        )


def titles_by_part(tests: list[TestRow], parts: list[str]) -> dict[str, list[str]]:
    """Maps each part's normalized label, such as "part ii", to its tests' titles."""
    titles = {}
    for part in parts:
        label = spelling.normalize(f"part {part}")
        titles[label] = [test["title"] for test in tests if test["part"] == part]
    return titles


def fixed_points(
    settings: TomlTable, lab: Assignment, tests: list[TestRow], parts: list[str]
) -> dict[str, float]:
    """Returns the points of the tests that the settings name or drop, by title."""
    labels = [f"part {part}" for part in parts]
    titles_of_part = titles_by_part(tests, parts)
    fixed: dict[str, float] = {}
    for name, amount in lab.points.items():
        if spelling.normalize(name) not in titles_of_part:
            title = find_test_title(settings.table("points"), name, name, tests, labels)
            fixed[title] = amount
    for name in lab.drop:
        titles = titles_of_part.get(spelling.normalize(name))
        if not titles:
            titles = [find_test_title(settings, "drop", name, tests, labels)]
        fixed.update(dict.fromkeys(titles, DROPPED))
    return fixed


def has_fractions(tests: list[TestRow]) -> bool:
    """Returns whether the tests' release allows fractions of points. The release that
    allowed them also added the field wrong_answer_cap, so that field shows it."""
    return any(test.get("wrong_answer_cap") is not None for test in tests)


def scale_part(
    settings: TomlTable,
    name: str,
    total: int,
    current: dict[str, float],
    fixed: Set[str],
    in_fractions: bool,
) -> dict[str, float]:
    """Returns new points for a part's tests, by title, so that the part `name` has
    `total` points.

    current: the present points of the part's tests.
    fixed: the titles of the tests whose points are set. These tests, and tests without
    points, do not change and are not in the result.
    in_fractions: points may have two decimals; otherwise, they are whole numbers.
    """
    scalable = {
        title: amount
        for title, amount in current.items()
        if amount and title not in fixed
    }
    # max() counts a dropped test, whose points are DROPPED, as 0.
    fixed_total = sum(
        max(amount, 0) for title, amount in current.items() if title in fixed
    )
    remaining = int(total - fixed_total)
    if not scalable:
        if remaining:
            settings.refuse(
                name, f"the entries of its tests add up to {fixed_total} points"
            )
        return {}
    if not in_fractions:
        if remaining < len(scalable):
            minimum = fixed_total + len(scalable)
            settings.refuse(
                name,
                f"its tests need at least {minimum} points, as points are "
                "whole numbers in the release that was handed out: drop tests, or "
                "raise other parts",
            )
        weights = [int(amount) for amount in scalable.values()]
        return dict(zip(scalable, whole_shares(remaining, weights)))
    if 100 * remaining < len(scalable):  # each test needs a hundredth of a point
        settings.refuse(
            name,
            f"that leaves nothing for {len(scalable)} of its tests: raise it, or "
            "drop them",
        )
    return dict(zip(scalable, positive_shares(remaining, list(scalable.values()))))


def positive_shares(total: int, points: list[float]) -> list[float]:
    """Splits `total` in proportion to `points`, at least a hundredth for each."""
    weights = [round(100 * amount) for amount in points]
    amounts = shares.divide(total, weights)
    if all(amounts):
        return amounts
    return list(map(shares.from_hundredths, whole_shares(100 * total, weights)))


def points_by_title(
    term: Term, lab: Assignment, tests: list[TestRow], parts: list[str]
) -> dict[str, float]:
    """Returns each test's points in this term, by title. Raises Fatal if the settings
    do not fit the tests."""
    settings = TomlTable(term.path, f"lab.{lab.name}", {})
    fixed = fixed_points(settings, lab, tests, parts)
    by_title = {test["title"]: test["points"] for test in tests} | fixed
    titles_of_part = titles_by_part(tests, parts)
    for name, total in lab.points.items():
        titles = titles_of_part.get(spelling.normalize(name))
        if titles:
            current = {title: by_title[title] for title in titles}
            by_title |= scale_part(
                settings.table("points"),
                name,
                total,
                current,
                fixed.keys(),
                has_fractions(tests),
            )
    graded_parts = {test["part"] for test in tests if by_title[test["title"]] > 0}
    check_deadlines(term, lab, parts, graded_parts)
    return by_title
