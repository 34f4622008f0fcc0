"""Applies the late penalty, overrides and manual points to one attempt."""
import dataclasses

from grading.gradebook.scoring import overrides, points, rules
from grading.gradebook.scoring.grades import DeadlineInputs, Decision, RatedAttempt
from grading.gradebook.scoring.overrides import AppliedOverrides, Override
from grading.gradebook.scoring.points import Score
from grading.support.errors import Fatal

LATE_POLICY = "late policy"  # a student's page shows it as the penalty's author


@dataclasses.dataclass
class AdjustedScore:
    """An attempt's score after the late penalty and the instructor's decisions."""

    score: Score
    applied: AppliedOverrides
    free_days: int  # the number that the attempt spends
    decided_total: float | None  # None: unknown, or the attempt is unreadable
    errors: list[str]  # a message for each line that does not fit the attempt


def score(
    rated: RatedAttempt, decisions: list[Decision], deadline: DeadlineInputs
) -> AdjustedScore:
    """Returns an attempt's score after the late penalty and `lines`, which are its
    overrides and manual points."""
    collector = DecisionCollector(rated, deadline)
    collector.add_all(decisions)
    applied, result = collector.applied, rated.attempt.result
    total_overrides = applied.total

    applied.total = penalty_overrides(rated, deadline.rules_file) + total_overrides
    adjusted = points.score(result, applied, deadline.manual_maximums)
    free_days = rules.free_days_spent(rated, adjusted.total)
    if free_days != rated.free_days_used:
        # Score again, since the penalty's text names the free days that are spent.
        without_free_days = dataclasses.replace(rated, free_days_used=free_days)
        applied.total = (
            penalty_overrides(without_free_days, deadline.rules_file) + total_overrides
        )
        adjusted = points.score(result, applied, deadline.manual_maximums)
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
    """Collects a team's overrides and manual points in `applied`. Manual points, their
    comments and old-form overrides count only once if they repeat a teammate's."""

    def __init__(self, rated: RatedAttempt, deadline: DeadlineInputs) -> None:
        self.attempt = rated.attempt
        self.manual_max = sum(deadline.manual_maximums.values())
        self.applied = AppliedOverrides()
        self.errors: list[str] = []
        # By a line's content or manual item: the people of the first such line.
        self._first_uids: dict[object, tuple[str, ...] | None] = {}

    def add_all(self, decisions: list[Decision]) -> None:
        """Adds the overrides in order, and then the manual points. The manual points of
        the uploaders come before those of their teammates."""
        for decision in decisions:
            if decision.kind == "override":
                self._add_override(decision.value, decision)
        manual = [decision for decision in decisions if decision.kind == "manual"]
        for decision in sorted(manual, key=self._is_about_a_teammate):
            comment = Override(
                decision.location, sign="+", reason=decision.value.comment
            )
            if comment.reason:
                self._add_override(comment, decision)
            for item, amount in decision.value.points.items():
                self._add_manual(item, amount, decision)

    def _is_about_a_teammate(self, decision: Decision) -> bool:
        return not decision.is_about(self.attempt.owners)

    def _is_first(self, content: object, decision: Decision) -> bool:
        """Notes a line's content, and returns False if an earlier line about other
        people had the same content."""
        people = decision.uids
        return self._first_uids.setdefault(content, people) == people

    def _add_override(self, override: Override, decision: Decision) -> None:
        """Applies an override or comment, unless it repeats a teammate's."""
        content = (
            override.test,
            override.points_text,
            override.reason,
            decision.is_personal,
        )
        may_repeat = decision.kind == "manual" or override.is_old_form
        if may_repeat and decision.uids and not self._is_first(content, decision):
            return
        try:
            result = self.attempt.result
            overrides.apply_override(override, result, self.applied, self.manual_max)
        except Fatal as error:
            self.errors.append(str(error))

    def _add_manual(self, item: str, amount: float, decision: Decision) -> None:
        """Sets an item's manual points. The first entry counts. A conflicting entry is
        an error if it is about the same people."""
        is_about_same_people = self._is_first(item, decision)
        if self.applied.manual.setdefault(item, amount) == amount:
            return
        self.applied.manual_differs = True
        if is_about_same_people:
            self.errors.append(
                f"{decision.location}: an earlier entry gives "
                f"{self.attempt.result.student} a different score for {item}"
            )
