"""Opens terms that versions 6.0 to 12.0 wrote, with the commands of stored_term.py.
The Moodle term was graded from data/moodle/4.5: `drafts` as 1-a, and `berlin` as 1-b.
"""
import json
import os
import re
import shutil
from pathlib import Path

import pytest

from grading.gradebook.records.events import checksum
from grading.gradebook.reports import shown_grades
from grading.gradebook.tests.stored_term import (
    CANVAS,
    NOT_IMPORTED,
    StoredTerm,
    edition,
)
from grading.migration import migrate

DATA = Path(__file__).parent / "data"
QUESTION = "subtract again? (if not: delete the row)"


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        yield stored


def shown(term, deadline):
    """Returns the last points shown, by name; "?" for a grade in doubt."""
    grades = shown_grades.load(f"{term.top}/grades/lab1-{deadline}").grades.values()
    return {grade.name: "?" if grade.doubt else grade.points for grade in grades}


def copied(term, name, commit):
    """Returns the points that the release showed for both deadlines."""
    shutil.copytree(DATA / f"terms-{commit}" / name, term.top, dirs_exist_ok=True)
    return shown(term, "a"), shown(term, "b")


def opened(term, name, commit="e7bd3682"):
    """Like copied(), and then runs a command."""
    before = copied(term, name, commit)
    term.run("term", "table")
    return before


def edit(term, deadline, old, new):
    """Changes overrides.csv, and returns the points of the next report."""
    path = term.top / f"grades/lab1-{deadline}/overrides.csv"
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))
    term.run("report", f"1-{deadline}")
    return shown(term, deadline)


def exported_from_version_12(term, dees_cell, *options, refused=False):
    """Ann has her 10 points, and Canvas has deducted 8 of Bob's 30. Cy's 35 were typed.
    The last file has raised Dee from 10 to 15. Everyone now gets one more point."""
    copied(term, "canvas", "887158f4")
    overrides = term.top / "grades/lab1-a/overrides.csv"
    overrides.write_text(overrides.read_text() + "*,add,1,,a bonus\n")
    roster = (term.top / "roster.csv").read_text()
    for id_, cell in (1, "10"), (2, "22"), (3, "35"), (4, dees_cell):
        roster = roster.replace(f"90{id_},s,", f"90{id_},s,{cell}")
    words = "export", "1-a", "canvas", "--roster", term.write("../l.csv", roster)
    return term.run(*words, *options, refused=refused)


def test_a_term_of_version_12_keeps_its_points_and_its_record_of_exports(term):
    output = exported_from_version_12(term, "15")
    rows = term.rows("grades/lab1-a/export/canvas.csv")[1:]
    assert [(row["ID"], row["Lab 1a (1)"]) for row in rows] == [
        ("1", "11"),
        ("4", "16"),
    ]
    assert "Bob Birch: 22 in the LMS, 31 here (last export: 30; late)" in output
    assert "Cy Cole: 35 in the LMS, 31 here (last export: 30)" in output
    assert not (term.top / "grades/lab1-a/export/canvas.json").exists()


def test_the_last_file_of_version_12_may_not_have_been_imported(term):
    assert "did you import" in exported_from_version_12(term, "10", refused=True)


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_a_stored_roster_of_version_12_needs_no_byte_order_mark(term, encoding):
    before = copied(term, "canvas", "887158f4")
    out = term.top / "grades/lab1-b"
    [path] = out.glob("rosters/*")
    data = path.read_text().encode(encoding)
    journal = (out / "journal.jsonl").read_text()
    (out / "journal.jsonl").write_text(journal.replace(path.stem, checksum(data)))
    for each in path.rename(path.with_stem(checksum(data))), out / "roster.csv":
        each.write_bytes(data)
    term.run("report", "1-b")
    assert (shown(term, "a"), shown(term, "b")) == before


