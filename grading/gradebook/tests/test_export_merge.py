"""Tests that an import changes only what the instructor means to change."""
import shutil

import pytest

from grading.gradebook.tests.small_canvas import OUT, Canvas
from grading.gradebook.tests.stored_term import StoredTerm

QUESTION = "did you import that file?"


@pytest.fixture
def graded(scratch):
    """s1 has 10 points, and s2 has 30. s3 has no work."""
    with StoredTerm(scratch) as term:
        canvas = Canvas(term, size=3)
        canvas.grade(s1="one", s2="two")
        yield canvas


@pytest.fixture
def imported(graded):
    graded.export_and_import()
    return graded


@pytest.fixture
def corrected(imported):
    """Canvas has the first export, and everyone has got 2 more points since."""
    imported.override("*,add,2,")
    return imported


# --- the rule ----------------------------------------------------------------


def test_a_cell_with_the_last_export_is_replaced(corrected):
    assert corrected.exported() == {"s1": 12, "s2": 32}


@pytest.mark.parametrize("cell, shown", [("35", "35"), ("", "nothing"), ("EX", "EX")])
def test_any_other_cell_is_listed_with_both_numbers(corrected, cell, shown):
    corrected.cells["s1"] = cell
    assert corrected.exported() == {"s2": 32}
    assert f"s1: {shown} in the LMS, 12 here (last export: 10)" in corrected.output
    assert "to settle the grades that differ" in corrected.run("report", "1-a")


def test_typed_points_that_equal_ours_do_not_become_ours(graded):
    graded.cells["s1"] = "10"
    assert graded.export_and_import() == {"s2": 30}
    graded.override("*,add,2,")
    assert graded.exported() == {"s2": 32}


def test_a_cell_that_had_another_grade_is_not_ours_again(imported):
    old = imported.gradebook()
    imported.cells["s1"] = "35"
    imported.exported()
    imported.override("*,add,2,")
    assert imported.exported(gradebook=old) == {"s2": 32}


def test_the_record_outlasts_the_export_directory(corrected):
    shutil.rmtree(corrected.term.top / OUT / "export")
    assert corrected.exported() == {"s1": 12, "s2": 32}


def test_the_record_follows_an_assignment_that_the_import_has_created(scratch):
    with StoredTerm(scratch) as term:
        canvas = Canvas(term)
        canvas.title = "Quiz (3)"
        upload = 1, "s1", "s1", "2020-10-20 12:00:00 Z", "one"
        canvas.run("1-a", term.download([upload]))
        canvas.export_and_import()
        canvas.title = [*term.rows(f"{OUT}/export/canvas.csv")[0]][-1] + " (8)"
        canvas.override("*,add,2,")
        assert canvas.exported() == {"s1": 12}


def test_points_of_a_withdrawn_download_are_taken_back(imported):
    imported.grade(s3="one two")
    imported.export_and_import()
    imported.term.run("withdraw", "1-a", "2")
    assert imported.exported() == {"s3": 0}


def test_a_withheld_students_exported_points_are_named(imported):
    imported.grade(s1="killed")
    assert imported.exported() == {}
    assert "may be wrong: s1 (10)\n" in imported.output


# --- the last file -----------------------------------------------------------


def test_a_copied_roster_does_not_pass_as_fresh(graded):
    old = graded.gradebook()
    graded.export_and_import()
    graded.cells["s1"] = "35"
    assert QUESTION in graded.refusal(gradebook=old)
    assert graded.exported() == {}
    assert "had newer grades" in graded.refusal("not-imported", gradebook=old)


def test_a_second_export_before_the_import_has_all_corrections(corrected):
    corrected.exported()
    corrected.override("*,add,2,", "s1,add,5,")
    assert QUESTION in corrected.refusal()
    assert corrected.paste("not-imported") == {"s1": 17, "s2": 32}


def test_not_imported_does_not_accept_a_roster_from_before_an_earlier_file(graded):
    old = graded.gradebook()
    graded.export_and_import()
    graded.override("*,add,2,")
    graded.exported()
    assert "had newer grades" in graded.refusal("not-imported", gradebook=old)


def test_the_question_names_each_file_that_its_answer_covers(graded):
    graded.totals()
    error = graded.run("term", "export", "canvas", refused=True)
    assert error.startswith("lab 1-a, total: ") and "any of these files" in error


def test_a_roster_that_shows_the_import_outweighs_the_answer(corrected):
    corrected.export_and_import()
    corrected.cells["s1"] = "10"
    assert corrected.exported("not-imported") == {}


def test_grades_that_were_all_typed_back_stay(corrected):
    corrected.exported()
    assert corrected.exported("imported") == corrected.exported() == {}
    assert "s1: 10 in the LMS, 12 here" in corrected.output


def test_a_changed_cell_alone_does_not_show_that_a_file_was_imported(imported):
    imported.override("s1,add,2,")
    imported.exported()
    imported.cells["s1"] = "9"
    assert imported.totals() == {"s2": 75}


# --- answers about students --------------------------------------------------


@pytest.fixture
def asked(corrected):
    corrected.cells |= {"s1": "0", "s2": "35"}
    assert corrected.exported() == {}
    return corrected


