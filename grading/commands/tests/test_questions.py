"""Tests `grade questions` on stored attempts; no submission is run."""
import collections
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

from grading.commands import report
from grading.commands.questions import catalog, command, draw, functions, sheets, work
from grading.commands.term import course_sources, editions
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.tests.stored_term import SCRIPT, StoredTerm
from grading.grader.intake import lab_releases
from grading.grader.intake.lab_releases import Lab
from grading.grader.tests.builders import CANVAS, a_result, write
from grading.results import results
from grading.support import record
from grading.support.errors import Fatal
from handout import assignments, leaks, regions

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


def solving(assignment, *parts):
    """Returns the student's files, with only these parts solved."""
    lab = lab_of(assignment)
    return {
        path: regions.render(path, pieces, parts, range(9), lab.form)
        for path, pieces in lab.pieces.items()
    }


def ids_by_state(assignment, code):
    handout = command.load_starter_code(lab_releases.TOP, assignment)
    own = work.StudentCode(results.Result("ann", code=code, taken=[*code]), handout)
    found = collections.defaultdict(set)
    for asked in catalog.questions_for(assignment):
        found[own.state(asked).name].add(asked.question.id)
    return found


def ask(out, *words, lab="2"):
    """Returns the exit status and the output."""
    arguments = SCRIPT["arguments"](["questions", lab, "--out", out, *words])
    with contextlib.redirect_stdout(io.StringIO()) as said:
        return SCRIPT["run"](arguments), " ".join(said.getvalue().split())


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


def test_the_assistant_sees_the_students_code(out):
    hand_in(out, "ann")
    ask(out)
    listings = re.findall("(?s)<pre .*?</pre>", page(out, "students/ann"))
    assert listings and all(code in page(out, "staff/ann") for code in listings)


@pytest.mark.parametrize("assignment", ASKED)
def test_each_assignment_gets_both_copies(out, assignment):
    hand_in(out, "ann", assignment)
    status, said = ask(out, lab=assignment)
    assert status == 0 and said.startswith("to give points") and "1 sheet: " in said
    own, staff = page(out, "students/ann"), page(out, "staff/ann")
    assert own.count("Suppose that") == staff.count('<table class="run">') == 3
    assert has_answer(staff) and not has_answer(own) and "<svg" not in own
    known = {asked.question.id for asked in catalog.questions_for(assignment)}
    assert set(bugs_on(out, "ann")) <= known
    assert re.search(r"Sheet \w{4}", own)[0] in staff


def test_an_open_form_is_asked_by_its_rules(out):
    hand_in(out, "ann", "2-open", parts=["2b"])
    ask(out)
    own = page(out, "students/ann")
    assert own.count("Where does your design keep") == 3 and "<pre" not in own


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
    assert status == 0 and "functions are missing or renamed: ann" in said
    assert page(out, "students/ann").count("No function of that name") == 3


def test_files_that_a_release_lacks_are_not_asked_about(out):
    old = {"lab2-pbservice/views.c": "void views_ping() {a;} void views_tick() {b;}"}
    hand_in(out, "ann", code=old, taken=[*old])
    ask(out)
    assert [bug[0] for bug in bugs_on(out, "ann")] == ["V", "V", "V"]
    hand_in(out, "ann", code=old, taken=[*old], parts=["2b"])
    assert "an earlier handout did not ask for: ann" in ask(out)[1]


def test_long_code_is_cut():
    source = "void f()\n{\n" + f"    g(); {'x' * 999}\n" * 999 + "}\nvoid g() {}"
    program = functions.FunctionIndex({"a.c": source})
    text = sheets.code_listings(program.with_helpers(program.find("f", ""), bool))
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
        "[[gnu::aligned(8)]] typeof(int) f() [[unsequenced]] { return 1; }",
        "int f() { if (x > 1'000) { y(1'0); } return 1; }",
    ],
)
def test_a_function_is_found_in_any_layout(source):
    function = functions.FunctionIndex({"a.c": source}).find("f", "a.c")
    assert "return 1" in function.text and "g()" not in function.text
    assert function.lines[0] in source.splitlines()[function.line - 1]


