"""Decides which nightly steps a machine runs, and in which order.

N1  The step whose last turn is longest ago comes first. Among steps that never had
    a turn, the shortest does.
N2  A pass and a failure are both turns, so a failing step blocks no other.
N3  A step starts only if it is expected to end in time. But the first step of a
    night always starts, so no step is too long to get a turn.
N4  A step that is cut off keeps its place, unless it had the whole night. Then it
    has had its turn, until a longer night comes.
"""
from collections.abc import Callable, Iterator
from typing import NamedTuple

from grading.staff.ci.history import History
from grading.staff.ci.running import Outcome
from grading.staff.ci.steps import PACKAGES, Step


class Shard(NamedTuple):
    number: int = 1  # from 1
    machines: int = 1


def share_of(steps: list[Step], shard: Shard) -> list[Step]:
    """Divides the table into shares of about equal time. It uses no recorded times,
    since those differ between machines. Every machine needs the packages."""
    totals_s = [0] * min(shard.machines, len(steps))
    names = {PACKAGES}
    for step in sorted(steps, key=lambda step: (-step.budget_s, step.name)):
        if step.name != PACKAGES:
            lightest = totals_s.index(min(totals_s))
            totals_s[lightest] += step.budget_s
            if lightest + 1 == shard.number:
                names.add(step.name)
    return [step for step in steps if step.name in names]


def last_turn_s(step: Step, history: History, night_s: float) -> float:
    turns_s = [
        attempt.ended_s
        for attempt in history.attempts[step.name]
        if attempt.outcome is Outcome.FAILED  # N2
        or attempt.whole_night_s >= night_s  # N4
    ]
    return max([history.last_pass_s(step), *turns_s])


def most_overdue_first(
    steps: list[Step], history: History, night_s: float
) -> list[Step]:
    def rank(step: Step) -> tuple[bool, float, float]:
        turn_s = last_turn_s(step, history, night_s)
        return step.name != PACKAGES, turn_s, history.expected_s(step)  # N1

    return sorted(steps, key=rank)


def turns(
    steps: list[Step], history: History, night_s: float, left_s: Callable[[], float]
) -> Iterator[tuple[Step, bool]]:
    """Yields each step to run now, and whether it has the whole night."""
    is_first = True
    for step in most_overdue_first(steps, history, night_s):
        if left_s() <= 0:
            return
        if is_first or history.expected_s(step) <= left_s():  # N3
            yield step, is_first
            is_first = step.name == PACKAGES
