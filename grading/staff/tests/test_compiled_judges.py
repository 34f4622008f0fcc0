"""Tests that students get the judges of cores compiled, and can work with them."""
import hashlib
import re
from pathlib import Path

import pytest

from grading.grader.intake.lab_releases import named_lab
from grading.grader.judging import trees
from grading.staff.samples import solutions
from grading.staff.tests.builders import run
from grading.support import suites, workbench
from handout import assignments, labs, prebuilt, tree

JOB_RULES = "lab1-mapreduce/tests/job_rules.c"
STATUS = "lab1-mapreduce/job_status.h"
UNJUDGED = "common/rpc/rpc.h"  # no judge of lab 1 includes it


def handout_of(name):
    number, log = assignments.split(name)
    tree.choose(int(number), log)
    try:
        return tree.Handout(tree.Reference(), int(number), compiled=False)
    finally:
        tree.choose(int(number), "")


@pytest.fixture(scope="module")
def solved():
    lab = solutions.Lab("1")
    return lab.given | lab.solve(["all"])


@pytest.fixture
def top(solved, scratch):
    tree.write_tree(solved, {}, scratch)
    return Path(scratch)


def replace(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


@pytest.mark.parametrize("name", assignments.NAMES)
def test_no_judge_ships_as_source(name):
    assert not list(filter(prebuilt.JUDGE.fullmatch, handout_of(name).files))


def test_a_header_that_only_judges_include_is_withheld():
    files = handout_of("1").files
    assert "lab1-mapreduce/tests/job_facts.h" not in files
    assert "lab1-mapreduce/tests/job_rules.h" in files


def test_a_judge_of_a_struct_that_students_write_stays_source(monkeypatch):
    render = tree.Handout._file

    def with_include(self, path, solved):
        line = b'#include "lab1-mapreduce/job_private.h"\n'
        return render(self, path, solved) + (line if path == JOB_RULES else b"")

    monkeypatch.setattr(tree.Handout, "_file", with_include)
    files = handout_of("1").files
    assert {JOB_RULES, "lab1-mapreduce/tests/job_facts.h"} <= files.keys()
    assert "lab1-mapreduce/tests/job_facts.c" not in files


@pytest.mark.slow
def test_a_failure_has_its_rule_and_calls_and_no_missing_file(top):
    replace(top / "lab1-mapreduce/job.c", "j->reexecutions++", "j->backups++")
    said = run("make", "test", "LAB=1", "T=any sequence of repeated", cwd=top).stdout
    failure = said.partition("FAILED")[2]
    assert re.search(r"(?m)^  rule ", failure) and "job_request(ann" in failure
    assert not re.search(r"(?m)^  at ", failure)


@pytest.mark.slow
def test_the_graders_judges_know_no_line(scratch):
    trees.copy_sources(named_lab("1"), scratch, labs=True)
    judge = f"{suites.OUT}/{JOB_RULES.removesuffix('.c')}.o"
    assert run("make", judge, cwd=scratch).returncode == 0
    assert JOB_RULES.encode() not in Path(scratch, judge).read_bytes()


@pytest.mark.slow
def test_make_test_stops_if_a_type_of_the_judges_has_changed(top):
    replace(top / STATUS, "struct job_status {", "struct job_status {\n    int mine;")
    done = run("make", "test", "LAB=1", "T=any sequence of repeated", cwd=top)
    assert done.returncode == 2 and " passed" not in done.stdout
    assert f"changed struct job_status in {STATUS}" in done.stderr


@pytest.mark.slow
def test_other_changes_to_headers_do_not_stop_it(top):
    replace(top / STATUS, "struct job_status {", "struct job_status\n{ /* mine */")
    replace(top / STATUS, "#endif", "struct mine {\n    int a;\n};\n#endif")
    replace(top / UNJUDGED, "enum {", "enum { MINE,")
    assert run("grading/make/same-types", cwd=top).returncode == 0


@pytest.mark.parametrize(
    "original, name",
    [
        ("enum e : uint8_t {\n    A = 1,\n};\n", "enum e"),
        ("enum : long {\n    A = 1,\n};\n", "an enum"),
        ("struct [[nodiscard]] s {\n    int a[1];\n};\n", "struct s"),
        ("constexpr int A_MAX = 1;\n", "A_MAX"),
    ],
)
def test_a_changed_declaration_of_c23_is_named(scratch, original, name):
    digest = hashlib.sha256(original.encode()).hexdigest()
    manifest = f"lab 1\njudged a.h\nlocked {digest} a.h\n"
    originals = tree.tar_of({"a.h": original.encode()}, "lab1")
    workbench.lay({"MANIFEST": manifest.encode(), tree.ORIGINALS: originals}, scratch)
    script = f"{labs.TOP}/grading/make/same-types"

    Path(scratch, "a.h").write_text(f"// Mine.\n{original}")
    assert run(script, cwd=scratch).returncode == 0

    Path(scratch, "a.h").write_text(original.replace("1", "2"))
    assert f"changed {name} in a.h" in run(script, cwd=scratch).stderr
