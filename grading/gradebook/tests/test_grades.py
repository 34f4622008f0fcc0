"""Tests single rules about doubts, identity, course systems, assistants, and terms of
earlier releases. tests/truth/ plays whole terms."""
import itertools
import os
import shutil

import pytest

from grading.gradebook.records import grading_dir
from grading.gradebook.reports import shown_grades
from grading.gradebook.tests.stored_term import (
    CANVAS,
    NOT_IMPORTED,
    StoredTerm,
    edition,
)
from grading.grader.tests.builders import enrolled
from grading.support import workbench

LATE = "rule,value,student\n"
OVERRIDES = "who,action,points,test,reason\n"
CLASS = CANVAS + "Ann Ames,1,901,s,,,,\nBob Birch,2,902,s,,,,\n"
TEAM = "name,id,team\nAnn Ames,901,red\nBob Birch,902,red\n"
ON_TIME = "2020-10-20 12:00:00 Z"
ANN, BOB = (1, "Ann Ames", 901), (2, "Bob Birch", 902)
RELEASED = "grading/gradebook/tests/data/term-442a6d0c"


@pytest.fixture
def term(scratch):
    with StoredTerm(
        scratch, "percent_a_day = 10\nfree_days = 1\nlast_day = 3"
    ) as found:
        yield found


def hand_in(term, deadline, files, listed=None):
    workbench.remove(f"{term.place}/in")
    for path, text in files.items():
        term.write(f"../in/{path}", text)
    return term.run(
        f"1-{deadline}",
        f"{term.place}/in",
        *(["--roster", term.write("../list.csv", listed)] if listed else []),
    )


def exported(term, place="."):
    return {
        row["Student"]: [*row.values()][-1]
        for row in term.rows(f"{place}/export/canvas.csv")[1:]
    }


def export(term, listed=CLASS):
    roster = term.write("../list.csv", listed)
    return term.run("term", "export", "canvas", "--roster", roster, NOT_IMPORTED)


def grade_all(term):
    """Ann is perfect; Bob only has the last deadline."""
    for name, authors in ("a", [ANN]), ("b", [ANN]), ("c", [ANN, BOB]):
        term.run(
            f"1-{name}",
            term.download([(*who, ON_TIME, f"one two {name}") for who in authors]),
            "--roster",
            term.write("../l.csv", CLASS),
        )


def test_a_team_has_its_longest_extension(term):
    term.write(
        "grades/lab1-a/late.csv", LATE + "due,2020-10-28,901\ndue,2020-10-20,902\n"
    )
    assert "late.csv:3: this extension ends before" in term.run(
        "1-a",
        term.download([(*BOB, "2020-10-29 03:59:59 Z", "two")]),
        "--roster",
        term.write("../list.csv", TEAM),
    )
    assert "1 before, 0 spent\n  grade: 30" in term.run("explain", "902")


@pytest.mark.parametrize("day, passes", [("10-25", "none"), ("10-30", "one")])
def test_work_that_earns_nothing_spends_no_free_day(term, day, passes):
    for name, day, passes in ("a", day, passes), ("b", "11-01", "one"):
        term.run(f"1-{name}", term.download([(*ANN, f"2020-{day} 12:00:00 Z", passes)]))
    assert [term.points(name)["Ann Ames"] for name in "ab"] == ["0", "10"]


def test_unknown_days_withhold_what_depends_on_them(term):
    hand_in(
        term,
        "a",
        {"amesann_LATE_1_50_app_wc.c": "one", "birchbob_2_51_app_wc.c": "one"},
        CLASS,
    )
    term.run("1-b", term.download([(*ANN, "2020-11-01 12:00:00 Z", "two")]))
    said = export(term)
    assert "(days late are unknown: enter the upload's time in late.csv): Ann" in said
    assert "late days depend on lab 1-a of Ann Ames" in said
    assert exported(term, "grades/lab1-a") == {"Bob Birch": "10"}
    assert exported(term, "grades/lab1-b") == {}
    term.write("grades/lab1-a/late.csv", LATE + "days,1,901\n")
    assert "lab 1-b: points changed: Ann Ames 30 to 27" in export(term)
    assert exported(term, "grades/lab1-b") == {"Ann Ames": "27"}


