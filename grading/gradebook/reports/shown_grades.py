"""Remembers the grades and remarks that the instructor has last seen, in shown.json.

The grading directory's shown.json has each grade as text, with the inputs that it was
computed from. changes.py compares these with today's, to say what has changed and why.
An entry looks like this:

    {"name": "Ann Ames", "points": "36", "most": "40",
     "facts": {"attempt": "ann@3fa2c1", "tests": "36", "lateness": "on time", ...},
     "overrides": [{"test": "", "sign": "-", "points": "10%"}]}

The fields of the classes below are stored under their names, so they cannot be
renamed. Grades are keyed by uid, which identifies a student throughout the term.

`rated` is an attempt with its lateness, and `grade.counted` is the one that counts. A
*standing fact*, such as "excused: Ann", is a remark that is printed only once.
"""
import dataclasses
import json
import os
import typing
from collections.abc import Collection
from pathlib import Path

from grading.formats import datetimes
from grading.gradebook.ledger.book import Book
from grading.gradebook.records import events, grading_dir, last_reports
from grading.gradebook.reports.class_remarks import StandingFact
from grading.gradebook.scoring.grades import Doubt, Grade, RatedAttempt
from grading.gradebook.scoring.points import Score, format_number, total_of
from grading.support.errors import Fatal
from grading.support.storage import write_changed

FILE = "shown.json"
NO_GRADE = "no grade"  # the points of a student who no longer has a grade
QUESTIONS = "questions"  # the topic in ShownState.remarks for an export's questions
DOUBT_KEY = "open"  # the key in ShownGrade.facts for why the grade is withheld


@dataclasses.dataclass(frozen=True)
class ShownOverride:
    """A row of overrides.csv as last shown."""

    test: str  # "" for the total
    sign: str  # as in Override
    points: str  # such as "6", "10%" or "45 of 100"; "" for an excuse


@dataclasses.dataclass
class ShownGrade:
    """A grade as last shown."""

    name: str  # the student's
    points: str  # a number, or words such as "excused"
    most: str = ""  # the maximum points
    # The grade's inputs, as text; empty if they are unknown.
    facts: dict[str, str] = dataclasses.field(default_factory=dict)
    # The identifiers_of() the doubts that `confirm` would have settled.
    confirmable: list[str] = dataclasses.field(default_factory=list, compare=False)
    overrides: list[ShownOverride] = dataclasses.field(default_factory=list)
    # Whether the first doubt is that manual points are missing.
    awaits_manual_points: bool = dataclasses.field(default=False, compare=False)

    @property
    def doubt(self) -> str:
        """Why the grade is withheld; "" if it is not."""
        return self.facts.get(DOUBT_KEY, "")

    def __str__(self) -> str:
        if self.most and self.points[-1].isdigit():
            return f"{self.points} of {self.most}"
        return self.points


@dataclasses.dataclass
class ShownState:
    """The content of shown.json."""

    grades: dict[str, ShownGrade] = dataclasses.field(default_factory=dict)  # by uid
    # The names in DIR/export/ that were written before a grade changed.
    stale: list[str] = dataclasses.field(default_factory=list)
    # For each name in DIR/export/, the uids whose grades were in doubt when it
    # was written.
    withheld: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By topic: the remarks that were printed and still hold; see take_new_facts().
    remarks: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By uid: the identifiers_of() the doubts for which a `confirm` command was printed.
    offered: dict[str, list[str]] = dataclasses.field(default_factory=dict)


def grade_from_json(fields: dict[str, typing.Any]) -> ShownGrade:
    """Converts a stored grade."""
    grade = ShownGrade(**fields)
    grade.overrides = [ShownOverride(**row) for row in fields.get("overrides", [])]
    return grade


def load(directory: str) -> ShownState:
    """Reads shown.json; returns an empty state if the file does not exist."""
    path = Path(directory, FILE)
    try:
        stored = json.loads(path.read_bytes())
        return ShownState(
            {uid: grade_from_json(fields) for uid, fields in stored["grades"].items()},
            stored["stale"],
            stored.get("withheld", {}),
            dict(stored.get("remarks", {})),
            dict(stored.get("offered", {})),
        )
    except FileNotFoundError:
        return ShownState()
    except (ValueError, KeyError, TypeError, AttributeError):
        raise Fatal(
            f"{path} is damaged: delete it; grades will then be "
            "compared with the last reports"
        ) from None


