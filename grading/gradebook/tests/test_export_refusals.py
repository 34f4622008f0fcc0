"""Tests that an export writes no file unless it is right, and that a failed export can
be repeated."""
import errno
import os
import shutil
import zipfile
from unittest import mock

import pytest

from grading.gradebook.exports.grade_column import find_grade_column
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.tests.stored_term import NOT_IMPORTED, StoredTerm
from grading.grader.tests.builders import a_book, a_result, enrolled, error_of

OUT = "grades/lab1-a"
ROSTER = """Student,ID,SIS Login ID,Section,Lab 1a (501),Lab 1b (502)
    Points Possible,,,,100,40
"Ames, Ann",4101,ann,A,,
"Birch, Bob",4102,bob,A,,
"""
GROUPS = """name,canvas_user_id,login_id,group_name
"Ames, Ann",4101,ann,Red
"Birch, Bob",4102,bob,Red
"""
OVERRIDES = "who,action,points,test,reason\n"
EXPORT = "export", "1-a", "canvas"


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as term:
        yield term


def grade(term, *names, roster=ROSTER, deadline="1-a"):
    shutil.rmtree(term.place / "in", ignore_errors=True)
    for name in names:
        term.write(f"../in/{name}_app_wc.c", "// one two\n")
    term.run(deadline, f"{term.place}/in", "--roster", term.write("../r.csv", roster))


def run(term, *words, roster=ROSTER, refused=False):
    path = term.write("../r.csv", roster)
    return term.run(*words, "--roster", path, NOT_IMPORTED, refused=refused)


def exported(term):
    rows = term.rows(f"{OUT}/export/canvas.csv")[1:]
    return {row["SIS Login ID"]: row["Lab 1a (501)"] for row in rows}


# --- decision files and old rosters ------------------------------------------


@pytest.mark.parametrize("command", [EXPORT, ("term", "export", "canvas")])
@pytest.mark.parametrize(
    "path",
    [
        f"{OUT}/overrides.csv.txt",
        f"{OUT}/Overrides (1).csv",
        f"{OUT}/late.xlsx",
        "who.ods",
    ],
)
def test_a_misnamed_decision_file_stops_the_export(term, command, path):
    grade(term, "amesann_4101_7001")
    term.write(f"{OUT}/late.csv", "rule,value,student\n")
    run(term, *EXPORT)
    term.write(path, OVERRIDES + "ann,set,35 of 40,,regraded\n")
    error = run(term, *command, refused=True)
    assert f"{path} is not read" in error and "canvas.csv.outdated" in error
    assert not (term.top / OUT / "export/canvas.csv").exists()

    os.remove(term.top / path)
    run(term, *command)
    assert exported(term) == {"ann": "100"}
    assert not (term.top / OUT / "export/canvas.csv.outdated").exists()


def test_an_earlier_deadlines_misnamed_file_matters_only_for_late_days(term):
    grade(term, "amesann_4101_7001")
    grade(term, "amesann_4101_7002", deadline="1-b")
    term.write(f"{OUT}/late.csv.txt", "")
    term.run("export", "1-b", "junit")
    term.settle("percent_a_day = 10\nfree_days = 1")
    assert "is not read" in term.run("export", "1-b", "junit", refused=True)


@pytest.mark.parametrize("command", [EXPORT, ("term", "export", "canvas")])
def test_a_stored_roster_serves_only_one_export(term, command):
    grade(term, "amesann_4101_7001")
    term.run(*command)
    run(term, *command, roster=ROSTER.replace("ann,A,", "ann,A,100"))
    term.write(f"{OUT}/overrides.csv", OVERRIDES + "ann,subtract,10%,,no report\n")
    assert "has used the stored roster" in term.run(*command, refused=True)
    assert not (term.top / OUT / "export/canvas.csv").exists()


def test_github_gets_only_one_submission(term):
    grade(term, "amesann_4101_7001", "birchbob_4102_7002")
    assert "several submissions" in term.run("export", "1-a", "github", refused=True)


def test_the_file_of_a_withdrawn_submission_is_not_left_in_an_export(term):
    grade(term, "amesann_4101_7001")
    grade(term, "birchbob_4102_7002")
    term.run("export", "1-a", "junit")
    term.write(f"{OUT}/export/junit/notes.txt", "mine")
    term.run("withdraw", "1-a", "2")
    term.run("export", "1-a", "junit")
    names = sorted(os.listdir(term.top / OUT / "export/junit"))
    assert names == ["amesann_4101.xml", "notes.txt"]


# --- the column --------------------------------------------------------------

HEADERS = {
    "canvas": "Student,ID,Section",
    "blackboard": "Last Name,First Name,Username",
    "brightspace": "Last Name,End-of-Line Indicator,Username",
}


