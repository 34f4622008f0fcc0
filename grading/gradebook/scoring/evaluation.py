"""Computes each person's grade for one deadline, and how it came about.

grade() is a pure function of the DeadlineInputs. It takes four steps:

1. *Rate* each attempt, which finds its lateness and penalty, and choose the attempt
   that counts for each person (rules.py).
2. Score that attempt with the instructor's overrides (adjustments.py).
3. Find the *doubts*, which are reasons to withhold a grade (doubt_finder.py).
4. Apply excuses.

Rule numbers refer to docs/reference/grading-rules.md. A *uid* identifies a person.
"""
import collections
import dataclasses
import datetime
from collections.abc import Iterable

from grading.formats.submission_names import name_of
from grading.gradebook.scoring import adjustments, outdated, rules
from grading.gradebook.scoring.doubt_finder import DoubtFinder
from grading.gradebook.scoring.grades import (
    DRAFT,
    INACTIVE,
    TOO_LATE,
    UNREADABLE,
    Attempt,
    DeadlineInputs,
    Decision,
    Grade,
    RatedAttempt,
)
from grading.gradebook.scoring.lateness_entries import LatenessEntries


def grade(deadline: DeadlineInputs) -> tuple[dict[str, Grade], list[str]]:
    """Returns the grades by uid, and an error for each decision that does not fit its
    attempt. Also sets the basis of each decision that depends on an attempt."""
    evaluation = Evaluation(deadline)
    grades = {uid: Grade(person) for uid, person in deadline.people.items()}
    teams: dict[Attempt, list[Grade]] = collections.defaultdict(list)
    for person_grade in grades.values():
        evaluation.choose_attempt(person_grade)
        if person_grade.counted:
            teams[person_grade.counted.attempt].append(person_grade)
    for team in teams.values():
        evaluation.score_team(team)
    evaluation.find_doubts(grades)
    for person_grade in grades.values():
        evaluation.apply_excuse(person_grade)
    return grades, list(evaluation.errors)


