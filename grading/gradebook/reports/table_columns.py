"""Chooses the rows and columns that all tables of a class's grades have in common.

The same table appears in three forms: in the terminal (terminal_table.py), in
gradebook.csv (gradebook_csv.py) and in index.html (class_page.py). It has a column for
each part of the lab, and one for the total.

`scored` is always a list of (result, score) pairs, one for each submission that counts.
"""
from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.reports import check_findings
from grading.gradebook.scoring.doubts import NOT_GRADED_YET
from grading.gradebook.scoring.grades import Grade
from grading.gradebook.scoring.points import Score, format_number
from grading.results import identical
from grading.results.results import Result


def part_titles(scored: list[ScoredResult]) -> dict[str, str]:
    """Maps each part of the lab, and each item that is graded by hand, to its column's
    title."""
    return {part: score.label(part) for _, score in scored for part in score.parts}


def distinct_submissions(scored: list[ScoredResult]) -> list[Result]:
    """Returns each submission once.

    If the instructor changes the points of only one member of a team, `scored` has the
    team's upload twice: once more with that member's personal score.
    """
    distinct = [result for result, score in scored if not score.is_personal]
    uploads = {(result.path, result.hash) for result in distinct}
    for result, _ in scored:
        if (result.path, result.hash) not in uploads:
            uploads.add((result.path, result.hash))
            distinct.append(result)
    return distinct


def common_maximum(scored: list[ScoredResult], part: str | None = None) -> float | None:
    """Returns the maximum for a part, or for the lab; None if it differs
    between submissions."""
    if part is None:
        maxima = {score.maximum for _, score in scored}
    else:
        maxima = {score.part_maximums.get(part, 0) for _, score in scored}
    return maxima.pop() if len(maxima) == 1 else None


def title_with_maximum(title: str, maximum: float | None) -> str:
    """Returns a column's title, followed by its maximum points if these are known."""
    return title if maximum is None else f"{title} ({format_number(maximum)})"


def has_percent_column(maximum: float | None) -> bool:
    """Returns whether a table shows percentages. With a maximum of 100, they would only
    repeat the totals."""
    return maximum != 100


def needs_blank_row(book: Book, grade: Grade) -> bool:
    """Returns whether a student gets a row without points. A roster that matches no
    submission may be for another class, so its students get no rows."""
    if grade.excused:
        return True
    if grade.counted or not book.people.current_roster:
        return False
    return book.matches_roster or grade.doubt == NOT_GRADED_YET


def notes_without_copies(result: Result, score: Score) -> list[str]:
    """Returns a submission's notes, except those that name identical submissions. The
    tables list such submissions separately, as groups."""
    return [
        note
        for note in check_findings.notes(result, score)
        if note not in identical.notes(result)
    ]
