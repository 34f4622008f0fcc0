"""Tests a term's own notes, pages and files, from its directory to a student's tree."""
import dataclasses
import functools
import html
import json
import re
import shutil
import subprocess
import types

import markdown_it
import pytest

from grading.commands.term import (
    actions,
    course_sources,
    drafts,
    edition_labs,
    editions,
    handout_files,
    own_texts,
    publish,
    stored_grader,
    upgrade,
)
from grading.gradebook.settings import term_settings
from grading.gradebook.tests import stored_term
from grading.grader.intake.lab_releases import Lab
from grading.support import workbench
from handout import tree
from handout.labs import TOP
from handout.manual import website

PAGE, JOB = "lab1-mapreduce/assignment.md", "lab1-mapreduce/job.c"
POINTS = "<!-- BEGIN points -->\n{}\n<!-- END points -->\n"
CHECKED_DRAFT, HAND_OUT = actions.checked_draft, actions.hand_out


@functools.cache
def course_handout():
    """Lab 1's handout, with only the files that these tests need."""
    files = tree.Handout(tree.Reference(), 1, compiled=False).files
    kept = re.compile(r"(lab1-mapreduce/|grading/make/update\.sh|[^/]*$)")
    files = {path: data for path, data in files.items() if kept.match(path)}
    files[PAGE] = f"# Lab 1\n\nold dates\n\nTheirs\n{POINTS.format(73)}".encode()
    lines = files["MANIFEST"].decode().splitlines(keepends=True)
    listed = [
        line
        for line in lines
        if not line.startswith(("owned", "locked")) or line.split()[2] in files
    ]
    return tree.tar_of(files | {"MANIFEST": "".join(listed).encode()}, "lab1")


@pytest.fixture
def term(scratch, lab, monkeypatch):
    """Its commands record editions and write handouts, but build nothing."""
    with stored_term.StoredTerm(scratch) as stored, monkeypatch.context() as patch:
        stored.write("record/course-.tar.gz", "")
        for module, name, new in (
            (actions, "checked_draft", CHECKED_DRAFT),
            (actions, "hand_out", HAND_OUT),
            (drafts, "draft", lambda *_: stored_term.edition()),
            (publish, "course_handout", lambda *_: course_handout()),
            (course_sources, "source_tree", lambda *_: TOP),
            (stored_grader, "is_needed", lambda *_: True),
            (edition_labs, "original_lab", lambda *_: lab),
        ):
            patch.setattr(module, name, new)
        yield stored


def hand_out(term):
    term.run("term", "handout", "1")
    return handout_files.unpack((term.top / "handouts/lab1.tar.gz").read_bytes())


def update(student, archive):
    command = ["sh", "grading/make/update.sh", archive]
    return subprocess.run(command, cwd=student, capture_output=True).returncode


def test_texts_and_files_change_only_pages_and_no_release(term):
    before = hand_out(term)
    term.write("texts/1/note.txt", "Room 314\r\n")
    term.write("texts/1/assignment.md", f"# Ours\n\nMine\n{POINTS.format(100)}")
    term.write("handout-files/all/POLICY.md", "general")
    term.write("handout-files/all/.github/rules.md", "general")
    term.write("handout-files/1/POLICY.md", "special")
    term.write("handout-files/1/.DS_Store", "")
    assert "term handout 1" in term.run("term", "check")
    after = hand_out(term)
    changed = {path for path in after if after[path] != before.get(path)}
    assert changed == {PAGE, "MANIFEST", "README.md", "POLICY.md", ".github/rules.md"}
    assert after["POLICY.md"] == b"special"
    page = after[PAGE].decode()
    assert page.startswith("# Ours\n\n> Room 314\n\n") and "`POLICY.md`" in page
    assert "| lab 1-a | I |" in page and page.endswith(f"Mine\n{POINTS.format(73)}")
    first, second = editions.history(term_settings.read(term.top), "1")
    assert first.release == second.release


