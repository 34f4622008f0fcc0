"""Tests that overrides.csv is read as people save it, and that a
line which matches nothing is an error."""
import codecs

import pytest

from grading.gradebook.ledger import point_files
from grading.grader.tests.builders import a_book, error_of, write
from grading.results.results import Outcome, Result, Test

HEAD = "who,action,points,test,reason,by,date\n"
NEW_HEAD = "who,action,points,test,reason\n"


def a_result(name: str, student: str = "", id_: str = "") -> Result:
    """A result whose tests are worth 8, 2, 10 and 0; the first one failed."""
    tests = [
        Test("lab1", "each word is counted", "I", 8),
        Test("lab1", "tasks are given out", "II", 2),
        Test("lab1 job", "each word is sorted", "II", 10),
        Test("lab1 more", "tasks are given out", "II", 0),
    ]
    return Result(
        name,
        student or name,
        id_,
        lab="1",
        parts=["I", "II"],
        tests=tests,
        outcomes={t.title: Outcome("fail" if t == tests[0] else "pass") for t in tests},
    )


RESULTS = [
    a_result("ann"),
    a_result("Jane_1", "Jane Doe", "101"),
    a_result("Jane_2", "Jane Doe", "102"),
    a_result("mueller", "Müller, Eva"),
]


def read(place: str, data: str | bytes) -> point_files.OverridesFile:
    write(place, "overrides.csv", data)
    return point_files.read_overrides(place)


def said(place: str, data: str | bytes) -> str:
    """Returns the error message for the file, or ""."""
    write(place, "overrides.csv", data)
    return error_of(lambda: a_book(place, RESULTS).require_valid())


def total(place: str, lines: str, result: Result) -> float | None:
    write(place, "overrides.csv", HEAD + lines)
    return a_book(place, [result]).require_valid().scored[0][1].total


def test_overrides_are_read_in_each_spreadsheet_format(place, capsys):
    """The same two lines, in each format that spreadsheets save."""
    text = HEAD + (
        '"Müller, Eva",set,2.5,each word is counted,"für ""Fleiß""",'
        "ta,2026-01-09\r\nann,subtract,10%,,late,,\r\n"
    )
    semicolons = (
        text.replace('"Müller, Eva"', "Müller; Eva")
        .replace(",", ";")
        .replace("2.5", "2,5")
        .replace("Müller; Eva", '"Müller, Eva"')
    )
    saved = {
        "UTF-8": text.encode(),
        "with a byte order mark": codecs.BOM_UTF8 + text.encode(),
        "UTF-16 with tabs": semicolons.replace(";", "\t").encode("utf-16"),
        "Windows-1252 with semicolons": semicolons.encode("windows-1252"),
        "line ends of an old Mac": text.replace("\r\n", "\n")
        .replace("\n", "\r")
        .encode(),
        "empty rows and a sep line": (
            "sep=;\r\n" + semicolons + ";;;;;\r\n\r\n;;;;;\r\n"
        ).encode(),
        "a title above": b"Lab 1; corrections\r\n\r\n" + text.encode(),
        "rows that went into one cell": HEAD.encode()
        + b"".join(
            b'"%s"\r\n' % line.replace('"', '""').encode()
            for line in text.splitlines()[1:]
        ),
        "a header in another case": text.replace(
            HEAD, " Who ,ACTION, Points,Test,Reason,By,Date\n"
        ).encode(),
    }
    for what, data in saved.items():
        found = read(place, data)
        got = [
            (line.student, line.test, line.points_text, line.reason, line.by)
            for line in found.overrides
        ]
        assert got == [
            ("Müller, Eva", "each word is counted", "2.5", 'für "Fleiß"', "ta"),
            ("ann", "", "-10%", "late", ""),
        ], f"overrides: {what} is read"
        assert ("Windows-1252" in capsys.readouterr().err) == (
            b"M\xfc" in data and b"\0" not in data
        ), f"overrides: {what}: a guessed encoding is reported"
    assert (
        point_files.read_overrides("/nowhere").overrides == []
    ), "overrides: the file is optional"


