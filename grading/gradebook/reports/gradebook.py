"""Writes DIR/gradebook.csv and the table for the terminal."""
import csv
import io

from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.reports import class_remarks, doubts
from grading.gradebook.scoring import points
from grading.gradebook.scoring.doubts import NOT_GRADED_YET
from grading.gradebook.scoring.grades import Grade
from grading.gradebook.scoring.points import Score, format_number
from grading.results import identical
from grading.results.results import Result
from grading.support import terminal
from grading.support.text import clean

# Characters that start a formula or number in a spreadsheet. Excel for Asian
# languages also accepts their full-width forms.
FORMULA_STARTS = tuple("=+-@\t\uff1d\uff0b\uff0d\uff20")
BOM = "\ufeff"
LATE_CELLS = {True: "yes", False: "no", None: ""}

# The remarks that other modules print below the table.
said = class_remarks.about_class
listing = class_remarks.listing


def cell(text: object) -> str:
    """Escapes text so that a spreadsheet does not evaluate it."""
    line = clean(text).replace("\n", " ")
    return "'" + line if line.lstrip(" ").startswith(FORMULA_STARTS) else line


def parts_of(scored: list[ScoredResult]) -> dict[str, str]:
    """Maps the parts and manual items to their column titles."""
    return {part: score.label(part) for _, score in scored for part in score.parts}


def submissions(scored: list[ScoredResult]) -> list[Result]:
    """Returns each submission once. A member with a score of their own has a
    second Result for the team's files."""
    distinct = [result for result, score in scored if not score.is_personal]
    uploads = {(result.path, result.hash) for result in distinct}
    for result, _ in scored:
        if (result.path, result.hash) not in uploads:
            uploads.add((result.path, result.hash))
            distinct.append(result)
    return distinct


def most_of(scored: list[ScoredResult], part: str | None = None) -> float | None:
    """Returns the maximum for a part, or for the lab; None if it differs
    between submissions."""
    if part is None:
        maxima = {score.maximum for _, score in scored}
    else:
        maxima = {score.part_maximums.get(part, 0) for _, score in scored}
    return maxima.pop() if len(maxima) == 1 else None


def column(title: str, maximum: float | None) -> str:
    """Returns a column's title, followed by its maximum points if these are known."""
    return title if maximum is None else f"{title} ({format_number(maximum)})"


def header(scored: list[ScoredResult], parts: dict[str, str]) -> list[str]:
    return [
        "submission",
        *(cell(column(title, most_of(scored, part))) for part, title in parts.items()),
        column("all", most_of(scored)),
        "of",
        "percent",
        "student",
        "id",
        "late",
        "date",
        "note",
    ]


def member_notes(grade: Grade, result: Result, score: Score) -> list[str]:
    """Returns the notes for a member who did not hand in the submission."""
    notes = [f"handed in by {result.student}"]
    if score.is_personal:
        notes += [
            points.describe_override(line, total) for line, total in score.changes
        ]
    if grade.doubt:
        notes.append(grade.doubt)
    return notes


def rows_of_submission(
    book: Book, result: Result, score: Score, parts: dict[str, str]
) -> list[list[str]]:
    """Returns a row for the submitters, and one for each other team member."""

    def row(student: str, student_id: str, notes: list[str]) -> list[str]:
        return [
            cell(result.name),
            *(format_number(score.parts.get(part)) for part in parts),
            format_number(score.total),
            format_number(score.maximum),
            format_number(score.percent),
            cell(student),
            cell(student_id),
            LATE_CELLS[result.late],
            cell(result.date),
            cell("; ".join(notes)),
        ]

    rows = []
    team = [
        grade for grade in book.grades_by_submission[result.name] if not grade.excused
    ]
    attempt = book.counted_attempt(result).attempt
    notes = points.notes(result, doubts.for_instructor(book, result, score))
    if attempt.copied_for:  # its notes say who handed it in
        return [row(grade.person.name, grade.person.id, notes) for grade in team]
    submitters = set(attempt.owners)
    # If a submitter has another grade, the submitters cannot share a row.
    if submitters <= {grade.person.uid for grade in team}:
        rows.append(row(result.student, result.id, notes))
        team = [grade for grade in team if grade.person.uid not in submitters]
    for grade in team:
        notes = member_notes(grade, result, score)
        rows.append(row(grade.person.name, grade.person.id, notes))
    return rows


