"""Disturbs gradings at random (standin/disturb.py): with signals to any child or to
all, a full disk, a batch that never starts, and a second download.

SEED and GRADINGS in the environment select the seeds. The tests with real builds run
if REAL_GRADINGS says how many.
"""
import json
import os
import subprocess
import sys

import pytest

from grading.grader.intake.lab_releases import TOP, Lab
from grading.grader.tests.standin import course
from grading.support import suites, workbench

TESTS = [
    course.Test("core", "unit", "a", weight=6),
    course.Test("nodes", "safe", "a", weight=2, repetitions=2),
    course.Test("nodes", "live", "a", "progress"),
    course.Test("nodes", "generated", "a", weight=0, seeds=2),
    course.Test("search", "world", "a", weight=0),
]
KINDS = {
    "correct": course.answer({}),
    "untouched": course.answer({"all": ["unwritten"]}),
    "uncompiled": course.answer({}, "not C"),
    "hanging": course.answer({"real:live:1": ["waited"], "sim:live:1": ["waited"]}),
    "violating": course.answer({"sim:world:1": ["failed_check"]}),
    "wrong": course.answer({"seeds:generated:1": ["wrong_answer"]}),
    "overflowing": course.answer({"memory:live:1": ["memory_error"]}),
}


def disturb(place, kinds, count, **setting):
    for kind, files in kinds.items():
        workbench.lay(files, f"{place}/submissions/{kind}")
    setting["submissions"] = f"{place}/submissions"
    (place / "setting.json").write_text(json.dumps(setting))
    namespace = ["unshare", "--mount"]
    if os.geteuid() != 0:
        namespace.append("--map-root-user")
    if subprocess.run([*namespace, "true"], check=False).returncode != 0:
        pytest.skip("a disk that can be filled needs a mount namespace")
    script = [sys.executable, "-B", course.HERE / "disturb.py", place / "setting.json"]
    first = os.environ.get("SEED") or "1"  # make passes an empty one
    run = subprocess.run(
        suites.dying_with_us([*namespace, *script, first, count]),
        env=course.environment(PYTHONPATH=setting["course"]),
        check=False,
    )
    assert run.returncode == 0


@pytest.mark.slow
def test_a_disturbed_grade_is_true_or_withheld(tmp_path):
    course.write_course(tmp_path / "course", TESTS)
    disturb(
        tmp_path,
        KINDS,
        os.environ.get("GRADINGS") or "5",
        course=f"{tmp_path}/course",
        options=["--no-sandbox", "--release", "checkout"],
        most=12,
        may_rebuild=True,
    )


@pytest.mark.slow
@pytest.mark.long
@pytest.mark.skipif("REAL_GRADINGS" not in os.environ, reason="it takes minutes")
def test_a_grading_with_real_builds_survives_disturbances(tmp_path):
    lab = Lab("1")
    uncompiled = {path: b"not C" for path in lab.solution}
    disturb(
        tmp_path,
        {"correct": lab.solution, "untouched": lab.owned, "uncompiled": uncompiled},
        os.environ["REAL_GRADINGS"],
        course=TOP,
        options=["--release", "checkout", "--parts", "II"],
        most=40,
        may_rebuild=False,
    )
