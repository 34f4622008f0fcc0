"""Tests `grade withdraw`, with real commands and a fake test bench."""

import json
import os
from unittest import mock

import pytest

from grading.gradebook.records import grading_dir
from grading.gradebook.tests import stored_term
from grading.gradebook.tests.stored_term import CANVAS, StoredTerm
from grading.results import results

OUT = "grades/lab1-a"
CLASS = CANVAS + "Ann Ames,1,901,s,,,,\nBob Birch,2,902,s,,,,\n"
ANN = (1, "Ann Ames", 901, "2020-10-20 12:00:00 Z", "one two")
BOB = (2, "Bob Birch", 902, "2020-10-20 12:00:00 Z", "two")
WRONG_ANN = (3, "Ann Ames", 901, "2020-10-21 12:00:00 Z", "one")
WRONG_BOB = (4, "Bob Birch", 902, "2020-10-21 12:00:00 Z", "nothing")
RIGHT_POINTS = {"Ann Ames": "40", "Bob Birch": "30"}


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch, "percent_a_day = 10") as stored:
        yield stored


def grade(term, *uploads, options=()):
    listed = term.write("../list.csv", CLASS)
    return term.run("1-a", term.download(uploads), "--roster", listed, *options)


def grade_both(term):
    """Download 1 is right, and download 2 is wrong."""
    grade(term, ANN, BOB)
    grade(term, WRONG_ANN, WRONG_BOB)


def grade_interrupted(term, *uploads):
    def interrupt(bench, submissions):
        raise KeyboardInterrupt
        yield

    with mock.patch.object(stored_term.Bench, "grade", interrupt):
        with pytest.raises(KeyboardInterrupt):
            grade(term, *uploads)


def label_of(term, name):
    return results.load(str(term.top / OUT), "1")[name].label


def test_the_grades_are_as_before_the_wrong_download(term):
    grade_both(term)
    output = term.run("withdraw", "1-a", "2")
    assert term.points("a") == RIGHT_POINTS
    assert "points changed: Ann Ames 10 to 40" in output


def test_an_attempt_that_another_download_had_stays(term):
    grade(term, ANN, BOB)
    grade(term, WRONG_ANN, BOB)
    assert "withdrew 1 attempt\n" in term.run("withdraw", "1-a", "2")
    assert term.points("a") == RIGHT_POINTS


def test_an_attempt_that_stays_gets_its_place_back(term):
    """Moodle's downloads have no times, so their order decides."""

    def hand_in(ann, bob):
        for who, text in ("Ann Ames_1", ann), ("Bob Birch_2", bob):
            term.write(f"../in/{who}_assignsubmission_file_/app_wc.c", text)
        term.run("1-a", f"{term.place}/in")

    term.settle("")
    hand_in("one", "two")
    hand_in("one two", "two")
    hand_in("one", "nothing")
    term.run("withdraw", "1-a", "3")
    assert term.points("a") == RIGHT_POINTS


def test_the_same_attempts_are_the_same_download(term):
    grade_both(term)
    grade(term, WRONG_ANN, WRONG_BOB)
    listing = term.run("withdraw", "1-a")
    assert "download 2 (" in listing and "download 3 (" not in listing


def test_a_file_name_must_belong_to_one_download(term):
    grade_both(term)
    assert "2 downloads were called" in term.run("withdraw", "1-a", "in", refused=True)
    assert 'no download "7"' in term.run("withdraw", "1-a", "7", refused=True)
    os.rename(term.download([WRONG_ANN]), f"{term.place}/other")
    term.run("1-a", f"{term.place}/other")
    for name in "other", f"{term.place}/other/":
        assert "download 3 (" in term.run("withdraw", "1-a", "--dry-run", name)


def test_a_dry_run_and_the_listing_change_nothing(term):
    grade_both(term)
    before = term.files()
    assert "would withdraw 2 attempts" in term.run("withdraw", "1-a", "2", "--dry-run")
    term.run("withdraw", "1-a")
    assert term.files() == before


def test_a_line_that_names_a_withdrawn_attempt_stops_the_command(term):
    grade_both(term)
    label = label_of(term, "submission_3")
    path = term.write(f"{OUT}/late.csv", f"rule,value,student\nattempt,{label},901\n")
    before = term.files()
    assert f"{path}:2" in term.run("withdraw", "1-a", "2", refused=True)
    assert term.files() == before


