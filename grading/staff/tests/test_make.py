"""Tests `make help`, and that targets and commands accept assignment names."""
import re
import shlex
import subprocess

import pytest

from grading.grader.intake.lab_releases import Releases
from grading.staff.tests.builders import copy_tree, on_terminal, run, screen_of
from grading.support import workbench
from grading.support.errors import Rejected
from handout import assignments, tree
from handout.labs import TOP


def call(*words):
    return subprocess.run(words, capture_output=True, text=True)


def audiences(text):
    """The rows of `make help` for each audience."""
    groups = re.findall(r"For (\w+):\n((?:  .*\n)+)", text)
    return {whom: rows.splitlines() for whom, rows in groups}


def test_help_has_a_short_list_for_each_audience():
    short = audiences(call("make", "help").stdout)
    for whom, rows in audiences(call("make", "help", "ALL=1").stdout).items():
        assert set(short[whom]) < set(rows) and 5 <= len(short[whom]) <= 12
    assert {"hunt", "search"} < {row.split()[0] for row in short["students"]}


def test_help_explains_a_variable_for_its_own_target():
    def meaning(target, name):
        text = call("grading/make/help", target).stdout
        return re.search(rf"(?m)^  {name}=\S+ +(.*)", text)[1]

    assert "mutant" in meaning("mutants", "FROM")
    assert "handout" in meaning("update", "FROM")
    assert "submissions" in meaning("grade-time", "N")
    assert meaning("new-lab", "LAB") != meaning("test", "LAB")


def test_help_fits_80_columns_and_explains_each_variable():
    text = call("make", "help", "ALL=1").stdout
    assert list(audiences(text)) == ["students", "instructors", "maintainers"]
    for target in re.findall(r"(?m)^  (\S+)", text):
        text += call("grading/make/help", target).stdout
    assert not re.findall(r"(?m)^(?:.{81,}|.* )$", text)
    assert "  SEED=7 " in call("make", "help-test").stdout
    assert call("make", "help-tset").returncode == 2


@pytest.mark.slow
def test_tools_are_selected_by_plain_text(monkeypatch):
    monkeypatch.setenv("PYTEST_ADDOPTS", shlex.quote(__file__))  # collects one file
    assert "1 passed" in call("make", "test-tools", "T=help fits 80").stdout
    assert "no test has" in call("make", "test-tools", "T=it's not").stderr


@pytest.mark.parametrize(
    "name, wanted",
    (
        ("3", ("3", "")),
        ("3-raft", ("3", "raft")),
        ("4-raft", ("4-raft", "")),
    ),
)
def test_an_assignments_name_is_split(name, wanted):
    assert assignments.split(name) == wanted


@pytest.mark.parametrize(
    "name, word", (("3-raft", "raft"), ("4-transactions", "txn|transactions"))
)
def test_make_picks_the_tests_of_an_assignment(name, word):
    said = call("make", "--eval=run:; @echo $(RUN)", "run", f"LAB={name}")
    assert {bool(re.search(word, p)) for p in said.stdout.split()} == {True}
    assert name in call("make", "test", "LAB=3-rafts").stderr


@pytest.mark.parametrize(
    "command, chosen",
    (
        ("make choice", "2"),
        ("make choice LAB=1", "1"),
        ("make choice LAB=2-open", "2-open"),
        ("LAB=2-open make choice", "2-open"),
    ),
)
def test_a_typed_lab_wins_over_the_directory(tmp_path, command, chosen):
    workbench.copy(TOP, str(tmp_path), ["grading/make", "lab2-pbservice"])
    (tmp_path / "Makefile").write_text("choice:; @echo $(LAB)\n")
    done = run("sh", "-c", f"unset LAB; {command}", cwd=tmp_path / "lab2-pbservice")
    assert done.stdout == f"{chosen}\n", done.stderr


