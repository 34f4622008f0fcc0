"""Finds the names that a test has in any release.

A stored result keeps the names of the release that graded it. So a setting
may use an old name for a new result, or a new name for an old one.
"""
import functools
import re
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).parents[1] / "harness/check/renamed.def"
ROW = re.compile(r'(?m)^\{"(.*)", "(.*)", "(.*)"\},$')


class Rename(NamedTuple):
    suite: str
    old: str
    current: str


# The list is part of the program, so it is loaded with it: scoring/ calls names(),
# and must not touch a file.
RENAMES = [Rename(*row) for row in ROW.findall(FILE.read_text(encoding="utf-8"))]


@functools.cache
def names(title: str) -> list[str]:
    """All names of the test "suite: name", with and without its suite."""
    suite, _, name = title.partition(": ")
    current_of = {
        rename.old: rename.current
        for rename in RENAMES
        if rename.suite == suite.removesuffix(" sim")
    }
    current = current_of.get(name, name)
    old_names = [old for old in current_of if current_of[old] == current]
    spellings = []
    for alias in dict.fromkeys([name, current, *old_names]):
        spellings += [alias, f"{suite}: {alias}"]
    return spellings
