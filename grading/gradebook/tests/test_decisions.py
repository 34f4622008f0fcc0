"""Tests whom a row of overrides.csv changes, when a row is in doubt, and that each
printed remedy can be pasted."""
import itertools
import re
import shlex

import pytest

from grading.gradebook.reports import shown_grades
from grading.gradebook.tests.stored_term import CANVAS, StoredTerm, edition

OUT = "grades/lab1-a"
NEW = "who,action,points,test,reason"
TEAMS = """name,id,email,team
Ann Ames,901,ann@example.edu,red
Bob Birch,902,bob@example.edu,red
Cy Cole,903,cy@example.edu,
"""
ZERO, BONUS = "cy,set,0,,copied work", "*,add,2,,the lab was too long"
ON_TIME = "2020-10-24 10:00:00 -04:00"
WORKSHEET = (
    "Identifier,Full name,Email address,Status,Group,Grade,Maximum grade,"
    "Last modified (grade),Grade can be changed,Last modified (submission)\n"
    "Participant 1,Ann Ames,ann@example.edu,Submitted for grading,red,,100,-,Yes,"
    "2020-10-24 10:00\n"
    "Participant 2,Bob Birch,bob@example.edu,Submitted for grading,red,,100,-,No,"
    "2020-10-24 10:00\n"
)


class Course:
    """Deadline 1-a, which is worth 40 points."""

    def __init__(self, term):
        self.term, self.output = term, ""

    def run(self, *words, roster="", refused=False):
        option = ["--roster", self.term.write("../list.csv", roster)] if roster else []
        self.output = self.term.run(*words, *option, refused=refused)
        return " ".join(self.output.split())

    def grade(self, red="two", roster=TEAMS):
        """Ann hands in for the team red, which gets 30 points. Cy gets 10."""
        uploads = [
            (1, "Ann Ames", 901, ON_TIME, red),
            (2, "Cy Cole", 903, ON_TIME, "one"),
        ]
        self.run("1-a", self.term.download(uploads), roster=roster)

    def override(self, *lines):
        self.term.write(f"{OUT}/overrides.csv", "\n".join(lines) + "\n")

    def points(self):
        """Returns each student's points, in the roster's order; "?" if in doubt."""
        self.run("report", "1-a")
        grades = shown_grades.load(f"{self.term.top}/{OUT}").grades.values()
        return ["?" if grade.doubt else grade.points for grade in grades]

    def paste(self, **values):
        """Follows each printed instruction. values: for the words in capitals."""
        pattern = r"^(?:create (\S+) with.*|.*add to (\S+)|.*run):\n((?:    .*\n)+)"
        instructions = re.findall(pattern, self.output, re.MULTILINE)
        assert instructions
        for new_file, file, lines in instructions:
            for word, value in values.items():
                lines = lines.replace(word, value)
            if new_file or file:
                with open(new_file or file, "a", encoding="utf-8") as table:
                    table.write(lines)
            else:
                self.run(*shlex.split(lines)[1:])


@pytest.fixture
def course(scratch):
    with StoredTerm(scratch, "percent_a_day = 10") as term:
        term.skip_pages()
        yield Course(term)


# --- whom a row changes ------------------------------------------------------


@pytest.mark.parametrize(
    "rows, points",
    [
        ("Ann Ames,subtract,10,,r", ["20", "30", "10"]),
        ("bob,set,5,one,r", ["30", "35", "10"]),
        ("red,subtract,10,,r", ["20", "20", "10"]),
        ("team red,set,5,one,r", ["35", "35", "10"]),
        ("submission_1,add,1,,r", ["31", "31", "10"]),
        ("submission_1,excuse,,,r", ["excused", "excused", "10"]),
        ("902,excuse,,,r", ["30", "excused", "10"]),
        ("ann,subtract,10%,,r\nbob,subtract,10%,,R", ["27", "27", "10"]),
        ("red,add,1,,r\nsubmission_1,add,1,,r", ["32", "32", "10"]),
    ],
)
def test_a_row_changes_whom_it_names(course, rows, points):
    course.grade()
    course.override(NEW, rows)
    assert course.points() == points


