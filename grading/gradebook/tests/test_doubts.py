"""Tests that decisions and evidence withhold a grade that may be wrong, and that
each remedy releases it. tests/truth/ plays whole terms."""
import os
import re
import types
import zoneinfo
from datetime import datetime
from pathlib import Path
from unittest import mock

import pytest

from grading.commands import replay
from grading.commands.term import correction
from grading.formats import datetimes
from grading.gradebook.lists import worksheet
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.late_rules import LateRules
from grading.gradebook.tests.one_deadline import CLASS, HEADERS, Course
from grading.gradebook.tests.stored_term import Interruption, StoredTerm, edition
from grading.grader.intake import intake
from grading.grader.tests.builders import enrolled
from grading.support.storage import read_json
from handout.labs import TOP

TEAM = "name,id,team\nAnn Ames,1,red\nBob Birch,2,red\n"
WORKSHEET = (
    "Identifier,Full name,Status,Grade,Maximum grade,Last modified (submission),"
    "Last modified (grade)\n"
)
SUBMITTED = "Submitted for grading"
EXTENSION = f"{SUBMITTED} - Extension granted until: 29 October 2020, 11:59 PM"
ZONE = zoneinfo.ZoneInfo("America/New_York")


def status_at(time, due="2020-10-24 23:59"):
    if time <= due:
        return SUBMITTED
    late = datetime.fromisoformat(time).replace(tzinfo=ZONE).timestamp()
    late -= datetime.fromisoformat(due).replace(tzinfo=ZONE).timestamp()
    return f"{SUBMITTED} - {late // 86400:.0f} days {late // 3600 % 24:.0f} hours late"


def sheet(time, status=None):
    status = status or status_at(time)
    return WORKSHEET + f'Participant 7,Ann Ames,"{status}",,40,{time},-\n'


@pytest.fixture
def course(scratch):
    with StoredTerm(scratch, "percent_a_day = 10\nlast_day = 3") as term:
        yield Course(term)


# --- decisions ---------------------------------------------------------------


@pytest.mark.parametrize("change", ["extension", "course.toml"])
def test_days_are_in_doubt_after_the_due_date_changes(course, change):
    course.canvas(50, "one two", "_LATE")
    course.decide("late", "days,2,901")
    assert course.exported() == {"Ann": "32"}
    if change == "extension":
        course.decide("late", "days,2,901", "due,2020-10-25,901")
    else:
        course.term.settle("percent_a_day = 10", ("10-25", "10-31", "11-07"))
    assert course.exported() == {}
    assert (
        "late.csv:2 may be outdated, since the due date has moved from "
        "2020-10-24 23:59 to 2020-10-25 23:59"
    ) in course.output
    assert "confirmed for Ann Ames" in course.run("confirm", "1-a", "901")
    assert course.exported() == {"Ann": "32"}


def test_a_total_is_in_doubt_after_the_lateness_changes(course):
    course.moodle("one two", sheet("2020-10-26 12:00"))
    course.decide("overrides", "Ann Ames,set,30,,agreed")
    assert course.exported(sheet("2020-10-26 12:00", EXTENSION)) == {}
    assert "since the work was 2 days late and is on time" in course.output


def test_a_total_for_another_lateness_is_in_doubt_even_if_it_changes_nothing(course):
    course.moodle("two", sheet("2020-10-26 12:00"))
    course.decide("overrides", "Ann Ames,set,30,,37.5 less 20 %")
    assert course.exported(sheet("2020-10-26 12:00", EXTENSION)) == {}


def test_an_upload_time_survives_an_extension(course):
    course.canvas(50, "one two", "_LATE")
    course.decide("late", "uploaded,2020-10-26 09:00,901")
    assert course.exported() == {"Ann": "32"}
    course.decide("late", "uploaded,10/26/2020 9:00 AM,901", "due,2020-10-25,901")
    assert course.exported() == {"Ann": "36"}


def test_each_late_upload_has_its_own_days(course):
    course.canvas(50, "one", "_LATE")
    course.decide("late", "days,1,901")
    course.run("report", "1-a")
    course.canvas(51, "one two", "_LATE")
    assert course.exported() == {}
    course.decide("late", "days,1,901", "days,6,901")
    assert course.exported() == {"Ann": "9"}


def test_a_late_entry_that_arrives_with_a_new_upload_is_in_doubt(course):
    course.canvas(50, "one", "_LATE")
    course.decide("late", "uploaded,2020-10-25 09:00,901")
    course.canvas(51, "one two", "_LATE")
    assert course.exported() == {}
    course.run("confirm", "1-a", "Ann Ames")
    assert course.exported() == {"Ann": "36"}


def test_an_archive_graded_by_hand_can_get_its_own_time(course):
    course.canvas(50, "one two", "_LATE")
    course.decide("late", "days,6,901")
    course.run("report", "1-a")
    course.run("1-a", os.path.dirname(course.term.write("../901/app_wc.c", "one")))
    label = re.search(r"901@\w+", course.run("explain", "901"))[0]
    course.decide("late", "days,6,901", f"uploaded,2020-10-25 09:00,{label}")
    assert course.exported() == {"Ann": "9"}
    assert "handed in 2020-10-25 09:00" in course.run("explain", "901")


def test_a_time_is_in_doubt_once_canvas_no_longer_says_late(course):
    course.canvas(50, "one two", "_LATE")
    course.exported()
    course.decide("late", f"uploaded,2020-10-26 09:00,{course.label()}")
    assert course.exported() == {"Ann": "32"}
    course.canvas(50, "one two")
    assert course.exported() == {}


