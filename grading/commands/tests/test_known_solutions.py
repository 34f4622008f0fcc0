"""Tests the earlier and public solutions in the export `similar`."""
import os
import shutil
from pathlib import Path

import pytest

from grading.gradebook.tests import export_validators
from grading.gradebook.tests.stored_term import StoredTerm
from grading.support import workbench
from handout import tree

WC, JOB = "lab1-mapreduce/app_wc.c", "lab1-mapreduce/job.c"
EXPORT = "grades/lab1-a/export/similar"


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        stored.run("1-a", stored.download([(1, "Ann", "s1", "2020-10-01", "// one")]))
        yield stored


def known_in_export(term):
    """Maps the names of the exported solutions to their files."""
    term.run("export", "1-a", "similar")
    found = export_validators.similar(f"{term.top}/{EXPORT}")
    return {
        name.removeprefix("known+"): sorted(path.split("/", 2)[2] for path in paths)
        for name, paths in found.items()
        if name.startswith("known+")
    }


def test_each_export_has_the_solutions_in_any_form(term, lab):
    place = term.top / "known-solutions/1"
    clone = {"src/mr/job.c": b"a", "README.md": b"", ".git/HEAD": b""}
    workbench.lay(clone, f"{term.place}/clone")
    handout = tree.Handout(tree.Reference(), 1, compiled=False).files | lab.solution
    workbench.lay(handout, f"{place}/a tree")
    (place / "clone").symlink_to(term.place / "clone")
    (place / "packed.tar.gz").write_bytes(tree.tar_of({WC: b"b"}, "lab1"))
    workbench.lay({f"{name}/{JOB}": b"c" for name in ("bo", "cy")}, f"{term.place}/c")
    shutil.make_archive(f"{place}/class", "zip", f"{term.place}/c")
    expected = {"a_tree": sorted(lab.owned), "clone": [JOB], "packed": [WC]}
    expected |= {"class-bo": [JOB], "class-cy": [JOB]}
    assert known_in_export(term) == expected
    os.remove(place / "packed.tar.gz")
    assert known_in_export(term).keys() == expected.keys() - {"packed"}


@pytest.mark.parametrize(
    "path, said",
    [
        ("known-solutions/1/go/mr.go", "there is no file of lab1-mapreduce/"),
        ("known-solutions/1/a.zip", "cannot be compared"),
        ("known-solutions/mit/job.c", "known-solutions/1/"),
        ("solutions/1/mit/job.c", "must be known-solutions"),
    ],
)
def test_a_solution_is_never_left_out_silently(term, path, said):
    term.write(path, "text")
    assert said in term.run("export", "1-a", "similar", refused=True)


def test_checking_the_term_finds_a_misplaced_solution(term):
    term.write("known-solutions/lab1/mit/job.c", "text")
    assert "known-solutions/1/" in term.run("term", "check", refused=True)


def test_a_solution_that_was_put_into_the_export_is_pointed_out(term):
    term.run("export", "1-a", "similar")
    term.write(f"{EXPORT}/students/mit/job.c", "text")
    said = " ".join(term.run("export", "1-a", "similar").split())
    assert "students/mit is missing from info.csv" in said


def test_the_next_term_gets_the_solutions_and_the_last_submissions(term):
    term.run("1-b", term.download([(2, "Ann", "s1", "2020-10-02", "// last")]))
    term.write("known-solutions/1/mit/job.c", "public")
    before = term.files()
    term.run("term", "new", f"{term.place}/next", "--from", str(term.top))
    place = Path(term.place, "next/known-solutions/1")
    assert {
        str(path.relative_to(place)): path.read_text() for path in place.rglob("*.c")
    } == {"mit/job.c": "public", f"2020-10-1/{WC}": "// last"}
    assert term.files() == before
