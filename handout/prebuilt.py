"""Compiles the files that a handout withholds, for each processor.

Each directory gets a prebuilt-MACHINE.a, which reveals only the names that
other files need. grading/make/programs.mk picks the one that fits the compiler.

A handout withholds the solutions of earlier labs, and the *judges*: the rules, facts
and moves that test a core. A judge keeps a model of the core's state, which would
give away much of the solution.
"""
import functools
import os
import re
import shutil
import subprocess
from pathlib import Path

from grading.support import processors, suites

NATIVE = os.uname().machine
MACHINES = sorted({"x86_64", "aarch64", NATIVE})
# No GCC 16 for another processor is packaged for Debian 12. flags.mk starts this one.
CROSS_COMPILER = "clang-22"

# These add to the flags in flags.mk. The headers of protobuf-c and uthash are the
# same for all processors. Fortified calls may need the newer C library of the
# machine that cuts the handout.
CPPFLAGS = "-U_FORTIFY_SOURCE -Ishim -idirafter /usr/include"
CFLAGS = "-g0 -fPIC"
# The grader compiles the judges without optimization. Optimized ones would inline calls
# such as memcmp, in which the memory check finds a core's dangling pointers.
JUDGE_CFLAGS = f"{CFLAGS} -O0"
# JUDGES in flags.mk lists the same files.
JUDGE = re.compile(r"lab[^/]*/(\w+/)?tests/[^/]*_(rules|facts|moves)\.c")

# So that no text of an assertion is in an archive.
ASSERT_H = """#include <stdlib.h>
#undef assert
#define assert(condition) ((condition) ? (void)0 : abort())
"""


class Failed(Exception):
    """The build failed. The message is the compiler's output."""


def name(machine: str = NATIVE) -> str:
    return f"prebuilt-{machine}.a"


def tool(program: str, machine: str) -> str:
    return program if machine == NATIVE else f"{machine}-linux-gnu-{program}"


def headers_of(machine: str) -> Path:
    """The headers of Debian's C library for another processor."""
    return Path(f"/usr/{machine}-linux-gnu/include")


@functools.cache
def machines() -> list[str]:
    """The processors for which the tools and a C library are installed."""
    return [
        machine
        for machine in MACHINES
        if machine == NATIVE
        or shutil.which(CROSS_COMPILER)
        and shutil.which(tool("ar", machine))
        and (headers_of(machine) / "stdio.h").exists()
    ]


def pack(objects: list[str], base: str, machine: str) -> bytes:
    archive = Path(base, name(machine))
    subprocess.run(
        [tool("ar", machine), "rcsD", archive, *objects], cwd=base, check=True
    )
    subprocess.run(
        [tool("strip", machine), "--strip-unneeded", "-D", "-R", ".comment", archive],
        check=True,
    )
    content = archive.read_bytes()
    archive.unlink()
    return content


def archives(objects: dict[str, list[str]], base: str, flags: str) -> dict[str, bytes]:
    """objects: directory -> its objects, as paths below a build directory.
    base: a copy of the handout with their sources. Returns path -> archive."""
    Path(base, "shim").mkdir()
    Path(base, "shim/assert.h").write_text(ASSERT_H)
    made = {}
    # Native first: the first make tests its compiler with the libraries here.
    for machine in sorted(machines(), key=lambda other: other != NATIVE):
        out, settings = "build/release", [f"CPPFLAGS={CPPFLAGS}"]
        if machine != NATIVE:
            out += f"-{machine}"
            headers = f"-nostdlibinc -isystem {headers_of(machine)}"
            settings = [f"OTHER_MACHINE={machine}", f"CPPFLAGS={CPPFLAGS} {headers}"]
        paths = {
            directory: [f"{out}/{path}" for path in each]
            for directory, each in objects.items()
        }
        if not suites.make(
            [
                *(path for each in paths.values() for path in each),
                "VARIANT=release",
                *settings,
                f"CFLAGS={flags}",
            ],
            f"{base}/log",
            processors.count(),
            base,
        ):
            raise Failed(Path(base, "log").read_text(errors="replace"))
        for directory, each in paths.items():
            made[f"{directory}/{name(machine)}"] = pack(each, base, machine)
    return made
