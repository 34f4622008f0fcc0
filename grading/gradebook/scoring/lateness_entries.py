"""Finds the attempt that each `days` or `uploaded` line is about.

A line such as `days,0,ann@3fa2c1` names its attempt. A line such as `days,0,ann` is
about the attempt that was Ann's last one when the line first appeared. A newer upload
does not inherit the line.
"""
import collections

from grading.gradebook.scoring import rules
from grading.gradebook.scoring.grades import Attempt, DeadlineInputs, Decision


class LatenessEntries:
    """Matches the `days` and `uploaded` lines of late.csv with attempts. Creating it
    gives each attempt the time in its `uploaded` line."""

    def __init__(self, deadline: DeadlineInputs) -> None:
        self.deadline = deadline
        self.by_label = {attempt.label: attempt for attempt in deadline.attempts}
        self.attempts_of: dict[str, list[Attempt]] = collections.defaultdict(list)
        for attempt in deadline.attempts:
            for uid in attempt.members:
                self.attempts_of[uid].append(attempt)

        decisions = [
            decision for decision in deadline.decisions.all if decision.sets_lateness
        ]
        # Set the times twice: the lines that already have an attempt decide which
        # attempt is the last one, and the new lines are then bound to it.
        self._set_times(decisions)
        for decision in decisions:
            if not decision.attempt_labels:
                self._bind_to_last_attempt(decision)
        self._set_times(decisions)
        self._decisions_by_label: dict[str, list[Decision]] = collections.defaultdict(
            list
        )
        for decision in decisions:
            for label in decision.attempt_labels:
                self._decisions_by_label[label].append(decision)

    def _set_times(self, decisions: list[Decision]) -> None:
        """Gives each attempt the time in the `uploaded` line that is about it."""
        for decision in decisions:
            labels = decision.attempt_labels if decision.kind == "uploaded" else ()
            for label in self.by_label.keys() & labels:
                attempt = self.by_label[label]
                attempt.set_time(decision.value, self.deadline.rules.zone)
                attempt.by_hand = False  # it inherits no other attempt's time
                attempt.is_draft |= self._has_time_of_a_draft(attempt)

    def _has_time_of_a_draft(self, attempt: Attempt) -> bool:
        """Whether a draft of the same team has the attempt's time. The two are then one
        upload, which got a second name when Moodle revealed its author."""
        others = self.attempts_of[attempt.members[0]]
        return any(other.is_draft and other.time == attempt.time for other in others)

    def _bind_to_last_attempt(self, decision: Decision) -> None:
        """Binds a line that names no attempt to the student's last one."""
        assert decision.uids is not None
        attempts = rules.in_order(self.attempts_of[decision.uids[0]])
        if not attempts:
            return
        decision.attempt_labels = (self.default_attempt(attempts).label,)
        if decision.basis and decision.basis.dated not in ((), decision.attempt_labels):
            # An upload arrived since the last report; the line may mean either one.
            decision.basis = decision.basis._replace(is_unclear=True)

    def find_pick(self, attempts: list[Attempt]) -> Decision | None:
        """Returns the last `attempt` line that picks one of these attempts, or None."""
        labels = {attempt.label for attempt in attempts}
        people = {uid for attempt in attempts for uid in attempt.members}
        decisions = self.deadline.decisions.about(people, "attempt")
        return next(
            (decision for decision in reversed(decisions) if decision.value in labels),
            None,
        )

    def default_attempt(self, attempts: list[Attempt]) -> Attempt:
        """Returns the attempt that a new line is about: the one that the instructor
        picked, or else the last upload. The attempts must be sorted oldest first."""
        pick = self.find_pick(attempts)
        return self.by_label[pick.value] if pick else rules.last_upload(attempts)

    def decision_for(self, attempt: Attempt) -> Decision | None:
        """Returns the line that decides the attempt's lateness, or None. The last line
        about an uploader wins, or else the last line about a teammate."""
        if attempt.is_empty:  # its label changes with the team and the class list
            decisions = self.deadline.decisions.about(
                attempt.members, "days", "uploaded"
            )
        else:
            decisions = self._decisions_by_label.get(attempt.label, [])
            owners_lines = [
                decision for decision in decisions if decision.is_about(attempt.owners)
            ]
            decisions = owners_lines if owners_lines else decisions
        return decisions[-1] if decisions else None
