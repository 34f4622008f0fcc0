"""Tests that make still has the targets and variables of earlier releases."""
import re
import subprocess
from pathlib import Path

import pytest

from grading.support import record
from handout.labs import TOP

ROWS = {
    words[0]: words[1:]
    for line in (Path(__file__).parent / "data/released-targets.txt").open()
    if (words := line.split())[0] != "#"
}
EVERYWHERE = ROWS.pop("*")
ALIASES = "grading/make/aliases.mk"


def make(*words):
    return subprocess.run(["make", *words], capture_output=True, text=True)


@pytest.fixture(scope="module")
def database():
    """make's own account of its rules and variables."""
    words = ["make", "-C", TOP, "-pn", "help"]
    return subprocess.check_output(words, env={"PATH": "/usr/bin:/bin"}, text=True)


@pytest.fixture(scope="module")
def renamed(database):
    return dict(re.findall(r"(?m)^RENAMED\.(\S+) := (\S+)$", database))


def test_each_released_target_takes_its_variables(database, renamed):
    rules = dict(re.findall(r"(?m)^([a-z][a-z-]*):(.*)$", database))
    for target, variables in ROWS.items():
        current = renamed.get(target, target)
        assert current in rules, f"add {target} to {ALIASES}"
        assert current == target or rules[target].split() == [current]
        words = ["grading/make/options", current, *variables, *EVERYWHERE]
        assert subprocess.check_output(words, text=True) == ""


def test_an_old_name_does_what_the_new_one_does():
    old = make("-n", "dishonest", "SOME=2/7")
    assert "--some 2/7" in old.stdout
    assert old.stdout == make("-n", "test-sandbox", "SOME=2/7").stdout
    assert "does not accept N;" in make("-n", "dishonest", "N=1").stderr
    assert make("help-found").stdout.startswith("make regressions: ")


def test_no_help_page_or_script_uses_an_old_name(renamed):
    used = re.compile(rf"\bmake (-s )?({'|'.join(renamed)})(?![\w-])".encode())
    assert [
        path for path in record.sources() if used.search(Path(path).read_bytes())
    ] == []
    listed = re.findall(r"(?m)^  (\S+)", make("help", "ALL=1").stdout)
    assert set(renamed.values()) & set(listed) and not set(renamed) & set(listed)
