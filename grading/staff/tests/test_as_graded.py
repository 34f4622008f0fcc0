"""Tests that `make points` and `make submission` see the files that the grader sees."""
import os
import re
import shutil
from pathlib import Path

import pytest

from grading.grader.intake import intake
from grading.grader.intake.lab_releases import Lab
from grading.staff.samples import solutions
from grading.staff.tests.builders import run
from grading.support import compiler, record, workbench
from handout import assignments, tree

pytestmark = pytest.mark.slow

WC = "lab1-mapreduce/app_wc.c"
APPS = "lab1-mapreduce/apps.h"
GRADERS_TREE = "build/debug-as-graded"
WORD_BYTE = re.compile(rb"static bool is_word_byte.*?\n}\n", re.DOTALL)


@pytest.fixture(scope="module")
def solved():
    lab = solutions.Lab("1")
    return lab.given | lab.solve(["I"])


@pytest.fixture
def top(solved, scratch):
    """A handout of lab 1 with part I solved."""
    tree.write_tree(solved, {}, f"{scratch}/my lab")
    return Path(scratch, "my lab").resolve()


def make(top, *words):
    """Returns whether make succeeds, and what it prints."""
    done = run("make", *words, cwd=top)
    return done.returncode == 0, done.stdout + done.stderr


def replace(path, old, new):
    assert old in path.read_bytes()
    path.write_bytes(path.read_bytes().replace(old, new))


def include(top, header):
    replace(top / WC, b'apps.h"\n', f'apps.h"\n#include "{header}"\n'.encode())


def put_into_header(top, code):
    above, end, below = (top / APPS).read_bytes().rpartition(b"#endif")
    (top / APPS).write_bytes(above + code + end + below)


def contents(top):
    paths = (path for path in top.rglob("*") if path.is_file())
    return {p: p.read_bytes() for p in paths if top / "build" not in p.parents}


def differs(top):
    return run("grading/make/as-graded", "differs", cwd=top).stdout == "yes\n"


# --- make submission ---------------------------------------------------------


@pytest.mark.long
def test_an_edit_that_changes_the_program_is_not_handed_in(top):
    replace(top / "lab1-mapreduce/main.c", b"return node_main", b"return !node_main")
    succeeds, said = make(top, "submission")
    assert not succeeds and "hand it in" not in said
    assert "lacks your changes to provided files (lab1-mapreduce/main.c)" in said

    # The disk fills up during the second of the two builds.
    objcopy = top.parent / "objcopy"
    objcopy.write_text(
        "#!/bin/sh\ncase $PWD in */as-tested)\n"
        "echo 'No space left on device' >&2; exit 1;; esac\n"
        f'exec {shutil.which("objcopy")} "$@"\n'
    )
    objcopy.chmod(0o755)
    path = f"{top.parent}:{os.environ['PATH']}"
    said = run("make", "submission", cwd=top, PATH=path).stderr
    assert "there is no room" in said and "lacks your changes" not in said


@pytest.mark.long
def test_a_build_with_other_search_paths_is_not_reused(top):
    (top.parent / "mine.h").write_text("")
    include(top, "mine.h")
    assert run("make", "submission", cwd=top, CPATH=str(top.parent)).returncode == 0
    assert "NO POINTS: it does not build" in make(top, "submission")[1]


@pytest.mark.long
def test_a_second_submission_builds_only_what_has_changed(top):
    def submit():
        """Returns the verdict, and the names of the files that were built."""
        built = top.glob("build/**/build/debug/**/*")
        before = {path: path.stat().st_mtime_ns for path in built}
        said = make(top, "submission")[1]
        return said, {
            path.name
            for path in top.glob("build/**/build/debug/**/*")
            if path.suffix in (".o", ".so", ".a") or path.parent.name == "bin"
            if before.get(path) != path.stat().st_mtime_ns
        }

    header = top / "lab1-mapreduce/mine.h"
    header.write_text("")
    include(top, "mine.h")
    put_into_header(top, b"// An edit that the grader can do without.\n")
    said, built = submit()
    assert "hand it in" in said and {"app_wc.o", "job.o", "mr"} <= built
    said, built = submit()
    assert "hand it in" in said and not built

    header.write_text("#error my mistake\n")
    os.utime(header, (0, 0))
    assert "my mistake" in submit()[0]
    header.write_text("")
    said, built = submit()
    assert "hand it in" in said and "app_wc.o" in built and "job.o" not in built
    header.unlink()
    assert "NO POINTS: it does not build" in submit()[0]


def test_a_renamed_file_is_not_handed_in(top):
    (top / WC).rename(top / "lab1-mapreduce/wc.c")
    succeeds, said = make(top, "submission")
    assert not succeeds and "hand it in" not in said
    assert "not built: lab1-mapreduce/wc.c" in said


