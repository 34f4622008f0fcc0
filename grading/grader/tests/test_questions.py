"""Tests `grade questions` on stored attempts; no submission is run."""
import contextlib
import functools
import html
import io
import os
import re
import subprocess
import sys
from pathlib import Path
from unittest import mock

import pytest

from grading.grader.base.errors import Fatal
from grading.grader.intake.lab_releases import Lab
from grading.grader.questions import catalog, command, draw, functions, sheets
from grading.grader.records import results
from grading.grader.reports import report
from grading.grader.tests.builders import CANVAS, a_result, write
from grading.grader.tests.stored_term import SCRIPT, StoredTerm
from grading.support import record
from handout import assignments, leaks

ASKED = [name for name in assignments.NAMES if name != "0"]
KEY = "k" * 32


@functools.cache
def lab_of(assignment):
    number, form = assignments.NAMES[assignment]
    return Lab(number, form=form)


def hand_in(out, name, assignment="2", edit=str, student="", **more):
    lab = lab_of(assignment)
    code = {path: edit(text.decode()) for path, text in lab.solved.items()}
    fields = {"lab": lab.number, "parts": lab.parts, "code": code, "hash": name}
    result = a_result(name, student or name, **{**fields, "taken": [*code], **more})
    result.tests, result.outcomes = [], {}
    results.save(out, result)
    if not os.path.exists(f"{out}/key"):
        write(out, "key", KEY)


def ask(out, *words, lab="2"):
    """Returns the exit status and the output."""
    arguments = SCRIPT["arguments"](["questions", lab, "--out", out, *words])
    with contextlib.redirect_stdout(io.StringIO()) as said:
        return SCRIPT["run"](arguments), said.getvalue()


def page(out, name, directory="questions"):
    return Path(out, directory, f"{name}.html").read_text("utf-8")


def text_of(markup):
    return html.unescape(re.sub(r"<[^>]+>", "", markup))


def bugs_on(out, name, directory="questions"):
    return re.findall(r"seeded bug (\w+)", page(out, f"staff/{name}", directory))


def all_sheets(out):
    place = Path(out, "questions")
    return {p.relative_to(place): p.read_bytes() for p in place.rglob("*.html")}


def has_answer(text):
    phrases = set(leaks.phrases_in(text_of(text)))
    return any(
        phrases.intersection(leaks.phrases_in(question.why))
        for question in catalog.all_questions()
    )


# --- Sheets ------------------------------------------------------------------


@pytest.mark.parametrize("assignment", ASKED)
def test_each_assignment_gets_both_copies(out, assignment):
    hand_in(out, "ann", assignment)
    status, said = ask(out, lab=assignment)
    assert status == 0 and "1 sheet: " in said and "not found" not in said
    own, staff = page(out, "students/ann"), page(out, "staff/ann")
    assert own.count("Suppose that") == staff.count('<table class="run">') == 3
    assert has_answer(staff) and not has_answer(own) and "<svg" not in own
    known = {asked.question.id for asked in catalog.of_assignment(assignment)}
    assert set(bugs_on(out, "ann")) <= known
    assert re.search(r"Sheet \w{4}", own)[0] in staff


def test_an_open_form_is_asked_by_its_rules(out):
    hand_in(out, "ann", "2-open", parts=["2b"])
    ask(out)
    own = page(out, "students/ann")
    assert own.count("Where does your design keep") == 3 and "<pre>" not in own


def test_questions_are_about_the_graded_parts(out):
    hand_in(out, "ann", parts=["2a"])
    ask(out)
    assert [bug[0] for bug in bugs_on(out, "ann")] == ["V", "V", "V"]


def test_code_and_names_stay_text(out):
    attack = "</pre><script>alert(1)</script>"

    def edit(text):
        return text.replace("\n{\n", f"\n{{ // {attack}\u202e\x1b\udcff\n")

    hand_in(out, "ann", edit=edit, student=f"<img src=x>{attack}")
    ask(out)
    for content in all_sheets(out).values():
        assert not re.search(rb"<script|<img|\x1b|\xe2\x80\xae", content)
    assert text_of(page(out, "students/ann")).count(attack) > 3


def test_a_renamed_function_is_asked_about_without_code(out):
    hand_in(out, "ann", edit=lambda t: t.replace("views_", "my_"), parts=["2a"])
    status, said = ask(out)
    assert status == 0 and "ann: asked without code; not found: views_" in said
    assert page(out, "students/ann").count("No function of that name") == 3


