"""Tests how an export reads a roster's cells, and which students get a row."""
import pytest

from grading.commands import export as export_command
from grading.commands.answers import Answers
from grading.formats.spreadsheet import Table
from grading.gradebook.exports import grade_column, lms_import, report_paths
from grading.gradebook.exports.grade_column import GradeColumn
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.exports.merge import Outcome
from grading.gradebook.scoring import points
from grading.gradebook.tests.overrides_csv import override
from grading.gradebook.tests.scoring_inputs import result_of
from grading.grader.tests import builders
from grading.grader.tests.builders import a_book, a_result, enrolled, error_of

# --- the column --------------------------------------------------------------


def table_of(*lines):
    header, *rows = (line.split("|") for line in lines)
    return Table(header, list(enumerate(rows)), "", [name.lower() for name in header])


@pytest.mark.parametrize(
    "cell, number",
    [("37", 37), ("37,5", 37.5), ("1.037,50", 1037.5), ("EX", None), ("", None)],
)
def test_the_last_separator_in_a_number_is_the_decimal_one(cell, number):
    assert grade_column.parse_number(cell) == number


@pytest.mark.parametrize(
    "lines, cell",
    [
        (["Lab", ""], "30"),
        (["Lab [Total Pts: 10]", ""], "7.5"),
        (["Lab [Total Pts: 10]", "1,50"], "7,5"),
        (["Lab [Total Pts: 0]", ""], "30"),
        (["Maximum Grade|Grade", "10,00|"], "7,5"),
        (["Note|Lab", "1,50|", "Points Possible|10"], "7.5"),
        (["Lab|Note", "|1,50"], "30"),
    ],
)
def test_points_are_scaled_and_written_like_the_rosters_numbers(lines, cell):
    table = table_of(*lines)
    column = GradeColumn(table, int(table.header[0].endswith(("Grade", "Note"))))
    row = column.rows[0]
    assert column.format_score(row, points.score(result_of("two"))) == cell
    assert column.format_score(row, points.score(result_of("killed"))) == ""


@pytest.mark.parametrize(
    "maximum, exported, cell, is_rounded",
    [
        ("40", "37.50", "38", True),
        ("40", "37.49", "38", False),
        ("40.0", "37.25", "37.3", True),
        ("40.0", "37.24", "37.3", False),
        ("40", "", "38", False),
        ("40", "38", "", False),
    ],
)
def test_moodle_rounds_to_the_decimals_of_the_maximum(
    maximum, exported, cell, is_rounded
):
    column = GradeColumn(table_of("Maximum Grade|Grade", f"{maximum}|{cell}"), 1)
    assert column.shows_rounded(column.rows[0], exported, cell) == is_rounded


def test_other_systems_do_not_round():
    column = GradeColumn(table_of("Lab", "38"), 0)
    assert not column.shows_rounded(column.rows[0], "37.50", "38")


def test_a_column_that_canvas_would_ignore_is_refused_only_if_it_is_an_assignment(
    place,
):
    book = a_book(place)

    def find(title, requested=""):
        table, canvas = table_of(f"Student|{title}"), IMPORT_FORMATS["canvas"]
        return grade_column.find_column_index(
            table, canvas, book, requested, "--column"
        )

    assert find("Lab 2 Current Score") is None
    assert "looks like a total" in error_of(find, "Lab 2 Final Score (7)")
    assert error_of(find, "Quiz|Final Score", "Lab").endswith('columns are "Quiz"')


@pytest.mark.parametrize(
    "header, is_accepted",
    [("ID|Section", True), ("Section|ID", True), ("ID", False), ("Section", False)],
)
def test_a_roster_needs_the_columns_of_its_importer(header, is_accepted):
    assert IMPORT_FORMATS["canvas"].accepts_roster(table_of(header)) == is_accepted


@pytest.mark.parametrize(
    "rosters, complaint",
    [
        ([], "there is no roster"),
        (["Student,Email,Section\nann,a@b.example,A\n"], 'has no column "id"'),
        (["ID,Student\n1,ann\n"], 'has no column "section"'),
        (["Section,ID,Student\nA,1,ann\n"], ""),
    ],
)
def test_an_export_says_what_the_roster_lacks(place, rosters, complaint):
    enrolled(place, *rosters)
    error = error_of(grade_column.roster_table, a_book(place), IMPORT_FORMATS["canvas"])
    assert complaint in error and bool(error) == bool(complaint)


