"""Tests that every output withholds or marks points that are not final, and that
a team does not get one member's report."""
import csv
import dataclasses
import io
import json
import zipfile
from pathlib import Path

import pytest

from grading.commands import export
from grading.commands.term import opening
from grading.gradebook.exports import feedback, report_zip, term_reports
from grading.gradebook.exports.github import export_github
from grading.gradebook.exports.gradescope import export_gradescope
from grading.gradebook.exports.junit import export_junit
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.reports import class_page, gradebook_csv, student_page
from grading.gradebook.scoring import points, team_scores
from grading.gradebook.scoring.grades import Doubt
from grading.gradebook.tests import export_validators as readers
from grading.gradebook.tests.stored_term import StoredTerm
from grading.grader.tests.builders import a_book, a_result, read, write
from grading.results import evidence, results

DOUBT = "late.csv:3 may be outdated"
HEADER = "Student,ID,Section,Team,Lab 2 (7)\n"
UPLOAD = "c.zip/ann_1_900_a.zip"


@pytest.fixture(params=["only the grade", "the score too"])
def book(request, place):
    """Ann's grade is in doubt; Bob's is final."""
    write(place, "roster.csv", HEADER + "Ann,1,A,,\nBob,2,A,,\n")
    ann = a_result("ann", "Ann", "1", path=UPLOAD)
    bob = a_result("bob", "Bob", "2", path="c.zip/bob_2_901_a.zip")
    graded = a_book(place, [ann, bob])
    grade = graded.grades_by_submission["ann"][0]
    grade.doubts = [Doubt(DOUBT)]
    if request.param == "the score too":
        grade.score.doubt = DOUBT
    return graded


def assert_marked_for_a_student(text: str) -> None:
    assert "not final yet" in text and "late.csv" not in text


def test_gradescope_gets_no_score(book):
    ann, bob = (
        Path(path).read_text() for path in export_gradescope(book.directory, book)
    )
    assert (readers.gradescope(ann), readers.gradescope(bob)) == (None, 90)
    assert_marked_for_a_student(json.loads(ann)["output"])


def test_junit_is_marked(book):
    ann, bob = (Path(path).read_text() for path in export_junit(book.directory, book))
    assert readers.junit(ann) == readers.junit(bob) and "final" not in bob
    assert_marked_for_a_student(ann)


def test_githubs_summary_is_marked(book, monkeypatch):
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", f"{book.directory}/summary")
    export_github(book.directory, book)
    _, ann, bob = read(book.directory, "summary").split("###")
    assert_marked_for_a_student(ann)
    assert "final" not in bob


def test_a_page_and_a_comment_are_marked(book):
    assert_marked_for_a_student(
        student_page.render(student_page.page_of(book, *book.scored[0])).decode()
    )
    assert_marked_for_a_student(feedback.worksheet_comment(book, *book.scored[0]))


def test_the_zip_lacks_the_report(book):
    (path,) = report_zip.write_report_zip("canvas", book.directory, book)
    assert zipfile.ZipFile(path).namelist() == ["bob_2_901_a.zip"]


def test_an_old_zip_is_removed_if_all_reports_are_withheld(book):
    (path,) = report_zip.write_report_zip("canvas", book.directory, book)
    book.grades_by_submission["bob"][0].doubts = [Doubt(DOUBT)]
    assert report_zip.write_report_zip("canvas", book.directory, book) == []
    assert not Path(path).exists()


def test_the_instructor_is_told_the_doubt(book, capsys):
    export.write_export(book, "junit", None)
    assert f"Ann has no final points: {DOUBT}" in capsys.readouterr().err
    assert DOUBT in gradebook_csv.render_gradebook(book).decode()
    assert (
        "without the 1 that has no grade yet"
        in class_page.render_class_page(book).decode()
    )


