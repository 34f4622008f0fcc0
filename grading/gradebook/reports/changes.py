"""Announces the grades that have changed since they were last shown, and why.

It also announces each doubt that arises or ends. It keeps two files:

    DIR/shown.json    the last grades and remarks shown, the grades' inputs, and
                      the exports that are out of date
        changes.log   a line for each grade and each change

The log is written first and shown.json last. An interrupted command may
announce a change twice, but cannot lose it.
"""
import dataclasses
import json
import os
import typing
from collections.abc import Collection
from pathlib import Path

from grading.formats import datetimes
from grading.formats.people import number_of
from grading.gradebook.ledger.book import Book
from grading.gradebook.records import earlier, grading_dir
from grading.gradebook.reports.class_remarks import Remark
from grading.gradebook.scoring.grades import Grade, RatedAttempt
from grading.gradebook.scoring.points import (
    MANUAL_MISSING,
    Score,
    format_number,
    total_of,
)
from grading.support import disk_space, record, terminal
from grading.support.errors import Fatal
from grading.support.storage import write_changed
from grading.support.text import clean

FILE, LOG = "shown.json", "changes.log"
NONE = "no grade"
LISTED_MAX = 2  # if more changes have one cause, a terminal shows only their number
DOUBT = "open"  # the key in Shown.facts for a grade's doubt
# The doubt while manual points are being entered, which is not worth announcing.
NOT_ENTERED = MANUAL_MISSING.format("")
UPGRADED = "rule corrections in this release, or edits since the last report"


@dataclasses.dataclass
class Shown:
    """A grade as last shown."""

    name: str
    points: str  # a number, or words such as "excused"
    most: str = ""  # the maximum points
    # The grade's inputs, as text; empty for grades from earlier releases.
    facts: dict[str, str] = dataclasses.field(default_factory=dict)

    @property
    def doubt(self) -> str:
        return self.facts.get(DOUBT, "")

    def __str__(self) -> str:
        if self.most and self.points[-1].isdigit():
            return f"{self.points} of {self.most}"
        return self.points


@dataclasses.dataclass
class State:
    """The content of shown.json."""

    grades: dict[str, Shown] = dataclasses.field(default_factory=dict)  # by uid
    # The names in DIR/export/ that were written before a grade changed.
    stale: list[str] = dataclasses.field(default_factory=list)
    # For each name in DIR/export/, the uids whose grades were in doubt when it
    # was written. Earlier releases did not store them.
    withheld: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By topic: the remarks that were printed and still hold; see not_yet_printed().
    remarks: dict[str, list[str]] = dataclasses.field(default_factory=dict)


# --- shown.json --------------------------------------------------------------


def load(out: str) -> State:
    """Reads shown.json; returns an empty State if the file does not exist."""
    path = Path(out, FILE)
    try:
        stored = json.loads(path.read_bytes())
        return State(
            {uid: Shown(**fields) for uid, fields in stored["grades"].items()},
            stored["stale"],
            stored.get("withheld", {}),
            dict(stored.get("remarks", {})),
        )
    except FileNotFoundError:
        return State()
    except (ValueError, KeyError, TypeError, AttributeError):
        raise Fatal(
            f"{path} is damaged: delete it; grades will then be "
            "compared with the last reports"
        ) from None


def save(out: str, state: State) -> None:
    text = json.dumps(state, indent=1, default=vars)
    write_changed(f"{out}/{FILE}", text.encode())


def not_yet_printed(out: str, topic: str, remarks: list[Remark]) -> list[str]:
    """Returns the lines for the remarks on a topic that were not printed before, and
    records all of them as printed.

    A remark that was printed keeps only its new names. One that ceases to hold is
    forgotten, so it is printed again if it returns.
    """
    with grading_dir.lock_for_writing(out):
        state = load(out)
        printed = set(state.remarks.get(topic, ()))
        state.remarks[topic] = [key for remark in remarks for key in remark.keys()]
        save(out, state)
    return [line for remark in remarks for line in remark.lines(printed)]


# --- a grade as text ---------------------------------------------------------


def test_points(parts: dict[str, float | None], manual: list[str]) -> float | None:
    """Returns the sum of the parts that are not graded by hand; None if unknown."""
    return total_of([points for part, points in parts.items() if part not in manual])


