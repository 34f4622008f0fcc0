"""Tests that valgrind and the sanitizers show a server's mistake on one screen.

What plain `make test` finds is in the exercises of lab 0, which
test_lab0.py works through.
"""
import re
from pathlib import Path
from typing import Iterator, NamedTuple

import pytest

from grading.staff.tests.builders import copy_tree, rows_of, run, screen_of
from grading.support import workbench

pytestmark = pytest.mark.slow
ROWS_MAX = 20


class Mistake(NamedTuple):
    """A use after free: `use` is planted below the last line that is `free`."""

    path: str
    free: str
    use: str
    suite: str


MISTAKES = {
    "2": Mistake(
        "lab2-pbservice/transfer.c",
        "kv_free(kv);",
        'log_info("backup", "dropped %zu keys", kv_keys(kv));',
        "lab2",
    ),
    "4": Mistake(
        "lab4-shardkv/shards.c",
        "config_free(s->config);",
        "s->count = s->config->n_owners;",
        "lab4 groups",
    ),
}
# What each tool says above the line of the use, and above that of the free.
WORDS = {
    "valgrind": ("Invalid read", "free'd"),
    "asan": ("heap-use-after-free\n  READ of size", "freed by"),
}


class Planted(NamedTuple):
    tree: Path
    lab: str
    line: int  # of the free


@pytest.fixture(scope="module")
def planted(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[Planted]:
    tree = tmp_path_factory.mktemp("memory")
    copy_tree(tree, f"[2-{request.param}]")
    mistake = MISTAKES[request.param]
    before, after = (tree / mistake.path).read_text().rsplit(mistake.free, 1)
    (tree / mistake.path).write_text(f"{before}{mistake.free}\n{mistake.use}{after}")
    yield Planted(tree, request.param, before.count("\n") + 1)
    workbench.remove(str(tree))


@pytest.mark.parametrize(
    "planted, tool, world",
    [
        ("2", "valgrind", " sim"),
        ("2", "valgrind", ""),
        pytest.param("2", "asan", " sim", marks=pytest.mark.long),
        pytest.param("2", "asan", "", marks=pytest.mark.long),
        pytest.param("4", "valgrind", " sim", marks=pytest.mark.long),
        pytest.param("4", "valgrind", "", marks=pytest.mark.long),
    ],
    indirect=["planted"],
    scope="module",
)
def test_a_use_after_free_shows_both_lines(
    planted: Planted, tool: str, world: str
) -> None:
    mistake = MISTAKES[planted.lab]
    test = f"T={mistake.suite}{world}: values are kept"
    lines = screen_of(planted.tree, "make", tool, f"LAB={planted.lab}", test, "SEED=1")
    screen = "\n".join(lines)
    print(screen)
    used, freed = WORDS[tool]
    in_order = [
        *(used, f"{mistake.path}:{planted.line + 1} ", mistake.use),
        *(freed, f"{mistake.path}:{planted.line} ", mistake.free),
    ]
    assert re.search(".*".join(map(re.escape, in_order)), screen, re.DOTALL)
    assert rows_of(lines) <= ROWS_MAX


@pytest.mark.long
def test_valgrind_names_the_line_in_each_kind_of_test() -> None:
    done = run("grading/staff/systems/valgrind-lines")
    assert done.stdout.endswith("6 passed, 0 failed\n"), done.stdout + done.stderr
