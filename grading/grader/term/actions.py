"""`grade term ...`: creates a term, and hands out and corrects its labs."""
import contextlib
import datetime
import os
from argparse import Namespace
from collections.abc import Callable, Iterator
from pathlib import Path

from grading.grader.base import terminal
from grading.grader.base.errors import Fatal
from grading.grader.formats import datetimes, term_settings
from grading.grader.formats.term_settings import FILE, Term, nearest
from grading.grader.intake.lab_releases import TOP
from grading.grader.judging.trees import write_whole
from grading.grader.records import grading_dir, results
from grading.grader.sandbox import solutions
from grading.grader.scoring import class_scores, lateness, manual_items
from grading.grader.term import correction, editions, grades, publish, scheme
from grading.grader.term.editions import Edition
from grading.grader.term.grades import COMMAND
from grading.support import record
from handout import assignments


def term_of(args: Namespace) -> Term | None:
    """Finds the term from --term, --out or the working directory."""
    term = term_settings.around(args.term or getattr(args, "out", "") or ".")
    if term is None and (args.term or args.action == "term"):
        raise Fatal(
            f"there is no {FILE} in {args.term or 'this directory'}: "
            "name the term with --term, or create one with "
            "grading/grade term new DIR"
        )
    if term:
        solutions.private.append(str(term.top))
        check_files(term)
    return term


def check_readable(path: str, depth: int) -> None:
    """Raises for an unreadable directory, which glob() treats as empty."""
    with contextlib.suppress(FileNotFoundError), os.scandir(f"{path}/.") as it:
        for entry in it:
            if depth and entry.is_dir():
                check_readable(f"{path}/{entry.name}", depth - 1)


def check_files(term: Term) -> None:
    """Refuses files that contradict the settings, or that nothing reads."""
    outs = [each.out for each in term.deadlines]
    for directory in (*editions.KINDS, "grades", *(f"{out}/students" for out in outs)):
        check_readable(str(term.top / directory), 1)
    for path in term.top.glob("grades/*/students"):
        if str(path.parent) not in outs:
            free = [
                f"lab{each.name}"
                for each in term.deadlines
                if each.number in results.labs(str(path.parent))
                and not results.any_in(each.out)
            ]
            raise Fatal(
                f"{path.parent} has results, but no deadline in "
                f"{term.path}: rename it, or move it out of the term"
                + nearest(path.parent.name, free)
            )
    for name in class_scores.FILES:
        if name != "roster.csv" and (term.top / name).exists():
            raise Fatal(
                f"{term.top / name} belongs in the directory of a "
                "deadline, below grades/"
            )
    for each in term.deadlines:
        lateness.read(f"{each.out}/late.csv", each)
        manual_items.read(each.out, each)


@contextlib.contextmanager
def locked(term: Term, name: str) -> Iterator[None]:
    """Locks the lab's grade directories, so tests cannot change mid-run."""
    with contextlib.ExitStack() as locks:
        for each in term.deadlines_of(term.lab(name)):
            locks.enter_context(grading_dir.lock(each.out))
        yield


# --- grade term ... ----------------------------------------------------------


def copy_settings(old: str, top: Path) -> None:
    """Copies an earlier term's settings and tests, but no grades."""
    source = Path(old).resolve()
    if not (source / FILE).is_file():
        raise Fatal(f"--from {old}: there is no {FILE} in it")
    for kind in editions.KINDS:
        check_readable(str(source / kind), 1)
    files = {
        path.relative_to(source): path.read_bytes()
        for path in (
            *(
                path
                for kind in editions.KINDS
                for path in (source / kind).rglob("[!.]*.[ch]")
            ),
            source / FILE,
        )
    }
    make_private(top)
    for path, data in files.items():  # course.toml last: it marks a term
        write_whole(str(top / path), data)
    print(
        f"change the name and the dates in {top / FILE}, then run in that "
        f"directory: {COMMAND} term check"
    )


