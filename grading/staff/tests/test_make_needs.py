"""Tests that make asks only for the packages and programs that a command uses."""
import os
import re
import subprocess
from pathlib import Path

import pytest

from grading.support import compiler, record, workbench

pytestmark = pytest.mark.slow

LONG = pytest.mark.long
LINT = "shellcheck clang-format clang-tidy-22 ctags flake8 black isort mypy"
STAFF = f"{LINT} clang-22 genhtml llvm-symbolizer-22 groff bible bwrap mkdocs chromium"


def make_without(commands, words, scratch):
    """Runs make as a user who lacks these commands, and cannot install them.
    Compiling fails at once. Returns the missing packages, and whether the
    build began."""
    tools = Path(scratch, "bin")
    tools.mkdir()
    fakes = {"id": "echo 1000", "sudo": "exit 1", "apt-cache": "exit 0"}
    for name in set(os.listdir("/usr/bin")) - {*commands.split(), *fakes}:
        (tools / name).symlink_to(f"/usr/bin/{name}")
    for name, script in fakes.items():
        (tools / name).write_text(f"#!/bin/sh\n{script}\n")
        (tools / name).chmod(0o755)
    build = Path(scratch, "build")
    run = subprocess.run(
        ["make", *words.split(), f"BUILD={build}", "CFLAGS=--no-such-option"],
        env={"PATH": str(tools), "CC": compiler.path()},
        capture_output=True,
        text=True,
    )
    assert run.returncode == 2
    missing = " ".join(re.findall(r"(?m)^Missing: (.*)", run.stderr))
    return missing, (build / "gen/release").exists()


@pytest.mark.parametrize(
    "words, also_absent",
    (
        ("test LAB=1 SIM=1", "python3 git gdb valgrind"),
        pytest.param("test LAB=1 T=apps", "python3 git gdb", marks=LONG),
        pytest.param("test LAB=3-raft", "git", marks=LONG),
        pytest.param("install", "", marks=LONG),
    ),
)
def test_a_build_begins_without_the_staffs_tools(words, also_absent, scratch):
    missing, began = make_without(f"{STAFF} {also_absent}", words, scratch)
    assert began and missing == ""


@pytest.mark.parametrize(
    "words, absent, wanted",
    (
        ("test LAB=1", STAFF, "bible-kjv"),
        pytest.param("test LAB=3-raft", "python3 cmp", "diffutils python3", marks=LONG),
        pytest.param("coverage LAB=0", STAFF, "lcov", marks=LONG),
        pytest.param("gdb LAB=0 T=call", "gdb", "gdb", marks=LONG),
        pytest.param("handout LAB=1", f"{STAFF} python3", "python3", marks=LONG),
        ("install", "python3", "python3"),
        ("dist", "git gcc gdb", "git"),
        ("grade-time", STAFF, "bubblewrap"),
        ("all fuzz demo", "llvm-symbolizer-22 bwrap", "llvm-22 bubblewrap"),
    ),
)
def test_missing_packages_are_named_first(words, absent, wanted, scratch):
    assert make_without(absent, words, scratch) == (wanted, False)


def test_each_need_is_a_mark_or_a_package():
    rows = Path("grading/make/deps.list").read_text().splitlines()
    known = {word for row in rows if row[:1].isalpha() for word in row.split()[:2]}
    show = "--eval=needs:; @echo $(foreach v,$(filter NEEDS.%,$(.VARIABLES)),$($v))"
    needs = subprocess.check_output(["make", show, "needs"], text=True)
    assert "bible-kjv" in needs and set(needs.split()) <= known


# --- T= ----------------------------------------------------------------------

PROGRAM = """#include <stdio.h>
#include <stdlib.h>
#include "common/runtime/world.h"
#include "grading/harness/check/unit.h"
const char *name_from_the_lab(void);
int main(int argc, char **argv)
{
    static int runs;
    runs++;
    char name[40];
    snprintf(name, sizeof name, "%%d servers agree", 5);
    const struct unit_test tests[] = {{"0", %s, NULL, 0}};
    return unit_main(argc, argv, "lab0", tests, 1);
}
"""
SOURCES = {
    "plain": PROGRAM % '"lost messages are retried"',
    "including": '#include "lab0-echo/tests/plain_test.c"\n',
    "computing": PROGRAM % "name",
    "simulated": PROGRAM
    % 'world_is_simulated() && runs == 1 ? "in virtual time" : "x"',
    "reading": PROGRAM % 'getenv("LAB_MORE") ? "one more" : "x"',
    "calling": PROGRAM % "name_from_the_lab()",  # cannot be listed
}


def test_t_builds_each_program_that_may_have_the_test(scratch):
    """The tree has only lab 0, with the programs of SOURCES as its tests."""
    unused = re.compile(r"lab[1-9]|docs/|grading/(staff|grader|gradebook)/|.*/tests/")
    workbench.copy(".", scratch, [p for p in record.sources() if not unused.match(p)])
    tests = Path(scratch, "lab0-echo/tests")
    tests.mkdir()
    for name, source in SOURCES.items():
        (tests / f"{name}_test.c").write_text(source)

    def picked(text, *words):
        """With -n, make prints what it would run."""
        lists = [f"build/debug/names/lab0-echo/{name}_test" for name in SOURCES]
        subprocess.run(["make", *lists, "WERROR="], cwd=scratch, check=True)
        command = ["make", "-n", "test", "LAB=0", f"T={text}", "WERROR=", *words]
        plan = subprocess.check_output(command, cwd=scratch, text=True)
        run = plan[plan.rindex("run-tests -j") :]
        return set(re.findall(r"/(\w+)_test\b", run)) - {"calling"}, "calling" in run

    assert picked("are retried") == ({"plain", "including"}, True)
    assert picked("lab0: lost messages are asked again")[0] == {"plain", "including"}
    assert picked("5 servers")[0] == {"computing"}
    assert picked("lab0 sim: in virtual")[0] == {"simulated"}
    assert picked("one more")[0] == set()
    assert picked("one more", "LAB_MORE=1")[0] == {"reading"}
    (tests / "plain_test.c").write_text(PROGRAM % '"5 servers crash"')
    assert picked("5 servers")[0] == {"computing", "plain", "including"}
