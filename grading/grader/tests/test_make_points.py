"""Holds `make points` (harness/runner/grade.c) equal to the grader.

Both get the same random lab and the same outcome for each run. The test programs
are scripts that only report these outcomes.
"""
import json
import os
import random
import shlex
import subprocess
import types

import pytest

from grading.grader.intake.lab_releases import TOP
from grading.grader.judging import judge, memory_check, search_check, sim_checks
from grading.grader.judging.runs import Test
from grading.grader.records import results
from grading.grader.scoring import points
from grading.support import record, shares, suites

PASS = {"verdict": "pass", "message": ""}
FAIL = {"verdict": "fail", "message": "it is '1'"}
WRONG = FAIL | {"wrong_answer": True}
# These fail only in their first run.
FLAKY = [
    ending | {"once": True}
    for ending in (
        FAIL,
        FAIL | {"waited": True},
        FAIL | {"message": "it is 'not within 40 ticks'", "waited": False},
        FAIL | {"verdict": "timeout"},
    )
]
VIOLATION = "violated, with 1 fault: crash s1 #1: "
SEARCH_ENDINGS = [
    *[PASS] * 5,
    FAIL | {"message": VIOLATION + "no answer"},
    WRONG | {"message": VIOLATION + "a stale read"},
    FAIL | {"message": VIOLATION + "Received signal 11 (Segmentation fault)"},
    FAIL | {"message": "not reached in any run: 'a mark'"},
]
MEMORY_ERROR = FAIL | {
    "message": f"Early exit with return value {memory_check.STATUS}",
    "exit_status": memory_check.STATUS,
}
PROGRAMS = {
    "graded": "tests/cluster_test",
    "sanitized": "memory/cluster_test-sim",
    "world": "tests/search_cluster_test-sim",
    "generated": "tests/swarm_cluster_test-sim",
}
PARTS = ("a", "b")


def listed(suite, name, part, **more):
    about = {"suite": suite, "name": name, "part": part, "section": "1"}
    about |= {"kind": "safety", "claim": "", "points": 0, "repetitions": 1}
    return about | {"wrong_answer_cap": 75} | more


def graded_tests(dice, part):
    for section in "123":
        section_points = dice.randint(1, 12)
        for _ in range(dice.randint(1, 4)):
            about = listed("s", f"t{dice.random()}", part, section=section)
            about["kind"] = dice.choice(["safety", "safety", "progress"])
            if dice.random() < 0.1:
                yield about | {"points": dice.randint(1, 3)}
            else:
                weight = dice.randint(1, 4)
                yield about | {"weight": weight, "section_points": section_points}


def random_lab(dice):
    """Returns for each kind of program its tests, each with how it `ends`."""
    lab = {kind: [] for kind in PROGRAMS}
    for part in PARTS:
        for about in graded_tests(dice, part):
            ends = dice.choices([PASS, FAIL, WRONG, *FLAKY], [40, 1, 1, 1, 1, 1, 1])[0]
            lab["graded"].append(about | {"ends": ends})
            ends = dice.choices([PASS, FAIL, WRONG, MEMORY_ERROR], [20, 1, 1, 2])[0]
            lab["sanitized"].append(listed("s sim", about["name"], part, ends=ends))
        for number in range(2):
            ends = dice.choice(SEARCH_ENDINGS)
            lab["world"].append(listed("w sim", f"{part}{number}", part, ends=ends))
            lab["world"][-1]["faults"] = 1
        seeds = [dice.choice([PASS, PASS, FAIL]), dice.choice([PASS, PASS, WRONG])]
        lab["generated"].append(
            listed("g sim", part, part, published_seeds=2, ends=PASS, seeds=seeds)
        )
    return lab


