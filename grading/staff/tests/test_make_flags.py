"""Tests the compiler's flags, and code that was written on another system."""
import re
import subprocess
from pathlib import Path

import pytest

from grading.staff.tests.builders import copy_tree, run
from grading.support import compiler

pytestmark = pytest.mark.slow

OBJECT = "build/debug/lab0-echo/added.o"
NODES = "build/debug/bin/lab0", "build/debug/sim/lab0.so"
SOURCE = "lab0-echo/added.c"


def make(tree, *words, **env):
    done = run("make", *words, cwd=tree, **env)
    assert done.returncode == 0, done.stdout + done.stderr
    return done


def output(*words, cwd=None):
    return subprocess.check_output(words, cwd=cwd, text=True)


@pytest.fixture
def tree(tmp_path):
    copy_tree(tmp_path, "0")
    return tmp_path


def test_flags_add_to_the_variant_and_a_change_rebuilds(tree):
    (tree / SOURCE).write_text(
        '#include "common/runtime/log.h"\nextern int FIRST, SECOND;\n'
        "int FIRST, SECOND;\n"
    )
    target = OBJECT.replace("debug", "asan")

    def symbols(*flags, **env):
        said = make(tree, target, "VARIANT=asan", *flags, **env).stderr
        return set(output("nm", "-j", target, cwd=tree).split()), said

    names, _ = symbols("CFLAGS=-DFIRST=a", "CPPFLAGS=-DSECOND=b")
    assert {"a", "b", "__asan_init"} <= names
    assert {"c", "b"} <= symbols("CFLAGS=-DFIRST=c", "CPPFLAGS=-DSECOND=b")[0]
    assert {"c", "SECOND"} <= symbols("CFLAGS=-DFIRST=c")[0]
    names, said = symbols(CFLAGS="-DFIRST=c")
    assert "FIRST" in names and "ignoring CFLAGS in the environment" in said


def test_flags_reach_a_second_make(tree):
    (tree / SOURCE).write_text("extern const char text[];\nconst char text[] = TEXT;\n")
    # With two goals, make starts another make for each.
    make(tree, "unbuilt", OBJECT, "CFLAGS=-DTEXT='\"two words, one flag\"'")
    assert b"two words, one flag" in (tree / OBJECT).read_bytes()


def test_a_changed_library_or_ldflags_relinks_both_kinds_of_nodes(tree):
    (tree / SOURCE).write_text(
        "const char *added_name(void), *added_call(void);\n"
        "const char *added_call(void) { return added_name(); }\n"
    )
    (tree / "library.c").write_text('const char *added_name(void) { return ""; }\n')
    output("gcc", "-shared", "-fPIC", "-o", "libadded.so", "library.c", cwd=tree)
    flags = tree / "grading/make/flags.mk"

    def linked(*words):
        make(tree, *NODES, *words, LIBRARY_PATH=str(tree))
        return [output("readelf", "-d", node, cwd=tree) for node in NODES]

    assert all("libadded.so" in node for node in linked("LDFLAGS=-ladded"))
    assert all("/marked" in node for node in linked("LDFLAGS=-ladded -Wl,-R/marked"))
    plain = flags.read_text()
    flags.write_text(plain.replace("LIBRARIES :=", "LIBRARIES := libadded"))
    assert all("libadded.so" in node and "/marked" not in node for node in linked())
    flags.write_text(plain)
    assert "added_name" in run("make", NODES[0], cwd=tree).stderr


def test_a_function_in_a_header_has_its_own_file_and_line(tree):
    (tree / "lab0-echo/added.h").write_text("\n\nstatic inline void doze(void) {}\n")
    (tree / SOURCE).write_text(
        '#include "lab0-echo/added.h"\nvoid nap(void);\nvoid nap(void) { doze(); }\n'
    )
    make(tree, OBJECT)
    address = re.search(r"(\w+) t doze", output("nm", OBJECT, cwd=tree))[1]
    assert output("addr2line", "-se", OBJECT, address, cwd=tree) == "added.h:3\n"