@pytest.mark.parametrize("in_last_file, is_replaced", [("10", True), ("", False)])
def test_of_unordered_exports_only_the_last_files_is_replaced(
    term, in_last_file, is_replaced
):
    copied(term, "canvas", "887158f4")
    stored = [["Lab 1a (1)", "1", value] for value in ("10.00", "20.00")]
    term.write("grades/lab1-a/export/canvas.json", json.dumps(stored))
    last_file = "Student,ID,Section,Lab 1a (1)\n"
    if in_last_file:
        last_file += f"Ann,1,s,{in_last_file}\n"
    term.write("grades/lab1-a/export/canvas.csv", last_file)
    term.write(
        "grades/lab1-a/overrides.csv", "who,action,points,test,reason\n*,add,1,,r"
    )
    roster = term.write("../l.csv", CANVAS + "Ann Ames,1,901,s,10,,,\n")
    term.run("export", "1-a", "canvas", "--roster", roster)
    assert len(term.rows("grades/lab1-a/export/canvas.csv")[1:]) == is_replaced


def test_a_term_of_version_11_keeps_its_points_and_answers(term):
    """Its overrides.csv has the old form. A row answers Bob's other rows."""
    before = copied(term, "teams", "4e9a8c93")
    assert list(before[0].values()) == ["34", "17", "38", "15"]
    assert "points changed" not in term.run("report", "1-a")
    assert (shown(term, "a"), shown(term, "b")) == before
    rows = term.rows("grades/lab1-a/overrides.csv")
    assert [row["who"] for row in rows][:3] == ["team red", "team red", "Bob Birch"]


def test_a_teams_row_from_version_11_still_knows_the_results_it_was_set_for(term):
    copied(term, "teams", "4e9a8c93")
    path = term.top / "grades/lab1-a/students/lab1/submission_1.json"
    path.write_text(path.read_text().replace('"fail"', '"pass"'))
    term.run("report", "1-a")
    assert list(shown(term, "a").values()) == ["?", "17", "38", "15"]


def test_a_term_of_version_10_keeps_its_points_answers_and_doubts(term):
    """Bob's rows have two meanings, and so had Dee's. Eva has uploaded twice."""
    before, _ = copied(term, "overrides", "a214b6f6")
    assert list(before.values()) == ["44", "?", "43", "0", "43", "excused"]
    stored = shown_grades.load(f"{term.top}/grades/lab1-a").grades
    imported = term.rows("grades/lab1-a/export/canvas.csv")
    roster = term.write("../l.csv", (term.top / "grades/lab1-a/roster.csv").read_text())
    assert "points changed" not in term.run(
        "export", "1-a", "canvas", "--roster", roster, NOT_IMPORTED
    )
    assert shown_grades.load(f"{term.top}/grades/lab1-a").grades == stored
    assert term.rows("grades/lab1-a/export/canvas.csv") == imported


def test_a_change_of_an_override_from_version_10_is_announced(term):
    copied(term, "overrides", "a214b6f6")
    edit(term, "a", "Cy Cole,set,28", "Cy Cole,set,20")
    log = (term.top / "grades/lab1-a/changes.log").read_text()
    assert 'removed override: set "two" to 28)' in log


def test_a_term_of_version_9_keeps_its_points(term):
    before, _ = copied(term, "overrides", "78b2f9fc")
    assert list(before.values()) == ["44", "22", "37", "22", "33.5", "excused"]
    migrate(str(term.top))
    stored = shown_grades.load(f"{term.top}/grades/lab1-a").grades
    assert "1-a: points changed" not in term.run("report", "1-a")
    assert shown_grades.load(f"{term.top}/grades/lab1-a").grades == stored


def test_grades_of_version_9_follow_todays_rules_and_each_change_is_listed(term):
    """A class's bonus has lifted Dee's 0, and Eva has uploaded her files again."""
    _, before = copied(term, "overrides", "78b2f9fc")
    assert (before["Dee Dunn"], before["Eva Egg"]) == ("2", "26")
    output = term.run("term", "table")
    assert shown(term, "b") == before | {"Dee Dunn": "?", "Eva Egg": "32"}
    assert "1-b: points changed: Eva Egg 26 to 32" in output
    assert re.search(r"1-b: now in doubt \(.*\): Dee Dunn", output)


def test_points_for_a_test_from_version_9_are_in_doubt_after_a_correction(term):
    copied(term, "overrides", "78b2f9fc")
    term.draft = edition(8, 32)
    term.run("term", "correct", "1")
    in_doubt = [name for name, points in shown(term, "a").items() if points == "?"]
    assert in_doubt == ["Cy Cole", "Dee Dunn"]