def test_a_name_of_both_a_student_and_a_team_is_refused(course):
    course.grade(roster=TEAMS.replace("red", "Ann"))
    course.override(NEW, "ann,add,1,,r")
    error = course.run("report", "1-a", refused=True)
    assert 'write "Ann Ames" or "team ann"' in error


def test_the_first_half_of_two_addresses_is_refused(course):
    course.grade(roster=TEAMS.replace("cy@example.edu", "bob@example.net"))
    course.override(NEW, "bob,add,1,,r")
    assert "several students" in course.run("report", "1-a", refused=True)


def test_the_first_half_of_an_address_names_an_archive_and_a_student(course):
    course.grade()
    course.term.write("../mail/cy/app_wc.c", "one two")
    course.run("1-a", f"{course.term.place}/mail/cy")
    assert course.points() == ["30", "30", "40"]
    course.term.write(f"{OUT}/late.csv", "rule,value,student\ndays,1,bob")
    assert course.points() == ["27", "27", "40"]


def test_a_pasted_date_may_have_no_break_spaces(course):
    course.grade()
    time = "Oct\xa026 at\xa09:30\u202fam"
    course.term.write(f"{OUT}/late.csv", f"rule,value,student\nuploaded,{time},cy")
    assert course.points() == ["30", "30", "8"]


# --- rows in doubt -----------------------------------------------------------


@pytest.mark.parametrize("cause", ["corrected test", "points for everyone"])
def test_a_total_is_in_doubt_if_the_test_points_beneath_it_change(course, cause):
    course.grade()
    rows = [NEW, "cy,set,14,,regraded", "red,subtract,1,,slow"]
    course.override(*rows)
    if cause == "corrected test":
        course.term.draft = edition(15, 25)
        course.run("term", "correct", "1")
    else:
        course.override(*rows, "*,set,5,two,our fault")
    assert course.points()[2] == "?" != course.points()[0]
    assert "the test points were 10 and are 15" in course.run("explain", "cy")
    course.run("confirm", "1-a", "cy")
    assert course.points()[2] == "14"


@pytest.mark.parametrize("is_reported", [True, False])
@pytest.mark.parametrize("who", ["cy", "submission_2"])
@pytest.mark.parametrize("target", ["one", "part I"])
def test_points_for_a_test_or_part_are_in_doubt_if_it_earns_other_points(
    course, target, who, is_reported
):
    course.grade()
    course.override(NEW, f"{who},set,8,{target},a leak", "red,set,5,one,nearly right")
    if is_reported:
        assert course.points() == ["35", "35", "8"]
    course.term.draft = edition(15, 25)
    course.run("term", "correct", "1")
    assert course.points()[2] == "?"
    if is_reported:
        assert "maximum of 10" in course.run("explain", "ann"), "it still earns nothing"
    output = course.run("export", "1-a", "junit")
    assert "line 2: Cy Cole has 8 points with it, 15 without it" in output
    course.run("confirm", "1-a", "cy")
    assert course.points()[2] == "8"


def test_points_for_a_test_are_in_doubt_if_they_predate_the_works_author(course):
    course.grade(roster=TEAMS.replace("Cy Cole,903", "Cyrus Kohl,913"))
    course.override(NEW, "cy,set,8,one,a leak")
    course.term.draft = edition(15, 25)
    course.run("term", "correct", "1")
    course.run("export", "1-a", "junit")
    course.paste(STUDENT="cy")
    assert course.points()[2] == "?"


def test_partial_credit_is_in_doubt_once_the_test_passes(course):
    course.grade()
    course.override(NEW, "bob,set,5,one,nearly right")
    assert course.points() == ["30", "35", "10"]
    path = course.term.top / OUT / "students/lab1/submission_1.json"
    path.write_text(path.read_text().replace('"fail"', '"pass"'))
    assert course.points() == ["40", "?", "10"]
    assert "Bob Birch has 35 points with it, 40 without it" in course.run(
        "export", "1-a", "junit"
    )


