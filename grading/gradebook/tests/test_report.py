"""Tests the gradebook and results.json, and that grading one student changes
no other. test_pages.py tests the HTML pages."""
import csv
import io
import json
import os
import shutil
import types
from pathlib import Path

from grading.commands import report
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.tests.overrides_csv import override
from grading.grader.judging import judge
from grading.grader.tests.builders import (
    ABOUT,
    LAB,
    a_graded,
    book_of,
    error_of,
    printed,
    read,
)
from grading.migration import migrate

RELEASED = "grading/gradebook/tests/data/v1"  # written by the first release


# --- gradebook and table -----------------------------------------------------


def test_the_gradebook_has_a_row_for_each_submission(out):
    report.write(
        out,
        LAB,
        [
            a_graded("ann", late=True, id="0042", date="2026-01-09T17:40:00"),
            a_graded("=bob", "infrastructure", 'a "quoted", comma'),
            a_graded("-1"),
        ],
        ABOUT,
    )
    text = read(out, "gradebook.csv")
    rows = list(csv.reader(io.StringIO(text, newline="")))
    assert rows == [
        [
            "submission",
            "part I (3)",
            "part II (3)",
            "all (6)",
            "of",
            "percent",
            "student",
            "id",
            "late",
            "date",
            "note",
        ],
        ["'-1", "0", "3", "3", "6", "50", "'-1", "", "", "", ""],
        ["'=bob", "", "3", "", "6", "", "'=bob", "", "", "", 'a "quoted", comma'],
        [
            "ann",
            "0",
            "3",
            "3",
            "6",
            "50",
            "ann",
            "0042",
            "yes",
            "2026-01-09T17:40:00",
            "",
        ],
    ], (
        "a gradebook has a row for each student, blanks for unknown points, "
        "and no formulas"
    )
    assert (
        text.count("\r\n") == 4 and text.count("\n") == 4
    ), "a gradebook's lines end as RFC 4180 says"
    old = a_graded("old")
    old.tests[0].points = 9
    report.write(out, LAB, [old, a_graded("eva", student="Müller, Eva")], ABOUT)
    book = book_of(out)
    assert (
        book["old"]["of"] == "12"
        and book["old"]["percent"] == "25"
        and book["ann"]["part II (3)"] == "3"
        and book["ann"]["all"] == "3"
    ), "a column's title has the maximum if all students share it"
    assert (
        read(out, "gradebook.csv")[0] == "\ufeff"
        and book["eva"]["student"] == "Müller, Eva"
    ), "a gradebook with accents has the mark that Excel needs"
    graded = [a_graded("ann"), a_graded("=bob", "infrastructure", "a\x1b[2J\nb")]
    text = printed(report.write(out, LAB, graded, ABOUT), graded)
    assert (
        "\x1b" not in text and r"a\x1b[2J b" in text
    ), "the table sends no controls to a terminal"
    assert (
        "infrastructure: =bob: s: n" in text and "\nof    3   3    6" in text
    ), "the table lists tests without a verdict, and the maximum"


# --- one student again -------------------------------------------------------


def all_files(out: str) -> dict[str, str]:
    return {
        os.path.relpath(os.path.join(base, name), out): read(base, name)
        for base, _, names in os.walk(out)
        for name in names
    }


