"""Finds the rows of an old-form overrides.csv that may not mean what they say.

- A spreadsheet program saves +2 as 2, which turns a bonus into the total.
- A student's row changes the whole team. So if two teammates each get a row with
  -10%, the team loses 10 % twice, unless the reasons are spelled alike.

ledger/old_overrides.py describes the form.
"""
import itertools
from os.path import basename

from grading.gradebook.scoring.grades import DeadlineInputs, Decision, Doubt, Grade
from grading.gradebook.scoring.overrides import normalize

LOST_SIGN_TEXT = (
    "{row} sets the total to {points}, but was +{points}; a spreadsheet program may "
    "have dropped the sign: restore it, or use `confirm`"
)
APPLIED_TWICE_TEXT = (
    "{rows} each change the whole team by {points}: remove one, or use `confirm` to "
    "apply both"
)


def old_form_totals(grade: Grade, deadline: DeadlineInputs) -> list[Decision]:
    """Returns the old-form rows that change the student's total."""
    decisions = deadline.decisions.about(deadline.team_of(grade), "override")
    return [
        decision
        for decision in decisions
        if decision.value.is_old_form and not decision.value.test
        if decision.applies_to(grade.person.uid)
    ]


def bonus_ids_of(decision: Decision, uid: str) -> set[str]:
    """Returns the marks under which the journal remembers a row as a bonus, such as
    "ann +2". One has the student as the row spells it and one has the uid, since either
    may change."""
    override = decision.value
    return {
        bonus_id(name, f"{override.amount:g}")
        for name in (normalize(override.student), uid)
    }


def bonus_id(student: str, amount: str) -> str:
    return f"{student} +{amount}"


def signed_bonuses(decisions: list[Decision], uid: str) -> set[str]:
    """Returns the marks of the rows such as +2."""
    ids = set()
    for decision in decisions:
        if (
            decision.value.sign == "+"
            and decision.value.amount
            and not decision.value.is_percent
        ):
            ids |= bonus_ids_of(decision, uid)
    return ids


def totals_that_were_bonuses(grade: Grade, deadline: DeadlineInputs) -> list[Decision]:
    """Returns the rows that may have lost their plus sign. Each sets the total to the
    amount of a bonus that was last shown, and that the file no longer has."""
    decisions, uid = old_form_totals(grade, deadline), grade.person.uid
    vanished = deadline.shown_bonuses - signed_bonuses(decisions, uid)
    totals = [decision for decision in decisions if decision.sets_total]
    return [decision for decision in totals if bonus_ids_of(decision, uid) & vanished]


def bonuses_to_remember(grade: Grade, deadline: DeadlineInputs) -> tuple[str, ...]:
    """Returns the marks of the student's bonuses, with or without their signs."""
    uid = grade.person.uid
    ids = signed_bonuses(old_form_totals(grade, deadline), uid)
    for decision in totals_that_were_bonuses(grade, deadline):
        ids |= bonus_ids_of(decision, uid)
    return tuple(sorted(ids))


def lost_sign_doubt(decision: Decision) -> Doubt:
    """Returns the doubt about a row that may have lost its plus sign."""
    override = decision.value
    text = LOST_SIGN_TEXT.format(
        row=basename(decision.location), points=override.points_text
    )
    return Doubt(
        text, evidence=(f"{override.student} has the total {override.points_text}",)
    )


def is_repeated(first: Decision, second: Decision) -> bool:
    """Whether two rows name different teammates, and adjust the team's total by the
    same amount with different reasons. Both rows then apply."""
    if any(
        decision.uids is None or decision.is_personal for decision in (first, second)
    ):
        return False
    one, other = first.value, second.value
    if not one.sign or not one.amount or one.points_text != other.points_text:
        return False
    return first.uids != second.uids and one.reason != other.reason


def applied_twice_doubt(first: Decision, second: Decision) -> Doubt:
    """Returns the doubt about two rows that may be meant as one adjustment."""
    locations = f"{basename(first.location)} and {basename(second.location)}"
    text = APPLIED_TWICE_TEXT.format(rows=locations, points=first.value.points_text)
    return Doubt(text, evidence=(" and ".join(sorted([first.key, second.key])),))


def find(grade: Grade, deadline: DeadlineInputs) -> list[Doubt]:
    """Returns the doubts about a grade's old-form rows, except those that the
    instructor has dismissed."""
    pairs = itertools.combinations(old_form_totals(grade, deadline), 2)
    doubts = [
        lost_sign_doubt(decision)
        for decision in totals_that_were_bonuses(grade, deadline)
    ]
    doubts += [applied_twice_doubt(*pair) for pair in pairs if is_repeated(*pair)]
    return [
        doubt
        for doubt in doubts
        if not deadline.dismissed_evidence.issuperset(doubt.evidence)
    ]