def test_the_total_waits_for_what_the_course_system_knows(term):
    grade_all(term)
    listed = CLASS.replace("902,s,,", "902,s,EX,")
    assert "(lab 1-a: the LMS has another grade" in export(term, listed)
    assert exported(term) == {"Ann Ames": "100"}
    term.write("grades/lab1-a/overrides.csv", OVERRIDES + "902,excuse,,,ill\n")
    term.write("grades/lab1-b/late.csv", LATE + "due,2999-01-01,902\n")
    assert "the extension has not ended): Bob" in export(term, listed)
    term.write("grades/lab1-b/late.csv", LATE)
    export(term, listed)
    assert exported(term)["Bob Birch"] == "60"
    assert "(2 x 0/40 + 3 x 40/40) / 5 = 60 %" in term.run("explain", "902")


def test_a_correction_names_what_it_leaves_stale(term):
    grade_all(term)
    export(term)
    term.write("grades/lab1-a/overrides.csv", OVERRIDES + "901,set,40,,full\n")
    term.write("site/index.html", "")
    before, term.draft = term.files(), edition(5)
    assert "40 points for a lab worth 35" in term.run(
        "term", "correct", "1", refused=True
    )
    assert term.files() == before and term.edition != term.draft
    term.draft = edition(30)
    said = term.run("term", "correct", "1")
    for text in (
        "site is out of date",
        "Ann Ames 40 of 40 to 40 of 60",
        "export 1-b canvas",
        "total: points changed: Ann Ames 100",
    ):
        assert text in said
    assert "40 of 60" in (term.top / "grades/lab1-a/changes.log").read_text()


@pytest.mark.parametrize("who", ["901", "*"])
@pytest.mark.parametrize("points, total", [("10", "10"), ("10 of 10", "30")])
def test_points_that_were_set_for_another_maximum_are_in_doubt(
    term, who, points, total
):
    term.run("1-a", term.download([(*ANN, ON_TIME, "none")]))
    term.write("grades/lab1-a/overrides.csv", f"{OVERRIDES}{who},set,{points},one,ok")
    term.draft = edition(30)
    output = term.run("term", "correct", "1")
    assert ("written for a maximum of 10" in output) == (points == "10")
    if points == "10":
        term.run("confirm", "1-a", "901")
    assert "outdated" not in term.run("explain", "901")
    assert term.points("a") == {"Ann Ames": total}


def test_an_earlier_attempt_in_the_same_download_may_count(term):
    hand_in(
        term,
        "a",
        {
            f"L_{who}_attempt_2020-10-{day}-12-00-00_app_wc.c": f"{passes} {who}"
            for who, day, passes in (
                ("ann", 20, ""),
                ("ann", 21, "one"),
                ("ann", 30, "one two"),
                ("bob", 20, "one"),
                ("bob", 21, "two"),
            )
        },
    )
    assert term.points("a") == {"ann": "10", "bob": "30"}
    assert len([*term.top.glob("grades/*/students/*/*")]) == 3
    said = term.run("explain", "ann")
    page = (term.top / "grades/lab1-a/pages/ann.html").read_text()
    for text in (
        "6 days late, tests 40 of 40; does not count, since it is too late",
        "10 (part I) = 10",
    ):
        assert text in said and text in page


