"""Tests what `term site` publishes and says, with a stand-in for MkDocs."""
import errno
import html
import os
import re
import shutil
from unittest import mock

import pytest

from grading.commands.term import (
    editions,
    new_term,
    own_page,
    products,
    publish,
    website,
)
from grading.gradebook.exports import github
from grading.gradebook.settings import term_settings
from grading.gradebook.tests.stored_term import StoredTerm
from grading.grader.tests.builders import a_handout, write
from grading.support import disk_space, workbench
from grading.support.errors import Fatal
from grading.support.storage import write_whole
from handout import leaks, tree
from handout.manual import lectures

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


def test_the_gallery_is_drawn_once_for_each_release_and_set_of_labs(
    tmp_path, monkeypatch
):
    pages = {"gallery/a.html": b"a run"}
    draw = mock.Mock(return_value=(pages, {}))
    monkeypatch.setattr(website, "run_content", draw)
    monkeypatch.setattr(website.course_sources, "tree_cache", lambda _: str(tmp_path))
    for sources, labs, drawings in [
        ("old", "2", 1),
        ("old", "2", 1),
        ("old", "2,3", 2),
        ("new", "2,3", 3),
    ]:
        assert website.gallery_of(None, sources, labs) == pages
        assert draw.call_count == drawings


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


def test_a_new_site_keeps_the_instructors_files_and_drops_a_withdrawn_lab(term):
    hand_out(term)
    term.run("term", "site")
    mine = [
        term.write(f"site/{name}", "mine") for name in ("a.pdf", ".htaccess", ".git/a")
    ]
    (term.top / ARCHIVE).unlink()
    term.run("term", "site")
    assert all(map(os.path.exists, mine)) and not (term.top / "site" / PAGE).exists()


def test_a_full_disk_is_named_when_mkdocs_fails(term, monkeypatch):
    render = mock.Mock(side_effect=tree.Unusable("Traceback"))
    monkeypatch.setattr(website.website, "render", render)
    assert "Traceback" in term.run("term", "site", refused=True)
    monkeypatch.setattr(disk_space, "is_over_quota", lambda _: True)
    assert "the disk is full" in term.run("term", "site", refused=True)


def test_a_link_is_not_replaced_by_the_site(term):
    hand_out(term)
    write(term.place / "www", "mine.html", "")
    (term.top / "site").symlink_to(term.place / "www")
    assert "site is a symbolic link" in term.run("term", "site", refused=True)
    assert (term.top / "site/mine.html").exists()


def test_a_backslash_in_a_name_escapes_nothing():
    text = github.escape_markdown(r"R\&D")
    assert "\\" not in text and html.unescape(text) == r"R\&D"


def test_own_texts_outdate_the_site_and_then_appear_on_it(term):
    hand_out(term)
    term.run("term", "site")
    term.write("texts/1/note.txt", "Room 314")
    assert products.outdated_products(term_settings.read(term.top))
    assert "lacks your latest texts" in " ".join(term.run("term", "site").split())
    assert "> Room 314" in (term.top / "site" / PAGE).read_text()


# --- the instructor's page ---------------------------------------------------

TABLE = "| week | topic | reading |\n|--:|---|---|\n"
ROOMS = "| TA | room |\n|---|---|\n| Ann | 1 |\n"
RAFT = "handout/background/raft.md"


def front_page(term):
    term.run("term", "site")
    return (term.top / "site/README.md").read_text("utf-8")


def new_page(term, *options):
    term.run("term", "new", f"{term.place}/next", *options)
    return (term.place / "next/home.md").read_text("utf-8")


def test_a_new_page_publishes_the_plan_and_no_placeholder(term):
    text = new_page(term)
    term.write("home.md", text)
    hand_out(term)
    shown = front_page(term)
    assert "Primary/backup" in shown and "Lab 1-a due" in shown and ARCHIVE in shown
    for private in "Staff", "Office hours", "Language models", "<!--", "public/":
        assert private in text and private not in shown
    assert (term.top / "home.md").read_text("utf-8") == text


def test_a_quarter_has_its_own_plan(term):
    page = new_page(term, "--weeks", "10")
    weeks = [int(week) for week in re.findall(r"(?m)^\| (\d+) ", page)]
    assert set(weeks) == set(range(1, 11)) and "plan for 10 weeks" in page
    words = "term", "new", f"{term.place}/b", "--weeks", "10", "--from", str(term.top)
    assert "--weeks" in term.run(*words, refused=True)


@pytest.mark.parametrize("day, late", [("11-13", []), ("10-23", ["Sharding"])])
def test_only_a_cited_lecture_can_be_too_late(term, capsys, day, late):
    term.write("home.md", new_page(term, "--weeks", "10"))
    settings = 'format = 2\nname = "T"\nzone = "UTC"\nstart = "2026-09-07"\n'
    term.write("course.toml", f'{settings}lab.4.due = "2026-{day}"')
    term.write("home.md", (term.top / "home.md").read_text().replace("| 9 |", "| 10 |"))
    own_page.read(term_settings.read(term.top))
    said = " ".join(capsys.readouterr().out.split())
    assert re.findall(r'"(.*?)" is in week', said) == late
    assert ("lab 4 cites it, and is due in week 7" in said) == bool(late)


