"""Tests that commands do only the work that was asked for, yet notice each change.
truth/afresh.py compares their outputs with fresh ones in random terms."""
import json
import os
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path
from unittest import mock

import pytest

from grading.commands import report
from grading.gradebook.exports import report_zip
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.reports import stamps, student_page
from grading.gradebook.tests.stored_term import StoredTerm
from grading.gradebook.tests.truth import afresh
from grading.grader.tests.builders import a_result, write
from grading.results import results, sections
from grading.support.errors import Fatal
from handout.labs import TOP

OVERRIDES = "who,action,points,test,reason\n"
NAMES = ["ann", "bob", "cy"]
PEOPLE = ["Ann Ames", "Bob Birch", "Cy Cole", "Di Dunn", "Ed Eng"]
DAY_LATE = "2020-10-25 12:00:00 Z"


def calls_of(module, name):
    return mock.patch.object(module, name, wraps=getattr(module, name))


def store(out, name, **more):
    number = NAMES.index(name) + 1
    path = f"{name}_{number}_{number}_lab2.zip"  # as Canvas names it
    results.save(out, a_result(name, name, path=path, **more))


@pytest.fixture
def out(scratch):
    for name in NAMES:
        store(scratch, name)
    return scratch


def export(out):
    """Writes the reports and their zip. Returns whose pages were rendered."""
    with calls_of(student_page, "render") as render:
        ledger = Ledger(out)
        book = report.publish(ledger, ledger.book(out, "2"))
        report_zip.write_report_zip("canvas", out, book)
    return [call.args[0].result.name for call in render.call_args_list]


def assert_as_afresh(out):
    kept = afresh.outputs_in(Path(out), "")
    with afresh.without_shortcuts():
        export(out)
    assert afresh.differences(afresh.outputs_in(Path(out), ""), kept) == []


def edit(path, old, new):
    """Changes neither the file's size nor its time of modification."""
    before = os.stat(path)
    assert len(old) == len(new) and old in Path(path).read_bytes()
    while os.stat(path).st_ctime_ns == before.st_ctime_ns:  # ends: at the next tick
        Path(path).write_bytes(Path(path).read_bytes().replace(old, new))
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


# --- reports -----------------------------------------------------------------


def test_an_override_costs_one_page_and_one_full_result(out):
    assert export(out) == NAMES
    assert export(out) == []
    write(out, "overrides.csv", OVERRIDES + "bob,subtract,1,,style\n")
    with calls_of(results, "load_one") as load, calls_of(
        report_zip, "convert_report"
    ) as convert:
        assert export(out) == ["bob"]
    assert (load.call_count, convert.call_count) == (1, 1)
    assert_as_afresh(out)


def test_delivered_reports_are_not_packed_again(out):
    export(out)
    os.remove(f"{out}/export/canvas-reports.zip")
    export(out)
    write(out, "overrides.csv", OVERRIDES + "ann,subtract,1,,style\n")
    with calls_of(report_zip, "convert_report") as convert:
        export(out)
    assert {call.args[0] for call in convert.call_args_list} == {"ann_1_1_lab2.zip"}
    with zipfile.ZipFile(f"{out}/export/canvas-all-reports.zip") as archive:
        assert archive.testzip() is None and len(archive.namelist()) == len(NAMES)
    assert_as_afresh(out)


def test_new_output_with_the_same_points_is_shown(out):
    export(out)
    edit(f"{out}/students/lab2/bob.json", b"FAILED", b"BROKEN")
    assert export(out) == ["bob"]
    assert b"BROKEN" in Path(out, "results.json").read_bytes()
    assert_as_afresh(out)


@pytest.mark.parametrize(
    "name, old, new",
    [
        ("pages/bob.html", b"90", b"99"),
        ("results.json", b"FAILED", b"BROKEN"),
        ("export/canvas-reports.zip", b"bob_2", b"eva_2"),
        (stamps.FILE, b"parts", b"pants"),
        (stamps.FILE, b"{", b"["),
    ],
)
def test_an_edited_file_is_written_again(out, name, old, new):
    export(out)
    before = afresh.outputs_in(Path(out), "")
    edit(f"{out}/{name}", old, new)
    export(out)
    shutil.rmtree(f"{out}/edited", ignore_errors=True)
    assert afresh.outputs_in(Path(out), "") == before


def test_another_program_renders_all_pages_again(out, tmp_path):
    style = tmp_path / "grading/gradebook/reports/student_page.css"
    unremembered = stamps.program_checksum.__wrapped__
    with mock.patch.object(stamps, "program_checksum", unremembered):
        with mock.patch.object(stamps.version, "TOP", tmp_path):
            with mock.patch.object(stamps.version, "current", lambda: "1"):
                for color in "red", "blue":
                    write(style.parent, style.name, color)
                    assert export(out) == NAMES


def test_a_race_in_a_twin_keeps_its_place_in_results_json(out):
    twin = {"attempt": "twin", "finding": "data_race", "part": "2a", "again": "make"}
    twin["message"] = "a data race\nat lab2-pbservice/forward.c:111"
    runs = a_result("bob", "bob").runs
    store(out, "bob", runs=[*runs, runs[0] | twin])
    export(out)
    [finding] = results.summary(out)["submissions"]["bob"]["findings"]
    assert finding["title"] == "a data race at forward.c:111"