def test_an_attempt_keeps_the_time_of_its_worksheet(term):
    def upload(passes, day):
        hand_in(
            term, "a", {"Ann Ames_7_assignsubmission_file/app_wc.c": passes}, sheet(day)
        )

    def sheet(day):
        return (
            "Identifier,Full name,Grade,Maximum grade,Last modified (submission),Last "
            f"modified (grade)\nParticipant 7,Ann Ames,,40,{day} 12:00,-\n"
        )

    upload("one", "2020-10-20")
    term.run("1-a", os.path.dirname(term.write("../Ann Ames/app_wc.c", "two")))
    upload("one", "2020-10-20")
    assert term.points("a") == {"Ann Ames": "30"}, "it was graded by hand"
    os.remove(term.top / "grades/lab1-a/students/lab1/Ann_Ames.json")
    assert "different Moodle assignment" in term.run(
        "export",
        "1-a",
        "moodle",
        "--roster",
        term.write("../other.csv", sheet("").replace("7", "8")),
        refused=True,
    )
    term.run(
        "export",
        "1-a",
        "moodle",
        "--roster",
        term.write("../fresh.csv", sheet("2020-10-30")),
        NOT_IMPORTED,
    )
    upload("two", "2020-10-30")
    assert term.points("a") == {"Ann Ames": "10"}
    term.write("grades/lab1-a/late.csv", LATE + "uploaded,2020-10-27 12:00,7\n")
    term.run("report", "1-a")
    assert term.points("a") == {"Ann Ames": "24"}
    upload("one two", "2020-11-09")
    assert "since it is too late" in term.run("explain", "7")
    assert term.points("a") == {"Ann Ames": "24"}
    upload("two one", "2020-11-09")
    assert "days late are unknown" in term.run("export", "1-a", "moodle", NOT_IMPORTED)


def test_teammates_attempts_in_unknown_order_need_a_decision(term):
    hand_in(term, "a", {"Ann Ames/app_wc.c": "one", "Bob Birch/app_wc.c": "two"}, TEAM)
    assert "which attempt came last" in export(term)
    term.write("grades/lab1-a/late.csv", LATE + "attempt,Ann_Ames,red\n")
    export(term)
    term.run("confirm", "1-a", "red")  # the work is on time
    export(term)
    assert exported(term, "grades/lab1-a") == {"Ann Ames": "10", "Bob Birch": "10"}


@pytest.mark.parametrize(
    "lists, people",
    [
        (["name,email\nAl Bo,a@u", 'name,id\n"Bo, Al",1'], 1),
        (["name,id\nAl Bo,1", "name,id\nAl Cy,1"], 1),
        (["name,id\nAl Bo,1\nCy,3", "name,id\nAl Bo,2\nCy,3"], 3),
        (["name,id\nAl,1\nCy,2", "name,id,sid\nAl,2,1\nCy,7,2"], 2),
        (["identifier,name\n1,Al Bo\n2,Al Bo"] * 2, 2),
    ],
)
def test_people_are_recognized_across_rosters(place, lists, people):
    assert len(enrolled(place, *lists).registry.people) == people


def test_a_namesake_who_joins_takes_no_grade(term):
    hand_in(term, "a", {"Ann Ames/app_wc.c": "one", "x/a.c": ""}, CLASS)
    term.run("confirm", "1-a", "Ann Ames")
    term.run(
        "term",
        "table",
        "--roster",
        term.write("../new.csv", CLASS + "Ann Ames,3,903,s,,,,\n"),
    )
    assert [
        row["lab 1-a (40)"]
        for row in term.rows("term.csv")
        if row["student"] == "Ann Ames"
    ] == ["10", ""]


def test_a_list_for_one_deadline_drops_no_student(term):
    hand_in(term, "a", {"amesann_1_50_app_wc.c": "one"}, CLASS)
    said = hand_in(
        term,
        "b",
        {"cycole_3_51_app_wc.c": "one"},
        CLASS.replace("Bob Birch,2,902", "Cy Cole,3,903"),
    )
    assert "new in the class: Cy Cole" in said and "no longer" not in said
    assert "no longer listed: Cy Cole" in export(term)


def test_an_id_corrects_a_match_by_name(term):
    term.run(
        "1-a",
        term.download([(3, "Ann Ames", 903, ON_TIME, "one")]),
        "--roster",
        term.write("../l.csv", CLASS),
    )
    assert "Ann Ames (1) 10 to 0" in term.run(
        "term",
        "table",
        "--roster",
        term.write("../l.csv", CANVAS + "Ann Ames,1,901,s,,,,\nAnn Ames,3,903,s,,,,\n"),
    )
    assert "no longer on the roster" in term.run("explain", "902")
    assert 'no student "xyz"' in term.run("explain", "xyz", refused=True)