def test_files_that_a_release_lacks_are_not_asked_about(out):
    old = {"lab2-pbservice/views.c": "void views_ping() {} void views_tick() {}"}
    hand_in(out, "ann", code=old, taken=[*old])
    ask(out)
    assert [bug[0] for bug in bugs_on(out, "ann")] == ["V", "V", "V"]


def test_long_code_is_cut():
    source = "void f()\n{\n" + f"    g(); {'x' * 999}\n" * 999 + "}\nvoid g() {}"
    program = functions.Program({"a.c": source})
    text = sheets.listings(program.with_helpers(program.find("f", ""), ()))
    assert len(text) < 30_000 and "902 lines more" in text and "files): g" in text


@pytest.mark.parametrize(
    "source",
    [
        "int f(void);\nint\nf (void)\n{\n    return 1;\n}\nint g() {}",
        'int f(void) { /* } */ // }\n char c = \'}\'; puts("\\"}"); return 1; }',
        "#define OPEN {\nstruct s { int a; } x = {1};\nint f() { return 1; }",
        "int g()\n{\n    if (x) {\n}\nint f()\n{\n    return 1;\n}",
        "int f()\n{\nif (x) {\ny();\n}\nreturn 1;\n}",
        "\ufeffstatic __attribute__((unused)) int f()\r\n{\r\n return 1;\r\n}",
        "int g() { f(); }\nint f() { return 1;",
    ],
)
def test_a_function_is_found_in_any_layout(source):
    function = functions.Program({"a.c": source}).find("f", "a.c")
    assert "return 1" in function.text and "g()" not in function.text
    assert function.lines[0] in source.splitlines()[function.line - 1]


def test_helpers_are_shown_and_given_code_is_not():
    source = "int a() { b(x->d, e); }\nint b() { a(); c(); }\nint c() {}\nint d() {}"
    other = "int b() { d(); }\nstatic int e() {}"
    program = functions.Program({"a.c": source, "b.c": other})
    shown = program.with_helpers(program.find("a", ""), {"c"})
    assert [(each.path, each.name) for each in shown] == [("a.c", "a"), ("a.c", "b")]


# --- The draw ----------------------------------------------------------------


def test_the_draw_repeats_and_ignores_other_students(out):
    hand_in(out, "ann")
    ask(out)
    first, before = page(out, "staff/ann"), all_sheets(out)
    ask(out)
    assert all_sheets(out) == before
    hand_in(out, "abe")
    ask(out)
    assert page(out, "staff/ann") == first


def test_the_draw_depends_on_the_key_and_reaches_every_question():
    pool = catalog.of_assignment("2")

    def drawn(key, person):
        sheet = draw.Draw(key, pool, bool).next_sheet(person)
        assert not any(draw.are_alike(sheet[i - 1], sheet[i]) for i in range(3))
        return [asked.question.name for asked in sheet]

    people = [f"student{number}" for number in range(40)]
    assert len({name for who in people for name in drawn(b"a", who)}) == len(pool)
    assert drawn(b"a", "ann") != drawn(b"b", "ann")


def test_teammates_and_rounds_get_other_questions(out):
    hand_in(out, "pair", people=[["Ann", "1"], ["Bob", "2"]])
    ask(out)
    ask(out, "--round", "2")
    ann, bob = bugs_on(out, "pair@1"), bugs_on(out, "pair@2")
    assert len({*ann, *bob, *bugs_on(out, "pair@1", "questions-2")}) == 9
    assert "team: Ann, Bob" in text_of(page(out, "students/pair@2"))


# --- Points ------------------------------------------------------------------


def test_points_reach_the_grade_and_no_answer_a_report(scratch):
    with StoredTerm(scratch, more="") as term:
        settings = term.top / "course.toml"
        settings.write_text(settings.read_text() + "manual = { oral = 50 }\n")
        upload = (1, "Ann", "7", "2020-10-01 10:00:00 Z", "one two")
        term.run("1-c", term.download([upload]))
        assert 'column "oral"' in term.run("questions", "1-c")
        out = term.top / "grades/lab1-c"
        [staff] = (out / "questions/staff").iterdir()
        assert "Times 50/15" in staff.read_text("utf-8")
        row = re.search(r"row (\S+), column oral", text_of(staff.read_text("utf-8")))
        term.write("grades/lab1-c/manual.csv", f"student,oral\n{row[1]},40\n")
        term.run("report", "1-c")
        assert term.points("c") == {"Ann": "80"}
        term.run("export", "1-c", "github")
        for path, content in term.files().items():
            text = content.decode(errors="replace")
            assert "questions" in path.parts or not has_answer(text)