@pytest.mark.parametrize(
    "line, before, confirmed",
    [("901,set,0,,damaged", "0", "0"), ("901,set,6,one,nearly", "6", "36")],
)
def test_points_for_one_upload_do_not_cap_the_next(course, line, before, confirmed):
    course.canvas(50, "none")
    course.decide("overrides", line)
    assert course.exported() == {"Ann": before}
    course.canvas(51, "one two")
    assert course.exported() == {}
    assert re.search(r"since attempt \S+ counts instead of amesann_1@", course.output)
    course.decide("overrides", "902,comment,,,a new first line", line)
    assert course.exported() == {}, "saving the file again confirms nothing"
    course.run("confirm", "1-a", "*")
    assert course.exported() == {"Ann": confirmed}


@pytest.mark.parametrize(
    "file, line, edited",
    [
        ("overrides", "901,set,0,,damaged", "Ann Ames,set,0.00,,it was damaged"),
        ("late", "uploaded,2020-10-25 09:00,901", "uploaded,2020-10-25 09:00,Ann Ames"),
        ("late", "uploaded,2020-10-25 09:00:41,901", "uploaded,2020-10-25 09:00,901"),
        ("late", "uploaded,2020-10-25 09:00,901", "uploaded,2020-10-25 10:00,901"),
    ],
)
def test_an_edited_entry_does_not_apply_to_the_next_upload(course, file, line, edited):
    course.canvas(50, "none", "_LATE")
    course.decide(file, line)
    course.run("report", "1-a")
    course.canvas(51, "one two", "_LATE" if file == "late" else "")
    course.decide(file, edited)
    assert course.exported() == {}


def test_an_upload_time_must_be_whole_and_fit_the_late_mark(course):
    course.canvas(50, "one", "_LATE")
    for time, hint in ("2020-10-25", "09:05"), ("11/10/2020 9:00", "10 Nov 2020 09:00"):
        course.decide("late", f"uploaded,{time},901")
        assert hint in course.run("report", "1-a", refused=True)
    course.decide("late", "uploaded,2020-09-25 09:00,901")
    assert course.exported() == {}
    course.run("confirm", "1-a", "901")
    assert course.exported() == {"Ann": "10"}


def test_a_line_written_before_the_next_download_is_for_the_old_one(course):
    course.canvas(50, "none")
    course.decide("overrides", "901,set,0,,damaged")
    course.canvas(51, "one two")
    assert course.exported() == {}
    course.decide("overrides")
    assert course.exported() == {"Ann": "40"}


def test_a_penalty_and_a_line_without_effect_need_no_confirmation(course):
    course.canvas(50, "none")
    course.decide("overrides", "901,subtract,50%,,copied", "901,set,10,one,right")
    assert course.exported() == {"Ann": "5"}
    course.canvas(51, "one two")
    assert course.exported() == {"Ann": "20"}
    assert "not in doubt" in course.run("confirm", "1-a", "901", refused=True)


def test_a_pick_is_in_doubt_after_a_newer_upload(course):
    course.canvas(50, "one")
    label = re.search(r"amesann_1@\w+", course.run("explain", "901"))[0]
    course.decide("late", f"attempt,{label},901")
    assert course.exported() == {"Ann": "10"}
    course.canvas(51, "one two")
    assert course.exported() == {}
    course.run("confirm", "1-a", "901")
    assert course.exported() == {"Ann": "10"}


def test_manual_points_are_for_the_files_that_were_read(scratch):
    with StoredTerm(scratch, more="manual = {style = 5}\n") as term:
        course = Course(term)
        course.canvas(50, "one")
        course.decide("manual", "901,2")
        assert course.exported() == {"Ann": "12"}
        course.canvas(51, "one")
        assert course.exported() == {"Ann": "12"}
        course.canvas(52, "two")
        assert course.exported() == {}
        course.decide("manual", "901,4")
        assert course.exported() == {"Ann": "34"}


def test_an_earlier_release_did_not_record_what_a_line_was_for(course):
    course.canvas(50, "none")
    course.canvas(51, "one two")
    course.decide("overrides", "901,set,0,,damaged")
    course.term.remove_journal("grades/lab1-a")
    assert course.exported() == {}


def test_confirm_resolves_no_other_doubt(course):
    course.canvas(50, "one", "_LATE")
    assert "days late are unknown" in course.run("confirm", "1-a", "901", refused=True)
    assert "no entry" in course.run("confirm", "1-a", "*", refused=True)


def test_one_member_of_a_team_is_penalized_alone(course):
    course.canvas(50, "one two", listed=TEAM)
    course.decide(
        "overrides", "Bob Birch,subtract,50%,,did not help", "red,subtract,10%,,slow"
    )
    assert "Bob Birch 40 18" in course.run("report", "1-a")
    assert course.exported() == {"Ann": "36", "Bob": "18"}
    pages = sorted((course.term.top / "grades/lab1-a/pages").iterdir())
    assert sorted("did not help" in page.read_text() for page in pages) == [False, True]


def test_the_other_members_keep_their_rows_in_the_gradebook(course):
    course.canvas(50, "one two", listed=TEAM + "Cy Cole,3,red\n")
    course.decide("overrides", "Ann Ames,subtract,50%,,did not help")
    course.run("report", "1-a")
    assert course.term.points("a") == {
        "Ann Ames": "20",
        "Bob Birch": "40",
        "Cy Cole": "40",
    }


def test_a_personal_total_gives_a_teammate_without_work_nothing(course):
    course.canvas(50, "one", listed=TEAM.replace("1,red", "1,") + "Cy Cole,3,red\n")
    course.decide("overrides", "Bob Birch,set,12,,oral exam")
    listed = CLASS + "Cy Cole,3,903,s,,,,\n"
    assert course.exported(listed) == {"Ann": "10", "Bob": "12"}


