"""Kills the processes that a run has left, also if the grader itself is killed.

bubblewrap's --die-with-parent takes effect only once the sandbox is set up, so
a sandbox that is killed earlier lives on. Without a sandbox, a program's
children outlive it. So each run has a mark in its environment, by which its
processes are found.

This file also runs as a script, the reaper, so it imports only the standard
library.
"""
import atexit
import os
import signal
import subprocess
import sys
import threading
import time
import uuid

VARIABLE = "GRADING_RUN"
OUR_RUNS = uuid.uuid4().hex  # the start of each of this grader's marks
# A process has no environment during exec, so one sweep may miss a run that is
# just starting.
SWEEPS, SWEEP_S = 10, 0.05

_reapers: list["subprocess.Popen[bytes]"] = []  # at most one
_starting = threading.Lock()


def new_mark() -> str:
    """Returns a new run's value of VARIABLE. The run will not outlive us."""
    with _starting:
        if not _reapers:
            _reapers.append(start_reaper())
    return f"{OUR_RUNS}-{uuid.uuid4().hex}"


def end_marked(mark: str) -> None:
    """Kills the processes whose marks start with this text."""
    wanted = f"\0{VARIABLE}={mark}".encode()
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/environ", "rb") as file:
                if wanted in b"\0" + file.read():
                    os.kill(int(pid), signal.SIGKILL)
        except (FileNotFoundError, ProcessLookupError, PermissionError):
            continue  # another user's, or it has just ended


def start_reaper() -> "subprocess.Popen[bytes]":
    reaper = subprocess.Popen(
        [sys.executable, "-I", "-S", os.path.abspath(__file__), OUR_RUNS],
        cwd="/",
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,  # a signal to our process group spares it
    )
    atexit.register(stop_reaper, reaper)
    return reaper


def stop_reaper(reaper: "subprocess.Popen[bytes]") -> None:
    """At a normal exit we sweep ourselves, so that no process outlives us."""
    end_marked(OUR_RUNS)
    with reaper:
        reaper.kill()


def reap(mark: str) -> None:
    sys.stdin.buffer.read()  # ends: when the grader does, for whatever reason
    for _ in range(SWEEPS):
        end_marked(mark)
        time.sleep(SWEEP_S)


if __name__ == "__main__":
    reap(sys.argv[1])
