"""Remembers the facts that each decision was made for: DIR/decided.json.

The instructor's files have no dates. So a line is taken to be about the facts
that the grader had last shown when the line first appeared. outdated.py compares
those facts with today's.
"""
import dataclasses
import json
import os
import typing

from grading.grader.base.errors import Fatal
from grading.grader.judging.runs import read_json
from grading.grader.judging.trees import write_changed

FILE = "decided.json"


class Facts(typing.NamedTuple):
    """One person's or team's work at one time. Attempts are given by label."""

    attempts: tuple[str, ...] = ()
    marked_late: tuple[str, ...] = ()  # by the course system
    # What a `days` or `uploaded` line is about. For a new line, that is the
    # picked attempt or else the last one.
    dated: tuple[str, ...] = ()
    counted: str = ""
    files: str = ""  # the hash of the attempt that counts
    due: float | None = None  # Unix time
    days: int | None = None  # late, of the attempt that counts
    is_unclear: bool = False  # the line may have been made for other facts
    people: tuple[str, ...] = ()  # whom a stored line is about


@dataclasses.dataclass
class Memory:
    """The contents of decided.json."""

    lines: dict[str, Facts] = dataclasses.field(default_factory=dict)  # by key
    shown: dict[str, Facts] = dataclasses.field(default_factory=dict)  # by person
    # Evidence that `grade confirm` has declared void, by its id.
    dismissed: list[str] = dataclasses.field(default_factory=list)
    # An earlier release graded here, and did not record what lines were for.
    is_of_earlier_release: bool = False


def load(out: str) -> Memory:
    path = f"{out}/{FILE}"
    try:
        stored = read_json(path)
        if stored is None:
            return Memory(is_of_earlier_release=os.path.exists(f"{out}/results.json"))
        return Memory(
            {key: facts_of(row) for key, row in stored["lines"].items()},
            {person: facts_of(row) for person, row in stored["shown"].items()},
            stored["dismissed"],
        )
    except (ValueError, TypeError, KeyError, AttributeError):
        raise Fatal(
            f"{path} is damaged: restore it from a backup, or delete it and confirm "
            "the lines that are then in doubt"
        ) from None


def facts_of(row: dict[str, typing.Any]) -> Facts:
    facts = Facts(**row)
    return facts._replace(
        attempts=tuple(facts.attempts),
        marked_late=tuple(facts.marked_late),
        dated=tuple(facts.dated),
        people=tuple(facts.people),
    )


def save(out: str, memory: Memory) -> None:
    stored = {
        "lines": {key: facts._asdict() for key, facts in memory.lines.items()},
        "shown": {person: facts._asdict() for person, facts in memory.shown.items()},
        "dismissed": memory.dismissed,
    }
    write_changed(f"{out}/{FILE}", json.dumps(stored, indent=1).encode())
