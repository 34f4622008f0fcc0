"""Computes the answers of the oral questions from runs with their seeded bugs.

    make questions-check [LAB=2] [BUG='P1 P3']    compare them with runs/
    make questions-record [LAB=2] [BUG='P1 P3']   write them to runs/

Exit status: 0; 1, a question does not hold, or its stored answer is out of date;
2, an invalid LAB or BUG, or something does not build.
"""
import dataclasses
import difflib
import functools
import itertools
import os
import sys
import tempfile

from grading.commands.questions import catalog, work
from grading.commands.questions.catalog import Question, RecordedRun
from grading.grader.intake.lab_releases import Lab
from grading.staff.bugs import matching, tables
from grading.staff.questions import faults
from grading.staff.questions.bench import Bench, copy_checkout
from grading.support import suites
from grading.support.errors import Fatal
from grading.support.storage import write_changed
from handout import assignments

FAULTS_MAX = 2
CALM = "without faults"  # how the names of such scenarios begin


class Unfit(Exception):
    """The question does not hold; the message says why."""


@functools.cache
def bugs_of(table: str) -> dict[str, tables.Bug]:
    return {bug.id: bug for bug in tables.read(table)[0]}


def bug_of(question: Question) -> tables.Bug:
    if question.id not in bugs_of(question.table):
        raise Unfit(f"{question.table}.txt has no valid bug {question.id}")
    return bugs_of(question.table)[question.id]


@functools.cache
def lab_of(assignment: str) -> Lab:
    number, form = assignments.NAMES[assignment]
    return Lab(number, form=form)


def part_of(bug: tables.Bug, lab: Lab) -> str:
    """If the bug's entry names no part, its solution region does."""
    if bug.part in lab.parts:
        return str(bug.part)
    change = bug.changes[0]
    text = tables.text_of(change.path)
    line = matching.line_at(text, tables.find(bug, change, text).end)
    pieces = [piece for piece in lab.pieces.get(change.path, []) if piece.line <= line]
    parts = [piece.part for piece in pieces if piece.kind == "solution"]
    if not parts:
        raise Unfit("the bug is not in a solution region")
    return parts[-1]


def file_of(question: Question, lab: Lab) -> str:
    """Returns the file in which students write the question's function."""
    if not question.function:
        return ""
    near = bug_of(question).changes[0].path
    function = work.index_functions(lab.owned).find(question.function, near)
    solved = work.index_functions(lab.solved).find(question.function, near)
    if function is None or solved is None or not work.adds_to(solved, function):
        raise Unfit(f"students do not write a function {question.function}")
    return function.path


def change_of(bug: tables.Bug) -> list[str]:
    lines = []
    for change in bug.changes:
        diff = difflib.unified_diff(change.old, change.new, n=1, lineterm="")
        lines += [f"@@ {change.path}", *(x for x in list(diff)[2:] if x[:2] != "@@")]
    return lines


def about_bug(question: Question) -> RecordedRun:
    """Returns what needs no run."""
    bug, lab = bug_of(question), lab_of(question.assignment)
    file, part = file_of(question, lab), part_of(bug, lab)
    return RecordedRun(bug.title, bug.rule, part, file, change_of(bug), [], [], [])


def computed(bench: Bench, question: Question) -> RecordedRun:
    run = about_bug(question)
    bench.plant(bug_of(question))
    for scenario in sorted(bench.scenarios):
        if scenario.startswith(CALM) and not bench.replay(scenario, []).passed:
            raise Unfit(f'the bug needs no fault: "{scenario}" fails')
    chosen = bench.search(question.scenario)
    failed = bench.replay(question.scenario, chosen, drawn_for=question)
    if failed.passed:
        raise Unfit(f'the scenario "{question.scenario}" passes with the bug')
    correct = bench.replay(question.scenario, chosen, correct=True)
    if not correct.passed:
        raise Unfit(f"the run fails without the bug too: {correct.message}")
    if not failed.is_whole:
        raise Unfit("the run is too long: a node has lost its first events")
    run.faults = faults.of_run(failed.events)
    if not 1 <= len(run.faults) <= FAULTS_MAX:
        raise Unfit(f"expected one or two faults; got {run.faults}")
    run.seen = failed.message.splitlines()[:1]
    run.rows = failed.rows
    return run


def differences(stored: RecordedRun, now: RecordedRun) -> list[str]:
    """The diagram may differ: any change of a timeout moves its rows."""
    names = [
        field.name for field in dataclasses.fields(RecordedRun) if field.name != "rows"
    ]
    return [
        f"{name} was {getattr(stored, name)!r}, and is {getattr(now, name)!r}"
        for name in names
        if getattr(stored, name) != getattr(now, name)
    ]


def treat(bench: Bench, question: Question, writes: bool) -> bool:
    """Prints a line about the question. Returns whether it holds."""
    try:
        run = computed(bench, question)
        if writes:
            write_changed(str(question.path), catalog.encode_run(run))
        elif changed := differences(catalog.read_run(question), run):
            raise Unfit(f"out of date (make questions-record): {'; '.join(changed)}")
    except Unfit as why:
        print(f"{question.name:<18} FAILED: {why}", flush=True)
        return False
    print(f"{question.name:<18} {'; then '.join(run.faults)}", flush=True)
    return True


def selected() -> list[Question]:
    lab, ids = os.environ.get("LAB", ""), os.environ.get("BUG", "").split()
    questions = [
        question
        for question in catalog.all_questions()
        if lab in ("", question.assignment)
    ]
    if not questions:
        known = sorted(map(catalog.assignment_of, catalog.table_names()))
        raise Fatal(f"LAB={lab}: expected one of {', '.join(known)}")
    if unknown := set(ids) - {question.id for question in questions}:
        raise Fatal(f"BUG: there is no question about {', '.join(sorted(unknown))}")
    return [question for question in questions if question.id in ids or not ids]


def treat_all(questions: list[Question], writes: bool) -> int:
    """Returns the number of questions that do not hold."""
    failed = 0
    os.makedirs("build", exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="questions.", dir="build") as tree:
        copy_checkout(tree)
        for table, own in itertools.groupby(questions, lambda each: each.table):
            bench = Bench(table, os.path.abspath(tree))
            failed += sum(not treat(bench, question, writes) for question in own)
            bench.restore()
    return failed


def main() -> int:
    suites.end_on_signals()
    try:
        questions = selected()
        failed = treat_all(questions, writes=sys.argv[1:] == ["write"])
    except (Fatal, tables.BadBug) as error:
        print(f"questions: {error}", file=sys.stderr)
        return 2
    except suites.Ended as ended:
        return 128 + int(ended.args[0])
    print(f"{len(questions) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
