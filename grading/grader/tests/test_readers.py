"""Tests the readers of names and tables with generated input."""
import contextlib
import csv
import io
import os
import subprocess

import bs4
import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st

from grading.formats import people, spreadsheet
from grading.formats.file_tree import Directory, DiskDirectory
from grading.gradebook.settings import toml_table
from grading.grader.intake import export_metadata
from grading.grader.intake.uploads import Entry
from grading.grader.tests.builders import file_of
from grading.support.errors import Fatal
from handout.labs import TOP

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


@pytest.mark.parametrize(
    "module, package",
    [("yaml", "python3-yaml"), ("bs4", "python3-bs4")],
)
def test_a_missing_library_is_named_in_one_line(tmp_path, module, package):
    (tmp_path / f"{module}.py").write_text("raise ModuleNotFoundError(name=__name__)")
    done = subprocess.run(
        [f"{TOP}/grading/grade", "report", "1"],
        env=os.environ | {"PYTHONPATH": str(tmp_path)},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 2
    assert done.stderr.endswith(f" {package}\n") and done.stderr.count("\n") == 1


@pytest.mark.skipif(
    not bs4.__file__.startswith("/usr/lib/python3/"),
    reason="needs Debian's packages",
)
def test_another_python_in_the_path_is_not_started(tmp_path):
    (tmp_path / "python3").symlink_to("/bin/false")
    environment = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    subprocess.run([f"{TOP}/grading/grade", "--help"], env=environment, check=True)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
@pytest.mark.parametrize("name", ["Müller", "Zoë", "Ääkkönen", "½", "coding: cp1252 é"])
def test_a_short_file_with_an_accent_is_read(name, encoding):
    text = f"Name\n{name}\n"
    assert spreadsheet.decode("", text.encode(encoding)) == text


@pytest.mark.parametrize("encoding, count", [("cp1252", 1), ("utf-8", 0)])
@pytest.mark.parametrize(
    "read",
    [
        lambda path: spreadsheet.read(str(path), ["name"]),
        lambda path: spreadsheet.lines(str(path), {"name"}),
        lambda path: spreadsheet.read_table(str(path), {"name"}),
        lambda path: export_metadata.tables_in(DiskDirectory(str(path.parent))),
        lambda path: toml_table.parse_toml(path.with_suffix(".toml")),
    ],
)
def test_a_legacy_code_page_is_mentioned_once(tmp_path, capsys, read, encoding, count):
    (tmp_path / "a.csv").write_text("Name\nMüller\n", encoding)
    (tmp_path / "a.toml").write_text('name = "Müller"', encoding)
    spreadsheet.mention.cache_clear()
    for _ in range(2):
        read(tmp_path / "a.csv")
    assert capsys.readouterr().err.count("was read as Windows-1252") == count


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
