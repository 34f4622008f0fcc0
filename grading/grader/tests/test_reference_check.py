"""Tests that a check costs points only if the reference passes it, and that
the instructor is told about skipped checks."""
import contextlib
import glob
import io
import json
import os
import shutil
from types import SimpleNamespace
from unittest import mock

import pytest

from grading.grader.base.errors import Fatal
from grading.grader.commands import doctor, grade_class, merge
from grading.grader.intake.lab_releases import Lab
from grading.grader.judging import (
    judge,
    memory_check,
    reference_check,
    runs,
    search_check,
    sim_checks,
    trees,
)
from grading.grader.records import results
from grading.grader.tests.archive_builders import write
from grading.grader.tests.builders import printed

TEST = runs.Test(
    {
        "suite": "s",
        "name": "t",
        "part": "2a",
        "points": 100,
        "kind": "safety",
        "claim": "",
        "section": "",
    },
    "x_cluster_test",
)
FINDINGS = {
    "search": "violated without any fault: Received signal 6",
    "memory": "Early exit with return value 99",
}
BOX = SimpleNamespace(
    level="run",
    least="none",
    works=True,
    falls_back=False,
    about="",
    guards_nodes=False,
    stop=lambda: None,
)


class Machine:
    """Grades a class with mocked builds and runs: all pass the test, and the
    check finds bob's bug. fault: the result of each simulated run."""

    def __init__(self, place, check):
        self.place, self.check, self.lab = place, check, Lab("2")
        self.name, self.fault, self.tried = "one", None, 0
        write(
            f"{place}/class",
            {
                name: {f"{self.lab.home}/views.c": name.encode()}
                for name in ("ann", "bob")
            },
        )

    def simulate(self, tree):
        self.tried += tree.files == self.lab.solution
        if isinstance(self.fault, Fatal):
            raise self.fault
        if self.fault is not None:
            return self.fault, ""
        return {
            "verdict": "fail",
            "message": FINDINGS[self.check],
        } if b"bob" in tree.files.values() else {"verdict": "pass"}, ""

    @contextlib.contextmanager
    def running(self):
        course = SimpleNamespace(
            lab=self.lab, place=self.place, base=f"{self.place}/course/base"
        )
        releases = SimpleNamespace(
            here=self.lab, option=None, choose=self.lab, assignments=lambda lab: [lab]
        )
        passed = {
            "verdict": "pass",
            "seconds": 0,
            "message": "",
            "where": "",
            "block": "",
            "seed": 1,
            "machine_factor": 1,
        }
        with contextlib.ExitStack() as stack:
            for owner, name, value in (
                (grade_class, "Sandbox", BOX),
                (doctor, "try_guards", (BOX, 0)),
                (grade_class, "Releases", releases),
                (doctor, "Releases", releases),
                (grade_class.trees, "Course", course),
                (grade_class.trees, "build", (0, "")),
                (grade_class.grading_dir, "time_factor", 1),
                (judge.objects, "direct_calls", []),
                (runs, "list_tests", [TEST]),
                (search_check.Searches, "worlds", [TEST]),
                (grade_class.CHECKS[self.check], "prepare", ""),
                (memory_check, "evasion", ""),
                (sim_checks.Tree, "builds", True),
                (reference_check, "machine", self.name),
            ):
                stack.enter_context(mock.patch.object(owner, name, return_value=value))
            stack.enter_context(
                mock.patch.object(runs, "run_once", lambda *_: dict(passed))
            )
            stack.enter_context(
                mock.patch.object(
                    sim_checks.Tree, "run", lambda t, *_, **__: self.simulate(t)
                )
            )
            yield stack.enter_context(contextlib.redirect_stdout(io.StringIO()))

    def grade(self, out, batch=None):
        """Returns the students who lose the test, and whether the instructor
        is told of a skipped check."""
        out = f"{self.place}/{out}"
        write(out, {"key": b"k" * 16})
        with self.running() as said:
            grade_class.grade(
                SimpleNamespace(
                    parts=None,
                    roster=None,
                    reveal=None,
                    dry_run=False,
                    form="",
                    lab="2",
                    release=None,
                    names="",
                    skip=None,
                    batch=batch,
                    submissions=[f"{self.place}/class"],
                    key=None,
                    require="none",
                    jobs=1,
                    no_sandbox=False,
                    **{
                        name: "all" if name == self.check else "none"
                        for name in FINDINGS
                    },
                ),
                out,
            )
        with open(f"{out}/index.html", encoding="utf-8") as file:
            told = {
                f"--{self.check} deducts no points" in file.read(),
                "doctor 2" in said.getvalue(),
            }
        return [
            name
            for name, result in results.load(out, "2").items()
            if result.outcomes[TEST.title].word != "pass"
        ], *told

    def doctor(self):
        with self.running() as said:
            return (
                doctor.examine("2", None),
                f"--{self.check} deducts no points" in said.getvalue(),
            )


