"""Tests check-new's checks of Python, in a small repository of their own."""
import os
import shutil
from pathlib import Path

import pytest

from grading.staff.tests.builders import run

pytestmark = pytest.mark.slow

CHECK_NEW = "grading/staff/check-new"
UNFORMATTED = "NAME = 'ann'\n"  # only black objects to the quotes


def function_of_complexity(complexity):
    branches = [f"    if x == {n}:\n        print(x)\n" for n in range(complexity)]
    return "def f(x: int) -> None:\n" + "".join(branches)


class Repository:
    """Has check-new, its settings and an untidy old file in its only commit."""

    def __init__(self, top):
        self.top = Path(top)
        self.write("old.py", "import sys,os\n")
        (self.top / CHECK_NEW).parent.mkdir(parents=True)
        for path in CHECK_NEW, ".flake8", "pyproject.toml":
            shutil.copy(path, self.top / path)
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "first release")

    def git(self, *words):
        author = ["-c", "user.name=Ann", "-c", "user.email=ann@example.org"]
        assert run("git", *author, *words, cwd=self.top).returncode == 0

    def write(self, path, text):
        (self.top / path).parent.mkdir(parents=True, exist_ok=True)
        (self.top / path).write_text(text)

    def replace_program(self, name, script):
        self.write(f"bin/{name}", f"#!/bin/sh\n{script}\n")
        (self.top / "bin" / name).chmod(0o755)

    def check(self):
        """Returns check-new's exit status and output."""
        path = f"{self.top}/bin:{os.environ['PATH']}"
        done = run(self.top / CHECK_NEW, "HEAD", PATH=path)
        return done.returncode, done.stdout + done.stderr


@pytest.fixture
def repository(scratch):
    pytest.importorskip("flake8_cognitive_complexity", reason="`make lint` installs it")
    repository = Repository(scratch)
    repository.replace_program("mypy", "exit 0")  # it takes seconds to start
    return repository


def test_tidy_new_files_and_untidy_old_files_pass(repository):
    repository.write("long_line.py", f'NAME = "{"a" * 79}"\n')
    repository.write("slices.py", 'REST = "ann"[len("a") + 1 :]\n')
    status, output = repository.check()
    assert status == 0, output


def test_an_unformatted_file_fails_with_the_remedy(repository):
    repository.write("new.py", UNFORMATTED)
    status, output = repository.check()
    if "was not checked" in output:
        pytest.skip(output)
    assert status == 1 and "new.py" in output and "run: black FILE" in output


def test_another_version_of_black_is_skipped(repository):
    repository.write("new.py", UNFORMATTED)
    repository.replace_program("black", 'echo "black, 25.1.0 (compiled: no)"; exit 1')
    status, output = repository.check()
    assert status == 0 and "black 23 counts, and here is 25" in output


def test_a_broken_black_fails(repository):
    repository.write("new.py", UNFORMATTED)
    repository.replace_program("black", 'echo "no module named click" >&2; exit 1')
    status, output = repository.check()
    assert status == 1 and "no module named click" in output


def test_unsorted_imports_fail_with_the_remedy(repository):
    repository.write("new.py", "import sys\nimport os\n\nprint(os, sys)\n")
    status, output = repository.check()
    assert status == 1 and "new.py" in output and "run: isort FILE" in output


def test_a_line_of_89_columns_fails(repository):
    repository.write("new.py", f'NAME = "{"a" * 80}"\n')
    status, output = repository.check()
    assert status == 1 and "E501" in output


@pytest.mark.parametrize(
    "path, limit",
    [
        ("grading/gradebook/scoring/new.py", 10),
        ("grading/formats/people.py", 10),
        ("grading/formats/new.py", 15),
        ("grading/gradebook/scoring/tests/test_new.py", 15),
    ],
)
def test_complexity_is_limited(repository, path, limit):
    repository.write(path, function_of_complexity(limit))
    status, output = repository.check()
    assert status == 0, output

    repository.write(path, function_of_complexity(limit + 1))
    status, output = repository.check()
    assert status == 1 and path in output and f"({limit + 1} > {limit})" in output


def test_a_missing_plugin_fails(repository):
    settings = (repository.top / ".flake8").read_text()
    repository.write(".flake8", settings.replace("flake8-cognitive", "flake8-absent"))
    repository.write("new.py", 'NAME = "ann"\n')
    status, output = repository.check()
    assert status == 1 and "flake8-absent-complexity" in output