def test_days_that_withhold_only_a_later_deadline_can_be_confirmed(scratch):
    with StoredTerm(scratch, "percent_a_day = 10\nfree_days = 2") as term:
        course = Course(term)
        course.canvas(50, "one", "_LATE")
        course.decide("late", "days,1,901")
        course.decide("overrides", "901,set,12,,agreed")
        late = [(1, "Ann Ames", 901, "2020-11-01 12:00:00 Z", "two")]
        course.run("1-b", term.download(late))
        course.decide("late", "days,1,901", "due,2020-10-25,901")
        assert course.exported(deadline="b") == {}
        course.run("confirm", "1-a", "901")
        assert course.exported(deadline="b") == {"Ann": "30"}


def test_a_later_deadline_names_each_doubt_that_confirm_settles(course):
    course.term.settle("percent_a_day = 10\nfree_days = 2")
    course.canvas(50, "one", "_LATE")
    course.decide("late", "uploaded,2020-10-25 09:00,901")
    course.decide("overrides", "901,set,5,one,agreed")
    late = [(1, "Ann Ames", 901, "2020-11-01 12:00:00 Z", "two")]
    course.run("1-b", course.term.download(late))
    course.canvas(51, "two", "_LATE")
    course.decide("late", "uploaded,2020-10-20 09:00,901")
    assert course.exported(deadline="b") == {}
    assert re.search(r"left out [^)]*has a time[^)]*may be outdated", course.output)


def test_a_time_that_withholds_only_a_later_deadline_can_be_confirmed(course):
    course.term.settle("percent_a_day = 10\nfree_days = 2")
    course.canvas(50, "one", "_LATE")
    course.decide("late", "uploaded,2020-10-20 09:00,901")
    course.run("report", "1-a")
    course.decide("overrides", "901,set,12,,agreed")
    late = [(1, "Ann Ames", 901, "2020-11-01 12:00:00 Z", "two")]
    course.run("1-b", course.term.download(late))
    assert course.exported() == {"Ann": "12"}
    assert course.exported(deadline="b") == {}
    course.run("confirm", "1-a", "901")
    assert course.exported(deadline="b") == {"Ann": "30"}


def test_a_line_about_a_team_does_not_go_to_one_with_a_similar_name(course):
    listed = "name,id,team\nAnn Ames,1,C\nBob Birch,2,C++\n"
    course.run(
        "1-a", course.download({"c_1_50_app_wc.c": "one"}), *course.roster(listed)
    )
    course.decide("overrides", "C++,subtract,1,,slow")
    assert "Bob Birch has handed in nothing" in course.run("report", "1-a")
    assert course.term.points("a")["Ann Ames"] == "10"


def test_a_group_that_is_not_listed_withholds_its_uploaders_grade(course):
    download = course.download({"red_1_50_app_wc.c": "one"})
    course.run("1-a", download, *course.roster(CLASS))
    assert course.exported() == {}
    course.decide("overrides", "red,subtract,4,,slow")
    course.run("report", "1-a", *course.roster(TEAM))
    assert course.exported() == {"Ann": "6", "Bob": "6"}


def test_uploads_under_one_groups_name_are_withheld_if_there_are_no_others(course):
    files = {"red_1_50_app_wc.c": "one", "red_2_51_app_wc.c": "two"}
    course.run("1-a", course.download(files), *course.roster(CLASS))
    assert course.exported() == {}


@pytest.mark.parametrize("with_list, exported", [(True, {"Ann": "10"}), (False, {})])
def test_a_match_by_name_lasts_only_if_a_list_came_with_it(course, with_list, exported):
    course.run("term", "table", *course.roster(CLASS))
    download = course.download({"7-1 - Ann Ames - Oct 20, 2020 900 AM/app_wc.c": "one"})
    course.run("1-a", download, *course.roster(CLASS if with_list else None))
    assert course.exported(CLASS + "Ann Ames,3,903,s,,,,\n") == exported


def test_a_line_about_namesakes_does_not_go_to_the_one_with_work(course):
    course.canvas(50, "one", listed=CLASS + "Ann Ames,3,903,s,,,,\n")
    course.decide("overrides", "Ann Ames,excuse,,,ill")
    assert "write an id" in course.run("report", "1-a", refused=True)


# --- evidence ----------------------------------------------------------------


def test_the_same_files_at_another_time_are_another_attempt(course):
    for passes, day in ("one two", "20"), ("none", "21"), ("one two", "25"):
        course.moodle(passes, sheet(f"2020-10-{day} 12:00"))
    assert course.exported(sheet("2020-10-25 12:00")) == {"Ann": "36"}


@pytest.mark.parametrize("day, points", [(25, "36"), (21, "10")])
def test_the_same_files_replace_an_archive_only_if_uploaded_later(course, day, points):
    course.term.set_clock(datetime(2020, 10, 22, 12).timestamp())
    course.moodle("one two", sheet("2020-10-20 12:00"))
    path = course.term.write("../Ann Ames/app_wc.c", "one")
    course.run("1-a", os.path.dirname(path))
    assert course.exported(sheet("2020-10-20 12:00")) == {"Ann": "10"}
    course.term.set_clock(datetime(2020, 10, 26, 12).timestamp())
    course.moodle("one two", sheet(f"2020-10-{day} 12:00"))
    assert course.exported(sheet(f"2020-10-{day} 12:00")) == {"Ann": points}


def test_earlier_files_without_a_worksheet_may_be_a_new_upload(course):
    course.moodle("one two", sheet("2020-10-20 12:00"))
    course.moodle("none", sheet("2020-10-21 12:00"))
    course.moodle("one two", None)
    assert course.exported(sheet("2020-10-21 12:00")) == {}
    assert "came again" in course.output
    course.moodle("none", sheet("2020-10-21 12:00"))
    assert course.exported(sheet("2020-10-21 12:00")) == {"Ann": "0"}


