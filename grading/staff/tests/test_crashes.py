"""Tests that a crash or a hang marks the student's line, however it was built.

The mistakes are in data/crashes/. A copy of lab 0 makes each one in a unit test,
in a server's process, and in a simulated server.
"""
import hashlib
import platform
import re
from pathlib import Path
from typing import Iterator, NamedTuple

import pytest

from grading.staff.tests.builders import copy_tree, rows_of, run, screen_of
from grading.support import workbench

pytestmark = pytest.mark.slow
DATA = Path(__file__).parent / "data/crashes"
SOURCE = (DATA / "mistakes.c.in").read_text().splitlines()
FILE = "lab0-echo/mistakes.c"
BUILDS = {
    "debug": ["VARIANT=debug"],
    "release-ubuntu-gcc": ["CC=grading/staff/systems/ubuntu-gcc", "VARIANT=release"],
}
PROGRAMS = {
    "unit": "mistakes_test",
    "nodes": "mistakes_cluster_test",
    "nodes sim": "mistakes_cluster_test-sim",
}
# What the failure must say of each mistake, as a regular expression.
WORDS = {
    "null_call": "a NULL function pointer was called",
    "wild_call": "an invalid function pointer was called",
    "data_call": "an invalid function pointer was called",
    "last_call": "a NULL function pointer was called",
    "inlined": rf"from {FILE}:\d+ \(inlined\)",
    "fortified": "a NULL pointer was dereferenced",
    "overrun": "a NULL pointer was dereferenced",
    "recursion": rf"(?s)stack overflow.*from {FILE}:\d+ \(make_mistake\)",
    "division": "divided by zero",
    "double_free": "Aborted",
    "given_assert": "Aborted",
    "given_crash": r"in lab0-echo/given.c:\d+ \(given_length\), called from",
    "null_field": "get_packed_size: the message is NULL",
    "dangling_field": "a field of the SayReply to be sent",
    "left_locked": "still locked at the end of the handler|locked a second time",
    "thread_left_locked": "still locked at the end of the thread forgetful",
    "locked_twice": rf"the mutex was locked at {FILE}:\d+ \(locked_twice\)",
    "loop": "time was up|after its caller's deadline|an endless loop",
    "locking_loop": "time was up|after its caller's deadline|keeps computing",
    "thread_loop": "time was up|keeps computing|an endless loop",
}
# The others take a second or more, or differ only in what all worlds share.
QUICK_WITH_NODES = ("null_call", "given_crash", "left_locked")
STACK_LINE = re.compile(
    r"(?m)^ +(?:(?:in |from |the mutex was locked at )?\S+:\d+ \(|>? *\d+  )"
)
LINES_MAX = 8
ROWS_MAX = 20


class Build(NamedTuple):
    tree: Path
    tests: str  # the directory of the test programs


def write_manifest(root: Path) -> None:
    """Makes FILE the only file of the student, as in a handout."""
    lines = []
    for path in sorted(root.glob("lab0-echo/**/*.c")):
        kind = "owned" if path == root / FILE else "locked"
        digest = hashlib.sha256(path.read_bytes()).hexdigest()
        lines.append(f"{kind} {digest} {path.relative_to(root)}\n")
    (root / "MANIFEST").write_text("".join(lines))


