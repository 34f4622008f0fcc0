"""`grade term ...`: creates a term, and hands out and corrects its labs."""
import contextlib
import datetime
import os
from argparse import Namespace
from collections.abc import Callable, Iterator
from pathlib import Path

from grading.commands import next_step
from grading.commands.term import (
    correction,
    editions,
    grades,
    own_files,
    own_page,
    publish,
    scheme,
)
from grading.commands.term import upgrade as upgrades
from grading.commands.term import website, weights
from grading.commands.term.editions import Edition
from grading.commands.usage import COMMAND
from grading.formats import datetimes
from grading.gradebook.ledger import late_file, point_files, term_ledger
from grading.gradebook.records import attempts, grading_dir
from grading.gradebook.scoring.points import format_number
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.term_settings import FILE, Term, nearest_hint
from grading.grader.intake.lab_releases import TOP
from grading.grader.sandbox import solutions
from grading.results import results
from grading.support import record, terminal
from grading.support.errors import Fatal
from grading.support.storage import write_whole
from handout import assignments


def term_of(args: Namespace) -> Term | None:
    """Returns the term that contains --term, --out or the working directory. Without a
    term, returns None, or raises Fatal if the command needs one."""
    out = getattr(args, "out", "")  # not every command has this option
    term = term_settings.find_term(args.term or out or ".")
    if term is None and (args.term or args.action == "term"):
        raise Fatal(
            f"there is no {FILE} in {args.term or 'this directory'}: "
            "name the term with --term, or create one with "
            "grading/grade term new DIR"
        )
    if term:
        solutions.private.append(str(term.directory))
        check_files(term)
    return term


def check_readable(path: str, depth: int) -> None:
    """Raises OSError if `path`, or a directory up to `depth` levels below it, is
    unreadable. glob() would silently treat such a directory as empty."""
    with contextlib.suppress(FileNotFoundError), os.scandir(f"{path}/.") as entries:
        for entry in entries:
            if depth > 0 and entry.is_dir():
                check_readable(f"{path}/{entry.name}", depth - 1)


def check_has_deadline(term: Term, directory: Path) -> None:
    """Refuses a directory of results that belongs to no deadline."""
    if any(deadline.directory == str(directory) for deadline in term.deadlines):
        return
    if not attempts.graded_labs(str(directory)):
        return  # all were withdrawn
    ungraded = [
        f"lab{deadline.name}"
        for deadline in term.deadlines
        if deadline.lab_number in results.labs(str(directory))
        and not results.any_in(deadline.directory)
    ]
    raise Fatal(
        f"{directory} has results, but no deadline in {term.path}: "
        "rename it, or move it out of the term" + nearest_hint(directory.name, ungraded)
    )


def check_files(term: Term) -> None:
    """Refuses files that contradict the settings, or that nothing reads."""
    result_directories = [
        f"{deadline.directory}/students" for deadline in term.deadlines
    ]
    for directory in (*editions.KINDS, "grades", *result_directories):
        check_readable(str(term.directory / directory), 1)
    for path in term.directory.glob("grades/*/students"):
        check_has_deadline(term, path.parent)
    for name in term_ledger.INSTRUCTOR_FILES:
        if name != "roster.csv" and (term.directory / name).exists():
            raise Fatal(
                f"{term.directory / name} belongs in the directory of a "
                "deadline, below grades/"
            )
    for deadline in term.deadlines:
        # Reading these files raises Fatal if they have errors.
        late_file.read(f"{deadline.directory}/late.csv", deadline)
        point_files.read_manual(deadline.directory, deadline)


@contextlib.contextmanager
def locked(term: Term, name: str) -> Iterator[None]:
    """Locks the lab's grade directories, so tests cannot change mid-run."""
    with contextlib.ExitStack() as locks:
        for deadline in term.deadlines_of(term.lab(name)):
            locks.enter_context(grading_dir.lock_for_grading(deadline.directory))
        yield


# --- grade term ... ----------------------------------------------------------


def copy_settings(old: str, top: Path) -> None:
    """Copies an earlier term's settings, home page, public files and tests."""
    source = Path(old).resolve()
    if not (source / FILE).is_file():
        raise Fatal(f"--from {old}: there is no {FILE} in it")
    for kind in editions.KINDS:
        check_readable(str(source / kind), 1)
    # course.toml is written last, since it marks the directory as a term.
    paths = [*editions.own_paths(source), source / FILE]
    files = {path.relative_to(source): path.read_bytes() for path in paths}
    old_page = source / own_page.FILE
    page = old_page.read_bytes() if old_page.exists() else own_page.template()
    attachments = {Path(path): data for path, data in own_files.read(source).items()}
    create(top, {Path(own_page.FILE): page, **attachments, **files})
    print(
        f"change the name and the dates in {top / FILE}, update {own_page.FILE}, "
        f"then run in that directory: {COMMAND} term check"
    )


