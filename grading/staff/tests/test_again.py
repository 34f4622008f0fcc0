"""Tests that a failure's command works with each tool, and make's variables."""
import re
import subprocess
from pathlib import Path

import pytest

from grading.staff.tests.builders import run
from grading.support import suites

SIMULATED = "T=lab0 sim: a call is answered"
PROCESSES = "T=lab0: a call is answered"

# The variables of each of the students' targets, besides those of the build.
TARGETS = {
    "test": "PART T SEED SIM J KEEP V STEP",
    "points": "PART SEED J",
    "gdb": "T NODE PART SEED SIM STEP",
    "trace": "T SEED SIM NODE METHOD LOG STEP",
    "asan": "PART T SEED SIM KEEP J STEP",
    "tsan": "PART T SEED SIM KEEP J STEP",
    "valgrind": "PART T SEED SIM J VALGRIND STEP",
    "coverage": "PART T SEED SANITIZE J",
    "sim": "N PART T SEED TWICE TIMES GDB NODE J",
    "hunt": "N PART T SEED TIMES J",
    "search": "K T J",
    "show": "T SEED SIM FAULTS STEP",
    "steer": "T FAULTS",
    "replay": "FILE TIMES GDB NODE",
    "regressions": "PART T",
    "throughput": "SEED J",
    "adopt": "FROM FORCE",
    "update": "FROM",
    "help": "ALL",
    **dict.fromkeys(("all", "tests", "submission", "deps-student", "clean"), ""),
}
# Each variable's value, and what it does to the commands that make runs. None: it
# reaches them in the environment.
VARIABLES = {
    "ALL": ("1", "help --all"),
    "FAULTS": ("a", None),
    "FILE": ("a", r'--replay "\$FILE"'),
    "FORCE": ("1", None),
    "FROM": ("a", r'\.sh "\$FROM"'),
    "GDB": ("41", "--gdb 41"),
    "J": ("42", "-j '?42"),
    "K": ("2", "--search 2"),
    "KEEP": ("1", None),
    "LOG": ("1", "--log"),
    "METHOD": ("Say", "--method Say"),
    "N": ("43", "-n 43"),
    "NODE": ("s2", "--(gdb|node) '?s2"),
    "PART": ("0", None),
    "SANITIZE": ("1", "UNIT_COMMAND=.* SANITIZE=1"),
    "SEED": ("44", None),
    "SIM": ("1", r"(?m)run-tests (?!.*_test( |$)).*_test-sim$"),
    "STEP": ("1", None),
    "T": ("a", None),
    "TIMES": ("45", "--times '?45"),
    "TWICE": ("1", "--twice"),
    "V": ("1", None),
    "VALGRIND": ("-v", "-u grading/make/valgrind -v"),
}
# Every target accepts these, and warns if it ignores one.
NEVER_REFUSED = {"J", "SANITIZE", "STEP", "V", "VALGRIND"}


