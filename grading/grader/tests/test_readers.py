"""Tests the readers of names and tables with generated input."""
import contextlib
import csv
import io
import subprocess
import sys

import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st

from grading.formats import people, spreadsheet
from grading.formats.file_tree import Directory
from grading.grader.intake import export_metadata
from grading.grader.intake.uploads import Entry
from grading.grader.tests.builders import file_of
from grading.support import libraries
from grading.support.errors import Fatal

WORDS = st.text(
    st.characters(whitelist_categories=("L", "N", "P")) | st.sampled_from("'\"\\,;:#"),
    min_size=1,
    max_size=12,
)
NAMES = st.lists(WORDS, min_size=1, max_size=12).map(" ".join)


def submitters(text):
    directory = Directory()
    directory.files[export_metadata.GRADESCOPE] = file_of(text.encode())
    return [
        entry.people
        for entry in export_metadata.completed(
            [Entry(name, Directory()) for name in "ab"], directory
        )
    ]


@given(NAMES, st.booleans())
@example("𠮷田 花子", False)
@example("María " * 20 + "Ruiz", True)
def test_gradescope_names_are_read_whole(name, unescaped):
    entry = {":submitters": [{":name": name, ":sid": "007"}], ":score": 1}
    text = "...\n".join(
        yaml.dump({key: entry}, allow_unicode=unescaped) for key in "ab"
    )
    assert submitters(text) == [([name, "007"],)] * 2


@pytest.mark.parametrize(
    "junk", ("x", "[[a]]", "\n  - :name: [a]", "'", "*a", "[" * 900, '"\\UFFFFFFFF"')
)
def test_a_malformed_entry_is_named_and_spares_the_others(capsys, junk):
    assert submitters(
        f"a:\n  :submitters:\n  - :name: Ann\nb:\n  :submitters: {junk}\n"
    ) == [(["Ann"],), ()]
    assert "submission_metadata.yml:4: " in capsys.readouterr().err


def test_a_python_without_the_library_finds_debians():
    subprocess.run(
        [
            sys.executable,
            "-BSc",
            f"""
from grading.support import libraries
libraries.DEBIAN = {yaml.__path__[0]!r} + "/.."
assert libraries.load("yaml", "").safe_load("[1]") == [1]""",
        ],
        check=True,
    )
    with pytest.raises(Fatal, match="install the package python3-absent"):
        libraries.load("absent", "this test")


@given(
    st.lists(st.lists(NAMES, min_size=2, max_size=2), max_size=3),
    st.sampled_from(",;\t"),
    st.sampled_from(("utf-8", "utf-16")),
)
def test_a_class_list_is_read_as_saved(rows, delimiter, encoding):
    text = io.StringIO()
    csv.writer(text, delimiter=delimiter).writerows([["Name", "ID"], *rows])
    data = text.getvalue().encode(encoding)
    table = spreadsheet.table_in("", data, people.KNOWN)
    assert [cells for _, cells in table.rows] == rows


@pytest.mark.parametrize("first, last", [("```csv", "```"), ("~~~~", "~~~~,")])
def test_a_markdown_fence_is_not_a_student(first, last):
    text = f"{first}\nName,ID\nAnn Ames,1\n{last}\n"
    table = spreadsheet.table_in("", text.encode(), people.KNOWN)
    assert [person.name for person in people.people_of(table)] == ["Ann Ames"]


@given(st.binary() | st.text('a,;"\r\n').map(str.encode))
def test_any_bytes_are_a_table_or_refused(data):
    with contextlib.suppress(Fatal):
        table = spreadsheet.table_in("", b"name,id\n" + data, people.KNOWN)
        assert all(len(cells) == 2 for _, cells in table.rows)


@given(NAMES, NAMES)
def test_a_name_is_found_in_either_order(first, last):
    names = people.spellings(f"{last}x, {first}")
    one = people.Person(0, "", "", set(), names)
    assert people.find([one], f"{first} {last}x", []) == [one]
