"""Chooses the attempt that counts, and computes the penalty for late work.

Each function cites its rule's number in docs/reference/grading-rules.md. The other
rules are in attempt_order.py (1 and 2), settings/late_rules.py (4), points.py (7) and
exports/term_table.py (8).

An *attempt* is one upload. It is *barred* if it can earn no points, for example because
it is too late. A *free day* is a late day without a penalty. So at 10 % a day, work
that is three days late loses 20 % if the student has one free day left.

The instructor may grade a single archive *by hand*, such as a copy of Ann's upload with
a typo fixed. That attempt has no upload time, so it inherits the time of one of Ann's
uploads. A RatedAttempt is an attempt with its lateness and penalty.
"""
import datetime

from grading.gradebook.scoring import points
from grading.gradebook.scoring.attempt_order import has_same_files
from grading.gradebook.scoring.grades import Attempt, Grade, RatedAttempt
from grading.gradebook.settings.late_rules import LateRules

# --- the attempt that counts -------------------------------------------------


def choose_time_source(
    attempt: Attempt, candidates: list[RatedAttempt]
) -> RatedAttempt:
    """Returns the upload whose time an archive graded by hand inherits: the one with
    the same files, or else the last one that was not too late (rule 2)."""
    identical = [
        other for other in candidates if has_same_files(other.attempt, attempt)
    ]
    if identical:
        return identical[-1]
    return prefer_not_too_late(candidates)[-1]


def acceptance_id(draft: Attempt) -> str:
    """Returns the id by which `grade confirm` accepts a draft as submitted."""
    return f"{draft.label} accepted"


def prefer_not_too_late(attempts: list[RatedAttempt]) -> list[RatedAttempt]:
    """Returns the attempts that are not too late. If every one is too late, returns all
    of them, so that the caller always has an attempt to choose."""
    in_time = [rated for rated in attempts if not rated.is_too_late]
    return in_time if in_time else attempts


def eligible_attempts(attempts: list[RatedAttempt]) -> list[RatedAttempt]:
    """Returns the attempts that can earn points (rule 1). If there are none, it returns
    the unreadable ones and drafts, or else those that are too late."""
    eligible = [rated for rated in attempts if not rated.why_barred]
    return eligible if eligible else prefer_not_too_late(attempts)


def latest_attempt(attempts: list[RatedAttempt]) -> RatedAttempt:
    """Returns the latest attempt that can earn points (rule 1)."""
    return eligible_attempts(attempts)[-1]


def best_attempt(attempts: list[RatedAttempt]) -> RatedAttempt:
    """Returns the attempt with the most test points after the penalty (rule 1, with
    attempt = "best"). Ties go to fewer free days, and then to the latest."""
    return max(reversed(eligible_attempts(attempts)), key=rank_for_best)


def rival_attempts(
    grade: Grade, rules: LateRules, is_picked: bool
) -> list[RatedAttempt]:
    """Returns the attempts that count, or could count if their lateness were different
    (rule 1).

    is_picked: the instructor has chosen the attempt that counts.
    """
    assert grade.counted is not None
    if is_picked:
        return [grade.counted]
    if rules.attempt == "best" or grade.counted.why_barred:
        return grade.attempts
    # A later attempt is barred, but might not be with another lateness.
    return grade.attempts[grade.attempts.index(grade.counted) :]


def rank_for_best(rated: RatedAttempt) -> tuple[float, int]:
    """Returns the key by which best_attempt() ranks attempts. An attempt that is not
    fully judged ranks first, since it may be the best."""
    total = points.score(rated.attempt.result).total
    if total is None:
        return float("inf"), -rated.free_days_used
    after_penalty = total * (100 - rated.penalty_percent)
    return round(after_penalty, 6), -rated.free_days_used


# --- what lateness costs -----------------------------------------------------


def team_due_date(
    rules: LateRules, extensions: list[datetime.datetime]
) -> datetime.datetime | None:
    """Returns the latest of the due date and the members' extensions (rule 3)."""
    if rules.due is None:
        return None
    return max([rules.due, *extensions], key=datetime.datetime.timestamp)


def days_late(
    attempt: Attempt, due: datetime.datetime | None, rules: LateRules
) -> int | None:
    """Returns the days late, or None if they are unknown (rule 4)."""
    if due is None:
        return 0
    if attempt.time is not None:
        return rules.days_late(due, attempt.time)
    # The time is unknown, but even its latest possible value may be on time.
    if attempt.not_after is not None and rules.days_late(due, attempt.not_after) == 0:
        return 0
    is_marked_on_time = attempt.result.late is False
    return 0 if is_marked_on_time else None


def free_days_left(rules: LateRules, spent_by_members: list[int]) -> int:
    """Returns the free days of the team member who has the fewest (rule 5)."""
    return max(0, rules.free_days - max(spent_by_members))


def free_days_spent(rated: RatedAttempt, total: float | None) -> int:
    """Returns the free days that an attempt spends. Work that earns nothing spends none
    (rule 5)."""
    has_tests = bool(rated.attempt.result.tests)
    earns_nothing = has_tests and total == 0
    return 0 if earns_nothing else rated.free_days_used


def penalty_percent(rules: LateRules, days: int, free_days: int) -> float:
    """Returns the late penalty: percent_a_day for each day beyond the free ones (rule
    6). Work is too late at 100 %, or after last_day days, free days included."""
    if rules.last_day is not None and days > rules.last_day:
        return 100
    return min(100, rules.percent_a_day * max(0, days - free_days))