def test_helpers_are_shown_and_provided_code_is_not():
    source = "int a() { b(x->d, e); }\nint b() { a(); c(); }\nint c() {}\nint d() {}"
    other = "int b() { d(); }\n[[maybe_unused]] static int e() {}"
    program = functions.FunctionIndex({"a.c": source, "b.c": other})
    shown = program.with_helpers(program.find("a", ""), lambda f: f.name != "c")
    assert [(each.path, each.name) for each in shown] == [("a.c", "a"), ("a.c", "b")]


# --- Unfinished work ---------------------------------------------------------


@pytest.mark.parametrize("assignment", ASKED)
def test_the_written_questions_are_those_of_the_solved_parts(assignment):
    parts, questions = lab_of(assignment).parts, catalog.questions_for(assignment)
    for solved in (parts[:count] for count in range(len(parts) + 1)):
        if solved == ["5a", "5b"]:  # 5c has no function of its own
            continue
        found = ids_by_state(assignment, solving(assignment, *solved))
        assert found.keys() <= {"WRITTEN", "UNWRITTEN"}
        wanted = {q.question.id for q in questions if q.run.part in solved}
        assert found["WRITTEN"] == wanted, solved


@pytest.mark.parametrize(
    "body, state",
    [
        ('/* to do: tick */\r\n\tnot_implemented ( "" ) ;', "UNWRITTEN"),
        ("(void)v; return;", "UNWRITTEN"),
        ("// Your code here (2a).\n    advance(v);", "WRITTEN"),
    ],
)
def test_code_decides_what_is_written_and_comments_do_not(body, state):
    code, path = solving("2", "2a"), "lab2-pbservice/views.c"
    text = functions.FunctionIndex(code).find("views_tick", path).text
    code[path] = code[path].replace(text, f"{text.partition('{')[0]}{{\n{body}\n}}")
    found = ids_by_state("2", code)
    assert {"V1", "V5", "V8"} <= found[state] and "V3" in found["WRITTEN"]


def test_a_moved_function_counts_and_a_namesake_does_not():
    code = solving("4", "4a", "4b")
    code["lab4-shardkv/mine.c"] = code["lab4-shardkv/balance.c"]
    code["lab4-shardkv/balance.c"] = ""
    assert ids_by_state("4", code).keys() == {"WRITTEN"}
    code["lab4-shardkv/shardkvd.c"] = ""  # masterd.c has a serve(), too
    assert {"H129", "H130"} <= ids_by_state("4", code)["NOT_FOUND"]


def test_an_open_form_with_only_a_clerk_gets_no_rule_question():
    path = "lab2-pbservice/clerk.c"
    code = solving("2-open") | {path: solving("2-open", "2b")[path]}
    assert ids_by_state("2-open", code).keys() == {"UNWRITTEN"}


def test_half_done_work_is_asked_about_its_written_half(out):
    hand_in(out, "ann", code=solving("2", "2a"))
    for number, directory in ("1", "questions"), ("2", "questions-2"):
        assert "too little" not in ask(out, "--round", number)[1]
        assert {bug[0] for bug in bugs_on(out, "ann", directory)} == {"V"}
        assert "Too little" not in page(out, "staff/ann", directory)


def test_students_with_too_little_code_are_named(out):
    name = "4-transactions"
    hand_in(out, "ann", name, code=solving(name, "T1"))
    first, *others = solving(name)
    only = {first: solving(name)[first]}
    hand_in(out, "bob", name, code=only, taken=[first], missing=others)
    hand_in(out, "eva", name)
    status, said = ask(out, lab=name)
    assert status == 0 and "written code for a full sheet: ann; bob to " in said
    assert "For 1 of 3 questions" in page(out, "staff/ann")
    assert "For 3 of 3 questions" in page(out, "staff/bob")
    assert "Too little" not in page(out, "staff/eva")
    own = page(out, "students/ann")
    assert own.count("You have not written") == 1 and "Your code here" not in own


