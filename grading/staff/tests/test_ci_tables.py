"""Tests that the tables of steps leave no check out."""
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from grading.staff.ci import steps
from handout.manual.tests import command_rules as manual


def entry_point(command):
    """The make target or the script that a command runs."""
    words = [w for w in shlex.split(command) if w != "env" and "=" not in w]
    return " ".join(words[:2]) if words[0] == "make" else words[0]


ON_A_BARE_SYSTEM = {
    f"make {goal}"
    for step in steps.CHANGE
    for goal in re.findall(r"make test-debian GOALS=(\w+)$", step.command)
}
IN_CI = {entry_point(step.command) for step in steps.CHANGE} | ON_A_BARE_SYSTEM


def test_ci_types_the_readmes_demo_and_test_on_a_bare_system():
    without_lab = re.findall(r"(?m)^    (make \w+) +#", Path("README.md").read_text())
    assert set(without_lab) == ON_A_BARE_SYSTEM


@pytest.mark.parametrize("target", ["valgrind", "coverage"])
def test_the_release_check_runs_the_readmes_command_whole(target):
    command = re.search(rf"make {target} LAB=\d", Path("README.md").read_text())[0]
    assert f"{command} SEED=1" in [step.command for step in steps.SLOW]


def test_each_slow_check_has_a_form_in_ci():
    slow = steps.SLOW + steps.THOROUGH + steps.EXPLORING
    assert {entry_point(step.command) for step in slow} - IN_CI == set()


def test_ci_runs_the_commands_that_the_manual_leaves_to_it():
    left = {
        entry_point(command)
        for page, commands in manual.PAGES.items()
        for command in commands
        if manual.rule_of(page, command)[0] == "step"
    }
    assert left and left - IN_CI == set()


@pytest.mark.parametrize("table", [steps.CHANGE, steps.NIGHT], ids=["ci", "night"])
def test_names_are_unique_since_they_name_logs(table):
    names = [step.name for step in table + steps.SLOW]
    assert sorted(names) == sorted(set(names))


def test_make_accepts_the_variables_of_each_step():
    calls = set()
    for step in steps.CHANGE + steps.SLOW + steps.NIGHT:
        words = shlex.split(step.command)
        if "make" in words:
            target, *settings = words[words.index("make") + 1 :]
            calls.add((target, *(word.partition("=")[0] for word in settings)))
    assert calls
    for call in sorted(calls):
        assert subprocess.check_output(["grading/make/options", *call]) == b""