def test_points_for_the_class_are_in_doubt_only_where_a_result_has_changed(course):
    course.grade(red="one")
    course.override(NEW, "*,set,5,one,our fault")
    assert course.points() == ["5", "5", "5"]
    later = 3, "Ann Ames", 901, ON_TIME.replace("10:00", "11:00"), "two"
    course.run("1-a", course.term.download([later]))
    assert course.points() == ["35", "35", "5"], "they hold for a new upload"
    course.term.draft = edition(15, 25)
    course.run("term", "correct", "1")
    assert "beneath it were 10 and are 15" in course.run("explain", "cy")
    assert "beneath" not in course.run("explain", "ann")
    course.run("confirm", "1-a", "cy")
    assert course.points() == ["30", "30", "5"]


@pytest.mark.parametrize("cause", ["edit", "announced edit"])
def test_a_printed_confirm_does_not_settle_a_later_doubt(course, cause):
    course.grade()
    rows = [NEW, "cy,set,14,,regraded"]
    course.override(*rows, "*,set,5,two,our fault")
    course.run("export", "1-a", "junit")
    assert "confirm 1-a 'Cy Cole'" in course.output
    course.override(*rows, "*,set,20,two,our fault")
    if cause == "announced edit":
        course.run("report", "1-a")
    refusal = course.run("confirm", "1-a", "Cy Cole", refused=True)
    assert "the test points were 10 and are 30" in refusal
    assert course.points()[2] == "?"
    course.run("confirm", "1-a", "Cy Cole")
    assert course.points()[2] == "14"


def test_confirm_does_not_settle_a_doubt_that_replaced_the_one_shown(course):
    course.grade()
    rows = [NEW, "cy,set,14,,regraded"]
    course.override(*rows, "*,set,5,two,our fault")
    assert course.points()[2] == "?"
    course.override(*rows, "*,set,20,two,our fault")
    assert "nothing is confirmed" in course.run("confirm", "1-a", "cy", refused=True)


def test_confirm_settles_a_doubt_whose_entry_has_only_moved(course):
    course.grade()
    course.override(NEW, "cy,set,14,,regraded", "*,set,5,two,our fault")
    course.run("export", "1-a", "junit")
    course.override(NEW, "*,set,5,two,our fault", "cy,set,14,,regraded")
    course.run("confirm", "1-a", "cy")
    assert course.points()[2] == "14"


def test_a_members_own_test_points_leave_the_teams_total_alone(course):
    course.grade()
    course.override(NEW, "red,set,33,,regraded", "bob,set,5,one,r")
    assert course.points() == ["33", "33", "10"]


# --- remedies ----------------------------------------------------------------


@pytest.mark.parametrize("header", [NEW, "reason;test;Points;who;action;by"])
def test_the_row_for_a_meaning_has_a_scale_if_the_lms_has_another(course, header):
    course.grade()
    rows = [{"who": "cy", "action": "set", "points": "2 of 10", "reason": "r"}]
    rows.append({"who": "cy", "action": "add", "points": "1 of 10", "reason": "r"})
    delimiter = ";" if ";" in header else ","
    titles = header.lower().split(delimiter)
    lines = [delimiter.join(row.get(title, "") for title in titles) for row in rows]
    course.override(header, *lines)
    gradebook = CANVAS + "    Points Possible,,,,10,,,\nCy Cole,3,903,s,,,,\n"
    course.run("export", "1-a", "canvas", roster=gradebook)
    course.output = re.sub(r"    .*\b8 of 40.*\n", "", course.output)
    course.paste()
    assert course.points()[-1] == "12"
    assert "1 row" in course.run("export", "1-a", "canvas", roster=gradebook)


def test_the_row_for_a_grade_that_moodle_overrides_takes_moodles_scale(course):
    course.term.write("../in/red_5_assignsubmission_file/app_wc.c", "two")
    course.run("1-a", f"{course.term.place}/in", roster=WORKSHEET)
    course.run("export", "1-a", "moodle")
    course.paste(GRADE="45")
    assert course.points() == ["30", "18"]


def test_the_row_for_unreadable_work_changes_the_whole_team(course):
    course.grade(red=None)
    course.run("export", "1-a", "junit")
    course.paste()
    assert course.points() == ["0", "0", "10"]


def test_the_row_for_a_part_without_results_settles_it(course):
    course.grade(red="killed")
    course.run("export", "1-a", "junit")
    course.paste(POINTS="25")
    assert course.points() == ["25", "25", "10"]