def save(directory: str, state: ShownState) -> None:
    """Writes shown.json, if its content has changed."""
    text = json.dumps(state, indent=1, default=vars)
    write_changed(f"{directory}/{FILE}", text.encode())


def record_questions(directory: str, lms_name: str, are_open: bool) -> None:
    """Records whether an export waits for answers. The caller holds the lock."""
    state = load(directory)
    state.remarks.pop(QUESTIONS, None)
    if are_open:
        state.remarks[QUESTIONS] = [lms_name]
    save(directory, state)


def take_new_facts(directory: str, topic: str, facts: list[StandingFact]) -> list[str]:
    """Returns the lines for the facts on a topic that were not printed before, and
    records all of them as printed.

    A fact that was printed keeps only its new names. One that ceases to hold is
    forgotten, so it is printed again if it returns.
    """
    with grading_dir.lock_for_writing(directory):
        state = load(directory)
        printed = set(state.remarks.get(topic, ()))
        state.remarks[topic] = [key for fact in facts for key in fact.keys()]
        save(directory, state)
    return [line for fact in facts for line in fact.lines(printed)]


# --- the doubts that the instructor was asked about ---------------------------
def identifiers_of(doubts: list[Doubt]) -> list[str]:
    """Returns each doubt's message, and a checksum of its cause. Either is enough to
    recognize the doubt: a moved row changes only the message, and a remedy such as
    adopting a locked grade changes only the cause."""
    identifiers = []
    for doubt in doubts:
        cause = json.dumps([doubt.new_bases, sorted(doubt.evidence)], sort_keys=True)
        identifiers += [doubt.text, events.checksum(cause.encode())]
    return identifiers


def record_offers(book: Book, uids: Collection[str]) -> None:
    """Records that `confirm` was offered for these students' present doubts. An earlier
    offer for a student who has no such doubt stays, since it can still be pasted."""
    with grading_dir.lock_for_writing(book.directory):
        state = load(book.directory)
        state.offered = with_todays_uids(book, state.offered)
        for uid in uids:
            if doubts := book.grades[uid].confirmable_doubts:
                state.offered[stored_uid(book, uid)] = identifiers_of(doubts)
        save(book.directory, state)


def asked_doubts(book: Book) -> dict[str, list[str]]:
    """Returns, by stored_uid(), the identifiers of the doubts that a `confirm` answers.

    A printed command may be pasted long after its doubt has given way to another. So it
    takes precedence over a doubt that was only announced.
    """
    state = load(book.directory)
    announced = {
        uid: grade.confirmable
        for uid, grade in state.grades.items()
        if grade.confirmable
    }
    return with_todays_uids(book, announced) | with_todays_uids(book, state.offered)


def with_todays_uids(book: Book, by_uid: dict[str, list[str]]) -> dict[str, list[str]]:
    """Replaces the uid of each person who has turned out to be another, such as a
    student with a new address."""
    renamed = {}
    for uid, value in by_uid.items():
        person = None if uid in book.grades else book.people.find_exact(uid)
        renamed[person.uid if person else uid] = value
    return renamed


# --- a grade as text ---------------------------------------------------------
def sum_test_points(
    parts: dict[str, float | None], manual_items: list[str]
) -> float | None:
    """Returns the sum of the parts that are not graded by hand; None if unknown."""
    return total_of(
        [points for part, points in parts.items() if part not in manual_items]
    )


def format_points(
    parts: dict[str, float | None], manual_items: list[str], total: float | None
) -> str:
    """Formats the total, or the test points if manual points are missing."""
    tests = sum_test_points(parts, manual_items)
    if total is None and tests is not None and None in parts.values():
        return f"{format_number(tests)} without manual points"
    return format_number(total, "unknown")


def format_teammates(book: Book, grade: Grade, rated: RatedAttempt) -> str:
    """Returns the names of an attempt's other members, joined with "and"."""
    names = [
        book.grades[uid].person.name
        for uid in rated.attempt.members
        if uid != grade.person.uid and uid in book.grades
    ]
    return " and ".join(sorted(names))


