"""Applies the late penalty, overrides and manual points to one attempt.

The penalty comes before the instructor's overrides of the total. For example:

    tests and manual points         40
    one day late, at 10 % a day     36
    overrides.csv adds 2            38

evaluation.py calls score() for the attempt that counts. outdated.py also calls it, to
see whether a decision makes a difference. Rule numbers refer to
docs/reference/grading-rules.md.

An *override* is an entry of overrides.csv, and *manual points* come from manual.csv.
Both are the instructor's *decisions*. A RatedAttempt is an upload with its lateness. A
*free day* is a late day without a penalty.
"""
import dataclasses

from grading.gradebook.scoring import overrides, points, rules
from grading.gradebook.scoring.grades import (
    Attempt,
    DeadlineInputs,
    Decision,
    ManualEntry,
    RatedAttempt,
)
from grading.gradebook.scoring.overrides import AppliedOverrides, Override
from grading.gradebook.scoring.points import Score
from grading.support.errors import Fatal

LATE_POLICY = "late policy"  # a student's page shows it as the penalty's author


@dataclasses.dataclass
class AdjustedScore:
    """An attempt's score after the late penalty and the instructor's decisions."""

    score: Score
    applied: AppliedOverrides  # including the penalty
    free_days: int  # the free late days that the attempt uses
    decided_total: float | None  # None: unknown, or the attempt is unreadable
    errors: list[str]  # a message for each entry that does not fit the attempt


def score(
    rated: RatedAttempt, decisions: list[Decision], deadline: DeadlineInputs
) -> AdjustedScore:
    """Returns an attempt's score after the late penalty, and after the overrides and
    manual points in `decisions`."""
    collector = DecisionCollector(rated.attempt, deadline)
    collector.add_all(decisions)
    applied, result = collector.applied, rated.attempt.result
    total_overrides = applied.total

    def score_with(free_days: int) -> Score:
        """Sets the penalty in `applied` for this number of free days, and returns the
        resulting score."""
        attempt = dataclasses.replace(rated, free_days_used=free_days)
        penalty = penalty_overrides(attempt, deadline.rules_file)
        applied.total = penalty + total_overrides
        return points.score(result, applied, deadline.manual_maximums)

    adjusted = score_with(rated.free_days_used)
    free_days = rules.free_days_spent(rated, adjusted.total)
    if free_days != rated.free_days_used:
        # Work that earns nothing uses no free days, so the penalty's text must change.
        adjusted = score_with(free_days)
    decided_total = adjusted.total if points.is_decided(result, adjusted) else None
    return AdjustedScore(adjusted, applied, free_days, decided_total, collector.errors)


def penalty_overrides(rated: RatedAttempt, rules_file: str) -> list[Override]:
    """Returns the late penalty as an override of the total (rule 6). The list is empty
    unless the attempt is known to be late."""
    if not rated.days_late:
        return []
    penalty = Override(location=rules_file, reason=rated.lateness_text, by=LATE_POLICY)
    if rated.is_too_late:
        return [penalty]  # sets the total to 0
    return [penalty._replace(sign="-", amount=rated.penalty_percent, is_percent=True)]


class DecisionCollector:
    """Collects a team's overrides and manual points in `applied`.

    An instructor often enters the same manual points or comment for each member of a
    team. Such a repetition counts only once.
    """

    def __init__(self, attempt: Attempt, deadline: DeadlineInputs) -> None:
        self.attempt = attempt
        self.manual_max = sum(deadline.manual_maximums.values())
        self.applied = AppliedOverrides()
        self.errors: list[str] = []
        # By a manual item, or a tuple with a comment: the people of its first entry.
        self._first_uids: dict[object, tuple[str, ...] | None] = {}

    def add_all(self, decisions: list[Decision]) -> None:
        """Adds the overrides in order, and then the manual points. The manual points of
        the uploaders come before those of their teammates."""
        for decision in decisions:
            if decision.kind == "override":
                self._add_override(decision.value)
        manual = [decision for decision in decisions if decision.kind == "manual"]
        for decision in sorted(manual, key=self._is_about_a_teammate):
            entry: ManualEntry = decision.value
            if entry.comment and self._add_if_first((entry.comment,), decision):
                # It is shown like an override that adds 0 points.
                comment = Override(decision.location, sign="+", reason=entry.comment)
                self._add_override(comment)
            for item, amount in entry.points.items():
                self._add_manual(item, amount, decision)

    def _is_about_a_teammate(self, decision: Decision) -> bool:
        """Returns whether a decision names none of those who handed in the attempt."""
        return not decision.is_about(self.attempt.owners)

    def _add_if_first(self, content: object, decision: Decision) -> bool:
        """Remembers an entry's content, unless an earlier entry had it. Returns False
        if that earlier entry was about other people."""
        first_uids = self._first_uids.setdefault(content, decision.uids)
        return first_uids == decision.uids

    def _add_override(self, override: Override) -> None:
        """Applies an override or comment."""
        try:
            result = self.attempt.result
            overrides.apply_override(override, result, self.applied, self.manual_max)
        except Fatal as error:
            self.errors.append(str(error))

    def _add_manual(self, item: str, amount: float, decision: Decision) -> None:
        """Sets an item's manual points. The first entry counts. A conflicting entry is
        an error if it is about the same people."""
        is_about_same_people = self._add_if_first(item, decision)
        first_amount = self.applied.manual.setdefault(item, amount)
        if amount == first_amount:
            return
        self.applied.manual_differs = True
        if is_about_same_people:
            self.errors.append(
                f"{decision.location}: an earlier entry gives "
                f"{self.attempt.result.student} a different score for {item}"
            )
