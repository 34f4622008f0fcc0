"""Finds the attempt that each entry of late.csv is about.

A student may have several attempts, and an entry that sets lateness applies to one:

    days,0,ann@3fa2c1   the attempt with that label is on time
    days,0,ann          so is Ann's last attempt at the time when the entry appeared

The second entry is *bound* to that attempt, so a newer upload does not inherit it. The
same holds for `uploaded` entries. An `attempt` entry is called a *pick*: with it, the
instructor chooses the attempt that counts.

An entry is a Decision, and its *basis* is the state of the student's work that it was
written for. An attempt's *owners* handed it in, and its *members* are the owners and
their teammates. People are identified by uid.
"""
import collections

from grading.gradebook.scoring import attempt_order
from grading.gradebook.scoring.grades import Attempt, DeadlineInputs, Decision


class LatenessEntries:
    """Matches the `days` and `uploaded` entries of late.csv with attempts. Creating it
    gives each attempt the time in its `uploaded` entry."""

    def __init__(self, deadline: DeadlineInputs) -> None:
        self.deadline = deadline
        self.by_label = {attempt.label: attempt for attempt in deadline.attempts}
        self.attempts_of: dict[str, list[Attempt]] = collections.defaultdict(list)
        for attempt in deadline.attempts:
            for uid in attempt.members:
                self.attempts_of[uid].append(attempt)

        entries = [entry for entry in deadline.decisions.all if entry.sets_lateness]
        # The entries that are already bound decide which attempt is the last one. So
        # set their times first, then bind the new entries, and then set those times
        # too.
        self._set_times(entries)
        for entry in entries:
            if not entry.attempt_labels:
                self._bind_to_last_attempt(entry)
        self._set_times(entries)

        self._entries_by_label: dict[str, list[Decision]] = {}
        for entry in entries:
            for label in entry.attempt_labels:
                self._entries_by_label.setdefault(label, []).append(entry)

    def _set_times(self, decisions: list[Decision]) -> None:
        """Gives each attempt the time in the `uploaded` entry that is about it."""
        for decision in decisions:
            if decision.kind != "uploaded":
                continue
            for label in self.by_label.keys() & decision.attempt_labels:
                attempt = self.by_label[label]
                attempt.set_time(decision.value, self.deadline.rules.zone)
                attempt.by_hand = False  # it inherits no other attempt's time
                attempt.is_draft |= self._has_time_of_a_draft(attempt)

    def _has_time_of_a_draft(self, attempt: Attempt) -> bool:
        """Returns whether a draft of the same team has the attempt's time. The two are
        then one upload, which got a second name when Moodle revealed its author."""
        others = self.attempts_of[attempt.members[0]]
        return any(other.is_draft and other.time == attempt.time for other in others)

    def _bind_to_last_attempt(self, decision: Decision) -> None:
        """Binds an entry that names no attempt to the student's last one."""
        assert decision.uids is not None
        attempts = attempt_order.in_order(self.attempts_of[decision.uids[0]])
        if not attempts:
            return
        decision.attempt_labels = (self.default_attempt(attempts).label,)
        if decision.basis is None:
            return
        # The label of the last attempt in the report that the instructor saw.
        last_reported = decision.basis.dated
        if last_reported and last_reported != decision.attempt_labels:
            # An upload arrived since the last report; the entry may mean either one.
            decision.basis = decision.basis._replace(is_unclear=True)

    def find_pick(self, attempts: list[Attempt]) -> Decision | None:
        """Returns the last `attempt` entry that picks one of these attempts, or
        None."""
        picks = self.picks_among(attempts)
        return picks[-1] if picks else None

    def picks_among(self, attempts: list[Attempt]) -> list[Decision]:
        """Returns the `attempt` entries that pick one of these attempts."""
        labels = {attempt.label for attempt in attempts}
        uids = {uid for attempt in attempts for uid in attempt.members}
        picks = self.deadline.decisions.about(uids, "attempt")
        return [pick for pick in picks if pick.value in labels]

    def default_attempt(self, attempts: list[Attempt]) -> Attempt:
        """Returns the attempt that a new entry is about: the one that the instructor
        picked, or else the last upload. The attempts must be sorted oldest first."""
        pick = self.find_pick(attempts)
        return (
            self.by_label[pick.value] if pick else attempt_order.last_upload(attempts)
        )

    def decision_for(self, attempt: Attempt) -> Decision | None:
        """Returns the entry that decides the attempt's lateness, or None."""
        entries = self.entries_for(attempt)
        return entries[-1] if entries else None

    def entries_for(self, attempt: Attempt) -> list[Decision]:
        """Returns the entries about an attempt's lateness that name an uploader, or
        else those that name a teammate."""
        if attempt.is_empty:
            # An attempt without work has no stable label, so look up its team instead.
            return self.deadline.decisions.about(attempt.members, "days", "uploaded")
        entries = self._entries_by_label.get(attempt.label, [])
        about_uploaders = [entry for entry in entries if entry.is_about(attempt.owners)]
        return about_uploaders if about_uploaders else entries
