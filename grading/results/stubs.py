"""Finds the stubs that a student has not touched.

A run names a stub only if it has reached that stub. But a step may also extend an
earlier function, and its tests then fail before they get so far. The handout marks each
stub with its step, and a report uses the marks that remain as a hint. No points depend
on them.

    // Your code here (step 6).
    not_implemented("4b shards_install");
"""
import re
from collections.abc import Iterable

MARKED = re.compile(
    r'Your code here \(step (\d+)\)\.\r?\n.*\b(?:not_implemented|not_yet)\("([^"]*)"'
)


def untouched(sources: Iterable[str]) -> dict[str, int]:
    """Maps the text of each such stub, such as "4b shards_install", to its step."""
    return {stub: int(step) for text in sources for step, stub in MARKED.findall(text)}
