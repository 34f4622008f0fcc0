"""The course's compiler, as the script grading/make/compiler finds it."""
import functools
import os
import shutil
import subprocess
from pathlib import Path

from grading.support import findings, suites
from grading.support.errors import Fatal

SCRIPT = Path(__file__).resolve().parents[1] / "make/compiler"


def without_ccache(search_path: str) -> list[str]:
    """Returns the directories of a PATH in which gcc is a compiler itself."""
    return [each for each in search_path.split(":") if not each.endswith("/ccache")]


@functools.cache
def path() -> str:
    """Returns the compiler's path, without installing it. It may not exist yet."""
    environment = suites.environment()
    environment["PATH"] = ":".join(without_ccache(environment["PATH"]))
    process = subprocess.run([SCRIPT], env=environment, stdout=subprocess.PIPE)
    command = os.fsdecode(findings.unless_killed(process).stdout).strip()
    return shutil.which(command, path=environment["PATH"]) or command


def ensure() -> str:
    """Returns the compiler's path. Installs it, or raises Fatal, if there is none."""
    if not os.path.exists(path()):
        if subprocess.call([SCRIPT, "ensure"], env=suites.environment()) != 0:
            raise Fatal("the labs cannot be built here")
    return path()


def ask(gcc: str, *options: str) -> str:
    """Returns what a gcc prints for these options, or "" if it does not exist."""
    process = subprocess.run(
        ["env", gcc, *options],
        env=suites.environment(),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
    )
    return findings.unless_killed(process).stdout.strip()


def version_of(gcc: str) -> int:
    """Returns the major version of a gcc, or 0 if it does not exist."""
    return int(ask(gcc, "-dumpversion").partition(".")[0] or 0)


@functools.cache
def version() -> int:
    """Returns the compiler's major version."""
    return version_of(ensure())
