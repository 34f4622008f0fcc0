"""Settings, points and the term's table, on stored results: nothing runs."""
import dataclasses
import hashlib
import json
import os
import subprocess
from argparse import Namespace
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from grading.commands import export, report
from grading.commands.answers import Answers
from grading.commands.term import (
    deadline_commands,
    editions,
    layout,
    opening,
    scheme,
    term_def,
    upgrade,
    whole_term,
)
from grading.formats import people, submission_names
from grading.gradebook.exports import term_reports
from grading.gradebook.ledger import point_files
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.gradebook.scoring import overrides, points
from grading.gradebook.settings import term_settings
from grading.grader.sandbox import solutions
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.grader.tests.builders import (
    CANVAS,
    MOODLE,
    a_book,
    a_result,
    book_of,
    error_of,
    read,
    refused,
    write,
)
from grading.results import results
from grading.support import shares, workbench
from grading.support.errors import Fatal
from handout import tree
from handout.labs import TOP

SETTINGS = """format = 1
name = "<i>Systèmes</i>"
zone = "Europe/Berlin"
[late]
percent_a_day = 10
free_days = 2
[lab.2]
due = "2026-10-12"
"""
WITHOUT_PENALTY = SETTINGS.replace("percent_a_day = 10\nfree_days = 2\n", "")
TESTS = [
    {"name": name, "title": f"s: {name}", "part": part, "points": worth}
    for name, part, worth in (
        ("puts", "2a", 2),
        ("gets", "2a", 4),
        ("views", "2a", 1),
        ("pings", "2b", 5),
    )
]
OVERRIDES = "who,action,points,test,reason\n"
LATE = "rule,value,student\n"


def a_term(top, text=SETTINGS):
    write(top, "course.toml", text)
    return term_settings.read(Path(top))


def points_of(top, text):
    term = a_term(top, text)
    return list(
        scheme.points_by_title(term, term.lab("2"), TESTS, ["2a", "2b"]).values()
    )


def store(out, *found):
    for result in found:
        results.save(out, result)
    report.again(out, "2")


@pytest.mark.parametrize(
    "old, new, said",
    [
        (
            "free_days",
            "freedays",
            'late.freedays: unknown key; the nearest is "free_days"',
        ),
        (SETTINGS, "f\0o", "truncated"),
        ("format = 1", "\xa0", "is missing"),
        ("lab.2", "lab.3-rfat", '"3-raft"'),
        ("Berlin", "Berlni", "zone: "),
        ("= 1", "= 3", "newer release"),
        ("= 2", "= true", "late.free_days"),
        ("10-12", "02-30", "lab.2.due"),
        ("10-12", "03-29 02:30", "skip"),
        ('"2026-10-12"', "2026-02-30", "due = 2026-02-30"),
        ("due", "weight = nan\ndue", "lab.2.weight"),
        (
            "due",
            "points.putz = 1\ndue",
            'points.putz: there is no test "putz"; the nearest is "puts"',
        ),
        ("due", 'points."part 2a" = 2\ndue', "at least 3"),
        ("2]", '2.deadline.a]\nparts = ["2a"]', "no deadline has part 2b"),
    ],
)
def test_a_mistake_in_the_settings_is_named(scratch, old, new, said):
    why = error_of(points_of, scratch, SETTINGS.replace(old, new))
    assert why.startswith(f"{scratch}/course.toml") and said in why


@settings(suppress_health_check=list(HealthCheck))
@given(
    at=st.integers(0, len(SETTINGS)),
    cut=st.integers(0, 14),
    text=st.text('[]{}=".\n 019-:adé\0', max_size=5),
)
def test_damaged_settings_are_read_or_refused_by_name(scratch, at, cut, text):
    why = error_of(points_of, scratch, SETTINGS[:at] + text + SETTINGS[at + cut :])
    assert not why or "course.toml" in why


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_settings_saved_on_windows_are_read(scratch, encoding):
    term = a_term(scratch, SETTINGS.replace("\n", "\r\n").encode(encoding))
    assert (term.name, str(term.deadlines[0].due)) == (
        "<i>Systèmes</i>",
        "2026-10-12 23:59:00+02:00",
    )


