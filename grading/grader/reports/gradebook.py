"""Writes DIR/gradebook.csv and the table for the terminal."""
import csv
import io
import os
import re

from grading.grader.base import terminal
from grading.grader.base.text import clean
from grading.grader.formats.file_tree import first
from grading.grader.intake import copies
from grading.grader.records.results import Result
from grading.grader.scoring import points
from grading.grader.scoring.book import GROUPS, WAITING, Book, Scored
from grading.grader.scoring.class_scores import FILES
from grading.grader.scoring.grades import EXTENDED
from grading.grader.scoring.points import Score, number

# Characters that start a formula or number in a spreadsheet. Excel for Asian
# languages also accepts their full-width forms.
RISKY = tuple("=+-@\t\uff1d\uff0b\uff0d\uff20")
BOM = "\ufeff"


def cell(text: object) -> str:
    """Escapes text so that a spreadsheet does not evaluate it."""
    line = clean(text).replace("\n", " ")
    return "'" + line if line.lstrip(" ").startswith(RISKY) else line


def parts_of(scored: list[Scored]) -> dict[str, str]:
    """Maps the parts and manual items to their column titles."""
    return {p: score.label(p) for _, score in scored for p in score.parts}


def most_of(scored: list[Scored], part: str | None = None) -> float | None:
    """Returns the maximum for a part, or for the lab; None if it differs
    between submissions."""
    found = {s.most if part is None else s.most_parts.get(part, 0) for _, s in scored}
    return found.pop() if len(found) == 1 else None


def column(title: str, most: float | None) -> str:
    return title if most is None else f"{title} ({number(most)})"


def gradebook(whole: Book) -> bytes:
    """Returns the CSV file. Column names are stable across releases, and the
    note is last. Each team member has a row; students without work come last.
    Excel needs a byte order mark to read accents. An ASCII file gets none,
    since many programs would read it as part of the first title."""
    scored, parts = whole.scored, parts_of(whole.scored)
    rows = []
    rows.append(
        ["submission"]
        + [cell(column(title, most_of(scored, p))) for p, title in parts.items()]
        + [
            column("all", most_of(scored)),
            "of",
            "percent",
            "student",
            "id",
            "late",
            "date",
            "note",
        ]
    )
    for result, score in scored:
        late = {True: "yes", False: "no", None: ""}[result.late]
        owners, team = whole.rated(result).attempt.owners, [
            grade for grade in whole.members[result.name] if not grade.excused
        ]
        reached = (
            [cell(result.name)]
            + [number(score.parts.get(p)) for p in parts]
            + [number(score.total), number(score.most), number(score.percent)]
        )
        if not {*owners} <= {grade.person.uid for grade in team}:
            owners = []  # some have another grade, so each gets a row
        else:
            rows.append(
                reached
                + [
                    cell(result.student),
                    cell(result.id),
                    late,
                    cell(result.date),
                    cell("; ".join(points.notes(result, score))),
                ]
            )
        rows += [
            reached
            + [
                cell(one.name),
                cell(one.id),
                late,
                cell(result.date),
                cell(f"handed in by {result.student}"),
            ]
            for one in (grade.person for grade in team)
            if one.uid not in owners
        ]
    missing = {person.uid for person in whole.missing}
    for uid, grade in whole.grades.items():
        if (
            grade.excused
            or not grade.counted
            and whole.people.sheet
            and (whole.fits or grade.doubt == WAITING)
        ):
            rows.append(
                [""] * (len(parts) + 4)
                + [
                    cell(grade.person.name),
                    cell(grade.person.id),
                    "",
                    "",
                    cell(
                        f"excused: {grade.excused.reason}"
                        if grade.excused
                        else "handed in nothing"
                        if uid in missing
                        else grade.doubt
                    ),
                ]
            )
    return as_csv(rows)


def as_csv(rows: list[list[str]]) -> bytes:
    out = io.StringIO()
    csv.writer(out, quoting=csv.QUOTE_ALL, lineterminator="\r\n").writerows(rows)
    text = out.getvalue()
    return (text if text.isascii() else BOM + text).encode()


# --- terminal ----------------------------------------------------------------


def own_notes(result: Result, score: Score) -> list[str]:
    """Omits the notes on identical work, which the table shows as groups."""
    return [
        note for note in points.notes(result, score) if note not in copies.notes(result)
    ]