def make(*words, typed=""):
    return subprocess.run(
        ["make", "-s", *words],
        env=suites.environment(),
        input=typed,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


@pytest.mark.slow
def test_gdb_stops_only_in_the_simulated_node():
    """The test's clerk c1 shares a process with c2, and only s1 runs echo_say."""
    typed = "break echo_say\nbreak echo_clerk_say\nbreak node_main\nrun\n"
    typed += "continue\n" * 10
    for node, function in ("s1", "echo_say"), ("c2", "echo_clerk_say"):
        words = "LAB=0", "SEED=7", "SIM=1", SIMULATED, f"NODE={node}"
        output = make("gdb", *words, typed=typed).stdout
        assert set(re.findall(r"Breakpoint [12], (\w+)", output)) == {function}
        assert "the test passes" in output and "BFD" not in output
        assert "`break FUNCTION`" in output
        assert len(re.findall("Breakpoint [\\d.]+, .*node_main", output)) == 1


@pytest.mark.parametrize("test", (SIMULATED, PROCESSES))
@pytest.mark.slow
def test_gdb_lists_the_nodes_if_one_is_unknown(test):
    done = make("gdb", "LAB=0", test, "NODE=s9")
    assert "NODE=s9: no such node; this test has s1 s2 c1 c2 c3\n" in done.stdout
    assert done.returncode == 2 and "(gdb)" not in done.stdout


@pytest.mark.parametrize("test", (SIMULATED, PROCESSES))
@pytest.mark.slow
def test_trace_and_show_run_a_test_that_passes(test):
    words = "LAB=0", "SEED=7", test
    output = make("trace", *words, "METHOD=Say").stdout
    assert re.search(f"passing run of '{test[2:]}', .* SEED=7\n", output)
    assert 'text: "hello"' in output
    page = re.search(r"the run passes: (.*)", make("show", *words).stdout)[1]
    assert test[2:] in Path(page).read_text()


@pytest.mark.slow
@pytest.mark.long
def test_show_tells_tests_apart_although_a_list_of_names_is_incomplete():
    """Two of lab 3's programs cannot list their tests before they are linked."""
    unit = make("show", "LAB=3", "T=lab3 acceptor: a decided value never changes")
    assert unit.returncode == 2 and "use make gdb" in unit.stdout
    processes = make("show", "LAB=3", "T=lab3 paxos: unreachable peers learn")
    assert "the run passes: build/shown/lab3-paxos/" in processes.stdout


def test_each_tool_accepts_the_variables_of_a_failure():
    names = "LAB T SEED SIM VARIANT CC LAB_SERVER SANITIZE CPPFLAGS CFLAGS LDFLAGS"
    for tool in "gdb", "asan", "valgrind", "trace", "show":
        assert run("grading/make/options", tool, *names.split()).stdout == ""


def test_the_table_has_all_targets_and_variables():
    rows = re.findall(r"(?m)^([a-z][a-z -]*):.*## (.*)", Path("Makefile").read_text())
    assert {name for names, _ in rows for name in names.split()} == set(TARGETS)
    for names, text in rows:
        shown = set(re.findall(r"([A-Z]+)=", text)) - {"LAB", "VARIANT", "CC"}
        for target in names.split():
            assert shown <= set(TARGETS[target].split())


@pytest.mark.parametrize("target", TARGETS)
def test_a_target_says_why_it_has_no_use_for_a_variable(target):
    others = VARIABLES.keys() - {*TARGETS[target].split(), "V"}
    done = run("grading/make/options", target, *others)
    refused = set(re.findall(r"(\w+) is for: \w", done.stdout))
    ignored = set(re.findall(r"ignores (\w+), which is for: \w", done.stderr))
    assert (refused, ignored) == (others - NEVER_REFUSED, others & NEVER_REFUSED)


@pytest.mark.parametrize("target", [name for name in TARGETS if TARGETS[name]])
@pytest.mark.slow
def test_a_target_honors_its_variables(target, tmp_path):
    # STEP excludes PART, and lab 0 has no steps; test_steps.py covers it.
    own = [name for name in TARGETS[target].split() if name != "STEP"]
    settings = [f"{name}={VARIABLES[name][0]}" for name in own]
    lab = "LAB=4" if target == "throughput" else "LAB=0"
    done = make("-n", target, lab, f"BUILD={tmp_path}", *settings)
    # Even with -n, coverage tries to draw its report.
    assert done.returncode == 0 or target == "coverage", done.stdout[-2000:]
    commands = re.sub(r"(?m)^echo .*", "", done.stdout)
    assert " ignores " not in commands
    for name in own:
        value, effect = VARIABLES[name]
        if effect is None:
            assert set(re.findall(rf"\b{name}='?(\w*)", commands)) <= {value}, name
        else:
            assert re.search(effect, commands), name


def test_tsan_gives_simulated_labs_only_to_the_simulators_race_check(tmp_path):
    def programs(*settings):
        done = make("-n", "tsan", "LAB=0", f"BUILD={tmp_path}", *settings)
        assert not re.search(r"with-tsan \w+=", done.stdout)  # it needs a program
        command = re.findall(r"/run-tests -j .*", done.stdout)[-1]
        return re.findall(r"(\w+)/tests/lab0-echo/(\S+)", command)

    assert programs() == [("tsan", "cluster_test")]
    assert ("debug", "cluster_test-sim") in programs("SIM=1")


@pytest.mark.parametrize("goal", ["test", "sim", "hunt", "search"])
def test_the_tsan_variant_says_that_it_sees_no_simulated_races(goal, tmp_path):
    def says_so(*words):
        done = make("-n", *words, "LAB=2", f"BUILD={tmp_path}")
        assert done.returncode == 0, done.stderr
        return "ThreadSanitizer cannot see" in done.stdout.splitlines()[-1]

    assert says_so(goal, "VARIANT=tsan")
    if goal == "test":
        assert not says_so("test")
        assert not says_so("tsan")


@pytest.mark.parametrize(
    "words, is_long", [(["LAB=1"], True), (["LAB=1", "T=a"], False), (["LAB=0"], False)]
)
@pytest.mark.slow
def test_valgrind_says_first_that_a_whole_lab_takes_long(words, is_long, tmp_path):
    done = make("-n", "valgrind", *words, f"BUILD={tmp_path}")
    assert done.returncode == 0, done.stdout
    before_the_build = done.stdout.partition("make test ")[0]
    assert (" minutes" in before_the_build) == is_long
