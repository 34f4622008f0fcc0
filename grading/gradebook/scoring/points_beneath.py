"""Notices when the test results change beneath a row that sets points.

Suppose that Eva fails a test worth 2 points, and the instructor sets it to 1. The test
is then corrected, and Eva passes it. The *points beneath* the row, which the test earns
without any override, have changed from 0 to 2. So the row may be outdated.

outdated.py compares the Facts that a row was made for, its *basis*, with today's. This
module adds the points beneath to the basis of these rows:

    a student's or team's row for a test or part   Facts.points_beneath
    a total that answers other rows (row_order.py) Facts.points_beneath
    a row for the whole class, at any level        Facts.points_by_attempt

Any student's or team's total is checked against Facts.test_points too. Each row is a
Decision, whose `value` is the parsed Override.
"""
import zlib
from collections.abc import Iterable

from grading.gradebook.scoring import adjustments, overrides, points
from grading.gradebook.scoring.grades import DeadlineInputs, Decision, Facts, Grade

UNKNOWN = "unknown"  # the points of a test that is not judged
UNRECORDED = "unrecorded"  # the results that a row was written for are lost


def is_tested(grade: Grade) -> bool:
    """Returns whether the attempt that counts has test results."""
    if grade.counted is None or grade.counted.attempt.is_empty:
        return False
    result = grade.counted.attempt.result
    return result.rejected is None and bool(result.tests)


def checksum_of(grade: Grade) -> str:
    """Returns a short text that changes if any test or part earns other points, apart
    from overrides."""
    assert grade.result is not None and grade.score is not None
    is_overridden = grade.applied.tests or grade.applied.parts
    score = points.score(grade.result) if is_overridden else grade.score
    parts = [part for part in score.parts if part not in score.manual_items]
    earned = [*score.tests.values(), *(score.parts[part] for part in parts)]
    text = " ".join(points.format_number(amount, UNKNOWN) for amount in earned)
    return f"{zlib.crc32(text.encode()):08x}"


def total_beneath(grade: Grade, deadline: DeadlineInputs) -> str:
    """Returns the total with manual points and the late penalty, but before any
    override of the total. An answer is computed from it."""
    assert grade.counted is not None
    rows = [
        row for row in grade.decisions if row.sets_test_or_part or row.kind == "manual"
    ]
    total = adjustments.score(grade.counted, rows, deadline).decided_total
    return points.format_number(total, UNKNOWN)


def points_beneath(row: Decision, grade: Grade) -> str:
    """Returns what a row's test, part or total earns without overrides; "" if the
    grade has no such results."""
    if grade.result is None or not is_tested(grade):
        return ""
    target = overrides.find_target(row.value, grade.result)
    if target is None:
        return ""
    score = points.score(grade.result)
    earned = score.total
    if target.title:
        earned = score.tests[target.title]
    elif target.part is not None:
        earned = score.parts[target.part]
    return points.format_number(earned, UNKNOWN)


def class_basis(row: Decision, grades: Iterable[Grade]) -> Facts:
    """Returns today's basis of a row for the whole class."""
    by_label = {
        grade.facts.counted: beneath
        for grade in grades
        if (beneath := points_beneath(row, grade))
    }
    return Facts(points_by_attempt=by_label)


def had_todays_results(basis: Facts, grade: Grade, deadline: DeadlineInputs) -> bool:
    """Returns whether a basis has the test results that the grade has today."""
    if basis.results:
        return basis.results == grade.facts.results
    if not basis.test_points:
        return True  # nothing is recorded
    # The basis has only the sum, with the rows that the file had by then.
    assert grade.counted is not None
    rows = [row for row in grade.decisions if row.sets_test_or_part]
    sums = set()
    for some in rows, [row for row in rows if not row.is_personal]:
        for count in range(len(some) + 1):
            score = adjustments.score(grade.counted, some[:count], deadline).score
            sums.add(points.format_number(score.test_points, UNKNOWN))
    return basis.test_points in sums


def with_points_beneath(
    basis: Facts, row: Decision, grade: Grade, deadline: DeadlineInputs
) -> Facts:
    """Adds the points beneath a row for a test or part, if its basis lacks them."""
    if basis.points_beneath or basis.files != grade.facts.files:
        return basis
    today = points_beneath(row, grade)
    if today and not had_todays_results(basis, grade, deadline):
        return basis._replace(points_beneath=UNRECORDED)
    return basis._replace(points_beneath=today)


def todays_points(row: Decision, grade: Grade, deadline: DeadlineInputs) -> str:
    """Returns the points to compare with those in a row's basis."""
    if row.sets_test_or_part or row.uids is None:
        return points_beneath(row, grade)
    is_answer = row.basis is not None and bool(row.basis.ambiguous_rows)
    return total_beneath(grade, deadline) if is_answer else ""


def describe_change(row: Decision, grade: Grade, deadline: DeadlineInputs) -> str:
    """Describes how the points beneath a row have changed; "" if they have not."""
    assert row.basis is not None
    before, now = row.basis.points_beneath, todays_points(row, grade, deadline)
    if row.uids is None:
        before = row.basis.points_by_attempt.get(grade.facts.counted, "")
    if not before or now in ("", UNKNOWN, before):
        return ""
    if before == UNRECORDED:
        return "it may have been written for other test results"
    return f"the points beneath it were {before} and are {now}"