@pytest.mark.parametrize(
    "answers, rows",
    [
        (["replace=*"], {"s1": 12, "s2": 32}),
        (["keep=*"], {}),
        (["replace=*", "keep=s1"], {"s2": 32}),
        (["replace=s1", "keep=*"], {"s1": 12}),
    ],
)
def test_one_command_settles_some_or_all(asked, answers, rows):
    assert asked.export_and_import(*answers) == rows
    assert asked.exported() == {} and "in the LMS," not in asked.output
    assert "up to date" in asked.run("report", "1-a")


def test_a_kept_grade_counts_in_the_total_even_without_work(imported):
    imported.cells["s3"] = "20"
    assert "s3" not in imported.totals()
    assert imported.totals("not-imported", "keep=s3")["s3"] == 50


def test_answers_add_up_until_the_file_is_imported(asked):
    asked.paste("replace=STUDENT", "s1")
    assert asked.paste("replace=STUDENT", "s2") == {"s1": 12, "s2": 32}


def test_an_answer_holds_only_for_the_numbers_that_were_listed(asked):
    asked.cells["s1"] = "5"
    assert asked.export_and_import("replace=*") == {"s2": 32}
    asked.exported("keep=s1")
    asked.override("*,add,3,")
    assert asked.exported() == {"s2": 33} and "s1: 5 in the LMS" in asked.output


def test_an_answer_replaces_a_grade_only_once(asked):
    asked.export_and_import("replace=*")
    asked.cells["s1"] = "0"
    assert asked.exported() == {}


def test_only_a_name_replaces_a_grade_that_has_changed_only_in_the_lms(imported):
    imported.cells["s1"] = "35"
    assert imported.exported() == imported.exported("replace=*") == {}
    assert imported.totals() == {"s1": 87.5, "s2": 75}
    assert imported.exported("replace=s1") == {"s1": 10}


@pytest.mark.parametrize(
    "answers, complaint",
    [
        (["yes"], "--answer yes: expected imported, not-imported, keep=STUDENT"),
        (["keep="], "expected"),
        (["imported", "not-imported"], "contradicts"),
        (["keep=s1", "replace=1"], "contradicts"),
        (["keep=eve"], 'no student "eve"'),
        (["keep=s3"], 'does not ask about "s3"'),
    ],
)
def test_a_wrong_answer_is_refused_and_records_nothing(asked, answers, complaint):
    journal = asked.term.top / OUT / "journal.jsonl"
    before = journal.read_bytes()
    assert complaint in asked.refusal(*answers)
    assert journal.read_bytes() == before


# --- numbers and files -------------------------------------------------------


@pytest.mark.parametrize(
    "row, scale, points",
    [("set,9", 10, 9), ("set,9", 40, 2.25), ("add,1", 10, 8.5), ("subtract,2", 40, 7)],
)
def test_a_number_needs_its_scale_if_the_lms_has_another(graded, row, scale, points):
    graded.maximum = 10
    graded.override(f"s2,{row},")
    error = graded.refusal()
    assert "overrides.csv:2" in error and f'"{row[-1]} of {scale}"' in error
    graded.override(f"s2,{row} of {scale},")
    assert graded.exported()["s2"] == points


def test_a_zero_a_percentage_and_a_tests_points_need_no_scale(graded):
    graded.maximum = 10
    graded.override("s1,set,0,", "s2,set,10,one", "s2,subtract,50%,")
    assert graded.exported() == {"s1": 0, "s2": 5}


@pytest.mark.parametrize("has_report", [False, True])
@pytest.mark.parametrize(
    "name",
    [
        f"{OUT}/gradebook.csv",
        f"{OUT}/export/canvas.csv",
        f"{OUT}/pages/s1_1.html",
        "term.csv",
    ],
)
def test_an_edited_file_stops_the_export_and_is_kept(imported, name, has_report):
    imported.run("term", "table")
    path = imported.term.top / name
    edit = path.read_bytes().replace(b"10", b"35.25")
    path.write_bytes(edit)
    if has_report:
        imported.run("report", "1-a")
    error = imported.refusal()
    [kept] = imported.term.top.rglob("edited/*")
    assert f"{kept} has your edits" in error and kept.read_bytes() == edit
    kept.unlink()
    assert imported.exported() == {}


@pytest.mark.parametrize("name", ["s1/app_wc.c", "s1_1_70_app_wc.c"])
def test_missing_work_is_no_zero_before_a_download_of_the_class(scratch, name):
    with StoredTerm(scratch) as term:
        canvas = Canvas(term)
        term.write(f"../{name}", "one")
        canvas.run("1-a", f"{term.place}/{name.partition('/')[0]}")
        canvas.totals()
        assert "only single submissions" in canvas.output
        assert "give them 0" not in canvas.output
        canvas.grade(s1="one")
        canvas.totals("not-imported")
        assert "give them 0 in the LMS: s2" in canvas.output


def test_a_name_without_its_accented_letters_is_not_a_groups(scratch):
    with StoredTerm(scratch) as term:
        canvas = Canvas(term)
        gradebook = canvas.gradebook().replace("s1,1,", '"Müller, Eva",1,')
        term.write("../in/mllereva_1_70_app_wc.c", "one")
        canvas.run("1-a", f"{term.place}/in", gradebook=gradebook)
        assert canvas.exported(gradebook=gradebook) == {"Müller, Eva": 10}