# --- result files ------------------------------------------------------------


def test_a_result_that_another_program_has_rewritten_is_read(out):
    before = results.load_brief(out, "2")
    path = Path(out, "students/lab2/bob.json")
    path.write_text(json.dumps(json.loads(path.read_bytes()), indent=4))
    assert results.load_brief(out, "2") == before


@pytest.mark.parametrize("with_outcomes", [True, False])
def test_a_result_without_its_end_is_refused(out, with_outcomes):
    path = Path(out, "students/lab2/bob.json")
    path.write_bytes(path.read_bytes()[:-9])
    with pytest.raises(Fatal, match="bob.json is damaged"):
        results.load_brief(out, "2", with_outcomes)


# --- explain -----------------------------------------------------------------


def grade(term, deadline, teams, time):
    """Each team's last member hands in. `teams` has a letter for each person."""
    rows = [f"{name},90{i},{teams[i]}\n" for i, name in enumerate(PEOPLE)]
    uploaders = {team: i for i, team in enumerate(teams)}.values()
    uploads = [(i + 1, PEOPLE[i], f"90{i}", time, f"one {i}") for i in uploaders]
    roster = term.write("../list.csv", "name,id,team\n" + "".join(rows))
    term.run(f"1-{deadline}", term.download(uploads), "--roster", roster)


@pytest.fixture
def term(scratch):
    """Bob spends his free day with Cy, and then works with Ann."""
    with StoredTerm(scratch, "percent_a_day = 10\nfree_days = 1") as stored:
        grade(stored, "a", "prrst", DAY_LATE)
        stored.write("grades/lab1-a/late.csv", "rule,value,student\ndays,0,900\n")
        grade(stored, "b", "pprst", "2020-11-01 12:00:00 Z")
        yield stored


def explained(term, student):
    """Returns the output, which is checked, and the results with outcomes read."""
    with calls_of(sections, "read_head") as read:
        output = term.run("explain", student)
    with afresh.without_shortcuts():
        assert output == term.run("explain", student)
    paths = [Path(call.args[0]) for call in read.call_args_list if call.args[1]]
    return output, sorted(f"{path.parts[-4]} {path.stem[-1]}" for path in paths)


def test_explain_reads_the_outcomes_of_only_the_students_teams(term):
    output, read = explained(term, "Ann Ames")
    assert "Ann Ames, lab 1-b: 9 of 40" in output  # Bob has no free day left
    assert read == ["lab1-a 1", "lab1-a 3", "lab1-b 2"]


@pytest.mark.parametrize(
    "row", ["904,set,1,no such test,x\n", "904,set,41,,x\n", "nobody,add,1,,x\n"]
)
def test_explain_names_a_wrong_entry_about_someone_else(term, row):
    term.write("grades/lab1-b/overrides.csv", OVERRIDES + row)
    assert "ignored: " in explained(term, "Ann Ames")[0]


def test_explain_uses_the_highest_maximum_of_the_class(term):
    path = term.top / "grades/lab1-b/students/lab1/submission_5.json"
    stored = json.loads(path.read_bytes())
    stored["tests"][0]["points"] = 20
    path.write_text(json.dumps(stored))
    assert "2 x 9/50" in explained(term, "Ann Ames")[0]


# --- loading -----------------------------------------------------------------


@pytest.mark.parametrize(
    "words, unneeded",
    [
        (["--help"], ("grading.grader", "grading.gradebook.ledger")),
        (
            ["explain", "ann"],
            ("grading.grader.judging.judge", "grading.commands.report"),
        ),
    ],
)
def test_a_command_loads_no_grader(out, words, unneeded):
    command = [sys.executable, "-X", "importtime", f"{TOP}/grading/grade", *words]
    report.again(out, "2")
    done = subprocess.run([*command, "--out", out], capture_output=True, text=True)
    assert done.returncode == 0 and "grading.commands.usage" in done.stderr
    assert [name for name in unneeded if name in done.stderr] == []


@pytest.mark.parametrize("build", ["own", "another user's", "none"])
def test_bytecode_is_kept_only_in_the_users_own_build(tmp_path, monkeypatch, build):
    for path in [*Path(TOP).iterdir(), *Path(TOP, "grading").iterdir()]:
        link = tmp_path / path.relative_to(TOP)
        if path.name not in ("build", "grading", "grade", "__pycache__"):
            link.parent.mkdir(exist_ok=True)
            link.symlink_to(path)
    grade = shutil.copy(f"{TOP}/grading/grade", tmp_path / "grading")
    if build != "none":
        (tmp_path / "build").mkdir()
    if build == "another user's":
        if os.geteuid() != 0:
            pytest.skip("only root can give a directory away")
        os.chown(tmp_path / "build", 1, 1)
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    subprocess.run([sys.executable, grade, "--help"], check=True, capture_output=True)
    assert any(tmp_path.glob("build/python/**/usage.*.pyc")) == (build == "own")
    assert not (tmp_path / "grading/__pycache__").exists()
