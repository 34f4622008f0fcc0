"""Runs a command with its output in a log, and ends it at a deadline."""
import contextlib
import math
import os
import signal
import subprocess
import sys
import threading
import time
from typing import NamedTuple

from grading.support import suites

POLL_S = 0.1
stopping = threading.Event()  # tells the commands of all threads to stop at once


class Deadline(NamedTuple):
    """A command gets SIGTERM at `at_s` on the monotonic clock, and SIGKILL
    `grace_s` later."""

    at_s: float = math.inf
    grace_s: float = suites.GRACE_S

    def left_s(self) -> float:
        return self.at_s - time.monotonic()


class Exit(NamedTuple):
    status: int | None  # None: the deadline came first
    # Of the command and the descendants that were waited for; None with the status.
    processor_s: float | None


def stop(process: "subprocess.Popen[bytes]", grace_s: float) -> None:
    """Ends timeout(1), which passes SIGTERM on, and the process group that it leads."""
    kill_at_s = time.monotonic() + grace_s
    process.terminate()
    suites.status_within(process, grace_s)
    with contextlib.suppress(ProcessLookupError, PermissionError):
        while time.monotonic() < kill_at_s:
            os.killpg(process.pid, 0)  # raises when the group is empty
            time.sleep(POLL_S)
        os.killpg(process.pid, signal.SIGKILL)


def reap(process: "subprocess.Popen[bytes]") -> Exit | None:
    """Returns None if the process is still running after POLL_S."""
    suites.await_end(process.pid, POLL_S)
    pid, status, usage = os.wait4(process.pid, os.WNOHANG)
    if pid == 0:
        return None
    process.returncode = os.waitstatus_to_exitcode(status)
    return Exit(process.returncode, usage.ru_utime + usage.ru_stime)


def follow(
    command: list[str],
    log: str,
    shown: bool,
    tree: str = ".",
    deadline: Deadline = Deadline(),
) -> Exit:
    """Runs a command with its output in `log`, echoed live if `shown`. Does not
    wait for processes that a finished command leaves."""
    # timeout(1) sets no limit here. It ends the whole group even if we are killed.
    words = ["timeout", "-k", str(suites.GRACE_S), "0", *command]
    with open(log, "wb") as out, open(log, "rb") as output, subprocess.Popen(
        suites.dying_with_us(words),
        cwd=tree,
        stdin=subprocess.DEVNULL,
        stdout=out,
        stderr=subprocess.STDOUT,
    ) as process:
        try:
            while deadline.left_s() > 0:
                ended = reap(process)
                if shown:
                    sys.stdout.buffer.write(output.read())
                    sys.stdout.flush()
                if ended is not None:
                    return ended
                if stopping.is_set():
                    raise InterruptedError
            return Exit(None, None)
        finally:
            if process.returncode is None:
                stop(process, deadline.grace_s)