def create(top: Path, files: dict[Path, bytes]) -> None:
    """Creates the term's directory with these files. After a failure it removes the
    files again, so that the command can be repeated."""
    top.mkdir(parents=True, exist_ok=True)
    top.chmod(0o700)  # it will have solutions and grades
    try:
        for path, data in files.items():
            write_whole(str(top / path), data)
    except BaseException:
        for path in files:
            with contextlib.suppress(OSError):  # a directory goes with its last file
                (top / path).unlink(missing_ok=True)
                for directory in path.parents[:-1]:
                    (top / directory).rmdir()
        raise


def new(directory: str, old: str | None) -> int:
    """Runs `grade term new`. `old` is the term to copy (--from), or None."""
    top = Path(directory).resolve()
    if top.is_relative_to(os.path.realpath(TOP)):
        raise Fatal(f"{directory}: a term must be outside the course's tree")
    if any(not path.name.startswith((".git", FILE + ".")) for path in top.glob("*")):
        raise Fatal(f"{directory} is not empty: name a new directory")
    if old:
        copy_settings(old, top)
        return 0
    text = Path(__file__).with_name("template.toml").read_text("utf-8")
    placeholders = {
        "COMMAND": COMMAND,
        "ASSIGNMENTS": ", ".join(name for name in assignments.NAMES if name != "0"),
        "TODAY": str(datetime.date.today()),
        "DUE": str(datetime.date.today() + datetime.timedelta(weeks=4)),
    }
    for name, value in placeholders.items():
        text = text.replace(f"@{name}@", value)
    create(top, {Path(FILE): text.encode(), Path(own_page.FILE): own_page.template()})
    print(
        f"edit {top / FILE} and {own_page.FILE}, then run there: {COMMAND} term check"
    )
    return 0


def drafted(term: Term, name: str, upgrade: bool = False) -> Edition:
    """Returns the edition that the term's files describe now. If that edition was never
    handed out, first runs the instructor's tests on the reference solution."""
    edition = editions.draft(term, term.lab(name), upgrade)
    edition.told = publish.announcement(term, edition)
    handed_out = [earlier.release for earlier in editions.history(term, name)]
    if edition.release not in handed_out:
        editions.try_on_reference(term, edition)
    return edition


def describe(term: Term, edition: Edition) -> None:
    """Prints each deadline of a lab with its date, parts, weight and points."""
    for deadline in term.deadlines_of(term.labs[edition.name]):
        parts = ", ".join(publish.parts_of(deadline, edition))
        terminal.say(
            f"lab {deadline.name}: due {datetimes.said(deadline.due)}; parts {parts}; "
            f"weight {format_number(weights.of_deadline(deadline, edition))}; "
            f"points {publish.worth(deadline, edition)}"
        )


def announce_changes(term: Term) -> None:
    """Announces changed grades, and published files that are out of date."""
    grades.refresh(term)
    terminal.say(weights.warning(term))
    for path, words in publish.stale(term):
        terminal.say(f"{path} is out of date: run {COMMAND} term {words}")


def state_of(term: Term, draft: Edition) -> str:
    """Returns a line that says whether the lab was handed out in its present form, and
    with which version."""
    last = editions.latest(term, draft.name)
    if last is None:
        return f"not handed out: {COMMAND} term handout {draft.name}"
    if last != draft:
        return f"changed since it was handed out: {COMMAND} term correct {draft.name}"
    state = f"handed out with version {editions.version_of(term, last)}"
    if draft.course == editions.installed():
        return state
    return (
        f"{state}, which is still used for grading; to compare it with the installed "
        f"one: {COMMAND} term correct {draft.name} --upgrade --dry-run"
    )


def check(term: Term, args: Namespace) -> int:
    """Runs `grade term check`."""
    own_page.read(term)  # for its errors and warnings
    drafts = [drafted(term, name) for name in term.labs]
    for edition in drafts:
        describe(term, edition)
        print(f"  {state_of(term, edition)}")
    late_rules = term.late_rules.describe()
    if not term.late_rules.penalizes_lateness:
        late_rules.append("Late work loses no points here; Canvas may deduct.")
    terminal.say(" ".join(late_rules))
    announce_changes(term)
    return 0


def copy_test_file(term: Term, edition: Edition, file: str) -> None:
    """Copies one of the course's test files to the term, for editing."""
    lab = editions.unchanged(term, edition)
    given = editions.test_files(lab)
    if file not in given:
        raise Fatal(f"lab {edition.name} has no {file}" + nearest_hint(file, given))
    copy = f"{term.directory}/tests/{edition.name}/{file}"
    if os.path.exists(copy):
        raise Fatal(f"{copy} already exists")
    write_whole(copy, lab.read(given[file]))
    print(f"{copy} now replaces the course's file")


def row_of(test: scheme.Row, points: float) -> terminal.Row:
    file = os.path.basename(test["program"]) + ".c"
    cell = "drop" if points == scheme.DROPPED else str(points)
    title = test["title"]
    if test["hidden"]:
        title += " (hidden)"
    return terminal.Row(file, [test["part"], cell], title)


