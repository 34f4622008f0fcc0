"""Tests that the memory check works on students' machines, or says why it does not.

Each test imitates a machine, and runs make in a copy of lab 2. The imitations that
are written in C are in data/machines/.
"""
import json
import os
import shutil
from pathlib import Path

import pytest

from grading.staff.tests.builders import copy_tree, run
from grading.support import compiler, suites, workbench

pytestmark = pytest.mark.slow
DATA = Path(__file__).parent / "data/machines"
SOURCE = "lab2-pbservice/views.c"
CORRECT = "    struct node_name w = node_name_of(name);\n"
OVERFLOW = f"free(strcpy(malloc(strlen(name)), name));\n{CORRECT}"
LEAK = f"(void)strdup(name);\n{CORRECT}"
STEP = ("test", "LAB=2", "STEP=1")
POINTS = ("points", "LAB=2", "PART=2a")
IN_A_NODE = ("LAB=2", "SIM=1", "T=views sim: the backup takes over")
LITTLE_MEMORY = ("prlimit", f"--as={8 << 30}")


class Machine:
    """A copy of lab 2, and the environment in which make runs there."""

    def __init__(self, tree, place):
        self.tree, self.place = tree, place
        self.environment, self.prefix = {}, ()
        workbench.lay({SOURCE: Path(SOURCE).read_bytes()}, str(tree))
        # An earlier test may have linked its imitation into these programs.
        for tests in tree.glob("build/debug/checked/tests"):
            shutil.rmtree(tests)

    def plant(self, mistake):
        """Returns the mistake's file and line."""
        before, after = Path(SOURCE).read_text().split(CORRECT)
        workbench.lay({SOURCE: (before + mistake + after).encode()}, str(self.tree))
        return f"{SOURCE}:{len(before.splitlines()) + 1}"

    def compile(self, name, *options):
        built = self.place / name
        done = run("gcc", *options, "-fPIC", "-o", built, "-xc", DATA / f"{name}.c.in")
        assert done.returncode == 0, done.stderr
        return built

    def link_with(self, options):
        """From now on, gcc adds these options when it links a sanitized program."""
        path = suites.environment()["PATH"]
        wrapper = self.place / "gcc"
        wrapper.write_text(
            f"#!/bin/sh\nPATH='{path}' gcc=$(CC= {compiler.SCRIPT})\n"
            'case " $* " in *" -c "* | *" -shared "*) ;;\n'
            f'*" -fsanitize=address"*) exec $gcc "$@" {options} ;; esac\n'
            'exec $gcc "$@"\n'
        )
        wrapper.chmod(0o755)
        self.environment["PATH"] = f"{self.place}{os.pathsep}{path}"
        self.environment["CC"] = ""

    def remove_libasan(self):
        """On Fedora, gcc has a linker script, and the library is in another package."""
        (self.place / "libasan.so").write_text("INPUT ( /absent/libasan.so.8 )\n")
        self.link_with(f"-L{self.place}")
        (self.place / "dnf").touch(0o755)

    def count_leak_checks(self):
        """Returns the file that gets a line for each leak check."""
        log = self.place / "leak-checks"
        self.link_with(self.compile("leak_counter", "-c", f'-DLOG="{log}"'))
        return log

    def make(self, *words):
        """Returns the exit status and the output."""
        command = *self.prefix, "make", "SEED=1", *words
        done = run(*command, cwd=self.tree, **self.environment)
        print(done.stdout, done.stderr)
        return done.returncode, done.stdout + done.stderr

    def expect_overflow_found(self, *words):
        line = self.plant(OVERFLOW)
        status, said = self.make(*words)
        assert status != 0 and "heap-buffer-overflow" in said and line in said
        assert "not checked: memory errors" not in said


@pytest.fixture(scope="module")
def tree(tmp_path_factory):
    root = tmp_path_factory.mktemp("machines")
    copy_tree(root, "2")
    yield root
    workbench.remove(str(root))


@pytest.fixture
def machine(tree, tmp_path):
    return Machine(tree, tmp_path)


def with_wide_addresses(machine):
    machine.link_with(machine.compile("wide_addresses", "-c"))