def test_a_line_that_names_a_waiting_attempt_stops_the_command(term):
    grade(term, ANN, BOB)
    grade_interrupted(term, WRONG_ANN)
    term.write(f"{OUT}/late.csv", "rule,value,student\ndue,2020-10-28,submission_3\n")
    before = term.files()
    assert "late.csv:2" in term.run("withdraw", "1-a", "2", refused=True)
    assert term.files() == before


def test_attempts_that_were_never_graded_stop_waiting(term):
    grade(term, ANN, BOB)
    grade_interrupted(term, WRONG_ANN, WRONG_BOB)
    assert "not graded yet" in term.run("report", "1-a")
    term.run("withdraw", "1-a", "2")
    assert "not graded yet" not in term.run("report", "1-a")


def test_grading_the_download_again_restores_it(term):
    grade_both(term)
    term.run("withdraw", "1-a", "2")
    grade(term, WRONG_ANN, WRONG_BOB)
    assert term.points("a") == {"Ann Ames": "10", "Bob Birch": "0"}
    assert "withdrawn" not in term.run("withdraw", "1-a")


def test_a_deadline_without_attempts_is_ungraded_again(term):
    grade(term, WRONG_ANN, WRONG_BOB)
    term.run("term", "table")
    output = term.run("withdraw", "1-a", "in")
    assert "Ann Ames 10 to no grade" in output
    for path in "index.html", "gradebook.csv", "results.json", "pages/*":
        assert not list(term.top.glob(f"{OUT}/{path}"))
    assert term.rows("term.csv") == [], "the only roster came with the download"
    assert "not graded" in term.run("export", "1-a", "canvas", refused=True)
    term.run("withdraw", "1-a", "in")
    grade(term, ANN, BOB)
    assert term.points("a") == RIGHT_POINTS


def test_later_deadlines_get_the_free_days_back(term):
    term.settle("percent_a_day = 10\nfree_days = 1")
    grade(term, ANN)
    grade(term, (3, "Ann Ames", 901, "2020-10-25 12:00:00 Z", "one"))
    term.run("1-b", term.download([(5, "Ann Ames", 901, "2020-11-01 12:00 Z", "two")]))
    assert "lab 1-b: points changed: Ann Ames 27 to 30" in term.run(
        "withdraw", "1-a", "2"
    )


def test_merged_batches_are_one_download_and_do_not_come_back(term):
    grade(term, ANN, BOB)
    for batch in "1/2", "2/2":
        grade(term, WRONG_ANN, WRONG_BOB, options=("--batch", batch))
    term.run("merge", "1-a")
    term.run("withdraw", "1-a", "2")
    assert term.points("a") == RIGHT_POINTS
    term.run("merge", "1-a")
    assert term.points("a") == RIGHT_POINTS


def test_a_download_of_an_earlier_release_is_graded_again_first(term):
    grade_both(term)
    term.remove_journal(OUT)
    assert "grade such a download again" in " ".join(
        term.run("withdraw", "1-a").split()
    )
    grade(term, WRONG_ANN, WRONG_BOB)
    assert "an earlier release graded" in term.run("withdraw", "1-a", "1")
    assert term.points("a") == RIGHT_POINTS


def test_an_attempt_that_the_first_release_stored_without_its_time_leaves(term):
    grade_both(term)
    term.remove_journal(OUT)
    path = term.top / OUT / "students/lab1/submission_3.json"
    path.write_text(json.dumps(json.loads(path.read_text()) | {"uploaded": ""}))
    grade(term, WRONG_ANN, WRONG_BOB)
    assert "withdrew 3 attempts" in term.run("withdraw", "1-a", "1")


def test_a_running_grading_stops_the_command(term):
    grade_both(term)
    with grading_dir.lock_for_grading(str(term.top / OUT)):
        assert "another grader" in term.run("withdraw", "1-a", "2", refused=True)


def test_it_works_without_a_term(term, capsys):
    grade_both(term)
    out = f"{term.place}/alone"
    os.rename(term.top / OUT, out)
    script = stored_term.SCRIPT
    script["run"](script["arguments"](["withdraw", "1", "2", "--out", out]))
    stored_term.solutions.private.clear()
    assert "points changed: Ann Ames 10 to 40" in capsys.readouterr().out
