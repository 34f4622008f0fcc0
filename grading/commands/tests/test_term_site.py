"""Tests what `term site` publishes and says, with a stand-in for MkDocs."""
import errno
import html
import shutil
from unittest import mock

import pytest

from grading.commands.term import editions, publish, website
from grading.gradebook.exports import github
from grading.gradebook.settings import term_settings
from grading.gradebook.tests.stored_term import StoredTerm
from grading.grader.tests.builders import a_handout, write
from grading.support import workbench
from handout import leaks

ARCHIVE, PAGE = "handouts/lab1.tar.gz", "lab1-mapreduce/assignment.md"


@pytest.fixture
def term(scratch, monkeypatch):
    def render(files, _title, work):
        workbench.lay(files, str(work))
        return work

    secrets = leaks.Secrets([], [])
    monkeypatch.setattr(website.website, "render", render)
    monkeypatch.setattr(website, "content_of", lambda _t, _e, texts: (texts, secrets))
    monkeypatch.setattr(publish, "assignment", lambda *_: {PAGE: b"# Lab 1"})
    monkeypatch.setattr(shutil, "which", lambda name, **_: name)
    with StoredTerm(scratch) as stored:
        stored.settle("")
        yield stored


def hand_out(term, earlier="linked"):
    settings = term_settings.read(term.top)
    term.edition.told = publish.announcement(settings, term.edition)
    term.enter_context(
        mock.patch.object(editions, "history", lambda *_: [term.edition])
    )
    (term.top / "record").mkdir(exist_ok=True)
    write(term.top / "handouts", "lab1.tar.gz", a_handout(earlier))


def test_a_new_term_has_a_site(term):
    workbench.remove(f"{term.top}/record")
    term.run("term", "site")
    assert "No lab has been handed out" in (term.top / "site/README.md").read_text()


@pytest.mark.parametrize("earlier", ["linked", "solved", "hidden", "archive"])
def test_handouts_with_solutions_are_not_published(term, earlier):
    hand_out(term, earlier)
    said = " ".join(term.run("term", "site").split())
    assert (term.top / "site" / PAGE).exists()
    assert (term.top / "site" / ARCHIVE).exists() == (earlier == "linked")
    assert ("is not on the site" in said) == (earlier != "linked")


def test_a_damaged_handout_is_refused(term):
    hand_out(term)
    (term.top / ARCHIVE).write_bytes(a_handout()[:40])
    assert f"{ARCHIVE} is damaged" in term.run("term", "site", refused=True)


def test_a_download_with_old_dates_is_pointed_out(term):
    hand_out(term)
    assert "handout" not in term.run("term", "site")
    term.settle("", due=("10-25", "10-31", "11-07"))
    assert "term handout 1" in " ".join(term.run("term", "site").split())


def test_a_full_disk_leaves_the_old_site(term, monkeypatch):
    def copy(_source, target):
        write(target, "README.md", "half")
        raise OSError(errno.ENOSPC, "full")

    hand_out(term)
    term.run("term", "site")
    before = sorted(term.top.rglob("*"))
    monkeypatch.setattr(workbench, "copy", copy)
    with pytest.raises(OSError, match="full"):
        term.run("term", "site")
    assert sorted(term.top.rglob("*")) == before


def test_a_link_is_not_replaced_by_the_site(term):
    hand_out(term)
    write(term.place / "www", "mine.html", "")
    (term.top / "site").symlink_to(term.place / "www")
    assert "site is a symbolic link" in term.run("term", "site", refused=True)
    assert (term.top / "site/mine.html").exists()


def test_a_backslash_in_a_name_escapes_nothing():
    text = github.cell(r"R\&D")
    assert "\\" not in text and html.unescape(text) == r"R\&D"