def test_the_row_for_an_unmatched_submission_names_its_author(course):
    course.grade(roster=TEAMS.replace("Cy Cole,903", "Cyrus Kohl,913"))
    course.run("export", "1-a", "junit")
    course.paste(STUDENT="cy")
    assert course.points() == ["30", "30", "10"]


def test_the_row_for_an_extension_takes_its_date(course):
    course.term.write("../in/red_5_assignsubmission_file/app_wc.c", "two")
    worksheet = WORKSHEET.replace("No", "Yes").replace("24 10:00", "25 09:59")
    status = "grading - Extension granted until: 27 October 2020"
    extended = worksheet.replace("grading", status)
    course.run("1-a", f"{course.term.place}/in", roster=extended)
    late = worksheet.replace("grading", "grading - 10 hours late")
    course.run("export", "1-a", "moodle", roster=late)
    course.output = course.output.partition("once a grade")[0]
    course.paste(DATE="2020-10-27")
    assert "due Tuesday, 27 October" in course.run("explain", "ann")
    assert course.points() == ["30", "30"]


def test_either_row_for_attempts_in_unknown_order_picks_one(course):
    uploads = {"a/cy/app_wc.c": "one", "a/Cy Cole/app_wc.c": "two"}
    for path, text in uploads.items():
        course.term.write(f"../{path}", text)
    course.run("1-a", f"{course.term.place}/a", roster=TEAMS)
    course.run("export", "1-a", "junit")
    assert "to pick one attempt" in course.output
    rows = re.findall(r"^    (attempt,.*)", course.output, re.MULTILINE)
    points = set()
    for row in rows:
        label = row.split(",")[1]
        course.term.write(
            f"{OUT}/late.csv", f"rule,value,student\n{row}\ndays,0,{label}"
        )
        points.add(course.points()[2])
    assert points == {"10", "30"}


# --- rows with several meanings ----------------------------------------------


def offered_rows(course):
    course.run("export", "1-a", "junit")
    lines = re.search(r"to choose one total.*\n((?:    .*\n)+)", course.output)[1]
    return [line.strip() for line in lines.splitlines()]


def answered(course, choice):
    """Returns the rows for Cy's zero, the bonus and the chosen answer."""
    course.grade()
    course.override(NEW, ZERO, BONUS)
    assert course.points() == ["32", "32", "?"]
    rows = [ZERO, BONUS, offered_rows(course)[choice]]
    course.override(NEW, *rows)
    course.points()
    return rows


@pytest.mark.parametrize("choice, points", [(0, "0"), (1, "2")])
def test_either_printed_row_settles_the_grade_in_any_order(course, choice, points):
    for rows in itertools.permutations(answered(course, choice)):
        course.override(NEW, *rows)
        assert course.points() == ["32", "32", points]


def test_the_printed_rows_have_the_reasons_and_the_form_of_the_file(course):
    course.grade()
    course.override(f"{NEW},by", "bob,set,0,,copied,ta", "*,add,2,,too long,ta")
    assert offered_rows(course) == [
        "bob@example.edu,set,0,,copied,",
        "bob@example.edu,set,2,,copied; too long,",
    ]


def test_a_total_that_was_not_offered_is_no_answer(course):
    course.grade()
    course.override(NEW, ZERO, BONUS)
    course.points()
    course.override(NEW, "cy,set,7,,appeal", BONUS)
    assert course.points()[2] == "?"
    course.override(NEW, "cy,set,9,,appeal and bonus", BONUS)
    assert course.points()[2] == "9"


def test_a_later_bonus_is_a_new_question(course):
    course.override(NEW, *answered(course, 1), "*,add,1,,another one")
    assert "may mean 2 or 3 points" in course.run("report", "1-a")


@pytest.mark.parametrize("change", ["the zero is lifted", "another late penalty"])
def test_an_answer_is_in_doubt_if_what_it_was_computed_from_changes(course, change):
    course.term.write(f"{OUT}/late.csv", "rule,value,student\ndays,1,cy")
    rows = answered(course, 1)
    if change == "the zero is lifted":
        course.override(NEW, *rows[1:])
    else:
        course.term.settle("percent_a_day = 20")
    assert course.points()[2] == "?"
    course.run("confirm", "1-a", "cy")
    assert course.points()[2] == "2"
