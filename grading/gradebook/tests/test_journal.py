"""Tests that the journal keeps all inputs, wherever a command is killed."""
import itertools
import json
import os
import shutil
from pathlib import Path
from unittest import mock

import pytest

from grading.gradebook.records.events import DownloadWithdrawn
from grading.gradebook.records.journal import Journal
from grading.gradebook.tests.stored_term import StoredTerm

OUT = "grades/lab1-a"
EARLIER = Path(__file__).parent / "data/terms-c2f31ce5/canvas"
ROSTER = "name,id,team\nAnn Ames,901,{0}\nBob Birch,902,{0}\nCy Cole,903,\n"
NO_TEAMS = ROSTER.format("").replace("team", "note")
FIRST = (11, "Ann Ames", 901, "2020-10-20 12:00:00 Z", "one two")
SECOND = (12, "Bob Birch", 902, "2020-10-21 12:00:00 Z", "one")


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        stored.skip_pages()
        yield stored


def grading(term, upload, team):
    roster = term.write("../list.csv", ROSTER.format(team))
    return "1-a", term.download([upload]), "--roster", roster


def points(term):
    term.run("term", "table")
    return [list(row.values())[2] for row in term.rows("term.csv")]


def states_during(term, *words):
    """Runs a command, and copies the term before each change of a file's name."""
    copies = []

    def copying(function):
        def call(*arguments, **options):
            copies.append(shutil.copytree(term.top, term.place / str(len(copies))))
            return function(*arguments, **options)

        return call

    calls = {
        name: copying(getattr(os, name)) for name in ("rename", "remove", "unlink")
    }
    with mock.patch.multiple(os, **calls):
        term.run(*words)
    return copies


@pytest.mark.parametrize("command", ["grade", "withdraw", "report", "upgrade"])
def test_a_kill_leaves_the_old_grades_or_the_new_ones(term, command):
    if command == "upgrade":
        shutil.copytree(EARLIER, term.top, dirs_exist_ok=True)
        words, old = ("term", "table"), ["44", "0", "31.5"]
    else:
        term.run(*grading(term, FIRST, ""))
        words = grading(term, SECOND, "red")
        if command == "withdraw":
            term.run(*words)
            words = "withdraw", "1-a", "2"
        elif command == "report":
            words = "report", "1-a", *words[2:]
        old = points(term)
    copies = states_during(term, *words)
    new = points(term)
    assert len(copies) > 3 and (new == old) == (command == "upgrade")
    for copy in copies:
        shutil.rmtree(term.top)
        copy.rename(term.top)
        assert points(term) in (old, new, ["", "", "0"]), copy
        term.run(*words)
        assert points(term) == new, copy


def test_lines_are_only_appended_and_rosters_are_kept(term):
    path, texts = term.top / OUT / "journal.jsonl", []
    for upload, team in (FIRST, ""), (SECOND, "red"):
        term.run(*grading(term, upload, team))
        texts.append(path.read_text())
    term.run("withdraw", "1-a", "2")
    texts.append(path.read_text())
    assert all(new.startswith(old) for old, new in itertools.pairwise(texts))
    term.run("report", "1-a")
    assert path.read_text() == texts[-1], "nothing has happened"
    kept = {path.read_text() for path in term.top.glob(f"{OUT}/rosters/*")}
    assert kept == {ROSTER.format(""), ROSTER.format("red")}


def test_an_edit_of_the_copy_is_a_new_roster(term):
    term.run(*grading(term, FIRST, ""))
    for team, bob in ("red", "40"), ("", "0"):
        term.write(f"{OUT}/roster.csv", ROSTER.format(team))
        assert points(term) == ["40", bob, "0"]


@pytest.mark.parametrize("pattern", ["journal.jsonl", "rosters/*"])
@pytest.mark.parametrize("damage", [b"{", b"[]", b'{"kind": "new"}', b"\xff"])
def test_a_damaged_input_is_named(term, pattern, damage):
    term.run(*grading(term, FIRST, ""))
    (path,) = term.top.glob(f"{OUT}/{pattern}")
    path.write_bytes(path.read_bytes() + damage)
    before = term.files()
    assert str(path) in term.run("report", "1-a", refused=True)
    assert term.files() == before


def test_a_lost_journal_is_noticed(term):
    term.run(*grading(term, FIRST, ""))
    os.remove(term.top / OUT / "journal.jsonl")
    assert "journal.jsonl is missing" in term.run("report", "1-a", refused=True)


@pytest.mark.parametrize("text", ["", "\n"])
@pytest.mark.parametrize("has_roster", [True, False])
def test_an_emptied_journal_is_refused(term, text, has_roster):
    words = grading(term, FIRST, "red")
    term.run(*(words if has_roster else words[:2]))
    path = term.write(f"{OUT}/journal.jsonl", text)
    before = term.files()
    assert f"{path}:1: the journal is empty" in term.run("report", "1-a", refused=True)
    assert term.files() == before


def mistyped(value):
    """Yields copies of a JSON value in which one part has another type."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from (value | {key: wrong} for wrong in mistyped(item))
    yield [1] if isinstance(value, str) else "text"


def test_a_value_of_another_type_is_refused_with_its_line(term):
    term.run(*grading(term, FIRST, "red"))
    path = term.top / OUT / "journal.jsonl"
    lines = path.read_text().splitlines()
    for index, line in enumerate(lines):
        for wrong in mistyped(json.loads(line)):
            edited = [*lines[:index], json.dumps(wrong), *lines[index + 1 :]]
            path.write_text("\n".join(edited))
            error = term.run("report", "1-a", refused=True)
            assert error.startswith(f"{path}:{index + 1} is damaged"), wrong


def test_entries_stay_in_order_when_the_clock_is_set_back(scratch):
    journal = Journal(scratch)
    for seconds in 2000, 1000, 1000:
        with mock.patch("time.time", return_value=seconds):
            journal.add(DownloadWithdrawn(1))
    first, second, third = (entry.time for entry in journal.events)
    assert 2000 == first < second < third


def test_a_roster_that_was_only_saved_again_is_withdrawn_too(term):
    term.run(*grading(term, SECOND, "red"))
    term.write(f"{OUT}/roster.csv", ROSTER.format("red").replace("\n", "\r\n"))
    term.run("withdraw", "1-a", "1")
    term.run(
        "1-a", term.download([FIRST]), "--roster", term.write("../l.csv", NO_TEAMS)
    )
    assert points(term) == ["40", "0", "0"]


def test_a_roster_without_teams_questions_them(term):
    term.run(*grading(term, FIRST, "red"))
    for expected in ["", "", "0"], ["40", "0", "0"]:
        term.run("report", "1-a", "--roster", term.write("../l.csv", NO_TEAMS))
        assert points(term) == expected


def test_a_withdrawal_leaves_the_teams_of_other_deadlines(term):
    term.run(*grading(term, FIRST, "red"))
    term.run("1-b", term.download([SECOND]))
    term.run("confirm", "1-b", "901")
    term.run("withdraw", "1-a", "1")
    term.run("term", "table")
    assert [row["lab 1-b (40)"] for row in term.rows("term.csv")] == ["10", "10", "0"]
