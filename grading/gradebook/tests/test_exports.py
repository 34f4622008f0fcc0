"""Tests class lists, late penalties, and the formats of exports."""
import csv
import io
import json
import os
import re

import pytest

from grading.commands import merge, similarity
from grading.gradebook.exports import github
from grading.gradebook.exports.gradescope import export_gradescope
from grading.gradebook.exports.junit import export_junit
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.lists import roster_file
from grading.gradebook.records.events import RosterReceived
from grading.gradebook.reports import gradebook_csv
from grading.gradebook.scoring import points
from grading.gradebook.tests import export_validators as readers
from grading.gradebook.tests.overrides_csv import override
from grading.grader import recording
from grading.grader.intake import intake
from grading.grader.intake.lab_releases import Lab
from grading.grader.judging import judge
from grading.grader.tests.builders import (
    CANVAS,
    CLASS,
    MOODLE,
    a_book,
    a_result,
    error_of,
    printed,
    refused,
    write,
)
from grading.results import results
from grading.results.results import Outcome
from grading.support.errors import Fatal


def rows_of(path: str) -> list[list[str]]:
    with open(path, encoding="utf-8", newline="") as file:
        return list(csv.reader(file))


# --- the class list ----------------------------------------------------------


def test_the_roster_supplies_names_and_old_names_still_match(place):
    write(place, "roster.csv", CANVAS)
    override(
        place, "doejane,subtract,1,,r", '"Doe, Jane",subtract,1,,r', "101,subtract,1,,r"
    )
    whole = a_book(place, [a_result("x", "doejane", "101")])
    assert (
        whole.scored[0][0].student == "Doe, Jane"
        and whole.scored[0][1].total == 87
        and not whole.errors
    ), "roster: its names are shown, and the old ones still match"
    write(place, "roster.csv", "name,id\nDoe Jane,J77\nMax Roe,J78\n")
    override(place, "J77,subtract,1,,r", "J78,subtract,1,,r")
    whole = a_book(place, [a_result("x", "doejane")])
    assert (
        whole.scored[0][1].total == 89
        and whole.scored[0][0].id == "J77"
        and ":3: Max Roe has handed in nothing" in whole.remarks[0]
    ), "roster: an override may name an id of the list"
    override(place)
    write(place, "roster.csv", "name,id\nAnn One,1.2E+11\nAnn Two,1.2E+11\n")
    assert "roster.csv:3: Ann Two and Ann One have the same id" in refused(place)
    write(place, "roster.csv", "name,id,login\nAnn One,101,-\nAnn Two,-,101\nCy,-,\n")
    whole = a_book(place)
    assert (
        len(whole.students_without_work) == 1
        and len(whole.ambiguous) == 1
        and "doejane may be Ann One or Ann Two" in whole.people.remarks[0]
    ), "roster: an id that two people have in different columns matches neither"
    write(place, "roster.csv", "colour\nred\n")
    assert "no header line" in refused(
        place
    ), "roster: a table without people is refused"
    os.remove(f"{place}/roster.csv")


@pytest.mark.parametrize(
    "what, text",
    (
        ("Canvas's gradebook", CANVAS),
        ("Moodle's worksheet", MOODLE),
        (
            "a list with a title",
            "Class of 2026\n\nname;e-mail\nJane Doe;j\nEva Müller;e\nMax Roe;m\n",
        ),
        (
            "first and last names",
            "Last Name,First Name,SID\nDoe,Jane,1\nMüller,Eva,2\nRoe,Max,3\n",
        ),
        (
            "a list in Windows-1252",
            "Name\nJane Doe\nEva Müller\nMax Roe\n".encode("windows-1252"),
        ),
    ),
)
def test_each_roster_format_shows_who_has_not_submitted(place, what, text):
    write(place, "roster.csv", text)
    whole = a_book(place)
    assert [re.sub(r"\W", "", p.name) for p in whole.students_without_work] in (
        ["RoeMax"],
        ["MaxRoe"],
    ) and [r.name for r in whole.unmatched] == [
        "zoe"
    ], f"roster: {what} shows who has handed in nothing"


def test_a_rosters_legacy_code_page_is_mentioned(place, capsys):
    write(place, "roster.csv", "Name\nEva Müller\n".encode("windows-1252"))
    a_book(place)
    assert capsys.readouterr().err.count("roster.csv is not UTF-8") == 1


def test_a_row_with_a_cell_too_many_is_refused_only_in_a_new_roster(place):
    text = "Name,ID\nJane Doe,1,,\nRoe, Max,3\n"
    write(place, "roster.csv", text)
    with pytest.raises(Fatal, match="roster.csv:3: this row has more cells"):
        a_book(place)
    stored = RosterReceived("", "roster.csv", 0, "grade")
    assert len(roster_file.parse(place, stored, text.encode()).students) == 2


