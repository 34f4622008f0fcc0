"""Says how a grade came about, for `grade explain` and the student's page."""
from grading.grader.formats import datetimes
from grading.grader.scoring import points
from grading.grader.scoring.book import Book
from grading.grader.scoring.grades import Decision, Grade, Rated
from grading.grader.scoring.points import number


def attempt(book: Book, grade: Grade, rated: Rated) -> str:
    one = rated.attempt
    score = points.score(one.result)
    time = (rated.like or one).time
    facts = [
        f"graded by hand, with the time of {rated.like.label}" if rated.like else "",
        f"handed in {time.astimezone(book.rules.zone):%Y-%m-%d %H:%M:%S %Z}"
        if time
        else "",
        rated.words if rated.due else "",
        ""
        if one.result.rejected
        else f"tests {number(score.total, 'unknown')} of {number(score.most)}",
    ]
    verdict = (
        f"counts, since {grade.why}"
        if rated is grade.counted
        else "does not count" + f", since {rated.barred}" * bool(rated.barred)
    )
    if len(grade.attempts) == 1:
        verdict = rated.barred
    return f"attempt {one.label}: " + "; ".join(
        filter(None, [", ".join(filter(None, facts)), verdict])
    )


def arithmetic(book: Book, grade: Grade) -> list[str]:
    score = grade.score
    if score is None:
        return [grade.doubt or "handed in nothing"]
    lines = [
        " + ".join(
            f"{number(got, '?')} ({score.label(part)})"
            for part, got in score.parts.items()
        )
        + " = "
        + number(points.total_of(list(score.parts.values())), "?"),
        *score.remarks,
        *(
            points.sentence(*change)
            for change in score.changes
            if change[0].amount or not change[0].sign
        ),
    ]
    if book.rules.free_days and grade.counted:
        lines.append(
            f"free days: {grade.counted.left} before, " f"{grade.counted.free} spent"
        )
    return lines + [f"grade: {number(score.total, '?')} of " f"{number(score.most)}"]


def lines(book: Book, grade: Grade, team: list[Grade]) -> list[str]:
    """team: the readers, who see only the attempts that they all share."""
    found = (
        [
            f"due {datetimes.said(grade.due)}"
            + " (extended)" * (grade.due != book.rules.due)
        ]
        if grade.due
        else []
    )
    found += [
        attempt(book, grade, rated)
        for rated in grade.attempts
        if all(one.person.uid in rated.attempt.members for one in team)
    ]
    found += arithmetic(book, grade)
    if grade.excused and len(team) == 1:
        found.append(
            "excused, so this deadline is not in the total: " + grade.excused.reason
        )
    return found


def decision(one: Decision) -> str:
    """Formats a decision for the instructor; it may name a hidden test."""
    if one.kind == "manual":
        said = ", ".join(
            [
                *(f"{item} {number(got)}" for item, got in one.value.points.items()),
                one.value.comment,
            ]
        )
    elif one.kind in ("override", "excuse"):
        said = f"{one.value.test} {one.value.points}: {one.value.reason}"
    else:
        said = f"{one.kind} " + (
            datetimes.said(one.value) if one.kind == "due" else str(one.value)
        )
    return f"{one.where}: {said.strip(', ')}"
