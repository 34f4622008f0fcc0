"""Finds the decisions that may no longer be meant, since the facts have changed.

Suppose that the instructor sets Ann's total to 15, and Ann then uploads again. The
decision is now *outdated*, and her grade is withheld until the instructor corrects or
confirms it. Each decision has a *basis*: the Facts that it was made for, which
ledger/decision_history.py remembers. This module compares the basis with today's facts.

    decision                   is outdated if
    `days` in late.csv         the due date has changed, or a newer upload has another
                               lateness and no entry of its own
    `days` or `uploaded`       Canvas no longer marks the upload as late
    `attempt` (a *pick*)       there is a new attempt
    points for a manual item   an attempt with other files counts
    points for a test or part  other files count, or the test or part earns other points
    a total that is set        other files count, the lateness or the test points have
                               changed, or a row that it answers is gone (row_order.py)
    points for the whole class the same attempt earns other points (points_beneath.py)

A decision is one *entry* of the instructor's CSV files, and this module uses both words
for it. A *label*, such as ann@3fa2c1, identifies an attempt. Facts.dated has the labels
of the attempts whose lateness a `days` or `uploaded` entry sets.

`rated.attempt` is an attempt, and `rated.upload` is the attempt that gives it its time.
They differ only if the instructor has graded a corrected copy of a student's upload.

Extensions, excuses, and adjustments such as -10% are never outdated.
"""
import datetime
import typing

from grading.gradebook.scoring import adjustments, points, points_beneath, rules
from grading.gradebook.scoring.grades import (
    DeadlineInputs,
    Decision,
    Effect,
    Facts,
    Grade,
    RatedAttempt,
)
from grading.gradebook.scoring.lateness_entries import LatenessEntries
from grading.support.text import plural

UNCLEAR_ATTEMPT = "it is unclear which attempt it was written for"


class Change(typing.NamedTuple):
    """Why an entry is outdated."""

    text: str  # completes "since ..."
    facts: Facts  # what the entry is for if the instructor confirms it
    effect: Effect | None = None  # of an entry that sets points


OutdatedDecisions = dict[Decision, Change]


def test_points_of(grade: Grade, deadline: DeadlineInputs) -> str:
    """Returns the grade's test points as text, for Facts.test_points.

    Personal overrides are left out. A total that is set for a team is checked against
    each member's facts, so teammates must get the same value.
    """
    counted, score = grade.counted, grade.score
    assert counted is not None and score is not None
    if counted.attempt.is_empty or counted.attempt.result.rejected is not None:
        return ""
    if score.is_personal:
        decisions = [
            decision for decision in grade.decisions if not decision.is_personal
        ]
        score = adjustments.score(counted, decisions, deadline).score
    return points.format_number(score.test_points, points_beneath.UNKNOWN)


def current_facts(grade: Grade, lateness: LatenessEntries) -> Facts:
    """Returns today's facts about a grade, to compare with the bases of its
    decisions."""
    due = grade.due.timestamp() if grade.due else None
    if grade.counted is None:
        # The instructor may see results that are not matched with this student yet.
        may_have_work = grade.person.uid in lateness.deadline.authorship_doubts
        results = points_beneath.UNRECORDED if may_have_work else ""
        return Facts(due=due, results=results)
    attempts = [rated.attempt for rated in grade.attempts]
    is_tested = points_beneath.is_tested(grade)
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
        results=points_beneath.checksum_of(grade) if is_tested else "",
    )


def basis_of(decision: Decision, grade: Grade, deadline: DeadlineInputs) -> Facts:
    """Returns the facts that an entry was written for. Today's facts of the grade fill
    in whatever the journal has not recorded:

        the journal has   for example                      taken from today
        no basis          the entry predates any report    everything
        no attempts       `days,0,ann` before Ann uploads  all but due date and results
        no test points    the upload was unreadable        those, if for the same files
    """
    basis, today = decision.basis, grade.facts
    if basis is None:
        is_unclear = deadline.lacks_bases and may_be_old(decision, grade, deadline)
        basis = today._replace(is_unclear=is_unclear)
    elif not basis.attempts and not decision.gives_points_without_work:
        # The entry is older than all attempts. If there are several, it may mean any.
        names_attempt = decision.kind == "attempt" or decision.names_an_attempt
        is_unclear = has_differing_attempts(grade) and not names_attempt
        results = basis.results or today.results
        basis = today._replace(due=basis.due, results=results, is_unclear=is_unclear)
    if decision.sets_test_or_part:
        basis = points_beneath.with_points_beneath(basis, decision, grade, deadline)
    if not basis.test_points and basis.files == today.files:
        basis = basis._replace(test_points=today.test_points)
    return basis._replace(dated=decision.attempt_labels)


