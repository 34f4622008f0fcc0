"""Tests which files get the hooks of the race check, and how they are compiled."""
import subprocess

import pytest

from grading.staff.tests.builders import copy_tree, run
from grading.support import compiler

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


def compiled(tmp_path, body, head="void tick(void)"):
    """Returns the object's hooks, and what the script has printed."""
    source, target = tmp_path / "node.c", tmp_path / "node.race.o"
    source.write_text(
        "struct time { long ms; } now, next(void);\n"
        "void show(struct time t); int use(int, int); void end(int *);\n"
        f"{head} {{ now.ms++;\n{body} }}\n"
    )
    gcc = compiler.path(), "-std=c23", "-I.", "-c", "-fsanitize=thread", "-w"
    script = "grading/make/race-compile"
    done = run(script, str(source), str(target), BRANCH_HOOKS, *gcc)
    assert done.returncode == 0, done.stderr
    assert sorted(tmp_path.iterdir()) == [source, target]
    hooks = subprocess.check_output(["nm", "-ju", target], text=True).split()
    return hooks, done.stderr


@pytest.mark.parametrize(
    "code",
    [
        "",
        "if (use(1'000, 1) > 10'000) return;",
        "use(0xA'B, u8')'); use(u8\"(\"[0], 0b1'0);",
        "int n = alignof(long); alignas(long) int m = use(n, alignof(int));",
        "typeof(int) n = 1; typeof_unqual(const int) m = use(n, n);",
        "typeof(int) local(struct time, int); unsigned _BitInt(7) other(int);",
        "static_assert(true); constexpr struct time zero = {}; auto t = zero;",
        "[[gnu::cleanup(end)]] int n = {}; int m [[gnu::aligned(alignof(int))]];",
        "[[gnu::cleanup(end), maybe_unused]] int n;",
        "again: struct time t = next(); { done: }",
        "enum kind : char { A } kind = use(A, A);",
        "static const char text[] = {\n#embed __FILE__\n};",
    ],
)
def test_c23_keeps_the_marks(tmp_path, code):
    hooks, printed = compiled(tmp_path, f"{code} show(now);")
    assert ("__tsan_argument" in hooks, printed) == (True, "")


def test_an_attribute_hides_no_function_and_no_assignment(tmp_path):
    head = "void tick(void) [[gnu::nocf_check]]"
    hooks, _ = compiled(tmp_path, "[[]] now = next();", head)
    assert "__tsan_write_range" in hooks


def test_a_file_whose_marks_do_not_compile_is_named_and_keeps_other_hooks(tmp_path):
    # A mark takes the address of its struct.
    hooks, printed = compiled(tmp_path, "register struct time t = now; show(t);")
    assert printed.startswith(f"{tmp_path}/node.c:4: warning: the race check cannot")
    assert "__tsan_argument" not in hooks
    assert "__tsan_write8" in hooks