def write_program(path, tests):
    def echo(lines):
        return "printf '%s\\n' " + " ".join(map(shlex.quote, lines))

    listing, cases = [], []
    for index, test in enumerate(tests):
        about = {key: test[key] for key in test if key not in ("ends", "seeds")}
        listing.append(json.dumps({"index": index, **about}))
        failed = int(test["ends"] != PASS)
        result = echo([f"{1 - failed} {failed}", json.dumps(test["ends"])])
        script = f"{result} >$UNIT_RESULT; exit {failed}"
        if "once" in test["ends"]:
            passing = echo(["1 0", json.dumps(PASS)])
            script = f"mkdir ran{index} && {{ {script}; }}; {passing} >$UNIT_RESULT"
        cases.append(f"run{index}) {script}; exit;;")
        seeds = echo(map(json.dumps, test.get("seeds", [])))
        cases.append(f"seeds{index}) {seeds} >$SIM_OUT; exit;;")
    path.parent.mkdir(exist_ok=True)
    path.write_text(
        "#!/bin/sh\n"
        "case ${UNIT_RUN:+run$UNIT_RUN}${SIM_PUBLISHED:+seeds$SIM_PUBLISHED} in\n"
        + "\n".join([*cases, "esac", f"{echo(listing)} >$UNIT_LIST\n"])
    )
    path.chmod(0o755)


def by_the_student(lab, directory):
    for kind, path in PROGRAMS.items():
        write_program(directory / path, lab[kind])
    command = [f"{TOP}/{suites.RUN_TESTS}", "-j", "4", "-o", "rows"]
    subprocess.run(
        [*command, "--points", "memory", *PROGRAMS.values()],
        cwd=directory,
        env=suites.environment(LAB_MACHINE_FACTOR="1"),
        check=False,
    )
    rows = record.rows(f"{directory}/rows")
    return {row["part"]: (row["got"], row["of"]) for row in rows if "got" in row}


class Tree(sim_checks.Tree):
    """Reports the lab's outcomes, and builds nothing."""

    def __init__(self, lab, place):
        super().__init__(search_check.Searches, None, place, {}, 1)
        self.lab = lab

    def builds(self):
        return True

    def run(self, program, index, *_, **__):
        kind = "world" if program == PROGRAMS["world"] else "sanitized"
        return self.lab[kind][index]["ends"], ""

    def run_published(self, test, slower):
        return self.lab["generated"][test.index]["seeds"]


def passes(test, ending):
    is_excused = "once" in ending and not judge.fails_for_certain(test, ending)
    return ending == PASS or is_excused


def by_the_grader(lab, directory, monkeypatch):
    def of_kind(kind):
        rows = enumerate(shares.with_points(lab[kind]))
        return [Test(row, PROGRAMS[kind], index) for index, row in rows]

    tests = of_kind("graded")
    ends = {test.title: lab["graded"][test.index]["ends"] for test in tests}
    passed = {test.title for test in tests if passes(test, ends[test.title])}
    wrong = [test for test in tests if ends[test.title] == WRONG]
    course = types.SimpleNamespace(lab=types.SimpleNamespace(name="1"))
    searches = search_check.Searches(course, tests)
    searches.worlds = lambda: of_kind("world")
    searches.published = lambda: of_kind("generated")
    monkeypatch.setattr(memory_check, "evasion", lambda tree: "")
    with Tree(lab, str(directory)) as tree:
        for check in searches, memory_check.Memory(course, tests):
            passed -= check.errors(tree, passed, 1).keys()
    result = results.Result("ann", parts=list(PARTS), wrong_answer_cap=75)
    result.tests = [results.Test(t.suite, t.name, t.part, t.points) for t in tests]
    result.outcomes = {
        title: results.Outcome("pass" if title in passed else "fail") for title in ends
    }
    result.wrong_answers = [results.WrongAnswer(t.part, t.title) for t in wrong]
    result.wrong_answers += [results.WrongAnswer(**w) for w in tree.wrong_answers]
    score = points.score(result)
    return {part: (score.parts[part], score.most_parts[part]) for part in PARTS}


@pytest.fixture(scope="module", autouse=True)
def runner(tmp_path_factory):
    log = tmp_path_factory.mktemp("make") / "log"
    assert suites.make([suites.RUN_TESTS], log, 2, TOP), suites.tail(log)


@pytest.mark.parametrize("seed", range(int(os.environ.get("LABS", 25))))
def test_student_and_grader_agree(seed, tmp_path, monkeypatch):
    lab = random_lab(random.Random(seed))
    assert by_the_student(lab, tmp_path) == by_the_grader(lab, tmp_path, monkeypatch)


def test_both_give_the_sanitizer_the_same_options():
    printed = subprocess.run(
        ["make", "-s", "--eval=options:;@echo $(MEMORY_OPTIONS)", "options"],
        cwd=TOP,
        env=suites.environment(),
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    grader = {*memory_check.OPTIONS.split(":"), "malloc_context_size=0"}
    assert set(printed.split()) == grader