class Evaluation:
    """Holds the state that the steps of grade() share."""

    def __init__(self, deadline: DeadlineInputs) -> None:
        self.deadline = deadline
        self.rules = deadline.rules
        self.decisions = deadline.decisions
        self.lateness = LatenessEntries(deadline)
        self.errors: dict[str, None] = {}  # used as an ordered set

    # --- lateness ---

    def due_date(self, uids: Iterable[str]) -> datetime.datetime | None:
        """Returns a team's due date, with its extensions."""
        extensions = self.decisions.about(uids, "due")
        return rules.team_due_date(self.rules, [entry.value for entry in extensions])

    def days_late(
        self,
        attempt: Attempt,
        due: datetime.datetime | None,
        time_source: RatedAttempt | None,
    ) -> int | None:
        """Returns how many days late an attempt is, or None if that is unknown."""
        decision = self.lateness.decision_for(attempt)
        if decision and decision.kind == "days":
            return int(decision.value)
        if time_source and not decision:
            return time_source.days_late
        return rules.days_late(attempt, due, self.rules)

    def rate(
        self, attempt: Attempt, time_source: RatedAttempt | None = None
    ) -> RatedAttempt:
        """Returns an attempt with its lateness and penalty.

        time_source: for an archive that the instructor graded, the upload whose time it
        inherits (rule 2).
        """
        due = self.due_date(attempt.members)
        days = self.days_late(attempt, due, time_source)
        spent = [self.deadline.free_days_used.get(uid, 0) for uid in attempt.members]
        free_left = rules.free_days_left(self.rules, spent)
        rated = RatedAttempt(
            attempt,
            due,
            days,
            free_left,
            time_source=time_source.attempt if time_source else None,
        )
        rated.penalty_percent = rules.penalty_percent(self.rules, days or 0, free_left)
        if rated.penalty_percent == 100:
            rated.why_barred = TOO_LATE
            return rated
        rated.free_days_used = min(days or 0, free_left)
        rated.why_barred = self.why_barred(attempt)
        return rated

    def why_barred(self, attempt: Attempt) -> str:
        """Returns why an attempt that is not too late can earn no points, or ""."""
        is_accepted = rules.acceptance_id(attempt) in self.deadline.dismissed_evidence
        if attempt.is_draft and not is_accepted:
            return DRAFT
        if attempt.result.rejected is not None and not attempt.result.has_obstacle:
            return UNREADABLE
        if attempt.is_inactive and self.rules.attempt == "latest":
            return INACTIVE
        return ""

    def rate_all(self, attempts: list[Attempt]) -> list[RatedAttempt]:
        """Rates a student's attempts, which are given oldest first."""
        sources = {
            attempt: rules.time_sources(attempt, attempts) for attempt in attempts
        }
        # Uploads are rated first, since archives graded by hand inherit their times.
        rated = {
            attempt: self.rate(attempt) for attempt in attempts if not sources[attempt]
        }
        for attempt in attempts:
            if sources[attempt]:
                uploads = [rated[upload] for upload in sources[attempt]]
                time_source = rules.choose_time_source(attempt, active_uploads(uploads))
                rated[attempt] = self.rate(attempt, time_source)
        return [rated[attempt] for attempt in attempts]

    # --- the attempt that counts ---

    def is_only_for_teammates(self, attempt: Attempt, grade: Grade) -> bool:
        """Returns whether an attempt is empty, and exists only to carry points that
        were given to this person's teammates."""
        if not attempt.is_empty:
            return False
        decisions = self.decisions.about(attempt.members, "override", "manual")
        return not any(
            decision.gives_points_without_work and decision.applies_to(grade.person.uid)
            for decision in decisions
        )

    def choose_attempt(self, grade: Grade) -> None:
        """Rates a person's attempts, and finds the one that counts."""
        attempts = rules.in_order(self.lateness.attempts_of[grade.person.uid])
        if not attempts or self.is_only_for_teammates(attempts[0], grade):
            team = self.deadline.team_of(grade)
            grade.due = self.due_date(team)
            grade.decisions = self.decisions.about(team, "due")
            return
        grade.attempts = self.rate_all(attempts)
        if self.lateness.find_pick(attempts):
            picked = self.lateness.default_attempt(attempts)
            grade.counted = grade.attempts[attempts.index(picked)]
            grade.why_counted = "the instructor picked it"
        elif self.rules.attempt == "best":
            grade.counted = rules.best_attempt(grade.attempts)
            grade.why_counted = "it is the best one"
        else:
            grade.counted = rules.latest_attempt(grade.attempts)
            grade.why_counted = "it is the latest one"
            if grade.counted is not grade.attempts[-1]:
                grade.why_counted += " that can earn points"

    # --- points ---

    def score_team(self, team: list[Grade]) -> None:
        """Scores the people whose grades come from the same attempt. They share one
        score, except for the members who need a separate one."""
        rated = team[0].counted
        assert rated is not None
        uids = [grade.person.uid for grade in team]
        concerned = rated.attempt.members if rated.attempt.is_empty else uids
        decisions = self.decisions.about(concerned, "override", "manual")
        decisions_by_uid = {uid: self.decisions_for(uid, decisions) for uid in uids}
        separate_uids = with_separate_scores(decisions_by_uid)

        sharing = []
        for grade in team:
            if grade.person.uid in separate_uids:
                own_decisions = decisions_by_uid[grade.person.uid]
                own_copy = personal_copy(rated, grade)
                self.assign_score([grade], own_copy, own_decisions, is_personal=True)
            else:
                sharing.append(grade)
        if not sharing:
            return
        if separate_uids:
            rated = copy_for(sharing, rated, rated.attempt.result.name)
        any_member = sharing[0].person.uid
        shared = [decision for decision in decisions if decision.applies_to(any_member)]
        self.assign_score(sharing, rated, shared)

    def decisions_for(self, uid: str, decisions: list[Decision]) -> list[Decision]:
        """Returns those of a team's decisions that apply to one member. A member with a
        row in manual.csv gets no points from the teammates' rows."""
        decisions = [decision for decision in decisions if decision.applies_to(uid)]
        if uid not in self.deadline.with_own_manual_row:
            return decisions
        return [
            decision
            for decision in decisions
            if decision.kind != "manual" or decision.is_about([uid])
        ]

    def assign_score(
        self,
        grades: list[Grade],
        rated: RatedAttempt,
        decisions: list[Decision],
        is_personal: bool = False,
    ) -> None:
        """Scores the attempt with these decisions, and stores the score in each of the
        grades."""
        adjusted = adjustments.score(rated, decisions, self.deadline)
        self.errors |= dict.fromkeys(adjusted.errors)
        rated.free_days_used = adjusted.free_days
        score = adjusted.score
        score.is_personal = is_personal
        owners = rated.attempt.shown_owners
        people = [grade.person for grade in grades]
        score.partners = [person.name for person in people if person.uid not in owners]
        late_decisions = self.decisions.about(
            rated.attempt.members, "due", "days", "uploaded", "attempt"
        )
        for grade in grades:
            assert grade.counted is not None
            grade.attempts[grade.attempts.index(grade.counted)] = rated
            grade.counted, grade.score, grade.applied = rated, score, adjusted.applied
            grade.due, grade.free_days_used = rated.due, rated.free_days_used
            grade.decisions = late_decisions + decisions

    # --- doubts and excuses ---

    def find_doubts(self, grades: dict[str, Grade]) -> None:
        """Sets each grade's doubts. These depend on today's facts about each grade, and
        on the facts that each decision was made for, so both are set first."""
        for grade in grades.values():
            grade.facts = outdated.current_facts(grade, self.lateness)
        for decision in self.decisions.all:
            if decision.uids and decision.depends_on_attempt:
                decision.basis = outdated.basis_of(
                    decision, grades[decision.uids[0]], self.deadline
                )
        finder = DoubtFinder(self.deadline, self.lateness)
        for grade in grades.values():
            finder.check(grade)
        # Pages and some exports are for a whole team, so any member's doubt counts.
        for grade in grades.values():
            if grade.score and grade.points is not None and not grade.score.doubt:
                grade.score.doubt = grade.first_doubt

    def apply_excuse(self, grade: Grade) -> None:
        """Applies an excuse: the work is omitted, and spends no late day (rule 8)."""
        excuses = self.decisions.about([grade.person.uid], "excuse")
        if excuses:
            grade.decisions.append(excuses[-1])
            grade.excused = excuses[-1].value
            grade.doubts = []
            grade.free_days_used, grade.free_days_doubt = 0, None


