"""Fills the caches of later CI steps while earlier ones leave processors idle.

Many tests mostly wait. Meanwhile, commands run at the lowest priority in a
copy of the tree. Their results are ignored: each step still does all of its
own work, and merely finds more in the compiler and clang-tidy caches.
"""
import contextlib
import glob
import os
import shutil
import signal
import subprocess
import zlib
from collections.abc import Callable, Iterator

from grading.support import record, suites, workbench

TREE = "build/ahead"
# Where the kernel groups processes by session, the session's priority counts.
BEGIN = "trap 'kill -KILL 0' TERM; echo 19 >/proc/self/autogroup\n"


def mark_of(command: str) -> str:
    """The file in TREE that marks the command as finished."""
    return f"build/ended-{zlib.crc32(command.encode())}"


def start(commands: list[str]) -> "subprocess.Popen[bytes]":
    scratch = os.path.abspath(f"{TREE}/build")
    if not os.path.isdir(scratch):
        workbench.copy(".", TREE, record.sources() + glob.glob(".git"))
        os.mkdir(scratch)
    script = BEGIN + "".join(f"({each}) & wait; : >{mark_of(each)}\n"
                             for each in commands)
    return subprocess.Popen(
        suites.dying_with_us(["chrt", "--idle", "0", "sh", "-c", script]),
        cwd=TREE, env={**os.environ, "TMPDIR": scratch},
        start_new_session=True, stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


@contextlib.contextmanager
def worker() -> Iterator[Callable[[list[str]], None]]:
    """Yields a function that sets the commands to run, in order. If the list
    of unfinished commands changes, the running one is killed and the new list
    starts."""
    current: list[str] = []
    running: "list[subprocess.Popen[bytes]]" = []

    def work_on(commands: list[str]) -> None:
        ended = [each for each in commands + current
                 if os.path.exists(f"{TREE}/{mark_of(each)}")]
        commands = [each for each in commands if each not in ended]
        if commands and commands == [c for c in current if c not in ended]:
            return
        current[:] = commands
        if running:
            os.killpg(running[0].pid, signal.SIGKILL)
            running.pop().wait()
        try:
            if commands:
                running.append(start(commands))
        except OSError as error:
            print(f"cannot prepare later steps in advance: {error}")
            shutil.rmtree(TREE, ignore_errors=True)

    lock = record.lock(f"{TREE}.lock")
    if lock is None:  # another CI run is filling the caches
        yield lambda commands: None
        return
    with lock:
        shutil.rmtree(TREE, ignore_errors=True)  # left by a killed run
        try:
            yield work_on
        finally:
            work_on([])
            shutil.rmtree(TREE, ignore_errors=True)
