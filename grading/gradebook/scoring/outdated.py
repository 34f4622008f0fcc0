"""Finds the decisions that may no longer be meant, since the facts have changed.

    line                          is outdated if
    days                          the due date has changed, or a newer upload has
                                  another lateness and no line of its own
    days, uploaded                Canvas no longer marks the upload as late
    attempt                       there is a new attempt
    a test's, a part's or manual  other files count
    points
    a plain total                 other files count, or the lateness or the test
                                  points have changed

Extensions, excuses, adjustments such as -10%, and lines for the whole class do
not depend on any attempt.
"""
import datetime
import typing

from grading.gradebook.scoring import adjustments, old_form_doubts, points, rules
from grading.gradebook.scoring.grades import (
    DeadlineInputs,
    Decision,
    Facts,
    Grade,
    RatedAttempt,
)
from grading.gradebook.scoring.lateness_entries import LatenessEntries
from grading.support.text import plural

UNCLEAR_ATTEMPT = "it is unclear which attempt it was written for"
UNKNOWN_POINTS = "unknown"  # a value of Facts.test_points


class Change(typing.NamedTuple):
    """Why a line is outdated."""

    text: str  # completes "since ..."
    facts: Facts  # what the line is for if the instructor confirms it


OutdatedDecisions = dict[Decision, Change]


def test_points_of(grade: Grade, deadline: DeadlineInputs) -> str:
    """Returns the grade's test points as text, for Facts.test_points. Personal
    overrides are left out, so that teammates get the same value: a line that sets a
    team's total is checked against each member's facts."""
    counted, score = grade.counted, grade.score
    assert counted is not None and score is not None
    if counted.attempt.is_empty or counted.attempt.result.rejected is not None:
        return ""
    if score.is_personal:
        decisions = [
            decision for decision in grade.decisions if not decision.is_personal
        ]
        score = adjustments.score(counted, decisions, deadline).score
    return points.format_number(score.test_points, UNKNOWN_POINTS)


def current_facts(grade: Grade, lateness: LatenessEntries) -> Facts:
    """Returns today's facts about a grade, to compare with those of its lines."""
    due = grade.due.timestamp() if grade.due else None
    bonuses = old_form_doubts.bonuses_to_remember(grade, lateness.deadline)
    if grade.counted is None:
        return Facts(due=due, bonuses=bonuses)
    attempts = [rated.attempt for rated in grade.attempts]
    return Facts(
        attempts=tuple(attempt.label for attempt in attempts),
        marked_late=tuple(
            attempt.label for attempt in attempts if attempt.result.is_always_late
        ),
        dated=(lateness.default_attempt(attempts).label,),
        counted=grade.counted.attempt.label,
        files=grade.counted.attempt.files_hash,
        due=due,
        days=grade.counted.days_late,
        test_points=test_points_of(grade, lateness.deadline),
        bonuses=bonuses,
    )


def basis_of(decision: Decision, grade: Grade, deadline: DeadlineInputs) -> Facts:
    """Returns the facts that a line was written for. Today's facts of the grade fill in
    whatever the journal has not recorded."""
    basis, today = decision.basis, grade.facts
    if basis is None:
        is_unclear = deadline.lacks_bases and may_be_old(decision, grade, deadline)
        basis = today._replace(is_unclear=is_unclear)
    elif not basis.attempts and not decision.gives_points_without_work:
        # The line is older than all attempts. If there are several, it may mean any.
        is_unclear = len({rated.attempt.files_hash for rated in grade.attempts}) > 1
        is_unclear &= decision.kind != "attempt" and not decision.names_an_attempt
        basis = today._replace(due=basis.due, is_unclear=is_unclear)
    if not basis.test_points and basis.files == today.files:
        basis = basis._replace(test_points=today.test_points)
    return basis._replace(dated=decision.attempt_labels)