def test_a_new_term_is_refused_until_it_has_a_zone(term):
    new_page(term)
    with pytest.raises(Fatal, match="course.toml: zone: fill in your time zone"):
        term_settings.read(term.place / "next")


@pytest.mark.parametrize("due", ['"2020-10-05 23:59"', "'Oct 5, 2020'", "2020-10-05"])
def test_the_next_term_is_refused_until_it_has_new_dates(term, due):
    settings = f'format = 2\nname = "T"\nzone = "UTC"\n[lab.1]\ndue = {due} # Monday\n'
    term.write("course.toml", settings)
    new_page(term, "--from", str(term.top))
    with pytest.raises(Fatal, match='lab.1.due: "last term: .*2020.*" is not a date'):
        term_settings.read(term.place / "next")


def test_the_next_term_gets_the_page(term):
    term.write("home.md", "Ours")
    assert new_page(term, "--from", str(term.top)) == "Ours"


@pytest.mark.parametrize("is_copy", [False, True])
def test_a_term_can_be_created_again_after_a_full_disk(term, is_copy):
    def write_until_full(path, data):
        if path.endswith("course.toml" if is_copy else "home.md"):  # the last file
            raise OSError(errno.ENOSPC, "full")
        write_whole(path, data)

    write(term.top / "tests/1", "own_test.c", "")
    options = ["--from", str(term.top)] if is_copy else []
    with mock.patch.object(new_term, "write_whole", write_until_full):
        with pytest.raises(OSError, match="full"):
            new_page(term, *options)
    assert "Paxos" in new_page(term, *options)


def test_a_term_without_a_page_gets_none_but_the_next_one_does(term):
    assert "MapReduce" in front_page(term) and "Paxos" not in front_page(term)
    assert not (term.top / "home.md").exists()
    assert "Paxos" in new_page(term, "--from", str(term.top))


def test_an_edit_outdates_the_site(term):
    term.write("home.md", "Room 1")
    assert "out of date" not in term.run("term", "site")
    term.write("home.md", "Room 2")
    assert "site is out of date" in " ".join(term.run("term", "check").split())


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "windows-1252"])
def test_a_page_from_windows_is_read(term, encoding):
    text = f"{TABLE}| 1 | Gödel | |\n".replace("\n", "\r\n")
    (term.top / "home.md").write_bytes(text.encode(encoding))
    assert "<span>Gödel</span>" in front_page(term)


@pytest.mark.parametrize(
    "text, shown",
    [
        (f"[a]({PAGE})", f'<a href="{PAGE}">a</a>'),
        (f"[a]({PAGE}#going-further)", f'<a href="{PAGE}">a</a>'),  # a newer heading
        (f'[a](./{ARCHIVE} "title")', f'<a href="{ARCHIVE}">a</a>'),
        (f"[a]({RAFT})", f'<a href="{RAFT}">a</a>'),
        ("[a](lab3-paxos/assignment.md), [b](handouts/lab2.tar.gz).", "a, b."),
        ("[a](https://example.org/a.md)", "[a](https://example.org/a.md)"),
        ("## Staff\n### Ann\n[a](#staff)", '## Staff\n### Ann\n<a href="#staff">'),
        ("`<!--` and `a[1](b)`", "`<!--` and `a[1](b)`"),
        ("```\n# a\n# b\n```", "```\n# a\n# b\n```"),
        ("a\n<!-- b\nc -->\nd <!-- e -->f", "a\nd f"),
        (TABLE + "<!-- | 1 | a | -->\n\n2 | b \\| c", "<span>b | c</span>"),
        (TABLE + "| 1 | a |\n\n" + ROOMS, "\n\n" + ROOMS),
        (ROOMS + "\n" + TABLE, ROOMS),
        ("```\n| a\n```", "```\n| a\n```"),
    ],
)
def test_the_page_is_published_with_the_due_dates(term, text, shown):
    hand_out(term)
    term.write("home.md", text)
    page = front_page(term)
    assert shown in page and page.count("Lab 1-a due") == 1


@pytest.mark.parametrize(
    "text, why",
    [
        ("[a](slides 1.pdf)", "not a page for students"),
        ("[a](public/1.pdf)", "has no such file"),
        ("[a](public/../course.toml)", "not a page for students"),
        ("[a](public/%2e%2e/course.toml)", "not a page for students"),
        ("[a](hidden/1/a_test.c)", "not a page for students"),
        ("[a](grading/staff/answers/README.md)", "not a page for students"),
        ("[a](handout/background/rafd.md)", "not a page for students"),
        (f"[a]({RAFT}#nothing)", "no such heading"),
        ("[a](#nothing)", "no such heading"),
        (f"[a]: {RAFT}", "[text](address)"),
        (f"<a href='{RAFT}'>a</a>", "[text](address)"),
        ("![a](me.png)", "image"),
        ("<!-- private", "-->"),
        ("<!-- private <!-- too -->", "-->"),
        ("| week | topic | slides | reading |", "columns"),
        (TABLE + "| 54 | a | |", "from 1 to 53"),
        (TABLE + "| 1 | a | b | c |", "three cells"),
        (TABLE + "| 1 | a |\nSpring break\n| 2 | b |", "outside of a table"),
        (ROOMS + "\n|--:|---|---|", "outside of a table"),
        (TABLE + "| 1 | a | [b](c) |", "not a page for students"),
    ],
)
def test_a_bad_line_is_named_and_leaves_the_old_site(term, text, why):
    before = front_page(term)
    text = "<!-- two\nlines -->\n" + text
    term.write("home.md", text)
    said = term.run("term", "site", refused=True)
    assert f"home.md:{len(text.splitlines())}: " in said and why in said
    assert (term.top / "site/README.md").read_text("utf-8") == before


