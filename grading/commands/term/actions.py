"""Runs the commands `grade term ...`, with which an instructor manages a term.

A term is a directory with the instructor's settings (course.toml), own tests, handouts
and grades. The usual order of the commands is:

    term new DIR       creates the directory (new_term.py)
    term check         checks the settings
    term handout LAB   writes a lab's handout
    term correct LAB   hands it out again and regrades, after a change of its tests
    term table         shows all grades (whole_term.py)

An *edition* is a lab with the term's tests and points, as it was handed out. A *draft*
is the edition that the term's files describe now. ACTIONS, at the end, maps each
command to its function.
"""
import contextlib
import os
from argparse import Namespace
from collections.abc import Callable, Iterator

from grading.commands import next_step, to_type
from grading.commands.term import (
    correction,
    course_sources,
    deadline_commands,
    drafts,
    edition_labs,
    editions,
    lab_directories,
    own_page,
    own_texts,
    products,
    publish,
    scheme,
    stored_grader,
    website,
    weights,
    whole_term,
)
from grading.commands.term.editions import Edition
from grading.commands.term.new_term import run_new
from grading.commands.term.opening import term_of
from grading.commands.term.upgrade import (
    describe_upgrade,
    hidden_changes,
    text_differences,
)
from grading.formats import datetimes
from grading.gradebook.records import grading_dir
from grading.gradebook.scoring.points import format_number
from grading.gradebook.settings.term_settings import Term
from grading.gradebook.settings.toml_table import nearest_hint
from grading.support import record, terminal
from grading.support.errors import Fatal
from grading.support.storage import write_whole


@contextlib.contextmanager
def lock_deadlines(term: Term, name: str) -> Iterator[None]:
    """Locks the lab's grade directories, so tests cannot change mid-run."""
    with contextlib.ExitStack() as locks:
        for deadline in term.deadlines_of(term.lab(name)):
            locks.enter_context(grading_dir.lock_for_grading(deadline.directory))
        yield


def checked_draft(term: Term, name: str, upgrade: bool = False) -> Edition:
    """Returns the edition that the term's files describe now. If that edition was never
    handed out, first runs the instructor's tests on the reference solution."""
    own = own_texts.read(term, name)
    edition = drafts.draft(term, term.lab(name), upgrade)
    edition.texts = own.checksum
    edition.told = publish.announcement(term, edition)  # the dates and rules, as text
    handed_out = [earlier.release for earlier in editions.history(term, name)]
    # A stored grader tries new tests itself, when it lists them for the draft.
    if edition.release not in handed_out and not stored_grader.is_needed(term, edition):
        with drafts.naming_own_files(term, edition):
            drafts.try_on_reference(term, edition)
    return edition


def print_deadlines(term: Term, edition: Edition) -> None:
    """Prints each deadline of a lab with its date, parts, weight and points."""
    for deadline in term.deadlines_of(term.labs[edition.name]):
        parts = ", ".join(publish.parts_of(deadline, edition))
        terminal.say(
            f"lab {deadline.name}: due {datetimes.said(deadline.due)}; parts {parts}; "
            f"weight {format_number(weights.of_deadline(deadline, edition))}; "
            f"points {publish.describe_points(deadline, edition)}"
        )


def announce_changes(term: Term) -> None:
    """Rewrites the reports whose grades have changed. Announces those grades, and the
    published files that are out of date."""
    deadline_commands.refresh_reports(term)
    for path, command in products.outdated_products(term):
        remedy = to_type.command(f"term {command}", term)
        terminal.say(f"{path} is out of date: run {remedy}")


def describe_state(term: Term, draft: Edition) -> str:
    """Returns a line that says whether the lab was handed out in its present form, and
    with which version."""
    last = editions.latest(term, draft.name)
    if last is None:
        return "not handed out: " + to_type.command(f"term handout {draft.name}", term)
    correct = f"term correct {draft.name}"
    changed = "changed since it was handed out: "
    if last.release != draft.release:
        return changed + to_type.command(correct, term)
    state = f"handed out with version {editions.version_of(term, last)}"
    if draft.course != course_sources.installed_checksum():
        state += (
            ", whose own grader tests it; to compare it with the installed version: "
            + to_type.command(f"{correct} --upgrade --dry-run", term)
        )
    if last != draft:  # texts and dates change no result
        state += f"\n  {changed}" + to_type.command(f"term handout {draft.name}", term)
    return state


def run_check(term: Term, args: Namespace) -> int:
    """Runs `grade term check`."""
    own_page.read(term)  # for its errors and warnings
    lab_directories.find(term, lab_directories.KNOWN_SOLUTIONS)
    checked_drafts = [checked_draft(term, name) for name in term.labs]
    for edition in checked_drafts:
        print_deadlines(term, edition)
        print(f"  {describe_state(term, edition)}")
    late_rules = term.late_rules.describe()
    if not term.late_rules.penalizes_lateness:
        late_rules.append("Late work loses no points here; Canvas may deduct.")
    terminal.say(" ".join(late_rules), *term.describe_late_exceptions())
    announce_changes(term)
    return 0


def copy_course_file(term: Term, edition: Edition, file: str) -> None:
    """Copies the assignment or one of the course's test files, for editing."""
    lab = edition_labs.original_lab(term, edition)
    course_files = edition_labs.test_files(lab)
    if file == own_texts.PAGE:
        copy = str(own_texts.path_of(term, edition.name, file))
        content = own_texts.course_page(lab).encode()
    elif file in course_files:
        copy = f"{term.directory}/tests/{edition.name}/{file}"
        content = lab.read(course_files[file])
    else:
        hint = nearest_hint(file, [*course_files, own_texts.PAGE])
        raise Fatal(f"lab {edition.name} has no {file}{hint}")
    if os.path.exists(copy):
        raise Fatal(f"{copy} already exists")
    write_whole(copy, content)
    print(f"{copy} now replaces the course's file")