def print_tests(edition: Edition) -> None:
    """Lists the tests that have points in the course or in this term."""
    by_part = sorted(edition.tests, key=lambda test: edition.parts.index(test["part"]))
    rows = []
    for test in by_part:
        points = edition.points[test["title"]]
        if points or test["points"]:
            rows.append(row_of(test, points))
    head = terminal.Row("file", ["part", "points"], "test")
    print("\n".join(terminal.table(head, rows)))


def tests(term: Term, args: Namespace, name: str, file: str = "") -> int:
    """Runs `grade term tests`: lists a lab's tests, or copies `file` for editing."""
    edition = editions.draft(term, term.lab(name))
    if file:
        copy_test_file(term, edition, file)
    else:
        print_tests(edition)
    return 0


def hand_out(term: Term, edition: Edition) -> None:
    """Builds and writes a lab's handout. The edition is recorded before the file is
    written, so that no handout exists without a record."""
    known = editions.history(term, edition.name)
    is_recorded = bool(known) and known[-1] == edition
    number = len(known) if is_recorded else len(known) + 1
    packed = publish.handout(term, edition, number)
    editions.save(term, edition)
    path = str(publish.handout_path(term, edition))
    write_whole(path, packed)
    describe(term, edition)
    print(path)
    if number > 1:
        print(
            "students with an earlier handout run: make update "
            f"FROM=../lab{edition.name}.tar.gz"
        )


def handout(term: Term, args: Namespace, name: str) -> int:
    """Runs `grade term handout`."""
    edition = drafted(term, name, args.upgrade)
    deadlines = term.deadlines_of(term.lab(name))
    if any(correction.outdated(deadline, edition) for deadline in deadlines):
        command = f"grading/grade term correct {name}"
        if args.upgrade:
            command += " --upgrade"
        raise Fatal(f"lab {name} was graded with other tests or points: run {command}")
    hand_out(term, edition)
    announce_changes(term)
    return 0


def correct(term: Term, args: Namespace, name: str) -> int:
    """Runs `grade term correct`: hands out a lab again, and regrades its
    submissions."""
    edition = drafted(term, name, args.upgrade)
    last = editions.latest(term, name)
    if args.upgrade and args.dry_run and last is not None:
        print("\n".join(upgrades.describe(term, last, edition)), flush=True)
    chosen = correction.chosen(term, edition, args)
    warnings = correction.check_overrides(term, edition)
    if not args.dry_run:
        hand_out(term, edition)
    status = max(
        correction.regrade(deadline, edition, args, chosen)
        for deadline in term.deadlines_of(term.lab(name))
    )
    terminal.say(*warnings)
    if args.dry_run:
        describe(term, edition)
        print("this was a dry run: no grade and no handout has changed")
    else:
        announce_changes(term)
        for deadline in grades.graded(term.deadlines_of(term.lab(name))):
            next_step.after_report(deadline.directory, deadline.lab_number, deadline)
    return status


def gradescope(term: Term, args: Namespace, name: str) -> int:
    """Runs `grade term gradescope`: writes a deadline's autograder."""
    deadline = term.deadline(name)
    path = f"{term.directory}/handouts/gradescope-lab{name}.zip"
    write_whole(
        path, publish.autograder(deadline, editions.current(term, deadline.lab))
    )
    publish.note(term, f"gradescope {name}")
    print(path)
    announce_changes(term)
    return 0


def site(term: Term, args: Namespace) -> int:
    """Runs `grade term site`: builds the site with the labs that were handed out."""
    published = []
    for lab in term.labs.values():
        last = editions.latest(term, lab.name)
        if last is None:
            continue
        archive = publish.handout_path(term, last)
        if archive.exists():
            published.append(editions.current(term, lab))
        else:
            terminal.say(
                f"lab {lab.name} is left out, since {archive} is missing; to publish "
                f"it again, run {COMMAND} term handout {lab.name}"
            )
    (term.directory / "record").mkdir(exist_ok=True)
    with record.waiting_lock(f"{term.directory}/record/site.lock"):
        print(website.build(term, published))
        publish.note(term, "site")
    announce_changes(term)
    return 0


# The term's commands, by their names in commands/usage.py. Each function takes the
# term, the options and the operands, and returns the exit status.
ACTIONS: dict[str, Callable[..., int]] = {
    "check": check,
    "tests": tests,
    "handout": handout,
    "correct": correct,
    "table": grades.table,
    "export": grades.export_all,
    "gradescope": gradescope,
    "site": site,
}


def run(args: Namespace) -> int:
    """Runs a `grade term` command, and returns its exit status."""
    if args.term_command == "new":
        return new(args.directory, getattr(args, "from"))
    term = term_of(args)
    assert term is not None
    action = ACTIONS[args.term_command]
    if action in (handout, correct):
        with locked(term, args.assignment):
            return action(term, args, *args.operands)
    return action(term, args, *args.operands)