def test_an_update_brings_and_removes_files_but_keeps_the_students(term):
    for name in "dropped.md", "edited.md":
        term.write(f"handout-files/1/{name}", "staff")
    student, archive = term.place / "student", term.top / "handouts/lab1.tar.gz"
    workbench.lay(hand_out(term), str(student))
    older = shutil.copy(archive, term.place)
    mine = {"edited.md": b"mine", "taken.md": b"mine"}
    workbench.lay(mine, str(student))
    shutil.rmtree(term.top / "handout-files")
    for path in (
        "handout-files/1/taken.md",
        "handout-files/1/a/é.md",
        "texts/1/note.txt",
    ):
        term.write(path, "Room 314")
    hand_out(term)
    assert update(student, archive) == 0
    assert "Room 314" in (student / PAGE).read_text() and (student / "a/é.md").exists()
    assert not (student / "dropped.md").exists()
    assert {name: (student / name).read_bytes() for name in mine} == mine
    assert update(student, older) == 2


def unpack_at_home(term):
    """Returns the top directories that the student has afterward."""
    home = term.place / "home"
    home.mkdir(exist_ok=True)
    command = ["tar", "-xzf", term.top / "handouts/lab1.tar.gz", "-C", home]
    subprocess.run(command, check=True)
    return set(home.iterdir())


def test_unpacking_a_corrected_handout_keeps_the_students_work(term):
    archive, known = term.top / "handouts/lab1.tar.gz", set()

    def publish_and_work(*command):
        term.run("term", *command, "1")
        (top,) = unpack_at_home(term) - known
        known.add(top)
        workbench.lay({JOB: b"mine"}, str(top))
        assert {(each / JOB).read_bytes() for each in known} == {b"mine"}
        return top

    assert publish_and_work("handout").name == "lab1"
    term.write("texts/1/note.txt", "Room 314")
    publish_and_work("handout")
    term.settle("", due=("10-25", "10-31", "11-07"))
    archive.unlink()
    publish_and_work("handout")
    term.write("texts/1/note.txt", "Room 315")
    archive.write_bytes(b"damaged")
    publish_and_work("correct")


def test_an_unchanged_handout_keeps_its_bytes(term):
    archive = term.top / "handouts/lab1.tar.gz"
    for note in "first", "second":
        term.write("texts/1/note.txt", note)
        hand_out(term)
        before = archive.read_bytes()
        hand_out(term)
        assert archive.read_bytes() == before


def test_the_readme_of_a_corrected_handout_says_how_to_update(term):
    assert b"`make update`" in hand_out(term)["README.md"]
    (student,) = unpack_at_home(term)
    workbench.lay({JOB: b"mine"}, str(student))
    term.write("texts/1/note.txt", "Room 314")
    readme = hand_out(term)["README.md"].decode()
    shutil.copy(term.top / "handouts/lab1.tar.gz", student.parent)
    first_command = re.search(r"(?m)^    (.*)", readme)[1]
    assert update(student, first_command.removeprefix("make update FROM=")) == 0
    assert "Room 314" in (student / PAGE).read_text()
    assert (student / JOB).read_bytes() == b"mine"


@pytest.mark.parametrize(
    "path, said",
    [
        ("texts/1/note.md", "texts/LAB/note.txt"),
        ("texts/1/a/note.txt", "texts/LAB/note.txt"),
        ("texts/lab1/note.txt", 'the nearest is "1"'),
        ("texts/2/note.txt", "texts/1/"),
        ("texts/note.txt", "texts/1/"),
        ("text/1/note.txt", "must be texts"),
        ("note.txt", "texts/LAB/note.txt"),
        ("tests/1/assignment.md", "texts/LAB/assignment.md"),
        ("handout-files/1/assignment.md", "texts/LAB/assignment.md"),
        ("files/1/a.md", "must be handout-files"),
        ("handout_files/a.md", "must be handout-files"),
        ("handout-files/a.md", "handout-files/all/"),
        ("handout-files/1/<b> a.md", "for example to _b_a.md"),
        ("handout-files/1/-rf", "for example to _rf"),
        ("handout-files/1/stdio.h", "cannot be code"),
        ("handout-files/1/MANIFEST", "use this path"),
        ("handout-files/all/GNUmakefile", "use this path"),
        ("handout-files/1/lab1-mapreduce/steps.txt", "use this path"),
        ("handout-files/1/grading/make/form.mk", "use this path"),
        ("handout-files/1/readme.md", "replaces nothing"),
        ("handout-files/1/README.md/a", "replaces nothing"),
    ],
)
def test_a_misplaced_file_is_refused_with_the_right_place(term, path, said):
    term.write(path, "text")
    assert said in term.run("term", "handout", "1", refused=True)
    assert not (term.top / "record/lab1.json").exists()


