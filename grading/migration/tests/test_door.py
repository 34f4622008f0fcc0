"""Migrates the stored terms of all releases: once, with a backup, and safely."""
import itertools
import os
import shutil
import stat
from pathlib import Path
from unittest import mock

import pytest

from grading.commands import directories
from grading.gradebook.records import grading_dir
from grading.gradebook.tests.stored_term import StoredTerm
from grading.migration import migrate
from grading.migration.rewriter import BACKUP
from grading.support.errors import Fatal

DATA = Path("grading/gradebook/tests/data").resolve()
STORED = [
    "v1",
    "term-442a6d0c",
    *sorted(str(path.relative_to(DATA)) for path in DATA.glob("terms-*/*")),
]
LATEST = "terms-4e9a8c93/teams"


def files_in(top):
    return {
        str(path.relative_to(top)): path.read_bytes()
        for path in Path(top).rglob("*")
        if path.is_file() and "lock" not in path.name
    }


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        yield stored


def restore(term, name):
    shutil.rmtree(term.top)
    shutil.copytree(DATA / name, term.top)
    return files_in(term.top)


@pytest.mark.parametrize("name", STORED)
def test_the_backup_has_exactly_the_files_that_were_changed(term, name):
    before = restore(term, name)
    migrate(str(term.top))
    after = files_in(term.top)
    changed = {path: data for path, data in before.items() if after.get(path) != data}
    kept = {
        path.replace(f"{BACKUP}/", ""): after[path] for path in after if BACKUP in path
    }
    tables = "gradebook.csv", "term.csv"  # the next report would replace any edits
    changed |= {path: data for path, data in before.items() if path.endswith(tables)}
    changed = {path: changed[path] for path in changed if not path.endswith("format")}
    assert changed and {path: kept[path] for path in kept.keys() & before} == changed
    assert any(path.endswith("format") for path in after)
    migrate(str(term.top))
    assert files_in(term.top) == after, "it happens once"


@pytest.mark.parametrize("name", STORED)
def test_after_a_kill_at_any_write_the_next_command_completes_it(term, name):
    """A kill is simulated by copying the files as they are before each change."""
    restore(term, name)
    moments = itertools.count()

    def copying_first(change):
        def copy_and_change(*arguments, **options):
            shutil.copytree(term.top, term.place / f"killed-{next(moments)}")
            return change(*arguments, **options)

        return copy_and_change

    with mock.patch("time.time", lambda: 2e9):
        with mock.patch("os.rename", copying_first(os.rename)):
            with mock.patch.object(Path, "unlink", copying_first(Path.unlink)):
                migrate(str(term.top))
        expected = files_in(term.top)
        killed = list(term.place.glob("killed-*"))
        assert len(killed) > 5
        for copy in killed:
            shutil.rmtree(term.top)
            copy.rename(term.top)
            directories.open_top(str(term.top))
            assert files_in(term.top) == expected, copy.name


def test_an_edit_after_a_kill_is_kept_in_the_backup(term):
    restore(term, LATEST)
    rename = os.rename

    def dying(draft, path):
        if path.endswith("lab1-a/overrides.csv"):
            raise KeyboardInterrupt
        rename(draft, path)

    with mock.patch("os.rename", dying), pytest.raises(KeyboardInterrupt):
        migrate(str(term.top))
    term.write("grades/lab1-a/overrides.csv", "my edit")
    migrate(str(term.top))
    assert b"my edit" in files_in(term.top / "grades/lab1-a" / BACKUP).values()


def test_the_backup_is_as_private_as_its_directory(term):
    restore(term, "v1")
    directories.open_top(str(term.top))
    assert stat.S_IMODE((term.top / BACKUP).stat().st_mode) == 0o700


@pytest.mark.parametrize("directory", [".", "grades/lab1-b"])
def test_a_later_format_is_refused_before_any_change(term, directory):
    restore(term, LATEST)
    term.write(f"{directory}/format", f"{grading_dir.FORMAT + 1}\n")
    before = files_in(term.top)
    error = term.run("report", "1-a", refused=True)
    assert f"{term.top / directory} has format {grading_dir.FORMAT + 1}" in error
    assert files_in(term.top) == before


@pytest.mark.parametrize("name", STORED)
def test_a_dry_run_and_a_read_only_directory_change_nothing(term, name):
    before = restore(term, name)
    with pytest.raises(Fatal, match="run `report` or `term check` first"):
        migrate(str(term.top), is_dry_run=True)
    with mock.patch("os.access", return_value=False):  # as for any user but root
        with pytest.raises(Fatal, match="read-only: work in a copy"):
            migrate(str(term.top))
    assert files_in(term.top) == before and not any(term.top.rglob("*lock"))


def test_a_new_directory_gets_its_format_number_and_no_backup(term):
    upload = 1, "Ann Ames", 901, "2020-10-24 10:00:00 -04:00", "one"
    term.run("1-a", term.download([upload]))
    assert grading_dir.format_of(f"{term.top}/grades/lab1-a") == grading_dir.FORMAT
    term.run("term", "table")
    assert not any(term.top.rglob(BACKUP))


def test_a_batch_of_an_earlier_version_is_migrated_when_it_is_merged(term):
    batch = term.place / "part-1-of-1"
    shutil.copytree(DATA / "terms-78b2f9fc/overrides/grades/lab1-a", batch)
    (batch / "submissions.json").write_text('["submission_1"]')
    (term.top / "grades/lab1-a").mkdir(parents=True)
    term.run("merge", "1-a", str(batch))
    assert term.points("a")["Ann Ames"] == "40"


def test_a_directory_of_a_renamed_deadline_is_named_and_keeps_its_grades(term):
    restore(term, LATEST)
    (term.top / "grades/lab1-a").rename(term.top / "grades/lab1-x")
    assert "lab1-x has results, but no deadline" in term.run(
        "report", "1-b", refused=True
    )
    (term.top / "grades/lab1-x").rename(term.top / "grades/lab1-a")
    term.run("report", "1-a")
    assert list(term.points("a").values()) == ["34", "17", "38", "15"]


def test_the_first_releases_results_move_into_their_labs_directory(scratch):
    top = Path(scratch, "grade")
    shutil.copytree(DATA / "v1", top)
    before = files_in(top)
    with mock.patch.object(grading_dir, "DEFAULT_PARENT", str(top)):
        assert directories.default_for("2") == f"{top}/lab2"
        assert directories.default_for("1", is_dry_run=True) == str(top)
        assert files_in(top) == before
        assert directories.default_for("1") == f"{top}/lab1"
    assert files_in(top / "lab1") == before and os.listdir(top) == ["lab1"]


def test_a_dry_run_of_a_command_does_not_migrate_a_term(term):
    before = restore(term, LATEST)
    error = term.run("withdraw", "1-a", "1", "--dry-run", refused=True)
    assert "changes nothing" in error and files_in(term.top) == before