def column_in(place, system, title, requested="", path="ann"):
    enrolled(place, f'{HEADERS[system]},"{title}"\nann,1,ann,\n')
    book = a_book(place, [a_result("ann", "ann", path=path)])
    return find_grade_column(IMPORT_FORMATS[system], book, requested)


@pytest.mark.parametrize(
    "title", ["Lab 2 (7)", "laboratory_02", "Lab 2: The Store (7)", "Lab 2 (store) (7)"]
)
def test_the_column_has_the_labs_name(place, title):
    assert column_in(place, "canvas", title).title == title


@pytest.mark.parametrize(
    "title", ["Lab 2 quiz (7)", "Pre-lab 2 (7)", "Lab 2 store demo", "Lab 2 [quiz] (7)"]
)
def test_a_column_that_only_mentions_the_lab_must_be_named(place, title):
    assert "name the column with --column" in error_of(
        column_in, place, "canvas", title
    )
    assert column_in(place, "canvas", title, title).title == title


def test_work_from_canvas_gets_no_second_assignment(place):
    error = error_of(column_in, place, "canvas", "Store (7)", "", "ann_1_8_lab.zip")
    assert error.endswith('its columns are "Store (7)"')


@pytest.mark.parametrize(
    "system, title, maximum",
    [
        ("blackboard", "Lab 2 [Puntos totales: 100 Puntuación] |4", 100),
        ("blackboard", "Lab 2 [Total Pts: 12.5 Score] |4", 12.5),
        ("brightspace", "Lab 2 Points Grade <Numeric MaxPoints:30 Weight:10>", 30),
    ],
)
def test_the_maximum_is_read_from_the_title(place, system, title, maximum):
    column = column_in(place, system, title)
    assert column.maximum(column.rows[0]) == maximum


@pytest.mark.parametrize(
    "system, title",
    [
        ("blackboard", "Lab 2 [Total Pts: up to 10 Score] |4"),
        ("blackboard", "Lab 2 [Total Pts: 1,000 Score] |4"),
        ("blackboard", "Lab 2 [Total Pts: 10 Letter] |4"),
        ("blackboard", "Lab 2 |4"),
        ("brightspace", "Lab 2 Scheme Symbol"),
    ],
)
def test_a_column_without_a_readable_maximum_is_refused(place, system, title):
    assert "cannot be read" in error_of(column_in, place, system, title, title)


# --- Canvas's groups ---------------------------------------------------------


def test_canvas_gets_no_row_that_it_would_copy_to_a_teammate(term):
    grade(term, "red_4101_7001", roster=GROUPS)
    run(term, *EXPORT)
    assert exported(term) == {"ann": "100", "bob": "100"}

    term.write(f"{OUT}/overrides.csv", OVERRIDES + "bob,subtract,50%,,absent\n")
    output = run(term, *EXPORT)
    assert exported(term) == {} and "Canvas would copy the points" in output
    assert output.endswith("settle the withheld grades\n")

    grade(term, "amesann_4101_7001", "birchbob_4102_7001", roster=GROUPS)
    assert "Individually" not in run(term, *EXPORT)
    assert exported(term) == {"ann": "100", "bob": "50"}


def test_a_row_waits_for_a_teammate_whose_grade_is_not_exported(term):
    grade(term, "red_4101_7001", roster=GROUPS)
    run(term, *EXPORT, roster=ROSTER.replace("bob,A,", "bob,A,77"))
    assert exported(term) == {}


# --- failures ----------------------------------------------------------------


def files_to_upload(term):
    files = {}
    for path in term.top.glob("grades/*/export/*"):
        if path.suffix == ".csv":
            files[path] = path.read_bytes()
        elif path.suffix == ".zip":
            with zipfile.ZipFile(path) as archive:
                files[path] = {name: archive.read(name) for name in archive.namelist()}
    return files


def test_an_export_that_failed_at_any_file_can_be_repeated(term):
    """The export would ask about its file if the failed one had counted."""
    grade(term, "amesann_4101_7001")
    grade(term, "amesann_4101_7002", deadline="1-b")
    before, rename = term.place / "before", os.rename
    shutil.copytree(term.top, before)
    with mock.patch.object(os, "rename", wraps=rename) as renames:
        output = term.run("term", "export", "canvas")
    files = files_to_upload(term)
    targets = [str(call.args[1]) for call in renames.mock_calls]
    *others, first_record, last_record = targets
    assert first_record.endswith("a/journal.jsonl")
    assert last_record.endswith("b/journal.jsonl")

    for count in range(len(others) + 1):
        shutil.rmtree(term.top)
        shutil.copytree(before, term.top)
        outcomes = [mock.DEFAULT] * count + [OSError(errno.EIO, "failed")]
        with mock.patch.object(os, "rename", wraps=rename, side_effect=outcomes):
            with pytest.raises(OSError):
                term.run("term", "export", "canvas")
        assert term.run("term", "export", "canvas") == output, targets[count]
        assert files_to_upload(term) == files