def may_be_old(decision: Decision, grade: Grade, deadline: DeadlineInputs) -> bool:
    """Whether a line whose facts were never recorded may have been written for other
    facts than today's."""
    if decision.kind == "uploaded" and decision.names_an_attempt:
        return False
    if len({rated.attempt.files_hash for rated in grade.attempts}) > 1:
        return True
    is_extended = grade.due != deadline.rules.due
    if decision.kind == "days":
        return len(grade.attempts) > 1 or (is_extended and decision.value > 0)
    return decision.sets_total and is_extended and bool(grade.attempts)


def describe_lateness(days: int | None) -> str:
    """Returns "on time", or words such as "2 days late"."""
    return f"{plural(days, 'day')} late" if days else "on time"


def change_of_days(before: int, now: int) -> str:
    """Describes a change of lateness; "" if there is none."""
    if before == now:
        return ""
    return f"the work was {describe_lateness(before)} and is {describe_lateness(now)}"


class OutdatedFinder:
    """Finds the outdated lines of one grade. The grade must have an attempt."""

    def __init__(
        self, grade: Grade, deadline: DeadlineInputs, lateness: LatenessEntries
    ) -> None:
        assert grade.counted is not None
        self.grade = grade
        self.counted = grade.counted
        self.today = grade.facts
        self.deadline = deadline
        self.lateness = lateness
        self.pick = lateness.find_pick([rated.attempt for rated in grade.attempts])
        self.rivals = rules.rival_attempts(
            grade, deadline.rules, is_picked=bool(self.pick)
        )

    def find_all(self) -> OutdatedDecisions:
        """Returns each outdated line of the grade, with what has changed."""
        return self.outdated_picks() | self.outdated_lateness() | self.outdated_points()

    def _change_of_due_date(self, basis: Facts) -> str:
        return (
            f"the due date has moved from {self._format_date(basis.due)} "
            f"to {self._format_date(self.today.due)}"
        )

    def _format_date(self, seconds: float | None) -> str:
        if seconds is None:
            return "none"
        time = datetime.datetime.fromtimestamp(seconds, self.deadline.rules.zone)
        return f"{time:%F %R}"

    # --- late.csv ---

    def outdated_picks(self) -> OutdatedDecisions:
        """Returns the `attempt` line, if an attempt has arrived since it was
        written."""
        if self.pick is None or self.pick.basis is None:
            return {}
        basis = self.pick.basis
        new_labels = [
            label for label in self.today.attempts if label not in basis.attempts
        ]
        if new_labels:
            return {self.pick: Change(f"attempt {new_labels[-1]} is new", self.today)}
        return (
            {self.pick: Change(UNCLEAR_ATTEMPT, self.today)} if basis.is_unclear else {}
        )

    def outdated_lateness(self) -> OutdatedDecisions:
        """Returns the outdated `days` and `uploaded` lines of the attempts that may
        count."""
        decisions = {}
        for rated in self.rivals:
            decision = self.lateness.decision_for(rated.attempt)
            decision = decision or self.lateness.decision_for(rated.upload)
            if decision and (text := self._why_lateness_is_outdated(decision, rated)):
                decisions[decision] = Change(
                    text, self.today._replace(dated=decision.attempt_labels)
                )
            elif decision is None and (decision := self._days_of_older_attempt(rated)):
                dated = (*decision.attempt_labels, rated.upload.label)
                text = (
                    f"the newer attempt {dated[-1]} is "
                    f"{describe_lateness(rated.days_late)}"
                )
                decisions[decision] = Change(text, self.today._replace(dated=dated))
        return decisions

    def _why_lateness_is_outdated(self, decision: Decision, rated: RatedAttempt) -> str:
        """Says why a `days` or `uploaded` line is outdated; "" if it is not."""
        basis = decision.basis
        assert basis is not None
        if basis.is_unclear:
            return UNCLEAR_ATTEMPT
        upload = rated.upload
        is_unmarked = upload.result.late is False or upload.result.was_unmarked
        if upload.label in basis.marked_late and is_unmarked and rated.days_late:
            return "a download has not marked the upload as late"
        if decision.kind == "uploaded" or basis.due is None or self.today.due is None:
            return ""
        if decision.value == 0 and self.today.due > basis.due:
            return ""  # a later due date cannot make timely work late
        return self._change_of_due_date(basis) if self.today.due != basis.due else ""

    def _days_of_older_attempt(self, rated: RatedAttempt) -> Decision | None:
        """Returns the `days` line of an older attempt, if it may be meant for this
        newer attempt too. An example is a line that forgives lateness."""
        decisions = self.deadline.decisions.about(rated.attempt.members, "days")
        general = [decision for decision in decisions if not decision.names_an_attempt]
        if not general or rated.days_late in (None, general[-1].value):
            return None
        basis = general[-1].basis
        if basis is None or rated.upload.label in basis.attempts:
            return None
        return general[-1]

    # --- overrides.csv and manual.csv ---

    def change_of_work(self, decision: Decision) -> str:
        """Describes how the work has changed since an override or manual entry was
        written. Returns "" if it has not changed."""
        basis = decision.basis
        if basis is None:
            return ""
        if basis.is_unclear:
            return UNCLEAR_ATTEMPT
        if basis.files != self.today.files:
            return self._change_of_attempt(basis)
        if not decision.sets_total:
            return ""
        changes = self._change_of_lateness(basis), self._change_of_test_points(basis)
        return ", and ".join(filter(None, changes))

    def _change_of_test_points(self, basis: Facts) -> str:
        """Says how the test points have changed since a total was set; "" if they have
        not."""
        before, now = basis.test_points, self.today.test_points
        if not before or now in ("", UNKNOWN_POINTS, before):
            return ""
        return f"the test points were {before} and are {now}"

    def _change_of_attempt(self, basis: Facts) -> str:
        """Says which attempt counts instead of the one that a line was made for."""
        counted = self.today.counted
        if not basis.files:
            return f"attempt {counted} has come"
        if not self.today.files:
            return "no attempt is left"
        if basis.counted == counted:  # the line names another attempt
            return f"attempt {counted} counts, which has other files"
        return f"attempt {counted} counts instead of {basis.counted}"

    def _change_of_lateness(self, basis: Facts) -> str:
        """Says how the lateness has changed since a total was set; "" if it has not."""
        today = self.today
        if basis.days is not None and today.days is not None:
            return change_of_days(basis.days, today.days)
        if basis.counted != today.counted:
            return self._change_of_attempt(basis) if basis.attempts else ""
        if basis.due != today.due:
            return self._change_of_due_date(basis) if basis.attempts else ""
        if basis.marked_late != today.marked_late:
            return "the LMS marks other uploads as late"
        return ""

    def outdated_points(self) -> OutdatedDecisions:
        """Returns the outdated overrides and manual points. Returns no line if the
        total is the same with and without them."""
        decisions = [
            decision for decision in self.grade.decisions if decision.changes_points
        ]
        suspects = [decision for decision in decisions if self.change_of_work(decision)]
        if not suspects:
            return {}
        totals = {
            self._total(decisions, without=[]),
            self._total(decisions, without=suspects),
        }
        totals |= {self._total(decisions, without=[decision]) for decision in suspects}
        if len(totals) == 1 and not self._may_need_other_total(decisions):
            return {}
        return {
            decision: Change(self.change_of_work(decision), self.today)
            for decision in suspects
        }

    def _may_need_other_total(self, decisions: list[Decision]) -> bool:
        """Whether the last line that sets the total was written for today's files, but
        for another lateness or other test points. Such a line may need a new value,
        even if removing it would not change the total."""
        totals = [decision for decision in decisions if decision.sets_total]
        if not totals or totals[-1].basis is None:
            return False
        is_for_these_files = totals[-1].basis.files == self.today.files
        return is_for_these_files and bool(self.change_of_work(totals[-1]))

    def _total(
        self, decisions: list[Decision], without: list[Decision]
    ) -> float | None:
        """Returns the total that results from `lines`, if those in `without` are left
        out."""
        remaining = [decision for decision in decisions if decision not in without]
        return adjustments.score(self.counted, remaining, self.deadline).decided_total
