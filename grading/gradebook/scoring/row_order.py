"""Finds out whether the order of the rows in overrides.csv decides a total.

A spreadsheet program sorts rows with one click, so their order is no evidence of what
the instructor means. These two rows have two *meanings*, 0 points and 2 points:

    jo,set,0,,copied work
    *,add,2,,the lab was too long

Jo's grade is then withheld, and the export prints a row that sets the total for each
meaning. The row that the instructor adds is an *answer*: it applies after the rows that
it answers, wherever it stands in the file. Its basis lists them in Facts.ambiguous_rows
(ledger/decision_history.py).

Each row is a Decision, whose `value` is the parsed Override. Start with meanings_of().
"""
import collections
import itertools
from collections.abc import Iterator

from grading.gradebook.scoring import adjustments, overrides, points
from grading.gradebook.scoring.grades import (
    DeadlineInputs,
    Decision,
    Meaning,
    RatedAttempt,
)

Rows = list[Decision]


def answered_keys(decisions: Rows) -> set[str]:
    """Returns the keys of the rows that an answer among the decisions has settled."""
    keys: set[str] = set()
    for decision in decisions:
        if decision.sets_total and decision.basis:
            keys.update(set(decision.basis.ambiguous_rows) - {decision.key})
    return keys


def answers_last(decisions: Rows) -> Rows:
    """Returns the decisions in the order in which they apply (rule 7)."""
    answered = answered_keys(decisions)
    return sorted(decisions, key=lambda decision: decision.key not in answered)


def open_rows(decisions: Rows) -> Rows:
    """Returns the overrides that change points, and that no answer has settled."""
    answered = answered_keys(decisions)
    return [
        decision
        for decision in decisions
        if decision.kind == "override" and decision.key not in answered
        if decision.value.sets_points or decision.value.amount  # not a comment
    ]


def orders_of_total_rows(rows: Rows) -> Iterator[Rows]:
    """Yields the orders that are worth trying for rows about the total.

    Adjustments of one kind, such as all that add points, give the same total in any
    order, so they stay together. The class's bonuses are kinds of their own. Of the
    rows that set the total, only the last counts, so each order has one of them.
    """
    by_kind: dict[tuple[str, bool, bool], Rows] = collections.defaultdict(list)
    for row in rows:
        if not row.sets_total:
            kind = row.value.sign, row.value.is_percent, is_class_bonus(row)
            by_kind[kind].append(row)
    totals = [[row] for row in rows if row.sets_total]
    for total in totals if totals else [[]]:
        for groups in itertools.permutations(filter(None, [*by_kind.values(), total])):
            yield list(itertools.chain(*groups))


def choices_of_test_rows(rows: Rows, rated: RatedAttempt) -> Iterator[Rows]:
    """Yields each way to choose one row for each test and part that has rows."""
    by_target: dict[overrides.Target | None, dict[str, Decision]] = {}
    for row in rows:
        target = overrides.find_target(row.value, rated.attempt.result)
        by_target.setdefault(target, {})[row.value.points_text] = row
    candidates = [by_points.values() for by_points in by_target.values()]
    return map(list, itertools.product(*candidates))


def is_class_bonus(row: Decision) -> bool:
    """Returns whether a row adds to the total of everyone."""
    return row.uids is None and row.value.sign == "+"


def readings_of(rows: Rows, rated: RatedAttempt) -> list[Rows]:
    """Returns the lists of rows that the instructor may mean, each in its order."""
    about_tests = [row for row in rows if row.value.test]
    about_total = [row for row in rows if not row.value.test]
    orders = list(orders_of_total_rows(about_total))
    if rated.is_too_late and not any(row.sets_total for row in about_total):
        # The late rules have set the total to 0, which a bonus may be meant to skip.
        orders += [list(itertools.filterfalse(is_class_bonus, o)) for o in orders]
    choices = choices_of_test_rows(about_tests, rated)
    return [choice + order for choice in choices for order in orders]


def reason_for(reading: Rows, rated: RatedAttempt) -> str:
    """Joins the reasons of the rows that have an effect in this order."""
    reasons = [rated.lateness_text] if rated.days_late else []
    for row in reading:
        if row.sets_total:
            reasons.clear()
        reasons.append(row.value.reason)
    return "; ".join(dict.fromkeys(reasons))


def meanings_of(
    rated: RatedAttempt, decisions: Rows, deadline: DeadlineInputs
) -> list[Meaning]:
    """Returns each total that the decisions may mean, lowest first. Returns [] if they
    have only one meaning."""
    readings = readings_of(open_rows(decisions), rated)
    if len(readings) == 1:
        return []
    manual = [decision for decision in decisions if decision.kind == "manual"]
    by_total: dict[str, Meaning] = {}
    for reading in readings:
        total = adjustments.score(rated, reading + manual, deadline).decided_total
        if total is not None:
            meaning = Meaning(total, reason_for(reading, rated))
            by_total.setdefault(points.format_number(total), meaning)
    return sorted(by_total.values()) if len(by_total) > 1 else []
