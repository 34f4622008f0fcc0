"""Tests that commands print what is new or needs action, and end with the next step."""
import json
import re
import zipfile

import pytest

from grading.gradebook.tests.scripted_term import ScriptedTerm
from grading.gradebook.tests.stored_term import CANVAS, StoredTerm

WORDS_OF_VERSION_8 = 4536  # for the whole scripted term


class WatchedTerm(ScriptedTerm):
    """Checks after each command that it has named each grade that has changed."""

    def __init__(self, term):
        super().__init__(term)
        self.rows, self.changes = {}, 0

    def run(self, *words):
        super().run(*words)
        output = self.steps[-1].output
        for path in self.term.top.glob("grades/*/shown.json"):
            lab = path.parent.name.removeprefix("lab")
            self.compare(f"lab {lab}", path, output)
        if (self.term.top / "shown.json").exists():
            self.compare("total", self.term.top / "shown.json", output)

    def compare(self, column, path, output):
        for grade in json.loads(path.read_bytes())["grades"].values():
            name, points = grade["name"], grade["points"]
            before = self.rows.get((column, name))
            self.rows[column, name] = points
            if before not in (None, points):
                self.changes += 1
                assert (
                    f"{column}: points changed: {name} {before} to {points}" in output
                )
            elif before is None and grade["facts"]["open"]:
                assert re.search(f"{column}: now in doubt .*{name}", output)


