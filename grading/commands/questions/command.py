"""`grade questions`: writes the sheets of an oral check for a graded deadline.

    DIR/questions/index.html            who has which questions
                  students.html         all students' copies, to print
                  staff.html            all copies with the answers
                  students/NAME.html    the same, one by one
                  staff/NAME.html
"""
import collections
import functools
import os
import shutil
from argparse import Namespace
from pathlib import Path
from urllib.parse import quote

from grading.commands.questions import catalog, draw, sheets
from grading.commands.questions.catalog import Asked
from grading.commands.questions.sheets import Column, Sheet
from grading.commands.questions.work import Handout, State, Work
from grading.commands.term import editions
from grading.commands.term import grades as term_grades
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.records import attempts, grading_dir
from grading.gradebook.reports import markup
from grading.gradebook.scoring.grades import Attempt, Grade
from grading.gradebook.settings.term_settings import Term, nearest_hint
from grading.grader import results_v1
from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.judging import conditions, trees
from grading.results.results import Result
from grading.support import terminal, workbench
from grading.support.errors import Fatal
from grading.support.text import plural
from handout import assignments, labs

ROUNDS_MAX = 9
GENERATED = ("index.html", "students.html", "staff.html", "students", "staff")
SHORTFALLS = {
    State.UNWRITTEN: "too little written code for a full sheet",
    State.NOT_FOUND: "asked without code, since functions are missing or renamed",
    State.NOT_ASSIGNED: "asked about code that an earlier handout did not ask for",
}


# --- One submission ----------------------------------------------------------


def assignment_of(result: Result) -> str:
    """Returns the assignment that a submission solves, such as 3-raft. One grading
    directory may have submissions of several forms of a lab."""
    folder = labs.LABS[int(result.lab)].folder
    written = [*result.taken, *result.missing]
    if any(path.startswith(f"{folder}/{labs.OPEN}/") for path in written):
        return f"{result.lab}-{labs.OPEN}"
    forms = filter(None, map(assignments.of_part, result.parts))
    return f"{result.lab}-{next(forms, '')}".rstrip("-")


@functools.cache
def questions_of(assignment: str) -> list[Asked]:
    return catalog.of_assignment(assignment) if assignment in assignments.NAMES else []


def pool_of(result: Result) -> list[Asked]:
    """Returns the questions about the graded parts; raises Fatal if there are none."""
    assignment = assignment_of(result)
    questions = questions_of(assignment)
    if pool := [asked for asked in questions if asked.run.part in result.parts]:
        return pool
    if not questions:
        raise Fatal(f"there are no questions about lab {assignment}")
    covered = ", ".join(sorted({asked.run.part for asked in questions}))
    raise Fatal(
        f"there are no questions about part {', '.join(result.parts)} of lab "
        f"{assignment}; there are some about {covered}"
    )


@functools.cache
def handout_in(root: str, assignment: str) -> Handout:
    number, form = assignments.NAMES[assignment]
    return Handout(Lab(number, root, form=form))


@functools.cache
def root_of(release: str, number: str, out: str) -> str:
    """Returns the directory with a release's sources. Falls back to the installed
    sources if the release is unavailable."""
    releases = Releases(number, trees.place_for_trees(out))
    return (releases.lab(release.partition(" ")[0], trusted=True) or releases.here).root


def handout_of(book: Book, result: Result) -> Handout:
    """Returns the handout that a submission was graded against."""
    deadline = book.deadline
    if deadline and (edition := editions.latest(deadline.term, deadline.lab.name)):
        root = editions.sources(deadline.term, edition.course)
    else:
        root = root_of(result.release, result.lab, book.directory)
    return handout_in(root, assignment_of(result))