def has_differing_attempts(grade: Grade) -> bool:
    """Returns whether the student has attempts with different files."""
    return len({rated.attempt.files_hash for rated in grade.attempts}) > 1


def may_be_old(decision: Decision, grade: Grade, deadline: DeadlineInputs) -> bool:
    """Returns whether an entry whose facts were never recorded may have been written
    for other facts than today's."""
    if decision.kind == "uploaded" and decision.names_an_attempt:
        return False
    if has_differing_attempts(grade):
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
    """Finds the outdated entries of one grade. The grade must have an attempt."""

    def __init__(
        self,
        grade: Grade,
        lateness: LatenessEntries,
        class_bases: dict[Decision, Facts],
    ) -> None:
        """class_bases: today's basis of each row that sets points for the class."""
        assert grade.counted is not None
        deadline = lateness.deadline
        self.class_bases = class_bases
        self.grade = grade
        self.counted = grade.counted
        self.today = grade.facts
        self.deadline = deadline
        self.lateness = lateness
        self.pick = lateness.find_pick([rated.attempt for rated in grade.attempts])
        # The attempts that could count if their lateness were different.
        self.rivals = rules.rival_attempts(
            grade, deadline.rules, is_picked=bool(self.pick)
        )

    def find_all(self) -> OutdatedDecisions:
        """Returns each outdated entry of the grade, with what has changed."""
        return self.outdated_picks() | self.outdated_lateness() | self.outdated_points()

    def _change_of_due_date(self, basis: Facts) -> str:
        """Describes how the due date has moved since a decision was made."""
        return (
            f"the due date has moved from {self._format_date(basis.due)} "
            f"to {self._format_date(self.today.due)}"
        )

    def _format_date(self, seconds: float | None) -> str:
        """Formats a Unix time in the term's zone."""
        if seconds is None:
            return "none"
        time = datetime.datetime.fromtimestamp(seconds, self.deadline.rules.zone)
        return f"{time:%F %R}"

    # --- late.csv ---

    def outdated_picks(self) -> OutdatedDecisions:
        """Returns the `attempt` entry, if an attempt has arrived since it was
        written."""
        if self.pick is None or self.pick.basis is None:
            return {}
        basis = self.pick.basis
        new_labels = [
            label for label in self.today.attempts if label not in basis.attempts
        ]
        if new_labels:
            return {self.pick: Change(f"attempt {new_labels[-1]} is new", self.today)}
        if basis.is_unclear:
            return {self.pick: Change(UNCLEAR_ATTEMPT, self.today)}
        return {}

    def outdated_lateness(self) -> OutdatedDecisions:
        """Returns the outdated `days` and `uploaded` entries of the attempts that may
        count."""
        outdated: OutdatedDecisions = {}
        for rated in self.rivals:
            entry = self.lateness.decision_for(rated.attempt)
            if entry is None:
                entry = self.lateness.decision_for(rated.upload)
            if entry is None:
                outdated |= self._outdated_by_newer_attempt(rated)
            elif text := self._why_lateness_is_outdated(entry, rated):
                new_basis = self.today._replace(dated=entry.attempt_labels)
                outdated[entry] = Change(text, new_basis)
        return outdated

    def _why_lateness_is_outdated(self, decision: Decision, rated: RatedAttempt) -> str:
        """Describes why a `days` or `uploaded` entry is outdated; "" if it is not."""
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

    def _outdated_by_newer_attempt(self, newer: RatedAttempt) -> OutdatedDecisions:
        """Returns the `days` entry of an older attempt, if it may be meant for this
        newer attempt too. An example is an entry that forgives lateness."""
        entries = self.deadline.decisions.about(newer.attempt.members, "days")
        about_student = [entry for entry in entries if not entry.names_an_attempt]
        if not about_student:
            return {}
        entry, label = about_student[-1], newer.upload.label
        if newer.days_late is None or newer.days_late == entry.value:
            return {}
        if entry.basis is None or label in entry.basis.attempts:
            return {}  # the instructor knew of this attempt
        text = f"the newer attempt {label} is {describe_lateness(newer.days_late)}"
        new_basis = self.today._replace(dated=(*entry.attempt_labels, label))
        return {entry: Change(text, new_basis)}

    # --- overrides.csv and manual.csv ---

    def change_of_work(self, decision: Decision) -> str:
        """Describes how the work has changed since an override or manual entry was
        written. Returns "" if it has not changed."""
        basis = decision.basis
        if basis is None:
            return ""
        beneath = points_beneath.describe_change(decision, self.grade, self.deadline)
        if basis.former_maximum and not beneath:
            beneath = f"it was written for a maximum of {basis.former_maximum}"
        if decision.uids is None:
            return beneath
        if basis.is_unclear:
            return UNCLEAR_ATTEMPT
        if basis.files != self.today.files:
            return self._change_of_attempt(basis)
        if not decision.sets_total:
            return beneath
        changes = [self._change_of_lateness(basis), self._change_of_test_points(basis)]
        if self._answered_rows(basis) != basis.ambiguous_rows:
            changes.append("a row that it includes was changed or removed")
        return ", and ".join(filter(None, changes)) or beneath

    def _answered_rows(self, basis: Facts) -> tuple[str, ...]:
        """Returns the keys of the rows that a total answers, if they still exist."""
        keys = {decision.key for decision in self.grade.decisions}
        return tuple(key for key in basis.ambiguous_rows if key in keys)

    def _basis_if_confirmed(self, decision: Decision) -> Facts:
        """Returns today's basis of an override or manual entry."""
        assert decision.basis is not None
        if decision.uids is None:
            return self.class_bases[decision]
        return self.today._replace(
            points_beneath=points_beneath.todays_points(
                decision, self.grade, self.deadline
            ),
            ambiguous_rows=self._answered_rows(decision.basis),
        )

    def _change_of_test_points(self, basis: Facts) -> str:
        """Describes how the test points have changed since a total was set; "" if they
        have not."""
        before, now = basis.test_points, self.today.test_points
        if not before or now in ("", points_beneath.UNKNOWN, before):
            return ""
        return f"the test points were {before} and are {now}"

    def _change_of_attempt(self, basis: Facts) -> str:
        """Describes which attempt counts instead of the one that an entry was made
        for."""
        counted = self.today.counted
        if not basis.files:
            return f"attempt {counted} has come"
        if not self.today.files:
            return "no attempt is left"
        if basis.counted == counted:  # the entry names another attempt
            return f"attempt {counted} counts, which has other files"
        return f"attempt {counted} counts instead of {basis.counted}"

    def _change_of_lateness(self, basis: Facts) -> str:
        """Describes how the lateness has changed since a total was set; "" if it has
        not."""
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
        """Returns the outdated overrides and manual points. Returns no entry if the
        total is the same with and without them."""
        decisions = [
            decision for decision in self.grade.decisions if decision.changes_points
        ]
        suspects = [decision for decision in decisions if self.change_of_work(decision)]
        if not suspects:
            return {}
        # Try all decisions, none of the suspects, and all but each single suspect.
        total = self._total(decisions, without=[])
        totals_without = {
            decision: self._total(decisions, without=[decision])
            for decision in suspects
        }
        totals = {total, self._total(decisions, without=suspects)}
        totals.update(totals_without.values())
        if len(totals) == 1 and not self._may_need_other_total(decisions):
            return {}
        return {
            decision: Change(
                self.change_of_work(decision),
                self._basis_if_confirmed(decision),
                Effect(decision.location, total, totals_without[decision]),
            )
            for decision in suspects
        }

    def _may_need_other_total(self, decisions: list[Decision]) -> bool:
        """Returns whether the last entry that sets the total was written for today's
        files, but for another lateness or other test points. Such an entry may need a
        new value, even if removing it would not change the total."""
        totals = [decision for decision in decisions if decision.sets_total]
        if not totals or totals[-1].basis is None:
            return False
        is_for_these_files = totals[-1].basis.files == self.today.files
        return is_for_these_files and bool(self.change_of_work(totals[-1]))

    def _total(
        self, decisions: list[Decision], without: list[Decision]
    ) -> float | None:
        """Returns the total that results from `decisions`, if those in `without` are
        left out."""
        remaining = [decision for decision in decisions if decision not in without]
        return adjustments.score(self.counted, remaining, self.deadline).decided_total
