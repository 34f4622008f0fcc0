"""Runs the examples of the lecture notes: make test-manual T=notes

An example is a `console` block: a call of `linear`, the history that it reads,
and its output, in which "..." stands for any text. An indented `make show` is an
example too, and runs with the reference solution.
"""
import doctest
import re
import subprocess

import pytest

from grading.staff.tests import exercises
from grading.support import suites

EXAMPLE = re.compile(r"(?s)\$ build/debug/bin/linear (.*?\nEND\n)(.+)")
BLOCKS = [
    pytest.param(block, id=page)
    for page in exercises.PAGES
    for block in re.findall(r"(?ms)^```console\n(.*?)^```", exercises.background(page))
]
SIMULATIONS = [
    pytest.param(command, id=page)
    for page in exercises.PAGES
    for command in re.findall(r"(?m)^    (make show .*)", exercises.background(page))
]


@pytest.mark.slow
@pytest.mark.manual
@pytest.mark.parametrize("block", BLOCKS)
def test_an_example_prints_what_the_page_shows(block):
    example = EXAMPLE.fullmatch(block)
    assert example, "this test can run only `linear` on a here-document"
    arguments, shown = example.groups()
    command = ["sh", "-c", f'"$0" {arguments}', exercises.linear()]
    run = subprocess.run(command, capture_output=True, text=True, check=False)
    assert not run.stderr
    assert doctest.OutputChecker().check_output(shown, run.stdout, doctest.ELLIPSIS)


@pytest.mark.slow
@pytest.mark.manual
@pytest.mark.parametrize("command", SIMULATIONS)
def test_a_simulation_is_drawn(command):
    output = subprocess.check_output(
        command, shell=True, env=suites.environment(), text=True
    )
    assert re.search(r"the run passes: \S+/page.html", output)
