"""Tests that a term holds back the handouts that reveal an open variant's design."""
import functools

import pytest

from grading.commands.term import actions, edition_labs, editions, publish
from grading.commands.term.editions import Edition
from grading.gradebook.settings import term_settings
from grading.support.errors import Fatal
from handout import assignments, tree

PAST, FUTURE = "2020-11-06", "2120-11-06"
reference = functools.cache(tree.Reference)


@functools.cache
def course_handout(name, earlier):
    """The real handout's paths. Only the MANIFEST has contents."""
    number, form = assignments.NAMES[name]
    tree.choose(int(number), form)
    try:
        handout = tree.Handout(reference(), int(number), earlier, compiled=False)
    finally:
        tree.choose(int(number), "")
    files = dict.fromkeys(handout.files, b"") | {"MANIFEST": handout.files["MANIFEST"]}
    return tree.tar_of(files, f"lab{name}")


@pytest.fixture
def hand_out(tmp_path, monkeypatch):
    """Returns a function that hands out a lab in a term with these further settings,
    and returns the editions that are recorded."""

    def run(name, settings, earlier="linked"):
        (tmp_path / "course.toml").write_text(
            f'format = 2\nname = "T"\nzone = "UTC"\n{settings}\n'
            f'[lab.{name}]\ndue = "2121-01-01"\n'
        )
        term, edition = term_settings.read(tmp_path), Edition(name, "", {})
        edition.told = settings
        handout = course_handout(name, earlier)
        monkeypatch.setattr(publish, "course_handout", lambda *_: handout)
        actions.hand_out(term, edition)
        return editions.history(term, name)

    (tmp_path / "record").mkdir()
    (tmp_path / "record/course-.tar.gz").touch()
    monkeypatch.setattr(edition_labs, "original_lab", lambda *_: None)
    monkeypatch.setattr(publish.own_texts, "page_path", lambda _: "README.md")
    monkeypatch.setattr(actions, "text_differences", lambda *_: [])
    monkeypatch.setattr(actions, "print_deadlines", lambda *_: None)
    return run


def due(name, date):
    return f'[lab.{name}]\ndue = "{date}"'


@pytest.mark.parametrize(
    "open_name, name, earlier",
    [
        ("2-open", "3-raft", "linked"),
        ("2-open", "4-open", "linked"),
        ("3-open", "4-open", "linked"),
        ("4-open", "4-transactions", "linked"),
        ("4-open", "5", "solved"),
    ],
)
def test_a_design_waits_for_its_deadline(hand_out, tmp_path, open_name, name, earlier):
    with pytest.raises(Fatal, match=f"lab {open_name} asks for.* 2120"):
        hand_out(name, due(open_name, FUTURE), earlier)
    assert not list(tmp_path.glob("*/lab*")), "nothing is recorded or written"
    assert len(hand_out(name, due(open_name, PAST), earlier)) == 1


@pytest.mark.parametrize("open_name, name", [("3-open", "3-raft"), ("2-open", "5")])
def test_a_handout_without_the_design_does_not_wait(hand_out, open_name, name):
    assert len(hand_out(name, due(open_name, FUTURE))) == 1


def test_the_last_deadline_counts(hand_out):
    settings = "".join(
        f'[lab.4-open.deadline.{part}]\nparts = ["4{part}"]\ndue = "{date}"\n'
        for part, date in (("a", PAST), ("b", FUTURE))
    )
    with pytest.raises(Fatal, match=r"lab\.4-open\.deadline\.b\.due"):
        hand_out("4-transactions", settings)


def test_a_correction_waits_only_if_it_reveals_more(hand_out):
    hand_out("4-transactions", due("4-open", PAST))
    assert len(hand_out("4-transactions", due("4-open", FUTURE))) == 2
    hand_out("5", due("4-open", FUTURE))
    with pytest.raises(Fatal, match="lab 4-open asks for"):
        hand_out("5", due("4-open", FUTURE), "solved")
