"""Tests what given code does with the state that a student's code leaves it."""
from pathlib import Path

import pytest

from grading.staff.tests.builders import copy_tree, screen_of

pytestmark = pytest.mark.slow


def said_after_edit(tree: str, path: str, old: str, new: str, *options: str) -> str:
    """The screen of `make test`, as one line."""
    copy_tree(tree, "[23]")
    source = Path(tree, path).read_text("utf-8")
    assert source.count(old) == 1
    Path(tree, path).write_text(source.replace(old, new), "utf-8")
    screen = "\n".join(screen_of(Path(tree), "make", "test", "SEED=1", *options))
    print(screen)
    return " ".join(screen.split())


def test_a_state_transfer_may_replace_the_state_machine(scratch: str) -> None:
    said = said_after_edit(
        scratch,
        "lab2-pbservice/transfer.c",
        "kv_swap(s->kv, kv);",
        "kv_free(s->kv); s->kv = kv; kv = NULL;",
        "LAB=2",
        "T=lab2 sim: values are kept",
    )
    assert said.endswith("1 passed, 0 failed")


@pytest.mark.parametrize(
    "old, new, test, words",
    [
        (
            "d->changed_index = index;",
            "{}",
            "raft storage: entries that were replaced stay replaced",
            "durable.changed_index is 5, but the log ends at index 3",
        ),
        pytest.param(
            "d->changes++;",
            "d->changes++; r->commit_index = index + 1;",
            "lab3 raft sim: any server answers clients",
            "commit_index has reached 2, but the log ends at index 1",
            marks=pytest.mark.long,
        ),
    ],
    ids=["changed_index", "commit_index"],
)
def test_raft_names_an_index_beyond_its_log(
    scratch: str, old: str, new: str, test: str, words: str
) -> None:
    assert words in said_after_edit(
        scratch, "lab3-paxos/raft/durable.c", old, new, "LAB=3-raft", f"T={test}"
    )