def test_a_term_can_reweight_and_drop_tests(scratch):
    assert points_of(
        scratch, SETTINGS + 'drop = ["pings"]\npoints = {"Part 2a" = 25, views = 7}'
    ) == [6, 12, 7, scheme.DROPPED]


@given(st.lists(st.integers(1, 9), min_size=1), st.integers(1, 5))
def test_shares_keep_proportions(weights, times):
    assert scheme.whole_shares(sum(weights) * times, weights) == [
        weight * times for weight in weights
    ]


def test_contradictory_late_rules_are_refused(scratch, place):
    write(place, "late.csv", LATE + "due,2026-10-05,\ndue,2026-10-19,\n")
    assert "contradicts line 2" in refused(place)
    out = a_term(scratch).deadlines[0].directory
    write(out, "late.csv", LATE + "free days,3,\n")
    assert "contradicts late.free_days in" in refused(out)


def test_free_days_are_spent_once(scratch):
    for name, day in ("z", 10), ("a", 20):
        write(
            f"{scratch}/{name}",
            "late.csv",
            LATE + f"zone,UTC,\ndue,2026-10-{day},\n"
            "free days,1,\npercent a day,10,\ndays,1,ann\n",
        )
        store(f"{scratch}/{name}", a_result("ann", "ann"))
    assert [book_of(f"{scratch}/{name}")["ann"]["percent"] for name in "za"] == [
        "90",
        "81",
    ]


@pytest.mark.parametrize("is_unsafe, total", [(True, 50), (False, 90)])
def test_a_safety_violation_caps_the_part(is_unsafe, total):
    result = a_result("ann", "ann", safety_cap=50)
    result.tests[1].part = "2a"
    result.outcomes[result.tests[0].title].is_unsafe = is_unsafe
    assert points.score(result).total == total


@pytest.mark.parametrize(
    "cap, wrong, total",
    [
        (75, [("2a", "a seed")], 75),
        (95, [("2a", "a seed")], 90),
        (100, [("2a", "a seed")], 90),
        (None, [("2a", "a seed")], 90),
        (75, [("2b", "a seed")], 90),
        (75, [], 90),
    ],
)
def test_a_wrong_answer_caps_the_part(cap, wrong, total):
    result = a_result("ann", "ann")
    result.tests[1].part = "2a"
    result.wrong_answer_cap = cap
    result.wrong_answers = [results.WrongAnswer(*each) for each in wrong]
    assert points.score(result).parts["2a"] == total


def test_a_cap_names_no_hidden_test_and_ends_with_an_override():
    result = a_result("ann", "ann")
    failed = result.tests[0]
    result.tests[1].part, failed.hidden = "2a", True
    result.wrong_answer_cap = 75
    result.wrong_answers = [results.WrongAnswer("2a", failed.title)]
    assert points.score(result).remarks[0].endswith("wrong answer in a hidden test")
    applied = overrides.AppliedOverrides(tests={failed.title: Namespace(amount=1)})
    assert points.score(result, applied).total == 91


@given(st.integers(1, 200), st.lists(st.integers(1, 900), min_size=1, max_size=90))
def test_a_part_takes_any_weight(total, hundredths):
    amounts = scheme.positive_shares(total, [amount / 100 for amount in hundredths])
    assert shares.total(amounts) == total and min(amounts) > 0


@pytest.mark.parametrize(
    "setting, course, first_edition, cap",
    [
        ("", 75, [], 75),
        ("", 75, [50], 75),
        ("wrong_answer_cap = 50", 75, [], 50),
        ("", None, [None], None),
        ("", 75, [None], None),  # upgraded in the middle of the term
        ("wrong_answer_cap = 75", 75, [None], 75),
    ],
)
def test_only_new_handouts_get_the_cap(scratch, setting, course, first_edition, cap):
    term = a_term(scratch, SETTINGS + setting)
    known = [editions.Edition("2", "", {}, wrong_answer_cap=c) for c in first_edition]
    write(f"{scratch}/record", "lab2.json", json.dumps(list(map(vars, known))))
    tests = [{"wrong_answer_cap": course}]
    assert editions.wrong_answer_cap(term, term.lab("2"), tests) == cap


