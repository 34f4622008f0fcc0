"""`grade term ...`, and the other commands when they are run in a term."""
import contextlib
import datetime
import os
from argparse import Namespace
from collections.abc import Callable
from pathlib import Path

from grading.grader.base import terminal
from grading.grader.base.errors import Bad
from grading.grader.base.text import clean
from grading.grader.commands import dispatch, doctor, export, replay
from grading.grader.exports import course_systems
from grading.grader.formats import datetimes, term_settings
from grading.grader.formats.term_settings import FILE, Deadline, Term, nearest
from grading.grader.intake.lab_releases import TOP
from grading.grader.judging.trees import write_whole
from grading.grader.reports import report
from grading.grader.sandbox import solutions
from grading.grader.scoring import (
    class_scores, gradebook, grading_dir, lateness, manual_items, overrides,
    results, roster)
from grading.grader.scoring.class_scores import Book
from grading.grader.term import correction, editions, publish, scheme
from grading.grader.term.editions import Edition
from grading.grader.term.table import Table
from grading.support import record
from handout import assignments

COMMAND = os.environ.get("GRADE_COMMAND", "grading/grade")


def term_of(args: Namespace) -> Term | None:
    """That of --term, of --out, or of the working directory."""
    term = term_settings.around(args.term or getattr(args, "out", "") or ".")
    if term is None and (args.term or args.action == "term"):
        raise Bad(f"there is no {FILE} in {args.term or 'this directory'}: "
                  "name the term with --term, or create one with "
                  "grading/grade term new DIR")
    if term:
        solutions.private.append(str(term.top))
        check_files(term)
    return term


def check_readable(path: str, depth: int) -> None:
    """Raises for a directory that glob() and exists() would take for empty."""
    with contextlib.suppress(FileNotFoundError), os.scandir(f"{path}/.") as it:
        for entry in it:
            if depth and entry.is_dir():
                check_readable(f"{path}/{entry.name}", depth - 1)


def check_files(term: Term) -> None:
    """Refuses files that contradict the settings, or that nothing reads."""
    outs = [each.out for each in term.deadlines]
    for directory in (*editions.KINDS, "grades",
                      *(f"{out}/students" for out in outs)):
        check_readable(str(term.top / directory), 1)
    for path in term.top.glob("grades/*/students"):
        if str(path.parent) not in outs:
            free = [f"lab{each.name}" for each in term.deadlines
                    if each.number in results.labs(str(path.parent))
                    and not graded([each])]
            raise Bad(f"{path.parent}: has results, but no deadline in "
                      f"{term.path}: rename it, or move it out of the term"
                      + nearest(path.parent.name, free))
    for name in class_scores.FILES:
        if name != "roster.csv" and (term.top / name).exists():
            raise Bad(f"{term.top / name}: belongs in the directory of a "
                      "deadline, below grades/")
    for each in term.deadlines:
        lateness.read(f"{each.out}/late.csv", each)
        manual_items.read(each.out, each)


def graded(deadlines: list[Deadline]) -> list[Deadline]:
    return [each for each in deadlines
            if any(Path(each.out).glob("students/*/*.json"))]


def check_corrected(deadline: Deadline) -> None:
    if correction.outdated(deadline,
                           editions.current(deadline.term, deadline.lab)):
        raise Bad(f"lab {deadline.name} has results of earlier tests, points "
                  "or parts: type grading/grade term correct "
                  + deadline.lab.name)


def refresh(deadlines: list[Deadline]) -> dict[str, Book]:
    """Writes their reports again. Free days go to the earliest first."""
    books = {}
    for each in graded(deadlines):
        with grading_dir.lock(each.out):
            book = books[each.name] = report.rewrite(
                each.out, each.number,
                overrides.read(f"{each.out}/overrides.csv"))
        if book.changed:
            terminal.say(f"lab {each.name}: points changed: "
                         + "; ".join(book.changed))
    return books


def start_manual(deadline: Deadline) -> None:
    """Writes an empty manual.csv, with a row for each submission."""
    path = f"{deadline.out}/{manual_items.FILE}"
    if deadline.manual and graded([deadline]) and not os.path.exists(path):
        write_whole(path, gradebook.as_csv(
            [["student", *map(gradebook.cell, deadline.manual), "comment"]] +
            [[gradebook.cell(name), *[""] * len(deadline.manual), ""]
             for name in results.summary(deadline.out)["submissions"]]))
        print(f"enter the points for {clean(', '.join(deadline.manual))} in "
              f"{path}, and then type: {COMMAND} report {deadline.name}")


def deadline_of(term: Term, args: Namespace) -> Deadline:
    for option in "release", "parts", "reveal":
        if args.action != "merge" and getattr(args, option, None):
            raise Bad(f"--{option}: in a term, {term.path} and the recorded "
                      "handout decide that")
    if args.action == "replay":
        out = args.out or replay.default_folder(args.student, args.test,
                                                f"{term.top}/grades")
        return term.deadline(Path(out).resolve().name.removeprefix("lab"))
    deadline = term.deadline(args.name)
    if args.out and os.path.realpath(args.out) != deadline.out:
        raise Bad(f"--out: in this term, lab {args.name} is in {deadline.out}")
    return deadline


