"""Formats one deadline's grades as a table for the terminal.

               I  II  all   %
    Ann Ames  20  16   36  90
    of        20  20   40

If the class does not fit on the screen, the table shows only the highest, the median
and the lowest total. `scored` is a list of (result, score) pairs, one for each
submission that counts.
"""
from grading.gradebook.ledger.book import ScoredResult
from grading.gradebook.reports.table_columns import (
    common_maximum,
    distinct_submissions,
    has_percent_column,
    notes_without_copies,
    part_titles,
)
from grading.gradebook.scoring.points import Score, format_number
from grading.results import identical
from grading.results.results import Result
from grading.support import terminal


def table_row(
    result: Result, score: Score, parts: list[str], maximum: float | None
) -> terminal.Row:
    """Returns a submission's row for the terminal.

    maximum: the lab's points, or None if they differ between submissions.
    """
    values = [score.parts.get(part) for part in parts] + [score.total]
    if has_percent_column(maximum):
        values.append(score.percent)
    notes = notes_without_copies(result, score)
    if maximum is None:
        notes.insert(0, f"of {format_number(score.maximum)}")
    cells = [format_number(value) for value in values]
    student_name = result.shown
    return terminal.Row(student_name, cells, "; ".join(notes))


def footnotes(results: list[Result]) -> list[str]:
    """Returns lines on identical submissions, and on tests that could not be judged."""
    lines = []
    with_files = [result for result in results if result.taken]  # the graded paths
    for title, group in identical.groups(with_files):
        student_names = [result.shown for result in group]
        lines.append(f"{title}: {terminal.listing(student_names)}")
    for result in results:
        for title, outcome in result.outcomes.items():
            if outcome.word == "infrastructure":  # the grading machine failed
                lines.append(f"infrastructure: {result.shown}: {title}")
    if terminal.is_too_long(len(lines), terminal.NAMES_MAX):
        return [lines[0], f"index.html has {len(lines) - 1} more such remarks"]
    return lines


def summary_rows(
    scored: list[ScoredResult], parts: list[str], maximum: float | None
) -> list[terminal.Row]:
    """Returns the rows that stand in for a long table: the number of submissions, and
    the highest, the median and the lowest one."""

    def total_of(submission: ScoredResult) -> float:
        _, score = submission
        return score.total or 0

    ranked = [(result, score) for result, score in scored if score.total is not None]
    ranked.sort(key=total_of)
    rows = []
    if ranked:
        positions = {"highest": -1, "median": len(ranked) // 2, "lowest": 0}
        for name, position in positions.items():
            result, score = ranked[position]
            row = table_row(result, score, parts, maximum)
            rows.append(row._replace(name=name, note=""))
    note = f"{len(scored)} submissions"
    if len(ranked) < len(scored):
        note += f", {len(scored) - len(ranked)} without a total"
    total_columns = 2 if has_percent_column(maximum) else 1
    blank = [""] * (len(parts) + total_columns)
    return [terminal.Row("", blank, note), *rows]


def format_table(scored: list[ScoredResult], remarks: list[str]) -> str:
    """Formats a row for each submission, and below them the remarks on the class."""
    if not scored:
        return "\n".join(terminal.wrap("\n".join(remarks)))
    parts = list(part_titles(scored))
    maximum = common_maximum(scored)
    titles = [*parts, "all"]
    maxima = [format_number(common_maximum(scored, part)) for part in parts]
    maxima.append(format_number(maximum))
    if has_percent_column(maximum):
        titles.append("%")
        maxima.append("")
    rows = [table_row(result, score, parts, maximum) for result, score in scored]
    if terminal.is_too_long(len(rows)):
        rows = summary_rows(scored, parts, maximum)
    if maximum is not None:
        rows.append(terminal.Row("of", maxima))
    below = footnotes(distinct_submissions(scored)) + remarks
    return "\n".join(
        [
            "",
            *terminal.table(terminal.Row("", titles), rows),
            *terminal.wrap("\n".join(below)),
        ]
    )