@pytest.mark.parametrize("key", ["wrong_answer_cap", "finding_cap"])
def test_an_earlier_release_refuses_a_cap(scratch, key):
    term = a_term(scratch, SETTINGS + f"{key} = 50")
    with pytest.raises(Fatal, match=f"{key}.*--upgrade"):
        getattr(editions, key)(term, term.lab("2"), TESTS)


@pytest.mark.parametrize(
    "setting, course, cap", [("", 95, 95), ("finding_cap = 0", 95, 0), ("", None, None)]
)
def test_the_finding_cap_is_the_terms_or_the_releases(scratch, setting, course, cap):
    term = a_term(scratch, SETTINGS + setting)
    assert editions.finding_cap(term, term.lab("2"), [{"finding_cap": course}]) == cap


def test_the_caps_reach_the_handout_and_the_preview_of_an_upgrade(scratch):
    term = a_term(scratch, SETTINGS)
    old = editions.Edition("2", "", {}, safety_cap=62.5, wrong_answer_cap=75)
    new = dataclasses.replace(old, finding_cap=90)
    macros = term_def.generate_term_def(term, new, []).decode().splitlines()
    assert {"#define TERM_FINDING_CAP 90", "#define TERM_SAFETY_CAP 62.5"} < set(macros)
    (change,) = upgrade.total_changes(term, old, new)
    assert "a data race" in change and change.endswith("none to 90 %")


@pytest.mark.parametrize(
    "reveal, shown", [("points", []), ("names", ["Put"]), ("all", ["Put", "forged"])]
)
def test_hidden_tests_stay_hidden_until_they_are_revealed(scratch, reveal, shown):
    out = (
        a_term(scratch, WITHOUT_PENALTY + f'reveal = "{reveal}"').deadlines[0].directory
    )
    result = a_result("ann", "ann")
    result.tests[0].hidden = True
    store(out, result)
    for kind in "junit", "gradescope":
        export.export(out, "2", kind)
    for path in (
        "pages/ann.html",
        "export/junit/ann.xml",
        "export/gradescope/ann.json",
    ):
        assert [w for w in ("Put", "forged") if w in read(out, path)] == shown


def test_a_report_shows_the_code_the_due_date_and_the_late_days(scratch):
    out = a_term(scratch).deadlines[0].directory
    result = a_result(
        "ann", "ann", code={"a.c": "#include <x.h>"}, uploaded="2026-10-13 12:00"
    )
    result.runs[0]["verdict"] = "unsolved"
    store(out, result)
    page = read(out, "pages/ann.html")
    for text in (
        "1  #include &lt;x.h&gt;",
        "due Monday, 12 October",
        "late days left: 1",
        "1 test reached code that is not written yet, in part 2a",
        "&lt;i&gt;Syst",
    ):
        assert text in page
    assert "What went wrong" not in page


def test_manual_points_and_overrides_for_everyone_count(place):
    write(place, "roster.csv", CANVAS)
    write(place, "manual.csv", 'student,oral (20)\njdoe,"7,5"\nmroe,20\n')
    write(place, "overrides.csv", OVERRIDES + "*,set,4,part 2a,our fault\n")
    store(place, a_result("j", "Jane Doe"), a_result("e", "Eva Müller"))
    assert [row["all (120)"] for row in book_of(place).values()] == ["", "101.5", "24"]
    write(place, "manual.csv", "student,oral (20)\njdoe,21\n")
    assert "manual.csv:2: oral" in refused(place)


def test_unread_work_is_not_zero(scratch):
    term = a_term(scratch, WITHOUT_PENALTY)
    out = term.deadlines[0].directory
    write(scratch, "roster.csv", CANVAS.replace("Roe,", "=<b>"))
    store(
        out, a_result("j", "Jane Doe"), a_result("e", "Eva Müller", rejected="damaged")
    )
    ledger = Ledger(scratch)
    table = opening.table_of(term, ledger)
    assert [row.total for row in table.rows.values()] == [90, None, 0]
    term_reports.publish(table)
    assert "\"'=<b>" in read(scratch, "term.csv")
    assert "<b>" not in read(scratch, "index.html")
    for kind in "canvas", "gradescope":
        export.export(out, "2", kind)
    assert "Eva" not in read(out, "export/canvas.csv")
    assert "tests" not in json.loads(read(out, "export/gradescope/e.json"))
    write(out, "overrides.csv", OVERRIDES + "e,set,0,,unreadable\n")
    export.export(out, "2", "canvas", given=Answers(["export"], was_imported=False))
    assert "Eva" in read(out, "export/canvas.csv")


