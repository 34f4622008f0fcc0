"""Makes one report for a team whose members have different grades.

In a group assignment, the course system (LMS) gives a report to all members. If only
Bob loses 50 %, pages/ has one report for Bob and one for his teammates, and neither is
right for everyone. The team's report has the test results and the team's rows of
overrides.csv, but nothing that concerns a single member.

A Book has one deadline's grades. Each member's Grade has a copy of the team's attempt
(scoring/team_scores.py).
"""
import dataclasses

from grading.gradebook.ledger.book import Book
from grading.gradebook.scoring import adjustments, row_order, team_scores
from grading.gradebook.scoring.grades import Decision, Grade
from grading.results.results import Result

NOTE = "these are the team's points: your own grade in the course system may differ"


def members_of(book: Book, result: Result) -> list[Grade]:
    """Returns the grades of all students for whom this result's upload counts."""
    attempt = book.counted_attempt(result).attempt
    grades = [book.grades[uid] for uid in attempt.members if uid in book.grades]
    return [
        grade
        for grade in grades
        if grade.counted and grade.counted.attempt.label == attempt.label
    ]


def common_decisions(team: list[Grade]) -> list[Decision]:
    """Returns the decisions that apply to every member. Of those in manual.csv, only
    the points must be the same."""
    manual_points = {team_scores.manual_points(grade.decisions) for grade in team}
    common = []
    for decision in team[0].decisions:
        if all(decision in grade.decisions for grade in team):
            common.append(decision)
        elif decision.kind == "manual" and len(manual_points) == 1:
            entry = dataclasses.replace(decision.value, comment="")
            common.append(dataclasses.replace(decision, value=entry))
    return common


def book_of_team(book: Book, team: list[Grade]) -> Book:
    """Returns a copy of the book whose only submission is the one that the team has in
    common."""
    first, inputs = team[0], book.inputs
    assert first.counted is not None and inputs is not None
    label = first.counted.attempt.label
    original = next(attempt for attempt in inputs.attempts if attempt.label == label)
    result = dataclasses.replace(original.result, notes=[*original.result.notes, NOTE])
    result.title = first.counted.attempt.result.title  # which names the deadline
    attempt = dataclasses.replace(original, result=result)
    rated = dataclasses.replace(first.counted, attempt=attempt)

    decisions = common_decisions(team)
    if any(grade.applied.manual != first.applied.manual for grade in team):
        # The team has no common total, so the report ends with the tests' points.
        inputs = dataclasses.replace(inputs, manual_maximums={})
        decisions = [decision for decision in decisions if decision.sets_test_or_part]
    if row_order.meanings_of(rated, decisions, inputs):
        # The members' own rows have settled what these overrides mean.
        decisions = [decision for decision in decisions if decision.kind == "manual"]
    adjusted = adjustments.score(rated, decisions, inputs)
    attempts = [rated if other is first.counted else other for other in first.attempts]
    grades = [
        dataclasses.replace(
            grade,
            attempts=attempts,
            counted=rated,
            score=adjusted.score,
            applied=adjusted.applied,
        )
        for grade in team
    ]
    return dataclasses.replace(
        book,
        scored=[(result, adjusted.score)],
        grades_by_submission={result.name: grades},
    )
