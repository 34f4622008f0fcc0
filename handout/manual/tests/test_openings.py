"""Runs "Try it first" of the assignments in their handouts: make test-manual

A line that begins with "$ " is a command. Each other line of the block must be in
the output; "..." stands for any text. With FULL=1, all assignments run.
"""
import re
import subprocess

import pytest

from grading.support import suites, workbench
from handout import assignments, labs, tree
from handout.manual.tests import FULL

LIMIT_S = 900  # includes a build
QUICK = ["1", "2"]
OPENING = re.compile(r"(?ms)^## Try it first$(.*?)^## ")


def session_of(name):
    """The indented lines of an assignment's opening; none if it has no opening."""
    number, variant = assignments.NAMES[name]
    folder = labs.LABS[int(number)].folder
    opening = OPENING.search(tree.whole_text(f"{folder}/{variant}/{tree.ASSIGNMENT}"))
    return re.findall(r"(?m)^    (.*)", opening[1]) if opening else []


ALL = [name for name in assignments.NAMES if session_of(name)]


def not_printed(shown, output):
    missing = []
    for line in shown:
        pattern = ".*".join(map(re.escape, line.split("...")))
        if not re.search(f"(?m)^{pattern}$", output):
            missing.append(line)
    return missing


def test_shown_output_is_compared_by_whole_lines():
    shown = ["...", "a ... c", "a b", "d.", "d!"]
    assert not_printed(shown, "a b c\nd!\n") == ["a b", "d."]


@pytest.mark.slow
@pytest.mark.manual
@pytest.mark.parametrize("name", ALL if FULL else QUICK)
def test_an_assignments_opening_session_runs_as_shown(name, scratch):
    session = session_of(name)
    commands = [line[2:] for line in session if line.startswith("$ ")]
    shown = [line for line in session if not line.startswith("$ ")]
    assert commands and shown

    subprocess.run(["handout/cut"], env=suites.environment(LAB=name), check=True)
    handout = f"{scratch}/Ann's lab"
    workbench.copy(f"build/handout/lab{name}", handout)
    # A server that is left running keeps the shell in `wait` until the limit.
    script = "\n".join([*commands, "wait"])
    run = subprocess.run(
        suites.dying_with_us(["timeout", str(LIMIT_S), "bash", "-c", script]),
        cwd=handout,
        env=suites.environment(),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    print(run.stdout[-3000:])
    assert run.returncode == 0
    assert not_printed(shown, run.stdout) == []