def test_each_team_member_gets_the_teams_grade(place):
    """Jane Doe and Max Roe are a team, and Jane has handed in."""
    write(
        place,
        "roster.csv",
        "name,id,team\nJane Doe,101,A\nMax Roe,Mx7,A\nEva Müller,,\n",
    )
    whole = a_book(place)
    rows = list(
        csv.reader(
            io.StringIO(gradebook_csv.render_gradebook(whole).decode("utf-8-sig"))
        )
    )
    assert [(row[3], *row[6:8], row[-1]) for row in rows[1:3]] == [
        ("90", "Jane Doe", "101", "counts for Max Roe as well"),
        ("90", "Max Roe", "Mx7", "handed in by Jane Doe"),
    ], "gradebook: each member of a team has a row"
    two = [
        a_result("jane", "Jane Doe", uploaded="2026-10-12"),
        a_result("max", "Max Roe", uploaded="2026-10-13"),
    ]
    said = [points.notes(*each) for each in a_book(place, two).scored]
    assert said == [["counts for Jane Doe as well"]], "a team's later submission counts"
    override(place, "A,subtract,2,,other")
    assert total_of(place, "doejane_101") == 88, "an override counts for the team"


# --- late work ---------------------------------------------------------------


def total_of(place: str, name: str) -> float | None:
    return next(s.total for r, s in a_book(place).scored if r.name == name)


def test_late_rules_and_extensions_change_the_points(place):
    head = "rule,value,student\nzone,UTC,\ndue,2026-10-12 23:59,\npercent a day,10,\n"
    for lines, wanted, what in (
        ("", 72, "two days late cost 20 % of the points earned"),
        ("free days,1,\n", 81, "a free day costs nothing"),
        ("last day,1,\n", 0, "work after the last day gets no points"),
        ("due,2026-10-13 23:59,Eva Müller\n", 81, "an extension counts"),
        ("days,3,eva\n", 63, "days entered by hand count"),
    ):
        write(place, "late.csv", head + lines)
        got = total_of(place, "eva")
        assert got == wanted, f"late: {what}"
    write(place, "late.csv", head + "free days,2,\n")
    earlier = {
        "lab": "1",
        "submissions": {"x": {"id": "", "student": "Eva Müller", "free_days": 1}},
    }
    write(f"{os.path.dirname(place)}/lab1", "results.json", json.dumps(earlier))
    got = total_of(place, "eva")
    assert got == 81, "late: free days spent in lab 1 are gone"
    unknown = [
        [r.name for r in remark.results] for remark in a_book(place).unknown_lateness
    ]
    assert unknown == [["zoe"]], "late: work that is marked late is listed"
    for lines, why in (
        ("due,tomorrow,\n", ':5: due "tomorrow"'),
        ("grace,3,\n", ':5: unknown class-wide rule "grace"; expected due'),
        ("percent a day,10,eva\n", "unknown per-student rule"),
        ("days,2.5,eva\n", "a whole number"),
        ("days,2,nobody\n", ':5: there is no student "nobody"'),
    ):
        write(place, "late.csv", head + lines)
        assert why in refused(place), f"late: {lines!r} is refused"
    write(place, "roster.csv", "name,team\nEva Müller,A\nMax Roe,A\nAl Tse,")
    write(
        place,
        "late.csv",
        head + "due,2026-10-13 23:59,Max Roe\ndue,2026-10-14 23:59,Al Tse\n",
    )
    assert (
        total_of(place, "eva") == 81
    ), "late: an extension may name a teammate, or a student without work"
    os.remove(f"{place}/roster.csv")
    write(place, "late.csv", "rule,value,student\nfree days,1,\n")
    assert 'entry with "due"' in refused(place), "late: a date is needed"
    os.remove(f"{place}/late.csv")
    fresh = a_result("eva", "eva")
    fresh.outcomes = {}
    assert not a_book(
        place, [fresh]
    ).errors, "the files can be checked before a test has run"


# --- what others read --------------------------------------------------------


def test_junit_shows_each_outcome_of_a_test(place):
    found = [
        a_result(name, name, word=word)
        for name, word in (
            ("a", "fail"),
            ("b", "infrastructure"),
            ("c", "pass"),
            ("d", "not run"),
        )
    ]
    endings = {}
    for path in export_junit(place, a_book(place, found)):
        with open(path, encoding="utf-8") as file:
            endings[path[-5]] = next(iter(readers.junit(file.read()).values()))
    assert endings == {
        "a": "failure",
        "b": "error",
        "c": "flakyFailure",
        "d": "skipped",
    }, "export: JUnit outcomes"