@pytest.fixture(scope="module")
def played(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COLUMNS", "1000")
        with StoredTerm(str(tmp_path_factory.mktemp("term"))) as term:
            script = WatchedTerm(term)
            script.play()
    return script


@pytest.fixture
def script(scratch):
    with StoredTerm(scratch) as term:
        yield ScriptedTerm(term)


def steps_with(script, text):
    return [step.command for step in script.steps if text in step.output]


def test_a_term_prints_half_of_what_version_8_did(played):
    words = sum(len(step.output.split()) for step in played.steps)
    assert words <= WORDS_OF_VERSION_8 / 2
    assert played.changes > 30, "WatchedTerm has seen each of them announced"


def test_each_command_ends_with_the_next_step(played):
    last_lines = [step.output.splitlines()[-1] for step in played.steps]
    others = [line for line in last_lines if not line.startswith("next")]
    assert set(others) == {"there is nothing to import"}
    assert "3 withheld grades" in last_lines[0]
    assert 'import moodle.csv (tick "Allow updating' in last_lines[1]
    assert last_lines[2].endswith(f"1-a moodle --roster FILE --term {played.term.top}")


def test_a_standing_fact_is_printed_once_and_stays_on_the_page(played):
    page = (played.term.top / "grades/lab1-a/index.html").read_text()
    for fact in "due Monday, 5 October", "Green_503@":
        assert fact in page
    for fact in "due Monday, 5 October", "counts: Green_503@":
        assert len(steps_with(played, fact)) == 1
    assert "total rests on" in (played.term.top / "index.html").read_text()


def test_zeros_are_asked_for_until_they_are_entered(played):
    commands = steps_with(played, "give them 0 in the LMS: Max Moss")
    labs = [command.split()[1] for command in commands if command.startswith("export")]
    assert labs == ["1-a", "1-b"]


def test_students_who_drop_need_no_command(played):
    assert not steps_with(played, "confirm 1-b")
    assert "settle" not in played.steps[-2].output
    assert all("total" in step for step in steps_with(played, "has no row"))
    assert len(steps_with(played, "or `confirm`): Lou Lane")) == 1
    [lou] = [row for row in played.term.rows("term.csv") if "Lou" in row["student"]]
    assert (lou["lab 1-a (40)"], lou["lab 1-b (40)"]) == ("10", "")


def test_a_grade_that_was_typed_into_moodle_counts_in_the_total(played):
    first, second = (step for step in played.steps if "term export" in step.command)
    assert "Fay Fox: 90 in the LMS, 75 here" in first.output
    assert "lab total: no points change" in second.output
    assert played.who("total", "Fay").grade.points == 90


def grade_two_teams(script):
    script.upload("1-a", "Ann", "10-04 20:00", "one two")
    script.upload("1-a", "Dee", "10-05 11:00", "two")
    script.grade("1-a", "10-06 09:00")


def test_one_sections_worksheet_removes_no_student(script):
    grade_two_teams(script)
    del script.assignments["1-a"].participants[9:]
    script.export("1-a")
    assert not steps_with(script, "no longer")


def test_an_old_worksheet_removes_no_newcomer(script):
    grade_two_teams(script)
    old = script.worksheet("1-a")
    script.run("report", "1-a")
    script.enroll("Ned Nash", "Gray")
    script.export("1-a")
    script.run("report", "1-a", "--roster", old)
    assert not steps_with(script, "no longer")


def test_a_member_with_other_points_has_a_row_in_the_table(script):
    rows = "who,action,points,test,reason\nCy Cole,subtract,50%,,did not take part\n"
    script.term.write("grades/lab1-a/overrides.csv", rows)
    grade_two_teams(script)
    assert re.search(r"^Cy Cole +40 +20 ", script.steps[-1].output, re.MULTILINE)


def test_another_deadlines_worksheet_is_refused_at_the_first_grading(script):
    grade_two_teams(script)
    script.upload("1-b", "Ann", "10-06 09:30", "one")
    words = "1-b", script.download("1-b"), "--roster", script.worksheet("1-a")
    before = script.term.files()
    assert "is the worksheet of lab 1-a" in script.term.run(*words, refused=True)
    assert script.term.files() == before
    script.grade("1-b", "10-07 09:00")
    assert script.term.points("b")["Ann Ames"] == "10"


def exported_files(script):
    paths = script.term.top.glob("grades/lab1-a/export/*")
    return {path.name: path.read_bytes() for path in paths}


def test_term_export_rewrites_nothing_from_an_old_worksheet(script):
    grade_two_teams(script)
    script.export("1-a")
    script.override("1-a", "Blue,set,6,one,correct except for the order")
    before = exported_files(script)
    script.run("term", "export", "moodle")
    before["moodle.csv.outdated"] = before.pop("moodle.csv")
    assert exported_files(script) == before
    command = f"export 1-a moodle --roster FILE --term {script.term.top}"
    assert script.steps[-1].output.endswith(f"{command}\n")


def test_term_export_writes_no_report_for_groups_that_may_have_changed(script):
    grade_two_teams(script)
    script.run("term", "export", "moodle")
    assert sorted(exported_files(script)) == ["moodle.csv"]
    assert steps_with(script, "the groups' reports need a fresh worksheet")


def test_one_sections_export_keeps_the_other_sections_reports(script):
    for name in "Ann", "Max":
        script.upload("1-b", name, "10-19 10:00", "one")
    script.grade("1-b", "10-20 09:00")
    script.export("1-b")
    del script.assignments["1-b"].participants[6:]
    script.export("1-b")
    path = script.term.top / "grades/lab1-b/export/moodle-reports.zip"
    with zipfile.ZipFile(path) as archive:
        assert [name[:3] for name in archive.namelist()] == ["Ann", "Max"]


def test_a_grade_that_changes_back_in_another_section_is_named(script):
    for name in "Ann", "Max":
        script.upload("1-b", name, "10-19 10:00", "one")
    script.grade("1-b", "10-20 09:00")
    script.export("1-b")
    overrides = "grades/lab1-b/overrides.csv"
    script.term.write(
        overrides, "who,action,points,test,reason\nMax,add,5 of 40,,bonus\n"
    )
    script.export("1-b")
    script.term.write(overrides, "who,action,points,test,reason\n")
    del script.assignments["1-b"].participants[6:]
    script.export("1-b")
    assert steps_with(script, "the roster has no row") == [script.steps[-1].command]


def test_a_grade_that_another_sections_worksheet_lacks_is_named(script):
    for name in "Ann", "Max":
        script.upload("1-b", name, "10-19 10:00", "one")
    script.grade("1-b", "10-20 09:00")
    script.export("1-b")
    script.export("1-b")
    script.type_in("1-b", "Max", None)
    script.run("report", "1-b", "--roster", script.worksheet("1-b"))
    del script.assignments["1-b"].participants[6:]
    script.export("1-b")
    assert steps_with(script, "the roster has no row") == [script.steps[-1].command]


def test_a_withheld_grade_of_another_section_is_named(script):
    script.upload("1-b", "Ann", "10-19 10:00", "one")
    script.upload("1-b", "Max", "10-19 10:00", None)
    script.grade("1-b", "10-20 09:00")
    script.type_in("1-b", "Max", 0)
    script.export("1-b")
    del script.assignments["1-b"].participants[6:]
    script.export("1-b")
    assert steps_with(script, "the roster has no row") == [script.steps[-1].command]


def test_a_grade_that_canvas_hides_gets_no_row(scratch):
    with StoredTerm(scratch) as term:
        term.run(
            "1-a", term.download([(1, "Ann", 901, "2020-10-20 12:00:00 Z", "one")])
        )
        roster = term.write("../l.csv", f"{CANVAS}Ann,1,901,s,N/A,,,\n")
        output = term.run("export", "1-a", "canvas", "--roster", roster)
        assert "Ann: N/A in the LMS, 10 here" in output
        assert len(term.rows("grades/lab1-a/export/canvas.csv")) == 1, "the maximum"