def test_thread_local_is_simulated_whatever_gcc_defaults_to(tree):
    """Fedora's gcc uses TLS descriptors, as gcc does on arm64."""
    dialect = "gnu2" if output("uname", "-m") == "x86_64\n" else "desc"
    gcc = tree / "gcc"
    gcc.write_text(f'#!/bin/sh\nexec {compiler.path()} -mtls-dialect={dialect} "$@"\n')
    gcc.chmod(0o755)
    (tree / SOURCE).write_text(
        "int up(void);\nint up(void) { static _Thread_local int n; return ++n; }\n"
    )
    make(tree, OBJECT, f"CC={gcc}")
    checked = run("grading/harness/seeds/check-names", "lab0", OBJECT, cwd=tree)
    assert checked.returncode == 0, checked.stdout


ONEOF = """syntax = "proto3";
message Answer { oneof result { bool accepted = 1; bytes refusal = 2; } }
"""
READS_ONEOF = """
#include "lab0-echo/added.pb-c.h"
size_t refusal_length(void);
size_t refusal_length(void) { Answer a = ANSWER__INIT; return a.refusal.len; }
"""
SOILS_STACK = """
char answer__descriptor[1];
unsigned long refusal_length(void);
void soil(void) { volatile char a[512]; for (int i = 0; i < 512; i++) a[i] = 0x55; }
int deeper(void) { volatile char a[64] = {}; return refusal_length() != 0; }
int main(void) { soil(); return deeper(); }
"""


def test_a_new_message_has_zeros_in_all_members_of_a_oneof(tree):
    (tree / "lab0-echo/added.proto").write_text(ONEOF)
    (tree / SOURCE).write_text(READS_ONEOF)
    (tree / "main.c").write_text(SOILS_STACK)
    make(tree, OBJECT)
    output(compiler.path(), "main.c", OBJECT, cwd=tree)
    assert run("./a.out", cwd=tree).returncode == 0


# --- Functions of a newer glibc ---

CALLS_BOTH = """
#include <string.h>
size_t greet(char *to);
size_t greet(char *to) { return strlcpy(to, "hel", 8) + strlcat(to, "lo", 8); }
"""
HAS_STATIC = """
static void strlcpy(char *to, int size) { to[size] = 0; }
void clear(char *to);
void clear(char *to) { strlcpy(to, 0); }
"""
HAS_GLOBAL = """
int strlcpy(void);
int strlcpy(void) { return 0; }
"""


def test_nodes_call_strlcpy_beside_a_solutions_own(tree):
    (tree / SOURCE).write_text(CALLS_BOTH)
    (tree / "lab0-echo/own_static.c").write_text(HAS_STATIC)
    server = tree / "lab0-echo/server.c"
    start = "    struct echo_server *s = server_new();\n"
    check = "size_t greet(char *); char text[8]; if (greet(text) != 8) abort();\n"
    assert start in server.read_text()
    server.write_text(server.read_text().replace(start, start + check))
    done = make(tree, "test", "LAB=0", "T=a call is answered")
    assert "2 passed" in done.stdout and "implicit" not in done.stderr

    (tree / "lab0-echo/own_global.c").write_text(HAS_GLOBAL)
    make(tree, *NODES)


OLDEST_GLIBC = (
    "#include <features.h>\n#undef __GLIBC_MINOR__\n#define __GLIBC_MINOR__ 35\n"
)
USES_ALL = """
#include <assert.h>
#include <string.h>
int main(void)
{
    char text[6] = "xxxxx";
    assert(strlcpy(text, "abc", 0) == 3 && strcmp(text, "xxxxx") == 0);
    assert(strlcpy(text, "abcd", 4) == 4 && memcmp(text, "abc\\0x", 5) == 0);
    assert(strlcpy(text, "ab", 6) == 2 && strlcat(text, "c", 6) == 3);
    assert(strlcat(text, "def", 6) == 6 && strcmp(text, "abcde") == 0);
    assert(strlcat(text, "fg", 3) == 5 && strcmp(text, "abcde") == 0);

    unsigned dice = 0, bits = 0;
    unsigned char bytes[2] = {0}, byte_bits = 0;
    for (int i = 0; i < 1000; i++) {
        dice |= 1u << arc4random_uniform(6);
        bits |= arc4random();
        arc4random_buf(bytes, 1);
        byte_bits |= bytes[0];
    }
    assert(dice == 63 && bits == ~0u && byte_bits == 255 && bytes[1] == 0);
    assert(arc4random_uniform(0) == 0);
}
"""


