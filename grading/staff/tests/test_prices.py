"""Tests what everyday habits and mistakes cost, in copies of the real labs.

grader/tests/test_make_points.py prices each finding; these tests check that real code
ends in the right finding.
"""
from collections.abc import Iterator
from pathlib import Path

import pytest

from grading.staff.tests.builders import copy_tree, run
from grading.support import record, suites, workbench
from grading.support.shares import Row

pytestmark = pytest.mark.slow
HEADERS = ("sched", "signal", "stdio", "stdlib", "time")


class Work:
    """A student's copy of the reference."""

    def __init__(self, tree: Path) -> None:
        self.tree = tree
        self.edited: set[str] = set()

    def replace(self, path: str, old: str, new: str) -> None:
        text = (self.tree / path).read_text()
        assert old in text
        includes = "".join(f"#include <{name}.h>\n" for name in HEADERS)
        (self.tree / path).write_text(includes + text.replace(old, new, 1))
        self.edited.add(path)

    def insert(self, path: str, before: str, code: str) -> None:
        self.replace(path, before, f"{code}\n{before}")

    def run_tests(self, names: list[str], *options: str, **env: str) -> list[Row]:
        programs = [f"{suites.OUT}/tests/{name}" for name in names]
        built = run("make", suites.RUN_TESTS, *programs, cwd=self.tree)
        assert built.returncode == 0, built.stderr
        words = suites.RUN_TESTS, "-j", "2", "-o", "rows", *options, *programs
        print(run(*words, cwd=self.tree, **env).stdout)
        return list(record.rows(f"{self.tree}/rows"))

    def findings(self, names: list[str], **env: str) -> set[str]:
        return {row["finding"] for row in self.run_tests(names, **env)}

    def share(self, part: str, names: list[str]) -> float:
        """Of the part's points, by `make points` without the memory check."""
        rows = self.run_tests(names, "--points", "none", PART=part)
        return next(float(row["got"] / row["of"]) for row in rows if "got" in row)


@pytest.fixture(scope="module")
def tree(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    root = tmp_path_factory.mktemp("prices")
    copy_tree(root, "[125]")
    yield root
    workbench.remove(str(root))


@pytest.fixture
def work(tree: Path) -> Iterator[Work]:
    copy = Work(tree)
    yield copy
    for path in copy.edited:
        (tree / path).write_bytes(Path(path).read_bytes())


@pytest.mark.parametrize("check", ["search", "random"])
def test_a_crash_without_faults_does_not_escape_the_cap(work: Work, check: str) -> None:
    """As when a debug line divides by the time that a computation took."""
    work.insert("lab2-pbservice/transfer.c", "struct kv *kv = unpack_state", "abort();")
    names = ["lab2-pbservice/replica_test", f"lab2-pbservice/{check}_cluster_test-sim"]
    assert work.share("2b", names) == pytest.approx(0.75, abs=0.001)