def test_manual_points_do_not_end_an_extension(scratch):
    with StoredTerm(
        scratch, "percent_a_day = 10", more="manual = {style = 5}\n"
    ) as term:
        term.write("grades/lab1-a/manual.csv", "student,style\n902,5\n")
        term.write("grades/lab1-a/late.csv", LATE + "due,2999-01-01,902\n")
        hand_in(term, "a", {"amesann_1_50_app_wc.c": "one"}, CLASS)
        assert "(the extension has not ended): Bob" in export(term)


def test_a_member_of_a_group_hands_in_again_alone(term):
    term.run(
        "1-a",
        term.download(
            [
                (
                    1,
                    "Ann Ames\n    :sid: '901'\n  - :name: Bob Birch",
                    902,
                    ON_TIME,
                    "one",
                ),
                (*BOB, "2020-10-21 12:00:00 Z", "two"),
            ]
        ),
    )
    assert term.points("a") == {"Ann Ames": "10", "Bob Birch": "30"}


def test_merged_batches_still_lack_what_was_skipped(term):
    term.run(
        "1-a",
        term.download([(*ANN, ON_TIME, "one"), (*BOB, ON_TIME, "two")]),
        "--batch",
        "1/1",
        "--skip",
        "submission_2",
    )
    assert "not graded yet: Bob Birch" in term.run("merge", "1-a")


def test_assistants_work_side_by_side(term):
    grade_all(term)
    download = term.download([(*BOB, ON_TIME, "one")])
    with grading_dir.lock_for_grading(f"{term.top}/grades/lab1-a"):
        term.run("1-b", download)
        for words in ("report 1-a", "export 1-a canvas", "term table", "explain 901"):
            term.run(*words.split())
        for words in ("1-a", download), ("term", "correct", "1"):
            assert "another grader" in term.run(*words, refused=True)


def test_next_years_term_keeps_settings_and_tests_but_no_grades(term):
    grade_all(term)
    term.write("hidden/1/a_test.c", "")
    term.run("term", "new", f"{term.place}/next", "--from", str(term.top))
    assert {path.name for path in term.place.glob("next/**/*.*")} == {
        "course.toml",
        "home.md",
        "a_test.c",
        "app_wc.c",  # a known solution
    }


@pytest.mark.parametrize("killed", [False, True])
def test_a_term_of_442a6d0c_migrates_even_if_it_is_interrupted(
    scratch, killed, monkeypatch
):
    """Each try is killed after one more rename than the previous one. The new
    class list has no teams, so only the migration can keep them."""
    rename = os.rename
    for room in itertools.count() if killed else [-1]:
        workbench.remove(f"{scratch}/term")
        with StoredTerm(scratch) as term:
            shutil.copytree(RELEASED, term.top, dirs_exist_ok=True)
            old = term.points("a")
            words = "term", "table", "--roster", term.write("../l.csv", CLASS)
            renamed = itertools.count()

            def dying(*paths):
                if next(renamed) == room:
                    raise KeyboardInterrupt
                rename(*paths)

            monkeypatch.setattr(os, "rename", dying)
            try:
                term.run(*words)
                killed = False
            except KeyboardInterrupt:
                term.run(*words)
            # The inherited team is in doubt, so gradebook.csv lacks its total.
            grades = shown_grades.load(f"{term.top}/grades/lab1-a").grades.values()
            points = {grade.name: grade.points for grade in grades}
            assert points == old | {"Cy Cole": "30"}
            log = (term.top / "grades/lab1-a/changes.log").read_text()
            assert {
                line.split(" (")[0].partition("changed: ")[2]
                for line in log.splitlines()
                if "changed: " in line
            } == {"Cy Cole 27 to 30"}
        if not killed:
            break