def table(scored: list[Scored], said: list[str]) -> str:
    """said: remarks about the class, printed below the table."""
    parts, most = parts_of(scored), most_of(scored)
    percent = most != 100  # otherwise the column would repeat the total
    rows = []
    for result, score in scored:
        values = (
            [score.parts.get(p) for p in parts]
            + [score.total]
            + [score.percent] * percent
        )
        rows.append(
            terminal.Row(
                result.shown,
                [number(v) for v in values],
                "; ".join(
                    [f"of {number(score.most)}"] * (most is None)
                    + own_notes(result, score)
                ),
            )
        )
    if most is not None:
        rows.append(
            terminal.Row(
                "of",
                [number(most_of(scored, p)) for p in [*parts, None]] + [""] * percent,
            )
        )
    below = [
        f"{title}: " + "; ".join(result.shown for result in group)
        for title, group in copies.groups(r for r, _ in scored if r.taken)
    ]
    below += [
        f"infrastructure: {result.shown}: {title}"
        for result, _ in scored
        for title, outcome in result.outcomes.items()
        if outcome.word == "infrastructure"
    ]
    return "\n".join(
        [
            "",
            *terminal.table(terminal.Row("", [*parts, "all", *"%" * percent]), rows),
            *terminal.wrap("\n".join(below + said)),
        ]
    )


def misnamed(out: str) -> list[str]:
    """Warns of files like late.csv.txt (Windows hides the suffix) or
    late.xlsx, unless late.csv itself exists."""
    names = os.listdir(out) if os.path.isdir(out) else []
    found = [
        (name, file)
        for name in sorted(names)
        for file in FILES
        if file not in names
        and re.fullmatch(file[:-4] + r"(\.csv)?\.(csv|txt|xlsx?|ods)", name, re.I)
    ]
    return [
        f"{os.path.join(out, name)} is not read: save it as {file}"
        for name, file in found
    ]


def listing(*rows: tuple[str, list[str]]) -> list[str]:
    return [clean(f"{what}: {'; '.join(names)}") for what, names in rows if names]


def said(whole: Book) -> list[str]:
    """Returns the remarks about the class, for the terminal."""
    passed_over = {
        rated.attempt.label: rated.barred
        for grade in whole.grades.values()
        if grade.counted
        for rated in grade.attempts[grade.attempts.index(grade.counted) + 1 :]
    }
    lines = (
        misnamed(whole.out)
        + [whole.due] * bool(whole.due)
        + listing(
            (WAITING, [r.student for r in whole.waiting]),
            (
                "not counted, since another attempt of the student counts",
                [
                    one.label + f" (newer, but {why})" * bool(why)
                    for one in whole.replaced
                    for why in [passed_over.get(one.label)]
                ],
            ),
            *(
                (
                    remark.what,
                    [r.shown + f" ({r.uploaded})" * remark.times for r in remark.whose],
                )
                for remark in whole.unknown
            ),
        )
    )
    for why, whose in whole.unchecked.items():
        lines.append(
            f"{why}\n  grade again where `grading/grade doctor "
            f"{whole.name}` finds no problem: " + clean(first([r.shown for r in whose]))
        )
    isolation = whole.isolation
    for words, whose in isolation.items():
        lines.append(
            f"tests ran {words}"
            + (
                f": {clean(first([r.shown for r in whose]))}"
                if len(isolation) > 1
                else ""
            )
        )
    return lines + list(map(clean, whole.remarks)) + said_of(whole)


def said_of(whole: Book) -> list[str]:
    """Returns the remarks that result from the class list."""
    people, grades = whole.people, whole.grades.values()
    lines = [clean(remark) for remark in people.remarks]
    if not whole.fits:
        lines.append(
            "no submission matches the class list: the list may be "
            "for another class, or names may be hidden; for other "
            "file names, use a --names pattern"
        )
    if people.groups:
        lines.append(
            clean(
                f"{first(people.groups)} may be a group, and Canvas names only "
                "the member who handed in: pass its list of groups to "
                f"`grading/grade report {whole.name} --roster`, or name all "
                "members in who.csv"
            )
        )
    return lines + listing(
        *(
            (what, [people.shown(g.person) for g in grades if g.doubt == why])
            for what, why in (("may be in a group", GROUPS), (EXTENDED, EXTENDED))
        ),
        ("excused", [people.shown(g.person) for g in grades if g.excused]),
        ("handed in nothing", list(map(people.shown, whole.missing))),
        ("not in the class list", [r.shown for r in whole.strangers]),
        (
            "no longer in the class list",
            [
                people.shown(g.person)
                for uid, g in whole.grades.items()
                if uid in people.people and uid not in people.listed
            ],
        ),
    )
