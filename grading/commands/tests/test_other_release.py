"""A lab that the last release has handed out is tested by that release's own grader."""
import hashlib
import json
import os
import pickle
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from grading.commands import mixed_releases
from grading.commands.term import handout_files
from grading.grader.intake import lab_releases
from grading.grader.intake.lab_releases import TOP, OtherLab, Releases
from grading.grader.intake.own_grader import OwnGrader
from grading.results import results
from grading.support import compiler, suites, version, workbench
from grading.support.errors import Fatal

pytestmark = pytest.mark.slow

SETTINGS = """format = 2
name = "T"
zone = "UTC"
[lab.1]
due = "2036-10-05"
drop = ["part II", "part III"]
"""
HIDDEN_TEST = """#include "grading/harness/check/graded.h"
static void nothing(void *unused) {}
int main(int argc, char **argv)
{
    const struct graded_test tests[] = {
        GRADED_TEST("I", "1.1", 3, GRADED_SAFETY, "it starts", nothing, "It starts."),
    };
    return graded_main(argc, argv, "ours", tests, 1);
}
"""
WITHOUT_CHECKS = "--memory=none", "--search=none"


def last_release():
    return list(version.releases())[-1]


def grade(root, *words, status=0):
    command = [sys.executable, f"{root}/grading/grade", *map(str, words)]
    env = OwnGrader(root, "", "").environment()
    process = subprocess.run(command, env=env, capture_output=True, text=True)
    assert process.returncode == status, process.stdout + process.stderr
    return process.stdout + process.stderr


def solutions_of(root):
    """Returns a release's solution of lab 1, and one that lacks the word count."""
    code = "import pickle, sys; from grading.grader.intake.lab_releases import Lab; "
    code += "pickle.dump((Lab('1').solved, Lab('1').owned), sys.stdout.buffer)"
    printed = subprocess.check_output([sys.executable, "-B", "-c", code], cwd=root)
    solved, starter = pickle.loads(printed)
    word_count = "lab1-mapreduce/app_wc.c"
    return solved, solved | {word_count: starter[word_count]}


def points_in(directory):
    summary = json.loads(Path(directory, "results.json").read_bytes())
    return {name: one["points"] for name, one in summary["submissions"].items()}


def runs_in(directory):
    return {path: path.stat().st_mtime_ns for path in Path(directory).glob("runs/*")}


@pytest.mark.long
def test_late_work_gets_the_points_of_the_release_that_was_handed_out(scratch):
    old = lab_releases.export(last_release(), scratch)
    term = Path(scratch, "term")
    grades, in_term = term / "grades/lab1", ("--term", term)
    files = {"course.toml": SETTINGS, "hidden/1/own_test.c": HIDDEN_TEST}
    workbench.lay({path: text.encode() for path, text in files.items()}, term)
    solved, partial = solutions_of(old)
    workbench.lay(solved, f"{scratch}/class/ann")
    workbench.lay(partial, f"{scratch}/class/bob")
    grade(old, "term", "handout", "1", *in_term)
    grade(old, "1", f"{scratch}/class", *WITHOUT_CHECKS, *in_term)
    before, stored_runs = points_in(grades), runs_in(grades)
    assert 0 < before["bob"] < before["ann"]
    shutil.rmtree(old)

    grade(TOP, "1", f"{scratch}/class", *WITHOUT_CHECKS, *in_term)
    assert points_in(grades) == before
    assert runs_in(grades) == stored_runs, "no run is repeated"

    # From here on, course.toml has keys that the old grader would refuse.
    later_keys = 'last_day = 0\n[lab.2]\ndue = "2036-11-05"\nfinding_cap = 90\n'
    (term / "course.toml").write_text(SETTINGS + later_keys)
    grade(TOP, "term", "handout", "1", *in_term)
    handout = handout_files.unpack((term / "handouts/lab1.tar.gz").read_bytes())
    page = handout["lab1-mapreduce/assignment.md"]
    assert b"Late work gets no points." in page and page.count(b"| hand in |") == 1
    assert hashlib.sha256(page).hexdigest().encode() in handout["MANIFEST"]

    edited = {path: data + b"// late\n" for path, data in partial.items()}
    workbench.lay(edited, f"{scratch}/late/cy")
    workbench.lay({"notes.txt": b"sorry"}, f"{scratch}/late/dee")
    late = f"{scratch}/late/cy", f"{scratch}/late/dee"
    grade(TOP, "1", *late, *WITHOUT_CHECKS, "--batch", "1/1", *in_term, status=1)
    grade(TOP, "merge", "1", *in_term, status=1)
    assert points_in(grades)["cy"] == before["bob"]
    stored = results.load(str(grades), "1")
    assert stored["cy"].sandbox == stored["bob"].sandbox != results.LEVELS["none"]
    assert stored["dee"].rejected and stored["dee"].tests == stored["bob"].tests
    assert not list(grades.rglob(".work"))

    failed = next(t for t, one in stored["cy"].outcomes.items() if one.word == "fail")
    said = grade(TOP, "replay", "cy", failed, *in_term)
    assert "graded: unsolved; now: unsolved" in said


def test_a_lab_keeps_the_gcc_of_its_handout(monkeypatch):
    versions = {"gcc": 14, "/opt/old/gcc": 12, "/tmp/new/gcc": 99}
    monkeypatch.setattr(compiler, "version_of", lambda gcc: versions.get(gcc, 0))
    monkeypatch.setenv("PATH", f"{os.environ['PATH']}:/opt/old:/tmp/new")

    def first_directory(wanted):
        monkeypatch.setattr(OwnGrader, "gcc_version", lambda _: wanted)
        path = OwnGrader(TOP, "", "").environment()["PATH"]
        # That grader sorts PATH again.
        return os.path.normpath(suites.system_first(path).split(":")[0])

    assert first_directory(12) == "/opt/old"
    assert first_directory(11) == first_directory(14) != "/opt/old"
    with pytest.raises(Fatal, match="handed out with gcc 99"):
        first_directory(99)


def test_a_handout_of_the_last_release_needs_its_own_grader(scratch):
    manifest = f"lab 3\nlog raft\nrelease {last_release()}\n"
    lab = Releases("3", scratch).choose(manifest, {}).lab
    assert isinstance(lab, OtherLab) and lab.name == "3-raft"


def test_a_release_whose_grader_does_not_fit_is_refused_with_its_commit(scratch, lab):
    first = next(iter(version.releases()))
    manifest = f"lab 1\nrelease {first}\n".encode()
    workbench.lay({**lab.solved, "MANIFEST": manifest}, f"{scratch}/ann")
    out = f"{scratch}/out"
    said = grade(TOP, "1", f"{scratch}/ann", "--out", out, status=2)
    assert f"grade in a checkout of commit {first[:8]}" in said
    assert not os.path.exists(f"{out}/journal.jsonl") and not results.any_in(out)


def test_results_of_an_earlier_checkout_are_not_this_checkouts(lab):
    earlier = results.Result("ann", release=results.HERE, version="1.0 (commit 1a2b)")
    assert not mixed_releases.was_tested_by(earlier, lab)
    assert mixed_releases.students_by_release([], [earlier]).keys() == {earlier.version}