def make_private(top: Path) -> None:
    top.mkdir(parents=True, exist_ok=True)
    top.chmod(0o700)  # it will have solutions and grades


def new(directory: str, old: str | None) -> int:
    top = Path(directory).resolve()
    if top.is_relative_to(os.path.realpath(TOP)):
        raise Fatal(f"{directory}: a term must be outside the course's tree")
    if any(not path.name.startswith((".git", FILE + ".")) for path in top.glob("*")):
        raise Fatal(f"{directory} is not empty: name a new directory")
    if old:
        copy_settings(old, top)
        return 0
    make_private(top)
    text = Path(__file__).with_name("template.toml").read_text("utf-8")
    for name, value in {
        "COMMAND": COMMAND,
        "ASSIGNMENTS": ", ".join(n for n in assignments.NAMES if n != "0"),
        "DUE": str(datetime.date.today() + datetime.timedelta(weeks=4)),
    }.items():
        text = text.replace(f"@{name}@", value)
    write_whole(str(top / FILE), text.encode())
    print(f"edit {top / FILE}, then run there: {COMMAND} term check")
    return 0


def drafted(term: Term, name: str, upgrade: bool = False) -> Edition:
    edition = editions.draft(term, term.lab(name), upgrade)
    edition.told = publish.announcement(term, edition)
    if edition.release not in [each.release for each in editions.history(term, name)]:
        editions.try_on_reference(term, edition)
    return edition


def describe(term: Term, edition: Edition) -> None:
    for each in term.deadlines_of(term.labs[edition.name]):
        terminal.say(
            f"lab {each.name}: due {datetimes.said(each.due)}; parts "
            f"{', '.join(publish.parts_of(each, edition))}; weight "
            f"{each.weight:g}; points {publish.worth(each, edition)}"
        )


def conclude(term: Term) -> None:
    """Announces changed grades, and published files that are out of date."""
    grades.refresh(term)
    terminal.say(
        *(
            f"{path} is out of date: run {COMMAND} term {words}"
            for path, words in publish.stale(term)
        )
    )


def check(term: Term, args: Namespace) -> int:
    for edition in [drafted(term, name) for name in term.labs]:
        describe(term, edition)
        last = editions.history(term, edition.name)[-1:]
        if not last:
            print(f"  not handed out: {COMMAND} term handout {edition.name}")
        elif last != [edition]:
            print(
                "  changed since it was handed out: "
                f"{COMMAND} term correct {edition.name}"
            )
        elif edition.course != editions.installed():
            print(
                "  handed out with another release of the course, which is "
                "still used for grading"
            )
    terminal.say(" ".join(term.late.sentences()) or "Late work loses no points.")
    conclude(term)
    return 0


def tests(term: Term, args: Namespace, name: str, file: str = "") -> int:
    edition = editions.draft(term, term.lab(name))
    if file:
        lab = editions.unchanged(term, edition)
        given, copy = editions.test_files(lab), f"{term.top}/tests/{name}/"
        if file not in given:
            raise Fatal(f"lab {name} has no {file}" + nearest(file, given))
        if os.path.exists(copy + file):
            raise Fatal(f"{copy}{file} already exists")
        write_whole(copy + file, lab.read(given[file]))
        print(f"{copy}{file} now replaces the course's file")
        return 0
    rows = []
    for test in sorted(
        edition.tests, key=lambda test: edition.parts.index(test["part"])
    ):
        points = edition.points[test["title"]]
        if points or test["points"]:
            shown = "drop" if points == scheme.DROPPED else points
            rows.append(
                terminal.Row(
                    os.path.basename(test["program"]) + ".c",
                    [test["part"], str(shown)],
                    test["title"] + " (hidden)" * test["hidden"],
                )
            )
    print(
        *terminal.table(terminal.Row("file", ["part", "points"], "test"), rows),
        sep="\n",
    )
    return 0


