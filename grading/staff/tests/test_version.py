"""Tests where the version comes from, and what a new commit builds again."""
import shutil
import subprocess
from pathlib import Path

import pytest

from grading.support import record, suites, version, workbench
from handout import tree

pytestmark = pytest.mark.slow
SCRIPT = "grading/make/version"
NUMBER = Path(version.TOP, "VERSION").read_text().strip()


def run(*words, cwd):
    return subprocess.check_output(words, cwd=cwd, text=True).strip()


def commit_in(top):
    """Makes a commit in a new or existing repository; returns its short id."""
    run("git", "init", "-q", cwd=top)
    git = ["git", "-c", "user.name=x", "-c", "user.email=x@x"]
    run(*git, "commit", "-q", "--allow-empty", "-m", "x", cwd=top)
    return run("git", "rev-parse", "HEAD", cwd=top)[:8]


def test_the_commit_is_that_of_the_course(scratch):
    top = Path(scratch, "a course")
    workbench.copy(".", top, ["VERSION", SCRIPT])
    commit_in(scratch)
    assert run(SCRIPT, cwd=top) == NUMBER, "not that of a repository around it"
    commit = commit_in(top)
    assert run(SCRIPT, cwd=top) == f"{NUMBER} (commit {commit})"
    (top / "grading/release").write_text("12" * 20 + "\n")
    assert run(SCRIPT, cwd=top) == f"{NUMBER} (commit 12121212)"


def test_a_handout_keeps_its_version_in_a_students_repository(scratch):
    handout = tree.Handout(tree.Reference(), 0, compiled=False)
    tree.write_tree(handout.files, {}, scratch)
    commit_in(scratch)
    assert f"\nversion {version.current()}\n" in handout.files["MANIFEST"].decode()
    assert run(SCRIPT, cwd=scratch) == version.current()


@pytest.mark.long
def test_a_new_commit_builds_only_the_programs_again(scratch):
    test = f"{suites.OUT}/tests/lab0-echo/cluster_test"
    goals = [test, test + "-sim", f"{suites.OUT}/bin/run-tests"]

    def rebuilt():
        def times():
            files = Path(scratch, suites.OUT).rglob("*")
            return {(p, p.stat().st_mtime_ns) for p in files if p.is_file()}

        before = times()
        assert suites.make(goals, f"{scratch}/log", 2, scratch)
        return {path.name.partition(".")[0] for path, _ in times() - before}

    workbench.copy(".", scratch, record.sources())
    commit_in(scratch)
    rebuilt()
    commit = commit_in(scratch)
    assert rebuilt() == {"version", "lab0", "run-tests"}
    said = run(f"{suites.OUT}/bin/lab0", "--version", cwd=scratch)
    assert said == f"lab0 {NUMBER} (commit {commit})"
    shutil.rmtree(f"{scratch}/.git")
    assert rebuilt() == set(), "a copy without git keeps the commit"
