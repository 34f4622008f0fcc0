"""Runs the tests that are shell functions or standalone scripts.

Each function test_NAME in a .sh file here is a test, which passes if it
returns 0. It starts in $top, the root of the tree. $work is its own empty
directory, and $shared is common to all tests. `once FUNCTION` runs a setup
function unless an earlier test has done so.
"""
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

FUNCTIONS = [
    pytest.param(path, name, id=f"{path.name}-{name}")
    for path in sorted(Path(__file__).parent.glob("*.sh"))
    for name in re.findall(r"(?m)^test_([\w-]+)\(\)", path.read_text("utf-8"))
]
CALL = """set -u; top=$PWD work=$3 shared=$4
once() { [ -e "$shared/$1.done" ] || { ("$1") && touch "$shared/$1.done"; }; }
. "$1"; "test_$2"
"""


@pytest.fixture(scope="module")
def shared():
    with tempfile.TemporaryDirectory(prefix="course-") as path:
        os.chmod(path, 0o755)  # graded tests run as other users
        yield path


@pytest.mark.parametrize("path, name", FUNCTIONS)
def test_a_shell_test_passes(path, name, scratch, shared):
    words = ["bash", "-c", CALL, "bash", path, name, scratch, shared]
    assert subprocess.call(words, stdin=subprocess.DEVNULL) == 0


@pytest.mark.parametrize(
    "path",
    (
        "grading/staff/lint-proof",
        "grading/staff/bugs/proof",
        "handout/proof",
        "grading/grader/proof",
    ),
)
def test_a_standalone_python_test_passes(path):
    assert subprocess.call([sys.executable, path]) == 0