def format_points(
    parts: dict[str, float | None], manual: list[str], total: float | None
) -> str:
    """Formats the total, or the test points if manual points are missing."""
    tests = test_points(parts, manual)
    if total is None and tests is not None and None in parts.values():
        return f"{format_number(tests)} without manual points"
    return format_number(total, "unknown")


def teammates(book: Book, grade: Grade, rated: RatedAttempt) -> str:
    """Returns the names of an attempt's other members, joined with "and"."""
    names = [
        book.grades[uid].person.name
        for uid in rated.attempt.members
        if uid != grade.person.uid and uid in book.grades
    ]
    return " and ".join(sorted(names))


def lateness(rated: RatedAttempt) -> str:
    if rated.penalty_percent:
        return f"{rated.lateness_text} (-{rated.penalty_percent:g}%)"
    return rated.lateness_text


def format_test_points(score: Score) -> str:
    return format_number(test_points(score.parts, score.manual_items), "unknown")


def facts_of(book: Book, grade: Grade) -> dict[str, str]:
    """Returns the inputs of a grade, in the order in which causes are named."""
    rated = grade.counted
    manual = [
        f"{item} {format_number(points)}"
        for item, points in grade.applied.manual.items()
    ]
    overrides = [
        f"{decision.value.test} {decision.value.points_text}".strip()
        for decision in grade.decisions
        if decision.kind in ("override", "excuse")
    ]
    return {
        "attempt": rated.attempt.label if rated else "",
        "team": teammates(book, grade, rated) if rated else "",
        "tests": format_test_points(grade.score) if grade.score else "",
        "due": datetimes.said(grade.due) if grade.due else "",
        "lateness": lateness(rated) if rated else "",
        "free days before": str(rated.free_days_left)
        if rated and book.rules.free_days
        else "",
        "manual points": ", ".join(manual),
        "overrides": ", ".join(overrides),
        DOUBT: grade.doubt,
    }


def shown(book: Book, grade: Grade) -> Shown:
    """Returns a grade as text, with its inputs."""
    name, facts = book.people.display_name(grade.person), facts_of(book, grade)
    score = grade.score
    if grade.excused:
        return Shown(name, "excused", "", facts)
    if score is None:
        return Shown(name, format_number(grade.points, "unknown"), "", facts)
    points = format_points(score.parts, score.manual_items, grade.points)
    return Shown(name, points, format_number(score.maximum), facts)


def of_book(book: Book) -> dict[str, Shown]:
    """Returns all grades as text, by uid."""
    return {
        book.people.journal_names.get(uid, uid): shown(book, grade)
        for uid, grade in book.grades.items()
    }


def in_last_reports(book: Book) -> dict[str, Shown]:
    """Returns the grades in results.json, for a directory without shown.json."""
    summaries = earlier.Summaries(book.directory)
    grades = {}
    for uid, grade in book.grades.items():
        names = [rated.attempt.result.name for rated in grade.attempts]
        summary = summaries.latest(names, grade.person.keys)
        if summary is None:
            continue
        parts = {
            name: part["points"] for name, part in summary.get("parts", {}).items()
        }
        grades[book.people.journal_names.get(uid, uid)] = Shown(
            book.people.display_name(grade.person),
            format_points(parts, list(book.manual_maximums), summary["points"]),
            format_number(summary.get("of")),
        )
    return grades


def last_shown(book: Book) -> State:
    """Returns the content of shown.json, or else the grades of the last reports."""
    if os.path.exists(f"{book.directory}/{FILE}"):
        return load(book.directory)
    return State(in_last_reports(book))


# --- comparing ---------------------------------------------------------------


def describe_change(fact: str, old: str, new: str) -> str:
    """Describes the change of one input, such as "tests: 36, was 30"."""
    if fact == DOUBT:
        return new or "no longer in doubt"
    if not old:
        return f"{fact}: {new}"
    return f"{fact}: {new or 'none'}, was {old}"


def causes(old: Shown, new: Shown) -> list[str]:
    """Returns a phrase for each input in which two grades of a student differ."""
    if not new.facts:
        return ["not on the roster, and no work counts"]
    if not old.facts:
        facts = [f"{fact}: {value}" for fact, value in new.facts.items() if value]
        return [UPGRADED, *facts]
    changed = [
        describe_change(fact, old.facts[fact], value)
        for fact, value in new.facts.items()
        if fact in old.facts and old.facts[fact] != value
    ]
    if not changed:
        return ["changed points or weights"]
    return changed