@pytest.mark.parametrize("command", ["check", "site"])
@pytest.mark.parametrize("week, is_late", [(2, False), (3, True)])
def test_a_topic_in_the_week_of_its_deadline_is_named(term, command, week, is_late):
    term.write("home.md", f"{TABLE}| {week} | [MR](handout/background/mapreduce.md)")
    assert ("home.md:3:" in term.run("term", command)) == is_late


@pytest.mark.parametrize(
    "settings, shown",
    [("", "Ours"), ('start = "2026-09-09"\nweek.2.topic = "Exam"', "14 Sep Ours Exam")],
)
def test_the_settings_add_dates_and_weeks(term, settings, shown):
    term.write("course.toml", f'format = 2\nname = "T"\nzone = "UTC"\n{settings}')
    term.write("home.md", TABLE + "| 2 | Ours | |")
    assert f"2 {shown}" in " ".join(re.sub("<.*?>", " ", front_page(term)).split())


def test_a_reading_links_to_its_citation(term):
    term.write("home.md", TABLE + "| 1 | a | Lamport 2001; Bob 2002 |")
    assert 'readings.md#lamport-2001">Lamport 2001</a>; Bob 2002<' in front_page(term)


def test_a_missing_python_module_is_named(term, monkeypatch):
    monkeypatch.setattr(website, "HOOK_MODULES", ["not_installed"])
    assert "python3-markdown-it" in term.run("term", "site", refused=True)


# --- lectures ----------------------------------------------------------------


def test_all_lectures_come_before_any_lab_in_the_instructors_order(term):
    workbench.remove(f"{term.top}/record")
    clocks = "handout/background/clocks.md#exercises"
    term.write("home.md", f"{TABLE}| 3 | [b]({clocks}) |\n| 2 | [a]({RAFT}) |")
    term.run("term", "site")
    index = (term.top / "site" / lectures.INDEX).read_text("utf-8")
    pages = re.findall(r"(?m)^\d+\. .*\((.*)\)", index)
    assert pages[:4] == ["raft.md", "clocks.md", "processes.md", "mapreduce.md"]
    assert len(pages) == 13
    assert all((term.top / "site" / tree.BACKGROUND / page).exists() for page in pages)
    assert (term.top / "site/docs/figures/raft.svg").exists()


# --- the instructor's files --------------------------------------------------


def published_files(term):
    top = term.top / "site/public"
    return {str(path.relative_to(top)) for path in top.rglob("*") if path.is_file()}


@pytest.mark.parametrize(
    "name, address, url",
    [
        ("1.pdf", "./public/1.pdf#page=3", "public/1.pdf#page=3"),
        ("a/week 1.pdf", "<public/a/week 1.pdf>", "public/a/week%201.pdf"),
        ("é#.html", "public/é%23.html", "public/%C3%A9%23.html"),
        ("notes.md", "public/notes.md", "public/notes.md"),
    ],
)
def test_an_own_file_is_published_as_it_is(term, name, address, url):
    content = b'\xff <script src="https://example.org/a.js"> <a href="gone">'
    workbench.lay({name: content}, f"{term.top}/public")
    term.write("home.md", f"[a]({address})")
    assert f'<a href="{url}">a</a>' in front_page(term)
    assert (term.top / "site/public" / name).read_bytes() == content


def test_links_and_hidden_files_are_not_published(term):
    public = term.top / "public"
    names = "a.pdf", ".draft.pdf", ".git/config", "b/.exam"
    workbench.lay(dict.fromkeys(names, b""), str(public))
    (public / "settings").symlink_to("../course.toml")
    (public / "b/term").symlink_to(term.top)
    os.mkfifo(public / "pipe")
    said = " ".join(term.run("term", "site").split())
    assert published_files(term) == {"a.pdf"}
    assert said.count("it is a symbolic link") == 2 and "not a regular file" in said


def test_a_linked_directory_is_not_published(term):
    (term.top / "public").symlink_to(".")
    assert "it is a symbolic link" in " ".join(term.run("term", "site").split())
    assert not (term.top / "site/public").exists()


def test_an_own_file_outdates_the_site_and_reaches_the_next_term(term):
    term.run("term", "site")
    write(term.top / "public", "1.pdf", "slides")
    assert "site is out of date" in " ".join(term.run("term", "check").split())
    new_page(term, "--from", str(term.top))
    assert (term.place / "next/public/1.pdf").read_text() == "slides"
