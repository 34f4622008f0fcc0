"""Tests that an export has only the reports that students still lack."""
import shutil
import zipfile

import pytest

from grading.gradebook.tests.stored_term import CANVAS, NOT_IMPORTED, StoredTerm

OUT = "grades/lab1-a"
ZIP = f"{OUT}/export/canvas-reports.zip"
BOTH = ["amesann", "birchbob"]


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


def exported(term, anns_points="", bobs_points=""):
    rows = f"Ann Ames,1,901,s,{anns_points},,,\nBob Birch,2,902,s,{bobs_points},,,\n"
    roster = term.write("../l.csv", CANVAS + rows)
    term.run("export", "1-a", "canvas", "--roster", roster, NOT_IMPORTED)
    return authors(term.top / ZIP) if (term.top / ZIP).exists() else []


def deliver(term):
    """The instructor uploads the zip, and deletes it."""
    (term.top / ZIP).unlink()


def comment(term, *students):
    rows = "".join(f"{student},comment,,,neat\n" for student in students)
    term.write(f"{OUT}/overrides.csv", f"who,action,points,test,reason\n{rows}")


def test_a_late_upload_sends_no_delivered_report_again(term):
    deliver(term)
    hand_in(term, "birchbob_LATE_2_9", "one")
    assert exported(term, 10) == ["birchbob"]
    assert authors(term.top / OUT / "export/canvas-all-reports.zip") == BOTH
    assert exported(term, 10, 10) == ["birchbob"]


def test_a_report_stays_in_the_zip_although_its_points_have_arrived(term):
    hand_in(term, "birchbob_LATE_2_9", "one")
    assert exported(term, 10) == BOTH
    assert exported(term, 10, 10) == BOTH


def test_an_export_that_was_not_imported_is_repeated(term):
    deliver(term)
    assert exported(term) == ["amesann"]


def test_a_second_export_keeps_the_first_ones_corrected_report(term):
    hand_in(term, "birchbob_2_9", "one")
    exported(term)
    deliver(term)
    assert exported(term, 10, 10) == []
    comment(term, 901)
    assert exported(term, 10, 10) == ["amesann"]
    comment(term, 901, 902)
    assert exported(term, 10, 10) == BOTH


def test_a_correction_that_is_undone_may_have_been_uploaded(term):
    deliver(term)
    for students in [901], []:
        comment(term, *students)
        assert exported(term, 10) == ["amesann"]


def test_deleting_the_whole_directory_delivers_no_report(term):
    shutil.rmtree(term.top / OUT / "export")
    assert exported(term, 10) == ["amesann"]


def test_a_zip_that_the_grader_has_removed_was_not_delivered(term):
    term.write("../in/amesann_1_9_app_wc.c", "two")
    term.run("1-a", f"{term.place}/in", "--skip", "all")
    assert exported(term, 10) == [], "the grade is withheld"
    term.run("confirm", "1-a", "901")
    assert exported(term, 10) == ["amesann"]


def test_a_report_is_sent_again_when_hidden_tests_are_revealed(term):
    deliver(term)
    assert exported(term, 10) == []
    settings = (term.top / "course.toml").read_text()
    term.write("course.toml", f'{settings}[lab.1]\nreveal = "all"\n')
    assert exported(term, 10) == ["amesann"]


def test_a_report_does_not_go_to_a_team_that_has_changed(term):
    for bobs_team in "blue", "red":
        groups = f"name,canvas_user_id,team\nAnn Ames,1,red\nBob Birch,2,{bobs_team}"
        term.run("1-a", f"{term.place}/in", "--roster", term.write("../g.csv", groups))
    term.run("confirm", "1-a", "Ann Ames")
    assert exported(term) == []