def test_a_personal_line_does_not_hide_the_teams_last_download(course):
    def worksheet(day):
        rows = [f"P {n},{name},,,40,2020-10-{day} 12:00,-,red" for n, name in members]
        return "\n".join([WORKSHEET.strip() + ",Group", *rows])

    def grade(name, text, listed):
        download = course.download({f"red_5_assignsubmission_file/{name}": text})
        course.run("1-a", download, *course.roster(listed))

    members = (7, "Ann Ames"), (8, "Bob Birch")
    grade("app_wc.c", "one", worksheet(20))
    grade("app_wc.c", "one", None)
    grade("lab1.zip", "damaged", worksheet(21))
    course.decide("overrides", "Ann Ames,subtract,1,,slow")
    assert course.exported(worksheet(21)) == {"Ann": "9", "Bob": "10"}


def grade_damaged(course, text, listed=None):
    files = {"Ann Ames_7_assignsubmission_file/lab1.zip": text}
    course.run("1-a", course.download(files), *course.roster(listed))


def test_unreadable_uploads_are_told_apart_by_their_bytes(course):
    untimed = sheet("-")
    grade_damaged(course, "damaged", untimed)
    course.decide("overrides", "Ann Ames,set,15,,read by hand")
    grade_damaged(course, "damaged")
    assert course.exported(untimed) == {"Ann": "15"}
    grade_damaged(course, "damaged in another way")
    assert course.exported(untimed) == {}


def test_an_unreadable_upload_that_was_stored_with_another_hash_is_in_doubt(course):
    listed = sheet("2020-10-20 12:00")
    with mock.patch.object(intake, "fingerprint", return_value="0" * 16):
        grade_damaged(course, "damaged", listed)
    course.decide("overrides", "Ann Ames,set,15,,read by hand")
    grade_damaged(course, "damaged", listed)
    assert course.exported(listed) == {}


def test_the_test_student_alone_does_not_make_a_deadline_graded(course):
    course.term.settle("percent_a_day = 10\nfree_days = 1")
    download = course.download({"studenttest_9_49_app_wc.c": "one"})
    course.run("1-a", download, *course.roster(CLASS))
    assert "no student's work" in course.run("export", "1-a", "canvas", refused=True)
    late = [(1, "Ann Ames", 901, "2020-11-01 12:00:00 Z", "two")]
    course.run("1-b", course.term.download(late))
    output = course.run("term", "export", "canvas")
    assert "lab 1-a is not" in output and "lab 1-a: grade it first" in output


def test_days_do_not_say_which_upload_came_last(course):
    fresh = sheet("2020-10-22 12:00")
    course.moodle("one", fresh)
    course.moodle("two", None)
    assert course.exported(fresh) == {}
    label = course.label()
    course.decide("late", f"days,0,{label}")
    assert course.exported(fresh) == {}
    course.decide("late", f"uploaded,2020-10-20 12:00,{label}")
    assert course.exported(fresh) == {"Ann": "10"}


def test_a_listed_upload_withholds_the_grade_until_it_is_graded(course):
    course.moodle("one", sheet("2020-10-20 12:00"))
    fresh = sheet("2020-10-22 12:00")
    assert course.exported(fresh) == {}
    assert "shows an upload that is not graded" in course.output
    course.moodle("two", fresh)
    assert course.exported(fresh) == {"Ann": "30"}
    assert course.exported(sheet("2020-11-20 12:00")) == {"Ann": "30"}, "too late"


def test_a_too_late_upload_matters_if_too_late_work_has_points(course):
    course.moodle("one", sheet("2020-11-10 12:00"))
    fresh = sheet("2020-11-20 12:00")
    assert course.exported(fresh) == {"Ann": "0"}
    course.decide("overrides", "Ann Ames,set,8,,accepted")
    assert course.exported(fresh) == {}
    course.moodle("two", fresh)
    assert course.exported(fresh) == {} and "may be outdated" in course.output


def test_a_student_in_doubt_is_named_although_the_worksheet_lacks_her(course):
    course.moodle("one", sheet("2020-10-20 12:00"))
    course.run("term", "table", *course.roster("name\nAnn Ames\nBea Bell\n"))
    download = course.download({"Bea Bell_8_assignsubmission_file/app_wc.c": "one"})
    course.term.run_interrupted(Interruption(0, is_kill=True), "1-a", download)
    assert "(not graded yet): Bea Bell" in course.run("export", "1-a", "moodle")


def test_a_strangers_work_may_be_of_a_student_whom_the_worksheet_lacks(course):
    course.moodle("one", sheet("2020-10-20 12:00"))
    course.run("term", "table", *course.roster("name\nAnn Ames\nBea Bell\n"))
    course.run("1-a", course.download({"red_8_assignsubmission_file/app_wc.c": "one"}))
    assert "no worksheet lists" in course.run("explain", "Bea Bell")


def test_a_listed_upload_that_is_gone_can_be_dismissed(course):
    course.moodle("one", sheet("2020-10-20 12:00"))
    course.exported(sheet("2020-10-22 12:00"))
    too_late = sheet("2020-11-20 12:00")
    course.moodle("two", too_late)
    assert course.exported(too_late) == {}
    assert "no entry" in course.run("confirm", "1-a", "*", refused=True)
    course.run("confirm", "1-a", "Ann Ames")
    assert course.exported(too_late) == {"Ann": "10"}


@pytest.mark.parametrize("with_download", [True, False])
def test_an_archive_has_no_upload_from_after_it_was_saved(course, with_download):
    fresh = sheet("2020-10-24 12:00")
    course.moodle("one", fresh if with_download else None, packed=True)
    assert course.exported(fresh) == {}


def test_files_that_were_downloaded_in_time_stay_on_time(course):
    course.moodle("one", None, packed=True)
    too_late = sheet("2020-11-20 12:00")
    course.moodle("one", too_late)
    assert course.exported(too_late) == {"Ann": "10"}


