"""Tests that points and reports can be imported into course systems, without
overwriting anything entered by hand."""
import contextlib
import dataclasses
import io
import time

import pytest

from grading.commands import export
from grading.commands.answers import Answers
from grading.gradebook.exports import feedback
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.ledger.book import Book
from grading.gradebook.tests import export_validators as readers
from grading.gradebook.tests.overrides_csv import override
from grading.grader.tests.builders import (
    CANVAS,
    CLASS,
    MOODLE,
    a_book,
    a_result,
    error_of,
    write,
)
from grading.results import results

# Two name columns, a decimal comma, and a column added by the teacher.
SPLIT = '''\
LastName;FirstName;ID;SIS Login ID;Section;Notes;Labor 1 (5);Lab 2 (6)
    Points Possible;;;;;;10,00;50,00
Doe;Jane;101;jdoe;"=""=A""";x;;
Müller;Eva;102;emueller;B;;7,00;41,25
Roe;Max;103;mroe;B;;;EX
'''
ITALIAN = """\
Identificativo,Nome completo,Stato,Valutazione,Valutazione massima,\
La valutazione può essere modificata,Ultima modifica (consegna),\
Ultima modifica (valutazione),Commenti
Partecipante101,Jane Doe,Consegnato per la valutazione,,"50,00",Sì,\
"lunedì, 12 ottobre 2026, 23:58",-,
Partecipante102,Eva Müller,Consegnato per la valutazione,"3,00","50,00",Sì,\
"lunedì, 12 ottobre 2026, 23:58","martedì, 13 ottobre 2026, 09:00",ottimo
Partecipante103,Max Roe,Nessuna consegna,"7,50","50,00",Sì,-,-,bravo
"""


def just_downloaded(place: str, found: list[results.Result] | None) -> Book:
    """The download is newer than the upload times in the class lists."""
    seen = results.Seen(time.time(), time.time())
    return a_book(
        place, [dataclasses.replace(result, seen=seen) for result in found or CLASS]
    )


def export_book(book: Book, kind: str, column: str = "") -> list[str]:
    """Returns the paths of the files. No earlier file was imported unless the roster
    shows it."""
    import_file = None
    if kind in IMPORT_FORMATS:
        given = Answers(["export"], was_imported=False)
        import_file = export.checked_import_file(book, kind, column, given)
    paths = export.write_export(book, kind, import_file).paths
    if import_file:
        import_file.record.save(import_file.roster)
    return paths


def sent(
    place: str,
    kind: str,
    roster: str,
    found: list[results.Result] | None = None,
    column: str = "",
) -> tuple[str, str]:
    """Exports; returns the file's text and the messages. roster: "" keeps the
    existing class list."""
    if roster:
        write(place, "roster.csv", roster)
    with contextlib.redirect_stderr(io.StringIO()) as said:
        path = export_book(just_downloaded(place, found), kind, column)[0]
    with open(path, "rb") as file:
        data = file.read()
    return (
        data.decode("utf-16" if data[:2] == b"\xff\xfe" else "utf-8"),
        said.getvalue(),
    )


# After the class was graded again.
BETTER = [a_result(r.name, r.student, r.id, "pass") for r in CLASS]


# --- points ------------------------------------------------------------------


def test_canvas_can_import_the_exported_grades(place):
    taken = readers.canvas(sent(place, "canvas", CANVAS)[0])
    assert taken == (
        "Lab 2: store (77)",
        {"101": "45", "102": "45"},
    ), "canvas: its importer finds the column and the students"
    for row in ("Lab 2: store (77)", "50,10"):
        assert row in CANVAS, "the next cases change the roster"
    text, said = sent(place, "canvas", CANVAS.replace("50,10", "0,10"))
    assert (
        readers.canvas(text)[1]["101"] == "90" and "0 points" in said
    ), "canvas: without a maximum, points are as graded"
    text, _ = sent(place, "canvas", CANVAS.replace(",101,", ",101.0,"))
    assert readers.canvas(text)[1] == {
        "101": "45",
        "102": "45",
    }, "canvas: an id that a program wrote as 101.0"
    text, _ = sent(place, "canvas", CANVAS.replace("Lab 2: store", "Quiz 2"))
    assert (
        readers.canvas(text) == ("Lab 2: the store", {"101": "90", "102": "90"})
        and '"    Points Possible","","","","","100"' in text
    ), "canvas: a lab without a column is a new assignment"