def needs_blank_row(book: Book, grade: Grade) -> bool:
    """Returns whether a student gets a row without points. A roster that matches no
    submission may be for another class, so its students get no rows."""
    if grade.excused:
        return True
    if grade.counted or not book.people.current_roster:
        return False
    return book.matches_roster or grade.doubt == NOT_GRADED_YET


def blank_rows(book: Book, parts: dict[str, str]) -> list[list[str]]:
    """Returns the rows of the students without points, each with the reason."""
    without_work = {person.uid for person in book.students_without_work}
    no_points = [""] * (len(parts) + 4)  # 4: "submission", "all", "of", "percent"
    rows = []
    for uid, grade in book.grades.items():
        if not needs_blank_row(book, grade):
            continue
        if grade.excused:
            note = f"excused: {grade.excused.reason}"
        elif uid in without_work:
            note = "handed in nothing"
        else:
            note = grade.doubt
        name, student_id = cell(grade.person.name), cell(grade.person.id)
        rows.append([*no_points, name, student_id, "", "", cell(note)])
    return rows


def gradebook(book: Book) -> bytes:
    """Returns the CSV file. Column names are stable across releases, and the
    note is last. Each team member has a row; students without work come last."""
    parts = parts_of(book.scored)
    rows = [header(book.scored, parts)]
    for result, score in book.scored:
        rows += rows_of_submission(book, result, score, parts)
    return as_csv(rows + blank_rows(book, parts))


def as_csv(rows: list[list[str]]) -> bytes:
    """Encodes rows as CSV. Excel needs a byte order mark to read accents. An ASCII file
    gets none, since many programs would read it as part of the first title."""
    out = io.StringIO()
    csv.writer(out, quoting=csv.QUOTE_ALL, lineterminator="\r\n").writerows(rows)
    text = out.getvalue()
    return (text if text.isascii() else BOM + text).encode()


# --- terminal ----------------------------------------------------------------


def own_notes(result: Result, score: Score) -> list[str]:
    """Returns a submission's notes, except those on identical work, which are shown as
    groups below the table."""
    return [
        note
        for note in points.notes(result, score)
        if note not in identical.notes(result)
    ]


def table_row(
    result: Result, score: Score, parts: list[str], maximum: float | None
) -> terminal.Row:
    """Returns a submission's row for the terminal.

    maximum: the lab's points, or None if they differ between submissions.
    """
    values = [score.parts.get(part) for part in parts] + [score.total]
    if has_percent_column(maximum):
        values.append(score.percent)
    notes = own_notes(result, score)
    if maximum is None:
        notes.insert(0, f"of {format_number(score.maximum)}")
    cells = [format_number(value) for value in values]
    return terminal.Row(result.shown, cells, "; ".join(notes))


def has_percent_column(maximum: float | None) -> bool:
    """Returns whether a table shows percentages. With a maximum of 100, they would only
    repeat the totals."""
    return maximum != 100


def footnotes(results: list[Result]) -> list[str]:
    """Returns lines on identical submissions, and on tests that could not be judged."""
    lines = []
    for title, group in identical.groups(result for result in results if result.taken):
        lines.append(f"{title}: {terminal.listing([result.shown for result in group])}")
    for result in results:
        for title, outcome in result.outcomes.items():
            if outcome.word == "infrastructure":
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


def table(scored: list[ScoredResult], remarks: list[str]) -> str:
    """Formats a row for each submission, and below them the remarks on the class."""
    if not scored:
        return "\n".join(terminal.wrap("\n".join(remarks)))
    parts, maximum = list(parts_of(scored)), most_of(scored)
    titles = [*parts, "all"]
    maxima = [format_number(most_of(scored, part)) for part in parts] + [
        format_number(maximum)
    ]
    if has_percent_column(maximum):
        titles.append("%")
        maxima.append("")
    rows = [table_row(result, score, parts, maximum) for result, score in scored]
    if terminal.is_too_long(len(rows)):
        rows = summary_rows(scored, parts, maximum)
    if maximum is not None:
        rows.append(terminal.Row("of", maxima))
    below = footnotes(submissions(scored)) + remarks
    return "\n".join(
        [
            "",
            *terminal.table(terminal.Row("", titles), rows),
            *terminal.wrap("\n".join(below)),
        ]
    )