def test_a_worksheets_column_may_be_named(place):
    enrolled(place, builders.MOODLE)
    moodle, book = IMPORT_FORMATS["moodle"], a_book(place)
    column = grade_column.find_grade_column(moodle, book, "Status")
    assert column.title == "Status"


# --- the rows ----------------------------------------------------------------


def canvas(ann="", bob="", maximum="100", delimiter=","):
    lines = [
        "Student,ID,Section,Lab 2 (7)",
        f"    Points Possible,,,{maximum}",
        f"ann,1,A,{ann}",
        f"bob,2,A,{bob}",
    ]
    return "\n".join(lines).replace(",", delimiter) + "\n"


def recorded(book, lms_name):
    given = Answers(["export"], was_imported=False)
    import_file = export_command.checked_import_file(book, lms_name, "", given)
    import_file.record.save(import_file.roster)
    return import_file


def export(place, roster, *results):
    """Exports for Canvas, with a new download. By default, Ann has 90 points and Bob
    has no work."""
    enrolled(place, roster)
    book = a_book(place, list(results) or [a_result("ann", "ann", "1")])
    return recorded(book, "canvas")


def rows_of(import_file):
    return {row[0]: row[-1] for row in import_file.rows}


def test_the_headline_says_whether_any_points_change(place):
    assert ": 1 row for " in export(place, canvas()).headline()
    assert "no points change" in export(place, canvas("90")).headline()
    override(place, "ann,excuse,,,ill")
    assert "gives no student any points" in export(place, canvas("90")).headline()


@pytest.mark.parametrize(
    "cell, is_conflict, needs_zero",
    [("", False, True), ("-", False, True), ("0", False, False), ("5", True, False)],
)
def test_a_student_without_work_needs_a_zero(place, cell, is_conflict, needs_zero):
    import_file = export(place, canvas(bob=cell))
    assert import_file.has_questions == is_conflict
    assert import_file.warnings() == [f"{lms_import.NO_WORK}: bob"] * needs_zero


def test_a_zero_for_missing_work_needs_no_row_if_the_work_earns_nothing(place):
    export(place, canvas())
    override(place, "bob,set,0,,copied")
    import_file = export(place, canvas("90", "0"))
    assert list(import_file.outcomes.values()) == [Outcome.AGREED] * 2


@pytest.mark.parametrize("cell", ["0", "N/A", "EX"])
def test_a_cell_that_no_export_explains_gets_no_row(place, cell):
    import_file = export(place, canvas(cell))
    assert (import_file.rows, [*import_file.outcomes.values()]) == ([], [Outcome.ASKED])


def test_an_excused_student_is_named_until_the_lms_has_the_excuse(place):
    override(place, "ann,excuse,,,ill")
    for cell, warnings in ("", [f"{lms_import.EXCUSED}: ann"]), ("EX", []):
        import_file = export(place, canvas(cell, bob="0"))
        assert import_file.warnings() == warnings
        assert (import_file.rows, import_file.remarks) == ([], {})


@pytest.mark.parametrize(
    "maximum, cell, scales", [("50", "45", 1), ("0", "90", 0), ("", "90", 0)]
)
def test_scaled_points_and_a_maximum_of_zero_are_announced(
    place, maximum, cell, scales
):
    import_file = export(place, canvas(bob="0", maximum=maximum))
    assert rows_of(import_file) == {"ann": cell}
    assert import_file.headline().count("scaled from 100 to 50") == scales
    assert len(import_file.warnings()) == (maximum == "0")
    assert f'Possible","","","{maximum or 100}"' in import_file.contents().decode()


@pytest.mark.parametrize("given, written", [(";", b";"), ("\t", b",")])
def test_the_file_has_a_delimiter_that_the_importer_accepts(place, given, written):
    contents = export(place, canvas(delimiter=given)).contents()
    assert contents.startswith(b'"Student"' + written)