def in_term(term: Term, args: Namespace) -> int:
    """Grades, reports, exports, merges or replays for one deadline."""
    deadline = deadline_of(term, args)
    check_corrected(deadline)
    lab = editions.lab_of(term, editions.current(term, deadline.lab))
    args.lab, args.out = deadline.number, deadline.out
    if args.action == "grade":
        args.parts = ",".join(deadline.parts) or "all"
    if args.action == "replay" or \
            args.action == "grade" and (args.dry_run or args.part):
        return dispatch.run(args, editions.Pinned(lab))
    at = [each.name for each in term.deadlines].index(deadline.name)
    with lock(term):
        refresh(term.deadlines[:at] if term.free_days else [])
        status = dispatch.run(args, editions.Pinned(lab))
        if not (term.top / "roster.csv").exists():
            grading_dir.keep_roster(str(term.top), args.roster)
        start_manual(deadline)
        refresh(term.deadlines[at + 1:] if term.free_days else [])
    return status


def examine(term: Term, args: Namespace) -> int:
    """`grade doctor` for a deadline's edition, handed out or not."""
    args.name, args.out = args.name or term.deadlines[0].name, None
    lab = deadline_of(term, args).lab
    handed_out = editions.history(term, lab.name)
    given = editions.lab_of(term, handed_out[-1] if handed_out else
                            editions.draft(term, lab))
    return doctor.examine(given.number, None, given)


def lock(term: Term) -> contextlib.AbstractContextManager[object]:
    held: contextlib.AbstractContextManager[object] | None = record.lock(
        f"{term.top}/record/lock")
    if held is None:
        raise Bad(f"another call is working on {term.top}: wait for it")
    return held


# --- grade term ... ----------------------------------------------------------

def new(directory: str) -> int:
    top = Path(directory).resolve()
    if top.is_relative_to(os.path.realpath(TOP)):
        raise Bad(f"{directory}: a term belongs outside of the course")
    if any(not path.name.startswith((".git", FILE + "."))
           for path in top.glob("*")):
        raise Bad(f"{directory}: is not empty: name a new directory")
    top.mkdir(parents=True, exist_ok=True)
    top.chmod(0o700)  # it will have solutions and grades
    text = Path(__file__).with_name("template.toml").read_text("utf-8")
    for name, value in {
            "COMMAND": COMMAND,
            "ASSIGNMENTS": ", ".join(n for n in assignments.NAMES if n != "0"),
            "DUE": str(datetime.date.today() + datetime.timedelta(weeks=4))
    }.items():
        text = text.replace(f"@{name}@", value)
    write_whole(str(top / FILE), text.encode())
    print(f"edit {top / FILE}, and then type there: {COMMAND} term check")
    return 0


def drafted(term: Term, name: str, upgrade: bool = False) -> Edition:
    edition = editions.draft(term, term.lab(name), upgrade)
    edition.told = publish.announcement(term, edition)
    if edition.release not in [each.release for each in
                               editions.history(term, name)]:
        editions.try_on_reference(term, edition)
    return edition


def describe(term: Term, edition: Edition) -> None:
    for each in term.deadlines_of(term.labs[edition.name]):
        terminal.say(
            f"lab {each.name}: due {datetimes.said(each.due)}; parts "
            f"{', '.join(publish.parts_of(each, edition))}; weight "
            f"{each.weight:g}; points {publish.worth(each, edition)}")


def check(term: Term, args: Namespace) -> int:
    for edition in [drafted(term, name) for name in term.labs]:
        describe(term, edition)
        last = editions.history(term, edition.name)[-1:]
        if not last:
            print(f"  not handed out: {COMMAND} term handout {edition.name}")
        elif last != [edition]:
            print("  changed since it was handed out: "
                  f"{COMMAND} term correct {edition.name}")
        elif edition.course != editions.installed():
            print("  handed out with another release of the course, which "
                  "still grades it")
    terminal.say(" ".join(publish.late_rules(term)) or
                 "Late work loses no points.")
    return 0


def tests(term: Term, args: Namespace, name: str, file: str = "") -> int:
    edition = editions.draft(term, term.lab(name))
    if file:
        lab = editions.unchanged(term, edition)
        given, copy = editions.test_files(lab), f"{term.top}/tests/{name}/"
        if file not in given:
            raise Bad(f"lab {name} has no {file}" + nearest(file, given))
        if os.path.exists(copy + file):
            raise Bad(f"{copy}{file} exists already")
        write_whole(copy + file, lab.read(given[file]))
        print(f"{copy}{file} now replaces the course's file")
        return 0
    rows = []
    for test in sorted(edition.tests,
                       key=lambda test: edition.parts.index(test["part"])):
        points = edition.points[test["title"]]
        if points or test["points"]:
            shown = "drop" if points == scheme.DROPPED else points
            rows.append(terminal.Row(
                os.path.basename(test["program"]) + ".c",
                [test["part"], str(shown)],
                test["title"] + " (hidden)" * test["hidden"]))
    print(*terminal.table(terminal.Row("file", ["part", "points"], "test"),
                          rows), sep="\n")
    return 0


