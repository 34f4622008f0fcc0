"""Gives each member of a team a score for the attempt that counts.

Usually a team shares one score, and one report. But a member gets a *separate* score if
overrides.csv has an entry for that member alone, or if the members have different
points in manual.csv. For example, if only Bob loses 10 %:

    Ann and Cy   share a copy of the attempt, under their two names
    Bob          gets a personal copy, and a separate report

adjustments.py computes each score. A *uid* identifies a person. `grade.counted` is the
attempt that counts, as a RatedAttempt, which adds its lateness. An attempt's *owners*
handed it in, and its *members* are the owners and their teammates.
"""
import dataclasses

from grading.formats.submission_names import name_of
from grading.gradebook.scoring import adjustments, row_order
from grading.gradebook.scoring.grades import (
    DeadlineInputs,
    Decision,
    Grade,
    RatedAttempt,
)


class TeamScorer:
    """Scores the teams of one deadline."""

    def __init__(self, deadline: DeadlineInputs) -> None:
        self.deadline = deadline
        self.decisions = deadline.decisions
        # A message for each decision that does not fit its attempt, as an ordered set.
        self.errors: dict[str, None] = {}

    def score_team(self, team: list[Grade]) -> None:
        """Scores the people whose grades come from the same attempt. They share one
        score, except for the members who need a separate one."""
        rated = team[0].counted
        assert rated is not None
        uids = [grade.person.uid for grade in team]
        # An empty attempt has no work. It only carries points for some of its members.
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
        decisions = row_order.answers_last(decisions)
        adjusted = adjustments.score(rated, decisions, self.deadline)
        self.errors |= dict.fromkeys(adjusted.errors)
        rated.free_days_used = adjusted.free_days
        score = adjusted.score
        score.is_personal = is_personal
        named_uids = rated.attempt.shown_owners  # those in the report's title
        people = [grade.person for grade in grades]
        score.partners = [
            person.name for person in people if person.uid not in named_uids
        ]
        late_decisions = self.decisions.about(
            rated.attempt.members, "due", "days", "uploaded", "attempt"
        )
        for grade in grades:
            assert grade.counted is not None
            grade.attempts[grade.attempts.index(grade.counted)] = rated
            grade.counted = rated
            grade.score = score
            grade.applied = adjusted.applied
            grade.due = rated.due
            grade.free_days_used = rated.free_days_used
            grade.decisions = late_decisions + decisions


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
