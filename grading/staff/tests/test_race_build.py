"""Tests which files get the hooks of the race check, and how they are compiled."""
import subprocess

import pytest

from grading.staff.tests.builders import copy_tree, run

pytestmark = pytest.mark.slow

BRANCH_HOOKS = "-fsanitize-coverage=trace-pc"


def hooked_files_of_lab3(tree):
    """Returns the names of lab 3's files that have hooks in lab 4's nodes."""
    done = run("make", "-n", "build/debug/sim/lab4.so", cwd=tree)
    assert done.returncode == 0, done.stderr
    return {
        word.removeprefix("build/debug/lab3-paxos/").removesuffix(".race.o")
        for word in done.stdout.split()
        if word.startswith("build/debug/lab3-paxos/") and word.endswith(".race.o")
    }


def append(path, line):
    path.write_text(path.read_text() + line)


def test_an_earlier_labs_atomics_get_hooks(tmp_path):
    copy_tree(tmp_path, "0")
    assert not {"rsm", "acceptor"} & hooked_files_of_lab3(tmp_path)

    append(tmp_path / "lab3-paxos/rsm.c", "atomic_flag is_busy;\n")
    assert {"rsm", "acceptor"} & hooked_files_of_lab3(tmp_path) == {"rsm"}

    append(tmp_path / "lab3-paxos/rsm.h", "extern volatile int is_ready;\n")
    assert {"rsm", "acceptor"} <= hooked_files_of_lab3(tmp_path)


def hooks_in(tmp_path, body):
    source, target = tmp_path / "node.c", tmp_path / "node.race.o"
    source.write_text(
        "struct time { long ms; } now;\n"
        "void show(struct time t);\n"
        f"void tick(void) {{ now.ms++; {body} }}\n"
    )
    compiler = "gcc", "-I.", "-c", "-fsanitize=thread"
    script = "grading/make/race-compile"
    done = run(script, str(source), str(target), BRANCH_HOOKS, *compiler)
    assert (done.returncode, done.stderr) == (0, "")
    assert sorted(tmp_path.iterdir()) == [source, target]
    return subprocess.check_output(["nm", "-ju", target], text=True).split()


def test_a_file_whose_marks_do_not_compile_keeps_its_other_hooks(tmp_path):
    assert "__tsan_argument" in hooks_in(tmp_path, "show(now);")

    # A mark takes the address of its struct.
    hooks = hooks_in(tmp_path, "register struct time t = now; show(t);")
    assert "__tsan_argument" not in hooks
    assert "__tsan_write8" in hooks