def sheets_of(book: Book, team: list[Grade], key: bytes, number: int) -> list[Sheet]:
    """Returns a sheet for each student in `team`, who all share one submission.
    `number` is the round."""
    result = team[0].result
    assert result is not None
    pool, local = pool_of(result), book.people.journal_names
    work = Work(result, handout_of(book, result))
    people = {
        local.get(grade.person.uid, grade.person.uid): grade.person for grade in team
    }
    drawn = draw.Draw(key, pool, work.state).of_round([*people], number)
    names = [person.name for person in people.values()]
    team_sheets = []
    for position, (who, questions) in enumerate(drawn.items(), 1):
        person = people[who]
        stamp = draw.digest(
            key, who, result.hash, *(q.question.name for q in questions)
        )
        team_sheets.append(
            Sheet(
                file=result.name if len(team) == 1 else f"{result.name}@{position}",
                student=f"{person.name} ({person.id})" if person.id else person.name,
                team="; ".join(sorted(names)) if len(team) > 1 else "",
                title=result.title,
                stamp=stamp[:4],
                items=list(map(work.item, questions)),
                row=book.name_for(person),
            )
        )
    return team_sheets


# --- The class ---------------------------------------------------------------


def teams_of(book: Book) -> list[list[Grade]]:
    """Groups the grades by the submission that counts, omitting those without a
    sheet."""
    teams: dict[Attempt, list[Grade]] = collections.defaultdict(list)
    for grade in book.grades.values():
        if grade.counted and not why_no_sheet(grade):
            teams[grade.counted.attempt].append(grade)
    return list(teams.values())


def why_no_sheet(grade: Grade) -> str:
    """Returns why a student gets no sheet, or "" if the student gets one."""
    if grade.result and grade.result.rejected is not None:
        return f"the submission could not be read ({grade.result.rejected})"
    if grade.result is None or not grade.result.taken:
        return "there is no graded submission"
    return ""


def column_of(book: Book, wanted: str) -> Column | None:
    """Returns the manual item that gets the points: by default, the only one with
    "oral" in its name."""
    if wanted and wanted not in book.manual_maximums:
        raise Fatal(
            f'--column: lab {book.name} has no manual item "{wanted}"'
            + nearest_hint(wanted, book.manual_maximums)
        )
    names = (
        [wanted]
        if wanted
        else [n for n in book.manual_maximums if "oral" in n.casefold()]
    )
    return Column(names[0], book.manual_maximums[names[0]]) if len(names) == 1 else None


def where_points_go(book: Book, column: Column | None, most: int) -> str:
    """Returns advice on where to enter the points. `most` is a sheet's maximum."""
    path = f"{book.directory}/manual.csv"
    if column:
        return f'enter the points in {path}, column "{column.name}"'
    if book.manual_maximums:
        items = ", ".join(book.manual_maximums)
        return (
            f"for the sheets to name a column of {path}, add --column: one of {items}"
        )
    if book.deadline:
        return (
            f"to give points, add manual = {{ oral = {most} }} to "
            f"[{book.deadline.key}] in {book.deadline.term.path}"
        )
    return f"to give points, write {path} with the titles student,oral ({most}),comment"


def remarks_on(book: Book, all_sheets: list[Sheet]) -> list[str]:
    """Returns a remark for each cause of missing or incomplete sheets, with the names
    of the affected students."""
    students_by_cause = collections.defaultdict(list)
    for grade in book.grades.values():
        if why := why_no_sheet(grade):
            students_by_cause[f"no sheet, since {why}"].append(grade.person.name)
    for state, cause in SHORTFALLS.items():
        students_by_cause[cause] = [
            sheet.student for sheet in all_sheets if sheet.count(state)
        ]
    remarks = [
        f"{cause}: {'; '.join(who)}" for cause, who in students_by_cause.items() if who
    ]
    if (fewest := min(len(sheet.items) for sheet in all_sheets)) < draw.COUNT:
        remarks.append(f"these parts have only {plural(fewest, 'question')}")
    return remarks


