"""Tests which compiler the course finds, and what it does if there is none."""
import os
import subprocess
from pathlib import Path

import pytest

from grading.support import compiler

pytestmark = pytest.mark.slow

SCRIPT = str(compiler.SCRIPT)
GCC = """case "$*" in
*-dump*version*) echo {version} ;;
*-print-sysroot*) echo {root} ;;
*) exec {real} "$@" ;;
esac
"""
MICROMAMBA = """while [ "$1" != --prefix ]; do shift; done
echo "$*" >>"$0.calls"
mkdir -p "$2/bin" && [ -z "$BROKEN" ] &&
    ln -s "${0%/*}/conda-gcc" "$2/bin/$(uname -m)-conda-linux-gnu-gcc"
"""


class Machine:
    """Has the programs of /usr/bin, except compilers and installers."""

    def __init__(self, place):
        self.place, self.tools = place, place / "tools"
        self.path = f"{place}/first:{place}/second:{place}/system"
        (place / "system").mkdir()
        for name in os.listdir("/usr/bin"):
            if not any(word in name for word in ("gcc", "conda", "mamba", "apt-")):
                (place / "system" / name).symlink_to(f"/usr/bin/{name}")

    def add(self, name, script):
        path = self.place / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{script}")
        path.chmod(0o755)
        return str(path)

    def add_gcc(self, name, version, root=""):
        script = GCC.format(version=version, root=root, real=compiler.path())
        return self.add(name, script)

    def run(self, *words, **settings):
        env = {"PATH": self.path, "COURSE_TOOLS": str(self.tools), **settings}
        return subprocess.run(words, env=env, capture_output=True, text=True)

    def found(self, **settings):
        return self.run(SCRIPT, **settings).stdout.strip()

    def make(self, *words):
        target = f"{self.place}/build/debug/common/runtime/err.o"
        return self.run("make", f"BUILD={self.place}/build", target, *words)


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


@pytest.mark.parametrize("name", ["second/gcc", "first/gcc-16", "second/gcc-17"])
def test_an_older_gcc_is_passed_over(machine, name):
    old = machine.add_gcc("first/gcc", "12.2.0")
    new = machine.add_gcc(name, "17.1.0" if "17" in name else "16.1.0")
    assert machine.found() == machine.found(CC=old) == new


def test_a_gcc_that_cannot_see_the_systems_libraries_is_passed_over(machine):
    machine.add_gcc("first/gcc", "16.2.0", root="/conda/sysroot")
    system = machine.add_gcc("second/gcc", "16.1.0", root="/")
    assert machine.found() == system
    assert machine.found(COURSE_CONDA="/conda") == "gcc"


def test_without_a_compiler_make_stops_and_names_the_remedy(machine):
    machine.add_gcc("first/gcc", "12")
    done = machine.make()
    assert done.returncode == 2 and not (machine.place / "build").exists()
    assert "needs GCC 16 or later, and found none (gcc is version 12)" in done.stderr
    assert "micromamba" in done.stderr


@pytest.mark.parametrize("script", ["echo 15.2.0", "exit 1"], ids=["gcc 15", "clang"])
def test_another_compiler_on_the_command_line_is_refused(machine, script):
    machine.add_gcc("first/gcc", "16.1.0")
    other = machine.add("first/other", script)
    done = machine.make(f"CC={other}")
    assert done.returncode == 2 and f"CC={other} does not start GCC 16" in done.stderr


def test_gcc_is_installed_once_and_an_interrupted_installation_restarts(machine):
    machine.add_gcc("first/conda-gcc", "16.2.0")
    calls = Path(machine.add("first/micromamba", MICROMAMBA) + ".calls")
    broken = machine.run(SCRIPT, "ensure", BROKEN="1")
    assert broken.returncode == 2 and "micromamba failed" in broken.stderr
    done = machine.make()
    assert done.returncode == 0 and "err.o" in done.stdout, done.stderr
    assert machine.run(SCRIPT, "ensure").returncode == 0
    assert len(calls.read_text().splitlines()) == 2
    assert machine.found() == f"{machine.tools}/gcc-16/bin/gcc"


def test_a_change_of_compiler_rebuilds(machine):
    machine.add_gcc("first/gcc", "16.1.0")
    assert "err.o" in machine.make().stdout
    assert "err.o" not in machine.make().stdout
    machine.add_gcc("first/gcc", "16.2.0")
    assert "err.o" in machine.make().stdout