def test_a_grade_entered_by_hand_stays_and_is_reported(place):
    """Eva and Max have points that were entered by hand."""
    text, said = sent(place, "canvas", SPLIT)
    assert (
        readers.canvas(text) == ("Lab 2 (6)", {"101": "45"})
        and "Eva Müller: 41.25 in the LMS, 45 here" in said
    ), "canvas: a grade entered by hand stays, and is reported"
    assert (
        '"Doe";"Jane";"101";"jdoe";"=""=A""";"45"' in text
    ), "canvas: other cells are unchanged"
    once = SPLIT.replace("x;;\n", "x;;45,00\n")
    text, said = sent(place, "canvas", once, BETTER)
    assert (
        readers.canvas(text)[1] == {"101": "50"} and "Jane" not in said
    ), "canvas: points of an earlier export are replaced"
    text, said = sent(place, "canvas", once.replace("45,00", "45,50"), BETTER)
    assert (
        readers.canvas(text)[1] == {} and "Jane Doe: 45.5 in the LMS" in said
    ), "canvas: an exported grade that was edited by hand stays"


def test_an_ambiguous_grade_column_must_be_named(place):
    two = CANVAS.replace("Lab 12", "lab-02 store")
    write(place, "roster.csv", two)
    said = error_of(export_book, a_book(place), "canvas")
    assert (
        '"Lab 2: store (77)" or "lab-02 store (78)": name' in said
    ), "canvas: of two columns, one has to be named"
    for column in ("78", "lab-02 store", "lab-02 store (78)"):
        text, _ = sent(place, "canvas", two, column=column)
        assert readers.canvas(text) == (
            "lab-02 store (78)",
            {"101": "9", "102": "9"},
        ), f"canvas: --column {column}"
    said = error_of(export_book, a_book(place), "canvas", "7")
    assert (
        'no such column; its columns are "Lab 2: store (77)' in said
    ), "canvas: without such a column, the others are named"
    text, _ = sent(place, "canvas", CANVAS.replace("Lab 12", "Lab 2 Override Score"))
    assert (
        readers.canvas(text)[0] == "Lab 2: store (77)"
    ), "canvas: a column that the importer ignores is not chosen"
    write(place, "roster.csv", CANVAS.replace("2: store", "2 Current Points"))
    said = error_of(export_book, a_book(place), "canvas")
    assert (
        'Canvas ignores "Lab 2 Current Points (77)"' in said
    ), "canvas: an assignment that looks like a total is refused"


def test_moodle_can_import_the_exported_grades_and_comments(place):
    text, said = sent(place, "moodle", MOODLE)
    taken = readers.moodle(text)
    assert {n: points for n, (points, _) in taken.items()} == {
        "101": 180,
        "102": 180,
    }, "moodle: its importer finds each student"
    assert (
        taken["102"][1] == "good"
        and taken["101"][1]
        == "90 of 100 points; part 2a: 0 of 10; part 2b: 90 of 90; not "
        "passed: a &lt;Put&gt; | is\\x1b kept"
    ), (
        "moodle: a comment says why points are missing, unless a person "
        "has written one"
    )
    # The comment as Moodle exports it again.
    old = taken["101"][1].replace("; ", ";   ").replace("&lt;", "<")
    again = MOODLE.replace(",,200", ",180.00,200", 1).replace(
        'PM",-,\n', f'PM","Friday, 16 October 2026, 9:00 AM","{old}"\n', 1
    )
    text, said = sent(place, "moodle", again, BETTER)
    assert readers.moodle(text)["101"] == (
        200,
        "100 of 100 points; part 2a: 10 of 10; part 2b: 90 of 90",
    ), "moodle: an earlier export is replaced, with its comment"
    nothing = a_result("eva", "Eva Müller", notes=["identical to Max Roe"])
    nothing.outcomes = {
        t: dataclasses.replace(o, word="not run", why="no")
        for t, o in nothing.outcomes.items()
    }
    text, said = sent(f"{place}/new", "moodle", MOODLE.replace("good", ""), [nothing])
    assert (
        "do not import 0 points: " in said and "Eva Müller" in said
    ), "moodle: students with 0 points are listed"
    assert (
        readers.moodle(text)["102"][1] == "0 of 100 points; no"
    ), "moodle: a comment names no other student"


