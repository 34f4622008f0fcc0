"""Tests that provided files have the handout's line numbers in the grader's tree."""
import subprocess

import pytest

from grading.grader.intake.lab_releases import named_lab
from grading.grader.judging import line_numbers, trees
from handout import tree

SOURCE = """// a.c - each word is followed by its line.
first __LINE__
// STAFF BEGIN guided
guided __LINE__
// STAFF END
// STAFF BEGIN raft
raft __LINE__
// STAFF END
last __LINE__
"""


@pytest.mark.parametrize(
    "name, compiled",
    [
        ("3", "first 2 guided 3 raft 7 last 4"),
        ("3-raft", "first 2 guided 3 raft 4 last 5"),
    ],
)
def test_the_compiler_gets_all_code_and_the_handouts_numbers(name, compiled):
    text = line_numbers.renumbered("common/a.c", SOURCE, named_lab(name))
    run = subprocess.run(
        ["gcc", "-E", "-P", "-Wall", "-Werror", "-"],
        input=text,
        capture_output=True,
        text=True,
        check=True,
    )
    assert run.stdout.split() == compiled.split()
    assert text.splitlines()[int(compiled[-1]) - 1] == "last __LINE__"


def test_a_quoted_line_is_that_of_the_handout(tmp_path):
    lab = named_lab("4")
    trees.copy_sources(lab, str(tmp_path), labs=True)
    tree.choose(4, "")
    handout = tree.Handout(tree.Reference(), 4, compiled=False)
    provided = [
        path
        for path in lab.given.intersection(handout.files)
        if path.endswith(".c") and (tmp_path / path).exists()
    ]
    assert "common/kv/group_commit.c" in provided
    for path in provided:
        lines = handout.files[path].splitlines()
        assert (tmp_path / path).read_bytes().splitlines()[1 : len(lines)] == lines[1:]