class PointsChange(typing.NamedTuple):
    """The description of a change of one student's points."""

    points: str  # such as "Ann Ames 30 to 36"
    causes: str

    def __str__(self) -> str:
        return f"{self.points} ({self.causes})"


def change_of_points(old: Shown, new: Shown) -> PointsChange | None:
    """Describes how a grade has changed; returns None if it has not."""
    if old.most and new.most and old.most != new.most:
        change = f"{old} to {new}"
    elif old.points != new.points:
        change = f"{old.points} to {new.points}"
    else:
        return None
    return PointsChange(f"{new.name} {change}", "; ".join(causes(old, new)))


def without_repetition(changes: list[PointsChange]) -> list[str]:
    """Returns a line for each change, with "same cause" for causes that repeat those of
    the line above."""
    lines, previous_causes = [], ""
    for change in changes:
        lines.append(
            f"{change.points} (same cause)"
            if change.causes == previous_causes
            else str(change)
        )
        previous_causes = change.causes
    return lines


def first_changed_fact(old: Shown, new: Shown) -> str:
    """Returns the name of the first input that differs, or "other causes"."""
    changed = (fact for fact in new.facts if old.facts.get(fact) != new.facts[fact])
    return next(changed, "other causes")


def change_of_doubt(old: Shown, new: Shown) -> str:
    """Describes a doubt that has arisen or ended; "" if there is no such doubt."""
    if new.doubt == old.doubt or NOT_ENTERED in new.doubt:
        return ""
    if new.doubt:
        return f"now in doubt ({new.doubt})"
    return "no longer in doubt"


class Pair(typing.NamedTuple):
    """One person's grade, as last shown and as it is now."""

    old: Shown | None  # None: this is the person's first grade
    new: Shown


def is_anonymous(uid: str, grade: Shown) -> bool:
    """Returns whether a uid is like Moodle's "Participant 12", in any language."""
    return uid == grade.name and number_of(uid).isdecimal()


def strangers_by_attempt(grades: dict[str, Shown]) -> dict[str, list[str]]:
    """Groups the uids of submitters who were on no roster, or anonymous."""
    strangers: dict[str, list[str]] = {}
    for uid, grade in grades.items():
        attempt = grade.facts.get("attempt")
        if attempt and (uid.startswith("?") or is_anonymous(uid, grade)):
            strangers.setdefault(attempt, []).append(uid)
    return strangers


def match_grades(old: dict[str, Shown], new: dict[str, Shown]) -> list[Pair]:
    """Pairs each person's old grade with the new one, by uid.

    A submitter who has since been added to the roster has another uid, and is matched
    by the attempt's label. A person who is gone gets the new grade NONE, unless that
    person was anonymous and had no attempt.
    """
    unmatched = {uid: grade for uid, grade in old.items() if uid not in new}
    strangers = strangers_by_attempt(unmatched)
    matched = []
    for uid, grade in new.items():
        candidates = strangers.get(grade.facts.get("attempt", ""))
        as_stranger = unmatched.pop(candidates.pop()) if candidates else None
        matched.append(Pair(old.get(uid, as_stranger), grade))
    return matched + [
        Pair(grade, Shown(grade.name, NONE))
        for uid, grade in unmatched.items()
        if grade.facts.get("attempt") or not is_anonymous(uid, grade)
    ]


@dataclasses.dataclass
class Changes:
    """Descriptions of what differs from the grades last shown."""

    first_grades: list[str] = dataclasses.field(default_factory=list)
    # The changes of points, by the first input that differs.
    points: dict[str, list[PointsChange]] = dataclasses.field(default_factory=dict)
    # The names of the people whose points are unchanged, by what became of their
    # doubt.
    doubts: dict[str, list[str]] = dataclasses.field(default_factory=dict)

    def add(self, old: Shown | None, new: Shown) -> None:
        """Adds the description of how one person's grade has changed, if it has."""
        if old is None:
            self.first_grades.append(f"{new.name} {new}")
            old = dataclasses.replace(new, facts={})  # it was not in doubt
        if points := change_of_points(old, new):
            self.points.setdefault(first_changed_fact(old, new), []).append(points)
        elif change := change_of_doubt(old, new):
            self.doubts.setdefault(change, []).append(new.name)

    def log_lines(self) -> list[str]:
        lines = [f"first grade: {line}" for line in self.first_grades]
        for changes in self.points.values():
            lines += [f"changed: {line}" for line in changes]
        for change, names in self.doubts.items():
            lines += [f"{change}: {name}" for name in names]
        return lines

    def announcements(self) -> list[str]:
        """Returns the lines for the terminal. First grades are left out, since the
        table has just shown them."""
        lines = []
        for kind, changes in self.points.items():
            texts = without_repetition(changes)
            if terminal.is_too_long(len(changes), LISTED_MAX):
                texts = [f"{len(changes)} grades ({kind}); {LOG} lists them"]
            lines += [f"points changed: {text}" for text in texts]
        for change, names in self.doubts.items():
            lines.append(f"{change}: {terminal.listing(names)}")
        return lines


