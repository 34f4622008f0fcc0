"""Tests both ways to charge for late work on Canvas: by its late policy, and by the
times in late.csv."""
import sys
from unittest import mock

import pytest

from grading.gradebook.tests.small_canvas import Canvas
from grading.gradebook.tests.stored_term import StoredTerm
from grading.support import terminal

LATE = "grades/lab1-a/late.csv"


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        yield stored


# --- Canvas charges ----------------------------------------------------------


@pytest.fixture
def deducted(term):
    """s1 has 40 points, and s2 has 32 after the deduction."""
    canvas = Canvas(term)
    canvas.grade(late=["s2"], s1="one two", s2="one two")
    assert canvas.export_and_import() == {"s1": 40, "s2": 40}
    return canvas


def test_a_deduction_needs_no_answer_while_the_points_stay(deducted):
    for _ in range(2):
        assert deducted.exported() == {}
        assert "s2: 32 in the LMS, 40 here" in deducted.output
        assert "--answer" not in deducted.output and "settle" not in deducted.output
    assert deducted.totals() == {"s1": 100, "s2": 80}


def test_a_correction_for_the_class_takes_one_more_command(deducted):
    deducted.override("*,subtract,2,")
    assert deducted.exported() == {"s1": 38}
    assert "s2: 32 in the LMS, 38 here (last export: 40; late)" in deducted.output
    deducted.take(deducted.paste("replace=STUDENT", "*"))
    assert deducted.cells == {"s1": "38.00", "s2": "30.00"}
    assert deducted.totals() == {"s1": 95, "s2": 75}


def test_a_typed_zero_stays_whether_or_not_the_work_was_late(deducted):
    deducted.cells = {"s1": "0.00", "s2": "0.00"}
    deducted.override("*,subtract,2,")
    assert deducted.exported() == deducted.totals() == {}
    assert deducted.totals("keep=*") == {"s1": 0, "s2": 0}


def test_a_total_that_is_set_is_not_deducted_again(deducted):
    deducted.override("s2,set,35 of 40,")
    assert deducted.exported() == deducted.exported("replace=*") == {}
    assert "remove their status Late" in deducted.output
    assert deducted.export_and_import("replace=s2") == {"s2": 35}
    assert deducted.totals() == {"s1": 100}, "the status is still there"
    assert "s2: 27 in the LMS, 35 here" in deducted.output
    deducted.cells["s2"] = "35.00"
    assert deducted.totals("not-imported") == {"s1": 100, "s2": 87.5}


def test_a_total_that_is_set_before_the_first_export_waits_too(term):
    canvas = Canvas(term)
    canvas.grade(late=["s1", "s2"], s1="one", s2="two")
    canvas.override("s1,set,0,", "s2,set,35,")
    assert canvas.exported() == {"s1": 0}


def test_a_total_that_is_set_does_not_inherit_a_row_that_was_not_imported(term):
    canvas = Canvas(term)
    canvas.grade(late=["s2"], s2="two")
    assert canvas.exported() == {"s2": 30}
    canvas.override("s2,set,30,")
    assert canvas.exported("not-imported") == {}
    assert canvas.exported("replace=s2") == canvas.exported("not-imported") != {}


def test_a_total_that_accepts_work_after_the_last_day_is_not_deducted(term):
    canvas = Canvas(term, "last_day = 0")
    canvas.grade(late=["s2"], s1="one", s2="two")
    canvas.override("s2,set,30,")
    assert canvas.exported() == {"s1": 10}


def test_a_total_that_copies_the_lms_needs_no_answer(deducted):
    deducted.override("s2,set,32,")
    assert deducted.totals() == {"s1": 100, "s2": 80}


def test_points_that_equal_what_a_deduction_has_left_are_not_taken_for_agreed(deducted):
    deducted.override("s2,subtract,8,")
    for answers in [], ["replace=s2"]:
        assert deducted.exported(*answers) == {}
        assert "would ignore their import" in deducted.output
    deducted.cells["s2"] = ""
    deducted.exported("imported")
    assert deducted.export_and_import("replace=s2") == {"s2": 32}


def test_the_total_waits_for_the_deduction(term):
    canvas = Canvas(term)
    canvas.grade(late=["s2"], s1="one two", s2="one two")
    assert canvas.totals() == {"s1": 100}
    canvas.take(canvas.rows())
    assert canvas.totals("not-imported") == {"s1": 100, "s2": 80}


def test_a_zero_for_missing_work_is_replaced_only_when_asked(term):
    canvas = Canvas(term)
    canvas.grade(s1="one")
    canvas.export_and_import()
    canvas.cells["s2"] = "0.00"
    canvas.grade(late=["s2"], s2="two")
    assert canvas.exported() == {}
    assert canvas.paste("replace=STUDENT", "s2") == {"s2": 30}


@pytest.mark.parametrize(
    "entry", ["due,2020-10-30", "days,0", "uploaded,2020-10-24 09:00", "free days,5"]
)
def test_an_entry_without_effect_is_refused(deducted, entry):
    deducted.term.write(LATE, f"rule,value,student\n{entry},s2\n")
    for error in deducted.refusal(), deducted.run("report", "1-a", refused=True):
        assert "late.csv:2: " in error and "enter it in the LMS" in error


