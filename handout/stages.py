"""Checks that a part of an assignment needs no later part.

A course may collect the parts at different deadlines. So the reference up to a part,
with the stubs of the rest, must pass all tests of these parts, and each later test
must say what is left to do.
"""
from collections.abc import Iterator, Sequence
from typing import Any

from handout import labs

Row = dict[str, Any]


def title(row: Row) -> str:
    return f"\"{row['suite']}: {row['name']}\" ({row['part']})"


def with_needed(lab: labs.Lab, part: str) -> list[str]:
    """Returns the part and all that it needs, directly or not."""
    needs = {each.name: each.needs for each in lab.parts}
    chosen = [part]
    for name in chosen:
        chosen += [other for other in needs[name] if other not in chosen]
    return [name for name in needs if name in chosen]


def deadlines(lab: labs.Lab) -> list[list[str]]:
    """Returns the parts that are solved at each deadline before the last."""
    names = [part.name for part in lab.parts]
    return [names[:count] for count in range(1, len(names))]


def shortcuts(lab: labs.Lab) -> list[list[str]]:
    """Returns the sets of parts that, by lab.json, can skip an earlier part."""
    in_order = [*deadlines(lab), [part.name for part in lab.parts]]
    needed = (with_needed(lab, part.name) for part in lab.parts)
    return [solved for solved in needed if solved not in in_order]


def allowed_verdicts(row: Row, solved: list[str], parts: list[str]) -> set[str]:
    is_graded = row["points"] > 0
    if row["part"] not in solved:
        return {"unsolved"} if is_graded else {"pass", "unsolved"}
    if is_graded or solved == parts[: len(solved)]:
        return {"pass"}
    return {"pass", "unsolved"}  # it may use the part that was skipped


def faults(rows: Sequence[Row], solved: list[str], parts: list[str]) -> Iterator[str]:
    """Yields a sentence for each test that has not ended as it should."""
    for row in rows:
        allowed = allowed_verdicts(row, solved, parts)
        if row["verdict"] not in allowed:
            yield (
                f"{title(row)}: with {', '.join(solved)} solved, expected "
                f"{' or '.join(sorted(allowed))}; got {row['verdict']}: "
                + row["message"].partition("\n")[0]
            )
