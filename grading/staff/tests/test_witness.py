"""Tests `make bugs BRIEF=1` in a tiny tree, with a script in place of run-tests."""
import os
from pathlib import Path

import pytest

from grading.staff.bugs import tables, trials, witness
from grading.support import suites

# "wrong" fails with any seed, and "rare" with seed 3. "broken" always fails.
# "stale" gives a wrong answer with seed 2. "racy" and "overrun" add a check's row.
RUN_TESTS = """#!/bin/sh
while [ "$1" != -o ]; do shift; done
verdict=pass answer=false
case "$(cat common/rpc/*.c) $T, $SEED" in
*stale*', 2') verdict=fail answer=true ;;
*stale* | *wrong* | *rare*', 3' | *broken*) verdict=fail ;;
esac
row() {
    printf '{"suite": "%s", "name": "%s", "verdict": "%s", ' "${T%: *}" "${T#*: }" $1
    echo '"machine_factor": 1, "finding": "'$2'", "wrong_answer": '$answer'}'
}
row $verdict its_own >"$2"
case "$(cat common/rpc/*.c) $3" in
*racy*) row fail data_race ;;
*overrun*--check) row fail memory_error ;;
esac >>"$2"
"""
SEEDED = {"part": "x", "faults": 0, "published_seeds": 2}
LATER = SEEDED | {"part": "y"}
TESTS = [
    suites.Test("rpc: works", "works", "a_test", False, "safety", 5),
    suites.Test("rpc sim: works", "works", "a_test-sim", True, "safety", 0),
    suites.Test("rpc: unit", "unit", "build/tests/u_test", False, "safety", 5),
    suites.Test("rpc: broken", "broken", "b_test", False, "safety", 5),
    suites.Test("rpc sim: seeded", "seeded", "c_test-sim", True, "safety", 0, SEEDED),
    suites.Test("rpc sim: later", "later", "c_test-sim", True, "safety", 0, LATER),
]


@pytest.fixture(autouse=True)
def tree(scratch, monkeypatch, isolated):
    monkeypatch.chdir(scratch)
    files = {
        "common/rpc/a.c": "good\n",
        "common/rpc/b.c": "good\n",
        "Makefile": "suite build/checked/tests/u_test:\n",
        "build/flags": "",
        suites.RUN_TESTS: RUN_TESTS,
    }
    for top in ".", trials.TREE:
        for path, text in files.items():
            Path(top, path).parent.mkdir(parents=True, exist_ok=True)
            Path(top, path).write_text(text)
    os.chmod(f"{trials.TREE}/{suites.RUN_TESTS}", 0o755)
    os.mkdir(trials.ROWS)


def bug(text, *fields, test="works", file="a.c"):
    header = ["==", "Bug: x", "Part: x", "Rule: x", "Realistic: x", f"Tests: {test}"]
    lines = [*header, *fields, f"File: common/rpc/{file}", "-good", f"+{text}"]
    return tables.Bug("rpc", "rpc.txt", "R1", list(enumerate(lines, 1)))


def missed(bug):
    (trial,) = witness.judged([bug], TESTS, 2)
    assert not os.path.exists(trials.WORK)
    return trial.not_failed


def test_the_default_is_the_first_test_in_the_simulation():
    run = witness.of(bug("wrong"), TESTS)
    assert (run.test.title, run.seed) == ("rpc sim: works", 1)
    assert not trials.is_caught(run.test, "timeout"), "as for the graded test"
    assert missed(bug("wrong")) == {}


def test_a_witness_that_misses_fails_and_its_suggested_successor_passes(capsys):
    assert missed(bug("rare")) == {"rpc sim: works": "pass in run 1"}
    assert missed(bug("rare", capsys.readouterr().out.split("`")[1])) == {}


def test_a_test_that_always_fails_is_not_a_witness():
    assert missed(bug("wrong", test="broken")) == {
        "rpc: broken": "fails without the bug as well"
    }


def test_a_check_catches_only_the_bugs_that_declare_its_finding():
    assert missed(bug("racy", "Finding: data_race")) == {}
    assert missed(bug("overrun", "Finding: memory_error", test="unit")) == {}
    assert missed(bug("overrun", test="unit")) == {"rpc: unit": "pass in run 1"}
    assert missed(bug("racy", test="unit")) == {"rpc: unit": "data_race in run 1"}
    assert missed(bug("racy", "Finding: deadlock", test="unit"))


def test_a_bug_with_a_finding_must_pass_the_test_itself():
    assert missed(bug("racy wrong", "Finding: data_race", test="unit")) == {
        "rpc: unit": "data_race and its_own in run 1"
    }


def test_a_witness_is_one_of_the_entrys_tests():
    with pytest.raises(tables.BadBug, match="expected one of\n    rpc sim: works"):
        witness.of(bug("wrong", "Witness: 1 in rpc: broken"), TESTS)


def test_a_declared_wrong_answer_must_show():
    assert missed(bug("stale", "Wrong: 2 in rpc sim: seeded")) == {}
    assert missed(bug("stale", "Wrong: 1 in rpc sim: seeded")) == {
        "rpc sim: seeded": "no wrong answer with seed 1"
    }


def test_a_wrong_answer_must_be_declared():
    shows_it = "Witness: 2 in rpc sim: works"
    assert "no `Wrong:`" in missed(bug("stale", shows_it))["rpc sim: works"]
    assert missed(bug("stale", shows_it, "Wrong: not capped, because of x")) == {}


@pytest.mark.parametrize(
    "run, why",
    [
        ("2 in rpc sim: later", "of part y, not x"),
        ("3 in rpc sim: seeded", "does not run its seed 3"),
        ("2 in rpc sim: gone", "no such test"),
    ],
)
def test_only_a_graded_run_of_the_own_part_caps(run, why):
    with pytest.raises(tables.BadBug, match=why):
        missed(bug("stale", f"Wrong: {run}"))


def test_planting_a_bug_removes_the_previous_one():
    bed = trials.Bed(trials.WORK, "rpc")
    bed.plant(bug("wrong"))
    bed.plant(bug("other", file="b.c"))
    texts = [Path(bed.place, "common/rpc", name).read_text() for name in ("a.c", "b.c")]
    assert texts == ["good\n", "other\n"]
    assert trials.original("common/rpc/b.c") == "good\n"
