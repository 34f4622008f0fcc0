"""Tests that the name in a saved trace or seed still finds its test."""
import re
from pathlib import Path

from grading.results import renamed_tests

RELEASED = Path(__file__).parent / "data/released-tests.txt"
GONE = "gone: "


def released_tests():
    """Yields the file, suite and line of each test."""
    for block in RELEASED.read_text().split("\n[")[1:]:
        head, *lines = block.splitlines()
        path, suite = head.split("] ")
        for line in lines:
            yield Path(path), suite, line


def source_of(path):
    """The file and the tests that it includes, with split strings joined."""
    if not path.exists():
        return ""
    text = re.sub(r'"\s*\n\s*"', "", path.read_text())
    included = re.findall(r'#include "(.*_test\.c)"', text)
    return text + "".join(source_of(Path(name)) for name in included)


def test_each_released_test_is_found_or_declared_gone():
    current = {(suite, old): new for suite, old, new in renamed_tests.RENAMES}
    wrong = []
    for path, suite, line in released_tests():
        name = line.removeprefix(GONE)
        now = current.get((suite, name), name)
        source = source_of(path)
        is_found = f'"{suite}"' in source and f'"{now}"' in source
        if is_found == line.startswith(GONE):
            wrong.append(f"{suite}: {line}")
    assert not wrong, 'see "Renaming or removing a test" in recipes.md'