def test_an_invalid_file_is_refused_with_its_line_and_the_reason(place):
    row = "ann,set,{},each word is counted,{},me,d\n".format
    cases: list[tuple[str | bytes, str]] = [
        ("", "file is empty"),
        ("student,points\n", ":1: the first line must"),
        (HEAD + row("many", "r"), ':2: points "many"'),
        (HEAD + "ann,set,1\n", ":2: expected 7 cells"),
        (HEAD + row("2,5", "r"), "a comma in it needs quotation marks"),
        (HEAD + "\n" + row(1, ""), ":3: the reason is missing"),
        (HEAD + row(80, "r"), ":2: 80 points for a test worth 8"),
        (HEAD + "ann,set,21,all,r,me,d\n", ":2: 21 points for a lab worth 20"),
        (HEAD + "ann,excuse,,each word is counted,r,,\n", "covers a whole deadline"),
        (HEAD + row(1, '"r'), ":2: a quotation mark is not closed"),
        (
            HEAD + "anne,set,2,lab1: each word is counted,r,me,d\n",
            ':2: there is no student "anne" (for "lab1: each word is counted"); '
            'did you mean "ann"?',
        ),
        (
            HEAD + "ann,set,2,each word counts,r,me,d\n",
            'no test "each word counts"; did you mean "each word is counted"?',
        ),
        (
            HEAD + "ann,set,2,tasks are given out,r,me,d\n",
            'may be "lab1: tasks are given out" or "lab1 more: tasks',
        ),
        (HEAD + "Jane Doe,set,5,,r,me,d\n", "may be Jane_1.html or Jane_2.html"),
        (HEAD + '"Doe, Jane",set,5,,r,me,d\n', "may be Jane_1.html or Jane_2"),
        (b"PK\x03\x04...", "is a workbook or a zip file, not a CSV file: save it as"),
        (
            HEAD.encode() + b"ann,,5,\x81\xff,me,d\n",
            "is not text in UTF-8, UTF-16 or Windows-1252: save it as",
        ),
        (HEAD.encode("utf-16-be"), "is not text in UTF-8, UTF-16 or Windows-1252"),
    ]
    for data, why in cases:
        got = said(place, data)
        assert why in got, f"overrides: {data!r} is refused"


@pytest.mark.parametrize(
    "student",
    (
        "mueller",
        "Müller, Eva",
        "müller,\u00a0 eva",
        "mueller.html",
        "Mu\u0308ller, Eva",
        "Eva Muller",
    ),
)
def test_students_and_tests_match_in_several_spellings(place, student):
    for test in (
        "each word is counted",
        "lab1: each word is counted",
        "Each word is counted ",
        "LAB1: each word is counted",
    ):
        got = said(place, HEAD + f'"{student}",set,2,{test},r,me,d\n')
        assert got == "", f"overrides: {student}, {test} match"


@pytest.mark.parametrize("student", ("Jane_1", "Jane_2.html", "102", "Jane Doe (102)"))
def test_namesakes_can_be_told_apart(place, student):
    got = said(place, HEAD + f"{student},set,5,,r,me,d\n")
    assert got == ""


def test_an_unknown_total_can_be_set_but_not_adjusted(place):
    unknown = a_result("ann")
    unknown.outcomes["lab1: each word is counted"].word = "infrastructure"
    assert total(place, "ann,subtract,1,,r,,\n", unknown) is None
    assert total(place, "ann,set,9,,r,,\n", unknown) == 9


@pytest.mark.parametrize(
    "rows, points",
    [
        ("ann,set,6,each word is counted,r", 18),
        ("ann,set,3 of 4,each word is counted,r", 18),
        ("ann,set,2,part II,r", 2),
        ("ann,Set,2,,r", 2),
        ("ann,set,45 of 100,all,r", 9),
        ("ann,add,2,,r", 14),
        ("ann,add,50%,,r", 18),
        ('ann,subtract,"2,5",,r', 9.5),
        ("ann,subtract,10%,,r\nann,subtract,10%,,r", 9.72),
        ("*,add,1,,r", 13),
        ("ann,comment,,,well done", 12),
    ],
)
def test_a_word_says_what_a_row_does(place, rows, points):
    write(place, "overrides.csv", NEW_HEAD + rows)
    ((_, score),) = a_book(place, [a_result("ann")]).require_valid().scored
    assert score.total == pytest.approx(points)


@pytest.mark.parametrize(
    "row, error",
    [
        ("ann,,2,,r", ':2: action "": expected set, add, subtract, excuse, comment'),
        ("ann,set,+2,,r", ':2: points "+2": expected a number'),
        ("ann,subtract,-2,,r", ':2: points "-2": expected a number'),
        ("ann,set,,,r", ':2: points "": expected a number'),
        ("ann,set,50%,,r", "such as 2.5 or 45 of 100"),
        ("ann,add,5 of,,r", "such as 2.5, 1 of 10 or 10%"),
        ("ann,set,GRADE of 100,,r", ':2: points "GRADE of 100"'),
        ("ann,set,11 of 10,,r", "at most the maximum"),
        ("ann,set,0 of 0,,r", "at most the maximum"),
        ("ann,add,21,,r", ":2: +21 points for a lab worth 20"),
        ("ann,subtract,101%,,r", ":2: -101% points"),
        ("ann,add,1,each word is counted,r", "applies only to the total"),
        ("ann,excuse,0,,r", '"excuse" takes no points'),
        ("*,excuse,,,r", "covers a whole deadline"),
        ("ann,set,2,,", ":2: the reason is missing"),
        ("only ann,set,2,,r", 'there is no student "only ann"'),
    ],
)
def test_an_unclear_row_is_refused(place, row, error):
    assert error in said(place, NEW_HEAD + row)
