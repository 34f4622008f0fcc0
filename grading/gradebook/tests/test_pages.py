"""Tests that pages say what students and instructors need, and that all text
from a submission is escaped."""
import datetime
import io
import json
import os
import re
import time
import types
import typing

import pytest

from grading.commands import report
from grading.gradebook.exports import feedback, github, junit, report_paths, report_zip
from grading.gradebook.reports import (
    check_findings,
    compiler_errors,
    markup,
    outcomes,
    student_summary,
)
from grading.gradebook.scoring import points
from grading.gradebook.scoring.overrides import AppliedOverrides
from grading.grader import recording
from grading.grader.tests.builders import (
    ABOUT,
    LAB,
    a_book,
    a_graded,
    a_result,
    enrolled,
    not_built,
    printed,
    read,
    write,
)
from grading.migration import migrate
from grading.results import failure_pages, results
from grading.results.results import LEVELS
from grading.support import version
from grading.support.text import clean, digest
from handout import assignments, labs, texts, tree


def test_a_report_starts_with_the_failure_of_the_lowest_rank():
    result = a_result("ann", "Ann")
    for at, rank in enumerate(("201", "001")):
        result.tests[at].part = "2a"
        result.runs[at].update(verdict="fail", rank=rank)
        result.outcomes[result.tests[at].title].word = "fail"
    result.wrong_answers = [results.WrongAnswer("2a", result.tests[0].title)]
    observed = check_findings.observe(result, points.score(result))
    assert next(student_summary.advice_on_code(observed)).startswith(
        'Start with the test <a href="#t2"'
    )


def test_a_report_shows_results_notes_and_build_errors(out):
    log = (
        "  CC    x.o\nlab1-mapreduce/a.c:1:2: error: expected ';'\n" * 2
        + "make: *** [Makefile:9: x.o] Error 1\n/usr/bin/ld: x.o: in function"
        " `f':\n/home/ta/my out/trees/x/lab1-mapreduce/a.c:7: undefined "
        "reference to `<g>'\n"
    )
    report.write(
        out,
        LAB,
        [
            a_graded(
                "ann",
                student="Ann <b>Lee</b>",
                missing=["lab1/b.c"],
                renamed={"a (1).c": "a.c"},
                late=True,
                notes=["identical to bob", "a.c was in Latin-1", "one more"],
            ),
            not_built("bob", log),
        ],
        ABOUT,
    )
    text = read(out, "pages/ann.html")
    assert (
        "<script" not in text
        and "<i>m" not in text
        and "<b>" not in text
        and "&lt;script&gt;" in text
    ), "a submission's text is escaped"
    assert 'href="#t1"' in text and 'id="t1"' in text, "a page leads to its failures"
    assert (
        "index.html" not in text
        and "bob" not in text
        and "<p>a.c was in Latin-1" in text
        and "<p>One more" in text
    ), "a page names no other student"
    assert "Start with the test <a href" in text, "a page begins with what failed"
    assert (
        "<h1><bdi>Ann &lt;b&gt;Lee" in text
        and "Lab 1: MapReduce" in text
        and "handed in late" in text
        and "tests of release r1" in text
        and "were 2.3 times" in text
    ), "a page names its student, lab and release"
    assert (
        "lab1/b.c" in text
        and "a (1).c</code> was graded as" in text
        and "1 files come with the handout" in text
        and "x/Makefile" not in text
        and "&lt;b&gt;.c" in text
    ), "a page says which files were used"
    text = read(out, "pages/bob.html")
    assert (
        text.count("expected &#x27;;&#x27;") == 1
        and "\nlab1-mapreduce/a.c:7: undefined reference to `&lt;g&gt;" in text
        and "/home/ta" not in text
        and "make:" not in text
        and text.index("undefined reference") < text.index("not run")
    ), "compiler errors come first, once each, without our paths"


@pytest.mark.parametrize("name", [name for name in assignments.NAMES if name != "0"])
def test_the_titles_of_each_assignments_sections_are_found(name):
    number, form = assignments.NAMES[name]
    text = tree.whole_text(f"{labs.LABS[int(number)].folder}/{form}/assignment.md")
    titles = recording.section_titles(name, labs.TOP)
    headings = texts.headings(text.replace("`", ""))
    assert headings and headings.items() <= titles.items()


