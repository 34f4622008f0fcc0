"""Tests what `make test-updates` expects, without building anything."""
from pathlib import Path

import pytest

from grading.staff.samples import updates
from grading.staff.samples.solutions import BadSample
from grading.staff.samples.updates import Case, Kind
from grading.support import workbench

CASE = Case("6.0", "2")
VIEWD = "lab2-pbservice/viewd.c"


def table_of(scratch, *lines):
    path = Path(scratch, "table")
    path.write_text("".join(f"{line}\n" for line in ("# a comment", *lines)))
    return updates.read_table(str(path))


@pytest.mark.parametrize(
    "line, message",
    (
        ("5 | 2 | fails | a test", "expected `versions"),
        ("5.5 | 2 | fails | a test | why", "no version 5.5"),
        ("5 | 2-raft | fails | a test | why", "no assignment 2-raft"),
        ("5 | 2 | passes | a test | why", "'passes' is not"),
    ),
)
def test_a_wrong_line_is_named(scratch, line, message):
    with pytest.raises(BadSample, match=f"table:2: .*{message}"):
        table_of(scratch, line)


def test_exactly_the_declared_tests_fail(scratch):
    table = table_of(scratch, "5 6.0 | 2 | fails | later | why")

    def problems(case, *failed):
        return updates.disagreements(table, case, Kind.FAILS, set(failed))

    assert problems(CASE, "later") == []
    assert problems(CASE) == [f"no longer true in {updates.TABLE}: later"]
    assert problems(Case("4", "2"), "later") == [
        f"fails, and not in {updates.TABLE}: later"
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    "text, is_changed",
    (
        ("int given;\n", True),
        ("// A comment.\n#include <stdio.h>\n", False),
        ("// SOLUTION BEGIN 2a\nint solved;\n// SOLUTION END\n", False),
    ),
)
def test_only_given_code_is_frozen(scratch, text, is_changed):
    workbench.copy(CASE.sources, scratch, ["handout", "lab2-pbservice"])
    with open(f"{scratch}/{VIEWD}", "a") as file:
        file.write(text)
    problems = updates.compare_given_code([], CASE, scratch)
    assert problems == [f"changed, and not in {updates.TABLE}: {VIEWD}"] * is_changed