def test_an_upload_time_may_still_order_several_attempts(deducted):
    deducted.grade(s2="one")
    deducted.term.write(LATE, "rule,value,student\nuploaded,2020-10-24 09:00,s2\n")
    assert "no effect" not in deducted.run("report", "1-a")


@pytest.mark.parametrize(
    "rules", ["free_days = 3", "grace_minutes = 5", "free_days = 3\nlast_day = 5"]
)
def test_a_setting_without_effect_is_refused(term, rules):
    Canvas(term, rules)
    for words in ("term", "check"), ("term", "handout", "1"):
        error = term.run(*words, refused=True)
        assert f"late.{rules.split()[0]} has no effect" in error


# --- the grader charges ------------------------------------------------------


def test_a_second_deduction_is_named_before_and_after_the_import(term):
    canvas = Canvas(term, "percent_a_day = 10")
    term.write(LATE, "rule,value,student\ndays,1,s2")
    canvas.grade(late=["s2"], s1="one", s2="one two")
    assert canvas.export_and_import() == {"s1": 10, "s2": 36}
    assert "turn off Canvas's late policy" in canvas.output
    assert canvas.totals() == {"s1": 25}
    assert "s2: 28 in the LMS, 36 here" in canvas.output
    assert canvas.exported("replace=*") == {"s2": 36}


@pytest.mark.parametrize(
    "before, encoding",
    [
        (None, "utf-8"),
        ("student;rule;value\ns1;due;2020-10-30", "utf-8-sig"),
        ("rule\tvalue\tstudent\r\n", "utf-16"),
    ],
)
def test_late_csv_gets_one_line_for_each_missing_time(term, before, encoding):
    canvas, path = Canvas(term, "percent_a_day = 10"), term.top / LATE
    if before:
        path.parent.mkdir(parents=True)
        path.write_bytes(before.encode(encoding))
    canvas.grade(late=["s2"], s1="one", s2="two")
    prefilled = path.read_bytes().decode(encoding)
    assert prefilled.startswith(before or "rule,value,student")
    assert canvas.exported() == {"s1": 10}
    assert path.read_bytes().decode(encoding) == prefilled
    *_, last = prefilled.splitlines()
    assert prefilled.count("uploaded") == 1 and "s2_2@" in last
    at = prefilled.index("uploaded") + len("uploaded,")
    path.write_bytes(f"{prefilled[:at]}Oct 26 at 9am{prefilled[at:]}".encode(encoding))
    assert canvas.exported("not-imported") == {"s1": 10, "s2": 24}


@pytest.mark.parametrize(
    "due, line, points",
    [
        ("2020-10-24", "uploaded,Oct 25 at 11:59pm", 36),
        ("2020-10-24", "uploaded,Oct 26 at 12am", 32),
        ("2020-10-24", "uploaded,Oct 26 at  9:30am", 32),
        ("2020-10-24", 'uploaded,"Oct 26, 2020 at 9am"', 32),
        ("2020-10-24", 'uploaded,"Mon, Oct 26 at 9am"', 32),
        ("2020-12-30", "uploaded,Jan 2 at 9am", 28),
        ("2020-10-24", "uploaded,Oct 27 at 6pm,s2\ndue,Oct 26 by 5pm", 32),
        ("2020-10-24", "uploaded,Oct 27 at 6pm,s2\ndue,Oct 26", 36),
        ("2020-11-01", "uploaded,11/2/2020 9:00", 36),
        ("2020-11-01", "uploaded,2/11/2020 9:00", 36),
        ("2020-11-01", "uploaded,11/5/2020 9:00,s2\ndue,11/3/2020", 32),
    ],
)
def test_dates_may_be_written_as_canvas_shows_them(term, due, line, points):
    canvas = Canvas(term, "percent_a_day = 10", due)
    canvas.grade(late=["s2"], s2="one two")
    term.write(LATE, f"rule,value,student\n{line},s2\n")
    assert canvas.exported() == {"s2": points}


def test_a_date_with_two_readings_near_the_due_date_is_refused(term):
    canvas = Canvas(term, "percent_a_day = 10", "2020-10-10")
    canvas.grade(late=["s2"], s2="one two")
    term.write(LATE, "rule,value,student\nuploaded,10/11/2020 9:00,s2\n")
    assert canvas.refusal().endswith("10 Nov 2020 09:00 or 11 Oct 2020 09:00")
    term.write(LATE, "rule,value,student\nuploaded,11 Oct 2020 09:00,s2\n")
    assert canvas.exported() == {"s2": 36}


# --- a large class -----------------------------------------------------------


def test_a_terminal_gets_counts_and_the_log_gets_the_names(term, monkeypatch):
    monkeypatch.setenv("COLUMNS", "100")
    monkeypatch.setattr(terminal, "sys", mock.Mock(wraps=sys))
    terminal.sys.stdout.isatty = lambda: True
    canvas = Canvas(term, "percent_a_day = 10", size=30)
    logins = list(canvas.cells)
    canvas.grade(late=logins[:10], **{login: f"one {login}" for login in logins})
    assert len(canvas.output.splitlines()) <= 24
    canvas.override("*,add,1,")
    canvas.exported()
    assert len(canvas.output.splitlines()) <= 24
    assert "points changed: 30 grades" in canvas.output
    log = (term.top / "grades/lab1-a/changes.log").read_text()
    assert log.count("10 to 11") == 30
