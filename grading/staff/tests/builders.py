"""Copies the tree, runs commands in it and draws pages, for tests."""
import contextlib
import glob
import json
import os
import pty
import re
import subprocess
from pathlib import Path

from grading.support import suites, workbench


def run(*words, cwd=None, **env):
    return subprocess.run(
        words,
        cwd=cwd,
        env={**suites.environment(), **env},
        capture_output=True,
        text=True,
        check=False,
    )


def on_terminal(tree, *words, **env):
    """What a command prints on a terminal of 80 columns."""
    ours, theirs = pty.openpty()
    said = b""
    with subprocess.Popen(
        words,
        cwd=tree,
        stdout=theirs,
        stderr=theirs,
        env={**suites.environment(), "TERM": "xterm", **env},
    ):
        os.close(theirs)
        with contextlib.suppress(OSError):  # at the end of the output
            while more := os.read(ours, 65536):
                said += more
    os.close(ours)
    return said.decode(errors="replace")


def visible_lines(output: str) -> list[str]:
    """What stays on a terminal: no colors, and no progress that was erased."""
    plain = re.sub(r"\x1b\[[?\d;]*[A-Za-z]", "", output)
    return [line.split("\r")[-1] for line in re.split(r"\r+\n", plain.rstrip())]


def screen_of(tree: Path, *words: str) -> list[str]:
    return visible_lines(on_terminal(tree, *words))


def rows_of(lines: list[str]) -> int:
    """How many rows the lines take at 80 columns."""
    return sum(1 + max(0, len(line) - 1) // 80 for line in lines)


def copy_tree(tree, labs):
    """Copies the sources, and the objects of the course and of the labs whose
    digit matches the pattern."""
    built = [
        path
        for path in glob.glob(f"{suites.OUT}/*")
        if not re.search(rf"/(tests|bench|lab(?!{labs}).*)$", path)
    ]
    sources = [path for path in workbench.checkout() if path != suites.OUT]
    workbench.copy(".", str(tree), sources + built)


def show(lab, test, *more, cwd="."):
    done = run("make", "show", f"LAB={lab}", f"T={test}", *more, cwd=cwd)
    assert done.returncode == 0, done.stderr
    return Path(cwd, re.search(r"\S+/page.html", done.stdout)[0]).resolve()


def changes_of(page):
    return json.loads(re.search(r"(?s)id=changes>(.*?)</script>", page.read_text())[1])