def active_uploads(uploads: list[RatedAttempt]) -> list[RatedAttempt]:
    """Returns the uploads that are not inactive in Gradescope, or all uploads if every
    one is inactive."""
    active = [rated for rated in uploads if not rated.attempt.is_inactive]
    return active if active else uploads


def with_separate_scores(decisions_by_uid: dict[str, list[Decision]]) -> set[str]:
    """Returns the members of a team who cannot share its score. That is each member
    with a personal override; or everyone, if their manual points differ."""
    if len(decisions_by_uid) == 1:
        return set()
    distinct_manual_points = set(map(manual_points, decisions_by_uid.values()))
    if len(distinct_manual_points) > 1:
        return set(decisions_by_uid)
    return {
        uid
        for uid, decisions in decisions_by_uid.items()
        if any(decision.is_personal for decision in decisions)
    }


def manual_points(decisions: list[Decision]) -> frozenset[tuple[str, float]]:
    """Returns the pairs of item and points in the entries from manual.csv."""
    entries = [decision.value for decision in decisions if decision.kind == "manual"]
    return frozenset(item for entry in entries for item in entry.points.items())


def copy_for(grades: list[Grade], rated: RatedAttempt, name: str) -> RatedAttempt:
    """Copies an attempt for some members of its team, under their names. Its
    owners and label stay, so the copy has the same doubts."""
    people = [grade.person for grade in grades]
    result = dataclasses.replace(
        rated.attempt.result,
        name=name,
        student=" and ".join(person.name for person in people),
        id=people[0].id if len(people) == 1 else "",
    )
    if result.student != rated.attempt.result.student:
        result.notes = [*result.notes, f"handed in by {rated.attempt.result.student}"]
    uids = [person.uid for person in people]
    attempt = dataclasses.replace(rated.attempt, result=result, copied_for=uids)
    return dataclasses.replace(rated, attempt=attempt)


def personal_copy(rated: RatedAttempt, grade: Grade) -> RatedAttempt:
    """Copies an attempt for one member. The copy has another file name, so that the
    member gets a page."""
    person = grade.person
    name = f"{rated.attempt.result.name}-{person.name}-{person.id}"
    return copy_for([grade], rated, name_of(name.replace("/", "-")))