@pytest.mark.long
def test_code_of_the_next_standard_is_named(top):
    (top / "lab1-mapreduce/mode.h").write_text("\nenum { MODE = 0o644 };\n")
    include(top, "mode.h")
    succeeds, said = make(top, "submission")
    assert succeeds and re.search(r"after C23:\nlab1-mapreduce/mode.h:2:", said)

    replace(top / "MANIFEST", f"gcc {compiler.version()}\n".encode(), b"gcc 15\n")
    succeeds, said = make(top, "submission")
    assert not succeeds and "hand it in" not in said and "GCC 15 is older" in said


def test_a_provided_file_that_comes_back_with_its_old_date_is_compiled(top):
    source, built = top / "common/runtime/err.c", "build/debug/common/runtime/err.o"
    original = source.read_bytes()
    source.write_bytes(original + b"int my_edit;\n")
    assert make(top, built)[0]
    source.write_bytes(original)
    os.utime(source, (0, 0))
    assert make(top, built)[0]
    assert b"my_edit" not in (top / built).read_bytes()


# --- make points -------------------------------------------------------------


def test_make_points_builds_with_the_original_header(top):
    helper = WORD_BYTE.search((top / WC).read_bytes())[0]
    put_into_header(top, helper.replace(b"static", b"static inline"))
    replace(top / WC, helper, b"")
    before = contents(top)
    succeeds, said = make(top, "points", "PART=I")
    assert not succeeds and "of 20" not in said
    assert re.search(r"implicit declaration of function .is_word_byte", said)
    assert f"not graded: {APPS}" in said and contents(top) == before

    include(top, "util/word.h")
    workbench.lay({"lab1-mapreduce/util/word.h": helper}, top)
    succeeds, said = make(top / "lab1-mapreduce", "points", "PART=I")
    assert succeeds, said
    assert list(record.rows(f"{top}/build/points.jsonl"))[-1]["got"] == 20
    assert "  CC " not in make(top, "points", "PART=I")[1]
    assert intake.Submission("ann", str(top), Lab("1")).files[WC] == (
        (top / WC).read_bytes()
    )

    (top / WC).unlink()
    succeeds, said = make(top, "points", "PART=I")
    assert not succeeds and " 0 of 20" in said and f"missing: {WC}" in said


def test_make_points_refuses_a_header_from_outside_the_handout(top):
    (top.parent / "mine.h").write_text("")
    include(top, "../../mine.h")
    succeeds, said = make(top, "includes")
    assert not succeeds and "lab1-mapreduce/../../mine.h" in said
    assert "as-graded includes" in make(top, "-n", "points")[1]


@pytest.mark.parametrize(
    "path, text, is_other",
    [
        (WC, b"", False),
        ("lab1-mapreduce/util/more.c", b"", False),
        ("lab1-mapreduce/assignment.md", None, False),
        ("notes.txt", b"", False),
        (WC, None, True),
        ("lab1-mapreduce/tests/cluster_test.c", None, True),
        ("lab1-mapreduce/tests/my_test.c", b"", False),
        ("common/runtime/mine.c", b"", True),
        ("grading/make/flags.mk", b"", True),
    ],
)
def test_only_other_files_cost_a_second_tree(top, path, text, is_other):
    if text is None:
        (top / path).unlink()
    else:
        workbench.lay({path: text}, top)
    assert differs(top) == is_other


def test_damaged_originals_give_no_points(top):
    (top / tree.ORIGINALS).write_bytes(b"")
    succeeds, said = make(top, "points")
    assert not succeeds and f"{tree.ORIGINALS} is not the handout's" in said


@pytest.mark.long
@pytest.mark.parametrize("name", [name for name in assignments.NAMES if name != "0"])
def test_the_graders_tree_builds_what_the_handout_builds(name, scratch):
    def planned():
        succeeds, said = make(Path(scratch), "-n", "points")
        assert succeeds, said
        return set(re.findall(r" -o (build/\S+)", said))

    tree.write_tree(solutions.Lab(name).given, {}, scratch)
    in_place = planned()
    assert in_place and not Path(scratch, GRADERS_TREE).exists()
    Path(scratch, "common/runtime/err.c").unlink()
    assert planned() == in_place


def test_notes_of_any_size_are_packed_and_not_checked_as_code(top, lab):
    line = b'#include "/home/ann/bug.h"\n'
    (top / "lab1-mapreduce/NOTES.md").write_bytes(line * 50_000)
    (top / "notes.txt").write_text("private")
    is_ok, said = make(top, "submission")
    assert (
        is_ok and "only its first MiB" in said and "notes.txt: only one" in said
    ), said
    [packed] = intake.collect([f"{top}/submission-lab1.tar.gz"], lab)
    assert packed.notes_text == (line * 50_000)[: 1 << 20].decode()
    assert not packed.ignored
