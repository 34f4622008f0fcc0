"""The directories of a compiler that is installed outside of /usr.

GCC often lies in /opt or in the user's cache. A sandbox must show these too.
"""
import functools
from pathlib import Path

from grading.support import compiler

# Below its prefix, which may be a directory with other files.
DIRECTORIES = "bin", "lib", "lib64", "libexec"


def directories_of(gcc: str) -> list[Path]:
    """Returns the directories of a gcc's installation, unless it is below /usr."""
    # PREFIX/lib/gcc/MACHINE/VERSION/libgcc.a
    library = compiler.ask(gcc, "-print-libgcc-file-name")
    parents = Path(library or "/").resolve().parents
    if len(parents) < 6 or Path("/usr") in parents:
        return []
    machine, prefix = parents[1].name, parents[4]
    paths = (prefix / name for name in (*DIRECTORIES, machine))
    return [path for path in paths if path.is_dir()]


@functools.cache
def command() -> Path:
    """Returns the compiler's program, which may be a script, without links."""
    return Path(compiler.ensure()).resolve()


@functools.cache
def outside_directories() -> list[Path]:
    """Returns what a sandbox must show of the course's compiler, besides /usr."""
    paths = directories_of(compiler.ensure())
    if {Path("/usr"), *paths}.isdisjoint(command().parents):
        paths.append(command())
    return paths
