"""Tests what `make test-updates` expects, and how stubs are updated. Builds nothing."""
import hashlib
from pathlib import Path

import pytest

from grading.staff.samples import updates
from grading.staff.samples.solutions import BadSample
from grading.staff.samples.updates import Case, Kind
from grading.staff.tests.builders import run
from grading.support import workbench
from handout import labs

CASE = Case("11.0", "2")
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
    table = table_of(scratch, "10.0 11.0 | 2 | fails | later | why")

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


# --- grading/make/update-stubs -------------------------------------------------

OLD_STARTER = """#include "a.h"

// Sends it.
static void reply(int piece,
                  int last)
{
    // Your code here (4b).
    not_implemented("4b reply");
}

void mine(void)
{
    // Your code here (4b).
    not_implemented("4b mine");
}
"""
NEW_STARTER = """#include "a.h"
#include "b.h"

// Decides.
[[nodiscard]] static bool decide(void)
{
    not_implemented("4b decide");
}

// Sends it.
static void reply(int piece,
                  int last)
{
    send(decide());
}

void mine(void)
{
    // Your code here (4b).
    not_implemented("4b mine");
}
"""
OWN_WORK = ("void mine(void)\n{\n", "void mine(void)\n{\n    begun();\n")


def lay_updated_tree(scratch, text):
    digest = hashlib.sha256(NEW_STARTER.encode()).hexdigest()
    scripts = Path(labs.TOP).glob("grading/make/update-stubs*")
    files = {f"grading/make/{path.name}": path.read_bytes() for path in scripts}
    files["MANIFEST"] = f"owned {digest} lab/x.c\n".encode()
    files[".update/00000000/lab/x.c.new"] = OLD_STARTER.encode()
    files[".update/11111111/lab/x.c.new"] = NEW_STARTER.encode()
    workbench.lay({**files, "lab/x.c": text.encode()}, scratch)


def fitted(scratch, text):
    """Returns the student's file after the script, and what the script printed."""
    lay_updated_tree(scratch, text)
    first, second = (run("sh", "grading/make/update-stubs", cwd=scratch) for _ in "12")
    assert (first.returncode, first.stderr, second.stdout) == (0, "", "")
    return Path(scratch, "lab/x.c").read_bytes().decode(), first.stdout


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_an_untouched_stub_gets_the_provided_code(scratch, line_end):
    before = OLD_STARTER.replace(*OWN_WORK).replace("\n", line_end)
    after, printed = fitted(scratch, before)
    assert after == NEW_STARTER.replace(*OWN_WORK).replace("\n", line_end)
    assert "reply is provided" in printed and "the stub decide" in printed
    [saved] = Path(scratch).glob(".update/*/lab/x.c.yours")
    assert saved.read_bytes().decode() == before


def test_a_begun_stub_is_kept_and_named_last(scratch):
    after, printed = fitted(scratch, OLD_STARTER.replace("{\n", "{\n    begun();\n", 1))
    assert "begun();" in after and '"4b reply"' in after
    assert printed.splitlines()[-1].endswith(
        "reply is provided code now: copy it from .update/11111111/lab/x.c.new"
    )


def test_a_finished_file_is_left_alone(scratch):
    finished = OLD_STARTER.replace("not_implemented", "done")
    assert fitted(scratch, finished) == (finished, "")