def row_of_test(test: scheme.TestRow, points: float) -> terminal.Row:
    """Returns a test's row for `grade term tests`."""
    file = os.path.basename(test["program"]) + ".c"
    points_cell = "drop" if points == scheme.DROPPED else str(points)
    title = test["title"]
    if test["hidden"]:
        title += " (hidden)"
    return terminal.Row(file, [test["part"], points_cell], title)


def print_tests(edition: Edition) -> None:
    """Lists the tests that have points in the course or in this term."""
    by_part = sorted(edition.tests, key=lambda test: edition.parts.index(test["part"]))
    rows = []
    for test in by_part:
        points = edition.points[test["title"]]
        if points or test["points"]:
            rows.append(row_of_test(test, points))
    head = terminal.Row("file", ["part", "points"], "test")
    print("\n".join(terminal.table(head, rows)))


def run_tests(term: Term, args: Namespace, name: str, file: str = "") -> int:
    """Runs `grade term tests`: lists a lab's tests, or copies `file` for editing."""
    edition = drafts.draft(term, term.lab(name))
    if file:
        copy_course_file(term, edition, file)
    else:
        print_tests(edition)
    return 0


def hand_out(term: Term, edition: Edition) -> None:
    """Builds and writes a lab's handout. The edition is recorded before the file is
    written, so that no handout exists without a record."""
    recorded = editions.history(term, edition.name)
    is_recorded = bool(recorded) and recorded[-1] == edition
    edition_number = len(recorded)
    if not is_recorded:
        edition_number += 1
    packed = publish.build_handout(term, edition, edition_number)
    if recorded and recorded[-1].course != edition.course:
        terminal.say(*hidden_changes(term, recorded[-1], edition))
    editions.save(term, edition)
    path = str(publish.handout_path(term, edition))
    write_whole(path, packed)
    terminal.say(*text_differences(term, edition))
    print_deadlines(term, edition)
    print(path)
    if edition_number > 1:
        print(
            "students with an earlier handout run: make update "
            f"FROM=../lab{edition.name}.tar.gz"
        )


def run_handout(term: Term, args: Namespace, name: str) -> int:
    """Runs `grade term handout`."""
    edition = checked_draft(term, name, args.upgrade)
    deadlines = term.deadlines_of(term.lab(name))
    if any(correction.has_outdated_results(one, edition) for one in deadlines):
        command = to_type.command(f"term correct {name}", term)
        if args.upgrade:
            command += " --upgrade"
        raise Fatal(f"lab {name} was graded with other tests or points: run {command}")
    hand_out(term, edition)
    announce_changes(term)
    return 0


def run_correct(term: Term, args: Namespace, name: str) -> int:
    """Runs `grade term correct`: hands out a lab again, and regrades its
    submissions."""
    edition = checked_draft(term, name, args.upgrade)
    last = editions.latest(term, name)
    if args.upgrade and args.dry_run and last is not None:
        print("\n".join(describe_upgrade(term, last, edition)), flush=True)
    selected = correction.select_for_checks(term, edition, args)
    deadlines = term.deadlines_of(term.lab(name))
    maximums = [correction.check_overrides(deadline, edition) for deadline in deadlines]
    if not args.dry_run:
        hand_out(term, edition)
    status = max(
        correction.regrade_deadline(deadline, edition, args, selected, old_maximums)
        for deadline, old_maximums in zip(deadlines, maximums)
    )
    if args.dry_run:
        print_deadlines(term, edition)
        print("this was a dry run: no grade and no handout has changed")
    else:
        announce_changes(term)
        for deadline in deadline_commands.graded_deadlines(deadlines):
            next_step.after_report(deadline.directory, deadline.lab_number, deadline)
    return status


def run_gradescope(term: Term, args: Namespace, name: str) -> int:
    """Runs `grade term gradescope`: writes a deadline's autograder."""
    deadline = term.deadline(name)
    path = f"{term.directory}/handouts/gradescope-lab{name}.zip"
    write_whole(
        path, publish.build_autograder(deadline, editions.current(term, deadline.lab))
    )
    products.record_published(term, f"gradescope {name}")
    print(path)
    announce_changes(term)
    return 0


def run_site(term: Term, args: Namespace) -> int:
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
                "it again, run " + to_type.command(f"term handout {lab.name}", term)
            )
    (term.directory / "record").mkdir(exist_ok=True)
    with record.waiting_lock(f"{term.directory}/record/site.lock"):
        front_page = website.build(term, published)
        products.record_published(term, "site")
    for edition in published:
        terminal.say(*text_differences(term, edition))
    print(front_page)
    announce_changes(term)
    return 0


# The term's commands, by their names in commands/usage.py. Each function takes the
# term, the options and the operands, and returns the exit status.
ACTIONS: dict[str, Callable[..., int]] = {
    "check": run_check,
    "tests": run_tests,
    "handout": run_handout,
    "correct": run_correct,
    "table": whole_term.run_table,
    "export": whole_term.run_export,
    "gradescope": run_gradescope,
    "site": run_site,
}


def run(args: Namespace) -> int:
    """Runs a `grade term` command, and returns its exit status."""
    if args.term_command == "new":
        return run_new(args.directory, getattr(args, "from"), args.weeks)
    term = term_of(args)
    assert term is not None
    action = ACTIONS[args.term_command]
    if action in (run_handout, run_correct):
        with lock_deadlines(term, args.assignment):
            return action(term, args, *args.operands)
    return action(term, args, *args.operands)