def test_the_total_is_marked_and_withheld(scratch):
    with StoredTerm(scratch) as term:
        upload = (1, "Ann", 901, "2020-10-20 12:00:00 Z", "one two")
        term.run("1-a", term.download([upload]))
        ledger = Ledger(str(term.top))
        books = opening.table_of(ledger.term, ledger).books
        ((uid, grade),) = books["1-a"].grades.items()
        grade.doubts = [Doubt(DOUBT)]
        table = opening.table_of(ledger.term, ledger)
        term_reports.publish(table)
        assert DOUBT in term.rows("term.csv")[0]["note"]
        assert DOUBT in table.as_book().grades[uid].doubt
        assert table.arithmetic(table.rows[uid]).endswith("= ? %")
        assert term.rows("term.csv")[0]["lab 1-a (40)"] == ""


# --- a member with a score of their own ----------------------------------------


def with_personal_score(place: str, class_list: str) -> Book:
    """Ann and Bob are a team with 90 points, but Bob has 45."""
    write(place, "roster.csv", class_list)
    book = a_book(place, [a_result("ann", "Ann", "1", path=UPLOAD)])
    ((result, score),) = book.scored
    bob = book.grades_by_submission["ann"].pop()
    bob.score = dataclasses.replace(score, total=45)
    bob.score.is_personal = True
    for grade in bob, *book.grades_by_submission["ann"]:
        grade.counted = team_scores.copy_for([grade], grade.counted, result.name)
        grade.attempts = [grade.counted]
    book.grades_by_submission["ann-bob"] = [bob]
    book.scored.append((dataclasses.replace(result, name="ann-bob"), bob.score))
    return book


@pytest.fixture
def team(place):
    return with_personal_score(place, HEADER + "Ann,1,A,red,\nBob,2,A,red,\n")


def test_teammates_with_other_points_get_one_report(team, capsys):
    [path] = report_zip.write_report_zip("canvas", team.directory, team)
    with zipfile.ZipFile(path) as archive:
        assert len(archive.namelist()) == 1
    assert "left out" not in capsys.readouterr().err


def test_a_members_report_does_not_replace_a_withheld_one(team):
    team.grades_by_submission["ann"][0].doubts = [Doubt(DOUBT)]
    assert report_zip.write_report_zip("canvas", team.directory, team) == []


def test_moodles_individual_assignment_gives_each_member_their_own_report(place):
    write(place, "roster.csv", "name,team\nAnn,red\nBob,red\n")
    ledger = Ledger(place)
    ledger.save(ledger.compute_book(place, "2", [a_result("ann", "Ann", "1")]))
    worksheet = "Identifier,Full name\nParticipant 1,Ann\nParticipant 2,Bob\n"
    (path,) = report_zip.write_report_zip(
        "moodle", place, with_personal_score(place, worksheet)
    )
    with zipfile.ZipFile(path) as archive:
        ann, bob = map(archive.read, sorted(archive.namelist()))
    assert b"90 of 100 points" in ann and b"45 of 100 points" in bob


def test_a_members_score_is_not_a_second_submission(team):
    assert ">1 submission<" in class_page.render_class_page(team).decode()
    rows = csv.DictReader(io.StringIO(gradebook_csv.render_gradebook(team).decode()))
    points = [(row["student"], row["all (100)"]) for row in rows]
    assert points == [("Ann", "90"), ("Bob", "45")]


@pytest.mark.parametrize("substitute", ["", results.UPGRADED])
@pytest.mark.parametrize("fault", ["does not build", "fails a test"])
def test_an_upgrade_costs_no_points_without_a_doubt(substitute, fault):
    result = a_result("ann", "Ann", substitute=substitute)
    if fault == "does not build":
        result.outcomes = dict.fromkeys(result.outcomes, results.Outcome("not run"))
    score = points.score(result)
    if substitute and fault != "fails a test":
        assert points.why_withheld(result, score) == evidence.NEEDS_UPDATE
    else:
        assert points.exportable_total(result, score) < score.maximum