def test_a_trace_page_appears_only_in_a_sandboxed_frame_of_the_report(out):
    """A failed run's trace page appears only in the student's report, in a
    sandboxed frame."""
    graded = a_graded("dan")
    lab: typing.Any = types.SimpleNamespace(read=lambda path: b"let a;")
    found = failure_pages.pack(io.BytesIO(b"<b>what happened</b>"), lab.read)
    for run in graded.runs:  # the second one has passed
        run.update(found)
    graded.runs.append({**graded.runs[0], "repetition": 2})
    report.write(out, LAB, [graded], ABOUT)
    text = read(out, "pages/dan.html")
    script = digest(b"\nlet a;")
    assert (
        text.count(found["page"]) == 1
        and "what happened" not in text
        and f"'{script}'" in text
        and '"sandbox", "allow-scripts"' in text
    ), "a report embeds the trace page, and lists its script's hash"
    assert found["page"] not in read(
        out, "results.json"
    ), "results.json has no trace pages"
    assert (
        failure_pages.pack(io.BytesIO(b""), lab.read) == {}
        and failure_pages.pack(io.BytesIO(b"x" * 7_000_000), lab.read) == {}
    ), "an empty or oversized page is dropped"


def test_compiler_errors_are_extracted_without_warnings():
    note = "a.c:2:1: note: declared here\n    2 | int a;\n"
    found = compiler_errors.extract_errors(
        "a.c: In function 'f':\na.c:1:1: warning: unused\n    1 | x\n"
        f"a.c:3:1: error: too few\n    3 | f()\n{note}b.c:1: error: other\n"
    )
    assert found == [
        "a.c: In function 'f':\na.c:3:1: error: too few\n"
        f"    3 | f()\n{note.rstrip()}",
        "b.c:1: error: other",
    ], "errors keep their notes, and warnings are left out"
    assert compiler_errors.extract_errors(
        "/t/build/course/half.a_1/base/lab1/c.c:9: undefined reference to `f'\n"
    ) == [
        "lab1/c.c:9: undefined reference to `f'"
    ], "files of the course have the names that students know"
    assert (
        compiler_errors.without_host_details("1 / 2: /my home/common/a.c /t/lab1/b.c")
        == "1 / 2: common/a.c lab1/b.c"
    ), "only paths lose their prefix"
    for piece in (" /", " /build/", ": In function ", ":1", " ld."):
        begun = time.process_time()
        compiler_errors.summarize_build_log("#error" + piece * (300_000 // len(piece)))
        assert (
            time.process_time() - begun < 2
        ), f"a log made up of '{piece}' is searched quickly"
    assert (
        compiler_errors.summarize_build_log("  CC    a.o\nkilled\n") == "killed"
    ), "without an error, the rest of the log is shown"


def test_all_alphabets_are_shown_and_control_characters_are_escaped():
    text = "Müller, علی\u200cرضا, 李小龍 𠮷, Ngô Bảo Châu, 🙂"
    assert clean(text) == text, "all alphabets are shown as they are"
    assert (
        clean("a\x1b[31m\0b\u202ec\u061cd\udcffe\u200df")
        == r"a\x1b[31m\x00b\x202ec\x61cd\xdcffe\x200df"
    ), "control characters are escaped"


def test_text_from_outside_is_escaped_in_every_field(out):
    """Sets every field that comes from outside to "<x>"."""
    bad = "<x>"
    lab = types.SimpleNamespace(
        number="1",
        name="1",
        parts=[bad],
        given=set(),
        release=bad,
        course_version=bad,
        root="/nowhere",
        safety_cap=None,
        stub_steps={},
    )
    more: dict[str, typing.Any] = {
        "student": bad,
        "id": bad,
        "date": bad,
        "notes": [bad],
        "lab": lab,
        "files": {bad: b""},
        "missing": [bad + "m"],
        "ignored": [bad],
        "renamed": {bad + "r": bad},
        "hash": "the same",
    }
    found = [
        a_graded("ann", "fail", bad, **more),
        a_graded("bob", "infrastructure", bad, **more),
        a_graded("cat", **more, rejected=bad),
        not_built("dan", bad),
    ]
    for graded in found:
        for test in graded.tests:
            test.part = test.claim = test.section = bad
    cell = '"{}"'.format(bad.replace('"', '""'))
    write(
        out,
        "overrides.csv",
        "who,action,points,test,reason,by,date\n"
        + "".join(
            f"ann,{what},{cell},{cell},{cell}\n" for what in ("set,1,n", "subtract,1,")
        ),
    )
    report.write(
        out, LAB, found, types.SimpleNamespace(machine=1, seconds=0, processor=0)
    )
    for name in ("index.html", *(f"pages/{g.name}.html" for g in found)):
        text = read(out, name)
        at = text.find(bad)
        assert at < 0 and "&lt;x&gt;" in text, f"{name}: all is escaped"


def test_full_points_hide_no_failure(out):
    clean_run, flaky, checked = map(a_graded, ("clean", "flaky", "checked"))
    for graded in clean_run, flaky, checked:
        for outcome in graded.outcomes.values():
            outcome.word = "pass"
        for run in graded.runs:
            run["verdict"] = "pass"
    failure = {"attempt": "again-1", "verdict": "fail", "block": "a deadlock"}
    flaky.runs.append(flaky.runs[0] | failure)
    checked.checked.failures.append(
        results.CheckFailure("I", "s sim: n", "why", "a deadlock", "make x")
    )
    report.write(out, LAB, [clean_run, flaky, checked], ABOUT)
    assert "There is nothing to fix" in read(out, "pages/clean.html")
    for name in "flaky", "checked":
        text = read(out, f"pages/{name}.html")
        assert "Full points" in text and "a deadlock" in text
        assert "nothing to fix" not in text and "Every test passed" not in text
    assert "make x" in text and not re.search(r"<pre(?![^>]* tabindex)", text)


def test_pages_explain_tests_that_timed_out_or_were_not_judged(out):
    """Pages explain tests that timed out or were not judged."""
    late = a_graded("late")
    late.runs[0].update(
        verdict="timeout",
        block="time limits are 2 times the "
        "usual (2 because this machine is slow)\nslow\n",
    )
    unknown = a_graded("unknown", "infrastructure", "the reference failed")
    report.write(out, LAB, [late, unknown], ABOUT)
    text = read(out, "pages/late.html")
    assert ">timed out<" in text and '<pre tabindex="0">slow</pre>' in text, (
        "a test that timed out is called so, and the page does not "
        "mention the machine"
    )
    text = read(out, "pages/unknown.html")
    assert (
        "? of 6 points" in text
        and ">not judged<" in text
        and "says nothing about the submission" in text
    ), "a page explains why points are unknown"


def test_times_are_shown_in_the_local_zone():
    for hours in (0, 5, -8):
        zone = datetime.timezone(datetime.timedelta(hours=hours))
        when = datetime.datetime(2026, 1, 9, 17, 40, tzinfo=zone)
        text = when.isoformat().replace("+00:00", "Z")
        assert (
            markup.format_time(text) == f"{when.astimezone():%Y-%m-%d %H:%M %Z}"
        ), f"{text} is shown in local time"
    for text in ("last week", "2026-01-09", ""):
        assert markup.format_time(text) == text, f"{text!r} is shown as it is"


def test_reports_name_the_versions_of_the_tests_and_of_the_grader(out):
    lab = types.SimpleNamespace(**{**vars(LAB), "course_version": "5 (commit 2b7f)"})
    graded = a_graded("ann", lab=lab)
    for run in graded.runs:
        run["seconds"] = 1
    book = report.write(out, lab, [graded], ABOUT)
    stored = json.loads(read(out, "results.json"))
    assert stored["version"] == version.current()
    assert stored["submissions"]["ann"]["version"] == lab.course_version
    assert f"Written by version {version.current()}" in read(out, "index.html")
    result, score = book.scored[0]
    for text in (
        read(out, "index.html"),
        read(out, "pages/ann.html"),
        junit.junit_xml(results.complete(result), score).decode(),
        github.markdown_summary((result, score)).replace("\\", ""),
    ):
        assert lab.course_version in text


def test_the_index_summarizes_the_class(out):
    older = types.SimpleNamespace(**{**vars(LAB), "release": "r0"})
    twin = a_graded("twin", hash="ann")
    again = a_graded("again", "pass", identical=["the reference"])
    again.runs.append(again.runs[0] | {"attempt": "again-1"})
    late = a_graded("late", notes=["<odd>"])
    late.runs[0]["verdict"] = "timeout"
    report.write(
        out,
        LAB,
        [
            a_graded("ann"),
            twin,
            again,
            late,
            not_built("bob", "", lab=older),
            not_built("cat", "", rejected="no archive"),
            a_graded("dan", "infrastructure"),
        ],
        ABOUT,
    )
    text = read(out, "index.html")
    for what in (
        "50 %</strong> mean",
        "50 %</strong> median",
        "without the 2 that",
        "1 of 4</td>",
        "5 of 5</td>",
        "which a test shares with its nodes",
        "2.0 h, 2.5 h of processor time",
        "time limits x 2.26",
        "script-src 'sha256-",
    ):
        assert what in text, f"the index says {what}"
    for what, who in (
        ("Could not be graded", ["cat"]),
        ("Do not compile", ["bob"]),
        ("Not fully judged", ["dan"]),
        ("With remarks", ["late"]),
        ("Tests of release r0", ["bob"]),
        ("A test timed out", ["late"]),
        ("The same files", ["ann", "twin"]),
        ("Identical to the reference", ["again"]),
        ("A test was repeated", ["again"]),
    ):
        match = re.search(f"<dt>{what}</dt><dd>(.*?)</dd>", text)
        got = re.findall(r"pages/(\w+)\.html", match[1]) if match else []
        assert got == who, f"the index lists: {what}"
    assert re.search("was repeated</dt><dd><div>“s: \\w+”: <a", text)


def test_reports_state_the_isolation_that_runs_had(out):
    ann, bob = a_graded("ann"), a_graded("bob")
    for run in *ann.runs, bob.runs[0]:
        run["level"] = "user"
    unbuilt = not_built("cat", "")
    unbuilt.runs = []
    report.write(out, LAB, [ann, bob, unbuilt], ABOUT)
    # As release 442a6d0c stored it.
    stored = json.loads(read(out, "students/lab1/bob.json"))
    del stored["check_failures"], stored["finding_cap"]
    write(
        out, "students/lab1/bob.json", json.dumps(stored | {"sandbox": LEVELS["user"]})
    )
    os.remove(f"{out}/format")
    migrate(out)
    said = " ".join(printed(report.again(out, "1")).split())
    index = re.sub("<[^>]*>", "", read(out, "index.html"))
    for level, who in ("run", "bob"), ("user", "ann"):
        assert f"ran {LEVELS[level]}: {who}" in said
        assert f"ran {LEVELS[level]}: {who}" in index
    assert json.loads(read(out, "results.json"))["sandbox"] == LEVELS["run"]


def test_a_report_lists_each_failure_once():
    result = a_result("ann", "Ann")
    first = result.runs[0]
    result.runs += [first | {"attempt": "again", "seed": seed} for seed in (1, 2, 2, 2)]
    card = outcomes.failure_card(result, result.tests[0], AppliedOverrides(), True)
    assert re.findall(r"<li>Seed (\d)", card) == ["2"]


def test_moodles_comment_explains_the_failures_of_a_team_without_an_upload(
    place, capsys
):
    enrolled(place, "Identifier,Full name,Group\nParticipant 1,ann,Red\n")
    book = a_book(place, [a_result("ann", "ann", path="mail/ann.tar.gz")])
    result, score = book.scored[0]
    assert report_paths.lacks_moodle_upload(book, result)
    comment = feedback.worksheet_comment(book, result, score, replaces_report=True)
    assert comment.endswith("kept: x: 3 of 7, 50% lost")
    report_zip.write_report_zip("moodle", place, book)
    assert "the failures are in the comments for: ann" in capsys.readouterr().err


def test_moodles_comment_names_no_build_if_there_was_none(place):
    book = a_book(place, [a_result("ann", "ann")])
    result, score = book.scored[0]
    result.outcomes, result.build_log = {}, ""
    assert feedback.failure_lines(book, result, score) == []