def test_a_term_of_version_8_keeps_its_points(term):
    before, _ = copied(term, "teams", "807a397e")
    assert before == {
        "Ann Ames": "42",
        "Bob Birch": "21",
        "Cy Cole": "32.4",
        "Dee Dunn": "32.4",
        "Eva Egg": "20",
        "Fay Fox": "excused",
        "Gus Gray": "12",
    }
    term.run("report", "1-a")
    # Bob's bonus and his penalty in percent would give other points in the other order.
    assert shown(term, "a") == before | {"Bob Birch": "?"}


def test_a_penalty_that_version_8_applied_twice_is_a_question(term):
    _, before = copied(term, "teams", "807a397e")
    assert (before["Ann Ames"], before["Cy Cole"]) == ("32.4", "31")
    assert "lab1-b/overrides.csv:4: decide" in term.run("report", "1-a")
    assert QUESTION in term.run("report", "1-b", refused=True)
    assert edit(term, "b", QUESTION, "subtract")["Cy Cole"] == "31"


def test_a_bonus_that_only_version_8_has_seen_keeps_its_sign(term):
    before, _ = copied(term, "teams", "807a397e")
    path = term.top / "grades/lab1-a/overrides.csv"
    path.write_text(path.read_text().replace("+2", "2"))
    assert "set or add?" in term.run("report", "1-a", refused=True)
    after = edit(term, "a", "set or add? (this was a bonus)", "add")
    assert after == before | {"Bob Birch": "?"}


def test_a_total_from_version_8_is_in_doubt_after_a_correction(term):
    copied(term, "teams", "807a397e")
    os.remove(term.top / "grades/lab1-b/overrides.csv")
    term.draft = edition(25, 15)
    term.run("term", "correct", "1")
    assert (shown(term, "a")["Eva Egg"], shown(term, "a")["Gus Gray"]) == ("?", "12")


def test_a_term_of_version_7_keeps_its_points(term):
    before = opened(term, "canvas", "c2f31ce5")
    assert before[0] == {"Ann Ames": "44", "Bob Birch": "0", "Cy Cole": "31.5"}
    term.run("report", "1-a")
    term.run("report", "1-b")
    assert (shown(term, "a"), shown(term, "b")) == before


def test_teams_decisions_and_exports_keep_their_meaning(term):
    before, _ = opened(term, "canvas")
    assert before == {"Ann Ames": "44", "Bob Birch": "22", "Cy Cole": "31.5"}
    assert shown(term, "a") == before
    term.write("grades/lab1-a/manual.csv", "student,style\nAnn Ames,4\nCy Cole,0")
    imported = CANVAS + "Ann Ames,1,901,s,44,,,\nCy Cole,3,903,s,31.5,,,\n"
    term.run("export", "1-a", "canvas", "--roster", term.write("../l.csv", imported))
    (row,) = term.rows("grades/lab1-a/export/canvas.csv")[1:]
    assert (row["Student"], row["Lab 1a (1)"]) == ("Cy Cole", "27")


def test_individual_work_in_inherited_teams_is_corrected(term):
    _, before = opened(term, "canvas")
    assert before["Ann Ames"] == "0"
    assert shown(term, "b") == before | {"Ann Ames": "?", "Bob Birch": "?"}
    gradebook = shutil.copy(term.top / "grades/lab1-b/roster.csv", term.place)
    term.run("report", "1-b", "--roster", gradebook)
    assert shown(term, "b") == before | {"Ann Ames": "40"}


def test_drafts_are_corrected(term):
    term.edition = term.draft = edition(5, 13, 2)
    before, _ = opened(term, "moodle")
    assert before["Jan van der Berg"] == "0"
    drafts = {"Jan van der Berg": "18", "Bob Birch": "?", "伟 王": "?"}
    assert shown(term, "a") == before | drafts


def test_times_in_another_zone_are_in_doubt(term):
    term.edition = term.draft = edition(5, 13, 2)
    _, before = opened(term, "moodle")
    assert set(shown(term, "b").values()) == {"?"}
    worksheet = DATA / "moodle/4.5/more/worksheet-1.csv"
    term.run("report", "1-b", "--roster", str(worksheet))
    corrected = {"Ann Ames": "20", "Éva Müller-Lüdenscheid": "18"}
    assert shown(term, "b") == before | corrected != before
