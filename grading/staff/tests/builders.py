"""Draws the pages of simulated runs, for tests."""
import json
import re
import subprocess
from pathlib import Path

from grading.support import suites


def run(*words, cwd=None, **env):
    return subprocess.run(
        words,
        cwd=cwd,
        env={**suites.environment(), **env},
        capture_output=True,
        text=True,
        check=False,
    )


def show(lab, test, *more, cwd="."):
    done = run("make", "show", f"LAB={lab}", f"T={test}", *more, cwd=cwd)
    assert done.returncode == 0, done.stderr
    return Path(cwd, re.search(r"\S+/page.html", done.stdout)[0]).resolve()


def changes_of(page):
    return json.loads(re.search(r"(?s)id=changes>(.*?)</script>", page.read_text())[1])