def format_lateness(rated: RatedAttempt) -> str:
    """Formats how late an attempt is, with its penalty if it has one."""
    if rated.penalty_percent:
        return f"{rated.lateness_text} (-{rated.penalty_percent:g}%)"
    return rated.lateness_text


def format_test_points(score: Score) -> str:
    """Formats the points that the tests give, without manual points."""
    return format_number(sum_test_points(score.parts, score.manual_items), "unknown")


def inputs_of(book: Book, grade: Grade) -> dict[str, str]:
    """Returns the inputs of a grade, in the order in which causes are named."""
    rated = grade.counted
    manual_points = [
        f"{item} {format_number(points)}"
        for item, points in grade.applied.manual.items()
    ]
    free_days_before = ""
    if rated and rated.free_days_in_term:
        free_days_before = str(rated.free_days_left)
    return {
        "attempt": rated.attempt.label if rated else "",
        "team": format_teammates(book, grade, rated) if rated else "",
        "tests": format_test_points(grade.score) if grade.score else "",
        "due": datetimes.said(grade.due) if grade.due else "",
        "lateness": format_lateness(rated) if rated else "",
        "free days before": free_days_before,
        "manual points": ", ".join(manual_points),
        DOUBT_KEY: grade.doubt,
    }


def overrides_of(grade: Grade) -> list[ShownOverride]:
    """Returns a grade's overrides and its excuse."""
    rows = [
        decision.value
        for decision in grade.decisions
        if decision.kind in ("override", "excuse")
    ]
    return [
        ShownOverride(row.test, row.sign, row.points_text.removeprefix(row.sign))
        for row in rows
    ]


def format_grade(book: Book, grade: Grade) -> ShownGrade:
    """Returns a grade as text, with its inputs."""
    name = book.people.display_name(grade.person)
    score, maximum = grade.score, ""
    if grade.excused:
        points = "excused"
    elif score is None:
        points = format_number(grade.points, "unknown")
    else:
        points = format_points(score.parts, score.manual_items, grade.points)
        maximum = format_number(score.maximum)
    return ShownGrade(
        name,
        points,
        maximum,
        inputs_of(book, grade),
        identifiers_of(grade.confirmable_doubts),
        overrides_of(grade),
        bool(grade.doubts) and grade.doubts[0].awaits_manual_points,
    )


def stored_uid(book: Book, uid: str) -> str:
    """Returns the uid under which the grading directory's files know a student."""
    # Only an author who is on no roster has another uid in those files.
    return book.people.journal_names.get(uid, uid)


def format_grades(book: Book) -> dict[str, ShownGrade]:
    """Returns all grades as text, by uid."""
    return {
        stored_uid(book, uid): format_grade(book, grade)
        for uid, grade in book.grades.items()
    }


def grades_in_results_json(book: Book) -> dict[str, ShownGrade]:
    """Returns the grades in results.json, for a directory without shown.json."""
    summaries = last_reports.Summaries(book.directory)
    grades = {}
    for uid, grade in book.grades.items():
        names = [rated.attempt.result.name for rated in grade.attempts]
        summary = summaries.latest(names, grade.person.keys)
        if summary is None:
            continue
        parts = {
            name: part["points"] for name, part in summary.get("parts", {}).items()
        }
        grades[stored_uid(book, uid)] = ShownGrade(
            book.people.display_name(grade.person),
            format_points(parts, list(book.manual_maximums), summary["points"]),
            format_number(summary.get("of")),
        )
    return grades


def last_shown(book: Book) -> ShownState:
    """Returns the content of shown.json, or else the grades of the last reports."""
    if os.path.exists(f"{book.directory}/{FILE}"):
        return load(book.directory)
    return ShownState(grades_in_results_json(book))


def changed_uids(book: Book) -> set[str]:
    """Returns the students whose grade or its inputs differ from those last shown."""
    last_grades = load(book.directory).grades
    return {
        uid
        for uid, grade in book.grades.items()
        if format_grade(book, grade) != last_grades.get(stored_uid(book, uid))
    }
