"""Tests that `make coverage` counts the runs that end without an exit handler."""
import pytest

from grading.staff.tests.builders import copy_tree, run

pytestmark = [pytest.mark.slow, pytest.mark.long]

SERVER = "lab0-echo/server.c"
# C23, and each of its lines runs only in the case that it names.
PLANTED = """constexpr char first = 'h';
    if (request->text[0] == first)
        request = /* killed */ request != nullptr ? request : nullptr;
    if (s->total > 0)
        request = /* retried */ request != nullptr ? request : nullptr;
    """


@pytest.fixture(scope="module")
def tree(tmp_path_factory):
    root = tmp_path_factory.mktemp("coverage")
    copy_tree(root, "0")
    before = "answer.total = ++s->total;"
    source = (root / SERVER).read_text()
    (root / SERVER).write_text(source.replace(before, PLANTED + before))
    return root


def unreached(tree, test):
    done = run("make", "coverage", "LAB=0", f"T={test}", "SEED=1", cwd=tree)
    assert done.returncode == 0, done.stdout + done.stderr
    lines = (tree / "build/coverage/unreached.txt").read_text()
    return {word for word in ("killed", "retried") if f"/* {word} */" in lines}


def test_a_line_that_only_a_killed_server_ran_is_counted(tree):
    assert unreached(tree, "lab0: a dead server refuses") == {"retried"}


def test_a_line_that_only_a_search_ran_is_counted(tree):
    """The request runs a second time only after a fault."""
    assert unreached(tree, "a refused request has not run") == set()