@pytest.mark.parametrize(
    "goal, setting, programs, has_all",
    (
        ("test", "SIM=0", "a_test cluster_test cluster_test-sim", True),
        ("test", "SIM=1", "cluster_test-sim", False),
        ("test", "WITHOUT=%-sim", "a_test cluster_test", True),
        ("test", "WITHOUT=o/tests/lab1-x/a_test o/%-sim", "cluster_test", False),
        ("test", "T=throughput of one to four groups", "throughput_plot-sim", True),
        ("hunt", "SIM=", "cluster_test-sim", True),
        ("graded", "SIM=", "a_test", True),
    ),
)
def test_options_choose_programs(goal, setting, programs, has_all):
    lab = "o/tests/lab1-x/"
    names = "a_test", "cluster_test", "cluster_test-sim", "throughput_plot-sim"
    known = [lab + name for name in names] + ["o/tests/lab10-y/cluster_test-sim"]
    settings = setting, "LAB_TESTS=lab1-%", f"UNGRADED={lab}cluster_test-sim"
    command = "grading/make/choose", "programs", goal, "o", *known
    said = run("env", "WITHOUT=", *settings, *command).stdout.replace(lab, "")
    assert re.findall(r"RUN\+=(.*)", said) == programs.split()
    assert ("HAS_ALL_GRADED+=1" in said) == has_all


@pytest.mark.slow
def test_all_tests_have_rules_beside_an_open_form(tmp_path):
    plan = run("make", "-n", "tests", "LAB=2-open", f"BUILD={tmp_path}")
    assert plan.returncode == 0 and "/open/tests/lab2-" in plan.stdout, plan.stderr


@pytest.mark.slow
def test_v_prints_commands_but_not_while_testing(tmp_path):
    copy_tree(tmp_path, "0")
    for words, prints in (["build/debug/bin/lab0"], True), (["test", "SIM=1"], False):
        (tmp_path / "lab0-echo/server.c").touch()
        said = run("make", *words, "LAB=0", "V=1", cwd=tmp_path).stdout
        assert "server.o" in said and ("-std=c23" in said) == prints


@pytest.mark.slow
@pytest.mark.parametrize("terminal", ["xterm", "dumb"])
def test_a_build_leaves_no_line_on_a_terminal(tmp_path, terminal):
    copy_tree(tmp_path, "0")
    (tmp_path / "lab0-echo/server.c").touch()
    output = on_terminal(tmp_path, "make", "build/debug/bin/lab0", TERM=terminal)
    assert "server.o" in output and "\n" not in output


@pytest.mark.slow
def test_printed_paths_lead_from_a_labs_directory(tmp_path):
    copy_tree(tmp_path, "0")
    lab = tmp_path / "lab0-echo"
    archive = run("make", "handout", cwd=lab).stdout.split(":")[0]
    assert (lab / archive).is_file()
    server = lab / "server.c"
    start = re.search(r"(?ms)^static \w+ echo_say\(.*?^\{", server.read_text())[0]
    server.write_text(server.read_text().replace(start, f"{start} __builtin_trap();"))
    said = run("make", "test", "T=lab0 sim: a call is answered", cwd=lab).stdout
    paths = re.findall(r"(\S+/\S+(?:\.c(?=:\d)|page\.html))", said)
    assert "../lab0-echo/server.c" in paths, said
    assert [path for path in paths if not (lab / path).exists()] == []
    server.write_text(f"{server.read_text()}int broken = ;\n")
    screen = "\n".join(screen_of(lab, "make", "build/debug/bin/lab0"))
    assert (lab / re.search(r"(?m)^(\S+):\d+:\d+: error", screen)[1]).is_file()


UNIT_TEST = """
#include <stdlib.h>
#include "grading/harness/check/unit.h"
START_TEST(notes) { ck_assert_int_eq(system("touch $LAB_NOTE"), 0); } END_TEST
int main(int argc, char **argv)
{
    const struct unit_test test = {"0", "it notes that it ran", notes, 0};
    return unit_main(argc, argv, "early", &test, 1);
}
"""
LATE_SIMULATION = """
include Makefile
build/debug/sim/lab0.so: | late
.PHONY: late
late:
\ttimeout 60 sh -c 'until [ -e ran ]; do sleep 0.05; done' && echo it ran >late; false
"""