def test_similar_names_are_told_apart(place, monkeypatch):
    monkeypatch.setattr(submission_names, "listed", {"o_hara", "hara"})
    pattern = submission_names.Pattern("{login}_{file}")
    assert pattern.match("o_hara_app_wc.c") == {"login": "o_hara", "file": "app_wc.c"}
    for one, other in ("राम", "रीमा"), ("かき", "がき"):
        assert not people.spellings(one) & people.spellings(other)
    write(place, "roster.csv", CANVAS)
    write(place, "who.csv", "Lab 2, who\nstudent;submission\n102;x\n")
    assert not a_book(
        place, [a_result("t", "jdoe+mroe"), a_result("x", "x")]
    ).students_without_work


def test_update_loses_no_work(scratch):
    def handout(text, *paths):
        digest = hashlib.sha256(text).hexdigest()
        return {
            **dict.fromkeys(paths, text),
            "MANIFEST": "".join(
                [
                    "lab 1\n",
                    "edition 2\n" * (text == b"new"),
                    *(
                        f"{'owned' if path == 'mine' else 'locked'} {digest} {path}\n"
                        for path in paths
                    ),
                ]
            ).encode(),
        }

    work = Path(scratch, "work")
    workbench.lay(
        {
            **handout(b"old", "mine", "edited", "given", "gone"),
            "mine": b"work",
            "edited": b"printf",
        },
        work,
    )
    write(
        scratch,
        "new.tgz",
        tree.tar_of(handout(b"new", "mine", "edited", "given", "added"), "lab1"),
    )
    subprocess.run(
        [f"{TOP}/grading/make/update.sh", "../new.tgz"], cwd=work, check=True
    )
    assert {p.name: p.read_text() for p in work.glob("[a-z]*")} == {
        "mine": "work",
        "edited": "new",
        "given": "new",
        "added": "new",
    }
    assert {p.name: p.read_text() for p in work.glob(".update/*/*")} == {
        "mine.new": "new",
        "edited.yours": "printf",
    }
    write(scratch, "old.tgz", tree.tar_of(handout(b"old", "given"), "lab1"))
    assert (
        b"is older"
        in subprocess.run(
            [f"{TOP}/grading/make/update.sh", "../old.tgz"],
            cwd=work,
            capture_output=True,
        ).stderr
    )
    assert (work / "given").read_text() == "new"


@pytest.mark.slow
@pytest.mark.parametrize(
    "path, read_",
    [("/usr/include/stdio.h",) * 2, ("/usr/include/net", "/usr/include/net/if.h")],
)
def test_sandboxes_hide_solutions(path, read_, monkeypatch):
    def seen():
        return subprocess.run(
            Sandbox().command("/usr/bin", ["cat", read_]), capture_output=True
        ).stdout

    assert seen()
    monkeypatch.setattr(solutions, "private", [path])
    assert not seen()


@pytest.mark.parametrize("mode", [0, 0o444])
@pytest.mark.parametrize(
    "closed", ["hidden", "tests/2", "grades/lab2", "grades/lab2/students/lab2"]
)
def test_an_unreadable_directory_is_not_empty(scratch, closed, mode):
    term = a_term(scratch)
    (term.directory / closed).mkdir(parents=True)
    term.directory.chmod(0o755)
    layout.check_files(term)
    (term.directory / closed).chmod(mode)
    user = os.geteuid()
    os.seteuid(user or 65534)  # root reads everything
    try:
        with pytest.raises(PermissionError, match=closed):
            layout.check_files(term)
    finally:
        os.seteuid(user)