@pytest.mark.parametrize(
    "wrong, right",
    [("uploaded,2020-11-20 12:00", "uploaded,2020-10-23 12:00"), ("days,29", "days,1")],
)
def test_an_upload_cannot_be_later_than_its_download(course, wrong, right):
    course.term.settle("percent_a_day = 10\nlast_day = 3", ("10-22", "10-31", "11-07"))
    course.moodle("one", None, packed=True)
    too_late = sheet("2020-11-20 12:00", f"{SUBMITTED} - 28 days 13 hours late")
    course.moodle("one", too_late)
    assert course.exported(too_late) == {}
    label = course.label()
    for line, exported in (wrong, {}), (right, {"Ann": "9"}):
        course.decide("late", f"{line},{label}")
        assert course.exported(too_late) == exported


def test_a_request_for_a_time_excludes_the_draft_that_moodle_shows(course):
    course.moodle("one", None, packed=True)
    assert course.exported(sheet("2020-10-24 12:00", "Draft (not submitted)")) == {}
    assert "whose files were uploaded before 2020-10-23 20:40" in course.output


def test_an_anonymous_upload_cannot_have_the_time_of_its_repetition(course):
    course.term.set_clock(datetime(2020, 10, 25, 13, tzinfo=ZONE).timestamp())
    download = course.download({"Participant_7_assignsubmission_file/app_wc.c": "two"})
    course.run("1-a", download)
    course.term.set_clock(datetime(2020, 10, 26, 13, tzinfo=ZONE).timestamp())
    repeated = sheet("2020-10-26 12:00")
    course.moodle("two", repeated)
    assert course.exported(repeated) == {}
    label = course.label()
    course.decide("late", f"days,2,{label}")
    assert course.exported(repeated) == {}
    assert "whose files were uploaded before 2020-10-25 13:00" in course.output
    course.decide("late", f"days,1,{label}")
    assert course.exported(repeated) == {"Ann": "27"}


def test_a_line_that_waited_for_an_attempt_is_not_for_any_of_several(course):
    listed = CLASS + "Ann Ames,3,903,s,,,,\n"
    for day, passes in ("20", "none"), ("21", "one two"):
        files = {f"7-1 - Ann Ames - Oct {day}, 2020 900 AM/app_wc.c": passes}
        course.run("1-a", course.download(files), *course.roster(listed))
        course.decide("overrides", "901,set,6,one,nearly")
    course.term.write("grades/lab1-a/who.csv", "Ann_Ames_7,901")
    assert course.exported(listed) == {}
    assert "may be outdated" in course.output


def test_an_extension_in_the_worksheet_is_adopted(course):
    extended, revoked = sheet("2020-10-27 12:00", EXTENSION), sheet("2020-10-27 12:00")
    course.moodle("one two", extended)
    assert course.exported(extended) == {"Ann": "40"}
    assert course.exported(revoked) == {}
    assert "longer extension" in course.output
    course.run("confirm", "1-a", "Ann Ames")
    assert course.exported(revoked) == {"Ann": "28"}


def test_an_extension_that_is_not_understood_needs_a_line(course):
    extended = sheet(
        "2020-10-27 12:00", f"{SUBMITTED} - Extension granted until: 29. lokakuuta 2020"
    )
    course.moodle("one two", extended)
    assert course.exported(extended) == {}
    course.decide("late", "due,2020-10-29,Ann Ames")
    assert course.exported(extended) == {"Ann": "40"}


@pytest.mark.parametrize(
    "titles, cells",
    [
        ("Status", '"Abgegeben - Verlängert bis: Donnerstag, 29. Oktober 2020, 23:59"'),
        ("Status", '"已提交 - 延期到\uff1a2020年10月29日 星期四 23:59"'),
        ("Status,Allow submissions from,Due date,Cut-off date", "x,,{due},"),
        ("Status,Abgabebeginn,Fälligkeitsdatum,Letzte Abgabe", "x,,{due},"),
    ],
)
def test_extensions_in_other_languages_and_columns(place, titles, cells):
    ann = cells.format(due="2020-10-29 23:59")
    bob = cells.format(due="2020-10-24 23:59") if "{" in cells else "x"
    text = f"Identifier,Full name,{titles},Grade\nP 7,Ann,{ann},\nP 8,Bob,{bob},\n"
    (listed,) = enrolled(place, text).rosters
    rules = LateRules(due=datetimes.moment("2020-10-24 23:59"))
    ends = [
        worksheet.extension_end(t, None)
        for t in worksheet.extensions(listed, rules).values()
    ]
    assert [f"{end:%F %R}" for end in ends] == ["2020-10-29 23:59"]


@pytest.mark.parametrize("day, exported", [("10-22", {"Ann": "10"}), ("11-20", {})])
def test_gradescopes_history_matters_if_the_active_upload_is_too_late(
    course, day, exported
):
    time = f"2020-{day} 12:00:00 Z\n  :history:\n  - :created_at: 2020-10-20 12:00:00 Z"
    download = course.term.download([(1, "Ann Ames", 901, time, "one")])
    course.run("1-a", download, *course.roster(CLASS))
    assert course.exported() == exported


def with_history(course, number, day, *others):
    """Returns a Gradescope download. others: the days of Ann's other uploads."""
    history = "".join(f"\n  - :created_at: 2020-{one} 12:00:00 Z" for one in others)
    time = f"2020-{day} 12:00:00 Z" + (f"\n  :history:{history}" if others else "")
    return course.term.download([(number, "Ann Ames", 901, time, "one")])


@pytest.mark.parametrize("is_known", [False, True])
def test_the_history_in_an_interrupted_download_counts(course, is_known):
    course.run("1-a", with_history(course, 1, "10-20"), *course.roster(CLASS))
    if is_known:
        course.run("1-a", with_history(course, 3, "11-20"))
    download = with_history(course, 3, "11-20", "10-22", "10-20")
    course.term.run_interrupted(Interruption(0, is_kill=True), "1-a", download)
    assert course.exported() == {}
    course.run("1-a", with_history(course, 3, "11-20"))
    assert course.exported() == {}, "an older download takes no evidence away"