@pytest.mark.parametrize(
    "link, target",
    [
        ("handout-files/1/a.md", "course.toml"),
        ("handout-files/1", "record"),
        ("handout-files", "record"),
        ("texts/1/note.txt", "course.toml"),
    ],
)
def test_a_link_is_refused(term, link, target):
    (term.top / link).parent.mkdir(parents=True, exist_ok=True)
    (term.top / link).symlink_to(term.top / target)
    assert "symbolic link" in term.run("term", "handout", "1", refused=True)


@pytest.mark.parametrize(
    "page, said",
    [
        ("\n", "is empty"),
        ("# Lab\n<!-- BEGIN points -->\n100", "restore both marks"),
        (None, "a copy of a term's dates"),
    ],
)
def test_a_page_that_would_mislead_is_refused(term, page, said):
    dates = publish.announcement(term_settings.read(term.top), term.edition)
    term.write("texts/1/assignment.md", page or dates)
    assert said in term.run("term", "handout", "1", refused=True)


def test_a_note_stays_text():
    lines = [
        "<script>a</script> &amp; **b** `c` [d](e.md) ![f](g) <https://h> \\* a|b",
        "_a_ a_b_ __c__ &#60; &lt &<",
        *("# i", "- j", "1. k", "2) l", "===", "---", "> m", "```", "    n", "$o$"),
    ]
    page = own_texts.quoted("\n".join(lines) + "\n\np")
    page = website.with_links(PAGE, {PAGE: page})
    rendered = markdown_it.MarkdownIt("commonmark").enable("table").render(page)
    assert set(re.findall(r"<(\w+)", rendered)) == {"blockquote", "p", "br"}
    shown = html.unescape(re.sub(r"<.*?>", "", rendered))
    assert shown.split() == [*" ".join(lines).split(), "p"]


def test_the_copy_of_a_page_is_published_with_its_differences_named(term):
    term.run("term", "tests", "1", "assignment.md")
    with open(term.top / "texts/1/assignment.md", "a", encoding="utf-8") as file:
        file.write("## Office hours\n")
    said = " ".join(term.run("term", "handout", "1").split())
    assert "replaces the course's page: 1 line added, 0 removed" in said
    assert '"Office hours"' in said and "later edits" not in said


def test_an_edit_of_the_courses_page_is_named(term, monkeypatch):
    stored = term.place / "stored"
    workbench.lay({PAGE: b"older"}, str(stored))
    with monkeypatch.context() as patch:
        patch.setattr(course_sources, "source_tree", lambda *_: str(stored))
        said = " ".join(term.run("term", "handout", "1").split())
    assert f"later edits of {PAGE}:" in said and "--upgrade" in said


def test_an_upgrade_names_a_replaced_page_whose_original_has_changed(term, lab):
    old, settings = Lab("1"), term_settings.read(term.top)
    old.read = lambda path: lab.read(path) + b"gone\n"
    assert not upgrade.hidden_page_changes(settings, old, lab)
    term.write("texts/1/assignment.md", "Mine")
    assert not upgrade.hidden_page_changes(settings, lab, lab)
    [line] = upgrade.hidden_page_changes(settings, old, lab)
    assert line.startswith("texts/1/assignment.md hides") and "1 removed" in line


def test_a_stored_grader_gets_no_field_that_it_lacks(term):
    edition = dataclasses.replace(term.edition, texts="abc")
    grader = types.SimpleNamespace(term=term_settings.read(term.top), edition=edition)
    stored_grader.StoredGrader.copy_term(grader, term.place / "copy", [edition])
    [row] = json.loads((term.place / "copy/record/lab1.json").read_bytes())
    assert "texts" not in row


def test_the_next_term_gets_the_texts_and_files(term):
    paths = "texts/1/note.txt", "texts/1/assignment.md", "handout-files/all/.a/b.md"
    for path in paths:
        term.write(path, path)
    term.run("term", "new", f"{term.place}/next", "--from", str(term.top))
    assert all((term.place / "next" / path).read_text() == path for path in paths)
