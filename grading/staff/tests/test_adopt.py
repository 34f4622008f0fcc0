"""Tests `make adopt` from a handout of lab 3 into the default handout of lab 4."""
import subprocess
from pathlib import Path

import pytest

from grading.grader.intake import intake
from grading.grader.intake.lab_releases import Lab
from grading.staff.samples import solutions
from grading.support import suites
from handout import tree

pytestmark = pytest.mark.slow

ACCEPTOR = "lab3-paxos/acceptor.c"
HELPER = "lab3-paxos/phase.c"  # the sample has added it
PAXOS = {
    ACCEPTOR,
    "lab3-paxos/learner.c",
    "lab3-paxos/paxos.c",
    "lab3-paxos/proposer.c",
}
RSM = "lab3-paxos/rsm.c"
PROGRAM = "build/debug/bin/lab4"


@pytest.fixture(scope="module")
def handed_out():
    """A solved lab 3 whose design is not the reference's, and a solved lab 4."""
    three, four = solutions.Lab("3"), solutions.Lab("4")
    return {
        "lab3": three.given | three.solve(["from:different.patch"]),
        "lab4": four.given | four.solve(["all"]),
        "starter": three.given,
    }


@pytest.fixture
def lab3(handed_out, scratch):
    tree.write_tree(handed_out["lab3"], {}, f"{scratch}/lab3")
    return Path(scratch, "lab3")


@pytest.fixture
def lab4(handed_out, lab3, scratch):
    tree.write_tree(handed_out["lab4"], {}, f"{scratch}/lab4")
    return Path(scratch, "lab4")


def run(top, *command, status=0):
    ended = subprocess.run(
        command,
        cwd=top,
        env=suites.environment(),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    assert ended.returncode == status, ended.stdout
    return ended.stdout


def adopt(lab4, *words, status=0):
    return run(lab4, "make", "adopt", "FROM=../lab3", *words, status=status)


def in_use(lab4):
    return run(lab4, "grading/make/sources", "adopted").split()


def append(path, line):
    path.write_text(path.read_text() + line)


def linked_from_source(lab4):
    """Only these files have debug information: the staff's objects have none."""
    names = run(lab4, "readelf", "-p", ".debug_str", PROGRAM).split()
    return {path for path in (*PAXOS, RSM) if path in names}


def test_adopting_warns_of_nothing(lab3, lab4):
    assert "FROM=staff" in run(lab4, "make", "help-adopt")
    assert adopt(lab4).endswith(" taken, 0 left\n")
    assert {*PAXOS, RSM, HELPER} <= set(in_use(lab4))
    assert "lab3-paxos/kvd.c" not in in_use(lab4)
    for path in in_use(lab4):
        assert (lab4 / path).read_bytes() == (lab3 / path).read_bytes()
    for kind in "local", "unbuilt":
        assert run(lab4, "grading/make/sources", "say", kind) == ""


def test_adopting_keeps_changes_made_here(lab3, lab4):
    adopt(lab4)
    append(lab3 / ACCEPTOR, "// fixed in lab 3\n")
    assert adopt(lab4).endswith("1 taken, 0 left\n")
    append(lab4 / ACCEPTOR, "// fixed in lab 4\n")
    run(lab4, "make", "adopt", "FROM=staff")
    assert in_use(lab4) == []
    assert "it was changed here" in adopt(lab4, status=2)
    assert (lab4 / ACCEPTOR).read_text().endswith("// fixed in lab 4\n")
    assert ACCEPTOR in in_use(lab4)
    adopt(lab4, "FORCE=1")
    assert (lab4 / ACCEPTOR).read_text().endswith("// fixed in lab 3\n")


def test_adopting_follows_a_renamed_file(lab3, lab4):
    adopt(lab4)
    (lab3 / HELPER).rename(lab3 / "lab3-paxos/step.c")
    adopt(lab4)
    assert "lab3-paxos/step.c" in in_use(lab4)
    assert HELPER not in in_use(lab4) and not (lab4 / HELPER).exists()


def test_grading_takes_no_adopted_file(lab4):
    lab = Lab("4")
    before = intake.Submission("ann", str(lab4), lab).files
    adopt(lab4)
    assert intake.Submission("ann", str(lab4), lab).files == before


@pytest.mark.long
def test_the_store_runs_on_the_adopted_paxos(handed_out, lab3, lab4):
    test = "make", "test", "LAB=4", "T=lab4 groups sim: values are kept"
    # Without part 3b, the staff's rsm.c runs on the student's Paxos.
    (lab3 / RSM).write_bytes(handed_out["starter"][RSM])
    adopt(lab4)
    assert "not graded" not in run(lab4, *test)
    assert linked_from_source(lab4) == PAXOS

    (lab3 / RSM).write_bytes(handed_out["lab3"][RSM])
    adopt(lab4)
    run(lab4, *test)
    assert linked_from_source(lab4) == PAXOS | {RSM}

    append(lab4 / ACCEPTOR, "this does not compile\n")
    run(lab4, "make", "adopt", "FROM=staff")
    run(lab4, *test)
    assert linked_from_source(lab4) == set()


def test_make_points_builds_no_adopted_file(lab4):
    def commands(target):
        return run(lab4, "make", "-n", target, "LAB=4")

    adopt(lab4)
    assert ACCEPTOR in commands("all")
    assert ACCEPTOR.replace(".c", ".race.o") in commands("build/debug/sim/lab4.so")
    assert ".checked.o" in commands("points")
    assert ACCEPTOR not in commands("points")
