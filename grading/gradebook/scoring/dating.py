"""Finds the attempt that each `days` or `uploaded` line is about.

That is the attempt which the line names, or which it was made for. A newer
upload does not inherit the line.
"""
import collections

from grading.gradebook.scoring import rules
from grading.gradebook.scoring.grades import Attempt, Deadline, Decision


class Dating:
    """Gives each attempt the time of its `uploaded` line, when it is created."""

    def __init__(self, deadline: Deadline) -> None:
        self.deadline = deadline
        self.by_label = {attempt.label: attempt for attempt in deadline.attempts}
        self.attempts_of: dict[str, list[Attempt]] = collections.defaultdict(list)
        for attempt in deadline.attempts:
            for uid in attempt.members:
                self.attempts_of[uid].append(attempt)

        lines = [line for line in deadline.decisions.all if line.dates_an_attempt]
        # The times in older lines decide which attempt is the last one.
        self._set_times(lines)
        for line in lines:
            if not line.dated:
                self._find_attempt(line)
        self._set_times(lines)
        self._lines: dict[str, list[Decision]] = collections.defaultdict(list)
        for line in lines:
            for label in line.dated:
                self._lines[label].append(line)

    def _set_times(self, lines: list[Decision]) -> None:
        for line in lines:
            labels = line.dated if line.kind == "uploaded" else ()
            for label in self.by_label.keys() & labels:
                attempt = self.by_label[label]
                attempt.set_time(line.value, self.deadline.rules.zone)
                attempt.by_hand = False  # it inherits no other attempt's time
                attempt.is_draft |= self._is_at_a_draft(attempt)

    def _is_at_a_draft(self, attempt: Attempt) -> bool:
        """One upload has two names if Moodle has revealed its author in between."""
        others = self.attempts_of[attempt.members[0]]
        return any(one.is_draft and one.time == attempt.time for one in others)

    def _find_attempt(self, line: Decision) -> None:
        assert line.people is not None
        attempts = rules.in_order(self.attempts_of[line.people[0]])
        if not attempts:
            return
        line.dated = (self.last(attempts).label,)
        if line.basis and line.basis.dated not in ((), line.dated):
            # The line and a new attempt have come together.
            line.basis = line.basis._replace(is_unclear=True)

    def picked(self, attempts: list[Attempt]) -> Decision | None:
        """Returns the last `attempt` line that names one of these attempts."""
        labels = {attempt.label for attempt in attempts}
        people = {uid for attempt in attempts for uid in attempt.members}
        lines = self.deadline.decisions.about(people, "attempt")
        return next((line for line in reversed(lines) if line.value in labels), None)

    def last(self, attempts: list[Attempt]) -> Attempt:
        """Returns the attempt that a new line is about. attempts: oldest first."""
        pick = self.picked(attempts)
        return self.by_label[pick.value] if pick else rules.last_upload(attempts)

    def line_for(self, attempt: Attempt) -> Decision | None:
        """Returns the line that decides the attempt's lateness: the last one
        about an owner, or else the last one."""
        if attempt.is_empty:  # its label changes with the team and the class list
            lines = self.deadline.decisions.about(attempt.members, "days", "uploaded")
        else:
            lines = self._lines.get(attempt.label, [])
            of_owners = [line for line in lines if line.is_about(attempt.owners)]
            lines = of_owners if of_owners else lines
        return lines[-1] if lines else None