@pytest.mark.parametrize(
    "entry, is_warned",
    [
        ("ann.html,subtract,5,,r", False),
        ("bob,subtract,5,,r", True),
        ("bob,excuse,,,r", False),
    ],
)
def test_without_canvass_own_download_it_is_unknown_whether_it_copies_points(
    place, entry, is_warned
):
    team = a_result("ann", "ann and bob", people=[["ann", "1"], ["bob", "2"]])
    override(place, entry)
    import_file = export(place, canvas(), team)
    assert (lms_import.MAY_BE_COPIED in import_file.remarks) == is_warned
    assert export(place, canvas("90", "85"), team).remarks == {}


def test_reports_of_an_upload_that_canvas_lists_for_two_teams_are_kept_apart(place):
    enrolled(place, canvas())

    def shared(system, anns_path, bobs_path):
        ann = a_result("ann", "ann", "1", path=anns_path)
        book = a_book(place, [ann, a_result("bob", "bob", "2", path=bobs_path)])
        return report_paths.shared_uploads(system, book)

    assert shared("canvas", "ann_1_8_lab.zip", "bob_2_8_lab.zip") == {8}
    assert not shared("canvas", "ann_1_8_lab.zip", "bob_2_9_lab.zip")
    assert not shared("canvas", "ann", "bob")
    assert not shared("ilias", "ann_1_8_lab.zip", "bob_2_8_lab.zip")


def test_rows_follow_the_roster_and_keep_only_the_importers_columns(place):
    roster = "Student,ID,Section,Quiz (6),Lab 2 (7)\nbob,2,A,1,\nann,1,A,1,\n"
    enrolled(place, canvas())
    both = a_result("ann", "ann", "1"), a_result("bob", "bob", "2")
    import_file = export(place, roster, *both)
    assert list(rows_of(import_file)) == ["bob", "ann"]
    assert b"Quiz" not in import_file.contents()


def test_a_student_outside_the_roster_is_named_unless_excused(place):
    def remarks():
        book = a_book(place, [a_result("ann", "ann", "1"), a_result("bob", "bob", "2")])
        roster = book.people.current_roster
        del roster.rows[next(iter(roster.rows))]
        return recorded(book, "canvas").remarks

    enrolled(place, canvas())
    assert remarks() == {lms_import.NO_ROW: ["ann"]}
    override(place, "ann,excuse,,,ill")
    assert remarks() == {}


# --- Moodle's worksheet ------------------------------------------------------


def moodle_export(place, grade="", comment="", maximum="100"):
    enrolled(
        place,
        "Identifier,Full name,Grade,Maximum Grade,Last modified (grade),"
        f'Feedback comments\nParticipant 1,Ann Ames,{grade},{maximum},-,"{comment}"\n',
    )
    book = a_book(place, [a_result("ann", "Ann Ames")])
    return recorded(book, "moodle")


def test_a_new_comment_alone_is_worth_a_row(place):
    (row,) = moodle_export(place).rows
    assert row[-1].startswith("90 of 100 points;")
    assert moodle_export(place, "90", row[-1]).rows == []
    override(place, "ann ames,comment,,,neat")
    (row,) = moodle_export(place, "90", row[-1]).rows
    assert row[-1].endswith("; neat")


def test_a_typed_comment_stays(place):
    import_file = moodle_export(place, comment="a < b, isn't it")
    assert import_file.rows[0][-1] == "a &lt; b, isn't it"
    assert list(import_file.remarks) == [lms_import.FORMATTING_LOST]
    import_file = moodle_export(place, "90", "a < b, isn't it")
    assert (import_file.rows, import_file.remarks) == ([], {})


def test_moodle_may_skip_a_zero(place):
    assert moodle_export(place).remarks == {}
    override(place, "ann ames,set,0,,copied")
    import_file = moodle_export(place)
    assert list(import_file.remarks) == [import_file.lms.zero_warning]


def test_points_that_moodle_has_rounded_are_replaced_without_a_remark(place):
    override(place, "ann ames,set,37.25,,r")
    moodle_export(place)
    assert list(moodle_export(place, "37").outcomes.values()) == [Outcome.AGREED]
    override(place, "ann ames,set,50,,r")
    import_file = moodle_export(place, "37")
    assert (len(import_file.rows), import_file.remarks) == (1, {})


def test_a_worksheet_without_a_maximum_is_refused(place):
    assert "has no maximum grade" in error_of(moodle_export, place, "", "", "")
