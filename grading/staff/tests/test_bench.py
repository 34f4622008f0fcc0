"""Tests the exit status of `make bench`, with a made-up benchmark."""
import json
import runpy
import sys
from pathlib import Path

import pytest

from grading.staff.bench import guards
from grading.support import record

ROW = {
    "name": "row",
    "mode": "free",
    "value": 20,
    "unit": "us",
    "baseline": 10,
    "ratio": 2,
    "quartiles": [1.9, 2.1],
    "at_least": False,
}


@pytest.fixture
def bench(scratch, monkeypatch, capsys):
    """Returns a function that runs a benchmark which reports ROW with some
    changes, and returns the exit status and the output."""
    main = runpy.run_path("grading/staff/bench/run")["main"]
    monkeypatch.setattr(guards, "PATH", f"{scratch}/guards.tsv")
    monkeypatch.setattr(sys, "argv", ["run", scratch, f"{scratch}/out", "one"])
    Path(guards.PATH).write_text("other\tsame\t1\t2\n")
    program = Path(scratch, "bench/one")
    program.parent.mkdir()

    def run(record="", brief="", status=0, **changes):
        program.write_text(
            f"#!/bin/sh\n[ $1 != free ] || echo '{json.dumps(ROW | changes)}'"
            f" >$BENCH_OUT\n[ $1 = free ] || exit {status}\n"
        )
        program.chmod(0o755)
        monkeypatch.setenv("BENCH_RECORD", record)
        monkeypatch.setenv("BENCH_BRIEF", brief)
        return main(), "".join(capsys.readouterr())

    return run


@pytest.mark.parametrize(
    "kind, figure, kept, broken",
    (
        ({}, "ratio", 2.7, 2.75),
        ({"at_least": True}, "ratio", 1.35, 1.3),
        ({"baseline": 0, "ratio": 0}, "value", 23.9, 24.1),
    ),
)
def test_a_result_outside_its_recorded_range_fails(bench, kind, figure, kept, broken):
    assert bench(record="2", **kind)[0] == 0
    status, said = bench(**kind | {figure: kept})
    assert status == 0 and said.endswith("1 passed, 0 failed\n")
    status, said = bench(**kind | {figure: broken})
    assert status == 1 and "FAILED row (free): its guard is" in said
    assert guards.load()["other", "same"] == (1, 2)


@pytest.mark.parametrize("brief", ("", "1"))
def test_a_row_without_a_guard_fails(bench, brief):
    status, said = bench(brief=brief)
    assert status == 1 and "RECORD=3" in said


@pytest.mark.parametrize(
    "claim, changes, status",
    (
        (("row", "ratio", 2), {"at_least": True}, 0),
        (("row", "ratio", 2), {"at_least": True, "ratio": 1.9}, 1),
        (("row", "value", 21), {}, 0),
        (("row", "value", 20), {}, 1),
        (("renamed", "value", 21), {}, 1),
    ),
)
def test_a_claim_holds_whatever_is_recorded(bench, monkeypatch, claim, changes, status):
    monkeypatch.setattr(guards, "CLAIMS", {"one": [guards.Claim(*claim)]})
    bench(record="1", **changes)
    assert bench(**changes)[0] == status


def test_without_guards_the_claims_decide(bench, monkeypatch):
    monkeypatch.setattr(guards, "CLAIMS", {"one": [guards.Claim("row", "ratio", 4)]})
    bench(record="1")
    assert bench(ratio=3)[0] == 1
    monkeypatch.setenv("BENCH_GUARDS", "0")
    assert bench(ratio=3)[0] == 0
    assert bench(ratio=4)[0] == 1


def test_each_claim_is_about_a_benchmark_and_a_row_that_exist():
    for name, claims in guards.CLAIMS.items():
        assert Path(f"grading/staff/bench/{name}.c").exists()
        assert {(claim.row, "free") for claim in claims} <= guards.load().keys()


def test_a_failed_run_records_nothing(bench):
    assert bench(record="1", status=3)[0] == 1
    assert ("row", "free") not in guards.load()


def test_a_whole_run_notices_a_row_that_is_gone(bench, scratch, monkeypatch):
    monkeypatch.chdir(scratch)  # where there is no benchmark script
    sys.argv.pop()
    Path(guards.PATH).write_text("other\tsame\t1\t2\nrow\tfree\t2\t2\n")
    status, said = bench()
    assert status == 1 and "FAILED not measured: other (same)" in said
    bench(record="1")
    assert list(guards.load()) == [("row", "free")]


def test_bad_settings_are_named(bench):
    assert bench(record="yes") == (2, "RECORD=yes: expected 1 to 9 runs\n")
    assert bench(record="1", brief="1")[0] == 2
    with record.lock(f"{sys.argv[2]}.lock"):
        assert bench() == (2, "another `make bench` is running here\n")
    Path(guards.PATH).write_text("\nrow free 1 2\n")
    status, said = bench()
    assert status == 2 and "guards.tsv:2: expected" in said


@pytest.mark.parametrize(
    "words, wanted", ((["--help"], 0), ([], 2), (["a", "b", "c", "d"], 2))
)
def test_help_and_wrong_arguments_print_the_usage(bench, monkeypatch, words, wanted):
    monkeypatch.setattr(sys, "argv", ["run", *words])
    status, said = bench()
    assert status == wanted and "run VARIANT_FOLDER RESULT_FILE" in said