@pytest.mark.parametrize("check", FINDINGS)
def test_check(place, check):
    def same(claim, got, *want):
        assert got == want, f"--{check}: {claim}"

    m = Machine(place, check)
    broken = {"verdict": "fail", "message": FINDINGS[check]}
    for m.fault in broken, {}, Fatal("cannot find -lasan"):
        same(f"no student loses points for {m.fault}", m.grade("out"), [], True)
        same("the doctor says it, too", m.doctor(), 1, True)
    m.fault = None
    same("the doctor finds no fault after a repair", m.doctor(), 0, False)
    m.tried = 0
    same("regrading runs the skipped check", m.grade("out"), ["bob"], False)
    m.grade("parts/part-1-of-2", "1/2")
    same("the reference runs once on a machine", (m.tried,), 1)

    m.name, m.fault = "another", broken
    same(
        "another machine tries for itself",
        m.grade("parts/part-2-of-2", "2/2"),
        [],
        True,
    )
    said = printed(merge.merge(f"{place}/parts", "2", []))
    assert "no problem: bob\n" in said, "merge lists unchecked students"
    same("a working machine's finding stays", m.grade("out"), ["bob"], False)
    for path in glob.glob(f"{place}/out/runs/{check}-*"):
        row = runs.read_json(path)
        del row["reference_passed"]
        write(os.path.dirname(path), {os.path.basename(path): json.dumps(row).encode()})
    same("an earlier release's finding does not", m.grade("out"), [], True)
    shutil.rmtree(place)


@pytest.mark.parametrize("check", FINDINGS)
def test_correct_work_needs_no_run_of_the_reference(place, check):
    m = Machine(place, check)
    shutil.rmtree(f"{place}/class/bob")
    assert m.grade("out") == ([], False) and m.tried == 0


def test_compilers(place):
    """Uses a gcc that fortifies, and that rejects old C by default."""

    def tree():
        trees.compiler.cache_clear()
        return trees.kept(f"{place}/kept", "lab", lambda top: None)

    write(
        place,
        {
            "gcc": f"""#!/bin/sh
            old=-Werror=implicit-function-declaration
            for a; do
                shift
                if [ "$a" = -fpermissive ]; then old=
                else set -- "$@" "$a"; fi
            done
            exec {shutil.which("gcc", path=os.defpath)} \\
                -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=1 -DOTHER $old "$@"
            """.encode(),
            "a.c": b"#ifdef _FORTIFY_SOURCE\n#error\n#endif\n"
            b"int f(void) { return g(); }",
            "Makefile": b"WERROR ?= -Werror\n"
            b"all:\n\tgcc -std=gnu89 -Wall $(WERROR) -c a.c\n",
        },
    )
    os.chmod(f"{place}/gcc", 0o755)
    with mock.patch.object(
        trees.suites, "system_first", lambda path: f"{place}:{path}"
    ):
        other = tree()
        why = trees.make(["all"], f"{place}/log", 1, place)
    assert not why, "an earlier release builds with today's compilers"
    assert tree() == tree() != other, "each compiler has its own trees"


def test_a_machine_is_recognized():
    assert reference_check.machine() == reference_check.machine()
