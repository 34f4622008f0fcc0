"""Announces each grade that differs from the last one shown, with the cause.

    DIR/shown.json    the last grades shown, their inputs, and the exports
                      that are out of date
        changes.log   a line for each grade and each change

The log is written first and shown.json last. An interrupted command may
announce a change twice, but cannot lose it.
"""
import dataclasses
import json
import os
from pathlib import Path

from grading.grader.base import disk_space, terminal
from grading.grader.base.errors import Fatal
from grading.grader.base.text import clean
from grading.grader.formats import datetimes
from grading.grader.judging.trees import write_changed
from grading.grader.records import grading_dir, results
from grading.grader.scoring.book import Book
from grading.grader.scoring.grades import Grade
from grading.grader.scoring.points import number, total_of
from grading.support import record

FILE, LOG = "shown.json", "changes.log"
NONE = "no grade"
UPGRADED = "rule corrections in this release, or edits since the last report"


@dataclasses.dataclass
class Shown:
    """A grade as last shown. facts: its inputs, as text; empty for grades from
    earlier releases."""

    name: str
    points: str
    most: str = ""
    facts: dict[str, str] = dataclasses.field(default_factory=dict)

    def __str__(self) -> str:
        return self.points + f" of {self.most}" * (
            bool(self.most) and self.points[-1].isdigit()
        )


@dataclasses.dataclass
class State:
    grades: dict[str, Shown] = dataclasses.field(default_factory=dict)
    stale: list[str] = dataclasses.field(default_factory=list)


def load(out: str) -> State:
    path = Path(out, FILE)
    try:
        stored = json.loads(path.read_bytes())
        return State(
            {uid: Shown(**one) for uid, one in stored["grades"].items()},
            stored["stale"],
        )
    except FileNotFoundError:
        return State()
    except (ValueError, KeyError, TypeError, AttributeError):
        raise Fatal(
            f"{path} is damaged: delete it; grades will then be "
            "compared with the last reports"
        ) from None


def save(out: str, state: State) -> None:
    write_changed(
        f"{out}/{FILE}",
        json.dumps(
            {
                "grades": {uid: vars(one) for uid, one in state.grades.items()},
                "stale": state.stale,
            },
            indent=1,
        ).encode(),
    )


def in_words(
    parts: dict[str, float | None], manual: list[str], total: float | None
) -> str:
    """Formats the total, or the test points if manual points are missing."""
    tests = total_of([got for part, got in parts.items() if part not in manual])
    if total is None and tests is not None and None in parts.values():
        return f"{number(tests)} without manual points"
    return number(total, "unknown")


def shown(book: Book, grade: Grade) -> Shown:
    score, rated = grade.score, grade.counted
    facts = {
        "attempt": rated.attempt.label if rated else "",
        "team": " and ".join(
            sorted(
                book.grades[uid].person.name
                for uid in rated.attempt.members
                if uid != grade.person.uid and uid in book.grades
            )
            if rated
            else ()
        ),
        "tests": number(
            total_of(
                [got for part, got in score.parts.items() if part not in score.manual]
            ),
            "unknown",
        )
        if score
        else "",
        "due": datetimes.said(grade.due) if grade.due else "",
        "lateness": rated.words + f" (-{rated.percent:g}%)" * bool(rated.percent)
        if rated
        else "",
        "free days before": str(rated.left) if rated and book.rules.free_days else "",
        "manual points": ", ".join(
            f"{item} {number(got)}" for item, got in grade.applied.manual.items()
        ),
        "overrides": ", ".join(
            f"{each.value.test} {each.value.points}".strip()
            for each in grade.decisions
            if each.kind in ("override", "excuse")
        ),
        "open": grade.doubt,
    }
    return Shown(
        book.people.shown(grade.person),
        "excused"
        if grade.excused
        else in_words(score.parts, score.manual, grade.points)
        if score
        else number(grade.points, "unknown"),
        number(score.most) if score and not grade.excused else "",
        facts,
    )


def of_book(book: Book) -> dict[str, Shown]:
    return {
        book.people.local.get(uid, uid): shown(book, grade)
        for uid, grade in book.grades.items()
    }


