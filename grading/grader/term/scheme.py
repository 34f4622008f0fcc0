"""Computes the points of each test from a term's settings."""
from typing import Any

from grading.grader.formats.term_settings import Assignment, Section, Term, nearest
from grading.grader.scoring import overrides, renamed_tests

Row = dict[str, Any]  # the fields of a runs.Test
DROPPED = -1  # a points value, as in grading/harness/check/term.c


def shares(total: int, weights: list[int]) -> list[int]:
    """Splits `total` into positive integers in proportion to the weights
    (Sainte-Lague's method)."""
    found = [1] * len(weights)
    for _ in range(total - len(weights)):
        found[
            max(range(len(weights)), key=lambda i: weights[i] / (2 * found[i] + 1))
        ] += 1
    return found


def title_of(
    table: Section, key: str, name: str, tests: list[Row], others: list[str]
) -> str:
    """Resolves a test's name to its title. others: more names to suggest."""
    found = overrides.find(name, tests, lambda t: renamed_tests.names(t["title"]))
    if len(found) > 1:
        table.refuse(
            key,
            f'"{name}" may be '
            + " or ".join(f"\"{test['title']}\"" for test in found)
            + ": write one of these",
        )
    if not found:
        table.refuse(
            key,
            f'there is no test "{name}"'
            + nearest(name, others + [t[k] for t in tests for k in ("name", "title")]),
        )
    return str(found[0]["title"])


def check_deadlines(
    term: Term, lab: Assignment, parts: list[str], graded: set[str]
) -> None:
    """Checks that each part with points is due exactly once."""
    due: dict[str, str] = {}
    for each in term.deadlines_of(lab):
        table = Section(term.path, each.key, {})
        for part in each.parts or parts:
            if part not in parts:
                table.refuse(
                    "parts", f'there is no part "{part}"' + nearest(part, parts)
                )
            if due.setdefault(part, each.name) != each.name:
                table.refuse("parts", f"part {part} is in {due[part]} too")
        if not graded & {*(each.parts or parts)}:
            table.refuse("parts", "these parts have no test with points")
    for part in sorted(graded - due.keys()):
        Section(term.path, f"lab.{lab.name}", {}).refuse(
            "deadline",
            f"no deadline has part {part}: add it to one, or "
            f'write drop = ["part {part}"]',
        )


def points(
    term: Term, lab: Assignment, tests: list[Row], parts: list[str]
) -> dict[str, int]:
    """Returns points by title; raises Fatal if settings and tests conflict."""
    table = Section(term.path, f"lab.{lab.name}", {})
    given = table.table("points")
    labels = [f"part {part}" for part in parts]
    groups = {
        overrides.plain(f"part {part}"): [
            t["title"] for t in tests if t["part"] == part
        ]
        for part in parts
    }
    fixed = {
        title_of(given, name, name, tests, labels): value
        for name, value in lab.points.items()
        if overrides.plain(name) not in groups
    }
    for name in lab.drop:
        fixed |= dict.fromkeys(
            groups.get(overrides.plain(name))
            or [title_of(table, "drop", name, tests, labels)],
            DROPPED,
        )
    found = {test["title"]: int(test["points"]) for test in tests} | fixed
    for name, total in lab.points.items():
        if titles := groups.get(overrides.plain(name)):
            free = [t for t in titles if t not in fixed and found[t]]
            taken = sum(max(fixed.get(title, 0), 0) for title in titles)
            if total < taken + len(free) or not free and total != taken:
                given.refuse(
                    name,
                    "its tests need "
                    f"{'at least ' * bool(free)}{taken + len(free)} "
                    "points, as points are whole numbers: drop "
                    "tests, or raise other parts",
                )
            found.update(
                zip(free, shares(total - taken, [found[title] for title in free]))
            )
    check_deadlines(
        term, lab, parts, {t["part"] for t in tests if found[t["title"]] > 0}
    )
    return found
