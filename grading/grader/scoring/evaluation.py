"""Computes each person's grade for one deadline, and how it came about.

grade() is a pure function of the people, their attempts, the instructor's
decisions and the late rules. It applies the rules of rules.py in order.
class_scores.py reads its input from files; reports only print its output.
"""
import collections
import datetime
from collections.abc import Iterable

from grading.grader.scoring import adjustments, points, rules
from grading.grader.scoring.grades import (
    DAYS_UNKNOWN,
    EXTENDED,
    FREE_UNKNOWN,
    MANUAL_DIFFERS,
    ORDER_UNKNOWN,
    TOO_LATE,
    UNREADABLE,
    Attempt,
    Deadline,
    Grade,
    Rated,
)


def grade(deadline: Deadline) -> tuple[dict[str, Grade], list[str]]:
    """Returns grades by uid, and errors for decisions that fit no test."""
    evaluation = Evaluation(deadline)
    attempts_of = collections.defaultdict(list)
    for attempt in deadline.attempts:
        for uid in attempt.members:
            attempts_of[uid].append(attempt)

    grades = {uid: Grade(person) for uid, person in deadline.people.items()}
    teams: dict[Attempt, list[Grade]] = collections.defaultdict(list)
    for uid, person_grade in grades.items():
        if uid in attempts_of:
            counted = evaluation.choose(person_grade, attempts_of[uid])
            teams[counted.attempt].append(person_grade)
        else:
            evaluation.without_work(person_grade)
    for team in teams.values():
        evaluation.score(team)
    for uid, person_grade in grades.items():
        person_grade.doubt = deadline.unknown.get(uid, person_grade.doubt)
        evaluation.excuse(person_grade)
    return grades, list(evaluation.errors)