def last_shown(book: Book) -> State:
    """Loads the grades last shown. Earlier releases stored them only in
    results.json, and used a team's most recent submission."""
    if os.path.exists(f"{book.out}/{FILE}"):
        return load(book.out)
    try:
        old = results.summary(book.out).get("submissions", {})
    except ValueError:
        old = {}  # it is about to be written again
    by_key: dict[str, list[str]] = {}
    for name, about in old.items():
        for key in about.get("keys", ()):
            by_key.setdefault(key, []).append(name)
    state = State()
    for uid, grade in book.grades.items():
        names = [
            name
            for name in (
                *(rated.attempt.result.name for rated in grade.attempts),
                *(name for key in grade.person.keys for name in by_key.get(key, ())),
            )
            if "points" in old.get(name, {})
        ]
        if names:
            about = old[max(names, key=lambda name: (old[name].get("date", ""), name))]
            state.grades[book.people.local.get(uid, uid)] = Shown(
                book.people.shown(grade.person),
                in_words(
                    {
                        part: each["points"]
                        for part, each in about.get("parts", {}).items()
                    },
                    [*book.manual],
                    about["points"],
                ),
                number(about.get("of")),
            )
    return state


def sentence(old: Shown, new: Shown) -> str:
    """Describes a grade's change and its causes; "" if it is unchanged."""
    other_most = bool(old.most and new.most and old.most != new.most)
    if old.points == new.points and not other_most:
        return ""
    causes = [
        f"{what}: {now or 'none'}, was {old.facts[what] or 'none'}"
        if what != "open"
        else now or "no longer open"
        for what, now in new.facts.items()
        if old.facts.get(what, now) != now
    ]
    if not new.facts:
        causes = ["not in the class list, and no work counts"]
    elif not old.facts:
        causes = [
            UPGRADED,
            *(f"{what}: {now}" for what, now in new.facts.items() if now),
        ]
    before, after = (one if other_most else one.points for one in (old, new))
    return (
        f"{new.name} {before} to {after} "
        f"({'; '.join(causes) or 'changed points or weights'})"
    )


def compare(
    old: dict[str, Shown], new: dict[str, Shown]
) -> tuple[list[str], list[str]]:
    """Describes changed and new grades. A submitter who has since been added
    to the class list is matched by attempt label."""
    gone = {uid: one for uid, one in old.items() if uid not in new}
    strangers: dict[str, list[str]] = {}
    for uid, one in gone.items():
        if uid.startswith("?") and one.facts.get("attempt"):
            strangers.setdefault(one.facts["attempt"], []).append(uid)
    changed, first = [], []
    for uid, one in new.items():
        same = strangers.get(one.facts.get("attempt", ""))
        was = gone.pop(same.pop()) if same else None
        if was := old.get(uid, was):
            changed.append(sentence(was, one))
        else:
            first.append(f"{one.name} {one}")
    changed += [sentence(one, Shown(one.name, NONE)) for one in gone.values()]
    return list(filter(None, changed)), first


def log(out: str, lines: list[str]) -> None:
    now, path = record.now(), f"{out}/{LOG}"
    with disk_space.writing(path), open(
        path, "a", encoding="utf-8", errors="replace"
    ) as file:
        file.writelines(f"{now} {' '.join(clean(line).split())}\n" for line in lines)
        file.flush()
        os.fsync(file.fileno())


def announce(
    out: str, grades: dict[str, Shown], prefix: str, exporting: str = ""
) -> None:
    """exporting: the kind of export being written from these grades."""
    with grading_dir.writing(out):
        state = load(out)
        changed, first = compare(state.grades, grades)
        if changed or first:
            log(
                out,
                [
                    *(f"first grade: {line}" for line in first),
                    *(f"changed: {line}" for line in changed),
                ],
            )
            state.stale = sorted(
                path.name
                for path in Path(out).glob("export/*")
                if path.suffix != ".json" and path.name != "similar"
            )
        state.stale = [
            name
            for name in state.stale
            if not (exporting and name.startswith(exporting))
            and os.path.exists(f"{out}/export/{name}")
        ]
        terminal.say(*(f"{prefix}points changed: {line}" for line in changed))
        if changed and state.stale:
            terminal.say(
                f"{prefix}export again; these files have old grades: "
                + ", ".join(f"{out}/export/{name}" for name in state.stale)
            )
        save(out, State(grades, state.stale))


def of_deadline(book: Book, exporting: str = "") -> None:
    announce(
        book.out, of_book(book), f"lab {book.name}: " * bool(book.deadline), exporting
    )