@pytest.fixture(scope="module")
def tree(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    root = tmp_path_factory.mktemp("crashes")
    copy_tree(root, "0")
    for path in DATA.iterdir():
        directory = "lab0-echo/tests" if "_test" in path.name else "lab0-echo"
        (root / directory / path.stem).write_text(path.read_text())
    server = root / "lab0-echo/server.c"
    answer = "    answer.text = request->text;\n"
    calls = "make_mistake(request->text);\ngiven_name_length();\n"
    text = server.read_text().replace(answer, calls + answer)
    server.write_text(f'#include "lab0-echo/mistakes.h"\n{text}')
    write_manifest(root)
    yield root
    workbench.remove(str(root))


@pytest.fixture(scope="module")
def build(tree: Path, request: pytest.FixtureRequest) -> Build:
    out = f"build/{request.param}"
    tests = f"{out}/tests/lab0-echo"
    programs = [f"{tests}/{name}" for name in PROGRAMS.values()]
    done = run("make", *BUILDS[request.param], f"{out}/bin/trace", *programs, cwd=tree)
    assert done.returncode == 0, done.stderr
    return Build(tree, tests)


def cases() -> Iterator[object]:
    for name in BUILDS:
        for suite in PROGRAMS:
            for mistake in WORDS:
                is_quick = suite == "unit" or mistake in QUICK_WITH_NODES
                marks = [] if is_quick and name == "debug" else [pytest.mark.long]
                yield pytest.param(name, suite, mistake, marks=marks)


def lines_of(mistake: str) -> range:
    """The lines that may be marked. A recursion may overflow in any of its lines."""
    if mistake == "recursion":
        first = SOURCE.index("static void recursion(void)") + 1
        return range(first, SOURCE.index("}", first) + 1)
    (line,) = (i for i, text in enumerate(SOURCE, 1) if text.endswith(f"// {mistake}"))
    return range(line, line + 1)


@pytest.mark.parametrize(
    "build, suite, mistake", list(cases()), indirect=["build"], scope="module"
)
def test_a_failure_marks_the_line(build: Build, suite: str, mistake: str) -> None:
    if mistake == "division" and platform.machine() == "aarch64":
        pytest.skip("on arm64, a division by zero gives 0")
    said = run(
        f"{build.tests}/{PROGRAMS[suite]}",
        cwd=build.tree,
        T=f"{suite}: {mistake}.",
        SEED="1",
        UNIT_FAILED="build/failed",
    ).stdout
    print(said)
    marked = re.findall(rf"(?m)^ *{FILE}:(\d+) .*\n(?: +\d+ .*\n)* +> *\1 ", said)
    if (suite, mistake) == ("unit", "left_locked"):  # no handler ends here
        marked = re.findall(rf"the mutex was locked at {FILE}:(\d+)", said)
    assert len(marked) == 1 and int(marked[0]) in lines_of(mistake)
    assert re.search(WORDS[mistake], " ".join(said.split()))  # lines wrap
    assert len(STACK_LINE.findall(said)) <= LINES_MAX
    if mistake != "thread_left_locked":
        assert "addr2line" not in said


def screen_after(tree: Path, suite: str, mistake: str) -> list[str]:
    lines = screen_of(tree, "make", "test", "LAB=0", f"T={suite}: {mistake}.", "SEED=1")
    print(*lines, sep="\n")
    return lines


@pytest.mark.parametrize("build", ["debug"], indirect=True, scope="module")
@pytest.mark.parametrize("suite", PROGRAMS)
def test_a_crash_in_provided_code_names_the_students_last_functions(
    build: Build, suite: str
) -> None:
    lines = screen_after(build.tree, suite, "left_behind")
    said = "\n".join(lines)
    assert "this stack has only provided code" in said
    assert re.search(rf"last to run in your files: {FILE}:\d+ \(make_mistake\)", said)
    assert "before that: left_behind" in said
    assert rows_of(lines) <= ROWS_MAX


@pytest.mark.parametrize("build", ["debug"], indirect=True, scope="module")
@pytest.mark.parametrize("suite", PROGRAMS)
@pytest.mark.parametrize("mistake", ["given_crash", "given_assert", "locked_twice"])
def test_a_crash_fits_a_screen(build: Build, suite: str, mistake: str) -> None:
    lines = screen_after(build.tree, suite, mistake)
    assert any(line.endswith(f"// {mistake}") for line in lines)
    assert not any("only provided code" in line for line in lines)
    assert rows_of(lines) <= ROWS_MAX


@pytest.mark.parametrize("build", ["debug"], indirect=True, scope="module")
@pytest.mark.parametrize("suite", PROGRAMS)
def test_a_failure_shows_each_hint_once(build: Build, suite: str) -> None:
    lines = screen_after(build.tree, suite, "suspicious")
    said = " ".join(" ".join(lines).split())
    (line,) = lines_of("suspicious")
    assert f"hint {FILE}:{line} (suspicious): wait: the deadline 200 looks" in said
    assert said.count("looks like a timeout") == 1
    assert "Aborted" not in said
    assert rows_of(lines) <= ROWS_MAX