def test_gradescope_can_read_the_exported_results(place):
    found = [a_result("a", "a"), a_result("b", "b", word="infrastructure")]
    paths = export_gradescope(place, a_book(place, found))
    mine, blank = (json.load(open(path, encoding="utf-8")) for path in paths)
    taken = [readers.gradescope(open(path, encoding="utf-8").read()) for path in paths]
    assert taken == [90, None], "export: Gradescope understands it"
    assert (
        [(t["score"], t["max_score"], t["status"], t["number"]) for t in mine["tests"]]
        == [(0, 10, "failed", "2a.1"), (90, 90, "passed", "2b.1")]
        and "score" not in mine
        and "\x1b" not in json.dumps(mine)
    ), "export: Gradescope adds up the tests"
    assert (
        "tests" not in blank and "score" not in blank
    ), "export: an unjudged submission has no score"


def test_github_annotations_are_single_escaped_lines(place):
    one = a_book(place).scored[0]
    lines = github.annotations(one)
    assert lines == [
        "::error title=a <Put> | is\\x1b kept::x: 3 of 7, 50%25%0Alost"
    ], "export: an annotation is one line, and escaped"
    assert readers.annotation(lines[0]) == (
        {"title": "a <Put> | is\\x1b kept"},
        "x: 3 of 7, 50%\nlost",
    ), "export: GitHub decodes the original text"
    broken = a_result(
        "a",
        "a",
        word="not run",
        build_log="make: x\nlab2/x.c:7:3: error: expected ';', got 1:2\n",
    )
    broken.outcomes = {t: Outcome("not run") for t in broken.outcomes}
    lines = github.annotations(a_book(place, [broken]).scored[0])
    assert [readers.annotation(line) for line in lines] == [
        ({"file": "lab2/x.c", "line": "7"}, "expected ';', got 1:2")
    ], "export: GitHub shows a compiler's error at its line"
    text = github.markdown_summary(one)
    assert (
        "### Lab 2: the store: 90 of 100 points" in text
        and "a &#60;Put&#62; &#124; is" in text
        and text.count("\n| ") == 3
    ), "export: a summary is a table"


def test_the_similarity_export_has_each_students_files(place):
    lab, path = Lab("1"), "lab1-mapreduce/job.c"
    write(f"{place}/ann/lab1-mapreduce", "job.c", "int mine;\n")
    handed_in = intake.Submission("ann", f"{place}/ann", lab)
    result = recording.of_graded(lab, judge.Graded(handed_in, []))
    whole = Ledger(place).compute_book(place, "1", [result])
    top = similarity.export_for_similarity(place, whole)[0]
    rows = rows_of(f"{top}/info.csv")
    with open(f"{top}/students/ann/{path}", encoding="utf-8") as file:
        assert (
            file.read() == "int mine;\n"
            and os.path.exists(f"{top}/base/{path}")
            and rows[1][0] == f"students/ann/{path}"
        ), "export: students' files and the handout's are both written"
    taken = readers.similar(top)
    assert taken == {
        "ann": [f"students/ann/{path}"]
    }, "export: JPlag and Dolos find each file"


# --- batches -----------------------------------------------------------------


def test_batches_share_a_key_and_can_be_merged(place):
    for text in ("0/2", "3/2", "1", "x/y", "1/0", "1/9999"):
        said = error_of(merge.parse_batch_option, text)
        assert "--batch" in said, f"batches: {text} is refused"
    places = [merge.create_batch_dir(place, k, 2) for k in (1, 2)]
    keys = {open(f"{p}/key", "rb").read() for p in (place, *places)}
    assert len(keys) == 1, "all batches share one key"
    for at, graded in zip(places, (CLASS[:2], CLASS[2:])):
        merge.record_expected(at, [r.name for r in graded])
        for result in graded:
            results.save(at, result)
        write(f"{at}/runs/ab", f"{graded[0].name}.json", "{}")
    lost = f"{places[0]}/students/lab2/eva.json"
    os.rename(lost, f"{place}/eva.json")
    said = error_of(merge.merge, place, "2", [])
    assert (
        "has not graded eva: run it again" in said
    ), "an unfinished batch is not merged"
    os.rename(f"{place}/eva.json", lost)
    text = printed(merge.merge(place, "2", []))
    assert (
        all(r.student in text for r in CLASS)
        and len(os.listdir(f"{place}/runs/ab")) == 2
    ), "merged batches cover the whole class"
    before = merge.exit_status(place, "2")
    results.save(
        place,
        a_result(
            "eva", "Eva Müller", word="infrastructure", uploaded=CLASS[1].uploaded
        ),
    )
    assert (before, merge.exit_status(place, "2")) == (
        0,
        1,
    ), "a blank cell makes the exit status 1"
    os.makedirs(f"{place}/part-1-of-3")
    said = error_of(merge.merge, place, "2", [])
    assert "splits into 2 and 3 batches" in said, "merge rejects different batch counts"