class Evaluation:
    """One evaluation of a deadline."""

    def __init__(self, deadline: Deadline) -> None:
        self.deadline = deadline
        self.rules = deadline.rules
        self.decisions = deadline.decisions
        self.errors: dict[str, None] = {}  # in order, and each once

    # --- lateness ---

    def due(self, people: Iterable[str]) -> datetime.datetime | None:
        extensions = [line.value for line in self.decisions.about(people, "due")]
        return rules.team_deadline(self.rules, extensions)

    def days_given(self, attempt: Attempt) -> int | None:
        """Returns the days of a `days` line. An owner's line comes first."""
        lines = []
        if not attempt.is_empty:
            lines = self.decisions.about(attempt.owners, "days")
        if not lines:
            lines = self.decisions.about(attempt.members, "days")
        return lines[-1].value if lines else None

    def rate(self, attempt: Attempt, is_last: bool, like: Rated | None = None) -> Rated:
        """is_last: a `days` line applies, even if the attempt has a time."""
        due = self.due(attempt.members)
        days = like.days if like else rules.days_late(attempt, due, self.rules)
        given = self.days_given(attempt)
        if given is not None and (is_last or days is None):
            days = given

        spent = [self.deadline.spent.get(uid, 0) for uid in attempt.members]
        left = rules.free_days_left(self.rules, spent)
        rated = Rated(attempt, due, days, left, like=like.attempt if like else None)
        rated.percent = rules.penalty_percent(self.rules, days or 0, left)
        if rated.percent == 100:
            rated.barred = TOO_LATE
            return rated
        rated.free = min(days or 0, left)
        if attempt.result.rejected is not None:
            rated.barred = UNREADABLE
        return rated

    def rate_all(self, attempts: list[Attempt], picked: Attempt | None) -> list[Rated]:
        """attempts: oldest first."""
        last = picked or rules.last_upload(attempts)
        sources = {attempt: rules.sources(attempt, attempts) for attempt in attempts}
        rated = {}
        for attempt in attempts:
            if not sources[attempt]:
                rated[attempt] = self.rate(attempt, attempt is last)
        for attempt in attempts:
            if sources[attempt]:
                uploads = [rated[upload] for upload in sources[attempt]]
                like = rules.inherits_from(attempt, uploads)
                rated[attempt] = self.rate(attempt, attempt is picked, like)
        return [rated[attempt] for attempt in attempts]

    # --- the attempt that counts ---

    def picked(self, attempts: list[Attempt]) -> Attempt | None:
        """Returns the attempt that the last `attempt` line names, if any."""
        by_label = {attempt.label: attempt for attempt in attempts}
        people = {uid for attempt in attempts for uid in attempt.members}
        for line in reversed(self.decisions.about(people, "attempt")):
            if line.value in by_label:
                return by_label[line.value]
        return None

    def choose(self, grade: Grade, attempts: list[Attempt]) -> Rated:
        """Rates a person's attempts, and returns the one that counts."""
        attempts = rules.in_order(attempts)
        picked = self.picked(attempts)
        grade.attempts = self.rate_all(attempts, picked)
        if picked:
            counted = grade.attempts[attempts.index(picked)]
            grade.why = "the instructor picked it"
        elif self.rules.attempt == "best":
            counted = rules.best(grade.attempts)
            grade.why = "it is the best one"
        else:
            counted = rules.latest(grade.attempts)
            grade.why = "it is the latest one"
            if counted is not grade.attempts[-1]:
                grade.why += " that can earn points"
            if is_tied(counted, grade.attempts):
                grade.doubt = ORDER_UNKNOWN
        grade.counted = counted
        if self.is_newer_than_list(counted, attempts):
            grade.doubt = DAYS_UNKNOWN
        if counted.attempt.is_empty:
            self.without_work(grade)
        return counted

    def is_newer_than_list(self, rated: Rated, attempts: list[Attempt]) -> bool:
        if rated.days is not None or not self.rules.charge or rated.upload.by_hand:
            return False
        return any(attempt.time for attempt in attempts)

    def without_work(self, grade: Grade) -> None:
        uid = grade.person.uid
        team = self.deadline.teams.get(uid, [uid])
        grade.due = self.due(team)
        grade.decisions = self.decisions.about(team, "due")
        if grade.due is None or grade.due == self.rules.due:
            return
        if self.rules.days_late(grade.due, self.deadline.now) == 0:
            grade.doubt = EXTENDED

    # --- points ---

    def lateness_doubt(self, rated: Rated) -> str:
        result = rated.upload.result
        may_be_late = bool(result.late or result.uploaded)
        if rated.days is None and self.rules.charge and may_be_late:
            return DAYS_UNKNOWN
        is_unsure = not self.deadline.unsure.isdisjoint(rated.attempt.members)
        if rated.free and self.rules.percent_a_day and is_unsure:
            return FREE_UNKNOWN
        return ""

    def score(self, team: list[Grade]) -> None:
        """Scores the people whose grades come from the same attempt."""
        rated = team[0].counted
        assert rated is not None
        people = [grade.person.uid for grade in team]
        lines = self.decisions.about(people, "override", "manual")
        scored = adjustments.score(rated, lines, self.deadline)
        self.errors |= dict.fromkeys(scored.errors)
        rated.free = scored.free_days

        score = scored.score
        if not any(line.sets_total for line in lines):
            score.doubt = team[0].doubt
            if scored.manual_differs and not score.doubt:
                score.doubt = MANUAL_DIFFERS
            if not score.doubt:
                score.doubt = self.lateness_doubt(rated)
        score.partners = [
            grade.person.name
            for grade in team
            if grade.person.uid not in rated.attempt.owners
        ]
        late_lines = self.decisions.about(
            rated.attempt.members, "due", "days", "attempt"
        )
        for grade in team:
            assert grade.counted is not None
            grade.attempts[grade.attempts.index(grade.counted)] = rated
            grade.counted, grade.score, grade.applied = rated, score, scored.applied
            grade.due, grade.spent = rated.due, rated.free
            grade.doubt = points.why_blank(rated.attempt.result, score)
            grade.decisions = late_lines + lines

    def excuse(self, grade: Grade) -> None:
        """Rule 8: excused work is omitted, and spends no free day."""
        excuses = self.decisions.about([grade.person.uid], "excuse")
        if excuses:
            grade.decisions.append(excuses[-1])
            grade.excused, grade.doubt, grade.spent = excuses[-1].value, "", 0


def is_tied(counted: Rated, attempts: list[Rated]) -> bool:
    """Whether an attempt with other files has the same position."""
    position = rules.positions([rated.attempt for rated in attempts])
    return any(
        position[rated.attempt] == position[counted.attempt]
        and not rules.has_same_files(rated.attempt, counted.attempt)
        for rated in rules.candidates(attempts)
    )
