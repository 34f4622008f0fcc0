"""Tests that commands delete only what they have written."""
import os
import shutil
import subprocess
from pathlib import Path
from unittest import mock

import pytest

from grading.commands import similarity
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.tests.stored_term import StoredTerm
from grading.support import generated, storage, workbench
from handout.labs import TOP


def lay(directory, files):
    workbench.lay({path: text.encode() for path, text in files.items()}, str(directory))


def contents(directory):
    paths = generated.files_in(directory)
    return {path: Path(directory, path).read_text() for path in paths}


def replace(target, files):
    with generated.replacing(target) as draft:
        lay(draft, files)


@pytest.fixture
def site(tmp_path):
    replace(tmp_path / "site", {"index.html": "old", "lab/a.html": "old"})
    return tmp_path / "site"


def test_old_output_goes_without_a_trace(site, capsys):
    replace(site, {"index.html": "new"})
    assert os.listdir(site) == ["index.html"] and capsys.readouterr().out == ""
    assert sorted(os.listdir(site.parent)) == [".site.json", "site"]


def test_added_files_stay_and_edited_ones_are_set_aside(site, capsys):
    added = {".git/HEAD": "mine", "lab/notes.pdf": "mine"}
    for number in 1, 2:
        edited = {"index.html": f"edit {number}"}
        lay(site, added | edited)
        replace(site, {"index.html": "new"})
        assert contents(site) == added | {"index.html": "new"}
        assert contents(site.with_name(f"site.kept-{number}")) == edited
        assert f"site.kept-{number}" in capsys.readouterr().out


@pytest.mark.parametrize("old_list", [None, "{", "[]"])
def test_without_a_list_nothing_is_lost_and_no_old_page_stays(site, old_list):
    (site.parent / ".site.json").unlink()
    if old_list:
        lay(site.parent, {".site.json": old_list})
    staying = {"CNAME": "mine", ".git/HEAD": "mine", "lab/.htaccess": "mine"}
    lay(site, staying | {"lab/b.pdf": "mine", "look.css": "same"})
    new = {"index.html": "new", "look.css": "same"}
    replace(site, new)
    assert contents(site) == staying | new
    kept = {"index.html": "old", "lab/a.html": "old", "lab/b.pdf": "mine"}
    assert contents(site.with_name("site.kept-1")) == kept


def test_a_solution_is_moved_out_of_an_unpacked_handout(site):
    lay(site, {"lab/solution.c": "mine"})
    with generated.replacing(site, may_add=False) as draft:
        lay(draft, {"index.html": "old"})
    assert contents(site) == {"index.html": "old"}
    assert contents(site.with_name("site.kept-1")) == {"lab/solution.c": "mine"}


def test_nothing_is_written_or_deleted_through_a_link(site, tmp_path):
    (site / "lab").rename(tmp_path / "elsewhere")
    (site / "lab").symlink_to(tmp_path / "elsewhere")
    replace(site, {"lab/a.html": "new"})
    assert contents(tmp_path / "elsewhere") == {"a.html": "old"}
    assert contents(site) == {"lab/a.html": "new"}


@pytest.mark.parametrize("moves", [0, 1])
def test_a_kill_mixes_no_outputs_and_the_next_run_repairs_it(site, moves):
    new = {"index.html": "new", "b.html": "new"}
    move, left = shutil.move, iter(range(moves, -1, -1))

    def move_until_killed(*paths):
        if next(left) == 0:
            raise KeyboardInterrupt
        move(*paths)

    with mock.patch.object(shutil, "move", move_until_killed):
        with pytest.raises(KeyboardInterrupt):
            replace(site, new)
    assert "old" not in contents(site).values()
    replace(site, {"c.html": "newest"})
    assert contents(site) == {"c.html": "newest"}
    assert sorted(os.listdir(site.parent)) == [".site.json", "site"]


def test_the_export_for_similarity_keeps_the_checkers_report(scratch, lab):
    with StoredTerm(scratch) as term:
        term.run("1-a", term.download([(1, "Ann", "s1", "2020-10-01", "// one")]))
        directory = f"{term.top}/grades/lab1-a"
        book = Ledger(directory).book(directory, "1")
        similarity.export_for_similarity(directory, book, lab)
        report = term.write("grades/lab1-a/export/similar/jplag/result.zip", "mine")
        similarity.export_for_similarity(directory, book, lab)
    assert os.path.exists(report) and os.listdir(f"{directory}/export") == ["similar"]


def test_a_command_removes_the_drafts_of_killed_ones(scratch):
    with StoredTerm(scratch) as term:
        download = term.download([(1, "Ann", "s1", "2020-10-01", "// one")])
        paths = "export/canvas.csv", "runs/00/a.json", "students/lab1/a.json"
        drafts = [term.write(storage.draft_of(f"grades/lab1-a/{p}"), "") for p in paths]
        mine = term.write("grades/lab1-a/notes.tmp", "mine")
        term.run("1-a", download)
    assert not any(map(os.path.exists, drafts)) and os.path.exists(mine)


def test_a_draft_that_is_being_written_stays(tmp_path):
    def pieces():
        storage.remove_drafts(str(tmp_path))
        yield b"whole"

    storage.write_whole(f"{tmp_path}/file", pieces())
    assert contents(tmp_path) == {"file": "whole"}


def clean(tree, build="build"):
    command = [f"{TOP}/grading/make/clean", build]
    subprocess.run(command, cwd=tree, env=os.environ | {"PYTHONPATH": TOP}, check=True)


def test_make_clean_leaves_grades_and_peoples_files(tmp_path):
    build = tmp_path / "build"
    replace(build / "site/students", {"index.html": "built", "a.html": "built"})
    lay(build, {"debug/a.o": "", "gen/a.h": "", "course/a/b": "", ".deps-student": ""})
    mine = {
        "grade/lab2/overrides.csv": "mine",
        "release-grades/journal.jsonl": "mine",
        "notes.txt": "mine",
        "site/students/a.html": "edited",
        "site/students/.git/HEAD": "mine",
    }
    lay(build, mine)
    clean(tmp_path)
    assert contents(build).keys() - {"site/.students.json"} == mine.keys()


def test_make_clean_keeps_a_labs_last_archive(tmp_path):
    replace(tmp_path / "build/handout/lab1", {"MANIFEST": "built"})
    lay(tmp_path / "build/handout", {"lab1.tar.gz": "handed out"})
    clean(tmp_path)
    assert contents(tmp_path) == {"build/handout/lab1.tar.gz": "handed out"}


def test_make_clean_removes_a_directory_that_has_only_output(tmp_path):
    replace(tmp_path / "build/site/staff", {"a/index.html": "built"})
    lay(tmp_path / "build", {"debug-clang/a.o": "", "failed/a/log": ""})
    clean(tmp_path)
    assert os.listdir(tmp_path) == []


def test_make_clean_spares_a_directory_in_which_nothing_was_built(tmp_path):
    lay(tmp_path, {"release/notes": "mine"})
    clean(tmp_path, ".")
    assert contents(tmp_path) == {"release/notes": "mine"}