def with_a_preloaded_library(machine):
    machine.environment["LD_PRELOAD"] = str(machine.compile("own_malloc", "-shared"))


# --- the check works -----------------------------------------------------------------


@pytest.mark.parametrize("imitate", [with_wide_addresses, with_a_preloaded_library])
@pytest.mark.parametrize(
    "words", [STEP, pytest.param(("asan", *IN_A_NODE), marks=pytest.mark.long)]
)
def test_an_overflow_is_found(machine, imitate, words):
    imitate(machine)
    machine.expect_overflow_found(*words)


def test_the_points_are_final(machine):
    with_wide_addresses(machine)
    with_a_preloaded_library(machine)
    assert machine.make(*POINTS)[0] == 0


def test_the_users_options_hide_no_leak(machine):
    machine.environment = dict.fromkeys(
        ["ASAN_OPTIONS", "LSAN_OPTIONS"], "detect_leaks=0"
    )
    line = machine.plant(LEAK)
    assert line in machine.make(*STEP)[1]


def test_a_test_has_one_leak_check(machine):
    """A test of sequences runs them in further processes, which need none."""
    log = machine.count_leak_checks()
    status, said = machine.make("test", "LAB=2", "PART=2a", "T=any sequence")
    checks = log.read_text().count("check") - 1  # the first is make's trial
    assert status == 0 and f"\n{checks} passed, 0 failed" in said
    assert "not checked: leaks" not in said


# --- the check says why it has not run -----------------------------------------------


def without_libasan(machine):
    machine.remove_libasan()
    return "cannot find /absent/libasan.so.8", "sudo dnf install libasan libubsan"


def with_little_memory(machine):
    machine.prefix = LITTLE_MEMORY
    return "AddressSanitizer failed to allocate", f"`ulimit -v {8 << 20}`"


@pytest.mark.parametrize("imitate", [without_libasan, with_little_memory])
@pytest.mark.parametrize(
    "words, status", [(STEP, 0), (("asan", *IN_A_NODE), 2)], ids=["step", "asan"]
)
def test_a_command_says_that_it_has_not_checked(machine, imitate, words, status):
    reason, remedy = imitate(machine)
    machine.plant(OVERFLOW)
    actual, said = machine.make(*words)
    assert actual == status
    assert "not checked: memory errors" in said and reason in said and remedy in said


def test_points_without_a_sanitizer_are_printed_but_not_final(machine):
    reason, remedy = without_libasan(machine)
    status, said = machine.make(*POINTS)
    assert status != 0 and "not final" in said and reason in said and remedy in said
    last = (machine.tree / "build/points.jsonl").read_text().splitlines()[-1]
    row = json.loads(last)
    assert row["got"] == row["of"] > 0 and row["final"] is False


@pytest.mark.skipif(not shutil.which("strace"), reason="needs strace")
@pytest.mark.parametrize(
    "words", [STEP, pytest.param(("asan", *IN_A_NODE), marks=pytest.mark.long)]
)
def test_leaks_are_said_to_be_unchecked_without_ptrace(machine, words):
    machine.prefix = "strace", "-f", "--seccomp-bpf", "-etrace=ptrace", "-o/dev/null"
    status, said = machine.make(*words)
    assert status == 0 and "not checked: leaks" in said
    assert "does not work under ptrace" in said


def test_a_compiler_that_builds_nothing_is_not_said_to_lack_a_sanitizer(machine):
    trial = "grading/make/try-sanitizer", machine.place, "gcc", "-fsanitize=address"
    assert run("prlimit", "--fsize=1000", *trial).returncode == 1
    note = (machine.place / "no-memory-check").read_text()
    assert "full?" in note and "install" not in note


def test_a_sanitizer_that_does_not_guard_the_heap_is_noticed(machine):
    """A library in /etc/ld.so.preload cannot be left out, as one in LD_PRELOAD is."""
    done = run(
        *("grading/make/try-sanitizer", machine.place, "gcc", "-fsanitize=address"),
        "-no-pie",
        LD_PRELOAD=str(machine.compile("own_malloc", "-shared")),
        ASAN_OPTIONS="verify_asan_link_order=0",
    )
    assert done.returncode == 1
    assert "has replaced" in (machine.place / "no-memory-check").read_text()