@pytest.mark.parametrize("then", ["a kill", "an older download"])
def test_a_download_without_the_late_mark_is_not_forgotten(course, then):
    course.canvas(50, "one two", "_LATE")
    course.decide("late", "uploaded,2020-10-26 09:00,901")
    assert course.exported() == {"Ann": "32"}
    if then == "a kill":
        download = course.download({"amesann_1_50_app_wc.c": "one two"})
        course.term.run_interrupted(Interruption(0, is_kill=True), "1-a", download)
    else:
        course.canvas(50, "one two")
        course.canvas(50, "one two", "_LATE")
    assert course.exported() == {}
    course.run("confirm", "1-a", "901")
    assert course.exported() == {"Ann": "32"}


@pytest.mark.parametrize("lateness", ["00:00:00", "08:01:00"])
def test_scores_with_too_little_lateness_imply_an_extension(course, lateness):
    time = "2020-10-26 12:00:00 +0000"
    scores = (
        f"Name,SID,Submission Time,Lateness (H:M:S)\nAnn Ames,901,{time},{lateness}"
    )
    download = course.term.download([(1, "Ann Ames", 901, time, "one two")])
    course.run("1-a", download, *course.roster(scores))
    course.decide("overrides", "901,set,35,,late")
    assert course.exported() == {}
    course.decide("overrides")
    course.decide("late", "due,2020-10-26,901")
    assert course.exported() == {"Ann": "40"}


def test_no_lateness_within_the_grace_minutes_implies_an_extension(scratch):
    with StoredTerm(scratch, "percent_a_day = 10\ngrace_minutes = 5") as term:
        course, time = Course(term), "2020-10-25 04:01:00 +0000"
        scores = (
            f"Name,SID,Submission Time,Lateness (H:M:S)\nAnn Ames,901,{time},0:00:00"
        )
        first = term.download([(1, "Ann Ames", 901, time, "one two")])
        course.run("1-a", first, *course.roster(scores))
        assert course.exported() == {"Ann": "40"}
        late = [(2, "Ann Ames", 901, "2020-10-26 12:00:00 +0000", "one two")]
        course.run("1-a", term.download(late))
        assert course.exported() == {}
        course.decide("late", "due,2020-10-26,901")
        assert course.exported() == {"Ann": "40"}


def test_free_days_wait_for_an_earlier_deadline(scratch):
    with StoredTerm(scratch, "percent_a_day = 10\nfree_days = 1") as term:
        course = Course(term)
        late = [(1, "Ann Ames", 901, "2020-11-01 12:00:00 Z", "two")]
        course.run("1-b", term.download(late), *course.roster(CLASS))
        assert course.exported(deadline="b") == {}
        assert "depend on lab 1-a: grade it first" in course.output
        course.canvas(50, "one")
        assert course.exported(deadline="b") == {"Ann": "30"}


def test_one_confirmation_covers_only_its_own_download_without_times(course):
    files = {"Ann Ames/app_wc.c": "two", "Bob Birch/app_wc.c": "one"}
    course.run("1-a", course.download(files), *course.roster(CLASS))
    assert course.exported() == {}
    course.decide("late", "days,1,Bob Birch")
    course.run("confirm", "1-a", "Ann Ames")
    assert course.exported() == {"Ann": "30", "Bob": "9"}
    with_cy = CLASS + "Cy Cole,3,903,s,,,,\n"
    download = course.download(files | {"Cy Cole/app_wc.c": "one"})
    course.run("1-a", download, *course.roster(with_cy))
    assert course.exported(with_cy) == {"Ann": "30", "Bob": "9"}
    assert "`confirm` one student): Cy Cole" in course.output


def test_work_that_is_confirmed_as_on_time_does_not_wait_for_free_days(scratch):
    with StoredTerm(scratch, "percent_a_day = 10\nfree_days = 1") as term:
        course = Course(term)
        download = course.download({"Ann Ames/app_wc.c": "two"})
        course.run("1-b", download, *course.roster(CLASS))
        course.run("confirm", "1-b", "Ann Ames")
        assert course.exported(deadline="b") == {"Ann": "30"}
        term.write("grades/lab1-b/late.csv", f"{HEADERS['late']}\ndays,1,901")
        assert course.exported(deadline="b") == {}
        assert "depend on lab 1-a" in course.output


@pytest.mark.parametrize("day, exported", [(24, {"Ann": "30"}), (25, {})])
def test_missing_points_hold_up_free_days_only_if_the_work_is_late(
    scratch, day, exported
):
    """The first upload counts, and earns nothing unless its style does."""
    rules = "percent_a_day = 10\nfree_days = 1\nlast_day = 1"
    with StoredTerm(scratch, rules, more="manual = {style = 5}\n") as term:
        course = Course(term)
        for number, when in enumerate([day, 28], 1):
            upload = (number, "Ann Ames", 901, f"2020-10-{when} 12:00:00 Z", "none")
            course.run("1-a", term.download([upload]), *course.roster(CLASS))
        late = [(3, "Ann Ames", 901, "2020-11-01 12:00:00 Z", "two")]
        course.run("1-b", term.download(late))
        assert course.exported(deadline="b") == exported


def test_free_days_wait_while_a_late_attempt_may_become_the_best(scratch):
    rules = 'percent_a_day = 10\nfree_days = 1\nattempt = "best"'
    with StoredTerm(scratch, rules, more="manual = {style = 5}\n") as term:
        course = Course(term)
        for number, (day, text) in enumerate([(24, "killed"), (25, "two")], 1):
            upload = (number, "Ann Ames", 901, f"2020-10-{day} 12:00:00 Z", text)
            course.run("1-a", term.download([upload]), *course.roster(CLASS))
        term.write("grades/lab1-a/manual.csv", "student,style (5)\n901,5\n")
        late = [(3, "Ann Ames", 901, "2020-11-01 12:00:00 Z", "two")]
        course.run("1-b", term.download(late))
        assert course.exported(deadline="b") == {}


