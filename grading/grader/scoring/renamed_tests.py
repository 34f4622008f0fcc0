"""Finds the names that a test has in any release.

A stored result keeps the names of the release that graded it. So a setting
may use an old name for a new result, or a new name for an old one.
"""
import functools
import re
from pathlib import Path

FILE = Path(__file__).parents[2] / "harness/check/renamed.def"


@functools.cache
def renames() -> list[tuple[str, str, str]]:
    """Suite, old name and current name of each renamed test."""
    return re.findall(
        r'(?m)^\{"(.*)", "(.*)", "(.*)"\},$', FILE.read_text(encoding="utf-8")
    )


@functools.cache
def names(title: str) -> list[str]:
    """All names of the test "suite: name", with and without its suite."""
    suite, _, name = title.partition(": ")
    current = {
        old: new for each, old, new in renames() if each == suite.removesuffix(" sim")
    }
    now = current.get(name, name)
    found = [name, now, *(old for old in current if current[old] == now)]
    return [
        text for each in dict.fromkeys(found) for text in (each, f"{suite}: {each}")
    ]