def index(title: str, all_sheets: list[Sheet], remarks: list[str]) -> bytes:
    """Renders index.html, which lists each student's sheet."""
    body = [
        markup.page_header(["Oral check"], title),
        '<p>To print: <a href="students.html">all students\' copies</a>, and '
        '<a href="staff.html">all copies with the answers</a>.</p>',
        *(f"<p>{markup.escaped(remark)}</p>" for remark in remarks),
        "<table><tr><th>student</th><th>sheet</th><th>seeded bugs</th>"
        "<th>on written code</th><th></th></tr>",
    ]
    for sheet in all_sheets:
        link = f"{quote(sheet.file, errors='surrogateescape')}.html"
        bugs = ", ".join(item.asked.question.id for item in sheet.items)
        body.append(
            f"<tr><td>{markup.escaped_name(sheet.student)}</td><td>{sheet.stamp}</td>"
            f"<td>{bugs}</td><td>{sheet.count(State.WRITTEN)} of {len(sheet.items)}"
            f'</td><td><a href="students/{link}">questions</a>, '
            f'<a href="staff/{link}">answers</a></td></tr>'
        )
    return sheets.document(title, [*body, "</table>"])


def pages(
    title: str, all_sheets: list[Sheet], column: Column | None
) -> dict[str, bytes]:
    """Returns the students' and the staff's pages, by path."""
    copies = {
        "students": [sheets.student_copy(sheet) for sheet in all_sheets],
        "staff": [sheets.staff_copy(sheet, column) for sheet in all_sheets],
    }
    files = {}
    for audience, bodies in copies.items():
        files[f"{audience}.html"] = sheets.document(title, bodies)
        for sheet, body in zip(all_sheets, bodies):
            files[f"{audience}/{sheet.file}.html"] = sheets.document(title, [body])
    return files


def replace_sheets(place: Path, files: dict[str, bytes]) -> None:
    """Replaces all sheets at once, so that the two copies are never of different
    draws. Keeps the instructor's own files. The caller holds the lock."""
    new, old = (place.with_name(f".{place.name}.{word}") for word in ("new", "old"))
    if old.exists() and not place.exists():  # killed between the renames below
        old.rename(place)
    for leftover in new, old:
        workbench.remove(str(leftover))

    def generated(directory: str, _names: list[str]) -> tuple[str, ...]:
        return GENERATED if Path(directory) == place else ()

    if place.exists():
        shutil.copytree(place, new, symlinks=True, ignore=generated)
    workbench.lay(files, str(new))
    if place.exists():
        place.rename(old)
    new.rename(place)
    workbench.remove(str(old))


def directory_of(term: Term | None, args: Namespace) -> tuple[str, str]:
    """Returns the grading directory, and the number of its lab."""
    if term:
        deadline = term_grades.deadline_of(term, args)
        out, number = deadline.directory, deadline.lab_number
    else:
        number = Lab(args.lab).number
        out = args.out or grading_dir.default_for(number)
        results_v1.convert(out)
    if not os.path.isdir(out) or number not in attempts.graded_labs(out):
        raise Fatal(f"lab {args.name} was not graded into {out}: grade it first")
    return out, number


def run(term: Term | None, args: Namespace) -> int:
    """Writes the sheets. Returns 1 if a submission could not be read, or else 0."""
    if not 1 <= args.round <= ROUNDS_MAX:
        raise Fatal(f"--round {args.round}: expected a number from 1 to {ROUNDS_MAX}")
    out, number = directory_of(term, args)
    place = Path(out, "questions" if args.round == 1 else f"questions-{args.round}")
    with grading_dir.lock_for_writing(out):
        book = Ledger(out).book(out, number).require_valid()
        column = column_of(book, args.column)
        key = conditions.read_key(out, None)
        all_sheets = [
            sheet
            for team in teams_of(book)
            for sheet in sheets_of(book, team, key, args.round)
        ]
        if not all_sheets:
            raise Fatal(f"{out} has no submission that could be read")
        all_sheets.sort(key=lambda sheet: (sheet.student.casefold(), sheet.file))
        title, remarks = f"Lab {book.name}", remarks_on(book, all_sheets)
        overview = {"index.html": index(title, all_sheets, remarks)}
        replace_sheets(place, pages(title, all_sheets, column) | overview)
    terminal.say(*remarks, where_points_go(book, column, all_sheets[0].most))
    print(f"{plural(len(all_sheets), 'sheet')}: {place}/index.html")
    unread = [
        grade.result
        for grade in book.grades.values()
        if grade.result and grade.result.rejected
    ]
    return 1 if unread else 0