def test_supplied_functions_work_on_the_oldest_system(tmp_path):
    (tmp_path / "old.h").write_text(OLDEST_GLIBC)
    (tmp_path / "main.c").write_text(USES_ALL)
    program = tmp_path / "program"
    headers = f"-include{tmp_path}/old.h", "-includecommon/runtime/newer_libc.h"
    sources = tmp_path / "main.c", "common/runtime/newer_libc.c"
    output(compiler.path(), "-I.", "-Werror", *headers, *sources, "-o", program)
    assert not re.search("arc4|strlc", output("nm", "-u", program))
    output(program)


def test_only_functions_that_were_added_later_count_as_missing(tmp_path):
    """The library imitates glibc 2.99, whose headers substitute two functions."""
    old = "__isoc23_strtol __memcpy_chk fmod strlcpy __strlcat_chk".split()
    names = [*old, "brand_new", "__fortified_chk", "own"]
    exported = [*names, "strlcat", "fortified"]
    (tmp_path / "new.c").write_text("".join(f"void {n}() {{}}\n" for n in exported))
    (tmp_path / "new.map").write_text("GLIBC_2.99 { *; };")
    (tmp_path / "own.c").write_text("void own() {}\n")
    Path(tmp_path, "lab1-a").mkdir()
    Path(tmp_path, "bin").mkdir()
    calls = "".join(f"{name}();\n" for name in names)
    (tmp_path / "lab1-a/a.c").write_text(
        f"void {'(), '.join(names)}(); int main() {{\n{calls}}}\n"
    )
    for words in (
        "-shared -Wl,--version-script=new.map new.c -o new.so",
        "-gdwarf-4 -c lab1-a/a.c -o lab1-a/a.o",
        "lab1-a/a.o own.c new.so -Wl,-R$ORIGIN/..,--no-as-needed -lm -o bin/a",
    ):
        output("gcc", "-w", "-fno-builtin", *words.split(), cwd=tmp_path)
    (tmp_path / "bin/a.d").write_text("not a program")
    source = tmp_path / "lab1-a/a.c"
    (tmp_path / "common").symlink_to(Path("common").resolve())
    script = Path("grading/make/newer-libc").resolve()

    def missing(version):
        return output(script, "missing", version, ".", "lab1-a/a.c", cwd=tmp_path)

    assert missing("2.35").splitlines() == [
        "lab1-a/a.c:8: fortified() needs glibc 2.99",
        "lab1-a/a.c:7: brand_new() needs glibc 2.99",
    ]
    assert missing("2.99") == ""
    output("strip", "-g", tmp_path / "lab1-a/a.o")
    assert "lab1-a/a.c: brand_new() needs" in missing("2.35")

    source.write_text("#include <stdbit.h>\n")
    assert "lab1-a/a.c:1: <stdbit.h> needs glibc 2.39" in missing("2.38")
    assert "stdbit" not in missing("2.39")
    source.write_text("#if __has_include(<stdbit.h>)\n#include <stdbit.h>\n#endif\n")
    assert "stdbit" not in missing("2.38")


def test_make_submission_names_a_function_that_the_handouts_system_lacks(tree):
    """glibc has gettid since 2.30."""
    make(tree, "handout", "LAB=1")
    handout = tree / "build/handout/lab1"
    manifest = (handout / "MANIFEST").read_text()
    own = output("getconf", "GNU_LIBC_VERSION")
    assert own in manifest
    (handout / "MANIFEST").write_text(manifest.replace(own, "glibc 2.29\n"))
    (handout / "lab1-mapreduce/added.c").write_text(
        "#include <unistd.h>\nint who(void) { return gettid(); }\n" + CALLS_BOTH
    )
    done = run("make", "submission", "CFLAGS=--the-grader-has-none", cwd=handout)
    assert done.returncode != 0 and "hand it in" not in done.stdout
    assert re.findall(r".* needs glibc .*", done.stderr) == [
        "lab1-mapreduce/added.c:2: gettid() needs glibc 2.30"
    ]
    assert "NO POINTS: it does not build with glibc 2.29" in done.stderr
