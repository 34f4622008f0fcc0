"""Tests that an export has only the reports that students still lack."""
import zipfile

import pytest

from grading.gradebook.tests.stored_term import CANVAS, StoredTerm

OUT = "grades/lab1-a"


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        hand_in(stored, "amesann_1_8", "one")
        assert exported(stored) == ["amesann"]
        yield stored


def hand_in(term, name, passes):
    term.write(f"../in/{name}_app_wc.c", passes)
    term.run("1-a", f"{term.place}/in")


def authors(path):
    with zipfile.ZipFile(path) as archive:
        return [name.partition("_")[0] for name in archive.namelist()]


def exported(term, anns_points=""):
    roster = f"{CANVAS}Ann Ames,1,901,s,{anns_points},,,\nBob Birch,2,902,s,,,,\n"
    term.run("export", "1-a", "canvas", "--roster", term.write("../l.csv", roster))
    path = term.top / OUT / "export/canvas-reports.zip"
    return authors(path) if path.exists() else []


def test_a_late_upload_sends_no_other_report_again(term):
    hand_in(term, "birchbob_LATE_2_9", "one")
    assert exported(term, 10) == ["birchbob"]
    assert authors(term.top / OUT / "export/canvas-all-reports.zip") == [
        "amesann",
        "birchbob",
    ]


def test_an_export_that_was_not_imported_is_repeated(term):
    assert exported(term) == ["amesann"]


def test_a_report_may_change_without_its_points(term):
    assert exported(term, 10) == []
    term.write(f"{OUT}/overrides.csv", "student,test,points,reason,by,date\n1,,,neat,,")
    assert exported(term, 10) == ["amesann"]


def test_a_report_does_not_go_to_a_team_that_has_changed(term):
    for bobs_team in "blue", "red":
        groups = f"name,canvas_user_id,team\nAnn Ames,1,red\nBob Birch,2,{bobs_team}"
        term.run("1-a", f"{term.place}/in", "--roster", term.write("../g.csv", groups))
    term.run("confirm", "1-a", "Ann Ames")
    assert exported(term) == []