def hand_out(term: Term, edition: Edition) -> None:
    """Records this version of the lab first, so each handout has a record."""
    known = editions.history(term, edition.name)
    packed = publish.handout(term, edition, len(known) + ([edition] != known[-1:]))
    editions.save(term, edition)
    path = f"{term.top}/handouts/lab{edition.name}.tar.gz"
    write_whole(path, packed)
    describe(term, edition)
    print(path)
    if editions.history(term, edition.name)[1:]:
        print(
            "students with an earlier handout run: make update "
            f"FROM=../lab{edition.name}.tar.gz"
        )


def handout(term: Term, args: Namespace, name: str) -> int:
    edition = drafted(term, name, args.upgrade)
    if any(
        correction.outdated(each, edition) for each in term.deadlines_of(term.lab(name))
    ):
        raise Fatal(
            f"lab {name} was graded with other tests or points: run "
            f"grading/grade term correct {name}" + " --upgrade" * args.upgrade
        )
    hand_out(term, edition)
    conclude(term)
    return 0


def correct(term: Term, args: Namespace, name: str) -> int:
    edition = drafted(term, name, args.upgrade)
    chosen = correction.chosen(term, edition, args)
    stale = correction.check_overrides(term, edition)
    if not args.dry_run:
        hand_out(term, edition)
    status = max(
        correction.regrade(each, edition, args, chosen)
        for each in term.deadlines_of(term.lab(name))
    )
    terminal.say(*stale)
    if args.dry_run:
        describe(term, edition)
        print("this was a dry run: no grade and no handout has changed")
    else:
        conclude(term)
    return status


def gradescope(term: Term, args: Namespace, name: str) -> int:
    deadline = term.deadline(name)
    path = f"{term.top}/handouts/gradescope-lab{name}.zip"
    write_whole(
        path, publish.autograder(deadline, editions.current(term, deadline.lab))
    )
    publish.note(term, f"gradescope {name}")
    print(path)
    conclude(term)
    return 0


def site(term: Term, args: Namespace) -> int:
    handed_out = [
        editions.current(term, lab)
        for lab in term.labs.values()
        if editions.history(term, lab.name)
    ]
    if not handed_out:
        raise Fatal("the site would be empty: no lab has been handed out yet")
    for edition in handed_out:
        edition.told = publish.announcement(term, edition)
    with record.waiting_lock(f"{term.top}/record/site.lock"):
        print(publish.site(term, handed_out))
        publish.note(term, "site")
    conclude(term)
    return 0


# Each action's function, its arguments, and the OPTIONS that it accepts.
ACTIONS: dict[str, tuple[Callable[..., int], str, str]] = {
    "new": (new, "DIR", "from"),
    "check": (check, "", ""),
    "tests": (tests, "LAB [FILE]", ""),
    "handout": (handout, "LAB", "upgrade"),
    "correct": (correct, "LAB", "upgrade dry-run memory search"),
    "table": (grades.table, "", "roster"),
    "export": (grades.export_all, "WHAT", "roster column"),
    "gradescope": (gradescope, "LAB", ""),
    "site": (site, "", ""),
}
OPTIONS = ("upgrade", "dry-run", "roster", "column", "memory", "search", "from")


def run(args: Namespace) -> int:
    if args.what not in ACTIONS:
        raise Fatal(f"term {args.what}: choose from {', '.join(ACTIONS)}")
    action, words, options = ACTIONS[args.what]
    if not 0 <= len(words.split()) - len(args.words) <= words.count("["):
        raise Fatal(f"usage: grading/grade term {args.what} {words}".rstrip())
    for option in OPTIONS:
        if getattr(args, option.replace("-", "_")) and option not in options:
            raise Fatal(f"term {args.what} does not take --{option}")
    if action is new:
        return new(args.words[0], getattr(args, "from"))
    term = term_of(args)
    assert term is not None
    with locked(term, args.words[0]) if action in (
        handout,
        correct,
    ) else contextlib.nullcontext():
        return action(term, args, *args.words)
