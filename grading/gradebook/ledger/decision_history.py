"""Remembers which work each of the instructor's decisions was made for.

Suppose that the instructor sets Ann's total to 15 in overrides.csv, and Ann then
uploads again. The 15 points were meant for her first attempt, but the file does not say
so. So the grader assumes that a new entry is about the Facts that it last showed to the
instructor. Those facts are the decision's *basis*. The journal stores each basis, and
scoring/outdated.py compares it with today's facts.

A *key* identifies a decision from one command to the next. It consists of the
decision's value, its student, and a number that tells duplicates apart. So an entry
keeps its basis if it moves or gets another reason, but an entry with another value is a
new decision.

An *entry* is a decision's row in one of the instructor's files. Facts.dated has the
attempts whose lateness an entry sets. In the journal's events, `lines` has the bases by
key, and `people` has the facts that were shown for each person.
"""
import collections
import dataclasses

from grading.gradebook.records.events import (
    DoubtsConfirmed,
    Event,
    GradesShown,
    JsonObject,
)
from grading.gradebook.records.field_types import check_fields
from grading.gradebook.records.journal import Journal
from grading.gradebook.scoring.grades import Attempt, Decision, Facts
from grading.gradebook.scoring.points import format_number
from grading.gradebook.scoring.spelling import normalize

SEPARATOR = "\t"  # between the content, student and number in an entry's key


def with_attempt(shown: Facts, attempt: Attempt) -> Facts:
    """Returns the shown facts, for a decision that names this attempt."""
    has_shown_files = attempt.files_hash == shown.files
    return shown._replace(
        attempts=(*shown.attempts, attempt.label),
        files=attempt.files_hash,
        test_points=shown.test_points if has_shown_files else "",
        results=shown.results if has_shown_files else "",
    )


@dataclasses.dataclass
class DecisionHistory:
    """What the journal has recorded about decisions and about the grades last shown."""

    # The basis of each decision, by its key.
    bases: dict[str, Facts] = dataclasses.field(default_factory=dict)
    # The facts that were last shown, by uid or by DeadlinePeople.journal_names.
    shown_facts: dict[str, Facts] = dataclasses.field(default_factory=dict)
    # The ids of the evidence that `grade confirm` has dismissed.
    dismissed_evidence: set[str] = dataclasses.field(default_factory=set)
    lacks_bases: bool = False  # the decisions are older than the journal


def replay(journal: Journal) -> DecisionHistory:
    """Returns the history that the journal's events add up to."""
    history = DecisionHistory(lacks_bases=journal.initial_state.has_undated_lines)
    bases: dict[str, JsonObject | None] = {}
    shown: dict[str, JsonObject | None] = {}
    for event in journal.events:
        check_facts(journal, event)
        if isinstance(event, GradesShown):
            bases |= event.lines
            shown |= event.people
            history.lacks_bases = False
        elif isinstance(event, DoubtsConfirmed):
            bases |= event.lines
            history.dismissed_evidence.update(event.dismissed)
    history.bases = {key: facts_from_json(row) for key, row in bases.items() if row}
    history.shown_facts = {
        person: facts_from_json(row) for person, row in shown.items() if row
    }
    return history


def check_facts(journal: Journal, event: Event) -> None:
    """Raises Fatal if an event has malformed facts."""
    rows: list[JsonObject | None] = []
    if isinstance(event, (GradesShown, DoubtsConfirmed)):
        rows += event.lines.values()
    if isinstance(event, GradesShown):
        rows += event.people.values()
    try:
        for row in filter(None, rows):
            check_fields(row, Facts)
    except (KeyError, TypeError):
        raise journal.damage_error(event) from None


def facts_from_json(row: JsonObject) -> Facts:
    """Converts stored JSON, which has lists in place of tuples, to Facts."""
    facts = Facts(**row)
    return facts._replace(
        attempts=tuple(facts.attempts),
        marked_late=tuple(facts.marked_late),
        dated=tuple(facts.dated),
        ambiguous_rows=tuple(facts.ambiguous_rows),
        possible_totals=tuple(facts.possible_totals),
        people=tuple(facts.people),
    )


def changed_facts(
    old: dict[str, Facts], new: dict[str, Facts]
) -> dict[str, JsonObject | None]:
    """Returns the facts that differ, by key, for a GradesShown event. None removes a
    key."""
    return {
        key: new[key]._asdict() if key in new else None
        for key in old | new
        if old.get(key) != new.get(key)
    }


def record(journal: Journal, history: DecisionHistory) -> None:
    """Adds an event to the journal if `history` differs from what the journal has."""
    old = replay(journal)
    event = GradesShown(
        changed_facts(old.bases, history.bases),
        changed_facts(old.shown_facts, history.shown_facts),
    )
    if event.lines or event.people:
        journal.add(event)