def test_stubs_are_those_of_the_students_release(out, scratch):
    commit = lab_releases.commit_of("09d3807")
    if not commit:
        pytest.skip("this clone lacks the first release")
    old = Lab("3", lab_releases.export(commit, scratch))
    code = {path: text.decode() for path, text in old.owned.items()}
    assert ids_by_state("3", code)["WRITTEN"], "today's stubs differ"
    hand_in(out, "ann", "3", code=code, taken=[*code], release="09d3807 (version 1)")
    ask(out, lab="3")
    assert "For 3 of 3 questions" in page(out, "staff/ann")


def test_stubs_are_those_that_the_term_has_recorded(scratch):
    with StoredTerm(scratch) as term:
        upload = (1, "Ann", "7", "2020-10-01 10:00:00 Z", "one two")
        term.run("1-c", term.download([upload]))
        editions_of = mock.patch.object(editions, "history", lambda *_: [term.edition])
        sources = mock.patch.object(
            course_sources, "source_tree", return_value=lab_releases.TOP
        )
        with editions_of, sources as unpacked:
            assert "full sheet: Ann" in term.run("questions", "1-c")
        assert unpacked.called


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
    pool = catalog.questions_for("2")

    def drawn(key, person):
        sheet = draw.QuestionDraw(
            key, pool, lambda _: work.CodeState.WRITTEN
        ).next_sheet(person)
        assert not any(draw.are_alike(sheet[i - 1], sheet[i]) for i in range(3))
        return [asked.question.name for asked in sheet]

    people = [f"student{number}" for number in range(40)]
    assert len({name for who in people for name in drawn(b"a", who)}) == len(pool)
    assert drawn(b"a", "ann") != drawn(b"b", "ann")


def test_a_complete_solution_keeps_the_questions_of_version_6(out):
    hand_in(out, "ann")
    ask(out)
    assert bugs_on(out, "ann") == ["P2", "P53", "V1"]


def test_teammates_and_rounds_get_other_questions(out):
    hand_in(out, "pair", people=[["Ann", "1"], ["Bob", "2"]])
    ask(out)
    ask(out, "--round", "2")
    ann, bob = bugs_on(out, "pair@1"), bugs_on(out, "pair@2")
    assert len({*ann, *bob, *bugs_on(out, "pair@1", "questions-2")}) == 9
    assert "team: Ann; Bob" in text_of(page(out, "students/pair@2"))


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


@pytest.mark.parametrize("second, points", [("3", {"oral": 3}), ("", {})])
def test_each_teammate_gets_the_points_of_their_sheet(out, second, points):
    hand_in(out, "pair", people=[["Ann", "1"], ["Bob", "2"]])
    ask(out)
    ann, bob = (
        re.search(r"row (\w+)\.", text_of(page(out, f"staff/pair@{number}")))[1]
        for number in (1, 2)
    )
    write(out, "manual.csv", f"student,oral (15)\n{ann},14\n{bob},{second}\n")
    grades = Ledger(out).book(out, "2").require_valid().grades.values()
    given = {g.person.name: g.applied.manual for g in grades if not g.doubt}
    assert given["Ann"] == {"oral": 14} and given.get("Bob", {}) == points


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
    assert "could not be read (the archive is damaged): Müller, Eva" in said
    assert "no sheet, since there is no graded submission: Roe, Max" in said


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
    with mock.patch.object(catalog, "QUESTIONS_DIR", Path(scratch)):
        with pytest.raises(Fatal, match=f"{question.name}.json is missing or damaged"):
            catalog.read_run(question)


def test_new_sheets_replace_the_old_ones_and_lose_no_notes(scratch):
    place = Path(scratch, "questions")
    command.replace_sheets(place, {"staff.html": b"old", "students/gone.html": b"old"})
    (place / "students/notes.txt").write_text("mine")
    command.replace_sheets(place, {"staff.html": b"new"})
    assert (place / "staff.html").read_text() == "new"
    assert os.listdir(place / "students") == ["notes.txt"]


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