@pytest.mark.slow
def test_a_unit_test_runs_before_the_simulation_is_built(tmp_path):
    """A prerequisite of the simulation waits for the test, and then fails."""
    copy_tree(tmp_path, "0")
    (tmp_path / "lab0-echo/tests/early_test.c").write_text(UNIT_TEST)
    (tmp_path / "GNUmakefile").write_text(LATE_SIMULATION)
    done = run("make", "test", "LAB=0", cwd=tmp_path, LAB_NOTE=str(tmp_path / "ran"))
    assert (tmp_path / "late").exists() and "passed" not in done.stdout, done
    assert done.returncode == 2 and "the build has failed" in done.stderr


@pytest.mark.slow
def test_a_program_follows_its_sources_after_another_library_lost_a_member(tmp_path):
    """The program still uses that member, through a library that has not changed."""
    copy_tree(tmp_path, "0")
    server, nodes = tmp_path / "lab0-echo/server.c", "build/debug/sim/lab0.so"
    assert run("make", nodes, "LAB=0", cwd=tmp_path).returncode == 0
    with open(tmp_path / "build/debug/lib/linear.list", "a") as members:
        members.write("build/debug/lab0-echo/server.o\n")
    run("make", "build/gen/release", "LAB=0", cwd=tmp_path)
    server.write_text(f'{server.read_text()}char edit_mark[] = "the last edit";\n')
    assert run("make", nodes, "LAB=0", cwd=tmp_path).returncode == 0
    assert b"the last edit" in (tmp_path / nodes).read_bytes()


@pytest.mark.slow
def test_a_source_may_be_removed_while_its_library_is_out_of_date(tmp_path):
    """As after two updates, with a make in between that needs no library."""
    copy_tree(tmp_path, "0")
    lab, program = tmp_path / "lab0-echo", "build/debug/bin/lab0"
    assert run("make", program, "LAB=0", cwd=tmp_path).returncode == 0
    (lab / "added.c").write_text("int added;\n")
    assert run("make", "build/gen/release", "LAB=0", cwd=tmp_path).returncode == 0
    (lab / "server.c").rename(lab / "renamed.c")
    done = run("make", program, "LAB=0", cwd=tmp_path)
    assert done.returncode == 0, done.stderr


@pytest.mark.slow
def test_files_that_an_interrupted_build_deleted_are_built_again(tmp_path):
    """The test programs are up to date, since they do not link the nodes."""
    copy_tree(tmp_path, "0")
    out = tmp_path / "build/debug"
    tests = {
        "bin/lab0": "cluster_test",
        "sim/lab0.so": "cluster_test-sim",
        "lib/lab0-echo.a": "cluster_test",
    }
    for deleted, test in tests.items():
        command = ["make", f"build/debug/tests/lab0-echo/{test}"]
        assert run(*command, cwd=tmp_path).returncode == 0
        (out / deleted).unlink()
        assert run(*command, cwd=tmp_path).returncode == 0
        assert (out / deleted).exists()


def test_grading_one_assignment_rejects_the_other(place):
    releases = Releases("3", place, "checkout", form="raft")
    assert releases.choose("lab 3\nlog raft\n", {})[0].name == "3-raft"
    with pytest.raises(Rejected, match="assignment 3, not 3-raft"):
        releases.choose("lab 3\n", {})


def test_a_handout_does_not_depend_on_the_previous_one():
    try:
        tree.choose(2, "open")
        tree.choose(3, "raft")
        assert [tree.name_of(n) for n in (2, 3)] == ["2", "3-raft"]
    finally:
        tree.choose(3, "")