def test_a_decimal_comma_does_not_become_a_comment(scratch):
    head = "student,style (10),comment\n"
    write(scratch, "manual.csv", head + "ann,6,5\n")
    assert "manual.csv:2: " in error_of(point_files.read_manual, scratch, None)
    write(scratch, "manual.csv", head + "ann,6.5,5 typos\n")
    assert point_files.read_manual(scratch, None)[1][0].points == {"style": 6.5}


def test_a_new_class_list_names_the_students_it_drops(scratch, capsys):
    write(scratch, "roster.csv", "name,id\nAnn Lee,1\nCy Doe,2\n")
    write(scratch, "new.csv", "name,id\nAnn Lee,1\n")
    report.keep(Ledger(scratch, CommandInputs(f"{scratch}/new.csv")))
    assert capsys.readouterr().out.endswith("no longer listed: Cy Doe\n")
    assert any("Cy Doe" in path.read_text() for path in Path(scratch).glob("rosters/*"))


@pytest.mark.parametrize(
    "name, text, said",
    [
        ("days.csv", LATE + "days,1,jdoe\n", "not a roster"),
        ("manual.csv", "student,style\njdoe,1\n", "not a roster"),
        ("other.csv", "name\nAnn Lee\n", "has no students in common"),
    ],
)
def test_other_tables_do_not_replace_the_class_list(scratch, name, text, said):
    term = a_term(scratch)
    write(scratch, "roster.csv", CANVAS)
    store(term.deadlines[0].directory, a_result("j", "Jane Doe"))
    write(scratch, name, text)
    assert said in error_of(Ledger, scratch, CommandInputs(f"{scratch}/{name}"))
    assert "Roe" in read(scratch, "roster.csv")


def test_exports_explain_their_numbers_and_gaps(scratch, capsys, monkeypatch):
    monkeypatch.setattr(deadline_commands, "check_corrected", lambda _: None)
    term = a_term(scratch, WITHOUT_PENALTY + "manual = {style = 20}")
    out = term.deadlines[0].directory
    write(
        scratch,
        "roster.csv",
        "Student,ID,Section,Lab 2 (7)\n"
        "Points Possible,,,12\nAnn A,1,s,\nBob B,2,s,\nCy C,3,s,\n",
    )
    write(out, "manual.csv", "student,style,comment\na,10\n")
    store(out, a_result("a", "Ann A"), a_result("b", "Bob B"))
    whole_term.run_export(term, Namespace(roster=None, column="", answer=[]), "canvas")
    said = capsys.readouterr().err
    assert ", scaled from 120 to 12\n" in said
    assert "left out (lab 2: manual.csv lacks style): Bob B\n" in said
    assert (
        said.count("give them 0 in the LMS: Cy C") == 2
        and "handed in nothing: Cy C\n" in said
    ), "for the lab, and for the total"
    assert "lab 2: manual.csv lacks style" in read(scratch, "term.csv")


def test_the_settings_can_name_a_deadlines_grade_column(scratch):
    out = a_term(scratch, WITHOUT_PENALTY).deadlines[0].directory
    write(
        out,
        "roster.csv",
        "Username,Views Points Grade <Numeric "
        "MaxPoints:50>,End-of-Line Indicator\n#jdoe,,#\n",
    )
    store(out, a_result("j", "jdoe"), a_result("e", "Eva Müller"))
    assert "lab.2.column" in error_of(export.export, out, "2", "brightspace")
    a_term(scratch, WITHOUT_PENALTY + 'column = "Views"')
    export.export(out, "2", "brightspace")
    assert '"45"' in read(out, "export/brightspace.csv")
    write(out, "roster.csv", MOODLE)
    export.export(out, "2", "moodle")
    assert '"180"' in read(out, "export/moodle.csv")


def test_a_renamed_deadline_is_suggested(scratch):
    text = SETTINGS.replace("2]", "1]") + "".join(
        f'[lab.2.deadline.{name}]\nparts = ["2{name}"]\ndue = "2026-11-01"\n'
        for name in "ab"
    )
    for each in a_term(scratch, text).deadlines[1:]:
        store(each.directory, a_result("ann", "ann"))
    renamed = a_term(scratch, text.replace(".a]", ".views]"))
    assert error_of(layout.check_files, renamed).endswith('"lab2-views"')
