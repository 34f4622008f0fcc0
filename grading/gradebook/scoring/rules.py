"""Chooses the attempt that counts, and computes the penalty for late work.

Each function cites its rule's number in docs/reference/grading-rules.md. Rule 4 is also
in settings/late_rules.py, rule 7 in points.py, and rule 8 in exports/term_table.py.

An *attempt* is usually an upload from the LMS (the course system), which gives it a
time or a number. But the instructor may also grade a single archive *by hand*, such as
Ann's upload with a typo fixed. That attempt has neither, so it takes its place in the
order and its lateness from one of Ann's uploads.
"""
import datetime
import typing

from grading.gradebook.scoring import points
from grading.gradebook.scoring.grades import Attempt, Grade, RatedAttempt
from grading.gradebook.settings.late_rules import LateRules

# --- the order of attempts ---------------------------------------------------


class Position(typing.NamedTuple):
    """An attempt's place among those of a team. Later attempts compare greater."""

    number_if_untimed: int = 0  # `number` if some attempt has no time, else 0
    time: float = 0
    number: int = 0  # the LMS's number of the upload
    received: float = 0  # set only for an attempt with neither time nor number


def positions(attempts: list[Attempt]) -> dict[Attempt, Position]:
    """Returns each attempt's position, by the LMS's time or number (rule 1)."""
    lms_ordered = [other for other in attempts if other.time or other.result.upload]
    all_have_times = all(attempt.time for attempt in lms_ordered)
    position = {}
    for attempt in lms_ordered:
        position[attempt] = Position(
            number_if_untimed=0 if all_have_times else attempt.result.upload,
            time=attempt.time.timestamp() if attempt.time else 0,
            number=attempt.result.upload,
        )
    # Any other attempt comes directly after the last of its predecessors.
    for attempt in attempts:
        if attempt not in position:
            earlier = [position[other] for other in predecessors(attempt, lms_ordered)]
            last = max(earlier, default=Position())
            position[attempt] = last._replace(received=time_received(attempt))
    return position


def time_received(attempt: Attempt) -> float:
    """Returns when the grader last received an attempt. If the same files were uploaded
    again, returns when it first did, since the later downloads belong to the second
    upload."""
    seen = attempt.result.seen
    return seen.first if attempt.not_after else seen.last


def in_order(attempts: list[Attempt]) -> list[Attempt]:
    """Returns the attempts, oldest first."""
    position = positions(attempts)
    return sorted(attempts, key=lambda attempt: (position[attempt], attempt.label))


def has_same_files(attempt: Attempt, other: Attempt) -> bool:
    """Returns whether two attempts have identical files."""
    return attempt.result.hash == other.result.hash


def was_graded_before(attempt: Attempt, other: Attempt) -> bool:
    """Returns whether `attempt` first reached the grader no later than `other` last
    did."""
    return attempt.result.seen.first <= other.result.seen.last


def predecessors(attempt: Attempt, lms_ordered: list[Attempt]) -> list[Attempt]:
    """Returns those of the `lms_ordered` attempts that precede an attempt without a
    time or number (rule 2).

    An archive graded by hand follows the attempts with the same files, if there are
    any. An upload with a bound on its time follows the attempts up to that bound. Any
    other attempt follows all that were graded before it.
    """
    if attempt.by_hand:
        identical = [other for other in lms_ordered if has_same_files(other, attempt)]
        if identical:
            return identical
    if limit := attempt.not_after:
        return [other for other in lms_ordered if other.time and other.time <= limit]
    return [other for other in lms_ordered if was_graded_before(other, attempt)]


def time_sources(attempt: Attempt, attempts: list[Attempt]) -> list[Attempt]:
    """Returns the uploads whose time an archive graded by hand may inherit (rule 2)."""
    if not attempt.by_hand:
        return []
    uploads = [other for other in attempts if not other.by_hand]
    return [
        upload
        for upload in uploads
        if has_same_files(upload, attempt) or was_graded_before(upload, attempt)
    ]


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
    return not_too_late(candidates)[-1]


def last_upload(attempts: list[Attempt]) -> Attempt:
    """Returns the last readable attempt that has a lateness of its own, or else
    the last unreadable one. attempts: oldest first."""
    uploads = [attempt for attempt in attempts if not time_sources(attempt, attempts)]
    readable = [upload for upload in uploads if upload.result.rejected is None]
    return readable[-1] if readable else uploads[-1]


# --- the attempt that counts -------------------------------------------------


def acceptance_id(draft: Attempt) -> str:
    """Returns the id by which `grade confirm` accepts a draft as submitted."""
    return f"{draft.label} accepted"


def not_too_late(attempts: list[RatedAttempt]) -> list[RatedAttempt]:
    """Returns the attempts that are not too late, or all attempts if every one is too
    late."""
    in_time = [rated for rated in attempts if not rated.is_too_late]
    return in_time if in_time else attempts


def eligible_attempts(attempts: list[RatedAttempt]) -> list[RatedAttempt]:
    """Returns the attempts that can earn points (rule 1). If there are none, it returns
    the unreadable ones and drafts, or else those that are too late."""
    eligible = [rated for rated in attempts if not rated.why_barred]
    return eligible if eligible else not_too_late(attempts)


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
    return grade.attempts[grade.attempts.index(grade.counted) :]


def rank_for_best(rated: RatedAttempt) -> tuple[float, int]:
    """Returns the key by which best_attempt() ranks attempts. An attempt that is not
    fully judged ranks first, since it may be the best."""
    total = points.score(rated.attempt.result).total
    if total is None:
        return float("inf"), -rated.free_days_used
    return round(total * (100 - rated.penalty_percent), 6), -rated.free_days_used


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
    return 0 if total == 0 and has_tests else rated.free_days_used


def penalty_percent(rules: LateRules, days: int, free_days: int) -> float:
    """Returns the late penalty: percent_a_day for each day beyond the free ones (rule
    6). Work is too late at 100 %, or after last_day days, free days included."""
    if rules.last_day is not None and days > rules.last_day:
        return 100
    return min(100, rules.percent_a_day * max(0, days - free_days))
