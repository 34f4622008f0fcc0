"""Computes the points of each test from a term's settings."""
from collections.abc import Set
from typing import Any

from grading.gradebook.scoring import overrides
from grading.gradebook.settings.term_settings import (
    Assignment,
    Deadline,
    Term,
    TomlTable,
    nearest_hint,
)
from grading.results import renamed_tests
from grading.support import shares

Row = dict[str, Any]  # the fields of a runs.Test
DROPPED = -1  # the points of a dropped test, as in grading/harness/check/term.c


def whole_shares(total: int, weights: list[int]) -> list[int]:
    """Splits `total` into positive integers in proportion to the weights
    (Sainte-Lague's method)."""
    amounts = [1] * len(weights)
    for _ in range(total - len(weights)):
        quotients = [
            weight / (2 * amount + 1) for weight, amount in zip(weights, amounts)
        ]
        amounts[quotients.index(max(quotients))] += 1
    return amounts


def title_of(
    table: TomlTable, key: str, name: str, tests: list[Row], others: list[str]
) -> str:
    """Returns the title of the test that a setting names, or raises Fatal for `key` of
    `table`. `others` are further names that the error message may suggest."""
    matches = overrides.find_by_name(
        name, tests, lambda test: renamed_tests.names(test["title"])
    )
    titles = [str(test["title"]) for test in matches]
    if len(titles) > 1:
        choices = " or ".join(f'"{title}"' for title in titles)
        table.refuse(key, f'"{name}" may be {choices}: write one of these')
    if not titles:
        known = list(others)
        for test in tests:
            known += [test["name"], test["title"]]
        table.refuse(key, f'there is no test "{name}"' + nearest_hint(name, known))
    return titles[0]


def claim_parts(
    deadline: Deadline, parts: list[str], graded: set[str], due_in: dict[str, str]
) -> None:
    """Checks a deadline's parts, and adds them to `due_in`, which maps each part
    to its deadline's name."""
    table = TomlTable(deadline.term.path, deadline.key, {})
    claimed = deadline.parts if deadline.parts else parts
    for part in claimed:
        if part not in parts:
            table.refuse(
                "parts", f'there is no part "{part}"' + nearest_hint(part, parts)
            )
        if part in due_in and due_in[part] != deadline.name:
            table.refuse("parts", f"part {part} is in {due_in[part]} too")
        due_in[part] = deadline.name
    if graded.isdisjoint(claimed):
        table.refuse("parts", "these parts have no test with points")


def check_deadlines(
    term: Term, lab: Assignment, parts: list[str], graded: set[str]
) -> None:
    """Checks that each part with points is due exactly once."""
    due_in: dict[str, str] = {}
    for deadline in term.deadlines_of(lab):
        claim_parts(deadline, parts, graded, due_in)
    never_due = graded - due_in.keys()
    if never_due:
        part = min(never_due)
        TomlTable(term.path, f"lab.{lab.name}", {}).refuse(
            "deadline",
            f"no deadline has part {part}: add it to one, or "
            f'write drop = ["part {part}"]',
        )


def titles_by_part(tests: list[Row], parts: list[str]) -> dict[str, list[str]]:
    """Maps each part's normalized label, such as "part ii", to its tests' titles."""
    titles = {}
    for part in parts:
        label = overrides.normalize(f"part {part}")
        titles[label] = [test["title"] for test in tests if test["part"] == part]
    return titles


def fixed_points(
    table: TomlTable, lab: Assignment, tests: list[Row], parts: list[str]
) -> dict[str, float]:
    """Returns the points of the tests that the settings name or drop, by title."""
    labels = [f"part {part}" for part in parts]
    titles_of_part = titles_by_part(tests, parts)
    fixed: dict[str, float] = {}
    for name, amount in lab.points.items():
        if overrides.normalize(name) not in titles_of_part:
            title = title_of(table.table("points"), name, name, tests, labels)
            fixed[title] = amount
    for name in lab.drop:
        titles = titles_of_part.get(overrides.normalize(name))
        if not titles:
            titles = [title_of(table, "drop", name, tests, labels)]
        fixed.update(dict.fromkeys(titles, DROPPED))
    return fixed


def has_fractions(tests: list[Row]) -> bool:
    """Returns whether the tests' release allows fractions of points. The release that
    allowed them also added the field wrong_answer_cap, so that field shows it."""
    return any(test.get("wrong_answer_cap") is not None for test in tests)


def scale_part(
    table: TomlTable,
    name: str,
    total: int,
    current: dict[str, float],
    fixed: Set[str],
    in_fractions: bool,
) -> dict[str, float]:
    """Returns new points for a part's tests, by title, so that the part `name` has
    `total` points.

    `current` has the present points of the part's tests. Tests in `fixed` and tests
    without points do not change, and are not in the result.
    """
    scaled = {
        title: amount
        for title, amount in current.items()
        if amount and title not in fixed
    }
    taken = sum(max(amount, 0) for title, amount in current.items() if title in fixed)
    rest = int(total - taken)
    if not scaled:
        if rest:
            table.refuse(name, f"the entries of its tests add up to {taken} points")
        return {}
    if not in_fractions:
        if rest < len(scaled):
            table.refuse(
                name,
                f"its tests need at least {taken + len(scaled)} points, as points are "
                "whole numbers in the release that was handed out: drop tests, or "
                "raise other parts",
            )
        return dict(zip(scaled, whole_shares(rest, list(map(int, scaled.values())))))
    if 100 * rest < len(scaled):
        table.refuse(
            name,
            f"that leaves nothing for {len(scaled)} of its tests: raise it, or "
            "drop them",
        )
    return dict(zip(scaled, positive_shares(rest, list(scaled.values()))))


def positive_shares(total: int, points: list[float]) -> list[float]:
    """Splits `total` in proportion to `points`, at least a hundredth for each."""
    weights = [round(100 * amount) for amount in points]
    amounts = shares.divide(total, weights)
    if all(amounts):
        return amounts
    return list(map(shares.from_hundredths, whole_shares(100 * total, weights)))


def points(
    term: Term, lab: Assignment, tests: list[Row], parts: list[str]
) -> dict[str, float]:
    """Returns each test's points in this term, by title. Raises Fatal if the settings
    do not fit the tests."""
    table = TomlTable(term.path, f"lab.{lab.name}", {})
    fixed = fixed_points(table, lab, tests, parts)
    by_title = {test["title"]: test["points"] for test in tests} | fixed
    titles_of_part = titles_by_part(tests, parts)
    for name, total in lab.points.items():
        titles = titles_of_part.get(overrides.normalize(name))
        if titles:
            current = {title: by_title[title] for title in titles}
            by_title |= scale_part(
                table.table("points"),
                name,
                total,
                current,
                fixed.keys(),
                has_fractions(tests),
            )
    graded = {test["part"] for test in tests if by_title[test["title"]] > 0}
    check_deadlines(term, lab, parts, graded)
    return by_title
