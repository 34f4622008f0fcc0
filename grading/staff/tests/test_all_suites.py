"""Tests that a plain `make test` runs its three suites, and counts them together."""
import os
import re
import signal
import subprocess
import sys

import pytest

from grading.support import record
from handout.labs import TOP

# Stands in for grading/make/choose. A program is named for its finding.
CHOOSE = r"""#!/bin/sh
for rows; do :; done
for program in $3; do
    echo "$program" >>started
    case $program in
    broken) exit 2 ;;
    endless) : >meet && exec sleep 60 ;;
    esac
    echo '{"program": "p", "suite": "s", "name": "'"${program%:*}"'",' \
        '"finding": "'"${program#*:}"'"}' >>"$rows"
done
! grep -qv '"passed"' "$rows"
"""
PYTHON_TESTS = """
import pytest
def test_quick():
    open("started", "a").write("pytest\\n")
    assert %s, "the mistake in Python"
@pytest.mark.slow
def test_slow():
    assert False
@pytest.mark.skip
def test_skipped():
    pass
"""


def start(tree, labs, tools, python_passes=True):
    choose = tree / "grading/make/choose"
    choose.parent.mkdir(parents=True)
    choose.write_text(CHOOSE)
    choose.chmod(0o755)
    tests = tree / "grading/grader/tests"
    tests.mkdir(parents=True)
    (tests / "test_tools.py").write_text(PYTHON_TESTS % python_passes)
    (tests / "test_readers.py").write_text("assert False, 'this file is slow'")
    return subprocess.Popen(
        [sys.executable, "-B", f"{TOP}/grading/staff/all_suites.py"]
        + ["rows", labs, tools],
        cwd=tree,
        env={
            "PATH": os.environ["PATH"],
            "PYTHONPATH": TOP,
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
            "TMPDIR": str(tree),
        },
        stdout=subprocess.PIPE,
        text=True,
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    "labs, tools, python_passes, count",
    (
        ("a:passed a:passed b:passed", "c:passed", True, "4 passed, 0 failed"),
        ("a:passed a:crashed b:passed", "c:passed", True, "3 passed, 1 failed"),
        ("a:passed", "broken", True, "2 passed, 1 failed"),
        ("a:passed", "", True, "2 passed, 1 failed"),
        ("a:passed", "c:crashed", False, "1 passed, 2 failed"),
    ),
)
def test_each_suite_runs_and_counts(tmp_path, labs, tools, python_passes, count):
    with start(tmp_path, labs, tools, python_passes) as process:
        said = process.communicate()[0]
    assert said.endswith(f"\n{count}\n")
    assert process.returncode == (0 if count.endswith(" 0 failed") else 1)
    assert ("the mistake in Python" in said) != python_passes
    started = (tmp_path / "started").read_text().split()
    assert sorted(started) == sorted([*labs.split(), *tools.split(), "pytest"])
    assert started[: len(labs.split())] == labs.split()
    assert len(list(record.rows(tmp_path / "rows"))) == (labs + tools).count(":")


def test_a_compile_error_in_a_lab_ends_the_run(tmp_path):
    with start(tmp_path, "broken", "c:passed") as process:
        process.communicate()
    assert process.returncode == 2
    assert (tmp_path / "started").read_text() == "broken\n"


@pytest.mark.slow
def test_an_interrupt_ends_all_suites_and_leaves_no_file(tmp_path):
    os.mkfifo(tmp_path / "meet")
    with start(tmp_path, "a:passed", "endless") as process:
        (tmp_path / "meet").read_text()
        process.send_signal(signal.SIGINT)
        said = process.communicate(timeout=30)[0]  # the runner has this pipe too
    assert process.returncode == 130 and "all suites" not in said
    assert not list(tmp_path.glob("tools-*"))


def test_make_test_omits_only_slow_programs_of_the_tools(tmp_path):
    show = "$(foreach list,TESTS SLOW_TESTS WITH_TESTS,$(info $($(list))))$(error end)"
    (tmp_path / "show.mk").write_text(show)
    said = subprocess.run(
        ["make", "-f", "Makefile", "-f", tmp_path / "show.mk", "test"],
        env={"PATH": os.environ["PATH"]},
        capture_output=True,
        text=True,
    ).stdout
    every, slow, run = (
        set(re.findall(r"build/debug/tests/[\w/-]+", line))
        for line in said.splitlines()
    )
    assert slow and all("/tests/grading-" in program for program in slow)
    assert run == every - slow and slow < every