def test_without_an_item_the_command_says_how_to_add_one(out):
    hand_in(out, "ann")
    assert "titles student,oral (15),comment" in ask(out)[1]
    assert not os.path.exists(f"{out}/manual.csv")
    write(out, "manual.csv", "student,style (5),talk (30)\nann,,\n")
    assert "add --column: one of style, talk" in ask(out)[1]
    ask(out, "--column", "talk")
    assert "Times 30/15" in page(out, "staff/ann")


# --- Trouble -----------------------------------------------------------------


def test_students_without_a_readable_submission_are_named(out):
    write(out, "roster.csv", CANVAS)
    hand_in(out, "doejane_101", id="101")
    hand_in(out, "eva", id="102", rejected="the archive is damaged", taken=[], code={})
    status, said = ask(out)
    assert status == 1 and "1 sheet: " in said
    assert "Eva: the submission could not be read: the archive is damaged" in said
    assert "Max: there is no graded submission" in said


@pytest.mark.parametrize(
    "words, cause",
    [
        (["3"], "lab 3 was not graded into"),
        (["9"], "there is no lab 9"),
        (["2", "--round", "0"], "--round 0: expected a number from 1 to 9"),
        (["2", "--column", "oral"], 'has no manual item "oral"'),
        (["5"], "no questions about part 5a of lab 5; there are some about 5b, 5c"),
        (["1"], "bob.json is damaged"),
    ],
)
def test_bad_input_is_refused(out, capsys, words, cause):
    hand_in(out, "ann")
    hand_in(out, "ann", "5", parts=["5a"])
    write(f"{out}/students/lab1", "bob.json", "{")
    with mock.patch.object(sys, "argv", ["grade", "questions", *words, "--out", out]):
        assert SCRIPT["main"]() == 2
    assert cause in capsys.readouterr().err
    assert not os.path.exists(f"{out}/questions")


def test_a_damaged_run_is_named(scratch):
    question = catalog.all_questions()[0]
    write(f"{scratch}/runs", question.path.name, "{}")
    with mock.patch.object(catalog, "PLACE", Path(scratch)):
        with pytest.raises(Fatal, match=f"{question.name}.json is missing or damaged"):
            catalog.read_run(question)


@pytest.mark.parametrize("renames", [0, 1, 2])
def test_a_kill_mixes_no_draws_and_loses_no_notes(scratch, renames):
    place = Path(scratch, "questions")
    command.replace(place, {"staff.html": b"old", "students/gone.html": b"old"})
    (place / "notes.txt").write_text("mine")
    new = {"staff.html": b"new", "students.html": b"new"}
    rename, left = os.rename, iter(range(renames, -1, -1))

    def rename_until_killed(*paths):
        if next(left) == 0:
            raise KeyboardInterrupt
        rename(*paths)
        if paths[1] == place:
            raise KeyboardInterrupt

    with mock.patch.object(Path, "rename", rename_until_killed):
        with pytest.raises(KeyboardInterrupt):
            command.replace(place, new)
    assert len({path.read_bytes() for path in place.rglob("*.html")}) <= 1
    command.replace(place, new)
    assert os.listdir(scratch) == ["questions"]
    assert sorted(os.listdir(place)) == ["notes.txt", "staff.html", "students.html"]


def test_a_second_run_waits_for_the_first(out):
    hand_in(out, "ann")
    report.again(out, "2")
    words = [sys.executable, "grading/grade", "questions", "2", "--out", out]
    with record.waiting_lock(f"{out}/.lock"):
        second = subprocess.Popen(words, stdout=subprocess.DEVNULL)
        waiting = rf"-> FLOCK +\w+ +WRITE +{second.pid} "
        while not re.search(waiting, Path("/proc/locks").read_text()):
            with contextlib.suppress(subprocess.TimeoutExpired):
                assert second.wait(0.05) is None, "it has not waited"
        assert not os.path.exists(f"{out}/questions")
    assert second.wait() == 0 and bugs_on(out, "ann")