def test_a_comment_lists_the_overrides(place):
    override(place, 'eva,set,80,"no, 100% : lost",it leaks', "eva,add,5,,well said")
    whole = a_book(place, CLASS[1:2])
    said = feedback.feedback_lines(whole, *whole.scored[0])
    assert said[-2:] == [
        "no, 100% : lost: set to 80 points: it leaks",
        "total changed by +5, to 85: well said",
    ], "a comment lists the overrides"


def test_an_exported_worksheet_keeps_its_language(place):
    text, said = sent(place, "moodle", ITALIAN)
    taken = readers.moodle(text)
    assert (
        list(taken) == ["101"]
        and taken["101"][0] == 45
        and "Eva Müller: 3 in the LMS, 45 here" in said
        and text.split("\r\n")[0].replace('"', "") == ITALIAN.split("\n")[0]
    ), "moodle: a worksheet keeps its language"
    odd = a_result("jane", "Jane Doe", word="pass")
    odd.tests[1].points = 5  # 15 in all
    odd.outcomes[odd.tests[1].title].word = "fail"
    text, _ = sent(f"{place}/odd", "moodle", ITALIAN, [odd])
    assert (
        '"33,33"' in text and readers.moodle(text)["101"][0] == 33.33
    ), "moodle: points have the decimal mark of the language"


def test_brightspace_and_blackboard_exports_keep_their_formats(place):
    text, _ = sent(
        place,
        "brightspace",
        (
            "OrgDefinedId,Username,Last Name,First Name,"
            "Lab 2 Points Grade <Numeric MaxPoints:30>,"
            "Calculated Final Grade Numerator,End-of-Line Indicator\n"
            "#007,#jdoe,Doe,Jane,,1,#\n#008,#mroe,Roe,Max,5,1,#\n"
        ),
    )
    assert text.split("\r\n")[1:] == [
        '"#007","#jdoe","27","#"',
        "",
    ], "brightspace: ids and the end-of-line marker are kept"
    text, _ = sent(
        place,
        "blackboard",
        (
            "Last Name\tFirst Name\tUsername\tLab 2 [Total Pts: 30 Score] |55\n"
            "Doe\tJane\tjdoe\t\nRoe\tMax\tmroe\t4\n"
        ),
    )
    assert text.split("\r\n")[1:] == [
        '"Doe"\t"Jane"\t"jdoe"\t"27"',
        "",
    ], "blackboard: a tab-separated table keeps its tabs"
    with open(f"{place}/export/blackboard.csv", "rb") as file:
        assert file.read(2) == b"\xff\xfe", "blackboard: it is UTF-16"


BLACKBOARD = "Last Name,First Name,Username,Lab 2 [Total Pts: 100 Score] |55\n"


@pytest.mark.parametrize(
    "cell, last_row",
    [
        ("Needs Grading", '"Doe","Jane","jdoe","90"'),
        ("In Progress", '"Doe","Jane","jdoe","90"'),
        ("Needs Grading(90.00)", '"Doe","Jane","jdoe","90"'),
    ],
)
def test_blackboards_status_is_not_a_typed_grade(place, cell, last_row):
    text, _ = sent(place, "blackboard", f"{BLACKBOARD}Doe,Jane,jdoe,{cell}\n")
    assert text.splitlines()[-1] == last_row