def test_regrading_one_student_changes_no_other_students_files(out):
    report.write(out, LAB, [a_graded(n) for n in ("ann", "bob", "cat")], ABOUT)
    before, book = all_files(out), book_of(out)
    shared = a_graded("bob", "pass")  # with runs recorded for another student
    for run in shared.runs:
        run["submission"] = "ann"
    os.utime(f"{out}/pages/ann.html", (1, 1))
    report.write(out, LAB, [shared], ABOUT)
    after = all_files(out)
    changed = {n for n in before if after.get(n) != before[n]}
    assert set(after) == set(before) and changed == {
        ".generated.json",
        "students/lab1/bob.json",
        "pages/bob.html",
        "index.html",
        "results.json",
        "gradebook.csv",
        "journal.jsonl",
        "stamps.json",
    }, "grading one student again changes no other's files"
    assert (
        os.path.getmtime(f"{out}/pages/ann.html") == 1
    ), "a page that says the same keeps its date"
    assert book_of(out) == {
        **book,
        "bob": {**book["bob"], "part I (3)": "3", "all (6)": "6", "percent": "100"},
    }, "grading one student again changes no other row"
    results = json.loads(after["results.json"])
    assert (
        [(r["submission"], r["seed"]) for r in results["runs"]]
        == [(name, 7) for name in ("ann", "bob", "cat") for _ in range(2)]
        and {n: s["points"] for n, s in results["submissions"].items()}
        == {"ann": 3, "bob": 6, "cat": 3}
        and results["submissions"]["ann"]["outcomes"]
        == {"s: n": "fail", "s: <i>m</i>": "pass"}
    ), "results have a record of each run, with its seed"
    os.remove(f"{out}/students/lab1/cat.json")
    override(out, "ann,set,1,,r")
    text = printed(report.again(out, "1"))
    assert (
        "ann " in text
        and "total set to 1" in text
        and "bob " in text
        and book_of(out)["ann"]["all (6)"] == "1"
    ), "reports can be written again after an override"
    assert sorted(book_of(out)) == ["ann", "bob"] and not os.path.exists(
        f"{out}/pages/cat.html"
    ), "a student whose file is deleted is removed"


def refused(out: str, graded: list[judge.Graded], lab: object = LAB) -> str:
    return error_of(report.check, Ledger(out), out, lab, graded)


def test_students_of_the_first_release_get_their_current_names(out):
    """The first release named students after their archives."""
    shutil.copytree(RELEASED, out)
    canvas, now = "doejane_LATE_1234567_89_lab1", "doejane_1234567"
    for path in "results.json", "overrides.csv":
        text = (
            read(out, path)
            .replace('"ann"', f'"{canvas}"')
            .replace("\nann,", f"\n{canvas},")
            .replace('/ann.tar.gz"', f'/{canvas}.tar.gz"')
        )
        with open(f"{out}/{path}", "w", encoding="utf-8") as file:
            file.write(text)
    migrate(out)
    report.write(out, LAB, [a_graded("bob")], ABOUT)
    assert now in book_of(out) and canvas not in book_of(
        out
    ), "a student from the first release gets the current name"
    override(out)  # they name tests of that release
    report.write(out, LAB, [a_graded(now, path=f"c/{canvas}.tar.gz")], ABOUT)
    assert len(book_of(out)) == 4, "a regraded student is listed once"


def test_a_grading_directory_of_the_first_release_keeps_its_points(out):
    shutil.copytree(RELEASED, out)
    old = book_of(out)
    migrate(out)
    assert (
        refused(out, [a_graded("bob")]) == ""
    ), "an override may name a student who is not graded now"
    report.write(out, LAB, [a_graded("bob", "pass")], ABOUT)
    book = book_of(out)
    old["cat"]["all (27)"] = ""  # the 0 for an unreadable submission is withheld
    assert {
        n: [book[n][c] for c in ("part I", "part II", "all", "note")]
        for n in book
        if n != "bob"
    } == {
        n: [old[n][c] for c in ("part I (12)", "part II (15)", "all (27)", "note")]
        for n in old
        if n != "bob"
    }, "the students of a released directory keep their points"
    text = read(out, "pages/ann.html")
    assert (
        "A worker may join at any time &amp; is given a task." in text
        and "3 words are missing" in text
        and "2 of 3 runs passed" in text
        and "set to 6 points" in text
        and "too slow" in text
        and "Graded: <code>lab1-mapreduce/job.c" in text
    ), "old pages survive"
    results = json.loads(read(out, "results.json"))["submissions"]
    assert (
        results["cat"]["rejected"]
        and results["dan"]["outcomes"]["lab1 cluster: each word is counted"]
        == "infrastructure"
    ), "old outcomes survive"
    override(out, "evi,set,1,,r")
    assert "no student" in refused(out, []), "an unknown student is refused"
    lab2 = types.SimpleNamespace(number="2")
    assert "may be meant for lab 1" in refused(
        out, [], lab2
    ), "overrides are for one lab"
    override(out)
    Path(f"{out}/late.csv").write_text("rule,value,student\ndue,2026-10-12,\n")
    said = refused(out, [], lab2)
    assert "late.csv: may be meant for lab 1" in said, "a due date is for one lab"