def test_late_work_without_a_time_asks_for_the_time_first(scratch):
    with StoredTerm(scratch, "percent_a_day = 10\nfree_days = 1") as term:
        course = Course(term)
        download = course.download({"amesann_LATE_1_50_app_wc.c": "two"})
        course.run("1-b", download, *course.roster(CLASS))
        assert course.exported(deadline="b") == {}
        assert "days late are unknown" in course.output


# --- contradictions ----------------------------------------------------------


@pytest.mark.parametrize(
    "listed",
    [
        sheet("2020-10-20 12:00", f"{SUBMITTED} - Suspected of copying"),
        sheet("2020-10-20 12:00,Kyllä").replace(
            "(submission)", "(submission),Grade can be changed"
        ),
    ],
    ids=["status", "lock"],
)
def test_a_word_that_is_not_understood_withholds_the_grade(course, listed):
    course.moodle("one", listed)
    assert course.exported(listed) == {}
    assert "is not understood" in course.output
    course.run("confirm", "1-a", "Ann Ames")
    assert course.exported(listed) == {"Ann": "10"}


@pytest.mark.parametrize("titles", ["Status,Lateness (H:M:S)", "Late,Section"])
def test_an_unknown_word_in_another_lms_roster_withholds_the_grade(course, titles):
    course.canvas(50, "one", listed=f"Name,SID,{titles}\nAnn Ames,1,Queued,0:00:00")
    assert 'the status "Queued" is not understood' in course.output


def sheet_with_due_date(due):
    listed = sheet("2020-10-20 12:00").replace("Status", "Status,Due date")
    return listed.replace('",', f'",2020-{due},')


def test_the_worksheets_due_date_shows_its_time_zone(course):
    course.moodle("one", sheet_with_due_date("10-24 23:59"))
    shifted = course.roster(sheet_with_due_date("10-25 05:59"))
    error = course.run("report", "1-a", *shifted, refused=True)
    assert '23:59 EDT, since its due date is "2020-10-25 05:59"' in error
    assert course.exported(sheet_with_due_date("10-24 23:59")) == {"Ann": "10"}


def test_an_edited_copy_of_the_worksheet_is_checked_too(course):
    course.moodle("one", sheet_with_due_date("10-24 23:59"))
    course.term.write("grades/lab1-a/roster.csv", sheet_with_due_date("10-25 05:59"))
    before = course.term.files()
    assert "roster.csv does not fit" in course.run("report", "1-a", refused=True)
    assert course.term.files() == before


def test_a_stored_worksheet_is_checked_once_when_lateness_gets_a_price(course):
    course.term.settle("")
    on_time = sheet("2020-10-25 12:00", SUBMITTED)
    course.moodle("two", on_time)
    course.term.settle("percent_a_day = 10")
    assert "does not fit the due date" in course.run("report", "1-a")
    course.term.settle("percent_a_day = 10", ("10-25", "10-31", "11-07"))
    assert "does not fit the due date" in course.run("explain", "Ann Ames")
    assert course.exported(on_time) == {"Ann": "30"}


def test_a_worksheet_that_has_passed_outlasts_an_earlier_due_date(course):
    course.moodle("two", sheet("2020-10-24 12:00"))
    course.term.settle("percent_a_day = 10", ("10-23", "10-31", "11-07"))
    course.run("report", "1-a")
    assert course.term.points("a") == {"Ann Ames": "27"}


def test_a_groups_number_is_not_that_of_an_anonymous_participant(course):
    course.run("1-a", course.download({"red_8_assignsubmission_file/app_wc.c": "one"}))
    anonymous = (
        "Identifier,Status,Group,Grade,Maximum grade,Last modified (grade)\n"
        f"Participant 7,{SUBMITTED},red,,40,-\n"
        "Participant 8,No submission,blue,,40,-\n"
    )
    course.term.settle("")
    course.run("export", "1-a", "moodle", *course.roster(anonymous))
    (row,) = course.term.rows("grades/lab1-a/export/moodle.csv")
    assert row["Identifier"] == "Participant 7"


def test_an_upload_time_after_the_grading_is_in_doubt(course):
    course.canvas(50, "one", "_LATE")
    course.decide("late", "uploaded,2999-10-25 09:00,901")
    assert course.exported() == {}
    assert "late.csv:2 has a time after the download" in course.output
    course.decide("late", "uploaded,2020-10-25 09:00,901")
    assert course.exported() == {"Ann": "9"}


@pytest.mark.parametrize(
    "remedy, exported",
    [("report", {"Ann": "40", "Bob": "10"}), ("confirm", {"Ann": "10", "Bob": "10"})],
)
def test_personal_uploads_contradict_the_terms_teams(course, remedy, exported):
    course.run("term", "table", *course.roster(TEAM))
    files = {"amesann_1_50_app_wc.c": "one two", "birchbob_2_51_app_wc.c": "one"}
    course.run("1-a", course.download(files))
    assert course.exported() == {}
    assert "have handed in under their own names" in course.output
    course.run(
        remedy, "1-a", *(course.roster(CLASS) if remedy == "report" else ["901"])
    )
    assert course.exported() == exported


@pytest.mark.parametrize("names", [["red_1_50"], ["amesann_1_50", "birchbob_2_50"]])
def test_a_groups_upload_fits_the_terms_teams(course, names):
    course.run("term", "table", *course.roster(TEAM))
    course.run("1-a", course.download({f"{name}_app_wc.c": "one" for name in names}))
    course.run("report", "1-a", *course.roster(CLASS))
    assert course.exported() == {"Ann": "10", "Bob": "10"}


