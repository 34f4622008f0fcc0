"""Tests the slips of an instructor who grades mailed work or a wrong download, or who
puts a decision file into a wrong place."""
import pytest

from grading.gradebook.tests.stored_term import (
    CANVAS,
    NOT_IMPORTED,
    Interruption,
    StoredTerm,
)

CLASS = CANVAS + "Ann Ames,1,901,s,,,,\nBob Birch,2,902,s,,,,\n"
ANN = 1, "Ann Ames", 901, "2020-10-20 12:00:00 Z", "one"
BOB = 2, "Bob Birch", 902, "2020-10-20 12:00:00 Z", "two"
ORDER_UNKNOWN = "which attempt came last"


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        stored.run("term", "table", "--roster", stored.write("../list.csv", CLASS))
        yield stored


def mail(term, name, refused=False):
    term.write(f"../mail/{name}/app_wc.c", "one two")
    return term.run("1-a", f"{term.place}/mail/{name}", refused=refused)


def export(term, deadline="1-a", refused=False):
    roster = term.write("../list.csv", CLASS)
    words = "export", deadline, "canvas", "--roster", roster, NOT_IMPORTED
    return term.run(*words, refused=refused)


def test_an_archive_with_everyones_name_is_refused(term):
    assert "rename it after its author" in mail(term, "submission-lab1", refused=True)


def test_an_archive_without_an_author_is_refused_if_it_may_replace_an_upload(term):
    term.run("1-a", term.download([ANN]))
    before = term.files()
    assert "rename it after its author" in mail(term, "fixed", refused=True)
    assert term.files() == before
    mail(term, "901")
    assert term.points("a")["Ann Ames"] == "40"


def test_a_mail_before_the_download_may_be_older_or_newer(term):
    mail(term, "901")
    term.run("1-a", term.download([ANN]))
    assert ORDER_UNKNOWN in export(term)


def test_grading_a_mail_again_does_not_put_it_after_a_newer_upload(term):
    term.run("1-a", term.download([ANN]))
    mail(term, "901")
    term.run("1-a", term.download([(3, *ANN[1:3], "2020-10-21 12:00:00 Z", "two")]))
    assert ORDER_UNKNOWN not in export(term)
    mail(term, "901")
    assert ORDER_UNKNOWN in export(term)


def test_another_deadlines_download_is_withheld_until_it_is_confirmed(term):
    for deadline in "1-a", "1-b":
        term.run(deadline, term.download([ANN, BOB]))
    assert "same upload was graded for lab 1-b" in export(term)
    assert "counts for both): Ann Ames; Bob Birch" in export(term, "1-b")
    term.run("confirm", "1-b", "901")
    assert "same upload" not in export(term, "1-b")


def test_another_deadlines_column_is_refused(term):
    term.run("1-a", term.download([ANN]))
    error = term.run("export", "1-a", "canvas", "--column", "Lab 1b", refused=True)
    assert "is named after lab 1-b" in error


def test_an_unfinished_grading_offers_no_confirmation(term):
    term.run("1-a", term.download([ANN]))
    term.run_interrupted(Interruption(0, is_kill=True), "1-a", term.download([BOB]))
    output = export(term)
    assert "not graded yet" in output and "confirm" not in output


@pytest.mark.parametrize(
    "path, text",
    [
        ("grades/overrides.csv", ""),
        ("grades/1-a/overrides.csv", ""),
        ("grades/lab1-a/export/late.csv", ""),
        ("grades/lab1-a/extensions.csv", "rule,value,student\ndue,2020-10-28,901"),
        ("grades/lab1-a/late.csv", "rule,value,student\ndue,2020-09-28,901"),
        ("grades/lab1-b/late.csv", "rule,value,student\ndue,soon,901"),
    ],
)
def test_a_misplaced_or_wrong_decision_file_stops_an_export(term, path, text):
    term.run("1-a", term.download([ANN]))
    export(term)
    term.write(path, text)
    assert path in export(term, refused=True)
    assert not (term.top / "grades/lab1-a/export/canvas.csv").exists()
