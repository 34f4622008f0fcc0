"""Runs the commands of README.md, docs/ and `make help`: make test-manual

Each page gets a new clone, and a page for students a new handout, below a path
with a blank and an apostrophe. One shell runs its commands in order, as
commands.txt or learn.txt says. With FULL=1 in the environment, the slow ones run too,
and each page of docs/learn/ is repeated in a lab's directory.
Only the first page compiles everything: each clone inherits the last one's objects.
"""
import os
import re
import shlex
import subprocess
import tempfile

import pytest

from grading.support import record, suites, workbench
from handout.labs import TOP
from handout.manual.tests import FULL
from handout.manual.tests.command_rules import (
    HERE,
    LEARN,
    LEARN_RULES,
    PAGES,
    RULES,
    commands_in,
    rule_of,
)

LIMIT_S = 3600  # for a page
# Below build/. A page must link the programs that it starts itself.
INHERITED = ["gen", "debug", "release", "course"]
PROGRAMS = ["debug/bin", "release/bin"]
ALWAYS_IN_LAB = "docs/learn/stepping.md"  # also without FULL
ABOUT_LAB_1 = ["docs/learn/points.md", "docs/learn/testing.md"]  # the others: lab 0
PATH_FROM_TOP = re.compile(r"(?<=[ =])(?=(grading|build|lab1-mapreduce|\.\.)/)")
# Finds a helper of commands.sh, or a program, that looks at a command's result.
CHECKS_RESULT = re.compile(
    r"\b(says|prints|passes|draws|serves|replay|grep|cmp|test -)"
)


def from_lab(command):
    """Returns the command as it is typed in a lab's directory."""
    return PATH_FROM_TOP.sub("../", f" {command}").lstrip()


def planned(page, typed=str):
    """Pairs each command that runs in this mode with its script."""
    return [
        (typed(command), rule[2].replace("{}", typed(command)))
        for command in PAGES[page]
        for rule in [rule_of(page, command)]
        if rule[0] == "quick" or rule[0] == "slow" and FULL
    ]


def test_each_rule_is_about_a_command_of_the_manual():
    used = [rule_of(page, each) for page in PAGES for each in PAGES[page]]
    assert [
        rule
        for rule in RULES + LEARN_RULES
        if rule not in used
        or len(rule) != 3
        or rule[0] not in ("quick", "slow", "step", "never")
    ] == []


def test_each_command_for_students_has_its_result_checked():
    assert [
        command
        for page in PAGES
        for command in PAGES[page]
        for kind, _, script in [rule_of(page, command)]
        if page.startswith(LEARN)
        and kind != "never"
        and not CHECKS_RESULT.search(script)
    ] == []


def test_commands_are_found_in_order():
    assert list(
        commands_in(
            "`make\na b`, `make c`\n\n    cd 'x #1' \\\n      y  # why\n    a,b\n"
            "\n```\nint c\n```\n`A=1 linear d`"
        )
    ) == ["make a b", "cd 'x #1' y", "A=1 linear d"]


@pytest.fixture(scope="module")
def last_build():
    with tempfile.TemporaryDirectory(prefix="manual-") as path:
        yield path


def move_objects(source, target):
    for name in PROGRAMS:
        workbench.remove(f"{source}/{name}")
    for name in INHERITED:
        if os.path.exists(f"{source}/{name}"):
            os.makedirs(target, exist_ok=True)
            os.rename(f"{source}/{name}", f"{target}/{name}")


@pytest.mark.slow
@pytest.mark.manual
@pytest.mark.parametrize("page", filter(planned, PAGES))
def test_the_commands_of_a_page_work(page, scratch, last_build):
    os.chmod(scratch, 0o755)  # graded tests run as other users
    home = f"{scratch}/Ann's labs"
    subprocess.run([*record.GIT, "clone", "-q", TOP, f"{home}/course"], check=True)
    workbench.copy(TOP, f"{home}/course", record.sources(TOP))
    move_objects(last_build, f"{home}/course/build")
    script = [f". {shlex.quote(str(HERE))}/commands.sh || exit"]
    if page.startswith((LEARN, "help/students")):
        script.append("in_handout || exit")
    steps = planned(page)
    if page == ALWAYS_IN_LAB or page.startswith(LEARN) and FULL:
        enter = f"in_lab {'lab1-mapreduce' if page in ABOUT_LAB_1 else 'lab0-echo'}"
        steps += [(enter, enter), *planned(page, from_lab)]
    for command, form in steps:
        script.append(
            f'echo "$SECONDS s: $" {shlex.quote(command)}\n{{ {form}\n}} || exit'
        )
    assert (
        subprocess.call(
            suites.dying_with_us(
                ["timeout", "-k", "10", str(LIMIT_S), "bash", "-c", "\n".join(script)]
            ),
            cwd=f"{home}/course",
            stdin=subprocess.DEVNULL,
            env=suites.environment(
                HOME=home,
                PLAIN=f"{scratch}/plain",
                FULL="",
                XDG_CACHE_HOME="",
                CI_CACHE="",
            ),
        )
        == 0
    )
    assert set(os.listdir(scratch)) <= {
        "Ann's labs",
        "plain",
    }, "a path was split at its blank"
    assert subprocess.call(["pgrep", "-af", scratch]) == 1, "a process is left"
    move_objects(f"{home}/course/build", last_build)
