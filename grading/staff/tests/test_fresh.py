"""Tests `make test-debian`, with a directory that stands in for the bare system."""
import os
import re
import runpy
import subprocess
from pathlib import Path

import pytest

from grading.staff.systems import bare, first_commands
from grading.staff.systems.first_commands import Command
from grading.support.errors import Fatal
from handout.labs import TOP

# Stands in for the script `debian`. Commands get the user's name in WHO.
DEBIAN = """#!/bin/sh
root=$2/root
[ "$1" = run ] || { rm -rf "$root" && exec mkdir -p "$root/root" "$root/home/student"; }
case $6 in chown*) exit ;; esac
cd "$root/home/student" && WHO=$3 exec bash -c "$6"
"""
ASKS_FOR = (
    """[ -e ../{0} ] || {{ echo "    sudo sh -c 'echo \\$WHO >{0}'"; exit 2; }}"""
)


@pytest.fixture(scope="module")
def fresh():
    return runpy.run_path(f"{TOP}/grading/staff/fresh")


@pytest.fixture
def system(tmp_path, monkeypatch):
    """The current directory is a tiny tree."""
    script = tmp_path / "debian"
    script.write_text(DEBIAN)
    script.chmod(0o755)
    monkeypatch.setattr(bare, "DEBIAN", str(script))
    (tmp_path / "tree").mkdir()
    monkeypatch.chdir(tmp_path / "tree")
    Path("Makefile").touch()
    return bare.System(tmp_path, "bookworm", bare.STUDENT, shown=False)


def attempt(fresh, system, text, name="goal"):
    trial = fresh["Trial"](name, system.user, Command(name, text))
    return fresh["attempt"](trial, system)


def test_each_target_for_students_and_instructors_is_tried_first():
    listed = subprocess.check_output(["grading/make/help", "--all"], text=True)
    rows = re.findall(r"(?m)^  (.{18})", listed.partition("For maintainers")[0])
    targets = {target for row in rows for target in row.split()}
    tried = {
        command.name
        for command in first_commands.ALL
        if f"make {command.name}" in command.text
    }
    assert {"test", "demo"} < targets and targets == tried


def test_a_goal_counts_its_tests(fresh, system):
    assert attempt(fresh, system, "echo 7 passed, 0 failed") == (7, 0)
    assert attempt(fresh, system, "echo 7 passed, 0 failed; false") == (7, 1)
    assert attempt(fresh, system, "true") == (1, 0)


def test_a_silent_command_fails(fresh, system, monkeypatch, capsys):
    monkeypatch.setitem(fresh["attempt"].__globals__, "SILENCE_MAX_S", 0.1)
    assert attempt(fresh, system, "echo a; sleep 1; echo b") == (0, 1)
    assert "FAILED (silent for " in capsys.readouterr().out


def test_the_demo_must_print_what_the_readme_shows(fresh, system):
    Path("README.md").write_text("It ends so:\n```\na\n...\nc\n```\n")
    assert attempt(fresh, system, "echo a; echo b; echo c", "demo") == (1, 0)
    assert attempt(fresh, system, "echo a; echo b", "demo") == (0, 1)


def test_a_student_follows_the_advice_once(fresh, system):
    assert attempt(fresh, system, ASKS_FOR.format("gcc")) == (1, 0)
    assert (system.home / "gcc").read_text() == "root\n"
    twice = f"{ASKS_FOR.format('gcc')}; {ASKS_FOR.format('gdb')}"
    assert attempt(fresh, system, twice) == (0, 1)


def test_each_goal_gets_a_new_system_unless_it_is_kept(fresh, system, monkeypatch):
    assert attempt(fresh, system, "mkdir ../installed") == (1, 0)
    assert attempt(fresh, system, "mkdir ../installed") == (1, 0)
    monkeypatch.setenv("KEEP", "1")
    assert attempt(fresh, system, "rmdir ../installed") == (1, 0)


def test_the_clone_has_the_uncommitted_changes(system):
    Path("gone").touch()
    git = "git -c user.name=a -c user.email=a@example.org"
    subprocess.run(
        f"git init -q; git add .; {git} commit -qm a", shell=True, check=True
    )
    system.renew()
    system.bring_tree()
    os.rename("gone", "new")
    system.bring_tree()
    status = ["git", "-C", system.home / "course", "status", "--porcelain"]
    assert subprocess.check_output(status, text=True) == " D gone\n?? new\n"


def test_a_system_that_cannot_be_made_is_an_error(fresh, system, monkeypatch):
    monkeypatch.setattr(bare, "DEBIAN", "false")
    with pytest.raises(Fatal, match="no Debian could be made"):
        attempt(fresh, system, "true")