def test_points_without_work_do_not_reach_a_teammate_of_the_last_lab(course):
    course.run("term", "table", *course.roster(TEAM + "Cy Cole,3,\n"))
    course.run("1-a", course.download({"colecy_3_50_app_wc.c": "one"}))
    course.decide("overrides", "red,set,12,,oral exam")
    listed = CLASS + "Cy Cole,3,903,s,,,,\n"
    assert course.exported(listed) == {"Cy": "10"}
    assert "none has handed in work" in course.output
    course.decide("overrides", "1,set,12,,oral exam")
    assert course.exported(listed) == {"Ann": "12", "Cy": "10"}


def test_all_of_a_students_doubts_are_shown_at_once(course):
    course.canvas(50, "none")
    course.decide("overrides", "901,set,6,one,nearly")
    course.run("report", "1-a")
    course.canvas(51, "two", "_LATE")
    assert course.exported() == {}
    assert "days late are unknown" in course.output
    assert "may be outdated" in course.output


# --- teammates ---------------------------------------------------------------


def test_manual_points_may_differ_within_a_team(scratch):
    with StoredTerm(scratch, more="manual = {oral = 5}\n") as term:
        course, listed = Course(term), CLASS + "Cy Cole,3,903,s,,,,\n"
        course.canvas(50, "one", listed=TEAM + "Cy Cole,3,red\n")
        rows = term.rows("grades/lab1-a/manual.csv")
        assert [row["student"] for row in rows] == ["Ann Ames", "Bob Birch", "Cy Cole"]

        def exported(*lines):
            term.write("grades/lab1-a/manual.csv", "\n".join(["student,oral", *lines]))
            return course.exported(listed)

        assert exported("1,5") == {"Ann": "15", "Bob": "15", "Cy": "15"}
        assert "Individually" not in course.output
        assert exported("1,5", "2,1", "3,") == {"Ann": "15", "Bob": "11"}
        assert "Individually" in course.output
        assert exported("1,5", "2,1") == {"Ann": "15", "Bob": "11"}
        assert "have different points): Cy Cole" in course.output
        assert exported("1,5", "2,1", "3,5") == {"Ann": "15", "Bob": "11", "Cy": "15"}


@pytest.mark.parametrize("name", ["Bob Birch", "902", "birchbob_2", "blue"])
def test_commands_take_the_names_that_files_take(course, name):
    listed = "name,id,sid,team\nAnn Ames,1,901,red\nBob Birch,2,902,blue\n"
    files = {"amesann_1_50_app_wc.c": "one", "birchbob_2_51_app_wc.c": "two"}
    course.run("1-a", course.download(files), *course.roster(listed), "--skip", name)
    assert course.exported() == {"Ann": "10"}
    course.run("1-a", course.download(files))
    out = f"{course.term.top}/grades/lab1-a"
    assert replay.find_grading_dir(name, "one", os.path.dirname(out)) == out
    names = replay.submissions_of(out, read_json(f"{out}/results.json"), name)
    assert names == ["birchbob_2"]
    options = types.SimpleNamespace(memory=name, search=None)
    settings = term_settings.read(course.term.top)
    chosen = correction.select_for_checks(settings, course.term.edition, options)
    assert chosen == {"memory": {"birchbob_2"}}


# --- pages -------------------------------------------------------------------


def pages(course):
    """Returns the index and Ann's page."""
    course.run("report", "1-a")
    out = course.term.top / "grades/lab1-a"
    return [(out / path).read_text() for path in ("index.html", "pages/amesann_1.html")]


def test_the_index_marks_points_in_doubt(course):
    course.canvas(50, "one", "_LATE")
    index, _ = pages(course)
    assert ">10?<" in index and ">25?<" in index and "are in doubt" in index
    assert "Days late are unknown" in index and "unknown number" not in index
    course.decide("late", "days,1,901")
    index, _ = pages(course)
    assert ">9<" in index and "?<" not in index and "are in doubt" not in index


def test_work_within_an_extension_is_not_called_late(course):
    course.canvas(50, "one", "_LATE")
    course.decide("late", "uploaded,2020-10-26 09:00,901")
    index, page = pages(course)
    assert ">late<" in index and ", late" in page
    assert "(late policy)" in page and "course.toml" not in page
    course.decide("late", "uploaded,2020-10-26 09:00,901", "due,2020-10-26,901")
    index, page = pages(course)
    assert ">late<" not in index and ", late" not in page


# --- the manual --------------------------------------------------------------


def manuals_class(course):
    """Grades the manual's example. Returns its text and its class list."""
    page = Path(TOP, "docs/teach/grading.md").read_text()
    settings = (course.term.top / "course.toml").read_text()
    course.term.write("course.toml", settings.replace("2020-10-24", "2020-10-05"))
    course.term.edition = course.term.draft = edition(5, 15)
    listed = CLASS + "Cy Cole,3,903,s,,,,\nDee Dunn,4,904,s,,,,\n"
    names = "amesann_1_50", "birchbob_LATE_2_51", "colecy_3_52"
    download = course.download({f"{name}_app_wc.c": "one two" for name in names})
    course.run("1-a", download, *course.roster(listed))
    return page.split("## Late work on Canvas")[1].split("\n## ")[0], listed


def test_the_manuals_late_work_gives_the_points_that_it_shows(course):
    course.term.settle("")
    example, listed = manuals_class(course)
    shown = dict(re.findall(r"^\| (\w+) \w+ \| (\d+) \|", example, re.MULTILINE))
    assert course.exported(listed) == shown == {"Ann": "20", "Bob": "20", "Cy": "20"}
    assert not (course.term.top / "grades/lab1-a/late.csv").exists()


def test_the_manuals_upload_time_is_two_days_late(course):
    example, listed = manuals_class(course)
    assert course.exported(listed) == {"Ann": "20", "Cy": "20"}
    time = re.search(r"^    uploaded,(.*),birchbob_", example, re.MULTILINE)[1]
    course.decide("late", f"uploaded,{time},{course.label()}")
    assert course.exported(listed) == {"Ann": "20", "Bob": "16", "Cy": "20"}
