"""Makes the runs of lab 2 whose pages the tests read."""
import contextlib
import os
import re
import signal
import subprocess

import pytest

from grading.staff.tests.builders import copy_tree, run
from grading.support import suites, workbench

WORLD = "three servers, one client after the other"
PAUSE = "pause s1:before-the-handler-of-KeyValue.Append #1 = 300"
TAKEOVER = "lab2 sim: the backup takes over"


@contextlib.contextmanager
def edited(path, pattern, replacement):
    text = path.read_text()
    new, count = re.subn(pattern, replacement, text, count=1, flags=re.S)
    assert count == 1
    path.write_text(new)
    try:
        yield
    finally:
        path.write_text(text)


def broken_tree(tree):
    """Yields a copy of the tree whose backup does not apply what it acknowledges."""
    copy_tree(tree, "[02]")
    with edited(
        tree / "lab2-pbservice/forward.c",
        r"(void handle_forward.*?)group_commit_apply_locked\([^;]*",
        r"\1(void)0",
    ):
        yield tree
    workbench.remove(str(tree))


def stale_read(broken):
    """Returns the page of a history that is not linearizable."""
    words = ["LAB=2", "SIM=1", "SEED=1", "T=lab2 load sim: anything happens"]
    said = run("make", "test", *words, cwd=broken).stdout
    assert "not linearizable" in said
    return broken / re.search(r"\S+/page.html", said)[0]


def steered(scenario):
    """Yields the address of `make steer`, and then stops it."""
    with subprocess.Popen(
        suites.dying_with_us(["make", "steer", "LAB=2", f"T={scenario}"]),
        text=True,
        env=suites.environment(),
        stdout=subprocess.PIPE,
        start_new_session=True,
    ) as server:
        try:
            yield next(
                line.split()[1] for line in server.stdout if line.startswith("open ")
            )
        finally:
            server.terminate()  # only make, not its children
            with contextlib.suppress(subprocess.TimeoutExpired):
                server.wait(30)
            with pytest.raises(ProcessLookupError):
                os.killpg(server.pid, signal.SIGINT)
