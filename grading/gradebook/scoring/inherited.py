"""Keeps the grades that version 9.0 or an earlier one has shown.

Installing a version must not change or withhold an exported grade. So what such an old
version has applied by its own rules is *inherited*, and later rules do not doubt it:

    the old rule                                   holds while
    overrides apply in the order of their rows     the student's rows stay the same
    two teammates' rows both apply (up to 8.0)     the student's rows stay the same
    the last of two entries in late.csv counts     the lateness stays the same
    points for a test outlast a correction         the attempt is not graded again
    a repeated upload has its own time (rules.py)  always
    an inactive upload may count (up to 8.0)       always, if it has counted

For example, 9.0 has exported 17 points for Bob's `subtract,10%`, followed by the
class's `add,2`. That grade stays final until Bob gets another row, or the two rows are
swapped. ledger/decision_history.py reads what is inherited from the journal.
"""
from grading.gradebook.scoring.grades import DeadlineInputs, Decision, Grade


def mark_attempts(deadline: DeadlineInputs) -> None:
    """Marks the attempts that the old version has graded."""
    shown = deadline.inherited.facts
    graded = {label for facts in shown for label in facts.attempts}
    # Versions up to 8.0 stored no test points, and ignored which upload is active.
    counted_by_8 = {facts.counted for facts in shown if not facts.test_points}
    for attempt in deadline.attempts:
        attempt.is_inherited = attempt.label in graded
        if attempt.label in counted_by_8:
            attempt.is_inactive = False


def has_same_overrides(grade: Grade, deadline: DeadlineInputs) -> bool:
    """Returns whether the old version has applied the grade's overrides, in their
    present order, to the attempt that counts."""
    texts = [
        f"{decision.value.test} {decision.value.points_text}".strip()
        for decision in grade.decisions
        if decision.kind == "override"
    ]
    return ", ".join(texts) in deadline.inherited.overrides.get(grade.facts.counted, ())


def has_same_final_overrides(grade: Grade, deadline: DeadlineInputs) -> bool:
    """Like has_same_overrides(), but the old version also had no doubt."""
    was_withheld = grade.facts.counted in deadline.inherited.withheld
    return has_same_overrides(grade, deadline) and not was_withheld


def has_same_results(row: Decision, grade: Grade, deadline: DeadlineInputs) -> bool:
    """Returns whether the old version has applied a row to today's test results."""
    if grade.result is None or row.key not in deadline.inherited.keys:
        return False
    return grade.result.graded in deadline.inherited.gradings


def has_same_lateness(entry: Decision, grade: Grade, deadline: DeadlineInputs) -> bool:
    """Returns whether the old version knew an entry of late.csv, and counted the same
    attempt with the same lateness."""
    today = grade.facts
    return entry.key in deadline.inherited.keys and any(
        (old.counted, old.days) == (today.counted, today.days)
        for old in deadline.inherited.facts
    )