def hand_out(term: Term, edition: Edition) -> None:
    """The record comes first: no handout exists without it."""
    packed = publish.handout(term, edition)
    editions.save(term, edition)
    path = f"{term.top}/handouts/lab{edition.name}.tar.gz"
    write_whole(path, packed)
    for each in term.deadlines_of(term.labs[edition.name]):
        os.makedirs(each.out, exist_ok=True)
    describe(term, edition)
    print(path)
    if editions.history(term, edition.name)[1:]:
        print("students who have an earlier one type: make update "
              f"FROM=../lab{edition.name}.tar.gz")


def handout(term: Term, args: Namespace, name: str) -> int:
    edition = drafted(term, name, args.upgrade)
    if any(correction.outdated(each, edition)
           for each in term.deadlines_of(term.lab(name))):
        raise Bad(f"lab {name} was graded with other tests or points: type "
                  f"grading/grade term correct {name}"
                  + " --upgrade" * args.upgrade)
    hand_out(term, edition)
    return 0


def correct(term: Term, args: Namespace, name: str) -> int:
    edition = drafted(term, name, args.upgrade)
    chosen = correction.chosen(term, edition, args)
    if not args.dry_run:
        hand_out(term, edition)
    status = max(correction.regrade(each, edition, args, chosen)
                 for each in term.deadlines_of(term.lab(name)))
    if args.dry_run:
        describe(term, edition)
        print("this was a dry run: no grade and no handout has changed")
    else:
        refresh(term.deadlines)
    return status


def joined(term: Term, listed: str | None) -> Table:
    for each in graded(term.deadlines):
        check_corrected(each)
    grading_dir.keep_roster(str(term.top), listed)
    for each in term.deadlines if listed else ():
        # A list with times or teams, such as Moodle's, is of one assignment.
        lists = [roster.read(f"{top}/roster.csv")
                 for top in (each.out, term.top)]
        if all(one and not any(p.time or p.number or p.late or p.team
                               for p in one.people) for one in lists):
            grading_dir.keep_roster(each.out, listed)
    whole = Table(term, refresh(term.deadlines))
    whole.write()
    return whole


def table(term: Term, args: Namespace) -> int:
    print(joined(term, args.roster).text())
    print(f"\n{term.top}/index.html\n{term.top}/term.csv")
    return 0


def export_all(term: Term, args: Namespace, system: str) -> int:
    if system not in course_systems.SYSTEMS:
        raise Bad(f"term export {system}: there are "
                  + ", ".join(course_systems.SYSTEMS))
    whole = joined(term, args.roster)
    for each in graded(term.deadlines):
        export.export(each.out, each.number, system)
    totals = whole.totals()
    if whole.open or not totals.scored:
        print("the total is exported when all deadlines are graded"
              + "".join(f"; lab {name} is not" for name in whole.open))
    elif system == "moodle" and not args.roster:
        print("for the total, give its assignment's worksheet with --roster")
    else:
        print(*course_systems.fill(system, str(term.top), totals, args.column))
        export.say_missing(totals)
    return 0


def gradescope(term: Term, args: Namespace, name: str) -> int:
    deadline = term.deadline(name)
    path = f"{term.top}/handouts/gradescope-lab{name}.zip"
    write_whole(path, publish.autograder(
        deadline, editions.current(term, deadline.lab)))
    print(path)
    return 0


def site(term: Term, args: Namespace) -> int:
    handed_out = [editions.current(term, lab) for lab in term.labs.values()
                  if editions.history(term, lab.name)]
    if not handed_out:
        raise Bad("the site shows what was handed out, and nothing was yet")
    for edition in handed_out:
        edition.told = publish.announcement(term, edition)
    print(publish.site(term, handed_out))
    return 0


# The function, its words, and which of OPTIONS it takes.
ACTIONS: dict[str, tuple[Callable[..., int], str, str]] = {
    "new": (new, "DIR", ""), "check": (check, "", ""),
    "tests": (tests, "LAB [FILE]", ""), "handout": (handout, "LAB", "upgrade"),
    "correct": (correct, "LAB", "upgrade dry-run memory search"),
    "table": (table, "", "roster"),
    "export": (export_all, "WHAT", "roster column"),
    "gradescope": (gradescope, "LAB", ""), "site": (site, "", "")}
OPTIONS = ("upgrade", "dry-run", "roster", "column", "memory", "search")


def run(args: Namespace) -> int:
    if args.what not in ACTIONS:
        raise Bad(f"term {args.what}: there are {', '.join(ACTIONS)}")
    action, words, options = ACTIONS[args.what]
    if not 0 <= len(words.split()) - len(args.words) <= words.count("["):
        raise Bad(f"type grading/grade term {args.what} {words}".rstrip())
    for option in OPTIONS:
        if getattr(args, option.replace("-", "_")) and option not in options:
            raise Bad(f"term {args.what} does not take --{option}")
    if action is new:
        return new(*args.words)
    term = term_of(args)
    assert term is not None
    with lock(term):
        return action(term, args, *args.words)