def test_a_typed_grade_beside_blackboards_status_stays(place):
    class_list = f"{BLACKBOARD}Doe,Jane,jdoe,Needs Grading(50.00)\n"
    text, messages = sent(place, "blackboard", class_list)
    assert "jdoe" not in text and "50 in the LMS, 90 here" in messages


def test_an_ungraded_attempt_in_blackboard_is_not_missing_work(place, capsys):
    write(place, "roster.csv", f"{BLACKBOARD}Doe,Jane,jdoe,\nRoe,Max,m,Needs Grading\n")
    export_book(a_book(place, CLASS[:1]), "blackboard")
    messages = capsys.readouterr().err
    assert "grade a new download: Max Roe" in messages
    assert "give them 0" not in messages and "handed in nothing" not in messages


def test_a_zero_waits_for_a_submission_that_matches_no_student(place):
    _, messages = sent(place, "canvas", CANVAS)
    assert "0 in the LMS once this is settled (a submission" in messages


# --- reports -----------------------------------------------------------------


def reports_of(place: str, kind: str, found: list[results.Result]) -> tuple[bytes, str]:
    with contextlib.redirect_stderr(io.StringIO()) as said:
        path = export_book(just_downloaded(place, found), kind)[-1]
    with open(path, "rb") as file:
        return file.read(), said.getvalue()


def test_reports_are_packed_for_upload_to_the_lms(place):
    found = [
        a_result(
            name, name, id_, path=" + ".join(f"c.zip/{name}_{file}" for file in files)
        )
        for name, id_, *files in (
            ("doejane", "101", "LATE_101_900_a_1.tgz"),
            (
                "mullereva",
                "102",
                "102_901_view.c",
                "102_902_my work.zip",
                "102_text.html",
            ),
            ("roemax", "103", "103_904_server.c"),
            ("zoe", "104", "104_905_lab.7z"),
        )
    ]
    write(place, "roster.csv", CANVAS)
    data, said = reports_of(place, "canvas", found)
    taken = readers.canvas_reports(data)
    assert (
        list(taken) == [("101", "900"), ("102", "902"), ("103", "904")]
        and "<bdi>Doe, Jane</bdi>" in taken["101", "900"]
        and taken["103", "904"].startswith("90 of 100 points\n")
        and "pages/: zoe.html" in said
    ), "canvas: each student gets one report, in a file of the same kind"
    teams = MOODLE.replace("Status", "Group").replace("Submitted for grading", "One_A")
    teams = teams.replace(
        "Wednesday, 14 October 2026, 12:01 AM", "Monday, 12 October 2026, 11:58 PM"
    )  # a team has one upload
    write(place, "roster.csv", teams)
    data, _ = reports_of(
        place,
        "moodle",
        [a_result("a", "One A", "103", path="c.zip/One A_103_assignsubmission_file")],
    )
    assert readers.moodle_reports(data) == {
        "103": "lab2-report.html"
    }, "moodle: a team's report has the group's number"
    data, _ = reports_of(
        place,
        "ilias",
        [a_result("a", "Doe", path="c.zip/Task/Work/Doe_Jane_jdoe_7/Late - a.zip")],
    )
    assert list(readers.members(data)) == [
        "multi_feedback/Doe_Jane_jdoe_7/lab2-report.html"
    ], "ilias: reports are in the student's directory"


def test_points_of_a_student_outside_the_roster_are_reported(place):
    """A stranger's points are in no file, so the instructor must be told."""
    write(place, "roster.csv", CANVAS)
    for result in CLASS:
        results.save(place, result)
    with contextlib.redirect_stderr(io.StringIO()) as said, contextlib.redirect_stdout(
        io.StringIO()
    ):
        export.export(place, "2", "canvas")
    assert (
        "not on the roster: Zoe Stranger" in said.getvalue()
    ), "canvas: students missing from the class list are reported"
    refused = error_of(export.export, place, "2", "junit", "77")
    assert (
        "--column applies only to canvas, moodle" in refused
    ), "--column is refused for formats without columns"
