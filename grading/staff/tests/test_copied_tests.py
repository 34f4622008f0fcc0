"""Tests that the lab tests of earlier releases compile in today's tree.

`term tests` gives an instructor a copy of a test or its helper to edit. That copy
replaces the course's file in each later version.
"""
import re
from pathlib import Path

import pytest

from grading.staff.samples import solutions
from grading.support import processors, record, suites, version, workbench

pytestmark = pytest.mark.slow

LISTED = list(version.releases().values())
RELEASES = LISTED[LISTED.index("7.0") :]
PROGRESS = re.compile(r"^  [A-Z]+ +build/.*\n", re.MULTILINE)


def released_files(release, pattern):
    """Maps the paths of a release's files in the labs' tests/ to their contents."""
    root = Path(solutions.exported(version.commit_named(release)))
    # A test of an open form's reference is in no handout, and cannot be copied.
    paths = set(root.glob(f"lab*/**/tests/{pattern}"))
    paths -= set(root.glob("lab*/tests/*_open_test.c"))
    return {str(path.relative_to(root)): path.read_bytes() for path in paths}


def expect_to_compile(files, scratch):
    sources = [path for path in files if path.endswith(".c")]
    assert sources
    tree, log = f"{scratch}/course", f"{scratch}/log"
    workbench.copy(".", tree, record.sources())
    workbench.lay(files, tree)
    objects = [f"{suites.OUT}/{path.removesuffix('.c')}.o" for path in sources]
    # A changed type of a parameter may cause only a warning.
    goals = ["--keep-going", "WERROR=-Werror", *objects]
    if not suites.make(goals, log, processors.count(), tree):
        printed = Path(log).read_text()
        pytest.fail(PROGRESS.sub("", printed), pytrace=False)


def test_the_last_releases_test_files_keep_their_names():
    paths = released_files(RELEASES[-1], "*.[ch]")
    assert paths and [path for path in paths if not Path(path).exists()] == []


def test_a_copy_of_rafts_random_test_compiles(scratch):
    tests = released_files("7.0", "random_test.c")
    path = "lab3-paxos/raft/tests/random_test.c"
    expect_to_compile({path: tests[path]}, scratch)


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES)
def test_copied_tests_compile_with_todays_helpers(release, scratch):
    expect_to_compile(released_files(release, "*_test.c"), scratch)


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES)
def test_copied_tests_compile_with_their_own_helpers(release, scratch):
    expect_to_compile(released_files(release, "*.[ch]"), scratch)