def compare(old: dict[str, Shown], new: dict[str, Shown]) -> Changes:
    changes = Changes()
    for pair in match_grades(old, new):
        changes.add(pair.old, pair.new)
    return changes


# --- announcing --------------------------------------------------------------


def log(out: str, lines: list[str]) -> None:
    """Appends the lines to changes.log, each with the time, and syncs the file."""
    now, path = record.now(), f"{out}/{LOG}"
    with disk_space.writing(path), open(
        path, "a", encoding="utf-8", errors="replace"
    ) as file:
        file.writelines(f"{now} {' '.join(clean(line).split())}\n" for line in lines)
        file.flush()
        os.fsync(file.fileno())


def exports_in(out: str) -> list[str]:
    """Returns the names in DIR/export/ that hold grades."""
    return sorted(
        path.name
        for path in Path(out).glob("export/*")
        if path.suffix != ".json" and path.name != "similar"
    )


def in_doubt(grades: dict[str, Shown]) -> list[str]:
    """Returns the sorted uids of the grades that are in doubt."""
    return sorted(uid for uid, grade in grades.items() if grade.doubt)


def next_state(
    out: str, old: State, grades: dict[str, Shown], changes: Changes, exporting: str
) -> State:
    """Returns the new content of shown.json: the grades, and which exports are stale.

    The exports of the format `exporting` are being rewritten, so they are up to date.
    """
    state = State(grades, remarks=old.remarks)
    for name in exports_in(out):
        if exporting and name.startswith(exporting):
            state.withheld[name] = in_doubt(grades)
            continue
        state.withheld[name] = old.withheld.get(name, in_doubt(old.grades))
        if changes.points or changes.first_grades or name in old.stale:
            state.stale.append(name)
    return state


def format_of(export: str) -> str:
    """Returns "canvas" for canvas.csv and canvas-reports.zip."""
    return Path(export).stem.partition("-")[0]


def outdated_exports(state: State) -> list[str]:
    """Returns the exports that have old points, lack a grade that is final now,
    or have one that is in doubt now."""
    return [
        name
        for name, withheld in state.withheld.items()
        if name in state.stale or withheld != in_doubt(state.grades)
    ]


def announce(
    out: str,
    grades: dict[str, Shown],
    prefix: str,
    exporting: str = "",
    unnamed: Collection[str] = (),
) -> None:
    """Prints and logs how the grades differ from those last shown, and stores them.

    prefix: begins each printed line.
    exporting: the format that is being written from these grades.
    unnamed: the formats to omit from "export again", since the caller will ask for
    them.
    """
    with grading_dir.lock_for_writing(out):
        old = load(out)
        changes = compare(old.grades, grades)
        state = next_state(out, old, grades, changes, exporting)
        if changes.log_lines():
            log(out, changes.log_lines())
            lines = changes.announcements()
            formats = set(map(format_of, outdated_exports(state))).difference(unnamed)
            if formats:
                lines.append(f"export again: {', '.join(sorted(formats))}")
            terminal.say(*(prefix + line for line in lines))
        save(out, state)


def changed_uids(book: Book) -> set[str]:
    """Returns the students whose grade or its inputs differ from those last shown."""
    last_grades = load(book.directory).grades
    return {
        uid
        for uid, grade in book.grades.items()
        if shown(book, grade)
        != last_grades.get(book.people.journal_names.get(uid, uid))
    }


def of_deadline(book: Book, exporting: str = "", unnamed: Collection[str] = ()) -> None:
    """Announces the changes of a deadline's grades; see announce()."""
    prefix = f"lab {book.name}: " if book.deadline else ""
    announce(book.directory, of_book(book), prefix, exporting, unnamed)