class BasisFinder:
    """Finds each decision's basis. Call add() for each one, then assign_bases()."""

    def __init__(self, history: DecisionHistory, journal_names: dict[str, str]) -> None:
        self.history = history
        self.journal_names = journal_names  # by uid, for authors who are on no roster
        self.occurrences: collections.Counter[str] = collections.Counter()  # by key
        self.keys: set[str] = set()  # of all entries
        self.maximum = 0.0
        # The entries that depend on an attempt, each with the attempt that it names.
        self.named_attempts: dict[Decision, Attempt | None] = {}

    def add(
        self,
        decision: Decision,
        student: str,
        value: str,
        named_attempt: Attempt | None,
    ) -> None:
        """Gives a decision its key.

        student, value: the texts in the entry's cells.
        named_attempt: the attempt whose label is in the student's cell, if any.
        """
        content = normalize(f"{decision.kind} {value}")
        key = f"{content}{SEPARATOR}{normalize(student)}"
        self.occurrences[key] += 1
        decision.key = f"{key}{SEPARATOR}{self.occurrences[key]}"
        self.keys.add(decision.key)
        decision.names_an_attempt = named_attempt is not None
        if decision.depends_on_attempt:
            self.named_attempts[decision] = named_attempt

    def assign_bases(self, maximum: float) -> None:
        """Gives each entry its basis, after all have been added. `maximum` is the
        deadline's."""
        self.maximum = maximum
        keys = {decision.key for decision in self.named_attempts}
        # The bases of the entries that are no longer in the files.
        vanished = {
            key: facts for key, facts in self.history.bases.items() if key not in keys
        }
        for decision, named_attempt in self.named_attempts.items():
            decision.basis = self.history.bases.get(decision.key)
            if decision.basis is None and named_attempt is None:
                decision.basis = self._basis_before_edit(decision, vanished)
            if decision.basis:
                decision.attempt_labels = decision.basis.dated
            else:
                decision.basis = self._basis_of_new_entry(
                    decision, named_attempt, vanished
                )
            if named_attempt and decision.sets_lateness:
                decision.attempt_labels = (named_attempt.label,)

    def journal_names_of(self, decision: Decision) -> tuple[str, ...]:
        """Returns the names under which the journal knows a decision's people."""
        return tuple(self.journal_names.get(uid, uid) for uid in decision.uids or ())

    def _is_about(self, decision: Decision, facts: Facts) -> bool:
        """Returns whether a decision and a stored basis have a person in common."""
        return not set(facts.people).isdisjoint(self.journal_names_of(decision))

    def _basis_before_edit(
        self, decision: Decision, vanished: dict[str, Facts]
    ) -> Facts | None:
        """Returns an entry's earlier basis, if only the spelling of its student has
        changed. Removes that basis from `vanished`."""
        content, _, _ = decision.key.partition(SEPARATOR)
        for key, facts in vanished.items():
            if key.startswith(content + SEPARATOR) and self._is_about(decision, facts):
                return vanished.pop(key)
        return None

    def _as_answered(self, decision: Decision, shown: Facts) -> Facts:
        """Returns the facts, with only those ambiguous rows that the entry answers."""
        answered = self._answered_rows(decision, shown)
        return shown._replace(
            ambiguous_rows=answered,
            possible_totals=(),
            points_beneath=shown.points_beneath if answered else "",
        )

    def _basis_of_new_entry(
        self,
        decision: Decision,
        named_attempt: Attempt | None,
        vanished: dict[str, Facts],
    ) -> Facts | None:
        """Returns a new entry's basis, which is the facts that were last shown. None
        stands for today's facts."""
        if not self.history.shown_facts or decision.uids is None:
            return None
        student = self.journal_names_of(decision)[0]
        shown = self._as_answered(
            decision, self.history.shown_facts.get(student, Facts())
        )
        if decision.kind == "attempt" and decision.value not in shown.attempts:
            return None  # the instructor knows of an attempt that was not shown yet
        if named_attempt:
            return with_attempt(shown, named_attempt)
        if not decision.sets_lateness:
            return shown
        if self._replaces_older_time(decision, shown, vanished):
            return shown._replace(is_unclear=True)
        return shown

    def _answered_rows(self, decision: Decision, shown: Facts) -> tuple[str, ...]:
        """Returns the keys of the ambiguous rows that a new entry answers. An answer
        sets the total to one of their meanings (scoring/row_order.py)."""
        if not decision.sets_total:
            return ()
        total = decision.value.amount_of(self.maximum)
        if format_number(total) not in shown.possible_totals:
            return ()
        return tuple(key for key in shown.ambiguous_rows if key in self.keys)

    def _replaces_older_time(
        self, decision: Decision, shown: Facts, vanished: dict[str, Facts]
    ) -> bool:
        """Returns whether a new entry may replace a vanished entry about an older
        attempt. It is then unclear whether the new entry means that attempt or the last
        one."""
        return any(
            self._is_about(decision, facts) and facts.dated not in ((), shown.dated)
            for facts in vanished.values()
        )
